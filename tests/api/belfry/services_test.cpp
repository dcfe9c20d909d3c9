#include "api/belfry/services.h"

#include "api/counted_shop.h"
#include "base/json.h"
#include "model/span_parts.h"

#include <fmt/ranges.h>

#include <numeric>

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
            CHECK(std::abs(edge.double_or(percentile, 0) / ms - 1) < 0.02);
        }
    }
}

TEST_CASE("percentiles are within 2% from microseconds to hours") {
    for (const double shortest_ns : {2e3, 3e6, 4e10, 1e12}) {
        CAPTURE(shortest_ns);
        Fixture f;
        trend::TrendEngine trends({}, [&](const ingest::WireBatch& batch) { return f.keep(batch); });
        tests::SpanMaker maker;
        const auto duration_ns = [&](uint64_t rank) { return std::round(shortest_ns * std::pow(1.031, rank)); };
        for (uint64_t rank = 1; rank <= 100; ++rank) {
            maker.add({.service = "job", .duration_ns = static_cast<int64_t>(duration_ns(rank)), .id = rank});
            trends.apply("default", maker.take(), BASE_MS + static_cast<int64_t>(rank) * 300);
        }
        trends.advance(BASE_MS + 40'000);
        const JsonView service = named(JsonView::parse(f.get("").body).value().get("services"), "job");
        const JsonView edge = named(JsonView::parse(f.get("/graph").body).value().get("edges"), "job", "server");
        for (const JsonView& row : {service, edge}) {
            CHECK_FALSE(row.has("coarse_percentiles"));
            for (const uint64_t rank : {50, 95, 99})
                CHECK(std::abs(row.double_or(fmt::format("p{}_ms", rank), 0) * 1e6 / duration_ns(rank) - 1) < 0.02);
        }
    }
}

TEST_CASE("the service metrics alone give the counts and percentiles of a long range") {
    Fixture f;
    f.clock.advance_ms(3'600'000);
    trend::TrendEngine trends({}, [&](const ingest::WireBatch& batch) { return f.keep(batch, "belfry_"); });
    tests::SpanMaker maker;
    for (int64_t minute = 0; minute < 60; ++minute) {  // whole minutes begin 40 s after BASE_MS
        const int64_t time_ms = BASE_MS + 45'000 + minute * 60'000;
        maker.add({.service = "job", .duration_ns = minute * 1'000'000, .start_ms = time_ms});
        trends.apply("default", maker.take(), time_ms);
    }
    const JsonView job = named(JsonView::parse(f.get("", "640", "3040").body).value().get("services"), "job");
    CHECK(job.int_or("calls", 0) == 40);
    CHECK_FALSE(job.has("coarse_percentiles"));
    CHECK(std::abs(job.double_or("p50_ms", 0) / 29 - 1) < 0.012);
    CHECK(std::abs(job.double_or("p99_ms", 0) / 49 - 1) < 0.012);
}

TEST_CASE("late spans and their calls count at their own time, in whatever order they arrive") {
    Fixture f;
    trend::TrendEngine trends({}, [&](const ingest::WireBatch& batch) { return f.keep(batch); });
    tests::SpanMaker maker;
    uint64_t trace = 0;
    for (const int64_t ago_s : {3'600, 7'200, 3'600, 3'590, 0, 3'600}) {
        const int64_t start_ms = BASE_MS - ago_s * 1'000;
        maker.add({.service = "app", .kind = model::SpanKind::client, .trace = ++trace, .start_ms = start_ms});
        maker.add({.service = "till",
                   .status = model::SpanStatus::error,
                   .trace = trace,
                   .id = 2,
                   .parent = 1,
                   .start_ms = start_ms});
        trends.apply("default", maker.take(), BASE_MS + static_cast<int64_t>(trace) * 10'000);
    }
    trends.advance(BASE_MS + 100'000);
    const auto expect = [&](const std::string& start, const std::string& end, int64_t calls) {
        CAPTURE(start);
        const JsonView service = named(JsonView::parse(f.get("", start, end).body).value().get("services"), "till");
        const JsonView edge =
            named(JsonView::parse(f.get("/graph", start, end).body).value().get("edges"), "till", "server");
        for (const JsonView& row : {service, edge}) {
            CHECK(row.int_or("calls", 0) == calls);
            CHECK(row.double_or("failed_ratio", 0) == 1);
            CHECK(std::abs(row.double_or("p99_ms", 0) - 1) < 0.02);
        }
    };
    expect("-3600", "-3590", 3);
    expect("-3700", "-3500", 4);
    expect("-7300", "-7100", 1);
    expect("-300", "600", 1);
    expect("-8000", "600", 6);
}

TEST_CASE("percentiles of ranges without fine buckets come from the coarse ones, and say so") {
    Fixture f;
    trend::TrendEngine trends({}, [&](ingest::WireBatch batch) {
        for (auto& histogram : batch.histograms)
            histogram = std::make_shared<model::Histogram>();
        return f.keep(batch);
    });
    tests::SpanMaker maker;
    maker.add({.service = "old", .duration_ns = 520'000'000});
    trends.apply("default", maker.take(), BASE_MS + 1);
    trends.advance(BASE_MS + 10'000);
    const JsonView service = named(JsonView::parse(f.get("").body).value().get("services"), "old");
    CHECK(service.bool_or("coarse_percentiles", false));
    CHECK(service.double_or("p99_ms", 0) == doctest::Approx(520));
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

TEST_CASE("nested spans and the parts of a span are one call of a service, in any order and across a checkpoint") {
    using Wanted = tests::SpanMaker::Wanted;
    using model::SpanKind;
    const auto error = model::SpanStatus::error;
    const Wanted late_tag{
        .name = "", .kind = SpanKind::internal, .status = error, .duration_ns = 0, .flags = model::SPAN_UNTIMED};
    const Wanted inner{.id = 2, .parent = 1};
    const Wanted failed_inner{.status = error, .id = 2, .parent = 1};
    const struct {
        std::vector<Wanted> reports;
        int64_t calls;
        double failed_ratio;
    } cases[] = {
        {{{}, inner}, 1, 0},
        {{{.status = error}, inner}, 1, 1},
        {{{.status = error}, failed_inner, {.id = 5}}, 2, 0.5},
        {{{.kind = SpanKind::consumer},
          {.kind = SpanKind::consumer, .id = 2, .parent = 1},
          {.kind = SpanKind::consumer, .status = error, .id = 3, .parent = 1}},
         2,
         0.5},
        {{{}, late_tag, late_tag, {.id = 5}}, 2, 0.5},
        {{{}, {.status = error}, {.status = error}, {.id = 5}}, 2, 0.5},
        {{{}, {.name = "renamed", .status = model::SpanStatus::ok, .duration_ns = 7'000'000}}, 1, 0},
        {{{}, {.status = error, .duration_ns = 0, .flags = model::SPAN_UNFINISHED}}, 1, 1},
        {{late_tag, failed_inner, {}, {.id = 5}}, 2, 0.5},
    };
    Fixture f;
    trend::TrendEngine before({}, [&](const ingest::WireBatch& batch) { return f.keep(batch); });
    tests::SpanMaker maker;
    std::map<std::string, size_t> case_of;  // by service
    for (size_t number = 0; number < std::size(cases); ++number) {
        std::vector<size_t> order(cases[number].reports.size());
        std::iota(order.begin(), order.end(), 0);
        do {
            const std::string service = fmt::format("case {}, order {}", number, fmt::join(order, ""));
            case_of[service] = number;
            for (const size_t i : order) {
                Wanted report = cases[number].reports[i];
                report.service = service;
                report.trace = case_of.size();
                report.start_ms = BASE_MS;
                maker.add(report);
                before.apply("default", maker.take(), BASE_MS + 11'000);
            }
        } while (std::next_permutation(order.begin(), order.end()));
    }
    trend::TrendEngine after({}, [&](const ingest::WireBatch& batch) { return f.keep(batch); });
    REQUIRE(after.load(before.save({})).ok());
    after.advance(BASE_MS + 20'000);
    const JsonView services = JsonView::parse(f.get("").body).value().get("services");
    for (const auto& one : case_of) {
        CAPTURE(one.first);
        CHECK(named(services, one.first).int_or("calls", 0) == cases[one.second].calls);
        CHECK(named(services, one.first).double_or("failed_ratio", -1) == cases[one.second].failed_ratio);
    }
}

}  // namespace belfry::api
