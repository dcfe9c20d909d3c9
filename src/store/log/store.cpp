#include "base/log.h"
#include "base/time_units.h"
#include "store/log/stats.h"
#include "store/log/store_impl.h"

#include <cmath>
#include <map>

namespace belfry::store {
namespace {

constexpr uint64_t HEADS_IN_TROUBLE = 2;  // so much more than usual is held while no file can be written
constexpr int64_t MS_NS = 1'000'000;
// What logs.retention_bytes allows is in so many parts at least, so that it is kept to by removing one after the other.
constexpr uint64_t PARTS_LEAST = 8;
constexpr uint64_t PART_BYTES_LEAST = 1ULL << 20;

}  // namespace

Result<std::unique_ptr<LogStore>> LogStore::open(FileSystem& files, Clock& clock, Options options) {
    TRY(files.make_dirs(options.directory));
    auto store = std::make_unique<LogStoreImpl>(files, clock, std::move(options));
    TRY(store->recover().context("open the log store"));
    return std::unique_ptr<LogStore>(std::move(store));
}

LogStoreImpl::LogStoreImpl(FileSystem& files, Clock& clock, Options options)
    : clock_(clock),
      options_(std::move(options)),
      shelf_(files, clock, log_stats::shelf, {options_.directory, "lines", options_.crash_point}),
      housekeeping_(clock, log_stats::shelf.work_failing),
      last_fold_ms_(clock.monotonic_ms()),
      last_seal_ms_(clock.monotonic_ms()),
      live_(std::make_shared<LogEpoch>()) {}

Status LogStoreImpl::recover() {
    LogView first;
    first.epochs.push_back(live_);
    TRY(shelf_.recover(std::move(first), [this](const FileEntry& entry, LogView& next) -> Status {
        next.files.push_back(TRY(LogFile::open(shelf_.directory(), entry.name)));
        return {};
    }));
    applied_offset_ = shelf_.covered_offset();
    return {};
}

void LogView::leave_out(const std::set<std::string>& gone) {
    manifest.leave_out(gone);
    std::erase_if(files, [&](const auto& f) { return gone.contains(f->name()); });
}

// ---------------------------------------------------------------- writing and reading

Status LogStoreImpl::apply(std::shared_ptr<const model::LogLines> lines, uint64_t offset) {
    if (offset < applied_offset()) return {};
    const std::lock_guard lock(write_mutex_);
    if (sealing_fails_ && live_->memory_bytes > HEADS_IN_TROUBLE * options_.config.head_bytes_max)
        return make_error(
            Code::try_again,
            "{} MiB of log lines are held in memory because they cannot be flushed to disk (logs.head_bytes_max)",
            live_->memory_bytes >> 20);
    const uint64_t count = lines->lines.size();
    if (count > 0) live_->add(lines, blocks_);
    applied_lines_.fetch_add(count, std::memory_order_relaxed);
    log_stats::lines_applied.add(count);
    applied_offset_.store(offset + 1, std::memory_order_release);
    return {};
}

Status LogStoreImpl::scan(std::string_view tenant,
                          const model::LogScan& scan,
                          model::LogOrder order,
                          const Meter& meter,
                          const Visit& visit) const {
    const std::shared_ptr<const LogView> v = shelf_.view();
    const int64_t now_ms = kept_now_ms();
    const LineScan::KeptFrom kept_from = [&](model::LabelsView stream) { return kept_from_ns(tenant, stream, now_ms); };
    Status done = LineScan(*v, tenant, scan, kept_from, meter).run(order, visit);
    if (!done && done.error().code == Code::damaged) shelf_.count_corrupt_read();
    return done;
}

Status LogStoreImpl::measure(std::string_view tenant,
                             const model::LogScan& scan,
                             const Meter& meter,
                             const VisitExtent& visit) const {
    const std::shared_ptr<const LogView> v = shelf_.view();
    const int64_t now_ms = kept_now_ms();
    const LineScan::KeptFrom kept_from = [&](model::LabelsView stream) { return kept_from_ns(tenant, stream, now_ms); };
    Status done = LineScan(*v, tenant, scan, kept_from, meter).measure(visit);
    if (!done && done.error().code == Code::damaged) shelf_.count_corrupt_read();
    return done;
}

namespace {

/// Sums up streams by their labels.
class VolumeSum {
  public:
    explicit VolumeSum(const model::LogScan& scan) : scan_(scan) {}

