#include "ingest/log_lines/listener.h"

#include "ingest/logs/record.h"
#include "support/recorded_lines.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

using Labels = std::map<std::string, std::string>;

struct Fixture {
    ManualClock clock{1'795'348'800'000};
    ingest::ReceiverStats stats{clock, "log_lines_test", "Log lines", ""};
    tests::RecordedLines recorded;
    http::Router router;
    Fixture() { ingest::log_lines::register_routes(router, recorded, stats); }
    http::Response post(const std::string& path,
                        std::string body,
                        const std::vector<std::pair<std::string, std::string>>& query = {}) {
        http::Request request;
        for (const auto& [name, value] : query)
            request.query.add(name, value);
        request.body = std::move(body);
        return router.find("POST", path).route->handler(request);
    }
};

}  // namespace

TEST_CASE("a record of JSON becomes a line: its text, its time, labels of its source, and its own") {
    Fixture f;
    const std::string record = R"({"@timestamp":"2026-11-22T12:00:00.123456789Z","message":"no stock","level":"error",)"
                               R"("service":{"name":"shop"},"http":{"status":500},"items":[1,2],"none":null})";
    CHECK(f.post("/insert/jsonline", record + "\r\n\n" + R"({"msg":"b","service":{"name":"shop"}})").status == 204);
    REQUIRE(f.recorded.lines.size() == 2);
    const auto& line = f.recorded.lines[0];
    CHECK(line.text == "no stock");
    CHECK(line.time_ns == 1'795'348'800'123'456'789);
    CHECK(line.stream == R"({service_name="shop"})");
    CHECK(line.labels ==
          Labels{{"detected_level", "error"}, {"http_status", "500"}, {"items", "[1,2]"}, {"level", "error"}});
    CHECK(f.recorded.lines[1].time_ns == f.recorded.now_ns);
}

TEST_CASE("a request may say which members are which, as VictoriaLogs has it") {
    Fixture f;
    CHECK(f.post("/insert/jsonline", R"({"log":{"message":"hi","level":"info"},"date":"0","stream":"a","pid":7})",
                 {{"_msg_field", "log.message"},
                  {"_time_field", "date"},
                  {"_stream_fields", "stream"},
                  {"ignore_fields", "log.*,pid"},
                  {"extra_fields", "dc=eu"}})
              .status == 204);
    REQUIRE(f.recorded.lines.size() == 1);
    CHECK(f.recorded.lines[0].stream == R"({dc="eu",service_name="unknown_service",stream="a"})");
    CHECK(f.recorded.lines[0].text == "hi");
    CHECK(f.recorded.lines[0].labels.empty());
    CHECK(f.post("/insert/jsonline", "{}", {{"extra_fields", "dc"}}).status == 400);
}

TEST_CASE("plain lines are lines, where records may stand among them") {
    Fixture f;
    const std::string body = "GET / 200\n{\"message\":\"a record\"}\n{ no record\n";
    CHECK(f.post("/api/v1/import/logs", body, {{"extra_label", "service=web"}}).status == 204);
    REQUIRE(f.recorded.lines.size() == 3);
    CHECK(f.recorded.lines[0].text == "GET / 200");
    CHECK(f.recorded.lines[1].text == "a record");
    CHECK(f.recorded.lines[2].text == "{ no record");
    CHECK(f.recorded.lines[2].stream == R"({service="web",service_name="web"})");

    const http::Response answer = f.post("/insert/jsonline", body);
    CHECK(answer.status == 400);
    CHECK(answer.body == "line 1: not a JSON object; 2 lines rejected, 1 stored");
    CHECK(f.stats.snapshot().refused_total == 2);
}

