#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::traceql {

/// Numbers of all three kinds compare with each other; a duration counts nanoseconds.
enum class Type : uint8_t {
    nil,  // what a span does not have
    text,
    boolean,
    integer,
    real,
    duration,
    status,
    kind,
    list,   // an array, or an attribute of several events or links
    other,  // bytes or a map: it is there, and equals nothing
};

[[nodiscard]] constexpr bool is_number(Type type) {
    return type == Type::integer || type == Type::real || type == Type::duration;
}

/// What an expression gives for a span. Text and elements lie in the trace or the query.
struct Value {
    Type type = Type::nil;
    int64_t integer = 0;  // boolean, integer, duration; status and kind by their numbers in the protocol
    double real = 0;
    std::string_view text;
    const std::vector<Value>* elements = nullptr;

    [[nodiscard]] static Value of(std::string_view text) { return {.type = Type::text, .text = text}; }
    [[nodiscard]] static Value of_boolean(bool value) { return {.type = Type::boolean, .integer = value ? 1 : 0}; }
    [[nodiscard]] static Value of_integer(int64_t value) { return {.type = Type::integer, .integer = value}; }
    [[nodiscard]] static Value of_real(double value) { return {.type = Type::real, .real = value}; }
    [[nodiscard]] static Value of_duration(int64_t ns) { return {.type = Type::duration, .integer = ns}; }

    [[nodiscard]] bool is_true() const { return type == Type::boolean && integer != 0; }
    [[nodiscard]] double as_double() const { return type == Type::real ? real : static_cast<double>(integer); }
};

/// Operators of all levels. What stands between sets of spans and what between values is written alike: `>` and `<` are
/// also "child of" and "parent of", `!~` also "no sibling of".
enum class Op : uint8_t {
    none,
    any,   // ||
    both,  // &&
    equal,
    not_equal,
    less,
    less_equal,
    greater,
    greater_equal,
    matches,
    not_matches,
    add,
    subtract,
    multiply,
    divide,
    modulo,
    power,
    negate,  // !
    descendant,
    ancestor,
    sibling,
    not_child,
    not_parent,
    not_descendant,
    not_ancestor,
    union_child,
    union_parent,
    union_descendant,
    union_ancestor,
    union_sibling,
};

[[nodiscard]] std::string_view to_string(Op op);

[[nodiscard]] constexpr bool is_arithmetic(Op op) {
    return op >= Op::add && op <= Op::power;
}

/// One of `=` to `>=`. Values of different types never match, not even by `!=`, except that `<` to `>=` compare a numeric
/// string with a number, because Zipkin has only strings. Of a list some element must match, of `!=` all.
[[nodiscard]] bool compare(Op op, const Value& left, const Value& right);

/// Whole numbers stay whole; a sum or difference with a duration is a duration, and so is a duration times or by a
/// number. What has no result (a text, a division of whole numbers by zero, an overflow) is nil.
[[nodiscard]] Value calculate(Op op, const Value& left, const Value& right);

/// Smaller, equal or greater of two numbers: -1, 0, 1.
[[nodiscard]] int order(const Value& left, const Value& right);

/// As the language writes it: `"a"`, `1.5`, `10ms`, `error`, `nil`.
void append_literal(std::string& out, const Value& value);
/// As people read it: text without quotes.
void append_plain(std::string& out, const Value& value);

}  // namespace belfry::traceql
