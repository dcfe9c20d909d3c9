#pragma once

#include "ingest/metric_sink.h"
#include "model/log_lines.h"

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace belfry::ingest {

/// Warnings and errors of logs as Monasca's pipeline makes metrics of them: log.warn and log.error, a sample with the value 1
/// for each line, so that count() and sum() of an alarm agree, with the labels of its source as dimensions. Of other senders
/// the service is the `component` and the host the `hostname`, as Monasca's own programs say it.
class LineCounts {
  public:
    explicit LineCounts(MetricSink sink) : sink_(std::move(sink)) {}

    /// Lines that were accepted. Any thread.
    void add(const model::LogLines& lines);
    /// Writes what was added since the last call. Any thread.
    void write();

    static constexpr size_t WAITING_MAX = 1'000'000;  // lines while metrics are not taken; others are not counted
    /// A series has one sample a millisecond: lines of the same one lie behind each other. Those that would come later than
    /// this are counted by the last sample.
    static constexpr int64_t SPREAD_MS = 1'000;
    /// The milliseconds that have a sample are remembered for so many writes, and in so many ranges per series.
    static constexpr uint64_t REMEMBERED_WRITES = 600;
    static constexpr size_t RANGES_MAX = 1'024;

  private:
    using Key = std::pair<std::string, std::string>;  // tenant, labels of the metric
    using Times = std::vector<int64_t>;               // ms
    using Lines = std::map<Key, Times>;
    /// The milliseconds of a series that have a sample. Another sample at the same time would replace it.
    struct UsedTimes {
        std::map<int64_t, int64_t> ranges;  // [from, to)
        uint64_t last_write = 0;

        [[nodiscard]] int64_t next_free(int64_t time_ms) const;
        void add(int64_t time_ms);
    };
    void count(const Key& key, const Times& times);
    /// Those of one tenant; false when it can be tried again.
    bool write(Lines::iterator begin, Lines::iterator end);

    const MetricSink sink_;
    std::mutex write_mutex_;  // one write at a time; guards what follows
    bool is_described_ = false;
    uint64_t writes_ = 0;
    std::map<Key, UsedTimes> used_;
    std::mutex mutex_;  // guards what follows
    Lines lines_;
    size_t waiting_ = 0;
};

}  // namespace belfry::ingest
