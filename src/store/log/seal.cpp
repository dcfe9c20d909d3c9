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

Result<FileEntry> LogStoreImpl::write_head(const LogEpoch& head, uint64_t seq, LogView& /*next*/) {
    FileEntry entry;
    entry.kind = FileKind::seal;
    entry.seq = seq;
    entry.name = file_name(entry.kind, 0, entry.seq);
    const std::unique_ptr<LogFileWriter> writer = TRY(LogFileWriter::create(shelf_.path(entry.name), 0));
    LineBlockWriter blocks(SEAL_LEVEL, true);
    for (const auto& [tenant, streams] : head.tenants) {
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
    (void)TRY(writer->finish(entry));
    entry.max_ms = head.newest_ns / MS_NS;
    entry.min_ms = std::min(head.oldest_ns / MS_NS, entry.max_ms);
    return entry;
}

}  // namespace belfry::store
