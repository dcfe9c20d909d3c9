#include "app/components/backups.h"

#include "base/file_copy.h"
#include "datapath/missing_data.h"

namespace belfry::app {

Status BackupComponent::open() {
    snapshots_ = std::make_unique<Snapshots>(
        Snapshots::Parts{.files = shared_.files,
                         .clock = shared_.clock,
                         .directory = shared_.data.snapshots(),
                         .data = shared_.data.path(),
                         .copy_to = [this](const std::string& directory, bool with_head) -> Status {
                             TRY(all_.copy_to(shared_.files, {.directory = directory, .with_head = with_head}));
                             return datapath::check_snapshot_is_complete(shared_.files, datapath::Layout(directory));
                         },
                         .copy_node_files = [this](const std::string& directory) { return copy_node_files(directory); },
                         .pace = [this](uint64_t) -> Status {
                             if (all_.is_stopping())
                                 return make_error(Code::unavailable, "the server is shutting down");
                             return {};
                         }});
    keeper_ = std::make_unique<StoreKeeper>(
        metrics_.store(), *snapshots_,
        [this](std::string_view tenant, const model::Matchers& matchers, model::TimeRange range) -> Result<bool> {
            query::Context context(tenant, shared_.config.query, shared_.clock);
            return !TRY(series_.label_names(context, {range, {matchers}, 1})).empty();
        },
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
    std::vector<std::string> paths;
    for (const datapath::Entry& row : datapath::ENTRIES) {
        const std::string path = shared_.data.path_of(row);
        if (!row.in_backup || row.scope != datapath::Entry::Scope::local || !files.exists(path)) continue;
        if (!files.exists(path + "/."))
            paths.push_back(path);
        else
            for (const std::string& name : TRY(files.list(path)))
                paths.push_back(fmt::format("{}/{}", path, name));
    }
    for (const std::string& path : paths) {
        const std::string copy = directory + path.substr(shared_.data.path().size());
        TRY(files.make_dirs(parent_dir(copy)));
        TRY(link_or_copy(files, path, copy));
        TRY(files.sync_dir(parent_dir(copy)));
    }
    return {};
}

void BackupComponent::add_routes(http::Router& router) {
    api::add_store_admin_routes(router, *keeper_);
}

}  // namespace belfry::app
