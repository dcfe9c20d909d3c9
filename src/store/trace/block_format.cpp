#include "store/trace/block_format.h"

#include "base/hash.h"
#include "codec/protobuf.h"

namespace belfry::store {
namespace {

constexpr uint64_t COUNT_MAX = 1ULL << 32;
constexpr uint64_t BYTES_MAX = 1ULL << 40;  // so that sums of positions stay in 64 bits

constexpr uint64_t BlockCounts::*COUNTS[] = {&BlockCounts::traces,  &BlockCounts::spans,     &BlockCounts::events,
                                             &BlockCounts::links,   &BlockCounts::resources, &BlockCounts::scopes,
                                             &BlockCounts::columns, &BlockCounts::shapes};
constexpr uint32_t FILTER = 9;
constexpr uint32_t STREAM = 10;
constexpr uint32_t DURATION_BOUNDS = 11;

Result<BlockPart> decode_part(std::string_view bytes) {
    BlockPart part;
    codec::ProtoReader message(bytes);
    while (message.next()) {
        switch (message.field()) {
            case 1: part.count = message.uint64(); break;
            case 2: part.least = message.sint64(); break;
            case 3: part.greatest = message.sint64(); break;
            case 4: part.bytes = message.uint64(); break;
            case 5: part.crc = message.uint32(); break;
            default: break;
        }
    }
    if (!message.ok() || part.count > BYTES_MAX || part.bytes > BYTES_MAX || part.greatest < part.least)
        return make_error(Code::damaged, "bad part of a stream");
    return part;
}

}  // namespace

const BlockStream* BlockHead::find(uint32_t number) const {
    const auto it = std::lower_bound(streams.begin(), streams.end(), number,
                                     [](const BlockStream& s, uint32_t n) { return s.number < n; });
    return it != streams.end() && it->number == number ? &*it : nullptr;
}

void BlockHead::encode(std::string& out) const {
    codec::ProtoWriter message(out);
    for (uint32_t i = 0; i < std::size(COUNTS); ++i)
        message.varint(i + 1, counts.*COUNTS[i]);
    message.bytes(FILTER, filter);
    if (!duration_bounds.empty()) message.bytes(DURATION_BOUNDS, duration_bounds);
    std::string stream;
    std::string part;
    for (const BlockStream& s : streams) {
        stream.clear();
        codec::ProtoWriter fields(stream);
        fields.varint(1, s.number);
        for (uint32_t i = 0; i < s.parts; ++i) {
            const BlockPart& p = s.part[i];
            part.clear();
            codec::ProtoWriter of_part(part);
            of_part.varint(1, p.count);
            if (p.least != 0) of_part.varint(2, zigzag(p.least));
            if (p.greatest != 0) of_part.varint(3, zigzag(p.greatest));
            if (p.bytes != 0) {
                of_part.varint(4, p.bytes);
                of_part.varint(5, p.crc);
            }
            fields.bytes(2, part);
        }
        message.bytes(STREAM, stream);
    }
}

Result<BlockHead> BlockHead::decode(std::string_view bytes) {
    const Error bad = make_error(Code::damaged, "bad block header");
    BlockHead head;
    uint64_t begin = 0;
    codec::ProtoReader message(bytes);
    while (message.next()) {
        if (message.field() <= std::size(COUNTS)) {
            const uint64_t count = message.uint64();
            if (count >= COUNT_MAX) return bad;
            head.counts.*COUNTS[message.field() - 1] = count;
        } else if (message.field() == FILTER) {
            head.filter = message.bytes();
        } else if (message.field() == DURATION_BOUNDS) {
            head.duration_bounds = message.bytes();
        } else if (message.field() == STREAM) {
            BlockStream s;
            codec::ProtoReader fields(message.bytes());
            while (fields.next()) {
                if (fields.field() == 1) s.number = fields.uint32();
                if (fields.field() != 2) continue;
                if (s.parts == BlockStream::PARTS_MAX) return bad;
                BlockPart part = TRY(decode_part(fields.bytes()));
                part.begin = begin;
                begin += part.bytes;
                if (begin > BYTES_MAX) return bad;
                s.part[s.parts++] = part;
            }
            if (!fields.ok() || (!head.streams.empty() && head.streams.back().number >= s.number)) return bad;
            head.streams.push_back(s);
        }
    }
    if (!message.ok()) return bad;
    return head;
}

Result<BlockHead> BlockHead::decode_filters(std::string_view bytes) {
    BlockHead head;
    codec::ProtoReader message(bytes);
    while (message.next() && message.field() != STREAM) {
        if (message.field() == FILTER) head.filter = message.bytes();
        if (message.field() == DURATION_BOUNDS) head.duration_bounds = message.bytes();
    }
    if (!message.ok()) return make_error(Code::damaged, "bad block header");
    return head;
}

// ---------------------------------------------------------------- filter

namespace {

__extension__ using uint128 = unsigned __int128;
constexpr size_t LINE_BYTES = 64;
constexpr size_t TOKEN_BITS = 6;
constexpr unsigned HASHES = 4;
constexpr unsigned PLACE_BITS = 9;  // 512 bits a line

}  // namespace

uint64_t TokenFilter::token(uint8_t owner, uint64_t key_hash, uint64_t text_hash) {
    const auto product = static_cast<uint128>(key_hash + owner) * (text_hash | 1);
    uint64_t x = (static_cast<uint64_t>(product) ^ static_cast<uint64_t>(product >> 64)) + text_hash;
    x = (x ^ (x >> 32)) * 0xd6e8feb86659fd93;
    return x ^ (x >> 32);
}

std::string TokenFilter::make(const std::vector<uint64_t>& tokens) {
    const size_t lines = (tokens.size() * TOKEN_BITS + LINE_BYTES * 8 - 1) / (LINE_BYTES * 8);
    std::string out(lines * LINE_BYTES, '\0');
    for (const uint64_t token : tokens) {
        char* const line = out.data() + ((token >> 32) * lines >> 32) * LINE_BYTES;
        for (unsigned i = 0; i < HASHES; ++i) {
            const uint64_t bit = token >> (i * PLACE_BITS) & (LINE_BYTES * 8 - 1);
            line[bit / 8] = static_cast<char>(line[bit / 8] | (1 << (bit % 8)));
        }
    }
    return out;
}

bool TokenFilter::may_have(std::string_view filter, uint64_t token) {
    const size_t lines = filter.size() / LINE_BYTES;
    if (lines == 0) return false;
    const char* const line = filter.data() + ((token >> 32) * lines >> 32) * LINE_BYTES;
    for (unsigned i = 0; i < HASHES; ++i) {
        const uint64_t bit = token >> (i * PLACE_BITS) & (LINE_BYTES * 8 - 1);
        if ((line[bit / 8] >> (bit % 8) & 1) == 0) return false;
    }
    return true;
}

}  // namespace belfry::store
