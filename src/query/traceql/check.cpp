#include "query/traceql/check.h"

#include "query/traceql/names.h"

namespace belfry::traceql {
namespace {

std::string_view word_for(Type type) {
    switch (type) {
        case Type::nil: return "nil";
        case Type::text: return "a string";
        case Type::boolean: return "true or false";
        case Type::status: return "a status";
        case Type::kind: return "a kind";
        default: return type == Type::duration ? "a duration" : "a number";
    }
}

bool is_ordering(Op op) {
    return op == Op::less || op == Op::less_equal || op == Op::greater || op == Op::greater_equal;
}

/// Which type may stand beside an operator.
bool takes(Op op, Type type) {
    if (op == Op::any || op == Op::both) return type == Type::boolean;
    if (op == Op::matches || op == Op::not_matches) return type == Type::text;
    if (is_arithmetic(op)) return is_number(type);
    if (is_ordering(op)) return is_number(type) || type == Type::text;
    return true;
}

bool names_span(const Field& field) {
    if (field.kind == Field::Kind::attribute || field.kind == Field::Kind::intrinsic) return true;
    return (field.left && names_span(*field.left)) || (field.right && names_span(*field.right));
}

}  // namespace

std::optional<Type> static_type(const Field& field) {
    switch (field.kind) {
        case Field::Kind::literal: return field.value.type;
        case Field::Kind::attribute: return std::nullopt;
        case Field::Kind::intrinsic: return name_of(field.intrinsic).type;
        case Field::Kind::negate: return Type::boolean;
        case Field::Kind::minus: return static_type(*field.left);
        case Field::Kind::binary: break;
    }
    return is_arithmetic(field.op) ? Type::real : Type::boolean;
}

Status check_operands(Op op, const Field& left, const Field& right) {
    const auto a = static_type(left);
    const auto b = static_type(right);
    for (const auto& type : {a, b})
        if (type && !takes(op, *type))
            return make_error(Code::invalid, "operator {} cannot be applied to {}", to_string(op), word_for(*type));
    if ((op == Op::matches || op == Op::not_matches) && (right.kind != Field::Kind::literal))
        return make_error(Code::invalid, "{} must be followed by a quoted regular expression", to_string(op));
    const bool fit = !a || !b || *a == *b || (is_number(*a) && is_number(*b)) || *a == Type::nil || *b == Type::nil;
    if (!fit) return make_error(Code::invalid, "type mismatch between {} and {}", word_for(*a), word_for(*b));
    return {};
}

Status check_operand(Field::Kind kind, const Field& operand) {
    const auto type = static_type(operand);
    if (!type) return {};
    if (kind == Field::Kind::negate && *type != Type::boolean)
        return make_error(Code::invalid, "! must be followed by a condition, not {}", word_for(*type));
    if (kind == Field::Kind::minus && !is_number(*type))
        return make_error(Code::invalid, "- must be followed by a number, not {}", word_for(*type));
    return {};
}

Status check_condition(const Field& field) {
    const auto type = static_type(field);
    if (!type || *type == Type::boolean) return {};
    return make_error(Code::invalid, "braces must contain a condition, not {}", word_for(*type));
}

Status check_aggregated(std::string_view function, const Field& field) {
    const auto type = static_type(field);
    if (type && !is_number(*type))
        return make_error(Code::invalid, "{}() needs a number, not {}", function, word_for(*type));
    if (!names_span(field))
        return make_error(Code::invalid, "{}() needs a span attribute or intrinsic, such as duration", function);
    return {};
}

Status check_group(const Field& field) {
    if (names_span(field)) return {};
    return make_error(Code::invalid, "by() needs a span attribute or intrinsic, such as by(name)");
}

}  // namespace belfry::traceql
