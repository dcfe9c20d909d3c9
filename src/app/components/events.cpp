#include "app/components/events.h"

#include "app/components/cluster.h"
#include "app/demo/demo.h"
#include "app/task.h"
#include "base/log.h"
#include "base/time_units.h"
#include "entity/index.h"
#include "events/backfill.h"
#include "events/definition_changes.h"
#include "events/routes.h"
#include "events/stats.h"
#include "model/internal_tenant.h"

#include <fmt/ranges.h>
#include <algorithm>
#include <utility>

namespace belfry::app {
namespace {

constexpr int64_t EVENTS_MINUTE_MS = 60'000;
constexpr int64_t EVENTS_HOUR_MS = 60 * EVENTS_MINUTE_MS;
constexpr int64_t OBSERVATION_CALL_MS = 2'000;
constexpr int64_t EXCEPTION_GAUGE_MS = 15'000;
/// The kind and ID of the document that says that the backfill is done.
constexpr const char* EVENT_BACKFILL = "event_backfill";

/// Adds the services and workloads that are related to the entities other than hosts.
void add_hosted_entities(const entity::Graph& graph, std::vector<model::EntityRef>& out) {
    using model::EntityType;
    for (size_t i = 0, places = out.size(); i < places; ++i) {
        const entity::Entity* place = out[i].type == EntityType::host ? nullptr : graph.find(out[i]);
        if (place == nullptr) continue;
        for (const auto& [relation, other] : place->relations)
            if ((other->ref.type == EntityType::service || other->ref.type == EntityType::workload) &&
                std::find(out.begin(), out.end(), other->ref) == out.end())
                out.push_back(other->ref);
    }
}

/// What happens to a container also concerns the services that it runs.
std::vector<model::EntityRef> affected_entities(entity::Index& index,
                                                const std::string& tenant,
                                                const model::EntityIdentity& identity) {
    using model::EntityType;
    const auto snapshot = index.current(tenant);
    std::vector<model::EntityRef> out = snapshot->graph.resolve(identity);
    if (out.empty() || out.front().type != EntityType::container) return out;
    add_hosted_entities(snapshot->graph, out);
    return out;
}

/// After an upgrade, the exceptions that have always occurred would all be new.
int64_t end_of_learning_ms(const catalog::Snapshot& definitions, int64_t now_ms) {
    for (const auto& [kind, documents] : definitions.documents_by_kind)
        for (const auto& [id, document] : *documents)
            if (document->created_ms > 0 && document->created_ms < now_ms - EVENTS_HOUR_MS)
                return now_ms + EVENTS_HOUR_MS;
    return 0;
}

}  // namespace

bool EventCollectorComponent::relays() const {
    return shared_.event_collector && shared_.cluster != nullptr && shared_.config.shards.is_enabled();
}

void EventCollectorComponent::start() {
    if (!relays()) return;
    const auto receive = [this](cluster::NodeId, const std::string& bytes) -> Result<std::string> {
        std::vector<events::Observations> received = TRY(events::decode_observations(bytes));
        for (events::Observations& observations : received)
            shared_.event_collector->append(std::move(observations));
        return std::string();
    };
    node_context(shared_).links().rpc_server().set_handler(cluster::Call::observations, receive);
}

void EventCollectorComponent::every_second() {
    if (shared_.event_collector) shared_.event_collector->tick();
    if (!relays() || shared_.leadership.leads_now() || is_task_running(sending_)) return;
    if (const uint32_t term = node_context(shared_).wal().leadership().term; std::exchange(term_, term) != term)
        sent_ = {};
    if (shared_.event_collector->has_unread(sent_))
        sending_ = std::async(std::launch::async, [this] { send_to_leader(); });
}

void EventCollectorComponent::send_to_leader() {
    cluster::Links& links = node_context(shared_).links();
    const cluster::NodeId leader = node_context(shared_).wal().leadership().leader;
    const int64_t deadline_ms = shared_.clock.monotonic_ms() + OBSERVATION_CALL_MS;
    while (leader != 0 && leader != links.self() && shared_.event_collector->has_unread(sent_) &&
           shared_.clock.monotonic_ms() < deadline_ms) {
        events::Collector::Cursor next = sent_;
        const std::string bytes = events::encode_observations(shared_.event_collector->read(next));
        if (!links.call(leader, cluster::Call::observations, bytes, OBSERVATION_CALL_MS).ok()) return;
        events::events_dropped_total.add(std::exchange(next.dropped, 0));
        sent_ = next;
    }
}

void EventCollectorComponent::stop() {
    if (!relays()) return;
    node_context(shared_).links().rpc_server().set_handler(cluster::Call::observations, nullptr);
    if (sending_.valid()) sending_.wait();
    if (term_ != node_context(shared_).wal().leadership().term) sent_ = {};
    send_to_leader();
}

EventComponent::EventComponent(Shared& shared, Uses uses)
    : shared_(shared),
      uses_(uses),
      parts_{shared.clock,
             shared.config.events,
             uses.catalog.changes(),
             *shared.recent_changes,
             uses.queries.lines(),
             uses.queries.own_limits(),
             [this](const events::EventLogBatch& batch) { return write(batch); }},
      gauges_(uses.data.metrics().sink("events")),
      metric_changes_(uses.queries.source(), [this](const std::string& tenant, const model::EntityIdentity& identity) {
          return affected_entities(uses_.entities.index(), tenant, identity);
      }) {}

void EventComponent::add_routes(http::Router& router) {
    const auto tracker = [this]() -> Result<events::Tracker*> {
        if (!is_started_) return make_error(Code::unavailable, "the server is starting; retry");
        return &*tracker_;
    };
    events::add_event_routes(router, {parts_, tracker, shared_.config.query, shared_.config.logs.retention_ms,
                                      [this](std::string_view text) { return uses_.data.logs().writer().redact(text); },
                                      shared_.config.logs.live_retention});
}

void EventComponent::start() {
    started_ms_ = shared_.clock.now_ms();
    checked_until_ms_ = started_ms_ - 10 * EVENTS_MINUTE_MS;
    next_check_ms_ = shared_.clock.monotonic_ms() + parts_.config.metric_interval_ms;
    definitions_ = uses_.catalog.catalog().snapshot();
    if (const catalog::Document* done = definitions_->document(EVENT_BACKFILL, EVENT_BACKFILL, model::DEFAULT_TENANT)) {
        if (const Result<JsonView> json = JsonView::parse(done->json); json.ok())
            new_from_ms_ = json->int_or("new_from_ms", 0);
        next_backfill_ms_ = INT64_MAX;
    } else {
        new_from_ms_ = end_of_learning_ms(*definitions_, started_ms_);
        // Shards take a while to open.
        if (shared_.config.shards.is_enabled()) next_backfill_ms_ = shared_.clock.monotonic_ms() + EVENTS_MINUTE_MS;
    }
    tracker_.emplace(parts_, shared_.event_collector.get(), new_from_ms_);
    is_started_ = true;
}

Status EventComponent::write(const events::EventLogBatch& batch) {
    if (!shared_.leadership.may_act()) return make_error(Code::unavailable, "this node is not the leader");
    const auto decoded = std::make_shared<codec::DecodedLogs>();
    decoded->lines = batch.lines();
    queue::Append record{.topic = static_cast<uint32_t>(queue::Topic::logs),
                         .payload = codec::encode_log_lines(*decoded->lines),
                         .decoded = decoded,
                         .expected_epoch = shared_.leadership.fence()};
    for (const std::string& text : decoded->lines->texts)
        record.decoded_bytes += text.size();
    if (shared_.config.shards.is_enabled()) {
        TRY(uses_.data.logs().writer().records().write(std::move(record)));
    } else {  // the log writer would forward a deposed leader's record to its successor
        const queue::Ticket ticket = TRY(uses_.data.wal().append(std::move(record)));
        TRY(ticket.wait());
    }
    return {};
}

void EventComponent::add_services(events::Event& event) const {
    add_hosted_entities(uses_.entities.index().current(event.tenant)->graph, event.entities);
}

void EventComponent::every_second() {
    if (!is_started_ || !shared_.leadership.may_act()) return;
    const int64_t now_ms = shared_.clock.monotonic_ms();
    const auto is_due = [now_ms](int64_t& deadline_ms, int64_t period_ms) {
        if (now_ms < deadline_ms) return false;
        deadline_ms = now_ms + period_ms;
        return true;
    };
    if (!is_task_running(tracking_)) {
        if (Demo::is_on(uses_.catalog.catalog())) demo_removal_ms_ = now_ms + 2 * events::ErrorCounter::HOLD_MS;
        const bool is_housekeeping = is_due(next_housekeeping_ms_, EVENTS_MINUTE_MS);
        if (is_housekeeping || tracker_->has_work() || !alerting_.by_tenant.empty() || now_ms >= demo_removal_ms_)
            tracking_ = std::async(std::launch::async, [this, is_housekeeping] { track(is_housekeeping); });
    }
    if (!shared_.event_collector) return;
    if (const auto before = std::exchange(definitions_, uses_.catalog.catalog().snapshot()); before != definitions_)
        for (events::Event& event : events::definition_changes(*before, *definitions_))
            tracker_->submit(std::move(event));
    const auto launch = [this](Status (EventComponent::*task)(), const char* failure) {
        return std::async(std::launch::async, [this, task, failure] {
            if (const Status done = (this->*task)(); !done.ok() && !*stopping_ && !may_pass(done.error().code))
                log_warn("events", failure, {{"error", done.error().message}});
        });
    };
    if (!is_task_running(checking_) && is_due(next_check_ms_, parts_.config.metric_interval_ms))
        checking_ = launch(&EventComponent::check_metrics, "cannot check metrics for restarts");
    if (!is_task_running(backfilling_) && is_due(next_backfill_ms_, EVENTS_MINUTE_MS))
        backfilling_ = launch(&EventComponent::backfill, "cannot find the deployments in stored spans");
}

void EventComponent::track(bool is_housekeeping) {
    if (is_housekeeping) {
        tracker_->expire();
        expire_examples();
    }
    std::string error;
    for (const Status& done : {tracker_->step(), write_gauges(), remove_demo(), erase_cleared_titles()})
        if (!done.ok()) error = done.error().message;
    if (is_housekeeping && demo_removal_ms_ == INT64_MAX && tracker_->has_demo())  // a restart interrupted its removal
        demo_removal_ms_ = shared_.clock.monotonic_ms() + 2 * events::ErrorCounter::HOLD_MS;
    const std::lock_guard lock(mutex_);
    if (std::exchange(store_error_, error).empty()) failing_since_ms_ = shared_.clock.monotonic_ms();
}

// An example does not know its stream or root service, so every rule of its tenant applies.
void EventComponent::expire_examples() {
    const config::Config& config = shared_.config;
    const int64_t now_ms = shared_.clock.settled_ms();
    tracker_->groups().clear_examples([&](const events::ErrorGroup& group) {
        const auto has_expired = [&](const auto& rule) {
            return (rule.tenant.empty() || rule.tenant == group.tenant) && now_ms - group.last_seen_ms > rule.keep_ms;
        };
        return now_ms - group.last_seen_ms > expiry_age_ms(config.log_store) ||
               std::ranges::any_of(config.log_store.retention_rules, has_expired) ||
               std::ranges::any_of(config.trace_store.retention_rules, has_expired);
    });
}

Status EventComponent::erase_cleared_titles() {
    constexpr size_t GROUPS_PER_DELETION = 200;  // bounds the regular expression
    cleared_titles_.merge(tracker_->groups().take_cleared_titles());
    while (!cleared_titles_.empty()) {
        const std::string tenant = cleared_titles_.begin()->first;
        std::set<std::string> groups;
        auto end = cleared_titles_.begin();
        for (; end != cleared_titles_.end() && end->first == tenant && groups.size() < GROUPS_PER_DELETION; ++end)
            groups.insert(end->second);
        parts_.recent.remove_if([&](const events::Event& event) { return groups.contains(event.group); });
        const model::LogScan scan = TRY(events::internal_scan("event", {.tenant = tenant, .range = model::ALL_TIMES}));
        std::string regex = fmt::format(R"re("group":"(?:{})")re", fmt::join(groups, "|"));
        model::Pattern pattern = TRY(model::Pattern::make(regex));
        TRY(uses_.data.logs().erase(model::INTERNAL_TENANT, {scan.streams,
                                                             0,
                                                             shared_.clock.now_ns() + ns_of_ms(EVENTS_HOUR_MS),
                                                             {{false, std::move(regex), std::move(pattern)}}}));
        cleared_titles_.erase(cleared_titles_.begin(), end);
    }
    return {};
}

Status EventComponent::write_gauges() {
    fleet::Gauges current;
    for (const events::ErrorGroup& group : tracker_->groups().alerting()) {
        if (group.service.environment == model::DEMO_ENVIRONMENT) continue;
        current.set(group.tenant, "belfry_exception_new",
                    {{model::ENTITY_SERVICE_LABEL, group.service.name},
                     {model::ENTITY_NAMESPACE_LABEL, group.service.name_space},
                     {model::ENTITY_ENVIRONMENT_LABEL, group.service.environment},
                     {"type", events::exception_title(group.example)},
                     {"group", group.id}},
                    group.returned_ms == 0 ? 1 : 2);
    }
    if (current.by_tenant == alerting_.by_tenant && shared_.clock.monotonic_ms() < next_gauges_ms_) return {};
    TRY(gauges_.write(current, shared_.clock.now_ms()));
    alerting_ = std::move(current);
    next_gauges_ms_ = shared_.clock.monotonic_ms() + EXCEPTION_GAUGE_MS;
    return {};
}

// It waits until the demo's last exceptions have been counted.
Status EventComponent::remove_demo() {
    if (shared_.clock.monotonic_ms() < demo_removal_ms_ || Demo::is_on(uses_.catalog.catalog())) return {};
    tracker_->remove_demo();
    const model::Matcher is_demo = TRY(model::Matcher::make(model::Matcher::Op::equal, "demo", "true"));
    TRY(uses_.data.logs().erase(model::INTERNAL_TENANT, {{is_demo}, 0, shared_.clock.now_ns()}));
    demo_removal_ms_ = INT64_MAX;
    return {};
}

query::Context EventComponent::context_of(std::string_view tenant) const {
    query::BudgetLimits limits = parts_.limits;
    limits.samples_max = INT64_MAX;  // these scans keep nothing that they read
    limits.wall_ms_max = EVENTS_HOUR_MS;
    return {tenant, limits, shared_.clock, {.disconnected = stopping_}};
}

Result<std::vector<std::string>> EventComponent::tenants(model::TimeRange range) const {
    query::Context context = context_of(model::DEFAULT_TENANT);
    std::vector<std::string> out = TRY(uses_.queries.source().tenants(context, range));
    out.emplace_back(model::DEFAULT_TENANT);
    return out;
}

Status EventComponent::check_metrics() {
    const uint64_t offset = uses_.data.wal().end_offset(static_cast<uint32_t>(queue::Topic::metrics));
    if (offset == checked_offset_ && !shared_.config.shards.is_enabled()) return {};
    const int64_t now_ms = shared_.clock.now_ms();
    // The overlap is for samples that arrive late.
    const model::TimeRange range{std::clamp(checked_until_ms_, now_ms - EVENTS_HOUR_MS, now_ms) - 2 * EVENTS_MINUTE_MS,
                                 now_ms + 1};
    const std::vector<std::string> all = TRY(tenants(range));
    Status out;
    std::vector<events::Event> found;
    for (const std::string& tenant : all) {
        query::Context context = context_of(tenant);
        if (Status checked = metric_changes_.check(context, range, found); !checked.ok()) out = std::move(checked);
    }
    for (events::Event& event : found)
        tracker_->submit(std::move(event));
    metric_changes_.expire(range.from_ms - EVENTS_HOUR_MS);
    if (!out.ok()) return out;
    checked_until_ms_ = now_ms;
    checked_offset_ = offset;
    return {};
}

Status EventComponent::backfill() {
    if (is_backfilled_) {  // a minute ago, so the tracker has stored the events
        TRY(parts_.save_state({.kind = EVENT_BACKFILL,
                               .id = EVENT_BACKFILL,
                               .tenant = std::string(model::DEFAULT_TENANT),
                               .json = fmt::format(R"({{"new_from_ms":{}}})", new_from_ms_)}));
        next_backfill_ms_ = INT64_MAX;
        return {};
    }
    const int64_t history_ms = std::min({current_retention_ms(shared_.config.span),
                                         current_retention_ms(shared_.config.logs), EVENTS_HOUR_MS * 24 * 90});
    const model::TimeRange range{started_ms_ - history_ms, started_ms_};
    const std::vector<std::string> all = TRY(tenants(range));
    Status out;
    for (const std::string& tenant : all)
        if (Status done = backfill_tenant(tenant, range); !done.ok()) out = std::move(done);
    is_backfilled_ = out.ok() || !may_pass(out.error().code);
    next_backfill_ms_ = shared_.clock.monotonic_ms() + EVENTS_MINUTE_MS;
    return out;
}

Status EventComponent::backfill_tenant(const std::string& tenant, model::TimeRange range) {
    const query::TraceSource& spans = uses_.data.traces().source();
    constexpr int64_t day_ms = 24 * EVENTS_HOUR_MS;
    for (; range.from_ms < range.to_ms; range.from_ms += day_ms) {  // skips the days before the first span
        query::Context lookup = context_of(tenant);
        const auto services = TRY(spans.services(lookup, ns_of_ms(range.from_ms), ns_of_ms(range.from_ms + day_ms)));
        if (!services.empty()) break;
    }
    events::DeploymentBackfill deployments;
    for (int64_t from_ms = range.from_ms; from_ms < range.to_ms && !*stopping_; from_ms += EVENTS_HOUR_MS) {
        query::Context context = context_of(tenant);
        std::vector<events::Event> found =
            TRY(deployments.scan(spans, context, {from_ms, std::min(from_ms + EVENTS_HOUR_MS, range.to_ms)}));
        for (events::Event& event : found)
            tracker_->submit(std::move(event));
    }
    return {};
}

void EventComponent::add_status(api::StatusFacts& out) const {
    if (!is_started_) return;
    const events::Tracker::Health health = tracker_->health();
    const auto limit = [&](const char* key, uint64_t value, uint64_t used, const char* unit) {
        out.limits.push_back({key, static_cast<double>(value), static_cast<double>(used), unit});
    };
    limit("events.error_groups_max", parts_.config.error_groups_max, health.groups.of_tenant, "groups");
    limit("events.service_error_groups_max", parts_.config.service_error_groups_max, health.groups.of_service,
          "groups");
    limit("events.services_max", parts_.config.services_max, health.services, "services");
    const auto warn = [&](const char* subject, std::string sentence) {
        out.problems.push_back(
            {.sentence = std::move(sentence), .check = model::HealthCheck::collection, .subject = subject});
    };
    if (health.has_ungrouped)
        warn("error groups",
             "New exceptions are counted but not grouped, so they raise no alarm. Raise "
             "events.service_error_groups_max or events.error_groups_max.");
    if (health.has_dropped)
        warn("event buffer",
             "Error tracking fell behind, so some exceptions or events are missing. Their spans and logs are stored.");
    if (health.services >= parts_.config.services_max)
        warn("deployments", "Deployments of further services are not detected. Raise events.services_max.");
    const std::lock_guard lock(mutex_);
    if (!store_error_.empty() && shared_.clock.monotonic_ms() - failing_since_ms_ > EVENTS_MINUTE_MS)
        warn("events", "Events and error groups cannot be stored: " + store_error_);
}

void EventComponent::stop() {
    *stopping_ = true;
    for (const std::future<void>* task : {&tracking_, &checking_, &backfilling_})
        if (task->valid()) task->wait();
    if (!is_started_ || !shared_.event_collector || !shared_.leadership.may_act()) return;
    uses_.data.traces().settle();
    uses_.data.logs().settle();
    shared_.event_collector->tick();
    if (const Status done = tracker_->step(true); !done.ok())
        log_warn("events", "cannot store the last events and exception counts", {{"error", done.error().message}});
}

}  // namespace belfry::app
