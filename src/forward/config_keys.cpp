#include "forward/config_keys.h"

#include "forward/forward_config.h"

namespace belfry::forward {

using namespace schema;

Keys<ForwardConfig> forward_keys() {
    return {
        text_key("forward.file", "path", Shown::yes, &ForwardConfig::file,
                 "A Prometheus configuration file. Metrics are forwarded to the destinations in its remote_write "
                 "section, traces to those in belfry_traces, and logs to those in belfry_logs. The last two "
                 "also accept s3:// URLs, which archive the data to a bucket."),
        text_key("forward.to", "URL", Shown::yes, &ForwardConfig::to,
                 "URL of another Belfry server, such as https://belfry.example.org:2353. All metrics, traces and logs "
                 "are forwarded to it."),
        text_key("forward.to_key", "text", Shown::no, &ForwardConfig::to_key,
                 "API key for forward.to, with the ingest scope."),
        text_key("forward.to_key_file", "path", Shown::yes, &ForwardConfig::to_key_file,
                 "File that contains the API key for forward.to. Read on every request."),
        text_key("forward.to_http_config_file", "path", Shown::yes, &ForwardConfig::to_http_config_file,
                 "YAML file with Prometheus's tls_config and proxy settings for forward.to and for the server of "
                 "`belfry agent`."),
        switch_key("forward.only", &ForwardConfig::only,
                   "Run as an agent: send everything to forward.to, without local storage, queries or alarms. belfry "
                   "agent enables this."),
        bytes_key("forward.keep_bytes", {MIB, 1024 * GIB}, &ForwardConfig::keep_bytes,
                  "Maximum WAL size retained for a lagging destination, capped at half of queue.log_bytes_max. Beyond "
                  "it, the oldest unsent records are dropped."),
        duration_key("forward.keep", {MINUTE, DAY}, &ForwardConfig::keep_ms,
                     "Maximum age of the WAL records retained for a lagging destination. With forward.only, it does "
                     "not apply to forward.to."),
        bytes_key("forward.labels_bytes_max", {MIB, 2 * GIB}, &ForwardConfig::labels_bytes_max,
                  "Size of each destination's cache of series labels. Labels that do not fit are recomputed."),
    };
}

}  // namespace belfry::forward
