#include "journal/inventory.h"

#include "base/bytes.h"
#include "base/checksummed_file.h"
#include "base/hash.h"
#include "base/log.h"

#include <sstream>

namespace belfry::journal {
namespace {

constexpr uint64_t INVENTORY_BYTES_MAX = 256ULL << 20;

std::vector<std::string> listed_files(FileSystem& files, const std::string& directory) {
    std::vector<std::string> out;
    for (const std::string_view inventory : {SEGMENT_INVENTORY, COMPACTED_INVENTORY}) {
        const auto bytes = read_file(files, fmt::format("{}/{}", directory, inventory), INVENTORY_BYTES_MAX);
        if (!bytes.ok() || !check_trailing_crc(*bytes).ok()) continue;
        std::istringstream lines(bytes->substr(0, bytes->size() - sizeof(uint32_t)));
        for (std::string name; std::getline(lines, name);)
            out.push_back(name);
    }
    return out;
}

}  // namespace

Status write_inventory(FileSystem& files, const std::string& path, const std::vector<std::string>& names) {
    std::string bytes;
    for (const std::string& name : names)
        bytes.append(name).push_back('\n');
    put_le<uint32_t>(bytes, crc32c(bytes));
    if (const auto stored = read_file(files, path, INVENTORY_BYTES_MAX); stored.ok() && *stored == bytes) return {};
    const Status written = write_file_atomically(files, path, bytes);
    if (written.ok()) return {};
    log_warn("journal", "could not save a file inventory", {{"file", path}, {"error", written.error().message}});
    if (files.exists(path)) TRY(files.remove(path));
    return files.sync_dir(parent_dir(path));
}

std::vector<std::string> missing_files(FileSystem& files, const std::string& directory) {
    std::vector<std::string> out = listed_files(files, directory);
    std::erase_if(out, [&](const std::string& name) { return files.exists(directory + "/" + name); });
    if (out.empty()) return out;
    // A running server may have unlisted and deleted a file since the first read.
    const std::vector<std::string> listed = listed_files(files, directory);
    std::erase_if(out, [&](const std::string& name) { return std::ranges::count(listed, name) == 0; });
    return out;
}

bool is_missing_file(FileSystem& files, const std::string& path) {
    if (files.exists(path)) return false;
    return std::ranges::count(listed_files(files, parent_dir(path)), path.substr(path.rfind('/') + 1)) > 0;
}

}  // namespace belfry::journal
