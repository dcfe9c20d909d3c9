#include "ingest/kubernetes/node_pods.h"

namespace belfry::ingest::kubernetes {
namespace {

// A CronJob names its Jobs after their scheduled time in minutes since 1970.
constexpr size_t SCHEDULED_TIME_DIGITS = 8;

/// Derived from names, which saves every node a watch of all ReplicaSets and Jobs.
void find_workload(const Object& pod, PodContext& out) {
    const std::string& owner = pod.controller_name;
    const size_t dash = owner.rfind('-');
    const std::string suffix = dash == std::string::npos ? "" : owner.substr(dash + 1);
    const std::string* template_hash = find_value(pod.labels, "pod-template-hash");
    out.workload_kind = pod.controller_kind;
    out.workload = owner;
    if (pod.controller_kind == "ReplicaSet" && template_hash != nullptr && suffix == *template_hash) {
        out.workload_kind = "Deployment";
        out.workload = owner.substr(0, dash);
    } else if (pod.controller_kind == "Job" && suffix.size() == SCHEDULED_TIME_DIGITS &&
               suffix.find_first_not_of("0123456789") == std::string::npos) {
        out.workload_kind = "CronJob";
        out.workload = owner.substr(0, dash);
    } else if (owner.empty() || pod.controller_kind == "Node") {
        out.workload_kind = "Pod";
        out.workload = pod.name;
        // A static pod's name ends with that of its node.
        if (!owner.empty() && pod.name.ends_with("-" + owner)) out.workload.resize(pod.name.size() - owner.size() - 1);
    }
}

/// Of several Services, the one that is named after the workload, or else the first by name.
void find_service(const Object& pod, const Objects& services, PodContext& out) {
    const auto pod_has = [&](const auto& label) {
        const std::string* value = find_value(pod.labels, label.first);
        return value != nullptr && *value == label.second;
    };
    for (auto entry = services.lower_bound(object_key(pod.name_space, ""));
         entry != services.end() && entry->second->name_space == pod.name_space; ++entry) {
        const Object& service = *entry->second;
        const auto& spec = std::get<Service>(service.detail);
        if (spec.selector.empty() || !std::ranges::all_of(spec.selector, pod_has)) continue;
        if (!spec.cluster_ip.empty() && spec.cluster_ip != "None") out.cluster_ips[spec.cluster_ip] = service.name;
        if (out.service.empty() || service.name == out.workload) out.service = service.name;
    }
}

}  // namespace

PodIndex index_pods(const Objects& pods, const Objects& services) {
    PodIndex index;
    for (const auto& [key, pod] : pods) {
        const std::string* static_uid = find_value(pod->annotations, "kubernetes.io/config.mirror");
        PodContext& context = index[static_uid != nullptr ? *static_uid : pod->uid];
        context = {.uid = pod->uid, .name_space = pod->name_space, .name = pod->name};
        find_workload(*pod, context);
        find_service(*pod, services, context);
        for (const Container& container : std::get<Pod>(pod->detail).containers)
            if (!container.id.empty())
                context.containers[container.id.substr(container.id.rfind('/') + 1)] = container.name;
    }
    return index;
}

NodePods::NodePods(Clock& clock, const Cluster& cluster, const std::string& node, bool with_services) {
    informers_.push_back(std::make_shared<const Informer>(
        clock, cluster, Query{.kind = Kind::pod, .field_selector = "spec.nodeName=" + node}));
    if (with_services)
        informers_.push_back(std::make_shared<const Informer>(clock, cluster, Query{.kind = Kind::service}));
}

std::shared_ptr<const PodIndex> NodePods::index() {
    const std::lock_guard lock(mutex_);
    if (!index_)
        if (const ListWatch::State first = informers_[0]->state(); !first.synced && first.error.empty()) return nullptr;
    const uint64_t version = combined_state(informers_).version;
    if (std::exchange(version_, version) == version && index_) return index_;
    Objects pods;
    Objects services;
    for (const auto& informer : informers_)
        informer->copy_to(informer->kind() == Kind::pod ? pods : services);
    PodIndex next = index_pods(pods, services);
    if (!index_ || *index_ != next) index_ = std::make_shared<const PodIndex>(std::move(next));
    return index_;
}

}  // namespace belfry::ingest::kubernetes
