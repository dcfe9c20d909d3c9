#include "api/belfry/services.h"

#include "api/counted_shop.h"
#include "base/json.h"

namespace belfry::api {
namespace {

constexpr int64_t BASE_MS = tests::CountedShop::BASE_MS;

struct Fixture : tests::CountedShop {
    http::Router router;

    explicit Fixture(int64_t duration_ns = 30'000'000) : CountedShop(duration_ns) {
        add_service_routes(router, {.engine = engine, .clock = clock, .limits = {}});
    }
    http::Response get(const std::string& path, const std::string& start = "0", const std::string& end = "600") {
        const http::RouteMatch match = router.find("GET", "/api/v1/belfry/services" + path);
        REQUIRE(match.route != nullptr);
        http::Request request;
        request.path_params = match.path_params;
        request.identity.tenant = "default";
        request.query.add("start", std::to_string(BASE_MS / 1000 + std::stoi(start)));
        request.query.add("end", std::to_string(BASE_MS / 1000 + std::stoi(end)));
        return match.route->handler(request);
    }
};

/// The element of a list with that name.
JsonView named(const JsonView& list, std::string_view name, std::string_view member = "name") {
    for (size_t i = 0; i < list.size(); ++i)
        if (list.at(i).string_or(member, "") == name) return list.at(i);
    return {};
}

}  // namespace

TEST_CASE("services have what they were asked, in any range of the past") {
    Fixture f;
    const JsonView all = JsonView::parse(f.get("").body).value().get("services");
    CHECK(all.size() == 2);
    CHECK(named(all, "cart").int_or("calls", 0) == 119);
    CHECK(named(all, "web").double_or("p95_ms", 0) > 16);
    CHECK(named(all, "web").double_or("p95_ms", 0) <= 32);
    const JsonView first = JsonView::parse(f.get("", "0", "60").body).value().get("services");
    CHECK(named(first, "cart").int_or("calls", 0) == 59);
    CHECK(named(first, "cart").double_or("failed_ratio", 1) == 0);
    const JsonView second = JsonView::parse(f.get("", "60", "120").body).value().get("services");
    CHECK(named(second, "cart").double_or("per_s", 0) == 1);
    CHECK(named(second, "cart").double_or("failed_ratio", 0) == 1);
    CHECK(JsonView::parse(f.get("", "300", "360").body).value().get("services").size() == 0);
}

TEST_CASE("percentiles are right when lower buckets are empty, and beyond the last bucket") {
    for (const double ms : {0.02, 520.0, 1'000.0, 120'000.0}) {
        CAPTURE(ms);
        Fixture f(std::llround(ms * 1e6));
        const JsonView service = named(JsonView::parse(f.get("").body).value().get("services"), "web");
        const JsonView operation =
            named(JsonView::parse(f.get("/web/operations").body).value().get("operations"), "GET /");
        const JsonView edge = named(JsonView::parse(f.get("/graph").body).value().get("edges"), "web", "server");
        for (const char* percentile : {"p50_ms", "p95_ms", "p99_ms"}) {
            CHECK(service.double_or(percentile, 0) == doctest::Approx(ms));
            CHECK(operation.double_or(percentile, 0) == doctest::Approx(ms));
            CHECK(edge.double_or(percentile, 0) > ms * 0.7);  // edges have only the buckets
            CHECK(edge.double_or(percentile, 0) < std::max(ms * 2, 0.5));
        }
    }
}

TEST_CASE("the operations of a service are told apart by name and kind") {
    Fixture f;
    const JsonView all = JsonView::parse(f.get("/cart/operations").body).value().get("operations");
    CHECK(all.size() == 2);
    CHECK(named(all, "POST /cart").string_or("kind", "") == "server");
    CHECK(named(all, "SELECT").string_or("kind", "") == "client");
    CHECK(JsonView::parse(f.get("/no\"body\\/operations").body).value().get("operations").size() == 0);
}

TEST_CASE("the graph has services, users and databases, and the calls between them") {
    Fixture f;
    const JsonView graph = JsonView::parse(f.get("/graph").body).value();
    CHECK(graph.get("nodes").size() == 4);
    CHECK(named(graph.get("nodes"), "user").string_or("kind", "") == "user");
    CHECK(named(graph.get("nodes"), "postgresql").string_or("kind", "") == "database");
    CHECK(graph.get("edges").size() == 3);
    const JsonView edge = named(graph.get("edges"), "cart", "server");
    CHECK(edge.string_or("client", "") == "web");
    CHECK(edge.int_or("calls", 0) == 119);
    CHECK(edge.double_or("failed_ratio", 0) == doctest::Approx(60.0 / 119));
}

TEST_CASE("a range that ends before it begins is refused") {
    Fixture f;
    CHECK(f.get("", "60", "0").status == 400);
    CHECK(f.get("/graph", "700", "800").status == 400);
}

}  // namespace belfry::api
