#pragma once

#include "capture/pxtrace/attach.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace belfry::pxtrace {

/// The uprobes of one tracepoint, attached to each process in the scope that maps their file. One thread at a time.
class UserProbes {
  public:
    /// `program_fd` outlives this.
    void add(const AttachPoint& point, int program_fd);
    /// Follows the processes as they start, load libraries and exit.
    void update(const capture::Scope& scope);
    void detach_all() { detach_all_except({}); }

    /// Of the first process that has a probe's file but is not traced; empty if there is none.
    [[nodiscard]] std::string problem() const;
    /// The latest one, also after its process has exited.
    [[nodiscard]] const std::string& last_problem() const { return last_problem_; }
    /// Whether there is a probe that no process can be attached to, although some have its file.
    [[nodiscard]] bool has_failed() const;
    [[nodiscard]] bool is_waiting() const { return !probes_.empty() && links_.empty(); }

  private:
    struct UserProbe {
        AttachPoint point;
        std::string resolved_path;  // without symbolic links
        int program_fd = -1;
    };
    struct Site {
        size_t probe = 0;
        uint32_t pid = 0;
        std::string range;         // of the mapping
        uint64_t start_ticks = 0;  // of the process, because PIDs are reused
        auto operator<=>(const Site&) const = default;
    };

    [[nodiscard]] std::vector<Site> find_sites(const capture::Scope& scope) const;
    [[nodiscard]] Result<UniqueFd> attach(const Site& site) const;
    void detach_all_except(const std::set<Site>& kept);

    std::vector<UserProbe> probes_;
    std::map<Site, Result<UniqueFd>> links_;
    std::string last_problem_;
};

/// The address range of the first executable mapping of a file in the text of /proc/PID/maps, as /proc/PID/map_files
/// names it; empty if there is none. `file` is a path, or the name of a program or library such as "libc".
[[nodiscard]] std::string find_executable_mapping(std::string_view maps, std::string_view file);

}  // namespace belfry::pxtrace
