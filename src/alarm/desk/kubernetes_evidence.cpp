#include "alarm/desk/kubernetes_evidence.h"

#include "model/kubernetes_identity.h"

namespace belfry::alarm {
namespace {

std::pair<std::string, std::string> pod_key_of(model::LabelsView labels) {
    return {std::string(labels.get("namespace")), std::string(labels.get("pod"))};
}

std::set<std::string> node_names_in(const std::vector<model::Labels>& rows) {
    std::set<std::string> out;
    for (const model::Labels& row : rows)
        if (!row.get("node").empty()) out.emplace(row.get("node"));
    return out;
}

}  // namespace

const KubernetesEvidence::Pod* KubernetesEvidence::pod_of(model::LabelsView alarm) const {
    const auto found = pods.find(pod_key_of(alarm));
    return found == pods.end() ? nullptr : &found->second;
}

std::string KubernetesEvidence::node_of(model::LabelsView alarm) const {
    for (const char* label : {"node", "instance"})
        if (std::string name(alarm.get(label)); nodes.contains(name)) return name;
    const Pod* pod = pod_of(alarm);
    return pod == nullptr ? "" : pod->node;
}

bool KubernetesEvidence::is_unready(model::LabelsView alarm) const {
    const Pod* pod = pod_of(alarm);
    return (pod != nullptr && !pod->is_ready) || unready_nodes.contains(node_of(alarm));
}

model::Labels KubernetesEvidence::owner_of(model::LabelsView alarm) const {
    const Pod* pod = pod_of(alarm);
    const std::string_view workload = pod == nullptr ? alarm.get("workload") : std::string_view(pod->workload);
    model::LabelsBuilder out;
    out.set("namespace", alarm.get("namespace")).set("workload", workload);
    if (workload.empty()) out.set("pod", alarm.get("pod"));
    return out.build();
}

std::set<std::string> KubernetesEvidence::unready_nodes_of(model::LabelsView alarm) const {
    std::set<std::string> out = {node_of(alarm)};
    const std::string_view name_space = alarm.get("namespace");
    if (const std::string_view workload = alarm.get("workload"); !workload.empty() && alarm.get("pod").empty())
        for (const auto& [key, pod] : pods)
            if (key.first == name_space && pod.workload == workload) out.insert(pod.node);
    std::erase_if(out, [this](const std::string& node) { return !unready_nodes.contains(node); });
    return out;
}

KubernetesEvidence collect_kubernetes_evidence(const LabelQuery& query) {
    KubernetesEvidence out;
    for (const model::Labels& row : query("kube_pod_info")) {
        KubernetesEvidence::Pod& pod = out.pods[pod_key_of(row.view())];
        pod.node = row.get("node");
        pod.workload = model::workload_of_controller(row.get("created_by_kind"), row.get("created_by_name"));
    }
    for (const model::Labels& row : query("kube_pod_status_ready{condition='true'} == 0"))
        out.pods[pod_key_of(row.view())].is_ready = false;
    out.has_state = !out.pods.empty() || !query("belfry_kubernetes_state_up{resource='pods'} == 1").empty();
    out.nodes = node_names_in(query("kube_node_info"));
    out.unready_nodes = node_names_in(query("kube_node_status_condition{condition='Ready',status='true'} == 0"));
    out.draining_nodes = node_names_in(query(DRAINING_NODES_QUERY));
    out.draining_nodes.merge(deleted_nodes(query));
    // The windows exceed that of the host's OOM alarm, and include pods that were deleted since.
    const std::string killed =
        "last_over_time({__name__=~'kube_pod_(init_)?container_status_(last_)?terminated_reason',reason='OOMKilled'}["
        "12m]) > 0";
    if (!query(killed).empty())
        out.nodes_with_oom_kills =
            node_names_in(query("last_over_time(kube_pod_info[12m]) and on (namespace, pod) (" + killed +
                                " and on (namespace, pod, container) ("
                                "changes({__name__=~'kube_pod_(init_)?container_status_restarts_total'}[12m]) > 0 or "
                                "resets(kube_pod_container_status_running[12m]) > 0))"));
    return out;
}

std::set<std::string> deleted_nodes(const LabelQuery& query) {
    return node_names_in(
        query("last_over_time(kube_node_info[10m]) unless on (node) kube_node_info and on (cluster) kube_node_info"));
}

}  // namespace belfry::alarm
