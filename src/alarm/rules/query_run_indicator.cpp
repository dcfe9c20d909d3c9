// What QueryRun does for a definition with an indicator: baselines, guards and the summary.
#include "alarm/rules/indicators.h"
#include "alarm/rules/query_run.h"
#include "query/promql/parser.h"

#include <algorithm>

namespace belfry::alarm {
namespace {

constexpr int64_t BASELINE_AGE_MS_MAX = 300'000;
constexpr int64_t DISMISSAL_MS = 3'600'000;  // by then, the dismissed level is the usual one
constexpr int64_t CHANGES_BEFORE_ONSET_MS = 1'800'000;

}  // namespace

double QueryRun::threshold_of(const Entry& entry) const {
    return entry.baseline ? std::max(*entry.baseline, condition_->threshold) : condition_->threshold;
}

Result<std::map<std::string, double>> QueryRun::ask_for(std::string_view query,
                                                        const std::vector<Entry*>& entries,
                                                        int64_t at_ms) {
    std::map<std::string, double> out;
    if (query.empty() || entries.empty()) return out;
    std::vector<std::string> names;
    names.reserve(entries.size());
    for (const Entry* entry : entries)
        names.emplace_back(entry->labels.get("service"));
    const std::string text = query_for_services(query, names);
    const promql::ExprPtr expr = TRY(promql::parse(text));
    const promql::QueryResult result = TRY(ask(*expr, text, at_ms));
    const std::vector<QueryRow> rows = TRY(rows_of(result, *condition_, {}));
    for (const QueryRow& row : rows)
        out.emplace(row.labels.bytes(), row.value);
    return out;
}

// Each query covers only the services that are still candidates, so a healthy service costs none.
Status QueryRun::apply_guards(std::vector<Entry*> entries, int64_t at_ms) {
    const auto is_within = [this](const Entry* e) { return !condition_->breaches(e->last_value, threshold_of(*e)); };
    std::vector<Entry*> outdated;
    for (Entry* entry : entries) {
        const bool is_frozen = entry->is_confirmed() || entry->machine.bad_since_ms != 0;
        if (!is_frozen && at_ms - entry->baseline_ms > BASELINE_AGE_MS_MAX) entry->baseline.reset();
        if (!is_frozen && !is_within(entry)) outdated.push_back(entry);
    }
    const auto baselines = TRY(ask_for(indicator_->baseline, outdated, at_ms));
    for (Entry* entry : outdated)
        if (const auto found = baselines.find(entry->labels.bytes()); found != baselines.end()) {
            entry->baseline = found->second;
            entry->baseline_ms = at_ms;
        }
    for (Entry* entry : entries) {
        entry->is_breaching = entry->is_confirmed() && !is_within(entry);
        if (is_within(entry) || at_ms - entry->dismissed_ms > DISMISSAL_MS) entry->dismissed_ms = 0;
    }
    std::erase_if(entries, [&](const Entry* entry) {
        return entry->is_confirmed() || is_within(entry) || entry->dismissed_ms != 0;
    });
    for (const std::string& guard : indicator_->guards) {
        const auto passed = TRY(ask_for(guard, entries, at_ms));
        std::erase_if(entries, [&](const Entry* entry) { return !passed.contains(entry->labels.bytes()); });
    }
    for (Entry* entry : entries)
        entry->is_breaching = true;
    return {};
}

Status QueryRun::drop_uncertain_rows(std::vector<QueryRow>& rows, int64_t at_ms) {
    if (indicator_ == nullptr || indicator_->worst_case.empty()) return {};
    std::vector<Entry*> firing;
    for (auto& [id, entry] : entries_)
        if (entry.machine.state == model::AlarmState::alarm) firing.push_back(&entry);
    const auto worst_cases = TRY(ask_for(indicator_->worst_case, firing, at_ms));
    for (const Entry* entry : firing) {
        const auto worst = worst_cases.find(entry->labels.bytes());
        if (worst == worst_cases.end() || !condition_->breaches(worst->second, threshold_of(*entry))) continue;
        std::erase_if(rows, [&](const QueryRow& row) {
            return row.labels == entry->labels && !condition_->breaches(row.value, threshold_of(*entry));
        });
    }
    return {};
}

Seen QueryRun::seen_without_data(const Entry& entry) const {
    if (!condition_->split) return Seen::good;
    if (indicator_ == nullptr || (!is_guarded() && definition_->no_data != catalog::NoData::keep)) return Seen::nothing;
    // An idle service is not failing, and one that dies has not recovered.
    const bool is_still_silent = entry.is_confirmed() && condition_->breaches(0);
    const bool is_failing = entry.machine.state == model::AlarmState::alarm && entry.machine.good_since_ms == 0;
    return is_failing || is_still_silent ? Seen::bad : Seen::good;
}

bool QueryRun::is_guarded() const {
    return indicator_ != nullptr && !indicator_->guards.empty();
}

void QueryRun::add_indicator_texts(const Entry& entry, int64_t at_ms, model::Dimensions& annotations) const {
    const auto append_changes = [&](std::string& text, const model::Labels& subject) {
        if (!parts_.changes) return;
        const int64_t from_ms = entry.changed_ms - definition_->for_ms - CHANGES_BEFORE_ONSET_MS;
        // A later deployment, such as the rollback, is not the cause.
        const std::string changes =
            parts_.changes(definition_->tenant, subject.view(), from_ms, std::min(at_ms, entry.changed_ms) + 1);
        if (!changes.empty()) text += " " + changes;
    };
    // A burn-rate alarm has a summary of its own, and is often the first to report a bad deployment.
    if (indicator_ == nullptr) {
        if (entry.machine.state != model::AlarmState::alarm) return;
        model::LabelsBuilder shown;
        for (const auto& label : entry.shown_labels)
            shown.set(label.first, label.second);
        if (shown.get("slo").empty()) return;
        for (auto& annotation : annotations)
            if (annotation.first == "summary") append_changes(annotation.second, shown.build());
        return;
    }
    const auto add = [&](std::string_view name, std::string_view text) {
        if (std::ranges::none_of(annotations, [name](const auto& pair) { return pair.first == name; }))
            annotations.emplace_back(name, text);
    };
    add("unit", indicator_->unit);
    if (entry.machine.state == model::AlarmState::alarm) {
        const model::Labels labels = entry.known_labels();
        std::string summary = indicator_summary(*indicator_, labels.view(), entry.last_value);
        append_changes(summary, labels);
        // The alarm on an exception has already named it.
        for (const char* adjective : {" New", " Returning"}) {
            const std::string repeated = fmt::format("{} exception: {}.", adjective, labels.get("type"));
            if (const size_t at = summary.find(repeated); at != std::string::npos) summary.erase(at, repeated.size());
        }
        add("summary", summary);
        if (entry.baseline) add(BASELINE_ANNOTATION, fmt::format("{}", *entry.baseline));
    }
    std::sort(annotations.begin(), annotations.end());
}

}  // namespace belfry::alarm
