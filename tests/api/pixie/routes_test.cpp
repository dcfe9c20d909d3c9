#include "api/pixie/pxl_fixture.h"
#include "api/pixie/script_library.h"
#include "api/pixie/stream_slot.h"

namespace belfry::pixie {
namespace {

using tests::PxlFixture;

constexpr const char* ACCEPT_LINES = "application/x-ndjson";
constexpr const char* ALL_REQUESTS = "df = px.DataFrame('http_events')";
constexpr const char* STREAM_OF_PATHS = "df = px.DataFrame('http_events')[['req_path']].stream()";

JsonView body_of(const http::Response& response) {
    return JsonView::parse(response.body).value();
}

http::Request named(std::string name, std::string body = "") {
    http::Request request{.body = std::move(body)};
    request.query.add("name", std::move(name));
    return request;
}

TEST_CASE("pxl: the JSON response has every type in its documented form") {
    PxlFixture f;
    f.requests->rows = {{"/a", "\xff\x1b", 0.5}, {"/b", "", std::nan("")}, {"/c", "", HUGE_VAL}};
    const JsonView body = body_of(f.run(ALL_REQUESTS));
    const JsonView table = body.get("tables").at(0);
    CHECK(table.string_or("name", "") == "output");
    CHECK(table.get("columns").at(6).dump() == R"({"name":"latency","semantic":"ST_DURATION_NS","type":"INT64"})");
    CHECK(table.get("rows").at(0).dump() ==
          "[\"1700000000000000000\",\"00000001-0000-0002-0000-000000000003\",\"/"
          "a\",\"\xef\xbf\xbd\\u001b\",0.5,true,-7]");
    CHECK(table.get("rows").at(1).at(4).is_null());
    CHECK(table.get("rows").at(2).at(4).is_null());
    CHECK(table.get("truncated").dump() == "false");
    CHECK(body.get("incomplete").dump() == "[]");
    CHECK(body.string_or("since", "") == "42");
    CHECK(body.get("stats").int_or("rows_scanned", 0) == 3);
}

TEST_CASE("pxl: empty and truncated tables keep their order in JSON and NDJSON") {
    PxlFixture f;
    f.requests->rows = {{"/a"}, {"/b"}, {"/c"}};
    const std::string request = R"j({"script":"#px:set max_output_rows_per_table=2\nimport px\n)j"
                                R"j(df = px.DataFrame('http_events')[['req_path']]\n)j"
                                R"j(px.display(df[df.req_path == 'x'], 'none')\npx.display(df, 'some')"})j";
    const JsonView tables = body_of(f.post(request)).get("tables");
    CHECK(tables.at(0).get("rows").dump() == "[]");
    CHECK(tables.at(1).get("rows").dump() == R"([["/a"],["/b"]])");
    CHECK(tables.at(1).bool_or("truncated", false));
    const std::string lines =
        R"({"type":"meta","table":"none","columns":[{"name":"req_path","type":"STRING","semantic":"ST_NONE"}]}
{"type":"meta","table":"some","columns":[{"name":"req_path","type":"STRING","semantic":"ST_NONE"}]}
{"type":"rows","table":"some","rows":[["/a"],["/b"]]}
{"type":"rows","table":"some","rows":[],"truncated":true}
{"type":"stats","truncated":["some"],"incomplete":[],"since":"42",)";
    CHECK(f.post(request, ACCEPT_LINES).body.substr(0, lines.size()) == lines);
}

TEST_CASE("pxl: a compile error has a position, and a malformed request has none") {
    const PxlFixture f;
    const http::Response response = f.run("df = px.DataFrame('nowhere')");
    CHECK(response.status == 400);
    CHECK(body_of(response).int_or("line", 0) == 2);
    CHECK(body_of(response).int_or("column", 0) >= 6);
    CHECK(body_of(response).string_or("error", "").find("nowhere") != std::string::npos);
    for (const char* body :
         {"", "[]", "{}", R"({"script":1})", R"({"script":"","name":"x"})", R"({"script":"","args":[]})",
          R"({"script":"","funcs":[{}]})", R"({"script":"","vis":"x"})"}) {
        CAPTURE(body);
        CHECK(f.post(body).status == 400);
        CHECK_FALSE(body_of(f.post(body)).has("line"));
    }
    CHECK(f.post(R"({"name":"px/nothing"})").status == 404);
}

