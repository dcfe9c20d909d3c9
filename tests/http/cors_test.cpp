#include "support/http_fixture.h"

#include <doctest/doctest.h>

namespace belfry::http {

TEST_CASE("a page of another site can send telemetry with a key, and only with a key") {
    tests::HttpFixture f;
    const auto done = [](const Request&) { return json_response("{}"); };
    f.router.add("POST", "/ingest", Access::ingest, done);
    f.router.add("POST", "/change", Access::change, done);
    f.authenticator.keys["page"].role = Role::ingest;
    f.authenticator.keys["reader"].role = Role::read;
    f.authenticator.keys["admin"].role = Role::admin;
    SUBCASE("with authentication") {}
    SUBCASE("without authentication for local clients") {
        f.policy.auth_off = true;
    }
    f.start();
    const std::string origin = "Origin: https://shop.example\r\n";
    const auto preflight = [&](const std::string& path) {
        return f.client().ask("OPTIONS " + path +
                              " HTTP/1.1\r\nHost: localhost\r\nAccess-Control-Request-Method: POST\r\n" + origin +
                              "\r\n");
    };
    CHECK(preflight("/ingest").status == 204);
    CHECK(preflight("/ingest").headers["access-control-allow-headers"] == "Authorization, *");
    CHECK(!preflight("/ingest").headers.contains("access-control-allow-credentials"));
    CHECK(preflight("/change").status == 405);
    auto sent = f.post("/ingest", "x", origin + "Authorization: Bearer page\r\n");
    CHECK(sent.status == 200);
    CHECK(sent.headers["access-control-allow-origin"] == "*");
    CHECK(f.post("/ingest", "x", origin).status == 403);
    CHECK(f.post("/ingest", "x", origin + "Cookie: session=admin\r\n").status == 403);
    CHECK(f.post("/ingest", "x", origin + "Authorization: Basic YTpi\r\n").status == 403);
    CHECK(f.post("/ingest", "x", origin + "Authorization: Bearer wrong\r\nCookie: session=admin\r\n").status == 401);
    CHECK(f.post("/ingest", "x", origin + "Authorization: Bearer reader\r\n").status == 403);
    CHECK(f.post("/change", "x", origin + "Authorization: Bearer admin\r\n").status == 403);
}

TEST_CASE("an encoded slash can be part of a path parameter") {
    tests::HttpFixture f;
    f.router.add("GET", "/services/:name/operations", Access::read,
                 [](const Request& request) { return json_response(request.path_params.at("name")); });
    f.start();
    CHECK(f.get("/services/%40shop%2Fapi%2fv2/operations?a=%2F").body == "@shop/api/v2");
    CHECK(f.get("/services/a%252Fb/operations").body == "a%2Fb");
    CHECK(f.get("/services/a/b/operations").status == 404);
}

}  // namespace belfry::http
