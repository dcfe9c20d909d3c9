#include "incident/tracker.h"

#include "base/log.h"
#include "base/number.h"
#include "incident/stats.h"
#include "model/control_alert.h"
#include "notify/notice.h"

#include <algorithm>
#include <set>

namespace belfry::incident {
namespace {

/// An engine stops listing an alarm as pending before its transition arrives.
constexpr int64_t PENDING_GRACE_MS = 30'000;
/// An older analysis of a pending alarm is not used when it fires.
constexpr int64_t PENDING_ANALYSIS_AGE_MS_MAX = 300'000;

Firing firing_of(const model::Alarm& alarm) {
    return {.tenant = alarm.tenant, .alarm_id = alarm.id, .name = alarm.name, .severity = alarm.severity};
}

/// "cart, web and 3 more"
std::string other_names(const std::set<model::EntityRef>& entities, const model::EntityRef& own) {
    constexpr size_t NAMES_MAX = 5;
    std::string out;
    size_t named = 0;
    for (const model::EntityRef& entity : entities) {
        if (entity == own) continue;
        if (named == NAMES_MAX)
            return fmt::format("{} and {} more", out, entities.size() - entities.count(own) - named);
        out += (named++ == 0 ? "" : ", ") + entity.name;
    }
    return out;
}

}  // namespace

Correlator& Tracker::correlator_of(const std::string& tenant) {
    const auto changed = [this](const FiringPtr& firing) {
        unsaved_[firing->id] = firing;
        ++version_;
    };
    return tenants_.try_emplace(tenant, parts_.config.incident_window_ms, changed).first->second;
}

FiringPtr Tracker::latest_of(const std::string& tenant, const std::string& alarm_id) const {
    const auto found = tenants_.find(tenant);
    return found == tenants_.end() ? nullptr : found->second.latest_of(alarm_id);
}

void Tracker::begin_firing(const model::Alarm& alarm, int64_t fired_ms) {
    if (model::is_control_alert(alarm)) return;
    Correlator& correlator = correlator_of(alarm.tenant);
    if (const FiringPtr latest = correlator.latest_of(alarm.id); latest && latest->is_firing()) return;
    const std::string id = notify::fingerprint({{alarm.tenant, alarm.id}, {"fired_ms", std::to_string(fired_ms)}});
    if (const FiringPtr replayed = correlator.find(id)) {
        Firing reopened = *replayed;
        reopened.resolved_ms = 0;
        return correlator.put(std::move(reopened));
    }
    if (correlator.firings().size() >= FIRINGS_MAX) return untracked_alarms_total.add();
    Firing firing = firing_of(alarm);
    firing.id = firing.incident_id = id;
    firing.onset_ms = firing.fired_ms = fired_ms;
    if (const auto onset_ms = parse_uint(notify::value_of(alarm.annotations, "__onset_ms")))
        firing.onset_ms = static_cast<int64_t>(std::min(*onset_ms, static_cast<uint64_t>(fired_ms)));
    if (const auto pending = pending_.extract(alarm.id)) {
        const Firing& before = *pending.mapped().firing;
        firing.onset_ms = std::min(firing.onset_ms, before.onset_ms);
        firing.about.entities = before.about.entities;
        if (!before.analyses.empty() && fired_ms - before.analyses.back().at_ms <= PENDING_ANALYSIS_AGE_MS_MAX)
            firing.analyses = before.analyses;
    }
    uncorrelated_[id] = std::make_shared<const model::Alarm>(alarm);
    correlator.put(std::move(firing));
}

void Tracker::end_firing(Firing firing, int64_t at_ms, bool is_deleted) {
    firing.resolved_ms = std::max(at_ms, firing.fired_ms);
    firing.is_deleted = is_deleted;
    Correlator& correlator = correlator_of(firing.tenant);
    correlator.put(std::move(firing));
}

void Tracker::observe(const model::AlarmEvent& event) {
    using Kind = model::AlarmEvent::Kind;
    const model::Alarm& alarm = event.alarm;
    const std::lock_guard lock(mutex_);
    if (event.kind == Kind::transition && alarm.state == model::AlarmState::alarm)
        return begin_firing(alarm, alarm.state_updated_ms);
    const FiringPtr latest = latest_of(alarm.tenant, alarm.id);
    if (!latest || !latest->is_firing()) return;
    if (event.kind == Kind::deleted) {
        end_firing(*latest, event.at_ms, true);
    } else if (event.kind == Kind::transition && alarm.state == model::AlarmState::ok) {
        end_firing(*latest, alarm.state_updated_ms, false);
    } else if (event.kind == Kind::changed && alarm.acknowledged && latest->acknowledged_ms == 0) {
        Firing firing = *latest;
        firing.acknowledged_ms = alarm.acknowledged->at_ms;
        firing.acknowledged_by = alarm.acknowledged->by;
        correlator_of(alarm.tenant).put(std::move(firing));
    }
}

// The alarm store decides what fires, because a release without incidents may have run since the rows were written.
void Tracker::restore(const std::vector<notify::StateRow>& rows) {
    std::multimap<int64_t, Firing> stored;
    for (const notify::StateRow& row : rows) {
        if (const Result<Firing> firing = decode_firing(row.json); firing.ok())
            stored.emplace(firing->fired_ms, *firing);
        else
            log_error("incident", "skipped an unreadable record",
                      {{"key", row.key}, {"error", firing.error().message}});
    }
    const std::vector<AlarmPtr> alarms = parts_.alarms();
    const std::lock_guard lock(mutex_);
    std::map<std::string, const Firing*> unconfirmed;  // by alarm ID
    for (const auto& [fired_ms, firing] : stored) {
        correlator_of(firing.tenant).put(firing);
        if (firing.is_firing()) unconfirmed[firing.alarm_id] = &firing;
    }
    unsaved_.clear();
    for (const AlarmPtr& alarm : alarms) {
        const auto known = unconfirmed.extract(alarm->id);
        if (known && !model::rings(*alarm)) end_firing(*known.mapped(), alarm->state_updated_ms, false);
        if (!model::rings(*alarm)) continue;
        begin_firing(*alarm, notify::started_ms(*alarm));
        if (known && (known.mapped()->analyses.empty() || known.mapped()->about.summary.empty()))
            uncorrelated_[known.mapped()->id] = alarm;
    }
    for (const auto& [alarm_id, firing] : unconfirmed)
        end_firing(*firing, parts_.clock.now_ms(), true);
}

std::vector<notify::StateRow> Tracker::take() {
    std::unique_lock lock(mutex_);
    const auto unsaved = std::exchange(unsaved_, {});
    lock.unlock();
    std::vector<notify::StateRow> out;
    out.reserve(unsaved.size());
    for (const auto& [id, firing] : unsaved)
        out.push_back({.key = std::string(KEY_PREFIX) + id, .json = firing ? encode_firing(*firing) : ""});
    return out;
}

void Tracker::put_back(const std::vector<notify::StateRow>& rows) {
    const std::lock_guard lock(mutex_);
    for (const notify::StateRow& row : rows) {
        const std::string id = row.key.substr(KEY_PREFIX.size());
        FiringPtr& current = unsaved_[id];
        for (auto tenant = tenants_.begin(); !current && tenant != tenants_.end(); ++tenant)
            current = tenant->second.find(id);
    }
}

std::vector<Neighbor> Tracker::neighbors_of(const std::string& tenant, const AlarmDescription& about) const {
    return about.entities.empty() ? std::vector<Neighbor>() : parts_.neighbors(tenant, about.entities.front());
}

void Tracker::describe_and_link(const std::string& id, const model::Alarm& alarm) {
    AlarmDescription about = parts_.describe(alarm);
    const std::vector<Neighbor> neighbors = neighbors_of(alarm.tenant, about);
    const std::lock_guard lock(mutex_);
    Correlator& correlator = correlator_of(alarm.tenant);
    const FiringPtr stored = correlator.find(id);
    if (!stored) return;
    Firing firing = *stored;
    firing.about = std::move(about);
    correlator.put(std::move(firing));
    merges_ += correlator.link(id, neighbors);
}

std::string Tracker::correlate(const model::Alarm& alarm) {
    std::unique_lock lock(mutex_);
    const FiringPtr latest = latest_of(alarm.tenant, alarm.id);
    lock.unlock();
    // Before the first scan of the entities, a job or an address is not recognized, and a wrong merge cannot be undone.
    if (latest && latest->about.summary.empty() && !model::identify_pairs(alarm.labels).entities().empty())
        describe_and_link(latest->id, alarm);
    return context_of(alarm).incident_id;
}

void Tracker::correlate_new() {
    std::unique_lock lock(mutex_);
    std::vector<std::pair<std::string, AlarmPtr>> alarms(uncorrelated_.begin(), uncorrelated_.end());
    lock.unlock();
    std::ranges::sort(alarms, {}, [](const auto& entry) { return entry.second->state_updated_ms; });
    std::set<std::string> refreshed;
    for (const auto& [id, alarm] : alarms) {
        if (refreshed.insert(alarm->tenant).second) parts_.refresh_graph(alarm->tenant);
        describe_and_link(id, *alarm);
    }
    lock.lock();
    for (const auto& [id, alarm] : alarms)
        version_ += uncorrelated_.erase(id);
}

Tracker::Context Tracker::context_of(const model::Alarm& alarm) const {
    const std::lock_guard lock(mutex_);
    const FiringPtr latest = latest_of(alarm.tenant, alarm.id);
    if (!latest || (model::rings(alarm) && !latest->is_firing())) return {};
    Context out{.incident_id = latest->incident_id, .is_own_cause = latest->is_own_cause()};
    if (latest->cause() == nullptr) return out;
    out.cause = latest->cause()->summary;
    const auto affected = affected_.find({alarm.tenant, latest->about.environment, latest->cause()->entity});
    if (affected != affected_.end())
        out.affected = other_names(affected->second, latest->subject().value_or(model::EntityRef{}));
    return out;
}

void Tracker::set_pending(const std::vector<PendingAlarm>& alarms) {
    const int64_t now_ms = parts_.clock.monotonic_ms();
    std::set<std::string> refreshed;
    for (const auto& [alarm, onset_ms, covered_by] : alarms) {
        std::unique_lock lock(mutex_);
        if (const auto known = pending_.find(alarm->id); known != pending_.end()) {
            known->second.seen_ms = now_ms;
            if (known->second.firing->onset_ms == onset_ms) continue;
        }
        if (pending_.size() >= FIRINGS_MAX) continue;  // it is analyzed when it fires
        lock.unlock();
        if (refreshed.insert(alarm->tenant).second) parts_.refresh_graph(alarm->tenant);
        Firing firing = firing_of(*alarm);
        firing.onset_ms = onset_ms;
        firing.about = parts_.describe(*alarm);
        lock.lock();
        if (const FiringPtr latest = latest_of(alarm->tenant, alarm->id); latest && latest->is_firing()) continue;
        pending_[alarm->id] = {std::make_shared<const Firing>(std::move(firing)), now_ms};
        ++version_;
    }
    const std::lock_guard lock(mutex_);
    std::erase_if(pending_, [&](const auto& entry) { return now_ms - entry.second.seen_ms > PENDING_GRACE_MS; });
    for (const PendingAlarm& effect : alarms)
        record_covered(effect);
    affected_.clear();
    for (const auto& [alarm_id, pending] : pending_)
        note_affected(*pending.firing);
}

void Tracker::record_covered(const PendingAlarm& effect) {
    const FiringPtr cause = latest_of(effect.alarm->tenant, effect.covered_by);
    const auto pending = pending_.find(effect.alarm->id);
    if (!cause || pending == pending_.end() ||
        std::ranges::count(cause->covered, effect.alarm->id, &CoveredAlarm::alarm_id) > 0)
        return;
    Firing firing = *cause;
    firing.covered.push_back({effect.alarm->id, pending->second.firing->title(), effect.onset_ms});
    correlator_of(cause->tenant).put(std::move(firing));
}

// An alarm is covered only after its cause has fired, which is too late for the first notification.
void Tracker::note_affected(const Firing& pending) {
    if (pending.cause() != nullptr && pending.subject() && !pending.is_own_cause())
        affected_[{pending.tenant, pending.about.environment, pending.cause()->entity}].insert(*pending.subject());
}

std::vector<FiringPtr> Tracker::analyzable() const {
    std::vector<FiringPtr> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [tenant, correlator] : tenants_)
        for (const auto& [id, firing] : correlator.firings())
            if (!uncorrelated_.contains(id)) out.push_back(firing);
    for (const auto& [alarm_id, pending] : pending_)
        out.push_back(pending.firing);
    return out;
}

