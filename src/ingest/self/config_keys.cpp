#include "ingest/self/config_keys.h"

#include "ingest/self/listener.h"

namespace belfry::ingest::self {

using namespace schema;

Keys<SelfConfig> self_keys() {
    return {
        switch_key("self.enabled", &SelfConfig::enabled, "Store Belfry's own metrics (self-monitoring)."),
        duration_key("self.interval", {SECOND, HOUR}, &SelfConfig::interval_ms,
                     "Interval between stored samples of Belfry's own metrics."),
        switch_key("self.all_metrics", &SelfConfig::all_metrics,
                   "Collect all of these metrics. If false, which is an agent's default, only those about health, "
                   "ingestion, forwarding and the process."),
    };
}

}  // namespace belfry::ingest::self