    [[nodiscard]] bool wants(std::string_view labels) const {
        const model::LabelsView stream(labels);
        return std::all_of(scan_.streams.begin(), scan_.streams.end(),
                           [&](const model::Matcher& m) { return m.matches(stream.get(m.name())); });
    }
    void add(std::string_view labels, const LineBlockSummary& block) {
        const int64_t begin_ns = std::max(block.begin_ns, scan_.from_ns);
        const int64_t end_ns = std::min(block.end_ns, scan_.to_ns - 1);
        if (begin_ns > end_ns) return;
        const double length = static_cast<double>(block.end_ns) - static_cast<double>(block.begin_ns) + 1;
        const double share = (static_cast<double>(end_ns) - static_cast<double>(begin_ns) + 1) / length;
        const auto part = [share](uint64_t all) {
            return static_cast<uint64_t>(std::ceil(static_cast<double>(all) * std::min(share, 1.0)));
        };
        LogStore::Volume& to = sums_[std::string(labels)];
        to.lines += part(block.lines);
        to.bytes += part(block.text_bytes);
        ++to.blocks;
    }
    [[nodiscard]] std::vector<LogStore::Volume> take() {
        std::vector<LogStore::Volume> out;
        for (auto& [labels, volume] : sums_) {
            volume.stream = model::Labels(model::LabelsView(labels));
            out.push_back(std::move(volume));
        }
        return out;
    }

