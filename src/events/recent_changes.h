#pragma once

#include "events/event.h"

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::events {

/// The newest events of each entity, in the leader's memory, so that a notification never waits for a store. Any thread.
class RecentChanges {
  public:
    static constexpr int64_t HISTORY_MS = 86'400'000;

    /// "Version 1.5.0 was deployed at 08:21. New exception: KeyError." Empty if nothing changed in [from_ms, to_ms].
    [[nodiscard]] std::string describe(std::string_view tenant,
                                       const EntityFilter& filter,
                                       int64_t from_ms,
                                       int64_t to_ms) const;
    /// Newest first. `filter` has a name.
    [[nodiscard]] std::vector<Event> find(std::string_view tenant,
                                          const EntityFilter& filter,
                                          int64_t from_ms,
                                          int64_t to_ms) const;

    /// Ignores an event that it already has.
    void add(const Event& event);
    void expire(int64_t now_ms);
    void remove_if(const std::function<bool(const Event&)>& is_removed);

  private:
    mutable std::mutex mutex_;  // guards what follows
    std::map<std::pair<std::string, std::string>, std::vector<Event>>
        events_;  // by tenant and entity name; oldest first
    size_t count_ = 0;
};

/// The few events that a message mentions: the newest of each kind, and up to three exceptions. `events` is newest first.
[[nodiscard]] std::vector<Event> main_changes(const std::vector<Event>& events);

}  // namespace belfry::events