TEST_CASE("plain lines have the times that they tell") {
    Fixture f;
    constexpr int64_t SECOND_NS = 1'000'000'000;
    const std::string body =
        "begin\n2026-11-22T11:59:58Z no stock\n  at shop.c:7\nnext\n10.0.0.1 - - [22/Nov/2026:11:59:59 +0000] \"GET "
        "/\" "
        "200\n";
    CHECK(f.post("/api/v1/import/logs", body).status == 204);
    REQUIRE(f.recorded.lines.size() == 4);
    CHECK(f.recorded.lines[0].time_ns == f.recorded.now_ns);
    CHECK(f.recorded.lines[1].text.ends_with("no stock\n  at shop.c:7"));
    for (const size_t i : {1, 2})
        CHECK(f.recorded.lines[i].time_ns == 1'795'348'798 * SECOND_NS);
    CHECK(f.recorded.lines[3].time_ns == 1'795'348'799 * SECOND_NS);
}

TEST_CASE("a list of records brings what its records would, however it is written") {
    const std::string records[] = {
        R"([{"message":"a","n":{"b":"]}"}},{"message":"b"}])",
        "[\n  {\n    \"message\": \"a\",\n    \"n\": {\"b\": \"]}\"}\n  },\n  {\"message\": \"b\"}\n]\n",
        R"([{"message":"a","n":{"b":"]}"}}])"
        "\n"
        R"([{"message":"b"}])",
        "{\n  \"message\": \"a\",\n  \"n\": {\"b\": \"]}\"}\n}\n{\r\n  \"message\": \"b\"\r\n}\r\n",
    };
    for (const std::string& body : records) {
        CAPTURE(body);
        for (const std::string path : {"/insert/jsonline", "/api/v1/import/logs"}) {
            Fixture f;
            CHECK(f.post(path, body).status == 204);
            REQUIRE(f.recorded.lines.size() == 2);
            CHECK(f.recorded.lines[0].text == "a");
            CHECK(f.recorded.lines[0].labels == Labels{{"n_b", "]}"}});
            CHECK(f.recorded.lines[1].text == "b");
        }
    }
    Fixture f;
    CHECK(f.post("/api/v1/import/logs", R"([{"message":"a"},{"message")").body ==
          "unterminated JSON array; 1 lines rejected, 1 stored");
    CHECK(f.post("/api/v1/import/logs", R"([{"message":"a"}] no list)").status == 400);
    CHECK(f.post("/api/v1/import/logs", "[{a}] text").status == 204);
    CHECK(f.recorded.lines.back().text == "[{a}] text");
    CHECK(f.post("/api/v1/import/logs", "{\"message\": \"torn\nnext\n").status == 204);
    CHECK(f.recorded.lines.back().text == "next");
}

TEST_CASE("a list may come in blocks that end within a record") {
    const std::string body = "[\n{\n\"message\":\"a\"\n},\n{\n\"message\":\"b\"\n}\n]\n";
    for (size_t cut = body.find(":\"a") + 5; cut < body.size(); cut = body.find('\n', cut) + 1) {
        CAPTURE(cut);
        Fixture f;
        std::any memory;
        http::Request request;
        request.block = {.last = false, .lines_before = 0, .memory = &memory};
        request.body = body.substr(0, cut);
        const http::Handler& handler = f.router.find("POST", "/api/v1/import/logs").route->handler;
        CHECK(handler(request).status < 300);
        request.block = {.last = true, .lines_before = 1, .memory = &memory};
        request.body = body.substr(cut);
        CHECK(handler(request).status == 204);
        REQUIRE(f.recorded.lines.size() == 2);
        CHECK(f.recorded.lines[1].text == "b");
    }
}

TEST_CASE("records are read as programs write them into lines") {
    Fixture f;
    const std::string body = R"({"message":"NaN of \"NaN","took":NaN,"most":-Infinity},)"
                             "\n"
                             R"({"message":"b"} , )";
    CHECK(f.post("/insert/jsonline", body).status == 204);
    REQUIRE(f.recorded.lines.size() == 2);
    CHECK(f.recorded.lines[0].text == "NaN of \"NaN");
    CHECK(f.recorded.lines[0].labels == Labels{{"most", "-Infinity"}, {"took", "NaN"}});
}

TEST_CASE("a full log is told to whoever sends lines") {
    Fixture f;
    f.recorded.error = make_error(Code::try_again, "a full disk");
    CHECK(f.post("/api/v1/import/logs", "a").status == 503);
}

