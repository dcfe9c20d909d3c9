#include "shard/forward_backlog.h"

#include "base/file_copy.h"
#include "base/number.h"
#include "shard/wire.h"

namespace belfry::shard {
namespace {

constexpr std::string_view BACKLOG_PREFIX = "backlog-";
constexpr uint64_t BACKLOG_CHUNK_BYTES = 8 << 20;

}  // namespace

std::string ForwardBacklog::Chunk::path_in(const std::string& directory) const {
    return fmt::format("{}/{}{}-{:020}", directory, BACKLOG_PREFIX, topic, end_offset);
}

Result<std::vector<ForwardBacklog::Chunk>> ForwardBacklog::chunks() const {
    std::vector<Chunk> out;
    if (!files_.exists(directory_)) return out;
    for (std::string_view name : TRY(files_.list(directory_))) {
        if (!name.starts_with(BACKLOG_PREFIX)) continue;
        name.remove_prefix(BACKLOG_PREFIX.size());
        const size_t dash = name.find('-');
        const std::optional<uint64_t> topic = parse_uint(name.substr(0, dash));
        const std::optional<uint64_t> end_offset = parse_uint(name.substr(dash + 1));
        if (topic && end_offset) out.push_back({static_cast<uint32_t>(*topic), *end_offset});
    }
    return out;
}

Status ForwardBacklog::replay(const Chunk& chunk) const {
    const std::string bytes = TRY(read_file(files_, chunk.path_in(directory_), UINT32_MAX));
    for (WireReader in(bytes); !in.done();) {
        uint64_t offset = 0;
        queue::Append record{.topic = chunk.topic};
        TRY(in.read(offset, record.time_ms, record.record_count, record.payload));
        if (offset > wal_.end_offset(chunk.topic)) {  // the WAL skips ahead to a consumer's position
            const queue::ConsumerOptions ahead{"backlog", chunk.topic, queue::ConsumerPolicy::may_skip, offset};
            (void)TRY(wal_.add_consumer(ahead));
        }
        const queue::Ticket ticket = TRY(wal_.append(std::move(record)));
        if (TRY(ticket.wait()) != offset) return make_error(Code::corrupt, "offset {} is out of order", offset);
    }
    return {};
}

Result<bool> ForwardBacklog::is_empty() const {
    return TRY(chunks()).empty();
}

Status ForwardBacklog::replay() const {
    for (const Chunk& chunk : TRY(chunks()))
        TRY(replay(chunk).context("{}", chunk.path_in(directory_)));
    return {};
}

Status ForwardBacklog::save_from(uint32_t topic, uint64_t offset) const {
    for (const uint64_t end = wal_.end_offset(topic); offset < end;) {
        const std::vector<queue::RecordPtr> records = TRY(wal_.read(topic, 0, offset, BACKLOG_CHUNK_BYTES));
        if (records.empty()) break;
        std::string bytes;
        for (const queue::RecordPtr& record : records)
            WireWriter{bytes}(record->offset, record->time_ms, record->record_count, record->payload);
        offset = records.back()->next_offset();
        TRY(write_file_atomically(files_, Chunk{topic, offset}.path_in(directory_), bytes));
    }
    return {};
}

Status ForwardBacklog::snapshot(const std::map<uint32_t, uint64_t>& first_offsets, const std::string& target) const {
    std::map<uint32_t, uint64_t> unsaved = first_offsets;
    for (const Chunk& chunk : TRY(chunks())) {
        // The WAL enforces forward.keep and forward.keep_bytes.
        const auto needed = unsaved.find(chunk.topic);
        if (needed != unsaved.end() && chunk.end_offset > std::max(needed->second, wal_.begin_offset(chunk.topic)))
            needed->second = chunk.end_offset;
        else
            TRY(files_.remove(chunk.path_in(directory_)));
    }
    for (const auto& [topic, offset] : unsaved)
        TRY(save_from(topic, offset));
    for (const Chunk& chunk : TRY(chunks()))
        TRY(link_or_copy(files_, chunk.path_in(directory_), chunk.path_in(target)));
    return {};
}

}  // namespace belfry::shard
