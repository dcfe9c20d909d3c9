#include "ingest/scrape/monitor_coverage.h"

namespace belfry::ingest::scrape {

bool MonitorCoverage::update(const std::vector<const Target*>& targets) {
    std::map<std::string, bool> next;
    bool has_new = false;
    for (const Target* target : targets) {
        const std::string url = target->plan.url();
        const Health health = target->state_now().health;
        const auto known = has_succeeded_.find(url);
        const bool is_new = known == has_succeeded_.end();
        const bool succeeded = health == Health::up || (!is_new && known->second);
        if (health == Health::down && !succeeded) continue;
        next[url] |= succeeded;
        has_new |= is_new;
    }
    has_succeeded_.swap(next);
    return has_new || has_succeeded_.size() != next.size();
}

}  // namespace belfry::ingest::scrape
