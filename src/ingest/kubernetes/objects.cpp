#include "ingest/kubernetes/objects.h"

#include "base/ascii.h"
#include "base/base64.h"

namespace belfry::ingest::kubernetes {
namespace {

// A copy of the whole manifest. It is large, and can hold the passwords in a container's environment.
constexpr std::string_view LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";

std::string text_at(const JsonView& object, std::string_view name) {
    return object.string_or(name, "");
}

std::string condition_at(const JsonView& object, std::string_view name) {
    const std::optional<bool> value = object.get(name).as_bool();
    if (!value) return "";
    return *value ? "true" : "false";
}

std::vector<Port> read_ports(const JsonView& list, std::string_view number_key) {
    std::vector<Port> out;
    for (const JsonView& port : elements_of(list))
        out.push_back({.name = text_at(port, "name"),
                       .protocol = text_at(port, "protocol"),
                       .app_protocol = text_at(port, "appProtocol"),
                       .number = port.int_or(number_key, 0)});
    return out;
}

Node read_node(const JsonView& spec, const JsonView& status) {
    Node node{.provider_id = text_at(spec, "providerID"),
              .kubelet_port = status.get("daemonEndpoints").get("kubeletEndpoint").int_or("Port", 0)};
    for (const JsonView& address : elements_of(status.get("addresses")))
        node.addresses.emplace_back(text_at(address, "type"), text_at(address, "address"));
    for (const JsonView& condition : elements_of(status.get("conditions")))
        node.conditions.emplace_back(text_at(condition, "type"), text_at(condition, "status"));
    return node;
}

Pod read_pod(const JsonView& spec, const JsonView& status) {
    Pod pod{.ip = text_at(status, "podIP"),
            .host_ip = text_at(status, "hostIP"),
            .node = text_at(spec, "nodeName"),
            .phase = text_at(status, "phase"),
            .ready = "unknown"};
    for (const JsonView& condition : elements_of(status.get("conditions")))
        if (text_at(condition, "type") == "Ready") pod.ready = lower(text_at(condition, "status"));
    for (const bool init : {false, true}) {
        Pairs ids;
        for (const JsonView& state : elements_of(status.get(init ? "initContainerStatuses" : "containerStatuses")))
            ids.emplace_back(text_at(state, "name"), text_at(state, "containerID"));
        for (const JsonView& json : elements_of(spec.get(init ? "initContainers" : "containers"))) {
            Container container{.name = text_at(json, "name"),
                                .image = text_at(json, "image"),
                                .init = init,
                                .ports = read_ports(json.get("ports"), "containerPort")};
            if (const std::string* id = find_value(ids, container.name)) container.id = *id;
            pod.containers.push_back(std::move(container));
        }
    }
    return pod;
}

Service read_service(const JsonView& spec, const JsonView& status) {
    Service service{.type = text_at(spec, "type"),
                    .cluster_ip = text_at(spec, "clusterIP"),
                    .external_name = text_at(spec, "externalName"),
                    .ports = read_ports(spec.get("ports"), "port"),
                    .selector = pairs_of(spec.get("selector")),
                    .primary_family = spec.get("ipFamilies").at(0).as_string().value_or("")};
    if (service.type != "LoadBalancer") return service;
    for (const JsonView& ingress : elements_of(status.get("loadBalancer").get("ingress")))
        if (const std::string ip = text_at(ingress, "ip"); !ip.empty())
            service.load_balancer_ip += (service.load_balancer_ip.empty() ? "" : ",") + ip;
    if (service.load_balancer_ip.empty()) service.load_balancer_ip = text_at(spec, "loadBalancerIP");
    return service;
}

// The fields that Endpoints and EndpointSlices have in common.
Endpoint read_endpoint(const JsonView& json) {
    const JsonView target = json.get("targetRef");
    return {.hostname = text_at(json, "hostname"),
            .node = text_at(json, "nodeName"),
            .target_kind = text_at(target, "kind"),
            .target_name = text_at(target, "name"),
            .target_namespace = text_at(target, "namespace")};
}

Endpoints read_endpoints(const JsonView& json) {
    Endpoints out;
    for (const JsonView& source : elements_of(json.get("subsets"))) {
        Endpoints::Subset subset{.ports = read_ports(source.get("ports"), "port")};
        for (const bool ready : {true, false}) {
            for (const JsonView& address : elements_of(source.get(ready ? "addresses" : "notReadyAddresses"))) {
                Endpoint endpoint = read_endpoint(address);
                endpoint.address = text_at(address, "ip");
                endpoint.ready = ready ? "true" : "false";
                subset.endpoints.push_back(std::move(endpoint));
            }
        }
        out.subsets.push_back(std::move(subset));
    }
    return out;
}

Endpoints read_endpoint_slice(const JsonView& json) {
    Endpoints::Subset subset{.ports = read_ports(json.get("ports"), "port")};
    for (const JsonView& source : elements_of(json.get("endpoints"))) {
        Endpoint endpoint = read_endpoint(source);
        const JsonView conditions = source.get("conditions");
        endpoint.zone = text_at(source, "zone");
        endpoint.ready = condition_at(conditions, "ready");
        endpoint.serving = condition_at(conditions, "serving");
        endpoint.terminating = condition_at(conditions, "terminating");
        endpoint.topology = pairs_of(source.get("deprecatedTopology"));
        for (const JsonView& address : elements_of(source.get("addresses"))) {
            endpoint.address = address.as_string().value_or("");
            subset.endpoints.push_back(endpoint);
        }
    }
    return {.address_type = text_at(json, "addressType"), .subsets = {std::move(subset)}};
}

// A wildcard stands for exactly one DNS label.
bool certificate_covers(std::string_view pattern, std::string_view host) {
    if (pattern == host) return true;
    const size_t dot = host.find('.');
    return pattern.starts_with("*.") && dot != std::string_view::npos && pattern.substr(1) == host.substr(dot);
}

Ingress read_ingress(const JsonView& spec) {
    Ingress ingress{.class_name = text_at(spec, "ingressClassName")};
    std::vector<std::string> tls_hosts;
    for (const JsonView& tls : elements_of(spec.get("tls")))
        for (const JsonView& host : elements_of(tls.get("hosts")))
            tls_hosts.push_back(host.as_string().value_or(""));
    for (const JsonView& rule : elements_of(spec.get("rules"))) {
        const std::string host = text_at(rule, "host");
        const bool tls = std::any_of(tls_hosts.begin(), tls_hosts.end(),
                                     [&](const std::string& pattern) { return certificate_covers(pattern, host); });
        std::vector<JsonView> paths = elements_of(rule.get("http").get("paths"));
        if (paths.empty()) paths.emplace_back();
        for (const JsonView& entry : paths) {
            const std::string path = text_at(entry, "path");
            ingress.paths.push_back({.host = host, .path = path.empty() ? "/" : path, .tls = tls});
        }
    }
    return ingress;
}

Data read_secret(const JsonView& json) {
    Data data{.entries = pairs_of(json.get("data"))};
    for (auto& [name, value] : data.entries)
        value = decode_base64(value).value_or("");
    return data;
}

}  // namespace

Resource resource_of(Kind kind) {
    switch (kind) {
        case Kind::node: return {"/api/v1", "nodes", false};
        case Kind::name_space: return {"/api/v1", "namespaces", false};
        case Kind::pod: return {"/api/v1", "pods"};
        case Kind::service: return {"/api/v1", "services"};
        case Kind::endpoints: return {"/api/v1", "endpoints"};
        case Kind::endpoint_slice: return {"/apis/discovery.k8s.io/v1", "endpointslices"};
        case Kind::ingress: return {"/apis/networking.k8s.io/v1", "ingresses"};
        case Kind::replica_set: return {"/apis/apps/v1", "replicasets"};
        case Kind::job: return {"/apis/batch/v1", "jobs"};
        case Kind::secret: return {"/api/v1", "secrets"};
        case Kind::config_map: return {"/api/v1", "configmaps"};
        case Kind::service_monitor: return {"/apis/monitoring.coreos.com/v1", "servicemonitors"};
        case Kind::pod_monitor: return {"/apis/monitoring.coreos.com/v1", "podmonitors"};
        case Kind::prometheus_rule: return {"/apis/monitoring.coreos.com/v1", "prometheusrules"};
        case Kind::volume_claim: return {"/api/v1", "persistentvolumeclaims"};
        case Kind::belfry_cluster: return {"/apis/belfry.internal/v1alpha1", "belfryclusters"};
        case Kind::deployment: return {"/apis/apps/v1", "deployments"};
        case Kind::stateful_set: return {"/apis/apps/v1", "statefulsets"};
        case Kind::daemon_set: return {"/apis/apps/v1", "daemonsets"};
        case Kind::controller_revision: return {"/apis/apps/v1", "controllerrevisions"};
        case Kind::cron_job: return {"/apis/batch/v1", "cronjobs"};
        case Kind::volume: return {"/api/v1", "persistentvolumes", false};
        case Kind::autoscaler: return {"/apis/autoscaling/v2", "horizontalpodautoscalers"};
        case Kind::disruption_budget: return {"/apis/policy/v1", "poddisruptionbudgets"};
        case Kind::quota: return {"/api/v1", "resourcequotas"};
        case Kind::event: return {"/api/v1", "events"};
    }
    return {};
}

const std::string* find_value(const Pairs& pairs, std::string_view name) {
    for (const auto& [key, value] : pairs)
        if (key == name) return &value;
    return nullptr;
}

std::string object_key(std::string_view name_space, std::string_view name) {
    return name_space.empty() ? std::string(name) : fmt::format("{}/{}", name_space, name);
}

std::vector<JsonView> elements_of(const JsonView& array) {
    std::vector<JsonView> out;
    for (size_t i = 0; array.is_array() && i < array.size(); i++)
        out.push_back(array.at(i));
    return out;
}

Pairs pairs_of(const JsonView& object) {
    Pairs out;
    for (const std::string& name : object.keys())
        out.emplace_back(name, text_at(object, name));
    return out;
}

Object read_object(Kind kind, const JsonView& json) {
    const JsonView metadata = json.get("metadata");
    Object object{.name = text_at(metadata, "name"),
                  .name_space = text_at(metadata, "namespace"),
                  .uid = text_at(metadata, "uid"),
                  .labels = pairs_of(metadata.get("labels")),
                  .annotations = pairs_of(metadata.get("annotations")),
                  .deleting = metadata.has("deletionTimestamp")};
    for (auto& [name, value] : object.annotations)
        if (name == LAST_APPLIED) std::string().swap(value);
    for (const JsonView& owner : elements_of(metadata.get("ownerReferences"))) {
        if (!owner.bool_or("controller", false)) continue;
        object.controller_kind = text_at(owner, "kind");
        object.controller_name = text_at(owner, "name");
    }
    const JsonView spec = json.get("spec");
    const JsonView status = json.get("status");
    switch (kind) {
        case Kind::node: object.detail = read_node(spec, status); break;
        case Kind::pod: object.detail = read_pod(spec, status); break;
        case Kind::service: object.detail = read_service(spec, status); break;
        case Kind::endpoints: object.detail = read_endpoints(json); break;
        case Kind::endpoint_slice: object.detail = read_endpoint_slice(json); break;
        case Kind::ingress: object.detail = read_ingress(spec); break;
        case Kind::secret: object.detail = read_secret(json); break;
        case Kind::config_map: object.detail = Data{.entries = pairs_of(json.get("data"))}; break;
        case Kind::volume_claim: object.detail = Spec{.json = status.dump()}; break;
        case Kind::belfry_cluster:
        case Kind::prometheus_rule:
        case Kind::service_monitor:
        case Kind::pod_monitor: object.detail = Spec{.json = spec.dump()}; break;
        case Kind::replica_set:
        case Kind::job:  // only their owner is used
            object.labels = Pairs();
            object.annotations = Pairs();
            break;
        default: break;
    }
    return object;
}

}  // namespace belfry::ingest::kubernetes
