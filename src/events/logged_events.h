#pragma once

#include "events/event_log.h"
#include "model/labels.h"

#include <functional>

// Events that are lines of a tenant's own logs, so that agents forward them like any other line. The first line of the
// text is the title, and the rest is the description. Labels and fields identify the entities.

namespace belfry::events {

/// Marks their streams.
inline constexpr model::Label LOGGED_EVENT_LABEL{"event_source", "statsd"};

/// Newest first, until `visit` returns false. `context` has the tenant of `query`.
[[nodiscard]] Status scan_logged_events(const query::LogSource& logs,
                                        query::Context& context,
                                        const EventLogQuery& query,
                                        const std::function<bool(Event)>& visit);

}  // namespace belfry::events
