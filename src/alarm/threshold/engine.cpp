#include "alarm/threshold/engine.h"

#include "alarm/threshold/shard_input.h"
#include "alarm/threshold/stats.h"
#include "base/json.h"

#include <algorithm>
#include <cmath>

namespace belfry::alarm {
namespace {

using model::AlarmState;

constexpr int64_t DAY_MS = 86'400'000;

int64_t seconds(int64_t ms) {
    return ms / 1'000 - (ms % 1'000 < 0 ? 1 : 0);
}

/// Whether a breach in a part of a period is one in the whole. A sum is assumed to have no negative terms.
bool breaches_when_partial(const SubPlan& plan) {
    const bool is_upper_limit = plan.sub.op == Comparison::gt || plan.sub.op == Comparison::gte;
    return plan.alarms_at_once || (plan.sub.function == Function::sum && is_upper_limit);
}

/// A new alarm's window starts at the current minute, but the sample that created the alarm may be from just before it.
/// Moves the window back one period if an older alarm would still accept that sample, and returns true then.
bool reopen_previous_period(Windows& windows, uint32_t place, int64_t time_ms, int64_t now_ms, int64_t delay_ms) {
    Window& w = windows.at(place);
    const SubPlan& plan = *w.plan;
    const int64_t begin_ms = (w.view_end_s - plan.sub.period_s) * 1'000;
    if (time_ms >= begin_ms || time_ms < begin_ms - plan.sub.period_s * 1'000) return false;
    if (plan.times != 1 || seconds(now_ms) > seconds(begin_ms + delay_ms)) return false;
    // The period is incomplete, which must not cause a false alarm, as it would with `count(a) < 5`.
    if (!breaches_when_partial(plan)) return false;
    if (windows.slot(w, plan.slots - 1).count != 0) return false;  // it becomes the first slot
    w.first = (w.first + plan.slots - 1) % plan.slots;
    w.view_end_s -= plan.sub.period_s;
    return true;
}

}  // namespace

ThresholdEngine::ThresholdEngine(Parts parts) : parts_(std::move(parts)) {}

ThresholdEngine::~ThresholdEngine() = default;

// ---- samples

void ThresholdEngine::apply(const model::MetricBatch& batch, int64_t logged_ms, const LabelsOf& labels_of) {
    advance(logged_ms);
    if (candidates_.empty() || batch.ids.empty()) return;
    // Ids that are new here: most come with their labels, the others were logged before the engine's position.
    std::unordered_map<model::HeadId, size_t> brought;
    for (size_t i = 0; i < batch.series.size(); ++i)
        brought[batch.series[i].id] = i;
    const auto times_ms =
        parts_.has_shards ? std::ranges::minmax(batch.times_ms) : std::ranges::minmax_result<int64_t>{};
    std::unordered_map<model::HeadId, std::string> deferred;  // labels of series to resolve again at their next sample
    const auto resolve_or_defer = [&](model::HeadId id, model::LabelsView labels) {
        // A merged batch is one interval, in which a counter's leading zero is backdated.
        const bool is_one_interval = parts_.has_shards && labels.get(model::SHARD_LABEL) == model::ALL_SHARDS;
        if (!resolve(id, labels, is_one_interval ? times_ms.max : times_ms.min)) deferred.emplace(id, labels.bytes());
    };
    std::vector<model::HeadId> unknown;
    for (const model::HeadId id : batch.ids) {
        HeadTable::Head& head = heads_.find(id);
        if (head.known) continue;
        if (const auto found = brought.find(id); found != brought.end())
            resolve_or_defer(id, batch.labels(batch.series[found->second]));
        else
            unknown.push_back(id);
    }
    if (!unknown.empty()) {
        std::sort(unknown.begin(), unknown.end());
        unknown.erase(std::unique(unknown.begin(), unknown.end()), unknown.end());
        labels_of(unknown, [&](size_t i, std::string_view labels) {
            if (!labels.empty()) resolve_or_defer(unknown[i], model::LabelsView(labels));
        });
    }
    size_t next_histogram = 0;
    uint64_t fed = 0;
    uint64_t lost = 0;
    for (size_t row = 0; row < batch.ids.size(); ++row) {
        if (next_histogram < batch.histogram_rows.size() && batch.histogram_rows[next_histogram] == row) {
            ++next_histogram;  // an expression compares numbers
            continue;
        }
        if (!deferred.empty())
            if (const auto found = deferred.find(batch.ids[row]);
                found != deferred.end() &&
                resolve(found->first, model::LabelsView(found->second), batch.times_ms[batch.time_index[row]]))
                deferred.erase(found);
        const HeadTable::Head& head = heads_.find(batch.ids[row]);
        if (head.count == 0) {
            lost += head.known ? 0 : 1;
            continue;
        }
        const double value = batch.values[row];
        if (std::isnan(value)) continue;  // also the mark of a series that ended
        const int64_t time_ms = batch.times_ms[batch.time_index[row]];
        ++fed;
        if (head.count == 1 && head.route < HeadTable::WAITING) {
            feed(head.route, time_ms, value);
            continue;
        }
        const auto targets = heads_.targets(head);
        // a waiting metric may complete an alarm and so change the list
        const std::vector<uint32_t> copy(targets.begin(), targets.end());
        for (const uint32_t target : copy) {
            if (target < HeadTable::WAITING)
                feed(target, time_ms, value);
            else
                feed_waiting(target & ~HeadTable::WAITING, time_ms, value);
        }
    }
    for (const auto& [id, labels] : deferred)
        heads_.find(id).known = false;
    threshold_samples.add(fed);
    if (lost > 0) threshold_unknown_series.add(lost);
    combine_marked();
}

std::vector<model::HeadId> ThresholdEngine::unknown_in(const model::MetricBatch& batch) {
    std::vector<model::HeadId> out;
    if (candidates_.empty()) return out;
    for (const model::HeadId id : batch.ids)
        if (!heads_.find(id).known) out.push_back(id);
    std::sort(out.begin(), out.end());
    out.erase(std::unique(out.begin(), out.end()), out.end());
    std::vector<model::HeadId> brought;
    for (const auto& series : batch.series)
        brought.push_back(series.id);
    std::sort(brought.begin(), brought.end());
    std::erase_if(out, [&](model::HeadId id) { return std::binary_search(brought.begin(), brought.end(), id); });
    return out;
}

void ThresholdEngine::feed(uint32_t window, int64_t time_ms, double value) {
    const Window& w = windows_.at(window);
    if (w.alarm == NONE) return;
    // A value from the future would hold `last` for ever; windows have their own end.
    if (w.plan->last && time_ms > now_ms_ + (w.plan->slots - 1) * w.plan->sub.period_s * 1'000) return;
    if (!w.decided && reopen_previous_period(windows_, window, time_ms, now_ms_, parts_.config.delay_ms))
        schedule(window);
    if (windows_.add(window, time_ms, value)) mark(w.alarm);
}

// ---- time

void ThresholdEngine::advance(int64_t now_ms) {
    if (now_ms > now_ms_) now_ms_ = now_ms;
    if (!inactive_.empty()) activate_due();
    const int64_t now_s = seconds(now_ms_);
    while (!wheel_.empty() && wheel_.begin()->first <= now_s) {
        const auto due = wheel_.extract(wheel_.begin());
        judge_due(due.key(), due.mapped());
        combine_marked();
    }
    if (heads_aged_ms_ == 0) heads_aged_ms_ = now_ms_;
    if (now_ms_ - heads_aged_ms_ >= DAY_MS) {
        heads_.age();
        heads_aged_ms_ = now_ms_;
    }
}

void ThresholdEngine::schedule(uint32_t window) {
    const Window& w = windows_.at(window);
    if (w.plan->last) return;
    // "now > end + delay" in whole seconds
    wheel_[due_s_of(w)].push_back(window);
}

void ThresholdEngine::judge_due(int64_t due_s, const std::vector<uint32_t>& due) {
    uint64_t judged = 0;
    for (const uint32_t place : due) {
        const Window& w = windows_.at(place);
        if (parts_.has_shards && w.alarm != NONE && w.plan->last) mark(w.alarm);
        if (w.alarm == NONE || w.plan->last) continue;
        // an entry of a window that was flushed or whose place has another alarm now
        const int64_t overdue_s = due_s - due_s_of(w);
        if (overdue_s < 0 || (overdue_s > 0 && !is_merged(w))) continue;
        // It can wait while its slots have room for new samples.
        const int64_t full_at_s = w.view_end_s + (w.plan->slots - w.plan->times) * w.plan->sub.period_s;
        if (seconds(now_ms_) < full_at_s && lacks_merged_samples(w)) {
            wheel_[seconds(now_ms_) + 1].push_back(place);
            continue;
        }
        ++judged;
        const bool count_gaps =
            watching_since_s_ == INT64_MIN || w.view_end_s - w.plan->sub.period_s >= watching_since_s_;
        if (windows_.judge(place, count_gaps)) mark(w.alarm);
        windows_.slide(place);
        schedule(place);
    }
    threshold_judged.add(judged);
}

void ThresholdEngine::set_back(int64_t now_ms) {
    now_ms_ = now_ms;
    heads_aged_ms_ = std::min(heads_aged_ms_, now_ms);
    const int64_t now_s = seconds(now_ms);
    watching_since_s_ = now_s;
    wheel_.clear();
    for (uint32_t place = 0; place < windows_.size(); ++place) {
        Window& w = windows_.at(place);
        if (w.alarm == NONE) continue;
        w.newest_ms = INT64_MIN;
        if (w.plan->last) continue;
        if (const int64_t ahead = (w.view_end_s - now_s - 1) / w.plan->sub.period_s; ahead > 0) {
            for (uint32_t i = 0; i < w.plan->slots; ++i)
                windows_.slot(w, i) = {};
            w.view_end_s -= ahead * w.plan->sub.period_s;
        }
        schedule(place);
    }
    // what others do from now on is not overtaken by decisions of a time that is yet to come
    for (AlarmRow& row : alarms_)
        row.told_ms = std::min(row.told_ms, now_ms);
}

void ThresholdEngine::resume(int64_t now_ms) {
    const int64_t alive_s = seconds(now_ms_);
    const int64_t now_s = seconds(now_ms);
    if (!inactive_.empty()) activate_due(true);
    watching_since_s_ = now_s;
    wheel_.clear();
    for (uint32_t place = 0; place < windows_.size(); ++place) {
        Window& w = windows_.at(place);
        if (w.alarm == NONE || w.plan->last) continue;
        while (due_s_of(w) <= now_s) {
            // What had ended before the watch did has its samples; what the stop cut has not.
            if (w.view_end_s <= alive_s && windows_.judge(place, false)) mark(w.alarm);
            const int64_t behind = (now_s - w.view_end_s) / w.plan->sub.period_s;
            if (behind > 2 * w.plan->slots) {
                const int64_t jump = behind - w.plan->slots;
                for (uint32_t i = 0; i < w.plan->slots; ++i)
                    windows_.slot(w, i) = {};
                w.view_end_s += jump * w.plan->sub.period_s;
            } else {
                windows_.slide(place);
            }
        }
        schedule(place);
    }
    now_ms_ = std::max(now_ms_, now_ms);
    combine_marked();
    announce_what_differs();
}

// What the store knows and the windows do not say (a state set by hand) is judged again at the next occasion.
void ThresholdEngine::announce_what_differs() {
    for (const auto& [id, index] : alarms_by_id_) {
        const AlarmRow& row = alarms_[index];
        const auto state = combined(row);
        if (state && *state != row.state) announce_again(row);
    }
}

// ---- alarms

void ThresholdEngine::mark(uint32_t alarm) {
    if (std::exchange(alarms_[alarm].marked, true)) return;
    marked_.push_back(alarm);
}

void ThresholdEngine::combine_marked() {
    for (const uint32_t alarm : marked_) {
        alarms_[alarm].marked = false;
        if (!silent_ && alarms_[alarm].definition != NONE) combine(alarm);
    }
    marked_.clear();
}

std::optional<AlarmState> ThresholdEngine::combined(const AlarmRow& row) const {
    const Definition& definition = *definitions_[row.definition];
    for (size_t i = 0; i < definition.plans.size(); ++i)
        if (!windows_.at(row.first_window + static_cast<uint32_t>(i)).decided) return {};
    for (uint32_t i = 0; i < definition.plans.size(); ++i)
        if (const Window& w = windows_.at(row.first_window + i);
            w.state == AlarmState::undetermined && !is_uncertain(w))
            return AlarmState::undetermined;
    // An expression has only `and` and `or`, so the two extremes bound it.
    const auto rings = [&](bool if_uncertain) {
        return definition.expression.evaluate([&](uint32_t sub) {
            const Window& w = windows_.at(row.first_window + definition.place[sub]);
            return is_uncertain(w) ? if_uncertain : w.state == AlarmState::alarm;
        });
    };
    if (rings(false)) return AlarmState::alarm;
    return rings(true) ? std::nullopt : std::optional(AlarmState::ok);
}

bool ThresholdEngine::is_uncertain(const Window& w) const {
    const SubPlan& plan = *w.plan;
    const bool is_behind = lacks_merged_samples(w);
    if (is_merged(w) && !can_replay(*definitions_[alarms_[w.alarm].definition])) {
        if (is_behind || (!plan.last && due_s_of(w) <= seconds(now_ms_))) return true;
        // A state that follows each sample is stale as soon as a shard is missing.
        const bool follows_samples = plan.last || plan.alarms_at_once || plan.ok_at_once;
        if (follows_samples && parts_.is_incomplete && parts_.is_incomplete(plan.sub.metric, false)) return true;
    }
    const bool is_final = w.state == AlarmState::alarm ? plan.last || breaches_when_partial(plan)
                                                       : w.state == AlarmState::ok && plan.ok_at_once;
    if (is_final) return false;
    return (is_behind && !plan.last) || (parts_.is_incomplete && parts_.is_incomplete(plan.sub.metric, is_merged(w)));
}

// Late merged samples may change an alarm only if all its comparisons then refer to the same past time.
bool ThresholdEngine::can_replay(const Definition& definition) {
    const SubPlan& first = *definition.plans.front();
    return definition.plans.size() == 1 || std::ranges::all_of(definition.plans, [&](const auto& plan) {
               return merges_shards(plan->sub, definition.facts.match_by) && plan->last == first.last &&
                      plan->sub.period_s == first.sub.period_s && !plan->alarms_at_once && !plan->ok_at_once;
           });
}

int64_t ThresholdEngine::due_s_of(const Window& w) const {
    return seconds(w.view_end_s * 1'000 + parts_.config.delay_ms) + 1;
}

bool ThresholdEngine::is_merged(const Window& w) const {
    return parts_.has_shards && merges_shards(w.plan->sub, definitions_[alarms_[w.alarm].definition]->facts.match_by);
}

bool ThresholdEngine::lacks_merged_samples(const Window& w) const {
    return parts_.is_merge_behind && is_merged(w) &&
           parts_.is_merge_behind(definitions_[alarms_[w.alarm].definition]->facts.tenant);
}

void ThresholdEngine::combine(uint32_t alarm) {
    AlarmRow& row = alarms_[alarm];
    const auto state = combined(row);
    // Its next result must be looked at, even if it is the same.
    for (uint32_t i = 0; i < definitions_[row.definition]->plans.size(); ++i) {
        Window& w = windows_.at(row.first_window + i);
        if (!is_uncertain(w)) continue;
        w.announce = true;
        if (w.plan->last) wheel_[seconds(now_ms_) + 1].push_back(row.first_window + i);  // it may get no other sample
    }
    if (!state || *state == row.state) return;
    const AlarmState old = std::exchange(row.state, *state);
    row.told_ms = row.state_updated_ms = now_ms_;
    if (row.state == AlarmState::ok) row.acknowledged.reset();  // it was for this time
    const std::vector<SubState> subs = sub_states(row);
    row.reason = reason(row.state, subs);
    row.value.reset();
    for (const SubState& sub : subs) {
        if (row.value || sub.state != row.state || sub.values.empty()) continue;
        row.value = sub.values.back();
    }
    JsonWriter json;
    write_sub_alarms(json, subs);
    emit(model::AlarmEvent::Kind::transition, whole(row), old, json.take());
}

std::vector<SubState> ThresholdEngine::sub_states(const AlarmRow& row) const {
    const Definition& definition = *definitions_[row.definition];
    std::vector<SubState> out;
    for (size_t i = 0; i < definition.expression.subs.size(); ++i) {
        const Window& w = windows_.at(row.first_window + definition.place[i]);
        out.push_back({&definition.expression.subs[i], w.state, windows_.values(w)});
    }
    return out;
}

void ThresholdEngine::announce_again(const AlarmRow& row) {
    const size_t count = definitions_[row.definition]->plans.size();
    for (uint32_t i = 0; i < count; ++i)
        windows_.at(row.first_window + i).announce = true;
}

model::Alarm ThresholdEngine::whole(const AlarmRow& row) const {
    const catalog::AlarmDefinition& d = definitions_[row.definition]->facts;
    model::Alarm out;
    out.id = row.id;
    out.tenant = d.tenant;
    out.source = model::AlarmSource::threshold;
    out.definition_id = d.id;
    out.name = d.name;
    out.description = d.description;
    out.severity = d.severity;
    out.labels = row.labels;
    out.annotations = d.annotations;
    out.metrics = row.metrics;
    out.state = row.state;
    out.reason = row.reason;
    out.value = row.value;
    out.state_updated_ms = row.state_updated_ms;
    out.created_ms = row.created_ms;
    out.updated_ms = now_ms_;
    out.actions_enabled = d.actions_enabled;
    out.lifecycle_state = row.lifecycle_state;
    out.link = row.link;
    out.acknowledged = row.acknowledged;
    return out;
}

void ThresholdEngine::emit(model::AlarmEvent::Kind kind,
                           model::Alarm alarm,
                           AlarmState old_state,
                           std::string sub_alarms) {
    model::AlarmEvent event;
    event.kind = kind;
    event.id = parts_.make_id();
    event.at_ms = now_ms_;
    event.alarm = std::move(alarm);
    event.old_state = old_state;
    if (!sub_alarms.empty()) event.sub_alarms = std::move(sub_alarms);
    events_.push_back(std::move(event));
}

void ThresholdEngine::tell(const model::AlarmBatch& batch) {
    using Kind = model::AlarmEvent::Kind;
    for (const model::AlarmEvent& event : batch.events) {
        const auto found = alarms_by_id_.find(event.alarm.id);
        if (found == alarms_by_id_.end()) continue;
        AlarmRow& row = alarms_[found->second];
        if (event.kind == Kind::deleted) {
            remove_alarm(found->second);
            continue;
        }
        if (event.kind != Kind::transition && event.kind != Kind::changed) continue;
        if (event.kind == Kind::transition) {
            announce_again(row);
            if (event.at_ms >= row.told_ms) {
                agree(row, event.alarm);
                continue;
            }
            // overtaken by a decision that is on its way to the log
        }
        row.lifecycle_state = event.alarm.lifecycle_state;
        row.link = event.alarm.link;
        row.acknowledged = event.alarm.acknowledged;
    }
}

void ThresholdEngine::agree(AlarmRow& row, const model::Alarm& stored) {
    row.state = stored.state;
    row.reason = stored.reason;
    row.value = stored.value;
    row.state_updated_ms = stored.state_updated_ms;
    row.lifecycle_state = stored.lifecycle_state;
    row.link = stored.link;
    row.acknowledged = stored.acknowledged;
}

std::optional<double> ThresholdEngine::current_value(std::string_view alarm_id) const {
    const auto found = alarms_by_id_.find(alarm_id);
    if (found == alarms_by_id_.end()) return {};
    const AlarmRow& row = alarms_[found->second];
    return windows_.newest_value(row.first_window + definitions_[row.definition]->place.front());
}

std::optional<std::string> ThresholdEngine::sub_alarms_json(std::string_view alarm_id) const {
    const auto found = alarms_by_id_.find(alarm_id);
    if (found == alarms_by_id_.end()) return {};
    JsonWriter json;
    const auto subs = sub_states(alarms_[found->second]);
    write_sub_alarms(json, subs);
    return json.take();
}

uint64_t ThresholdEngine::memory_bytes() const {
    uint64_t out = windows_.memory_bytes() + heads_.memory_bytes() + members_.capacity() * sizeof(Member) +
                   alarms_.capacity() * sizeof(AlarmRow);
    for (const AlarmRow& row : alarms_) {
        out += row.heads.capacity() * sizeof(model::HeadId) + row.metrics.capacity() * sizeof(model::AlarmMetric) +
               row.reason.capacity() + row.labels.capacity() * 2 * sizeof(std::string);
        for (const auto& metric : row.metrics)
            out += metric.dimensions.capacity() * 2 * sizeof(std::string);
    }
    return out;
}

}  // namespace belfry::alarm
