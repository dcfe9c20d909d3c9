#include "api/pixie/script_request.h"

#include <fmt/ranges.h>

namespace belfry::pixie {
namespace {

/// The compiler converts the text according to the parameter's annotation.
std::string argument_text(const JsonView& value) {
    return value.is_string() ? value.as_string().value_or("") : value.dump();
}

Result<pxl::ScriptArguments> read_arguments(const JsonView& object) {
    if (!object.is_null() && !object.is_object()) return make_error(Code::invalid, "\"args\" must be an object");
    pxl::ScriptArguments out;
    for (const std::string& name : object.keys())
        if (const JsonView value = object.get(name); !value.is_null()) out[name] = argument_text(value);
    return out;
}

Result<std::vector<pxl::EntryPoint>> read_funcs(const JsonView& list) {
    if (!list.is_null() && !list.is_array()) return make_error(Code::invalid, "\"funcs\" must be a list");
    std::vector<pxl::EntryPoint> out;
    for (size_t i = 0; i < list.size(); ++i) {
        const JsonView item = list.at(i);
        const std::string function = item.string_or("func", "");
        if (function.empty()) return make_error(Code::invalid, "each entry of \"funcs\" requires a \"func\" name");
        pxl::ScriptArguments arguments = TRY(read_arguments(item.get("args")));
        out.push_back({item.string_or("output", function), function, std::move(arguments)});
    }
    return out;
}

void add_default_arguments(const JsonView& vis, pxl::ScriptArguments& arguments) {
    const JsonView variables = vis.get("variables");
    for (size_t i = 0; i < variables.size(); ++i) {
        const JsonView variable = variables.at(i);
        if (const JsonView value = variable.get("defaultValue"); !value.is_null())
            arguments.try_emplace(variable.string_or("name", ""), argument_text(value));
    }
}

Status check_valid_values(const JsonView& vis, const pxl::ScriptArguments& arguments) {
    const JsonView variables = vis.get("variables");
    for (size_t i = 0; i < variables.size(); ++i) {
        const JsonView variable = variables.at(i);
        const auto given = arguments.find(variable.string_or("name", ""));
        if (given == arguments.end() || variable.string_or("type", "") != "PX_STRING" ||
            given->second == variable.string_or("defaultValue", ""))
            continue;
        std::vector<std::string> valid;
        for (const JsonView values = variable.get("validValues"); valid.size() < values.size();)
            valid.push_back(argument_text(values.at(valid.size())));
        if (!valid.empty() && std::ranges::find(valid, given->second) == valid.end())
            return make_error(Code::invalid, "the argument '{}' must be one of: {}", given->first,
                              fmt::join(valid, ", "));
    }
    return {};
}

/// `func` is `{"name", "args": [{"name", "variable" or "value"}]}`.
Result<pxl::EntryPoint> read_vis_func(std::string output, const JsonView& func, const pxl::ScriptArguments& variables) {
    pxl::EntryPoint out{.output = std::move(output), .function = func.string_or("name", "")};
    if (out.function.empty()) return make_error(Code::invalid, "vis: the function of '{}' has no name", out.output);
    if (out.output.empty()) out.output = out.function;
    const JsonView arguments = func.get("args");
    for (size_t i = 0; i < arguments.size(); ++i) {
        const JsonView argument = arguments.at(i);
        const std::string name = argument.string_or("name", "");
        if (!argument.has("variable")) {
            if (argument.has("value")) out.arguments[name] = argument_text(argument.get("value"));
            continue;
        }
        const std::string variable = argument.string_or("variable", "");
        const auto found = variables.find(variable);
        if (found == variables.end())
            return make_error(Code::invalid, "the script requires the argument '{}'", variable);
        out.arguments[name] = found->second;
    }
    return out;
}

Result<std::vector<pxl::EntryPoint>> read_vis_funcs(const JsonView& vis, const pxl::ScriptArguments& variables) {
    std::vector<pxl::EntryPoint> out;
    for (const auto& [list_name, output_field] : {std::pair{"globalFuncs", "outputName"}, {"widgets", "name"}}) {
        const JsonView list = vis.get(list_name);
        for (size_t i = 0; i < list.size(); ++i) {
            const JsonView item = list.at(i);
            if (!item.has("func")) continue;  // a widget that shows a global function's table
            pxl::EntryPoint entry = TRY(read_vis_func(item.string_or(output_field, ""), item.get("func"), variables));
            out.push_back(std::move(entry));
        }
    }
    return out;
}

}  // namespace

http::Response compile_error_response(Error error, const pxl::SourcePosition& position) {
    if (error.code == Code::not_found) error.code = Code::invalid;  // a name in the script, not the route
    http::Response out = http::error_response(error);
    out.body.insert(out.body.size() - 1, fmt::format(R"(,"line":{},"column":{})", position.line, position.column));
    return out;
}

Result<RunRequest> parse_script_request(std::string_view body, const FindScript& find) {
    const Result<JsonView> json = JsonView::parse(body);
    if (!json.ok()) return make_error(Code::invalid, "the body must be JSON: {}", json.error().message);
    const std::optional<std::string> text = json->get("script").as_string();
    const std::optional<std::string> name = json->get("name").as_string();
    if (text.has_value() == name.has_value())
        return make_error(Code::invalid, "the body requires either \"script\" or \"name\", as a string");
    JsonView vis = json->get("vis");
    if (!vis.is_null() && !vis.is_object()) return make_error(Code::invalid, "\"vis\" must be an object");

    if (json->has("export") && !json->get("export").is_bool())
        return make_error(Code::invalid, "\"export\" must be true or false");

    RunRequest out;
    out.allows_exports = json->bool_or("export", true);
    out.script.text = text.value_or("");
    out.script.deployment_environment = json->string_or("environment", "");
    if (name) {
        NamedScript named = TRY(find(*name));
        out.script.text = std::move(named.text);
        out.may_export = named.may_export;
        out.may_trace = named.may_trace;
        if (vis.is_null()) vis = TRY(JsonView::parse(named.vis));
    }
    out.script.arguments = TRY(read_arguments(json->get("args")));
    TRY(check_valid_values(vis, out.script.arguments));
    add_default_arguments(vis, out.script.arguments);
    out.script.entry_points = TRY(read_funcs(json->get("funcs")));
    if (out.script.entry_points.empty()) out.script.entry_points = TRY(read_vis_funcs(vis, out.script.arguments));
    return out;
}

}  // namespace belfry::pixie
