#include "base/control_group.h"
#include "base/log.h"
#include "base/time_units.h"
#include "store/log/stats.h"
#include "store/log/store_impl.h"
#include "store/shelf/rule_match.h"

#include <cmath>
#include <map>

namespace belfry::store {
namespace {

constexpr int64_t MS_NS = 1'000'000;

}  // namespace

Result<std::unique_ptr<LogStore>> LogStore::open(FileSystem& files, Clock& clock, Options options) {
    TRY(files.make_dirs(options.directory));
    auto store = std::make_unique<LogStoreImpl>(files, clock, std::move(options));
    TRY(store->recover().context("open the log store"));
    return std::unique_ptr<LogStore>(std::move(store));
}

LogStoreImpl::LogStoreImpl(FileSystem& files, Clock& clock, Options options)
    : Lifecycle(files,
                clock,
                log_stats::shelf,
                {.folder = {options.directory, "log lines", options.crash_point},
                 .retention = {.keep_ms = options.config.retention_ms, .bytes_max = options.config.retention_bytes},
                 .flush_interval_ms = options.config.seal_interval_ms,
                 .compaction_interval_ms = options.config.fold_interval_ms,
                 .head_bytes_max = options.config.head_bytes_max,
                 .head_bytes_key = "logs.head_bytes_max",
                 .check_values = check_log_values,
                 .origin = options.origin,
                 .expiry_age_ms = [config = options.config] { return expiry_age_ms(config); }}),
      options_(std::move(options)) {}

HeadLoad LogStoreImpl::load_of(const LogEpoch& head) const {
    const bool is_empty = head.lines == 0;
    return {is_empty, head.memory_bytes, is_empty ? INT64_MIN : head.newest_ns / MS_NS};
}

// ---------------------------------------------------------------- writing and reading

model::DataChanges LogStoreImpl::changes_since(const model::Revision& known) const {
    shelf_.changes().record_expiry(retentions_of(options_.config.retention_rules), kept_now_ms());
    return shelf_.changes().since(known);
}

Status LogStoreImpl::apply(std::shared_ptr<const model::LogLines> lines, uint64_t offset) {
    if (offset < applied_offset()) return {};
    const auto lock = TRY(begin_write());
    const uint64_t count = lines->lines.size();
    if (count > 0) {
        live_->add(lines, blocks_);
        const auto times = std::ranges::minmax_element(lines->lines, {}, &model::LogLines::Line::time_ns);
        shelf_.changes().record(times.min->time_ns / MS_NS, times.max->time_ns / MS_NS);
    }
    applied_lines_.fetch_add(count, std::memory_order_relaxed);
    log_stats::lines_applied.add(count);
    set_applied(offset);
    return {};
}

Status LogStoreImpl::read(std::string_view tenant,
                          const model::LogScan& scan,
                          const Meter& meter,
                          const ReadContext& caller,
                          const std::function<Status(LineScan& lines)>& use) const {
    TRY(open_deferred(scan.from_ns / MS_NS));
    const std::shared_ptr<const LogView> v = shelf_.view();
    ReadContext context = observed(caller);
    if (scan.run_parts != nullptr) {
        context.run_parts = *scan.run_parts;
        context.threads = usable_cores();
    }
    TRY(context.report_losses(v->manifest, scan.from_ns / MS_NS, scan.to_ns / MS_NS));
    const int64_t now_ms = kept_now_ms();
    const LineScan::KeptFrom kept_from = [&](model::LabelsView stream) { return kept_from_ns(tenant, stream, now_ms); };
    LineScan lines(*v, tenant, scan, kept_from, meter, context);
    return use(lines);
}

Status LogStoreImpl::scan(std::string_view tenant,
                          const model::LogScan& scan,
                          model::LogOrder order,
                          const Meter& meter,
                          const Visit& visit,
                          const ReadContext& context) const {
    return read(tenant, scan, meter, context, [&](LineScan& lines) { return lines.run(order, visit); });
}

Status LogStoreImpl::measure(std::string_view tenant,
                             const model::LogScan& scan,
                             const Meter& meter,
                             const VisitExtent& visit,
                             const ReadContext& context) const {
    return read(tenant, scan, meter, context, [&](LineScan& lines) { return lines.measure(visit); });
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
    void add(std::string_view labels, const LineBlockSummary& block, int64_t kept_from_ns) {
        const int64_t begin_ns = std::max({block.begin_ns, scan_.from_ns, kept_from_ns});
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

std::vector<LogStore::Volume> LogStoreImpl::volumes(std::string_view tenant,
                                                    const model::LogScan& scan,
                                                    const ReadContext& context) const {
    const std::shared_ptr<const LogView> v = shelf_.view();
    (void)context.report_losses(v->manifest, scan.from_ns / MS_NS, scan.to_ns / MS_NS);  // reads no block to refuse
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
                if (!is_erased) sum.add(stream.labels, block, from_ns);
            }
        }
    }
    for (const auto& epoch : v->epochs) {
        const std::shared_lock lock(epoch->mutex);
        const auto streams = epoch->tenants.find(tenant);
        if (streams == epoch->tenants.end()) continue;
        for (const auto& [labels, stream] : streams->second) {
            if (!sum.wants(labels)) continue;
            const int64_t from_ns = kept_from_ns(tenant, model::LabelsView(labels), now_ms);
            for (const auto& block : stream.blocks)
                sum.add(labels, block->summary, from_ns);
            LineBlockSummary newest{.begin_ns = INT64_MAX, .end_ns = INT64_MIN};
            for (const LogEpoch::Piece& piece : stream.pieces)
                for (const model::LogLines::Line& line : piece.lines()) {
                    if (line.time_ns < from_ns) continue;
                    newest.begin_ns = std::min(newest.begin_ns, line.time_ns);
                    newest.end_ns = std::max(newest.end_ns, line.time_ns);
                    ++newest.lines;
                    newest.text_bytes += line.text.size();
                }
            if (newest.lines > 0) sum.add(labels, newest, from_ns);
        }
    }
    return sum.take();
}

LogStoreStatus LogStoreImpl::status() const {
    LogStoreStatus out;
    const std::shared_ptr<const LogView> v = shelf_.view();
    add_status(out, *v);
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
    return out;
}

int64_t LogStoreImpl::kept_from_ns(std::string_view tenant, model::LabelsView stream, int64_t now_ms) const {
    for (const LogRetentionRule& rule : options_.config.retention_rules) {
        if (!rule.tenant.empty() && rule.tenant != tenant) continue;
        const RuleMatch match = match_rule(rule.streams, stream);
        if (match == RuleMatch::yes) return ns_of_ms(now_ms - rule.keep_ms);
        if (match == RuleMatch::unidentified) break;  // the rule may be meant to protect the stream from later ones
    }
    return std::numeric_limits<int64_t>::min();
}

}  // namespace belfry::store
