#pragma once

#include "base/result.h"
#include "capture/probe/scope.h"

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

struct bpf_insn;
struct bpf_link;
struct bpf_object;
struct bpf_program;

namespace belfry::capture {

struct BpfLinkCloser {
    void operator()(bpf_link* link) const;
};
/// An attached program. Destruction detaches it.
using BpfLink = std::unique_ptr<bpf_link, BpfLinkCloser>;

/// Owns a file descriptor, or nothing if it is negative.
class UniqueFd {
  public:
    UniqueFd() = default;
    explicit UniqueFd(int fd) : fd_(fd) {}
    UniqueFd(UniqueFd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
    UniqueFd& operator=(UniqueFd&& other) noexcept {
        std::swap(fd_, other.fd_);
        return *this;
    }
    ~UniqueFd();

    [[nodiscard]] int get() const { return fd_; }

  private:
    int fd_ = -1;
};

/// An attached uprobe: a multi-uprobe link where the kernel supports it, and otherwise a perf event.
struct UprobeLink {
    BpfLink perf_event;
    UniqueFd multi;
};

struct BpfOptions {
    std::map<std::string, uint32_t> map_sizes;  // entries, or bytes for a ring buffer
    std::vector<std::string> skipped_programs;
    std::string btf_path;  // empty for the running kernel's BTF
};

/// A function in an ELF file, to be probed in one process or in all.
struct UprobeTarget {
    uint32_t pid = 0;
    bool all_processes = false;  // that map the file, now or later; never for a uretprobe
    std::string path;
    std::string function;  // empty to use `offset`
    uint64_t offset = 0;   // in the file
    bool on_return = false;
};

/// An embedded BPF object, loaded into the kernel with its scope filter set. NAME.bpf.c anywhere in src/capture is
/// embedded as NAME.bpf.o and must include bpf/scope.h. Const methods are thread-safe.
class BpfObject {
  public:
    /// Checks the privileges first. Attaches nothing.
    [[nodiscard]] static Result<std::unique_ptr<BpfObject>> load(const std::string& file_name,
                                                                 const Scope& scope,
                                                                 const BpfOptions& options = {});
    BpfObject(const BpfObject&) = delete;
    BpfObject& operator=(const BpfObject&) = delete;
    ~BpfObject();

    /// To the tracepoint that the program's section names.
    [[nodiscard]] Result<BpfLink> attach(const char* program) const;
    /// On success, the link owns `perf_fd`.
    [[nodiscard]] Result<BpfLink> attach_perf_event(const char* program, int perf_fd) const;
    /// Before a return probe, see uretprobe_safety.h.
    [[nodiscard]] Result<UprobeLink> attach_uprobe(const char* program, const UprobeTarget& target) const;
    /// The same at several offsets, which replace the target's own. Appends to `links`.
    [[nodiscard]] Status attach_uprobes(const char* program,
                                        const UprobeTarget& target,
                                        std::span<const uint64_t> offsets,
                                        std::vector<UprobeLink>& links) const;
    /// Runs a raw_tp program once, on the calling thread.
    [[nodiscard]] Status run(const char* program) const;

    /// A program and the functions that it calls, relocated for this kernel; valid as long as this object.
    [[nodiscard]] std::span<const bpf_insn> instructions(const char* program) const;
    /// For the functions of <bpf/bpf.h>; valid as long as this object.
    [[nodiscard]] int map_fd(const char* name) const;
    /// How often the kernel skipped a program because it was already running on that CPU.
    [[nodiscard]] uint64_t missed_runs() const;

    /// Updates the filter for cgroups that were created or recreated since loading. Call periodically, from one thread.
    void refresh_scope();

    /// Converts `current_start_ns()` of bpf/scope.h to the clock ticks of /proc/PID/stat.
    [[nodiscard]] static uint64_t start_ticks(uint64_t start_ns);

  private:
    BpfObject(bpf_object* object, Scope scope);
    [[nodiscard]] bpf_program* find_program(const char* name) const;
    [[nodiscard]] Status set_scope();

    bpf_object* object_;
    Scope scope_;
    bool uprobe_multi_ = false;         // the type of link that the uprobe programs were loaded for
    std::vector<uint64_t> cgroup_ids_;  // the keys of the map `scope_cgroups`
};

}  // namespace belfry::capture
