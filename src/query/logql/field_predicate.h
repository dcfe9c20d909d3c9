#pragma once

#include "model/line_predicate.h"
#include "query/logql/field_scanner.h"
#include "query/logql/pipeline.h"

namespace belfry::logql {

/// Says by one condition on a field of JSON or logfmt which lines a query leaves out, and by one field what it counts them by.
class FieldPredicate final : public model::LinePredicate {
  public:
    /// Null: nothing can be said without all stages. `pipeline` is that of the stages, for whole lines; both outlive this.
    [[nodiscard]] static Result<std::unique_ptr<FieldPredicate>> make(const std::vector<Stage>& stages,
                                                                      const Pipeline& pipeline);

    /// Whether it has a condition, so that it helps who reads lines.
    [[nodiscard]] bool leaves_out() const { return condition_ != nullptr; }
    /// Whether the query leaves out no other lines than those, so that who counts lines need not run it.
    [[nodiscard]] bool decides() const { return decides_; }
    /// Before it is used, of one that decides: the label by which wanted lines are told apart ("": none), and whether
    /// detected_level is another one. False: that cannot be said.
    [[nodiscard]] bool group_by(std::string label, bool by_level);
    /// Before it is used, of one that decides: wanted lines also get the sample of `unwrap`, which outlives this. False: that
    /// needs the whole line.
    [[nodiscard]] bool unwrap(const Unwrap& unwrap);
    [[nodiscard]] bool unwraps() const { return unwrap_ != nullptr; }
    /// Before it is used, of one that unwraps: the series of a sample is the hash of this label. False: that needs the whole line.
    [[nodiscard]] bool identify_by(std::string label);
    /// Whether there is anything to ask it: not when lines pass, and are alike, whatever they say.
    [[nodiscard]] bool is_needed() const { return parser_ != nullptr || !group_label_.empty(); }

    [[nodiscard]] std::unique_ptr<ByParts> by_parts() const override;
    [[nodiscard]] Result<bool> wants(const model::LogLine& line, Reading& out) const override;

  private:
    class LinesByParts;
    FieldPredicate(const FieldParser* parser, const LabelFilter* condition, const Pipeline& pipeline, bool decides)
        : parser_(parser), condition_(condition), pipeline_(pipeline), decides_(decides) {}
    [[nodiscard]] std::unique_ptr<const FieldScanner> scanner_of(std::string_view label) const;

    const FieldParser* const parser_;     // null: there is none
    const LabelFilter* const condition_;  // null: there is none
    const Pipeline& pipeline_;
    const bool decides_;
    StepPtr step_;  // of the condition
    std::string group_label_;
    std::string series_label_;
    bool by_level_ = false;
    const Unwrap* unwrap_ = nullptr;
};

}  // namespace belfry::logql
