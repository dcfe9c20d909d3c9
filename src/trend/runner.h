#pragma once

#include "base/clock.h"
#include "base/file.h"
#include "codec/span_record.h"
#include "queue/queue.h"
#include "trend/engine.h"
#include "trend/log_marks.h"

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

namespace belfry::trend {

/// Runs the trend engine on topic `spans`: an own place in the queue, an own thread.
class TrendRunner {
  public:
    struct Parts {
        queue::Queue& queue;
        FileSystem& files;
        Clock& clock;
        std::string path;  // of the counts; its directory is made
        TrendConfig config;
        ingest::MetricSink sink;
        /// All nodes share the log's offsets, so a checkpoint copied from another node may be ahead of this node's log.
        bool replicated = false;
        /// Set if the queue is a copy of another log: all records before this time have been appended. Such a queue does not survive a
        /// restart, so the checkpoint includes the waiting spans. Outlives the runner.
        const std::atomic<int64_t>* watermark_ms = nullptr;
    };

    /// Reads the counts and takes its place in the queue. Before `Queue::start_retention`.
    [[nodiscard]] static Result<std::unique_ptr<TrendRunner>> open(Parts parts);
    ~TrendRunner();

    /// Once the sink takes samples.
    void start();
    /// Saves the counts. If writing the due samples takes too long, the next start replays them from the last checkpoint instead.
    void stop();
    /// Writes a checkpoint that includes all spans accepted so far to `path`, for a backup or a new node. Any thread.
    [[nodiscard]] Status copy_to(const std::string& path);
    /// Waits for a checkpoint after which a replay repeats none of the samples so far. Any thread.
    void settle(int64_t timeout_ms);
    /// The sink has all samples up to this time. Any thread.
    [[nodiscard]] int64_t written_ms() const { return written_ms_; }

  private:
    explicit TrendRunner(Parts parts);
    [[nodiscard]] Result<ingest::WriteOutcome> write(const ingest::WireBatch& batch);
    void run();
    void take(const queue::Record& record);
    void check_caught_up();
    void settle_when_wanted();
    void save_when_due(int64_t pause_ms, bool even_if_unmoved = false);

    const Parts parts_;
    TrendEngine engine_;
    codec::DecodedSpans decoded_;  // of records that come without
    uint64_t position_ = 0;        // below it all records were read
    TrendEngine::Position saved_;  // below saved_.counted they are counted, since the last stop at the latest
    bool caught_up_ = false;       // so much was read
    int64_t time_ms_ = 0;          // of the newest record, or the clock while there is none
    LogMarks marks_;
    int64_t saved_at_ms_ = 0;
    std::unique_ptr<queue::Consumer> consumer_;
    std::atomic<int64_t> written_ms_{0};
    std::atomic<bool> running_{false};
    std::atomic<bool> stopping_{false};
    std::atomic<bool> abandoned_{false};    // samples were discarded, so the counts must not be saved
    std::atomic<uint64_t> copy_wanted_{0};  // a checkpoint is due as soon as the records below are counted
    std::mutex mutex_;                      // guards the next five
    uint64_t settle_offset_ = 0;
    uint64_t settles_wanted_ = 0;
    uint64_t settles_done_ = 0;
    int64_t stop_deadline_ms_ = INT64_MAX;
    uint64_t checkpointed_ = 0;  // `saved_.counted`, for other threads
    std::condition_variable checkpoint_written_;
    std::thread thread_;
};

}  // namespace belfry::trend
