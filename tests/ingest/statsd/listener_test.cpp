#include "ingest/statsd/listener.h"

#include "support/datagrams.h"
#include "support/http_fixture.h"
#include "support/recorded_lines.h"
#include "support/recording_sink.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

struct Fixture {
    ManualClock clock{1'795'348'801'000};
    ingest::ReceiverStats stats{clock, "statsd_test", "statsd", ""};
    tests::RecordingSink recorder;
    tests::RecordedLines logs;
    std::unique_ptr<ingest::statsd::StatsdReceiver> receiver =
        ingest::statsd::StatsdReceiver::open(clock, {.listen = "127.0.0.1:0"}, recorder.sink(), logs, stats).value();

    [[nodiscard]] uint64_t refused(const std::string& reason) const {
        for (const auto& r : stats.snapshot().refusals) {
            if (r.reason == reason) return r.total;
        }
        return 0;
    }
};

}  // namespace

TEST_CASE("datagrams and streams are counted, and written at the stop") {
    Fixture f;
    f.receiver->start();
    const tests::DatagramSender sender(*f.receiver->udp());
    CHECK(sender.send("hits:1|c\nhits:2|c|#a:b\n"));
    CHECK(sender.send("fuel:0.5|g"));
    CHECK(sender.send("_e{1,1}:a|b\n_sc|x|0\nbad"));
    tests::RawClient tcp(f.receiver->tcp()->port);
    tcp.send("hits:4|c\nt:1:2:3|ms");
    tcp.end();
    CHECK(tcp.closed_by_peer());
    CHECK(tests::eventually([&] { return f.stats.snapshot().records_total == 9 && f.refused("malformed") == 1; }));
    f.clock.advance_ms(2'000);
    f.receiver->stop();
    REQUIRE(f.recorder.rows.size() == 8);
    CHECK(f.recorder.rows[0].series == "hits");
    CHECK(f.recorder.rows[0].value == 0);
    CHECK(f.recorder.rows[1].value == 5);
    CHECK(f.recorder.rows[1].time_ms == 1'795'348'803'000);
    CHECK(f.recorder.rows[3].series == R"(hits{a="b"})");
    CHECK(f.recorder.rows[4].series == "fuel");
    CHECK(f.recorder.rows[5].series == "x");
    CHECK(f.recorder.metadata.size() == 5);
    CHECK(f.recorder.metadata[0].type == model::MetricType::counter);
    CHECK(f.logs.lines.at(0).text == "a\nb");
    CHECK(f.stats.snapshot().listens_on.find("udp 127.0.0.1:") != std::string::npos);
}

TEST_CASE("an interval ends by the clock") {
    Fixture f;
    f.receiver->start();
    const tests::DatagramSender sender(*f.receiver->udp());
    sender.send("hits:1|c");
    CHECK(tests::eventually([&] { return f.stats.snapshot().records_total == 1; }));
    f.clock.set_ms(1'795'348'812'345);
    sender.send("hits:1|c");  // wakes the thread
    CHECK(tests::eventually([&] { return f.stats.snapshot().records_total == 2; }));
    f.receiver->stop();
    CHECK(f.recorder.rows[1].time_ms == 1'795'348'810'000);
    CHECK(f.recorder.rows.back().value == 2);
}

TEST_CASE("a gauge from the future does not block other metrics, and Latin-1 is repaired") {
    Fixture f;
    const auto sink = [&](const ingest::WireBatch& batch) -> Result<ingest::WriteOutcome> {
        if (batch.samples.at(0).time_ms <= f.clock.now_ms()) return f.recorder.sink()(batch);
        return make_error(Code::try_again, "the server's clock appears to be 60 s behind");
    };
    f.receiver =
        ingest::statsd::StatsdReceiver::open(f.clock, {.listen = "127.0.0.1:0"}, sink, f.logs, f.stats).value();
    f.receiver->start();
    CHECK(tests::DatagramSender(*f.receiver->udp()).send("ahead:1|g|T1795399999\nfuel:2|g|#shop:caf\xe9"));
    CHECK(tests::eventually([&] { return f.stats.snapshot().records_total == 2; }));
    f.receiver->stop();
    REQUIRE(f.recorder.rows.size() == 1);
    CHECK(f.recorder.rows[0].series == R"(fuel{shop="café"})");
    CHECK(f.refused("too_far_ahead") == 1);
}

TEST_CASE("a statsd event becomes a log line") {
    Fixture f;
    ingest::SocketIntake::Chunk chunk;
    chunk.bytes =
        "_e{3,6}:a|b|c|d\\ne|d:1795348700|h:web-1|t:error|p:low|#service:shop,order:7\n"
        "_e{4,1}:café|x\n_e{5,0}:title|\n_e{0,1}:|x\n_e{1}:a|b\n_e{\n_e{1,1}:a|b|d:soon\n";
    f.receiver->take(chunk);
    f.receiver->flush(f.clock.now_ms());
    REQUIRE(f.logs.lines.size() == 3);
    CHECK(f.logs.lines[0].stream == R"({event_source="statsd",host="web-1",service="shop",service_name="shop"})");
    CHECK(f.logs.lines[0].text == "a|b\nc|d\ne");
    CHECK(f.logs.lines[0].time_ns == 1'795'348'700'000'000'000);
    CHECK(f.logs.lines[0].labels ==
          std::map<std::string, std::string>{{"detected_level", "error"}, {"order", "7"}, {"priority", "low"}});
    CHECK(f.logs.lines[1].text == "café\nx");
    CHECK(f.logs.lines[2].text == "title");
    CHECK(f.refused("malformed") == 4);
}
