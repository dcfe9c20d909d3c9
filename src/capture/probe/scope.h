#pragma once

#include "base/result.h"

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::capture {

/// The processes that capture may observe: the union of the entries of `capture.scope`, without Belfry's own process.
/// A default-constructed scope matches nothing. Immutable; any thread.
class Scope {
  public:
    /// An entry is `host`, `netns` (the network namespace of the calling thread) or a cgroup v2 path, which includes
    /// its descendants. The path may start with the mount point. The cgroup does not have to exist yet.
    [[nodiscard]] static Result<Scope> resolve(const std::vector<std::string>& entries);

    /// For scans of /proc. The BPF programs apply the same filter in the kernel (bpf/scope.h).
    [[nodiscard]] bool contains(uint32_t pid) const;
    /// The processes in the scope, in no particular order.
    [[nodiscard]] std::vector<uint32_t> pids() const;

    [[nodiscard]] bool empty() const { return !host_ && netns_inode_ == 0 && cgroups_.empty(); }
    [[nodiscard]] bool host() const { return host_; }
    /// 0 if the scope has no `netns` entry.
    [[nodiscard]] uint64_t netns_inode() const { return netns_inode_; }

    struct Cgroup {
        std::string path;       // as in /proc/PID/cgroup
        std::string directory;  // in the cgroup2 mount
        /// 0 while the cgroup does not exist. The ID changes when it is recreated, as on a restart of a systemd unit.
        [[nodiscard]] uint64_t current_id() const;
    };
    [[nodiscard]] const std::vector<Cgroup>& cgroups() const { return cgroups_; }

    static constexpr size_t CGROUPS_MAX = 256;

  private:
    [[nodiscard]] bool netns_contains(uint32_t pid) const;
    [[nodiscard]] bool cgroups_contain(uint32_t pid) const;

    bool host_ = false;
    uint64_t netns_inode_ = 0;
    uint64_t netns_file_inode_ = 0;
    std::vector<Cgroup> cgroups_;
};

}  // namespace belfry::capture
