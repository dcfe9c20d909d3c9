#include "support/memory_log.h"

#include "journal/format.h"

namespace belfry::tests {

using namespace journal;

namespace {
constexpr uint64_t BLOCK_BYTES = 64;  // beside the body, as in a segment
}

MemoryLog::MemoryLog(std::shared_ptr<Disk> disk) : disk_(std::move(disk)) {
    const std::lock_guard lock(disk_->mutex);
    disk_->high_watermark = disk_->tail();
    ++disk_->term;
}

Result<std::vector<LogPosition>> MemoryLog::append(std::span<const LogEntry> entries) {
    Disk& d = *disk_;
    const std::lock_guard lock(d.mutex);
    std::vector<LogPosition> positions;
    for (const LogEntry& e : entries) {
        const uint32_t term = e.term != 0 ? e.term : d.term;
        if (!d.blocks.empty() && term < d.blocks.back().term) {
            cut(d.tail() - positions.size());
            ++d.term;
            return make_error(Code::conflict, "a block of term {} behind one of term {}", term, d.blocks.back().term);
        }
        if ((e.flags & LogEntry::DECLARES) != 0) {
            const PartitionBase declared = decode_declaration(e.body).value();
            INVARIANT(declared.id == d.table.size(), "partitions are declared in order");
            d.table.push_back({.name = declared.name, .id = declared.id});
        }
        PartitionState& partition = d.table.at(e.partition);
        positions.push_back({d.tail(), partition.end_offset});
        d.blocks.push_back({.offset = partition.end_offset,
                            .partition = e.partition,
                            .record_count = e.record_count,
                            .flags = e.flags,
                            .term = term,
                            .time_ms = e.time_ms,
                            .body = std::make_shared<const std::string>(e.body)});
        partition.end_offset += e.record_count;
        d.term = std::max(d.term, term);
    }
    return positions;
}

void MemoryLog::cut(uint64_t index) {
    Disk& d = *disk_;
    for (; d.tail() > index; d.blocks.pop_back()) {
        const Disk::Block& last = d.blocks.back();
        d.table[last.partition].end_offset = last.offset;
        if ((last.flags & LogEntry::DECLARES) != 0) d.table.pop_back();
    }
}

Status MemoryLog::commit(uint64_t index) {
    Disk& d = *disk_;
    {
        const std::lock_guard lock(d.mutex);
        INVARIANT(index < d.tail(), "only appended blocks are committed");
        if (std::exchange(d.lose_next_commit, false)) {
            cut(d.high_watermark);
            ++d.term;
            return make_error(Code::unavailable, "another leader has ordered other blocks");
        }
        d.high_watermark = std::max(d.high_watermark, index + 1);
    }
    const auto last = parts().back();
    return last.used_bytes > d.part_bytes ? end_part() : Status();
}

Status MemoryLog::cut_from(uint64_t index) {
    const std::lock_guard lock(disk_->mutex);
    INVARIANT(index >= disk_->high_watermark, "what is committed stays");
    cut(index);
    return {};
}

uint32_t MemoryLog::term() const {
    const std::lock_guard lock(disk_->mutex);
    return disk_->term;
}

Result<LogSlice> MemoryLog::read(const ReadFrom& from) const {
    const Disk& d = *disk_;
    const std::lock_guard lock(disk_->mutex);
    LogSlice out;
    out.next_offset = from.offset;
    uint64_t bytes = 0;
    for (uint64_t index = d.first_index; index < d.high_watermark; ++index) {
        const Disk::Block& b = d.blocks[index - d.first_index];
        if (b.partition != from.partition || b.offset + b.record_count <= from.offset ||
            (b.flags & LogEntry::FILLER) != 0)
            continue;
        if (!out.blocks.empty() && bytes + b.body->size() > from.limit_bytes) break;
        bytes += b.body->size();
        if (b.offset > out.next_offset) out.skipped_records += b.offset - out.next_offset;
        out.next_offset = b.offset + b.record_count;
        out.buffers.push_back(b.body);
        out.blocks.push_back({.index = index,
                              .offset = b.offset,
                              .partition = b.partition,
                              .record_count = b.record_count,
                              .flags = b.flags,
                              .term = b.term,
                              .time_ms = b.time_ms,
                              .body = *b.body});
    }
    return out;
}

Result<TrimPoint> MemoryLog::trim_point(const Trim& trim) const {
    const LogSlice all = TRY(read({.partition = trim.partition, .offset = trim.from, .limit_bytes = UINT64_MAX}));
    TrimPoint out{.offset = trim.from, .time_ms = std::nullopt};
    for (const LogBlock& block : all.blocks)
        out.kept_bytes += block.body.size();
    for (const LogBlock& block : all.blocks) {
        if (out.drop(trim, block.offset + block.record_count, block.time_ms, block.body.size())) continue;
        out.time_ms = block.time_ms;
        break;
    }
    return out;
}

std::vector<uint64_t> MemoryLog::live_bytes(std::span<const uint64_t> live_from) const {
    const std::lock_guard lock(disk_->mutex);
    std::vector<uint64_t> out(disk_->table.size());
    for (const Disk::Block& b : disk_->blocks)
        if (b.partition >= live_from.size() || b.offset + b.record_count > live_from[b.partition])
            out[b.partition] += BLOCK_BYTES + b.body->size();
    return out;
}

uint64_t MemoryLog::tail() const {
    const std::lock_guard lock(disk_->mutex);
    return disk_->tail();
}

uint64_t MemoryLog::high_watermark() const {
    const std::lock_guard lock(disk_->mutex);
    return disk_->high_watermark;
}

Result<std::vector<PartitionId>> MemoryLog::open_partitions(std::span<const std::string> names) {
    std::vector<PartitionId> out;
    const auto before = partitions();
    const auto is_new = [&](const std::string& name) {
        return std::ranges::find(before, name, &PartitionState::name) == before.end();
    };
    if (before.size() + static_cast<size_t>(std::ranges::count_if(names, is_new)) > disk_->partitions_max)
        return make_error(Code::exhausted, "the partition table is full");
    for (const std::string& name : names) {
        const auto known = partitions();
        const auto at =
            std::find_if(known.begin(), known.end(), [&](const PartitionState& p) { return p.name == name; });
        out.push_back(static_cast<PartitionId>(at - known.begin()));
        if (at != known.end()) continue;
        std::string body;
        encode_declaration(out.back(), name, body);
        const LogEntry entry{.partition = 0, .flags = LogEntry::DECLARES, .body = body};
        TRY(commit(TRY(append(std::span(&entry, 1)))[0].index));
    }
    return out;
}

std::vector<PartitionState> MemoryLog::partitions() const {
    const std::lock_guard lock(disk_->mutex);
    return disk_->table;
}

std::vector<LogPart> MemoryLog::parts() const {
    const Disk& d = *disk_;
    const std::lock_guard lock(disk_->mutex);
    std::vector<LogPart> out;
    for (size_t i = 0; i < d.part_begins.size(); ++i) {
        LogPart part{.end_index = i + 1 < d.part_begins.size() ? d.part_begins[i + 1] : d.tail()};
        std::map<PartitionId, uint64_t> ends;
        for (uint64_t index = d.part_begins[i]; index < part.end_index; ++index) {
            const Disk::Block& b = d.blocks[index - d.first_index];
            part.used_bytes += BLOCK_BYTES + b.body->size();
            part.newest_ms = std::max(part.newest_ms, b.time_ms);
            ends[b.partition] = b.offset + b.record_count;
        }
        part.end_offsets.assign(ends.begin(), ends.end());
        out.push_back(std::move(part));
    }
    return out;
}

Status MemoryLog::end_part() {
    Disk& d = *disk_;
    const std::lock_guard lock(d.mutex);
    if (d.high_watermark == d.tail() && d.part_begins.back() < d.tail()) d.part_begins.push_back(d.tail());
    return {};
}

Status MemoryLog::forget_below(uint64_t index) {
    Disk& d = *disk_;
    const std::lock_guard lock(d.mutex);
    while (d.part_begins.size() > 1 && d.part_begins[1] <= index) {
        d.part_begins.erase(d.part_begins.begin());
        for (; d.first_index < d.part_begins.front(); ++d.first_index, d.blocks.pop_front()) {
            const Disk::Block& gone = d.blocks.front();
            d.table[gone.partition].begin_offset = gone.offset + gone.record_count;
        }
    }
    return {};
}

LogSize MemoryLog::size() const {
    LogSize out;
    for (const LogPart& part : parts()) {
        ++out.parts;
        out.used_bytes += part.used_bytes;
    }
    out.allocated_bytes = out.used_bytes;
    const std::lock_guard lock(disk_->mutex);
    if (!disk_->blocks.empty()) out.oldest_ms = disk_->blocks.front().time_ms;
    return out;
}

}  // namespace belfry::tests
