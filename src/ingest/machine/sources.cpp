#include "ingest/machine/sources.h"

#include "ingest/containers/metrics.h"
#include "ingest/host/listener.h"
#include "ingest/machine/raid.h"
#include "ingest/machine/sensors.h"
#include "ingest/machine/smart.h"
#include "ingest/machine/sysfs.h"
#include "ingest/machine/systemd.h"
#include "ingest/machine/textfile.h"

#include <filesystem>

namespace belfry::ingest::machine {
namespace {

struct KernelSource {
    const char* name;
    const char* path;
    const char* entry_prefix;  // null for a file
    Status (*read)(const std::string& path, Readings& out);
};
constexpr KernelSource KERNEL_SOURCES[] = {
    {"mdadm", "/proc/mdstat", nullptr, read_mdstat},
    {"zfs", "/proc/spl/kstat/zfs", "", read_zfs},
    {"btrfs", "/sys/fs/btrfs", "", read_btrfs},
    {"hwmon", "/sys/class/hwmon", "hwmon", read_hwmon},
    {"thermal_zone", "/sys/class/thermal", "thermal_zone", read_thermal_zones},
    {"powersupplyclass", "/sys/class/power_supply", "", read_power_supplies},
    {"emmc", "/sys/block", "mmcblk", read_emmc},
};
constexpr const char* DEFAULT_SMARTCTL = "/usr/sbin/smartctl";

bool has_own_root(const host::HostConfig& config) {
    return config.root.empty() || config.root == "/";
}

/// The variable keeps test servers away from the machine that runs them. It is no configuration key, because older
/// releases, which the tests also start, reject unknown keys.
bool detects_sources(const host::HostConfig& config) {
    return !has_own_root(config) || std::getenv("BELFRY_NO_HOST_DETECTION") == nullptr;
}

bool is_disabled(const host::HostConfig& config, const std::string& collector) {
    return std::ranges::count(config.disabled_collectors, collector) > 0;
}

Source kernel_source(const KernelSource& kind, const std::string& root) {
    const std::string path = root + kind.path;
    const auto detect = [kind, path] {
        if (!may_exist(path)) return false;
        if (kind.entry_prefix == nullptr) return true;
        const auto entries = list_directory(path, kind.entry_prefix);
        return !entries.ok() || !entries->empty();
    };
    return {kind.name, detect, [kind, path](const EventFlag&, Readings& out) { return kind.read(path, out); }};
}

/// The source is detected by the file `marker`, unless that is empty.
template <typename Reader>
Source reader_source(const std::string& name, const std::string& marker, const std::shared_ptr<Reader>& reader) {
    Source source{.name = name,
                  .read = [reader](const EventFlag& cancel, Readings& out) { return reader->read(cancel, out); }};
    if (!marker.empty()) source.detect = [marker] { return ::access(marker.c_str(), F_OK) == 0; };
    return source;
}

}  // namespace

std::vector<std::string> collector_names() {
    std::vector<std::string> names = {"systemd", "smart", "docker", "podman", "textfile"};
    for (const KernelSource& kind : KERNEL_SOURCES)
        names.emplace_back(kind.name);
    return names;
}

std::vector<ContainerSocket> container_sockets(const host::HostConfig& config) {
    std::vector<std::string> addresses = config.container_sockets;
    const bool is_default = addresses.empty();
    if (is_default && config.enabled && detects_sources(config)) {
        addresses = {config.root + "/run/podman/podman.sock", config.root + "/run/docker.sock"};
        if (const char* rootless = std::getenv("XDG_RUNTIME_DIR"))
            for (const char* name : {"/podman/podman.sock", "/docker.sock"})
                addresses.push_back(config.root + rootless + name);
    }
    std::vector<ContainerSocket> out;
    std::set<std::string> targets;  // podman-docker links Docker's socket to Podman's
    std::map<std::string, int> counts;
    for (const std::string& address : addresses) {
        std::error_code error;
        const std::string target = std::filesystem::read_symlink(address, error);
        const std::string kind = address.find("podman") == std::string::npos ? "docker" : "podman";
        if (!targets.insert(error ? address : config.root + target).second || is_disabled(config, kind)) continue;
        const int number = ++counts[kind];
        out.push_back({number == 1 ? kind : fmt::format("{}_{}", kind, number), address, is_default});
    }
    return out;
}

std::vector<Source> sources_of(const host::HostConfig& config) {
    std::vector<Source> all;
    for (const KernelSource& kind : KERNEL_SOURCES)
        all.push_back(kernel_source(kind, config.root));
    const bool has_bus = !config.systemd_socket.empty();
    const std::string bus = has_bus ? config.systemd_socket : config.root + "/run/dbus/system_bus_socket";
    all.push_back(reader_source("systemd", has_bus ? "" : config.root + "/run/systemd/system",
                                std::make_shared<SystemdReader>(bus, config.systemd_excluded_units)));
    const bool has_smart = !config.smartctl.empty() || !config.smart_devices.empty();
    const SmartReader::Options smart{config.smartctl.empty() ? DEFAULT_SMARTCTL : config.smartctl, config.smart_devices,
                                     config.smart_interval_ms};
    if (has_smart || has_own_root(config))
        all.push_back(reader_source("smart", has_smart ? "" : DEFAULT_SMARTCTL,
                                    std::make_shared<SmartReader>(system_clock(), smart)));
    for (const ContainerSocket& socket : container_sockets(config))
        all.push_back(reader_source(socket.collector, socket.is_default ? socket.address : "",
                                    std::make_shared<containers::ContainerMetrics>(socket.address, config.root)));
    if (!config.textfile_directories.empty())
        all.push_back(
            {"textfile", nullptr, [directories = config.textfile_directories](const EventFlag&, Readings& out) {
                 read_textfiles(directories, out);
                 return Status();
             }});
    std::erase_if(all, [&](const Source& source) {
        return is_disabled(config, source.name) || (source.detect && !detects_sources(config));
    });
    return all;
}

}  // namespace belfry::ingest::machine
