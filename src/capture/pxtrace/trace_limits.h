#pragma once

#include <cstddef>
#include <cstdint>

namespace belfry::pxtrace {

constexpr size_t PROGRAM_BYTES_MAX = 32 << 10;
constexpr size_t NESTING_MAX = 64;
constexpr size_t INSTRUCTIONS_MAX = 8192;  // per probe; keeps every jump within its 16-bit offset
constexpr size_t PROBES_MAX = 32;          // per tracepoint, after wildcards are expanded
constexpr size_t COLUMNS_MAX = 32;
constexpr size_t MAPS_MAX = 16;
constexpr uint32_t MAP_ENTRIES_MAX = 2048;
constexpr int STACK_BYTES = 384;          // of the kernel's 512; the scope filter has the rest
constexpr int STRING_BYTES = 64;          // in a variable or a map, with the final NUL
constexpr int COLUMN_STRING_BYTES = 256;  // in an event, with the final NUL

constexpr size_t TRACEPOINTS_MAX = 8;
constexpr size_t UPROBES_MAX = 64;  // per tracepoint: probes times processes
constexpr uint32_t RING_BYTES = 1 << 20;
constexpr size_t TABLE_BYTES_MAX = 4 << 20;
constexpr int64_t TTL_HOURS_MAX = 24;

}  // namespace belfry::pxtrace
