#include "datapath/snapshot_files.h"

#include "base/file_copy.h"
#include "base/hash.h"
#include "base/number.h"

#include <sys/stat.h>

namespace belfry::datapath {
namespace {

constexpr size_t READ_BYTES = 256UL << 10;
constexpr size_t CRC_DIGITS = 8;

bool is_directory(const std::string& path) {
    struct stat found {};
    return ::lstat(path.c_str(), &found) == 0 && S_ISDIR(found.st_mode);
}

Status remove_content(FileSystem& files, const std::string& directory) {
    for (const std::string& name : TRY(files.list(directory))) {
        const std::string path = fmt::format("{}/{}", directory, name);
        if (is_directory(path)) TRY(remove_content(files, path));
        TRY(files.remove(path));
    }
    return {};
}

Status copy_content(FileSystem& files, const std::string& from, const std::string& to) {
    TRY(files.make_dirs(to));
    for (const std::string& name : TRY(files.list(from))) {
        const std::string source = fmt::format("{}/{}", from, name);
        const std::string target = fmt::format("{}/{}", to, name);
        TRY(is_directory(source) ? copy_content(files, source, target) : copy_file(files, source, target));
    }
    return files.sync_dir(to);
}

}  // namespace

std::string checksum_line(const FileChecksum& file) {
    return fmt::format("{:08x} {} {}\n", file.crc, file.bytes, file.name);
}

Result<std::vector<FileChecksum>> parse_checksums(std::string_view text) {
    const Error unreadable = make_error(Code::corrupt, "cannot parse the checksum list");
    if (!text.starts_with(CHECKSUMS_HEADER)) return unreadable;
    text.remove_prefix(CHECKSUMS_HEADER.size());
    std::vector<FileChecksum> out;
    while (!text.empty()) {
        const size_t end = text.find('\n');
        const std::string_view line = text.substr(0, end);
        const size_t space = line.find(' ', CRC_DIGITS + 1);
        if (end == std::string_view::npos || line.find(' ') != CRC_DIGITS || space == std::string_view::npos)
            return unreadable;
        FileChecksum file{.name = std::string(line.substr(space + 1))};
        const std::optional<uint64_t> bytes = parse_uint(line.substr(CRC_DIGITS + 1, space - CRC_DIGITS - 1));
        const char* const crc_end = line.data() + CRC_DIGITS;
        if (!bytes || std::from_chars(line.data(), crc_end, file.crc, 16).ptr != crc_end) return unreadable;
        file.bytes = *bytes;
        out.push_back(std::move(file));
        text.remove_prefix(end + 1);
    }
    return out;
}

Status add_to_checksums(FileSystem& files, const std::string& directory, const std::string& name) {
    const std::string path = fmt::format("{}/{}", directory, CHECKSUMS);
    const std::string checksums = TRY(read_file(files, path, CHECKSUMS_BYTES_MAX));
    const auto file = TRY(files.open(directory + "/" + name, OpenMode::read));
    const uint64_t size = TRY(file->size());
    std::string part;
    uint32_t crc = 0;
    for (uint64_t offset = 0; offset < size; offset += part.size()) {
        part.resize(std::min<uint64_t>(READ_BYTES, size - offset));
        TRY(read_exactly(*file, part.data(), part.size(), offset));
        crc = crc32c(part, crc);
    }
    return write_file_atomically(files, path, checksums + checksum_line({name, crc, size}));
}

Result<std::vector<std::string>> files_below(FileSystem& files, const std::string& directory) {
    std::vector<std::string> out;
    for (const std::string& name : TRY(list_content(files, directory))) {
        const std::string path = fmt::format("{}/{}", directory, name);
        if (!is_directory(path)) {
            if (name != CHECKSUMS) out.push_back(name);
            continue;
        }
        for (const std::string& inner : TRY(files.list(path)))
            out.push_back(fmt::format("{}/{}", name, inner));
    }
    return out;
}

Status remove_tree(FileSystem& files, const std::string& path) {
    struct stat found {};
    if (::lstat(path.c_str(), &found) != 0) return {};
    if (S_ISDIR(found.st_mode)) TRY(remove_content(files, path));
    return files.remove(path);
}

Result<std::vector<std::string>> list_content(FileSystem& files, const std::string& directory) {
    std::vector<std::string> names = TRY(files.list(directory));
    std::erase(names, LOST_AND_FOUND);
    return names;
}

Status remove_entry(FileSystem& files, const std::string& path) {
    if (!files.exists(path + "/.")) return remove_tree(files, path);
    for (const std::string& name : TRY(list_content(files, path)))
        TRY(remove_tree(files, fmt::format("{}/{}", path, name)));
    if (is_directory(path) && files.remove(path).ok()) return {};
    return files.sync_dir(path);
}

Status replace_entry(FileSystem& files, const std::string& from, const std::string& to) {
    TRY(remove_entry(files, to).context("replace {}", to));
    if (!files.exists(to)) return files.rename(from, to);
    TRY(copy_content(files, from, to).context("replace {}", to));
    TRY(files.rename(from, from + ".installed"));  // a partly removed directory must not be installed again
    return files.sync_dir(parent_dir(from));
}

}  // namespace belfry::datapath
