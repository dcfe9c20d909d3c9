#include "app/cli/px_script.h"

#include "app/cli/print.h"
#include "app/cli/px_format.h"
#include "app/cli/table.h"
#include "base/text.h"
#include "http/url.h"

#include <unistd.h>

namespace belfry::app {
namespace {

constexpr uint64_t PX_FILE_BYTES_MAX = 4 << 20;

using PxArguments = std::map<std::string, std::string>;

/// `--name value` and `--name=value`.
Result<PxArguments> parse_px_arguments(const std::vector<std::string>& words) {
    PxArguments out;
    for (size_t i = 0; i < words.size(); ++i) {
        if (!words[i].starts_with("--") || words[i].size() == 2)
            return make_error(Code::invalid, "expected a script argument such as --start_time, not '{}'", words[i]);
        const std::string word = words[i].substr(2);
        if (const size_t equals = word.find('='); equals != std::string::npos) {
            out[word.substr(0, equals)] = word.substr(equals + 1);
            continue;
        }
        if (++i == words.size()) return make_error(Code::invalid, "the script argument --{} requires a value", word);
        out[word] = words[i];
    }
    return out;
}

/// The server ignores arguments that nothing uses, which would hide a typo.
Status check_px_arguments(const PxArguments& arguments, const JsonView& vis) {
    const JsonView variables = vis.get("variables");
    if (!variables.is_array()) return {};
    std::set<std::string> known;
    for (size_t i = 0; i < variables.size(); ++i)
        known.insert(variables.at(i).string_or("name", ""));
    for (const auto& [name, value] : arguments)
        if (!known.contains(name))
            return make_error(Code::invalid, "the script has no argument --{}; list its arguments with -- --help",
                              name);
    return {};
}

std::string px_arguments_help(const JsonView& vis) {
    const JsonView variables = vis.get("variables");
    if (variables.size() == 0) return "The script declares no arguments.\n";
    std::vector<std::vector<std::string>> rows = {{"ARGUMENT", "DEFAULT", "DESCRIPTION"}};
    for (size_t i = 0; i < variables.size(); ++i) {
        const JsonView variable = variables.at(i);
        const JsonView fallback = variable.get("defaultValue");
        rows.push_back({"--" + variable.string_or("name", ""), fallback.is_null() ? "(required)" : fallback.dump(),
                        variable.string_or("description", "")});
    }
    return format_table(rows);
}

/// Null if the script's directory has no vis.json.
Result<JsonView> read_vis_beside(const std::string& script_path) {
    const std::string path = script_path.substr(0, script_path.rfind('/') + 1) + "vis.json";
    if (::access(path.c_str(), F_OK) != 0) return JsonView::parse("null");
    const std::string text = TRY(read_text(path, PX_FILE_BYTES_MAX));
    return JsonView::parse(text).context("{}", path);
}

/// Sets the label and the text of `script`, and returns its `vis` object.
Result<JsonView> read_px_source(const config::CommandLine& line,
                                const Remote& remote,
                                std::FILE* input,
                                PxScript& script) {
    script.label = line.file.empty() ? line.script_name : line.file;
    if (script.label.empty())
        return make_error(Code::invalid, "specify a script: NAME, -f FILE, or - for standard input");
    if (script.label == "-") {
        script.label = "stdin";
        script.text = TRY(read_text(input, "standard input", PX_FILE_BYTES_MAX));
        return JsonView::parse("null");
    }
    if (!line.file.empty()) {
        script.text = TRY(read_text(line.file, PX_FILE_BYTES_MAX));
        return read_vis_beside(line.file);
    }
    const JsonView named = TRY(fetch_px_script(remote, line.script_name));
    script.text = named.string_or("script", "");
    return named.get("vis");
}

std::string_view script_line(std::string_view text, int64_t number) {
    for (; number > 1; --number) {
        const size_t end = text.find('\n');
        if (end == std::string_view::npos) return {};
        text.remove_prefix(end + 1);
    }
    return text.substr(0, text.find_first_of("\r\n"));
}

}  // namespace

Result<JsonView> fetch_px_script(const Remote& remote, std::string_view name) {
    return remote.call("GET", "/api/v1/pxl/script?name=" + http::percent_encode(name));
}

Result<PxScript> load_px_script(const config::CommandLine& line, const Remote& remote, std::FILE* input) {
    PxScript out;
    const JsonView vis = TRY(read_px_source(line, remote, input, out));
    if (line.script_arguments == std::vector<std::string>{"--help"}) {
        out.help = px_arguments_help(vis);
        return out;
    }
    const PxArguments arguments = TRY(parse_px_arguments(line.script_arguments));
    TRY(check_px_arguments(arguments, vis));
    JsonWriter json;
    json.begin_object();
    if (line.file.empty() && line.script_name != "-")
        json.field("name", line.script_name);
    else
        json.field("script", out.text).key("vis").raw(vis.dump());
    if (line.command == config::Command::px_live) json.field("export", false);  // each refresh would export again
    json.key("args").begin_object();
    for (const auto& [name, value] : arguments)
        json.field(name, value);
    out.request = json.end_object().end_object().take();
    return out;
}

Outcome px_failure(const PxScript& script, const http::ClientResponse& response) {
    Error error = answer_error(response);
    error.message = printable(error.message, false);
    const Result<JsonView> json = JsonView::parse(response.body);
    if (!json.ok() || !json->has("line")) return failed(error);
    const int64_t line = json->int_or("line", 1);
    const int64_t column = std::max<int64_t>(json->int_or("column", 1), 1);
    std::string source(script_line(script.text, line));
    std::replace(source.begin(), source.end(), '\t', ' ');
    const size_t indent =
        character_count(printable(character_range(source, 0, static_cast<size_t>(column - 1)), false));
    error.message = fmt::format("{}:{}:{}: {}\n  {}\n  {}^", script.label, line, column, error.message,
                                printable(source, false), std::string(indent, ' '));
    return failed(error);
}

}  // namespace belfry::app
