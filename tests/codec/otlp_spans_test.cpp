#include "codec/otlp_spans.h"

#include "codec/otlp_schema.h"
#include "codec/otlp_value.h"
#include "support/otlp.h"
#include "support/random_spans.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::codec;
using belfry::tests::otlp::Message;

namespace {

Message span_with(const Message& extra) {
    Message span;
    span.text(1, std::string(16, '\x11')).text(2, std::string(8, '\x22')).text(5, "GET /");
    span.bytes += extra.bytes;
    return span;
}

std::string request(const std::vector<Message>& spans) {
    Message scope;
    for (const Message& span : spans)
        scope.add(2, span);
    return Message().add(1, Message().add(2, scope)).bytes;
}

model::SpanBatch decoded(std::string_view message) {
    model::SpanBatch out;
    const Status status = decode_otlp_spans(message, out);
    REQUIRE_MESSAGE(status.ok(), (status.ok() ? "" : status.error().message));
    return out;
}

std::string refusal(std::string_view message) {
    model::SpanBatch out;
    const Status status = decode_otlp_spans(message, out);
    REQUIRE(!status.ok());
    return status.error().message;
}

}  // namespace

TEST_CASE("spans come back as they were encoded") {
    for (uint64_t seed = 1; seed <= 200; ++seed) {
        CAPTURE(seed);
        tests::RandomSpans random(seed);
        const model::SpanBatch batch = random.batch();
        std::string bytes;
        encode_otlp_spans(batch, bytes);
        const model::SpanBatch back = decoded(bytes);
        CHECK(tests::describe(back) == tests::describe(batch));
        std::string again;
        encode_otlp_spans(back, again);
        CHECK(again == bytes);
    }
}

TEST_CASE("attributes of every length come back, also where a length needs a second byte") {
    for (const size_t key_bytes : {0, 1, 60, 119, 123, 124, 125, 126, 127, 128, 300}) {
        for (const size_t value_bytes : {0, 1, 2, 60, 119, 123, 124, 125, 126, 127, 128, 129, 300}) {
            CAPTURE(key_bytes);
            CAPTURE(value_bytes);
            const std::string key(key_bytes, 'k');
            const std::string value(value_bytes, 'v');
            model::SpanBatch batch;
            batch.resources.emplace_back();
            batch.scopes.emplace_back();
            for (const int64_t number : {int64_t{0}, int64_t{127}, int64_t{128}, int64_t{-1}, INT64_MIN})
                batch.attributes.push_back({key, {.kind = model::ValueKind::integer, .integer = number}});
            batch.attributes.push_back({key, {.kind = model::ValueKind::text, .text = value}});
            batch.attributes.push_back({key, {.kind = model::ValueKind::bytes, .text = value}});
            batch.attributes.push_back({key, {}});
            batch.spans.push_back({.attributes = {0, static_cast<uint32_t>(batch.attributes.size())}});
            std::string bytes;
            encode_otlp_spans(batch, bytes);
            CHECK(tests::describe(decoded(bytes)) == tests::describe(batch));
        }
    }
}

TEST_CASE("the size of a span is known without encoding it") {
    const auto last_of = [](std::string_view message, uint32_t field) {
        std::string_view out;
        ProtoReader fields(message);
        while (fields.next())
            if (fields.field() == field) out = fields.bytes();
        return out;
    };
    for (uint64_t seed = 1; seed <= 100; ++seed) {
        CAPTURE(seed);
        tests::RandomSpans random(seed);
        model::SpanBatch batch = random.batch();
        for (const model::Span& span : std::vector(std::exchange(batch.spans, {}))) {
            batch.spans = {span};
            std::string bytes;
            encode_otlp_spans(batch, bytes);
            std::string_view found;
            ProtoReader resources(bytes);
            while (resources.next()) {  // other resources and scopes have no spans
                ProtoReader scopes(resources.bytes());
                while (scopes.next())
                    if (scopes.field() == 2 && !last_of(scopes.bytes(), 2).empty()) found = last_of(scopes.bytes(), 2);
            }
            CHECK(found.size() == otlp_span_bytes(batch, span));
        }
    }
}

