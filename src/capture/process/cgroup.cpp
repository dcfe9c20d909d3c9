#include "capture/process/cgroup.h"

#include "capture/probe/procfs.h"
#include "capture/process/host_files.h"

#include <sys/stat.h>

#include <optional>
#include <vector>

namespace belfry::capture {
namespace {

constexpr size_t CONTAINER_ID_DIGITS = 64;

struct ContainerCgroupForm {
    std::string_view before_id;
    std::string_view runtime;
};

// The first match applies. The monitor process of Podman and CRI-O, "libpod-conmon-ID", matches none.
constexpr ContainerCgroupForm CONTAINER_CGROUP_FORMS[] = {
    {"/docker-", "docker"},
    {"/docker/", "docker"},
    {":docker:", "docker"},
    {"/libpod-", "podman"},
    {"/libpod-payload-", "podman"},
    {"/crio-", "crio"},
    {":crio:", "crio"},
    {"/cri-containerd-", "containerd"},
    {":cri-containerd:", "containerd"},
    {"/nerdctl-", "containerd"},
    {"/", "containerd"},  // the cgroupfs driver: "/kubepods/burstable/podUID/ID", "/default/ID"
};

/// The container that the last component of a path names.
std::optional<CgroupOwner> container_at(std::string_view path) {
    if (path.ends_with(".scope")) path.remove_suffix(std::string_view(".scope").size());
    if (path.size() <= CONTAINER_ID_DIGITS) return std::nullopt;
    const std::string_view id = path.substr(path.size() - CONTAINER_ID_DIGITS);
    if (id.find_first_not_of("0123456789abcdef") != std::string_view::npos) return std::nullopt;
    path.remove_suffix(CONTAINER_ID_DIGITS);
    for (const ContainerCgroupForm& form : CONTAINER_CGROUP_FORMS)
        if (path.ends_with(form.before_id))
            return CgroupOwner{.runtime = std::string(form.runtime), .container_id = std::string(id)};
    return std::nullopt;
}

/// The last `podUID` in a path. The systemd driver writes `_` for `-`, and a static pod's UID has neither.
std::string pod_uid_in(std::string_view path) {
    constexpr std::string_view MARK = "pod";
    constexpr size_t UID_DIGITS = 32;
    constexpr size_t UID_DASHES = 4;
    std::string uid;
    for (size_t mark = path.find(MARK); mark != std::string_view::npos; mark = path.find(MARK)) {
        path.remove_prefix(mark + MARK.size());
        const std::string_view candidate = path.substr(0, path.find_first_not_of("0123456789abcdef-_"));
        if (candidate.size() == UID_DIGITS || candidate.size() == UID_DIGITS + UID_DASHES) uid = candidate;
    }
    std::replace(uid.begin(), uid.end(), '_', '-');
    return uid;
}

uint64_t inode_at(const std::string& path) {
    struct stat status {};
    return ::stat(path.c_str(), &status) == 0 ? status.st_ino : 0;
}

}  // namespace

CgroupOwner parse_cgroup_path(std::string_view path) {
    CgroupOwner out;
    for (const std::string_view part : split_nonempty(path, '/')) {
        const size_t end = static_cast<size_t>(part.data() - path.data()) + part.size();
        if (std::optional<CgroupOwner> container = container_at(path.substr(0, end))) out = std::move(*container);
        if (!out.container_id.empty()) continue;  // units inside a container belong to it
        if (out.slice.empty() && part.ends_with(".slice")) out.slice = part.substr(0, part.rfind('.'));
        if (part == "init.scope" && out.slice.empty()) out.slice = "system";
        // A user's service manager contains unrelated programs.
        if (part.ends_with(".service") && !part.starts_with("user@")) out.unit = part;
    }
    if (!out.container_id.empty()) out.pod_uid = pod_uid_in(path);
    return out;
}

std::string_view cgroup_path_of(std::string_view proc_cgroup) {
    constexpr std::string_view SYSTEMD_V1 = ":name=systemd:";
    std::string_view fallback;
    for (const std::string_view line : split_nonempty(proc_cgroup, '\n')) {
        if (line.starts_with("0::") && line != "0::/") return line.substr(3);
        const size_t position = line.find(SYSTEMD_V1);
        if (position != std::string_view::npos) fallback = line.substr(position + SYSTEMD_V1.size());
    }
    return fallback.empty() ? "/" : fallback;
}

CgroupIndex::CgroupIndex(const std::string& mount)
    : mount_(inode_at(mount + "/unified/cgroup.procs") != 0 ? mount + "/unified" : mount) {}

void CgroupIndex::add(uint64_t id, std::string_view path) {
    if (paths_.size() >= CGROUPS_MAX && !paths_.contains(id)) paths_.clear();
    paths_[id] = path;
}

void CgroupIndex::remember(uint64_t id, std::string_view path) {
    if (id != 0 && !paths_.contains(id) && inode_at(mount_ + std::string(path)) == id) add(id, path);
}

std::string CgroupIndex::find(uint64_t id, int64_t monotonic_ns) {
    if (id != 0 && !paths_.contains(id) && monotonic_ns >= next_search_ns_) {
        const int64_t interval_ns = std::min(static_cast<int64_t>(search()) * SEARCH_NS_PER_CGROUP, SEARCH_INTERVAL_NS);
        next_search_ns_ = std::max(next_search_ns_, monotonic_ns - SEARCH_BURST_NS) + interval_ns;
    }
    const auto found = paths_.find(id);
    return found == paths_.end() ? std::string() : found->second;
}

size_t CgroupIndex::search() {
    std::vector<DirectoryEntry> found = {{"", inode_at(mount_)}};
    for (size_t index = 0; index < found.size(); ++index)
        for (const DirectoryEntry& child : list_subdirectories(mount_ + found[index].name))
            if (found.size() < CGROUPS_MAX) found.push_back({found[index].name + "/" + child.name, child.inode});
    size_t added = 0;
    for (const DirectoryEntry& cgroup : found)
        added += paths_.contains(cgroup.inode) ? 0U : 1U;
    if (paths_.size() + added > CGROUPS_MAX) paths_.clear();
    for (const DirectoryEntry& cgroup : found)
        add(cgroup.inode, cgroup.name.empty() ? std::string_view("/") : std::string_view(cgroup.name));
    return found.size();
}

}  // namespace belfry::capture
