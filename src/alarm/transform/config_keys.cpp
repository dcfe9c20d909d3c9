#include "alarm/transform/config_keys.h"

#include "alarm/transform/transform_config.h"

namespace belfry::alarm {

using namespace schema;

Keys<TransformConfig> transform_keys() {
    return {
        text_key("transform.specs_dir", "path", Shown::yes, &TransformConfig::specs_dir,
                 "Directory with monasca-transform's pre_transform_specs.json and transform_specs.json, used by "
                 "tenants without their own specs; empty disables it."),
        duration_key("transform.delay", {0, DAY}, &TransformConfig::delay_ms,
                     "Delay between the end of an hour and its aggregation, to allow for late samples."),
        duration_key("transform.catch_up", {HOUR, 30 * DAY}, &TransformConfig::catch_up_ms,
                     "How far back to backfill hours that were missed while the server was stopped."),
        bytes_key("transform.specs_bytes_max", {KIB, 64 * MIB}, &TransformConfig::specs_bytes_max,
                  "Maximum size of one tenant's specs; larger specs are rejected."),
    };
}

}  // namespace belfry::alarm
