#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace belfry::model {

/// What the samples of one series in a window come to: enough for exact counts, sums, means, extremes, first and last
/// values and growth of any union of windows. Stale markers are not counted.
struct SampleRecord {
    int64_t end_ms = 0;   // the window is (end - span, end]
    int64_t span_ms = 0;  // 0: a sample at end_ms, or a summary of samples (SelectHints::Summary)
    double count = 0;
    double sum = 0;
    double min = 0;  // NaN only when all values are
    double max = 0;
    double first = 0;
    double last = 0;
    int64_t first_ms = 0;
    int64_t last_ms = 0;
    double lost = 0;      // sum of the values right before a fall: growth of a counter = last - first + lost
    int64_t gone_ms = 0;  // of the stale marker that is newer than all samples; 0: none
    friend bool operator==(const SampleRecord&, const SampleRecord&) = default;
};

/// Ascending by end.
using SampleRecords = std::vector<SampleRecord>;

/// What a query does with the samples it selects: tells a source which records answer it as exactly as samples do.
struct SelectHints {
    enum class Use {
        samples,  // anything
        newest,   // at each step the newest sample before it
        window,   // at each step what a SampleRecord of (step - window, step] says
    };
    Use use = Use::samples;
    int64_t first_ms = 0;   // the first step
    int64_t step_ms = 0;    // 0: there is one step
    int64_t window_ms = 0;  // window

    /// What the query needs to know of the samples in each window. A source may summarize samples that are in the same
    /// windows: as records of span 0 at their last time, and for `last` and `sum` also as samples.
    enum class Summary : uint8_t {
        none,
        last,  // the newest sample, which may be a staleness marker
        ends,  // the count, and the first and last sample; the following kinds include these
        extremes,
        sum,
        mean,
        growth,  // what a counter has lost in resets
    };
    Summary summary = Summary::none;
    size_t steps = 1;
    int64_t anchor_ms = 0;  // each window also needs the samples in this interval before it

    /// Every window begins and ends where records of this span do.
    [[nodiscard]] bool fits(int64_t span_ms) const {
        return use != Use::samples && first_ms % span_ms == 0 && step_ms % span_ms == 0 &&
               (use == Use::newest || (window_ms > 0 && window_ms % span_ms == 0));
    }
};

/// Samples before `until_ms` stand for up to `span_ms`, because what was received is gone and no finer records fit.
struct CoarseSamples {
    int64_t until_ms = 0;
    int64_t span_ms = 0;  // 0: none
};

}  // namespace belfry::model
