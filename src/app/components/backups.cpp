#include "app/components/backups.h"

namespace belfry::app {

Status BackupComponent::open() {
    snapshots_ = std::make_unique<Snapshots>(
        Snapshots::Parts{.files = shared_.files,
                         .clock = shared_.clock,
                         .directory = shared_.data.snapshots(),
                         .copy_to = [this](const std::string& directory, bool with_head) {
                             return all_.copy_to(shared_.files, {.directory = directory, .with_head = with_head});
                         }});
    keeper_ = std::make_unique<StoreKeeper>(
        metrics_.store(), *snapshots_,
        [this](std::string_view tenant, const model::Matchers& matchers, model::TimeRange range) {
            return metrics_.erase(tenant, matchers, range);
        },
        shared_.config.metric_store.tombstones_max);
    return snapshots_->clean().context("remove incomplete snapshots");
}

void BackupComponent::add_routes(http::Router& router) {
    api::add_store_admin_routes(router, *keeper_);
}

}  // namespace belfry::app
