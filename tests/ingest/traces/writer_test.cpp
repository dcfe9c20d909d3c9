#include "ingest/traces/writer.h"

#include "codec/otlp_spans.h"
#include "codec/span_record.h"
#include "journal/segment_log.h"
#include "model/span_parts.h"
#include "model/span_text.h"
#include "support/faulty_file.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::ingest;

namespace {

constexpr int64_t NOW_MS = 1'795'348'800'000;
constexpr int64_t NOW_NS = NOW_MS * 1'000'000;
constexpr int64_t SECOND_NS = 1'000'000'000;

struct BehindClock : ManualClock {
    using ManualClock::ManualClock;
    bool is_behind = false;
    [[nodiscard]] bool behind() const override { return is_behind; }
};

struct Bench {
    tests::FaultyFileSystem files{1};
    BehindClock clock{NOW_MS};
    std::unique_ptr<queue::Queue> q;
    std::unique_ptr<queue::Consumer> reader;
    std::unique_ptr<SpanWriter> writer;
    model::SpanBatch batch;

    explicit Bench(const SpanConfig& config = {}, SpanRules rules = {}) {
        journal::JournalConfig journal;
        journal.directory = "/log";
        queue::QueueConfig queue_config;
        queue_config.disk_reserve_bytes = 0;
        q = queue::Queue::open(journal::SegmentLog::open(files, clock, journal, [](const Error&) {}).value(), clock,
                               queue_config)
                .value();
        reader = q->add_consumer({.name = "test", .topic = static_cast<uint32_t>(queue::Topic::spans)}).value();
        writer = std::make_unique<SpanWriter>(clock, *q, config, std::move(rules));
        batch.attributes = {{.key = "service.name", .value = {.kind = model::ValueKind::text, .text = "shop"}}};
        batch.resources = {{.attributes = {0, 1}}};
        batch.scopes.resize(1);
    }
    model::Span& add(std::string_view name, int64_t start_ns = NOW_NS) {
        model::Span span;
        span.trace_id.fill(0x11);
        span.span_id.fill(0x22);
        span.name = name;
        span.start_ns = start_ns;
        span.end_ns = start_ns + SECOND_NS;
        return batch.spans.emplace_back(span);
    }
    Result<SpanOutcome> write() {
        std::string message;
        codec::encode_otlp_spans(batch, message);
        batch.spans.clear();
        return writer->write("t1", std::move(message));
    }
    /// Names of the spans of the next record, as its bytes have them.
    std::vector<std::string> logged() {
        const auto records = reader->poll(0).value();
        std::vector<std::string> names;
        for (const queue::RecordPtr& record : records) {
            codec::DecodedSpans spans;
            REQUIRE(codec::decode_span_record(record->payload, spans).ok());
            CHECK(spans.tenant == "t1");
            for (const model::Span& span : spans.batch.spans)
                names.emplace_back(span.name);
            const auto live = std::static_pointer_cast<const codec::DecodedSpans>(record->decoded);
            REQUIRE(live);
            CHECK(live->message == spans.message);
            CHECK(live->batch.spans.size() == spans.batch.spans.size());
        }
        return names;
    }
};

}  // namespace

TEST_CASE("spans are in the log when the writer returns, with what consumers need beside them") {
    Bench b;
    b.add("a");
    b.add("b");
    const auto outcome = b.write();
    REQUIRE(outcome.ok());
    CHECK(outcome->accepted == 2);
    CHECK(outcome->refused == 0);
    CHECK(b.logged() == std::vector<std::string>{"a", "b"});
}

