#include "app/components/query_alarms.h"

#include "app/delegated_rules.h"
#include "events/recent_changes.h"
#include "model/entity.h"

namespace belfry::app {
namespace {

constexpr int64_t SWEEP_TURNS = 30;  // between two looks for alarms that are to go

}  // namespace

Status QueryAlarmComponent::open() {
    shared_.live_metrics->drop_stale();
    const auto changes = [this](const std::string& tenant, model::LabelsView labels, int64_t from_ms, int64_t to_ms) {
        const auto entity = model::identify(labels).subject();
        if (!entity) return std::string();
        return shared_.recent_changes->describe(tenant, events::EntityFilter::of(*entity), from_ms, to_ms);
    };
    book_ = std::make_unique<alarm::QueryBook>(
        alarm::QueryParts{.engine = queries_.engine(),
                          .clock = shared_.clock,
                          .rules = shared_.config.rules,
                          .config = shared_.config.query_alarms,
                          .limits = queries_.own_limits(),
                          .outbox = schedule_.add_outbox("query"),
                          .external_url = schedule_.external_url(),
                          .traces = &traces_.source(),
                          .lines = &queries_.lines(),
                          .took_over = shared_.leadership.took_over(),
                          .gaps = shared_.data_gaps.get(),
                          .live = shared_.live_metrics.get(),
                          .review = std::bind_front(&alarm::Causes::review, &keeper_.causes()),
                          .changes = changes,
                          .external_labels = [this] { return rules_.external_labels(); },
                          .explain = std::bind_front(&AnomalyComponent::explain, &anomalies_),
                          .delegate = rule_delegate(shared_)},
        schedule_.schedule(), [this] { return catalog_.catalog().snapshot()->documents(catalog::ALARM_DEFINITION); });
    notifications_.take_texts_from(model::AlarmSource::query,
                                   [this](model::Alarm& alarm) { book_->refresh_texts(alarm); });
    schedule_.each_second([this](int64_t turn) {
        book_->sync();
        book_->evaluate_live();
        if (turn % SWEEP_TURNS == 0) book_->sweep();
    });
    return {};
}

void QueryAlarmComponent::add_status(api::StatusFacts& out) const {
    for (const auto& view : book_->views())
        if (view->health == alarm::Health::bad)
            out.problems.push_back({.sentence = fmt::format("The alarm \"{}\" cannot be evaluated: {}.",
                                                            view->definition->name, view->last_error),
                                    .check = model::HealthCheck::evaluation,
                                    .subject = "alarms",
                                    .tenant = view->definition->tenant,
                                    .alerts = true});
}

}  // namespace belfry::app
