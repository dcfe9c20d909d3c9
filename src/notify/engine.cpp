#include "notify/engine.h"

#include "base/log.h"
#include "catalog/alarm_log.h"
#include "notify/demo_alarms.h"
#include "notify/failing_receivers.h"
#include "notify/likely_cause.h"
#include "notify/message.h"
#include "notify/net_line.h"
#include "notify/stats.h"

namespace belfry::notify {
namespace {

constexpr int64_t IDLE_WAIT_MS = 1'000;
constexpr size_t STORE_AT = 4'000;  // unsaved outcomes are stored before their time

std::string pair_of(std::string_view subject, std::string_view method_id) {
    return std::string(subject) + '|' + std::string(method_id);
}

bool is_unresolved(const model::Alarm& alarm) {
    return model::rings(alarm) &&
           (alarm.source == model::AlarmSource::threshold || alarm.source == model::AlarmSource::query);
}

}  // namespace

Engine::Engine(Parts parts, Networks networks, std::shared_ptr<Store> store)
    : parts_(std::move(parts)),
      networks_(std::move(networks)),
      store_(std::move(store)),
      view_(parts_.catalog, parts_.config),
      inhibition_(parts_.alarms),
      groups_(view_, inhibition_, parts_.find_alarm, parts_.refresh_texts, parts_.config),
      repeats_(view_, parts_.find_alarm, parts_.config),
      hushed_(view_, inhibition_, parts_.find_alarm, parts_.config),
      resends_(view_, parts_.find_alarm, parts_.config) {
    if (const std::string& own = parts_.config.external_url; !own.empty())
        parts_.external_url = own.substr(0, own.find_last_not_of('/') + 1);
    groups_.exclude([this](const model::Alarm& alarm) { return fallback_.has_sent(alarm); });
    if (!parts_.make_line)
        parts_.make_line = [this] { return std::make_unique<NetLine>(parts_.clock, networks_, canceled_.fd()); };
    outbox_ = std::make_unique<Outbox>(Outbox::Parts{
        .clock = parts_.clock,
        .config = parts_.config,
        .method = [this](std::string_view tenant, std::string_view id) { return view_.method(tenant, id); },
        .make_line = parts_.make_line,
        .external_url = parts_.external_url,
        .threads = parts_.threads,
        .wake = [this] { wake(); },
        .may_send = parts_.may_send,
        .lasting = lasting_});
}

Result<std::unique_ptr<Engine>> Engine::open(Parts parts) {
    Networks networks = TRY(Networks::make(parts.config.allow_networks, parts.config.deny_networks));
    std::shared_ptr<Store> store = parts.store;
    if (!store) store = TRY(Store::open(parts.path).context("open {}", parts.path));
    auto restored = TRY(store->load().context("read {}", parts.path));
    if (parts.alarms)  // demo alarms are neither routed again nor inhibit others
        parts.alarms = [all = parts.alarms, definitions = &parts.catalog](const auto& tenant) {
            auto alarms = all(tenant);
            std::erase_if(alarms, [&](const auto& alarm) { return is_demo_alarm(*definitions, *alarm); });
            return alarms;
        };
    std::unique_ptr<Engine> out(new Engine(std::move(parts), std::move(networks), std::move(store)));
    out->restore(std::move(restored));
    return out;
}

void Engine::restore(Store::Restored restored) {
    applied_to_ = stored_to_ = restored.position;
    next_id_ = restored.next_id;
    told_.insert(std::make_move_iterator(restored.told.begin()), std::make_move_iterator(restored.told.end()));
    const Moment now = Moment::of(parts_.clock);
    groups_.restore(restored.groups, now);
    repeats_.restore(restored.repeats, now);
    hushed_.restore(restored.hushed);
    const auto is_of_incident = [](const StateRow& row) { return row.key.starts_with(IncidentSource::KEY_PREFIX); };
    std::ranges::copy_if(restored.memory, std::back_inserter(incident_rows_), is_of_incident);
    std::erase_if(restored.memory, is_of_incident);
    lasting_.restore(restored.memory);
    waiting_ = std::move(restored.waiting);
}

Engine::~Engine() {
    stop();
}

void Engine::use_incidents(IncidentSource& incidents) {
    const std::lock_guard lock(mutex_);
    incidents_ = &incidents;
    groups_.use_incidents(incidents);
}

void Engine::start() {
    {
        const std::lock_guard lock(mutex_);
        if (started_ || stopping_) return;
        if (parts_.threads) {  // before the outbox's workers can call `wake`; both wait for the lock
            store_task_.emplace("notify-store", std::max(IDLE_WAIT_MS, parts_.config.store_ms),
                                [this] { run_store(); });
            clock_task_.emplace("notify-clock", IDLE_WAIT_MS, [this] { run_clock(); });
        }
        if (incidents_ != nullptr) incidents_->restore(std::exchange(incident_rows_, {}));
        outbox_->restore(std::exchange(waiting_, {}));
        definitions_ = parts_.catalog.snapshot()->documents(catalog::ALARM_DEFINITION);
        if (parts_.alarms)
            for (const auto& alarm : parts_.alarms(""))
                if (is_unresolved(*alarm))
                    unresolved_[alarm->id] = {alarm, view_.definition(alarm->tenant, alarm->definition_id)};
        for (const auto& [id, firing] : unresolved_)
            if (const auto& alarm = firing.alarm; Fallback::covers(*alarm))
                fallback_.note(std::make_shared<const model::AlarmEvent>(
                    model::AlarmEvent{.id = id, .at_ms = alarm->state_updated_ms, .alarm = *alarm}));
        restore_resends();
        started_ = true;
        room_.notify_all();
    }
    wake();
}

void Engine::stop() {
    {
        const std::lock_guard lock(mutex_);
        if (std::exchange(stopping_, true)) return;
        room_.notify_all();
    }
    canceled_.raise();
    if (clock_task_) clock_task_->stop();
    outbox_->stop();
    if (store_task_) store_task_->stop();
    if (!started_) return;
    if (Status done = flush(true); !done.ok())
        log_error("notify", "could not save pending notifications; they will be replayed from the write-ahead log",
                  {{"error", done.error().message}});
}

uint64_t Engine::stored_to() const {
    const std::lock_guard lock(mutex_);
    return stored_to_;
}

DeliveryPtr Engine::make_delivery(std::shared_ptr<const Notice> notice,
                                  const Method& method,
                                  const std::string& tenant) {
    auto d = std::make_shared<Delivery>();
    d->id = next_id_++;
    d->at_ms = parts_.clock.now_ms();
    d->tenant = tenant;
    d->method_id = method.method.id;
    d->method = method.method.name;
    d->type = method.method.type;
    d->pair = pair_of(notice->group ? notice->group->key : notice->events.front()->alarm.id, d->method_id);
    d->notice = std::move(notice);
    return d;
}

bool Engine::tell(const EventPtr& happened, const MethodPtr& method, uint64_t offset, Why why, int64_t repeat_number) {
    const EventPtr event = why == Why::transition ? happened : with_newest_texts(happened, parts_.refresh_texts);
    const model::Alarm& alarm = event->alarm;
    const int64_t now_ms = parts_.clock.now_ms();
    const bool repeat = why == Why::repeat;
    auto notice = std::make_shared<Notice>();
    notice->key = repeat ? fmt::format("{}-{}", event->id, repeat_number) : event->id;
    notice->events = {with_cause(event, incidents_)};
    notice->repeat = repeat;
    notice->at_ms = why == Why::transition ? event->at_ms : now_ms;
    DeliveryPtr d = make_delivery(std::move(notice), *method, alarm.tenant);
    d->offset = offset;
    const AlarmNames names(alarm);
    const auto silences = view_.silenced_by(alarm.tenant, names, now_ms);
    const std::string inhibitor =
        silences.empty() ? inhibition_.inhibited_by(view_.routing(alarm.tenant), alarm, names) : "";
    if (silences.empty() && inhibitor.empty()) {
        if (Resends::wants(*method)) resends_.add(event, *method, d->pair, parts_.clock.monotonic_ms());
        outbox_->add(std::move(d));
        return true;
    }
    if (why != Why::transition) return false;  // the log has one entry for a silenced alarm, with its transition
    d->status = silences.empty() ? DeliveryStatus::inhibited : DeliveryStatus::silenced;
    d->detail = silences.empty() ? "alarm " + inhibitor + " is firing" : "silence " + silences.front();
    outbox_->add_finished(std::move(d));
    return false;
}

EventPtr Engine::with_start(const model::AlarmEvent& event) {
    auto out = std::make_shared<model::AlarmEvent>(event);
    model::Alarm& alarm = out->alarm;
    model::Alarm before;  // as far as its start is concerned
    before.state = event.old_state;
    if (const auto known = ringing_.find(alarm.id); known != ringing_.end()) {
        before.state = model::AlarmState::alarm;
        before.started_ms = known->second;
    } else if (alarm.state != model::AlarmState::alarm && parts_.find_alarm) {
        // It began before this process did. The store may be ahead: a later start is not this one's.
        const auto stored = parts_.find_alarm(alarm.tenant, alarm.id);
        if (stored && stored->started_ms <= alarm.state_updated_ms) before.started_ms = stored->started_ms;
    }
    alarm.started_ms = model::started_after(before, alarm.state, alarm.state_updated_ms);
    if (model::rings(alarm))
        ringing_[alarm.id] = alarm.started_ms;
    else
        ringing_.erase(alarm.id);
    return out;
}

void Engine::resolve_removed(const model::AlarmEvent& deletion, uint64_t offset) {
    const auto firing = unresolved_.extract(deletion.alarm.id);
    // As in Monasca, no action runs when a user deletes an alarm or its definition.
    if (firing.empty() || !deletion.by.empty()) return;
    auto event = std::make_shared<model::AlarmEvent>(deletion);
    model::Alarm& alarm = event->alarm = *firing.mapped().alarm;
    const auto definition = view_.definition(alarm.tenant, alarm.definition_id);
    if (!definition || !definition->actions_enabled) return;
    event->kind = model::AlarmEvent::Kind::transition;
    event->old_state = std::exchange(alarm.state, model::AlarmState::ok);
    alarm.reason = "The alarm was removed because its definition changed or its series expired";
    alarm.value.reset();
    alarm.state_updated_ms = alarm.updated_ms = event->at_ms;
    for (const std::string& id : definition->ok_actions) {
        const MethodPtr method = view_.method(alarm.tenant, id);
        if (method && !told_.contains(Store::told_key(event->id, id))) tell(event, method, offset, Why::transition);
    }
}

void Engine::reroute_edited(const model::AlarmEvent& change, uint64_t offset) {
    const auto firing = unresolved_.find(change.alarm.id);
    if (firing == unresolved_.end() || firing->second.alarm->state != change.alarm.state) return;
    const auto event = std::make_shared<model::AlarmEvent>(change);
    model::Alarm& alarm = event->alarm;
    alarm.started_ms = firing->second.alarm->started_ms;
    if (alarm.metrics.empty()) alarm.metrics = firing->second.alarm->metrics;
    firing->second.alarm = {event, &alarm};
    const RoutingPtr routing = view_.routing(alarm.tenant);
    inhibition_.note(routing, alarm);
    if (routing->has_route) (void)groups_.add(event, offset, Moment::of(parts_.clock));
}

void Engine::follow_definitions() {
    const auto before = std::exchange(definitions_, parts_.catalog.snapshot()->documents(catalog::ALARM_DEFINITION));
    if (!before || before == definitions_) return;
    std::unordered_set<std::string> edited;
    definitions_->changes_since(*before, [&](const std::string& id, const auto* was, const auto* is) {
        if (was != nullptr && is != nullptr) edited.insert(id);
    });
    if (edited.empty()) return;
    for (auto& [id, firing] : unresolved_)
        if (edited.contains(firing.alarm->definition_id)) run_added_actions(firing);
}

void Engine::run_added_actions(Firing& firing) {
    const model::Alarm& alarm = *firing.alarm;
    const auto definition = view_.definition(alarm.tenant, alarm.definition_id);
    const auto before = std::exchange(firing.definition, definition);
    if (!before || !definition || !definition->actions_enabled || alarm.state != model::AlarmState::alarm) return;
    for (const std::string& id : definition->alarm_actions) {
        if (std::ranges::count(before->alarm_actions, id) > 0) continue;
        const MethodPtr method = view_.method(alarm.tenant, id);
        // In Monasca, only a transition runs an action.
        if (!method || (alarm.source == model::AlarmSource::threshold && method->method.format != "message")) continue;
        const auto event =
            std::make_shared<const model::AlarmEvent>(model::AlarmEvent{.id = catalog::random_uuid(),
                                                                        .at_ms = alarm.state_updated_ms,
                                                                        .alarm = alarm,
                                                                        .old_state = model::AlarmState::ok});
        if (method->method.period_s > 0 && !repeats_.contains(alarm.id, id))
            (void)repeats_.add(event, *method, parts_.clock.monotonic_ms());
        const auto stored = parts_.find_alarm ? parts_.find_alarm(alarm.tenant, alarm.id) : nullptr;
        if (stored && stored->acknowledged) continue;
        if (!tell(event, method, Delivery::NO_OFFSET, Why::quiet_over) && method->method.period_s == 0)
            hushed_.add(event, id, {.offset = std::max<uint64_t>(applied_to_, 1) - 1, .index = 0});
    }
}

void Engine::decide(const model::AlarmEvent& event, Hushed::Place place) {
    using Kind = model::AlarmEvent::Kind;
    if (incidents_ != nullptr) incidents_->observe(event);
    if (event.kind == Kind::deleted) {
        const model::Alarm& alarm = event.alarm;
        ringing_.erase(alarm.id);
        repeats_.clear(alarm.id);
        hushed_.clear(alarm.id, place);
        groups_.forget(alarm.id);
        fallback_.forget(alarm.id, event.at_ms);
        inhibition_.forget(alarm.tenant, alarm.id);
        resolve_removed(event, place.offset);
        return;
    }
    if (event.kind == Kind::changed && event.by.empty()) reroute_edited(event, place.offset);
    if (event.kind != Kind::transition) return;
    const EventPtr shared = with_start(event);
    const model::Alarm& alarm = shared->alarm;
    if (is_demo_alarm(parts_.catalog, alarm)) {
        const MethodPtr inbox = view_.method(alarm.tenant, DEMO_RECEIVER_ID);
        if (inbox && alarm.state == model::AlarmState::alarm &&
            !told_.contains(Store::told_key(event.id, inbox->method.id)))
            tell(shared, inbox, place.offset, Why::transition);
        return;
    }
    const Moment now = Moment::of(parts_.clock);
    const RoutingPtr routing = view_.routing(alarm.tenant);
    inhibition_.note(routing, alarm);
    repeats_.clear(alarm.id);
    hushed_.clear(alarm.id, place);
    if (Fallback::covers(alarm)) fallback_.note(shared);
    const auto definition = alarm.definition_id.empty() ? nullptr : view_.definition(alarm.tenant, alarm.definition_id);
    if (is_unresolved(alarm))
        unresolved_[alarm.id] = {std::shared_ptr<const model::Alarm>(shared, &alarm), definition};
    else
        unresolved_.erase(alarm.id);
    if (!alarm.actions_enabled || event.at_ms < now.wall_ms - parts_.config.ttl_ms) {
        if (alarm.actions_enabled) transitions_skipped.add();
        // A route that announced the alarm would otherwise repeat it forever.
        if (alarm.state == model::AlarmState::ok || !alarm.actions_enabled)
            (void)groups_.add(shared, place.offset, now);
        return;
    }
    const auto tell_or_hush = [&](const MethodPtr& method) {
        if (tell(shared, method, place.offset, Why::transition)) return;
        // a method with a period sends it then anyway
        if (alarm.state == model::AlarmState::alarm && method->method.period_s == 0)
            hushed_.add(shared, method->method.id, place);
    };
    if (definition) {
        for (const std::string& id : actions_of(*definition, alarm.state)) {
            const MethodPtr method = view_.method(alarm.tenant, id);
            if (!method) {
                actions_unknown.add();
                continue;
            }
            if (method->method.period_s > 0) (void)repeats_.add(shared, *method, now.steady_ms);
            if (!told_.empty() && told_.contains(Store::told_key(event.id, id))) continue;
            tell_or_hush(method);
        }
    }
    if (routing->has_route && !groups_.add(shared, place.offset, now)) {
        for (const Route* route : routing->find(AlarmNames(alarm)))  // no room for a group: alone
            for (const MethodPtr& method :
                 view_.receiver(alarm.tenant, route->receiver).value_or(std::vector<MethodPtr>()))
                tell_or_hush(method);
    }
}

void Engine::apply(uint64_t offset, uint64_t next_offset, const model::AlarmBatch& batch) {
    const size_t unsaved_max = static_cast<size_t>(parts_.config.queue_max) * 4 + STORE_AT;
    std::unique_lock lock(mutex_);
    room_.wait(lock, [&] { return started_ || stopping_; });
    uint64_t index = 0;
    for (const model::AlarmEvent& event : batch.events) {
        if (stopping_) return;  // the log has it, and what is decided of it is known by its id
        decide(event, {.offset = offset, .index = index++});
        if (parts_.threads && outbox_->unsaved() > unsaved_max) {
            store_task_->run_within(0);
            room_.wait_for(lock, std::chrono::milliseconds(parts_.config.store_ms),
                           [&] { return stopping_ || outbox_->unsaved() <= unsaved_max; });
        }
    }
    applied_to_ = next_offset;
    wake();
}

void Engine::restore_resends() {
    std::set<std::string> tenants;
    for (const auto documents = parts_.catalog.snapshot()->documents(catalog::NOTIFICATION_METHOD);
         const auto& [id, document] : *documents)
        if (const MethodPtr method = view_.method(document->tenant, id); method && Resends::wants(*method))
            tenants.insert(document->tenant);
    if (tenants.empty()) return;
    groups_.for_each_told(
        [&](const std::string& tenant, const std::string& receiver, std::string_view group, const EventPtr& event) {
            for (const MethodPtr& method : view_.receiver(tenant, receiver).value_or(std::vector<MethodPtr>()))
                if (Resends::wants(*method)) resends_.add(event, *method, pair_of(group, method->method.id), INT64_MIN);
        });
    if (!parts_.alarms) return;
    const Moment now = Moment::of(parts_.clock);
    for (const std::string& tenant : tenants)
        for (const auto& alarm : parts_.alarms(tenant)) {
            if (alarm->state != model::AlarmState::alarm || !alarm->actions_enabled) continue;
            const auto definition =
                alarm->definition_id.empty() ? nullptr : view_.definition(tenant, alarm->definition_id);
            if (!definition) continue;
            if (!view_.silenced_by(tenant, AlarmNames(*alarm), now.wall_ms).empty()) continue;
            model::AlarmEvent event;
            event.at_ms = alarm->state_updated_ms;
            event.alarm = *alarm;
            const auto shared = std::make_shared<const model::AlarmEvent>(std::move(event));
            for (const std::string& id : actions_of(*definition, alarm->state))
                if (const MethodPtr method = view_.method(tenant, id); method && Resends::wants(*method))
                    resends_.add(shared, *method, pair_of(alarm->id, id), INT64_MIN);
        }
}

void Engine::return_groups(const Moment& now) {
    for (const DeliveryPtr& d : outbox_->take_ended_groups())
        groups_.ended(d->tenant, d->method_id, *d->notice, d->status == DeliveryStatus::sent, now);
}

void Engine::tell_groups(const Moment& now) {
    return_groups(now);
    const auto is_waiting = [&](std::string_view group, const std::string& method_id) {
        return outbox_->is_waiting(pair_of(group, method_id));
    };
    std::vector<GroupNotice> due = groups_.due(now, is_waiting);
    std::ranges::move(fallback_.due(now.wall_ms), std::back_inserter(due));
    for (GroupNotice& group : due) {
        DeliveryPtr d = make_delivery(std::move(group.notice), *group.method, group.tenant);
        d->status = group.status;
        d->detail = std::move(group.detail);
        if (d->status != DeliveryStatus::pending) {
            outbox_->add_finished(std::move(d));
            continue;
        }
        if (Resends::wants(*group.method))
            for (const EventPtr& event : d->notice->events)
                resends_.add(event, *group.method, d->pair, now.steady_ms);
        outbox_->add(std::move(d));
    }
}

void Engine::tick() {
    const Moment now = Moment::of(parts_.clock);
    {
        const std::lock_guard lock(mutex_);
        follow_definitions();
        for (const Repeats::Due& due : repeats_.due(now)) {
            if (outbox_->is_waiting(pair_of(due.event->alarm.id, due.method->method.id))) continue;
            tell(due.event, due.method, Delivery::NO_OFFSET, Why::repeat, due.number);
        }
        for (const Hushed::Due& due : hushed_.due(now.wall_ms))
            tell(due.event, due.method, Delivery::NO_OFFSET, Why::quiet_over);
        tell_groups(now);
        for (Resends::Due& due : resends_.due(now)) {
            for (Outbox::Resend& resend : due.alarms)
                resend.event = with_cause(resend.event, incidents_);
            outbox_->resend(due.tenant, *due.method, due.alarms);
        }
    }
    while (true) {
        const std::vector<int64_t> ids = outbox_->due();
        if (ids.empty()) return;
        auto loaded = store_->waiting(ids);
        if (!loaded.ok())
            log_error("notify", "cannot read pending notifications from the store",
                      {{"error", loaded.error().message}});
        outbox_->give(ids, loaded.ok() ? *loaded : std::vector<DeliveryPtr>());
    }
}

void Engine::wake() {
    if (!clock_task_ || !store_task_) return;
    clock_task_->run_within(0);
    store_task_->run_within(parts_.config.store_ms);
}

void Engine::run_clock() {
    tick();
    const auto waiting = outbox_->next_due_ms();
    const std::lock_guard lock(mutex_);
    const Moment now = Moment::of(parts_.clock);
    constexpr int64_t HORIZON_MS = 2 * IDLE_WAIT_MS;  // a regular call comes before
    int64_t next_ms = std::min(now.steady_ms + HORIZON_MS, resends_.next_due_ms());
    for (const auto& due : {waiting, repeats_.next_due_ms(), groups_.next_due_ms()})
        next_ms = std::min(next_ms, due.value_or(INT64_MAX));
    // silences end at a time of day
    if (const auto due = hushed_.next_due_ms()) next_ms = std::min(next_ms, now.coming(*due, HORIZON_MS));
    // a lane that is full has what is due, too: no faster than this
    clock_task_->run_within(std::max(next_ms, now.steady_ms + 20) - now.steady_ms);
    if (outbox_->is_busy()) store_task_->run_within(parts_.config.store_ms);
}

void Engine::run_store() {
    const Status done = flush(false);
    if (!done.ok()) {
        store_failures.add();
        if (uint64_t held = 0; store_failure_log_.allow(&held))
            log_error("notify", "could not save delivery results; retrying", {{"error", done.error().message}});
    }
    const std::lock_guard lock(mutex_);
    room_.notify_all();
    if (!done.ok() || outbox_->is_busy() || stored_to_ < applied_to_) store_task_->run_within(parts_.config.store_ms);
}

Status Engine::write(const StoreBatch& batch) {
    return parts_.write ? parts_.write(batch) : store_->write(batch);
}

Status Engine::flush(bool all) {
    const std::lock_guard one(flush_mutex_);
    StoreBatch batch;
    {
        const std::lock_guard lock(mutex_);
        if (!started_) return {};
        batch.position = applied_to_;
        const Moment now = Moment::of(parts_.clock);
        return_groups(now);  // so that a failure and the group that sends it again are stored together
        outbox_->take(batch, all);
        groups_.take(batch, now, all);
        repeats_.take(batch, now);
        hushed_.take(batch);
        lasting_.take(batch);
        batch.next_id = next_id_;
    }
    // Without the lock, so that encoding a storm's rows delays no notification.
    const std::vector<StateRow> incident_rows = incidents_ != nullptr ? incidents_->take() : std::vector<StateRow>();
    batch.memory.insert(batch.memory.end(), incident_rows.begin(), incident_rows.end());
    if (batch.empty() && batch.position == stored_to()) return {};
    batch.position = std::max(batch.position, stored_to());
    Status done = write(batch);
    const std::lock_guard lock(mutex_);
    if (!done.ok()) {
        groups_.put_back(batch.groups);
        repeats_.put_back(batch.repeats);
        hushed_.put_back(batch.hushed);
        if (incidents_ != nullptr) incidents_->put_back(incident_rows);
        batch.memory.resize(batch.memory.size() - incident_rows.size());
        lasting_.put_back(batch.memory);
        outbox_->put_back(std::move(batch));
        return done;
    }
    outbox_->stored(batch);
    stored_to_ = batch.position;
    return {};
}

void Engine::step() {
    do
        tick();
    while (outbox_->run() > 0);
    (void)flush(false);
}

Engine::TestResult Engine::test(const catalog::NotificationMethod& method) {
    const int64_t start_ms = parts_.clock.monotonic_ms();
    NotifyConfig config = parts_.config;  // somebody waits for the answer
    config.timeout_ms = config.test_timeout_ms;
    catalog::NotificationMethod patient = method;
    std::erase_if(patient.options, [](const auto& option) { return option.first == "timeout"; });
    const auto usual = prepare_method(patient, config);
    if (!usual.ok()) return {.outcome = {.ok = false, .code = 0, .detail = usual.error().message}, .took_ms = 0};
    Method prepared = **usual;
    prepared.mail_server.test_timeout_ms = config.test_timeout_ms;
    model::AlarmEvent event;
    event.at_ms = parts_.clock.now_ms();
    event.old_state = model::AlarmState::undetermined;
    model::Alarm& alarm = event.alarm;
    alarm.id = catalog::random_uuid();
    alarm.tenant = method.tenant;
    alarm.name = "Test of " + method.name;
    alarm.description = "This is a test notification; no action is needed.";
    alarm.reason = "This is a test";
    alarm.state_updated_ms = alarm.created_ms = alarm.updated_ms = event.at_ms;
    alarm.labels = {{"test", "true"}};
    alarm.annotations = {{std::string(TEST_ANNOTATION), "true"}};
    // Where an alarm opens something, "over" alone shows nothing. An Alertmanager would not notify its receivers of an
    // alert that is over at once: it is left to end by itself.
    std::vector<model::AlarmState> states = {model::AlarmState::ok};
    if (method.type == "PAGERDUTY" || method.type == "JIRA") states.insert(states.begin(), model::AlarmState::alarm);
    if (method.type == "ALERTMANAGER") states = {model::AlarmState::alarm};
    const std::unique_ptr<Line> line = parts_.make_line();
    TestResult out;
    for (const model::AlarmState state : states) {
        event.id = catalog::random_uuid();
        event.old_state = std::exchange(alarm.state, state);
        const Notice notice{.key = event.id,
                            .events = {std::make_shared<const model::AlarmEvent>(event)},
                            .group = nullptr,
                            .repeat = false,
                            .at_ms = event.at_ms};
        out.outcome = notify::tell({.line = *line,
                                    .clock = parts_.clock,
                                    .method = prepared,
                                    .notice = notice,
                                    .config = config,
                                    .external_url = external_url(),
                                    .lasting = lasting_});
        if (!out.outcome.ok) break;
    }
    if (out.outcome.ok) FailingReceivers(lasting_).remove(method.tenant, method.id);
    out.took_ms = parts_.clock.monotonic_ms() - start_ms;
    return out;
}

void Engine::reroute(std::string_view tenant) {
    if (!parts_.alarms) return;
    const auto alarms = parts_.alarms(tenant);
    const std::lock_guard lock(mutex_);
    for (const auto& alarm : alarms) {
        if (!model::rings(*alarm) || !alarm->actions_enabled) continue;
        model::AlarmEvent event;
        event.id = "reroute-" + alarm->id;
        event.at_ms = alarm->state_updated_ms;
        event.alarm = *alarm;
        (void)groups_.add(std::make_shared<const model::AlarmEvent>(std::move(event)), Delivery::NO_OFFSET,
                          Moment::of(parts_.clock));
    }
    wake();
}

std::vector<GroupView> Engine::groups(std::string_view tenant) {
    const std::lock_guard lock(mutex_);
    return groups_.view(tenant);
}

Engine::Quiet Engine::quiet(const model::Alarm& alarm) {
    const AlarmNames names(alarm);
    Quiet out;
    out.silenced_by = view_.silenced_by(alarm.tenant, names, parts_.clock.now_ms());
    const RoutingPtr routing = view_.routing(alarm.tenant);
    const std::lock_guard lock(mutex_);
    out.inhibited_by = inhibition_.inhibited_by(routing, alarm, names);
    return out;
}

namespace {

/// Routes both alarms as if they fired now.
void assume_firing(model::Alarm& cause, model::Alarm& effect) {
    cause.state = effect.state = model::AlarmState::alarm;
    effect.annotations = cause.annotations;  // for the external labels, which may be outdated in an alarm that is OK
}

bool includes_receivers(const std::vector<MethodPtr>& notified, const std::vector<MethodPtr>& wanted) {
    return std::ranges::all_of(wanted, [&](const MethodPtr& one) { return std::ranges::count(notified, one) > 0; });
}

}  // namespace

bool Engine::notifies_receivers_of(model::Alarm cause, model::Alarm effect) {
    assume_firing(cause, effect);
    const Quiet held = quiet(cause);
    if (!cause.actions_enabled || !held.silenced_by.empty() || !held.inhibited_by.empty()) return false;
    const AlarmNames names(cause);
    for (const RoutingPtr routing = view_.routing(cause.tenant); const Route* route : routing->find(names))
        if (!routing->muted_by(*route, parts_.clock.now_ms()).empty()) return false;
    const std::vector<MethodPtr> wanted = view_.receivers_of(effect, AlarmNames(effect));
    return !wanted.empty() && includes_receivers(view_.receivers_of(cause, names), wanted);
}

bool Engine::has_receivers_of(model::Alarm cause, model::Alarm effect) {
    assume_firing(cause, effect);
    return includes_receivers(view_.receivers_of(cause, AlarmNames(cause)),
                              view_.receivers_of(effect, AlarmNames(effect)));
}

Status Engine::copy_to(const std::string& path) {
    TRY(flush(true));
    return store_->copy_to(path).context("copy the notifications to {}", path);
}

Status Engine::forget_deliveries(std::string_view method_id) {
    TRY(flush(true));
    const std::lock_guard one(flush_mutex_);
    StoreBatch batch;
    batch.forgotten = {std::string(method_id)};
    {
        const std::lock_guard lock(mutex_);
        batch.position = stored_to_;
        batch.next_id = next_id_;
    }
    return write(batch);
}

Status Engine::trim() {
    return store_->trim(parts_.clock.now_ms() - parts_.config.log_ms, parts_.config.log_rows_max);
}

}  // namespace belfry::notify
