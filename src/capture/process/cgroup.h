#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>

namespace belfry::capture {

/// What the path of a cgroup says about its processes.
struct CgroupOwner {
    std::string slice;         // the top-level systemd slice without its suffix; may be empty
    std::string unit;          // "nginx.service"; empty in a container, a login session or another scope
    std::string runtime;       // "docker", "podman", "containerd" or "crio"; empty outside a container
    std::string container_id;  // 64 hexadecimal digits
    std::string pod_uid;       // of the Kubernetes pod that the container belongs to
};

[[nodiscard]] CgroupOwner parse_cgroup_path(std::string_view path);
/// The path in /proc/PID/cgroup: that of cgroup v2, or that of systemd's v1 hierarchy if the former is the root.
[[nodiscard]] std::string_view cgroup_path_of(std::string_view proc_cgroup);

/// Finds a cgroup by its ID, for a process that is gone from /proc. It also remembers deleted cgroups. One thread at a time.
class CgroupIndex {
  public:
    explicit CgroupIndex(const std::string& mount);

    /// Records the path if it has this ID. The cgroup may be deleted before `find` needs it.
    void remember(uint64_t id, std::string_view path);
    /// Empty if it is unknown. A miss searches the hierarchy, at an average rate that falls with its size.
    [[nodiscard]] std::string find(uint64_t id, int64_t monotonic_ns);

    static constexpr int64_t SEARCH_INTERVAL_NS = 1'000'000'000;  // at most
    static constexpr int64_t SEARCH_NS_PER_CGROUP = 2'000'000;
    static constexpr int64_t SEARCH_BURST_NS = 5'000'000'000;
    /// A search visits at most this many cgroups, and a full index is cleared.
    static constexpr size_t CGROUPS_MAX = 8192;

  private:
    void add(uint64_t id, std::string_view path);
    /// Returns the number of cgroups.
    size_t search();

    std::string mount_;
    std::unordered_map<uint64_t, std::string> paths_;
    int64_t next_search_ns_ = INT64_MIN;
};

}  // namespace belfry::capture
