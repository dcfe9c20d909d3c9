#include "app/private_files.h"

#include "base/log.h"

#include <sys/stat.h>

#include <cerrno>
#include <string>

namespace belfry::app {
namespace {

Status restrict_to_owner(const std::string& path, const struct stat& facts) {
    constexpr mode_t OTHER_USERS = S_IRWXG | S_IRWXO;
    if ((facts.st_mode & OTHER_USERS) == 0 || ::chmod(path.c_str(), facts.st_mode & ALLPERMS & ~OTHER_USERS) == 0)
        return {};
    return errno_error("chmod " + path, errno);
}

/// Only `path` itself is followed if it is a symbolic link, as a store on another disk is. Returns the first failure.
Status restrict_tree(FileSystem& files, const std::string& path) {
    struct stat facts {};
    if (::stat(path.c_str(), &facts) != 0) return {};
    Status out = restrict_to_owner(path, facts);
    if (!S_ISDIR(facts.st_mode)) return out;
    for (const std::string& name : TRY(files.list(path))) {
        const std::string inner = fmt::format("{}/{}", path, name);
        if (name == "lost+found" || ::lstat(inner.c_str(), &facts) != 0 || S_ISLNK(facts.st_mode)) continue;
        if (Status done = restrict_tree(files, inner); out.ok()) out = std::move(done);
    }
    return out;
}

Status restrict_data(FileSystem& files, const datapath::Layout& data) {
    Status out;
    bool is_shared = false;
    for (const std::string& name : TRY(files.list(data.path()))) {
        if (datapath::find_entry(name) == nullptr)
            is_shared = is_shared || name != "lost+found";
        else if (Status done = restrict_tree(files, data.file(name)); out.ok())
            out = std::move(done);
    }
    // The root of a volume can belong to another user, and the private entries suffice.
    if (struct stat facts{}; !is_shared && ::stat(data.path().c_str(), &facts) == 0 && (facts.st_mode & S_ISVTX) == 0)
        (void)restrict_to_owner(data.path(), facts);
    return out;
}

}  // namespace

void make_data_private(FileSystem& files, const datapath::Layout& data) {
    if (const Status done = restrict_data(files, data); !done.ok())
        log_warn("app", "other users may be able to read the data directory", {{"error", done.error().message}});
}

}  // namespace belfry::app
