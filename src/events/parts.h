#pragma once

#include "base/clock.h"
#include "catalog/changes.h"
#include "events/event_log.h"
#include "events/events_config.h"
#include "events/recent_changes.h"

#include <functional>
#include <string>

namespace belfry::events {

/// What the leader's event detection works with. The references outlive it.
struct EventParts {
    const Clock& clock;
    const EventsConfig& config;
    catalog::Changes& changes;
    RecentChanges& recent;
    const query::LogSource& logs;
    query::BudgetLimits limits;
    /// Returns when the lines are durable.
    std::function<Status(const EventLogBatch&)> write;

    /// Saves a document of the catalog, or removes it if it has no JSON. The limits of `config` apply instead of the catalog's.
    [[nodiscard]] Status save_state(catalog::Document document) const {
        if (document.json.empty()) return changes.make(catalog::RemoveDocument{document.kind, document.id}, "belfry");
        document.created_ms = document.updated_ms = clock.now_ms();
        return changes.make(std::move(document), "belfry");
    }
};

/// Each document takes a WAL sync, so a burst of them is spread over several steps.
inline constexpr size_t DOCUMENTS_PER_STEP = 200;

}  // namespace belfry::events
