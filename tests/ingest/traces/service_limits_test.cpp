#include "ingest/traces/service_limits.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::ingest;

namespace {

using Beyond = ServiceLimit::Beyond;

/// Services send spans, each of a trace of its own or three of one.
struct Fixture {
    ManualClock clock{1'795'348'800'000};
    ServiceLimits limits;
    uint64_t traces = 0;
    int64_t end_ns = 0;
    std::map<uint64_t, std::set<bool>> taken_of_trace;

    explicit Fixture(std::vector<ServiceLimit> rules) : limits(clock, {std::move(rules)}) {}

    /// How many are taken.
    size_t send(std::string_view service, size_t count, size_t spans_a_trace = 1, std::string_view tenant = "t") {
        model::SpanBatch batch;
        batch.attributes = {{.key = "service.name", .value = {.kind = model::ValueKind::text, .text = service}}};
        batch.resources = {{.attributes = {0, 1}}};
        batch.scopes.resize(1);
        for (size_t i = 0; i < count; ++i) {
            model::Span& span = batch.spans.emplace_back();
            const uint64_t trace = traces + i / spans_a_trace;
            std::memcpy(span.trace_id.data(), &trace, sizeof trace);
            span.name = "0123456789";
            span.end_ns = end_ns;
        }
        const auto verdicts = limits.evaluate(tenant, batch);
        size_t out = 0;
        for (size_t i = 0; i < count; ++i) {
            const bool is_taken = verdicts.empty() || verdicts[i] == ServiceLimits::Verdict::take;
            out += is_taken ? 1 : 0;
            taken_of_trace[traces + i / spans_a_trace].insert(is_taken);
        }
        traces += count / spans_a_trace + 1;
        return out;
    }
};

}  // namespace

TEST_CASE("a service that sends too much is refused the rest, and no other one") {
    Fixture f({{.service = "loud", .spans_per_s = 100}});
    CHECK(f.send("loud", 900) == 900);  // a batch of ten seconds
    CHECK(f.send("loud", 900) == 100);
    CHECK(f.send("quiet", 5'000) == 5'000);
    f.clock.advance_ms(10'000);
    CHECK(f.send("loud", 1'500) == 1'000);
    const auto busiest = f.limits.busiest(5);
    REQUIRE(busiest.size() == 1);
    CHECK(busiest[0].service == "loud");
    CHECK(busiest[0].spans_per_s == 150);
}

TEST_CASE("a rule without a service is for each of the others alone, and for each tenant") {
    Fixture f({{.service = "free", .spans_per_s = 1'000'000}, {.tenant = "t", .spans_per_s = 10}});
    CHECK(f.send("a", 150) == 100);
    CHECK(f.send("b", 150) == 100);
    CHECK(f.send("free", 150) == 150);
    CHECK(f.send("a", 150, 1, "other") == 150);
}

TEST_CASE("bytes are limited as OpenTelemetry's protocol has them") {
    Fixture f({ServiceLimit{.bytes_per_s = 1'000}});
    const size_t taken = f.send("a", 1'000);
    CHECK(taken > 100);
    CHECK(taken < 500);  // a span takes some 40 bytes
}

TEST_CASE("sampling leaves out whole traces and comes to the limit") {
    Fixture f({{.spans_per_s = 300, .beyond = Beyond::sample}});
    size_t taken = 0;
    for (int second = 0; second < 60; ++second) {
        const size_t now = f.send("a", 3'000, 3);
        if (second >= 20) taken += now;
        if (second == 0) CHECK(now >= 2'999);  // in a second nobody knows yet
        f.clock.advance_ms(1'000);
    }
    CHECK(taken > 40 * 250);
    CHECK(taken < 40 * 350);
    f.clock.advance_ms(20'000);
    f.taken_of_trace.clear();
    for (int i = 0; i < 30; ++i)
        (void)f.send("a", 300, 3);
    const auto torn = std::count_if(f.taken_of_trace.begin(), f.taken_of_trace.end(),
                                    [](const auto& trace) { return trace.second.size() > 1; });
    CHECK(torn < 30);  // only where the share changes in the midst of a trace
}

TEST_CASE("services without number share one rate past the limit of them") {
    Fixture f({ServiceLimit{.spans_per_s = 1}});
    for (size_t i = 0; i < ServiceLimits::SERVICES_MAX; ++i)
        REQUIRE(f.send(std::to_string(i), 1) == 1);
    CHECK(f.send("x", 20) == 10);
    CHECK(f.send("y", 20) == 0);
    f.clock.advance_ms(20'000);
    CHECK(f.send("z", 20) == 10);
    CHECK(f.send("y", 20) == 10);
}

TEST_CASE("a backlog is limited by the rate at which its spans ended") {
    for (const Beyond beyond : {Beyond::refuse, Beyond::sample}) {
        Fixture f({{.spans_per_s = 100, .beyond = beyond}});
        size_t taken = 0;
        for (int64_t age_s = 600; age_s >= 0; --age_s) {
            f.end_ns = (f.clock.now_ms() / 1'000 - age_s) * 1'000'000'000;
            taken += f.send("a", 50);
        }
        CHECK(taken == 601 * 50);
        f.end_ns -= 3'600'000'000'000;
        CHECK(f.send("a", 20'000) < 5'000);
        CHECK(f.limits.busiest(1).at(0).spans_per_s == 2'000);
    }
}
