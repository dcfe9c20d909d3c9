#include "insight/trace_collector.h"

#include "base/time_units.h"
#include "insight/signal_fixture.h"
#include "query/traceql/parser.h"
#include "query/traceql/search.h"

namespace belfry::insight {
namespace {

/// web calls a backend, which queries PostgreSQL.
struct ShopRequest {
    uint64_t number = 0;
    bool is_incident = false;
    std::string backend = "cart";
    std::string operation = "GET /items";
    int64_t self_ms = 5;
    int64_t network_ms = 2;
    int64_t query_ms = 3;
    int64_t queries = 1;
    uint64_t failed_levels = 0;  // 2: the call, 3: the backend too, 4: the query too
    bool has_backend_spans = true;
    test::Attributes attributes;  // of the backend
    test::Attributes resource;
    test::Attributes call = {{"server.address", std::string("10.0.0.1")}};
};

struct TracedShop : test::SignalFixture {
    explicit TracedShop(const std::function<void(ShopRequest&)>& change,
                        TraceReadLimits limits = {},
                        int64_t step_ms = 1'000) {
        uint64_t number = 0;
        for (int64_t time_ms = BASELINE_MS; time_ms < END_MS + 20'000; time_ms += step_ms) {
            ShopRequest request{.number = ++number, .is_incident = time_ms >= INCIDENT_MS};
            change(request);
            add(request, time_ms);
        }
        REQUIRE(collect_traces_within(input, context, limits, found).ok());
    }

    void add(const ShopRequest& request, int64_t time_ms) {
        using model::SpanKind;
        uint64_t id = 0;
        const auto add_span = [&](uint64_t level, test::NewSpan span) {
            span.trace = request.number;
            span.id = ++id;
            span.parent = level - 1;
            span.start_ms += time_ms;
            span.kind = level % 2 == 1 ? SpanKind::server : SpanKind::client;
            if (level <= request.failed_levels) span.status = model::SpanStatus::error;
            traces.add(std::move(span));
        };
        const int64_t backend_ms = request.self_ms + request.queries * request.query_ms;
        const int64_t call_ms = backend_ms + request.network_ms;
        add_span(1, {.name = request.operation, .service = "web", .duration_ms = call_ms + 1});
        add_span(2, {.name = "GET", .service = "web", .duration_ms = call_ms, .attributes = request.call});
        if (!request.has_backend_spans) return;
        add_span(3, {.name = request.operation,
                     .service = request.backend,
                     .duration_ms = backend_ms,
                     .attributes = request.attributes,
                     .resource = request.resource});
        for (int64_t i = 0; i < request.queries; ++i)
            add_span(4, {.name = "SELECT",
                         .service = request.backend,
                         .start_ms = i * request.query_ms,
                         .duration_ms = request.query_ms,
                         .attributes = {{"db.system", std::string("postgresql")}},
                         .resource = request.resource});
    }

