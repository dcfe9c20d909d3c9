#include "shard/file_cache.h"

#include "base/log.h"
#include "shard/stats.h"

namespace belfry::shard {
namespace {

struct EvictionCandidate {
    store::Store* store = nullptr;
    std::shared_ptr<const kv::CachedFile> file;
    uint64_t last_use = 0;
    uint64_t freed_bytes = 0;
};

LogLimiter eviction_error_log;

}  // namespace

CacheTrim trim_cache(FileSystem& files,
                     std::span<store::Store* const> stores,
                     const BucketOrigin& origin,
                     uint64_t bytes_max) {
    CacheTrim out;
    std::vector<EvictionCandidate> candidates;
    for (store::Store* store : stores) {
        for (const auto& file : store->cached_files()) {
            const Result<uint64_t> bytes = files.disk_usage(file->path());
            if (!bytes.ok()) continue;  // a compaction has just removed it
            out.cached_bytes += *bytes;
            if (!file->is_stub() && *bytes > file->stub_bytes() && origin.has_intact(file->path()))
                candidates.push_back({store, file, file->last_use(), *bytes - file->stub_bytes()});
        }
    }
    std::ranges::sort(candidates, {}, &EvictionCandidate::last_use);
    for (const EvictionCandidate& candidate : candidates) {
        if (out.cached_bytes <= bytes_max) break;
        const Result<bool> evicted = candidate.store->evict_file(*candidate.file);
        if (uint64_t more = 0; !evicted.ok() && eviction_error_log.allow(&more))
            log_warn("shard", "cannot evict a file", {{"error", evicted.error().message}, {"more", more}});
        if (!evicted.ok() || !*evicted) continue;
        shard_cache_evictions_total.add();
        out.cached_bytes -= candidate.freed_bytes;
        out.evicted_paths.push_back(candidate.file->path());
    }
    return out;
}

}  // namespace belfry::shard
