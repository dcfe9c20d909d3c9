#include "base/time_zone.h"

#include "base/time.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

/// A table as `zic -b slim` writes it where all is said by the rule at its end: one offset, no change.
std::string slim_table(std::string_view rule) {
    const auto header = [](uint8_t types, uint8_t chars) {
        std::string out = "TZif2";
        out.append(15, '\0');
        for (const uint8_t count : {uint8_t{0}, uint8_t{0}, uint8_t{0}, uint8_t{0}, types, chars})
            out.append(3, '\0').append(1, static_cast<char>(count));
        return out;
    };
    std::string out = header(1, 1) + std::string(7, '\0') + header(1, 4);
    out += std::string("\0\0\0\0\0\0LMT\0", 10);
    return out + "\n" + std::string(rule) + "\n";
}

std::string offsets(std::string_view rule, std::initializer_list<int64_t> times) {
    const auto zone = TimeZone::parse(slim_table(rule));
    if (!zone.ok()) return zone.error().message;
    std::string out;
    for (const int64_t at : times)
        out += fmt::format("{}{} ", zone->at(at).name, zone->at(at).seconds);
    return out;
}

}  // namespace

TEST_CASE("behind the table of a time zone its rule counts") {
    // 2026-03-08T06:59:59Z and a second later; 2026-11-01T05:59:59Z and a second later
    CHECK(offsets("EST5EDT,M3.2.0,M11.1.0", {1'772'953'199, 1'772'953'200, 1'793'512'799, 1'793'512'800}) ==
          "EST-18000 EDT-14400 EDT-14400 EST-18000 ");
    // the southern half has summer over the new year; names may be numbers, the hour another
    CHECK(offsets("<-04>4<-03>,M9.1.6/24,M4.1.6/24", {1'767'225'600, 1'782'864'000}) == "-03-10800 -04-14400 ");
    // Ireland counts its winter as the exception
    CHECK(offsets("IST-1GMT0,M10.5.0,M3.5.0/1", {1'767'225'600, 1'782'864'000}) == "GMT0 IST3600 ");
    CHECK(offsets("JST-9", {0, 1'782'864'000}) == "JST32400 JST32400 ");
    CHECK(offsets("CET-1CEST,J87/2,300", {1'767'225'600, 1'782'864'000}) == "CET3600 CEST7200 ");
    CHECK(offsets("nonsense,", {0}).starts_with("invalid time zone rule"));
}

TEST_CASE("a table that is cut or foreign is refused") {
    const std::string whole = slim_table("UTC0");
    REQUIRE(TimeZone::parse(whole).ok());
    CHECK_FALSE(TimeZone::parse(whole.substr(0, 60)).ok());
    CHECK_FALSE(TimeZone::parse("").ok());
    CHECK_FALSE(TimeZone::find("../../etc/passwd").ok());
    CHECK(*TimeZone::find("UTC") == nullptr);
}

TEST_CASE("a date is read by the clock of a place") {
    auto berlin = TimeZone::parse(slim_table("CET-1CEST,M3.5.0,M10.5.0/3"));
    REQUIRE(berlin.ok());
    const Zone zone{.place = std::make_shared<const TimeZone>(std::move(*berlin))};
    const auto utc = [&](std::string_view local) {
        const DateTime at = date_time_at(read_date_ms(local, zone).value());
        return fmt::format("{:02}-{:02} {:02}:{:02}", at.month, at.day, at.hour, at.minute);
    };
    CHECK(utc("2026-12-17 12:00") == "12-17 11:00");
    CHECK(utc("2026-07-17 00:30") == "07-16 22:30");
    CHECK(utc("2026-03-29 01:59") == "03-29 00:59");
    CHECK(utc("2026-03-29 02:30") == "03-29 01:30");  // the clock leaves this hour out
    CHECK(utc("2026-03-29 03:00") == "03-29 01:00");
    CHECK(utc("2026-10-25 02:30") == "10-25 00:30");  // and shows this one twice
    CHECK(utc("2026-10-25 03:00") == "10-25 02:00");
    CHECK(date_time_at(1'784'239'200'000, zone).hour == 0);
}
