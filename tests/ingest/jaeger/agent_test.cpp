#include "ingest/jaeger/agent.h"

#include "support/datagrams.h"
#include "support/http_fixture.h"
#include "support/recorded_spans.h"

#include <doctest/doctest.h>

#include <fstream>

using namespace belfry;
using std::string_literals::operator""s;  // NOLINT(misc-unused-using-decls): it does not see literals

namespace {

using Texts = std::vector<std::string>;

/// What a client sent; jaeger.mjs and jaeger.rb in tests/clients/otel-traces make these traces.
std::string sent_by(const std::string& client) {
    std::ifstream file("tests/fuzz/corpus/jaeger_call/" + client, std::ios::binary);
    return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}

struct Fixture {
    ManualClock clock{1'795'348'800'000};
    ingest::ReceiverStats stats{clock, "jaeger_agent_test", "Jaeger agent", ""};
    tests::RecordedSpans recorded;
    std::unique_ptr<ingest::DatagramReceiver> receiver =
        ingest::jaeger::open_agent(clock, {.listen = "127.0.0.1:0", .binary_listen = ""}, recorded.sink(), stats)
            .value();

    [[nodiscard]] const model::Span& span(std::string_view name) const {
        for (const model::Span& one : recorded.batch.spans)
            if (one.name == name) return one;
        FAIL("no span " << name);
        return recorded.batch.spans[0];
    }
};

}  // namespace

TEST_CASE("what Jaeger's clients send to the agent is stored, in Thrift's binary and compact protocols") {
    for (const std::string client : {"node_binary", "ruby_compact"}) {
        CAPTURE(client);
        Fixture f;
        const tests::DatagramSender sender(*f.receiver->address());
        CHECK(sender.send(sent_by(client)));
        f.receiver->start();
        CHECK(tests::eventually([&] { return f.stats.snapshot().records_total == 3; }));
        f.receiver->stop();
        CHECK(f.recorded.tenant == "default");
        const model::Span& query = f.span("SELECT carts");
        CHECK(query.kind == model::SpanKind::client);
        CHECK(query.status == model::SpanStatus::error);
        CHECK(query.parent_id == f.span("GET /cart").span_id);
        const Texts tags = f.recorded.attributes(query.attributes);
        REQUIRE(tags.size() >= 4);
        CHECK(Texts(tags.begin(), tags.begin() + 4) ==
              Texts{"db.system=sqlite", "rows=7", "share=0.5", "cached=false"});
        const auto links = f.recorded.batch.links_of(f.span("render"));
        REQUIRE(links.size() == 1);
        CHECK(links[0].span_id == query.span_id);
    }
}

TEST_CASE("datagrams that are no call of Jaeger's agent are counted, the others are stored") {
    Fixture f;
    const tests::DatagramSender sender(*f.receiver->address());
    const std::string whole = sent_by("ruby_compact");
    CHECK(sender.send("hits:1|c"));
    CHECK(sender.send(whole.substr(0, whole.size() / 2)));
    const std::string zipkin = "\x82\x81\x00\x0f"s + "emitZipkinBatch\x00"s;
    CHECK(sender.send(zipkin));
    CHECK(sender.send(whole));
    f.receiver->start();
    CHECK(tests::eventually([&] { return f.stats.snapshot().records_total == 3; }));
    f.receiver->stop();
    const ingest::ReceiverSnapshot seen = f.stats.snapshot();
    CHECK(f.recorded.batch.spans.size() == 3);
    REQUIRE(seen.refusals.size() == 1);
    CHECK(seen.refusals[0].reason == "malformed");
    CHECK(seen.refusals[0].total == 3);
    CHECK(seen.refusals[0].message.find("emitZipkinBatch") != std::string::npos);
}

TEST_CASE("spans by datagram that the log refuses for good are counted") {
    Fixture f;
    f.recorded.error = make_error(Code::invalid, "no");
    const tests::DatagramSender sender(*f.receiver->address());
    CHECK(sender.send(sent_by("node_binary")));
    f.receiver->start();
    CHECK(tests::eventually([&] { return f.stats.snapshot().refused_total == 3; }));
}
