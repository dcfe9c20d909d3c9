#pragma once

#include "ingest/metric_sink.h"
#include "model/log_lines.h"
#include "queue/queue.h"

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace belfry::ingest {

/// Warnings and errors of logs as Monasca's pipeline makes metrics of them: log.warn and log.error, a sample with the value 1
/// for each line, so that count() and sum() of an alarm agree, with the labels of its source as dimensions. Of other senders
/// the service is the `component` and the host the `hostname`, as Monasca's own programs say it.
///
/// Every node counts the records of the WAL. The leader writes the samples, and then saves its offset in the WAL. After a crash
/// or a failover, the records from that offset on are written. Earlier ones only mark their milliseconds as used, so samples
/// that were written without their offset get the same timestamps again and replace themselves.
class LineCounts {
  public:
    /// `wal` outlives this. `flushed_offset`: the log store's, where counting starts if no offset was saved.
    LineCounts(MetricSink sink, queue::Queue& wal, uint64_t flushed_offset);

    /// Each record of the topic `logs`, in order. One thread.
    void add(const model::LogLines& lines, const queue::Record& record);
    /// The leader writes what was added since the last call; a follower drops what the leader has written. Any thread.
    void write(bool is_leader);
    /// The milliseconds that have a sample, for a snapshot without a WAL to replay. Any thread.
    [[nodiscard]] std::string encode_used_times();
    [[nodiscard]] Status restore_used_times(std::string_view bytes);
    /// The WAL must keep, and a restart must replay, the records from here on. Any thread.
    [[nodiscard]] uint64_t needed_offset() const {
        return stalled_writes_ < HOLD_WRITES ? counted_.load() : UINT64_MAX;
    }

    static constexpr size_t WAITING_MAX = 1'000'000;  // lines while metrics are not taken; others are not counted
    /// A series has one sample a millisecond: lines of the same one lie behind each other. Those that would come later than
    /// this are counted by the last sample.
    static constexpr int64_t SPREAD_MS = 1'000;
    /// The milliseconds that have a sample are remembered for so many writes, and in so many ranges per series.
    static constexpr uint64_t REMEMBERED_WRITES = 600;
    static constexpr size_t RANGES_MAX = 1'024;
    static constexpr int64_t RECENT_MS = 60'000;  // ranges this close to the newest are kept beyond that number
    /// When the offset has not moved for so many writes, the WAL is released: truncating it may be what frees a full disk.
    static constexpr uint64_t HOLD_WRITES = 30;

  private:
    using Key = std::pair<std::string, std::string>;  // tenant, labels of the metric
    using Times = std::vector<int64_t>;               // ms
    using Lines = std::map<Key, std::vector<model::Sample>>;
    struct Pending;
    /// The milliseconds of a series that have a sample. Another sample at the same time would replace it.
    struct UsedTimes {
        std::map<int64_t, int64_t> ranges;  // [from, to)
        uint64_t last_write = 0;

        [[nodiscard]] int64_t next_free(int64_t time_ms) const;
        void add(int64_t time_ms);
        /// Gives a record's lines their samples. A replay repeats them however it groups the records into writes, unless the series
        /// has a record per millisecond: then `previous`, an unwritten sample or null, counts the lines.
        void place(Pending& lines, model::Sample* previous);
    };
    /// The lines of one series in one record.
    struct Pending {
        uint64_t offset = 0;
        Key key;
        Times times;
        std::vector<model::Sample> samples;
        bool is_placed = false;
    };
    [[nodiscard]] std::optional<uint64_t> saved_offset() const;
    [[nodiscard]] Status save_offset(uint64_t offset);
    /// Removes the pending lines of the records below `end_offset`. `sends`: writes their samples, and keeps the lines for
    /// which that can be tried again. Under write_mutex_.
    void write_below(uint64_t end_offset, bool sends);
    /// Those of one tenant; false when it can be tried again.
    bool write(Lines::iterator begin, Lines::iterator end);

    const MetricSink sink_;
    queue::Queue& wal_;                 // outlives this
    std::atomic<uint64_t> counted_{0};  // the samples of the records below are durable
    std::atomic<uint64_t> stalled_writes_{0};
    int64_t replayed_ms_ = 0;  // the time of the record that ended the last batch of a replay
    std::mutex write_mutex_;   // one write at a time; guards what follows
    bool is_described_ = false;
    uint64_t writes_ = 0;
    std::map<Key, UsedTimes> used_;
    std::mutex mutex_;             // guards what follows
    std::deque<Pending> pending_;  // by offset
    size_t waiting_ = 0;           // lines in pending_
    uint64_t next_offset_ = 0;     // the records below were added
};

}  // namespace belfry::ingest
