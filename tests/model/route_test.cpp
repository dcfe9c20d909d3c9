#include "model/route.h"

#include <doctest/doctest.h>

#include <random>

using namespace belfry::model;

namespace {

std::string word(std::mt19937& random) {
    std::string out;
    for (int index = 0; index < 6; ++index)
        out += static_cast<char>('a' + random() % 26);
    return out;
}

}  // namespace

TEST_CASE("a route template has no IDs and no query") {
    CHECK(route_template("/v2/users/42/orders/3f2c9a10-77aa-4bde-9c1e-0a1b2c3d4e5f?page=2") == "/v2/users/*/orders/*");
    CHECK(route_template("/oauth2/ann@example.test/") == "/oauth2/*");
    CHECK(route_template("http://proxy.test:8080/a") == "/a");
    CHECK(route_template("/shop.CartService/GetCartItems/xKqPzRtWmNbVcLaSdF") == "/shop.CartService/GetCartItems/*");
    CHECK(route_template("/1.1/users/7.json") == "/1.1/users/*");
    CHECK(route_template("/shop;v=2/cart;jsessionid=A1") == "/shop/cart");
    CHECK(route_template("") == "/");
    CHECK(route_template("/a/b/c/d/e/f/g/h/i/j") == "/a/b/c/d/e/f/g/h/**");
    CHECK(matches_route("/users/7/posts?x", "/users/*/posts"));
    CHECK_FALSE(matches_route("/users/7", "/users/*/posts"));
}

TEST_CASE("a segment with many values becomes variable, also after a restore") {
    std::mt19937 random(1);
    RouteSet routes;
    routes.add("/health/live");
    for (int index = 0; index < 100; ++index)
        routes.add("/users/" + word(random) + "/posts");
    RouteSet restored;
    restored.add_lines(routes.lines());
    for (const RouteSet* set : {&routes, &restored}) {
        CHECK(set->route_of("/users/ann/posts") == "/users/*/posts");
        CHECK(set->route_of("/health/live") == "/health/live");
    }
}

TEST_CASE("random paths do not grow a route set without bound") {
    std::mt19937 random(2);
    RouteSet routes;
    for (int index = 0; index < 3000; ++index) {
        std::string path;
        for (int depth = 0; depth < 6; ++depth)
            path += "/" + word(random).substr(0, 1 + random() % 2);
        routes.add(path);
    }
    CHECK(routes.lines().size() < 64'000);
}

TEST_CASE("adding a path and finding its route in one pass equals the two steps") {
    std::mt19937 random(3);
    RouteSet stepwise;
    RouteSet combined;
    for (int index = 0; index < 2000; ++index) {
        std::string path;
        for (uint64_t depth = random() % 4; depth > 0; --depth)
            path += "/" + (random() % 5 == 0 ? "42" : word(random).substr(0, 1 + random() % 2));
        stepwise.add(path);
        std::string operation = "GET ";
        combined.add_and_append_route(path, 0, operation);
        REQUIRE(operation == "GET " + stepwise.route_of(path));
    }
}

TEST_CASE("established routes survive a flood of new values") {
    std::mt19937 random(4);
    RouteSet routes;
    const auto serve = [&](const std::string& path, int64_t now_ms) {
        std::string route;
        routes.add_and_append_route(path, now_ms, route);
        return route;
    };
    for (int index = 0; index < 10; ++index)
        for (const char* path : {"/checkout", "/api/users", "/api/orders/7/pay"})
            serve(path, 0);
    serve("/rare", 0);
    for (int index = 0; index < 10; ++index)
        serve("/recent", 60'000);
    for (int index = 0; index < 100; ++index)
        for (const char* prefix : {"/", "/api/", "/api/orders/"})
            serve(prefix + word(random) + "/" + word(random), 60'000);
    CHECK(serve("/checkout", 60'000) == "/checkout");
    CHECK(serve("/api/users", 60'000) == "/api/users");
    CHECK(serve("/api/orders/8/pay", 60'000) == "/api/orders/*/pay");
    CHECK(routes.route_of("/api/users") == "/api/users");
    CHECK(routes.route_of("/api/other") == "/api/*");
    CHECK(serve("/rare", 60'000) == "/*");
    CHECK(serve("/recent", 60'000) == "/*");
}

TEST_CASE("an API prefix can be followed by many resources") {
    for (const std::string prefix : {"/api/", "/api/v1/", "/shop.CartService/"}) {
        std::mt19937 random(5);
        RouteSet routes;
        for (int index = 0; index < 60; ++index)
            routes.add(prefix + word(random));
        CHECK(routes.route_of(prefix + "users") == prefix + "users");
    }
}

TEST_CASE("frequent routes recover after a scan, and frequent user names do not become routes") {
    std::mt19937 random(6);
    RouteSet routes;
    const auto serve = [&](const std::string& path, int64_t now_ms) {
        std::string route;
        routes.add_and_append_route(path, now_ms, route);
        return route;
    };
    for (int64_t second = 0; second < 60; ++second) {
        for (int index = 0; index < 100; ++index)
            serve("/" + word(random), second * 1000);
        for (const char* path : {"/checkout", "/api/users/ann"})
            serve(path, second * 1000);
        for (int index = 0; index < 30; ++index)
            serve("/api/users/" + word(random), second * 1000);
        if (second > 30) serve("/api/users/bob", second * 1000);
    }
    CHECK(serve("/checkout", 60'000) == "/checkout");
    CHECK(serve("/api/users/bob", 60'000) == "/api/users/*");
}

TEST_CASE("a set of frequent literals shows a segment only after ten requests in ten seconds or more") {
    RouteSet routes(RouteSet::Literals::frequent);
    std::string route;
    for (int64_t second = 0; second <= 10; ++second) {
        for (const char* path : {"/s/qTzKwRbXmLpVdHn", "/s/7/list"})
            routes.add_and_append_route(path, second * 1000, route = "");
        CHECK(route == (second < 10 ? "/*/*/*" : "/s/*/list"));
    }
    CHECK(routes.route_of("/s/qTzKwRbXmLpVdHn") == "/s/*");
    CHECK(routes.route_of("/s/rare/list") == "/s/*/*");
}

TEST_CASE("one session does not make a segment after a resource name frequent") {
    RouteSet routes(RouteSet::Literals::frequent);
    std::string route;
    for (int64_t second = 0; second <= 1200; ++second) {
        if (second < 500) routes.add_and_append_route("/users/ann", second * 1000, route);
        if (second % 15 == 0) routes.add_and_append_route("/users/bob", second * 1000, route);
        routes.add_and_append_route("/users/me", second * 1000, route);
    }
    CHECK(routes.route_of("/users/ann") == "/users/*");
    CHECK(routes.route_of("/users/bob") == "/users/*");
    CHECK(routes.route_of("/users/me") == "/users/me");
}

TEST_CASE("a path pattern has placeholders for one segment or for the rest") {
    CHECK(matches_pattern("/users/ann/posts/7?x=/", "/users/{name}/posts/:id"));
    CHECK(matches_pattern("http://shop/static/a/b.css", "/static/**"));
    CHECK_FALSE(matches_pattern("/users", "/users/*"));
    CHECK_FALSE(matches_pattern("/healthz/deep", "/healthz"));
}
