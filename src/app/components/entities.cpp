#include "app/components/entities.h"

#include "app/demo/demo.h"
#include "entity/index.h"
#include "entity/routes.h"

#include <algorithm>
#include <utility>

namespace belfry::app {

EntityComponent::EntityComponent(Shared& shared,
                                 QueryComponent& queries,
                                 datapath::Traces& traces,
                                 CatalogComponent& catalog)
    : shared_(shared),
      catalog_(catalog),
      index_(std::make_unique<entity::Index>(shared.clock,
                                             shared.config.entities,
                                             entity::Sources{queries.source(), queries.lines(), traces.source()},
                                             shared.config.query)) {}

EntityComponent::~EntityComponent() = default;

void EntityComponent::add_routes(http::Router& router) {
    entity::add_entity_routes(router, *index_);
}

void EntityComponent::add_status(api::StatusFacts& out) const {
    size_t largest = 0;
    for (const auto& [tenant, snapshot] : index_->snapshots()) {
        const entity::Observations& observations = snapshot->graph.observations();
        largest = std::max(largest, observations.all().size());
        if (!observations.is_truncated()) continue;
        out.problems.push_back({.sentence = "The entity index of tenant " + tenant +
                                            " is full, so some pods, hosts or services are not listed. Their telemetry "
                                            "is still stored. Raise entities.label_sets_max.",
                                .check = model::HealthCheck::collection,
                                .subject = "entities",
                                .tenant = tenant});
    }
    out.limits.push_back({.key = "entities.label_sets_max",
                          .value = static_cast<double>(shared_.config.entities.label_sets_max),
                          .used = static_cast<double>(largest),
                          .unit = "label sets"});
}

void EntityComponent::every_second() {
    const bool has_demo = Demo::is_on(catalog_.catalog());
    if (std::exchange(had_demo_, has_demo) != has_demo) index_->invalidate(std::string(model::DEFAULT_TENANT));
}

void EntityComponent::every_minute() {
    index_->maintain();
}

void EntityComponent::stop() {
    index_->stop();
}

}  // namespace belfry::app
