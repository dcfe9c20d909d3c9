#include "query/pxl/interpreter.h"

#include "base/embedded.h"
#include "query/pxl/call_arguments.h"
#include "query/pxl/data_frame.h"
#include "query/pxl/frame_context.h"
#include "query/pxl/modules.h"
#include "query/pxl/parser.h"
#include "query/pxl/script_limits.h"
#include "query/pxl/term.h"

namespace belfry::pxl {
namespace {

const ScriptSyntax& pxviews_syntax() {
    static const ScriptSyntax syntax = [] {
        SourcePosition position;
        return parse_script(embedded_file("pxviews.pxl").value_or(""), position).value();
    }();
    return syntax;
}

Result<ScriptValue> find_variable(const ScriptScope& innermost, std::string_view kind, std::string_view name) {
    for (const ScriptScope* scope = &innermost; scope != nullptr; scope = scope->parent) {
        if (const auto found = scope->variables.find(name); found != scope->variables.end()) return found->second;
    }
    if (name == "px" || name == "pxviews")
        return make_error(Code::invalid, "unknown name '{0}'; add 'import {0}'", name);
    std::vector<std::string_view> known;
    for (const ScriptScope* scope = &innermost; scope != nullptr; scope = scope->parent) {
        for (const auto& variable : scope->variables)
            known.push_back(variable.first);
    }
    return unknown_name(kind, name, known);
}

Result<const Builtin*> find_method(const ScriptValue& self, std::string_view name) {
    std::vector<std::string_view> known;
    for (const Builtin& method : methods_of(self)) {
        if (method.name == name) return &method;
        known.push_back(method.name);
    }
    return unknown_name("method", name, known);
}

class Interpreter {
  public:
    Interpreter(Compilation& compilation, SourcePosition& error_position)
        : compilation_(compilation), root_(make_root_scope(compilation)), error_position_(error_position) {}

    Status run(const ScriptSyntax& syntax, const Script& script) {
        ScriptScope& globals = compilation_.scopes.emplace_back(ScriptScope{.parent = &root_});
        TRY(execute(syntax.statements, globals));
        for (const EntryPoint& entry : script.entry_points) {
            const ScriptValue value = TRY(find_variable(globals, "function", entry.function));
            const auto* function = std::get_if<const ScriptFunction*>(&value);
            if (function == nullptr)
                return wrong_value(fmt::format("'{}'", entry.function), "a function of the script", value);
            Status status = run_entry_point(**function, entry, script.arguments);
            if (!status) return locate(status.take_error(), (*function)->definition->position, *(*function)->scope);
        }
        return {};
    }

  private:
    /// Errors pass through here from the inside out, so the innermost position in the user's script is kept.
    Error locate(Error error, SourcePosition position, const ScriptScope& scope) {
        if (!scope.is_library && !std::exchange(located_, true)) error_position_ = position;
        return error;
    }

    Status run_entry_point(const ScriptFunction& function, const EntryPoint& entry, const ScriptArguments& shared) {
        CallArguments arguments;
        for (size_t i = 0; i < function.types.size(); ++i) {
            const ParameterSyntax& parameter = function.definition->parameters[i];
            const ScriptArguments& source = entry.arguments.contains(parameter.name) ? entry.arguments : shared;
            const auto given = source.find(parameter.name);
            if (given == source.end()) continue;
            auto value =
                parse_argument(compilation_, given->second, function.types[i]).context("argument '{}'", parameter.name);
            if (!value) return locate(value.take_error(), parameter.position, *function.scope);
            arguments.keywords.emplace_back(parameter.name, value.take_value());
        }
        const ScriptValue result = TRY(call_function(function, std::move(arguments)));
        const std::string& name = entry.output.empty() ? entry.function : entry.output;
        const std::span<const ScriptValue> items = items_of(result);
        for (size_t i = 0; i < items.size(); ++i) {
            const DataFrame frame = TRY(as_frame(items[i], fmt::format("the result of {}", entry.function)));
            TRY(add_output(compilation_, frame, list_of(result) != nullptr ? fmt::format("{}[{}]", name, i) : name));
        }
        return {};
    }

    /// Returns the value of the `return` statement, or None.
    Result<ScriptValue> execute(const std::vector<Statement>& statements, ScriptScope& scope) {
        for (const Statement& statement : statements) {
            if (statement.kind == Statement::Kind::result) return evaluate(statement.value, scope);
            Status status = execute(statement, scope);
            if (!status) return locate(status.take_error(), statement.position, scope);
        }
        return ScriptValue();
    }

