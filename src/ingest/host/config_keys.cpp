#include "ingest/host/config_keys.h"

#include "ingest/host/listener.h"

namespace belfry::ingest::host {

using namespace schema;

Keys<HostConfig> host_keys() {
    return {
        switch_key("host.enabled", &HostConfig::enabled, "Collect metrics of the host that Belfry runs on."),
        text_key("host.root", "path", Shown::yes, &HostConfig::root,
                 "Directory that contains the host's proc and sys, for a server in a container. Empty uses /."),
        text_key("host.instance", "name", Shown::yes, &HostConfig::instance,
                 "Value of the instance label on host metrics. Empty uses the host name."),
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
    };
}

}  // namespace belfry::ingest::host
