#pragma once

#include "notify/catalog_view.h"
#include "notify/groups.h"
#include "notify/lasting_memory.h"

#include <map>
#include <string>
#include <vector>

namespace belfry::notify {

/// An alarm about broken notifications cannot rely on them. If its own actions and routes give it no working receiver, it
/// is sent once to each working receiver of its tenant, and so is its resolution. One thread at a time.
class Fallback {
  public:
    Fallback(CatalogView& catalog, LastingMemory& memory) : catalog_(catalog), memory_(memory) {}

    [[nodiscard]] static bool covers(const model::Alarm& alarm);
    [[nodiscard]] bool has_sent(const model::Alarm& alarm) const;
    /// The newest transition of an alarm that it covers.
    void note(const EventPtr& event) { alarms_[event->alarm.id] = event; }
    void forget(const std::string& alarm_id, int64_t at_ms);
    [[nodiscard]] std::vector<GroupNotice> due(int64_t now_ms);

  private:
    /// Those in the catalog and those that the routing configuration defines.
    [[nodiscard]] std::vector<MethodPtr> all_receivers(const std::string& tenant);
    [[nodiscard]] bool is_needed(const model::Alarm& alarm, int64_t now_ms);
    [[nodiscard]] GroupNotice notice_for(const EventPtr& event, const MethodPtr& method, int64_t now_ms);

    CatalogView& catalog_;   // outlives this
    LastingMemory& memory_;  // outlives this; "fallback|ALARM|RECEIVER" -> the receiver's ID
    std::map<std::string, EventPtr> alarms_;
};

}  // namespace belfry::notify
