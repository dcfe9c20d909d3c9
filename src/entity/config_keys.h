#pragma once

#include "schema/key.h"

namespace belfry::entity {

struct EntityConfig;

[[nodiscard]] schema::Keys<EntityConfig> entity_keys();  // [entities]

}  // namespace belfry::entity
