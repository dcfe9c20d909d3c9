#include "ingest/logs/line_time.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

constexpr int64_t NOW_MS = 1'795'348'800'000;  // 2026-11-22T12:00:00Z

/// What is read, as UTC, and what stands behind it; "none" when there is no time.
std::string read(std::string_view text, const Zone& zone = {}) {
    ingest::LineClock clock(zone);
    const std::optional<ingest::SaidTime> said = clock.read(text, NOW_MS * 1'000'000);
    if (!said) return "none";
    const DateTime at = date_time_at(said->ns / 1'000'000);
    return fmt::format("{}-{}-{} {}:{}:{}.{}|{}", at.year, at.month, at.day, at.hour, at.minute, at.second,
                       said->ns % 1'000'000'000, text.substr(said->size));
}

}  // namespace

TEST_CASE("times are read as programs and devices write them") {
    CHECK(read("2026-11-20T10:01:02.123456789Z x") == "2026-11-20 10:1:2.123456789| x");
    CHECK(read("2026-11-20 10:01:02,5 +0130 x") == "2026-11-20 8:31:2.500000000| x");
    CHECK(read("2026-11-20  10:01:02") == "2026-11-20 10:1:2.0|");
    CHECK(read("2026/11/20 10:01:02 [error]") == "2026-11-20 10:1:2.0| [error]");
    CHECK(read("2026/11/20 - 10:01:02 | 200") == "2026-11-20 10:1:2.0| | 200");
    CHECK(read("20/Nov/2026:10:01:02 -0100] \"GET") == "2026-11-20 11:1:2.0|] \"GET");
    CHECK(read("Fri Nov 20 10:01:02.250 2026] x") == "2026-11-20 10:1:2.250000000|] x");
    CHECK(read("Nov  2 10:01:02 host") == "2026-11-2 10:1:2.0| host");
    CHECK(read("Nov 20 2026 10:01:02: %ASA") == "2026-11-20 10:1:2.0|: %ASA");
    CHECK(read("2026 Nov 20 10:01:02 UTC: %X") == "2026-11-20 10:1:2.0|: %X");
    CHECK(read("1795348800.125 34 TCP_MISS") == "2026-11-22 12:0:0.125000000| 34 TCP_MISS");
    CHECK(read("2026-11-20 10:01 x") == "2026-11-20 10:1:0.0| x");
    CHECK(read("2026-11-20 10:01:02.5+01 x") == "2026-11-20 9:1:2.500000000| x");
    CHECK(read("Nov 20, 2026 12:01:02 AM com.shop.Cart pay") == "2026-11-20 0:1:2.0| com.shop.Cart pay");
    CHECK(read("Nov 20, 2026, 1:01:02\u202fPM x") == "2026-11-20 13:1:2.0| x");
    CHECK(read("20-NOV-2026 10:01:02 * (CONNECT") == "2026-11-20 10:1:2.0| * (CONNECT");
    CHECK(read("20261120 10:01:02 x") == "2026-11-20 10:1:2.0| x");
    CHECK(read("20261120T100102Z x") == "2026-11-20 10:1:2.0| x");
    CHECK(read("261120  9:01:02 [Note] x") == "2026-11-20 9:1:2.0| [Note] x");
    CHECK(read("I1120 10:01:02.000005   12 main.go:3] x") == "2026-11-20 10:1:2.5000|   12 main.go:3] x");
    CHECK(read("E20251120 10:01:02.000005 12 main.cc:3] x") == "2025-11-20 10:1:2.5000| 12 main.cc:3] x");
    CHECK(read("Fri Nov 20 2026 10:01:02 GMT+0530 (India) x") == "2026-11-20 4:31:2.0| (India) x");
    CHECK(read("2026-11-20 10:01:02 GMT-03:30 x") == "2026-11-20 13:31:2.0| x");
    CHECK(read("2026-11-20 10:01:02 UTC+2: x") == "2026-11-20 8:1:2.0|: x");
    CHECK(read("2026-11-20 10:01:02 UTC-6759a1f0.1 x") == "2026-11-20 10:1:2.0|-6759a1f0.1 x");
    CHECK(read("2026-11-20 10:01:02:123 +0200 x") == "2026-11-20 8:1:2.123000000| x");
    CHECK(read("Fri Nov 20 01:01:02 PM CET 2026 x").starts_with("2026-11-20 12:1:2.0|"));
    for (const char* none : {"", "hello world, again", "101112 10:01:02 x", "10.0.0.1 10:01:02 x", "1.2.2026 is a day",
                             "I1320 10:01:02 x", "Nov 31 10:01:02 x", "Feb 30 10:01:02 x", "2026-13-20 10:01:02 x",
                             "2026-11-20 25:01:02 x", "10.0.0.1 - - [20/Nov", "9999-01-01 00:00:00 x"})
        CHECK_MESSAGE(read(none) == "none", none);
}

