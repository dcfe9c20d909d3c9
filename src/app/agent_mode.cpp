#include "app/agent_mode.h"

#include "app/configuration/prometheus_file.h"
#include "base/log.h"
#include "datapath/agent_directory.h"

namespace belfry::app {
namespace {

/// Empty if there is none.
std::string_view setting_that_needs_storage(const config::Config& config) {
    const std::pair<std::string_view, bool> settings[] = {
        {"cluster.secret_file", !config.cluster.secret_file.empty()},
        {"[shards]", config.shards.is_enabled()},
        {"kafka.listen", !config.kafka.listen.empty()},
        {"rules.files", !config.rules.files.empty()},
        {"rule_files in scrape.config_file", !PrometheusFile(config.scrape.config_file).current().rule_files.empty()},
        {"transform.specs_dir", !config.transform.specs_dir.empty()},
        {"server.resources_dir", !config.server.resources_dir.empty()},
        {"alarms.routing_file", !config.notify.routing_file.empty()},
        {"alarms.heartbeat_url", !config.alarm_desk.heartbeat_url.empty()},
        {"scrape.kubernetes_rules", config.scrape.kubernetes_rules},
        {"scrape.kubernetes_state", config.scrape.kubernetes_state},
        {"scrape.kubernetes_events", config.scrape.kubernetes_events},
    };
    for (const auto& [name, is_set] : settings)
        if (is_set) return name;
    return "";
}

}  // namespace

Status settle_agent_mode(config::Config& config, FileSystem& files, const datapath::Layout& data) {
    if (config.forward.only && config.forward.to.empty())
        return make_error(Code::invalid, "forward.only requires forward.to");
    const std::string_view cause = config.forward.only ? setting_that_needs_storage(config) : "a server";
    if (cause.empty()) return {};
    if (datapath::is_agent_directory(files, data))
        return make_error(Code::invalid,
                          "{} needs local storage, but {} belongs to an agent that only forwards; let that agent "
                          "deliver its backlog, and use another data directory",
                          cause, data.path());
    if (std::exchange(config.forward.only, false))
        log_warn("app",
                 "a setting needs local storage, so this agent runs as a full server; forward.keep limits its backlog",
                 {{"setting", cause}});
    return {};
}

}  // namespace belfry::app
