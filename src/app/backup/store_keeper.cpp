#include "app/backup/store_keeper.h"

#include "store/metric/manifest.h"

namespace belfry::app {

Status StoreKeeper::erase(std::string_view tenant, const model::Matchers& matchers, model::TimeRange range) {
    if (metrics_.status().tombstones >= tombstones_max_) {
        return make_error(Code::exhausted,
                          "{} tombstones exist, which is the limit (metric.tombstones_max): remove them with POST "
                          "/api/v1/admin/tsdb/clean_tombstones",
                          tombstones_max_);
    }
    return erase_(tenant, matchers, range);
}

Status StoreKeeper::clean_tombstones() {
    const model::MetricDeletion& request = store::cleanup_request();
    return erase_(request.tenant, request.matchers, request.range);
}

Result<std::vector<api::SnapshotEntry>> StoreKeeper::snapshots() {
    std::vector<api::SnapshotEntry> out;
    for (Snapshots::Entry& entry : TRY(snapshots_.list()))
        out.push_back({std::move(entry.name), entry.bytes});
    return out;
}

Result<http::BodyParts> StoreKeeper::backup() {
    return http::BodyParts(TRY(snapshots_.stream()));
}

}  // namespace belfry::app
