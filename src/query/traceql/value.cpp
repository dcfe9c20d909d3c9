#include "query/traceql/value.h"

#include "base/number.h"
#include "model/numeric_string.h"
#include "model/span_text.h"
#include "query/literal.h"

namespace belfry::traceql {
namespace {

constexpr std::string_view OPERATORS[] = {
    "",  "||", "&&", "=",  "!=", "<", "<=", ">",  ">=",  "=~",  "!~", "+",  "-",   "*",   "/",
    "%", "^",  "!",  ">>", "<<", "~", "!>", "!<", "!>>", "!<<", "&>", "&<", "&>>", "&<<", "&~",
};
static_assert(std::size(OPERATORS) == static_cast<size_t>(Op::union_sibling) + 1);

bool holds(Op op, int sign) {
    switch (op) {
        case Op::equal: return sign == 0;
        case Op::not_equal: return sign != 0;
        case Op::less: return sign < 0;
        case Op::less_equal: return sign <= 0;
        case Op::greater: return sign > 0;
        case Op::greater_equal: return sign >= 0;
        default: return false;
    }
}

bool compare_reals(Op op, double left, double right) {
    if (std::isnan(left) || std::isnan(right)) return op == Op::not_equal;
    return holds(op, left < right ? -1 : left > right ? 1 : 0);
}

/// Nil unless it is a numeric string.
Value numeric_value(std::string_view text) {
    const model::AttributeValue number = model::number_in(text);
    if (number.kind == model::ValueKind::none) return {};
    return number.kind == model::ValueKind::real ? Value::of_real(number.real) : Value::of_integer(number.integer);
}

/// Of two whole numbers; nothing when the result does not fit.
std::optional<int64_t> calculate_whole(Op op, int64_t a, int64_t b) {
    int64_t out = 0;
    switch (op) {
        case Op::add: return __builtin_add_overflow(a, b, &out) ? std::nullopt : std::optional(out);
        case Op::subtract: return __builtin_sub_overflow(a, b, &out) ? std::nullopt : std::optional(out);
        case Op::multiply: return __builtin_mul_overflow(a, b, &out) ? std::nullopt : std::optional(out);
        case Op::divide:
        case Op::modulo:
            if (b == 0 || (a == INT64_MIN && b == -1)) return std::nullopt;
            return op == Op::divide ? a / b : a % b;
        default: return std::nullopt;
    }
}

double calculate_real(Op op, double a, double b) {
    switch (op) {
        case Op::add: return a + b;
        case Op::subtract: return a - b;
        case Op::multiply: return a * b;
        case Op::divide: return a / b;
        case Op::modulo: return std::fmod(a, b);
        default: return std::pow(a, b);
    }
}

}  // namespace

std::string_view to_string(Op op) {
    return OPERATORS[static_cast<size_t>(op)];
}

int order(const Value& left, const Value& right) {
    if (left.type != Type::real && right.type != Type::real)
        return left.integer < right.integer ? -1 : left.integer > right.integer ? 1 : 0;
    const double a = left.as_double();
    const double b = right.as_double();
    return a < b ? -1 : a > b ? 1 : 0;
}

bool compare(Op op, const Value& left, const Value& right) {
    const bool all = op == Op::not_equal;
    if (left.type == Type::list || right.type == Type::list) {
        const bool on_left = left.type == Type::list;
        for (const Value& element : *(on_left ? left : right).elements) {
            const bool met = on_left ? compare(op, element, right) : compare(op, left, element);
            if (met != all) return met;
        }
        return all;
    }
    if (is_number(left.type) && is_number(right.type)) {
        if (left.type == Type::real || right.type == Type::real)
            return compare_reals(op, left.as_double(), right.as_double());
        return holds(op, order(left, right));
    }
    if (op != Op::equal && op != Op::not_equal) {
        const auto is_unitless = [](const Value& v) { return v.type == Type::integer || v.type == Type::real; };
        if (left.type == Type::text && is_unitless(right)) return compare(op, numeric_value(left.text), right);
        if (right.type == Type::text && is_unitless(left)) return compare(op, left, numeric_value(right.text));
    }
    if (left.type != right.type) return false;
    switch (left.type) {
        case Type::text: return holds(op, left.text.compare(right.text));
        case Type::boolean:
        case Type::status:
        case Type::kind: return holds(op, order(left, right));
        default: return false;
    }
}

Value calculate(Op op, const Value& left, const Value& right) {
    if (!is_number(left.type) || !is_number(right.type)) return {};
    const bool durations = left.type == Type::duration || right.type == Type::duration;
    // a ratio of two durations is a number, and their product no length of time
    const bool both = left.type == Type::duration && right.type == Type::duration;
    const bool is_length = durations && (both ? op == Op::add || op == Op::subtract || op == Op::modulo
                                              : op != Op::power && !(op == Op::divide && right.type == Type::duration));
    if (left.type != Type::real && right.type != Type::real && op != Op::power && !(both && op == Op::divide)) {
        const auto whole = calculate_whole(op, left.integer, right.integer);
        if (!whole) return {};
        return is_length ? Value::of_duration(*whole) : Value::of_integer(*whole);
    }
    const double real = calculate_real(op, left.as_double(), right.as_double());
    const bool whole_power = op == Op::power && !durations && left.type == Type::integer && right.type == Type::integer;
    const bool fits = std::abs(real) < 9.0e15;  // exact as a double and as a whole number
    if (whole_power && fits && right.integer >= 0) return Value::of_integer(static_cast<int64_t>(real));
    if (is_length && std::abs(real) < 9.2e18) return Value::of_duration(std::llround(real));
    return Value::of_real(real);
}

void append_literal(std::string& out, const Value& value) {
    if (value.type == Type::text)
        query::append_quoted(out, value.text);
    else if (value.type == Type::integer && value.integer == INT64_MIN)
        out += "minInt";  // its digits alone are too large
    else
        append_plain(out, value);
}

void append_plain(std::string& out, const Value& value) {
    switch (value.type) {
        case Type::nil: out += "nil"; return;
        case Type::text: out += value.text; return;
        case Type::boolean: out += value.integer != 0 ? "true" : "false"; return;
        case Type::integer: out += std::to_string(value.integer); return;
        case Type::real: append_double(out, value.real); return;
        case Type::duration: query::append_duration(out, value.integer); return;
        case Type::status: out += word_for(static_cast<model::SpanStatus>(value.integer)); return;
        case Type::kind: out += word_for(static_cast<model::SpanKind>(value.integer)); return;
        case Type::other: out += "{}"; return;
        case Type::list: break;
    }
    out += '[';
    for (const Value& element : *value.elements) {
        if (out.back() != '[') out += ", ";
        append_literal(out, element);
    }
    out += ']';
}

}  // namespace belfry::traceql
