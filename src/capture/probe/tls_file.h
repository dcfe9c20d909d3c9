#pragma once

#include "base/result.h"
#include "capture/probe/bpf_object.h"
#include "capture/probe/tls_sites.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace belfry::capture {

/// An executable or a library of a selected process, with its TLS uprobes. One thread at a time.
///
/// The uprobes normally apply to every process that maps the file, now or later. Two cases need uprobes per process:
/// - A uretprobe would endanger processes that were not checked (uretprobe_safety.h).
/// - The kernel keeps a uprobe's offset when a file is overwritten in place, and would corrupt the new code. A read lease
///   delays writers until the uprobes are detached, but it is not always granted.
class TlsFile {
  public:
    /// `object` outlives this.
    TlsFile(const BpfObject& object, UniqueFd file, Status kernel_allows_uretprobes);
    TlsFile(const TlsFile&) = delete;
    TlsFile& operator=(const TlsFile&) = delete;
    ~TlsFile();

    /// A process, which a later one with the same PID does not equal.
    struct Process {
        uint32_t pid = 0;
        uint64_t start_ticks = 0;
        auto operator<=>(const Process&) const = default;
    };
    /// Makes sure that a process that maps this file is traced. False if the file has no TLS library.
    [[nodiscard]] Result<bool> trace(const Process& process);
    /// Moves the uprobes of the processes that `trace` has not seen since the last call to `released`.
    void release_unseen(std::vector<UprobeLink>& released);
    /// The same for all uprobes. Detach them before destroying this.
    void release_all(std::vector<UprobeLink>& released);

    /// Why the uprobes are attached per process; empty if they are not.
    [[nodiscard]] const std::string& per_process_reason() const { return per_process_reason_; }
    [[nodiscard]] bool is_attached_per_file() const { return !links_.empty(); }
    /// Whether a writer waits for the destruction of this.
    [[nodiscard]] bool blocks_writer() const;

    /// Changes when the file is replaced or modified. Empty if it is missing or not a regular file.
    [[nodiscard]] static std::string version_of(const std::string& path);

    static constexpr size_t PROCESSES_MAX = 64;  // with uprobes of their own; each holds up to 50 file descriptors

  private:
    struct ProcessLinks {
        Result<std::vector<UprobeLink>> links;
        bool is_seen = true;
    };

    [[nodiscard]] Status prepare();
    [[nodiscard]] bool needs_uretprobes() const;
    [[nodiscard]] Result<std::vector<UprobeLink>> attach(const UprobeTarget& target) const;
    [[nodiscard]] Result<std::vector<UprobeLink>> attach_to_process(uint32_t pid) const;

    const BpfObject& object_;
    UniqueFd file_;
    std::string path_;  // of `file_` in /proc
    Status kernel_allows_uretprobes_;
    Status prepared_;
    std::vector<ProbeSites> sites_;
    std::string per_process_reason_;
    std::vector<UprobeLink> links_;
    std::map<Process, ProcessLinks> processes_;
};

}  // namespace belfry::capture
