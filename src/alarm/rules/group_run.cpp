#include "alarm/rules/group_run.h"

#include "alarm/rules/ask.h"
#include "alarm/rules/missing_data.h"
#include "alarm/rules/stats.h"
#include "base/log.h"
#include "query/logql/print.h"
#include "query/promql/parser.h"
#include "query/promql/print.h"

namespace belfry::alarm {
namespace {

constexpr int RESTORE_ROUNDS = 2;  // what alerts depend on may itself be recorded: one round more than the first

// The names an expression reads; false when it may read any.
bool names_read(const promql::Expr& expr, std::set<std::string>& names) {
    if (const auto* selector = promql::try_as<promql::VectorSelector>(expr)) {
        const model::Matcher* name = nullptr;
        for (const model::Matcher& m : selector->matchers)
            if (m.name() == model::METRIC_NAME) name = &m;
        if (!name || name->literals().empty()) return false;
        names.insert(name->literals().begin(), name->literals().end());
    }
    const auto* call = promql::try_as<promql::Call>(expr);
    if (call && call->function->name == "info") return false;  // reads target_info and what it is told at run time
    for (const promql::Expr* child : promql::children(expr))
        if (!names_read(*child, names)) return false;
    return true;
}

bool is_outage(const Error& error) {
    return error.code == Code::try_again || error.code == Code::unavailable;
}

Pairs parse_pairs(const std::vector<std::string>& texts, const Pairs& defaults) {
    Pairs out;
    for (const std::string& text : texts) {
        const size_t at = text.find('=');
        if (at != std::string::npos) out.emplace_back(text.substr(0, at), text.substr(at + 1));
    }
    for (const auto& pair : defaults)
        if (std::ranges::count(out, pair.first, &Pairs::value_type::first) == 0) out.push_back(pair);
    std::sort(out.begin(), out.end());
    return out;
}

}  // namespace

AlertState RuleView::state() const {
    AlertState out = AlertState::inactive;
    for (const Alert& alert : alerts)
        out = std::max(out, alert.state);
    return out;
}

struct GroupRun::Gauges {
    explicit Gauges(const std::string& key)
        : interval("belfry_rule_group_interval_seconds", "Evaluation interval of the group.", {{"rule_group", key}}),
          rules("belfry_rule_group_rules", "Number of rules in the group.", {{"rule_group", key}}),
          duration(
              "belfry_rule_group_last_duration_seconds", "Duration of the last evaluation.", {{"rule_group", key}}),
          evaluated("belfry_rule_group_last_evaluation_timestamp_seconds",
                    "Timestamp of the group's last evaluation.",
                    {{"rule_group", key}}),
          samples("belfry_rule_group_last_evaluation_samples",
                  "Samples returned by the last evaluation.",
                  {{"rule_group", key}}) {}
    Gauge interval;
    Gauge rules;
    Gauge duration;
    Gauge evaluated;
    Gauge samples;
};

struct GroupRun::Pending {
    struct Entry {
        RuleRun* run;
        std::vector<RuleSample> samples;
        std::vector<std::pair<AlertState, Alert>> changed;
    };
    std::vector<Entry> entries;
    std::set<std::string> names;  // that the samples have
};

GroupRun::GroupRun(const RuleParts& parts, std::shared_ptr<const RuleGroup> group, bool restores)
    : parts_(parts),
      group_(std::move(group)),
      interval_ms_(group_->interval_ms > 0 ? group_->interval_ms : parts.config.interval_ms),
      external_labels_(parse_pairs(parts.config.external_labels, group_->defaults.external_labels)),
      started_ms_(parts.clock.now_ms()),
      gauges_(std::make_unique<Gauges>(group_->key())) {
    for (const auto& rule : group_->rules) {
        RuleRun& run = rules_.emplace_back();
        run.rule = rule;
        run.reads_anything = rule->expr && !names_read(*rule->expr, run.reads);
        if (!rule->alerting) continue;
        run.book.emplace(rule);
        run.awaits_restore = restores;
        if (restores) rounds_to_restore_ = parts.took_over ? 1 : RESTORE_ROUNDS;
        const auto asks = [](const auto& pair) { return pair.second.find("query") != std::string::npos; };
        run.reads_anything = run.reads_anything ||
                             std::any_of(rule->annotations.begin(), rule->annotations.end(), asks) ||
                             std::any_of(rule->labels.begin(), rule->labels.end(), asks);
    }
    gauges_->interval.set(static_cast<double>(interval_ms_) / 1e3);
    gauges_->rules.set(static_cast<double>(rules_.size()));
    publish();
}

GroupRun::~GroupRun() {
    count_alerts(0, 0);
}

void GroupRun::count_alerts(double pending, double firing) {
    alerts_pending.add(pending - std::exchange(pending_counted_, pending));
    alerts_firing.add(firing - std::exchange(firing_counted_, firing));
}

int64_t GroupRun::next_due_ms(int64_t now_ms) const {
    return next_slot_ms(group_->key(), interval_ms_, now_ms);
}

Result<promql::QueryResult> GroupRun::ask(const promql::Expr& expr, std::string_view text, int64_t time_ms) {
    return with_context([&](const promql::QueryOptions& options, query::Context& context) {
        context.accept_ingestion_gap();
        return parts_.engine.run_instant(expr, text, time_ms, options, context);
    });
}

Result<promql::QueryResult> GroupRun::ask(const Rule& rule, int64_t time_ms) {
    return with_context([&](const promql::QueryOptions& options,
                            query::Context& context) -> Result<promql::QueryResult> {
        if (rule.alerting) context.accept_ingestion_gap();  // a recorded value would stay wrong
        if (parts_.delegate) {
            const std::string text = rule.expr ? promql::print(*rule.expr) : logql::print(*rule.lines);
            if (auto result = parts_.delegate({!rule.expr, text, {time_ms, time_ms, interval_ms_}, options}, context))
                return *std::move(result);
        }
        if (rule.expr) return parts_.engine.run_instant(*rule.expr, rule.expr_text, time_ms, options, context);
        return ask_lines(parts_.lines, *rule.lines, {time_ms, time_ms, interval_ms_}, context);
    });
}

Result<promql::QueryResult> GroupRun::with_context(
    const std::function<Result<promql::QueryResult>(const promql::QueryOptions&, query::Context&)>& run) {
    query::BudgetLimits limits = parts_.limits;
    limits.wall_ms_max =
        limits.wall_ms_max == 0 ? parts_.config.wall_ms_max : std::min(limits.wall_ms_max, parts_.config.wall_ms_max);
    query::Context context(parts_.config.tenant, limits, parts_.clock);
    {
        const std::lock_guard lock(view_mutex_);
        context_ = &context;
    }
    if (stopped_.load()) context.cancel();
    promql::QueryOptions options;
    options.default_step_ms =
        group_->defaults.interval_ms > 0 ? group_->defaults.interval_ms : parts_.config.interval_ms;
    auto result = run(options, context);
    const std::lock_guard lock(view_mutex_);
    context_ = nullptr;
    return result;
}

void GroupRun::stop() {
    stopped_.store(true);
    const std::lock_guard lock(view_mutex_);
    if (context_) context_->cancel();
}

Status GroupRun::record(RuleRun& run,
                        promql::QueryResult& result,
                        int64_t sample_ms,
                        std::vector<RuleSample>& samples) const {
    if (result.kind == promql::QueryResult::Kind::scalar) {
        promql::ResultSeries series;
        series.samples.times_ms = {sample_ms};
        series.samples.values = {result.scalar};
        result.series.push_back(std::move(series));
    } else if (result.kind != promql::QueryResult::Kind::vector) {
        return make_error(Code::invalid, "the expression must return an instant vector or a scalar");
    }
    if (group_->limit > 0 && result.series.size() > group_->limit)
        return make_error(Code::exhausted, "{} series, more than the limit of {}", result.series.size(), group_->limit);
    std::set<std::string> seen;
    for (promql::ResultSeries& series : result.series) {
        if (series.samples.empty()) continue;
        model::LabelsBuilder labels(series.labels.view());
        labels.set(model::METRIC_NAME, run.rule->name);
        for (const auto& [name, value] : run.rule->labels)
            labels.set(name, value);
        RuleSample sample{.labels = labels.build(),
                          .time_ms = sample_ms,
                          .value = series.samples.values.back(),
                          .histogram = nullptr};
        if (!series.samples.histograms.empty()) sample.histogram = series.samples.histograms.back();
        if (!seen.insert(sample.labels.bytes()).second)
            return make_error(Code::internal, "two series have the same labels after applying the rule's labels");
        samples.push_back(std::move(sample));
    }
    return {};
}

Status GroupRun::evaluate_rule(RuleRun& run,
                               int64_t at_ms,
                               std::vector<RuleSample>& samples,
                               std::vector<std::pair<AlertState, Alert>>& changed) {
    const int64_t sample_ms = at_ms - offset_ms();
    run.is_data_missing = run.book && parts_.gaps != nullptr && parts_.gaps->affects(run.rule->expr.get());
    const bool is_paused = run.is_data_missing && fires_on_missing_data(*run.rule);
    // A paused rule is evaluated too, because its stored alerts can be restored only while queries succeed.
    promql::QueryResult result = TRY(ask(*run.rule, sample_ms));
    if (!run.book) return record(run, result, sample_ms, samples);
    if (result.series.size() > parts_.config.alerts_max)
        return make_error(Code::exhausted, "{} alerts, more than the limit of {} (rules.alerts_max)",
                          result.series.size(), parts_.config.alerts_max);
    const AlertTextContext context{.query = [this, sample_ms](std::string_view text) -> Result<promql::QueryResult> {
                                       const promql::ExprPtr expr = TRY(promql::parse(text));
                                       return ask(*expr, text, sample_ms);
                                   },
                                   .external_labels = external_labels_,
                                   .external_url = parts_.external_url,
                                   .now_ms = at_ms};
    return run.book->update(result,
                            {.at_ms = at_ms,
                             .sample_ms = sample_ms,
                             .limit = group_->limit,
                             .write_samples = !run.awaits_restore,
                             .is_data_missing = run.is_data_missing,
                             .is_paused = is_paused},
                            context, samples, changed);
}

Transition GroupRun::transition_of(const RuleRun& run, AlertState from, int64_t at_ms, Alert alert) const {
    const AlertState to = alert.state;
    return {.tenant = parts_.config.tenant,
            .file = group_->file,
            .group = group_->name,
            .rule = run.rule->name,
            .expression = run.rule->expr_text,
            .from = from,
            .to = to,
            .at_ms = at_ms,
            .alert = std::move(alert),
            .external_labels = group_->defaults.external_labels};
}

void GroupRun::tell(const RuleRun& run, int64_t at_ms, std::vector<std::pair<AlertState, Alert>>& changed) {
    if (changed.empty()) return;
    std::vector<Transition> out;
    for (auto& [from, alert] : changed) {
        transitions_total.at({std::string(to_string(alert.state))}).add();
        out.push_back(transition_of(run, from, at_ms, std::move(alert)));
    }
    changed.clear();
    if (parts_.changed) parts_.changed(out);
}

void GroupRun::note_failure(const RuleRun& run, const Error& error) const {
    if (!run.book && parts_.gaps != nullptr && is_outage(error))
        parts_.gaps->note_missed_sample(run.rule->name, 2 * std::max(interval_ms_, parts_.config.interval_ms));
}

// One write for all samples that wait, with the stale markers of the series that are no longer there.
void GroupRun::flush(Pending& pending, int64_t at_ms) {
    const int64_t sample_ms = at_ms - offset_ms();
    std::vector<RuleSample> all;
    for (const std::string& bytes : ended_)
        all.push_back({.labels = model::Labels(model::LabelsView(bytes)),
                       .time_ms = sample_ms,
                       .value = model::stale_nan(),
                       .histogram = nullptr});
    std::vector<std::set<std::string>> written(pending.entries.size());
    for (size_t i = 0; i < pending.entries.size(); ++i) {
        for (RuleSample& sample : pending.entries[i].samples) {
            written[i].insert(sample.labels.bytes());
            all.push_back(std::move(sample));
        }
        for (const std::string& bytes : pending.entries[i].run->written) {
            if (written[i].find(bytes) == written[i].end())
                all.push_back({.labels = model::Labels(model::LabelsView(bytes)),
                               .time_ms = sample_ms,
                               .value = model::stale_nan(),
                               .histogram = nullptr});
        }
    }
    std::string failure;
    if (!all.empty()) {
        const Result<SinkOutcome> outcome = parts_.write(parts_.config.tenant, all);
        if (!outcome.ok())
            failure = "write failed: " + outcome.error().message;
        else if (outcome->refused > 0) {
            samples_refused_of_rules.add(outcome->refused);
            failure = fmt::format("{} samples were rejected: {}", outcome->refused, outcome->first_message);
        }
    }
    if (failure.empty()) ended_.clear();
    for (size_t i = 0; i < pending.entries.size(); ++i) {
        RuleRun& run = *pending.entries[i].run;
        // after a failed write the markers are still owed, too
        if (failure.empty())
            run.written = std::move(written[i]);
        else
            run.written.merge(written[i]);
        if (!failure.empty() && run.samples > 0) {
            run.health = Health::bad;
            run.last_error = failure;
            rule_failures.add();
        }
        if (!run.awaits_restore) tell(run, at_ms, pending.entries[i].changed);
    }
    pending = {};
}

void GroupRun::evaluate(int64_t at_ms) {
    if (stopped_.load()) return;
    group_iterations.add();
    const int64_t start_ns = parts_.clock.monotonic_ns();
    Pending pending;
    uint64_t samples_total = 0;
    for (RuleRun& run : rules_) {
        if (stopped_.load()) break;
        const bool depends =
            run.reads_anything || std::any_of(run.reads.begin(), run.reads.end(),
                                              [&](const std::string& name) { return pending.names.count(name) > 0; });
        if (depends && !pending.entries.empty()) flush(pending, at_ms);
        const int64_t rule_ns = parts_.clock.monotonic_ns();
        Pending::Entry entry{.run = &run, .samples = {}, .changed = {}};
        const Status done = evaluate_rule(run, at_ms, entry.samples, entry.changed);
        if (!done.ok() && stopped_.load()) break;
        const int64_t took_ns = parts_.clock.monotonic_ns() - rule_ns;
        rule_evaluations.add();
        rule_duration.observe_ns(took_ns);
        run.evaluated_ms = at_ms;
        run.was_evaluated = done.ok();
        run.duration_s = static_cast<double>(took_ns) / 1e9;
        run.samples = entry.samples.size();
        samples_total += run.samples;
        if (!done.ok()) {
            rule_failures.add();
            run.health = Health::bad;
            run.last_error = done.error().message;
            note_failure(run, done.error());
            if (!run.awaits_restore) tell(run, at_ms, entry.changed);
            continue;  // its series are not ended: nobody knows whether they are
        }
        run.health = Health::good;
        run.last_error.clear();
        if (run.book) {
            pending.names.insert({std::string(ALERTS_METRIC), std::string(FOR_STATE_METRIC)});
        } else {
            pending.names.insert(run.rule->name);
        }
        pending.entries.push_back(std::move(entry));
    }
    flush(pending, at_ms);
    if (rounds_to_restore_ > 0) --rounds_to_restore_;
    for (RuleRun& run : rules_)
        if (std::exchange(run.was_evaluated, false) && run.awaits_restore && rounds_to_restore_ == 0)
            restore(run, at_ms);
    if (rounds_to_restore_ == 0 && !settled_) settle(at_ms);
    evaluated_ms_ = at_ms;
    duration_s_ = static_cast<double>(parts_.clock.monotonic_ns() - start_ns) / 1e9;
    gauges_->duration.set(duration_s_);
    gauges_->evaluated.set(static_cast<double>(at_ms) / 1e3);
    gauges_->samples.set(static_cast<double>(samples_total));
    publish();
}

void GroupRun::count_missed(uint64_t count) {
    missed_ += count;
    group_missed.add(count);
    group_iterations.add(count);
}

void GroupRun::clock_was_set(int64_t by_ms) {
    for (RuleRun& run : rules_)
        if (run.book) run.book->clock_was_set(by_ms);
}

void GroupRun::take_over(GroupRun& before) {
    std::vector<bool> used(before.rules_.size());
    for (RuleRun& run : rules_) {
        run.awaits_restore = run.book && before.rounds_to_restore_ > 0;
        for (size_t i = 0; i < before.rules_.size(); ++i) {
            RuleRun& old = before.rules_[i];
            if (used[i] || old.rule->name != run.rule->name || old.rule->labels != run.rule->labels ||
                old.rule->alerting != run.rule->alerting)
                continue;
            used[i] = true;
            run.written = old.written;
            if (run.book) run.book->take_over(*old.book);
            run.awaits_restore = old.awaits_restore;
            run.health = old.health;
            run.last_error = old.last_error;
            run.evaluated_ms = old.evaluated_ms;
            run.duration_s = old.duration_s;
            break;
        }
    }
    for (size_t i = 0; i < before.rules_.size(); ++i)
        if (!used[i]) ended_.insert(before.rules_[i].written.begin(), before.rules_[i].written.end());
    ended_.insert(before.ended_.begin(), before.ended_.end());
    rounds_to_restore_ = before.rounds_to_restore_;
    started_ms_ = before.started_ms_;
    evaluated_ms_ = before.evaluated_ms_;
    duration_s_ = before.duration_s_;
    missed_ = before.missed_;
    publish();
}

void GroupRun::end_series(int64_t at_ms) {
    for (RuleRun& run : rules_) {
        ended_.insert(run.written.begin(), run.written.end());
        run.written.clear();
    }
    Pending nothing;
    flush(nothing, at_ms);
}

Result<std::vector<StoredForState>> GroupRun::stored_states(const Rule& rule, int64_t at_ms) {
    query::Context context(parts_.config.tenant, parts_.limits, parts_.clock);
    context.accept_ingestion_gap();
    model::Matchers matchers;
    matchers.push_back(TRY(model::Matcher::make(model::Matcher::Op::equal, std::string(model::METRIC_NAME),
                                                std::string(FOR_STATE_METRIC))));
    matchers.push_back(TRY(model::Matcher::make(model::Matcher::Op::equal, "alertname", rule.name)));
    for (size_t i = 0; i < rule.labels.size(); ++i) {
        const auto& [name, value] = rule.labels[i];
        if (value.empty() || value.find("{{") != std::string::npos) continue;
        matchers.push_back(TRY(model::Matcher::make(model::Matcher::Op::equal, name, value)));
    }
    const model::TimeRange range{.from_ms = std::min(started_ms_, at_ms) - parts_.config.outage_ms, .to_ms = at_ms + 1};
    const auto set = TRY(parts_.source.select(context, matchers, range));
    std::vector<StoredForState> out;
    model::SampleColumns samples;
    for (size_t i = 0; i < set->series().size(); ++i) {
        TRY(set->read_newest(i, range, true, samples, context));
        if (samples.empty() || model::is_stale(samples.values.back()) || !std::isfinite(samples.values.back()))
            continue;
        model::LabelsBuilder labels(set->series()[i].labels);
        labels.erase(model::METRIC_NAME);
        out.push_back({.labels = labels.build(),
                       .last_seen_ms = samples.times_ms.back(),
                       .active_at_ms = static_cast<int64_t>(samples.values.back() * 1e3)});
    }
    return out;
}

void GroupRun::restore(RuleRun& run, int64_t at_ms) {
    Result<std::vector<StoredForState>> stored = stored_states(*run.rule, at_ms);
    if (!stored.ok() && is_outage(stored.error())) return;  // retried after the next evaluation
    run.awaits_restore = false;
    settled_ = false;
    // Rules can share a name, and then find each other's stored alerts.
    const auto belongs_to_another = [&](const StoredForState& state) {
        const auto has_alert = [&](const RuleRun& one) {
            return one.book && one.book->alerts().contains(state.labels.bytes());
        };
        return !has_alert(run) && std::ranges::any_of(rules_, has_alert);
    };
    if (stored.ok()) std::erase_if(*stored, belongs_to_another);
    if (!stored.ok())
        log_warn("alarm", "could not restore alert state after the restart",
                 {{"rule", run.rule->name}, {"error", stored.error().message}});
    std::vector<std::pair<AlertState, Alert>> changed;
    run.book->restore(stored.ok() ? *stored : std::vector<StoredForState>(), at_ms,
                      parts_.took_over ? 0 : parts_.config.grace_ms, changed, run.is_data_missing);
    if (stored.ok()) {
        // series of the earlier run that do not go on are ended by the next evaluation
        for (const StoredForState& s : *stored) {
            model::LabelsBuilder labels(s.labels.view());
            labels.set(model::METRIC_NAME, FOR_STATE_METRIC);
            run.written.insert(labels.build().bytes());
            labels.set(model::METRIC_NAME, ALERTS_METRIC);
            for (const std::string_view state : {"pending", "firing"})
                if ((s.last_seen_ms - s.active_at_ms >= run.rule->for_ms) == (state == "firing"))
                    run.written.insert(labels.set("alertstate", state).build().bytes());
        }
    }
    tell(run, at_ms, changed);
}

void GroupRun::settle(int64_t at_ms) {
    settled_ = true;
    if (!parts_.settled) return;
    std::set<std::string_view> unknown;  // by name, which is all that an alarm records of its rule
    for (const RuleRun& run : rules_)
        if (run.awaits_restore) unknown.insert(run.rule->name);
    RuleGroup known = *group_;
    std::erase_if(known.rules, [&](const auto& rule) { return unknown.contains(rule->name); });
    std::vector<Transition> firing;
    for (const RuleRun& run : rules_) {
        if (!run.book || unknown.contains(run.rule->name)) continue;
        for (const auto& [key, alert] : run.book->alerts())
            if (alert.state == AlertState::firing)
                firing.push_back(transition_of(run, AlertState::firing, at_ms, alert));
    }
    parts_.settled(parts_.config.tenant, known, firing);
}

void GroupRun::publish() {
    double pending = 0;
    double firing = 0;
    auto view = std::make_shared<GroupView>();
    view->group = group_;
    view->tenant = parts_.config.tenant;
    view->interval_ms = interval_ms_;
    view->evaluated_ms = evaluated_ms_;
    view->duration_s = duration_s_;
    view->missed = missed_;
    for (const RuleRun& run : rules_) {
        RuleView& rule = view->rules.emplace_back();
        rule.rule = run.rule;
        rule.health = run.health;
        rule.last_error = run.last_error;
        rule.evaluated_ms = run.evaluated_ms;
        rule.duration_s = run.duration_s;
        rule.samples = run.samples;
        rule.awaits_restore = run.awaits_restore;
        if (!run.book) continue;
        for (const auto& [key, alert] : run.book->alerts())
            if (alert.state != AlertState::inactive) {
                rule.alerts.push_back(alert);
                (alert.state == AlertState::firing ? firing : pending) += 1;
            }
        std::stable_sort(rule.alerts.begin(), rule.alerts.end(),
                         [](const Alert& a, const Alert& b) { return a.state > b.state; });
    }
    count_alerts(pending, firing);
    const std::lock_guard lock(view_mutex_);
    view_ = std::move(view);
}

std::shared_ptr<const GroupView> GroupRun::view() const {
    const std::lock_guard lock(view_mutex_);
    return view_;
}

}  // namespace belfry::alarm
