#include "api/pixie/pxl_fixture.h"
#include "codec/otlp_spans.h"

#include <doctest/doctest.h>

namespace belfry::tests {
namespace {

constexpr std::string_view EXPORTED_GAUGE = "px.otel.metric.Gauge(name='a.b', value=df.latency)";

http::Response run_export(const PxlFixture& fixture,
                          std::string_view data,
                          std::string_view endpoint = "None",
                          std::string_view resource = "{'service.name': df.req_path}") {
    JsonWriter json;
    json.begin_object().field("script", fmt::format("import px\ndf = px.DataFrame('http_events')\n"
                                                    "px.export(df, px.otel.Data({}, [{}], {}))\n",
                                                    resource, data, endpoint));
    return fixture.post(json.end_object().take());
}

void check_export_error(const http::Response& response, std::string_view message) {
    CHECK(response.status >= 400);
    CHECK_MESSAGE(response.body.find(message) != std::string::npos, response.body);
}

}  // namespace

TEST_CASE("px.export sends more rows than a displayed table has, in several requests") {
    PxlFixture fixture;
    fixture.requests->rows.resize(10'001, {.path = std::string(60, 'p')});
    CHECK(PxlFixture::rows_of(run_export(fixture, EXPORTED_GAUGE)) == R"([["metrics",10001,0,""]])");
    CHECK(fixture.ingested.size() == 2);
    CHECK(fixture.memory->used() == 0);
}

TEST_CASE("px.export repeats a span for each listed service and restricts payloads") {
    PxlFixture fixture;
    fixture.identity = {.role = http::Role::read, .user = "ann", .roles = {"pxl-export"}};
    fixture.requests->rows = {{.path = R"(["cart","pay"])", .body = "secret"}};
    const http::Response response =
        run_export(fixture, "px.otel.trace.Span(df.req_body, df.time_, df.time_ + 5, failed=df.req_path != '')", "None",
                   "{'service.name': px.Service(df.req_path)}");
    CHECK(PxlFixture::rows_of(response) == R"([["spans",2,0,""]])");
    REQUIRE(fixture.ingested.size() == 1);
    model::SpanBatch batch;
    REQUIRE(codec::decode_otlp_spans(fixture.ingested[0].body, batch).ok());
    REQUIRE(batch.spans.size() == 2);
    CHECK(batch.spans[0].name == "<restricted>");
    CHECK(batch.spans[0].status == model::SpanStatus::error);
}

TEST_CASE("px.export skips an aggregate of no rows, which has no time") {
    PxlFixture fixture;
    JsonWriter json;
    json.begin_object().field("script",
                              fmt::format("import px\ndf = px.DataFrame('http_events')\n"
                                          "df = df.agg(time_=('time_', px.max), latency=('latency', px.sum))\n"
                                          "px.export(df, px.otel.Data({{'service.name': 'a'}}, [{}]))\n",
                                          EXPORTED_GAUGE));
    CHECK(PxlFixture::rows_of(fixture.post(json.end_object().take())) == R"([["metrics",0,0,""]])");
    CHECK(fixture.ingested.empty());
}

TEST_CASE("px.export reports partial and complete rejections") {
    PxlFixture fixture;
    fixture.requests->rows.resize(3);
    fixture.ingest_response.body = "\x0a\x07\x08\x02\x12\x03old";
    CHECK(PxlFixture::rows_of(run_export(fixture, EXPORTED_GAUGE)) == R"([["metrics",1,2,"old"]])");
    fixture.ingest_response.status = 503;
    fixture.ingest_response.body = "\x12\x04slow";
    check_export_error(run_export(fixture, EXPORTED_GAUGE), "local store failed after 0 were exported: HTTP 503: slow");
}

TEST_CASE("px.export uses TLS unless the endpoint is insecure, and keeps to the query's deadline") {
    PxlFixture fixture;
    fixture.requests->rows.resize(1);
    std::string sent;
    fixture.fetch = [&](const http::Url& url, const http::FetchRequest& request) {
        sent = fmt::format("{} {}{} {}", url.scheme, url.authority(), request.target, request.timeout_ms);
        return http::FetchResponse{.status = 200};
    };
    CHECK(run_export(fixture, EXPORTED_GAUGE, "px.otel.Endpoint('otel.test:4318')").status == 200);
    CHECK(sent == "https otel.test:4318/v1/metrics 5000");
    CHECK(run_export(fixture, EXPORTED_GAUGE, "px.otel.Endpoint('otel.test/a', {}, True, 999)").status == 200);
    CHECK(sent == "http otel.test/a/v1/metrics 120000");
    CHECK(fixture.ingested.empty());
}

TEST_CASE("px.export rejects invalid arguments before it sends anything") {
    PxlFixture fixture;
    fixture.requests->rows.resize(1);
    const std::pair<std::string_view, std::string_view> cases[] = {
        {"", "'data' must not be empty"},
        {"1", "must be a Gauge, a Summary or a Span"},
        {"px.otel.metric.Gauge('1a', df.share)", "must match"},
        {"px.otel.metric.Gauge('a', df.req_path)", "'value' must be of type FLOAT64"},
        {"px.otel.metric.Gauge('a', df.share, attributes={'p': df.upid})", "the attribute 'p' must be"},
        {"px.otel.metric.Summary('a', df.latency, df.share, {})", "must not be empty"},
        {"px.otel.metric.Summary('a', df.latency, df.share, {50.0: df.share})", "from 0.0 to 1.0"},
        {"px.otel.trace.Span('a', df.time_, df.time_, kind=6)", "'kind' must be"},
    };
    for (const auto& [data, message] : cases)
        check_export_error(run_export(fixture, data), message);
    check_export_error(run_export(fixture, EXPORTED_GAUGE, "None", "{}"), "service.name");
    check_export_error(run_export(fixture, EXPORTED_GAUGE, "px.otel.Endpoint('a b')"), "'url' must have the form");
    check_export_error(run_export(fixture, EXPORTED_GAUGE, R"(px.otel.Endpoint('a', {'k': 'v\nx'}))"), "control");
    check_export_error(run_export(fixture, EXPORTED_GAUGE, "px.otel.Endpoint('a', {'Host': 'b'})"), "cannot be set");
    check_export_error(fixture.post(R"json({"script":"import px\npx.export(1, 2)","export":false})json"), "disabled");
    check_export_error(fixture.post(R"({"script":"","export":"false"})"), "must be true or false");
    CHECK(fixture.ingested.empty());
}

}  // namespace belfry::tests
