#include "app/components/queries.h"

#include "api/belfry/cardinality.h"
#include "api/loki/deletions.h"
#include "api/loki/loki_api.h"
#include "app/component_list.h"
#include "app/configuration/prometheus_file.h"
#include "base/control_group.h"
#include "base/number.h"
#include "model/external_labels.h"
#include "query/result_cache.h"
#include "shard/metric_source.h"

#include <algorithm>

namespace belfry::app {

Result<promql::QueryResult> QueryComponent::run_own(const std::string& tenant, std::string_view expression) const {
    query::BudgetLimits limits = own_limits();
    limits.wall_ms_max = 10'000;
    query::Context context(tenant, limits, shared_.clock);
    context.accept_ingestion_gap();
    return engine_->run_instant(expression, shared_.clock.now_ms(), {}, context);
}

Status QueryComponent::open() {
    const config::Config& config = shared_.config;
    const unsigned cores = usable_cores();
    const auto settle = [this] { metrics_.settle(); };
    workers_ = std::make_unique<query::Workers>(cores - 1);
    stored_ = std::make_unique<query::MetricStoreSource>(metrics_.store());
    current_ = std::make_unique<CurrentSource>(*stored_, settle);
    stored_exemplars_ = std::make_unique<query::MetricStoreExemplars>(metrics_.store(), settle);
    source_ = current_.get();
    exemplars_ = stored_exemplars_.get();
    if (shared_.sharded_metrics != nullptr) {
        source_ = shared_.sharded_metrics;
        exemplars_ = shared_.sharded_metrics;
    }
    engine_ = std::make_unique<promql::Engine>(*source_, *workers_);
    admin_ = std::make_unique<StoreMetricAdmin>(
        metrics_.store(), shared_.readiness, [this] { metrics_.catch_up(); }, shared_.sharded_metrics);
    std::map<std::string, std::string> flags;
    for (const api::ConfigRow& row : shared_.server.config)
        flags.emplace(row.key, row.value);
    const auto has_config_error = [this] {
        api::StatusFacts facts;
        facts.now_ms = shared_.clock.now_ms();
        if (all_ != nullptr) all_->for_each([&](const Component& component) { component.add_status(facts); });
        return std::ranges::any_of(facts.problems, [](const api::ProblemFacts& problem) {
            return problem.is_error && problem.check == model::HealthCheck::configuration;
        });
    };
    prometheus_ = std::make_unique<api::PrometheusApi>(
        *engine_, *source_, *admin_, shared_.clock,
        api::PrometheusApi::Options{
            .limits = config.query,
            .start_ms = shared_.server.start_ms,
            .version = shared_.server.version,
            .flags = std::move(flags),
            .exemplars = exemplars_,
            .has_config_error = has_config_error,
            .current_retention = [&config] { return format_duration_ms(current_retention_ms(config.metric_store)); }});
    model::Labels external = TRY(api::parse_external_labels(config.bulk.external_labels));
    const auto with_global = [external, file = std::make_shared<PrometheusFile>(config.scrape.config_file)] {
        const ingest::scrape::TextPairs pairs = file->current().external_labels;
        std::vector<model::Label> global;
        for (const auto& [name, value] : pairs)
            if (!name.empty() && !value.empty()) global.push_back({name, value});
        return model::with_external(external.view(), model::Labels::from(std::move(global)).view());
    };
    bulk_ = std::make_unique<api::BulkApi>(*source_, *admin_, shared_.clock,
                                           api::BulkApi::Options{.limits = config.query,
                                                                 .config = config.bulk,
                                                                 .external_labels = std::move(external),
                                                                 .prometheus_labels = with_global,
                                                                 .exemplars = exemplars_});
    return {};
}

void QueryComponent::add_routes(http::Router& router) {
    prometheus_->add_routes(router);
    bulk_->add_routes(router);
    api::add_loki_routes(router, {logs_.source(), shared_.clock, *workers_, shared_.config.query, &logs_.tails()});
    api::add_log_deletion_routes(
        router, {shared_.clock, catalog_.catalog(), catalog_.changes(),
                 [this](std::string_view tenant, const model::LogScan& scan) {
                     query::Context context(tenant, shared_.config.query, shared_.clock);
                     return logs_.source().streams(context, scan);
                 },
                 [this](std::string_view tenant, const auto& deletion) { return logs_.erase(tenant, deletion); }});
    api::add_cardinality_routes(router, shared_.clock,
                                [this](std::string_view tenant, size_t limit) -> Result<model::CardinalityReport> {
                                    if (shared_.sharded_metrics == nullptr)
                                        return metrics_.dictionary().cardinality(tenant, shared_.clock.now_ms(), limit);
                                    query::Context context(tenant, shared_.config.query, shared_.clock);
                                    return shared_.sharded_metrics->cardinality(context, limit);
                                });
}

query::BudgetLimits QueryComponent::own_limits() const {
    return query::background_limits(shared_.config.query);
}

void QueryComponent::add_status(api::StatusFacts& out) const {
    const query::BudgetLimits& limits = shared_.config.query;
    const uint64_t cached_bytes = limits.cache ? limits.cache->bytes() : 0;
    if (const auto& pool = limits.all_memory)
        out.memory.parts.push_back(
            {.title = "running queries", .bytes = std::max(pool->used(), cached_bytes) - cached_bytes});
    if (cached_bytes > 0) out.memory.parts.push_back({.title = "query result cache", .bytes = cached_bytes});
}

}  // namespace belfry::app
