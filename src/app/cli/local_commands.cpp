// Commands that need no server.
#include "app/cli/commands.h"

#include "app/cli/config_check.h"
#include "app/cli/table.h"
#include "app/support/diagnostics.h"
#include "base/build_info.h"
#include "base/version.h"
#include "config/report.h"

namespace belfry::app {

Outcome check_config_command(const config::CommandLine& line) {
    if (line.print_defaults) return {.out = config::default_file()};
    auto loaded =
        config::load({.file = line.config_file, .environment = config::process_environment(), .flags = line.overrides});
    if (!loaded.ok()) return {.status = 1, .err = "belfry: " + loaded.error().message + "\n"};
    std::vector<std::string> found;
    const Status startable = check_startable(loaded->config, found);
    std::string warnings;
    for (const std::string& warning : found)
        warnings += "belfry: " + warning + "\n";
    if (!startable.ok()) return {.status = 1, .err = "belfry: " + startable.error().message + "\n" + warnings};
    const auto differences = config::differences(*loaded);
    if (line.json) {
        JsonWriter json;
        json.begin_object().field("ok", true).key("differences").begin_array();
        for (const auto& d : differences) {
            json.begin_object()
                .field("key", d.key)
                .field("value", d.value)
                .field("default", d.default_value)
                .field("source", d.source)
                .end_object();
        }
        json.end_array().end_object();
        return {.out = json.take() + "\n", .err = warnings};
    }
    if (differences.empty()) return {.out = "The configuration is valid and equals the defaults.\n", .err = warnings};
    std::vector<std::vector<std::string>> rows = {{"KEY", "VALUE", "DEFAULT", "SOURCE"}};
    for (const auto& d : differences)
        rows.push_back({d.key, d.value, d.default_value, d.source});
    return {.out = "The configuration is valid. Differences from the defaults:\n" + format_table(rows),
            .err = warnings};
}

Outcome version_command(const config::CommandLine& line) {
    if (line.json) return {.out = build_json() + "\n"};
    return {.out = fmt::format("belfry {} (commit {}, linux/{})\n", VERSION, build_commit(), build_architecture())};
}

}  // namespace belfry::app
