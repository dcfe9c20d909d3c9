#include "uptime/monitor_book.h"

#include "catalog/secret.h"
#include "fleet/json_fields.h"
#include "resource/adapter.h"

#include <algorithm>
#include <cstdlib>

namespace belfry::uptime {
namespace {

constexpr int64_t PING_WRITE_PAUSE_MS = 500;  // a repeated ping within this time is not written again
constexpr int64_t OUTAGE_WRITES_MS = 3'000;   // each outage is one commit; the rest wait for the next call

bool repeats_ping(const PingRecord& after, const PingRecord& before) {
    return after.has_failed == before.has_failed && after.started_ms == before.started_ms &&
           std::abs(after.finished_ms - before.finished_ms) < PING_WRITE_PAUSE_MS;
}

}  // namespace

bool MonitorBook::has_document(std::string_view kind, const Monitor& monitor) const {
    return parts_.catalog.snapshot()->document(kind, monitor.id, monitor.tenant) != nullptr;
}

Status MonitorBook::remove_if_stored(std::string_view kind, const Monitor& monitor, std::string_view by) {
    if (has_document(kind, monitor)) TRY(parts_.changes.remove_document(kind, monitor.id, monitor.tenant, by));
    return {};
}

Status MonitorBook::prepare_update(const Monitor& monitor, std::string_view by) {
    const MonitorStatus stored = TRY(states_.status(monitor.tenant, monitor.id));
    const Monitor& before = stored.monitor;
    const bool is_resumed = monitor.enabled && !before.enabled;
    if (!is_resumed && monitor.type == before.type) return {};
    // The job was not expected to run during a pause, so a resumed monitor does not start out as down.
    const bool keeps_ping = monitor.type == before.type &&
                            judge_heartbeat(monitor, stored.ping, {.now_ms = parts_.clock.now_ms()}).up == true;
    TRY(remove_if_stored(OUTAGE_KIND, monitor, by));
    if (!keeps_ping) TRY(remove_if_stored(PingRecord::KIND, monitor, by));
    if (is_resumed || monitor.type == Monitor::Type::heartbeat)
        states_.reset(monitor.id, keeps_ping ? stored.ping : PingRecord());
    return {};
}

Result<std::string> MonitorBook::save(Monitor monitor, std::string_view by) {
    JsonWriter json;
    monitor.write_settings(json.begin_object(), Secrets::included);
    http::Identity author{.user = std::string(by), .tenant = monitor.tenant};
    author.tenant_bound = monitor.is_restricted;
    const resource::SaveRequest request{author, resource::json_view(json.end_object().text()), std::move(monitor.id)};
    return TRY(resource::save(parts_.changes, resource_kind(), request)).id;
}

Status MonitorBook::remove(const std::string& tenant, const std::string& id, std::string_view by) {
    return resource::remove(parts_.changes, resource_kind(), {.user = std::string(by), .tenant = tenant}, id);
}

Status MonitorBook::ping(std::string_view token, PingKind kind, std::string_view detail) {
    const std::vector<MonitorPtr> all = states_.monitors(std::nullopt);
    const auto found = std::find_if(all.begin(), all.end(), [&](const MonitorPtr& one) {
        return !one->token.empty() && catalog::secrets_equal(one->token, token);
    });
    if (found == all.end()) return make_error(Code::not_found, "no heartbeat monitor has this URL");
    if (kind == PingKind::log) return {};
    const MonitorPtr& monitor = *found;
    const std::lock_guard lock(write_mutex_);
    const MonitorStatus status = TRY(states_.status(monitor->tenant, monitor->id));
    const PingRecord& before = status.ping;
    const int64_t now_ms = parts_.clock.now_ms();
    PingRecord after = before;
    std::optional<MonitorResult> result;
    if (kind != PingKind::start) {
        after = {.finished_ms = now_ms, .has_failed = kind == PingKind::failure};
        if (after.has_failed) after.detail = fleet::shortened(detail, fleet::NAME_BYTES_MAX);
        result = {.monitor = monitor,
                  .time_ms = now_ms,
                  .error = after.error(),
                  .duration_us = before.started_ms == 0 ? 0 : (now_ms - before.started_ms) * 1'000};
    } else if (before.started_ms == 0) {
        // A job that is started again and again without finishing is overdue since its first start.
        after.started_ms = now_ms;
    }
    // The ping counts even if it cannot be stored.
    states_.record_ping(monitor->id, after, std::move(result));
    const Result<PingRecord> stored =
        fleet::ParsedDocuments<PingRecord>(parts_.catalog).find(monitor->tenant, monitor->id);
    if (stored.ok() && repeats_ping(after, *stored)) return {};
    const catalog::Document document{
        .kind = std::string(PingRecord::KIND), .id = monitor->id, .tenant = monitor->tenant, .json = after.to_json()};
    TRY(parts_.changes.save_document(document, "belfry"));
    return {};
}

std::vector<Monitor> MonitorBook::assigned_to(std::optional<std::string_view> tenant, std::string_view location) const {
    std::vector<Monitor> out;
    for (const MonitorPtr& monitor : states_.monitors(tenant))
        if (monitor->runs_at(location)) out.push_back(*monitor);
    return out;
}

Status MonitorBook::save_outages() {
    const int64_t deadline_ms = parts_.clock.monotonic_ms() + OUTAGE_WRITES_MS;
    for (const MonitorStatus& status : states_.statuses(std::nullopt)) {
        const Monitor& monitor = status.monitor;
        if ((status.up == false) == has_document(OUTAGE_KIND, monitor)) continue;
        const std::lock_guard lock(write_mutex_);
        const Result<MonitorStatus> current = states_.status(monitor.tenant, monitor.id);
        const catalog::Document outage{
            .kind = std::string(OUTAGE_KIND), .id = monitor.id, .tenant = monitor.tenant, .json = "{}"};
        if (current.ok() && current->up == false)
            TRY(parts_.changes.save_document(outage, "belfry"));
        else
            TRY(remove_if_stored(OUTAGE_KIND, monitor, "belfry"));
        if (parts_.clock.monotonic_ms() > deadline_ms) break;
    }
    return {};
}

std::vector<MonitorStatus> MonitorBook::statuses(std::optional<std::string_view> tenant) const {
    std::vector<MonitorStatus> out = states_.statuses(tenant);
    std::sort(out.begin(), out.end(),
              [](const MonitorStatus& a, const MonitorStatus& b) { return a.monitor.name < b.monitor.name; });
    return out;
}

void MonitorBook::add_gauges(fleet::Gauges& out, const ResultCounts& counts) const {
    for (const MonitorStatus& status : states_.statuses(std::nullopt))
        add_monitor_gauges(out, status, counts);
}

}  // namespace belfry::uptime
