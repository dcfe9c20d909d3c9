#include "ingest/monasca/config_keys.h"

#include "ingest/monasca/monasca_config.h"

namespace belfry::ingest::monasca {

using namespace schema;

Keys<MonascaConfig> monasca_keys() {
    return {
        bytes_key("monasca.log_bytes_max", {KIB, 64 * MIB}, &MonascaConfig::log_bytes_max,
                  "Maximum body size of a Monasca log request. Larger requests get 413."),
        bytes_key("monasca.event_bytes_max", {KIB, 64 * MIB}, &MonascaConfig::event_bytes_max,
                  "Maximum body size of a Monasca event request. Larger requests get 413."),
        switch_key(
            "monasca.log_metrics", &MonascaConfig::log_metrics,
            "Count WARN and ERROR log lines from all protocols as samples of the log.warn and log.error metrics."),
        bytes_key("monasca.keep_bytes", {MIB, 1024 * GIB}, &MonascaConfig::keep_bytes,
                  "Maximum WAL size retained for logs and events that no store has consumed, capped at half of "
                  "queue.log_bytes_max."),
        duration_key("monasca.keep", {MINUTE, 1000 * YEAR}, &MonascaConfig::keep_ms,
                     "Maximum age of the WAL records retained for logs and events that no store has consumed."),
    };
}

}  // namespace belfry::ingest::monasca
