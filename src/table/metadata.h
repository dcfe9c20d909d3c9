#pragma once

#include "table/types.h"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace belfry::table {

/// A systemd unit, a container, or the processes of one program that belong to neither. PxL calls it a pod.
struct Workload {
    std::string pod_id;
    std::string pod_name;  // "<namespace>/<name>"
    std::string service_id;
    std::string service_name;  // "<namespace>/<name>"
    std::string namespace_name;
    std::string node_name;
    std::string container_id;
    std::string container_name;
    std::string unit;  // empty outside systemd
    std::string ip;
    int64_t start_ns = 0;
    int64_t stop_ns = 0;  // 0 while it has a running process
    // As `model::EntityRef` has them, from OTEL_RESOURCE_ATTRIBUTES or Kubernetes.
    std::string service_namespace;
    std::string environment;
    std::string dependency;  // the canonical name, if it is a known database or broker

    /// The name in service metrics, which has no namespace.
    [[nodiscard]] std::string_view short_service_name() const {
        return std::string_view(service_name).substr(service_name.find('/') + 1);
    }
};

struct Process {
    std::string name;
    std::string command_line;                  // redacted
    std::shared_ptr<const Workload> workload;  // never null
    bool is_metadata_only = false;             // the command line has no values, so it is not restricted
};

/// An immutable snapshot of the processes that captured rows refer to, including those that have exited.
struct Metadata {
    uint32_t asid = 0;
    std::string host_name;
    std::vector<std::string> cidrs;  // the networks of the host's interfaces
    std::unordered_map<Uint128, std::shared_ptr<const Process>, Uint128Hash> processes;
    std::vector<std::shared_ptr<const Workload>> workloads;
    /// Addresses that identify one workload. An address that several share, such as loopback, is absent.
    std::map<std::string, std::shared_ptr<const Workload>, std::less<>> by_address;
    /// Host names from captured DNS answers, by address.
    std::map<std::string, std::string, std::less<>> host_names;
};

}  // namespace belfry::table
