#pragma once

#include "model/sample.h"
#include "model/sample_record.h"

#include <algorithm>
#include <span>
#include <vector>

namespace belfry::store {

using SummaryKind = model::SelectHints::Summary;

/// The intervals between the edges of a query's windows, except those in no window. Every window is a union of segments, so
/// samples of one segment can be replaced by their summary. Immutable.
class Segments {
  public:
    explicit Segments(const model::SelectHints& hints);

    [[nodiscard]] SummaryKind kind() const { return kind_; }
    /// Those that overlap `range`, ascending.
    [[nodiscard]] std::span<const model::TimeRange> overlapping(model::TimeRange range) const;

    /// Calls `visit(begin, end)` with the indexes of each segment's times within `range`, unless it has none.
    template <typename Visit>
    void split(std::span<const int64_t> times_ms, model::TimeRange range, const Visit& visit) const {
        if (times_ms.empty()) return;
        range = {std::max(range.from_ms, times_ms.front()), std::min(range.to_ms - 1, times_ms.back()) + 1};
        size_t end = 0;
        size_t gap = 0;
        size_t length = 0;
        for (const model::TimeRange& segment : overlapping(range)) {
            const size_t begin = seek(times_ms, end + gap, std::max(segment.from_ms, range.from_ms));
            gap = begin - end;
            end = seek(times_ms, begin + length, std::min(segment.to_ms, range.to_ms));
            length = end - begin;
            if (length > 0) visit(begin, end);
        }
    }

  private:
    /// The lower bound of `time_ms`. Samples are mostly equidistant, so the previous segment gives a good guess.
    static size_t seek(std::span<const int64_t> times_ms, size_t guess, int64_t time_ms) {
        if (guess > 0 && guess < times_ms.size() && times_ms[guess - 1] < time_ms && times_ms[guess] >= time_ms)
            return guess;
        return static_cast<size_t>(std::ranges::lower_bound(times_ms, time_ms) - times_ms.begin());
    }

    SummaryKind kind_;
    std::vector<model::TimeRange> segments_;
};

[[nodiscard]] inline bool encloses(model::TimeRange outer, model::TimeRange inner) {
    return outer.from_ms <= inner.from_ms && inner.to_ms <= outer.to_ms;
}

/// A record of consecutive samples, at least one, with their count and both ends.
[[nodiscard]] model::SampleRecord record_of_ends(std::span<const int64_t> times_ms, double first, double last);
/// Sets the further fields that `kind` needs. There is at least one value, and no staleness marker.
void aggregate_into(model::SampleRecord& record, std::span<const double> values, SummaryKind kind);
/// Appends a record for each run of samples between staleness markers.
void append_runs(std::span<const int64_t> times_ms,
                 std::span<const double> values,
                 SummaryKind kind,
                 model::SampleRecords& out);

}  // namespace belfry::store
