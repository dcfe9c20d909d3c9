#pragma once

#include "base/result.h"
#include "store/trace/span_table.h"

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::store {

// A block: some 8,192 spans as columns, traces one after another. Two values of a file hold it:
//
//   head     u32 CRC-32C | a Protocol Buffers message (fields that a reader does not know are passed over):
//              1 traces  2 spans  3 events  4 links  5 resources  6 scopes  7 attribute columns  8 shapes   (counts)
//              9 filter: bytes (token_filter.h)
//              11 longest span of each service: bytes (duration_bounds.h); earlier releases wrote none
//              10 stream, repeated: 1 number (Stream)  2 part, repeated:
//                   1 count  2 least value, zigzag  3 greatest value, zigzag  4 bytes  5 u32 CRC-32C of these bytes
//   streams  the bytes of all parts, in the order of the head
//
// A part has one of two forms:
//
//   words    count integers of 64 bits, each as its distance from the least one in w bytes, where w bytes hold the greatest
//            distance (0: all are equal, no bytes). All lowest bytes come first, then all next ones; each of these w planes is
//            a zstd frame.
//   bytes    count bytes in zstd frames; greatest = least = 0.
//
// A stream is one of:
//
//   integers  a part of words
//   bytes     a part of bytes
//   texts     places (words): 0 is a text that was not there before, k the k-th text again | lengths (words) of the texts |
//             the texts (bytes)
//   reals     places, as of texts | the bits of each real (words)
//
// A stream that is not there has zeros and empty texts. Rows stand in this order: traces; spans by trace; events and links by
// span. Resources, scopes and attribute columns are numbered from 0, shapes and texts from 1, 0 being the empty one.
//
// An attribute column is an owner, a kind and a key, and says which stream has its values; a shape is a list of columns. Each
// row that has attributes names its shape. A stream has the values of its columns in the order of the owner's rows, inside a
// row in that of the shape. Columns beyond the first ATTRIBUTE_STREAMS_MAX share streams, one of texts and one of integers for
// each owner, where reals are bits.

enum class Stream : uint32_t {
    trace_id = 1,     // bytes, 16 each
    trace_spans = 2,  // integers: how many
    trace_begin = 3,  // integers: the start of the first span, minus that of the trace before
    span_id = 4,      // bytes, 8 each
    // integers: 0 for a root, 1 for a parent that is not in this block's part of the trace, else 2 + its place in the trace
    span_parent = 5,
    span_far_parent = 6,  // bytes, 8 each: of the parents that are not in this part
    span_start = 7,       // integers: minus the start of the span before; not of the first of a trace
    span_duration = 8,    // integers: end minus start
    span_name = 9,        // texts
    span_kind = 10,       // integers, as all below that say no other
    span_status = 11,
    span_status_message = 12,  // texts
    span_trace_state = 13,     // texts
    span_flags = 14,
    span_scope = 15,
    span_shape = 16,
    span_events = 17,  // how many
    span_links = 18,   // how many
    span_dropped_attributes = 19,
    span_dropped_events = 20,
    span_dropped_links = 21,
    event_time = 22,  // minus the start of the span
    event_name = 23,  // texts
    event_shape = 24,
    event_dropped_attributes = 25,
    link_trace_id = 26,     // bytes, 16 each
    link_span_id = 27,      // bytes, 8 each
    link_trace_state = 28,  // texts
    link_flags = 29,
    link_shape = 30,
    link_dropped_attributes = 31,
    resource_schema_url = 32,  // texts
    resource_shape = 33,
    scope_resource = 34,
    scope_name = 35,        // texts
    scope_version = 36,     // texts
    scope_schema_url = 37,  // texts
    scope_shape = 38,
    column_owner = 39,
    column_kind = 40,
    column_key = 41,  // texts
    column_stream = 42,
    shape_count = 43,    // columns of each shape
    shape_columns = 44,  // of all shapes
    shared_texts = 64,   // + owner
    shared_words = 72,   // + owner
    attributes = 128,    // + number of the column
};
inline constexpr uint32_t ATTRIBUTE_STREAMS_MAX = 512;

/// Rows of a block, by kind.
struct BlockCounts {
    uint64_t traces = 0;
    uint64_t spans = 0;
    uint64_t events = 0;
    uint64_t links = 0;
    uint64_t resources = 0;
    uint64_t scopes = 0;
    uint64_t columns = 0;
    uint64_t shapes = 0;  // without the empty one
};

struct BlockPart {
    uint64_t count = 0;
    int64_t least = 0;
    int64_t greatest = 0;
    uint64_t begin = 0;  // in the streams
    uint64_t bytes = 0;
    uint32_t crc = 0;

    /// Bytes of each word.
    [[nodiscard]] unsigned width() const {
        const uint64_t distance = static_cast<uint64_t>(greatest) - static_cast<uint64_t>(least);
        return distance == 0 ? 0 : (64U - static_cast<unsigned>(__builtin_clzll(distance)) + 7U) / 8U;
    }
};
struct BlockStream {
    static constexpr size_t PARTS_MAX = 3;
    uint32_t number = 0;
    uint32_t parts = 0;
    std::array<BlockPart, PARTS_MAX> part;
};

struct BlockHead {
    BlockCounts counts;
    std::string_view filter;           // where the head was decoded from, or will be encoded from
    std::string_view duration_bounds;  // the same
    std::vector<BlockStream> streams;  // ascending

    [[nodiscard]] const BlockStream* find(uint32_t number) const;
    /// Without the CRC.
    void encode(std::string& out) const;
    [[nodiscard]] static Result<BlockHead> decode(std::string_view bytes);
    /// Only the filter and the duration bounds, which come before the streams and let searches skip many blocks.
    [[nodiscard]] static Result<BlockHead> decode_filters(std::string_view bytes);
};

inline constexpr uint64_t ARRAYS = 1;  // instead of the hash of a text

/// Which tokens a block has, in 6 bits each: answers "no" for sure, and "yes" wrongly about one time in 18.
/// Four bits a token in one line of 64 bytes: u64 words; line = high 32 bits of the token x lines >> 32, bits = its lowest four
/// times nine bits.
class TokenFilter {
  public:
    /// Of an attribute with that text. Text 0: the key is there; ARRAYS: it has arrays. Names of spans have the owner
    /// OWNER_COUNT and the empty key.
    [[nodiscard]] static uint64_t token(uint8_t owner, uint64_t key_hash, uint64_t text_hash);
    [[nodiscard]] static std::string make(const std::vector<uint64_t>& tokens);
    [[nodiscard]] static bool may_have(std::string_view filter, uint64_t token);
};

}  // namespace belfry::store
