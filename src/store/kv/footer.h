#pragma once

#include "base/file.h"
#include "base/result.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::kv {

// What follows LMDB's pages in a file; see format.h.

/// A footer whose own checksum is correct. The views refer to the bytes that it was read from.
struct Footer {
    std::string_view index_pages;      // count, page number deltas and CRC of LMDB's own pages
    uint64_t pages = 0;                // of LMDB; 0 in a file without page checksums
    std::string_view page_crcs;        // a u32 for each of those pages and each parity page
    std::optional<uint32_t> name_crc;  // older files have none
};

/// `file` is the whole file. Fails with `damaged`.
[[nodiscard]] Result<Footer> read_footer(std::string_view file);
/// Fails with `damaged` if LMDB must not see the file.
[[nodiscard]] Status check_index_pages(std::string_view file, const Footer& footer);
/// Fails with `damaged` if the file was written under another name.
[[nodiscard]] Status check_name(std::string_view path, const Footer& footer);
/// The parity pages, footer and tail for the first `pages` pages of a file whose final name is `path`.
[[nodiscard]] Result<std::string> make_trailer(const File& file, uint64_t pages, std::string_view path);
/// XORs `page` into `parity`.
void add_to_parity(const char* page, char* parity);

/// A whole file, mapped for reading.
class Mapping {
  public:
    /// An empty file is `damaged`. A lack of memory or address space has a transient error code.
    [[nodiscard]] static Result<Mapping> open(const std::string& path);
    Mapping(Mapping&& other) noexcept : bytes_(std::exchange(other.bytes_, {})) {}
    Mapping& operator=(Mapping&&) = delete;
    ~Mapping();
    [[nodiscard]] std::string_view bytes() const { return bytes_; }

  private:
    explicit Mapping(std::string_view bytes) : bytes_(bytes) {}
    std::string_view bytes_;
};

}  // namespace belfry::kv