    /// The traces of both windows that its last query selects.
    size_t matches(const Finding& finding) {
        const std::string& text = finding.evidence.back().query;
        const auto query = traceql::parse(text.substr(0, text.find(" | quantile_over_time")));
        REQUIRE_MESSAGE(query.ok(), text);
        size_t count = 0;
        REQUIRE(traceql::search(traces, *query, {0, ns_of_ms(END_MS - 1)}, context, [&](const auto&) {
                    return ++count > 0;
                }).ok());
        return count;
    }
};

TEST_CASE("self time is charged to the slow service, also if span names contain IDs") {
    TracedShop shop([](ShopRequest& r) {
        r.operation = fmt::format("GET /items/{}", r.number);
        if (r.is_incident) r.self_ms = 300;
    });
    const Finding finding = shop.only(FindingKind::self_time);
    CHECK(finding.summary == "cart spends 300 ms of self time on GET /items/*, up from 5 ms");
    CHECK(shop.matches(finding) == 60);
    CHECK(shop.notable(FindingKind::latency).size() == 2);
    CHECK(shop.found.calls.size() == 2);
    CHECK(shop.found.not_examined.empty());
}

TEST_CASE("a slow or failing database is charged to the dependency") {
    TracedShop shop([](ShopRequest& r) {
        if (r.is_incident) r.query_ms = 200;
        if (r.is_incident && r.number % 2 == 0) r.failed_levels = 4;
    });
    CHECK(shop.only(FindingKind::self_time).entity.type == model::EntityType::dependency);
    CHECK(shop.only(FindingKind::own_errors).summary ==
          "50 % of SELECT calls from cart to postgresql fail, up from 0 %");
    CHECK(shop.matches(shop.only(FindingKind::own_errors)) == 30);
}

TEST_CASE("network time is not self time") {
    TracedShop shop([](ShopRequest& r) { r.network_ms = r.is_incident ? 400 : 2; });
    CHECK(shop.only(FindingKind::network).summary ==
          "Calls from web to cart spend 400 ms on the network, up from 2 ms");
    CHECK(shop.matches(shop.only(FindingKind::network)) == 60);
    CHECK(shop.notable(FindingKind::self_time).empty());
}

TEST_CASE("failed calls without a server span are charged to the service that used to answer") {
    TracedShop shop([](ShopRequest& r) {
        r.has_backend_spans = !r.is_incident;
        r.failed_levels = r.is_incident ? 2 : 0;
    });
    CHECK(shop.only(FindingKind::unreachable).entity.name == "cart");
    CHECK(shop.matches(shop.only(FindingKind::unreachable)) == 60);
    CHECK(shop.notable(FindingKind::own_errors).empty());
}

TEST_CASE("calls that stop or multiply are found") {
    TracedShop fewer([](ShopRequest& r) { r.queries = r.is_incident ? 0 : 1; });
    CHECK(fewer.matches(fewer.only(FindingKind::missing_calls)) == 60);
    TracedShop more([](ShopRequest& r) { r.queries = r.is_incident ? 8 : 1; });
    CHECK(more.matches(more.only(FindingKind::extra_calls)) == 60);
}

TEST_CASE("a new version sets failed requests apart, even without a span status") {
    TracedShop shop([](ShopRequest& r) {
        const bool is_new = r.is_incident && r.number % 3 == 0;
        r.resource = {{"service.version", std::string(is_new ? "2.0" : "1.0")}};
        r.attributes = {{"http.status_code", int64_t{is_new ? 500 : 200}}, {"odd", r.number % 2 == 1}};
    });
    CHECK(shop.only(FindingKind::attribute).version == "2.0");
    CHECK(shop.matches(shop.only(FindingKind::attribute)) == 20);
}

TEST_CASE("failed calls to an outside API name their HTTP status") {
    TracedShop shop([](ShopRequest& r) {
        r.has_backend_spans = false;
        r.failed_levels = r.is_incident ? 2 : 0;
        r.call = {{"server.address", std::string("mail.test")},
                  {"http.status_code", int64_t{r.is_incident ? 429 : 200}}};
    });
    CHECK(shop.only(FindingKind::own_errors).summary.ends_with("fail with HTTP 429, up from 0 %"));
}

TEST_CASE("a slow pod among healthy ones is named") {
    TracedShop shop([](ShopRequest& r) {
        r.resource = {{"k8s.pod.name", fmt::format("cart-{}", r.number % 4)}};
        if (r.is_incident && r.number % 4 == 1) r.self_ms = 500;
    });
    CHECK(shop.only(FindingKind::attribute).peer == model::EntityRef{model::EntityType::pod, "cart-1"});
    CHECK(shop.matches(shop.only(FindingKind::attribute)) == 15);
}

TEST_CASE("harmless changes in traces are not notable") {
    const std::map<std::string, std::function<void(ShopRequest&)>> changes = {
        {"traffic mix",
         [](ShopRequest& r) {
             if ((r.number % 10 == 0) == r.is_incident) return;
             r.operation = "GET /report";
             r.self_ms = 500;
             r.queries = 0;
         }},
        {"recovery", [](ShopRequest& r) { r.self_ms = r.is_incident ? 5 : 500; }},
        {"constant errors", [](ShopRequest& r) { r.failed_levels = r.number % 4 == 0 ? 3 : 0; }},
        {"outliers", [](ShopRequest& r) { r.self_ms = r.number == 70 || r.number == 90 ? 9'000 : 5; }},
        {"small effect", [](ShopRequest& r) { r.network_ms = r.is_incident ? 3 : 1; }},
        {"spans not yet exported", [](ShopRequest& r) { r.has_backend_spans = r.number < 80; }},
        {"after the end", [](ShopRequest& r) { r.failed_levels = r.number > 120 ? 3 : 0; }},
    };
    for (const auto& change : changes)
        CHECK_MESSAGE(TracedShop(change.second).notable().empty(), change.first);
}

TEST_CASE("a trace sample keeps small services and rare errors, and is reported") {
    TracedShop shop(
        [](ShopRequest& r) {
            if (r.number % 50 == 1) r.backend = "audit";
            if (r.number % 50 == 1 && r.is_incident) r.self_ms = 90;
            if (r.number % 40 == 0 && r.is_incident) r.failed_levels = 3;
        },
        {600, 600}, 100);
    CHECK(shop.only(FindingKind::self_time).entity.name == "audit");
    CHECK(std::abs(shop.only(FindingKind::own_errors).effect - 0.025) < 0.005);
    REQUIRE(shop.found.not_examined.size() == 2);
    CHECK(shop.found.not_examined[0].reason.starts_with("Traces were sampled"));
}

}  // namespace
}  // namespace belfry::insight
