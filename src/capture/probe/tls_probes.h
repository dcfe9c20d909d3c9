#pragma once

#include "base/result.h"
#include "capture/probe/bpf_object.h"
#include "capture/probe/scope.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace belfry::capture {

/// Keeps the OpenSSL uprobes attached to the processes in the scope that `capture.tls_processes` names. One thread.
class TlsProbes {
  public:
    /// `object` outlives this.
    TlsProbes(const BpfObject& object, Scope scope, std::vector<std::string> names);
    TlsProbes(const TlsProbes&) = delete;
    TlsProbes& operator=(const TlsProbes&) = delete;
    ~TlsProbes();

    /// Scans /proc, attaches to matching processes and releases the probes of those that have exited.
    void update();
    /// Why a matching process is not traced; empty if all are.
    [[nodiscard]] std::string problem() const;

    /// The BPF programs that only this class attaches.
    [[nodiscard]] static std::vector<std::string> programs();
    static constexpr const char* RETURN_PROGRAM = "ssl_return";
    static constexpr size_t PROCESSES_MAX = 64;  // each holds 18 file descriptors per copy of OpenSSL

  private:
    struct Process {
        std::string identity;         // changes on exec, and when the PID is reused
        std::set<std::string> files;  // those that were searched for OpenSSL
        std::vector<UprobeLink> links;
        std::string problem;
    };

    void release_all_except(const std::vector<uint32_t>& pids);
    [[nodiscard]] bool is_selected(uint32_t pid) const;
    void attach_new_files(uint32_t pid, Process& process) const;
    /// `not_found` if the file has no OpenSSL.
    [[nodiscard]] Result<std::vector<UprobeLink>> attach(uint32_t pid, const std::string& path) const;

    const BpfObject& object_;
    Scope scope_;
    std::vector<std::string> names_;
    std::map<uint32_t, Process> processes_;
};

}  // namespace belfry::capture
