#include "app/components/insights.h"

#include "insight/analyzer.h"
#include "insight/routes.h"

namespace belfry::app {

InsightComponent::InsightComponent(Shared& shared,
                                   QueryComponent& queries,
                                   datapath::Traces& traces,
                                   EntityComponent& entities)
    : shared_(shared),
      analyzer_(std::make_unique<insight::Analyzer>(
          insight::Analyzer::Parts{shared.clock,
                                   shared.config.insights,
                                   {queries.source(), queries.lines(), traces.source()},
                                   queries.workers(),
                                   entities.index()})) {}

InsightComponent::~InsightComponent() = default;

void InsightComponent::add_routes(http::Router& router) {
    insight::add_insight_routes(router, {shared_.clock, *analyzer_, shared_.config.query});
}

}  // namespace belfry::app