    Status execute(const Statement& statement, ScriptScope& scope) {
        TRY(compilation_.charge(1 + statement.parameters.size()));
        if (statement.kind == Statement::Kind::assignment) return assign(statement, scope);
        if (statement.kind == Statement::Kind::function) return define(statement, scope);
        if (statement.kind == Statement::Kind::import) {
            ScriptValue value = TRY(import_module(statement.name));
            if (!statement.member.empty()) value = TRY(attribute(value, statement.member));
            scope.variables[statement.alias] = std::move(value);
        } else if (statement.value.kind != Syntax::Kind::string) {  // not a docstring
            TRY(evaluate(statement.value, scope));
        }
        return {};
    }

    Result<ScriptScope*> import_module(std::string_view name) {
        if (const auto found = modules_.find(name); found != modules_.end()) return found->second;
        if (name != "pxviews") return modules_[name] = TRY(make_native_module(compilation_, name));
        // The library gets its own px, because a script can assign to the attributes of a module.
        ScriptScope& library =
            compilation_.scopes.emplace_back(ScriptScope{.name = name, .parent = &root_, .is_library = true});
        auto imported = std::exchange(modules_, {});
        TRY(execute(pxviews_syntax().statements, library));
        modules_ = std::move(imported);
        return modules_[name] = &library;
    }

    Status define(const Statement& statement, ScriptScope& scope) {
        ScriptFunction function{.definition = &statement, .scope = &scope};
        for (const ParameterSyntax& parameter : statement.parameters) {
            function.types.emplace_back();
            function.defaults.emplace_back();
            if (parameter.default_value) function.defaults.back() = TRY(evaluate(*parameter.default_value, scope));
            if (!parameter.annotation) continue;
            const ScriptValue annotation = TRY(evaluate(*parameter.annotation, scope));
            if (const auto* type = std::get_if<const ScriptType*>(&annotation)) function.types.back() = *type;
        }
        scope.variables[statement.name] = &compilation_.functions.emplace_back(std::move(function));
        return {};
    }

    Status assign(const Statement& statement, ScriptScope& scope) {
        const Syntax& target = statement.target;
        ScriptValue value = TRY(evaluate(statement.value, scope));
        if (target.kind == Syntax::Kind::name) {
            scope.variables[target.text] = std::move(value);
            return {};
        }
        const ScriptValue owner = TRY(evaluate(target.children[0], scope));
        const bool is_attribute = target.kind == Syntax::Kind::attribute;
        if (const auto* module = std::get_if<ScriptScope*>(&owner); module != nullptr && is_attribute) {
            (*module)->variables[target.text] = std::move(value);
            return {};
        }
        const DataFrame frame = TRY(as_frame(owner, fmt::format("'{}'", target.children[0].text)));
        const ScriptValue key = is_attribute ? ScriptValue() : TRY(evaluate(target.children[1], scope));
        const std::string_view name =
            is_attribute ? std::string_view(target.text) : TRY(as_string(key, "a column name"));
        const Term term = TRY(as_term(value, "the value of a column"));
        scope.variables[target.children[0].text] = TRY(assign_column(compilation_, frame, name, term));
        return {};
    }

    Result<ScriptValue> evaluate(const Syntax& syntax, const ScriptScope& scope) {
        ++depth_;
        Result<ScriptValue> value = dispatch(syntax, scope);
        --depth_;
        if (!value) return locate(value.take_error(), syntax.position, scope);
        return value;
    }

    Result<ScriptValue> dispatch(const Syntax& syntax, const ScriptScope& scope) {
        if (depth_ > INTERPRETER_DEPTH_MAX)
            return make_error(Code::invalid, "calls and expressions are nested deeper than the limit of {} levels",
                              INTERPRETER_DEPTH_MAX);
        TRY(compilation_.charge(1));
        switch (syntax.kind) {
            case Syntax::Kind::name: return find_variable(scope, "name", syntax.text);
            case Syntax::Kind::list:
            case Syntax::Kind::dict: return collection(syntax, scope);
            case Syntax::Kind::attribute: return attribute(TRY(evaluate(syntax.children[0], scope)), syntax.text);
            case Syntax::Kind::subscript: return subscript(syntax, scope);
            case Syntax::Kind::call: return call(syntax, scope);
            case Syntax::Kind::operation: return operation(syntax, scope);
            default: return literal(syntax);
        }
    }

