#pragma once

#include <cstdint>
#include <string_view>

namespace belfry::kv {

// A write-once file: an LMDB environment in one file (MDB_NOSUBDIR), followed by a footer.
//
//   page 0 .. n-1   LMDB's own pages of 4,096 bytes, whatever the machine's pages are
//   parity          g = ceil(n / 1024) pages; parity page k is the XOR of the pages p with p % g = k
//   footer          varint count | varint page number delta x count | u32 CRC of those pages
//                   | varint n | u32 CRC of each page x (n + g) | u32 CRC of the file's name
//   tail (16 bytes) u32 footer size | u32 CRC of the footer | u64 magic "BFYKV001"
//
// The footer first lists all pages that are not part of a large value: LMDB's branches, leaves and meta pages, about 1 % of the
// file. They are checked before LMDB sees the file, because LMDB trusts them. Large values lie in pages of their own and
// are checked when they are read, by a CRC inside the value (`ReadFile::checked`) or by those of their pages (`check_pages`).
//
// Parity and page checksums take 0.2 % of a file. Older files have neither, and older binaries skip both.

/// LMDB takes the size of the machine's pages for a file that it makes (16 KiB on a Raspberry Pi 5, 64 on some PowerPC),
/// and the one that a file says for a file that is there. So `Builder` writes the two meta pages itself: a data directory
/// moves between machines, and blocks that fill pages of 4 KiB waste nothing anywhere.
inline constexpr uint64_t PAGE_BYTES = 4096;
inline constexpr std::string_view FOOTER_MAGIC = "BFYKV001";
inline constexpr size_t TAIL_BYTES = 16;
/// Each parity page can restore one corrupt page of its group. Groups are interleaved, because damage tends to be contiguous.
[[nodiscard]] constexpr uint64_t parity_pages(uint64_t pages) {
    return (pages + 1023) / 1024;
}
/// Pages per system call when a whole file is read.
inline constexpr uint64_t READ_PAGES = 64;
/// A value up to this size lies in a leaf page, which the footer covers.
inline constexpr size_t LEAF_VALUE_BYTES_MAX = 1900;
/// The sizes that fill n whole pages.
[[nodiscard]] constexpr size_t full_pages(size_t n) {
    return n * PAGE_BYTES - 16;
}

}  // namespace belfry::kv
