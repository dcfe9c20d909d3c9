#include "base/log.h"
#include "store/metric/part_meta.h"
#include "store/metric/stats.h"
#include "store/metric/store_impl.h"

namespace belfry::store {

Result<std::unique_ptr<MetricStore>> MetricStore::open(FileSystem& files, Clock& clock, Options options) {
    TRY(files.make_dirs(options.dir));
    auto store = std::make_unique<MetricStoreImpl>(files, clock, std::move(options));
    TRY(store->recover_with_series().context("open the metric store"));
    return std::unique_ptr<MetricStore>(std::move(store));
}

MetricStoreImpl::MetricStoreImpl(FileSystem& files, Clock& clock, Options options)
    : Lifecycle(files,
                clock,
                stats::shelf,
                {.folder = {options.dir, "samples", options.crash_point},
                 .retention = {.keep_ms = options.config.retention_ms,
                               .bytes_max = options.config.retention_bytes,
                               .is_layered = true},
                 .flush_interval_ms = options.config.seal_interval_ms,
                 .compaction_interval_ms = options.config.fold_interval_ms,
                 .head_bytes_max = options.config.head_bytes_max,
                 .head_bytes_key = "metric.head_bytes_max",
                 .check_values = check_metric_values,
                 .origin = options.origin,
                 .expiry_age_ms = [config = options.config] { return expiry_age_ms(config); }}),
      options_(std::move(options)),
      last_keep_ms_(clock.monotonic_ms()),
      last_apply_ms_(clock.monotonic_ms()) {}

model::DataChanges MetricStoreImpl::changes_since(const model::Revision& known) const {
    shelf_.changes().record_expiry(retentions_of(options_.config.retention_rules), kept_now_ms());
    return shelf_.changes().since(known);
}

Status MetricStoreImpl::apply(const model::MetricBatch& batch, uint64_t offset) {
    if (offset < applied_offset()) return {};
    if (!batch.deletions.empty()) TRY(erase(batch).context("delete series"));
    const auto lock = TRY(begin_write());
    if (!batch.series.empty()) {
        const std::lock_guard index_lock(index_.mutex());
        record_day_.store(batch.series_day);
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
            if (it != metadata_.end() && it->second == m) continue;
            if (it == metadata_.end() && metadata_.size() >= options_.config.metadata_max) {
                stats::metadata_dropped.add();
                continue;
            }
            metadata_[key] = m;
            changed_metadata_.insert(std::move(key));
        }
    }
    const HeadEpoch::Applied done = live_->apply(batch, index_);
    if (!batch.times_ms.empty())
        shelf_.changes().record(std::ranges::min(batch.times_ms), std::ranges::max(batch.times_ms));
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
    set_applied(offset);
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
    manifest.leave_out(gone);
    std::erase_if(parts, [&](const auto& f) { return gone.contains(f->name); });
    std::erase_if(seals, [&](const auto& f) { return gone.contains(f->name); });
    manifest.drop_spent_tombstones();
}

Status MetricView::open(const std::string& directory, const FileEntry& entry, kv::Origin* origin) {
    std::shared_ptr<const MetricFile> opened = TRY(open_metric_file(directory, entry.name, entry.kind, origin));
    const auto known = std::ranges::find(parts, entry.name, &MetricFile::name);
    if (known != parts.end())
        *known = std::move(opened);
    else
        add(entry.kind, std::move(opened));
    return {};
}

void MetricView::add(FileKind kind, std::shared_ptr<const MetricFile> file) {
    if (kind == FileKind::series) return;
    auto& files = is_in_span(kind) ? parts : seals;
    const auto next = std::ranges::upper_bound(files, file->name, has_lower_seq, &MetricFile::name);
    files.insert(next, std::move(file));
}

const kv::ReadFile* MetricView::find(const std::string& name) const {
    for (const auto& file : is_flushed(name) ? seals : parts)
        if (file->name == name) return file->file.get();
    return nullptr;
}

std::pair<int64_t, int64_t> MetricView::sealed_times() const {
    std::pair<int64_t, int64_t> out{INT64_MAX, INT64_MIN};
    for (const auto& seal : seals)
        if (seal->meta.samples > 0)
            out = {std::min(out.first, seal->meta.min_ms), std::max(out.second, seal->meta.max_ms)};
    return out;
}

HeadLoad MetricStoreImpl::load_of(const MetricHead& head) const {
    return {head.samples() == 0 && !head.has_changes && head.exemplars().count() == 0, head.memory_bytes(),
            head.max_time_ms()};
}

bool MetricStoreImpl::is_idle() const {
    return clock_.monotonic_ms() - last_apply_ms_ >= std::max(options_.config.idle_ms, 4 * usual_gap_ms_);
}

bool MetricStoreImpl::is_flush_due(const MetricHead& head, int64_t /*since_flush_ms*/) const {
    const MetricStoreConfig& config = options_.config;
    stats::head_exemplars.set(static_cast<double>(head.exemplars().count()));
    return head.samples() > config.seal_samples_max || (is_idle() && head.samples() >= config.idle_samples_min);
}

bool MetricStoreImpl::is_compaction_due(uint64_t flushed_items) {
    const MetricStoreConfig& config = options_.config;
    const std::lock_guard lock(write_mutex_);
    return flushed_items > config.fold_samples_max || (is_idle() && flushed_items >= config.idle_samples_min) ||
           ((clean_wanted_ || fold_wanted_) && flushed_items > 0);
}

}  // namespace belfry::store
