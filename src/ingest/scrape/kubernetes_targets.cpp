#include "ingest/scrape/kubernetes_targets.h"

#include "base/ascii.h"
#include "ingest/scrape/access_config.h"

namespace belfry::ingest::scrape {
namespace {

using kubernetes::Container;
using kubernetes::Endpoint;
using kubernetes::Kind;
using kubernetes::Object;
using kubernetes::Port;

std::string port_text(const Port& port) {
    return port.number == 0 ? "" : std::to_string(port.number);
}

std::string address_with(const std::string& host, const Port& port) {
    return port.number == 0 ? host : host_and_port(host, port_text(port));
}

/// Keeps the labels of the current target as a stack, so that targets share the labels of their object.
class TargetWalk {
  public:
    TargetWalk(const KubernetesSource& source, const ObjectsByKind& objects, const GroupVisitor& visit)
        : source_(source), objects_(objects), visit_(visit) {
        if (source.filter && source.role == Kind::endpoint_slice) index_primary_backends();
    }

    void visit_object(const std::string& key, const Object& object) {
        group_.source = fmt::format("{}/{}", kubernetes::resource_of(source_.role).name, key);
        group_.labels.clear();
        switch (source_.role) {
            case Kind::node: return node_target(object);
            case Kind::pod: return pod_targets(object);
            case Kind::service: return service_targets(object);
            case Kind::ingress: return ingress_targets(object);
            default: return endpoint_targets(object);
        }
    }

  private:
    /// Removes the labels that were added during its lifetime.
    class Scope {
      public:
        explicit Scope(TextPairs& labels) : labels_(labels), size_(labels.size()) {}
        ~Scope() { labels_.resize(size_); }
        Scope(const Scope&) = delete;
        Scope& operator=(const Scope&) = delete;

      private:
        TextPairs& labels_;
        size_t size_;
    };

    const Object* find(Kind kind, std::string_view name_space, std::string_view name) const {
        const auto all = objects_.find(kind);
        if (all == objects_.end()) return nullptr;
        const auto found = all->second.find(kubernetes::object_key(name_space, name));
        return found == all->second.end() ? nullptr : found->second.get();
    }

    bool selected(const Object* object) const {
        return !source_.filter || (object != nullptr && source_.filter->matches(object->labels));
    }

    void add(std::string_view name, std::string_view value) {
        if (!value.empty()) group_.labels.emplace_back(std::string("__meta_kubernetes_").append(name), value);
    }

    void emit(std::string address) {
        group_.targets = {std::move(address)};
        visit_(group_);
    }

    void add_map(const std::string& prefix, const kubernetes::Pairs& pairs, std::string_view present = "present_") {
        for (const auto& [key, value] : pairs) {
            const std::string name = sanitized_label_name(key);
            add(prefix + "_" + name, value);
            add(std::string(prefix).append(present).append(name), "true");
        }
    }

    void add_metadata(const std::string& role, const Object& object) {
        add(role + "_name", object.name);
        add_map(role + "_label", object.labels);
        add_map(role + "_annotation", object.annotations);
    }

    void add_namespace(const Object& object) {
        add("namespace", object.name_space);
        if (const Object* name_space = find(Kind::name_space, "", object.name_space)) {
            add_map("namespace_label", name_space->labels);
            add_map("namespace_annotation", name_space->annotations);
        }
    }

    void add_node(const Object& object) {
        const auto& node = std::get<kubernetes::Node>(object.detail);
        add_metadata("node", object);
        add("node_provider_id", node.provider_id);
        for (const auto& [type, status] : node.conditions)
            add("node_condition_" + sanitized_label_name(lower(type)), lower(status));
    }

    void attach_node(std::string_view name) {
        if (const Object* node = find(Kind::node, "", name)) add_node(*node);
    }

    void add_workload(const Object& pod) {
        const auto add_owner = [&](Kind kind, std::string_view owner_kind, std::string_view label) {
            const Object* controller = find(kind, pod.name_space, pod.controller_name);
            if (controller != nullptr && controller->controller_kind == owner_kind)
                add(label, controller->controller_name);
        };
        if (pod.controller_kind == "ReplicaSet") add_owner(Kind::replica_set, "Deployment", "pod_deployment_name");
        if (pod.controller_kind != "Job") return;
        if (source_.attach_job) add("pod_job_name", pod.controller_name);
        add_owner(Kind::job, "CronJob", "pod_cronjob_name");
    }

