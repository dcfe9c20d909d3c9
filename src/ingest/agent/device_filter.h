#pragma once

#include "model/pattern.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::ingest::agent {

/// What monasca-agent's `disk` and `network` plugins are configured to leave out.
struct DeviceFilter {
    std::vector<model::Pattern> disks;
    std::set<std::string> file_system_types;
    std::vector<model::Pattern> interfaces;
    std::set<std::string> interface_names;

    void merge(DeviceFilter other) {
        disks.insert(disks.end(), other.disks.begin(), other.disks.end());
        file_system_types.merge(other.file_system_types);
        interfaces.insert(interfaces.end(), other.interfaces.begin(), other.interfaces.end());
        interface_names.merge(other.interface_names);
    }
    [[nodiscard]] bool excludes_disk(std::string_view device) const {
        device.remove_prefix(device.rfind('/') + 1);  // monasca-agent names /dev/sda1 "sda1"
        return std::ranges::any_of(disks, [&](const model::Pattern& one) { return one.found_in(device); });
    }
    [[nodiscard]] bool excludes_interface(std::string_view name) const {
        return interface_names.contains(std::string(name)) ||
               std::ranges::any_of(interfaces, [&](const model::Pattern& one) { return one.found_in(name); });
    }
};

}  // namespace belfry::ingest::agent
