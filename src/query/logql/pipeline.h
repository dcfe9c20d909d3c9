#pragma once

#include "base/result.h"
#include "query/logql/ast.h"
#include "query/logql/entry.h"
#include "query/logql/wanted_labels.h"

#include <memory>
#include <string>
#include <vector>

namespace belfry::logql {

/// A stage that is ready to run. Immutable; any thread.
class Step {
  public:
    Step() = default;
    virtual ~Step() = default;
    Step(const Step&) = delete;
    Step& operator=(const Step&) = delete;

    /// Changes the entry; false when the line is left out.
    [[nodiscard]] virtual bool run(Entry& entry) const = 0;
};
using StepPtr = std::unique_ptr<const Step>;

/// `invalid` when a stage has a regular expression, a pattern or a template that is none.
[[nodiscard]] Status check(const Stage& stage);
/// Of a line that is counted: an error when a stage could not read it.
[[nodiscard]] Status check(const Entry& entry);
/// Does nothing to lines that all stages could read: `| drop __error__`, `| __error__=""`.
[[nodiscard]] bool is_about_errors(const Stage& stage);
/// Lines pass when their text has a certain one in it.
[[nodiscard]] bool is_plain(const LineFilter& filter);

/// The stages of a query, which outlives this. Immutable; any thread.
class Pipeline {
  public:
    /// `wanted` behind it: parsers make no other labels.
    [[nodiscard]] static Result<Pipeline> make(const std::vector<Stage>& stages, WantedLabels wanted = {});

    /// False when the line is left out.
    [[nodiscard]] bool run(Entry& entry) const;
    /// Says in the scan what is known of every stored line that can pass.
    void narrow(query::LogScan& scan) const;
    /// A line passes as it is when its text has all that `narrow` says, and its level is each of these.
    [[nodiscard]] bool only_narrows() const { return only_narrows_; }
    [[nodiscard]] const std::vector<std::string>& levels() const { return levels_; }

  private:
    void add_filter(const LineFilter& filter);
    void add_condition(const LabelFilter& filter);

    std::unique_ptr<const WantedLabels> wanted_;  // of steps_
    std::vector<StepPtr> steps_;
    std::vector<std::string> contained_;
    std::vector<std::vector<std::string>> contained_in_any_case_;
    std::vector<query::LogScan::Field> fields_;
    std::vector<std::string> levels_;
    bool only_narrows_ = true;
};

}  // namespace belfry::logql
