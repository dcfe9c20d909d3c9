#include "base/log.h"
#include "store/metric/part_meta.h"
#include "store/metric/stats.h"
#include "store/metric/store_impl.h"

namespace belfry::store {
namespace {

constexpr uint64_t HEADS_IN_TROUBLE = 2;  // so much more than usual is held while no file can be written

}  // namespace

Result<std::unique_ptr<MetricStore>> MetricStore::open(FileSystem& files, Clock& clock, Options options) {
    TRY(files.make_dirs(options.dir));
    auto store = std::make_unique<MetricStoreImpl>(files, clock, std::move(options));
    TRY(store->recover().context("open the metric store"));
    return std::unique_ptr<MetricStore>(std::move(store));
}

MetricStoreImpl::MetricStoreImpl(FileSystem& files, Clock& clock, Options options)
    : clock_(clock),
      options_(std::move(options)),
      shelf_(files, clock, stats::shelf, {options_.dir, "samples", options_.crash_point}),
      housekeeping_(clock, stats::shelf.work_failing),
      last_seal_ms_(clock.monotonic_ms()),
      last_fold_ms_(clock.monotonic_ms()),
      last_keep_ms_(clock.monotonic_ms()),
      live_(std::make_shared<HeadEpoch>(options_.config)),
      last_apply_ms_(clock.monotonic_ms()) {}

Status MetricStoreImpl::apply(const model::MetricBatch& batch, uint64_t offset) {
    if (offset < applied_offset()) return {};
    if (!batch.deletions.empty()) TRY(erase(batch).context("delete series"));
    const std::lock_guard lock(write_mutex_);
    if (sealing_fails_ && live_->memory_bytes() > HEADS_IN_TROUBLE * options_.config.head_bytes_max)
        return make_error(
            Code::try_again,
            "{} MiB of samples are held in memory because they cannot be flushed to disk (metric.head_bytes_max)",
            live_->memory_bytes() >> 20);
    if (!batch.series.empty()) {
        const std::lock_guard index_lock(index_.mutex());
        record_day_.store(std::max(record_day_.load(), batch.series_day));
        for (const auto& series : batch.series) {
            const model::LabelsView labels = batch.labels(series);
            if (!model::Labels::is_canonical(labels.bytes())) {
                return make_error(Code::corrupt, "record {}: labels of series {} are not canonical", offset, series.id);
            }
            changed_slots_.push_back(index_.add(series.id, labels, batch.series_day));
        }
        stats::head_series.set(static_cast<double>(index_.series_count()));
    }
    if (!batch.metadata.empty()) {
        const std::lock_guard metadata_lock(metadata_mutex_);
        for (const model::MetricMetadata& m : batch.metadata) {
            MetadataKey key(m.tenant, m.name);
            const auto it = metadata_.find(key);
            if (it != metadata_.end() ? it->second == m : metadata_.size() >= options_.config.metadata_max) continue;
            metadata_[key] = m;
            changed_metadata_.insert(std::move(key));
        }
    }
    const HeadEpoch::Applied done = live_->apply(batch, index_);
    applied_samples_.fetch_add(done.samples, std::memory_order_relaxed);
    out_of_order_samples_.fetch_add(done.out_of_order, std::memory_order_relaxed);
    dropped_samples_.fetch_add(done.unknown, std::memory_order_relaxed);
    stats::samples_applied.add(done.samples);
    stats::samples_out_of_order.add(done.out_of_order);
    stats::exemplars_applied.add(batch.exemplars.size());
    stats::exemplars_dropped.add(done.exemplars_dropped);
    if (done.unknown > 0) {
        stats::samples_unknown.add(done.unknown);
        static LogLimiter limiter;
        uint64_t suppressed = 0;
        if (limiter.allow(&suppressed)) {
            log_error("store", "samples refer to series that have no series record in the WAL",
                      {{"samples", done.unknown}, {"offset", offset}});
        }
    }
    const int64_t now_ms = clock_.monotonic_ms();
    usual_gap_ms_ = std::max(now_ms - last_apply_ms_, usual_gap_ms_ - usual_gap_ms_ / 64);
    last_apply_ms_ = now_ms;
    applied_offset_.store(offset + 1, std::memory_order_release);
    return {};
}

void MetricStoreImpl::head_labels(std::span<const model::HeadId> ids,
                                  const std::function<void(size_t place, std::string_view canonical)>& visit) const {
    const std::shared_lock lock(index_.mutex());
    std::string labels;
    HeadIndex::LastPage last_page;
    for (size_t i = 0; i < ids.size(); ++i) {
        labels.clear();
        const Slot slot = index_.slot_of(ids[i], last_page);
        if (slot != NO_SLOT && index_.contains(slot)) index_.append_labels(slot, true, labels);
        visit(i, labels);
    }
}

void MetricStoreImpl::for_each_head_series(
    const std::function<void(model::HeadId id, model::LabelsView labels, int32_t logged_day)>& visit) const {
    const std::shared_lock lock(index_.mutex());
    std::string labels;
    index_.for_each([&](Slot slot) {
        labels.clear();
        index_.append_labels(slot, true, labels);
        visit(index_.head_id(slot), model::LabelsView(labels), index_.logged_day(slot));
    });
}

model::HeadId MetricStoreImpl::next_head_id() const {
    const std::shared_lock lock(index_.mutex());
    return index_.next_head_id();
}

void MetricView::leave_out(const std::set<std::string>& gone) {
    std::erase_if(manifest.files, [&](const FileEntry& f) { return gone.contains(f.name); });
    std::erase_if(parts, [&](const auto& f) { return gone.contains(f->name); });
    std::erase_if(seals, [&](const auto& f) { return gone.contains(f->name); });
    manifest.drop_spent_tombstones();
}

int64_t MetricStoreImpl::kept_now_ms() const {
    const std::shared_ptr<const MetricView> v = shelf_.view();
    int64_t newest_ms = std::numeric_limits<int64_t>::min();
    for (const auto& epoch : v->epochs)
        newest_ms = std::max(newest_ms, epoch->max_time_ms());
    return store::kept_now_ms(clock_, v->manifest.files, newest_ms);
}

// ---------------------------------------------------------------- housekeeping

Status MetricStoreImpl::seal() {
    const std::lock_guard lock(work_mutex_);
    return seal_now();
}

Status MetricStoreImpl::compact() {
    const std::lock_guard lock(work_mutex_);
    TRY(seal_now());
    TRY(fold(true));
    return keep(true);
}

Status MetricStoreImpl::snapshot(const std::string& directory, bool with_head) {
    const std::lock_guard lock(work_mutex_);
    if (with_head) TRY(seal_now());
    return shelf_.snapshot(directory);
}

Status MetricStoreImpl::maintain() {
    const std::lock_guard lock(work_mutex_);
    Status first_error;
    const MetricStoreConfig& config = options_.config;
    const int64_t now_ms = clock_.monotonic_ms();
    std::shared_ptr<HeadEpoch> live;
    bool idle = false;
    {
        const std::lock_guard write_lock(write_mutex_);
        live = live_;
        idle = now_ms - last_apply_ms_ >= std::max(config.idle_ms, 4 * usual_gap_ms_);
    }
    stats::head_bytes.set(static_cast<double>(live->memory_bytes()));
    stats::head_exemplars.set(static_cast<double>(live->exemplars().count()));
    const bool seal_due = now_ms - last_seal_ms_ >= config.seal_interval_ms ||
                          live->memory_bytes() > config.head_bytes_max || live->samples() > config.seal_samples_max ||
                          (idle && live->samples() >= config.idle_samples_min) || !frozen_.empty();
    if (seal_due && (applied_offset() > covered_offset() || !frozen_.empty()))
        housekeeping_.attempt(
            "seal", [&] { return seal_now(); }, first_error);

    uint64_t sealed = 0;
    for (const auto now = shelf_.view(); const auto& seal : now->seals)
        sealed += seal->meta.samples;
    const bool fold_due = (now_ms - last_fold_ms_ >= config.fold_interval_ms && !shelf_.view()->seals.empty()) ||
                          sealed > config.fold_samples_max || (idle && sealed >= config.idle_samples_min);
    if (fold_due || (clean_wanted_ && sealed > 0))
        housekeeping_.attempt(
            "fold", [&] { return fold(false); }, first_error);
    housekeeping_.attempt(
        "rewrite", [&] { return keep(false); }, first_error);
    housekeeping_.attempt(
        "retention",
        [&] {
            return shelf_.drop_expired({.keep_ms = config.retention_ms, .bytes_max = config.retention_bytes},
                                       kept_now_ms());
        },
        first_error);
    return first_error;
}

}  // namespace belfry::store
