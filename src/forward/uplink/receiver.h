#pragma once

#include "base/clock.h"
#include "codec/compress.h"
#include "forward/uplink/format.h"
#include "forward/uplink/receipts.h"
#include "http/router.h"

#include <map>
#include <mutex>
#include <set>

namespace belfry::forward {

/// The server's side of the uplink protocol. It unwraps each request and passes it to the handler of the wrapped protocol,
/// so validation, redaction and limits apply as for any other sender. Any thread.
class UplinkReceiver {
  public:
    struct Parts {
        const Clock& clock;
        FileSystem& files;
        std::string receipts_path;
        codec::DecompressLimits limits;
        std::map<Protocol, http::Handler> handlers;
    };
    /// Dictionaries are kept compressed. Agents beyond the limit send without one.
    static constexpr size_t DICTIONARIES_BYTES_MAX = 16 << 20;
    static constexpr int64_t DICTIONARY_IDLE_MS = 300'000;

    explicit UplinkReceiver(Parts parts) : parts_(std::move(parts)), receipts_(parts_.files, parts_.receipts_path) {}

    [[nodiscard]] http::Response receive(const http::Request& request);

  private:
    struct Dictionary {
        std::string compressed;
        int64_t used_ms = 0;  // monotonic
    };
    [[nodiscard]] Result<http::Response> unwrap(const http::Request& request);
    [[nodiscard]] http::Response store_once(const Receipts::Receipt& receipt,
                                            const std::function<http::Response()>& store);
    /// Empty if the stream has none.
    [[nodiscard]] std::string take_dictionary(uint64_t stream);
    [[nodiscard]] bool keep_dictionary(uint64_t stream, std::string_view dictionary);

    const Parts parts_;
    std::mutex receipts_mutex_;  // guards the next two
    Receipts receipts_;
    std::set<uint64_t> busy_streams_;
    std::mutex dictionaries_mutex_;  // guards what follows
    std::map<uint64_t, Dictionary> dictionaries_;
    size_t dictionaries_bytes_ = 0;
    int64_t next_expiry_ms_ = 0;
};

/// After the routes of the wrapped protocols, which join `parts.handlers`. See `RouteOptions::body_bytes_max`.
void add_uplink_route(http::Router& router, UplinkReceiver::Parts parts, uint64_t body_bytes_max);

}  // namespace belfry::forward
