#include "api/prometheus/config_keys.h"

#include "api/prometheus/bulk_config.h"

namespace belfry::api {

using namespace schema;

Keys<BulkConfig> bulk_keys() {
    return {
        duration_key(
            "bulk.wall_max", {SECOND, 30 * DAY}, &BulkConfig::wall_ms_max,
            "Timeout for a remote read, federation or export request, including time spent waiting for the client."),
        count_key("bulk.whole_samples_max", "samples", {1, 1'000'000'000'000}, &BulkConfig::whole_samples_max,
                  "Maximum samples in a remote read response when the client does not accept streamed chunks."),
        bytes_key("bulk.whole_bytes_max", {MIB, 64 * GIB}, &BulkConfig::whole_bytes_max,
                  "Maximum memory for a remote read response that is not streamed."),
        count_key("bulk.queries_max", "queries", {1, 10'000}, &BulkConfig::queries_max,
                  "Maximum queries per remote read request."),
        list_key("bulk.external_labels", "name=value", &BulkConfig::external_labels,
                 "Labels added to series in remote read, federation, export and forwarding; existing labels are not "
                 "overwritten."),
    };
}

}  // namespace belfry::api
