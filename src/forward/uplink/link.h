#pragma once

#include "forward/sender.h"
#include "forward/server_check.h"
#include "forward/uplink/backlog.h"
#include "http/fetch.h"

namespace belfry::forward {

/// An agent's connection to its server: protocol negotiation, compression and the request size. It uses the uplink protocol
/// (format.h), or the wrapped protocols themselves with a server that lacks it. One thread.
class Link {
  public:
    using Exchange = ServerCheck::Exchange;
    struct Request {
        std::string target;
        std::vector<std::pair<std::string, std::string>> headers;
        std::string body;
        std::string columns;  // extend the dictionary
    };

    /// Requests are sized to take this long, which is how long current data can wait behind one.
    static constexpr int64_t REQUEST_MS = 2'000;
    static constexpr size_t REQUEST_BYTES_MIN = 8 << 10;
    /// A request that is in doubt cannot be split. This one takes 16 s if the link drops to 32 kbit/s.
    static constexpr size_t REQUEST_BYTES_MAX = 64 << 10;

    /// `samples` is the first of `destinations_at`.
    Link(const Clock& clock, const DestinationConfig& samples, Exchange exchange);

    [[nodiscard]] bool needs_handshake() const { return clock_.monotonic_ms() >= next_handshake_ms_; }
    void reset() { next_handshake_ms_ = INT64_MIN; }
    /// Returns the server's time if it has the uplink protocol.
    [[nodiscard]] Result<std::optional<int64_t>> handshake(const Sender& sender);

    [[nodiscard]] Result<Request> encode(const Sender& sender, uint64_t stream_id, const Backlog::Piece& piece) const;
    [[nodiscard]] Result<PostAnswer> send(const Request& request);
    [[nodiscard]] size_t request_bytes() const { return request_bytes_; }

  private:
    /// The result refers to `request`.
    [[nodiscard]] http::FetchRequest to_fetch(const Request& request) const;

    const Clock& clock_;  // outlives this
    const std::string target_;
    const int64_t timeout_ms_;
    const Exchange exchange_;
    ServerCheck server_check_;
    int64_t next_handshake_ms_ = INT64_MIN;  // monotonic
    bool has_uplink_protocol_ = false;
    std::string dictionary_;  // of the default tenant's samples
    size_t request_bytes_ = REQUEST_BYTES_MIN;
};

}  // namespace belfry::forward
