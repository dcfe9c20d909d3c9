#pragma once

#include <cstdint>
#include <string_view>

namespace belfry::trend {

// What trends have counted, DATA/trends/counts, version 3. Integers are LEB128 (z: zigzag) or little-endian.
//
//   "BFTR" | version u32 | body | crc32c u32 of all before
//   body     offset | read from | time z | written z | tenants | tenants x tenant | late sequence* | dedup* | any number of waiting*
//   tenant   name sized | tables | tables x table
//   table    family | rows | rows x row
//   row      key sized | changed z, before `time` | flags (1 written, 2 migrated) | superseded z, if migrated | counts | slots* | slots x (slot | counts)
//   counts   cells | cells x count | sketch* | excluded sketch+ | errors z+
//   sketch   zeros | sum ns | buckets | buckets x (index z | count)
//   dedup    since z | 2 x (fingerprints | fingerprints x u64), the current generation first
//   waiting  only in a shard: tenant sized | spans | spans x span, oldest first
//   span     id u64 | caller u64 | time z, after the previous span's | duration z | late slot | kind | flags | node | node | row id u64+
//   node     0 if there is none, or its number from 1; the first use of a number is followed by name, namespace+ and environment+, sized
//
// Version 2 lacks the parts marked with +, families 3 to 6, and the scope labels of keys, which are read as empty.
// Version 1 also lacks the parts marked with *, and family 2.
//
// `offset` is that of topic spans up to which all spans are counted; what has to be read again, without counting it, begins
// at `read from`. `time` is that of the newest of these records, `written` the last for which samples were written; in ms
// since 1970. Families, their labels and cells: trend/family.h; cells that a row lacks are 0.

inline constexpr std::string_view STATE_MAGIC = "BFTR";
inline constexpr uint32_t STATE_VERSION = 3;

}  // namespace belfry::trend
