#include "query/pxl/row_function.h"

#include <deque>
#include <thread>
#include <unordered_map>

namespace belfry::pxl {
namespace {

using table::Semantic;
using table::Type;
using table::Workload;

// The functions named KEY_to_PROPERTY, such as pod_id_to_service_name, are the product of two tables.

struct WorkloadKey {
    std::string_view name;
    std::string Workload::*field;
};

constexpr WorkloadKey KEYS[] = {
    {"upid", nullptr},
    {"ip", nullptr},
    {"pod_id", &Workload::pod_id},
    {"pod_name", &Workload::pod_name},
    {"service_id", &Workload::service_id},
    {"service_name", &Workload::service_name},
    {"container_id", &Workload::container_id},
    {"container_name", &Workload::container_name},
};
constexpr size_t UPID_KEY = 0;
constexpr size_t IP_KEY = 1;

struct WorkloadProperty {
    std::string_view name;
    Semantic semantic = Semantic::none;
    std::string Workload::*text = nullptr;
    int64_t Workload::*time = nullptr;
    std::string (*derived)(const Workload&) = nullptr;  // replaces `text` in Kubernetes
};

/// A pod's unit is its workload, as in "Deployment/cart". The name of a systemd unit has no slash.
bool is_in_kubernetes(const Workload& workload) {
    return workload.unit.find('/') != std::string::npos;
}

/// "<namespace>/<name>" if the pod's workload is of this kind.
std::string controller_name(const Workload& pod, std::string_view kind) {
    const size_t slash = pod.unit.find('/');
    return std::string_view(pod.unit).substr(0, slash) == kind ? pod.namespace_name + pod.unit.substr(slash) : "";
}

std::string deployment_of(const Workload& pod) {
    return controller_name(pod, "Deployment");
}

/// A ReplicaSet names its pods after itself.
std::string replica_set_of(const Workload& pod) {
    if (deployment_of(pod).empty()) return controller_name(pod, "ReplicaSet");
    return pod.pod_name.substr(0, pod.pod_name.rfind('-'));
}

constexpr WorkloadProperty PROPERTIES[] = {
    {"pod_id", Semantic::none, &Workload::pod_id},
    {"pod_name", Semantic::pod_name, &Workload::pod_name},
    {"pod_ip", Semantic::ip_address, &Workload::ip},
    {"service_id", Semantic::none, &Workload::service_id},
    {"service_name", Semantic::service_name, &Workload::service_name},
    {"namespace", Semantic::namespace_name, &Workload::namespace_name},
    {"node_name", Semantic::node_name, &Workload::node_name},
    {"hostname", Semantic::node_name, &Workload::node_name},
    {"container_id", Semantic::none, &Workload::container_id},
    {"container_name", Semantic::container_name, &Workload::container_name},
    {"unit", Semantic::none, &Workload::unit},
    {"service_namespace", Semantic::none, &Workload::service_namespace},
    {"environment", Semantic::none, &Workload::environment},
    {"dependency", Semantic::none, &Workload::dependency},
    // Outside Kubernetes, a service is its own deployment and replica set.
    {"deployment_id", Semantic::none, &Workload::service_id, nullptr, deployment_of},
    {"deployment_name", Semantic::none, &Workload::service_name, nullptr, deployment_of},
    {"replicaset_id", Semantic::none, &Workload::service_id, nullptr, replica_set_of},
    {"replicaset_name", Semantic::none, &Workload::service_name, nullptr, replica_set_of},
    {"start_time", Semantic::none, nullptr, &Workload::start_ns},
    {"stop_time", Semantic::none, nullptr, &Workload::stop_ns},
    {"status", Semantic::pod_status},
};

const table::Process* find_process(const Environment& environment, table::Uint128 upid) {
    const auto found = environment.metadata->processes.find(upid);
    return found == environment.metadata->processes.end() ? nullptr : found->second.get();
}

/// The workload of each row; null where there is none.
std::vector<const Workload*> find_workloads(const Call& call, size_t key) {
    const table::Metadata& metadata = *call.environment.metadata;
    const Argument& argument = call.arguments[0];
    std::unordered_map<std::string_view, const Workload*> index;
    if (key == IP_KEY)
        for (const auto& [address, workload] : metadata.by_address)
            index[address] = workload.get();
    if (const auto field = KEYS[key].field)
        for (const auto& workload : metadata.workloads)
            if (const auto [entry, added] = index.try_emplace((*workload).*field, workload.get());
                !added && workload->stop_ns == 0)
                entry->second = workload.get();
    index.erase("");

    std::vector<const Workload*> workloads(call.rows);
    for (size_t row = 0; row < call.rows; ++row) {
        if (key == UPID_KEY) {
            if (const table::Process* process = find_process(call.environment, argument.uint128(row)))
                workloads[row] = process->workload.get();
        } else if (const auto found = index.find(argument.string(row)); found != index.end()) {
            workloads[row] = found->second;
        }
    }
    return workloads;
}

/// Has the fields of both a pod's and a container's status in Pixie.
std::string_view status_of(const Workload* workload) {
    if (workload == nullptr) return R"({"phase":"Unknown","state":"Unknown","message":"","reason":"","ready":false})";
    if (workload->stop_ns != 0)
        return R"({"phase":"Terminated","state":"Terminated","message":"","reason":"","ready":false})";
    return R"({"phase":"Running","state":"Running","message":"","reason":"","ready":true})";
}

Status look_up_property(const Call& call, size_t key, const WorkloadProperty& property, table::Column& out) {
    for (const Workload* workload : find_workloads(call, key)) {
        if (property.time != nullptr)
            out.integers.push_back(workload != nullptr ? workload->*property.time : 0);
        else if (property.derived != nullptr && workload != nullptr && is_in_kubernetes(*workload))
            out.strings.push_back(property.derived(*workload));
        else if (property.text != nullptr)
            out.strings.push_back(workload != nullptr ? std::string_view(workload->*property.text) : "");
        else
            out.strings.push_back(status_of(workload));
    }
    return {};
}

template <size_t PAIR>
Status property_kernel(const Call& call, table::Column& out) {
    return look_up_property(call, PAIR / std::size(PROPERTIES), PROPERTIES[PAIR % std::size(PROPERTIES)], out);
}

template <size_t... PAIRS>
constexpr std::array<Kernel, sizeof...(PAIRS)> property_kernels(std::index_sequence<PAIRS...> /*pairs*/) {
    return {property_kernel<PAIRS>...};
}

/// Called once, because it keeps the names that it makes.
void add_property_functions(std::vector<Function>& out) {
    static constexpr auto KERNELS =
        property_kernels(std::make_index_sequence<std::size(KEYS) * std::size(PROPERTIES)>());
    static std::deque<std::string> names;
    for (size_t pair = 0; pair < KERNELS.size(); ++pair) {
        const size_t key = pair / std::size(PROPERTIES);
        const WorkloadProperty& property = PROPERTIES[pair % std::size(PROPERTIES)];
        if (KEYS[key].name == property.name) continue;
        const bool is_status = property.semantic == Semantic::pod_status;
        names.push_back(
            fmt::format("{}_to_{}", KEYS[key].name, is_status && key == UPID_KEY ? "pod_status" : property.name));
        out.push_back({.name = names.back(),
                       .parameters = {key == UPID_KEY ? Type::uint128 : Type::string},
                       .result = property.time != nullptr ? Type::time64ns : Type::string,
                       .kernel = KERNELS[pair],
                       .description = "Metadata of a systemd unit, container or program; empty if it is unknown.",
                       .semantic = is_status && KEYS[key].name.starts_with("container") ? Semantic::container_status
                                                                                        : property.semantic,
                       .lookup = key == UPID_KEY ? Lookup::process
                                 : key == IP_KEY ? Lookup::address
                                                 : Lookup::workload});
    }
}

std::string_view upid_to_process_name(const Environment& environment, table::Uint128 upid) {
    const table::Process* process = find_process(environment, upid);
    return process == nullptr ? std::string_view() : process->name;
}

std::string_view upid_to_cmdline(const Environment& environment, table::Uint128 upid) {
    const table::Process* process = find_process(environment, upid);
    if (process == nullptr) return {};
    return environment.arguments_restricted && !process->is_metadata_only ? process->name : process->command_line;
}

int64_t upid_to_pid(table::Uint128 upid) {
    return table::pid_of(upid);
}
int64_t upid_to_asid(table::Uint128 upid) {
    return table::asid_of(upid);
}
int64_t upid_to_start_ticks(table::Uint128 upid) {
    return static_cast<int64_t>(upid.low);
}
std::string upid_to_string(table::Uint128 upid) {
    return fmt::format("{}:{}:{}", table::asid_of(upid), table::pid_of(upid), upid.low);
}
table::Uint128 build_upid(int64_t asid, int64_t pid, int64_t start_ticks) {
    return table::make_upid(static_cast<uint32_t>(asid), static_cast<uint32_t>(pid),
                            static_cast<uint64_t>(start_ticks));
}
table::Uint128 build_local_upid(const Environment& environment, int64_t pid, int64_t start_ticks) {
    return build_upid(environment.metadata->asid, pid, start_ticks);
}
int64_t local_asid(const Environment& environment) {
    return environment.metadata->asid;
}
std::string_view local_host_name(const Environment& environment) {
    return environment.metadata->host_name;
}
int64_t cpu_count() {
    static const int64_t count = std::thread::hardware_concurrency();
    return count;
}

}  // namespace

std::vector<Function> metadata_functions() {
    std::vector<Function> functions = {
        row_function<upid_to_pid>("upid_to_pid", "Process ID."),
        row_function<upid_to_asid>("upid_to_asid", "ID of the node that runs a process.", Semantic::asid),
        row_function<upid_to_start_ticks>("upid_to_start_ts", "Start of a process in clock ticks since boot."),
        row_function<upid_to_string>("upid_to_string", "A unique process ID as ASID:PID:START."),
        with_lookup(Lookup::process, row_function<upid_to_cmdline>("upid_to_cmdline", "Command line of a process.")),
        with_lookup(Lookup::process, row_function<upid_to_process_name>("upid_to_process_name", "Name of a process.")),
        row_function<build_upid>("upid", "Builds a unique process ID from ASID, PID and start ticks.", Semantic::upid),
        with_lookup(Lookup::node,
                    row_function<build_local_upid>(
                        "upid", "Builds a unique process ID of this node from PID and start ticks.", Semantic::upid)),
        with_lookup(Lookup::node,
                    row_function<local_asid>("asid", "ID of the node that holds the row.", Semantic::asid)),
        with_lookup(Lookup::node,
                    row_function<local_host_name>("_exec_hostname", "Host name of the node that holds the row.",
                                                  Semantic::node_name)),
        row_function<local_host_name>("vizier_name", "Host name of the queried server."),
        with_lookup(Lookup::node,
                    row_function<cpu_count>("_exec_host_num_cpus", "Number of CPUs of the node that holds the row.")),
    };
    add_property_functions(functions);
    return functions;
}

}  // namespace belfry::pxl
