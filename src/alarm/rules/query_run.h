#pragma once

#include "alarm/rules/alarm_outbox.h"
#include "alarm/rules/alert_text.h"
#include "alarm/rules/ask.h"
#include "alarm/rules/data_gaps.h"
#include "alarm/rules/group_run.h"
#include "alarm/rules/live_metrics.h"
#include "alarm/rules/query_config.h"
#include "alarm/rules/schedule.h"
#include "alarm/rules/split.h"
#include "alarm/rules/state_review.h"
#include "alarm/rules/tri_state.h"
#include "catalog/alarm_definition.h"
#include "model/public_url.h"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace belfry::alarm {

struct Indicator;

/// What definitions are evaluated with that are queries; all outlive them.
struct QueryParts {
    const promql::Engine& engine;
    Clock& clock;
    RulesConfig rules;
    QueryAlarmConfig config;
    query::BudgetLimits limits;  // of each evaluation
    AlarmOutbox& outbox;
    model::PublicUrl external_url;
    const query::TraceSource* traces = nullptr;  // for expressions in TraceQL
    const query::LogSource* lines = nullptr;     // for those in LogQL
    bool took_over = false;                      // another node evaluated them until now: nothing was missed
    DataGaps* gaps = nullptr;
    const LiveMetrics* live = nullptr;
    StateReviewer review = {};  // of built-in and burn-rate alarms
    /// Sentences about the deployments and new exceptions of the entity with these labels.
    std::function<std::string(const std::string& tenant, model::LabelsView, int64_t from_ms, int64_t to_ms)> changes =
        {};
    std::function<model::Dimensions()> external_labels = {};  // for built-in and burn-rate alarms
    /// May improve the texts of an alarm that compares a series of this metric with a threshold.
    std::function<void(std::string_view metric, model::LabelsView, model::Alarm&)> explain = {};
    Delegate delegate = {};  // may be null
};

/// How a definition does. Times are 0 before the first evaluation.
struct QueryView {
    std::shared_ptr<const catalog::AlarmDefinition> definition;
    Health health = Health::unknown;
    std::string last_error;
    int64_t evaluated_ms = 0;
    double duration_s = 0;
    uint64_t missed = 0;
    size_t alarms = 0;
    std::map<std::string, double, std::less<>> values;             // current ones, by alarm id
    std::map<std::string, int64_t, std::less<>> pending_since_ms;  // of alarms within their `for` period, by alarm id
    std::map<std::string, std::string, std::less<>> covered_by;    // the cause of a pending alarm; alarm ids
    struct Texts {
        std::string reason;
        model::Dimensions annotations;
    };
    std::map<std::string, Texts, std::less<>> texts;  // of firing alarms
};

/// A definition's labels and annotations as templates.
struct DefinitionTexts {
    std::vector<std::pair<std::string, templates::Template>> labels;
    std::vector<std::pair<std::string, templates::Template>> annotations;
};

/// What is wrong with a definition that is a query, for who is about to save it.
[[nodiscard]] Status check_query_definition(const catalog::AlarmDefinition& definition);

/// The rows of an answer as alarms: the labels of each and its value, the worst one of each group of `match_by`. A value
/// that is no number is no row.
struct QueryRow {
    model::Labels labels;
    double value = 0;
    const model::Dimensions* annotations = nullptr;  // of a live sample
};
[[nodiscard]] Result<std::vector<QueryRow>> rows_of(const promql::QueryResult& result,
                                                    const Condition& condition,
                                                    const std::vector<std::string>& match_by);

/// The alarms of one definition that is a query. `evaluate` and `take_over` by one thread at a time, `view` by any.
class QueryRun final : public Turn {
  public:
    /// `restored`: its alarms as they are stored; no transitions before `quiet_until_ms` (0: at once).
    QueryRun(const QueryParts& parts,
             std::shared_ptr<const catalog::AlarmDefinition> definition,
             const std::vector<std::shared_ptr<const model::Alarm>>& restored,
             int64_t quiet_until_ms);
    ~QueryRun() override;

    void evaluate(int64_t at_ms) override;
    /// Its live metric has changed since the last evaluation. Any thread.
    [[nodiscard]] bool has_live_change() const;
    void clock_was_set(int64_t by_ms) override;
    /// From the definition as it was before a change.
    void take_over(QueryRun& before);
    /// The definition is gone, and its alarms go, too.
    void end(int64_t at_ms);

    [[nodiscard]] int64_t interval_ms() const override { return interval_ms_; }
    [[nodiscard]] int64_t next_due_ms(int64_t now_ms) const override;
    void count_missed(uint64_t count) override;
    void stop() override;

