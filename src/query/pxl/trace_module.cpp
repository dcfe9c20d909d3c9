#include "query/pxl/trace_module.h"

#include "base/number.h"
#include "query/literal.h"
#include "query/pxl/script_limits.h"
#include "query/pxl/tracer.h"

namespace belfry::pxl {
namespace {

// The objects of the module are scopes with these names.
constexpr std::string_view TRACE_PROGRAM = "pxtrace.TraceProgram";
constexpr std::string_view KPROBE_TARGET = "pxtrace.kprobe";

const ScriptScope* trace_object(const ScriptValue& value, std::string_view name) {
    const auto* scope = std::get_if<ScriptScope*>(&value);
    return scope != nullptr && (*scope)->name == name ? *scope : nullptr;
}

/// "6.1.0" has three numbers. Nothing for any other text.
std::optional<std::vector<uint64_t>> version_numbers(std::string_view text) {
    std::vector<uint64_t> numbers;
    while (const std::optional<uint64_t> number = parse_uint(text.substr(0, text.find('.')))) {
        numbers.push_back(*number);
        if (text.find('.') == std::string_view::npos) return numbers;
        text.remove_prefix(text.find('.') + 1);
    }
    return std::nullopt;
}

/// Only the numbers that the bound has are compared, so the maximum "5.18" admits 5.18.3.
Result<bool> kernel_is_within(std::string_view release, const ScriptValue& bound, bool is_maximum) {
    if (is_none(bound)) return true;
    const std::string_view text = TRY(as_string(bound, "a kernel version"));
    const auto limit = version_numbers(text);
    if (!limit) return make_error(Code::invalid, "'{:.60}' is not a kernel version such as '5.19'", text);
    std::vector<uint64_t> running =
        version_numbers(release.substr(0, release.find_first_not_of("0123456789."))).value_or(std::vector<uint64_t>());
    running.resize(limit->size());
    return is_maximum ? running <= *limit : running >= *limit;
}

/// The object has the attribute `program` only if its selectors match this node.
Result<ScriptValue> trace_program(Compilation& compilation, const CallArguments& arguments) {
    const std::vector<ScriptValue>& values = arguments.positional;
    const Environment& environment = compilation.environment;
    (void)TRY(as_string(values[0], "'program'"));
    const std::string release = environment.tracer->kernel_release();
    const bool is_recent = TRY(kernel_is_within(release, values[1], /*is_maximum=*/false));
    const bool is_old = TRY(kernel_is_within(release, values[2], /*is_maximum=*/true));
    const bool is_host =
        is_none(values[3]) || TRY(as_string(values[3], "'host_name'")) == environment.metadata->host_name;
    ScriptScope& object = compilation.scopes.emplace_back(ScriptScope{.name = TRACE_PROGRAM});
    if (is_recent && is_old && is_host) object.variables["program"] = values[0];
    return ScriptValue(&object);
}

Result<ScriptValue> kprobe_target(Compilation& compilation, const CallArguments& /*arguments*/) {
    return ScriptValue(&compilation.scopes.emplace_back(ScriptScope{.name = KPROBE_TARGET}));
}

Result<std::string_view> select_program(const Compilation& compilation, const ScriptValue& programs) {
    for (const ScriptValue& candidate : items_of(programs)) {
        const ScriptScope* object = trace_object(candidate, TRACE_PROGRAM);
        if (object == nullptr) return as_string(candidate, "the bpftrace program");
        if (const auto program = object->variables.find("program"); program != object->variables.end())
            return as_string(program->second, "'program'");
    }
    return make_error(Code::invalid, "no TraceProgram selects this node, which runs Linux {}",
                      compilation.environment.tracer->kernel_release());
}

Result<std::string> tracepoint_name(const ScriptValue& value, std::string_view what) {
    const std::string_view name = TRY(as_string(value, what));
    if (!name.empty() && name.size() <= SCRIPT_NAME_BYTES_MAX) return std::string(name);
    return make_error(Code::invalid, "{} must have from 1 to {} bytes", what, SCRIPT_NAME_BYTES_MAX);
}

Result<ScriptValue> report_mutation(Compilation& compilation, const TracepointStatus& status) {
    compilation.has_mutations = true;
    if (compilation.environment.on_mutation) compilation.environment.on_mutation(status);
    if (status.state != TracepointState::failed) return ScriptValue();
    return make_error(Code::invalid, "the tracepoint '{}' failed: {}", status.name, status.message);
}

Result<ScriptValue> upsert_tracepoint(Compilation& compilation, const CallArguments& arguments) {
    const std::vector<ScriptValue>& values = arguments.positional;
    TracepointSpec spec;
    spec.name = TRY(tracepoint_name(values[0], "'name'"));
    spec.table = TRY(tracepoint_name(values[1], "'table_name'"));
    spec.program = TRY(select_program(compilation, values[2]));
    if (trace_object(values[3], KPROBE_TARGET) == nullptr)
        return wrong_value("'target'", "pxtrace.kprobe()", values[3]);
    const std::string_view ttl = TRY(as_string(values[4], "'ttl'"));
    const std::optional<int64_t> ttl_ns = query::parse_duration_ns(ttl);
    if (!ttl_ns) return make_error(Code::invalid, "'{:.60}' is not a duration such as '10m'", ttl);
    spec.ttl_ns = *ttl_ns;
    for (const auto& source : compilation.environment.tables)
        if (source->name() == spec.table) return make_error(Code::invalid, "'{}' is a built-in table", spec.table);
    TRY(compilation.context.check());
    return report_mutation(compilation, TRY(compilation.environment.tracer->upsert(spec)));
}

Result<ScriptValue> delete_tracepoint(Compilation& compilation, const CallArguments& arguments) {
    const std::string_view name = TRY(as_string(arguments.positional[0], "'name'"));
    return report_mutation(compilation, TRY(compilation.environment.tracer->remove(name)));
}

}  // namespace

Result<ScriptScope*> make_trace_module(Compilation& compilation) {
    static const std::vector<Builtin> builtins = {
        {"UpsertTracepoint", {"name", "table_name", "probe_fn", "target", "ttl"}, 5, upsert_tracepoint},
        {"DeleteTracepoint", {"name"}, 1, delete_tracepoint},
        {"TraceProgram", {"program", "min_kernel", "max_kernel", "host_name"}, 1, trace_program},
        {"kprobe", {}, 0, kprobe_target},
    };
    const Environment& environment = compilation.environment;
    if (!environment.may_trace)
        return make_error(Code::invalid, "pxtrace needs the permission pxl-trace and the default tenant");
    if (environment.exports_disabled)
        return make_error(Code::invalid, "pxtrace is disabled for this request, because it has side effects");
    if (environment.tracer == nullptr)
        return make_error(Code::invalid, "pxtrace needs capture; start the server with --capture");
    ScriptScope& module = compilation.scopes.emplace_back(ScriptScope{.name = "pxtrace"});
    for (const Builtin& builtin : builtins)
        module.variables[builtin.name] = &builtin;
    return &module;
}

}  // namespace belfry::pxl
