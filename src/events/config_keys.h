#pragma once

#include "schema/key.h"

namespace belfry::events {

struct EventsConfig;

[[nodiscard]] schema::Keys<EventsConfig> events_keys();  // [events]

}  // namespace belfry::events
