// Jaeger's, Zipkin's and Tempo's APIs against the behavior of the originals.
#include "api/trace_fixture.h"

namespace belfry::api {
namespace {

using model::SpanKind;
using model::SpanStatus;

struct Fixture : tests::TraceFixture {
    Fixture() {
        traces.add({.trace = 0xef,
                    .id = 1,
                    .name = "Call",
                    .service = "Front",
                    .start_ms = 2'000,
                    .duration_ms = 10,
                    .attributes = {{"route", std::string("/Cart/Items")}},
                    .kind = SpanKind::client,
                    .status = SpanStatus::error,
                    .resource = {{"app.kubernetes.io/name", std::string("front")}}});
        traces.add({.trace = 0xef,
                    .id = 1,
                    .name = "serve",
                    .service = "back",
                    .start_ms = 6'000,
                    .duration_ms = 5,
                    .kind = SpanKind::server});
        traces.add({.trace = 0xef,
                    .id = 2,
                    .parent = 1,
                    .name = "query",
                    .service = "back",
                    .start_ms = 6'001,
                    .events = {{"exception", 0, {{"type", std::string("Timeout")}}},
                               {"exception", 1, {{"type", std::string("GaveUp")}}}}});
    }
    [[nodiscard]] JsonView json(const std::string& path, const tests::Parameters& params = {}) const {
        const http::Response response = get(path, params);
        CAPTURE(response.body);
        REQUIRE(response.status == 200);
        return JsonView::parse(response.body).value();
    }
    [[nodiscard]] JsonView spans_found(const std::string& query, const std::string& spss = "9") const {
        return json("/api/search", {{"q", query}, {"spss", spss}})
            .get("traces")
            .at(0)
            .get("spanSets")
            .at(0)
            .get("spans");
    }
};

}  // namespace

TEST_CASE("every tag and log field that Jaeger's API shows finds its span") {
    const Fixture f;
    size_t searches = 0;
    for (const std::string id : {"ab", "ef"}) {
        const JsonView trace = f.json("/api/traces/" + id).get("data").at(0);
        for (size_t i = 0; i < trace.get("spans").size(); ++i) {
            const JsonView span = trace.get("spans").at(i);
            const JsonView process = trace.get("processes").get(span.string_or("processID", ""));
            std::vector<JsonView> lists = {span.get("tags"), process.get("tags")};
            for (size_t k = 0; k < span.get("logs").size(); ++k)
                lists.push_back(span.get("logs").at(k).get("fields"));
            for (const JsonView& list : lists) {
                for (size_t k = 0; k < list.size(); ++k, ++searches) {
                    const JsonView value = list.at(k).get("value");
                    const std::string tag =
                        list.at(k).string_or("key", "") + ":" + value.as_string().value_or(value.dump());
                    CAPTURE(tag);
                    const JsonView found = f.json("/api/traces", {{"service", process.string_or("serviceName", "")},
                                                                  {"operation", span.string_or("operationName", "")},
                                                                  {"tag", tag}});
                    CHECK(found.get("data").size() == 1);
                }
            }
        }
    }
    CHECK(searches > 15);
    CHECK(f.json("/api/traces", {{"service", "back"}, {"tag", "type:Other"}}).get("data").size() == 0);
}

TEST_CASE("a server that shares its client's ID gets its own, and is not moved if the client timed out") {
    const Fixture f;
    const JsonView spans = f.json("/api/traces/ef").get("data").at(0).get("spans");
    const auto id = [&](size_t i) { return spans.at(i).string_or("spanID", ""); };
    const auto parent = [&](size_t i) { return spans.at(i).get("references").at(0).string_or("spanID", ""); };
    CHECK(id(0) == "0000000000000001");
    CHECK(id(1) != id(0));
    CHECK(parent(1) == id(0));
    CHECK(parent(2) == id(1));
    CHECK(spans.at(1).int_or("startTime", 0) == 6'000'000);
    CHECK(f.get("/api/v3/traces/ef").body.find(id(1)) != std::string::npos);
    const std::string tempo = f.get("/api/v2/traces/ef").body;
    const std::string shared = R"("spanId":"AAAAAAAAAAE=")";
    REQUIRE(tempo.find(shared) != std::string::npos);
    CHECK(tempo.find(shared) == tempo.rfind(shared));
}

TEST_CASE("Zipkin's criteria may match different spans of the service, and names ignore case") {
    const Fixture f;
    const auto count = [&](const tests::Parameters& params) {
        tests::Parameters all = {{"endTs", "10000"}};
        all.insert(all.end(), params.begin(), params.end());
        return f.json("/api/v2/traces", all).size();
    };
    CHECK(count({{"serviceName", "front"}, {"spanName", "call"}}) == 1);
    CHECK(count({{"serviceName", "back"}, {"spanName", "serve"}, {"annotationQuery", "exception"}}) == 1);
    CHECK(count({{"serviceName", "front"}, {"annotationQuery", "exception"}}) == 0);
    CHECK(count({{"annotationQuery", "error=declined and otel.status_code=ERROR"}}) == 1);
    const JsonView last = f.json("/api/v2/trace/ef").at(2);
    CHECK(last.string_or("traceId", "") == "00000000000000ef");
    const std::string annotation = last.get("annotations").at(0).string_or("value", "");
    CHECK(annotation == R"("exception":{"type":"Timeout"})");
    CHECK(count({{"serviceName", "back"}, {"annotationQuery", annotation}}) == 1);
    CHECK(f.json("/api/v2/spans", {{"serviceName", "FRONT"}}).dump() == R"(["Call"])");
}

TEST_CASE("an attribute of several events has one value: the one that matched, or the first") {
    const Fixture f;
    const auto shown = [&](const std::string& query) {
        return f.spans_found(query).at(0).get("attributes").at(0).get("value").string_or("stringValue", "");
    };
    CHECK(shown(R"({ name = "query" } | select(event.type))") == "Timeout");
    CHECK(shown(R"({ event.type = "GaveUp" })") == "GaveUp");
    CHECK(shown(R"({ event.type =~ "G.*" })") == "GaveUp");
}

TEST_CASE("TraceQL has comments and short IDs, and spss=0 returns all spans") {
    Fixture f;
    for (uint64_t id = 1; id <= 5; ++id)
        f.traces.add({.trace = 0x77, .id = id, .name = "a//b"});
    CHECK(f.spans_found("/* all */ { name = \"a//b\" // && false\n} // && { false }").size() == 5);
    CHECK(f.spans_found(R"({ trace:id = "77" })", "0").size() == 5);
    CHECK(f.spans_found(R"({ trace:id = "EF" && span:id = "2" })").size() == 1);
    CHECK(f.get("/api/search", {{"q", "{ } /* open"}}).status == 400);
}

TEST_CASE("Tempo's tags match substrings in any case, and tag names have slashes and limits") {
    const Fixture f;
    CHECK(f.json("/api/search", {{"tags", "route=cart/it service.name=ron"}}).get("traces").size() == 1);
    CHECK(f.json("/api/search", {{"tags", "route=c.rt"}}).get("traces").size() == 0);
    CHECK(f.get("/api/search/tag/resource.app.kubernetes.io/name/values").body == R"({"tagValues":["front"]})");
    CHECK(f.get("/api/v2/search/tag/a/b").status == 404);
    CHECK(f.json("/api/search/tags", {{"scope", "span"}, {"limit", "1"}}).get("tagNames").size() == 1);
    CHECK(f.json("/api/search/tag/rootName/values").get("tagValues").size() == 3);
}

}  // namespace belfry::api
