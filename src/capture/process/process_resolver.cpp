#include "capture/process/process_resolver.h"

#include "base/hash.h"
#include "base/utf8.h"
#include "capture/probe/procfs.h"
#include "capture/process/container_name.h"
#include "capture/process/package_name.h"
#include "capture/process/program_name.h"
#include "capture/process/secret_arguments.h"
#include "ingest/host/decode.h"
#include "ingest/host/proc_file.h"
#include "model/entity.h"

#include <algorithm>

namespace belfry::capture {
namespace {

constexpr size_t CACHED_CONTAINER_NAMES_MAX = 4096;
constexpr size_t WORKLOAD_NAME_BYTES_MAX = 128;
// Bounds the cost of redaction. It is well above the stored size, so that a secret at the end of that is seen whole.
constexpr size_t REDACTED_COMMAND_LINE_BYTES_MAX = 8 * ProcessResolver::COMMAND_LINE_BYTES_MAX;

/// Valid UTF-8 without control characters. Longer text is truncated and ends with "...".
std::string printable_process_text(std::string_view text, size_t bytes_max) {
    std::string out;
    while (!text.empty()) {
        const size_t length = utf8_length(text);
        if (out.size() + std::max<size_t>(length, 1) > bytes_max) return out + "...";
        if (length == 0 || static_cast<uint8_t>(text[0]) < ' ' || text[0] == '\x7f')
            out += length == 0 ? '?' : ' ';
        else
            out += text.substr(0, length);
        text.remove_prefix(std::max<size_t>(length, 1));
    }
    return out;
}

/// A part of "<namespace>/<name>".
std::string workload_name_part(std::string_view text) {
    std::string out = printable_process_text(text, WORKLOAD_NAME_BYTES_MAX);
    std::replace(out.begin(), out.end(), '/', '_');
    return out.empty() ? "unknown" : out;
}

std::string stable_workload_id(std::string_view kind, std::string_view node_name, std::string_view name) {
    const Hash128 hash = hash128(fmt::format("{}\n{}\n{}", kind, node_name, name));
    return table::to_text({.high = hash.high, .low = hash.low});
}

void adopt_declared_service(const DeclaredService& declared, table::Workload& out) {
    if (!declared.name.empty()) {
        out.service_name = out.namespace_name + "/" + printable_process_text(declared.name, WORKLOAD_NAME_BYTES_MAX);
        out.service_id = stable_workload_id("service", "", out.service_name);
    }
    if (!declared.name_space.empty())
        out.service_namespace = printable_process_text(declared.name_space, WORKLOAD_NAME_BYTES_MAX);
    out.environment = printable_process_text(declared.environment, WORKLOAD_NAME_BYTES_MAX);
    const std::string_view name = std::string_view(out.service_name).substr(out.namespace_name.size() + 1);
    if (model::is_known_dependency(name)) out.dependency = model::canonical_dependency(name);
}

int64_t read_boot_time_ns(const HostPaths& paths) {
    ingest::host::KernelStat kernel;
    ingest::host::parse_stat(ingest::host::read_small_file(paths.proc + "/stat"), kernel);
    return static_cast<int64_t>(kernel.boot_s) * 1'000'000'000;
}

}  // namespace

ServicesByAddress services_of(const ingest::kubernetes::PodIndex& pods) {
    ServicesByAddress out;
    for (const auto& [uid, pod] : pods) {
        for (const auto& [address, service] : pod.cluster_ips) {
            const std::string name = pod.name_space + "/" + service;
            out[address] = std::make_shared<const table::Workload>(
                table::Workload{.service_id = stable_workload_id("service", "", name),
                                .service_name = name,
                                .namespace_name = pod.name_space});
        }
    }
    return out;
}

ProcessResolver::ProcessResolver(const Clock& clock,
                                 HostPaths paths,
                                 std::string node_name,
                                 CommandLineRedactor redact,
                                 ingest::kubernetes::PodSource pods)
    : clock_(clock),
      paths_(std::move(paths)),
      node_name_(std::move(node_name)),
      redact_(std::move(redact)),
      pods_(std::move(pods)),
      boot_ns_(read_boot_time_ns(paths_)),
      cgroups_(paths_.cgroup) {}

std::optional<ProcessIdentity> ProcessResolver::read(const table::Uint128& upid, uint64_t cgroup_id) {
    const uint32_t pid = table::pid_of(upid);
    const std::string cgroup_file = paths_.read_process_file(pid, "cgroup");
    const std::string arguments = paths_.read_process_file(pid, "cmdline").substr(0, REDACTED_COMMAND_LINE_BYTES_MAX);
    const std::string variables = paths_.read_process_file(pid, "environ");
    // Read last: the start time then proves that the other files belong to this process.
    const std::string stat_file = paths_.read_process_file(pid, "stat");
    const std::optional<ingest::host::ProcessStat> stat = ingest::host::parse_process_stat(stat_file);
    if (!stat || stat->start_ticks != upid.low) return std::nullopt;
    if (arguments.empty() && !stat->kernel_thread) return std::nullopt;  // it is exiting

    std::string command_line = arguments.empty() ? std::string(stat->name) : arguments;
    std::replace(command_line.begin(), command_line.end(), '\0', ' ');
    const std::vector<std::string_view> words = split_nonempty(arguments, '\0');
    if (redact_) command_line = redact_(words.empty() ? command_line : join_without_secrets(words));
    std::string_view program = interpreted_program(words, stat->name);
    // The value of an unknown option looks like a script, and must not become a name if it is a secret.
    const std::string_view name = without_arguments(stat->name);
    if (program.empty() || command_line.find(program) == std::string::npos) program = name;

    const std::string_view cgroup_path = cgroup_path_of(cgroup_file);
    cgroups_.remember(cgroup_id, cgroup_path);
    CgroupOwner owner = parse_cgroup_path(cgroup_path);
    if (stat->kernel_thread) {
        owner = {.slice = "kernel"};
        program = program.substr(0, program.find('/'));  // "kworker/0:1"
    }
    const bool is_named_by_program = owner.unit.empty() && owner.container_id.empty();
    const std::string workload =
        is_named_by_program ? application_name(paths_, pid, words, program) : std::string(program);
    DeclaredService declared = declared_service(variables, words);
    std::string summary(name);
    if (program != name) summary.append(" ").append(program);
    if (!declared.version.empty()) summary += " " + std::exchange(declared.version, {});  // versions share a workload
    ProcessIdentity out{.name = printable_process_text(name, WORKLOAD_NAME_BYTES_MAX),
                        .command_line = printable_process_text(command_line, COMMAND_LINE_BYTES_MAX),
                        .workload = workload_of(upid, owner, workload, std::move(declared)),
                        .summary = printable_process_text(summary, COMMAND_LINE_BYTES_MAX)};
    const uint32_t application = application_pid(pid, arguments, paths_.proc);
    if (application == pid) return out;
    if (auto parent = read(table::make_upid(0, application, start_ticks_of(application, paths_.proc)), cgroup_id))
        out.workload = std::move(parent->workload);
    return out;
}

ProcessIdentity ProcessResolver::infer(const table::Uint128& upid, uint64_t cgroup_id, std::string_view name) {
    name = without_arguments(name);
    const std::string printable = printable_process_text(name, WORKLOAD_NAME_BYTES_MAX);
    const CgroupOwner owner = parse_cgroup_path(cgroups_.find(cgroup_id, clock_.monotonic_ns()));
    return {.name = printable, .command_line = printable, .workload = workload_of(upid, owner, name)};
}

table::Workload ProcessResolver::workload_of(const table::Uint128& upid,
                                             const CgroupOwner& owner,
                                             std::string_view program,
                                             DeclaredService declared) {
    // A database has no SDK, so it only inherited the variables.
    if (model::is_known_dependency(program)) declared = {};
    if (!owner.container_id.empty()) declared = container_service(owner.container_id, std::move(declared));
    std::string space = workload_name_part(owner.slice.empty() ? "host" : owner.slice);
    std::string pod = workload_name_part(declared.name.empty() ? program : std::string_view(declared.name));
    std::string service = pod;
    if (!owner.container_id.empty()) {
        space = owner.runtime;
        pod = service = container_name(owner);
    } else if (!owner.unit.empty()) {
        pod = workload_name_part(std::string_view(owner.unit).substr(0, owner.unit.rfind('.')));
        service = workload_name_part(std::string_view(pod).substr(0, pod.find('@')));  // instances of a template
    }
    table::Workload out{.pod_name = space + "/" + pod,
                        .service_name = space + "/" + service,
                        .namespace_name = space,
                        .node_name = node_name_,
                        .container_name = pod,
                        .unit = printable_process_text(owner.unit, WORKLOAD_NAME_BYTES_MAX)};
    // One unit, such as a process manager, can run several services.
    std::string instance = owner.container_id;
    if (instance.empty() && declared != DeclaredService())
        instance = fmt::format("\n{}\n{}\n{}", declared.name, declared.name_space, declared.environment);
    out.pod_id = stable_workload_id("pod", node_name_, out.pod_name + instance);
    out.service_id = stable_workload_id("service", "", out.service_name);
    // Scripts group and join by container, so a workload outside a container is its own.
    out.container_id = owner.container_id.empty() ? out.pod_id : owner.container_id;
    add_pod_context(owner, out);
    adopt_declared_service(declared, out);
    out.start_ns = clock_.now_ns();
    if (boot_ns_ != 0 && upid.low < static_cast<uint64_t>(std::max<int64_t>(out.start_ns - boot_ns_, 0) / PROC_TICK_NS))
        out.start_ns = boot_ns_ + static_cast<int64_t>(upid.low) * PROC_TICK_NS;
    return out;
}

void ProcessResolver::add_pod_context(const CgroupOwner& owner, table::Workload& out) const {
    const auto pods = pods_ && !owner.pod_uid.empty() ? pods_() : nullptr;
    if (!pods || !pods->contains(owner.pod_uid)) return;
    const ingest::kubernetes::PodContext& pod = pods->at(owner.pod_uid);
    out.namespace_name = pod.name_space;
    out.service_namespace = pod.name_space;
    out.pod_id = pod.uid;
    out.pod_name = pod.name_space + "/" + pod.name;
    out.service_name = pod.name_space + "/" + (pod.service.empty() ? pod.workload : pod.service);
    out.service_id = stable_workload_id("service", "", out.service_name);
    out.unit = pod.workload_kind + "/" + pod.workload;
    if (const auto found = pod.containers.find(owner.container_id); found != pod.containers.end())
        out.container_name = found->second;
}

DeclaredService ProcessResolver::container_service(const std::string& container_id, DeclaredService declared) {
    if (container_services_.size() >= CACHED_CONTAINER_NAMES_MAX) container_services_.clear();
    DeclaredService& known = container_services_[container_id];
    if (known.name.empty() && declared != DeclaredService()) known = std::move(declared);
    return known;
}

const std::string& ProcessResolver::container_name(const CgroupOwner& owner) {
    const auto found = container_names_.find(owner.container_id);
    if (found != container_names_.end()) return found->second;
    if (container_names_.size() >= CACHED_CONTAINER_NAMES_MAX) container_names_.clear();
    return container_names_[owner.container_id] = workload_name_part(read_container_name(paths_, owner));
}

}  // namespace belfry::capture
