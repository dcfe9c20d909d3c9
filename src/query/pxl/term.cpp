#include "query/pxl/term.h"

#include "query/pxl/plan_edit.h"
#include "query/pxl/script_limits.h"

#include <algorithm>
#include <unordered_map>

namespace belfry::pxl {
namespace {

using table::Semantic;
using table::Type;

constexpr size_t CONSTANT_BYTES_PER_STEP = 64;
constexpr size_t LISTED_OVERLOADS_MAX = 4;

std::span<const Function* const> overloads_of(std::string_view name) {
    static const auto by_name = [] {
        std::unordered_map<std::string_view, std::vector<const Function*>> index;
        for (const Function& function : scalar_functions())
            index[function.name].push_back(&function);
        return index;
    }();
    const auto found = by_name.find(name);
    if (found == by_name.end()) return {};
    return found->second;
}

std::optional<int> overload_cost(const Function& function, std::span<const Type> types) {
    if (function.parameters.size() != types.size()) return std::nullopt;
    int total = 0;
    for (size_t i = 0; i < types.size(); ++i) {
        const std::optional<int> cost = conversion_cost(types[i], function.parameters[i]);
        if (!cost) return std::nullopt;
        total += *cost;
    }
    return total;
}

std::string type_list(std::span<const Type> types) {
    std::string text;
    for (const Type type : types)
        text += fmt::format("{}{}", text.empty() ? "" : ", ", name_of(type));
    return "(" + text + ")";
}

Error no_overload(std::string_view name, std::span<const Type> types) {
    std::string message = fmt::format("'{}' does not accept {}", name, type_list(types));
    const auto overloads = overloads_of(name);
    for (size_t i = 0; overloads.size() <= LISTED_OVERLOADS_MAX && i < overloads.size(); ++i)
        message += (i == 0 ? "; it accepts " : " or ") + type_list(overloads[i]->parameters);
    return {Code::invalid, std::move(message)};
}

Status charge_constant(Compilation& compilation, size_t bytes) {
    if (bytes > CONSTANT_BYTES_MAX)
        return make_error(Code::invalid, "a string is longer than the limit of {} bytes", CONSTANT_BYTES_MAX);
    return compilation.charge(bytes / CONSTANT_BYTES_PER_STEP);
}

bool is_constant_term(const Term& term) {
    return term.expression->kind == Expression::Kind::constant;
}

Result<Term> fold_call(Compilation& compilation, const Expression& call) {
    std::vector<Argument> arguments;
    for (const ExpressionPtr& argument : call.arguments)
        arguments.push_back({.column = argument->value.get(), .constant = true});
    table::Column result;
    result.type = call.type;
    TRY(compilation.context.check());
    TRY(call.function->kernel({arguments, 1, compilation.environment, compilation.context}, result));
    if (call.type == Type::string) TRY(charge_constant(compilation, result.string_at(0).size()));
    return constant_term(call.type, result.cell_at(0), call.semantic);
}

/// The result of a call that a constant argument decides, such as `contains(x, '')`, which scripts use for optional
/// filters.
std::optional<Term> short_circuit(std::string_view name, std::span<const Term> arguments) {
    const auto flag = [&](size_t index) -> std::optional<bool> {
        if (!is_constant_term(arguments[index]) || arguments[index].expression->type != Type::boolean)
            return std::nullopt;
        return arguments[index].expression->value->integers[0] != 0;
    };
    if ((name == "contains" || name == "contains_any") && is_constant_term(arguments[1]) &&
        arguments[1].expression->value->string_at(0).empty())
        return constant_term(Type::boolean, int64_t{1});
    if (name == "select") {
        if (const auto condition = flag(0)) return arguments[*condition ? 1 : 2];
    }
    if (name == "logicalAnd" || name == "logicalOr") {
        for (size_t side = 0; side < 2; ++side) {
            if (const auto value = flag(side)) return arguments[*value == (name == "logicalOr") ? side : 1 - side];
        }
    }
    return std::nullopt;
}

/// Tries a constant regular expression on empty strings, so that its error has a position and needs no rows.
Status check_pattern(Compilation& compilation, const Expression& call) {
    const std::string_view name = call.function->name;
    if (name != "regex_match" && name != "replace" && name != "_match_regex_rule") return {};
    if (call.arguments[0]->kind != Expression::Kind::constant) return {};
    Expression trial = call;
    for (ExpressionPtr& argument : trial.arguments)
        if (argument->kind != Expression::Kind::constant) argument = constant_term(Type::string, "").expression;
    (void)TRY(fold_call(compilation, trial));
    return {};
}

bool derives_from(const Node* node, const Node* ancestor) {
    while (node != ancestor && !node->inputs.empty())
        node = node->inputs[0].get();
    return node == ancestor;
}

Result<size_t> resolve_reference(const Compilation::ColumnReference& reference, const Node& node) {
    if (reference.node.get() == &node) return reference.column;
    const table::Field& field = reference.node->relation[reference.column];
    if (!derives_from(&node, reference.node.get()))
        return make_error(Code::invalid, "column '{}' belongs to a different DataFrame; combine the two with merge",
                          field.name);
    const std::optional<size_t> column = find_field(node.relation, field.name);
    if (!column || node.relation[*column].type != field.type)
        return make_error(Code::invalid, "column '{}' was dropped or changed its type after the expression was built",
                          field.name);
    return *column;
}

}  // namespace

Term constant_term(Type type, const table::Cell& value, Semantic semantic) {
    auto column = std::make_shared<table::Column>();
    column->type = type;
    column->append(value);
    return {std::make_shared<Expression>(Expression{.type = type, .semantic = semantic, .value = std::move(column)})};
}

Result<Term> string_term(Compilation& compilation, std::string_view text) {
    TRY(charge_constant(compilation, text.size()));
    return constant_term(Type::string, text);
}

Term column_term(Compilation& compilation, const DataFrame& frame, size_t column) {
    auto expression = std::make_shared<Expression>(*column_expression(frame.node->relation, column));
    expression->column = compilation.column_references.size();
    compilation.column_references.push_back({frame.node, column});
    return {std::move(expression)};
}

Term with_semantic(Term term, Semantic semantic) {
    if (term.expression->semantic == semantic) return term;
    auto copy = std::make_shared<Expression>(*term.expression);
    copy->semantic = semantic;
    term.expression = std::move(copy);
    return term;
}

bool has_scalar_function(std::string_view name) {
    return !overloads_of(name).empty();
}

std::optional<int> conversion_cost(Type from, Type to) {
    if (from == to) return 0;
    if (!table::is_integer(from)) return std::nullopt;
    if (to == Type::int64) return 1;
    if (to == Type::time64ns && from == Type::int64) return 2;
    if (to == Type::float64) return 4;
    return std::nullopt;
}

Result<Term> convert_term(Compilation& compilation, const Term& term, Type type) {
    const Type from = term.expression->type;
    if (from == type) return term;
    const std::string_view name = type == Type::float64 ? "_to_float64"
                                  : type == Type::int64 ? "_to_int64"
                                                        : "_to_time";
    for (const Function* function : overloads_of(name)) {
        if (function->parameters[0] == from)
            return with_semantic(TRY(call_term(compilation, *function, {&term, 1})), term.expression->semantic);
    }
    return make_error(Code::invalid, "cannot convert {} to {}", name_of(from), name_of(type));
}

Result<Term> cast_term(Compilation& compilation, const Term& term, const ScriptType& type) {
    const auto is_number = [](Type candidate) { return candidate != Type::string && candidate != Type::uint128; };
    const Type from = term.expression->type;
    if (type.type == from) return with_semantic(term, type.semantic);
    if (type.type == Type::string && from == Type::int64 && type.semantic == Semantic::none)
        return call_term(compilation, "itoa", {term});
    if (!type.type || !is_number(from) || !is_number(*type.type) || type.type == Type::boolean)
        return make_error(Code::invalid, "cannot cast {} to {}", name_of(from), type.name);
    // A unit applies to any number: px.Bytes of a mean stays a FLOAT64.
    if (type.semantic != Semantic::none && from != Type::time64ns) return with_semantic(term, type.semantic);
    return with_semantic(TRY(convert_term(compilation, term, *type.type)), type.semantic);
}

Result<Term> call_term(Compilation& compilation, std::string_view function, std::vector<Term> arguments) {
    std::vector<Type> types;
    for (const Term& argument : arguments)
        types.push_back(argument.expression->type);
    const Function* best = nullptr;
    int best_cost = 0;
    for (const Function* overload : overloads_of(function)) {
        const std::optional<int> cost = overload_cost(*overload, types);
        if (!cost || (best != nullptr && *cost >= best_cost)) continue;
        best = overload;
        best_cost = *cost;
    }
    if (best == nullptr) return no_overload(function, types);
    for (size_t i = 0; i < arguments.size(); ++i)
        arguments[i] = TRY(convert_term(compilation, arguments[i], best->parameters[i]));
    return call_term(compilation, *best, arguments);
}

Result<Term> call_term(Compilation& compilation, const Function& function, std::span<const Term> arguments) {
    TRY(compilation.charge(1));
    auto call = std::make_shared<Expression>(
        Expression{.kind = Expression::Kind::call, .type = function.result, .function = &function});
    Term term{call};
    std::vector<Semantic> semantics;
    for (const Term& argument : arguments) {
        call->arguments.push_back(argument.expression);
        semantics.push_back(argument.expression->semantic);
        term.size += argument.size;
        term.height = std::max(term.height, argument.height + 1);
    }
    call->semantic = function.infer_semantic != nullptr ? function.infer_semantic(semantics) : function.semantic;
    const bool needs_other_nodes = function.lookup != Lookup::none && compilation.environment.is_distributed;
    if (!needs_other_nodes && std::all_of(arguments.begin(), arguments.end(), is_constant_term))
        return fold_call(compilation, *call);
    TRY(check_pattern(compilation, *call));
    if (const std::optional<Term> decided = short_circuit(function.name, arguments))
        return with_semantic(*decided, call->semantic);
    if (term.size > TERM_SIZE_MAX)
        return make_error(Code::invalid,
                          "an expression has more than the limit of {} operations; assign parts of it to columns",
                          TERM_SIZE_MAX);
    if (term.height > SCRIPT_NESTING_MAX)
        return make_error(Code::invalid, "an expression is nested deeper than the limit of {} levels",
                          SCRIPT_NESTING_MAX);
    return term;
}

Result<ExpressionPtr> bind_term(Compilation& compilation, const Term& term, const DataFrame& frame) {
    TRY(compilation.charge(term.size));
    Status status;
    ExpressionPtr bound = replace_columns(term.expression, [&](const Expression& column) {
        auto copy = std::make_shared<Expression>(column);
        Result<size_t> index = resolve_reference(compilation.column_references[column.column], *frame.node);
        if (index) {
            copy->column = *index;
        } else {
            status = index.take_error();
        }
        return copy;
    });
    TRY(status);
    return bound;
}

}  // namespace belfry::pxl
