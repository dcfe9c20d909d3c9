// `belfry agent`: this host and its checks, reported elsewhere, without a server.
#include "app/agent_checks.h"
#include "app/cli/commands.h"
#include "app/cli/stop_signals.h"
#include "app/host_name.h"
#include "app/managed_agent.h"
#include "base/log.h"
#include "config/load.h"
#include "forward/direct_sender.h"
#include "http/connection_config.h"
#include "http/trust.h"
#include "ingest/agent/memory_uplink.h"
#include "ingest/agent/node_metrics.h"
#include "ingest/agent/runner.h"
#include "ingest/agent/sender.h"

#include <csignal>
#include <utility>

namespace belfry::app {
namespace {

using namespace ingest::agent;

constexpr int64_t NODE_INTERVAL_MS_MAX = 30'000;  // "Host is down" expects a sample every two minutes

std::string environment(const char* name, const char* fallback = "") {
    const char* value = std::getenv(name);
    return value == nullptr || *value == '\0' ? fallback : value;
}

Result<SenderConfig> sender_config(const config::CommandLine& line, const AgentConfig& agent) {
    SenderConfig out{.url = line.to, .key = line.key};
    while (out.url.ends_with('/'))
        out.url.pop_back();
    if (TRY(http::parse_url(out.url)).path.empty()) out.url += BELFRY_MONASCA_PATH;  // a Belfry's address
    out.backlog_bytes_max = agent.backlog_bytes_max;
    out.batch_max = agent.batch_max;
    out.auth_url = environment("OS_AUTH_URL");
    if (!out.key.empty() || out.auth_url.empty()) return out;
    while (out.auth_url.ends_with('/'))
        out.auth_url.pop_back();
    out.user = environment("OS_USERNAME");
    out.password = environment("OS_PASSWORD");
    out.project = environment("OS_PROJECT_NAME");
    out.user_domain = environment("OS_USER_DOMAIN_NAME", "Default");
    out.project_domain = environment("OS_PROJECT_DOMAIN_NAME", "Default");
    if (out.user.empty() || out.password.empty() || out.project.empty())
        return make_error(Code::invalid, "OS_AUTH_URL requires OS_USERNAME, OS_PASSWORD and OS_PROJECT_NAME");
    return out;
}

/// The Monasca API is used only if --to names it, or with a Keystone token.
bool uses_monasca_api(const config::CommandLine& line, const SenderConfig& to) {
    return line.to.starts_with(to.url) || !to.user.empty();
}

Result<std::unique_ptr<MeasurementSender>> open_sender(const config::CommandLine& line, SenderConfig to) {
    using Pointer = std::unique_ptr<MeasurementSender>;
    if (uses_monasca_api(line, to)) return Pointer(TRY(Sender::open(to, system_clock())));
    to.url = line.to;
    return Pointer(TRY(MemoryUplink::open(to, system_clock())));
}

/// A server with a full disk stores only current host metrics. These bypass the uplink, which repeats a rejected request.
CheckRunner::Sink sink_of(MeasurementSender& sender, const config::CommandLine& line, const SenderConfig& to) {
    auto* const uplink = dynamic_cast<MemoryUplink*>(&sender);
    if (uplink == nullptr) return [&sender](const std::string&, Measurements found) { sender.add(std::move(found)); };
    forward::DestinationConfig samples = forward::destinations_at(line.to, {to.key, ""}).front();
    samples.tls = to.connection.tls;
    samples.proxy = to.connection.proxy;
    const auto bypass =
        std::make_shared<forward::DirectSender>(std::move(samples), model::Labels(), system_clock(), forward::post_to);
    return [uplink, bypass](const std::string& plugin, Measurements found) {
        if (plugin == "node" && uplink->status().trouble.find(queue::DISK_FULL_ERROR) != std::string::npos) {
            ingest::WireBatch batch;
            std::deque<std::string> storage;
            to_batch(found, batch, storage);
            std::vector<forward::DirectSender::Row> rows;
            rows.reserve(batch.series.size());
            for (size_t row = 0; row < batch.series.size(); ++row)
                rows.push_back({model::LabelsView(batch.series[row].wire), batch.samples[row]});
            (void)bypass->send(rows);
        }
        uplink->add(std::move(found));
    };
}

/// Null if the server is not Belfry, or the agent has no API key but a Keystone token.
Result<std::unique_ptr<ManagedAgent>> start_managed(const config::CommandLine& line,
                                                    const config::Config& config,
                                                    const SenderConfig& to,
                                                    const MeasurementSender& sender) {
    if (!to.url.ends_with(BELFRY_MONASCA_PATH) || !to.user.empty()) return std::unique_ptr<ManagedAgent>();
    const auto describe = [&sender](fleet::Heartbeat& out) {
        const MeasurementSender::Totals totals = sender.totals();
        out.backlog_records = totals.waiting;
        out.rejected_items = totals.refused;
        const forward::DestinationStatus status = sender.status();
        out.problem = status.delivery_error();
        out.rejection = status.rejection;
        out.finding = forward::describe_overflow({status}, "agent.backlog_bytes_max");
        if (status.backlog) out.backlog_age_ms = status.backlog->age_ms;
    };
    return ManagedAgent::start(
        config,
        {.url = to.url.substr(0, to.url.size() - BELFRY_MONASCA_PATH.size()), .key = line.key, .describe = describe});
}

}  // namespace

Outcome agent_command(const config::CommandLine& line) {
    const sigset_t signals = block_stop_signals();
    auto loaded =
        config::load({.file = line.config_file, .environment = config::process_environment(), .flags = line.overrides});
    if (!loaded.ok()) return failed(loaded.error());
    if (line.ca_file.empty()) http::set_ca_file(loaded->config.server.ca_file);
    if (const Status pinned = pin_server(loaded->config, line.to); !pinned.ok()) return failed(pinned.error());
    AgentConfig agent = loaded->config.agent;
    agent.system_metrics = true;
    if (agent.hostname.empty()) agent.hostname = host_name(loaded->config);
    auto to = sender_config(line, agent);
    if (!to.ok()) return failed(to.error());
    std::vector<std::string> warnings;
    const std::string& http_file = loaded->config.forward.to_http_config_file;
    const auto connection = http::load_connection_options(http_file, warnings);
    if (!connection.ok()) return failed(connection.error());
    to->connection = *connection;
    for (const std::string& warning : std::exchange(warnings, {}))
        log_warn("agent", "setting ignored", {{"file", http_file}, {"what", warning}});
    auto checks = load_checks(agent, system_clock(), warnings);
    if (!checks.ok()) return failed(checks.error());
    // A Monasca server has no use for node_exporter's names.
    if (ingest::host::HostConfig host = loaded->config.host; host.enabled && to->url.ends_with(BELFRY_MONASCA_PATH)) {
        if (host.instance.empty()) host.instance = agent.hostname;
        checks->push_back({"node", "host.enabled", std::min(agent.interval_ms, NODE_INTERVAL_MS_MAX),
                           make_node_check(system_clock(), host,
                                           uses_monasca_api(line, *to) ? Encoding::monasca : Encoding::lossless)});
    }
    for (const std::string& warning : warnings)
        log_warn("agent", "a check configuration file has unsupported settings", {{"what", warning}});
    auto sender = open_sender(line, *to);
    if (!sender.ok()) return failed(sender.error());
    CheckRunner runner(system_clock(), *std::move(checks), sink_of(**sender, line, *to));
    runner.start();
    Result<std::unique_ptr<ManagedAgent>> managed = start_managed(line, loaded->config, *to, **sender);
    if (!managed.ok()) return failed(managed.error());
    int signal = 0;
    sigwait(&signals, &signal);
    managed->reset();
    runner.stop();
    (*sender)->stop();
    const Sender::Totals totals = (*sender)->totals();
    return {.status = 0,
            .out = fmt::format("belfry agent: {} metrics sent, {} rejected, {} dropped\n", totals.sent, totals.refused,
                               totals.dropped),
            .err = {}};
}

}  // namespace belfry::app
