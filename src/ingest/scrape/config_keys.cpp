#include "ingest/scrape/config_keys.h"

#include "ingest/scrape/scraper_config.h"

namespace belfry::ingest::scrape {

using namespace schema;

Keys<ScraperConfig> scrape_keys() {
    return {
        text_key("scrape.config_file", "path", Shown::yes, &ScraperConfig::config_file,
                 "A Prometheus configuration file with scrape_configs. Reloaded when it changes."),
        list_key("scrape.targets", "host:port/path or URL", &ScraperConfig::targets,
                 "Static targets to scrape without a configuration file, with job=\"scrape\". The default path is "
                 "/metrics."),
        duration_key("scrape.interval", {SECOND, DAY}, &ScraperConfig::interval_ms,
                     "Scrape interval for scrape.targets, and the default for ServiceMonitors and PodMonitors."),
        count_key("scrape.threads_max", "threads", {1, 10'000}, &ScraperConfig::threads_max,
                  "Maximum number of concurrent scrapes. Further scrapes wait for a thread."),
        count_key("scrape.targets_max", "targets", {1, 10'000'000}, &ScraperConfig::targets_max,
                  "Maximum number of targets across all jobs. A job that would exceed it is not scraped."),
        bytes_key("scrape.body_bytes_max", {KIB, 4 * GIB}, &ScraperConfig::body_bytes_max,
                  "Maximum decompressed size of a scrape response. A larger response fails the scrape."),
        bytes_key("scrape.in_flight_bytes_max", {MIB, 64 * GIB}, &ScraperConfig::in_flight_bytes_max,
                  "Maximum total size of the scrape responses in memory. A scrape that would exceed it fails."),
        switch_key("scrape.kubernetes_monitors", &ScraperConfig::kubernetes_monitors,
                   "Scrape the targets of Kubernetes ServiceMonitors and PodMonitors."),
        text_key(
            "scrape.kubeconfig", "path", Shown::yes, &ScraperConfig::kubeconfig,
            "The kubeconfig file for monitors, object state and events. Without it, Belfry uses the service account "
            "of its pod."),
        list_key("scrape.monitor_namespaces", "namespace", &ScraperConfig::monitor_namespaces,
                 "The namespaces of the monitors and their targets. Empty means all namespaces."),
        text_key("scrape.monitor_selector", "label selector", Shown::yes, &ScraperConfig::monitor_selector,
                 "Use only the monitors that match this label selector, such as team=shop."),
        switch_key(
            "scrape.monitor_file_access", &ScraperConfig::monitor_file_access,
            "Allow bearerTokenFile, caFile, certFile and keyFile in monitors. Anyone who can create a monitor can then "
            "obtain this server's service account token."),
        list_key("scrape.monitor_file_namespaces", "namespace", &ScraperConfig::monitor_file_namespaces,
                 "Like scrape.monitor_file_access, but only for the monitors in these namespaces."),
        text_key("scrape.monitor_drop_metrics", "regular expression", Shown::yes, &ScraperConfig::monitor_drop_metrics,
                 "Monitors drop the series whose JOB/METRIC matches, such as node-exporter/node_load.*."),
        switch_key("scrape.kubernetes_rules", &ScraperConfig::kubernetes_rules,
                   "Evaluate the PrometheusRules that scrape.monitor_namespaces and scrape.monitor_selector select."),
        list_key("scrape.dashboard_namespaces", "namespace", &ScraperConfig::dashboard_namespaces,
                 "Load dashboards from the ConfigMaps in these namespaces (* for all) that have the label "
                 "grafana_dashboard or app.kubernetes.io/name=grafana."),
        switch_key(
            "scrape.kubernetes_state", &ScraperConfig::kubernetes_state,
            "Collect the state of Kubernetes objects every scrape.interval, as the metrics of kube-state-metrics."),
        switch_key("scrape.kubernetes_events", &ScraperConfig::kubernetes_events,
                   "Store Kubernetes events and detect rollouts."),
        list_key("scrape.kubernetes_namespaces", "namespace", &ScraperConfig::kubernetes_namespaces,
                 "Limit object state and events to these namespaces, without nodes and other cluster-scoped objects. "
                 "Empty means the whole cluster."),
    };
}

}  // namespace belfry::ingest::scrape
