#include "ingest/syslog/listener.h"

#include "ingest/syslog/map.h"
#include "support/datagrams.h"
#include "support/locked_lines.h"

#include <doctest/doctest.h>

#include <set>

using namespace belfry;

namespace {

struct Fixture {
    ManualClock clock{1'795'348'800'000};
    ingest::ReceiverStats stats{clock, "syslog_test", "Syslog", ""};
    tests::LockedLines lines;
    std::unique_ptr<ingest::LineReceiver> receiver;

    explicit Fixture(ingest::syslog::SyslogConfig config = {}) {
        config.listen = {"127.0.0.1:0"};
        receiver =
            ingest::syslog::open(
                config, {.clock = clock, .sink = lines, .stats = stats, .own_host = "here", .accept_tls = nullptr})
                .value();
    }
    /// "tcp 127.0.0.1:41234, udp 127.0.0.1:41234"
    [[nodiscard]] net::Address address() const {
        const std::string all = stats.snapshot().listens_on;
        return net::Address::parse(all.substr(4, all.find(',') - 4)).value();
    }
};

}  // namespace

TEST_CASE("syslog by UDP, and by TCP with lines and with lengths") {
    Fixture f;
    tests::DatagramSender udp(f.address());
    REQUIRE(udp.send("<34>1 2026-11-22T11:59:00Z web01 su 42 - [a@1 tty=\"1\"] by UDP"));
    tests::RawClient tcp(f.address().port);
    tcp.send("<13>Nov 22 11:59:00 app: GET / HTTP/1.1\n12 <13>a: x\ny z19 <11>bad: caf\xE9 alarm\n\n");
    f.receiver->start();
    const auto lines = f.lines.wait(4);
    REQUIRE(lines.size() == 4);
    std::map<std::string, tests::RecordedLines::Line> by_text;
    for (const auto& line : lines)
        by_text[line.text] = line;
    const auto& first = by_text["by UDP"];
    CHECK(first.stream == R"({host="web01",service_name="su"})");
    CHECK(first.time_ns == 1'795'348'740'000'000'000);
    CHECK(first.labels.at("facility") == "auth");
    CHECK(first.labels.at("severity") == "crit");
    CHECK(first.labels.at("detected_level") == "fatal");
    CHECK(first.labels.at("pid") == "42");
    CHECK(first.labels.at("tty") == "1");
    CHECK(by_text["GET / HTTP/1.1"].stream == R"({host="here",service_name="app"})");
    CHECK(by_text.contains("x\ny z"));
    CHECK(by_text.contains("café alarm"));
    f.receiver->stop();
    CHECK(f.stats.snapshot().records_total == 4);
}

TEST_CASE("a device whose clock is not set gets the time of arrival, and keeps what it said") {
    Fixture f;
    tests::DatagramSender udp(f.address());
    REQUIRE(udp.send("<13>1 1970-01-01T00:00:07Z ap1 a - - up"));
    f.receiver->start();
    const auto lines = f.lines.wait(1);
    REQUIRE(lines.size() == 1);
    // the recorded sink takes all times from 1970 on
    CHECK(lines[0].text == "up");
    REQUIRE(udp.send("<13>*Mar  1 00:00:07.000: %SYS-5-RESTART: up"));
    const auto more = f.lines.wait(2);
    REQUIRE(more.size() == 2);
    CHECK(more[1].time_ns == 1'795'348'800'000'000'000);
    CHECK(more[1].labels.at("timestamp") == "Mar  1 00:00:07.000");
}

TEST_CASE("a log that is full for a while loses no line") {
    Fixture f;
    f.lines.fail(make_error(Code::try_again, "a full disk"));
    tests::RawClient tcp(f.address().port);
    tcp.send("<13>a: one\n<13>a: two\n");
    f.receiver->start();
    CHECK(f.lines.wait(0).empty());
    f.lines.fail(std::nullopt);
    CHECK(f.lines.wait(2).size() == 2);
}

