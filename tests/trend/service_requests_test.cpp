#include "base/file.h"
#include "model/span_parts.h"
#include "trend/engine.h"
#include "trend/sample_book.h"
#include "trend/span_maker.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <random>

namespace belfry::trend {
namespace {

using RequestSpan = tests::SpanMaker::Wanted;
constexpr int64_t REQUESTS_START_MS = 1'700'000'000'000;

struct RequestRig {
    tests::SampleBook book;
    tests::SpanMaker maker;
    std::unique_ptr<TrendEngine> engine = std::make_unique<TrendEngine>(TrendConfig(), book.taken.sink());

    void put(int64_t at_ms, const RequestSpan& span) {
        maker.add(span);
        engine->apply("default", maker.take(), REQUESTS_START_MS + at_ms);
    }
    void advance(int64_t at_ms) const { engine->advance(REQUESTS_START_MS + at_ms); }
    void restart() {
        const std::string state = engine->save({}, true);
        engine = std::make_unique<TrendEngine>(TrendConfig(), book.taken.sink());
        REQUIRE(engine->load(state).ok());
    }
    /// Over all series that contain every text: the increase of a counter, or the sum of other samples. Of a histogram, it
    /// uses `field`.
    [[nodiscard]] double total(const std::vector<std::string>& texts,
                               double model::Histogram::*field = &model::Histogram::count) const {
        std::map<std::string, std::map<int64_t, double>> series;
        for (const auto& row : book.taken.rows)
            if (std::ranges::all_of(texts,
                                    [&](const auto& text) { return row.series.find(text) != std::string::npos; }))
                series[row.series][row.time_ms] = row.histogram ? (*row.histogram).*field : row.value;
        double out = 0;
        for (const auto& [name, samples] : series) {
            const bool is_counter = name.starts_with("belfry_service_request");
            double before = samples.begin()->second;
            for (const auto& [time_ms, value] : samples) {
                out += is_counter && value >= before ? value - before : value;
                before = value;
            }
        }
        return out;
    }
};

/// The reports that an instrumented service may send for one request, in a random order.
std::vector<RequestSpan> reports_of(RequestSpan request, bool has_failed, std::mt19937_64& random) {
    std::vector<RequestSpan> out = {request};
    for (uint64_t wrappers = random() % 3; wrappers > 0; --wrappers) {
        for (const auto kind : {model::SpanKind::internal, model::SpanKind::server}) {
            if (kind == model::SpanKind::internal && random() % 2 == 0) continue;
            out.back().parent = ++request.id;
            request.name = fmt::format("layer {}", request.id);
            request.kind = kind;
            request.duration_ns += 5'000'000;
            out.push_back(request);
        }
    }
    const uint64_t style = random() % 4;
    if (has_failed && style == 0) {
        for (RequestSpan& span : out)
            span.status = model::SpanStatus::error;
    } else if (has_failed && style == 1) {
        RequestSpan part = random() % 2 == 0 ? out.front() : out.back();
        part.status = model::SpanStatus::error;
        part.duration_ns = 0;
        part.flags = model::SPAN_UNTIMED;
        out.push_back(part);
    } else if (has_failed) {
        (style == 2 ? out.front() : out.back()).status = model::SpanStatus::error;
    }
    if (random() % 4 == 0) out.push_back(out.front());  // a retry
    request.id = 99;
    request.parent = 1;
    request.kind = model::SpanKind::client;
    request.status = model::SpanStatus::error;  // a failed call is not a failed request
    out.push_back(request);
    std::shuffle(out.begin(), out.end(), random);
    return out;
}

}  // namespace

TEST_CASE("service metrics equal a model of the requests, across restarts and failed writes") {
    struct Expected {
        double requests = 0;
        double errors = 0;
        double seconds = 0;
    };
    for (const uint64_t seed : {1U, 2U}) {
        CAPTURE(seed);
        std::mt19937_64 random(seed);
        RequestRig rig;
        std::map<std::pair<std::string, std::string>, Expected> expected;  // by environment and operation
        for (int64_t i = 1; i <= 400; ++i) {
            const std::string environment = random() % 2 == 0 ? "production" : "staging";
            const RequestSpan request{.name = random() % 2 == 0 ? "GET /" : "PUT /",
                                      .duration_ns = static_cast<int64_t>(random() % 900'000'000),
                                      .trace = static_cast<uint64_t>(i),
                                      .start_ms = REQUESTS_START_MS - (random() % 10 == 0 ? 3'600'000 : 0),
                                      .resource = {{"deployment.environment.name", environment}}};
            const bool has_failed = random() % 2 == 0;
            Expected& sum = expected[{environment, request.name}];
            sum.requests += 1;
            sum.errors += has_failed ? 1 : 0;
            sum.seconds += static_cast<double>(request.duration_ns) / 1e9;
            rig.book.taken.error.reset();
            if (i / 100 == 2) rig.book.taken.error = make_error(Code::try_again, "the WAL is full");
            for (const RequestSpan& span : reports_of(request, has_failed, random)) {
                rig.put(i * 125, span);
                if (random() % 100 == 0) rig.restart();
            }
        }
        rig.advance(1'000'000);
        std::erase_if(rig.book.taken.rows, [](const auto& row) { return row.series.starts_with("traces_"); });
        for (const auto& entry : expected) {
            const std::string& environment = entry.first.first;
            const std::string& operation = entry.first.second;
            CHECK(rig.total({"requests_total", environment, operation}) == entry.second.requests);
            CHECK(rig.total({"requests_total", environment, operation, "error"}) == entry.second.errors);
            CHECK(rig.total({"duration_seconds", environment, operation}) == entry.second.requests);
            CHECK(rig.total({"duration_seconds", environment, operation}, &model::Histogram::sum) ==
                  doctest::Approx(entry.second.seconds));
        }
        for (const char* metric : {"requests_total", "_1m_", "_15m_"})
            CHECK(rig.total({metric}) == 400);
    }
}

TEST_CASE("a correction of a written request is taken from the next one, so no counter decreases") {
    RequestRig rig;
    rig.put(1'000, {});
    rig.put(11'000, {.status = model::SpanStatus::error, .duration_ns = 0, .flags = model::SPAN_UNTIMED});
    rig.advance(20'000);
    CHECK(rig.total({"requests_total", "error"}) == 1);
    rig.restart();
    rig.put(21'000, {.trace = 2});
    rig.put(31'000, {.trace = 2, .id = 2, .parent = 1});
    rig.put(31'000, {.trace = 3});
    rig.advance(40'000);
    CHECK(rig.total({"requests_total", "success"}) == 2);
    CHECK(rig.total({"duration_seconds"}) == 3);
}

TEST_CASE("the late requests of a rollup window are one sample within that window") {
    constexpr int64_t QUARTER_MS = 900'000;
    constexpr int64_t FROM_MS = (REQUESTS_START_MS / QUARTER_MS - 4) * QUARTER_MS;
    RequestRig rig;
    for (int64_t i = 0; i < 90; ++i)
        rig.put(1'000, {.trace = static_cast<uint64_t>(i + 1), .start_ms = FROM_MS + i * 10'000});
    rig.advance(10'000);
    for (const auto& [metric, samples] : {std::pair("_1m_", 15), std::pair("_15m_", 1)}) {
        const std::string_view name = metric;
        CHECK(rig.total({metric}) == 90);
        CHECK(std::ranges::count_if(rig.book.taken.rows, [&](const auto& row) {
                  return row.series.find(name) != std::string::npos && row.time_ms > FROM_MS &&
                         row.time_ms <= FROM_MS + QUARTER_MS;
              }) == samples);
    }
}

TEST_CASE("only a service without server spans is measured by its own work or its calls") {
    RequestRig rig;
    rig.put(1'000, {.service = "web"});
    for (const char* service : {"web", "batch"})
        rig.put(3'600'000, {.service = service, .kind = model::SpanKind::internal, .id = 2});
    for (const char* service : {"web", "batch", "script"})
        rig.put(3'600'000, {.service = service, .kind = model::SpanKind::client, .id = 3});
    rig.advance(3'610'000);
    for (const char* service : {"web", "batch", "script"})
        CHECK(rig.total({"requests_total", service}) == 1);
}

TEST_CASE("service info is written at once, then each minute, and not for late spans") {
    RequestRig rig;
    for (uint64_t i = 0; i < 15; ++i)
        rig.put(static_cast<int64_t>(i) * 10'000,
                {.trace = i + 1, .resource = {{"service.version", "1.5.0"}, {"host.name", "web-1"}}});
    rig.put(150'000, {.service = "late", .start_ms = REQUESTS_START_MS - 3'600'000});
    rig.advance(500'000);
    std::map<int64_t, double> wanted;
    for (const int64_t at_ms : {10'000, 40'000, 100'000, 160'000})
        wanted[REQUESTS_START_MS + at_ms] = 1;
    CHECK(rig.book.series().at(R"(default belfry_service_info{host="web-1",service="shop",version="1.5.0"})") ==
          wanted);
    CHECK(rig.total({"belfry_service_info"}) == 4);
}

TEST_CASE("after an upgrade, a series that gains an environment stops, and its unwritten spans count") {
    RequestRig rig;
    REQUIRE(rig.engine->load(read_file(real_file_system(), "tests/golden/trend_counts/v2", 1 << 20).value()).ok());
    rig.put(12'000, {.trace = 9, .resource = {{"deployment.environment", "production"}}});
    rig.restart();
    rig.advance(30'000);
    const std::string labels =
        R"(service="shop",span_kind="SPAN_KIND_SERVER",span_name="GET /",status_code="STATUS_CODE_UNSET"})";
    const std::string calls = "default traces_spanmetrics_calls_total{";
    CHECK(rig.book.at(calls + labels, REQUESTS_START_MS + 20'000) == 2);
    CHECK(rig.book.at(calls + labels, REQUESTS_START_MS + 30'000) == -1);
    CHECK(rig.book.at(calls + R"(environment="production",)" + labels, REQUESTS_START_MS + 30'000) == 1);
    CHECK(rig.total({"requests_total"}) == 1);  // no service without an environment appears
}

TEST_CASE("the waiting spans of a version 2 checkpoint are paired") {
    RowBudget rows{.max = 100};
    WindowBudget waiting{.max = 100};
    tests::SpanMaker maker;
    maker.add({.service = "web", .kind = model::SpanKind::client});
    ServiceGraph before(rows, waiting);
    before.add(maker.take(), 0, true);
    std::string state;
    before.save_waiting(state);
    state.resize(state.size() - 10);  // two empty scope labels, which equal the absent peer, and the row ID
    ServiceGraph after(rows, waiting);
    ByteReader in(state);
    REQUIRE(after.load_waiting(in, 2));
    CHECK(in.done());
    maker.add({.id = 2, .parent = 1});
    after.add(maker.take(), 0, true);
    CHECK(after.table().rows().size() == 1);
}

}  // namespace belfry::trend
