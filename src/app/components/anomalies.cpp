#include "app/components/anomalies.h"

#include "api/belfry/anomaly.h"
#include "api/belfry/anomaly_alarm.h"
#include "api/belfry/backtest.h"
#include "api/belfry/kinds.h"
#include "app/rule_sink.h"
#include "resource/service.h"

namespace belfry::app {

Status AnomalyComponent::open() {
    book_ = std::make_unique<alarm::MonitorBook>(
        alarm::MonitorParts{.engine = queries_.engine(),
                            .clock = shared_.clock,
                            .config = shared_.config.anomaly,
                            .limits = queries_.own_limits(),
                            .wall_ms_max = shared_.config.rules.wall_ms_max,
                            .write = rule_sink(metrics_, "rules"),
                            .traces = &traces_.source(),
                            .lines = &queries_.lines(),
                            .gaps = shared_.data_gaps.get()},
        schedule_.schedule(), [this] { return catalog_.catalog().snapshot()->documents(catalog::ANOMALY_MONITOR); });
    catalog_.resources().add(api::anomaly_monitor_kind());
    schedule_.each_second([this](int64_t) { book_->sync(); });
    return {};
}

void AnomalyComponent::explain(std::string_view metric, model::LabelsView series, model::Alarm& subject) const {
    if (metric == alarm::ANOMALY_LEVEL_METRIC) api::explain_anomaly(*book_, series, subject);
}

void AnomalyComponent::add_status(api::StatusFacts& out) const {
    for (const auto& [id, view] : book_->views())
        if (view->health == alarm::Health::bad && view->monitor->alarm_severity)
            out.problems.push_back({.sentence = fmt::format("The anomaly alarm \"{}\" cannot be evaluated: {}.",
                                                            view->monitor->name, view->last_error),
                                    .check = model::HealthCheck::evaluation,
                                    .subject = "alarms",
                                    .tenant = view->monitor->tenant,
                                    .alerts = true});
}

void AnomalyComponent::add_routes(http::Router& router) {
    const config::Config& config = shared_.config;
    api::add_anomaly_routes(router, {.book = *book_,
                                     .engine = queries_.engine(),
                                     .limits = config.query,
                                     .clock = shared_.clock,
                                     .catalog = catalog_.catalog(),
                                     .changes = catalog_.changes()});
    api::add_backtest_routes(router, {.parts = {.engine = queries_.engine(),
                                                .source = queries_.source(),
                                                .threshold = config.threshold,
                                                .traces = &traces_.source(),
                                                .lines = &queries_.lines(),
                                                .has_shards = config.shards.is_enabled()},
                                      .limits = config.query,
                                      .clock = shared_.clock});
}

}  // namespace belfry::app