TEST_CASE("a message that is too large is skipped, the next one is not") {
    ingest::syslog::SyslogConfig config;
    config.sockets.message_bytes_max = 100;
    Fixture f(config);
    tests::RawClient tcp(f.address().port);
    tcp.send("500007 <13>a: " + std::string(500'000, 'x') + "10 <13>a: two");
    tcp.end();
    f.receiver->start();
    const auto lines = f.lines.wait(1);
    REQUIRE(lines.size() == 1);
    CHECK(lines[0].text == "two");
}

TEST_CASE("a syslog timestamp that lags implausibly is replaced by the time of arrival") {
    Fixture f({.time_zone = "+02:00"});
    tests::RawClient tcp(f.address().port);
    tcp.send(
        "<13>Nov 22 12:00:00 router a: wrong zone\n<13>1 2026-11-19T12:00:00Z router a - - - wrong clock\n"
        "<13>1 2026-11-22T10:00:00Z router a - - - relayed late\n");
    f.receiver->start();
    const auto lines = f.lines.wait(3);
    REQUIRE(lines.size() == 3);
    CHECK(lines[0].time_ns == f.clock.now_ns());
    CHECK(lines[0].labels.at("timestamp") == "Nov 22 12:00:00");
    CHECK(lines[1].time_ns == f.clock.now_ns());
    CHECK(lines[2].time_ns == f.clock.now_ns() - 7'200'000'000'000);
}

TEST_CASE("a NUL ends a syslog message on TCP, and structured data alone is a message") {
    Fixture f;
    tests::RawClient tcp(f.address().port);
    const std::string nul(1, '\0');
    tcp.send("<13>a: one" + nul + "10 <13>a: x" + nul + "y<13>1 - h - - - [a@1 door=\"open\"]\n<13>a: two" + nul);
    f.receiver->start();
    std::set<std::string> texts;
    for (const auto& line : f.lines.wait(4))
        texts.insert(line.labels.contains("door") ? "door" : line.text);
    CHECK(texts == std::set<std::string>{"one", "x" + nul + "y", "door", "two"});
}

TEST_CASE("a syslog tag that names a secret does not hide the value from redaction") {
    const auto secrets = ingest::LineSecrets::make({.secrets = {"token"}}).value();
    ingest::syslog::MessageMapper mapper({}, [&](std::string_view text) { return secrets.redact(text); });
    const auto stored = [&](std::string_view message) {
        tests::RecordedLines sink;
        ingest::LineBuilder lines = sink.begin("default");
        mapper.add(lines.keep(std::string(message)), "h", lines.now_ns(), lines);
        REQUIRE(sink.write(std::move(lines)).ok());
        return sink.lines.at(0).stream + " " + secrets.redact(sink.lines.at(0).text);
    };
    CHECK(stored("<12>password: hunter2") == R"({host="h",service_name="unknown_service"} password: [token])");
    CHECK(stored("<12>shop: hunter2") == R"({host="h",service_name="shop"} hunter2)");
    for (const char* message :
         {"<12>Cookie: sid=hunter2", "<12>X-Auth-Token: hunter2", "<12>Nov 22 11:59:00 web01 api_key: hunter2"})
        CHECK(stored(message).find("hunter2") == std::string::npos);
}

TEST_CASE("a NUL-terminated syslog message keeps its lines") {
    const std::string nul(1, '\0');
    Fixture f;
    tests::RawClient tcp(f.address().port);
    tcp.send("<11>shop: one\nplain\n<11>shop: boom\n  try: x\nKeyError: 'k'" + nul + "<11>shop: last" + nul);
    f.receiver->start();
    std::set<std::string> texts;
    for (const auto& line : f.lines.wait(4))
        texts.insert(line.text);
    CHECK(texts == std::set<std::string>{"one", "plain", "boom\n  try: x\nKeyError: 'k'", "last"});
}
