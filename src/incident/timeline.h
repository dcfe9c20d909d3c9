#pragma once

#include "events/event.h"
#include "incident/incident.h"
#include "query/log_source.h"

#include <string>
#include <string_view>
#include <vector>

namespace belfry::incident {

struct TimelineEntry {
    int64_t at_ms = 0;
    std::string_view kind;  // fired, resolved, acknowledged, event or cause
    std::string text;
    std::string path;
};

/// The changes to the entities of its alarms and causes, from shortly before it began until it was resolved; oldest first.
/// `context` has the internal tenant.
[[nodiscard]] Result<std::vector<events::Event>> events_of(const Incident& incident,
                                                           const query::LogSource& logs,
                                                           query::Context& context);
/// Oldest first.
[[nodiscard]] std::vector<TimelineEntry> timeline_of(const Incident& incident,
                                                     const std::vector<events::Event>& changes);

}  // namespace belfry::incident
