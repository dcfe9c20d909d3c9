#include "entity/config_keys.h"

#include "entity/entity_config.h"

namespace belfry::entity {

schema::Keys<EntityConfig> entity_keys() {
    return {
        schema::count_key("entities.label_sets_max", "label sets", {10, 10'000'000}, &EntityConfig::label_sets_max,
                          "Maximum number of label sets per tenant in the entity index. A pod needs one per signal. "
                          "Telemetry beyond the limit is still stored."),
        schema::duration_key("entities.lookback", {schema::DAY, 400 * schema::DAY}, &EntityConfig::lookback_ms,
                             "How long a service or host stays listed after its last data. Pods and containers stay "
                             "for one day."),
    };
}

}  // namespace belfry::entity
