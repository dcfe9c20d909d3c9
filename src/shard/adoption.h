#pragma once

#include "catalog/changes.h"
#include "datapath/data_path.h"
#include "shard/shard_state.h"

#include <optional>

namespace belfry::shard {

/// How far `belfry shards adopt` has moved the data from before sharding into `ADOPTED_SHARD`. A document in the catalog.
struct Adoption {
    enum class Stage {
        uploading,
        complete,       // queries read the adopted shard instead of the local stores
        local_deleted,  // the bucket has the only copy
        canceled,
    };
    Stage stage = Stage::uploading;
    int64_t offset = 0;         // in `ADOPTED_PARTITION`; the local stores have all deletions below it
    int64_t id = 0;             // differs from that of a canceled adoption
    bool is_recovered = false;  // it was found in the bucket, so the local stores may hold other data

    /// Nothing if it was canceled.
    [[nodiscard]] static std::optional<Adoption> find(const catalog::Catalog& catalog);
    [[nodiscard]] static bool is_known(const catalog::Catalog& catalog, int64_t id);
    /// Both on the leader only.
    [[nodiscard]] Status save(catalog::Changes& changes) const;
    [[nodiscard]] Status cancel(catalog::Changes& changes) const;

    [[nodiscard]] std::string_view stage_name() const;
    /// An empty file in each checkpoint of this adoption.
    [[nodiscard]] std::string marker_name() const;
    [[nodiscard]] bool is_uploaded(const ShardState& state) const;
    /// Links the files of the local stores into a new directory. Fails if they are damaged.
    [[nodiscard]] Status snapshot(FileSystem& files, datapath::DataPath& local, const std::string& target) const;
};

/// Keeps only the recent samples of threshold alarms. Flushed files follow once they are compacted, so call it repeatedly.
[[nodiscard]] Status delete_local_copies(datapath::DataPath& local, int64_t now_ms);

}  // namespace belfry::shard
