#include "catalog/page_checksum.h"

#include "base/bytes.h"
#include "base/hash.h"

namespace belfry::catalog {
namespace {

// https://www.sqlite.org/fileformat2.html, section 1.3
constexpr std::string_view HEADER_MAGIC = "SQLite format 3";
constexpr size_t RESERVED_BYTES_AT = 20;
constexpr size_t CHANGE_COUNTER_AT = 24;
constexpr size_t VALID_FOR_AT = 92;  // SQLite's own copy of the change counter

constexpr size_t PAGE_CRC_AT = SQLITE_PAGE_BYTES - PAGE_TRAILER_BYTES;
constexpr size_t COUNTER_COPY_AT = PAGE_CRC_AT + 4;

uint32_t page_crc(const char* page, uint64_t number) {
    return crc32c({page, PAGE_CRC_AT}, static_cast<uint32_t>(number));
}

uint32_t counter_of(const char* page, uint64_t number) {
    return number == 1 ? read_big_endian(page + CHANGE_COUNTER_AT) : 0;
}

}  // namespace

uint32_t read_big_endian(const char* bytes) {
    return __builtin_bswap32(get_le<uint32_t>(bytes));
}

void set_page_checksum(char* page, uint64_t number) {
    set_le<uint32_t>(page + PAGE_CRC_AT, __builtin_bswap32(page_crc(page, number)));
    set_le<uint32_t>(page + COUNTER_COPY_AT, __builtin_bswap32(counter_of(page, number)));
}

bool has_valid_checksum(const char* page, uint64_t number) {
    return read_big_endian(page + PAGE_CRC_AT) == page_crc(page, number) &&
           read_big_endian(page + COUNTER_COPY_AT) == counter_of(page, number);
}

bool lacks_checksums(const char* first_page) {
    std::string page(first_page, SQLITE_PAGE_BYTES);
    if (!page.starts_with(HEADER_MAGIC)) return false;
    const bool has_reserved_bytes = std::exchange(page[RESERVED_BYTES_AT], PAGE_TRAILER_BYTES) != 0;
    // If it matches, at most the size of the reserved space or the copy of the counter is wrong.
    if (read_big_endian(&page[PAGE_CRC_AT]) == page_crc(page.data(), 1)) return false;
    const uint32_t counter = counter_of(page.data(), 1);
    return !has_reserved_bytes ||
           (counter == read_big_endian(&page[VALID_FOR_AT]) && counter != read_big_endian(&page[COUNTER_COPY_AT]));
}

}  // namespace belfry::catalog
