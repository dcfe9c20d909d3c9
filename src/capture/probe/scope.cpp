#include "capture/probe/scope.h"

#include "base/file.h"
#include "base/number.h"
#include "capture/probe/procfs.h"
#include "ingest/host/proc_file.h"

#include <unistd.h>

#include <algorithm>

namespace belfry::capture {
namespace {

struct CgroupMount {
    std::string root;       // the cgroup that is mounted; empty for the root cgroup
    std::string directory;  // /sys/fs/cgroup, or /sys/fs/cgroup/unified in hybrid mode
};

Result<CgroupMount> find_cgroup2_mount() {
    const std::string mounts = ingest::host::read_small_file("/proc/self/mountinfo");
    for (const std::string_view line : split_nonempty(mounts, '\n')) {
        if (line.find(" - cgroup2 ") == std::string_view::npos) continue;
        const auto fields = split_nonempty(line, ' ');
        if (fields.size() > 4)
            return CgroupMount{std::string(fields[3] == "/" ? "" : fields[3]), std::string(fields[4])};
    }
    return make_error(Code::unavailable, "capture.scope lists a cgroup, but no cgroup2 file system is mounted");
}

/// Neither path ends with a slash, so the root is the empty string.
bool is_same_or_descendant(std::string_view path, std::string_view ancestor) {
    return path.starts_with(ancestor) && (path.size() == ancestor.size() || path[ancestor.size()] == '/');
}

Result<Scope::Cgroup> resolve_cgroup(const std::string& entry) {
    if (!entry.starts_with('/')) {
        return make_error(Code::invalid,
                          "capture.scope: \"{}\" is not host, netns or a cgroup path such as /system.slice", entry);
    }
    std::string path;
    for (const std::string_view part : split_nonempty(entry, '/')) {
        if (part == "." || part == "..")
            return make_error(Code::invalid, "capture.scope: the cgroup path \"{}\" contains \"{}\"", entry, part);
        path.append("/").append(part);
    }
    const CgroupMount mount = TRY(find_cgroup2_mount());
    if (is_same_or_descendant(path, mount.directory)) path = mount.root + path.substr(mount.directory.size());
    if (!is_same_or_descendant(path, mount.root))
        return make_error(Code::invalid, "capture.scope: the cgroup {} is not mounted at {}", entry, mount.directory);
    return Scope::Cgroup{.path = path, .directory = mount.directory + path.substr(mount.root.size())};
}

}  // namespace

uint64_t Scope::Cgroup::current_id() const {
    return inode_of_path(directory);
}

Result<Scope> Scope::resolve(const std::vector<std::string>& entries) {
    Scope scope;
    for (const std::string& entry : entries) {
        if (entry == "host") {
            scope.host_ = true;
        } else if (entry == "netns") {
            scope.netns_inode_ = inode_of_path("/proc/thread-self/ns/net");
            if (scope.netns_inode_ == 0) return errno_error("capture.scope: read /proc/thread-self/ns/net", errno);
            scope.netns_file_inode_ = inode_of_path("/proc/thread-self/net/dev");
        } else {
            scope.cgroups_.push_back(TRY(resolve_cgroup(entry)));
        }
    }
    if (scope.cgroups_.size() > CGROUPS_MAX)
        return make_error(Code::exhausted, "capture.scope lists more than {} cgroups", CGROUPS_MAX);
    return scope;
}

bool Scope::contains(uint32_t pid) const {
    if (pid == 0 || pid == static_cast<uint32_t>(::getpid())) return false;
    if (host_) return true;
    return (netns_inode_ != 0 && netns_contains(pid)) || (!cgroups_.empty() && cgroups_contain(pid));
}

bool Scope::netns_contains(uint32_t pid) const {
    if (const uint64_t inode = inode_of_path(fmt::format("/proc/{}/ns/net", pid))) return inode == netns_inode_;
    // That link needs a running main thread, and CAP_SYS_PTRACE for another user's. Each namespace also has files of its own.
    const auto file_inode = [](uint32_t thread) { return inode_of_path(fmt::format("/proc/{}/net/dev", thread)); };
    uint64_t inode = file_inode(pid);
    if (inode == 0) inode = file_inode(other_thread_of(pid));
    return inode != 0 && inode == netns_file_inode_;
}

bool Scope::cgroups_contain(uint32_t pid) const {
    const std::string memberships = ingest::host::read_small_file(fmt::format("/proc/{}/cgroup", pid));
    const std::string_view path = procfs_value(memberships, "0::");
    if (path.empty() || is_same_or_descendant(path, "/..")) return false;  // outside this cgroup namespace
    return std::any_of(cgroups_.begin(), cgroups_.end(),
                       [&](const Cgroup& cgroup) { return is_same_or_descendant(path, cgroup.path); });
}

std::vector<uint32_t> Scope::pids() const {
    std::vector<uint32_t> found;
    const auto names = real_file_system().list("/proc");
    if (!names) return found;
    for (const std::string& name : *names) {
        const auto pid = static_cast<uint32_t>(parse_uint(name).value_or(0));
        if (contains(pid)) found.push_back(pid);
    }
    return found;
}

}  // namespace belfry::capture
