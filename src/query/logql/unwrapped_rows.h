#pragma once

#include "model/log_lines.h"
#include "query/logql/ast.h"
#include "query/vector/labels.h"
#include "query/vector/range.h"

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace belfry::logql {

/// Values of an unwrapped label.
class UnwrappedRows final : public query::RangeRows {
  public:
    UnwrappedRows(const query::Windows& windows, query::Workspace& space)
        : RangeRows(windows), space_(space), index_(space.arena()) {}

    /// Samples with the same group and series form one row. Rows can share their labels if they are only aggregated.
    [[nodiscard]] Status add(const model::LogColumns& columns);
    /// Removes the samples of all series that have several in a group, and returns those series, sorted.
    [[nodiscard]] Result<std::vector<uint64_t>> take_shared();
    /// Builds the rows; before anything is read.
    [[nodiscard]] Status finish();

    /// Whether `aggregate` supports this pair of functions.
    [[nodiscard]] static bool can_aggregate(VectorFunction outer, RangeFunction inner);
    /// Instead of `finish`: one row per group, with `outer` over the `inner` of its series. Parsed fields make most lines a
    /// series of their own, and those need no row.
    [[nodiscard]] Result<query::RowsPtr> aggregate(VectorFunction outer, RangeFunction inner);

    [[nodiscard]] size_t cost() const override { return heads_.empty() ? 0 : count_ / heads_.size(); }
    [[nodiscard]] Status read(size_t row, query::Reader& reader, query::RangeSeries& out) const override;

  private:
    struct Sample {
        uint64_t series = 0;
        int64_t time_ns = 0;
        double value = 0;
    };
    /// Sorts the samples, and returns those of each series.
    [[nodiscard]] static std::vector<std::span<const Sample>> split_by_series(std::vector<Sample>& samples);
    /// Whether each sample shares its series with another one.
    [[nodiscard]] static std::vector<bool> find_shared(std::span<const Sample> samples);
    static void read(std::span<const Sample> samples, query::Reader& reader, query::RangeSeries& out);
    void aggregate_group(size_t group, VectorFunction outer, RangeFunction inner, double* out) const;

    query::Workspace& space_;
    query::LabelIndex index_;
    std::vector<std::vector<Sample>> samples_;  // by labels
    std::vector<size_t> singles_;  // by labels: so many of the first samples are the only ones of their series
    std::vector<std::span<const Sample>> rows_;
    size_t count_ = 0;
};

/// The value that a label says; nothing: none of that kind.
[[nodiscard]] std::optional<double> sample_of(std::string_view text, Unwrap::Conversion conversion);

/// Of a function that takes unwrapped values.
[[nodiscard]] query::RangeKernel kernel_of(RangeFunction function);

}  // namespace belfry::logql
