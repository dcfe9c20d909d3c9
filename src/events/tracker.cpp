#include "events/tracker.h"

#include "events/stats.h"
#include "model/internal_tenant.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace belfry::events {
namespace {

constexpr const char* SERVICE_VERSIONS_KIND = "service_versions";
constexpr std::string_view DEMO_ID_PREFIX = "demo-";
constexpr int64_t COUNT_STORE_MS = 10'000;
constexpr int64_t SERVICE_RETENTION_MS = 30 * RecentChanges::HISTORY_MS;
constexpr int64_t ROLLOUT_MS = 1'800'000;  // between a pipeline's event and the first span of its version
constexpr int64_t RESTART_WAVE_MS = 60'000;
constexpr int64_t TRACKER_WARNING_MS = 600'000;
constexpr size_t UNSTORED_EVENTS_MAX = 10'000;
constexpr size_t READS_PER_STEP = 32;

bool changes_version(const Event& event) {
    return event.kind <= EventKind::rollback && !event.version.empty();
}

}  // namespace

Tracker::Tracker(const EventParts& parts, const Collector* collector, int64_t new_from_ms)
    : parts_(parts), collector_(collector), new_from_ms_(new_from_ms), groups_(parts) {
    for (const auto documents = parts.changes.catalog().snapshot()->documents(SERVICE_VERSIONS_KIND);
         const auto& [id, document] : *documents) {
        const Result<JsonView> json = JsonView::parse(document->json);
        if (!json.ok()) continue;
        services_[id] = {document->tenant, ServiceHistory::from_json(*json)};
        ++services_by_tenant_[document->tenant];
    }
}

Status Tracker::load() {
    query::Context context(model::INTERNAL_TENANT, parts_.limits, parts_.clock);
    context.accept_ingestion_gap();
    const auto remember = [&](const Event& event) {
        parts_.recent.add(event);
        return true;
    };
    parts_.recent.remove_if(
        [](const Event& event) { return event.author.empty(); });  // an earlier term may not have stored them
    const Status scanned = scan_events(
        parts_.logs, context, {.range = {parts_.clock.now_ms() - RecentChanges::HISTORY_MS, INT64_MAX}}, remember);
    // Corrupt data has its own health check, and must not stop the detection.
    if (!scanned.ok() && may_pass(scanned.error().code)) return scanned;
    Result<CountCheckpoint> checkpoint = CountCheckpoint();
    if (groups_.usage().of_tenant > 0 || (collector_ != nullptr && collector_->has_unread(cursor_)))
        checkpoint = read_count_checkpoint(parts_.logs, context);
    if (!checkpoint.ok() && may_pass(checkpoint.error().code)) return checkpoint.error();
    counter_.emplace(parts_, groups_, checkpoint.ok() ? *checkpoint : CountCheckpoint());
    return {};
}

bool Tracker::has_work() const {
    if (!counter_ || counter_->has_work() || !unstored_.empty() || !unsaved_services_.empty() || groups_.has_unsaved())
        return true;
    if (groups_.has_new_deletions() || (collector_ != nullptr && collector_->has_unread(cursor_))) return true;
    const std::lock_guard lock(mutex_);
    return !submitted_.empty();
}

Status Tracker::step(bool is_final) {
    if (!counter_ && is_final && (collector_ == nullptr || !collector_->has_unread(cursor_))) return {};
    groups_.apply_deletions();
    if (!counter_) TRY(load());
    std::vector<Event> detected;
    std::vector<Activity> activity;
    for (size_t i = 0;
         i < READS_PER_STEP && collector_ != nullptr && collector_->has_unread(cursor_) && !counter_->is_full(); ++i) {
        for (const auto& observations : collector_->read(cursor_)) {
            counter_->add(*observations);
            activity.insert(activity.end(), observations->activity.begin(), observations->activity.end());
        }
        counter_->count(false, new_from_ms_, detected);
    }
    note_dropped(std::exchange(cursor_.dropped, 0));
    counter_->count(is_final, new_from_ms_, detected);
    observe(std::move(activity), detected);
    {
        const auto is_recent = [&](std::optional<int64_t> time_ms) {
            return time_ms && parts_.clock.monotonic_ms() - *time_ms < TRACKER_WARNING_MS;
        };
        const std::lock_guard lock(mutex_);
        for (Event& event : std::exchange(submitted_, {}))
            detected.push_back(std::move(event));
        health_ = {0, is_recent(counter_->ungrouped_ms()), is_recent(dropped_ms_)};
        for (const auto& [tenant, count] : services_by_tenant_)
            health_.services = std::max(health_.services, count);
    }
    for (Event& event : detected)
        accept(std::move(event));
    return store(is_final);
}

void Tracker::observe(std::vector<Activity> activity, std::vector<Event>& out) {
    std::stable_sort(activity.begin(), activity.end(),
                     [](const Activity& a, const Activity& b) { return a.first_ms < b.first_ms; });
    for (const Activity& period : activity) {
        const Origin& origin = *period.origin;
        std::string id = stable_id(origin.tenant, origin.service(), "");
        if (origin.service().environment == model::DEMO_ENVIRONMENT) id.insert(0, DEMO_ID_PREFIX);
        if (!services_.contains(id)) {
            if (services_by_tenant_[origin.tenant] >= parts_.config.services_max) continue;
            ++services_by_tenant_[origin.tenant];
            services_[id].tenant = origin.tenant;
        }
        if (services_[id].history.observe(period, out)) unsaved_services_.insert(id);
    }
}

