#include "base/log.h"
#include "store/trace/stats.h"
#include "store/trace/store_impl.h"
#include "store/trace/thinning.h"

#include <numeric>

namespace belfry::store {
namespace {

constexpr int SEAL_LEVEL = 1;  // these files are written again soon
constexpr int64_t MS_NS = 1'000'000;

}  // namespace

// What an earlier attempt froze comes first; more is frozen only behind it, so that attempts that fail do not pile up.
Status TraceStoreImpl::seal_now() {
    const uint64_t wanted = applied_offset();
    while (covered_offset() < wanted || !frozen_.empty()) {
        if (frozen_.empty()) freeze();
        if (frozen_.empty()) break;
        const int64_t start_ns = clock_.monotonic_ns();
        housekeeping_.show("flush spans", 0);
        auto written = write_seal(frozen_.front());
        housekeeping_.show("", 0);
        sealing_fails_ = !written.ok();
        if (!written) return std::move(written).error().context("flush spans");
        trace_stats::seal_seconds.observe_ns(clock_.monotonic_ns() - start_ns);
        frozen_.erase(frozen_.begin());
    }
    last_seal_ms_ = clock_.monotonic_ms();
    return {};
}

// From here on spans go to a new epoch. Readers see the old one until its file is published.
void TraceStoreImpl::freeze() {
    const std::lock_guard lock(write_mutex_);
    if (applied_offset() == covered_offset()) return;
    frozen_.push_back({live_, applied_offset()});
    live_ = std::make_shared<SpanEpoch>();
    TraceView next = *shelf_.view();
    next.epochs.push_back(live_);
    shelf_.swap(std::move(next));
}

Status TraceStoreImpl::write_seal(const Frozen& frozen) {
    TraceView next = *shelf_.view();
    next.manifest.covered_offset = frozen.covered_offset;
    std::erase(next.epochs, frozen.epoch);
    if (frozen.epoch->spans == 0) return shelf_.publish(std::move(next));
    shelf_.crash_point("seal.begin");
    FileEntry entry;
    entry.kind = FileKind::seal;
    entry.seq = next.manifest.next_seq++;
    entry.name = file_name(entry.kind, 0, entry.seq);
    const std::unique_ptr<TraceFileWriter> writer = TRY(TraceFileWriter::create(shelf_.path(entry.name), SEAL_LEVEL));
    std::vector<uint32_t> traces;
    for (const auto& [tenant, rows] : frozen.epoch->tenants) {
        const SpanTable& table = rows.table();
        if (const TraceStoreConfig& config = options_.config; config.keep_ratio < 1) {
            traces = thinned(table, {config.keep_ratio, config.keep_least});
            trace_stats::traces_left_out.add(table.traces.size() - traces.size());
        } else {
            traces.resize(table.traces.size());
            std::iota(traces.begin(), traces.end(), 0);
        }
        std::sort(traces.begin(), traces.end(), [&](uint32_t a, uint32_t b) {
            return std::pair(table.traces[a].newest_ns, a) < std::pair(table.traces[b].newest_ns, b);
        });
        writer->begin_tenant(tenant);
        TRY(writer->add(table, rows.texts().hashes(), traces));
        TRY(writer->end_tenant());
    }
    shelf_.crash_point("seal.before_sync");
    trace_stats::bytes_written.add(TRY(writer->finish(entry)));
    shelf_.crash_point("seal.written");
    const int64_t now_ms = clock_.now_ms();
    entry.max_ms = std::min(frozen.epoch->newest_ns / MS_NS, now_ms);
    entry.min_ms = std::min(frozen.epoch->oldest_ns / MS_NS, entry.max_ms);
    next.files.push_back(TRY(TraceFile::open(shelf_.directory(), entry.name)));
    next.manifest.files.push_back(entry);
    log_debug("store", "spans flushed", {{"file", entry.name}, {"spans", entry.items}, {"bytes", entry.bytes}});
    return shelf_.publish(std::move(next), {}, "seal");
}

}  // namespace belfry::store
