#pragma once

#include "query/logql/field_predicate.h"
#include "query/vector/labels.h"

#include <optional>
#include <string>
#include <vector>

namespace belfry::logql {

/// Turns each line of a range aggregation into a sample and the labels of its series, on the threads that read the blocks.
class SamplePredicate final : public model::LinePredicate {
  public:
    /// The labels that a series keeps.
    struct Grouping {
        std::optional<std::vector<std::string>> only;  // sorted
        std::optional<query::LabelFilter> filter;      // without `only`; neither: all labels
        bool hashes_series = false;                    // samples also carry a hash of all labels
        /// If set, the first pass hashes only this label. The second pass reads the lines whose hash was not unique, and
        /// hashes all their labels.
        std::string distinct_label;
        std::vector<uint64_t> shared_hashes;  // sorted; empty in the first pass
    };

    /// All arguments outlive this. `after_unwrap` holds the filters of `range.unwrap`. `fields` may be null.
    SamplePredicate(const RangeAggregation& range,
                    const Pipeline& pipeline,
                    const Pipeline& after_unwrap,
                    const Grouping& grouping,
                    const FieldPredicate* fields)
        : range_(range), pipeline_(pipeline), after_unwrap_(after_unwrap), grouping_(grouping), fields_(fields) {}

    [[nodiscard]] std::unique_ptr<ByParts> by_parts() const override;
    /// Without unwrap, the sample is the size of the line.
    [[nodiscard]] Result<bool> wants(const model::LogLine& line, Reading& out) const override;

  private:
    /// Nothing if the line lacks the label, or a filter drops it.
    [[nodiscard]] std::optional<double> unwrap(Entry& entry) const;
    void write_labels(const Entry& entry, std::string& out) const;

    const RangeAggregation& range_;
    const Pipeline& pipeline_;
    const Pipeline& after_unwrap_;
    const Grouping& grouping_;
    const FieldPredicate* const fields_;
};

}  // namespace belfry::logql
