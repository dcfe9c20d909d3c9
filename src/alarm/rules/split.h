#pragma once

#include "base/result.h"
#include "catalog/alarm_definition.h"
#include "query/promql/ast.h"

#include <memory>
#include <string>
#include <string_view>

namespace belfry::traceql {
struct SeriesQuery;
}
namespace belfry::logql {
struct Query;
}

namespace belfry::alarm {

/// An alarm's expression, read for alarms: `value op threshold` where it can be taken apart so, and then every series
/// of `value` is an alarm with a state; else a series that is there is ALARM.
struct Condition {
    std::string text;  // of the whole expression
    /// Of an expression in TraceQL or LogQL what is asked: `value` or the whole; null in PromQL, which has the trees below.
    std::shared_ptr<const traceql::SeriesQuery> spans;
    std::shared_ptr<const logql::Query> lines;
    std::shared_ptr<const promql::Expr> whole;
    bool split = false;
    // when split:
    std::string value_text;
    std::shared_ptr<const promql::Expr> value;
    promql::BinaryOp op = promql::BinaryOp::gt;
    double threshold = 0;

    [[nodiscard]] const promql::Expr& asked() const { return split ? *value : *whole; }
    [[nodiscard]] std::string_view asked_text() const { return split ? value_text : text; }
    /// Whether this value is bad, when split.
    [[nodiscard]] bool breaches(double v) const { return breaches(v, threshold); }
    [[nodiscard]] bool breaches(double v, double limit) const;
    /// The worse of two values, when split: the one on the bad side of the other.
    [[nodiscard]] double worse(double a, double b) const;
};

/// `promql` is PromQL, or TraceQL: that alone has a `|` between its parts. LogQL must be named, for many of its expressions
/// are PromQL, too. Errors are `invalid`, as the parser says it, or because the expression gives neither a vector nor a
/// number.
[[nodiscard]] Result<Condition> read_condition(std::string_view text,
                                               catalog::AlarmLanguage language = catalog::AlarmLanguage::promql);

/// Whether it is a count or rate of log lines or spans, for which a missing series means 0.
[[nodiscard]] bool counts_events(const Condition& condition);

/// Whether it is PromQL whose series come and go with their values, as with `topk` or a comparison.
[[nodiscard]] bool is_filtered(const Condition& condition);

/// The `no_data` policy of a definition that sets none. A series of TraceQL, LogQL or filtering PromQL disappears when nothing
/// matches, which is OK unless a value of 0 would fire the alarm. A count of log lines then fires.
[[nodiscard]] catalog::NoData default_no_data(std::string_view text, catalog::AlarmLanguage language);

}  // namespace belfry::alarm
