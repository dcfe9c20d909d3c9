#include "app/managed_agent.h"

#include "app/host_name.h"
#include "base/build_info.h"
#include "base/log.h"
#include "base/version.h"
#include "fleet/agent_health.h"
#include "forward/stats.h"
#include "http/connection_config.h"
#include "http/trust.h"
#include "ingest/host/proc_file.h"

namespace belfry::app {
namespace {

uint64_t rejected_items_total() {
    uint64_t total = 0;
    for (const CounterFamily* dropped : {&forward::samples_dropped, &forward::lines_dropped, &forward::spans_dropped})
        for (const auto& [labels, count] : dropped->values())
            if (labels.back() == "refused" || labels.back() == "too_large") total += count;
    return total;
}

}  // namespace

std::string agent_name(const config::Config& config) {
    if (!config.agent.hostname.empty()) return config.agent.hostname;
    return config.host.instance.empty() ? host_name(config) : config.host.instance;
}

Status pin_server(const config::Config& config, std::string_view url) {
    if (config.agent.server_pins.empty()) return {};
    const Result<http::Url> server = http::parse_url(url);
    if (!server.ok() || server->scheme != "https")
        return make_error(Code::invalid, "agent.server_pins requires an https:// URL in --to or forward.to");
    return http::set_pins(server->authority(), config.agent.server_pins).context("agent.server_pins");
}

Result<std::unique_ptr<ManagedAgent>> ManagedAgent::start(const config::Config& config, const Options& options) {
    const http::Url url = TRY(http::parse_url(options.url));
    std::vector<std::string> warnings;  // the caller has reported them
    const http::ConnectionOptions connection =
        TRY(http::load_connection_options(config.forward.to_http_config_file, warnings));
    const std::string name = agent_name(config);
    const bool is_local = url.host == "localhost" || url.host == "::1" || url.host.starts_with("127.");
    if (options.handler && url.scheme != "https" && !is_local)
        log_warn("fleet", "script results are sent without encryption; use an https:// URL",
                 {{"server", url.authority()}});
    auto agent = std::make_unique<ManagedAgent>();
    uptime::MonitorRunner& monitors = agent->monitors_;
    const fleet::AgentFacts facts{
        .id = fleet::agent_id_of(ingest::host::read_small_file(config.host.root + "/etc/machine-id"), name),
        .name = name,
        .site = config.agent.site,
        .version = std::string(VERSION),
        .commit = std::string(build_commit()),
        .asid = options.asid,
        .runs_scripts = static_cast<bool>(options.handler),
        .runs_monitors = config.agent.monitors};
    const auto describe = [&monitors, inner = options.describe,
                           rejections = fleet::RejectionTracker()](fleet::Heartbeat& heartbeat) mutable {
        inner(heartbeat);
        // A sender that bypasses the forwarder has put its own total into the heartbeat.
        rejections.report(std::max(rejected_items_total(), heartbeat.rejected_items), system_clock().monotonic_ms(),
                          heartbeat);
        monitors.report(heartbeat);
    };
    const fleet::AgentClient::Parts parts{
        .clock = system_clock(),
        .server = {url, options.key, options.key_file, std::make_shared<http::TlsClient>(connection.tls),
                   connection.proxy},
        .facts = facts,
        .describe = describe,
        .assign = [&monitors](const std::vector<fleet::Monitor>& all) { monitors.assign(all); },
        .handler = options.handler,
        .acknowledge = [&monitors](int64_t sequence) { monitors.acknowledge(sequence); }};
    agent->client_ = TRY(fleet::AgentClient::start(parts));
    return agent;
}

}  // namespace belfry::app
