#pragma once

#include "ingest/metric/writer.h"
#include "shard/reads.h"

#include <map>
#include <mutex>
#include <unordered_map>
#include <unordered_set>

namespace belfry::shard {

/// Applies a tenant's series limits across all shards, before a write is acknowledged. For series that this node has not seen, it
/// asks the shards. Concurrent writes can exceed a limit slightly, and while a shard is unavailable, only the shards' own limits
/// apply. Any thread.
class SeriesAdmission {
  public:
    /// The references outlive this.
    SeriesAdmission(const ingest::MetricConfig& limits, const ShardReader& reader) : limits_(limits), reader_(reader) {}

    /// Rejects the series of `valid` that would exceed a limit.
    void apply(const ingest::WireBatch& batch, ingest::ValidRows& valid);

  private:
    using Series = ingest::ValidRows::Series;
    /// Why a series is rejected, by its hash.
    using Rejections = std::unordered_map<uint64_t, std::shared_ptr<const std::string>>;
    struct Tenant {
        std::unordered_set<uint64_t> admitted;
        uint64_t created = 0;  // counts the series that may have been new
        // From the last census; valid until then (monotonic).
        int64_t valid_until_ms = 0;
        Rejections rejected;
        uint64_t allowance = 0;  // series that may be admitted without asking
    };
    /// The sum of the shards' answers.
    [[nodiscard]] Result<ingest::SeriesCensus> take_census(std::string_view tenant,
                                                           const std::vector<const Series*>& unknown) const;
    /// With `mutex_` held. `concurrent` series were admitted during the census.
    void decide(const std::vector<const Series*>& unknown,
                const ingest::SeriesCensus& census,
                uint64_t concurrent,
                Tenant& tenant,
                Rejections& out) const;

    const ingest::MetricConfig& limits_;
    const ShardReader& reader_;
    std::mutex mutex_;  // guards what follows; the times are monotonic
    std::map<std::string, std::shared_ptr<Tenant>, std::less<>> tenants_;
    int64_t forget_ms_ = 0;
    int64_t paused_until_ms_ = 0;
};

}  // namespace belfry::shard
