#include "alarm/rules/query_run.h"

#include "alarm/rules/indicators.h"
#include "alarm/rules/live_query.h"
#include "alarm/rules/missing_data.h"
#include "alarm/rules/query_past.h"
#include "alarm/rules/stats.h"
#include "base/log.h"
#include "base/number.h"
#include "model/external_labels.h"
#include "query/logql/print.h"
#include "query/promql/parser.h"
#include "query/promql/print.h"

namespace belfry::alarm {
namespace {

using model::AlarmEvent;
using model::AlarmState;

constexpr int64_t INTERVAL_MS_MIN = 1'000;
constexpr int QUIET_ROUNDS = 2;  // what the expression reads may itself be made by rules: one more than the first

Result<DefinitionTexts> read_texts(const catalog::AlarmDefinition& definition) {
    DefinitionTexts out;
    for (const auto& [name, text] : definition.labels)
        out.labels.emplace_back(name, TRY(parse_alert_text(text).context("label {}", name)));
    for (const auto& [name, text] : definition.annotations)
        out.annotations.emplace_back(name, TRY(parse_alert_text(text).context("annotation {}", name)));
    return out;
}

model::Dimensions dimensions_of(model::LabelsView labels) {
    model::Dimensions out;
    for (const model::Label& label : labels)
        out.emplace_back(std::string(label.name), std::string(label.value));
    return out;
}

Patience patience_of(const catalog::AlarmDefinition& definition) {
    return {.for_ms = definition.for_ms,
            .keep_firing_for_ms = definition.keep_firing_for_ms,
            .no_data = definition.no_data};
}

/// How long a series stays in the expression's result after its last sample, as far as range selectors cause that.
int64_t window_ms(const promql::Expr& expr) {
    const auto* range = promql::try_as<promql::MatrixSelector>(expr);
    int64_t out = range == nullptr ? 0 : range->range_ms;
    for (const promql::Expr* child : promql::children(expr))
        out = std::max(out, window_ms(*child));
    return out;
}

AlarmEvent deletion_of(const std::string& id, const std::string& tenant, int64_t at_ms) {
    AlarmEvent out;
    out.kind = AlarmEvent::Kind::deleted;
    out.at_ms = at_ms;
    out.alarm.id = id;
    out.alarm.tenant = tenant;
    return out;
}

}  // namespace

Status check_query_definition(const catalog::AlarmDefinition& definition) {
    TRY(read_condition(definition.expression, definition.language).context("expression"));
    TRY(read_texts(definition));
    if (definition.interval_ms < INTERVAL_MS_MIN)
        return make_error(Code::invalid, "interval_ms must be at least {}", INTERVAL_MS_MIN);
    if (definition.for_ms < 0 || definition.keep_firing_for_ms < 0)
        return make_error(Code::invalid, "for_ms and keep_firing_for_ms must not be negative");
    return {};
}

Result<std::vector<QueryRow>> rows_of(const promql::QueryResult& result,
                                      const Condition& condition,
                                      const std::vector<std::string>& match_by) {
    std::vector<QueryRow> out;
    if (result.kind == promql::QueryResult::Kind::scalar) {
        if (!std::isnan(result.scalar)) out.push_back({.labels = {}, .value = result.scalar});
        return out;
    }
    if (result.kind != promql::QueryResult::Kind::vector)
        return make_error(Code::invalid, "the expression must return an instant vector or a scalar");
    std::map<std::string, size_t> by_labels;
    for (const promql::ResultSeries& series : result.series) {
        if (series.samples.empty() || (condition.split && std::isnan(series.samples.values.back()))) continue;
        const double value = series.samples.values.back();
        model::LabelsBuilder labels;
        if (match_by.empty()) {
            labels.reset(series.labels.view());
            labels.erase(model::METRIC_NAME);
        } else {
            for (const std::string& name : match_by)
                labels.set(name, series.labels.get(name));
        }
        model::Labels key = labels.build();
        const auto [at, fresh] = by_labels.try_emplace(key.bytes(), out.size());
        if (fresh)
            out.push_back({.labels = std::move(key), .value = value});
        else
            out[at->second].value = condition.split ? condition.worse(out[at->second].value, value)
                                                    : std::max(out[at->second].value, value);
    }
    return out;
}

QueryRun::QueryRun(const QueryParts& parts,
                   std::shared_ptr<const catalog::AlarmDefinition> definition,
                   const std::vector<std::shared_ptr<const model::Alarm>>& restored,
                   int64_t quiet_until_ms)
    : parts_(parts),
      definition_(std::move(definition)),
      interval_ms_(std::max(INTERVAL_MS_MIN, definition_->interval_ms)),
      indicator_(find_indicator(definition_->indicator)),
      condition_(read_condition(evaluated_expression(*definition_), definition_->language)),
      live_selector_(parts.live != nullptr && condition_.ok() && definition_->match_by.empty()
                         ? live_selector(*condition_)
                         : nullptr),
      texts_(read_texts(*definition_)),
      quiet_until_ms_(quiet_until_ms),
      quiet_rounds_(quiet_until_ms == 0 ? 0
                    : parts.took_over   ? 1
                                        : QUIET_ROUNDS),
      looks_back_(quiet_until_ms > 0 && definition_->for_ms > 0) {
    for (const auto& alarm : restored) {
        Entry& entry = entries_[alarm->id];
        entry.shown_labels = alarm->labels;
        if (live_selector_ != nullptr && definition_->ready_made) entry.live_annotations = alarm->annotations;
        std::erase_if(entry.live_annotations,
                      [](const auto& pair) { return pair.first.starts_with(model::EXTERNAL_LABEL_PREFIX); });
        entry.machine.state = alarm->state;
        entry.machine.is_unresolved = alarm->state == AlarmState::undetermined && model::rings(*alarm);
        entry.told = alarm->state;
        entry.last_value = alarm->value.value_or(0);
        entry.seen_ms = parts_.clock.now_ms();
        entry.created_ms = alarm->created_ms;
        entry.changed_ms = alarm->state_updated_ms;
        for (const auto& [name, text] : alarm->annotations)
            if (name == BASELINE_ANNOTATION && is_guarded()) entry.baseline = parse_double(text);
    }
    publish();
}

model::Labels QueryRun::Entry::known_labels() const {
    if (!labels.bytes().empty()) return labels;
    model::LabelsBuilder stored;
    for (const auto& [name, text] : shown_labels)
        stored.set(name, text);
    return stored.build();
}

QueryRun::~QueryRun() {
    query_alarms_now.add(-counted_);
}

int64_t QueryRun::next_due_ms(int64_t now_ms) const {
    return next_slot_ms(definition_->id, interval_ms_, now_ms);
}

void QueryRun::count_missed(uint64_t count) {
    missed_ += count;
    query_missed.add(count);
}

void QueryRun::stop() {
    stopped_.store(true);
    const std::lock_guard lock(view_mutex_);
    if (context_) context_->cancel();
}

Result<promql::QueryResult> QueryRun::ask(const promql::Expr& expr, std::string_view text, int64_t time_ms) {
    return with_context([&](const promql::QueryOptions& options, query::Context& context) {
        return parts_.engine.run_instant(expr, text, time_ms, options, context);
    });
}

Result<promql::QueryResult> QueryRun::ask_condition(const promql::QueryRange& times) {
    return with_context(
        [&](const promql::QueryOptions& options, query::Context& context) -> Result<promql::QueryResult> {
            if (const auto& lines = condition_->lines; parts_.delegate && !condition_->spans) {
                const std::string text = lines ? logql::print(*lines) : promql::print(condition_->asked());
                if (auto result = parts_.delegate({lines != nullptr, text, times, options}, context))
                    return *std::move(result);
            }
            return alarm::ask({parts_.engine, parts_.traces, parts_.lines}, *condition_, times, options, context);
        });
}

Result<promql::QueryResult> QueryRun::with_context(
    const std::function<Result<promql::QueryResult>(const promql::QueryOptions&, query::Context&)>& run) {
    query::BudgetLimits limits = parts_.limits;
    const int64_t wall_ms = parts_.rules.wall_ms_max;
    limits.wall_ms_max = limits.wall_ms_max == 0 ? wall_ms : std::min(limits.wall_ms_max, wall_ms);
    query::Context context(definition_->tenant, limits, parts_.clock);
    context.accept_ingestion_gap();
    {
        const std::lock_guard lock(view_mutex_);
        context_ = &context;
    }
    if (stopped_.load()) context.cancel();
    promql::QueryOptions options;
    options.default_step_ms = interval_ms_;
    auto result = run(options, context);
    const std::lock_guard lock(view_mutex_);
    context_ = nullptr;
    return result;
}

AlertTextContext QueryRun::context(int64_t at_ms) {
    return {.query = [this, at_ms](std::string_view text) -> Result<promql::QueryResult> {
                const promql::ExprPtr expr = TRY(promql::parse(text));
                return ask(*expr, text, at_ms);
            },
            .external_labels = {},
            .external_url = parts_.external_url,
            .now_ms = at_ms};
}

void QueryRun::step(Entry& entry, Seen seen, int64_t at_ms, const Patience& patience) const {
    const TriState before = entry.machine;
    entry.machine.see(seen, at_ms, patience);
    const bool was_firing = before.state == AlarmState::alarm;
    const bool is_pending = is_guarded() && seen == Seen::bad && entry.machine.state != AlarmState::alarm;
    const bool needs_review = was_firing ? !entry.value : is_pending || entry.machine.state == AlarmState::alarm;
    entry.cause_id.clear();
    if (!needs_review || !is_generated_ || !parts_.review) return;
    const model::Labels labels = entry.known_labels();
    const Review review =
        parts_.review({.definition = *definition_,
                       .labels = labels.view(),
                       .annotations = entry.live_annotations,
                       .was_firing = was_firing,
                       .has_data = entry.value.has_value(),
                       .since_ms = was_firing ? entry.seen_ms + interval_ms_ : entry.machine.bad_since_ms,
                       .is_pending = is_pending,
                       .cause_id = &entry.cause_id});
    if (review == Review::proceed) return;
    entry.is_removed = review == Review::remove;
    if (was_firing) entry.machine = before;
    entry.machine.state = before.state;
}

Result<std::vector<QueryRow>> QueryRun::query_rows(int64_t at_ms) {
    const promql::QueryResult result =
        TRY(ask_condition({.start_ms = at_ms, .end_ms = at_ms, .step_ms = interval_ms_}));
    if (result.series.size() > parts_.config.definition_alarms_max && definition_->match_by.empty())
        return make_error(Code::exhausted, "{} series, more than the limit of {} (alarm.definition_alarms_max)",
                          result.series.size(), parts_.config.definition_alarms_max);
    return rows_of(result, *condition_, definition_->match_by);
}

Status QueryRun::see(int64_t at_ms, bool is_data_missing, const LiveSnapshot* snapshot) {
    if (!condition_.ok()) return condition_.error();
    const Condition& condition = *condition_;
    std::vector<QueryRow> rows = TRY(snapshot == nullptr ? query_rows(at_ms) : live_rows(*snapshot, *live_selector_));
    if (rows.size() > parts_.config.definition_alarms_max)
        return make_error(Code::exhausted, "{} alarms, more than the limit of {} (alarm.definition_alarms_max)",
                          rows.size(), parts_.config.definition_alarms_max);
    TRY(drop_uncertain_rows(rows, at_ms));
    Patience patience = patience_of(*definition_);
    if (is_data_missing && patience.for_ms > 0) patience.for_ms = INT64_MAX;  // the sample may be outdated
    const auto advance = [&](Entry& entry, Seen seen) {
        TriState& machine = entry.machine;
        const bool is_firing = machine.state == AlarmState::alarm || machine.is_unresolved;
        if (!is_data_missing || seen == Seen::bad || (seen == Seen::good && !is_firing))
            step(entry, seen, at_ms, patience);
        else if (!is_firing && patience.no_data != catalog::NoData::keep)
            machine.bad_since_ms = 0;
    };
    std::vector<Entry*> with_value;
    with_value.reserve(rows.size());
    for (const QueryRow& row : rows) {
        const std::string id = stable_uuid({definition_->tenant, definition_->id, row.labels.bytes()});
        const auto [at, fresh] = entries_.try_emplace(id);
        Entry& entry = at->second;
        if (fresh) {
            entry.created_ms = at_ms;
            entry.changed_ms = at_ms;
        }
        if (fresh || entry.labels != row.labels) {
            entry.labels = row.labels;
            entry.shown_labels.clear();
        }
        entry.value = row.value;
        entry.last_value = row.value;
        entry.seen_ms = at_ms;
        if (row.annotations != nullptr && !row.annotations->empty()) entry.live_annotations = *row.annotations;
        entry.is_breaching = !condition.split || condition.breaches(row.value);
        with_value.push_back(&entry);
    }
    if (is_guarded()) TRY(apply_guards(with_value, at_ms));
    for (Entry* entry : with_value)
        advance(*entry, entry->is_breaching ? Seen::bad : Seen::good);
    const bool quiet = is_data_missing || quiet_rounds_ > 0 || at_ms < quiet_until_ms_;
    std::vector<AlarmEvent> gone;
    for (auto at = entries_.begin(); at != entries_.end();) {
        Entry& entry = at->second;
        if (entry.seen_ms == at_ms && entry.value) {
            ++at;
            continue;
        }
        entry.value.reset();
        advance(entry, seen_without_data(entry));
        const bool unknown_to_all = !condition.split && !entry.told && entry.machine.state != AlarmState::alarm;
        const bool has_expired =
            at_ms - entry.seen_ms > parts_.config.forget_ms && !(is_guarded() && entry.is_confirmed());
        const bool forget = !quiet && (expression_changed_ || has_expired);
        if (!unknown_to_all && !forget && !entry.is_removed) {
            ++at;
            continue;
        }
        if (entry.told) gone.push_back(deletion_of(at->first, definition_->tenant, at_ms));
        at = entries_.erase(at);
    }
    if (entries_.size() > parts_.config.definition_alarms_max) {
        // of series that come and go all the time those that are gone the longest make room
        std::vector<std::pair<int64_t, std::string>> vanished;
        for (const auto& [id, entry] : entries_)
            if (!entry.value) vanished.emplace_back(entry.seen_ms, id);
        std::sort(vanished.begin(), vanished.end());
        for (const auto& [seen_ms, id] : vanished) {
            if (entries_.size() <= parts_.config.definition_alarms_max) break;
            if (entries_.at(id).told) gone.push_back(deletion_of(id, definition_->tenant, at_ms));
            entries_.erase(id);
        }
    }
    if (!quiet) expression_changed_ = false;
    parts_.outbox.put(std::move(gone));
    return {};
}

// After a start: an alarm that was bad before it does not wait anew.
void QueryRun::look_back(int64_t at_ms) {
    looks_back_ = false;
    if (!condition_.ok() || is_guarded()) return;
    PastQuestion question{
        .definition = *definition_, .condition = *condition_, .step_ms = interval_ms_, .at_ms = at_ms, .bad = {}};
    for (const auto& [id, entry] : entries_)
        if (entry.value && entry.machine.bad_since_ms > 0 && entry.machine.state != AlarmState::alarm)
            question.bad.insert(entry.labels.bytes());
    if (question.bad.empty()) return;
    const auto since = bad_since(question, [&](const promql::QueryRange& range) { return ask_condition(range); });
    if (!since.ok()) {
        log_warn("alarm", "could not restore an alarm's pending time; its `for` period starts now",
                 {{"definition", definition_->name}, {"error", since.error().message}});
        return;
    }
    const Patience patience = patience_of(*definition_);
    for (auto& [id, entry] : entries_) {
        const auto found = since->find(entry.labels.bytes());
        if (found == since->end() || entry.machine.state == AlarmState::alarm) continue;
        entry.machine.bad_since_ms = std::min(entry.machine.bad_since_ms, found->second);
        step(entry, Seen::bad, at_ms, patience);
    }
}

std::string QueryRun::reason_of(const Entry& entry) const {
    const Condition& condition = *condition_;
    const AlarmState state = entry.machine.state;
    const std::string_view what = indicator_ != nullptr ? indicator_->measure : condition.asked_text();
    if (state == AlarmState::undetermined) return fmt::format("No data for {}", what);
    // Live metrics, and built-in alarms that count failing objects, have a value only during a failure.
    const bool lists_failures = live_version_ != 0 || (definition_->ready_made && what.starts_with("count by"));
    if (lists_failures && !entry.value && state == AlarmState::ok) return "The failure is over";
    const std::string waited =
        definition_->for_ms > 0 ? " for " + promql::print_duration_ms(definition_->for_ms) : std::string();
    if (!condition.split) {
        return state == AlarmState::alarm
                   ? fmt::format("The expression gives {:.10g}{}: {}", entry.last_value, waited, condition.text)
                   : fmt::format("The expression returned no data: {}", condition.text);
    }
    if (!entry.value) return fmt::format("No data for {}", what);
    const double threshold = threshold_of(entry);
    const bool bad = condition.breaches(*entry.value, threshold);
    if (is_burn_rate_alarm(*definition_)) return fmt::format("The burn-rate condition is {}", bad ? "met" : "not met");
    const std::string comparison = fmt::format("{} {:.10g}", promql::to_string(condition.op), threshold);
    if (state == AlarmState::alarm) return fmt::format("{} is {:.10g}, {}{}", what, *entry.value, comparison, waited);
    if (!bad) return fmt::format("{} is {:.10g}, not {}", what, *entry.value, comparison);
    return fmt::format("{} is {:.10g}, {}, but {}", what, *entry.value, comparison,
                       entry.is_breaching ? "still pending" + waited : "with too little traffic or history");
}

model::Alarm QueryRun::alarm_of(const std::string& id, const Entry& entry, int64_t at_ms) {
    model::Alarm out;
    out.id = id;
    out.tenant = definition_->tenant;
    out.source = model::AlarmSource::query;
    out.definition_id = definition_->id;
    out.name = definition_->name;
    out.description = definition_->description;
    out.severity = definition_->severity;
    out.labels = entry.shown_labels;
    if (texts_.ok() && !texts_->annotations.empty()) {
        const AlertTextContext text_context = context(at_ms);
        const templates::Functions functions = alert_functions(text_context);
        const model::Labels known = entry.known_labels();
        const templates::Value data = alert_data(known.view(), entry.last_value, text_context);
        for (const auto& [name, text] : texts_->annotations)
            out.annotations.emplace_back(name, expand_alert_text(text, data, functions));
    }
    if (definition_->ready_made && entry.machine.state == AlarmState::alarm && entry.machine.bad_since_ms != 0) {
        const int64_t silence_ms = indicator_ != nullptr               ? indicator_->lag_ms
                                   : entry.value || !condition_->whole ? 0
                                                                       : window_ms(*condition_->whole);
        out.annotations.emplace_back("__onset_ms", std::to_string(entry.machine.bad_since_ms - silence_ms));
        std::sort(out.annotations.begin(), out.annotations.end());
    }
    add_indicator_texts(entry, at_ms, out.annotations);
    if (live_version_ != 0) add_live_annotations(entry.live_annotations, out.annotations);
    if (is_generated_ && parts_.external_labels) model::attach_external_labels(parts_.external_labels(), out);
    out.state = entry.machine.state;
    out.reason = reason_of(entry);
    out.value = entry.value;
    out.state_updated_ms = entry.changed_ms;
    out.created_ms = entry.created_ms;
    out.updated_ms = at_ms;
    out.actions_enabled = definition_->actions_enabled;
    if (const auto* selector = parts_.explain && entry.value ? live_selector(*condition_) : nullptr)
        parts_.explain(selector->name, entry.labels.view(), out);
    return out;
}

// Events for every alarm whose state differs from the last event.
void QueryRun::tell(int64_t at_ms) {
    if (quiet_rounds_ > 0) --quiet_rounds_;
    // A live metric does not wait for senders to catch up, so its alarms can fire right after a start.
    const bool is_held_back = quiet_rounds_ > 0 || at_ms < quiet_until_ms_;
    if (is_held_back && live_version_ == 0) return;
    if (looks_back_ && live_version_ == 0) look_back(at_ms);
    const StoredAlarms& stored = parts_.outbox.stored();
    const bool store_is_current = stored.find && parts_.outbox.settled();
    std::vector<AlarmEvent> events;
    std::vector<std::string> deleted;
    for (auto& [id, entry] : entries_) {
        if (store_is_current && entry.told) {
            // somebody deleted the alarm, or set its state by hand: until now
            const auto now = stored.find(definition_->tenant, id);
            entry.told = now ? std::optional(now->state) : std::nullopt;
            if (!now && is_guarded() && entry.is_confirmed()) {
                entry.machine = {};
                entry.cause_id.clear();
                entry.dismissed_ms = at_ms;
            }
            if (!now && !entry.value) {  // its series is gone, too: nothing to make it anew from
                deleted.push_back(id);
                continue;
            }
        }
        const AlarmState state = entry.machine.state;
        if (is_held_back && state != AlarmState::alarm) continue;
        if (entry.told && *entry.told == state && !texts_changed_) continue;
        if (!entry.told && !condition_->split && state != AlarmState::alarm) continue;
        if (entry.shown_labels.empty() || texts_changed_) {
            const model::Labels known = entry.known_labels();
            model::LabelsBuilder labels(known.view());
            if (texts_.ok() && !texts_->labels.empty()) {
                const AlertTextContext text_context = context(at_ms);
                const templates::Functions functions = alert_functions(text_context);
                const templates::Value data = alert_data(known.view(), entry.last_value, text_context);
                for (const auto& [name, text] : texts_->labels)
                    labels.set(name, expand_alert_text(text, data, functions));
            }
            entry.shown_labels = dimensions_of(labels.build().view());
        }
        const bool same = entry.told && *entry.told == state;
        if (entry.told && !same) entry.changed_ms = at_ms;
        model::Alarm alarm = alarm_of(id, entry, at_ms);
        AlarmEvent event;
        event.at_ms = at_ms;
        if (!entry.told) {
            event.kind = AlarmEvent::Kind::created;
            event.alarm = alarm;
            if (state == AlarmState::alarm) {
                event.alarm.state = AlarmState::ok;
                event.alarm.reason.clear();
            }
            events.push_back(event);
            entry.told = event.alarm.state;
        }
        if (same || *entry.told != state) {
            event.kind = same ? AlarmEvent::Kind::changed : AlarmEvent::Kind::transition;
            event.old_state = *entry.told;
            event.alarm = std::move(alarm);
            events.push_back(std::move(event));
        }
        entry.told = state;
    }
    for (const std::string& id : deleted)
        entries_.erase(id);
    texts_changed_ = false;
    parts_.outbox.put(std::move(events));
}

void QueryRun::clock_was_set(int64_t by_ms) {
    for (auto& [id, entry] : entries_) {
        entry.seen_ms += by_ms;
        for (int64_t* since_ms : {&entry.machine.bad_since_ms, &entry.machine.good_since_ms})
            if (*since_ms != 0) *since_ms += by_ms;
    }
    if (evaluated_ms_ != 0) evaluated_ms_ += by_ms;
    if (quiet_until_ms_ != 0) quiet_until_ms_ += by_ms;
}

bool QueryRun::has_live_change() const {
    return live_selector_ != nullptr && parts_.live->version(definition_->tenant, live_selector_->name) > live_version_;
}

void QueryRun::evaluate(int64_t at_ms) {
    std::vector<LiveSnapshot> snapshots;
    if (live_selector_ != nullptr)
        snapshots = parts_.live->read(definition_->tenant, live_selector_->name, live_version_);
    live_version_ = snapshots.empty() ? 0 : snapshots.back().version;
    if (snapshots.empty()) evaluate_once(at_ms, nullptr);
    for (const LiveSnapshot& snapshot : snapshots)
        evaluate_once(std::max(at_ms, evaluated_ms_ + 1), &snapshot);
}

void QueryRun::evaluate_once(int64_t at_ms, const LiveSnapshot* snapshot) {
    if (stopped_.load()) return;
    const bool is_data_missing = snapshot == nullptr && parts_.gaps != nullptr && condition_.ok() &&
                                 parts_.gaps->affects(condition_->whole.get());
    if (is_data_missing && fires_on_missing_data(*condition_)) {
        if (health_ != Health::bad) return;
        health_ = Health::unknown;  // a gap outlasts the outage that has caused the error
        last_error_.clear();
        return publish();
    }
    const int64_t start_ns = parts_.clock.monotonic_ns();
    const Status done = see(at_ms, is_data_missing, snapshot);
    if (stopped_.load()) return;
    if (done.ok() && !(is_data_missing && definition_->for_ms > 0)) tell(at_ms);
    const int64_t took_ns = parts_.clock.monotonic_ns() - start_ns;
    query_evaluations.add();
    query_duration.observe_ns(took_ns);
    evaluated_ms_ = at_ms;
    duration_s_ = static_cast<double>(took_ns) / 1e9;
    if (done.ok() && texts_.ok()) {
        health_ = Health::good;
        last_error_.clear();
    } else {
        query_failures.add();
        health_ = Health::bad;
        last_error_ = done.ok() ? texts_.error().message : done.error().message;
    }
    publish();
}

void QueryRun::take_over(QueryRun& before) {
    entries_ = std::move(before.entries_);
    quiet_until_ms_ = before.quiet_until_ms_;
    quiet_rounds_ = before.quiet_rounds_;
    looks_back_ = before.looks_back_ && definition_->for_ms > 0;
    missed_ = before.missed_;
    expression_changed_ = before.expression_changed_ || definition_->expression != before.definition_->expression ||
                          definition_->match_by != before.definition_->match_by;
    texts_changed_ = true;
    if (indicator_ != before.indicator_)
        for (auto& [id, entry] : entries_)
            entry.baseline.reset();
    publish();
}

void QueryRun::end(int64_t at_ms) {
    std::vector<AlarmEvent> events;
    const StoredAlarms& stored = parts_.outbox.stored();
    const bool store_is_current = stored.find && parts_.outbox.settled();
    for (const auto& [id, entry] : entries_) {
        if (!entry.told || (store_is_current && !stored.find(definition_->tenant, id))) continue;
        events.push_back(deletion_of(id, definition_->tenant, at_ms));
    }
    entries_.clear();
    parts_.outbox.put(std::move(events));
    publish();
}

void QueryRun::publish() {
    auto view = std::make_shared<QueryView>();
    view->definition = definition_;
    view->health = health_;
    view->last_error = last_error_;
    view->evaluated_ms = evaluated_ms_;
    view->duration_s = duration_s_;
    view->missed = missed_;
    view->alarms = entries_.size();
    for (const auto& [id, entry] : entries_) {
        if (!entry.cause_id.empty()) view->covered_by.emplace(id, entry.cause_id);
        if (entry.value) view->values.emplace_hint(view->values.end(), id, *entry.value);
        if (entry.machine.state != AlarmState::alarm && entry.machine.bad_since_ms != 0)
            view->pending_since_ms.emplace_hint(view->pending_since_ms.end(), id, entry.machine.bad_since_ms);
    }
    if (evaluated_ms_ > 0 && !stopped_.load())
        for (const auto& [id, entry] : entries_) {
            if (entry.machine.state != AlarmState::alarm) continue;
            model::Alarm alarm = alarm_of(id, entry, evaluated_ms_);
            view->texts.emplace_hint(view->texts.end(), id,
                                     QueryView::Texts{std::move(alarm.reason), std::move(alarm.annotations)});
        }
    const auto count = static_cast<double>(entries_.size());
    query_alarms_now.add(count - std::exchange(counted_, count));
    const std::lock_guard lock(view_mutex_);
    view_ = std::move(view);
}

std::shared_ptr<const QueryView> QueryRun::view() const {
    const std::lock_guard lock(view_mutex_);
    return view_;
}

}  // namespace belfry::alarm
