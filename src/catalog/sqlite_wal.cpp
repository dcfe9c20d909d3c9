#include "catalog/sqlite_wal.h"

#include "base/bytes.h"

namespace belfry::catalog {
namespace {

constexpr size_t WAL_SALT_AT = 16;
constexpr size_t FRAME_COMMIT_AT = 4;
constexpr size_t FRAME_SALT_AT = 8;
constexpr size_t SALT_BYTES = 8;
constexpr size_t WAL_SUM_BYTES = 8;  // the end of the file's header and of each frame's

/// The running checksum. Each frame continues that of the frame before, and the first one that of the file's header.
struct WalSum {
    uint32_t first = 0;
    uint32_t second = 0;
    friend bool operator==(const WalSum&, const WalSum&) = default;

    static WalSum stored_at(const char* bytes) { return {read_big_endian(bytes), read_big_endian(bytes + 4)}; }

    [[nodiscard]] WalSum add(std::string_view bytes, bool big_endian) const {
        const auto word = [&](size_t at) {
            return big_endian ? read_big_endian(bytes.data() + at) : get_le<uint32_t>(bytes.data() + at);
        };
        WalSum out = *this;
        for (size_t at = 0; at < bytes.size(); at += 8) {
            out.first += word(at) + out.second;
            out.second += word(at + 4) + out.first;
        }
        return out;
    }
    [[nodiscard]] WalSum add_frame(const char* header, const char* page, bool big_endian) const {
        return add({header, FRAME_SALT_AT}, big_endian).add({page, SQLITE_PAGE_BYTES}, big_endian);
    }
};

bool has_big_endian_sums(const char* wal_header) {
    return (wal_header[3] & 1) != 0;
}

}  // namespace

bool is_valid_frame(const ReadWal& read, const char* page, uint64_t offset) {
    const uint64_t frame_at = offset - FRAME_HEADER_BYTES;
    const uint64_t previous_end = frame_at == WAL_HEADER_BYTES ? frame_at : frame_at - SQLITE_PAGE_BYTES;
    char magic[4];
    char previous[WAL_SUM_BYTES];
    char header[FRAME_HEADER_BYTES];
    return read(magic, sizeof magic, 0) && read(previous, sizeof previous, previous_end - WAL_SUM_BYTES) &&
           read(header, sizeof header, frame_at) &&
           WalSum::stored_at(previous).add_frame(header, page, has_big_endian_sums(magic)) ==
               WalSum::stored_at(header + FRAME_HEADER_BYTES - WAL_SUM_BYTES);
}

Result<WalContents> scan_wal(FileSystem& files, const std::string& path) {
    WalContents out;
    const auto file = files.open(path, OpenMode::read);
    if (!file.ok()) return file.error().code == Code::not_found ? Result<WalContents>(out) : file.error();
    std::string header(WAL_HEADER_BYTES, '\0');
    std::string frame(WAL_FRAME_BYTES, '\0');
    if (TRY((*file)->pread(header.data(), header.size(), 0)) < header.size()) return out;
    const bool big_endian = has_big_endian_sums(header.data());
    WalSum stored = WalSum::stored_at(&header[WAL_HEADER_BYTES - WAL_SUM_BYTES]);
    WalSum computed = WalSum().add(std::string_view(header).substr(0, WAL_HEADER_BYTES - WAL_SUM_BYTES), big_endian);
    const bool has_valid_header = stored == computed;
    std::vector<uint64_t> uncommitted;
    uint64_t bad_at = 0;  // of the first bad frame
    bool follows_commit = false;
    for (uint64_t at = WAL_HEADER_BYTES; TRY((*file)->pread(frame.data(), frame.size(), at)) == frame.size();
         at += WAL_FRAME_BYTES) {
        // The header is synced before the first frame is written.
        if (!has_valid_header) return make_error(Code::damaged, "checksum mismatch in the header");
        const char* const page = &frame[FRAME_HEADER_BYTES];
        const WalSum own = WalSum::stored_at(page - WAL_SUM_BYTES);
        // Either sum of the frame before may be the corrupt one.
        const bool continues_computed = computed.add_frame(frame.data(), page, big_endian) == own;
        computed = stored.add_frame(frame.data(), page, big_endian);
        stored = own;
        const bool is_current = frame.compare(FRAME_SALT_AT, SALT_BYTES, header, WAL_SALT_AT, SALT_BYTES) == 0;
        const bool is_valid = is_current && (computed == own || continues_computed);
        // A transaction begins only after the one before it was synced.
        if (bad_at != 0 && follows_commit && is_valid)
            return make_error(Code::damaged, "checksum mismatch in the frame at byte {}", bad_at);
        follows_commit = read_big_endian(&frame[FRAME_COMMIT_AT]) != 0;
        if (bad_at == 0 && !is_valid) bad_at = at;
        if (bad_at != 0) {
            out.has_torn_commit = out.has_torn_commit || (follows_commit && is_current);
            continue;
        }
        uncommitted.push_back(read_big_endian(frame.data()));
        if (!follows_commit) continue;
        out.pages.insert(uncommitted.begin(), uncommitted.end());
        uncommitted.clear();
    }
    return out;
}

}  // namespace belfry::catalog
