#pragma once

#include "base/json.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace belfry::ingest::kubernetes {

enum class Kind {
    node,
    name_space,
    pod,
    service,
    endpoints,
    endpoint_slice,
    ingress,
    replica_set,
    job,
    secret,
    config_map,
    service_monitor,
    pod_monitor,
    prometheus_rule,
    volume_claim,
    belfry_cluster,
    deployment,
    stateful_set,
    daemon_set,
    controller_revision,
    cron_job,
    volume,
    autoscaler,
    disruption_budget,
    quota,
    event,
};

/// Where the API server serves a kind.
struct Resource {
    std::string_view api;   // "/api/v1"
    std::string_view name;  // "pods"
    bool namespaced = true;
};
[[nodiscard]] Resource resource_of(Kind kind);

using Pairs = std::vector<std::pair<std::string, std::string>>;
/// nullptr if the name is missing.
[[nodiscard]] const std::string* find_value(const Pairs& pairs, std::string_view name);

struct Port {
    std::string name, protocol, app_protocol;
    int64_t number = 0;  // 0 if the port has none
    bool operator==(const Port&) const = default;
};

struct Node {
    std::string provider_id;
    int64_t kubelet_port = 0;
    Pairs addresses;   // by type, in the node's order
    Pairs conditions;  // status by type
    bool operator==(const Node&) const = default;
};

struct Container {
    std::string name, image, id;
    bool init = false;
    std::vector<Port> ports;
    bool operator==(const Container&) const = default;
};

struct Pod {
    std::string ip, host_ip, node, phase;
    std::string ready;  // "true", "false" or "unknown"
    std::vector<Container> containers;
    bool operator==(const Pod&) const = default;
};

struct Service {
    std::string type, cluster_ip, external_name, load_balancer_ip;
    std::vector<Port> ports;
    Pairs selector;
    std::string primary_family;  // "IPv4" or "IPv6"
    bool operator==(const Service&) const = default;
};

struct Endpoint {
    std::string address, hostname, node, zone;
    std::string target_kind, target_name, target_namespace;
    std::string ready, serving, terminating;  // "true", "false", or "" if not reported
    Pairs topology;
    bool operator==(const Endpoint&) const = default;
};

/// An Endpoints object or an EndpointSlice. A slice has one subset.
struct Endpoints {
    struct Subset {
        std::vector<Endpoint> endpoints;
        std::vector<Port> ports;
        bool operator==(const Subset&) const = default;
    };
    std::string address_type;
    std::vector<Subset> subsets;
    bool operator==(const Endpoints&) const = default;
};

struct Ingress {
    struct Path {
        std::string host, path;
        bool tls = false;
        bool operator==(const Path&) const = default;
    };
    std::string class_name;
    std::vector<Path> paths;
    bool operator==(const Ingress&) const = default;
};

/// The decoded entries of a Secret or ConfigMap.
struct Data {
    Pairs entries;
    bool operator==(const Data&) const = default;
};

/// A custom resource's `spec`, or the `status` of a volume claim.
struct Spec {
    std::string json;
    bool operator==(const Spec&) const = default;
};

/// An object's samples, without the labels that all of them share, and what events need to know about it.
struct ObjectState {
    struct Sample {
        uint32_t row = 0;         // in StateKind::metrics
        uint32_t labels_end = 0;  // in sample_labels
        double value = 0;
        bool operator==(const Sample&) const = default;
    };
    int64_t created_ms = 0;
    std::string node;      // of a pod
    int64_t revision = 0;  // this and the next: of a ReplicaSet or ControllerRevision
    std::vector<std::string> images;
    std::vector<Sample> samples;
    std::string sample_labels;  // a canonical label set per sample
    bool operator==(const ObjectState&) const = default;
};

struct ClusterEvent {
    std::string kind, name_space, name;  // of the involved object
    std::string reason, message;
    bool is_warning = false;
    int64_t count = 0, first_ms = 0, last_ms = 0;
    bool operator==(const ClusterEvent&) const = default;
};

/// The fields of an API object that Belfry uses. Updates of other fields, such as heartbeats, compare equal.
struct Object {
    std::string name, name_space, uid;
    std::string controller_kind, controller_name;
    Pairs labels, annotations;
    bool deleting = false;
    std::variant<std::monostate, Node, Pod, Service, Endpoints, Ingress, Data, Spec, ObjectState, ClusterEvent> detail;
    bool operator==(const Object&) const = default;
};

/// Missing fields and fields of the wrong type are read as empty. `detail` always has the alternative of `kind`.
[[nodiscard]] Object read_object(Kind kind, const JsonView& json);

/// "namespace/name", or the name of an object without a namespace.
[[nodiscard]] std::string object_key(std::string_view name_space, std::string_view name);

/// The elements of a JSON array; none for any other value.
[[nodiscard]] std::vector<JsonView> elements_of(const JsonView& array);
/// The members of a JSON object of strings.
[[nodiscard]] Pairs pairs_of(const JsonView& object);

}  // namespace belfry::ingest::kubernetes
