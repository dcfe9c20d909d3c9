#include "store/table/column_codec.h"

#include "base/bytes.h"
#include "codec/lz4.h"
#include "table/vector_loop.h"

#include <algorithm>
#include <array>
#include <bit>
#include <type_traits>

namespace belfry::store {
namespace {

constexpr uint8_t DELTA_FLAG = 0x80;
constexpr uint8_t SPARSE_HEADER = 0x40;
constexpr size_t COMPRESSED_BLOCK_BYTES_MIN = 128;
// Compression slows scans, so it must reduce a block to this share of its size.
constexpr double INTEGER_BLOCK_RATIO_MAX = 0.5;
constexpr double TEXT_BLOCK_RATIO_MAX = 0.875;
// The sparse encoding is for columns in which at most one row in this many differs from the most common value.
constexpr size_t ROWS_PER_EXCEPTION_MIN = 4;
constexpr size_t SPARSE_SAMPLE_ROWS = 61;

Error corrupt_column() {
    return make_error(Code::corrupt, "invalid column encoding");
}

void put_column_block(std::string_view bytes, double ratio_max, std::string& out) {
    put_varint(out, bytes.size());
    if (bytes.size() >= COMPRESSED_BLOCK_BYTES_MIN) {
        std::string compressed;
        codec::compress_lz4_block(bytes, compressed);
        if (static_cast<double>(compressed.size()) <= static_cast<double>(bytes.size()) * ratio_max) {
            put_sized(out, compressed);
            return;
        }
    }
    put_varint(out, 0);
    out.append(bytes);
}

/// The result points into the reader's input, or is all of `buffer`.
Result<std::string_view> read_column_block(ByteReader& reader, std::string& buffer) {
    uint64_t size_bytes = 0;
    std::string_view bytes;
    if (!reader.varint(&size_bytes) || !reader.sized(&bytes)) return corrupt_column();
    if (bytes.empty()) {
        if (!reader.bytes(size_bytes, &bytes)) return corrupt_column();
        return bytes;
    }
    TRY(codec::decompress_lz4_block(bytes, size_bytes, buffer));
    return std::string_view(buffer);
}

/// How integers are narrowed. All arithmetic wraps around.
struct IntegerPacking {
    bool delta = false;
    size_t width = 0;
    uint64_t base = 0;
    uint64_t start = 0;
};

size_t bytes_for_range(int64_t min, int64_t max) {
    return (static_cast<size_t>(std::bit_width(static_cast<uint64_t>(max) - static_cast<uint64_t>(min))) + 7) / 8;
}

IntegerPacking choose_packing(std::span<const int64_t> values) {
    if (values.empty()) return {};
    int64_t min = values[0];
    int64_t max = values[0];
    int64_t delta_min = INT64_MAX;
    int64_t delta_max = INT64_MIN;
    for (size_t row = 1; row < values.size(); ++row) {
        const auto delta =
            static_cast<int64_t>(static_cast<uint64_t>(values[row]) - static_cast<uint64_t>(values[row - 1]));
        min = std::min(min, values[row]);
        max = std::max(max, values[row]);
        delta_min = std::min(delta_min, delta);
        delta_max = std::max(delta_max, delta);
    }
    const size_t width = bytes_for_range(min, max);
    const size_t delta_width = bytes_for_range(delta_min, delta_max);
    if (width <= delta_width) return {.width = width, .base = static_cast<uint64_t>(min)};
    const auto base = static_cast<uint64_t>(delta_min);
    return {.delta = true, .width = delta_width, .base = base, .start = static_cast<uint64_t>(values[0]) - base};
}

template <typename Stored, typename T>
void widen_offsets(std::string_view packed, T base, std::span<T> out) {
    table::for_each_row(out.size(), [=](size_t row) {
        out[row] = static_cast<T>(static_cast<std::make_unsigned_t<T>>(base) +
                                  get_le<Stored>(packed.data() + row * sizeof(Stored)));
    });
}

/// `width` is at least 1.
template <typename T>
void unpack_offsets(std::string_view packed, size_t width, uint64_t base, std::span<T> out) {
    if (width == 1) return widen_offsets<uint8_t>(packed, static_cast<T>(base), out);
    if (width == 2) return widen_offsets<uint16_t>(packed, static_cast<T>(base), out);
    if (width == 4) return widen_offsets<uint32_t>(packed, static_cast<T>(base), out);
    size_t row = 0;
    const uint64_t mask = width == 8 ? UINT64_MAX : (uint64_t{1} << (8 * width)) - 1;
    // An 8-byte load must not pass the end of the block, so the last rows are copied byte by byte.
    const size_t fast_rows = packed.size() < 8 ? 0 : (packed.size() - 8) / width + 1;
#pragma GCC unroll 4
    for (; row < fast_rows; ++row)
        out[row] = static_cast<T>(base + (get_le<uint64_t>(packed.data() + row * width) & mask));
    for (; row < out.size(); ++row) {
        std::array<char, 8> padded{};
        packed.copy(padded.data(), width, row * width);
        out[row] = static_cast<T>(base + get_le<uint64_t>(padded.data()));
    }
}

/// `out` holds zeros.
template <typename T>
void unpack_integers(std::string_view packed, const IntegerPacking& packing, std::span<T> out) {
    const uint64_t base = packing.base;
    if (packing.width != 0) unpack_offsets(packed, packing.width, packing.delta ? 0 : base, out);
    if (packing.delta) {
        uint64_t sum = packing.start;
#pragma GCC unroll 4
        for (T& value : out) {
            sum += static_cast<uint64_t>(value) + base;
            value = static_cast<T>(sum);
        }
    } else if (packing.width == 0 && base != 0) {
        table::for_each_row(out.size(), [=](size_t row) { out[row] = static_cast<T>(base); });
    }
}

bool are_all_below(std::span<const uint32_t> codes, uint32_t limit) {
    return table::or_of_rows(codes.size(), [=](size_t row) { return codes[row] >= limit ? UINT32_MAX : 0; }) == 0;
}

template <typename T>
Result<std::vector<T>> read_packed_integers(ByteReader& reader, size_t count) {
    uint8_t header = 0;
    int64_t base = 0;
    int64_t start = 0;
    if (!reader.le(&header) || !reader.zigzag64(&base)) return corrupt_column();
    const bool delta = (header & DELTA_FLAG) != 0;
    if (delta && !reader.zigzag64(&start)) return corrupt_column();
    const size_t width = header % DELTA_FLAG;
    std::string buffer;
    const std::string_view packed = TRY(read_column_block(reader, buffer));
    if (width > 8 || packed.size() != width * count) return corrupt_column();
    std::vector<T> out(count);
    unpack_integers<T>(packed, {delta, width, static_cast<uint64_t>(base), static_cast<uint64_t>(start)}, out);
    return out;
}

template <typename T>
Result<std::vector<T>> read_integers(ByteReader& reader, size_t count) {
    uint8_t header = 0;
    if (!ByteReader(reader).le(&header) || header != SPARSE_HEADER) return read_packed_integers<T>(reader, count);
    uint64_t exceptions = 0;
    if (!reader.le(&header) || !reader.varint(&exceptions) || exceptions > count) return corrupt_column();
    std::vector<T> out = TRY(read_packed_integers<T>(reader, count));
    const std::vector<uint32_t> rows = TRY(read_packed_integers<uint32_t>(reader, exceptions));
    const std::vector<T> values = TRY(read_packed_integers<T>(reader, exceptions));
    if (!are_all_below(rows, static_cast<uint32_t>(count))) return corrupt_column();
    for (size_t index = 0; index < rows.size(); ++index)
        out[rows[index]] = values[index];
    return out;
}

Result<DictionaryEntries> read_dictionary_entries(ByteReader& reader, table::Type type, size_t count) {
    DictionaryEntries out{.ends = TRY(read_integers<uint32_t>(reader, count))};
    uint64_t end = 0;
    for (uint32_t& size : out.ends) {
        if (type == table::Type::uint128 && size != sizeof(table::Uint128)) return corrupt_column();
        end += size;
        size = static_cast<uint32_t>(end);
    }
    const std::string_view bytes = TRY(read_column_block(reader, out.bytes));
    if (bytes.size() != end || end > UINT32_MAX) return corrupt_column();
    if (out.bytes.empty()) out.bytes = bytes;
    return out;
}

Result<table::Column> read_column(ByteReader& reader, table::Type type, size_t rows) {
    if (!uses_dictionary(type)) return make_number_column(type, TRY(read_integers<int64_t>(reader, rows)));
    uint64_t count = 0;
    if (!reader.varint(&count) || count > rows) return corrupt_column();
    std::vector<uint32_t> codes = TRY(read_integers<uint32_t>(reader, rows));
    if (!are_all_below(codes, static_cast<uint32_t>(count))) return corrupt_column();
    DictionaryEntries entries = TRY(read_dictionary_entries(reader, type, count));
    return make_dictionary_column(type, std::move(entries), std::move(codes));
}

void put_packed_integers(std::span<const int64_t> values, std::string& out) {
    const IntegerPacking packing = choose_packing(values);
    out.push_back(static_cast<char>(packing.width + (packing.delta ? DELTA_FLAG : 0U)));
    put_zigzag(out, static_cast<int64_t>(packing.base));
    if (packing.delta) put_zigzag(out, static_cast<int64_t>(packing.start));

    const size_t size_bytes = values.size() * packing.width;
    std::string packed(size_bytes + sizeof(uint64_t), '\0');  // each store writes 8 bytes
    char* position = packed.data();
    uint64_t previous = packing.start;
    for (size_t row = 0; packing.width != 0 && row < values.size(); ++row, position += packing.width) {
        const auto value = static_cast<uint64_t>(values[row]);
        set_le(position, value - previous - packing.base);
        if (packing.delta) previous = value;
    }
    put_column_block({packed.data(), size_bytes}, INTEGER_BLOCK_RATIO_MAX, out);
}

/// The value of most rows in a sample, if there is one (the Boyer-Moore majority vote).
int64_t sampled_majority(std::span<const int64_t> values) {
    int64_t candidate = 0;
    int votes = 0;
    for (size_t row = 0; row < values.size(); row += values.size() / SPARSE_SAMPLE_ROWS) {
        if (votes == 0) candidate = values[row];
        votes += values[row] == candidate ? 1 : -1;
    }
    return candidate;
}

/// False, without output, unless most but not all rows have the same value.
bool put_sparse_integers(std::span<const int64_t> values, std::string& out) {
    if (values.size() < SPARSE_SAMPLE_ROWS) return false;
    const int64_t common = sampled_majority(values);
    std::vector<int64_t> rows(values.size() / ROWS_PER_EXCEPTION_MIN + 1);
    size_t count = 0;
    for (size_t row = 0; row < values.size() && count < rows.size(); ++row) {
        rows[count] = static_cast<int64_t>(row);
        count += values[row] != common ? 1U : 0U;
    }
    if (count == 0 || count == rows.size()) return false;
    rows.resize(count);
    out.push_back(static_cast<char>(SPARSE_HEADER));
    put_varint(out, count);
    put_packed_integers({&common, 1}, out);
    put_packed_integers(rows, out);
    for (int64_t& row : rows)
        row = values[static_cast<size_t>(row)];
    put_packed_integers(rows, out);
    return true;
}

}  // namespace

void encode_integer_column(std::span<const int64_t> values, std::string& out) {
    if (!put_sparse_integers(values, out)) put_packed_integers(values, out);
}

void encode_dictionary_column(std::span<const int64_t> codes, const DictionaryEntries& entries, std::string& out) {
    put_varint(out, entries.ends.size());
    encode_integer_column(codes, out);
    std::vector<int64_t> sizes(entries.ends.size());
    for (size_t index = 0; index < sizes.size(); ++index)
        sizes[index] = entries.ends[index] - (index == 0 ? 0 : entries.ends[index - 1]);
    encode_integer_column(sizes, out);
    put_column_block(entries.bytes, TEXT_BLOCK_RATIO_MAX, out);
}

Result<table::Column> decode_column(table::Type type, std::string_view bytes, size_t rows) {
    ByteReader reader(bytes);
    Result<table::Column> column = read_column(reader, type, rows);
    if (column.ok() && !reader.done()) return corrupt_column();
    return column;
}

table::Column make_number_column(table::Type type, std::vector<int64_t> values) {
    if (type != table::Type::float64) return {.type = type, .integers = std::move(values)};
    table::Column out{.type = type};
    out.floats.reserve(values.size());
    for (const int64_t bits : values)
        out.floats.push_back(std::bit_cast<double>(bits));
    return out;
}

table::Column make_dictionary_column(table::Type type, DictionaryEntries entries, std::vector<uint32_t> codes) {
    const size_t count = entries.ends.size();
    table::Column values{.type = type};
    if (type == table::Type::string) {
        values.strings = table::StringPool(std::move(entries.bytes), std::move(entries.ends));
    } else {
        values.uint128s.resize(count);
        for (size_t index = 0; index < count; ++index)
            values.uint128s[index] = get_le<table::Uint128>(entries.bytes.data() + index * sizeof(table::Uint128));
    }
    if (count == codes.size()) return values;
    return {.type = type,
            .dictionary = std::make_shared<const table::Column>(std::move(values)),
            .codes = std::move(codes)};
}

}  // namespace belfry::store
