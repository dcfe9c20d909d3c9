#include "app/agent_checks.h"

#include "app/configuration/file_report.h"
#include "app/node_name.h"
#include "base/file.h"
#include "base/text.h"
#include "ingest/agent/system_metrics.h"

namespace belfry::app {
namespace {

using namespace ingest::agent;

constexpr uint64_t FILE_BYTES_MAX = 4 << 20;

Result<std::vector<std::string>> check_files(const AgentConfig& config) {
    std::vector<std::string> out;
    if (!config.checks_file.empty()) out.push_back(config.checks_file);
    if (config.checks_dir.empty()) return out;
    for (const std::string& name : TRY(real_file_system().list(config.checks_dir).context("agent.checks_dir")))
        if (name.ends_with(".yaml") || name.ends_with(".yml")) out.push_back(config.checks_dir + "/" + name);
    return out;
}

}  // namespace

Result<std::vector<ScheduledCheck>> load_checks(const AgentConfig& config,
                                                Clock& clock,
                                                std::vector<std::string>& warnings) {
    FileReport unused;
    return load_checks(config, clock, warnings, unused);
}

Result<std::vector<ScheduledCheck>> load_checks(const AgentConfig& config,
                                                Clock& clock,
                                                std::vector<std::string>& warnings,
                                                FileReport& report) {
    const CheckContext context{.clock = clock,
                               .hostname = config.hostname.empty() ? node_name() : config.hostname,
                               .period_ms = config.interval_ms,
                               .files_max = config.files_max};
    std::vector<ScheduledCheck> out;
    std::set<std::string> system;
    DeviceFilter excluded;
    for (const std::string& path : TRY(check_files(config))) {
        const std::string text = TRY(read_text(path, FILE_BYTES_MAX).context("checks"));
        Result<CheckFile> file = parse_checks(text, path, context);
        report.startup_settings += path + text;
        const auto warnings_before = std::ssize(warnings);
        if (!file.ok()) {
            report.require(path, file.error(), "Its checks are skipped at startup.");
            warnings.push_back(file.error().message + "; all checks in this file are skipped");
            continue;
        }
        system.merge(file->system);
        excluded.merge(std::move(file->excluded));
        std::move(file->warnings.begin(), file->warnings.end(), std::back_inserter(warnings));
        for (const CheckInstance& instance : file->checks) {
            Result<ScheduledCheck> check = make_check(instance, context, warnings);
            if (check.ok())
                out.push_back(*std::move(check));
            else
                warnings.push_back(check.error().message + "; the check is skipped");
        }
        report.warn(path, {warnings.begin() + warnings_before, warnings.end()});
    }
    if (config.system_metrics) system.clear();  // all of them
    if (config.system_metrics || !system.empty())
        out.push_back({"system", "agent.system_metrics", config.interval_ms,
                       make_system_check(clock, context.hostname, "", std::move(system), std::move(excluded))});
    if (out.size() > config.checks_max)
        return make_error(Code::exhausted, "{} checks are configured, the limit is {} (agent.checks_max)", out.size(),
                          config.checks_max);
    return out;
}

}  // namespace belfry::app