TEST_CASE("bad spans are refused by reason, the others are stored") {
    Bench b({.attributes_max = 16, .span_bytes_max = 1'000});
    b.add("first");
    b.add("no trace").trace_id = {};
    b.add("no span").span_id = {};
    b.add("of 1970", 5);
    b.add("no time", 0);
    b.add("of 2262", INT64_MAX - 2 * SECOND_NS);
    b.add("last");
    const auto outcome = b.write();
    REQUIRE(outcome.ok());
    CHECK(outcome->accepted == 2);
    CHECK(outcome->refused == 5);
    const auto count = [&](SpanRefusal reason) { return outcome->by_reason[static_cast<size_t>(reason)]; };
    CHECK(count(SpanRefusal::invalid_id) == 2);
    CHECK(count(SpanRefusal::invalid_time) == 1);
    CHECK(count(SpanRefusal::too_old) == 1);
    CHECK(count(SpanRefusal::too_far_ahead) == 1);
    CHECK(outcome->first_span == "\"no trace\" of shop, trace 00000000000000000000000000000000");
    CHECK(b.logged() == std::vector<std::string>{"first", "last"});
}

TEST_CASE("a span that ends before it begins has no duration") {
    Bench b;
    b.add("turned").end_ns = NOW_NS - SECOND_NS;
    REQUIRE(b.write().ok());
    codec::DecodedSpans spans;
    const auto records = b.reader->poll(0).value();
    REQUIRE(records.size() == 1);
    REQUIRE(codec::decode_span_record(records[0]->payload, spans).ok());
    CHECK(spans.batch.spans.at(0).end_ns == NOW_NS);
}

TEST_CASE("spans from the future come again while the clock is known to be behind") {
    Bench b;
    b.add("ahead", NOW_NS + 3'600 * SECOND_NS);
    CHECK(b.write()->refused == 1);
    b.clock.is_behind = true;
    b.add("ahead", NOW_NS + 3'600 * SECOND_NS);
    const auto outcome = b.write();
    REQUIRE(!outcome.ok());
    CHECK(outcome.error().code == Code::try_again);
    CHECK(b.logged().empty());
}

TEST_CASE("what is no message of spans is invalid, and a request without spans makes no record") {
    Bench b;
    CHECK(b.writer->write("t1", "\x0a\x05").error().code == Code::invalid);
    CHECK(b.writer->write("t1", "")->accepted == 0);
    CHECK(b.logged().empty());
}

TEST_CASE("what the log keeps of a span has no secrets") {
    Bench b({}, SpanRules::make({.secrets = {"mail"}}).value());
    b.add("GET /users/bob@mail.example");
    b.add("GET /");
    CHECK(b.write().value().accepted == 2);
    CHECK(b.logged() == std::vector<std::string>{"GET /users/[mail]", "GET /"});
}

TEST_CASE("a span beyond the size limits is truncated and kept, with its dropped counts") {
    const SpanConfig config{.attributes_max = 16, .span_bytes_max = 1'000};
    Bench b(config);
    std::string long_text;
    for (int i = 0; i < 2'000; ++i)
        long_text += "é";
    const auto add_attributes = [&](uint32_t count, std::string_view text) {
        const model::Rows rows{static_cast<uint32_t>(b.batch.attributes.size()), count};
        b.batch.attributes.insert(b.batch.attributes.end(), count,
                                  {.key = "k", .value = {.kind = model::ValueKind::text, .text = text}});
        return rows;
    };
    b.batch.events = {{.name = "log", .attributes = add_attributes(10, "v")},
                      {.name = "exception", .attributes = add_attributes(3, "v")}};
    b.batch.events.resize(102);
    b.add("many attributes").attributes = add_attributes(10, "v");
    b.batch.spans.back().events = {0, 2};
    b.add("long value").attributes = add_attributes(2, long_text);
    b.add("many events").events = {2, 100};
    CHECK(b.write()->accepted == 3);
    codec::DecodedSpans stored;
    const auto records = b.reader->poll(0).value();
    REQUIRE(codec::decode_span_record(records.at(0)->payload, stored).ok());
    const model::SpanBatch& batch = stored.batch;
    REQUIRE(batch.spans.size() == 3);
    for (const model::Span& span : batch.spans)
        CHECK_FALSE(check_span(batch, span, config, {.oldest_ns = 0, .newest_ns = INT64_MAX}).has_value());
    CHECK(batch.spans[0].attributes.count == 10);
    CHECK(batch.events_of(batch.spans[0])[0].dropped_attributes == 7);
    CHECK(batch.events_of(batch.spans[0])[1].attributes.count == 3);
    CHECK(batch.spans[1].name == "long value");
    CHECK(batch.attributes_of(batch.spans[1].attributes)[1].value.text == long_text.substr(0, 494));
    CHECK(batch.spans[2].events.count + batch.spans[2].dropped_events == 100);
}

TEST_CASE("the sample of a rejected span is redacted") {
    Bench b({}, SpanRules::make({.secrets = {"mail"}}).value());
    b.add("GET /users/ann@example.org", 1);
    std::string message;
    codec::encode_otlp_spans(b.batch, message);
    CHECK(b.writer->write("default", message).value().first_span.starts_with("\"GET /users/[mail]\""));
}

TEST_CASE("a part without a time or a service is stored") {
    Bench b;
    b.batch.resources[0].attributes = {};
    model::Span& part = b.add("");
    part.start_ns = part.end_ns = 0;
    part.flags = model::SPAN_UNTIMED;
    std::string message;
    codec::encode_otlp_spans(b.batch, message);
    REQUIRE(b.writer->write("default", message).value().accepted == 1);
    codec::DecodedSpans stored;
    REQUIRE(codec::decode_span_record(b.reader->poll(1'000, 1 << 20).value().at(0)->payload, stored).ok());
    CHECK(stored.batch.spans.at(0).start_ns == NOW_NS);
    CHECK(model::service_of(stored.batch, stored.batch.spans[0]) == "unknown_service");
}
