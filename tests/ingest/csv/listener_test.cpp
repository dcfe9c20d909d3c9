#include "ingest/csv/listener.h"

#include "base/json.h"
#include "ingest/csv/decode.h"
#include "support/recording_sink.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

struct Fixture {
    ManualClock clock{1'795'348'800'000};
    ingest::ReceiverStats stats{clock, "csv_test", "CSV", ""};
    tests::RecordingSink recorder;
    http::Router router;
    Fixture() { ingest::csv::register_routes(router, clock, recorder.sink(), stats); }

    http::Response post(const std::string& format,
                        std::string body,
                        const std::string& extra_label = "",
                        const std::vector<std::pair<std::string, std::string>>& more = {}) {
        http::Request request;
        request.method = "POST";
        request.path = "/api/v1/import/csv";
        request.body = std::move(body);
        if (!format.empty()) request.query.add("format", format);
        if (!extra_label.empty()) request.query.add("extra_label", extra_label);
        for (const auto& [name, value] : more)
            request.query.add(name, value);
        return router.find("POST", request.path).route->handler(request);
    }
    std::vector<std::string> rows() const {
        std::vector<std::string> out;
        for (const auto& row : recorder.rows)
            out.push_back(fmt::format("{} {} {}", row.series, row.time_ms, row.value));
        return out;
    }
};

using Rows = std::vector<std::string>;

}  // namespace

TEST_CASE("columns are what the format says") {
    Fixture f;
    CHECK(f.post("1:time:rfc3339,2:label:host,3:metric:temp,4:metric:load",
                 "2026-11-22T12:00:00Z,a,21.5,3\n2026-11-22T13:00:01+01:00,b,,4\r\n\n2026-11-22T12:00:02Z,,1,\n",
                 "job=x")
              .status == 204);
    CHECK(f.rows() == Rows{R"(temp{host="a",job="x"} 1795348800000 21.5)", R"(load{host="a",job="x"} 1795348800000 3)",
                           R"(load{host="b",job="x"} 1795348801000 4)", R"(temp{job="x"} 1795348802000 1)"});
    CHECK(f.post("2:metric:m", "x,7").status == 204);
    CHECK(f.rows().back() == "m 1795348800000 7");
}

TEST_CASE("quoted fields may hold commas, quotes and line breaks") {
    Fixture f;
    CHECK(f.post("1:label:a,2:metric:m", "\"x,\"\"y\"\"\",1\n\"p\nq\",\"2\"\r\n\"\",3").status == 204);
    REQUIRE(f.recorder.rows.size() == 3);
    CHECK(f.recorder.rows[0].series == R"(m{a="x,\"y\""})");
    CHECK(f.recorder.rows[1].series == R"(m{a="p\nq"})");
    CHECK(f.recorder.rows[2].series == "m");
}

TEST_CASE("times of every form") {
    using ingest::csv::decode_time;
    using ingest::csv::TimeFormat;
    constexpr int64_t MS = 1'795'348'800'123;
    for (const TimeFormat format : {TimeFormat::seconds, TimeFormat::any})
        CHECK(*decode_time("1795348800.123", format) == MS);
    for (const TimeFormat format : {TimeFormat::milliseconds, TimeFormat::any})
        CHECK(*decode_time("1795348800123", format) == MS);
    for (const TimeFormat format : {TimeFormat::microseconds, TimeFormat::any})
        CHECK(*decode_time("1795348800123456", format) == MS);
    for (const TimeFormat format : {TimeFormat::nanoseconds, TimeFormat::any})
        CHECK(*decode_time("1795348800123456789", format) == MS);
    for (const TimeFormat format : {TimeFormat::date, TimeFormat::any})
        for (const char* text : {"2026-11-22T12:00:00.123Z", "2026-11-22 12:00:00,123", "22.11.2026 12:00:00.123"})
            CHECK(*decode_time(text, format) == MS);
    for (const char* bad : {"", "x", "1e300", "nan", "9223372036854775807"})
        CHECK_MESSAGE(!decode_time(bad, TimeFormat::seconds).ok(), bad);
}

