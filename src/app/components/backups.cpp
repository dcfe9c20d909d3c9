#include "app/components/backups.h"

namespace belfry::app {

Status BackupComponent::open() {
    snapshots_ = std::make_unique<Snapshots>(Snapshots::Parts{
        .files = shared_.files,
        .clock = shared_.clock,
        .directory = shared_.data.snapshots(),
        .copy_to =
            [this](const std::string& directory, bool with_head) {
                return all_.copy_to(shared_.files, {.directory = directory, .with_head = with_head});
            },
        .copy_node_files = [this](const std::string& directory) { return copy_node_files(directory); }});
    keeper_ = std::make_unique<StoreKeeper>(
        metrics_.store(), *snapshots_,
        [this](std::string_view tenant, const model::Matchers& matchers, model::TimeRange range) {
            return metrics_.erase(tenant, matchers, range);
        },
        shared_.config.metric_store.tombstones_max);
    return snapshots_->clean().context("remove incomplete snapshots");
}

// These files are replaced atomically, so a hard link is a consistent copy. The read positions are taken before the stores, so
// that a restore may read a line twice but skips none.
Status BackupComponent::copy_node_files(const std::string& directory) const {
    FileSystem& files = shared_.files;
    const DataDir& data = shared_.data;
    std::vector<std::string> paths = {data.line_sources()};
    if (files.exists(data.certificates()))
        for (const std::string& name : TRY(files.list(data.certificates())))
            paths.push_back(data.certificates() + "/" + name);
    for (const std::string& path : paths) {
        if (!files.exists(path)) continue;
        const std::string copy = directory + path.substr(data.path().size());
        TRY(files.make_dirs(parent_dir(copy)));
        TRY(files.link(path, copy));
        TRY(files.sync_dir(parent_dir(copy)));
    }
    return {};
}

void BackupComponent::add_routes(http::Router& router) {
    api::add_store_admin_routes(router, *keeper_);
}

}  // namespace belfry::app
