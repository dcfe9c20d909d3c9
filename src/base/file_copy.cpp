#include "base/file_copy.h"

#include <sys/stat.h>

namespace belfry {
namespace {

constexpr uint64_t COPY_BUFFER_BYTES = 1ULL << 20;
constexpr uint64_t COPY_RESERVE_DIVISOR = 10;

}  // namespace

bool is_same_file_system(const std::string& first, const std::string& second) {
    struct stat one {};
    struct stat other {};
    return ::stat(first.c_str(), &one) != 0 || ::stat(second.c_str(), &other) != 0 || one.st_dev == other.st_dev;
}

Status copy_file(FileSystem& files, const std::string& from, const std::string& to) {
    const auto source = TRY(files.open(from, OpenMode::read));
    const auto target = TRY(files.open(to, OpenMode::create_empty));
    if (struct stat facts{}; ::stat(from.c_str(), &facts) == 0) ::chmod(to.c_str(), facts.st_mode & ACCESSPERMS);
    const uint64_t size = TRY(source->size());
    std::string buffer;
    for (uint64_t offset = 0; offset < size; offset += buffer.size()) {
        buffer.resize(std::min(COPY_BUFFER_BYTES, size - offset));
        TRY(read_exactly(*source, buffer.data(), buffer.size(), offset));
        TRY(write_all(*target, buffer, offset));
    }
    return target->sync_data();
}

Status link_or_copy(FileSystem& files, const std::string& from, const std::string& to) {
    Status linked = files.link(from, to);
    // Device numbers do not reveal a bind mount, so any failure leads to a copy.
    if (linked.ok() || !files.exists(from) || files.exists(to)) return linked;
    const uint64_t bytes = TRY(TRY(files.open(from, OpenMode::read))->size());
    const DiskSpace disk = TRY(files.space(parent_dir(to)));
    if (disk.free_bytes < bytes + disk.total_bytes / COPY_RESERVE_DIVISOR)
        return make_error(Code::exhausted, "{}; a copy would leave less than 10% of the disk free",
                          linked.error().message);
    return copy_file(files, from, to);
}

}  // namespace belfry
