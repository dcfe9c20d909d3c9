#pragma once

#include "events/observation.h"

#include <bitset>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

namespace belfry::events {

/// One exception that was raised, with all reports of it.
struct Occurrence {
    std::vector<Report> reports;
    bool is_counted = false;  // before a restart or failover

    /// With the longest stack trace, and the origin and trace of the report that knows most about them.
    [[nodiscard]] Report merged() const;
};

/// Recognizes the reports of one occurrence: on nested spans, in a log record, in a log file, and in a retried export.
/// They may arrive in any order. One thread.
class OccurrenceWindow {
  public:
    /// Returns the report's occurrence, or one that it splits off, and whether that is new. `now_ms` is monotonic.
    [[nodiscard]] std::pair<std::shared_ptr<Occurrence>, bool> add(const Report& report, int64_t now_ms);
    void expire(int64_t now_ms);

    /// Identifies the newest occurrences that have a trace, because a clean restart replays no reports.
    [[nodiscard]] std::vector<uint64_t> newest_keys() const;
    void restore(const std::vector<uint64_t>& keys) { restored_ = {keys.begin(), keys.end()}; }

  private:
    using Index = std::multimap<std::pair<uint64_t, int64_t>, std::shared_ptr<Occurrence>>;  // by key and time
    using Matcher = bool (*)(const Report&, const Occurrence&);
    [[nodiscard]] std::shared_ptr<Occurrence> find_nearest(uint64_t key,
                                                           const Report& report,
                                                           int64_t distance_ns_max,
                                                           Matcher matches) const;
    [[nodiscard]] std::shared_ptr<Occurrence> find(const Report& report) const;
    void insert(const Report& report, const std::shared_ptr<Occurrence>& occurrence, int64_t now_ms);

    Index index_;
    std::bitset<65'536> kinds_;  // a Bloom filter of its keys, except those of traces and spans
    std::deque<std::pair<int64_t, Index::iterator>> by_arrival_;
    std::set<uint64_t> restored_;
};

}  // namespace belfry::events
