#pragma once

#include "base/result.h"

#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <string>

namespace belfry::pixie {

/// Each stream runs a query several times per second, and waits among the HTTP server's deferred requests.
inline constexpr uint32_t STREAMS_MAX = 64;
inline constexpr int64_t STREAM_POLL_MS = 200;
/// An idle stream sends an empty message this often, so that clients and proxies do not time out.
inline constexpr int64_t HEARTBEAT_MS = 5'000;

/// A tenant can open this many even if others have reached `STREAMS_MAX`.
inline constexpr uint32_t TENANT_STREAMS_MIN = 4;

struct OpenStreams {
    std::mutex mutex;
    std::multiset<std::string> tenants;  // one per stream
};

/// Counts an open stream until the result is destroyed.
[[nodiscard]] Result<std::shared_ptr<void>> take_stream_slot(const std::shared_ptr<OpenStreams>& open,
                                                             const std::string& tenant);

}  // namespace belfry::pixie