    Result<ScriptValue> literal(const Syntax& syntax) {
        switch (syntax.kind) {
            case Syntax::Kind::boolean: return ScriptValue(constant_term(table::Type::boolean, syntax.integer));
            case Syntax::Kind::integer: return ScriptValue(constant_term(table::Type::int64, syntax.integer));
            case Syntax::Kind::real: return ScriptValue(constant_term(table::Type::float64, syntax.real));
            case Syntax::Kind::string: return ScriptValue(TRY(string_term(compilation_, syntax.text)));
            default: return ScriptValue();
        }
    }

    Result<ScriptValue> collection(const Syntax& syntax, const ScriptScope& scope) {
        ScriptList list{.is_dict = syntax.kind == Syntax::Kind::dict};
        for (const Syntax& child : syntax.children)
            list.items.push_back(TRY(evaluate(child, scope)));
        return ScriptValue(&compilation_.lists.emplace_back(std::move(list)));
    }

    Result<ScriptValue> attribute(const ScriptValue& owner, std::string_view name) {
        if (const auto* frame = std::get_if<DataFrame>(&owner)) {
            if (name == "ctx") return ScriptValue(FrameContext{*frame});
            return ScriptValue(TRY(frame_column(compilation_, *frame, name)));
        }
        const auto* module = std::get_if<ScriptScope*>(&owner);
        if (module == nullptr) return make_error(Code::invalid, "{} has no attribute '{}'", describe(owner), name);
        if ((*module)->check_access != nullptr) TRY((*module)->check_access(compilation_.environment));
        return find_variable(**module, fmt::format("{} function", (*module)->name), name);
    }

    Result<ScriptValue> subscript(const Syntax& syntax, const ScriptScope& scope) {
        const ScriptValue owner = TRY(evaluate(syntax.children[0], scope));
        const ScriptValue key = TRY(evaluate(syntax.children[1], scope));
        if (const auto* frame = std::get_if<DataFrame>(&owner)) return frame_subscript(compilation_, *frame, key);
        if (const auto* context = std::get_if<FrameContext>(&owner)) {
            const std::string_view name = TRY(as_string(key, "the ctx key"));
            return ScriptValue(TRY(context_term(compilation_, context->frame, name)));
        }
        if (const auto* list = std::get_if<const ScriptList*>(&owner)) return item(**list, key);
        return make_error(Code::invalid, "{} cannot have a subscript", describe(owner));
    }

    Result<ScriptValue> item(const ScriptList& list, const ScriptValue& key) {
        if (!list.is_dict) {
            const int64_t index = TRY(as_integer(key, "a list index"));
            const auto size = static_cast<int64_t>(list.items.size());
            if (index < -size || index >= size)
                return make_error(Code::invalid, "the list index {} is out of range", index);
            return list.items[static_cast<size_t>(index < 0 ? index + size : index)];
        }
        TRY(compilation_.charge(list.items.size()));
        const std::string_view name = TRY(as_string(key, "a dictionary key"));
        std::vector<std::string_view> known;
        for (size_t i = 0; i < list.items.size(); i += 2) {
            known.push_back(TRY(as_string(list.items[i], "a dictionary key")));
            if (known.back() == name) return list.items[i + 1];
        }
        return unknown_name("key", name, known);
    }

    Result<ScriptValue> operation(const Syntax& syntax, const ScriptScope& scope) {
        CallArguments operands;
        for (const Syntax& child : syntax.children)
            operands.positional.push_back(TRY(evaluate(child, scope)));
        const auto* first = std::get_if<Term>(operands.positional.data());
        if (syntax.text == "invert" && first != nullptr && first->expression->type == table::Type::boolean)
            return call_scalar("logicalNot", operands);  // as in pandas
        if (syntax.text == "add" && list_of(operands.positional[0]) != nullptr &&
            list_of(operands.positional[1]) != nullptr)
            return concatenate(operands.positional);
        return call_scalar(syntax.text, operands);
    }

    Result<ScriptValue> concatenate(std::span<const ScriptValue> lists) {
        ScriptList& joined = compilation_.lists.emplace_back();
        for (const ScriptValue& list : lists) {
            const std::span<const ScriptValue> items = items_of(list);
            TRY(compilation_.charge(items.size()));
            joined.items.insert(joined.items.end(), items.begin(), items.end());
        }
        return ScriptValue(&joined);
    }

