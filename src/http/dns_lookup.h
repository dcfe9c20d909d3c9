#pragma once

#include "base/result.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace belfry::http {

enum class DnsType { a = 1, ns = 2, mx = 15, aaaa = 28, srv = 33 };

struct DnsRecord {
    std::string host;   // an address, or a name without the final dot
    uint16_t port = 0;  // SRV only

    auto operator<=>(const DnsRecord&) const = default;
};

/// Sorted. A name that does not exist has no records; an error means that no name server could tell.
using DnsAnswer = Result<std::vector<DnsRecord>>;

/// Concurrent queries to the name servers and search domains of /etc/resolv.conf. They advance only in `poll`, so a dead
/// name server holds no thread. One thread at a time.
class DnsLookup {
  public:
    DnsLookup(const std::vector<std::string>& names, DnsType type);
    DnsLookup(DnsLookup&&) noexcept;
    DnsLookup& operator=(DnsLookup&&) noexcept;
    ~DnsLookup();

    /// Reads responses until none arrives for `wait_ms`. True once every name has an answer.
    [[nodiscard]] bool poll(int wait_ms);
    /// Returns the answer for `names[index]` once.
    [[nodiscard]] std::optional<DnsAnswer> take(size_t index);

  private:
    struct State;
    std::unique_ptr<State> state_;
};

}  // namespace belfry::http
