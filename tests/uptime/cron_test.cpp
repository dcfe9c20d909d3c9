#include "uptime/cron.h"

#include "base/rfc3339.h"

#include <doctest/doctest.h>

#include <ctime>
#include <random>
#include <set>

namespace belfry::cron_test {
namespace {

using uptime::CronSchedule;

struct ModelField {
    std::string text;
    std::set<int> values;
    [[nodiscard]] bool is_wild() const { return text[0] == '*'; }
};

ModelField random_field(std::mt19937& random, int min, int max, int star_percent) {
    const auto pick = [&](int from, int to) { return std::uniform_int_distribution(from, to)(random); };
    const bool is_star = pick(1, 100) <= star_percent;
    const int first = is_star ? min : pick(min, min + 3);  // clocks change in the first hours of a day
    const int last = is_star ? max : pick(first, max);
    const int step = pick(0, 1) == 0 ? 1 : pick(1, max);
    ModelField out{is_star ? fmt::format("*/{}", step) : fmt::format("{}-{}/{},{}", first, last, step, last), {}};
    for (int value = first; value <= last; value += step)
        out.values.insert(value);
    if (!is_star) out.values.insert(last);
    return out;
}

/// A daemon that wakes up every minute, and remembers the latest local time for which it has run fixed-time jobs.
std::vector<int64_t> model_runs_s(const std::vector<ModelField>& fields,
                                  const TimeZone& zone,
                                  int64_t from_s,
                                  int64_t to_s) {
    const auto matches = [&](std::time_t local_s) {
        std::tm at{};
        ::gmtime_r(&local_s, &at);
        const bool day = fields[2].values.contains(at.tm_mday), weekday = fields[4].values.contains(at.tm_wday);
        return fields[0].values.contains(at.tm_min) && fields[1].values.contains(at.tm_hour) &&
               fields[3].values.contains(at.tm_mon + 1) &&
               (fields[2].is_wild() || fields[4].is_wild() ? day && weekday : day || weekday);
    };
    std::vector<int64_t> out;
    int64_t reached_s = from_s + zone.offset_s(from_s);
    for (int64_t now_s = from_s + 60; now_s < to_s; now_s += 60) {
        const int64_t local_s = now_s + zone.offset_s(now_s);
        bool is_due = false;
        for (; reached_s < local_s; reached_s += 60)
            is_due = is_due || matches(reached_s + 60);
        if (fields[0].is_wild() || fields[1].is_wild() ? matches(local_s) : is_due) out.push_back(now_s);
    }
    return out;
}

TEST_CASE("cron schedules agree with a minute-by-minute daemon around clock changes") {
    std::mt19937 random(7);
    size_t runs = 0;
    for (const auto& change : {std::pair{"Europe/Berlin", "2024-03-31"},
                               {"Europe/Berlin", "2024-10-27"},
                               {"America/New_York", "2024-11-03"},
                               {"America/Santiago", "2024-09-08"},
                               {"America/Santiago", "2024-04-07"},
                               {"Australia/Lord_Howe", "2024-04-06"},
                               {"Australia/Lord_Howe", "2024-10-05"}}) {
        const auto zone = TimeZone::find(change.first).value();
        const int64_t from_s = parse_rfc3339_ms(fmt::format("{}T00:00:00Z", change.second)).value() / 1'000 - 86'400;
        const int64_t to_s = from_s + 259'200;
        REQUIRE(zone->offset_s(from_s) != zone->offset_s(to_s));
        for (int round = 0; round < 25; ++round) {
            const std::vector f = {random_field(random, 0, 59, 25), random_field(random, 0, 23, 25),
                                   random_field(random, 1, 31, 60), random_field(random, 1, 12, 90),
                                   random_field(random, 0, 6, 60)};
            const std::string text =
                fmt::format("{} {} {} {} {}", f[0].text, f[1].text, f[2].text, f[3].text, f[4].text);
            const CronSchedule schedule = CronSchedule::parse(text, zone).value();
            std::vector<int64_t> found_s;
            for (int64_t at_ms = schedule.next_after(from_s * 1'000); at_ms < to_s * 1'000;
                 at_ms = schedule.next_after(at_ms))
                found_s.push_back(at_ms / 1'000);
            CHECK_MESSAGE(found_s == model_runs_s(f, *zone, from_s, to_s),
                          fmt::format("{} on {}", text, change.second));
            runs += found_s.size();
        }
    }
    CHECK(runs > 1'000);
}

TEST_CASE("the next run of a cron schedule in Berlin") {
    const auto zone = TimeZone::find("Europe/Berlin").value();
    const auto utc = [](const char* text) { return parse_rfc3339_ms(fmt::format("{}:00Z", text)).value(); };
    const auto next = [&](const char* text, const char* after) {
        return CronSchedule::parse(text, zone).value().next_after(utc(after));
    };
    CHECK(next("30 2 * * *", "2024-03-30T12:00") == utc("2024-03-31T01:00"));
    CHECK(next("30 2 * * *", "2024-10-27T00:30") == utc("2024-10-28T01:30"));
    CHECK(next("30 * * * *", "2024-10-27T00:30") == utc("2024-10-27T01:30"));
    CHECK(next(" 00\t12 29 FEB ? ", "2024-03-01T00:00") == utc("2028-02-29T11:00"));
    CHECK(next("0 12 * * Sat-Sunday", "2024-01-06T11:00") == utc("2024-01-07T11:00"));
    CHECK(next("0 12 13 * 7", "2024-01-01T00:00") == utc("2024-01-07T11:00"));
    CHECK(next("@Monthly", "2024-01-05T00:00") == utc("2024-01-31T23:00"));
}

TEST_CASE("an invalid cron schedule is rejected with its cause") {
    for (const auto& [text, cause] : {std::pair{"* * * * * *", "five fields"},
                                      {"@reboot", "five fields"},
                                      {"60 * * * *", "minute"},
                                      {"*/0 * * * *", "step"},
                                      {"0 5-1 * * *", "range"},
                                      {"0 0 L * *", "day of month"},
                                      {"0 0 30 2 *", "never"}})
        CHECK(CronSchedule::parse(text).error().message.find(cause) != std::string::npos);
}

}  // namespace
}  // namespace belfry::cron_test