TEST_CASE("a bad row is named and left out, the others are taken") {
    Fixture f;
    const http::Response answer =
        f.post("1:metric:m,2:time:unix_s", "1,1795348800\nx,1795348800\n2\n3,1795348801\n4,never\n\"5,1\n6,1795348802");
    CHECK(answer.status == 400);
    CHECK(answer.body.find("line 2") != std::string::npos);
    CHECK(answer.body.find("4 lines rejected, 3 samples stored") != std::string::npos);
    CHECK(f.recorder.rows.size() == 3);
    CHECK(f.stats.snapshot().refused_total == 4);
}

TEST_CASE("a format that says nothing sensible is refused") {
    for (const char* format : {"", "x", "1:metric", "0:metric:m", "1001:metric:m", "1:metric:", "1:label:a",
                               "1:time:unix_s", "1:metric:m,2:time:never", "1:metric:m,2:time:unix_s,3:time:unix_s",
                               "1:value:m", "1:metric:m,2:label:__name__", "1:metric:m,2:time:custom:2006"}) {
        CAPTURE(format);
        Fixture f;
        CHECK(f.post(format, "1,2,3").status == 400);
        CHECK(f.recorder.rows.empty());
        CHECK(f.stats.snapshot().refusals[0].reason == "parameter");
    }
    Fixture f;
    CHECK(f.post("1:metric:m", "1", "novalue").status == 400);
}

