#include "base/log.h"
#include "store/metric/hidden.h"
#include "store/metric/store_impl.h"

// A deletion stands in the log and erases what stands before it. When it is applied the head is sealed, so that all it
// concerns is in files and nothing else is; a tombstone in the manifest then hides it in these files, and folds leave
// it out of everything they write. Where whole series go, a fold follows at once, so that the head forgets them. Until
// the next seal covers the record a crash only means that this is done once more.

namespace belfry::store {
namespace {

// A histogram or summary is described by its family's name.
constexpr std::string_view FAMILY_SUFFIXES[] = {"_bucket", "_sum", "_count", "_total", "_info", "_created"};

}  // namespace

Status MetricStoreImpl::erase(const model::MetricBatch& batch) {
    if (batch.deletions.size() == 1 && batch.deletions.front() == cleanup_request()) {
        const std::lock_guard view_lock(flush_mutex_);  // a running compaction must not hold up the WAL consumer
        MetricView requested = *shelf_.view();
        if (requested.manifest.tombstones.empty()) return {};
        requested.manifest.add_tombstone(cleanup_request());
        clean_tombstones();
        return shelf_.publish(std::move(requested));
    }
    // With an origin, later records wait neither for a download nor for a compaction, which may be downloading.
    const kv::CachedPagesOnly no_downloads;
    const bool is_cached = options_.origin != nullptr;
    const std::unique_lock lock =
        is_cached ? std::unique_lock(compaction_mutex_, std::try_to_lock) : std::unique_lock(compaction_mutex_);
    std::unique_lock flush_lock(flush_mutex_);
    outdate_compaction(!lock.owns_lock());
    TRY(flush());
    const bool drops_metadata = !options_.config.keeps_unused_metadata && !is_cached;
    MetricView next = *shelf_.view();
    std::set<MetadataKey> names;
    bool whole_series = false;
    for (const model::MetricDeletion& deletion : batch.deletions) {
        next.manifest.add_tombstone(deletion);
        if (deletion.range != model::ALL_TIMES) continue;
        whole_series = true;
        if (!drops_metadata) continue;
        // The names serve only to drop metadata, so corruption must not block the deletion.
        if (Status named = metric_names(next, deletion, names); !named && !is_corruption(named.error())) return named;
    }
    next.manifest.drop_spent_tombstones();
    shelf_.crash_point("erase.sealed");
    TRY(shelf_.publish(std::move(next)));
    shelf_.changes().record(INT64_MIN, INT64_MAX);
    flush_lock.unlock();
    shelf_.crash_point("erase.published");
    if (!whole_series) return {};
    {
        const std::lock_guard index_lock(index_.mutex());
        for (const model::MetricDeletion& deletion : batch.deletions) {
            if (deletion.range != model::ALL_TIMES) continue;
            for (const Slot slot : TRY(find_series(index_, deletion.tenant, deletion.matchers)))
                index_.expire(slot);
        }
    }
    if (drops_metadata) TRY(forget_metadata(names));
    if (is_cached) {
        if (!lock.owns_lock() || !open_deferred(INT64_MIN).ok() || !compact_flushed(false).ok()) fold_wanted_ = true;
        return {};
    }
    // The tombstone holds whatever happens now: a fold that fails is done again later.
    if (auto folded = compact_flushed(false); !folded && !housekeeping_.stopped())
        log_error("store", "deleted series remain on disk until the next compaction",
                  {{"error", folded.error().message}});
    return {};
}

// The names of the series that go.
Status MetricStoreImpl::metric_names(const MetricView& v,
                                     const model::MetricDeletion& deletion,
                                     std::set<MetadataKey>& names) const {
    {
        const std::shared_lock lock(index_.mutex());
        for (const Slot slot : TRY(find_series(index_, deletion.tenant, deletion.matchers)))
            names.emplace(deletion.tenant, index_.value(slot, model::METRIC_NAME));
    }
    for (const auto& part : v.parts) {
        PartIndex index(*part);
        for (const uint32_t id : TRY(find_series(index, deletion.tenant, deletion.matchers)))
            names.emplace(deletion.tenant, TRY(index.value(id, model::METRIC_NAME)));
    }
    return {};
}

// Drops what was said about names that have no series any more.
Status MetricStoreImpl::forget_metadata(const std::set<MetadataKey>& names) {
    std::set<MetadataKey> families;
    for (const auto& [tenant, name] : names) {
        families.emplace(tenant, name);
        for (const std::string_view suffix : FAMILY_SUFFIXES) {
            if (name.ends_with(suffix)) families.emplace(tenant, name.substr(0, name.size() - suffix.size()));
        }
    }
    {
        const std::lock_guard lock(metadata_mutex_);
        std::erase_if(families, [&](const MetadataKey& key) { return !metadata_.contains(key); });
    }
    for (const MetadataKey& key : families) {
        const Result<bool> is_used = has_family(key);
        if (!is_used && !is_corruption(is_used.error())) return is_used.error();
        if (!is_used || *is_used) continue;
        const std::lock_guard write_lock(write_mutex_);  // changed_metadata_
        const std::lock_guard lock(metadata_mutex_);
        metadata_.erase(key);
        changed_metadata_.erase(key);
        series_file_is_old_ = true;
    }
    return {};
}

// Is there a series of this name, or of one that the name describes?
Result<bool> MetricStoreImpl::has_family(const MetadataKey& key) const {
    std::vector<model::Matchers> selectors;
    const auto add = [&](std::string name) -> Status {
        selectors.push_back(
            {TRY(model::Matcher::make(model::Matcher::Op::equal, std::string(model::METRIC_NAME), std::move(name)))});
        return {};
    };
    TRY(add(key.second));
    for (const std::string_view suffix : FAMILY_SUFFIXES)
        TRY(add(key.second + std::string(suffix)));
    const std::shared_ptr<const MetricView> v = shelf_.view();
    {
        const std::shared_lock lock(index_.mutex());
        for (const model::Matchers& matchers : selectors) {
            const Ids slots = TRY(find_series(index_, key.first, matchers));
            if (std::any_of(slots.begin(), slots.end(), [&](Slot slot) { return !index_.is_expired(slot); }))
                return true;
        }
    }
    const Hidden hidden(v->manifest, options_.config.retention_rules, kept_now_ms());
    for (const auto& part : v->parts) {
        PartIndex index(*part);
        for (const model::Matchers& matchers : selectors) {
            const Ids ids = TRY(hidden.visible(*part, index, key.first, TRY(find_series(index, key.first, matchers))));
            if (!ids.empty()) return true;
        }
    }
    return false;
}

}  // namespace belfry::store
