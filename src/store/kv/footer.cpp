#include "store/kv/footer.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "store/kv/format.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

namespace belfry::kv {
namespace {

constexpr uint16_t PAGE_IS_OVERFLOW = 0x04;  // mp_flags of a page that starts a large value

Error bad_footer() {
    return make_error(Code::damaged, "bad footer");
}

uint32_t name_crc_of(std::string_view path) {
    return crc32c(path.substr(path.rfind('/') + 1));
}

}  // namespace

Result<Footer> read_footer(std::string_view file) {
    if (file.size() < 2 * PAGE_BYTES + TAIL_BYTES) return make_error(Code::damaged, "too short");
    const char* tail = file.data() + file.size() - TAIL_BYTES;
    if (std::string_view(tail + 8, 8) != FOOTER_MAGIC) return make_error(Code::damaged, "no footer");
    const auto footer_bytes = get_le<uint32_t>(tail);
    if (footer_bytes > file.size() - TAIL_BYTES) return bad_footer();
    const uint64_t pages_end = file.size() - TAIL_BYTES - footer_bytes;
    const std::string_view bytes = file.substr(pages_end, footer_bytes);
    if (crc32c(bytes) != get_le<uint32_t>(tail + 4) || pages_end % PAGE_BYTES != 0) return bad_footer();
    const uint64_t all_pages = pages_end / PAGE_BYTES;
    ByteReader in(bytes);
    uint64_t count = 0;
    if (!in.varint(&count)) return bad_footer();
    for (uint64_t page = 0; count > 0; --count) {
        uint64_t delta = 0;
        if (!in.varint(&delta) || delta >= all_pages - page) return bad_footer();
        page += delta;
    }
    uint32_t crc = 0;
    if (!in.le(&crc)) return bad_footer();
    Footer out;
    out.index_pages = bytes.substr(0, bytes.size() - in.left());
    if (in.done()) return out;
    if (!in.varint(&out.pages) || out.pages > all_pages || out.pages + parity_pages(out.pages) != all_pages ||
        !in.bytes(all_pages * sizeof(uint32_t), &out.page_crcs))
        return bad_footer();
    if (in.le(&crc)) out.name_crc = crc;
    return out;
}

Status check_name(std::string_view path, const Footer& footer) {
    if (!footer.name_crc || *footer.name_crc == name_crc_of(path)) return {};
    return make_error(Code::damaged, "it has the content of another file");
}

Status check_index_pages(std::string_view file, const Footer& footer) {
    ByteReader in(footer.index_pages);
    uint64_t count = 0;
    uint32_t crc = 0;
    if (!in.varint(&count)) return bad_footer();
    for (uint64_t page = 0, delta = 0; count > 0 && in.varint(&delta); --count) {
        page += delta;
        crc = crc32c(file.substr(page * PAGE_BYTES, PAGE_BYTES), crc);
    }
    uint32_t expected = 0;
    if (!in.le(&expected) || crc != expected) return make_error(Code::damaged, "an index page is corrupt");
    return {};
}

void add_to_parity(const char* page, char* parity) {
    using Lane = uint64_t __attribute__((vector_size(64), aligned(1), may_alias));
    for (size_t at = 0; at < PAGE_BYTES; at += sizeof(Lane))
        *reinterpret_cast<Lane*>(parity + at) ^= *reinterpret_cast<const Lane*>(page + at);
}

Result<std::string> make_trailer(const File& file, uint64_t pages, std::string_view path) {
    const uint64_t groups = parity_pages(pages);
    std::string parity(groups * PAGE_BYTES, '\0');
    std::string page_crcs;
    std::string deltas;
    uint64_t index_count = 0;
    uint64_t last_index_page = 0;
    uint64_t large_value_end = 0;
    uint32_t index_crc = 0;
    std::string buffer(std::min(pages, READ_PAGES) * PAGE_BYTES, '\0');
    for (uint64_t page = 0; page < pages; ++page) {
        if (page % READ_PAGES == 0)
            TRY(read_exactly(file, buffer.data(), std::min(pages - page, READ_PAGES) * PAGE_BYTES, page * PAGE_BYTES));
        const char* const bytes = buffer.data() + page % READ_PAGES * PAGE_BYTES;
        put_le(page_crcs, crc32c({bytes, PAGE_BYTES}));
        add_to_parity(bytes, parity.data() + page % groups * PAGE_BYTES);
        if (page < large_value_end) continue;
        // The two meta pages come first and are never large values.
        if (page >= 2 && (get_le<uint16_t>(bytes + 10) & PAGE_IS_OVERFLOW) != 0) {
            large_value_end = page + get_le<uint32_t>(bytes + 12);
            continue;
        }
        put_varint(deltas, page - std::exchange(last_index_page, page));
        ++index_count;
        index_crc = crc32c({bytes, PAGE_BYTES}, index_crc);
    }
    for (uint64_t group = 0; group < groups; ++group)
        put_le(page_crcs, crc32c(std::string_view(parity).substr(group * PAGE_BYTES, PAGE_BYTES)));
    std::string footer;
    put_varint(footer, index_count);
    footer += deltas;
    put_le(footer, index_crc);
    put_varint(footer, pages);
    footer += page_crcs;
    put_le(footer, name_crc_of(path));
    std::string out = std::move(parity) + footer;
    put_le(out, narrow<uint32_t>(footer.size()));
    put_le(out, crc32c(footer));
    out += FOOTER_MAGIC;
    return out;
}

Result<Mapping> Mapping::open(const std::string& path) {
    const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0) return errno_error("open " + path, errno);
    struct stat facts {};
    const bool has_size = ::fstat(fd, &facts) == 0;
    const auto size = static_cast<size_t>(facts.st_size);
    void* const map = has_size && size > 0 ? ::mmap(nullptr, size, PROT_READ, MAP_SHARED, fd, 0) : MAP_FAILED;
    const int map_error = errno;
    ::close(fd);
    if (has_size && size == 0) return make_error(Code::damaged, "{} is empty", path);
    if (map == MAP_FAILED) return errno_error("map " + path, map_error);
    return Mapping({static_cast<const char*>(map), size});
}

Mapping::~Mapping() {
    if (!bytes_.empty()) ::munmap(const_cast<char*>(bytes_.data()), bytes_.size());
}

}  // namespace belfry::kv