    [[nodiscard]] std::shared_ptr<const QueryView> view() const;
    [[nodiscard]] const catalog::AlarmDefinition& definition() const { return *definition_; }

  private:
    struct Entry {
        model::Labels labels;  // of the series or group; empty of a restored one that was not seen yet
        model::Dimensions shown_labels;
        model::Dimensions live_annotations;
        bool is_removed = false;  // by the reviewer
        std::string cause_id;     // likewise
        bool is_breaching = false;
        std::optional<double> baseline;  // frozen from the onset until the recovery
        int64_t baseline_ms = 0;
        int64_t dismissed_ms = 0;  // when a user accepted the present level
        TriState machine;
        std::optional<model::AlarmState> told;  // nothing: nobody knows of it
        std::optional<double> value;
        double last_value = 0;
        int64_t seen_ms = 0;
        int64_t created_ms = 0;
        int64_t changed_ms = 0;  // of the state
        /// `labels`, or the stored ones of a restored alarm whose series has not been seen since the start.
        [[nodiscard]] model::Labels known_labels() const;
        /// It fires, or would if no other alarm covered it.
        [[nodiscard]] bool is_confirmed() const {
            return machine.state == model::AlarmState::alarm || !cause_id.empty();
        }
    };
    [[nodiscard]] bool is_guarded() const;
    [[nodiscard]] double threshold_of(const Entry& entry) const;
    /// The values of a baseline or a guard, by the bytes of the entries' labels.
    [[nodiscard]] Result<std::map<std::string, double>> ask_for(std::string_view query,
                                                                const std::vector<Entry*>& entries,
                                                                int64_t at_ms);
    /// Removes the rows of firing alarms that look healthy only because of unknown outcomes. They count as missing data.
    [[nodiscard]] Status drop_uncertain_rows(std::vector<QueryRow>& rows, int64_t at_ms);
    /// Decides `is_breaching` of the entries that have a value.
    [[nodiscard]] Status apply_guards(std::vector<Entry*> entries, int64_t at_ms);
    [[nodiscard]] Seen seen_without_data(const Entry& entry) const;
    void add_indicator_texts(const Entry& entry, int64_t at_ms, model::Dimensions& annotations) const;
    [[nodiscard]] Result<promql::QueryResult> ask(const promql::Expr& expr, std::string_view text, int64_t time_ms);
    [[nodiscard]] Result<promql::QueryResult> ask_condition(const promql::QueryRange& times);
    [[nodiscard]] Result<promql::QueryResult> with_context(
        const std::function<Result<promql::QueryResult>(const promql::QueryOptions&, query::Context&)>& run);
    [[nodiscard]] Result<std::vector<QueryRow>> query_rows(int64_t at_ms);
    void evaluate_once(int64_t at_ms, const LiveSnapshot* snapshot);
    [[nodiscard]] Status see(int64_t at_ms, bool is_data_missing, const LiveSnapshot* snapshot);
    void step(Entry& entry, Seen seen, int64_t at_ms, const Patience& patience) const;
    void look_back(int64_t at_ms);
    void tell(int64_t at_ms);
    [[nodiscard]] model::Alarm alarm_of(const std::string& id, const Entry& entry, int64_t at_ms);
    [[nodiscard]] AlertTextContext context(int64_t at_ms);
    [[nodiscard]] std::string reason_of(const Entry& entry) const;
    void publish();

    const QueryParts& parts_;
    const std::shared_ptr<const catalog::AlarmDefinition> definition_;
    const int64_t interval_ms_;
    const bool is_generated_ = definition_->ready_made || is_burn_rate_alarm(*definition_);
    const Indicator* const indicator_;  // may be null
    const Result<Condition> condition_;
    const promql::VectorSelector* const live_selector_;  // in condition_; null if it can only read the store
    std::atomic<uint64_t> live_version_ = 0;             // 0: the last evaluation read the store
    Result<DefinitionTexts> texts_;
    int64_t quiet_until_ms_ = 0;
    int quiet_rounds_ = 0;
    bool looks_back_ = false;                            // what was pending before the start is to be found
    std::map<std::string, Entry, std::less<>> entries_;  // by alarm id
    bool expression_changed_ = false;                    // what the new one does not give goes
    bool texts_changed_ = false;
    Health health_ = Health::unknown;
    std::string last_error_;
    int64_t evaluated_ms_ = 0;
    double duration_s_ = 0;
    uint64_t missed_ = 0;
    double counted_ = 0;
    std::atomic<bool> stopped_{false};
    mutable std::mutex view_mutex_;  // guards view_ and context_
    std::shared_ptr<const QueryView> view_;
    query::Context* context_ = nullptr;  // of the running evaluation
};

}  // namespace belfry::alarm