void Tracker::add_analysis(const Firing& analyzed, Analysis analysis) {
    // The graph may have gained edges since the alarm fired.
    const std::vector<Neighbor> neighbors = neighbors_of(analyzed.tenant, analyzed.about);
    const std::lock_guard lock(mutex_);
    const bool was_pending = analyzed.id.empty();
    if (const auto pending = pending_.find(analyzed.alarm_id); was_pending && pending != pending_.end()) {
        Firing firing = *pending->second.firing;
        firing.analyses = {std::move(analysis)};
        note_affected(firing);
        pending->second.firing = std::make_shared<const Firing>(std::move(firing));
        return;
    }
    Correlator& correlator = correlator_of(analyzed.tenant);
    const FiringPtr stored = was_pending ? correlator.latest_of(analyzed.alarm_id) : correlator.find(analyzed.id);
    if (!stored || (was_pending && !stored->is_firing())) return;
    Firing firing = *stored;
    firing.analyses.push_back(std::move(analysis));
    correlator.put(std::move(firing));
    merges_ += correlator.link(stored->id, neighbors);
}

Tracker::Closing Tracker::closing() const {
    const std::vector<Incident> all = incidents("");
    std::map<std::string, size_t> firing_counts;
    for (const Incident& incident : all)
        firing_counts[incident.tenant()] += incident.firings().size();
    const auto is_waiting = [this](const FiringPtr& firing) {
        return parts_.config.analyze_alarms && firing->analyses.empty();
    };
    Closing out;
    for (const Incident& incident : all) {
        // It can be reopened until then.
        const int64_t due_ms = incident.resolved_ms() + parts_.config.incident_window_ms;
        const bool needs_room = firing_counts[incident.tenant()] > FIRINGS_MAX / 2;
        const bool is_urgent = needs_room || incident.environment() == model::DEMO_ENVIRONMENT;
        if (incident.is_open())
            ++out.open_count;
        else if (!is_urgent && due_ms > parts_.clock.now_ms())
            out.next_ms = std::min(out.next_ms, due_ms);
        else if (is_urgent || std::ranges::none_of(incident.firings(), is_waiting))
            out.due.push_back(incident);
    }
    return out;
}

