#include "queue/group_positions.h"

#include "base/bytes.h"

namespace belfry::queue {

namespace {

constexpr char VERSION = 1;

void put_entry(std::string& out, const GroupPositions::Place& place, std::optional<uint64_t> offset) {
    put_sized(out, place.group);
    put_sized(out, place.topic);
    put_varint(out, place.partition);
    put_varint(out, offset ? *offset + 1 : 0);
}

}  // namespace

std::string GroupPositions::encode(const Place& place, std::optional<uint64_t> offset) {
    std::string out{VERSION, 0};
    put_entry(out, place, offset);
    return out;
}

std::string GroupPositions::encode() const {
    std::string out{VERSION, 1};
    for (const auto& [place, offset] : offsets_)
        put_entry(out, place, offset);
    return out;
}

Status GroupPositions::apply(std::string_view record) {
    if (record.size() < 2 || record[0] != VERSION)
        return make_error(Code::corrupt, "consumer group offsets have an unknown format");
    std::map<Place, std::optional<uint64_t>> changes;
    ByteReader in(record.substr(2));
    while (!in.done()) {
        std::string_view group;
        std::string_view topic;
        uint64_t partition = 0;
        uint64_t next = 0;
        if (!in.sized(&group) || !in.sized(&topic) || !in.varint(&partition) || partition > UINT32_MAX ||
            !in.varint(&next))
            return make_error(Code::corrupt, "consumer group offsets are truncated");
        changes[{std::string(group), std::string(topic), static_cast<uint32_t>(partition)}] =
            next == 0 ? std::nullopt : std::optional(next - 1);
    }
    if (holds_all(record)) offsets_.clear();
    for (const auto& [place, offset] : changes) {
        if (offset)
            offsets_[place] = *offset;
        else
            offsets_.erase(place);
    }
    return {};
}

std::optional<uint64_t> GroupPositions::find(const Place& place) const {
    const auto at = offsets_.find(place);
    return at == offsets_.end() ? std::nullopt : std::optional(at->second);
}

}  // namespace belfry::queue