    /// In a call, a method takes precedence over a column of the same name.
    Result<ScriptValue> callee(const Syntax& syntax, const ScriptScope& scope, ScriptValue& self) {
        if (syntax.kind != Syntax::Kind::attribute) return evaluate(syntax, scope);
        self = TRY(evaluate(syntax.children[0], scope));
        if (methods_of(self).empty()) return attribute(self, syntax.text);
        return ScriptValue(TRY(find_method(self, syntax.text)));
    }

    Result<ScriptValue> call(const Syntax& syntax, const ScriptScope& scope) {
        CallArguments arguments;
        const ScriptValue target = TRY(callee(syntax.children[0], scope, arguments.self));
        for (const Syntax& child : std::span(syntax.children).subspan(1)) {
            const bool is_keyword = child.kind == Syntax::Kind::keyword;
            ScriptValue value = TRY(evaluate(is_keyword ? child.children[0] : child, scope));
            if (is_keyword) {
                arguments.keywords.emplace_back(child.text, std::move(value));
            } else {
                arguments.positional.push_back(std::move(value));
            }
        }
        if (const auto* function = std::get_if<const ScriptFunction*>(&target))
            return call_function(**function, std::move(arguments));
        return call_native(target, arguments);
    }

    Result<ScriptValue> call_native(const ScriptValue& target, CallArguments& arguments) {
        if (const auto* builtin = std::get_if<const Builtin*>(&target)) {
            TRY(match_arguments(**builtin, arguments));
            return (*builtin)->run(compilation_, arguments);
        }
        if (const auto* type = std::get_if<const ScriptType*>(&target)) {
            TRY(match_arguments(Builtin{(*type)->name, {"expr"}, 1}, arguments));
            const Term term = TRY(as_term(arguments.positional[0], "the argument of a cast"));
            return ScriptValue(TRY(cast_term(compilation_, term, **type)));
        }
        // Pixie's table functions take arguments that select agents. There is only one here.
        if (const auto* function = std::get_if<const TableFunction*>(&target))
            return read_table_function(compilation_, **function);
        if (const auto* function = std::get_if<FunctionName>(&target)) return call_scalar(function->name, arguments);
        return make_error(Code::invalid, "{} cannot be called", describe(target));
    }

    Result<ScriptValue> call_scalar(std::string_view name, const CallArguments& arguments) {
        if (!has_scalar_function(name))
            return make_error(Code::invalid,
                              "px.{0} is an aggregate function; use it as in df.agg(x=('column', px.{0}))", name);
        if (!arguments.keywords.empty()) return make_error(Code::invalid, "px.{} takes no keyword arguments", name);
        std::vector<Term> terms;
        for (const ScriptValue& value : arguments.positional) {
            const auto* term = std::get_if<Term>(&value);
            if (term == nullptr)
                return wrong_value(fmt::format("an argument of '{}'", name), "a column or a constant", value);
            terms.push_back(*term);
        }
        return ScriptValue(TRY(call_term(compilation_, name, std::move(terms))));
    }

    Result<ScriptValue> call_function(const ScriptFunction& function, CallArguments arguments) {
        if (++call_depth_ > CALL_DEPTH_MAX)
            return make_error(Code::invalid, "calls are nested deeper than the limit of {}; PxL has no recursion",
                              CALL_DEPTH_MAX);
        TRY(compilation_.charge(1 + function.types.size()));
        std::vector<ScriptValue> values = TRY(match_arguments(function, std::move(arguments)));
        ScriptScope& locals = compilation_.scopes.emplace_back(
            ScriptScope{.parent = function.scope, .is_library = function.scope->is_library});
        for (size_t i = 0; i < values.size(); ++i)
            locals.variables[function.definition->parameters[i].name] = std::move(values[i]);
        Result<ScriptValue> result = execute(function.definition->body, locals);
        --call_depth_;
        return result;
    }

    Compilation& compilation_;
    const ScriptScope& root_;
    SourcePosition& error_position_;
    bool located_ = false;
    std::map<std::string_view, ScriptScope*> modules_;
    size_t depth_ = 0;
    size_t call_depth_ = 0;
};

}  // namespace

Status interpret(Compilation& compilation,
                 const ScriptSyntax& syntax,
                 const Script& script,
                 SourcePosition& error_position) {
    return Interpreter(compilation, error_position).run(syntax, script);
}

}  // namespace belfry::pxl
