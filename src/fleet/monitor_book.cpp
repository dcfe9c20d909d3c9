#include "fleet/monitor_book.h"

#include "base/duration.h"
#include "catalog/secret.h"

#include <algorithm>
#include <tuple>

namespace belfry::fleet {
namespace {

constexpr std::string_view OUTAGE_KIND = "monitor_outage";  // an empty document for each monitor that is down
constexpr size_t MONITOR_ID_LETTERS = 16;
constexpr size_t PING_TOKEN_LETTERS = 32;
constexpr int64_t PING_WRITE_PAUSE_MS = 500;  // a repeated ping within this time is not written again

/// The latest results by tenant (empty for the server), location and monitor ID.
using ResultIndex = std::map<std::tuple<std::string_view, std::string_view, std::string_view>, CheckResult>;

std::string missing_result_reason(const std::vector<AgentView>& agents,
                                  const Monitor& monitor,
                                  std::string_view location) {
    std::string reason = location == SERVER_LOCATION ? "no result yet" : "no agent has this name";
    for (const AgentView& view : agents) {
        if (view.agent.tenant != monitor.tenant || view.agent.facts.name != location) continue;
        if (view.state == AgentState::silent)
            reason = "the agent is silent";
        else
            return view.agent.facts.runs_monitors ? "no result yet"
                                                  : "the agent does not run monitors (agent.monitors)";
    }
    return reason;
}

/// Down if more than half of the locations that have a verdict say so.
void judge_locations(MonitorStatus& status) {
    size_t voters = 0;
    size_t down = 0;
    for (const LocationStatus& location : status.locations) {
        voters += location.result.up ? 1U : 0U;
        down += location.result.up == false ? 1U : 0U;
        if (!status.reason.empty() && location.result.up != false) continue;
        const bool names_location = !location.has_result && status.locations.size() > 1;
        status.reason = (names_location ? location.location + ": " : "") + location.result.error;
    }
    if (voters > 0) status.up = 2 * down <= voters;
}

}  // namespace

Result<PingRecord> PingRecord::from_document(const catalog::Document& document) {
    const JsonView json = TRY(JsonView::parse(document.json));
    return PingRecord{json.int_or("finished_ms", 0), json.bool_or("failed", false), json.int_or("started_ms", 0)};
}

Result<std::string> MonitorBook::save(Monitor monitor, std::string_view by) {
    const std::lock_guard lock(write_mutex_);
    if (monitor.id.empty()) {
        const auto all = monitors_.all();
        const auto count = std::count_if(all->begin(), all->end(),
                                         [&](const Monitor& other) { return other.tenant == monitor.tenant; });
        if (static_cast<size_t>(count) >= MONITORS_MAX)
            return make_error(Code::exhausted, "there are already {} monitors, which is the limit", count);
        monitor.id = catalog::random_text(MONITOR_ID_LETTERS);
    } else {
        const Monitor before = TRY(monitors_.find(monitor.tenant, monitor.id));
        monitor.token = before.token;
        // The job was not expected to run during a pause, so a resumed monitor does not start out as down.
        if ((monitor.enabled && !before.enabled) || monitor.type != before.type) {
            TRY(forget_outage(monitor, by));
            MonitorStatus resumed{.monitor = monitor};
            judge_heartbeat(resumed);
            if (resumed.up != true && pings_.find(monitor.tenant, monitor.id).ok())
                TRY(parts_.changes.remove_document(PingRecord::KIND, monitor.id, monitor.tenant, by));
        }
    }
    if (monitor.type != Monitor::Type::heartbeat)
        monitor.token.clear();
    else if (monitor.token.empty())
        monitor.token = catalog::random_text(PING_TOKEN_LETTERS);
    JsonWriter json;
    monitor.write_settings(json.begin_object().field("token", monitor.token));
    const catalog::Document document{.kind = std::string(Monitor::KIND),
                                     .id = monitor.id,
                                     .tenant = monitor.tenant,
                                     .name = monitor.name,
                                     .json = json.end_object().take()};
    return TRY(parts_.changes.save_document(document, by)).id;
}

Status MonitorBook::remove(const std::string& tenant, const std::string& id, std::string_view by) {
    const std::lock_guard lock(write_mutex_);
    if (pings_.find(tenant, id).ok()) TRY(parts_.changes.remove_document(PingRecord::KIND, id, tenant, by));
    if (const Result<Monitor> monitor = monitors_.find(tenant, id); monitor.ok()) TRY(forget_outage(*monitor, by));
    TRY(parts_.changes.remove_document(Monitor::KIND, id, tenant, by));
    return {};
}

Status MonitorBook::ping(std::string_view token, PingKind kind) {
    const auto all = monitors_.all();
    const auto monitor = std::find_if(all->begin(), all->end(),
                                      [&](const Monitor& one) { return catalog::secrets_equal(one.token, token); });
    if (monitor == all->end()) return make_error(Code::not_found, "no heartbeat monitor has this URL");
    if (kind == PingKind::log) return {};
    const std::lock_guard lock(write_mutex_);
    TRY(monitors_.find(monitor->tenant, monitor->id));
    const Result<PingRecord> stored = pings_.find(monitor->tenant, monitor->id);
    const PingRecord before = stored.ok() ? *stored : PingRecord{};
    const int64_t now_ms = parts_.clock.now_ms();
    PingRecord after{.finished_ms = now_ms, .has_failed = kind == PingKind::failure};
    // A job that is started again and again without finishing is overdue since its first start.
    if (kind == PingKind::start)
        after = {before.finished_ms, before.has_failed, before.started_ms != 0 ? before.started_ms : now_ms};
    if (after.has_failed == before.has_failed && after.started_ms == before.started_ms &&
        std::abs(after.finished_ms - before.finished_ms) < PING_WRITE_PAUSE_MS)
        return {};
    JsonWriter json;
    json.begin_object().field("finished_ms", after.finished_ms).field("failed", after.has_failed);
    const catalog::Document document{.kind = std::string(PingRecord::KIND),
                                     .id = monitor->id,
                                     .tenant = monitor->tenant,
                                     .json = json.field("started_ms", after.started_ms).end_object().take()};
    TRY(parts_.changes.save_document(document, "belfry"));
    return {};
}

std::vector<Monitor> MonitorBook::assigned_to(std::optional<std::string_view> tenant, std::string_view location) const {
    std::vector<Monitor> out;
    const auto all = monitors_.all();
    std::copy_if(all->begin(), all->end(), std::back_inserter(out), [&](const Monitor& monitor) {
        return (!tenant || monitor.tenant == *tenant) && monitor.runs_at(location);
    });
    return out;
}

void MonitorBook::judge_heartbeat(MonitorStatus& status) const {
    const Monitor& monitor = status.monitor;
    if (const Result<PingRecord> stored = pings_.find(monitor.tenant, monitor.id); stored.ok()) status.ping = *stored;
    if (!monitor.enabled) return;
    const PingRecord& last = status.ping;
    const int64_t now_ms = parts_.clock.now_ms();
    const int64_t limit_ms = monitor.interval_ms + monitor.grace_ms;
    if (last.has_failed)
        status.reason = "the job reported a failure";
    else if (last.started_ms != 0 && now_ms - last.started_ms > monitor.grace_ms)
        status.reason = fmt::format("the job did not finish within {}", format_duration_ms(monitor.grace_ms));
    else if (now_ms - (last.finished_ms != 0 ? last.finished_ms : monitor.revision) > limit_ms)
        status.reason = fmt::format("no ping for more than {}", format_duration_ms(limit_ms));
    if (status.reason.empty() && last.finished_ms == 0)
        status.reason = "waiting for the first ping";
    else
        status.up = status.reason.empty();
}

bool MonitorBook::has_stored_outage(const Monitor& monitor) const {
    return parts_.catalog.snapshot()->document(OUTAGE_KIND, monitor.id, monitor.tenant) != nullptr;
}

void MonitorBook::hold_outage(MonitorStatus& status) const {
    const std::lock_guard lock(verdicts_mutex_);
    const auto last = verdicts_.find(status.monitor.id);
    if (status.up) {
        verdicts_[status.monitor.id] = *status.up;
    } else if (last != verdicts_.end() ? !last->second : has_stored_outage(status.monitor)) {
        status.up = false;
        status.reason = "down at its last check; " + status.reason;
    }
}

Status MonitorBook::forget_outage(const Monitor& monitor, std::string_view by) {
    if (has_stored_outage(monitor)) TRY(parts_.changes.remove_document(OUTAGE_KIND, monitor.id, monitor.tenant, by));
    const std::lock_guard lock(verdicts_mutex_);
    verdicts_.erase(monitor.id);
    return {};
}

Status MonitorBook::save_outages() {
    for (const MonitorStatus& status : statuses(std::nullopt)) {
        const Monitor& monitor = status.monitor;
        const bool is_down = status.up == false && monitor.type != Monitor::Type::heartbeat;
        if (is_down == has_stored_outage(monitor)) continue;
        const std::lock_guard lock(write_mutex_);
        const Result<Monitor> current = monitors_.find(monitor.tenant, monitor.id);
        if (!current.ok() || current->revision != monitor.revision) continue;
        const catalog::Document outage{
            .kind = std::string(OUTAGE_KIND), .id = monitor.id, .tenant = monitor.tenant, .json = "{}"};
        if (is_down)
            TRY(parts_.changes.save_document(outage, "belfry"));
        else
            TRY(parts_.changes.remove_document(OUTAGE_KIND, monitor.id, monitor.tenant, "belfry"));
    }
    return {};
}

std::vector<MonitorStatus> MonitorBook::statuses(std::optional<std::string_view> tenant) const {
    const auto all = monitors_.all();
    if (all->empty()) return {};
    const std::vector<AgentView> agents = parts_.registry.list(tenant);
    const std::vector<CheckResult> own = parts_.server_results();
    ResultIndex results;
    for (const CheckResult& result : own)
        results[{"", SERVER_LOCATION, result.monitor}] = result;
    for (const AgentView& view : agents) {
        if (view.state != AgentState::healthy) continue;
        for (const CheckResult& result : view.heartbeat->checks)
            (results[{view.agent.tenant, view.agent.facts.name, result.monitor}] = result).age_ms +=
                view.heartbeat_age_ms;
    }
    std::vector<MonitorStatus> out;
    for (const Monitor& monitor : *all) {
        if (tenant && monitor.tenant != *tenant) continue;
        MonitorStatus& status = out.emplace_back(MonitorStatus{.monitor = monitor});
        if (monitor.type == Monitor::Type::heartbeat) judge_heartbeat(status);
        if (monitor.type == Monitor::Type::heartbeat || !monitor.enabled) continue;
        for (const std::string& location : monitor.locations) {
            const auto found =
                results.find({location == SERVER_LOCATION ? std::string_view() : monitor.tenant, location, monitor.id});
            // A check that hangs in the resolver or the kernel leaves an old result behind.
            const bool is_current = found != results.end() && found->second.revision == monitor.revision &&
                                    found->second.age_ms <= 2 * (monitor.interval_ms + monitor.timeout_ms) +
                                                                parts_.registry.config().silent_after_ms;
            if (is_current)
                status.locations.push_back({location, found->second, true});
            else
                status.locations.push_back({location, {.error = missing_result_reason(agents, monitor, location)}});
        }
        judge_locations(status);
        hold_outage(status);
    }
    std::sort(out.begin(), out.end(),
              [](const MonitorStatus& a, const MonitorStatus& b) { return a.monitor.name < b.monitor.name; });
    return out;
}

void MonitorBook::add_gauges(Gauges& out) const {
    for (const MonitorStatus& status : statuses(std::nullopt)) {
        const Monitor& monitor = status.monitor;
        if (status.up)
            out.set(monitor.tenant, "belfry_monitor_up", {{"monitor", monitor.name}, {"type", monitor.type_name()}},
                    *status.up ? 1 : 0);
        if (!status.up && !status.locations.empty())
            out.set(monitor.tenant, "belfry_monitor_unknown", {{"monitor", monitor.name}}, 1);
        for (const LocationStatus& location : status.locations) {
            const CheckResult& result = location.result;
            const std::vector<model::Label> labels = {{"monitor", monitor.name}, {"location", location.location}};
            if (result.up) out.set(monitor.tenant, "belfry_monitor_location_up", labels, *result.up ? 1 : 0);
            if (location.has_result && result.error.empty())
                out.set(monitor.tenant, "belfry_monitor_duration_seconds", labels,
                        static_cast<double>(result.duration_us) / 1e6);
            if (result.certificate_days)
                out.set(monitor.tenant, "belfry_monitor_certificate_days", labels,
                        static_cast<double>(*result.certificate_days));
        }
    }
}

}  // namespace belfry::fleet
