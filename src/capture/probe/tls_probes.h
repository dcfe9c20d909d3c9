#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "capture/probe/bpf_object.h"
#include "capture/probe/scope.h"
#include "capture/probe/tls_file.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

struct ring_buffer;

namespace belfry::capture {

/// Tells the kernel which processes `capture.tls_processes` selects, and keeps uprobes attached to their TLS libraries.
/// Its own thread examines processes that are too short-lived for `update`. Thread-safe.
class TlsProbes {
  public:
    /// `object` and `clock` outlive the result. Fails if the kernel has no uprobes.
    [[nodiscard]] static Result<std::unique_ptr<TlsProbes>> open(const BpfObject& object,
                                                                 Scope scope,
                                                                 std::vector<std::string> names,
                                                                 const Clock& clock);
    TlsProbes(const TlsProbes&) = delete;
    TlsProbes& operator=(const TlsProbes&) = delete;
    ~TlsProbes();

    /// Scans /proc, attaches to new files and releases unused ones. Returns what is not traced and why; empty if all is.
    [[nodiscard]] std::string update();

    static constexpr size_t FILES_MAX = 256;  // with uprobes
    /// Uprobes slow every process that maps their file, and keep its file system busy.
    static constexpr int64_t UNUSED_FILE_MS_MAX = 10 * 60'000;

  private:
    struct File {
        std::unique_ptr<TlsFile> probes;
        int64_t used_ms = 0;
        bool is_seen = false;  // since the last `update`
    };
    /// A PID, or 0 for any, and a process name.
    using Selection = std::pair<uint32_t, std::string>;

    TlsProbes(const BpfObject& object, Scope scope, std::vector<std::string> names, const Clock& clock);
    void watch(const std::stop_token& stop);
    [[nodiscard]] bool has_selected_name(std::string_view process_name) const;
    [[nodiscard]] bool is_selected(uint32_t pid, const std::string& process_name) const;
    [[nodiscard]] Status select_in_kernel(std::set<Selection> selections);
    /// Fails if the process is not traced, or only in part.
    [[nodiscard]] Status trace(uint32_t pid);
    [[nodiscard]] Result<File*> find_or_open(const std::string& path);
    void release_files_if(const std::function<bool(const File&)>& is_released, std::vector<UprobeLink> links = {});

    const BpfObject& object_;
    const Scope scope_;
    std::vector<std::string> names_;
    const Clock& clock_;
    Status kernel_allows_uretprobes_;
    ring_buffer* clients_ring_ = nullptr;
    std::vector<uint32_t> new_clients_;  // used by `watcher_` only

    std::mutex mutex_;                   // guards the next two; it is held while attaching
    std::map<std::string, File> files_;  // by TlsFile::version_of
    std::set<Selection> selections_;     // the keys of the map `tls_selected`

    std::jthread watcher_;
};

}  // namespace belfry::capture
