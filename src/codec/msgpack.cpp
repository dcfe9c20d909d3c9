#include "codec/msgpack.h"

#include "base/request_budget.h"

#include <array>
#include <bit>
#include <optional>

namespace belfry::codec {
namespace {

// The first bytes of values (MessagePack's specification, "Formats"). Below 0x80 and from 0xe0 on the byte is the number,
// from 0x80 a map of up to 15 entries, from 0x90 a list of up to 15 elements, from 0xa0 a text of up to 31 bytes.
enum Head : uint8_t {
    nil = 0xc0,
    never_used = 0xc1,
    no = 0xc2,
    yes = 0xc3,
    bytes8 = 0xc4,  // then 16 and 32: sizes that follow
    bytes32 = 0xc6,
    extension8 = 0xc7,
    extension32 = 0xc9,
    real32 = 0xca,
    real64 = 0xcb,
    unsigned8 = 0xcc,  // then 16, 32, 64
    signed64 = 0xd3,
    extension_of_1 = 0xd4,  // then 2, 4, 8, 16
    extension_of_16 = 0xd8,
    text8 = 0xd9,
    text32 = 0xdb,
    list16 = 0xdc,
    list32 = 0xdd,
    map16 = 0xde,
    map32 = 0xdf,
};

bool is_number(uint8_t head) {
    return head < 0x80 || head >= 0xe0 || (head >= unsigned8 && head <= signed64);
}

}  // namespace

uint8_t MsgpackReader::head() {
    if (!has_request_memory()) ok_ = false;
    return fixed<uint8_t>();
}

template <typename T>
T MsgpackReader::fixed() {
    uint64_t value = 0;
    for (const char byte : take(sizeof(T)))
        value = value << 8 | static_cast<uint8_t>(byte);
    return static_cast<T>(value);
}

std::string_view MsgpackReader::take(uint64_t count) {
    std::string_view out;
    if (!ok_ || count > bytes_.left() || !bytes_.bytes(static_cast<size_t>(count), &out)) ok_ = false;
    return out;
}

MsgpackReader::Kind MsgpackReader::kind() const {
    if (!ok_ || bytes_.done()) return Kind::none;
    const auto first = static_cast<uint8_t>(*bytes_.position());
    if (is_number(first)) return Kind::integer;
    if (first < 0x90) return Kind::map;
    if (first < 0xa0) return Kind::list;
    if (first < 0xc0) return Kind::text;
    switch (first) {
        case nil: return Kind::nil;
        case never_used: return Kind::none;
        case no:
        case yes: return Kind::boolean;
        case real32:
        case real64: return Kind::real;
        case list16:
        case list32: return Kind::list;
        case map16:
        case map32: return Kind::map;
        default: break;
    }
    const bool is_text = first <= bytes32 || (first >= text8 && first <= text32);
    return is_text ? Kind::text : Kind::extension;
}

int64_t MsgpackReader::integer() {
    const uint8_t first = head();
    if (first < 0x80) return first;
    if (first >= 0xe0) return static_cast<int8_t>(first);
    switch (first) {
        case unsigned8: return fixed<uint8_t>();
        case unsigned8 + 1: return fixed<uint16_t>();
        case unsigned8 + 2: return fixed<uint32_t>();
        case unsigned8 + 3: return static_cast<int64_t>(fixed<uint64_t>());
        case signed64 - 3: return fixed<int8_t>();
        case signed64 - 2: return fixed<int16_t>();
        case signed64 - 1: return fixed<int32_t>();
        case signed64: return fixed<int64_t>();
        default: ok_ = false; return 0;
    }
}

double MsgpackReader::real() {
    const Kind next = kind();
    if (next == Kind::integer) {
        const bool may_be_large = static_cast<uint8_t>(*bytes_.position()) == unsigned8 + 3;
        const int64_t value = integer();
        return may_be_large ? static_cast<double>(static_cast<uint64_t>(value)) : static_cast<double>(value);
    }
    if (next != Kind::real) {
        ok_ = false;
        return 0;
    }
    return head() == real64 ? std::bit_cast<double>(fixed<uint64_t>())
                            : static_cast<double>(std::bit_cast<float>(fixed<uint32_t>()));
}

bool MsgpackReader::boolean() {
    const uint8_t first = head();
    if (first != no && first != yes) ok_ = false;
    return ok_ && first == yes;
}

std::string_view MsgpackReader::text() {
    const uint8_t first = head();
    if (first >= 0xa0 && first < 0xc0) return take(first & 31);
    switch (first) {
        case nil: return {};
        case text8:
        case bytes8: return take(fixed<uint8_t>());
        case text8 + 1:
        case bytes8 + 1: return take(fixed<uint16_t>());
        case text32:
        case bytes32: return take(fixed<uint32_t>());
        default: ok_ = false; return {};
    }
}

uint32_t MsgpackReader::size_behind(uint8_t first, bool is_map) {
    uint32_t size = 0;
    const uint8_t small = is_map ? 0x80 : 0x90;
    if (first == nil)
        return 0;
    else if (first >= small && first < small + 16)
        size = first & 15;
    else if (first == (is_map ? map16 : list16))
        size = fixed<uint16_t>();
    else if (first == (is_map ? map32 : list32))
        size = fixed<uint32_t>();
    else
        ok_ = false;
    if (size > bytes_.left() / (is_map ? 2 : 1)) ok_ = false;
    return ok_ ? size : 0;
}

uint32_t MsgpackReader::map_size() {
    return size_behind(head(), true);
}
uint32_t MsgpackReader::list_size() {
    return size_behind(head(), false);
}

std::string_view MsgpackReader::extension(int8_t& type) {
    const uint8_t first = head();
    uint64_t size = 0;
    if (first >= extension_of_1 && first <= extension_of_16)
        size = uint64_t{1} << (first - extension_of_1);
    else if (first == extension8)
        size = fixed<uint8_t>();
    else if (first == extension8 + 1)
        size = fixed<uint16_t>();
    else if (first == extension32)
        size = fixed<uint32_t>();
    else
        ok_ = false;
    type = fixed<int8_t>();
    return take(size);
}

MsgpackHead msgpack_head(std::string_view bytes) {
    if (bytes.empty()) return {};
    const auto first = static_cast<uint8_t>(bytes[0]);
    // so many bytes of a size follow
    const auto size_behind = [&](size_t count) -> std::optional<uint64_t> {
        if (bytes.size() < 1 + count) return std::nullopt;
        uint64_t size = 0;
        for (const char byte : bytes.substr(1, count))
            size = size << 8 | static_cast<uint8_t>(byte);
        return size;
    };
    const auto whole = [&](uint64_t count, uint64_t parts = 0) {
        return count <= bytes.size() ? MsgpackHead{count, parts} : MsgpackHead{};
    };
    if (first < 0x80 || first >= 0xe0 || first == nil || first == never_used || first == no || first == yes)
        return {1, 0};
    if (first < 0x90) return {1, 2 * uint64_t{first & 15U}};
    if (first < 0xa0) return {1, first & 15U};
    if (first < 0xc0) return whole(1 + (first & 31U));
    if (first >= real32 && first <= signed64) {
        constexpr std::array<uint8_t, 10> SIZES = {4, 8, 1, 2, 4, 8, 1, 2, 4, 8};
        return whole(1 + SIZES[first - real32]);
    }
    if (first >= extension_of_1 && first <= extension_of_16)
        return whole(2 + (uint64_t{1} << (first - extension_of_1)));
    const bool is_bytes = first <= bytes32;
    const bool is_extension = first >= extension8 && first <= extension32;
    const bool is_text = first >= text8 && first <= text32;
    if (is_bytes || is_extension || is_text) {
        const size_t digits = size_t{1} << (first - (is_bytes ? bytes8 : is_extension ? extension8 : text8));
        const std::optional<uint64_t> size = size_behind(digits);
        return size ? whole(1 + digits + *size + (is_extension ? 1 : 0)) : MsgpackHead{};
    }
    const bool is_map = first >= map16;
    const size_t digits = first == list16 || first == map16 ? 2 : 4;
    const std::optional<uint64_t> count = size_behind(digits);
    return count ? MsgpackHead{1 + digits, *count * (is_map ? 2 : 1)} : MsgpackHead{};
}

void MsgpackReader::skip() {
    // values that are still to be skipped: nothing is called deeper for what stands inside
    for (uint64_t left = 1; left > 0 && ok_; --left) {
        switch (kind()) {
            case Kind::nil: (void)head(); break;
            case Kind::boolean: (void)boolean(); break;
            case Kind::integer: (void)integer(); break;
            case Kind::real: (void)real(); break;
            case Kind::text: (void)text(); break;
            case Kind::list: left += list_size(); break;
            case Kind::map: left += 2 * uint64_t{map_size()}; break;
            case Kind::extension: {
                int8_t type = 0;
                (void)extension(type);
                break;
            }
            case Kind::none: ok_ = false;
        }
    }
}

}  // namespace belfry::codec