void Tracker::close(const Incident& incident) {
    const std::lock_guard lock(mutex_);
    Correlator& correlator = correlator_of(incident.tenant());
    const auto current = correlator.incident_of(incident.firings().front()->id);
    if (!current || current->firings() != incident.firings()) return;
    correlator.remove(incident);
    incidents_archived_total.add();
    for (const FiringPtr& firing : incident.firings())
        unsaved_[firing->id] = nullptr;
    if (correlator.firings().empty()) tenants_.erase(incident.tenant());
}

std::vector<Incident> Tracker::incidents(const std::string& tenant) const {
    std::vector<FiringPtr> firings;
    std::unique_lock lock(mutex_);
    for (const auto& [name, correlator] : tenants_)
        if (tenant.empty() || name == tenant)
            for (const auto& [id, firing] : correlator.firings())
                firings.push_back(firing);
    lock.unlock();
    std::map<std::string_view, std::vector<FiringPtr>> by_incident;
    for (const FiringPtr& firing : firings)
        by_incident[firing->incident_id].push_back(firing);
    std::vector<Incident> out;
    out.reserve(by_incident.size());
    for (auto& [id, members] : by_incident)
        out.emplace_back(std::move(members));
    return out;
}

std::optional<Incident> Tracker::find(const std::string& tenant, const std::string& id) const {
    const std::lock_guard lock(mutex_);
    const auto found = tenants_.find(tenant);
    return found == tenants_.end() ? std::nullopt : found->second.incident_of(id);
}

std::vector<FiringPtr> Tracker::firings_of(const std::string& tenant, const std::string& alarm_id) const {
    std::vector<FiringPtr> out;
    const std::lock_guard lock(mutex_);
    if (const auto found = tenants_.find(tenant); found != tenants_.end())
        for (const auto& [id, firing] : found->second.firings())
            if (firing->alarm_id == alarm_id) out.push_back(firing);
    if (const auto found = pending_.find(alarm_id); found != pending_.end() && found->second.firing->tenant == tenant)
        out.push_back(found->second.firing);
    return out;
}

std::vector<std::string> Tracker::full_tenants() const {
    std::vector<std::string> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [tenant, correlator] : tenants_)
        if (correlator.firings().size() >= FIRINGS_MAX) out.push_back(tenant);
    return out;
}

}  // namespace belfry::incident