TEST_CASE("members are found as loggers of other languages name them") {
    const std::string records[] = {
        R"({"@t":"2026-11-22T12:00:00Z","@m":"no stock","@l":"Error"})",
        R"({"Timestamp":"2026-11-22T12:00:00Z","Level":"Error","RenderedMessage":"no stock"})",
        R"({"event":"no stock","level":"error","timestamp":"2026-11-22T12:00:00Z"})",
        R"({"level":50,"time":1795348800000,"msg":"no stock"})",
        R"({"t":{"$date":"2026-11-22T12:00:00Z"},"level":"E","severity":"error","msg":"no stock"})",
    };
    for (const std::string& record : records) {
        CAPTURE(record);
        Fixture f;
        CHECK(f.post("/insert/jsonline", record).status == 204);
        REQUIRE(f.recorded.lines.size() == 1);
        CHECK(f.recorded.lines[0].text == "no stock");
        CHECK(f.recorded.lines[0].time_ns == 1'795'348'800'000'000'000);
        CHECK(f.recorded.lines[0].labels.at("detected_level") == "error");
    }
}

TEST_CASE("times of records have many forms") {
    using ingest::record_time_ns;
    constexpr int64_t SECOND_NS = 1'000'000'000;
    for (const std::string text : {"1795348800", "1795348800000", "1795348800000000", "1795348800000000000",
                                   "1795348800.0", "2026-11-22T12:00:00Z", "2026-11-22T13:00:00+01:00"}) {
        CAPTURE(text);
        CHECK(record_time_ns(text) == 1'795'348'800 * SECOND_NS);
    }
    CHECK(record_time_ns("0") == 0);
    CHECK(record_time_ns("") == 0);
    CHECK(record_time_ns("1795348800.25") == 1'795'348'800 * SECOND_NS + SECOND_NS / 4);
    CHECK_FALSE(record_time_ns("soon").has_value());
    CHECK_FALSE(record_time_ns("1e300").has_value());
}

TEST_CASE("a time that is none stays with its line") {
    Fixture f;
    CHECK(f.post("/insert/jsonline", R"({"message":"a","time":"soon"})").status == 204);
    REQUIRE(f.recorded.lines.size() == 1);
    CHECK(f.recorded.lines[0].time_ns == f.recorded.now_ns);
    CHECK(f.recorded.lines[0].labels == Labels{{"time", "soon"}});
}

TEST_CASE("a guessed timestamp costs no line of an import") {
    Fixture f;
    f.recorded.oldest_ns = f.recorded.now_ns - 86'400'000'000'000;
    const std::string body = R"(ERROR certificate expired 2025-03-01 12:00:00
expires=2025-03-01T12:00:00Z
next
{"msg":"served","time":0.023}
{"msg":"booked","date":"2026-11-22"}
{"msg":"born","datetime":"2010-01-01T10:00:00Z"}
{"msg":"unset","time":"0001-01-01T00:00:00Z"}
{"msg":"query","time":35,"ts":1795348800})";
    CHECK(f.post("/api/v1/import/logs", body).status == 204);
    REQUIRE(f.recorded.lines.size() == 8);
    for (const auto& line : f.recorded.lines)
        CHECK_MESSAGE(line.time_ns == f.recorded.now_ns, line.text);
    CHECK(f.recorded.lines[7].labels == Labels{{"time", "35"}});
    for (const char* old : {"2025-03-01T12:00:00Z a", R"({"msg":"a","@timestamp":"2025-03-01T12:00:00Z"})"})
        CHECK(f.post("/api/v1/import/logs", old).status == 400);
}

TEST_CASE("a JSON record with a byte that is not UTF-8 is still a record") {
    Fixture f;
    CHECK(f.post("/insert/jsonline", "{\"msg\":\"caf\xe9\"}").status == 204);
    CHECK(f.recorded.lines.at(0).text == "caf\ufffd");
}

TEST_CASE("ignored fields are removed from a record without a message, and from the sample of a malformed one") {
    Fixture f;
    const std::string body = R"({"a":{"b":"secret"},"list":[{"c":"secret","d":1}]})"
                             "\n"
                             R"({"a":"secret)";
    CHECK(f.post("/insert/jsonline", body, {{"ignore_fields", "a,list.c"}}).status == 400);
    CHECK(f.recorded.lines.at(0).text == R"({"list":[{"d":1}]})");
    CHECK(f.recorded.lines.at(0).labels == Labels{{"list", R"([{"d":1}])"}});
    CHECK(f.stats.snapshot().refusals.at(0).sample.empty());
}

