#include "uptime/state_tracker.h"

#include "uptime/stats.h"

#include <algorithm>
#include <utility>

namespace belfry::uptime {
namespace {

constexpr int64_t SUSPEND_GAP_MS = 30'000;
constexpr size_t TRANSITIONS_MAX = 8;  // per monitor and `take_snapshots`; further flapping replaces the last one

/// An agent with protocol 1 repeats its latest result without a sequence number.
bool is_repetition(const CheckResult& result, const CheckResult& known) {
    if (result.sequence != 0) return result.sequence <= known.sequence;
    return result.revision == known.revision && result.duration_us == known.duration_us && result.error == known.error;
}

}  // namespace

void StateTracker::load(const std::string& id, const catalog::Document& document, const catalog::Snapshot& snapshot) {
    Result<Monitor> monitor = Monitor::from_document(document);
    if (!monitor.ok()) {
        entries_.erase(id);
        return;
    }
    Entry& entry = entries_[id];
    const MonitorPtr before = std::exchange(entry.monitor, std::make_shared<const Monitor>(*std::move(monitor)));
    if (before && before->type != entry.monitor->type) entry.verdict = {};
    if (before) return;
    if (snapshot.document(OUTAGE_KIND, id, document.tenant) != nullptr) entry.verdict.up = false;
    if (const catalog::Document* stored = snapshot.document(PingRecord::KIND, id, document.tenant))
        if (const Result<PingRecord> ping = PingRecord::from_document(*stored); ping.ok()) entry.ping = *ping;
}

void StateTracker::refresh(Locations& locations) {
    now_ms_ = parts_.clock.now_ms();
    if (snapshot_ms_ != 0 && now_ms_ - snapshot_ms_ > SUSPEND_GAP_MS) available_since_ms_ = now_ms_;
    available_since_ms_ = std::min(available_since_ms_, now_ms_);  // the clock can be set back
    const auto snapshot = parts_.catalog.snapshot();
    const auto before = std::exchange(documents_, snapshot->documents(Monitor::KIND));
    documents_->changes_since(*before, [&](const std::string& id, const auto* was, const auto* is) {
        changed_tenants_.insert((is != nullptr ? *is : *was)->tenant);
        if (is != nullptr)
            load(id, **is, *snapshot);
        else
            entries_.erase(id);
    });
    for (const CheckResult& result : parts_.server_results())
        if (const auto found = entries_.find(result.monitor); found != entries_.end())
            accept(found->second, {.location = std::string(SERVER_LOCATION)}, result, true, locations);
}

void StateTracker::queue(MonitorResult result) {
    if (results_.size() < RESULTS_MAX)
        results_.push_back(std::move(result));
    else
        uptime_dropped_results_total.add();
}

void StateTracker::accept(
    Entry& entry, const Source& source, const CheckResult& result, bool is_for_history, Locations& locations) {
    if (!entry.monitor->runs_at(source.location)) return;
    Latest& latest = entry.latest[source.id];
    const bool is_known = latest.source_started_ms == source.started_ms && is_repetition(result, latest.result);
    if (is_known && result.sequence != 0) return;
    latest = {result, parts_.clock.monotonic_ms(), source.started_ms};
    // With protocol 1, a check that could not run looks like a first failure: it has no state.
    const bool has_run = result.sequence != 0 ? result.has_run : result.up.has_value();
    if (is_for_history && has_run && !is_known)
        queue({entry.monitor, now_ms_ - result.age_ms, result.error, source.location, result.duration_us});
    evaluate(entry, locations);
}

void StateTracker::receive(std::string_view tenant, const fleet::Heartbeat& heartbeat) {
    if (heartbeat.agent.name == SERVER_LOCATION) return;
    const Source source{heartbeat.agent.id, heartbeat.agent.name, heartbeat.started_ms};
    Locations locations(parts_.registry);
    const std::lock_guard lock(mutex_);
    refresh(locations);
    const auto accept_all = [&](const std::vector<CheckResult>& results, bool is_for_history) {
        for (const CheckResult& result : results)
            if (const auto found = entries_.find(result.monitor);
                found != entries_.end() && found->second.monitor->tenant == tenant)
                accept(found->second, source, result, is_for_history, locations);
    };
    accept_all(heartbeat.results, true);
    accept_all(heartbeat.checks, heartbeat.monitor_protocol == 1);
}

void StateTracker::record_ping(const std::string& id, const PingRecord& ping, std::optional<MonitorResult> result) {
    Locations locations(parts_.registry);
    const std::lock_guard lock(mutex_);
    refresh(locations);
    const auto found = entries_.find(id);
    if (found == entries_.end()) return;
    found->second.ping = ping;
    if (result && found->second.monitor->enabled) queue(*std::move(result));
    evaluate(found->second, locations);
}

void StateTracker::reset(const std::string& id, const PingRecord& ping) {
    const std::lock_guard lock(mutex_);
    if (const auto found = entries_.find(id); found != entries_.end())
        found->second = {.monitor = found->second.monitor, .ping = ping};
}

std::vector<LocationStatus> StateTracker::location_statuses(const Entry& entry, Locations& locations) const {
    const Monitor& monitor = *entry.monitor;
    std::vector<LocationStatus> out;
    if (!monitor.enabled) return out;
    const int64_t age_ms_max =
        2 * (monitor.interval_ms + monitor.timeout_ms) + parts_.registry.config().silent_after_ms;
    for (const std::string& location : monitor.locations) {
        const Locations::Source source = locations.source_of(monitor, location);
        LocationStatus& status = out.emplace_back(LocationStatus{.location = location});
        if (const auto found = source.id ? entry.latest.find(*source.id) : entry.latest.end();
            found != entry.latest.end()) {
            status.result = found->second.result;
            status.result.age_ms += parts_.clock.monotonic_ms() - found->second.received_ms;
            status.has_result = status.result.revision == monitor.revision && status.result.age_ms <= age_ms_max;
        }
        if (!status.has_result) status.result = {.error = std::string(source.missing_reason)};
    }
    return out;
}

void StateTracker::evaluate(Entry& entry, Locations& locations) {
    const Monitor& monitor = *entry.monitor;
    const std::optional<bool> before = entry.verdict.up;
    const bool is_heartbeat = monitor.type == Monitor::Type::heartbeat;
    if (!monitor.enabled)
        entry.verdict = {};
    else if (is_heartbeat)
        entry.verdict = judge_heartbeat(monitor, entry.ping, {now_ms_, available_since_ms_, before == false});
    else
        entry.verdict = judge_locations(location_statuses(entry, locations), before == false);
    if (entry.verdict.up == before) return;
    if (is_heartbeat && entry.verdict.up == false && !entry.ping.has_failed)
        queue({entry.monitor, now_ms_, entry.verdict.reason});
    if (entry.transitions.size() == TRANSITIONS_MAX) entry.transitions.pop_back();
    entry.transitions.push_back(entry.verdict);
    changed_tenants_.insert(monitor.tenant);
}

MonitorStatus StateTracker::status_of(Entry& entry, Locations& locations) {
    evaluate(entry, locations);
    return {*entry.monitor, entry.verdict.up, entry.verdict.reason, location_statuses(entry, locations), entry.ping};
}

std::vector<MonitorPtr> StateTracker::monitors(std::optional<std::string_view> tenant) {
    Locations locations(parts_.registry);
    const std::lock_guard lock(mutex_);
    refresh(locations);
    std::vector<MonitorPtr> out;
    for (const auto& [id, entry] : entries_)
        if (!tenant || entry.monitor->tenant == *tenant) out.push_back(entry.monitor);
    return out;
}

std::vector<MonitorStatus> StateTracker::statuses(std::optional<std::string_view> tenant) {
    Locations locations(parts_.registry);
    const std::lock_guard lock(mutex_);
    refresh(locations);
    std::vector<MonitorStatus> out;
    for (auto& [id, entry] : entries_)
        if (!tenant || entry.monitor->tenant == *tenant) out.push_back(status_of(entry, locations));
    return out;
}

Result<MonitorStatus> StateTracker::status(std::string_view tenant, const std::string& id) {
    Locations locations(parts_.registry);
    const std::lock_guard lock(mutex_);
    refresh(locations);
    const auto found = entries_.find(id);
    if (found == entries_.end() || found->second.monitor->tenant != tenant)
        return make_error(Code::not_found, "there is no monitor with the ID '{:.100}'", id);
    return status_of(found->second, locations);
}

std::vector<StateSnapshot> StateTracker::take_snapshots(bool all_tenants) {
    Locations locations(parts_.registry);
    const std::lock_guard lock(mutex_);
    refresh(locations);
    snapshot_ms_ = now_ms_;
    std::map<std::string, std::vector<Entry*>> by_tenant;
    for (auto& [id, entry] : entries_) {
        evaluate(entry, locations);
        by_tenant[entry.monitor->tenant].push_back(&entry);
        if (all_tenants) changed_tenants_.insert(entry.monitor->tenant);
    }
    std::vector<StateSnapshot> out;
    for (const std::string& tenant : std::exchange(changed_tenants_, {})) {
        // Snapshot N holds transition N of every monitor, so an outage of thousands of monitors needs only one.
        for (size_t index = 0, count = 1; index < count; ++index) {
            StateSnapshot& snapshot = out.emplace_back(StateSnapshot{.tenant = tenant});
            for (const Entry* entry : by_tenant[tenant]) {
                count = std::max(count, entry->transitions.size());
                snapshot.monitors.emplace_back(
                    entry->monitor, index + 1 < entry->transitions.size() ? entry->transitions[index] : entry->verdict);
            }
        }
        for (Entry* entry : by_tenant[tenant])
            entry->transitions.clear();
    }
    return out;
}

std::vector<MonitorResult> StateTracker::take_results() {
    const std::lock_guard lock(mutex_);
    return std::exchange(results_, {});
}

}  // namespace belfry::uptime
