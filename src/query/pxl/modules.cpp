#include "query/pxl/modules.h"

#include "base/json.h"
#include "query/pxl/data_frame.h"
#include "query/pxl/otel_module.h"
#include "query/pxl/script_limits.h"
#include "query/pxl/script_time.h"
#include "query/pxl/term.h"
#include "query/pxl/trace_module.h"

namespace belfry::pxl {
namespace {

using table::Semantic;
using table::Type;

constexpr ScriptType PYTHON_TYPES[] = {
    {"str", Type::string},   {"int", Type::int64},   {"float", Type::float64},
    {"bool", Type::boolean}, {"list", std::nullopt},
};

constexpr ScriptType PX_TYPES[] = {
    {"Time", Type::time64ns},
    {"Pod", Type::string, Semantic::pod_name},
    {"Service", Type::string, Semantic::service_name},
    {"Namespace", Type::string, Semantic::namespace_name},
    {"Node", Type::string, Semantic::node_name},
    {"Container", Type::string, Semantic::container_name},
    {"Bytes", Type::int64, Semantic::bytes},
    {"DurationNanos", Type::int64, Semantic::duration_ns},
    {"Percent", Type::float64, Semantic::percent},
    {"UPID", Type::uint128, Semantic::upid},
};

Result<ScriptValue> display_frame(Compilation& compilation, const CallArguments& arguments, std::string_view prefix) {
    const std::vector<ScriptValue>& values = arguments.positional;
    ScriptValue shown = TRY(as_frame(values[0], "the table to display"));
    const std::string_view name = is_none(values[1]) ? "output" : TRY(as_string(values[1], "the table name"));
    if (list_of(values[2]) != nullptr && !items_of(values[2]).empty())
        shown = TRY(frame_subscript(compilation, std::get<DataFrame>(values[0]), values[2]));
    TRY(add_output(compilation, std::get<DataFrame>(shown), fmt::format("{}{}", prefix, name)));
    return ScriptValue();
}

/// As in Pixie, entry points replace the tables that the script displays by itself.
Result<ScriptValue> px_display(Compilation& compilation, const CallArguments& arguments) {
    if (compilation.has_entry_points) return ScriptValue();
    return display_frame(compilation, arguments, "");
}

Result<ScriptValue> px_debug(Compilation& compilation, const CallArguments& arguments) {
    return display_frame(compilation, arguments, "_");
}

/// A balanced tree, so that long lists stay within the nesting limit.
Result<Term> equals_one_of(Compilation& compilation, const Term& value, std::span<const ScriptValue> candidates) {
    if (candidates.empty()) return constant_term(Type::boolean, int64_t{0});
    if (candidates.size() == 1) {
        const Term candidate = TRY(as_term(candidates[0], "an item of 'comparisons'"));
        return call_term(compilation, "equal", {value, candidate});
    }
    const Term left = TRY(equals_one_of(compilation, value, candidates.first(candidates.size() / 2)));
    const Term right = TRY(equals_one_of(compilation, value, candidates.subspan(candidates.size() / 2)));
    return call_term(compilation, "logicalOr", {left, right});
}

Result<ScriptValue> px_equals_any(Compilation& compilation, const CallArguments& arguments) {
    const Term value = TRY(as_term(arguments.positional[0], "'value'"));
    return ScriptValue(TRY(equals_one_of(compilation, value, items_of(arguments.positional[1]))));
}

Result<ScriptValue> px_uint128(Compilation& /*compilation*/, const CallArguments& arguments) {
    const std::string_view text = TRY(as_string(arguments.positional[0], "'uuid'"));
    if (const auto value = table::parse_uint128(text)) return ScriptValue(constant_term(Type::uint128, *value));
    return make_error(Code::invalid, "'{:.60}' is not a UUID", text);
}

Result<ScriptValue> px_make_upid(Compilation& /*compilation*/, const CallArguments& arguments) {
    const auto asid = static_cast<uint64_t>(TRY(as_integer(arguments.positional[0], "'asid'")));
    const auto pid = static_cast<uint64_t>(TRY(as_integer(arguments.positional[1], "'pid'")));
    const auto start = static_cast<uint64_t>(TRY(as_integer(arguments.positional[2], "'ts_ns'")));
    if (asid > UINT32_MAX || pid > UINT32_MAX)
        return make_error(Code::invalid, "'asid' and 'pid' must be from 0 to {}", UINT32_MAX);
    const table::Uint128 upid = table::make_upid(static_cast<uint32_t>(asid), static_cast<uint32_t>(pid), start);
    return ScriptValue(constant_term(Type::uint128, upid, Semantic::upid));
}

/// The arguments are the label, the script, and then names and values in turn.
Status script_reference_kernel(const Call& call, table::Column& out) {
    for (size_t row = 0; row < call.rows; ++row) {
        JsonWriter json;
        json.begin_object();
        json.key("label").string(call.arguments[0].string(row));
        json.key("script").string(call.arguments[1].string(row));
        json.key("args").begin_object();
        for (size_t i = 2; i < call.arguments.size(); i += 2)
            json.key(call.arguments[i].string(row)).string(call.arguments[i + 1].string(row));
        json.end_object();
        json.end_object();
        out.strings.push_back(json.text());
    }
    return {};
}

const Function& script_reference_function(size_t argument_pairs) {
    static const std::vector<Function> overloads = [] {
        std::vector<Function> functions;
        for (size_t pairs = 0; pairs <= REFERENCE_ARGUMENTS_MAX; ++pairs)
            functions.push_back({"script_reference", std::vector(2 + 2 * pairs, Type::string), Type::string,
                                 script_reference_kernel, "A link to a script.", Semantic::script_reference});
        return functions;
    }();
    return overloads[argument_pairs];
}

Result<ScriptValue> px_script_reference(Compilation& compilation, const CallArguments& arguments) {
    std::vector<ScriptValue> values = {arguments.positional[0], arguments.positional[1]};
    if (const ScriptValue& args = arguments.positional[2]; !is_none(args)) {
        const auto* dict = std::get_if<const ScriptList*>(&args);
        if (dict == nullptr || !(*dict)->is_dict) return wrong_value("'args'", "a dictionary", args);
        if ((*dict)->items.size() > 2 * REFERENCE_ARGUMENTS_MAX)
            return make_error(Code::invalid, "a script reference has more than the limit of {} arguments",
                              REFERENCE_ARGUMENTS_MAX);
        values.insert(values.end(), (*dict)->items.begin(), (*dict)->items.end());
    }
    std::vector<Term> terms;
    for (const ScriptValue& value : values) {
        const Term term = TRY(as_term(value, "each part of a script reference"));
        terms.push_back(TRY(cast_term(compilation, term, PYTHON_TYPES[0])));
    }
    return ScriptValue(TRY(call_term(compilation, script_reference_function(terms.size() / 2 - 1), terms)));
}

Status check_plugin(const Environment& environment) {
    if (environment.window) return {};
    return make_error(Code::invalid,
                      "px.plugin is available only in scheduled scripts; pass start_time and end_time as arguments");
}

ScriptScope* make_plugin(Compilation& compilation) {
    ScriptScope& plugin =
        compilation.scopes.emplace_back(ScriptScope{.name = "px.plugin", .check_access = check_plugin});
    if (const std::optional<RunWindow>& window = compilation.environment.window) {
        plugin.variables["start_time"] = constant_term(Type::time64ns, window->from_ns);
        plugin.variables["end_time"] = constant_term(Type::time64ns, window->to_ns - 1);  // inclusive
    }
    return &plugin;
}

std::span<const Builtin> px_builtins() {
    static const std::vector<Builtin> builtins = {
        {"DataFrame", {"table", "select", "start_time", "end_time"}, 1, read_table},
        {"display", {"out", "name", "cols"}, 1, px_display},
        {"debug", {"out", "name", "cols"}, 1, px_debug},
        {"export", {"out", "export_spec"}, 2, export_frame},
        {"equals_any", {"value", "comparisons"}, 2, px_equals_any},
        {"uint128", {"uuid"}, 1, px_uint128},
        {"make_upid", {"asid", "pid", "ts_ns"}, 3, px_make_upid},
        {"script_reference", {"label", "script", "args"}, 2, px_script_reference},
    };
    return builtins;
}

ScriptScope* make_px(Compilation& compilation) {
    ScriptScope& px = compilation.scopes.emplace_back(ScriptScope{.name = "px"});
    for (const Function& function : scalar_functions())
        px.variables[function.name] = FunctionName{function.name};
    for (const AggregateFunction& function : aggregate_functions())
        px.variables[function.name] = FunctionName{function.name};
    for (const TableFunction& function : table_functions())
        px.variables[function.name] = &function;
    for (const ScriptType& type : PX_TYPES)
        px.variables[type.name] = &type;
    for (const std::span<const Builtin> family : {px_builtins(), time_builtins()}) {
        for (const Builtin& builtin : family)
            px.variables[builtin.name] = &builtin;
    }
    px.variables["otel"] = make_otel_module(compilation);
    px.variables["plugin"] = make_plugin(compilation);
    return &px;
}

}  // namespace

const Function* find_script_reference(std::span<const Type> parameters) {
    const size_t count = parameters.size();
    const bool are_strings =
        std::all_of(parameters.begin(), parameters.end(), [](Type type) { return type == Type::string; });
    if (!are_strings || count < 2 || count % 2 != 0 || count / 2 - 1 > REFERENCE_ARGUMENTS_MAX) return nullptr;
    return &script_reference_function(count / 2 - 1);
}

ScriptScope& make_root_scope(Compilation& compilation) {
    ScriptScope& root = compilation.scopes.emplace_back();
    for (const ScriptType& type : PYTHON_TYPES)
        root.variables[type.name] = &type;
    return root;
}

Result<ScriptScope*> make_native_module(Compilation& compilation, std::string_view name) {
    if (name == "px") return make_px(compilation);
    if (name == "pxtrace") return make_trace_module(compilation);
    constexpr std::string_view known[] = {"px", "pxviews", "pxtrace"};
    return unknown_name("module", name, known);
}

}  // namespace belfry::pxl
