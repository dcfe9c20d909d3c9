#pragma once

#include "query/periodic_check.h"
#include "query/vector/rows.h"

namespace belfry::query {

/// The samples of one series, ascending; floats and histograms apart. Views into the reader or into a table.
struct RangeSeries {
    std::span<const int64_t> times;
    std::span<const double> values;
    std::span<const int64_t> histogram_times;
    std::span<const HistogramPtr> histograms;
    // Empty when no start time is known, else as long as the times beside them; 0: unknown.
    std::span<const int64_t> starts = {};
    std::span<const int64_t> histogram_starts = {};
};

/// Series of a range vector: all samples that any of the windows can want, read once a series.
class RangeRows {
  public:
    explicit RangeRows(const Windows& windows) : windows_(windows) {}
    virtual ~RangeRows() = default;
    RangeRows(const RangeRows&) = delete;
    RangeRows& operator=(const RangeRows&) = delete;

    [[nodiscard]] const Windows& windows() const { return windows_; }
    [[nodiscard]] size_t count() const { return heads_.size(); }
    [[nodiscard]] std::span<const Rows::Head> heads() const { return heads_; }
    [[nodiscard]] virtual size_t cost() const = 0;
    /// `out` is valid until the reader's next read.
    [[nodiscard]] virtual Status read(size_t row, Reader& reader, RangeSeries& out) const = 0;
    /// False: there are none, `read` has it all. Only rows that were made for a function of records have some.
    [[nodiscard]] virtual Result<bool> read_records(size_t, Reader&) const { return false; }

  protected:
    Windows windows_;
    std::vector<Rows::Head> heads_;
};
using RangeRowsPtr = std::unique_ptr<RangeRows>;

inline constexpr size_t SAMPLES_PER_CHECK = 65'536;

/// A function over windows, as it runs for one series: see `slide`.
struct RangeCall {
    const Windows& windows;
    std::span<const std::vector<double>> params;  // scalar arguments in order, a value a step
    TextSpan at;                                  // of the range vector, for annotations
    model::LabelsView labels;
    Reader& reader;
    /// Counts the samples that the kernel visits. If it fails, the kernel stops and its output is discarded.
    mutable PeriodicCheck check{&reader.budget, SAMPLES_PER_CHECK};
};

/// Writes every cell of `out` (given all absent).
using RangeKernel = void (*)(const RangeCall& call, const RangeSeries& series, Cells out);
/// The same over the records of a series, none of which is empty.
using RecordKernel = void (*)(const RangeCall& call, std::span<const model::SampleRecord> records, Cells out);

struct RangeFunction {
    RangeKernel run = nullptr;
    RecordKernel run_on_records = nullptr;  // null when records cannot answer it
    bool keeps_name = false;
};

/// The function over the windows of each series, one series at a time.
[[nodiscard]] RowsPtr over_windows(const RangeFunction& function,
                                   RangeRowsPtr series,
                                   std::vector<std::vector<double>> params,
                                   TextSpan at);

/// Calls `f(i, from, to)` for every step with the indexes [from, to) of the samples inside its window. Windows move
/// forward only, so all steps together cost one pass over the times.
template <typename F>
void slide(const Windows& windows, std::span<const int64_t> times, F&& f) {
    size_t from = 0;
    size_t to = 0;
    for (size_t i = 0; i < windows.grid.count; i++) {
        const int64_t end = windows.end_ms(i);
        const int64_t start = end - windows.range_ms;
        while (to < times.size() && times[to] <= end)
            to++;
        while (from < to && times[from] <= start)
            from++;
        f(i, from, to);
    }
}

/// `slide` for kernels whose cost per step grows with the window. Skips the remaining windows once the query is canceled.
template <typename F>
void scan_windows(const RangeCall& call, std::span<const int64_t> times, F&& f) {
    slide(call.windows, times, [&](size_t i, size_t from, size_t to) {
        if (call.check.proceed(to - from)) f(i, from, to);
    });
}

}  // namespace belfry::query