TEST_CASE("timestamps of Python, Log4j and journalctl records are read") {
    for (const std::string time :
         {R"("instant":{"epochSecond":1795348790,"nanoOfSecond":500000000})", R"("time":1795348790500.0)",
          R"("time":"22/Nov/2026:13:59:50.5 +0200")", R"("time":"2026-11-22 12:59:50.5 +0100 CET")",
          R"("record":{"time":{"timestamp":1795348790.5}})", R"("__REALTIME_TIMESTAMP":"1795348790500000")",
          R"("asctime":"2026-11-22 11:59:50,500Z")"}) {
        Fixture f;
        f.post("/insert/jsonline", R"({"msg":"a",)" + time + "}");
        CHECK_MESSAGE(f.recorded.lines.at(0).time_ns == 1'795'348'790'500'000'000, time);
    }
}

TEST_CASE("levels of journalctl, MongoDB, PostgreSQL and loguru records are read") {
    const std::pair<std::string, std::string> cases[] = {
        {R"({"MESSAGE":"a","PRIORITY":"3"})", "error"},
        {R"({"MESSAGE":"level=warn a","PRIORITY":"6"})", "warn"},
        {R"({"msg":"a","priority":3})", ""},
        {R"({"t":{"$date":"2026-11-22T11:59:50.500+00:00"},"s":"E","msg":"a"})", "error"},
        {R"({"t":{"$date":"2026-11-22T11:59:50.500+00:00"},"s":"D2","msg":"a"})", "debug"},
        {R"({"error_severity":"LOG","message":"statement: select error from t"})", "info"},
        {R"({"error_severity":"ERROR","message":"division by zero"})", "error"},
        {R"({"text":"a","record":{"level":{"name":"WARNING"}}})", "warn"},
        {R"({"s":"E","msg":"a"})", ""}};
    for (const auto& [record, level] : cases) {
        Fixture f;
        f.post("/insert/jsonline", record);
        Labels labels = f.recorded.lines.at(0).labels;
        CHECK(labels["detected_level"] == level);
    }
}

TEST_CASE("an imported syslog file has the hosts and programs of a tailed one") {
    const std::string body = "2026-11-22T11:59:00Z db kernel: one\n2026-11-22T11:59:01Z db cron[7]: two\n";
    Fixture f;
    CHECK(f.post("/api/v1/import/logs", body).status == 204);
    CHECK(f.post("/api/v1/import/logs", body, {{"extra_label", "service=os"}, {"extra_label", "host=a"}}).status ==
          204);
    CHECK(f.post("/api/v1/import/logs", "2026-11-22T11:59:00Z Connection failed: timeout\n").status == 204);
    const auto& lines = f.recorded.lines;
    REQUIRE(lines.size() == 5);
    CHECK(lines[0].stream == R"({host="db",service_name="kernel"})");
    CHECK(lines[1].text == "two");
    CHECK(lines[1].time_ns == 1'795'348'741'000'000'000);
    CHECK(lines[3].stream == R"({host="a",service="os",service_name="os"})");
    CHECK(lines[3].labels == Labels{{"hostname", "db"}, {"pid", "7"}, {"program", "cron"}});
    CHECK(lines[4].text.ends_with("Connection failed: timeout"));
}

TEST_CASE("a value of an array that is no object costs no record, and is not quoted in the error") {
    Fixture f;
    const http::Response answer = f.post("/insert/jsonline", R"([{"msg":"a"}, "secret {", null, 5,{"msg":"b"}])");
    CHECK(answer.status == 400);
    CHECK(answer.body == "the array contains a value that is not an object; 3 lines rejected, 2 stored");
}

TEST_CASE("a long name is not repeated for each member of its object") {
    Fixture f;
    const std::string name(300, 'k');
    CHECK(f.post("/insert/jsonline", R"({"msg":"a",")" + name + R"(":{"b":1,"c":2}})").status == 204);
    CHECK(f.recorded.lines.at(0).labels == Labels{{name, R"({"b":1,"c":2})"}});
}
