#pragma once

#include "base/clock.h"
#include "capture/events.h"
#include "capture/process/process_resolver.h"
#include "capture/process/process_table.h"
#include "ingest/host/decode.h"
#include "store/table/table_persistence.h"
#include "table/metadata.h"
#include "table/schemas.h"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::capture {

struct ProcessRegistryOptions {
    HostPaths paths;
    std::string node_name;
    uint32_t asid = 0;  // see `node_asid`
    int64_t retention_ms = 24 * 3'600'000LL;
    uint64_t bytes_max = 16ULL << 20;            // up to about 48,000 processes
    std::function<bool(uint32_t pid)> in_scope;  // for `scan`; if empty, no process is in scope
    CommandLineRedactor redact;                  // called by one thread at a time
    ingest::kubernetes::PodSource pods;
    bool keeps_arguments = true;  // otherwise, `ProcessIdentity::summary` replaces the command line
};

/// An in-scope process that a scan found.
struct RunningProcess {
    table::Uint128 upid;
    std::string name;
    ingest::host::ProcessStat stat;  // without `name`
    uint64_t network_namespace = 0;  // 0 if it is not readable
    std::string pod_id;              // empty if the registry is full
};

/// Maps UPIDs to processes and workloads, also after they have exited, and writes `proc_exit_events`. Any thread, but only one
/// at a time calls `scan`.
class ProcessRegistry {
  public:
    /// The clock and the sink outlive this.
    ProcessRegistry(const Clock& clock, table::RowSink& sink, ProcessRegistryOptions options);

    void on_event(const ProcessEvent& event);
    /// Records the name that a captured DNS response gave for an address. The latest `HOST_NAMES_MAX` addresses are kept.
    void on_dns_answer(std::string_view address, std::string_view name);
    /// Reads /proc: adds in-scope processes, notices missed exits and applies the retention period. Returns the running
    /// processes without kernel threads, oldest first. `ProcessSampler` calls it.
    std::vector<RunningProcess> scan();

    /// Returns the previous snapshot if nothing has changed; otherwise its cost grows with the number of processes.
    [[nodiscard]] std::shared_ptr<const table::Metadata> snapshot() const;
    /// One process, without building a snapshot. Null if it is unknown.
    [[nodiscard]] std::shared_ptr<const table::Process> find(const table::Uint128& upid) const;
    [[nodiscard]] std::optional<std::string> host_name(std::string_view address) const;
    /// Adds a process of an earlier run as exited. A scan corrects that if it still runs.
    void restore(const store::PersistedProcess& persisted);
    /// Connects `find` and `restore` to the files of captured rows. The registry outlives the result.
    [[nodiscard]] store::TablePersistenceOptions persistence_options(std::string directory);

    [[nodiscard]] const ProcessRegistryOptions& options() const { return options_; }

    static constexpr size_t HOST_NAMES_MAX = 4096;

  private:
    void add_seen(const ProcessEvent& event);
    [[nodiscard]] std::optional<ProcessIdentity> read_identity(const table::Uint128& upid, uint64_t cgroup_id);
    void record_exit(const ProcessEvent& event);
    [[nodiscard]] std::vector<RunningProcess> list_processes() const;
    void identify(RunningProcess& process, bool refresh);
    void update_addresses(const std::vector<RunningProcess>& processes);

    const Clock& clock_;
    table::RowSink& sink_;
    const ProcessRegistryOptions options_;
    int64_t next_refresh_ns_ = INT64_MIN;                               // of `scan`; monotonic
    std::map<uint64_t, std::vector<std::string>> namespace_addresses_;  // of `scan`
    std::shared_ptr<const ingest::kubernetes::PodIndex> scanned_pods_;  // of `scan`

    // Held while one process is read from /proc, and until the result is stored. Queries never take it.
    std::mutex resolver_mutex_;  // guards resolver_; taken before mutex_
    ProcessResolver resolver_;

    mutable std::mutex mutex_;  // guards everything below
    mutable ProcessTable processes_;
    std::vector<std::string> networks_;
    ServicesByAddress services_;
    std::map<std::string, std::string, std::less<>> host_names_;
    std::deque<std::string> host_name_order_;                  // addresses, oldest first
    mutable std::shared_ptr<const table::Metadata> snapshot_;  // null after a change outside `processes_`
    mutable uint64_t snapshot_version_ = 0;
};

}  // namespace belfry::capture