std::optional<Event> Tracker::find_duplicate(const Event& event) const {
    EntityFilter filter = event.entities.empty() ? EntityFilter() : EntityFilter::of(event.entities.front());
    if (!event.author.empty() && filter.name_space == "") filter.name_space.reset();
    if (!event.author.empty() && filter.environment == "") filter.environment.reset();
    bool is_superseded = false;
    for (const Event& other : parts_.recent.find(event.tenant, filter, 0, INT64_MAX)) {
        if (other.id == event.id) return other;
        if (other.entities.empty()) continue;
        // A workload's rollout is also the deployment of its services.
        const model::EntityRef& subject = other.entities.front();
        if (subject.name != filter.name && subject.type != model::EntityType::workload) continue;
        const int64_t distance_ms = std::abs(other.time_ms - event.time_ms);
        // Spans and metrics report the same restart, and a deployment implies one.
        if (event.kind == EventKind::restart && event.author.empty() && distance_ms < RESTART_WAVE_MS &&
            (other.kind == EventKind::restart || changes_version(other)))
            return other;
        if (!changes_version(event) || !changes_version(other)) continue;
        if (other.version == event.version && distance_ms < ROLLOUT_MS && !is_superseded &&
            (event.author.empty() || other.author.empty()))
            return other;
        is_superseded |= other.time_ms <= event.time_ms;
    }
    return std::nullopt;
}

void Tracker::accept(Event event) {
    if (find_duplicate(event)) return;
    parts_.recent.add(event);
    if (unstored_.size() >= UNSTORED_EVENTS_MAX) return note_dropped(1);
    unstored_.push_back(std::move(event));
}

void Tracker::note_dropped(uint64_t count) {
    events_dropped_total.add(count);
    if (count > 0) dropped_ms_ = parts_.clock.monotonic_ms();
}

void Tracker::submit(Event event) {
    const std::lock_guard lock(mutex_);
    if (submitted_.size() >= UNSTORED_EVENTS_MAX) return events_dropped_total.add();
    submitted_.push_back(std::move(event));
}

// Readers take the last line with an ID, so this adds its details to a deployment that was already detected.
Result<Event> Tracker::record(Event event) const {
    if (const std::optional<Event> known = find_duplicate(event)) {
        event.id = known->id;
        event.time_ms = known->time_ms;
        event.entities = known->entities;
    }
    EventLogBatch batch;
    batch.add(event);
    TRY(parts_.write(batch));
    parts_.recent.add(event);
    return event;
}

Status Tracker::store(bool is_final) {
    if (!unstored_.empty()) {
        EventLogBatch batch;
        for (const Event& event : unstored_)
            batch.add(event);
        TRY(parts_.write(batch));
        unstored_.clear();
        expedite();
    }
    for (size_t i = 0; i < DOCUMENTS_PER_STEP && !unsaved_services_.empty(); ++i) {
        catalog::Document document{SERVICE_VERSIONS_KIND, *unsaved_services_.begin()};
        if (const auto found = services_.find(document.id); found != services_.end()) {
            document.tenant = found->second.tenant;
            document.json = found->second.history.to_json();
        }
        TRY(parts_.save_state(std::move(document)));
        unsaved_services_.erase(unsaved_services_.begin());
    }
    TRY(groups_.save());
    const int64_t now_ms = parts_.clock.monotonic_ms();
    if (!is_final &&
        (groups_.has_unsaved() || !counter_->has_counts() || (now_ms < next_store_ms_ && !counter_->is_full())))
        return {};
    TRY(counter_->store(is_final));
    next_store_ms_ = now_ms + COUNT_STORE_MS;
    return {};
}

void Tracker::remove_services(const std::function<bool(const std::string&, const Service&)>& is_removed) {
    std::erase_if(services_, [&](const auto& entry) {
        if (!is_removed(entry.first, entry.second)) return false;
        --services_by_tenant_[entry.second.tenant];
        unsaved_services_.insert(entry.first);
        return true;
    });
}

void Tracker::expire() {
    const int64_t now_ms = parts_.clock.settled_ms();
    parts_.recent.expire(now_ms);
    groups_.expire();
    remove_services([&](const std::string&, const Service& service) {
        return service.history.last_seen_ms() < now_ms - SERVICE_RETENTION_MS;
    });
    for (auto& [id, service] : services_)
        service.history.expire_processes(now_ms);
}

bool Tracker::has_demo() const {
    return std::ranges::any_of(services_,
                               [](const auto& service) { return service.first.starts_with(DEMO_ID_PREFIX); });
}

void Tracker::remove_demo() {
    remove_services([](const std::string& id, const Service&) { return id.starts_with(DEMO_ID_PREFIX); });
    groups_.remove_if([](const ErrorGroup& group) { return group.service.environment == model::DEMO_ENVIRONMENT; });
    parts_.recent.remove_if([](const Event& event) {
        return !event.entities.empty() && event.entities.front().environment == model::DEMO_ENVIRONMENT;
    });
}

Tracker::Health Tracker::health() const {
    const ErrorGroups::Usage usage = groups_.usage();
    const std::lock_guard lock(mutex_);
    return {health_.services, health_.has_ungrouped, health_.has_dropped, usage};
}

}  // namespace belfry::events
