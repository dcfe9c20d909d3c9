#pragma once

#include "base/clock.h"
#include "ingest/patient_sink.h"
#include "ingest/receiver_stats.h"

#include <deque>
#include <string>
#include <vector>

namespace belfry::ingest {

/// Writes the metrics of senders that get no response and share one thread. A batch that is entirely in the future while the
/// server's clock may be behind is retried in the background, so it does not block other senders. One thread works, another
/// may `stop` it.
class DeferringSink {
  public:
    /// Clock and stats outlive this.
    DeferringSink(const Clock& clock,
                  MetricSink sink,
                  ReceiverStats& stats,
                  int64_t patience_ms = Patience::PATIENCE_MS)
        : clock_(clock), sink_(std::move(sink)), stats_(stats), patience_(patience_ms) {}

    /// A deferred batch has an empty outcome; it is counted once it is stored or rejected.
    [[nodiscard]] Result<WriteOutcome> write(const WireBatch& batch);
    /// Call regularly. At shutdown, batches that are still in the future are rejected.
    void retry_deferred(bool is_closing);
    [[nodiscard]] bool has_deferred() const { return !deferred_.empty(); }
    void stop() { patience_.stop(); }

    static constexpr int64_t RETRY_MS = 5'000;
    static constexpr int64_t DEFER_MS = 600'000;
    static constexpr size_t BATCHES_MAX = 1'024;
    static constexpr size_t BYTES_MAX = 16 << 20;

  private:
    struct Deferred {
        WireBatch batch;
        std::vector<char> wire;  // the bytes that the batch borrows
        int64_t until_ms = 0;
        [[nodiscard]] size_t bytes() const { return wire.size() + batch.samples.size() * sizeof(model::Sample); }
    };
    void defer(const WireBatch& batch, const Error& error);
    void reject(const WireBatch& batch, const Error& error);

    const Clock& clock_;
    const MetricSink sink_;
    ReceiverStats& stats_;
    Patience patience_;
    std::deque<Deferred> deferred_;
    size_t bytes_ = 0;
    int64_t next_retry_ms_ = 0;
};

}  // namespace belfry::ingest
