#include "codec/thrift.h"

#include "base/request_budget.h"

#include <bit>

namespace belfry::codec {

template <typename T>
T ThriftReader::fixed() {
    std::string_view raw;
    if (!ok_ || !has_request_memory() || !bytes_.bytes(sizeof(T), &raw)) {
        ok_ = false;
        return T{};
    }
    uint64_t value = 0;
    for (const char byte : raw)
        value = value << 8 | static_cast<uint8_t>(byte);
    return static_cast<T>(value);
}

uint64_t ThriftReader::varint() {
    uint64_t out = 0;
    if (ok_ && bytes_.varint(&out)) return out;
    ok_ = false;
    return 0;
}

ThriftReader ThriftReader::call(std::string_view message, std::string_view& method) {
    constexpr char STRICT = '\x80';   // 0x8001, 0, type of message; method; sequence id
    constexpr char COMPACT = '\x82';  // version in 5 bits and type; sequence id; method
    constexpr uint8_t COMPACT_VERSION = 1;
    const bool compact = message.starts_with(COMPACT);
    ThriftReader out(message, compact ? Protocol::compact : Protocol::binary);
    out.value_ = Type::text;
    if (compact) {
        (void)out.fixed<uint8_t>();
        if ((out.fixed<uint8_t>() & 31) != COMPACT_VERSION) out.ok_ = false;
        (void)out.varint();
        method = out.text();
    } else {
        const bool strict = message.starts_with(STRICT);
        if (strict && out.fixed<uint32_t>() >> 16 != 0x8001) out.ok_ = false;
        method = out.text();
        if (!strict) (void)out.fixed<uint8_t>();  // the old form has the type of message here
        (void)out.fixed<uint32_t>();
    }
    out.value_ = Type::structure;
    return out;
}

ThriftReader::Type ThriftReader::type_of_compact(uint8_t number) {
    static constexpr Type TYPES[] = {Type::stop,  Type::boolean, Type::boolean,  Type::int8, Type::int16,
                                     Type::int32, Type::int64,   Type::real,     Type::text, Type::list,
                                     Type::set,   Type::map,     Type::structure};
    return number < std::size(TYPES) ? TYPES[number] : Type::unknown;
}

bool ThriftReader::next_field(int16_t& id) {
    flag_ = Flag::in_bytes;
    const auto head = fixed<uint8_t>();
    if (protocol_ == Protocol::binary) {
        value_ = static_cast<Type>(head);
        if (value_ == Type::stop) return false;
        id = fixed<int16_t>();
        return ok_;
    }
    // 4 bits: how much larger the id is than the one before, 0: it follows; 4 bits: type
    const uint8_t type = head & 15;
    value_ = type_of_compact(type);
    if (value_ == Type::stop) return false;
    if (value_ == Type::boolean) flag_ = type == 1 ? Flag::yes : Flag::no;
    id = static_cast<int16_t>(head >> 4 != 0 ? id + (head >> 4) : unzigzag(varint()));
    return ok_;
}

uint32_t ThriftReader::checked_size(uint64_t size, Type type) {
    if (size == 0) return 0;
    if (size > bytes_.left() || type == Type::stop) ok_ = false;
    return ok_ ? static_cast<uint32_t>(size) : 0;
}

uint32_t ThriftReader::list_size(Type& type) {
    flag_ = Flag::in_bytes;
    const auto head = fixed<uint8_t>();
    if (protocol_ == Protocol::binary) {
        type = static_cast<Type>(head);
        return checked_size(fixed<uint32_t>(), type);
    }
    type = type_of_compact(head & 15);
    return checked_size(head >> 4 != 15 ? head >> 4 : varint(), type);
}

int64_t ThriftReader::integer() {
    const Type type = value_;
    value_ = Type::stop;
    if (type == Type::int8) return fixed<int8_t>();
    const bool compact = protocol_ == Protocol::compact;
    switch (type) {
        case Type::int16: return compact ? unzigzag(varint()) : fixed<int16_t>();
        case Type::int32: return compact ? unzigzag(varint()) : fixed<int32_t>();
        case Type::int64: return compact ? unzigzag(varint()) : fixed<int64_t>();
        default: ok_ = false; return 0;
    }
}

double ThriftReader::real() {
    if (!begin(Type::real)) return 0;
    const auto bits = fixed<uint64_t>();
    return std::bit_cast<double>(protocol_ == Protocol::compact ? __builtin_bswap64(bits) : bits);
}

bool ThriftReader::boolean() {
    if (!begin(Type::boolean)) return false;
    const Flag flag = std::exchange(flag_, Flag::in_bytes);
    if (flag != Flag::in_bytes) return flag == Flag::yes;
    const auto byte = fixed<uint8_t>();
    return protocol_ == Protocol::compact ? byte == 1 : byte != 0;
}

std::string_view ThriftReader::text() {
    std::string_view out;
    if (!begin(Type::text)) return out;
    const uint64_t size = protocol_ == Protocol::compact ? varint() : fixed<uint32_t>();
    if (!ok_ || size > bytes_.left() || !bytes_.bytes(static_cast<size_t>(size), &out)) ok_ = false;
    return out;
}

void ThriftReader::skip_value(int depth) {
    const Type type = value_;
    if (!ok_ || type == Type::stop) return;
    if (depth > SKIPPED_DEPTH_MAX) {
        ok_ = false;
        return;
    }
    switch (type) {
        case Type::boolean: (void)boolean(); return;
        case Type::real: (void)real(); return;
        case Type::int8:
        case Type::int16:
        case Type::int32:
        case Type::int64: (void)integer(); return;
        case Type::text: (void)text(); return;
        case Type::structure:
            for (int16_t id = 0; next_field(id);)
                skip_value(depth + 1);
            return;
        case Type::set:
        case Type::list: {
            Type element{};
            for (uint32_t left = list_size(element); left > 0 && ok_; --left) {
                value_ = element;
                skip_value(depth + 1);
            }
            value_ = Type::stop;
            return;
        }
        case Type::map: skip_map(depth); return;
        default: ok_ = false;  // a type that Thrift does not have
    }
}

void ThriftReader::skip_map(int depth) {
    flag_ = Flag::in_bytes;
    Type key{};
    Type value{};
    uint64_t size = 0;
    if (protocol_ == Protocol::binary) {
        key = static_cast<Type>(fixed<uint8_t>());
        value = static_cast<Type>(fixed<uint8_t>());
        size = fixed<uint32_t>();
    } else if (size = varint(); size > 0) {  // an empty one has no types
        const auto types = fixed<uint8_t>();
        key = type_of_compact(types >> 4);
        value = type_of_compact(types & 15);
    }
    for (uint32_t left = checked_size(size, key); left > 0 && ok_; --left) {
        value_ = key;
        skip_value(depth + 1);
        value_ = value;
        skip_value(depth + 1);
    }
    value_ = Type::stop;
}

}  // namespace belfry::codec
