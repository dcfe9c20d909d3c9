#include "ingest/files/padding.h"

#include <unistd.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <string_view>

namespace belfry::ingest::files {
namespace {

constexpr uint64_t FIRST_CHUNK_BYTES = 64;  // enough for a file without padding
constexpr uint64_t CHUNK_BYTES = 16 << 10;
/// Bounds the search on a file system that does not report holes.
constexpr uint64_t SEARCH_BYTES_MAX = 1ULL << 30;

/// The length of a chunk without its trailing NUL bytes. Empty after a read error.
std::optional<uint64_t> written_bytes(int fd, uint64_t offset, uint64_t count) {
    static constexpr std::array<char, CHUNK_BYTES> ZEROS{};
    std::array<char, CHUNK_BYTES> chunk;
    ssize_t got = 0;
    do {
        got = ::pread(fd, chunk.data(), count, static_cast<off_t>(offset));
    } while (got < 0 && errno == EINTR);
    if (got < 0) return std::nullopt;
    const std::string_view bytes(chunk.data(), static_cast<size_t>(got));
    if (std::memcmp(bytes.data(), ZEROS.data(), bytes.size()) == 0) return 0;
    return bytes.find_last_not_of('\0') + 1;
}

/// Where the hole that reaches `end` starts; `end` if there is none.
uint64_t start_of_hole(int fd, uint64_t end) {
    const auto is_hole_from = [fd, end](uint64_t offset) {
        const off_t data = ::lseek(fd, static_cast<off_t>(offset), SEEK_DATA);
        return data < 0 ? errno == ENXIO : static_cast<uint64_t>(data) >= end;
    };
    if (end == 0 || !is_hole_from(end - 1)) return end;
    uint64_t low = 0;
    uint64_t high = end - 1;
    while (low < high) {
        const uint64_t middle = low + (high - low) / 2;
        if (is_hole_from(middle))
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

}  // namespace

uint64_t find_padding(int fd, uint64_t size) {
    uint64_t searched = 0;
    for (uint64_t end = size; end > 0;) {
        const uint64_t count = std::min(end, searched == 0 ? FIRST_CHUNK_BYTES : CHUNK_BYTES);
        const std::optional<uint64_t> written = written_bytes(fd, end - count, count);
        searched += count;
        if (!written || searched > SEARCH_BYTES_MAX) return size;
        if (*written > 0) return end - count + *written;
        end = start_of_hole(fd, end - count);
    }
    return 0;
}

uint64_t follow_padding(int fd, uint64_t from, uint64_t size) {
    while (from < size) {
        const uint64_t written = written_bytes(fd, from, std::min(size - from, CHUNK_BYTES)).value_or(0);
        if (written == 0) break;
        from += written;
    }
    return from;
}

}  // namespace belfry::ingest::files
