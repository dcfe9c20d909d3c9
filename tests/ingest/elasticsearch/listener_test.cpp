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
    http::Response send(const std::string& method,
                        const std::string& path,
                        std::string body = "",
                        const std::string& pipeline = "") {
        const http::RouteMatch match = router.find(method, path);
        REQUIRE(match.route != nullptr);
        http::Request request;
        request.method = method;
        request.path = path;
        if (!pipeline.empty()) request.query.add("pipeline", pipeline);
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

TEST_CASE("an Elasticsearch pipeline is rejected, and so is a write that names one") {
    Fixture f;
    const http::Response created =
        f.send("PUT", "/elasticsearch/_ingest/pipeline/scrub",
               R"({"processors":[{"foreach":{"field":"a","processor":{"remove":{"field":"b"}}}}]})");
    CHECK(created.status == 400);
    CHECK(created.body.find("ignore_fields") != std::string::npos);
    CHECK(f.send("GET", "/elasticsearch/_ingest/pipeline/scrub").status == 404);
    const std::string document = "{\"message\":\"a\"}\n";
    const std::string plain = "{\"create\":{}}\n" + document;
    CHECK(f.send("POST", "/_bulk", plain, "scrub").status == 400);
    CHECK(f.send("POST", "/_bulk", plain, "heartbeat-scrub").status == 400);
    CHECK(f.send("POST", "/elasticsearch/shop/_doc", document, "scrub").status == 400);
    CHECK(f.send("POST", "/_bulk", plain + "{\"index\":{\"pipeline\":\"scrub\"}}\n" + document).status == 400);
    CHECK(f.recorded.lines.empty());
    CHECK(f.send("POST", "/_bulk", plain, "_none").status == 200);
    CHECK(f.recorded.lines.size() == 1);
}

TEST_CASE("Elasticsearch definitions that would remove data are rejected") {
    const std::pair<const char*, const char*> definitions[] = {
        {"shop", R"({"settings":{"index":{"default_pipeline":"scrub"}}})"},
        {"shop", R"({"mappings":{"_source":{"enabled":false}}})"},
        {"_index_template/a", R"({"template":{"settings":{"index.final_pipeline":"scrub"}}})"},
        {"_index_template/a", R"({"template":{"settings":{"index":{"lifecycle":{"name":"7-days-default"}}}}})"},
        {"_index_template/a", R"({"template":{"lifecycle":{"data_retention":"7d"}}})"},
        {"_component_template/a", R"({"template":{"mappings":{"_source":{"excludes":["patient"]}}}})"},
        {"_template/a", R"({"settings":{"default_pipeline":"scrub"}})"},
        {"_template/a", R"({"mappings":{"_doc":{"_source":{"includes":["message"]}}}})"},
        {"_template/a", "{"},
        {"_ilm/policy/a", R"({"policy":{"phases":{"delete":{"min_age":"7d","actions":{"delete":{}}}}}})"},
        {"_ilm/stop", ""},
        {"_data_stream/a/_lifecycle", R"({"data_retention":"7d"})"},
        {"_data_stream/_modify", "{}"},
        {"_ingest/pipeline/filebeat-8.17.0-nginx-access-pipeline", R"({"processors":[{"drop":{}}]})"}};
    for (const auto& definition : definitions) {
        CAPTURE(std::string(definition.second));
        CHECK(Fixture().send("PUT", std::string("/elasticsearch/") + definition.first, definition.second).status ==
              400);
    }
}

TEST_CASE("Filebeat sets up Elasticsearch and sends the lines of a module") {
    Fixture f;
    const std::pair<const char*, const char*> definitions[] = {
        {"_ilm/policy/filebeat", R"({"policy":{"phases":{"hot":{"actions":{"rollover":{"max_age":"30d"}}}}}})"},
        {"_index_template/filebeat-8.17.0",
         R"({"data_stream":{},"template":{"settings":{"index":{"lifecycle":{"name":"filebeat"}}},)"
         R"("mappings":{"properties":{"default_pipeline":{"type":"keyword"}}}}})"}};
    for (const auto& definition : definitions) {
        const std::string path = std::string("/elasticsearch/") + definition.first;
        CHECK(f.send("GET", path).status == 404);
        CHECK(f.send("PUT", path, definition.second).status == 200);
    }
    CHECK(f.send("GET", "/elasticsearch/_data_stream/filebeat-8.17.0").status == 200);
    CHECK(f.send("PUT", "/elasticsearch/_data_stream/filebeat-8.17.0").status == 200);
    const std::string pipeline = "filebeat-8.17.0-nginx-access-pipeline";
    CHECK(f.send("GET", "/elasticsearch/_ingest/pipeline/" + pipeline).status == 200);
    CHECK(f.send("POST", "/_bulk", "{\"create\":{\"pipeline\":\"" + pipeline + "\"}}\n{\"message\":\"GET /\"}\n")
              .status == 200);
    CHECK(f.recorded.lines.at(0).text == "GET /");
}