TEST_CASE("spans of mixed order are put together by resource and scope") {
    model::SpanBatch batch;
    batch.resources.resize(2);
    batch.resources[1].schema_url = "second";
    for (const uint32_t resource : {1U, 0U, 1U})
        batch.scopes.push_back({.resource = resource});
    for (const uint32_t scope : {2U, 1U, 0U, 2U, 1U})
        batch.spans.push_back({.scope = scope, .name = "s"});
    std::string bytes;
    encode_otlp_spans(batch, bytes);
    const model::SpanBatch back = decoded(bytes);
    REQUIRE(back.spans.size() == 5);
    size_t second = 0;
    for (const model::Span& span : back.spans)
        second += back.resource_of(span).schema_url == "second" ? 1 : 0;
    CHECK(second == 3);
}

TEST_CASE("attributes of a span stay together when events stand between them") {
    Message fields;
    fields.attribute(9, "a", "1");
    fields.add(11, Message().text(2, "event").attribute(3, "of", "the event"));
    fields.attribute(9, "b", "2");
    fields.add(13, Message().attribute(4, "of", "the link"));
    fields.add(11, Message().text(2, "second"));
    const std::string bytes = request({span_with(fields)});
    const model::SpanBatch batch = decoded(bytes);
    const model::Span& span = batch.spans.at(0);
    REQUIRE(span.attributes.count == 2);
    CHECK(batch.attributes_of(span.attributes)[1].key == "b");
    REQUIRE(batch.events_of(span).size() == 2);
    CHECK(batch.attributes_of(batch.events_of(span)[0].attributes)[0].value.text == "the event");
    REQUIRE(batch.links_of(span).size() == 1);
    CHECK(batch.attributes_of(batch.links_of(span)[0].attributes)[0].value.text == "the link");
}

TEST_CASE("short ids stand at the end, and a long one invalidates only its span") {
    const model::SpanBatch batch = decoded(request({Message().text(1, "\x01\x02").text(2, "\x03")}));
    CHECK(batch.spans[0].trace_id == model::TraceId{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 2});
    CHECK(batch.spans[0].span_id == model::SpanId{0, 0, 0, 0, 0, 0, 0, 3});
    const std::string bytes =
        request({Message().text(2, "123456789"), Message().text(2, "1").text(4, "123456789"), Message().text(2, "1")});
    const model::SpanBatch mixed = decoded(bytes);
    REQUIRE(mixed.spans.size() == 3);
    CHECK(mixed.spans[0].span_id == model::SpanId{});
    CHECK(mixed.spans[1].span_id == model::SpanId{});
    CHECK(mixed.spans[2].span_id != model::SpanId{});
}

TEST_CASE("kinds and codes that this version does not know are the first ones") {
    const model::SpanBatch batch =
        decoded(request({span_with(Message().varint(6, 77).add(15, Message().varint(3, uint64_t{1} << 40)))}));
    CHECK(batch.spans[0].kind == model::SpanKind::unspecified);
    CHECK(batch.spans[0].status == model::SpanStatus::unset);
}

TEST_CASE("a torn or changed message of spans is refused or read, never more") {
    tests::RandomSpans random(7);
    std::string good;
    encode_otlp_spans(random.batch(), good);
    model::SpanBatch out;
    for (size_t i = 0; i < good.size(); i += 3) {
        (void)decode_otlp_spans(std::string_view(good).substr(0, i), out);
        std::string bad = good;
        bad[i] = static_cast<char>(~bad[i]);
        (void)decode_otlp_spans(bad, out);
    }
}

TEST_CASE("a short message cannot fill the memory with spans") {
    std::string scope;
    for (size_t i = 0; i < 3'000'000; ++i)
        scope += std::string_view("\x12\x00", 2);
    CHECK(refusal(Message().add(1, Message().text(2, scope)).bytes).find("decoded spans exceed ") != std::string::npos);
}

