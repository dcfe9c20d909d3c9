#pragma once

#include "ingest/metric_sink.h"

#include <condition_variable>
#include <cstdint>
#include <mutex>

namespace belfry::ingest {

/// For protocols whose senders get no answer and so cannot send again: what fails with an error that may pass is done
/// again, with pauses, for a while. One thread works, another may `stop` it.
class Patience {
  public:
    explicit Patience(int64_t patience_ms = PATIENCE_MS) : patience_ms_(patience_ms) {}

    /// What `write` returns, a Result: at the latest after `patience_ms`; at once after `stop`.
    template <typename Write>
    [[nodiscard]] auto insist(const Write& write) {
        int64_t waited_ms = 0;
        for (int64_t pause_ms = FIRST_PAUSE_MS;; pause_ms = std::min(pause_ms * 2, PAUSE_MS_MAX)) {
            auto out = write();
            const bool again = !out.ok() && may_pass(out.error().code);
            if (!again || waited_ms >= patience_ms_ || !pause(pause_ms)) return out;
            waited_ms += pause_ms;
        }
    }
    void stop();

    static constexpr int64_t PATIENCE_MS = 30'000;
    static constexpr int64_t FIRST_PAUSE_MS = 20;
    static constexpr int64_t PAUSE_MS_MAX = 1'000;

  private:
    /// False when it was stopped.
    [[nodiscard]] bool pause(int64_t pause_ms);

    const int64_t patience_ms_;
    std::mutex mutex_;  // guards stopping_
    std::condition_variable wake_;
    bool stopping_ = false;
};

}  // namespace belfry::ingest
