#pragma once

#include "base/clock.h"
#include "capture/process/cgroup.h"
#include "capture/process/declared_service.h"
#include "capture/process/host_files.h"
#include "ingest/kubernetes/pod_index.h"
#include "table/metadata.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

namespace belfry::capture {

/// Replaces the secrets in a command line, whose arguments are separated by spaces.
using CommandLineRedactor = std::function<std::string(std::string_view)>;

struct ProcessIdentity {
    std::string name;
    std::string command_line;
    table::Workload workload;       // `start_ns` is the start of this process; `ip` and `stop_ns` are not set
    std::string summary = {};       // the name, the script or JAR file, and the declared version
    bool is_metadata_only = false;  // the command line is the summary
};

using ServicesByAddress = std::map<std::string, std::shared_ptr<const table::Workload>, std::less<>>;
/// The Services of these pods by cluster IP, as workloads without a pod.
[[nodiscard]] ServicesByAddress services_of(const ingest::kubernetes::PodIndex& pods);

/// Determines the name, command line and workload of a process. One thread at a time.
class ProcessResolver {
  public:
    /// An empty `redact` keeps command lines as they are.
    ProcessResolver(const Clock& clock,
                    HostPaths paths,
                    std::string node_name,
                    CommandLineRedactor redact,
                    ingest::kubernetes::PodSource pods = {});

    /// From /proc. Nothing if the process is gone or its PID has been reused. `cgroup_id` is 0 if it is unknown.
    [[nodiscard]] std::optional<ProcessIdentity> read(const table::Uint128& upid, uint64_t cgroup_id);
    /// From the name and the cgroup ID that the kernel reported.
    [[nodiscard]] ProcessIdentity infer(const table::Uint128& upid, uint64_t cgroup_id, std::string_view name);

    /// A longer command line is truncated after redaction and ends with "...".
    static constexpr size_t COMMAND_LINE_BYTES_MAX = 1024;

  private:
    [[nodiscard]] table::Workload workload_of(const table::Uint128& upid,
                                              const CgroupOwner& owner,
                                              std::string_view program,
                                              DeclaredService declared = {});
    /// A container is one workload, named by the first of its processes that declares a service.
    [[nodiscard]] DeclaredService container_service(const std::string& container_id, DeclaredService declared);
    void add_pod_context(const CgroupOwner& owner, table::Workload& out) const;
    [[nodiscard]] const std::string& container_name(const CgroupOwner& owner);

    const Clock& clock_;  // outlives this
    const HostPaths paths_;
    const std::string node_name_;
    const CommandLineRedactor redact_;
    const ingest::kubernetes::PodSource pods_;
    const int64_t boot_ns_;
    CgroupIndex cgroups_;
    std::unordered_map<std::string, std::string> container_names_;         // a cache, by ID
    std::unordered_map<std::string, DeclaredService> container_services_;  // likewise
};

}  // namespace belfry::capture
