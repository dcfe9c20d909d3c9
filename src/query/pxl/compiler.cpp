#include "query/pxl/compiler.h"

#include "base/ascii.h"
#include "base/number.h"
#include "query/pxl/interpreter.h"
#include "query/pxl/optimizer.h"
#include "query/pxl/parser.h"
#include "query/pxl/script_limits.h"

namespace belfry::pxl {
namespace {

Status apply_setting(const ScriptSetting& setting, Plan& plan) {
    constexpr std::string_view known[] = {"max_output_rows_per_table"};
    if (setting.name == "explain" || setting.name == "analyze") {
        if (equals_ignoring_case(setting.value, "false")) return {};
        return make_error(Code::invalid, "the setting '{}' is not supported", setting.name);
    }
    if (setting.name != known[0]) return unknown_name("setting", setting.name, known);
    const std::optional<uint64_t> rows = parse_uint(setting.value);
    if (!rows || *rows == 0 || *rows > OUTPUT_ROWS_SETTING_MAX)
        return make_error(Code::invalid, "{} must be from 1 to {}", setting.name, OUTPUT_ROWS_SETTING_MAX);
    plan.rows_max = *rows;
    return {};
}

}  // namespace

Result<Plan> compile_unoptimized(const Script& script,
                                 const Environment& environment,
                                 query::Context& context,
                                 SourcePosition& error_position) {
    error_position = {};
    TRY(context.check());
    const ScriptSyntax syntax = TRY(parse_script(script.text, error_position));
    Compilation compilation{
        .environment = environment, .context = context, .has_entry_points = !script.entry_points.empty()};
    compilation.deployment_environment = script.deployment_environment;
    for (const ScriptSetting& setting : syntax.settings) {
        error_position = setting.position;
        TRY(apply_setting(setting, compilation.plan));
    }
    error_position = {};
    const Status status = interpret(compilation, syntax, script, error_position);
    context.release_memory(compilation.charged_bytes);
    TRY(status);
    if (compilation.plan.outputs.empty() && !compilation.has_mutations)
        return make_error(Code::invalid, "the script has no output; call px.display(df), or name a function to run");
    return std::move(compilation.plan);
}

Result<Plan> compile(const Script& script,
                     const Environment& environment,
                     query::Context& context,
                     SourcePosition& error_position) {
    Plan plan = TRY(compile_unoptimized(script, environment, context, error_position));
    TRY(optimize(plan, context));
    return plan;
}

}  // namespace belfry::pxl
