#pragma once

#include "entity/index.h"
#include "entity/selectors.h"

namespace belfry::insight {

/// Also of an entity that is newer than the snapshot.
[[nodiscard]] inline entity::Selectors entity_selectors(const entity::Snapshot& snapshot, const model::EntityRef& ref) {
    auto known = snapshot.graph.entities().find(ref);
    if (known == snapshot.graph.entities().end() && ref.type == model::EntityType::dependency)
        known = snapshot.graph.entities().find({ref.type, ref.name, ref.name_space, ""});
    const entity::Entity unknown{.ref = ref};
    return selectors_of(snapshot.graph, snapshot.resource_keys,
                        known != snapshot.graph.entities().end() ? known->second : unknown);
}

}  // namespace belfry::insight
