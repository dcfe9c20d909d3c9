#include "events/recent_changes.h"

#include <algorithm>

namespace belfry::events {
namespace {

constexpr ptrdiff_t RECENT_PER_KIND_MAX = 8;  // of one entity, so that a crash loop does not displace its deployment
constexpr size_t RECENT_EVENTS_MAX = 30'000;  // about 15 MB
constexpr ptrdiff_t MENTIONED_EXCEPTIONS_MAX = 3;

}  // namespace

std::vector<Event> main_changes(const std::vector<Event>& events) {
    std::vector<Event> out;
    for (const Event& event : events) {
        // A deployment supersedes an earlier rollback. A rollback does not hide the deployment that it reverted.
        const auto is_alike = [&](const Event& other) {
            return other.kind == event.kind ||
                   (other.kind == EventKind::deployment && event.kind == EventKind::rollback);
        };
        if (std::count_if(out.begin(), out.end(), is_alike) < (event.group.empty() ? 1 : MENTIONED_EXCEPTIONS_MAX) &&
            std::none_of(out.begin(), out.end(), [&](const Event& other) { return other.title == event.title; }))
            out.push_back(event);
    }
    std::stable_sort(out.begin(), out.end(), [](const Event& a, const Event& b) { return a.kind < b.kind; });
    return out;
}

std::string RecentChanges::describe(std::string_view tenant,
                                    const EntityFilter& filter,
                                    int64_t from_ms,
                                    int64_t to_ms) const {
    std::string out;
    for (const Event& event : main_changes(find(tenant, filter, from_ms, to_ms)))
        out.append(out.empty() ? "" : " ").append(event.sentence());
    return out;
}

std::vector<Event> RecentChanges::find(std::string_view tenant,
                                       const EntityFilter& filter,
                                       int64_t from_ms,
                                       int64_t to_ms) const {
    std::vector<Event> out;
    const std::lock_guard lock(mutex_);
    for (const std::string& name : {filter.name, std::string()}) {
        const auto found = events_.find({std::string(tenant), name});
        if (found == events_.end()) continue;
        for (const Event& event : found->second)
            if (event.time_ms >= from_ms && event.time_ms <= to_ms && filter.matches(event)) out.push_back(event);
    }
    std::stable_sort(out.begin(), out.end(), [](const Event& a, const Event& b) { return a.time_ms > b.time_ms; });
    return out;
}

void RecentChanges::add(const Event& event) {
    const auto is_alike = [&](const Event& other) {
        return other.kind == event.kind && (event.entities.empty() || other.entities.front() == event.entities.front());
    };
    const std::lock_guard lock(mutex_);
    for (size_t i = 0; i < std::max<size_t>(1, event.entities.size()); ++i) {
        std::vector<Event>& list = events_[{event.tenant, event.entities.empty() ? "" : event.entities[i].name}];
        if (std::any_of(list.begin(), list.end(), [&](const Event& other) { return other.id == event.id; })) continue;
        const auto later =
            std::find_if(list.begin(), list.end(), [&](const Event& other) { return other.time_ms > event.time_ms; });
        std::string().swap(list.insert(later, event)->description);
        if (std::count_if(list.begin(), list.end(), is_alike) > RECENT_PER_KIND_MAX)
            list.erase(std::find_if(list.begin(), list.end(), is_alike));
        else
            ++count_;
    }
}

void RecentChanges::remove_if(const std::function<bool(const Event&)>& is_removed) {
    const std::lock_guard lock(mutex_);
    for (auto& [key, list] : events_)
        count_ -= std::erase_if(list, is_removed);
}

void RecentChanges::expire(int64_t now_ms) {
    const std::lock_guard lock(mutex_);
    for (int64_t age_ms = HISTORY_MS; age_ms == HISTORY_MS || (count_ > RECENT_EVENTS_MAX && age_ms > 0); age_ms /= 2)
        for (auto& [key, list] : events_)
            count_ -= std::erase_if(list, [&](const Event& event) { return event.time_ms < now_ms - age_ms; });
    std::erase_if(events_, [](const auto& entry) { return entry.second.empty(); });
}

}  // namespace belfry::events
