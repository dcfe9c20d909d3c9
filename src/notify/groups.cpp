#include "notify/groups.h"

#include "base/json.h"
#include "base/log.h"
#include "codec/alarm_record.h"
#include "notify/likely_cause.h"
#include "notify/stats.h"
#include "templates/format.h"

namespace belfry::notify {
namespace {

// These append a message. The others update an incident or a ticket, which has to describe the whole group.
constexpr std::string_view TIMELINE_TYPES[] = {"SLACK", "TEAMS", "TELEGRAM", "DISCORD", "NTFY", "EMAIL"};
constexpr int64_t SETTLE_MS = 2'000;  // a group that grows is stored as often, at most

std::string key_of(std::string_view tenant, const Route& route, const model::Dimensions& labels) {
    std::string out = fmt::format("{}|{}:{{", tenant, route.id);
    for (const auto& [name, value] : labels) {
        out += fmt::format("{}{}=", out.ends_with('{') ? "" : ",", name);
        append_json_string(out, value);
    }
    return out + "}";
}

std::string alertmanager_key_of(const Route& route, const model::Dimensions& labels) {
    std::string out;
    for (const auto& [name, value] : labels)
        out += fmt::format("{}{}={}", out.empty() ? "" : ", ", name, templates::quote(value));
    return fmt::format("{}:{{{}}}", route.alertmanager_key, out);
}

model::Dimensions with_incident(model::Dimensions labels, std::string_view incident_id) {
    if (incident_id.empty()) return labels;
    std::erase_if(labels, [](const auto& label) { return label.first == INCIDENT_LABEL; });
    labels.emplace_back(INCIDENT_LABEL, incident_id);
    std::ranges::sort(labels);
    return labels;
}

/// In Alertmanager's order: by job, by instance, by the number of labels, then by their values. Of two alerts, the one that
/// lacks the job or instance is last, and the one that lacks another label is first.
void sort_alerts(std::vector<EventPtr>& events) {
    if (events.size() < 2) return;
    std::vector<std::pair<model::Dimensions, EventPtr>> sorted;
    sorted.reserve(events.size());
    for (const EventPtr& event : events)
        sorted.emplace_back(labels_of(event->alarm), event);
    const auto rank = [](const model::Dimensions& labels) {
        const std::string_view job = value_of(labels, "job"), instance = value_of(labels, "instance");
        return std::tuple(job.empty(), job, instance.empty(), instance, labels.size());
    };
    const auto label_before = [](const auto& a, const auto& b) {
        return std::tie(b.first, a.second) < std::tie(a.first, b.second);
    };
    std::ranges::sort(sorted, [&](const auto& a, const auto& b) {
        const auto left = rank(a.first), right = rank(b.first);
        return left != right ? left < right : std::ranges::lexicographical_compare(a.first, b.first, label_before);
    });
    for (size_t i = 0; i < events.size(); ++i)
        events[i] = std::move(sorted[i].second);
}

}  // namespace

void Groups::note_dirty(const std::string& key, uint64_t offset, int64_t now_ms, bool told) {
    const auto [at, fresh] = dirty_.emplace(key, Dirty{.offset = offset, .since_ms = now_ms, .told = told});
    if (fresh) return;
    at->second.offset = std::min(at->second.offset, offset);
    at->second.told |= told;
}

void Groups::schedule(const std::string& key, Group& group, int64_t next_ms) {
    due_.erase({group.next_ms, key});
    group.next_ms = next_ms;
    due_.emplace(next_ms, key);
}

void Groups::remove(const std::string& key) {
    const auto found = groups_.find(key);
    if (found == groups_.end()) return;
    due_.erase({found->second.next_ms, key});
    for (const auto& [id, event] : found->second.alarms)
        leave(id, key);
    groups_.erase(found);
}

void Groups::leave(const std::string& alarm_id, const std::string& key) {
    const auto of = groups_of_.find(alarm_id);
    if (of == groups_of_.end()) return;
    of->second.erase(key);
    if (of->second.empty()) groups_of_.erase(of);
}

std::string Groups::incident_for(const Route& route, const model::Alarm& alarm, const AlarmNames& names) const {
    if (incidents_ == nullptr || std::ranges::count(route.group_by, INCIDENT_LABEL) == 0) return "";
    if (!names.value(INCIDENT_LABEL).empty()) return "";
    // An alarm stays in its group, because receivers match a resolution by the group's key.
    if (const auto member = groups_of_.find(alarm.id); member != groups_of_.end())
        for (const std::string& key : member->second) {
            const Group& group = groups_.at(key);
            const std::string_view id = value_of(group.labels, INCIDENT_LABEL);
            if (group.route == route.id && !id.empty()) return std::string(id);
        }
    return incidents_->correlate(alarm);
}

void Groups::follow_merges(const Moment& now) {
    const uint64_t merges = incidents_->merge_count();
    if (std::exchange(followed_merges_, merges) == merges) return;
    std::vector<std::pair<std::string, EventPtr>> unannounced;
    for (const auto& [key, group] : groups_) {
        if (value_of(group.labels, INCIDENT_LABEL).empty()) continue;
        for (const auto& [id, event] : group.alarms)
            if (!group.told.contains(id) && is_incident_group(group.labels, event->alarm))
                unannounced.emplace_back(key, event);
    }
    for (const auto& [key, event] : unannounced) {
        Group& group = groups_.at(key);
        const model::Dimensions labels = with_incident(group.labels, incidents_->context_of(event->alarm).incident_id);
        const RoutingPtr routing = catalog_.routing(group.tenant);
        const Route* route = routing->by_id(group.route);
        if (route == nullptr || labels == group.labels) continue;
        const std::string merged_key = key_of(group.tenant, *route, labels);
        const auto [merged, is_new] =
            groups_.emplace(merged_key, Group{.tenant = group.tenant,
                                              .route = group.route,
                                              .receiver = group.receiver,
                                              .labels = labels,
                                              .alertmanager_key = alertmanager_key_of(*route, labels),
                                              .sequence = group.sequence});
        if (is_new || group.next_ms < merged->second.next_ms) schedule(merged_key, merged->second, group.next_ms);
        merged->second.alarms.insert(group.alarms.extract(event->alarm.id));
        groups_of_[event->alarm.id].insert(merged_key);
        leave(event->alarm.id, key);
        note_dirty(key, Delivery::NO_OFFSET, now.steady_ms, true);
        note_dirty(merged_key, Delivery::NO_OFFSET, now.steady_ms, true);
        if (group.alarms.empty()) remove(key);
    }
}

bool Groups::add(const EventPtr& event, uint64_t offset, const Moment& now) {
    const model::Alarm& alarm = event->alarm;
    const int64_t now_ms = now.steady_ms;
    const auto member = groups_of_.find(alarm.id);
    if (member != groups_of_.end())
        for (const std::string& key : member->second) {
            groups_.at(key).alarms[alarm.id] = event;
            note_dirty(key, offset, now_ms, false);
        }
    // Losing its data puts an alarm into no new group, but a change of the routes or of its definition can.
    const bool has_lost_data = alarm.state == model::AlarmState::undetermined && event->old_state != alarm.state;
    if (!model::rings(alarm) || has_lost_data || !alarm.actions_enabled) return true;
    const AlarmNames names(alarm);
    const RoutingPtr routing = catalog_.routing(alarm.tenant);
    for (const Route* route : routing->find(names)) {
        if (route->receiver.empty()) continue;
        model::Dimensions own = with_incident(group_labels(*route, names), incident_for(*route, alarm, names));
        const std::string key = key_of(alarm.tenant, *route, own);
        auto found = groups_.find(key);
        if (found == groups_.end()) {
            if (groups_.size() >= config_.groups_max) {
                groups_refused.add();
                return false;
            }
            found = groups_
                        .emplace(key, Group{.tenant = alarm.tenant,
                                            .route = route->id,
                                            .receiver = route->receiver,
                                            .labels = std::move(own)})
                        .first;
            found->second.alertmanager_key = alertmanager_key_of(*route, found->second.labels);
            // A replay of the write-ahead log must produce the same keys.
            found->second.sequence = offset == Delivery::NO_OFFSET ? now.wall_ms : event->at_ms;
            schedule(key, found->second, now_ms + route->group_wait_ms);
        }
        found->second.alarms[alarm.id] = event;
        groups_of_[alarm.id].insert(key);
        note_dirty(key, offset, now_ms, false);
    }
    return true;
}

void Groups::forget(const std::string& alarm_id) {
    const auto member = groups_of_.find(alarm_id);
    if (member == groups_of_.end()) return;
    for (const std::string& key : member->second) {
        Group& group = groups_.at(key);
        // What was sent as firing is sent as resolved.
        if (group.told.contains(alarm_id)) {
            auto over = std::make_shared<model::AlarmEvent>(*group.alarms.at(alarm_id));
            over->old_state = over->alarm.state;
            if (is_firing(over->alarm)) over->alarm.reason = "The alarm was deleted";
            over->alarm.state = model::AlarmState::ok;
            group.alarms[alarm_id] = std::move(over);
        } else {
            group.alarms.erase(alarm_id);
        }
        note_dirty(key, Delivery::NO_OFFSET, 0, true);
    }
    groups_of_.erase(member);
}

bool Groups::is_acknowledged(const model::Alarm& alarm) const {
    const auto now = find_alarm_ ? find_alarm_(alarm.tenant, alarm.id) : nullptr;
    return now && now->acknowledged.has_value();
}

bool Groups::has_moved(const model::Alarm& alarm, const Routing& routing, const std::string& key) const {
    const auto member = groups_of_.find(alarm.id);
    if (alarm.state != model::AlarmState::alarm || member == groups_of_.end() || member->second.size() < 2)
        return false;
    const AlarmNames names(alarm);
    return std::ranges::none_of(routing.find(names), [&](const Route* route) {
        const auto labels = with_incident(group_labels(*route, names), incident_for(*route, alarm, names));
        return key_of(alarm.tenant, *route, labels) == key;
    });
}

std::vector<GroupNotice> Groups::tell(
    const std::string& key, Group& group, const Moment& now, const IsWaiting& is_waiting, bool* muted) {
    const RoutingPtr routing = catalog_.routing(group.tenant);
    const Route* route = routing->by_id(group.route);
    if (!route || route->receiver.empty()) return {};
    group.receiver = route->receiver;
    const auto methods = catalog_.receiver(group.tenant, route->receiver);
    if (!methods) actions_unknown.add();
    if (!methods || methods->empty()) return {};
    const std::string_view own_key = std::string_view(key).substr(group.tenant.size() + 1);
    // One of several ways that fails does not hold back the others.
    group.waits = std::all_of(methods->begin(), methods->end(),
                              [&](const MethodPtr& method) { return is_waiting(own_key, method->method.id); });
    if (group.waits) return {};
    std::vector<EventPtr> firing, over;
    bool news = false;
    bool unattended = false;
    bool has_cause = false;
    const bool is_incident =
        !group.alarms.empty() && is_incident_group(group.labels, group.alarms.begin()->second->alarm);
    for (const auto& [id, event] : group.alarms) {
        if (!is_firing(event->alarm)) {
            // One that resolved before anybody was notified is dropped.
            if (group.told.contains(id)) over.push_back(with_cause(event, incidents_, is_incident));
            continue;
        }
        // Like silenced alarms, these are not repeated, but their resolution is sent.
        if (!event->alarm.actions_enabled || has_moved(event->alarm, *routing, key)) continue;
        if (is_sent_ && is_sent_(event->alarm) && !group.told.contains(id)) continue;
        const AlarmNames names(event->alarm);
        if (!catalog_.silenced_by(group.tenant, names, now.wall_ms).empty()) continue;
        if (!inhibition_.inhibited_by(routing, event->alarm, names).empty()) continue;
        firing.push_back(with_cause(with_newest_texts(event, refresh_), incidents_, is_incident));
        has_cause = has_cause || (is_incident && !unstated_cause(firing.back()->alarm).empty());
        const bool attended = is_acknowledged(event->alarm);
        unattended |= !attended;
        news |= !attended && !group.told.contains(id);
    }
    news |= unattended && has_cause && !group.has_sent_cause;
    const bool is_late = !group.last_told_ms || now.steady_ms - *group.last_told_ms >= route->repeat_interval_ms;
    const bool repeat = !news && unattended && is_late;
    const auto wants = [&](const MethodPtr& method) {
        return news || repeat || (!over.empty() && method->sends_resolved()) ||
               (unattended && group.failed.contains(method->method.id));
    };
    if ((firing.empty() && over.empty()) || std::none_of(methods->begin(), methods->end(), wants)) return {};
    const std::set<std::string> announced(group.told.begin(), group.told.end());
    GroupNotice shared{.tenant = group.tenant, .method = nullptr, .notice = nullptr};
    if (const std::string interval = routing->muted_by(*route, now.wall_ms); !interval.empty()) {
        *muted = true;
        if (std::exchange(group.hushed, true)) return {};
        shared.status = DeliveryStatus::muted;
        shared.detail = "time interval " + interval;
    } else {
        group.hushed = false;
        group.has_sent_cause |= has_cause;
        group.last_told_ms = now.steady_ms;
        // Those that are silenced now count as sent until they are resolved.
        std::erase_if(group.told, [&](const std::string& id) {
            const auto found = group.alarms.find(id);
            return found == group.alarms.end() || !is_firing(found->second->alarm);
        });
        for (const EventPtr& event : firing)
            group.told.insert(event->alarm.id);
    }
    if (firing.size() + over.size() > config_.group_alarms_max)
        group_alarms_left_out.add(firing.size() + over.size() - config_.group_alarms_max);
    const auto facts = std::make_shared<const GroupFacts>(GroupFacts{.key = std::string(own_key),
                                                                     .labels = group.labels,
                                                                     .route_labels = route->labels,
                                                                     .alertmanager_key = group.alertmanager_key});
    ++group.sequence;
    std::vector<GroupNotice> out;
    for (const MethodPtr& method : *methods) {
        if (!wants(method)) continue;
        auto notice = std::make_shared<Notice>();
        notice->events = firing;
        if (method->sends_resolved()) notice->events.insert(notice->events.end(), over.begin(), over.end());
        if (notice->events.empty()) continue;
        sort_alerts(notice->events);
        notice->key = fmt::format("{}-{}", fingerprint({{"group", key}}), group.sequence);
        notice->group = facts;
        notice->repeat = repeat || group.failed.erase(method->method.id) > 0;
        notice->at_ms = now.wall_ms;
        if (!notice->repeat && std::ranges::count(TIMELINE_TYPES, method->method.type) > 0)
            notice->announced = announced;
        out.push_back(shared);
        out.back().method = method;
        out.back().notice = std::move(notice);
    }
    return out;
}

std::vector<GroupNotice> Groups::due(const Moment& now, const IsWaiting& is_waiting) {
    std::vector<GroupNotice> out;
    const int64_t now_ms = now.steady_ms;
    if (incidents_ != nullptr && next_due_ms().value_or(INT64_MAX) <= now_ms) follow_merges(now);
    while (!due_.empty() && due_.begin()->first <= now_ms) {
        const std::string key = due_.begin()->second;
        Group& group = groups_.at(key);
        bool muted = false;
        for (GroupNotice& notice : tell(key, group, now, is_waiting, &muted))
            out.push_back(std::move(notice));
        const RoutingPtr routing = catalog_.routing(group.tenant);
        const Route* route = routing->by_id(group.route);
        if (group.waits && route) {
            schedule(key, group, now_ms + route->group_interval_ms);
            continue;
        }
        // Alarms that are resolved and sent (or were never sent) leave.
        std::erase_if(group.alarms, [&](const auto& entry) {
            const bool gone =
                !route || (!is_firing(entry.second->alarm) && !(muted && group.told.contains(entry.first)));
            if (!gone) return false;
            group.told.erase(entry.first);
            leave(entry.first, key);
            return true;
        });
        note_dirty(key, Delivery::NO_OFFSET, now_ms, true);
        if (group.alarms.empty())
            remove(key);
        else
            schedule(key, group, now_ms + route->group_interval_ms);
    }
    return out;
}

const Route* Groups::route_of(const Routing& routing, std::string_view group) {
    // the key is "route:{labels}", and either may hold anything
    for (size_t at = group.find(":{"); at != std::string_view::npos; at = group.find(":{", at + 1))
        if (const Route* route = routing.by_id(group.substr(0, at))) return route;
    return nullptr;
}

void Groups::ended(
    const std::string& tenant, const std::string& method_id, const Notice& notice, bool was_told, const Moment& now) {
    const std::string key = fmt::format("{}|{}", tenant, notice.group->key);
    auto found = groups_.find(key);
    if (was_told) {
        if (found != groups_.end() && std::exchange(found->second.waits, false))
            schedule(key, found->second, now.steady_ms);
        return;
    }
    const RoutingPtr routing = catalog_.routing(tenant);
    const Route* route = route_of(*routing, notice.group->key);
    if (!route) return;
    if (found == groups_.end()) {  // all was over
        if (is_firing(notice)) return;
        found = groups_
                    .emplace(key, Group{.tenant = tenant,
                                        .route = route->id,
                                        .receiver = route->receiver,
                                        .labels = notice.group->labels,
                                        .alertmanager_key = notice.group->alertmanager_key})
                    .first;
        found->second.sequence = now.wall_ms;
        schedule(key, found->second, now.steady_ms + route->group_interval_ms);
    }
    Group& group = found->second;
    group.waits = false;
    group.failed.insert(method_id);
    for (const EventPtr& event : notice.events) {
        const std::string& id = event->alarm.id;
        if (is_firing(event->alarm) || !group.alarms.emplace(id, event).second) continue;
        group.told.insert(id);
        groups_of_[id].insert(key);
    }
    note_dirty(key, Delivery::NO_OFFSET, now.steady_ms, true);
}

std::optional<int64_t> Groups::next_due_ms() const {
    if (due_.empty()) return std::nullopt;
    return due_.begin()->first;
}

void Groups::restore(const std::vector<StateRow>& rows, const Moment& now) {
    for (const StateRow& row : rows) {
        const auto json = JsonView::parse(row.json);
        auto batch = json.ok() ? codec::read_alarm_batch(json->get("alarms")) : Result<model::AlarmBatch>(json.error());
        if (!batch.ok()) {
            log_error("notify", "dropped a group that cannot be read from the store",
                      {{"group", row.key}, {"error", batch.error().message}});
            continue;
        }
        Group& group = groups_[row.key];
        group = {.tenant = json->string_or("tenant", ""),
                 .route = json->string_or("route", ""),
                 .receiver = json->string_or("receiver", ""),
                 .labels = codec::read_dimensions(json->get("labels")),
                 .alertmanager_key = json->string_or("alertmanager_key", ""),
                 .last_told_ms = std::nullopt,
                 .sequence = json->int_or("sequence", 0),
                 .has_sent_cause = json->bool_or("has_sent_cause", false)};
        if (const int64_t told_ms = json->int_or("last_told_ms", 0); told_ms > 0)
            group.last_told_ms = now.gone(told_ms);
        for (model::AlarmEvent& event : batch->events) {
            groups_of_[event.alarm.id].insert(row.key);
            const std::string id = event.alarm.id;
            group.alarms[id] = std::make_shared<const model::AlarmEvent>(std::move(event));
        }
        const JsonView told = json->get("told");
        for (size_t i = 0; i < told.size(); ++i)
            group.told.insert(told.at(i).as_string().value_or(""));
        const JsonView failed = json->get("failed");
        for (size_t i = 0; i < failed.size(); ++i)
            group.failed.insert(failed.at(i).as_string().value_or(""));
        const RoutingPtr routing = catalog_.routing(group.tenant);
        const Route* route = routing->by_id(group.route);
        const int64_t pause_ms_max = route ? std::max(route->group_wait_ms, route->group_interval_ms) : 0;
        schedule(row.key, group, now.coming(json->int_or("next_ms", 0), pause_ms_max));
    }
}

void Groups::take(StoreBatch& batch, const Moment& now, bool all) {
    for (auto it = dirty_.begin(); it != dirty_.end();) {
        const Dirty& dirty = it->second;
        if (!all && !dirty.told && now.steady_ms - dirty.since_ms < SETTLE_MS) {
            batch.position = std::min(batch.position, dirty.offset);
            ++it;
            continue;
        }
        StateRow row{.key = it->first, .json = {}};
        if (const auto found = groups_.find(it->first); found != groups_.end()) {
            const Group& group = found->second;
            model::AlarmBatch alarms{.origin = "notify", .covered = 0, .events = {}};
            for (const auto& [id, event] : group.alarms)
                alarms.events.push_back(*event);
            JsonWriter json;
            json.begin_object().field("tenant", group.tenant).field("route", group.route);
            json.field("receiver", group.receiver).key("labels");
            codec::write_dimensions(json, group.labels);
            json.field("alertmanager_key", group.alertmanager_key).field("next_ms", now.to_wall(group.next_ms));
            json.field("last_told_ms", group.last_told_ms ? now.to_wall(*group.last_told_ms) : 0);
            if (group.has_sent_cause) json.field("has_sent_cause", true);
            json.field("sequence", group.sequence).key("told").begin_array();
            for (const std::string& id : group.told)
                json.string(id);
            json.end_array().key("failed").begin_array();
            for (const std::string& id : group.failed)
                json.string(id);
            json.end_array().key("alarms").raw(codec::encode_alarm_batch(alarms)).end_object();
            row.json = json.take();
        }
        batch.groups.push_back(std::move(row));
        it = dirty_.erase(it);
    }
}

void Groups::put_back(const std::vector<StateRow>& rows) {
    for (const StateRow& row : rows)
        note_dirty(row.key, 0, 0, true);
}

void Groups::for_each_told(
    const std::function<void(
        const std::string& tenant, const std::string& receiver, std::string_view group, const EventPtr& event)>& look)
    const {
    for (const auto& [key, group] : groups_)
        for (const std::string& id : group.told)
            if (const auto found = group.alarms.find(id); found != group.alarms.end())
                look(group.tenant, group.receiver, std::string_view(key).substr(group.tenant.size() + 1),
                     found->second);
}

std::vector<GroupView> Groups::view(std::string_view tenant) const {
    std::vector<GroupView> out;
    for (const auto& [key, group] : groups_) {
        if (group.tenant != tenant) continue;
        GroupView view{.key = key, .receiver = group.receiver, .labels = group.labels, .alarms = {}};
        for (const auto& [id, event] : group.alarms)
            view.alarms.push_back(event);
        out.push_back(std::move(view));
    }
    return out;
}

}  // namespace belfry::notify