    void add_pod(const Object& object) {
        const auto& pod = std::get<kubernetes::Pod>(object.detail);
        add_metadata("pod", object);
        add("pod_ip", pod.ip);
        add("pod_ready", pod.ready);
        add("pod_phase", pod.phase);
        add("pod_node_name", pod.node);
        add("pod_host_ip", pod.host_ip);
        add("pod_uid", object.uid);
        add("pod_controller_kind", object.controller_kind);
        add("pod_controller_name", object.controller_name);
        add_workload(object);
    }

    void add_container(const Container& container, const Port& port) {
        add("pod_container_name", container.name);
        add("pod_container_image", container.image);
        add("pod_container_init", container.init ? "true" : "false");
        add("pod_container_port_name", port.name);
        add("pod_container_port_number", port_text(port));
        add("pod_container_port_protocol", port.protocol);
    }

    void node_target(const Object& object) {
        const auto& node = std::get<kubernetes::Node>(object.detail);
        const std::string* address = nullptr;
        for (const char* type :
             {"InternalIP", "InternalDNS", "ExternalIP", "ExternalDNS", "LegacyHostIP", "Hostname"}) {
            const std::string* first = kubernetes::find_value(node.addresses, type);
            if (first != nullptr) add(std::string("node_address_") + type, *first);
            if (address == nullptr) address = first;
        }
        if (address == nullptr) return;
        add_node(object);
        group_.labels.emplace_back("instance", object.name);
        emit(address_with(*address, {.number = node.kubelet_port}));
    }

    void pod_targets(const Object& object) {
        const auto& pod = std::get<kubernetes::Pod>(object.detail);
        if (pod.ip.empty() || !selected(&object)) return;
        // A node selector also selects the pods of its nodes.
        if (source_.selectors.contains(Kind::node) && find(Kind::node, "", pod.node) == nullptr) return;
        add_namespace(object);
        add_pod(object);
        attach_node(pod.node);
        for (const Container& container : pod.containers) {
            for (const Port& port : container.ports.empty() ? std::vector<Port>(1) : container.ports) {
                const Scope scope(group_.labels);
                add_container(container, port);
                add("pod_container_id", container.id);
                emit(address_with(pod.ip, port));
            }
        }
    }

    void service_targets(const Object& object) {
        const auto& service = std::get<kubernetes::Service>(object.detail);
        add_namespace(object);
        add_metadata("service", object);
        add("service_type", service.type);
        add("service_cluster_ip", service.cluster_ip);
        add("service_external_name", service.external_name);
        add("service_loadbalancer_ip", service.load_balancer_ip);
        for (const Port& port : service.ports) {
            const Scope scope(group_.labels);
            add("service_port_name", port.name);
            add("service_port_number", port_text(port));
            add("service_port_protocol", port.protocol);
            emit(address_with(fmt::format("{}.{}.svc", object.name, object.name_space), port));
        }
    }

    void ingress_targets(const Object& object) {
        const auto& ingress = std::get<kubernetes::Ingress>(object.detail);
        add_namespace(object);
        add_metadata("ingress", object);
        add("ingress_class_name", ingress.class_name);
        for (const kubernetes::Ingress::Path& path : ingress.paths) {
            const Scope scope(group_.labels);
            add("ingress_scheme", path.tls ? "https" : "http");
            add("ingress_host", path.host);
            add("ingress_path", path.path);
            emit(path.host);
        }
    }

    void add_endpoint(const Endpoint& endpoint, const Port& port) {
        const bool slice = source_.role == Kind::endpoint_slice;
        const std::string prefix = slice ? "endpointslice_" : "endpoint_";
        const std::string own = slice ? "endpointslice_endpoint_" : "endpoint_";
        add(prefix + "port_name", port.name);
        add(prefix + "port_protocol", port.protocol);
        add(prefix + "address_target_kind", endpoint.target_kind);
        add(prefix + "address_target_name", endpoint.target_name);
        add(own + "hostname", endpoint.hostname);
        add(own + "node_name", endpoint.node);
        attach_node(endpoint.target_kind == "Node" ? endpoint.target_name : endpoint.node);
        if (!slice) return add("endpoint_ready", endpoint.ready);
        add(prefix + "port", port_text(port));
        add(prefix + "port_app_protocol", port.app_protocol);
        add(own + "zone", endpoint.zone);
        add(own + "conditions_ready", endpoint.ready);
        add(own + "conditions_serving", endpoint.serving);
        add(own + "conditions_terminating", endpoint.terminating);
        add_map(own + "topology", endpoint.topology, "_present_");
    }

    void add_container_of_port(const Object& pod, int64_t number) {
        for (const Container& container : std::get<kubernetes::Pod>(pod.detail).containers)
            for (const Port& port : container.ports)
                if (port.number == number) return add_container(container, port);
    }