  private:
    const model::LogScan& scan_;
    std::map<std::string, LogStore::Volume> sums_;
};

}  // namespace

std::vector<LogStore::Volume> LogStoreImpl::volumes(std::string_view tenant, const model::LogScan& scan) const {
    const std::shared_ptr<const LogView> v = shelf_.view();
    const int64_t now_ms = kept_now_ms();
    VolumeSum sum(scan);
    for (const auto& file : v->files) {
        const LogFile::Tenant* of = file->find_tenant(tenant);
        if (of == nullptr) continue;
        for (const LogFile::Stream& stream : of->streams) {
            if (!sum.wants(stream.labels)) continue;
            const model::LabelsView labels(stream.labels);
            const int64_t from_ns = kept_from_ns(tenant, labels, now_ms);
            for (const LineBlockSummary& block : stream.blocks) {
                const bool is_erased = v->manifest.erased(file->name(), tenant, labels, block.begin_ns, block.end_ns)
                                           .contain_all(block.begin_ns, block.end_ns);
                if (block.end_ns >= from_ns && !is_erased) sum.add(stream.labels, block);
            }
        }
    }
    for (const auto& epoch : v->epochs) {
        const std::shared_lock lock(epoch->mutex);
        const auto streams = epoch->tenants.find(tenant);
        if (streams == epoch->tenants.end()) continue;
        for (const auto& [labels, stream] : streams->second) {
            if (!sum.wants(labels)) continue;
            for (const auto& block : stream.blocks)
                sum.add(labels, block->summary);
            LineBlockSummary newest{.begin_ns = INT64_MAX, .end_ns = INT64_MIN};
            for (const LogEpoch::Piece& piece : stream.pieces)
                for (const model::LogLines::Line& line : piece.lines()) {
                    newest.begin_ns = std::min(newest.begin_ns, line.time_ns);
                    newest.end_ns = std::max(newest.end_ns, line.time_ns);
                    ++newest.lines;
                    newest.text_bytes += line.text.size();
                }
            if (newest.lines > 0) sum.add(labels, newest);
        }
    }
    return sum.take();
}

LogStoreStatus LogStoreImpl::status() const {
    LogStoreStatus out;
    const std::shared_ptr<const LogView> v = shelf_.view();
    shelf_.add_to(out, *v);
    housekeeping_.add_to(out);
    for (const auto& epoch : v->epochs) {
        out.head_lines += epoch->lines;
        out.head_bytes += epoch->memory_bytes;
        const int64_t oldest_ms = epoch->oldest_ns / MS_NS;
        if (epoch->lines > 0) out.oldest_ms = out.oldest_ms == 0 ? oldest_ms : std::min(out.oldest_ms, oldest_ms);
    }
    for (const FileEntry& file : out.files) {
        out.stored_lines += file.items;
        out.stored_streams += file.series;
    }
    out.applied_lines = applied_lines_.load();
    out.applied_offset = applied_offset();
    return out;
}

// ---------------------------------------------------------------- housekeeping

int64_t LogStoreImpl::kept_now_ms() const {
    const std::shared_ptr<const LogView> v = shelf_.view();
    int64_t newest_ms = std::numeric_limits<int64_t>::min();
    for (const auto& epoch : v->epochs)
        if (epoch->lines > 0) newest_ms = std::max(newest_ms, epoch->newest_ns / MS_NS);
    return store::kept_now_ms(clock_, v->manifest.files, newest_ms);
}

int64_t LogStoreImpl::kept_from_ns(std::string_view tenant, model::LabelsView stream, int64_t now_ms) const {
    for (const LogRetentionRule& rule : options_.config.retention_rules) {
        const bool matches = (rule.tenant.empty() || rule.tenant == tenant) &&
                             std::all_of(rule.streams.begin(), rule.streams.end(),
                                         [&](const model::Matcher& m) { return m.matches(stream.get(m.name())); });
        if (matches) return ns_of_ms(now_ms - rule.keep_ms);
    }
    return std::numeric_limits<int64_t>::min();
}

Status LogStoreImpl::seal() {
    const std::lock_guard lock(work_mutex_);
    return seal_now();
}

Status LogStoreImpl::compact() {
    TRY(seal());
    const std::lock_guard lock(fold_mutex_);
    TRY(fold(true));
    while (!shelf_.view()->manifest.erasures.empty())
        TRY(rewrite_erased());
    return {};
}

Status LogStoreImpl::snapshot(const std::string& directory, bool with_head) {
    const std::lock_guard lock(work_mutex_);
    if (with_head) TRY(seal_now());
    return shelf_.snapshot(directory);
}

void LogStoreImpl::seal_if_due(Status& first_error) {
    const std::lock_guard lock(work_mutex_);
    const LogStoreConfig& config = options_.config;
    uint64_t taken_bytes = 0;
    {
        const std::lock_guard write_lock(write_mutex_);
        taken_bytes = live_->taken_bytes;
        log_stats::head_bytes.set(static_cast<double>(live_->memory_bytes));
    }
    const bool is_due = clock_.monotonic_ms() - last_seal_ms_ >= config.seal_interval_ms ||
                        taken_bytes > config.head_bytes_max || !frozen_.empty();
    if (is_due && (applied_offset() > covered_offset() || !frozen_.empty()))
        housekeeping_.attempt(
            "seal", [&] { return seal_now(); }, first_error);
}

Status LogStoreImpl::maintain() {
    Status first_error;
    seal_if_due(first_error);
    const std::lock_guard lock(fold_mutex_);
    uint64_t sealed_bytes = 0;
    for (const std::shared_ptr<const LogView> v = shelf_.view(); const FileEntry& file : v->manifest.files)
        if (file.kind == FileKind::seal) sealed_bytes += file.bytes;
    if (sealed_bytes > 0 &&
        (clock_.monotonic_ms() - last_fold_ms_ >= options_.config.fold_interval_ms || sealed_bytes > part_bytes_max()))
        housekeeping_.attempt(
            "fold", [&] { return fold(false); }, first_error);
    housekeeping_.attempt(
        "rewrite", [&] { return rewrite_due(); }, first_error);
    housekeeping_.attempt(
        "retention", [&] { return drop_expired(); }, first_error);
    return first_error;
}

uint64_t LogStoreImpl::part_bytes_max() const {
    const uint64_t all = options_.config.retention_bytes;
    return all == 0 ? UINT64_MAX : std::max(all / PARTS_LEAST, PART_BYTES_LEAST);
}

Status LogStoreImpl::drop_expired() {
    const LogStoreConfig& config = options_.config;
    const std::lock_guard lock(work_mutex_);
    return shelf_.drop_expired(
        {.keep_ms = config.retention_ms, .bytes_max = config.retention_bytes, .divides_spans = true}, kept_now_ms());
}

}  // namespace belfry::store
