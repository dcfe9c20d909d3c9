#include "capture/request_pairs.h"

#include "capture/stats.h"

namespace belfry::capture {
namespace {

using WaitingSides = std::list<RequestPairs::Side>;

/// Prefers a side with the same outcome.
WaitingSides::iterator find_other_side(WaitingSides& waiting, const RequestPairs::Side& side) {
    constexpr size_t EXAMINED_MAX = 256;
    auto found = waiting.end();
    size_t examined = 0;
    for (auto other = waiting.begin(); other != waiting.end() && examined++ < EXAMINED_MAX; ++other) {
        if (!side.server.empty() && other->server != side.server) continue;
        if (other->is_client == side.is_client) break;  // it would have been paired
        if (other->failed == side.failed) return other;
        if (found == waiting.end()) found = other;
    }
    return found;
}

}  // namespace

std::optional<int64_t> RequestPairs::add(const EndpointKey& client, Side side) {
    auto entry = waiting_.find(client);
    if (entry != waiting_.end()) {
        if (const auto other = find_other_side(entry->second, side); other != entry->second.end()) {
            const int64_t duration_ns = other->duration_ns;
            entry->second.erase(other);
            --count_;
            return duration_ns;
        }
    }
    if (side.server.empty()) return std::nullopt;
    if (count_ >= WAITING_MAX) {
        if (!side.is_client) capture_uncounted_requests.add();
        return std::nullopt;
    }
    if (entry == waiting_.end()) entry = waiting_.try_emplace(client).first;
    entry->second.push_back(std::move(side));
    ++count_;
    return std::nullopt;
}

void RequestPairs::expire(int64_t now_ms, const std::function<void(const Side&)>& on_unpaired) {
    for (auto& [client, sides] : waiting_) {
        // The clock can also be set back.
        for (; !sides.empty() && std::abs(now_ms - sides.front().added_ms) >= WAIT_MS; sides.pop_front()) {
            --count_;
            if (!sides.front().is_client) on_unpaired(sides.front());
        }
    }
    std::erase_if(waiting_, [](const auto& entry) { return entry.second.empty(); });
}

}  // namespace belfry::capture
