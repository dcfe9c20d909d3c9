#pragma once

#include "base/result.h"
#include "table/column.h"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::store {

// The encoding of one column of a sealed batch, in memory and on disk. It favors decoding speed: values are whole bytes,
// unlike the Rice codes of codec/integer_column. The row count is stored by the batch. Integers are little-endian.
//
//   block        varint size | varint compressed size, or 0 if stored as is | bytes, or an LZ4 block
//   packed       u8 width (0-8), plus 0x80 for deltas | zigzag base | zigzag start (deltas only) | block of `width` bytes per row
//                A value is base + stored. With deltas it is the previous value (at first `start`) + base + stored.
//   sparse       u8 0x40 | varint exception count | packed: the common value | packed: the exceptions' rows | packed: their values
//   integers     packed, or since file version 2, sparse
//   dictionary   varint entry count | integers: a code per row | integers: a size per entry | block: the entries
//
// BOOLEAN, INT64, TIME64NS and the bits of FLOAT64 are `integers`. STRING and UINT128 (16 bytes: high, low) are a `dictionary`
// in order of first use. If all entries are distinct, the codes are a constant delta and take no space.

/// The distinct values of a STRING or UINT128 column, back to back.
struct DictionaryEntries {
    std::string bytes;
    std::vector<uint32_t> ends;
};

void encode_integer_column(std::span<const int64_t> values, std::string& out);
void encode_dictionary_column(std::span<const int64_t> codes, const DictionaryEntries& entries, std::string& out);

/// `corrupt` unless `bytes` is exactly one column of that type and row count.
[[nodiscard]] Result<table::Column> decode_column(table::Type type, std::string_view bytes, size_t rows);

/// A column of an integer type, or of FLOAT64 from the bits of its values.
[[nodiscard]] table::Column make_number_column(table::Type type, std::vector<int64_t> values);
/// A STRING or UINT128 column. It is plain if no value repeats, and dictionary-encoded otherwise.
[[nodiscard]] table::Column make_dictionary_column(table::Type type,
                                                   DictionaryEntries entries,
                                                   std::vector<uint32_t> codes);

[[nodiscard]] constexpr bool uses_dictionary(table::Type type) {
    return type == table::Type::string || type == table::Type::uint128;
}

}  // namespace belfry::store
