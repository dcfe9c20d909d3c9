#include "ingest/gelf/listener.h"

#include "ingest/gelf/datagrams.h"
#include "ingest/gelf/decode.h"
#include "support/datagrams.h"
#include "support/locked_lines.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

constexpr int64_t NOW_MS = 1'795'348'800'000;

std::string part(const std::string& id, int number, int count, std::string_view bytes) {
    std::string out = "\x1e\x0f" + id;
    out += static_cast<char>(number);
    out += static_cast<char>(count);
    out += bytes;
    return out;
}

}  // namespace

TEST_CASE("a message of GELF is a line with its fields") {
    tests::RecordedLines sink;
    ingest::LineBuilder lines = sink.begin("default");
    const auto add = [&](std::string_view json) { return ingest::gelf::decode(json, "10.0.0.7", 5, lines).ok(); };
    CHECK(add(R"({"version":"1.1","host":"web01","short_message":"no stock","full_message":"no stock\nat a.b",)"
              R"("timestamp":1795348740.25,"level":3,"_app":"shop","_user_id":42,"_free text":"x"})"));
    CHECK(add(R"({"short_message":"a","full_message":"b"})"));
    for (const char* bad : {"", "{}", "[]", "5", R"({"short_message":""})", R"({"host":"a"})"})
        CHECK_FALSE(add(bad));
    REQUIRE(sink.write(std::move(lines)).ok());
    REQUIRE(sink.lines.size() == 2);
    CHECK(sink.lines[0].stream == R"({app="shop",host="web01",service_name="shop"})");
    CHECK(sink.lines[0].text == "no stock\nat a.b");
    CHECK(sink.lines[0].time_ns == 1'795'348'740'250'000'000);
    CHECK(sink.lines[0].labels ==
          std::map<std::string, std::string>{
              {"severity", "err"}, {"user_id", "42"}, {"free_text", "x"}, {"detected_level", "error"}});
    CHECK(sink.lines[1].text == "a\nb");
    CHECK(sink.lines[1].time_ns == 5);
}

TEST_CASE("parts are joined in any order, compressed or not, and given up when one is missing") {
    ingest::gelf::Datagrams datagrams({});
    const auto add = [&](const std::string& bytes, int64_t now_ms = 0) {
        const auto out = datagrams.add(bytes, "10.0.0.7", now_ms);
        return out.ok() ? out->value_or("waits") : "refused";
    };
    const std::string packed = codec::compress(codec::Coding::gzip, "{\"a\":1}");
    CHECK(add("{}") == "{}");
    CHECK(add(packed) == "{\"a\":1}");
    CHECK(add(codec::compress(codec::Coding::deflate, "{\"b\":1}")) == "{\"b\":1}");
    CHECK(add(part("12345678", 1, 2, packed.substr(5))) == "waits");
    CHECK(add(part("87654321", 0, 2, "x")) == "waits");
    CHECK(add(part("12345678", 1, 2, packed.substr(5))) == "waits");
    CHECK(add(part("12345678", 0, 2, packed.substr(0, 5))) == "{\"a\":1}");
    CHECK(datagrams.drop_late(1'000) == 0);
    CHECK(datagrams.drop_late(10'000) == 1);
    for (const std::string& bad : {part("12345678", 2, 2, "x"), part("12345678", 0, 0, "x"), part("12345678", 0, 1, ""),
                                   std::string("\x1f\x8b torn")})
        CHECK(add(bad) == "refused");
    // what waits has a limit
    for (int i = 0; i < 400; ++i)
        CHECK(add(part(fmt::format("{:08}", i), 0, 2, std::string(60'000, 'x'))) == "waits");
    CHECK(datagrams.drop_late(0) > 100);
}

TEST_CASE("GELF comes by UDP and TCP") {
    ManualClock clock{NOW_MS};
    ingest::ReceiverStats stats{clock, "gelf_test", "GELF", ""};
    tests::LockedLines lines;
    const auto receiver =
        ingest::gelf::open({.listen = "127.0.0.1:0"},
                           {.clock = clock, .sink = lines, .stats = stats, .own_host = "here", .unpacked = {}})
            .value();
    const std::string all = stats.snapshot().listens_on;
    const net::Address address = net::Address::parse(all.substr(4, all.find(',') - 4)).value();
    REQUIRE(tests::DatagramSender(address).send(codec::compress(codec::Coding::gzip, R"({"short_message":"one"})")));
    tests::RawClient tcp(address.port);
    tcp.send(std::string("{\"short_message\":\n\"two\"}\0no json\0{\"short_message\":\"three\"}\0", 59));
    receiver->start();
    const auto found = lines.wait(3);
    REQUIRE(found.size() == 3);
    CHECK(found[0].stream == R"({host="here",service_name="unknown_service"})");
    receiver->stop();
    CHECK(stats.snapshot().refused_total == 1);
}

TEST_CASE("a line feed ends a GELF message on TCP, and bad values are repaired") {
    ManualClock clock{NOW_MS};
    ingest::ReceiverStats stats{clock, "gelf_test", "GELF", ""};
    tests::LockedLines lines;
    const auto receiver =
        ingest::gelf::open({.listen = "127.0.0.1:0"},
                           {.clock = clock, .sink = lines, .stats = stats, .own_host = "here", .unpacked = {}})
            .value();
    const std::string all = stats.snapshot().listens_on;
    tests::RawClient tcp(net::Address::parse(all.substr(4, all.find(',') - 4)).value().port);
    tcp.send("{\"short_message\":\"caf\xe9 {\"}\r\n{\"short_message\":\"trunc\n{\n\"short_message\":404\n}\n");
    receiver->start();
    const auto found = lines.wait(2);
    REQUIRE(found.size() == 2);
    CHECK(found[0].text == "caf\ufffd {");
    CHECK(found[1].text == "404");
}

TEST_CASE("a GELF level that is not an integer from 0 to 7 is kept") {
    using Labels = std::map<std::string, std::string>;
    const std::pair<std::string_view, Labels> cases[] = {
        {R"("3")", {{"severity", "err"}, {"detected_level", "error"}}},
        {"3.0", {{"severity", "err"}, {"detected_level", "error"}}},
        {R"("error")", {{"level", "error"}, {"detected_level", "error"}}},
        {R"("WARNING")", {{"level", "WARNING"}, {"detected_level", "warn"}}},
        {"50", {{"level", "50"}, {"detected_level", "error"}}},
        {R"("audit")", {{"level", "audit"}}},
        {"null", {}},
    };
    for (const auto& [level, labels] : cases) {
        const std::string json = fmt::format(R"({{"short_message":"a","level":{}}})", level);
        CAPTURE(json);
        tests::RecordedLines sink;
        ingest::LineBuilder lines = sink.begin("default");
        REQUIRE(ingest::gelf::decode(json, "10.0.0.7", 5, lines).ok());
        REQUIRE(sink.write(std::move(lines)).ok());
        CHECK(sink.lines.at(0).labels == labels);
    }
}

TEST_CASE("GELF custom fields are stored with or without an underscore") {
    tests::RecordedLines sink;
    ingest::LineBuilder lines = sink.begin("default");
    CHECK(ingest::gelf::decode(R"({"version":"1.1","short_message":"a","order":7,"_user":"ann"})", "h", 5, lines).ok());
    REQUIRE(sink.write(std::move(lines)).ok());
    CHECK(sink.lines.at(0).labels == std::map<std::string, std::string>{{"order", "7"}, {"user", "ann"}});
}
