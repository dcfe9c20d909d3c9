#include "ingest/elasticsearch/listener.h"

#include "base/json.h"
#include "support/recorded_lines.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

struct Fixture {
    ManualClock clock{1'795'348'800'000};
    ingest::ReceiverStats stats{clock, "elasticsearch_test", "Elasticsearch", ""};
    tests::RecordedLines recorded;
    http::Router router;
    Fixture() { ingest::elasticsearch::register_routes(router, clock, recorded, stats); }
    http::Response send(const std::string& method, const std::string& path, std::string body = "") {
        const http::RouteMatch match = router.find(method, path);
        REQUIRE(match.route != nullptr);
        http::Request request;
        request.path_params = match.path_params;
        request.body = std::move(body);
        return match.route->handler(request);
    }
};

}  // namespace

TEST_CASE("each action of a bulk request gets an answer of its own") {
    Fixture f;
    const http::Response answer = f.send(
        "POST", "/elasticsearch/shop/_bulk",
        "{\"create\":{}}\n{\"@timestamp\":\"2026-11-22T12:00:00Z\",\"message\":\"a\",\"host\":{\"name\":\"web\"}}\n"
        "{\"index\":{\"_index\":\"pay\"}}\n{ torn\n{\"delete\":{\"_id\":\"1\"}}\n");
    CHECK(answer.status == 200);
    CHECK(answer.has_header("X-Elastic-Product"));
    const JsonView told = JsonView::parse(answer.body).value();
    CHECK(told.bool_or("errors", false));
    const JsonView items = told.get("items");
    REQUIRE(items.size() == 3);
    CHECK(items.at(0).get("create").int_or("status", 0) == 201);
    CHECK(items.at(0).get("create").string_or("_index", "") == "shop");
    CHECK(items.at(1).get("index").int_or("status", 0) == 400);
    CHECK(items.at(2).get("delete").int_or("status", 0) == 400);
    REQUIRE(f.recorded.lines.size() == 1);
    CHECK(f.recorded.lines[0].text == "a");
    CHECK(f.recorded.lines[0].stream == R"({host_name="web",service_name="unknown_service"})");
    CHECK(f.stats.snapshot().refused_total == 2);
}

TEST_CASE("records come as other clients send them, too") {
    Fixture f;
    // winston-elasticsearch counts its attempts beside the action
    CHECK(f.send("POST", "/elasticsearch/_bulk", "{\"index\":{\"_index\":\"a\"},\"attempts\":0}\n{\"message\":\"a\"}\n")
              .status == 200);
    const http::Response answer = f.send("POST", "/elasticsearch/shop/_doc", "{\n  \"message\": \"b\"\n}");
    CHECK(answer.status == 201);
    CHECK(JsonView::parse(answer.body).value().string_or("result", "") == "created");
    CHECK(f.send("PUT", "/elasticsearch/shop/_doc/7", "no record").status == 400);
    REQUIRE(f.recorded.lines.size() == 2);
    CHECK(f.recorded.lines[1].text == "b");
}

TEST_CASE("what is no bulk request is refused, and a full log is told") {
    Fixture f;
    CHECK(f.send("POST", "/_bulk", "{\"message\":\"a\"}\n").status == 400);
    CHECK(f.send("POST", "/_bulk", "hello").status == 400);
    f.recorded.error = make_error(Code::try_again, "a full disk");
    CHECK(f.send("POST", "/_bulk", "{\"create\":{}}\n{\"message\":\"a\"}\n").status == 503);
    CHECK(f.recorded.lines.empty());
}

TEST_CASE("shippers of logs find a version before they send") {
    Fixture f;
    const std::string told = f.send("GET", "/elasticsearch").body;
    CHECK(JsonView::parse(told).value().get("version").string_or("number", "").starts_with("8."));
    for (const std::string path : {"_cluster/health", "_xpack", "_nodes/http", "shop", "shop/_refresh"})
        CHECK(f.send("GET", "/elasticsearch/" + path).status == 200);
    CHECK(f.send("GET", "/elasticsearch/_search").status == 404);
    CHECK(f.send("POST", "/elasticsearch/shop/_doc/_bulk", "{\"index\":{}}\n{\"message\":\"a\"}\n").status == 200);
    CHECK(f.recorded.lines.at(0).labels.at("_index") == "shop");
    CHECK(f.send("GET", "/insert/elasticsearch/_license").status == 200);
    CHECK(f.send("PUT", "/elasticsearch/_index_template/filebeat", "{}").status == 200);
}

TEST_CASE("a corrupt or missing action costs no record") {
    for (const std::string action : {"{\"index\":\n", "", "{\"index\":{\"_id\":\"\\ud83d\"}}\n"}) {
        CAPTURE(action);
        Fixture f;
        const http::Response answer =
            f.send("POST", "/_bulk",
                   "{\"index\":{}}\n{\"msg\":\"a\"}\n" + action + "{\"msg\":\"b\"}\n{\"index\":{}}\n{\"msg\":\"c\"}\n");
        REQUIRE(answer.status == 200);
        CHECK(JsonView::parse(answer.body)->get("items").size() == 3);
        REQUIRE(f.recorded.lines.size() == 3);
        CHECK(f.recorded.lines[1].text == "b");
    }
}