TEST_CASE("pxl: a long response is charged until it has been read") {
    PxlFixture f;
    f.requests->rows.assign(60, {"/a", std::string(10'000, 'x')});
    http::Response response = f.run(ALL_REQUESTS);
    REQUIRE(response.more);
    CHECK(f.memory->used() + response.body.size() >= 600'000);
    for (bool has_more = true; has_more;) {
        std::string part;
        has_more = response.more(part).value();
        response.body += part;
    }
    response.more = nullptr;
    CHECK(f.memory->used() == 0);
    CHECK(body_of(response).get("tables").at(0).get("rows").size() == 60);

    PxlFixture small(400'000);
    small.requests->rows.assign(10, {"/a", std::string(10'000, '\1')});  // six times as long in JSON
    CHECK(small.run(ALL_REQUESTS).status == 422);
    CHECK(small.memory->used() == 0);
}

TEST_CASE("pxl: a stream sends each row once, and heartbeats while it is idle") {
    PxlFixture f;
    f.requests->rows = {{"/a"}};
    const http::Response response = f.run(STREAM_OF_PATHS, ACCEPT_LINES);
    CHECK(response.body.find(R"("rows":[["/a"]])") != std::string::npos);
    const auto poll_after = [&](int64_t ms) {
        f.clock.advance_ms(ms);
        std::string out;
        CHECK(response.more(out).value());
        return out;
    };
    CHECK(poll_after(STREAM_POLL_MS).empty());
    f.requests->rows.push_back({"/b"});
    CHECK(poll_after(0).empty());
    CHECK(poll_after(STREAM_POLL_MS) == R"({"type":"rows","table":"output","rows":[["/b"]]})"
                                        "\n");
    // far beyond the time limit of one query
    CHECK(poll_after(3'600'000) == R"({"type":"rows","table":"output","rows":[]})"
                                   "\n");
    CHECK(f.rows(STREAM_OF_PATHS) == R"([["/a"],["/b"]])");
}

TEST_CASE("pxl: the number of streams is limited") {
    PxlFixture f;
    std::vector<http::Response> open;
    for (uint32_t i = 0; i < STREAMS_MAX; ++i)
        open.push_back(f.run(STREAM_OF_PATHS, ACCEPT_LINES));
    CHECK(f.run(STREAM_OF_PATHS, ACCEPT_LINES).status == 503);
    CHECK(f.run(ALL_REQUESTS, ACCEPT_LINES).status == 200);
    const std::string tenant = std::exchange(f.identity.tenant, "other");
    CHECK(f.run(STREAM_OF_PATHS, ACCEPT_LINES).status == 200);
    f.identity.tenant = tenant;
    open.pop_back();
    CHECK(f.run(STREAM_OF_PATHS, ACCEPT_LINES).status == 200);
}

TEST_CASE("pxl: every route rejects a local client without a credential") {
    PxlFixture f;
    for (const http::Role role : {http::Role::none, http::Role::admin}) {
        f.identity = {.role = role, .loopback = true};
        for (const http::Route& route : f.router.routes()) {
            CAPTURE(route.pattern);
            const http::Request request{
                .headers = {{"content-type", "application/grpc"}}, .body = std::string(5, '\0'), .http2 = true};
            CHECK(f.call(route.method, route.pattern, request).status == 401);
        }
    }
}

TEST_CASE("pxl: without the permission, payloads cannot be read, filtered or grouped") {
    PxlFixture f;
    f.requests->rows = {{"/a", "secret"}, {"/b", "other"}};
    f.identity = {.role = http::Role::editor, .user = "ann"};
    const std::string guess = "df = px.DataFrame('http_events')\ndf = df[df.req_body == 'secret'][['req_path']]";
    CHECK(f.rows("df = px.DataFrame('http_events')[['req_body', 'req_path']]") ==
          R"([["<restricted>","/a"],["<restricted>","/b"]])");
    CHECK(f.rows("df = px.DataFrame('http_events').groupby('req_body').agg(n=('req_body', px.count))") ==
          R"([["<restricted>",2]])");
    CHECK(f.rows(guess) == "[]");
    CHECK(f.requests->last_scan.hints.empty());
    f.identity.roles = {"pxl-payloads"};
    CHECK(f.rows(guess) == R"([["/a"]])");
}

TEST_CASE("pxl: query strings and command-line arguments need the payload permission") {
    PxlFixture f;
    f.requests->rows = {{"/a?p=x"}, {"/b"}};
    f.metadata->processes[table::make_upid(1, 2, 3)] =
        std::make_shared<table::Process>(table::Process{"tool", "tool -x secret", std::make_shared<table::Workload>()});
    f.identity = {.role = http::Role::editor, .user = "ann"};
    const std::string all = "df = px.DataFrame('http_events')\ndf.c = df.ctx['cmdline']\ndf = df[['req_path', 'c']]";
    CHECK(f.rows(all) == R"([["/a?<restricted>","tool"],["/b","tool"]])");
    CHECK(f.rows("df = px.DataFrame('http_events')\ndf = df[df.req_path == '/a?p=x']") == "[]");
    CHECK(f.requests->last_scan.hints.empty());
    f.identity.roles = {"pxl-payloads"};
    CHECK(f.rows(all) == R"([["/a?p=x","tool -x secret"],["/b","tool -x secret"]])");

    f.identity.roles = {};
    f.metadata->processes[table::make_upid(1, 2, 3)] =
        std::make_shared<table::Process>(table::Process{"tool", "tool 1.2", std::make_shared<table::Workload>(), true});
    CHECK(f.rows(all) == R"([["/a?<restricted>","tool 1.2"],["/b","tool 1.2"]])");
}

TEST_CASE("pxl: another tenant has empty captured tables and no metadata") {
    PxlFixture f;
    f.requests->rows = {{"/a"}};
    f.metadata->workloads = {std::make_shared<table::Workload>(table::Workload{.pod_name = "system/nginx"})};
    const auto entities = [&f] { return body_of(f.call("GET", "/api/v1/pxl/schema")).get("entities").dump(); };
    CHECK(entities() == R"({"namespaces":[],"nodes":["tower"],"pods":["system/nginx"],"services":[]})");
    f.identity.tenant = "shop";
    CHECK(f.rows(ALL_REQUESTS) == "[]");
    CHECK(entities() == R"({"namespaces":[],"nodes":[],"pods":[],"services":[]})");
}

TEST_CASE("pxl: a saved script belongs to its tenant and runs with the entry points of its vis") {
    PxlFixture f;
    f.requests->rows = {{"/a"}, {"/b"}, {"/c"}};
    const std::string script = R"({"title":"Paths","vis":{"variables":[{"name":"rows","defaultValue":"2"}],
        "widgets":[{"name":"Top","func":{"name":"top","args":[{"name":"n","variable":"rows"}]}}]},
        "script":"import px\ndef top(n: int):\n    return px.DataFrame('http_events')[['req_path']].head(n)\n"})";
    CHECK(body_of(f.call("PUT", "/api/v1/pxl/script", named("team/paths", script))).bool_or("saved", false));
    CHECK(PxlFixture::rows_of(f.post(R"({"name":"px/team/paths"})")) == R"([["/a"],["/b"]])");
    CHECK(PxlFixture::rows_of(f.post(R"({"name":"team/paths","args":{"rows":1,"unused":true}})")) == R"([["/a"]])");
    CHECK(f.call("GET", "/api/v1/pxl/scripts").body.find(R"("name":"team/paths","title":"Paths")") !=
          std::string::npos);

    f.identity.tenant = "shop";
    CHECK(f.call("GET", "/api/v1/pxl/scripts").body.find("team/paths") == std::string::npos);
    CHECK(f.call("GET", "/api/v1/pxl/script", named("team/paths")).status == 404);
    CHECK(f.call("DELETE", "/api/v1/pxl/script", named("team/paths")).status == 404);
    f.identity.tenant = "default";
    CHECK(f.call("DELETE", "/api/v1/pxl/script", named("team/paths")).status == 204);
    CHECK(f.post(R"({"name":"team/paths"})").status == 404);
}

TEST_CASE("pxl: saving rejects built-in names, invalid names and large scripts") {
    const PxlFixture f;
    const auto put = [&f](const std::string& name, const std::string& text) {
        return f.call("PUT", "/api/v1/pxl/script", named(name, R"({"script":")" + text + R"("})")).status;
    };
    CHECK(put("px/http_data", "") == 409);
    CHECK(put("", "") == 400);
    CHECK(put("-x", "") == 400);
    CHECK(put("a b", "") == 400);
    CHECK(put("large", std::string(SAVED_SCRIPT_BYTES_MAX, 'x')) == 413);
    CHECK(f.call("DELETE", "/api/v1/pxl/script", named("http_data")).status == 409);
    CHECK(f.call("GET", "/api/v1/pxl/script", named("pxviews")).status == 404);
}

}  // namespace
}  // namespace belfry::pixie
