#pragma once

#include "query/periodic_check.h"
#include "query/traceql/ast.h"
#include "query/traceql/trace_tree.h"

#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::traceql {

/// One trace as expressions see it. What is expensive is made when it is first asked for; values are valid as long as
/// this. One thread.
class TraceView {
  public:
    /// The trace has spans. Both arguments outlive this. With a budget, evaluation stops when the query is canceled.
    explicit TraceView(const model::SpanBatch& trace, const query::Budget* budget = nullptr)
        : trace_(trace), check_(budget, WORK_PER_CHECK) {}
    TraceView(const TraceView&) = delete;
    TraceView& operator=(const TraceView&) = delete;

    [[nodiscard]] const model::SpanBatch& batch() const { return trace_; }
    [[nodiscard]] uint32_t spans_count() const { return static_cast<uint32_t>(trace_.spans.size()); }
    [[nodiscard]] const TraceTree& tree();
    [[nodiscard]] uint32_t root();
    /// From the earliest start to the latest end.
    [[nodiscard]] int64_t start_ns();
    [[nodiscard]] int64_t duration_ns();

    [[nodiscard]] Value evaluate(const Field& field, uint32_t span);
    /// For results and groups. Of several events or links, the value that a condition matched, or else the first.
    [[nodiscard]] Value single_value(const Field& field, uint32_t span);
    [[nodiscard]] Value converted(const model::AttributeValue& value);
    /// Once it has failed, operators yield no value, and the query must end with its status.
    [[nodiscard]] query::PeriodicCheck& check() { return check_; }

  private:
    static constexpr size_t WORK_PER_CHECK = 4'096;  // operators, plus the bytes given to regular expressions

    struct Times {
        int64_t start_ns = 0;
        int64_t duration_ns = 0;
    };
    [[nodiscard]] const Times& times();
    [[nodiscard]] Value binary(const Field& field, uint32_t span);
    /// Remembers the first of the values that `accepts`, for `single_value`.
    template <typename Accepts>
    void note_match(const Field& field, uint32_t span, const Value& values, const Accepts& accepts);
    [[nodiscard]] Value attribute(const Field& field, uint32_t index);
    [[nodiscard]] Value find(model::Rows rows, const Field& field);
    [[nodiscard]] Value intrinsic(Intrinsic intrinsic, uint32_t index);
    [[nodiscard]] Value of_tree(Intrinsic intrinsic, uint32_t index);
    [[nodiscard]] Value of_trace(Intrinsic intrinsic);
    [[nodiscard]] Value of_events(Intrinsic intrinsic, const model::Span& span);
    [[nodiscard]] Value of_links(Intrinsic intrinsic, const model::Span& span);
    /// None: nil; one: itself; more: a list.
    [[nodiscard]] Value one_of(std::vector<Value> values);
    [[nodiscard]] Value kept(std::string text) { return Value::of(texts_.emplace_back(std::move(text))); }

    const model::SpanBatch& trace_;
    query::PeriodicCheck check_;
    std::optional<TraceTree> tree_;
    std::optional<uint32_t> root_;
    std::optional<Times> times_;
    std::list<std::vector<Value>> lists_;
    std::list<std::string> texts_;
    std::map<std::pair<uint32_t, std::string>, Value> matches_;  // by span and printed field
};

}  // namespace belfry::traceql
