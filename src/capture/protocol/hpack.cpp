#include "capture/protocol/hpack.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <optional>

namespace belfry::capture {
namespace {

constexpr uint64_t STATIC_ENTRIES = 61;
constexpr uint64_t STATIC_STATUS_FIRST = 8;  // the entries before it are the pseudo-headers of requests
constexpr uint64_t STATIC_STATUS_LAST = 14;
constexpr size_t ENTRY_OVERHEAD_BYTES = 32;
/// Entries of a larger table become unknown early.
constexpr size_t TABLE_BYTES_MAX = 8192;
constexpr size_t INFLATER_BYTES = 1536;
constexpr size_t EMPTY_DEQUE_BYTES = 608;
/// The largest index that inference accepts: a table of the default size has at most 128 entries.
constexpr uint64_t PLAUSIBLE_INDEX_MAX = STATIC_ENTRIES + 128;

/// RFC 7541, 5.1.
std::optional<uint64_t> read_integer(std::string_view& block, int prefix_bits) {
    if (block.empty()) return std::nullopt;
    const uint64_t mask = (uint64_t{1} << prefix_bits) - 1;
    uint64_t value = static_cast<uint8_t>(block[0]) & mask;
    block.remove_prefix(1);
    if (value < mask) return value;
    for (int shift = 0; shift <= 28 && !block.empty(); shift += 7) {
        const auto byte = static_cast<uint8_t>(block[0]);
        block.remove_prefix(1);
        value += uint64_t{byte & 0x7fU} << shift;
        if (byte < 0x80) return value;
    }
    return std::nullopt;
}

/// The bytes of a string, without its length.
std::optional<std::string_view> read_raw_string(std::string_view& block) {
    const std::optional<uint64_t> size = read_integer(block, 7);
    if (!size || *size > block.size()) return std::nullopt;
    const std::string_view out = block.substr(0, *size);
    block.remove_prefix(*size);
    return out;
}

/// How a field begins (RFC 7541, 6).
struct Representation {
    enum class Kind : uint8_t { indexed, literal_added, size_update, literal };
    Kind kind = Kind::indexed;
    uint64_t number = 0;  // an index or a size; a literal with index 0 has a literal name
};

std::optional<Representation> read_representation(std::string_view& block) {
    using Kind = Representation::Kind;
    const auto first = static_cast<uint8_t>(block[0]);
    const auto [kind, prefix_bits] = first >= 0x80   ? std::pair(Kind::indexed, 7)
                                     : first >= 0x40 ? std::pair(Kind::literal_added, 6)
                                     : first >= 0x20 ? std::pair(Kind::size_update, 5)
                                                     : std::pair(Kind::literal, 4);
    const std::optional<uint64_t> number = read_integer(block, prefix_bits);
    if (!number) return std::nullopt;
    return Representation{kind, *number};
}

std::string_view view_of(const uint8_t* bytes, size_t size) {
    return {reinterpret_cast<const char*>(bytes), size};
}

}  // namespace

void HpackDecoder::InflaterDeleter::operator()(nghttp2_hd_inflater* inflater) const {
    nghttp2_hd_inflate_del(inflater);
}

nghttp2_hd_inflater* HpackDecoder::inflater() {
    if (!inflater_) {
        nghttp2_hd_inflater* created = nullptr;
        if (nghttp2_hd_inflate_new(&created) != 0) throw std::bad_alloc();
        inflater_.reset(created);
    }
    return inflater_.get();
}

bool HpackDecoder::decode(std::string_view block, const OnField& on_field) {
    while (!block.empty()) {
        if (decode_field(block, on_field)) continue;
        forget_table();
        return false;
    }
    return true;
}

void HpackDecoder::forget_table() {
    table_.clear();
    table_bytes_ = 0;
}

size_t HpackDecoder::heap_bytes() const {
    return EMPTY_DEQUE_BYTES + (inflater_ ? INFLATER_BYTES : 0) + table_bytes_ +
           table_.size() * (sizeof(Field) - ENTRY_OVERHEAD_BYTES);
}

bool HpackDecoder::decode_field(std::string_view& block, const OnField& on_field) {
    using Kind = Representation::Kind;
    const std::optional<Representation> field = read_representation(block);
    if (!field) return false;
    if (field->kind == Kind::size_update) {
        table_bytes_max_ = std::min<uint64_t>(field->number, TABLE_BYTES_MAX);
        evict();
        return true;
    }
    const auto [name, value] = look_up(field->number);
    if (field->kind == Kind::indexed) {
        if (field->number != 0) on_field(name, value);
        return field->number != 0;
    }
    Field literal{.name = std::string(name)};
    if ((field->number == 0 && !read_string(block, literal.name)) || !read_string(block, literal.value)) return false;
    on_field(literal.name, literal.value);
    if (field->kind == Kind::literal_added) {
        table_bytes_ += literal.name.size() + literal.value.size() + ENTRY_OVERHEAD_BYTES;
        table_.push_front(std::move(literal));
        evict();
    }
    return true;
}

bool HpackDecoder::read_string(std::string_view& block, std::string& out) {
    const std::string_view start = block;
    const std::optional<std::string_view> raw = read_raw_string(block);
    if (!raw) return false;
    if (static_cast<uint8_t>(start[0]) < 0x80) {
        out = *raw;
        return true;
    }
    // nghttp2 does not export its Huffman decoder, so the string is passed as the value of a field without indexing.
    const std::string field = '\x01' + std::string(start.substr(0, start.size() - block.size()));
    nghttp2_nv decoded{};
    int flags = 0;
    const auto taken = nghttp2_hd_inflate_hd2(inflater(), &decoded, &flags,
                                              reinterpret_cast<const uint8_t*>(field.data()), field.size(), 1);
    if (taken < 0 || (flags & NGHTTP2_HD_INFLATE_EMIT) == 0) {
        inflater_.reset();  // it stays in its error state
        return false;
    }
    out = view_of(decoded.value, decoded.valuelen);
    nghttp2_hd_inflate_end_headers(inflater());
    return true;
}

std::pair<std::string_view, std::string_view> HpackDecoder::look_up(uint64_t index) {
    if (index == 0 || index > STATIC_ENTRIES + table_.size()) return {};
    if (index > STATIC_ENTRIES) {
        const Field& field = table_[index - STATIC_ENTRIES - 1];
        return {field.name, field.value};
    }
    const nghttp2_nv* entry = nghttp2_hd_inflate_get_table_entry(inflater(), index);
    return {view_of(entry->name, entry->namelen), view_of(entry->value, entry->valuelen)};
}

void HpackDecoder::evict() {
    while (table_bytes_ > table_bytes_max_) {
        table_bytes_ -= table_.back().name.size() + table_.back().value.size() + ENTRY_OVERHEAD_BYTES;
        table_.pop_back();
    }
}

HeaderBlockKind classify_header_block(std::string_view block) {
    using Kind = Representation::Kind;
    int request_fields = 0;
    while (!block.empty()) {
        const std::optional<Representation> field = read_representation(block);
        if (!field) break;
        if (field->kind == Kind::size_update) continue;
        const uint64_t index = field->number;
        if (index > PLAUSIBLE_INDEX_MAX || (index == 0 && field->kind == Kind::indexed))
            return HeaderBlockKind::invalid;
        // Pseudo-headers come first, and a request has at least the method and the scheme from the static table.
        if (index > STATIC_STATUS_LAST && index <= STATIC_ENTRIES) return HeaderBlockKind::invalid;
        if (index >= STATIC_STATUS_FIRST && index <= STATIC_STATUS_LAST)
            return request_fields == 0 ? HeaderBlockKind::response : HeaderBlockKind::invalid;
        if (index > 0 && index < STATIC_STATUS_FIRST && ++request_fields == 2) return HeaderBlockKind::request;
        if (field->kind == Kind::indexed) continue;
        if ((index == 0 && !read_raw_string(block)) || !read_raw_string(block)) break;
    }
    return HeaderBlockKind::undecided;
}

}  // namespace belfry::capture
