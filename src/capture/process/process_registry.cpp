#include "capture/process/process_registry.h"

#include "base/boot_time.h"
#include "base/number.h"
#include "base/time_units.h"
#include "capture/process/node_identity.h"
#include "capture/process/program_name.h"
#include "capture/process/stats.h"

#include <algorithm>
#include <array>
#include <set>
#include <unordered_set>

namespace belfry::capture {
namespace {

// How often a scan rereads what can change without an event: cgroups, command lines and addresses.
constexpr int64_t METADATA_REFRESH_INTERVAL_NS = 30'000'000'000;
constexpr size_t DNS_NAME_BYTES_MAX = 255;  // RFC 1035, section 2.3.4

bool same_identity(const table::Process& known, const ProcessIdentity& identity) {
    return known.name == identity.name && known.command_line == identity.command_line &&
           known.workload->pod_id == identity.workload.pod_id &&
           known.workload->container_name == identity.workload.container_name &&
           known.workload->environment == identity.workload.environment &&
           known.workload->service_name == identity.workload.service_name;
}

}  // namespace

ProcessRegistry::ProcessRegistry(const Clock& clock, table::RowSink& sink, ProcessRegistryOptions options)
    : clock_(clock),
      sink_(sink),
      options_(std::move(options)),
      resolver_(clock, options_.paths, options_.node_name, options_.redact, options_.pods),
      processes_(options_.bytes_max) {}

void ProcessRegistry::on_event(const ProcessEvent& event) {
    if (event.kind == ProcessEvent::Kind::seen)
        add_seen(event);
    else
        record_exit(event);
}

std::optional<ProcessIdentity> ProcessRegistry::read_identity(const table::Uint128& upid, uint64_t cgroup_id) {
    std::optional<ProcessIdentity> identity = resolver_.read(upid, cgroup_id);
    if (identity && !options_.keeps_arguments) {
        identity->command_line = identity->summary;
        identity->is_metadata_only = true;
    }
    return identity;
}

void ProcessRegistry::add_seen(const ProcessEvent& event) {
    const std::lock_guard resolving(resolver_mutex_);
    std::optional<ProcessIdentity> identity = read_identity(event.upid, event.cgroup_id);
    if (!identity) {
        // What was read from /proc earlier is more complete, unless the process has since executed another program.
        const std::shared_ptr<const table::Process> known = find(event.upid);
        const std::shared_ptr<const table::Process> parent = find(event.forked_from);
        const bool is_fork = parent && parent->name == without_arguments(event.name);
        // A scan that meets an exiting process learns only its name.
        if (known && known->name == without_arguments(event.name) && !(is_fork && known->command_line == known->name))
            return;
        identity =
            is_fork
                ? ProcessIdentity{parent->name, parent->command_line, *parent->workload, {}, parent->is_metadata_only}
                : resolver_.infer(event.upid, event.cgroup_id, event.name);
    }
    const std::lock_guard lock(mutex_);
    processes_.put(event.upid, std::move(*identity), event.time_ns);
}

void ProcessRegistry::record_exit(const ProcessEvent& event) {
    const bool failed = event.exit_code != 0 || event.signal != 0;
    if (failed) {
        if (!find(event.upid)) add_seen(event);
        const std::array<table::Cell, 5> row = {event.time_ns, event.upid, int64_t{event.exit_code},
                                                int64_t{event.signal}, without_arguments(event.name)};
        sink_.append(table::TableId::proc_exit_events, row);
    }
    const std::lock_guard lock(mutex_);
    processes_.mark_exited(event.upid, event.time_ns);
}

void ProcessRegistry::on_dns_answer(std::string_view address, std::string_view name) {
    if (name.empty() || std::max(address.size(), name.size()) > DNS_NAME_BYTES_MAX) return;
    const std::lock_guard lock(mutex_);
    const auto [entry, added] = host_names_.try_emplace(std::string(address));
    if (entry->second == name) return;
    entry->second = name;
    snapshot_.reset();
    if (added) host_name_order_.emplace_back(address);
    if (host_name_order_.size() > HOST_NAMES_MAX) {
        host_names_.erase(host_name_order_.front());
        host_name_order_.pop_front();
    }
}

std::vector<RunningProcess> ProcessRegistry::scan() {
    // A process can start before the API server reports its container.
    const auto pods = options_.pods ? options_.pods() : nullptr;
    const bool has_new_pods = std::exchange(scanned_pods_, pods) != pods;
    const bool refresh = has_new_pods || clock_.monotonic_ns() >= next_refresh_ns_;
    if (refresh) {
        next_refresh_ns_ = clock_.monotonic_ns() + METADATA_REFRESH_INTERVAL_NS;
        namespace_addresses_.clear();
        std::vector<std::string> networks = interface_networks();
        ServicesByAddress services = pods ? services_of(*pods) : ServicesByAddress();
        const std::lock_guard lock(mutex_);
        if (has_new_pods || networks != networks_) snapshot_.reset();
        services_ = std::move(services);
        networks_ = std::move(networks);
    }
    // Taken before the listing, so that a process that starts during the scan does not count as missing.
    std::unique_lock lock(mutex_);
    const std::vector<table::Uint128> expected = processes_.running();
    lock.unlock();

    std::vector<RunningProcess> found = list_processes();
    std::unordered_set<table::Uint128, table::Uint128Hash> present;
    for (RunningProcess& process : found) {
        identify(process, refresh);
        present.insert(process.upid);
    }
    update_addresses(found);

    const int64_t now_ns = clock_.now_ns();
    lock.lock();
    for (const table::Uint128& upid : expected)
        if (!present.contains(upid)) processes_.mark_exited(upid, now_ns);
    processes_.expire(now_ns - ns_of_ms(options_.retention_ms));
    process_stats::metadata_bytes.set(static_cast<double>(processes_.memory_bytes()));
    return found;
}

std::vector<RunningProcess> ProcessRegistry::list_processes() const {
    std::vector<RunningProcess> out;
    if (!options_.in_scope) return out;
    for (const DirectoryEntry& entry : list_subdirectories(options_.paths.proc)) {
        const auto pid = static_cast<uint32_t>(parse_uint(entry.name).value_or(0));
        if (pid == 0 || !options_.in_scope(pid)) continue;
        const std::string text = options_.paths.read_process_file(pid, "stat");
        std::optional<ingest::host::ProcessStat> stat = ingest::host::parse_process_stat(text);
        // A main thread that exits before the others is a zombie in a running process.
        if (!stat || stat->kernel_thread || (stat->state == 'Z' && stat->threads <= 1)) continue;
        std::string name(std::exchange(stat->name, {}));
        out.push_back({.upid = table::make_upid(options_.asid, pid, stat->start_ticks),
                       .name = std::move(name),
                       .stat = *stat,
                       .network_namespace = network_namespace_of(options_.paths, pid)});
    }
    std::sort(out.begin(), out.end(), [](const RunningProcess& a, const RunningProcess& b) {
        return std::pair(a.upid.low, a.upid.high) < std::pair(b.upid.low, b.upid.high);
    });
    return out;
}

void ProcessRegistry::identify(RunningProcess& process, bool refresh) {
    const std::lock_guard resolving(resolver_mutex_);
    std::unique_lock lock(mutex_);
    std::shared_ptr<const table::Process> known = processes_.find(process.upid);
    const bool running = processes_.is_running(process.upid);
    // A script sets its title soon after it starts, without an event.
    const bool is_young =
        time_since_boot_ns() - static_cast<int64_t>(process.upid.low * PROC_TICK_NS) < METADATA_REFRESH_INTERVAL_NS;
    if (refresh || (is_young && may_run_script(process.name)) || !running || known->name != process.name) {
        lock.unlock();
        std::optional<ProcessIdentity> identity = read_identity(process.upid, 0);
        if (!identity && !known) identity = resolver_.infer(process.upid, 0, process.name);
        lock.lock();
        if (identity && !(running && same_identity(*known, *identity)))
            processes_.put(process.upid, std::move(*identity), clock_.now_ns());
        known = processes_.find(process.upid);
    }
    if (known) process.pod_id = known->workload->pod_id;
}

void ProcessRegistry::update_addresses(const std::vector<RunningProcess>& processes) {
    std::map<uint64_t, std::set<std::string_view>> pods_by_namespace;
    std::map<std::string_view, uint64_t> namespace_by_pod;  // that of its oldest process
    for (const RunningProcess& process : processes) {
        if (process.network_namespace == 0) continue;
        pods_by_namespace[process.network_namespace].insert(process.pod_id);
        namespace_by_pod.try_emplace(process.pod_id, process.network_namespace);
        const auto [entry, added] = namespace_addresses_.try_emplace(process.network_namespace);
        if (added) entry->second = namespace_addresses(options_.paths, table::pid_of(process.upid));
    }
    // The scope may hide the other users of the host's namespace.
    const uint64_t host_namespace = network_namespace_of(options_.paths, 1);
    const std::lock_guard lock(mutex_);
    for (const auto& [pod_id, inode] : namespace_by_pod) {
        const bool exclusive = inode != host_namespace && pods_by_namespace[inode].size() == 1;
        processes_.set_addresses(std::string(pod_id), namespace_addresses_[inode], exclusive);
    }
}

std::shared_ptr<const table::Metadata> ProcessRegistry::snapshot() const {
    std::shared_ptr<const table::Metadata> previous;  // destroyed after the lock is released
    const std::lock_guard lock(mutex_);
    if (snapshot_ && snapshot_version_ == processes_.version()) return snapshot_;
    table::Metadata next{
        .asid = options_.asid, .host_name = options_.node_name, .cidrs = networks_, .host_names = host_names_};
    processes_.publish(next);
    for (const auto& [address, service] : services_)
        if (next.by_address.emplace(address, service).second) next.workloads.push_back(service);
    previous = std::exchange(snapshot_, std::make_shared<const table::Metadata>(std::move(next)));
    snapshot_version_ = processes_.version();
    return snapshot_;
}

std::shared_ptr<const table::Process> ProcessRegistry::find(const table::Uint128& upid) const {
    const std::lock_guard lock(mutex_);
    return processes_.find(upid);
}

std::optional<std::string> ProcessRegistry::host_name(std::string_view address) const {
    const std::lock_guard lock(mutex_);
    const auto found = host_names_.find(address);
    return found == host_names_.end() ? std::nullopt : std::optional(found->second);
}

void ProcessRegistry::restore(const store::PersistedProcess& persisted) {
    const table::Process& process = *persisted.process;
    const std::lock_guard lock(mutex_);
    processes_.put_exited(persisted.upid, {process.name, process.command_line, *process.workload}, persisted.first_ns,
                          persisted.last_ns);
}

store::TablePersistenceOptions ProcessRegistry::persistence_options(std::string directory) {
    return {.directory = std::move(directory),
            .find_process = [this](const table::Uint128& upid) { return find(upid); },
            .restore_process = [this](const store::PersistedProcess& persisted) { restore(persisted); }};
}

}  // namespace belfry::capture
