#include "store/trace/retried_spans.h"
#include "store/trace/sampling.h"
#include "store/trace/stats.h"
#include "store/trace/store_impl.h"

#include <numeric>

namespace belfry::store {
namespace {

constexpr int SEAL_LEVEL = 1;  // these files are written again soon
constexpr int64_t MS_NS = 1'000'000;

}  // namespace

Result<FileEntry> TraceStoreImpl::write_head(const SpanEpoch& head, uint64_t seq, TraceView& next) {
    FileEntry entry;
    entry.kind = FileKind::seal;
    entry.seq = seq;
    entry.name = file_name(entry.kind, 0, entry.seq);
    const std::unique_ptr<TraceFileWriter> writer = TRY(TraceFileWriter::create(shelf_.path(entry.name), SEAL_LEVEL));
    const int64_t now_ms = clock_.now_ms();
    std::vector<uint32_t> traces;
    for (const auto& [tenant, rows] : head.tenants) {
        const SpanTable& table = rows.table();
        if (const TraceStoreConfig& config = options_.config; config.keep_ratio < 1) {
            traces = sampled_traces(table, SamplingRule(config, std::min<int64_t>(head.newest_ns, now_ms * MS_NS)));
            trace_stats::traces_left_out.add(table.traces.size() - traces.size());
        } else {
            traces.resize(table.traces.size());
            std::iota(traces.begin(), traces.end(), 0);
        }
        std::sort(traces.begin(), traces.end(), [&](uint32_t a, uint32_t b) {
            return std::pair(table.traces[a].newest_ns, a) < std::pair(table.traces[b].newest_ns, b);
        });
        writer->begin_tenant(tenant);
        TRY(writer->add(table, rows.texts().hashes(), traces, retried_spans(head, tenant, 0, {next.files, {}})));
        TRY(writer->end_tenant());
    }
    shelf_.crash_point("seal.before_sync");
    (void)TRY(writer->finish(entry));
    entry.max_ms = head.newest_ns / MS_NS;
    entry.min_ms = std::min(head.oldest_ns / MS_NS, entry.max_ms);
    return entry;
}

}  // namespace belfry::store