TEST_CASE("a row beyond the limit does not take the ones behind it along") {
    Fixture f;
    CHECK(f.post("1:metric:m", "1\n" + std::string(2'000, ',') + "\n2\n\"" + std::string(2 << 20, 'x') + "\"\n3")
              .status == 400);
    CHECK(f.recorder.rows.size() == 3);
}

TEST_CASE("rows of spreadsheets and databases are read as their writers meant them") {
    const std::string expected = R"(t{room="attic"} 1795348800000 21.5)";
    for (const char* body : {
             "2026-11-22T12:00:00Z;attic;21,5\r\n",                                    // semicolons
             "2026-11-22T12:00:00Z\tattic\t21,5\n",                                    // tabs
             "2026-11-22T12:00:00Z, attic, 21.5\n",                                    // blanks behind commas
             "2026-11-22T12:00:00Z , \"attic\" , \"21,5\"\n",                          // quotes around a decimal comma
             "2026-11-22 12:00:00,attic,21.5\r\n,,\r\n,,\r\n",                         // empty last rows
             "time,room,temperature\r\n2026-11-22T12:00:00Z,attic,21.5\r\n",           // a title row
             "Measured in 2026\n\nTime;Room;Temp\n22.11.2026 12:00;attic;21,5\n",      // a title above it
             "sep=;\r\n22.11.26 12:00;attic;21,5\r\n",                                 // Excel's own first line
             "11/22/2026 12:00:00 PM,attic,21.5\n11/22/2026 12:01:00 PM,attic,n/a\n",  // no value
         }) {
        CAPTURE(body);
        Fixture f;
        const http::Response answer = f.post("1:time:rfc3339,2:label:room,3:metric:t", body);
        REQUIRE(f.recorder.rows.size() == 1);
        CHECK(f.rows()[0] == expected);
        CHECK(answer.status == 204);
    }
}

TEST_CASE("21,5 is never 21: it is a number, or the request is refused with what to say") {
    Fixture f;
    const http::Response refused = f.post("1:time:unix_s,2:metric:t", "1795348800,21,5\n1795348801,22,0\n");
    CHECK(refused.status == 400);
    CHECK(refused.body.find("21,5 could be one number or two columns") != std::string::npos);
    CHECK(f.recorder.rows.empty());
    CHECK(f.post("1:time:unix_s,2:metric:t", "1795348800,21,5\n", "", {{"decimal", "point"}}).status == 204);
    CHECK(f.rows().back() == "t 1795348800000 21");
    // a title row, or another row, tells that there are further columns
    CHECK(f.post("1:time:unix_s,2:metric:t", "time,t,humidity\n1795348800,21,48\n").status == 204);
    CHECK(f.post("1:time:unix_s,2:metric:t", "1795348800,21,48\n1795348801,21.5,48\n").status == 204);
    CHECK(f.post("1:metric:t", "21,5;attic\n").status == 204);
    CHECK(f.rows().back() == "t 1795348800000 21.5");
}

TEST_CASE("a value with two readings is settled by the other rows or by the request, else refused") {
    Fixture f;
    const std::string format = "1:label:room,2:metric:t";
    CHECK(f.post(format, "a;1,234\nb;21,5\n").status == 204);
    CHECK(f.rows()[0] == R"(t{room="a"} 1795348800000 1.234)");
    const http::Response refused = f.post(format, "a;1,234\nb;2\n");
    CHECK(refused.status == 400);
    CHECK(refused.body.find("line 1: 1,234 is ambiguous; write 1234 or 1.234; or add decimal=comma") !=
          std::string::npos);
    CHECK(f.post(format, "a;1,234\n", "", {{"decimal", "point"}}).status == 204);
    CHECK(f.rows().back() == R"(t{room="a"} 1795348800000 1234)");
    const std::string dated = "1:time:date,2:metric:t";
    CHECK(f.post(dated, "01/11/2026,1.5\n").body.find("ambiguous") != std::string::npos);
    CHECK(f.post(dated, "01/11/2026,1.5\n13/11/2026,2.5\n").status == 204);
    CHECK(f.rows().back() == "t 1794528000000 2.5");
    CHECK(f.post(dated, "01/11/2026 12:00,1.5\n", "", {{"dates", "day_first"}, {"zone", "+01:00"}}).status == 204);
    CHECK(f.rows().back() == "t 1793530800000 1.5");
    CHECK(f.post(dated, "17.12.2026 12:00,1.5\n", "", {{"zone", "Europe/Berlin"}}).status == 204);
    CHECK(f.rows().back() == "t 1797505200000 1.5");
    CHECK(f.post(dated, "17.12.2026,1\n", "", {{"zone", "Europe/Atlantis"}}).body.find("Europe/Berlin") !=
          std::string::npos);
    CHECK(f.post(dated, "1,1", "", {{"separator", "dot"}}).body.find("separator=dot must be one of") !=
          std::string::npos);
}

TEST_CASE("a dry run stores nothing, tells what would be, and suggests a format") {
    Fixture f;
    const http::Response answer = f.post("",
                                         "Time;Room;Temperature (\u00B0C)\n22.11.2026 12:00;attic;21,5\n22.11.2026 "
                                         "12:01;attic;x\n1.1.2001 12:00;attic;3\n",
                                         "", {{"dry", "1"}});
    CHECK(answer.status == 200);
    CHECK(f.recorder.rows.empty());
    CHECK(f.stats.snapshot().refused_total == 0);
    const auto json = JsonView::parse(answer.body);
    REQUIRE(json.ok());
    const JsonView found = json->get("data");
    CHECK(found.string_or("format", "") == "1:time:auto,2:label:room,3:metric:temperature_c");
    CHECK(f.post("", "1;2\n3;4\n", "", {{"dry", "1"}}).body.find("no header row") != std::string::npos);
    const auto second = JsonView::parse(
        f.post("1:time:auto,2:label:room,3:metric:temperature_c",
               "Time;Room;T\n22.11.2026 12:00;attic;21,5\n22.11.2026 12:01;attic;x\n1.1.2001 12:00;attic;3\n", "",
               {{"dry", "1"}})
            .body);
    REQUIRE(second.ok());
    const JsonView told = second->get("data");
    CHECK(told.int_or("samples", 0) == 1);
    CHECK(told.int_or("samples_refused", 0) == 1);
    CHECK(told.int_or("lines_refused", 0) == 1);
    CHECK(told.string_or("first_refusal", "") == "line 3: \"x\" is not a number");
    CHECK(told.string_or("separator", "") == "semicolon");
    CHECK(told.string_or("decimal", "") == "comma");
    CHECK(told.get("titles").at(0).as_string() == "Time;Room;T");
    CHECK(told.get("shown").at(0).string_or("series", "") == R"(temperature_c{room="attic"})");
    CHECK(told.get("shown").at(0).int_or("time_ms", 0) == 1'795'348'800'000);
}
