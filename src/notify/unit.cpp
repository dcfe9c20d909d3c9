#include "notify/unit.h"

#include "query/promql/functions.h"
#include "query/promql/parser.h"
#include "templates/humanize.h"

#include <algorithm>
#include <cmath>

namespace belfry::notify {
namespace {

constexpr const char* COUNT_UNIT = "count";
constexpr const char* TIMESTAMP_UNIT = "timestamp";

// The first match wins.
constexpr std::pair<std::string_view, const char*> UNIT_SUFFIXES[] = {{"_timestamp_seconds", TIMESTAMP_UNIT},
                                                                      {"_start_time_seconds", TIMESTAMP_UNIT},
                                                                      {"_boot_time_seconds", TIMESTAMP_UNIT},
                                                                      {"_seconds", "seconds"},
                                                                      {"spanmetrics_latency", "seconds"},
                                                                      {"_milliseconds", "ms"},
                                                                      {"_ms", "ms"},
                                                                      {"_bytes", "bytes"},
                                                                      {"_bytes_sec", "bytes/s"},
                                                                      {"_mb", "MB"},
                                                                      {"_ratio", "ratio"},
                                                                      {"_percent", "percent"},
                                                                      {"_perc", "percent"},
                                                                      {"_celsius", "°C"},
                                                                      {"_volts", "V"},
                                                                      {"_watts", "W"},
                                                                      {"_hertz", "Hz"},
                                                                      {"_days", "days"}};

constexpr std::string_view UNIT_PRESERVING[] = {"abs",
                                                "avg",
                                                "avg_over_time",
                                                "bottomk",
                                                "ceil",
                                                "clamp",
                                                "clamp_max",
                                                "clamp_min",
                                                "delta",
                                                "floor",
                                                "idelta",
                                                "increase",
                                                "label_join",
                                                "label_replace",
                                                "last_over_time",
                                                "max",
                                                "max_over_time",
                                                "min",
                                                "min_over_time",
                                                "predict_linear",
                                                "quantile",
                                                "quantile_over_time",
                                                "round",
                                                "scalar",
                                                "sum",
                                                "sum_over_time",
                                                "topk"};

std::string unit_of_expression(const promql::Expr& whole);

std::string_view selected_metric(const promql::Expr& expr) {
    if (const auto* selector = promql::try_as<promql::VectorSelector>(expr))
        for (const model::Matcher& matcher : selector->matchers)
            if (matcher.name() == "__name__") return matcher.value();
    for (const promql::Expr* child : promql::children(expr))
        if (const std::string_view name = selected_metric(*child); !name.empty()) return name;
    return {};
}

std::optional<double> literal_value(const promql::Expr& whole) {
    const promql::Expr& expr = promql::unwrap(whole);
    if (const auto* number = promql::try_as<promql::NumberLiteral>(expr)) return number->value;
    const auto* call = promql::try_as<promql::Call>(expr);
    return call != nullptr && call->function->name == "vector" ? literal_value(*call->args.front()) : std::nullopt;
}

std::string unit_of_function(std::string_view name, const promql::Expr& argument) {
    if (name == "histogram_quantile" || name == "histogram_avg") {
        const std::string_view metric = selected_metric(argument);
        return unit_of_metric(metric.substr(0, metric.rfind("_bucket")));
    }
    std::string unit = unit_of_expression(argument);
    if (name == "rate" || name == "irate" || name == "deriv") {
        if (unit == "seconds") return "ratio";
        return unit.empty() ? "" : unit == COUNT_UNIT ? "/s" : unit + "/s";
    }
    return std::ranges::count(UNIT_PRESERVING, name) > 0 ? unit : "";
}

std::string unit_of_quotient(const promql::Expr& dividend, const promql::Expr& divisor) {
    // In `100 * part / whole`, the factor is applied first.
    if (const auto* product = promql::try_as<promql::Binary>(promql::unwrap(dividend));
        product != nullptr && product->op == promql::BinaryOp::mul && !literal_value(divisor))
        return literal_value(*product->lhs) == 100.0 || literal_value(*product->rhs) == 100.0 ? "percent" : "";
    const std::string above = unit_of_expression(dividend), below = unit_of_expression(divisor);
    const std::string_view metric = selected_metric(dividend);
    if (above == "seconds" && literal_value(divisor) == 86'400.0) return "days";
    if (above.empty() || below.empty()) return "";
    if (metric.ends_with("_sum") && selected_metric(divisor).ends_with("_count")) return unit_of_metric(metric);
    return above == below && (above != COUNT_UNIT || metric == selected_metric(divisor)) ? "ratio" : "";
}

std::string unit_of_operation(const promql::Binary& binary) {
    using Op = promql::BinaryOp;
    if (binary.return_bool) return "";
    if (binary.op == Op::div) return unit_of_quotient(*binary.lhs, *binary.rhs);
    const std::string left = unit_of_expression(*binary.lhs), right = unit_of_expression(*binary.rhs);
    const auto left_number = literal_value(*binary.lhs), right_number = literal_value(*binary.rhs);
    const std::string& operand = left_number ? right : left;
    const auto number = left_number ? left_number : right_number;
    if (binary.op == Op::mul) return number == 100.0 && operand == "ratio" ? "percent" : "";
    if (binary.op == Op::sub && !number && (left == TIMESTAMP_UNIT || right == TIMESTAMP_UNIT)) return "seconds";
    if (binary.op == Op::add || binary.op == Op::sub || promql::to_string(binary.op) == "or")
        return number || left == right ? operand : "";
    return promql::is_comparison(binary.op) || promql::is_set_operator(binary.op) ? operand : "";
}

std::string unit_of_expression(const promql::Expr& whole) {
    const promql::Expr& expr = promql::unwrap(whole);
    if (expr.kind == promql::ExprKind::vector_selector) return unit_of_metric(selected_metric(expr));
    if (const auto* binary = promql::try_as<promql::Binary>(expr)) return unit_of_operation(*binary);
    if (const auto* aggregate = promql::try_as<promql::Aggregate>(expr))
        return unit_of_function(promql::to_string(aggregate->op), *aggregate->expr);
    if (const auto* call = promql::try_as<promql::Call>(expr)) {
        const std::string_view name = call->function->name;
        if (name == "time" || name == "timestamp") return TIMESTAMP_UNIT;
        for (const promql::ExprPtr& argument : call->args)
            if (argument->type != promql::ValueType::scalar) return unit_of_function(name, *argument);
        return "";
    }
    const auto children = promql::children(expr);
    return children.empty() ? "" : unit_of_expression(*children.front());
}

std::string rounded_number(double value) {
    const double size = std::fabs(value);
    return size >= 1000 && size < 1e15 ? fmt::format("{:.0f}", value) : fmt::format("{:.4g}", value);
}

}  // namespace

std::string unit_of_metric(std::string_view name) {
    if (name.find(':') != std::string_view::npos) return "";  // a recording rule may have changed the unit
    for (const std::string_view suffix : {"_total", "_sum"})
        if (name.ends_with(suffix)) name.remove_suffix(suffix.size());
    for (const auto& [suffix, unit] : UNIT_SUFFIXES)
        if (name.ends_with(suffix)) return unit;
    return COUNT_UNIT;
}

std::string unit_of_query(std::string_view query) {
    if (const auto expr = promql::parse(query); expr.ok()) return unit_of_expression(**expr);
    const auto has = [&](std::string_view part) { return query.find(part) != std::string_view::npos; };
    if (has(") /") || has(")/") || has(") *") || has(")*") || has("unwrap")) return "";
    if (has("_over_time(duration") || has("_over_time(span:duration")) return "seconds";
    return has("bytes_rate(") ? "bytes/s" : has("bytes_over_time(") ? "bytes" : has("rate(") ? "/s" : "";
}

std::string format_in_unit(double value, std::string_view unit) {
    if (unit.empty() || unit == COUNT_UNIT || !std::isfinite(value)) return rounded_number(value);
    if (unit == "ratio") return rounded_number(value * 100) + "%";
    if (unit == "percent" || unit == "%") return rounded_number(value) + "%";
    if (unit == "seconds") return templates::humanize_duration(value);
    if (unit == TIMESTAMP_UNIT) return templates::humanize_timestamp(value);
    if (!unit.starts_with("bytes"))
        return fmt::format("{}{}{}", rounded_number(value), unit.starts_with('/') ? "" : " ", unit);
    constexpr std::string_view SIZES[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
    size_t size = 0;
    for (; std::fabs(value) >= 1024 && size + 1 < std::size(SIZES); ++size)
        value /= 1024;
    return fmt::format("{} {}{}", rounded_number(value), SIZES[size], unit.substr(std::string_view("bytes").size()));
}

}  // namespace belfry::notify