TEST_CASE("values are walked and written as JSON") {
    const Message list = Message().add(5, Message().add(1, Message().varint(3, 7)).add(1, Message().text(1, "x\"")));
    const Message map = Message().add(6, Message().add(1, Message().text(1, "k").add(2, list)).attribute(1, "l", "v"));
    model::AttributeValue value;
    REQUIRE(read_value(map.bytes, value).ok());
    CHECK(to_json(value) == R"({"k":[7,"x\""],"l":"v"})");
    ValueWalk walk(value);
    REQUIRE(walk.next());
    CHECK(walk.element().key == "k");
    CHECK(walk.element().value.kind == model::ValueKind::array);
    REQUIRE(walk.next());
    CHECK(walk.element().value.text == "v");
    CHECK(!walk.next());
    CHECK(to_json({}) == "null");
    CHECK(to_json({.kind = model::ValueKind::bytes, .text = "abc"}) == R"("YWJj")");
    std::string text;
    append_text(text, {.kind = model::ValueKind::real, .real = 0.5});
    append_text(text, {.kind = model::ValueKind::text, .text = " \"as it is\""});
    CHECK(text == "0.5 \"as it is\"");
}

TEST_CASE("values that are nested without an end are refused") {
    Message value = Message().varint(3, 1);
    for (int i = 0; i < VALUE_DEPTH_MAX; ++i)
        value = Message().add(5, Message().add(1, value));
    model::AttributeValue out;
    CHECK(read_value(value.bytes, out).ok());
    value = Message().add(5, Message().add(1, value));
    CHECK(!read_value(value.bytes, out).ok());
}

TEST_CASE("one bad value in OTLP's JSON costs at most its span") {
    std::string message;
    REQUIRE(codec::json_to_protobuf(R"({"resourceSpans":[{"scopeSpans":[{"spans":[
        {"traceId":"not hex","spanId":"01","name":"bad"},
        {"traceId":"01","spanId":"02","kind":"unheard of","attributes":[null,
            {"key":"a","value":{"intValue":25000000000000000000}},{"key":"b","value":{"intValue":"18446744073709551615"}},
            {"key":"c","value":{"doubleValue":-Infinity}},{"key":"d","value":{"stringValue":5}},
            {"key":"e","value":{"intValue":"many"}}]}]}]}]})",
                                    codec::export_trace_request(), message)
                .ok());
    const model::SpanBatch batch = decoded(message);
    REQUIRE(batch.spans.size() == 2);
    CHECK(batch.spans[0].trace_id == model::TraceId{});
    const auto attributes = batch.attributes_of(batch.spans[1].attributes);
    REQUIRE(attributes.size() == 5);
    CHECK(attributes[0].value.real == 25e18);
    CHECK(attributes[1].value.real == 0x1p64);
    CHECK(std::isinf(attributes[2].value.real));
    CHECK(attributes[3].value.text == "5");
    CHECK(attributes[4].value.text == "many");
    CHECK(codec::json_to_protobuf(R"({"resourceLogs":[{"scopeLogs":[{"logRecords":[{"traceId":"-"}]}]}]})",
                                  codec::export_logs_request(), message)
              .ok());
    CHECK_FALSE(codec::json_to_protobuf(R"({"resourceSpans":[{"scopeSpans":[{"spans":[{"name":"a}]}]}]})",
                                        codec::export_trace_request(), message)
                    .ok());
}

TEST_CASE("OTLP JSON may use the scope's field names from before version 0.15") {
    const std::tuple<const char*, const char*, const JsonMessage*> signals[] = {
        {"Spans", "spans", &export_trace_request()},
        {"Logs", "logRecords", &export_logs_request()},
        {"Metrics", "metrics", &export_metrics_request()}};
    for (const auto& signal : signals) {
        const auto converted = [&](std::string_view scope) {
            const auto& [name, items, request] = signal;
            const std::string json = fmt::format(
                R"({{"resource{0}":[{{"{1}{0}":[{{"{1}":{{"name":"a"}},"{2}":[{{}}]}}]}}]}})", name, scope, items);
            std::string out;
            REQUIRE(json_to_protobuf(json, *request, out).ok());
            return out;
        };
        CHECK(converted("instrumentationLibrary") == converted("scope"));
    }
}
