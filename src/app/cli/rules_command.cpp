// `belfry check-rules`: rule files without a server, by the limits of the server's configuration.
#include "alarm/rules/rule_file.h"
#include "app/cli/commands.h"
#include "base/plural.h"
#include "base/text.h"
#include "config/load.h"

namespace belfry::app {
namespace {

void write_texts(JsonWriter& json, std::string_view key, const std::vector<std::string>& texts) {
    json.key(key).begin_array();
    for (const std::string& text : texts)
        json.string(text);
    json.end_array();
}

}  // namespace

Outcome check_rules_command(const config::CommandLine& line, std::FILE* input) {
    const auto loaded =
        config::load({.file = line.config_file, .environment = config::process_environment(), .flags = line.overrides});
    if (!loaded.ok()) return {.status = 1, .err = "belfry: " + loaded.error().message + "\n"};
    alarm::RuleFileLimits limits{.file_bytes_max = loaded->config.rules.file_bytes_max,
                                 .rules_max = loaded->config.rules.rules_max};
    Outcome out;
    JsonWriter json;
    json.begin_array();
    for (const std::string& path : line.files) {
        alarm::RuleFile file;
        const Result<std::string> text = path == "-" ? read_text(input, "standard input", limits.file_bytes_max)
                                                     : read_text(path, limits.file_bytes_max);
        if (text.ok())
            file = alarm::parse_rule_file(*text, path, limits);
        else
            file.errors.push_back(text.error().message);
        if (file.errors.empty())
            limits.rules_before += file.rule_count();
        else
            out.status = 1;
        json.begin_object()
            .field("file", path)
            .field("ok", file.errors.empty())
            .field("groups", file.groups.size())
            .field("rules", file.rule_count());
        write_texts(json, "errors", file.errors);
        write_texts(json, "warnings", file.warnings);
        json.end_object();
        if (line.json) continue;
        for (const std::string& error : file.errors)
            out.err += error + "\n";
        for (const std::string& warning : file.warnings)
            out.err += warning + " (allowed)\n";
        if (file.errors.empty())
            out.out += fmt::format("{}: {} in {}, valid\n", path, plural(file.rule_count(), "rule"),
                                   plural(file.groups.size(), "group"));
    }
    json.end_array();
    if (line.json) out.out = json.take() + "\n";
    return out;
}

}  // namespace belfry::app
