#include "ingest/otlp/spans.h"

#include "base/json.h"
#include "support/otlp.h"
#include "support/recorded_spans.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::tests::otlp;

namespace {

constexpr const char* PROTOBUF = "application/x-protobuf";
constexpr const char* JSON = "application/json";

struct Fixture {
    ManualClock clock{1'795'348'800'000};
    ingest::ReceiverStats stats{clock, "spans_test", "OTLP", ""};
    tests::RecordedSpans recorded;
    http::Router router;
    Fixture() {
        ingest::otlp::register_span_routes(router, recorded.sink(), stats, {.bytes_max = 1 << 20, .ratio_max = 10'000});
    }
    http::Response post(std::string body, const std::string& type = PROTOBUF, const std::string& encoding = "") {
        http::Request request;
        request.method = "POST";
        request.path = "/v1/traces";
        request.headers["content-type"] = type;
        request.content_encoding = encoding;
        request.body = std::move(body);
        return router.find("POST", request.path).route->handler(request);
    }
};

std::string one_span() {
    const Message span = Message().text(1, std::string(16, '\x11')).text(2, std::string(8, '\x22')).text(5, "GET /");
    return Message().add(1, Message().add(1, resource("shop")).add(2, Message().add(2, span))).bytes;
}

constexpr std::string_view JSON_SPAN = R"({"resourceSpans":[{"resource":{"attributes":[{"key":"service.name",
 "value":{"stringValue":"shop"}}]},"scopeSpans":[{"scope":{"name":"lib"},"spans":[{"traceId":"5B8EFFF798038103D269B633813FC60C",
 "spanId":"eee19b7ec3c1b174","parentSpanId":"","name":"I'm a server span","startTimeUnixNano":"1544712660000000000",
 "endTimeUnixNano":1544712661000000000,"kind":2,"flags":257,"attributes":[{"key":"n","value":{"intValue":"7"}}],
 "events":[{"timeUnixNano":"1544712660500000000","name":"e"}],"links":[{"traceId":"5b8efff798038103d269b633813fc60c",
 "spanId":"eee19b7ec3c1b174"}],"status":{"code":"STATUS_CODE_ERROR","message":"no"},"a new field":[1]}]}]}]})";

}  // namespace

TEST_CASE("OTLP spans are taken in every coding, and the answer has the request's type") {
    Fixture f;
    for (const codec::Coding coding : {codec::Coding::identity, codec::Coding::gzip, codec::Coding::zstd}) {
        const http::Response out =
            f.post(codec::compress(coding, one_span()), PROTOBUF, std::string(codec::to_string(coding)));
        CHECK(out.status == 200);
        CHECK(out.content_type == PROTOBUF);
        CHECK(out.body.empty());
        REQUIRE(f.recorded.batch.spans.size() == 1);
        CHECK(f.recorded.batch.spans[0].name == "GET /");
    }
    CHECK(f.stats.snapshot().records_total == 3);
}

TEST_CASE("OTLP's JSON of spans is read with hex ids, numbers in quotes and unknown fields") {
    Fixture f;
    const http::Response out = f.post(std::string(JSON_SPAN), JSON);
    CHECK(out.status == 200);
    CHECK(out.content_type == JSON);
    CHECK(out.body == "{}");
    REQUIRE(f.recorded.batch.spans.size() == 1);
    const model::Span& span = f.recorded.batch.spans[0];
    CHECK(span.trace_id[0] == 0x5b);
    CHECK(span.parent_id == model::SpanId{});
    CHECK(span.kind == model::SpanKind::server);
    CHECK(span.status == model::SpanStatus::error);
    CHECK(span.status_message == "no");
    CHECK(span.flags == 257);
    CHECK(span.end_ns - span.start_ns == 1'000'000'000);
    CHECK(f.recorded.attributes(span.attributes) == std::vector<std::string>{"n=7"});
    CHECK(f.recorded.batch.events_of(span)[0].name == "e");
    CHECK(f.recorded.batch.links_of(span)[0].trace_id == span.trace_id);
}

TEST_CASE("spans that are refused in part are a partial success, all of them a 400") {
    Fixture f;
    f.recorded.outcome.refused = 1;
    f.recorded.outcome.first_message = "why";
    f.recorded.outcome.first_span = "which";
    const http::Response none = f.post(one_span());
    CHECK(none.status == 400);
    const std::string two = one_span() + one_span();
    CHECK(f.post(two).status == 200);
    const http::Response json = f.post(std::string(JSON_SPAN), JSON);
    CHECK(json.status == 400);
    CHECK(JsonView::parse(json.body)->string_or("message", "") == "1 of 1 spans rejected; first error: which: why");
    f.recorded.outcome.refused = 0;
    f.recorded.outcome.accepted = 0;
    CHECK(f.post("\x0a\x05").status == 400);
    CHECK(f.post(one_span(), "text/plain").status == 415);
    CHECK(f.post(codec::compress(codec::Coding::gzip, std::string(2 << 20, 'a')), PROTOBUF, "gzip").status == 413);
}

TEST_CASE("spans are to be sent again when the log is busy") {
    Fixture f;
    f.recorded.error = make_error(Code::try_again, "a full disk");
    const http::Response out = f.post(one_span());
    CHECK(out.status == 503);
    CHECK(out.headers.size() == 1);
}
