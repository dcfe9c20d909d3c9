#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

namespace belfry {

/// The retention in effect, which an administrator can change while the server runs. Any thread.
struct LiveRetention {
    std::atomic<int64_t> keep_ms{0};          // 0: as configured
    std::atomic<uint64_t> bytes_max{0};       // the disk budget of all stores; 0: none
    std::atomic<uint64_t> captured_bytes{0};  // the files of captured tables, which count toward the budget
    /// The saved retention has not been read yet. It may be longer than the configured one, so nothing may expire.
    std::atomic<bool> is_pending{false};
};

/// For a configuration struct with `retention_ms` and `live_retention`, which may be null.
template <typename Config>
[[nodiscard]] int64_t current_retention_ms(const Config& config) {
    const int64_t keep_ms = config.live_retention ? config.live_retention->keep_ms.load() : 0;
    return keep_ms > 0 ? keep_ms : config.retention_ms;
}

/// The age from which data may be deleted or rejected.
template <typename Config>
[[nodiscard]] int64_t expiry_age_ms(const Config& config) {
    constexpr int64_t LONGEST_MS = 365'000 * 86'400'000LL;
    return config.live_retention && config.live_retention->is_pending ? LONGEST_MS : current_retention_ms(config);
}

}  // namespace belfry
