#include "support/metric_findings.h"

#include <doctest/doctest.h>

namespace belfry::insight {
namespace {

struct RequestMetrics : test::MetricFindings {
    std::string changes() { return collect(collect_service_metrics); }
};

TEST_CASE_FIXTURE(RequestMetrics, "a slowdown is found at any sampling interval") {
    for (const int64_t seconds : {5, 60, 300}) {
        metrics.clear();
        interval_s = seconds;
        add("http_server_requests_seconds_count{job='cart'}", 10, 10);
        add("http_server_requests_seconds_sum{job='cart'}", 0.2, 4);
        REQUIRE(changes() == "Requests to cart take 400 ms on average, up from 20 ms");
        CHECK(found.all[0].effect == doctest::Approx(0.38));
        if (seconds < 300) CHECK(evidence() == 0.4);
    }
}

TEST_CASE_FIXTURE(RequestMetrics, "failed requests are recognized by any status convention") {
    for (const std::string status : {"code='503'", "status='5xx'", "grpc_code='Unavailable'",
                                     "rpc_grpc_status_code='14'", "outcome='error'", "error_type='Timeout'"}) {
        metrics.clear();
        add("shop_requests_total{app='a\"b'}", 8, 4);
        add("shop_requests_total{app='a\"b', code='404', error_type='404'}", 0, 2);
        add("shop_requests_total{app='a\"b', " + status + "}", ABSENT, 2);
        REQUIRE(changes() == "25 % of requests to a\"b fail, up from 0 %");
        CHECK(evidence() == 0.25);
    }
}

TEST_CASE_FIXTURE(RequestMetrics, "ordinary request metrics are no findings") {
    add("http_requests_total{service='cart'}", 1, 1);
    const std::string failures = "http_requests_total{service='cart', code='500'}";
    SUBCASE("a single failure") {
        add(failures, [](int64_t at_s) { return at_s == 60 ? 1.0 / 30 : 0; });
    }
    SUBCASE("chronic failures") {
        add(failures, 0.2, 0.22);
    }
    SUBCASE("a recovery") {
        add(failures, 0.2, 0);
    }
    SUBCASE("failures after the end") {
        add(failures, [](int64_t at_s) { return at_s > 600 ? 5 : 0; });
    }
    SUBCASE("a counter reset") {
        add(failures, [](int64_t at_s) { return at_s == 90 ? ABSENT : 0.2; });
    }
    SUBCASE("a single late failure, which is stored as a pulse") {
        metrics.add({{"__name__", "http_requests_total"}, {"service", "cart"}, {"code", "500"}},
                    {.times_ms = {START_MS + 7, START_MS + 8, START_MS + 9}, .values = {0, 1, 0}});
    }
    SUBCASE("a recording rule") {
        add("job:http_requests_total{service='cart', code='500'}", 0.1, 9);
    }
    SUBCASE("more requests for a slow route") {
        add("request_duration_seconds_count{service='cart', route='/report'}", 1, 9);
        add("request_duration_seconds_sum{service='cart', route='/report'}", 1, 9);
        add("request_duration_seconds_count{service='cart', route='/'}", 9, 1);
        add("request_duration_seconds_sum{service='cart', route='/'}", 0.09, 0.01);
    }
    CHECK(changes().empty());
    CHECK(found.not_examined.empty());
}

TEST_CASE_FIXTURE(RequestMetrics, "the request metrics of environments stay apart, also in the evidence") {
    add("target_info{job='cart', instance='a', deployment_environment='production'}", 1, 1);
    add("target_info{job='cart', instance='b', deployment_environment='staging'}", 1, 1);
    add("http_requests_total{job='cart', instance='a'}", 100, 100);
    add("http_requests_total{job='cart', instance='b'}", 1, 8);
    REQUIRE(changes() == "The request rate of cart is 8/s, up from 1/s");
    CHECK(found.all[0].entity.environment == "staging");
    CHECK(evidence() == 8);
}

TEST_CASE_FIXTURE(RequestMetrics, "client metrics give the call graph, and describe callees without metrics") {
    add("db_client_operation_duration_seconds_count{job='cart', db_system_name='redis'}", 10, 10);
    add("db_client_operation_duration_seconds_sum{job='cart', db_system_name='redis'}", 0.01, 2);
    add("traces_service_graph_request_total{client='web', server='cart'}", 2, 2);
    REQUIRE(changes() == "Requests to redis take 200 ms on average, up from 1 ms");
    CHECK(found.all[0].entity.type == model::EntityType::dependency);
    CHECK(evidence() == 0.2);
    REQUIRE(found.calls.size() == 2);
    CHECK(found.calls[0].callee == found.calls[1].caller);
    CHECK(found.calls[0].incident_count == doctest::Approx(1200));
}

TEST_CASE_FIXTURE(RequestMetrics, "captured requests are measured by their native histograms") {
    model::Histogram total;
    for (int64_t at_ms = WINDOWS.baseline_start_ms; at_ms <= WINDOWS.end_ms; at_ms += 20'000) {
        total.count += 100;
        total.sum += at_ms > START_MS ? 90 : 3;
        metrics.add(
            {{"__name__", "belfry_service_request_duration_seconds"}, {"service", "api"}, {"capture_node", "a"}}, at_ms,
            std::make_shared<model::Histogram>(total));
    }
    REQUIRE(changes() == "Requests to api take 900 ms on average, up from 30 ms");
    CHECK(evidence() == 0.9);
}

TEST_CASE_FIXTURE(RequestMetrics, "quantiles without a sum are compared in their unit") {
    add("rpc_latency_ms{service='api', quantile='0.9'}", 50, 2000);
    REQUIRE(changes() == "The p90 latency of api is 2 s, up from 50 ms");
    CHECK(evidence() == 2000);
}

TEST_CASE_FIXTURE(RequestMetrics, "request series that end are a drop in traffic") {
    CHECK(changes().empty());
    CHECK(found.not_examined.size() == 1);
    add("http_requests_total{service='api'}", 5, ABSENT);
    CHECK(changes() == "The request rate of api is 0/s, down from 5/s");
}

}  // namespace
}  // namespace belfry::insight
