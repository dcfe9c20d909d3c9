#include "app/components/trends.h"

#include "api/belfry/services.h"

namespace belfry::app {

Status TrendComponent::open() {
    runner_ = TRY(trend::TrendRunner::open({.queue = log_.queue(),
                                            .files = shared_.files,
                                            .clock = shared_.clock,
                                            .path = shared_.data.path() + "/trends/counts",
                                            .config = {},
                                            .sink =
                                                [this, write = metrics_.sink("trend")](const ingest::WireBatch& batch) {
                                                    // every node counts, the leader writes
                                                    return shared_.leadership.leads_now()
                                                               ? write(batch)
                                                               : Result<ingest::WriteOutcome>(ingest::WriteOutcome());
                                                },
                                            .replicated = !shared_.leadership.alone()})
                      .context("open the trends"));
    return {};
}

Status TrendComponent::copy_to(const SnapshotRequest& request) {
    return runner_->copy_to(request.directory + "/trends/counts").context("snapshot of the span metrics");
}

void TrendComponent::add_routes(http::Router& router) {
    api::add_service_routes(router,
                            {.engine = queries_.engine(), .clock = shared_.clock, .limits = shared_.config.query});
}

}  // namespace belfry::app
