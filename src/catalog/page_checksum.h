#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace belfry::catalog {

// Every page of a database file ends with 8 bytes that SQLite reserves for an extension (byte 20 of its header). Integers are
// big-endian, like SQLite's own.
//
//   4088 u32 CRC-32C of the bytes before, continued from the page number | 4092 u32 on page 1 the file change counter, else 0
//
// A program without the checksums, such as an earlier release, ignores these bytes and leaves them outdated. Every release writes
// page 1 when it starts, which increments the change counter. The copy of the counter tells such a write from corruption.
// Pages in the -wal file get their checksum when a checkpoint copies them; until then SQLite's frame checksums cover them.

inline constexpr size_t SQLITE_PAGE_BYTES = 4096;
inline constexpr int PAGE_TRAILER_BYTES = 8;

/// Pages are numbered from 1. `page` has SQLITE_PAGE_BYTES.
void set_page_checksum(char* page, uint64_t number);
[[nodiscard]] bool has_valid_checksum(const char* page, uint64_t number);

/// Whether the file was last written without checksums, judging by its first page. False if that page is corrupt.
[[nodiscard]] bool lacks_checksums(const char* first_page);

/// For the numbers in SQLite's headers.
[[nodiscard]] uint32_t read_big_endian(const char* bytes);

}  // namespace belfry::catalog
