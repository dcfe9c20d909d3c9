#include "query/pxl/call_arguments.h"

#include "base/ascii.h"
#include "base/number.h"
#include "query/pxl/parser.h"
#include "query/pxl/script_time.h"
#include "query/pxl/term.h"

#include <algorithm>

namespace belfry::pxl {
namespace {

using table::Type;
using ArgumentSlots = std::vector<std::optional<ScriptValue>>;

Result<ArgumentSlots> fill_slots(std::string_view function,
                                 std::span<const std::string_view> parameters,
                                 CallArguments arguments) {
    if (arguments.positional.size() > parameters.size())
        return make_error(Code::invalid, "too many arguments for {}: it takes {}, and got {}", function,
                          parameters.size(), arguments.positional.size());
    ArgumentSlots slots(parameters.size());
    std::move(arguments.positional.begin(), arguments.positional.end(), slots.begin());
    for (auto& [name, value] : arguments.keywords) {
        const auto index =
            static_cast<size_t>(std::find(parameters.begin(), parameters.end(), name) - parameters.begin());
        if (index == parameters.size()) return unknown_name("argument", name, parameters).context("{}", function);
        if (slots[index]) return make_error(Code::invalid, "{} got the argument '{}' twice", function, name);
        slots[index] = std::move(value);
    }
    return slots;
}

Error missing_argument(std::string_view function, std::string_view parameter) {
    return make_error(Code::invalid, "{} needs the argument '{}'", function, parameter);
}

bool matches_annotation(const ScriptValue& value, const ScriptType& type) {
    if (is_none(value)) return true;
    if (!type.type) return list_of(value) != nullptr;
    const auto* term = std::get_if<Term>(&value);
    if (term == nullptr) return false;
    const Type actual = term->expression->type;
    const bool has_unit = type.semantic != table::Semantic::none && type.type == Type::int64;
    return conversion_cost(actual, *type.type) || (has_unit && actual == Type::float64) ||
           (type.type == Type::time64ns && actual == Type::string);
}

std::optional<table::Cell> parse_cell(std::string_view text, Type type) {
    text = trim_blanks(text);
    if (type == Type::int64) return parse_int(text);
    if (type == Type::float64) return parse_double(text);
    if (type == Type::uint128) return table::parse_uint128(text);
    const std::string word = lower(text);
    if (word == "true" || word == "yes" || word == "1") return int64_t{1};
    if (word == "false" || word == "no" || word == "0") return int64_t{0};
    return std::nullopt;
}

Result<Term> list_item(Compilation& compilation, const Syntax& item) {
    switch (item.kind) {
        case Syntax::Kind::string: return string_term(compilation, item.text);
        case Syntax::Kind::integer: return constant_term(Type::int64, item.integer);
        case Syntax::Kind::boolean: return constant_term(Type::boolean, item.integer);
        case Syntax::Kind::real: return constant_term(Type::float64, item.real);
        default: break;
    }
    if (item.kind != Syntax::Kind::operation || item.text != "negate")
        return make_error(Code::invalid, "the items of a list must be quoted strings or numbers");
    const Term magnitude = TRY(list_item(compilation, item.children[0]));
    return call_term(compilation, "negate", {magnitude});
}

/// `['a', 'b']`, or strings separated by commas.
Result<ScriptValue> parse_list(Compilation& compilation, std::string_view text) {
    ScriptList& list = compilation.lists.emplace_back();
    text = trim_blanks(text);
    TRY(compilation.charge(text.size()));
    if (!text.starts_with('[')) {
        while (!text.empty()) {
            const std::string_view item = text.substr(0, text.find(','));
            list.items.emplace_back(TRY(string_term(compilation, trim_blanks(item))));
            text.remove_prefix(std::min(item.size() + 1, text.size()));
        }
        return ScriptValue(&list);
    }
    SourcePosition ignored;
    const ScriptSyntax syntax = TRY(parse_script(text, ignored));
    if (syntax.statements.size() != 1 || syntax.statements[0].value.kind != Syntax::Kind::list)
        return make_error(Code::invalid, "'{:.60}' is not a list", text);
    for (const Syntax& item : syntax.statements[0].value.children)
        list.items.emplace_back(TRY(list_item(compilation, item)));
    return ScriptValue(&list);
}

}  // namespace

Status match_arguments(const Builtin& builtin, CallArguments& arguments) {
    CallArguments given{.positional = std::exchange(arguments.positional, {})};
    if (!builtin.any_keywords) given.keywords = std::exchange(arguments.keywords, {});
    const ArgumentSlots slots = TRY(fill_slots(builtin.name, builtin.parameters, std::move(given)));
    for (size_t i = 0; i < slots.size(); ++i) {
        if (!slots[i] && i < builtin.required) return missing_argument(builtin.name, builtin.parameters[i]);
        arguments.positional.push_back(slots[i].value_or(ScriptValue()));
    }
    return {};
}

Result<std::vector<ScriptValue>> match_arguments(const ScriptFunction& function, CallArguments arguments) {
    const std::string& name = function.definition->name;
    std::vector<std::string_view> parameters;
    for (const ParameterSyntax& parameter : function.definition->parameters)
        parameters.emplace_back(parameter.name);
    const ArgumentSlots slots = TRY(fill_slots(name, parameters, std::move(arguments)));
    std::vector<ScriptValue> values;
    for (size_t i = 0; i < slots.size(); ++i) {
        const std::optional<ScriptValue>& value = slots[i] ? slots[i] : function.defaults[i];
        if (!value) return missing_argument(name, parameters[i]);
        if (const ScriptType* type = function.types[i]; type != nullptr && !matches_annotation(*value, *type))
            return wrong_value(fmt::format("the argument '{}' of {}", parameters[i], name),
                               fmt::format("of type {}", type->name), *value);
        values.push_back(*value);
    }
    return values;
}

Result<ScriptValue> parse_argument(Compilation& compilation, std::string_view text, const ScriptType* type) {
    const Term string = TRY(string_term(compilation, text));
    if (type == nullptr) return ScriptValue(string);
    if (!type->type) return parse_list(compilation, text);
    if (type->type == Type::string) return ScriptValue(with_semantic(string, type->semantic));
    if (type->type == Type::time64ns) {
        const int64_t time_ns = TRY(as_time(string, "the value", compilation.environment.now_ns));
        return ScriptValue(constant_term(Type::time64ns, time_ns));
    }
    if (const auto cell = parse_cell(text, *type->type))
        return ScriptValue(constant_term(*type->type, *cell, type->semantic));
    return make_error(Code::invalid, "'{:.60}' is not a valid {}", text, type->name);
}

}  // namespace belfry::pxl
