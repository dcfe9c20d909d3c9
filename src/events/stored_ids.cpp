#include "events/stored_ids.h"

#include "base/hash.h"

#include <algorithm>
#include <set>

namespace belfry::events {

Status StoredIds::remove_stored(query::Context& context, std::vector<Event>& events) {
    std::sort(events.begin(), events.end(), [](const Event& a, const Event& b) { return a.time_ms < b.time_ms; });
    const auto remember = [this](const Event& stored) {
        add(stored);
        return true;
    };
    for (const Event& event : events) {
        const bool is_kubernetes = event.kind == EventKind::kubernetes;
        int64_t& loaded_from_ms = loaded_from_ms_[is_kubernetes ? 1 : 0];
        const int64_t from_ms = event.time_ms - spread_ms_;
        if (from_ms >= loaded_from_ms) continue;
        Status scanned =
            scan_events(logs_, context, {.range = {from_ms, loaded_from_ms}, .kubernetes = is_kubernetes}, remember);
        // Corrupt data must not block new events, and readers drop repeated IDs.
        if (!scanned.ok() && scanned.error().code == Code::unavailable) return scanned;
        loaded_from_ms = from_ms;
    }
    std::set<uint64_t> kept;
    std::erase_if(events, [&](const Event& event) {
        const uint64_t id = hash64(event.id);
        return times_ms_.contains(id) || !kept.insert(id).second;
    });
    return {};
}

void StoredIds::add(const Event& event) {
    times_ms_[hash64(event.id)] = event.time_ms;
}

void StoredIds::expire(int64_t now_ms) {
    const int64_t oldest_ms = now_ms - 2 * spread_ms_;
    std::erase_if(times_ms_, [&](const auto& entry) { return entry.second < oldest_ms; });
    for (int64_t& from_ms : loaded_from_ms_)
        from_ms = std::max(from_ms, oldest_ms);
}

}  // namespace belfry::events
