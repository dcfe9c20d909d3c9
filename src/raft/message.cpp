#include "raft/message.h"

#include "base/bytes.h"

namespace belfry::cluster {

namespace {

constexpr uint8_t VERSION = 1;
constexpr uint8_t PRE_VOTE = 1;
constexpr uint8_t GRANTED = 2;
constexpr uint8_t BY_ORDER = 4;
constexpr uint8_t ACCEPTS_REPLICATED = 8;
constexpr size_t ENTRY_BYTES = 36;

constexpr uint8_t NAMED = 0;
constexpr uint8_t FOLLOWS = 1;
constexpr uint8_t VOTES = 2;

}  // namespace

std::string encode_members(const RaftMembers& members) {
    INVARIANT(members.size() <= RAFT_MEMBERS_MAX, "nobody joins past the limit");
    std::string out;
    out.push_back(static_cast<char>(members.size()));
    for (const RaftMember& member : members) {
        put_le<uint32_t>(out, member.node);
        out.push_back(static_cast<char>(member.votes ? VOTES : member.follows ? FOLLOWS : NAMED));
    }
    return out;
}

Result<RaftMembers> decode_members(std::string_view bytes) {
    ByteReader in(bytes);
    uint8_t count = 0;
    if (!in.le(&count) || count > RAFT_MEMBERS_MAX || in.left() != count * 5U)
        return make_error(Code::corrupt, "invalid member list ({} bytes)", bytes.size());
    RaftMembers members;
    while (!in.done()) {
        RaftMember member;
        uint8_t role = 0;
        if (!in.le(&member.node) || !in.le(&role) || role > VOTES || member.node == 0)
            return make_error(Code::corrupt, "invalid member {} with role {}", member.node, role);
        member.votes = role == VOTES;
        member.follows = role != NAMED;
        members.push_back(member);
    }
    return members;
}

std::string encode_head(const RaftMessage& message, size_t entry_count) {
    std::string out;
    out.push_back(static_cast<char>(VERSION));
    out.push_back(static_cast<char>(message.kind));
    out.push_back(static_cast<char>((message.pre_vote ? PRE_VOTE : 0) | (message.granted ? GRANTED : 0) |
                                    (message.by_order ? BY_ORDER : 0) | ACCEPTS_REPLICATED));
    out.push_back('\0');
    put_le<uint32_t>(out, message.term);
    put_le<uint32_t>(out, message.index_term);
    put_le<uint64_t>(out, message.index);
    put_le<uint64_t>(out, message.commit);
    put_le<int64_t>(out, message.sent_ms);
    put_le<uint32_t>(out, narrow<uint32_t>(entry_count));
    return out;
}

void append_entry(const journal::LogEntry& entry, uint64_t offset, std::string& out) {
    put_le<uint32_t>(out, narrow<uint32_t>(entry.body.size()));
    put_le<uint32_t>(out, entry.partition);
    put_le<uint32_t>(out, entry.record_count);
    put_le<uint32_t>(out, entry.flags);
    put_le<uint32_t>(out, entry.term);
    put_le<uint64_t>(out, offset);
    put_le<int64_t>(out, entry.time_ms);
    out.append(entry.body);
}

Result<RaftMessage> decode_message(std::string bytes) {
    RaftMessage out;
    auto kept = std::make_shared<const std::string>(std::move(bytes));
    ByteReader in(*kept);
    uint8_t version = 0;
    uint8_t kind = 0;
    uint8_t flags = 0;
    uint8_t zero = 0;
    uint32_t count = 0;
    if (!in.le(&version) || !in.le(&kind) || !in.le(&flags) || !in.le(&zero) || !in.le(&out.term) ||
        !in.le(&out.index_term) || !in.le(&out.index) || !in.le(&out.commit) || !in.le(&out.sent_ms) || !in.le(&count))
        return make_error(Code::corrupt, "truncated message ({} bytes)", kept->size());
    if (version != VERSION) return make_error(Code::invalid, "unsupported message version {}", version);
    if (kind > static_cast<uint8_t>(RaftMessage::Kind::replicated))
        return make_error(Code::corrupt, "unknown message kind {}", kind);
    if (count > in.left() / ENTRY_BYTES)
        return make_error(Code::corrupt, "{} entries do not fit in {} bytes", count, in.left());
    if (out.index >= UINT64_MAX - count) return make_error(Code::corrupt, "entry index is out of range");
    out.kind = static_cast<RaftMessage::Kind>(kind);
    out.pre_vote = (flags & PRE_VOTE) != 0;
    out.granted = (flags & GRANTED) != 0;
    out.by_order = (flags & BY_ORDER) != 0;
    out.accepts_replicated = (flags & ACCEPTS_REPLICATED) != 0;
    out.batch.first_index = out.index + 1;
    out.batch.entries.resize(count);
    out.batch.offsets.resize(count);
    for (size_t i = 0; i < count; ++i) {
        journal::LogEntry& entry = out.batch.entries[i];
        uint32_t size = 0;
        if (!in.le(&size) || !in.le(&entry.partition) || !in.le(&entry.record_count) || !in.le(&entry.flags) ||
            !in.le(&entry.term) || !in.le(&out.batch.offsets[i]) || !in.le(&entry.time_ms) ||
            !in.bytes(size, &entry.body))
            return make_error(Code::corrupt, "truncated entry");
        if (entry.term == 0 || entry.term > out.term)
            return make_error(Code::corrupt, "an entry of term {} in a message of term {}", entry.term, out.term);
        if ((entry.flags & journal::MEMBERS_BLOCK) != 0) TRY(decode_members(entry.body));
    }
    if (!in.done()) return make_error(Code::corrupt, "{} trailing bytes", in.left());
    if (count > 0) out.batch.bodies = std::move(kept);
    return out;
}

}  // namespace belfry::cluster
