#pragma once

#include "catalog/catalog.h"
#include "events/event.h"

#include <vector>

namespace belfry::events {

/// Users' edits of the alarm definitions, SLOs and scrape jobs that name a service.
[[nodiscard]] std::vector<Event> definition_changes(const catalog::Snapshot& before, const catalog::Snapshot& after);
/// Whether `definition_changes` created the event.
[[nodiscard]] bool is_definition_change(const Event& event);

}  // namespace belfry::events
