#include "ingest/host/config_keys.h"

#include "ingest/containers/engine.h"
#include "ingest/host/listener.h"
#include "ingest/machine/sources.h"

#include <fmt/ranges.h>

namespace belfry::ingest::host {

using namespace schema;

namespace {

/// A list key whose items must pass `check`.
template <typename Check>
Key<HostConfig> with_item_check(Check check, Key<HostConfig> key) {
    key.set = [check, set = key.set](HostConfig& config, const RawValue& raw) -> Status {
        for (const std::string& item : TRY(as_list(raw)))
            TRY(check(item));
        return set(config, raw);
    };
    return key;
}

Result<std::string> check_collector_name(const std::string& name) {
    const std::vector<std::string> names = machine::collector_names();
    if (std::ranges::count(names, name) > 0) return name;
    return make_error(Code::invalid, "unknown collector {}; expected one of {}", name, fmt::join(names, ", "));
}

}  // namespace

Keys<HostConfig> host_keys() {
    return {
        switch_key("host.enabled", &HostConfig::enabled, "Collect metrics of the host that Belfry runs on."),
        text_key("host.root", "path", Shown::yes, &HostConfig::root,
                 "Directory that contains the host's proc and sys, for a server in a container. Empty uses /."),
        text_key("host.instance", "name", Shown::yes, &HostConfig::instance,
                 "Value of the instance label on host metrics and, outside a cluster, on Belfry's own. Empty uses the "
                 "host name."),
        text_key("host.job", "name", Shown::yes, &HostConfig::job,
                 "Value of the job label on the host metrics of an agent with --listen. A server's home page needs the "
                 "default."),
        duration_key("host.store_interval", {SECOND, HOUR}, &HostConfig::store_interval_ms,
                     "Interval between stored host samples. The live page shows one sample per second from memory."),
        count_key("host.processes_top", "processes", {0, 100}, &HostConfig::processes_top,
                  "Number of top processes, by CPU and by memory, to show and store."),
        text_key("host.kubernetes_node", "name", Shown::yes, &HostConfig::kubernetes_node,
                 "Name of this host's Kubernetes node. If set, pod logs and captured data get metadata from the API "
                 "server, through scrape.kubeconfig or the pod's service account."),
        duration_key("host.collector_interval", {SECOND, 120 * SECOND}, &HostConfig::collector_interval_ms,
                     "Minimum interval between readings of RAID, sensors, systemd units, containers and text files."),
        with_item_check(
            check_collector_name,
            list_key("host.disabled_collectors", "names", &HostConfig::disabled_collectors,
                     fmt::format("Collectors to turn off: {}.", fmt::join(machine::collector_names(), ", ")))),
        list_key("host.textfile_directories", "patterns", &HostConfig::textfile_directories,
                 "Directories with *.prom files, as for node_exporter's textfile collector."),
        text_key("host.systemd_socket", "path", Shown::yes, &HostConfig::systemd_socket,
                 "Socket of the D-Bus system bus. Empty uses run/dbus/system_bus_socket below host.root if systemd is "
                 "running."),
        list_key("host.systemd_excluded_units", "patterns", &HostConfig::systemd_excluded_units,
                 "systemd units that are not reported."),
        text_key(
            "host.smartctl", "path", Shown::yes, &HostConfig::smartctl,
            "The smartctl command, or a wrapper. Empty uses /usr/sbin/smartctl if it exists and host.root is not set."),
        list_key(
            "host.smart_devices", "devices", &HostConfig::smart_devices,
            "Disks to check, each with an optional smartctl device type, as in /dev/sdb;sat. Empty scans for disks."),
        duration_key("host.smart_interval", {SECOND, 24 * HOUR}, &HostConfig::smart_interval_ms,
                     "Interval between SMART readings of a disk. A disk in standby is not woken."),
        with_item_check(containers::parse_engine_address,
                        list_key("host.container_sockets", "addresses", &HostConfig::container_sockets,
                                 "Docker or Podman API sockets, as paths or tcp:// URLs. Empty uses the standard "
                                 "sockets below host.root.")),
        switch_key("host.container_logs", &HostConfig::container_logs,
                   "Collect the logs of Docker and Podman containers."),
        duration_key("host.container_log_history", {0, YEAR}, &HostConfig::container_log_history_ms,
                     "How far back to read container logs when Belfry first connects to an engine."),
    };
}

}  // namespace belfry::ingest::host