TEST_CASE("a time without a year is of the last year that fits, one without a zone of the zone that is given") {
    CHECK(read("Nov 23 10:00:00 x").starts_with("2026-"));  // a day ahead at most: clocks differ
    CHECK(read("Dec 24 10:00:00 x").starts_with("2025-"));
    CHECK(read("Feb 29 10:00:00 x").starts_with("2024-"));
    const Zone east{.offset_s = 3'600};
    CHECK(read("2026-11-20 10:01:02 x", east) == "2026-11-20 9:1:2.0| x");
    CHECK(read("2026-11-20 10:01:02Z x", east) == "2026-11-20 10:1:2.0| x");
}

TEST_CASE("where the order of day, month and year is open, a date is the one nearest to the present") {
    for (const char* text :
         {"20.11.2026 10:01:02", "20/11/2026 10:01:02", "11/20/2026 10:01:02 AM", "11/20/2026, 10:01:02 AM",
          "20.11.26 10:01:02", "20/11/26 10:01:02", "26/11/20 10:01:02", "20-11-2026 10:01:02"})
        CHECK_MESSAGE(read(text) == "2026-11-20 10:1:2.0|", text);
    CHECK(read("11/12/2026 10:00:00").starts_with("2026-11-12"));  // December is not yet
    CHECK(read("10/11/2026 10:00:00").starts_with("2026-11-10"));
    CHECK(read("10/11/12 10:00:00") == "none");  // no date of these days
}

TEST_CASE("a time may stand behind other words") {
    ingest::LineClock clock{Zone{}};
    const auto find = [&](std::string_view text) {
        return clock.find(text, NOW_MS * 1'000'000).value_or(ingest::FoundTime{}).ns;
    };
    const int64_t wanted = 1'795'168'862'000'000'000;  // 2026-11-20T10:01:02Z
    CHECK(find("10.0.0.1 - alice [20/Nov/2026:10:01:02 +0000] \"GET /\"") == wanted);
    CHECK(find("time=\"2026-11-20T10:01:02Z\" level=info") == wanted);
    CHECK(find("1:M 20 Nov 2026 10:01:02.000 * Ready") == wanted);
    CHECK(find("Start-Date: 2026-11-20  10:01:02") == wanted);
    CHECK(find("type=SYSCALL msg=audit(1795168862.000:456): arch") == wanted);
    CHECK(find("\x1b[2m2026-11-20T10:01:02.000Z\x1b[0m \x1b[32m INFO\x1b[0m") == wanted);
    CHECK(find("a \x1b[") == 0);
    // of today, or of yesterday
    CHECK(find("10:01:02.000 [main] INFO x") == wanted + 2 * 86'400'000'000'000);
    CHECK(find("[10:01:02 INF] x") == wanted + 2 * 86'400'000'000'000);
    CHECK(find("22:01:02 x") == wanted + 86'400'000'000'000 + 12 * 3'600'000'000'000);
    CHECK(find("[1795168862] SERVICE ALERT: web") == wanted);
    CHECK(find("1795168862000 x") == wanted);
    CHECK(find("17951688620 x") == 0);
    CHECK(find("1234567890 is a number") == 0);
    CHECK(find("order 1795168862 is paid") == 0);
    CHECK(find("took 10:01:02") == 0);
    CHECK(find("00:11:22:33:44:55 joined") == 0);
    CHECK(find("ERROR certificate expired 2026-11-20 10:01:02") == 0);
    CHECK(find("WARN ann last seen [2026-11-20 10:01:02]") == 0);
    CHECK(find("INFO 2026-11-20 10:01:02 x") == wanted);
    CHECK(find("shop 2026-11-20 10:01:02 x") == wanted);
    CHECK(find("level=info app=shop ts=2026-11-20T10:01:02Z") == wanted);
    CHECK(find("localhost ident alice [20/Nov/2026:10:01:02 +0000] x") == wanted);
    CHECK(find("10:91:02 x") == 0);
    CHECK(find("no time at all in this line") == 0);
}

TEST_CASE("a zone abbreviation is a time zone, and a signed quantity is not") {
    CHECK(read("2026-11-20 10:01:02 EST [7] LOG") == "2026-11-20 15:1:2.0| [7] LOG");
    CHECK(read("Nov 20 10:01:02 CEST: %SYS") == "2026-11-20 8:1:2.0|: %SYS");
    CHECK(read("2026-11-20 10:01:02 +03 [7] LOG") == "2026-11-20 7:1:2.0| [7] LOG");
    for (const std::string rest : {" +12 users", " -10% load", " ESTABLISHED", " EST-gw1 sshd: x"})
        CHECK(read("2026-11-20 10:01:02" + rest) == "2026-11-20 10:1:2.0|" + rest);
}

TEST_CASE("an IANA name after a timestamp is its time zone") {
    CHECK(read("20-Nov-2026 10:01:02 Asia/Kolkata] PHP Warning") == "2026-11-20 4:31:2.0|] PHP Warning");
    CHECK(read("20-Nov-2026 10:01:02 Europe/Berlin]") == "2026-11-20 9:1:2.0|]");
    CHECK(read("20-Jul-2026 10:01:02 Europe/Berlin]") == "2026-7-20 8:1:2.0|]");
    CHECK(read("2026-11-20 10:01:02 America/Argentina/Salta x") == "2026-11-20 13:1:2.0| x");
    for (const std::string rest : {" Europe/sales.csv", " Asia/../../UTC", " Asia/", " GET/x"})
        CHECK(read("2026-11-20 10:01:02" + rest) == "2026-11-20 10:1:2.0|" + rest);
    CHECK(read("2026-11-20T10:01:02Z Asia/Tokyo selected") == "2026-11-20 10:1:2.0| Asia/Tokyo selected");
}
