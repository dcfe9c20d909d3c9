#include "alarm/anomaly/robust_detector.h"

#include <doctest/doctest.h>

#include <cmath>
#include <functional>
#include <numbers>

namespace belfry::alarm {
namespace {

/// Feeds a detector. Times are minutes since a midnight.
struct DetectorFeed {
    static constexpr int HOUR = 60;
    static constexpr int DAY = 24 * HOUR;
    struct Outcome {
        int alarms = 0;
        int firing_minutes = 0;
    };

    explicit DetectorFeed(int minutes = 1, Sensitivity sensitivity = Sensitivity::medium, Tail tail = Tail::two)
        : step(minutes), detector({.step_ms = minutes * 60'000LL, .sensitivity = sensitivity, .tail = tail}) {}

    /// Adds up to 5% of noise.
    Outcome run(int minutes, const std::function<double(int minute)>& level) {
        Outcome out;
        for (const int end = now + minutes; now < end; now += step) {
            const bool was_firing = last.level == Level::strong;
            last = detector.see((20'000LL * DAY + now) * 60'000, level(now) * (1 + 0.05 * (uniform() - uniform())));
            if (last.level != Level::strong) continue;
            out.alarms += was_firing ? 0 : 1;
            out.firing_minutes += step;
        }
        return out;
    }
    Outcome hold(int minutes, double level) {
        return run(minutes, [level](int) { return level; });
    }
    double uniform() {
        state = state * 6364136223846793005ULL + 1442695040888963407ULL;
        return static_cast<double>(state >> 11U) * 0x1p-53;
    }
    static double daily(int minute) { return 1000 - 800 * std::cos(2 * std::numbers::pi * minute / DAY); }
    static double weekly(int minute) { return daily(minute) * (minute / DAY % 7 >= 5 ? 0.3 : 1); }

    int step;
    RobustDetector detector;
    int now = 0;
    Verdict last;
    uint64_t state = 1;
};

}  // namespace

TEST_CASE("an hour of history is enough to detect repeated outages") {
    DetectorFeed feed;
    feed.run(30, [](int minute) { return std::min(100, 20 * minute); });
    CHECK(feed.last.level == Level::warmup);
    CHECK(feed.detector.learning() == Learning::range);
    CHECK(feed.hold(30, 100).alarms == 0);
    CHECK(feed.detector.learning() == Learning::daily);
    for (const double outage : {200, 50, 200, 200}) {
        CHECK(feed.hold(10, outage).firing_minutes == 8);
        CHECK(feed.hold(15, 100).firing_minutes == 4);
    }
}

TEST_CASE("a short spike is weak and does not hide a smaller outage") {
    DetectorFeed feed;
    feed.hold(120, 100);
    CHECK(feed.hold(2, 100'000).alarms == 0);
    CHECK(feed.last.level == Level::weak);
    feed.hold(120, 100);
    CHECK(feed.hold(10, 200).alarms == 1);
}

TEST_CASE("an incident during the warm-up is forgotten") {
    DetectorFeed feed;
    feed.run(6 * feed.HOUR, [](int minute) { return minute < 20 ? 5'000 : 100; });
    CHECK(feed.hold(10, 200).alarms == 1);
}

TEST_CASE("an outage leaves the range unchanged, and a lasting change becomes normal") {
    DetectorFeed feed(5);
    feed.hold(8 * feed.DAY, 100);
    CHECK(feed.hold(6 * feed.HOUR, 2'000).firing_minutes == 6 * feed.HOUR);
    CHECK(feed.last.bands.upper_strong < 115);
    const auto later = feed.hold(5 * feed.DAY, 2'000);
    CHECK(later.alarms == 0);
    CHECK(later.firing_minutes <= feed.HOUR);
    CHECK(feed.hold(30, 100).alarms == 1);
}

TEST_CASE("a drop to 0 keeps firing over a weekend, but not forever") {
    DetectorFeed feed(5);
    feed.run(15 * feed.DAY, feed.daily);
    CHECK(feed.hold(3 * feed.DAY, 0).firing_minutes == 3 * feed.DAY);
    feed.hold(feed.DAY, 0);
    CHECK(feed.hold(feed.DAY, 0).firing_minutes == 0);
}

TEST_CASE("an outage of any length fires to its end, and does not hide the next one") {
    for (const int history_days : {10, 18, 26})
        for (const double factor : {0.0, 0.02, 50.0})
            for (const int hours : {1, 8, 24, 48})
                for (const int hours_later : {14, 38, 168 - hours}) {
                    INFO(history_days, " days, x", factor, " for ", hours, " h, again after ", hours_later, " h");
                    const auto normal = [](int minute) { return 1'000 + DetectorFeed::daily(minute); };
                    const auto outage = [&](int minute) { return factor * normal(minute); };
                    DetectorFeed feed(15);
                    feed.run(history_days * feed.DAY, normal);
                    CHECK(feed.run(hours * feed.HOUR, outage).firing_minutes == hours * feed.HOUR);
                    CHECK(feed.run(hours_later * feed.HOUR, normal).alarms == 0);
                    CHECK(feed.run(feed.HOUR, outage).alarms == 1);
                    CHECK(feed.run(7 * feed.DAY, normal).alarms == 0);
                }
}

TEST_CASE("earlier outages do not hide the next one") {
    for (const int days_apart : {1, 3, 7}) {
        CAPTURE(days_apart);
        DetectorFeed feed(5);
        feed.run(15 * feed.DAY, feed.daily);
        for (int outage = 0; outage < 2; ++outage) {
            CHECK(feed.hold(3 * feed.HOUR, 9'000).firing_minutes == 3 * feed.HOUR);
            CHECK(feed.run(days_apart * feed.DAY - 3 * feed.HOUR, feed.daily).alarms == 0);
        }
    }
}

TEST_CASE("night traffic at noon is an anomaly, but daylight saving time is not") {
    DetectorFeed feed(5);
    feed.run(4 * feed.DAY, feed.daily);
    CHECK(feed.detector.learning() == Learning::weekly);
    CHECK(feed.run(feed.DAY + 12 * feed.HOUR, [](int minute) { return DetectorFeed::daily(minute + 60); }).alarms == 0);
    CHECK(feed.hold(60, 400).firing_minutes == 60);
}

TEST_CASE("weekend traffic is an anomaly only on a weekday") {
    DetectorFeed feed(5);
    feed.run(8 * feed.DAY, feed.weekly);
    CHECK(feed.run(15 * feed.DAY + 12 * feed.HOUR, feed.weekly).alarms == 0);
    CHECK(feed.detector.learning() == Learning::complete);
    CHECK(feed.detector.period_ms() == 7 * 86'400'000LL);
    CHECK(feed.hold(60, 600).firing_minutes == 60);
}

TEST_CASE("a nightly job is normal only at night") {
    DetectorFeed feed(5);
    const auto load = [](int minute) { return minute % DetectorFeed::DAY / 30 == 8 ? 90 : 10; };
    feed.run(3 * feed.DAY, load);
    CHECK(feed.run(3 * feed.DAY + 12 * feed.HOUR, load).alarms == 0);
    CHECK(feed.hold(30, 90).alarms == 1);
}

TEST_CASE("a skipped nightly job is an anomaly, but a late one is not") {
    for (const int start : {120, 150}) {
        const auto job_at = [](int from) {
            return
                [from](int minute) { return (minute + DetectorFeed::DAY - from) % DetectorFeed::DAY < 60 ? 90 : 10; };
        };
        DetectorFeed feed(5);
        feed.run(9 * feed.DAY, job_at(start));
        CHECK(feed.run(feed.DAY, job_at(start + 50)).alarms == 0);
        CHECK(feed.run(8 * feed.DAY, job_at(start)).alarms == 0);
        for (int skipped = 0; skipped < 2; ++skipped) {
            CHECK(feed.hold(4 * feed.HOUR + 30, 10).alarms == 1);
            CHECK(feed.last.lacks_peak);
            CHECK(feed.hold(19 * feed.HOUR + 30, 10).alarms == 0);
        }
        CHECK(feed.run(8 * feed.DAY, job_at(start)).alarms == 0);
    }
}

TEST_CASE("a job is not expected on its day off") {
    DetectorFeed feed(5);
    const auto load = [](int minute) {
        return minute % DetectorFeed::DAY / 60 == 2 && minute / DetectorFeed::DAY % 7 < 6 ? 90 : 10;
    };
    feed.run(8 * feed.DAY, load);
    CHECK(feed.run(22 * feed.DAY, load).alarms == 0);
}

TEST_CASE("a moderate change that was accepted and then ended does not hide its repeat") {
    for (const double factor : {0.5, 3.0})
        for (const int hours : {8, 30, 60})
            for (const int hours_later : {5, 24, 168 - hours}) {
                INFO("x", factor, " for ", hours, " h, again after ", hours_later, " h");
                const auto normal = [](int minute) { return 1'000 + DetectorFeed::daily(minute); };
                const auto changed = [&](int minute) { return factor * normal(minute); };
                DetectorFeed feed(15);
                feed.run(22 * feed.DAY, normal);
                CHECK(feed.run(hours * feed.HOUR, changed).alarms == 1);
                CHECK(feed.run(hours_later * feed.HOUR, normal).alarms == 0);
                CHECK(feed.run(feed.HOUR, changed).alarms == 1);
            }
}

TEST_CASE("a drop of 40% in a growing series is an anomaly") {
    for (const int days : {6, 10, 17, 24, 38}) {
        CAPTURE(days);
        const auto size = [](int minute) { return 5'000 + minute; };
        DetectorFeed feed(15);
        CHECK(feed.run(days * feed.DAY, size).alarms == 0);
        CHECK(feed.run(2 * feed.HOUR, [&](int minute) { return 0.6 * size(minute); }).alarms == 1);
    }
}

TEST_CASE("the end of growth is no anomaly") {
    DetectorFeed feed(15);
    const auto size = [](int minute) { return 5'000 + std::min(minute, 20 * DetectorFeed::DAY); };
    CHECK(feed.run(32 * feed.DAY, size).alarms == 0);
}

TEST_CASE("recurring bursts are normal, but one that does not end is an anomaly") {
    DetectorFeed feed;
    const auto bursts = [](int minute) { return minute % 97 < 5 ? 80 : 0; };
    feed.run(feed.DAY, bursts);
    CHECK(feed.run(feed.DAY, bursts).alarms == 0);
    CHECK(feed.last.bands.lower_strong == 0);
    CHECK(feed.hold(30, 80).firing_minutes >= 20);
}

TEST_CASE("steady growth is normal") {
    DetectorFeed feed(5);
    const auto size = [](int minute) { return 5'000 + minute; };
    CHECK(feed.run(10 * feed.DAY, size).alarms == 0);
}

TEST_CASE("sensitivity narrows the range, and the tail selects a side") {
    double upper = INFINITY;
    for (const Sensitivity sensitivity : {Sensitivity::low, Sensitivity::medium, Sensitivity::high}) {
        DetectorFeed feed(1, sensitivity, Tail::right);
        feed.hold(200, -100);
        CHECK(feed.last.bands.upper_strong < upper);
        upper = feed.last.bands.upper_strong;
        CHECK(feed.hold(5, -500).alarms == 0);
        CHECK(feed.hold(5, 1e300).alarms == 1);
    }
}

TEST_CASE("the range survives a gap longer than the history") {
    DetectorFeed feed(60);
    feed.hold(10 * feed.DAY, 100);
    feed.now += 40 * feed.DAY;
    CHECK(feed.hold(feed.DAY, 100).alarms == 0);
    CHECK(feed.hold(60, 200).alarms == 1);
}

}  // namespace belfry::alarm
