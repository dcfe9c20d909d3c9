#include "api/jaeger/service_metrics.h"

#include "api/counted_shop.h"
#include "api/trace_fixture.h"

namespace belfry::jaeger {
namespace {

/// Traces with the metrics that are made of them.
struct Fixture : tests::TraceFixture {
    tests::CountedShop shop;

    Fixture() {
        router = http::Router();
        api::add_trace_apis(router, {traces, shop.clock, {}, &shop.engine});
    }
    /// Two minutes after the shop's first span, of the minute before.
    [[nodiscard]] JsonView metric(const std::string& name, tests::Parameters params = {}) const {
        params.insert(params.end(), {{"endTs", std::to_string(tests::CountedShop::BASE_MS + 120'000)},
                                     {"lookback", "60000"},
                                     {"step", "60000"},
                                     {"ratePer", "50000"}});
        const http::Response answer = get("/jaeger/api/metrics/" + name, params);
        CAPTURE(answer.body);
        REQUIRE(answer.status == 200);
        return JsonView::parse(answer.body).value();
    }
};

double last_value(const JsonView& series) {
    const JsonView points = series.get("metricPoints");
    return points.at(points.size() - 1).get("gaugeValue").double_or("doubleValue", -1);
}

TEST_CASE("Jaeger's page Monitor gets rates, errors and durations of services") {
    const Fixture f;
    const JsonView calls = f.metric("calls", {{"service", "cart"}, {"service", "web"}});
    CHECK(calls.string_or("name", "") == "service_call_rate");
    CHECK(calls.string_or("type", "") == "GAUGE");
    REQUIRE(calls.get("metrics").size() == 2);
    CHECK(calls.get("metrics").at(0).get("labels").dump() == R"([{"name":"service_name","value":"cart"}])");
    CHECK(last_value(calls.get("metrics").at(0)) == doctest::Approx(1));
    CHECK(calls.get("metrics").at(0).get("metricPoints").at(0).string_or("timestamp", "") ==
          "2023-11-14T22:14:20.000Z");
    const JsonView errors = f.metric("errors", {{"service", "cart"}, {"service", "web"}});
    REQUIRE(errors.get("metrics").size() == 2);
    CHECK(last_value(errors.get("metrics").at(0)) == 1);
    CHECK(last_value(errors.get("metrics").at(1)) == 0);
    const JsonView median = f.metric("latencies", {{"service", "web"}, {"quantile", "0.5"}});
    CHECK(std::abs(last_value(median.get("metrics").at(0)) / 30 - 1) < 0.02);
    CHECK(JsonView::parse(f.get("/api/metrics/minstep").body)->int_or("data", 0) == 10'000);
}

TEST_CASE("the call rate of a new series and of late spans is not extrapolated") {
    constexpr int64_t BASE_MS = tests::CountedShop::BASE_MS;
    Fixture f;
    trend::TrendEngine trends({}, [&](const ingest::WireBatch& batch) { return f.shop.keep(batch); });
    tests::SpanMaker maker;
    uint64_t id = 0;
    for (int i = 0; i < 60; ++i) {
        maker.add({.service = "new", .id = ++id, .start_ms = BASE_MS});
        maker.add({.service = "late", .id = ++id, .start_ms = BASE_MS - 400'000});
    }
    trends.apply("default", maker.take(), BASE_MS + 1'000);
    for (int64_t ms = 10'000; ms <= 40'000; ms += 10'000)
        trends.advance(BASE_MS + ms);
    for (const std::string service : {"new", "late"})
        for (const int64_t after_ms : {15'000, 26'000, 39'000}) {
            CAPTURE(service);
            CAPTURE(after_ms);
            const http::Response answer =
                f.get("/api/metrics/calls",
                      {{"service", service}, {"endTs", std::to_string(BASE_MS + after_ms)}, {"lookback", "10000"}});
            CHECK(last_value(JsonView::parse(answer.body)->get("metrics").at(0)) == doctest::Approx(60.0 / 600));
        }
}

TEST_CASE("operations have a series each, of the kinds that are asked for") {
    const Fixture f;
    const JsonView calls = f.metric("calls", {{"service", "cart"}, {"groupByOperation", "true"}});
    CHECK(calls.string_or("name", "") == "service_operation_call_rate");
    REQUIRE(calls.get("metrics").size() == 1);
    CHECK(calls.get("metrics").at(0).get("labels").dump() ==
          R"([{"name":"operation","value":"POST /cart"},{"name":"service_name","value":"cart"}])");
    const JsonView all = f.metric(
        "calls", {{"service", "cart"}, {"groupByOperation", "true"}, {"spanKind", "server"}, {"spanKind", "client"}});
    CHECK(all.get("metrics").size() == 2);
}

TEST_CASE("a service's name is no pattern") {
    const Fixture f;
    CHECK(f.metric("calls", {{"service", "c.rt"}}).get("metrics").size() == 0);
    CHECK(f.metric("calls", {{"service", "cart|web"}}).get("metrics").size() == 0);
    CHECK(f.metric("calls", {{"service", "a\"b\\"}}).get("metrics").size() == 0);
}

TEST_CASE("mistaken parameters of metrics are named") {
    const Fixture f;
    const auto refused = [&](const std::string& name, const tests::Parameters& params) {
        const http::Response answer = f.get("/api/metrics/" + name, params);
        CHECK(answer.status == 400);
        return JsonView::parse(answer.body)->get("errors").at(0).string_or("msg", "");
    };
    CHECK(refused("calls", {}).find("'service'") != std::string::npos);
    CHECK(refused("calls", {{"service", "a"}, {"step", "x"}}).find("'step'") != std::string::npos);
    CHECK(refused("calls", {{"service", "a"}, {"spanKind", "x"}}).find("'spanKind'") != std::string::npos);
    CHECK(refused("calls", {{"service", "a"}, {"groupByOperation", "x"}}).find("'groupBy") != std::string::npos);
    CHECK(refused("latencies", {{"service", "a"}}).find("'quantile'") != std::string::npos);
    const tests::TraceFixture without;
    CHECK(without.get("/api/metrics/calls", {{"service", "a"}}).status == 503);
}

TEST_CASE("dependencies are counted in any range of the past") {
    const Fixture f;
    const auto calls = [&](int64_t end_ms, int64_t lookback_ms) {
        return JsonView::parse(
                   f.get("/api/dependencies", {{"endTs", std::to_string(tests::CountedShop::BASE_MS + end_ms)},
                                               {"lookback", std::to_string(lookback_ms)}})
                       .body)
            ->get("data")
            .dump();
    };
    CHECK(calls(60'000, 60'000) == R"([{"callCount":59,"child":"postgresql","parent":"cart"},)"
                                   R"({"callCount":59,"child":"cart","parent":"web"}])");
    CHECK(calls(300'000, 60'000) == "[]");
}

}  // namespace
}  // namespace belfry::jaeger
