#include "base/log.h"
#include "store/log/stats.h"
#include "store/log/store_impl.h"

namespace belfry::store {
namespace {

constexpr int64_t MS_NS = 1'000'000;

/// The lines of a stream as blocks by their first times.
Status write_blocks(const LogEpoch::Stream& stream, LineBlockWriter& writer, LogFileWriter& out) {
    std::vector<std::shared_ptr<const LogEpoch::Block>> blocks = stream.blocks;
    const std::vector<LineBlockWriter::Line> newest = lines_by_time(stream.pieces);
    for (const std::span<const LineBlockWriter::Line> part : LineBlockWriter::split(newest, stream.block_text_bytes)) {
        auto block = std::make_shared<LogEpoch::Block>();
        writer.write(part, *block);
        blocks.push_back(std::move(block));
    }
    std::stable_sort(blocks.begin(), blocks.end(),
                     [](const auto& a, const auto& b) { return a->summary.begin_ns < b->summary.begin_ns; });
    for (const auto& block : blocks)
        TRY(out.add(*block));
    return {};
}

}  // namespace

// What an earlier attempt froze comes first; more is frozen only behind it, so that attempts that fail do not pile up.
Status LogStoreImpl::seal_now() {
    const uint64_t wanted = applied_offset();
    while (covered_offset() < wanted || !frozen_.empty()) {
        if (frozen_.empty()) freeze();
        if (frozen_.empty()) break;
        const int64_t start_ns = clock_.monotonic_ns();
        housekeeping_.show("flush log lines", 0);
        auto written = write_seal(frozen_.front());
        housekeeping_.show("", 0);
        sealing_fails_ = !written.ok();
        if (!written) return std::move(written).error().context("flush log lines");
        log_stats::seal_seconds.observe_ns(clock_.monotonic_ns() - start_ns);
        frozen_.erase(frozen_.begin());
    }
    last_seal_ms_ = clock_.monotonic_ms();
    return {};
}

// From here on lines go to a new epoch. Readers see the old one until its file is published.
void LogStoreImpl::freeze() {
    const std::lock_guard lock(write_mutex_);
    if (applied_offset() == covered_offset()) return;
    frozen_.push_back({live_, applied_offset()});
    live_ = std::make_shared<LogEpoch>();
    LogView next = *shelf_.view();
    next.epochs.push_back(live_);
    shelf_.swap(std::move(next));
}

Status LogStoreImpl::write_seal(const Frozen& frozen) {
    LogView next = *shelf_.view();
    next.manifest.covered_offset = frozen.covered_offset;
    std::erase(next.epochs, frozen.epoch);
    if (frozen.epoch->lines == 0) return shelf_.publish(std::move(next));
    shelf_.crash_point("seal.begin");
    FileEntry entry;
    entry.kind = FileKind::seal;
    entry.seq = next.manifest.next_seq++;
    entry.name = file_name(entry.kind, 0, entry.seq);
    const std::unique_ptr<LogFileWriter> writer = TRY(LogFileWriter::create(shelf_.path(entry.name), 0));
    LineBlockWriter blocks(SEAL_LEVEL, true);
    for (const auto& [tenant, streams] : frozen.epoch->tenants) {
        std::vector<const LogEpoch::Streams::value_type*> sorted;
        for (const auto& stream : streams)
            sorted.push_back(&stream);
        std::sort(sorted.begin(), sorted.end(), [](const auto* a, const auto* b) { return a->first < b->first; });
        TRY(writer->begin_tenant(tenant));
        for (const auto* stream : sorted) {
            writer->begin_stream(stream->first);
            TRY(write_blocks(stream->second, blocks, *writer));
            TRY(writer->end_stream());
        }
    }
    shelf_.crash_point("seal.before_sync");
    log_stats::bytes_written.add(TRY(writer->finish(entry)));
    shelf_.crash_point("seal.written");
    const int64_t now_ms = clock_.now_ms();
    entry.max_ms = std::min(frozen.epoch->newest_ns / MS_NS, now_ms);
    entry.min_ms = std::min(frozen.epoch->oldest_ns / MS_NS, entry.max_ms);
    next.files.push_back(TRY(LogFile::open(shelf_.directory(), entry.name)));
    next.manifest.files.push_back(entry);
    log_debug("store", "log lines flushed", {{"file", entry.name}, {"lines", entry.items}, {"bytes", entry.bytes}});
    return shelf_.publish(std::move(next), {}, "seal");
}

}  // namespace belfry::store
