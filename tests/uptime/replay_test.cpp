#include "uptime/replay.h"

#include <doctest/doctest.h>

namespace belfry::uptime_replay_test {
namespace {

const uptime::Monitor EVERY_10_S{.interval_ms = 10'000, .timeout_ms = 5'000};

/// Each location has a character per check: '.' succeeds, 's' succeeds in 2 s, 'x' fails and ' ' is missing.
/// The result has the state after each check: '.' is OK, '!' is ALARM and '?' is UNDETERMINED.
std::string replayed(const uptime::Monitor& monitor, const std::vector<std::string>& locations) {
    uptime::Replay replay(monitor, EVERY_10_S);
    int64_t time_ms = 0;
    for (size_t check = 0; check < locations[0].size(); ++check, time_ms += EVERY_10_S.interval_ms)
        for (size_t i = 0; i < locations.size(); ++i)
            if (const char kind = locations[i][check]; kind != ' ')
                replay.add({nullptr, time_ms, kind == 'x' ? "refused" : "", std::to_string(i),
                            kind == 's' ? 2'000'000 : 1'000});
    std::string out;
    const alarm::BacktestRun run = std::move(replay).finish(time_ms);
    for (const alarm::BacktestSegment& segment : run.segments) {
        const bool is_firing = segment.state == model::AlarmState::alarm;
        const char mark = segment.state == model::AlarmState::ok ? '.' : is_firing ? '!' : '?';
        out.resize(static_cast<size_t>(segment.to_ms / EVERY_10_S.interval_ms), mark);
    }
    return out;
}

TEST_CASE("an uptime backtest applies the draft's retries and timeout") {
    uptime::Monitor draft = EVERY_10_S;
    CHECK(replayed(draft, {".x.xxx.ss."}) == "....!!....");
    draft.retries = 3;
    CHECK(replayed(draft, {".x.xxx.ss."}) == "..........");
    draft.retries = 0;
    draft.timeout_ms = 1'000;
    CHECK(replayed(draft, {".x.xxx.ss."}) == ".!.!!!.!!.");
}

TEST_CASE("an uptime backtest fires only when most locations are down") {
    CHECK(replayed(EVERY_10_S, {".xxxxx.", "...xx..", "......."}) == "....!..");
}

TEST_CASE("missing results are unknown in an uptime backtest, and do not end an outage") {
    CHECK(replayed(EVERY_10_S, {".     .xx     x."}) == "...???..!!!!!!!.");
}

}  // namespace
}  // namespace belfry::uptime_replay_test
