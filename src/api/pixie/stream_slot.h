#pragma once

#include "api/pixie/stats.h"
#include "base/result.h"

#include <atomic>
#include <cstdint>
#include <memory>

namespace belfry::pixie {

/// Each stream runs a query several times per second, and waits among the HTTP server's deferred requests.
inline constexpr uint32_t STREAMS_MAX = 64;
inline constexpr int64_t STREAM_POLL_MS = 200;
/// An idle stream sends an empty message this often, so that clients and proxies do not time out.
inline constexpr int64_t HEARTBEAT_MS = 5'000;

/// Counts an open stream until the result is destroyed.
[[nodiscard]] inline Result<std::shared_ptr<void>> take_stream_slot(
    const std::shared_ptr<std::atomic<uint32_t>>& open) {
    const uint32_t others = open->fetch_add(1);
    pxl_streams.add(1);
    std::shared_ptr<void> slot(nullptr, [open](void*) {
        open->fetch_sub(1);
        pxl_streams.add(-1);
    });
    if (others < STREAMS_MAX) return slot;
    pxl_streams_rejected_total.add();
    return make_error(Code::try_again, "{} PxL streams are already open; close one and retry", STREAMS_MAX);
}

}  // namespace belfry::pixie
