#include "alarm/desk/stock_alerts.h"

#include "model/kubernetes_identity.h"

namespace belfry::alarm {
namespace {

constexpr StockAlerts STOCK_ALERTS[] = {
    {"KubePodCrashLooping KubePodNotReady KubeContainerWaiting KubeDeploymentReplicasMismatch "
     "KubeDeploymentRolloutStuck KubeStatefulSetReplicasMismatch KubeStatefulSetUpdateNotRolledOut "
     "KubeDaemonSetRolloutStuck KubeDaemonSetNotScheduled KubeDaemonSetMisScheduled",
     "kube_crash_loop kube_oom kube_image_pull kube_unschedulable kube_unavailable kube_rollout kube_node host_down"},
    {"KubeNodeNotReady KubeNodeUnreachable KubeletInstanceUnreachable", "kube_node host_down"},
    {"KubeletInstanceUnreachable", "scrape_target_down", "cluster job instance"},
    {"TargetDown", "scrape_target_down", "cluster job namespace service"},
    {"KubeJobFailed", "kube_job", "cluster namespace workload", true},
    {"KubePersistentVolumeFillingUp", "kube_volume", "cluster namespace persistentvolumeclaim"},
    {"NodeFilesystemAlmostOutOfSpace", "host_disk_space", "instance device"},
    {"NodeFilesystemSpaceFillingUp", "host_disk_space host_disk_forecast", "instance device"},
    {"NodeFilesystemAlmostOutOfFiles NodeFilesystemFilesFillingUp", "host_disk_inodes", "instance device"},
    {"NodeCPUHighUsage NodeSystemSaturation", "host_cpu", "instance"},
    {"NodeMemoryHighUtilization", "host_memory", "instance"},
    {"NodeMemoryMajorPagesFaults", "host_memory host_memory_pressure host_swapping", "instance"},
    {"NodeDiskIOSaturation", "host_io_pressure", "instance"},
    {"NodeNetworkReceiveErrs NodeNetworkTransmitErrs", "host_network_errors", "instance device"},
    {"NodeClockSkewDetected", "host_clock", "instance"},
    {"NodeRAIDDegraded NodeRAIDDiskFailure", "raid_degraded raid_disk_failed", "instance device"},
    {"NodeSystemdServiceFailed NodeSystemdServiceCrashlooping", "unit_failed unit_restarting", "instance name"},
};

constexpr std::pair<std::string_view, std::string_view> CONTROLLER_LABELS[] = {
    {"deployment", "Deployment"}, {"statefulset", "StatefulSet"}, {"daemonset", "DaemonSet"}, {"job_name", "Job"}};

}  // namespace

std::span<const StockAlerts> stock_alerts() {
    return STOCK_ALERTS;
}

model::Labels with_workload(model::LabelsView alert) {
    model::LabelsBuilder out(alert);
    for (const auto& [label, kind] : CONTROLLER_LABELS) {
        if (alert.get(label).empty()) continue;
        out.set("workload", model::workload_of_controller(kind, alert.get(label)));
        out.erase("pod");  // the exporter's own
    }
    return out.build();
}

}  // namespace belfry::alarm
