#include "journal/link_log.h"

#include "base/corruption.h"
#include "base/file_copy.h"
#include "journal/inventory.h"

namespace belfry::journal {
namespace {

constexpr uint64_t LAST_BYTES_MAX = 1ULL << 30;

}  // namespace

Status link_log(FileSystem& files, const std::string& from, const std::string& to) {
    if (const std::vector<std::string> missing = missing_files(files, from); !missing.empty()) {
        const std::string path = from + "/" + missing.front();
        report_corruption(path, MISSING_FILE);
        return make_error(Code::damaged, "{} is missing", path);
    }
    TRY(files.make_dirs(to));
    std::vector<std::string> names = TRY(files.list(from));
    std::erase_if(names, [](const std::string& name) {
        return !name.ends_with(".seg") && !name.ends_with(".idx") && !name.ends_with(".map") && !name.ends_with(".arc");
    });
    const auto last =
        std::find_if(names.rbegin(), names.rend(), [](const auto& name) { return name.ends_with(".seg"); });
    for (const std::string& name : names) {
        if (last != names.rend() && name == *last) continue;
        TRY(link_or_copy(files, from + "/" + name, to + "/" + name));
    }
    if (last != names.rend())
        TRY(write_file_atomically(files, to + "/" + *last, TRY(read_file(files, from + "/" + *last, LAST_BYTES_MAX))));
    return files.sync_dir(to);
}

}  // namespace belfry::journal
