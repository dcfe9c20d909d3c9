#include "events/service_history.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

constexpr int64_t HISTORY_STEP_MS = 15'000;
constexpr int64_t HISTORY_START_MS = 1'800'000'000'000;

/// A version, and its process in each step; '.' is silence.
using Timelines = std::vector<std::pair<std::string, std::string>>;

std::string changes_in(events::ServiceHistory& history, const Timelines& timelines, bool reloads = false) {
    std::vector<events::Event> found;
    for (size_t step = 0; step < timelines.front().second.size(); ++step) {
        const int64_t time_ms = HISTORY_START_MS + static_cast<int64_t>(step) * HISTORY_STEP_MS;
        for (const auto& [version, timeline] : timelines) {
            if (timeline[step] == '.') continue;
            const events::Origin origin{"default", {{.name = "shop"}}, version, static_cast<uint64_t>(timeline[step])};
            for (const int64_t offset_ms : {0, 1'000})
                history.observe({std::make_shared<const events::Origin>(origin), time_ms + offset_ms,
                                 time_ms + offset_ms + 900, 15},
                                found);
        }
        if (reloads) history = events::ServiceHistory::from_json(JsonView::parse(history.to_json()).value());
    }
    std::string out;
    for (const events::Event& event : found)
        out += fmt::format("{} {}@{};", to_string(event.kind), event.version,
                           (event.time_ms - HISTORY_START_MS) / HISTORY_STEP_MS);
    return out;
}

std::string changes_in(const Timelines& timelines, bool reloads = false) {
    events::ServiceHistory history;
    return changes_in(history, timelines, reloads);
}

}  // namespace

TEST_CASE("deployments: a rolling one is one event at its first span") {
    CHECK(changes_in({{"1", "aaaaaa..."}, {"2", "..bbbbbbb"}, {"2", "....ccccc"}}) == "deployment 2@2;");
}

TEST_CASE("deployments: versions that run side by side, and gaps in the traffic, are none") {
    CHECK(changes_in({{"1", "aaaa...aa"}, {"2", "bbbb...bb"}}).empty());
    CHECK(changes_in({{"1", "aa......."}, {"2", ".......bb"}}) == "deployment 2@7;");
}

TEST_CASE("deployments: a canary with few requests is deployed once") {
    CHECK(changes_in({{"1", "aaaaaaaaaaaa"}, {"2", "..b...b....b"}}) == "deployment 2@2;");
}

TEST_CASE("deployments: an aborted rollout is a rollback, and its retry a deployment") {
    const std::string stable(34, 'a');
    CHECK(changes_in({{"1", stable}, {"2", "..bbbbbb" + std::string(22, '.') + "cccc"}}) ==
          "deployment 2@2;rollback 1@7;deployment 2@30;");
    // A database migration runs the new version briefly.
    CHECK(changes_in({{"1", stable}, {"2", "..bb" + std::string(30, '.')}}) == "deployment 2@2;");
}

TEST_CASE("deployments: an old version that reports now and then is no rollback") {
    CHECK(changes_in({{"2", "..bbbbbbbbbb"}, {"1", "aa...a....a."}}) == "deployment 2@2;");
    CHECK(changes_in({{"1", "aa...a....a."}, {"2", "..bbbbbbbbbb"}}) == "deployment 2@2;");
}

TEST_CASE("deployments: rollbacks and redeployments are detected once, also across restarts") {
    const Timelines timelines = {{"1", "aa...cccccc..."}, {"2", "..bbbbb....ddd"}};
    const std::string expected = "deployment 2@2;rollback 1@5;deployment 2@11;";
    CHECK(changes_in(timelines, true) == expected);
    events::ServiceHistory history;
    CHECK(changes_in(history, timelines) == expected);
    CHECK(changes_in(history, timelines).empty());
}

TEST_CASE("deployments: a replaced process is a restart, and another worker is none") {
    CHECK(changes_in({{"1", "aaa.bbb"}}) == "restart @4;");
    CHECK(changes_in({{"1", "aaaaaaa"}, {"1", "...bbbb"}}).empty());
}
