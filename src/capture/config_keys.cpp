#include "capture/config_keys.h"

#include "capture/capture_config.h"

namespace belfry::capture {

using namespace schema;

Keys<CaptureConfig> capture_keys() {
    return {
        switch_key("capture.enabled", &CaptureConfig::enabled,
                   "Capture the requests, connections and CPU profiles of other processes with eBPF."),
        list_key(
            "capture.scope", "host | netns | cgroup paths", &CaptureConfig::scope,
            "Processes to observe: the whole host, Belfry's own network namespace, or the listed cgroups and their "
            "descendants. An empty list matches nothing."),
        list_key("capture.tls_processes", "process names", &CaptureConfig::tls_processes,
                 "Processes in scope whose OpenSSL plaintext is captured."),
        switch_key("capture.redact", &CaptureConfig::redact,
                   "Replace passwords, tokens and card numbers in captured data before it is stored."),
        switch_key("capture.persist", &CaptureConfig::persist,
                   "Write captured tables to disk, so that they survive a restart."),
        switch_key("capture.service_metrics", &CaptureConfig::service_metrics,
                   "Derive service metrics and the service map from captured requests."),
        bytes_key("capture.table_bytes_max", {MIB, 1024 * GIB}, &CaptureConfig::table_bytes_max,
                  "Maximum size of all captured tables. Beyond it, the oldest rows of the largest table are evicted."),
        bytes_key(
            "capture.buffer_bytes_max", {MIB, 64 * GIB}, &CaptureConfig::buffer_bytes_max,
            "Maximum memory for tracking and parsing connections. Beyond it, the least recently active connections "
            "are evicted."),
        bytes_key(
            "capture.ring_bytes", {4 * MIB, GIB}, &CaptureConfig::ring_bytes,
            "Size of the kernel's event buffer, rounded up to a power of two. A larger one absorbs longer bursts."),
        bytes_key("capture.body_bytes_max", {0, 16 * KIB}, &CaptureConfig::body_bytes_max,
                  "Captured bodies and statements are truncated to this size."),
        count_key("capture.routes_max", "routes", {1, 10'000}, &CaptureConfig::routes_max,
                  "Maximum number of routes per service in service metrics. Further routes are counted together."),
        count_key("capture.profile_hz", "samples per second", {0, 999}, &CaptureConfig::profile_hz,
                  "Sampling frequency of the CPU profiler. 0 disables it."),
        duration_key("capture.retention", {MINUTE, DAY}, &CaptureConfig::retention_ms,
                     "Retention period for captured tables."),
        duration_key("capture.stats_interval", {100, HOUR}, &CaptureConfig::stats_interval_ms,
                     "How often process, network and connection statistics and CPU profiles are recorded."),
    };
}

}  // namespace belfry::capture
