#include "ingest/fluent/partial_buffer.h"

#include "ingest/fluent/decode.h"

namespace belfry::ingest::fluent {

PartialBuffer::Chunk PartialBuffer::add(Chunk chunk) {
    if (chunk.bytes.find("partial_id") == std::string::npos) return chunk;
    const std::string all = std::exchange(chunk.bytes, {});
    for (std::string_view rest = all; !rest.empty();) {
        const std::string_view message = rest.substr(0, first_message_bytes(rest));
        rest.remove_prefix(message.size());
        const Partial partial = partial_of(message);
        if (partial.id.empty()) {
            chunk.bytes += message;
            continue;
        }
        const auto [entry, is_new] = lines_.try_emplace(fmt::format("{} {}", chunk.sender, partial.id));
        if (is_new) entry->second = {{.bytes = {}, .ends = {}, .sender = chunk.sender}, clock_.monotonic_ms()};
        std::string& held = entry->second.messages.bytes;
        held += message;
        bytes_ += message.size();
        if (!partial.is_last && held.size() < JOINED_BYTES_MAX) continue;
        chunk.bytes += held;
        bytes_ -= held.size();
        lines_.erase(entry);
    }
    return chunk;
}

std::vector<PartialBuffer::Chunk> PartialBuffer::flush(bool is_closing) {
    const int64_t due_ms = is_closing || bytes_ > BYTES_MAX ? INT64_MAX : clock_.monotonic_ms() - WAIT_MS;
    std::vector<Chunk> out;
    for (auto line = lines_.begin(); line != lines_.end();) {
        if (line->second.since_ms > due_ms) {
            ++line;
            continue;
        }
        bytes_ -= out.emplace_back(std::move(line->second.messages)).bytes.size();
        line = lines_.erase(line);
    }
    return out;
}

}  // namespace belfry::ingest::fluent
