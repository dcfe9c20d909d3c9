#pragma once

#include "events/error_groups.h"
#include "events/occurrences.h"

#include <deque>
#include <map>
#include <optional>
#include <tuple>

namespace belfry::events {

/// Counts each occurrence once in its group. Counts are stored in one record with the WAL offsets that they include, so a
/// replay or a new leader skips what was counted. One thread.
class ErrorCounter {
  public:
    /// An occurrence waits for its other reports, which may have a longer stack trace. SDKs export every five seconds.
    static constexpr int64_t HOLD_MS = 6'000;

    /// The references outlive this.
    ErrorCounter(const EventParts& parts, ErrorGroups& groups, CountCheckpoint stored);

    void add(const Observations& observations);
    /// Assigns the occurrences that have waited long enough, or all, to their groups.
    void count(bool is_final, int64_t new_from_ms, std::vector<Event>& out);
    /// Call it when the groups are saved.
    [[nodiscard]] Status store(bool is_final);

    [[nodiscard]] bool has_work() const { return !held_.empty() || has_counts(); }
    [[nodiscard]] bool has_counts() const { return has_advanced_ || unwritten_; }
    [[nodiscard]] bool is_full() const;
    /// The monotonic time of the last occurrence over a limit of groups.
    [[nodiscard]] std::optional<int64_t> ungrouped_ms() const { return ungrouped_ms_; }

  private:
    /// The occurrences that one record reported first.
    struct Held {
        std::string source;
        SourcePosition position;
        int64_t due_ms = 0;  // monotonic
        std::vector<std::shared_ptr<Occurrence>> occurrences;
    };

    const EventParts& parts_;
    ErrorGroups& groups_;
    const CountCheckpoint stored_;  // by the previous leader
    CountCheckpoint checkpoint_;    // includes counts_
    bool has_advanced_ = false;     // since the last write
    std::map<std::string, SourcePosition> received_;
    OccurrenceWindow window_;
    std::deque<Held> held_;
    size_t held_count_ = 0;
    std::map<std::tuple<std::string, std::string, int64_t>, ErrorCount> counts_;  // by tenant, group and time slot
    std::optional<EventLogBatch> unwritten_;
    std::optional<int64_t> ungrouped_ms_;
};

}  // namespace belfry::events