    // The container ports of a pod that no endpoint covers.
    void other_port_targets(const Object& object, const std::set<int64_t>& covered) {
        const auto& pod = std::get<kubernetes::Pod>(object.detail);
        if (pod.ip.empty()) return;
        for (const Container& container : pod.containers) {
            for (const Port& port : container.ports) {
                if (covered.contains(port.number)) continue;
                const Scope scope(group_.labels);
                add_pod(object);
                add_container(container, port);
                emit(address_with(pod.ip, port));
            }
        }
    }

    const Object* service_of(const Object& endpoints) const {
        const std::string* name = source_.role == Kind::endpoints
                                      ? &endpoints.name
                                      : kubernetes::find_value(endpoints.labels, "kubernetes.io/service-name");
        return name == nullptr ? nullptr : find(Kind::service, endpoints.name_space, *name);
    }

    static bool is_primary_family(const Object& service, const kubernetes::Endpoints& slice) {
        return slice.address_type == std::get<kubernetes::Service>(service.detail).primary_family;
    }

    void index_primary_backends() {
        for (const auto& [key, object] : objects_.at(Kind::endpoint_slice)) {
            const auto& slice = std::get<kubernetes::Endpoints>(object->detail);
            const Object* service = service_of(*object);
            if (service == nullptr || !selected(service) || !is_primary_family(*service, slice)) continue;
            for (const kubernetes::Endpoints::Subset& subset : slice.subsets)
                for (const Endpoint& endpoint : subset.endpoints)
                    if (!endpoint.target_name.empty()) primary_backends_.emplace(service, endpoint.target_name);
        }
    }

    // A dual-stack Service lists each pod once per address family. A monitor scrapes it once.
    bool is_secondary_address(const Object* service,
                              const kubernetes::Endpoints& slice,
                              const Endpoint& endpoint) const {
        return service != nullptr && !is_primary_family(*service, slice) &&
               primary_backends_.contains({service, endpoint.target_name});
    }

    void endpoint_targets(const Object& object) {
        const auto& endpoints = std::get<kubernetes::Endpoints>(object.detail);
        const Object* service = service_of(object);
        if (!selected(service)) return;
        add_namespace(object);
        add_metadata(source_.role == Kind::endpoints ? "endpoints" : "endpointslice", object);
        add("endpointslice_address_type", endpoints.address_type);
        if (service != nullptr) add_metadata("service", *service);
        std::map<std::string, std::pair<const Object*, std::set<int64_t>>> covered;  // ports by pod name
        for (const kubernetes::Endpoints::Subset& subset : endpoints.subsets) {
            for (const Endpoint& endpoint : subset.endpoints) {
                if (is_secondary_address(service, endpoints, endpoint)) continue;
                const Object* pod = endpoint.target_kind == "Pod"
                                        ? find(Kind::pod, endpoint.target_namespace, endpoint.target_name)
                                        : nullptr;
                for (const Port& port : subset.ports) {
                    const Scope scope(group_.labels);
                    add_endpoint(endpoint, port);
                    if (pod != nullptr) {
                        add_pod(*pod);
                        add_container_of_port(*pod, port.number);
                        covered[pod->name].first = pod;
                        covered[pod->name].second.insert(port.number);
                    }
                    emit(address_with(endpoint.address, port));
                }
            }
        }
        for (const auto& [name, ports] : covered)
            other_port_targets(*ports.first, ports.second);
    }

    const KubernetesSource& source_;
    const ObjectsByKind& objects_;
    const GroupVisitor& visit_;
    TargetGroup group_;
    std::set<std::pair<const Object*, std::string_view>> primary_backends_;  // a Service, and a pod or node
};

}  // namespace

std::string sanitized_label_name(std::string_view name) {
    std::string out(name);
    for (char& c : out)
        if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'))) c = '_';
    return out;
}

std::vector<Kind> kinds_of(const KubernetesSource& source) {
    std::vector<Kind> kinds = {source.role};
    if (source.has_endpoints()) kinds.insert(kinds.end(), {Kind::service, Kind::pod});
    if (source.attach_node) kinds.push_back(Kind::node);
    if (source.attach_namespace) kinds.push_back(Kind::name_space);
    if (source.attach_deployment) kinds.push_back(Kind::replica_set);
    if (source.attach_cronjob) kinds.push_back(Kind::job);
    return kinds;
}

void visit_kubernetes_targets(const KubernetesSource& source, const ObjectsByKind& objects, const GroupVisitor& visit) {
    const auto of_role = objects.find(source.role);
    if (of_role == objects.end()) return;
    TargetWalk walk(source, objects, visit);
    for (const auto& [key, object] : of_role->second)
        walk.visit_object(key, *object);
}

}  // namespace belfry::ingest::scrape
