// Deadlines and memory limits hold inside a single series, trace or block.
#include "query/logql/parser.h"
#include "query/logql/series.h"
#include "query/promql/engine.h"
#include "query/promql/fn.h"
#include "query/traceql/parser.h"
#include "query/traceql/search.h"
#include "query/traceql/series.h"
#include "support/heap_bytes.h"
#include "support/memory_source.h"
#include "support/memory_traces.h"
#include "support/shop_spans.h"
#include "support/stored_sources.h"

#include <doctest/doctest.h>

namespace belfry::query {
namespace {

/// Advances by a millisecond per reading, so that a deadline expires after a number of checks.
struct CountingClock : Clock {
    [[nodiscard]] int64_t now_ns() const override { return 0; }
    [[nodiscard]] int64_t monotonic_ns() const override { return ++readings * 1'000'000; }
    mutable std::atomic<int64_t> readings = 0;
};

/// `run` must succeed without a deadline, and time out at once with one that expires after `checks` checks.
template <typename Run>
void check_times_out(int64_t checks, const Run& run) {
    const CountingClock clock;
    Context unlimited("default", {.wall_ms_max = 0}, clock);
    CHECK(run(unlimited).ok());
    Context limited("default", {.wall_ms_max = checks}, clock);
    const auto result = run(limited);
    CHECK((!result.ok() && result.error().code == Code::timeout));
    CHECK(limited.elapsed_ms() < checks + 10);
}

TEST_CASE("a deadline interrupts a range function within one series") {
    test::MemorySource source;
    model::SampleColumns samples;
    for (int64_t i = 0; i < 4'000; ++i) {
        samples.times_ms.push_back(i * 1'000);
        samples.values.push_back(static_cast<double>(i % 2));
    }
    source.add({{"__name__", "x"}}, samples);
    source.add({{"__name__", "mixed"}}, samples);
    source.add({{"__name__", "mixed"}}, 1'999'500, std::make_shared<model::Histogram>());
    Workers alone(0);
    const promql::Engine engine(source, alone);
    for (const std::string_view text :
         {"mad_over_time(vector(time())[2000s:1s])", "quantile_over_time(0.9, x[2000s])", "stddev_over_time(x[2000s])",
          "sum_over_time(x[2000s])", "avg_over_time(x[2000s])", "deriv(x[2000s])", "predict_linear(x[2000s], 1)",
          "double_exponential_smoothing(x[2000s], 0.5, 0.5)", "rate(x[2000s])", "rate(x[2000s] anchored)",
          "changes(mixed[2000s])"}) {
        CAPTURE(text);
        check_times_out(20, [&](Context& c) { return engine.run_range(text, {2'000'000, 3'000'000, 1'000}, {}, c); });
    }
}

TEST_CASE("cancellation interrupts a range function over downsampled records") {
    model::SampleRecords records;
    for (int64_t i = 1; i <= 2'000; ++i)
        records.push_back({.end_ms = i * 1'000, .span_ms = 1'000, .count = 1, .sum = 1});
    Context context("default", {}, system_clock());
    context.cancel();
    Reader reader(context);
    const Windows windows{.grid = {1'000'000, 1'000, 1'000}, .reference = {}, .range_ms = 1'000'000};
    const RangeCall call{windows, {}, {}, {}, reader};
    std::vector<double> out(windows.grid.count, ABSENT);
    promql::record_kernel(promql::FunctionId::sum_over_time)(call, records,
                                                             {out.data(), &reader.row_histograms, out.size()});
    CHECK_FALSE(call.check.status().ok());
    CHECK(is_absent(out.back()));
}

TEST_CASE("a deadline interrupts TraceQL within one trace") {
    test::MemoryTraces traces;
    for (uint64_t id = 1; id <= 500; ++id)
        traces.add({.id = id, .start_ms = 1'000, .attributes = {{"p", std::string(400, 'a')}}});
    for (const std::string_view text : {R"({ span.p =~ ".*x" || span.p =~ ".*y" })", R"({} | by(span.p =~ ".*x"))"}) {
        CAPTURE(text);
        const traceql::Query parsed = traceql::parse(text).value();
        check_times_out(20, [&](Context& c) {
            return traceql::search(traces, parsed, {0, INT64_MAX}, c, [](const traceql::Match&) { return true; });
        });
    }
    for (const std::string_view text :
         {R"({ span.p =~ ".*x" } | rate())", R"({} | compare({ span.p =~ ".*x" || span.p =~ ".*y" }, 1))"}) {
        CAPTURE(text);
        const auto parsed = traceql::parse_series(text).value();
        const Windows windows{.grid = {60'000, 60'000, 1}, .reference = {}, .range_ms = 60'000};
        Workers alone(0);
        check_times_out(text.starts_with("{}") ? 50 : 20, [&](Context& c) {
            Workspace space(c, alone);
            return traceql::run(traces, parsed, {windows, 0}, space);
        });
    }
}

constexpr int64_t FIRST_MS = tests::StoredSources::NOW_MS - 3'600'000;

TEST_CASE("the meter can cancel a trace scan whose conditions reject the whole head") {
    const tests::StoredSources f;
    tests::ShopSpans shop(1);
    REQUIRE(f.trace_store->apply("default", shop.make(4'000, FIRST_MS * 1'000'000), 0).ok());
    for (const bool whole_traces : {true, false}) {
        TraceScan scan{.from_ns = 0, .to_ns = INT64_MAX, .needs = {.events = false}, .whole_traces = whole_traces};
        scan.conditions.push_back({.key = "missing", .op = SpanOperator::exists});
        const auto cancel = [](uint64_t, uint64_t) -> Status { return make_error(Code::unavailable, "canceled"); };
        CHECK_FALSE(f.trace_store->scan("default", scan, cancel, [](const model::SpanBatch&) { return true; }).ok());
    }
}

/// One stream with a JSON line every 100 ms. The field `p` never repeats.
struct DistinctLines : tests::StoredSources {
    DistinctLines(uint32_t count, size_t value_bytes, bool flush) {
        constexpr uint32_t BATCH_LINES = 500;
        std::mt19937_64 random(1);
        for (uint32_t first = 0; first < count; first += BATCH_LINES) {
            const auto lines = std::make_shared<model::LogLines>();
            lines->tenant = "default";
            const model::Labels stream{{"app", "shop"}};
            lines->streams.push_back({lines->texts.emplace_back(stream.bytes()), 0, BATCH_LINES});
            for (uint32_t i = first; i < first + BATCH_LINES; ++i) {
                std::string value;
                while (value.size() < value_bytes)
                    value += fmt::format("{:016x}", random());
                lines->lines.push_back({(FIRST_MS + int64_t{i} * 100) * 1'000'000,
                                        lines->texts.emplace_back(fmt::format(R"({{"v":{},"p":"{}"}})", i, value))});
            }
            REQUIRE(log_store->apply(lines, first).ok());
        }
        if (flush) REQUIRE(log_store->seal().ok());
    }
    [[nodiscard]] Result<logql::SeriesAnswer> run(std::string_view text, const Grid& grid, Context& context) const {
        const logql::Query parsed = TRY(logql::parse(text));
        Workers alone(0);
        Workspace space(context, alone);
        return logql::run(logs, *parsed.series(), {grid, false}, space);
    }
};

constexpr Grid ONE_STEP{.start_ms = tests::StoredSources::NOW_MS - 1'000, .step_ms = 60'000, .count = 1};

TEST_CASE("a deadline interrupts a LogQL range function within one series") {
    const DistinctLines f(2'000, 16, true);
    const Grid grid{.start_ms = FIRST_MS + 200'000, .step_ms = 1'000, .count = 3'000};
    for (const std::string_view text : {R"(quantile_over_time(0.9, {app="shop"} | json v | unwrap v [1h]))",
                                        R"(rate_counter({app="shop"} | json v | unwrap v [1h]))",
                                        R"(avg(avg_over_time({app="shop"} | json | unwrap v [1h])))"}) {
        CAPTURE(text);
        check_times_out(80, [&](Context& c) { return f.run(text, grid, c); });
    }
}

TEST_CASE("a deadline interrupts a LogQL pipeline within one block") {
    for (const bool flush : {false, true}) {
        const DistinctLines f(4'000, 16, flush);
        check_times_out(20, [&](Context& c) {
            return f.run(R"(count_over_time({app="shop"} | line_format "a" |~ "x.*y" [1h]))", ONE_STEP, c);
        });
        check_times_out(8, [&](Context& c) {
            return f.logs.scan(c, {0, INT64_MAX, {}, {}}, LogOrder::any, [](const LogLine&) { return true; });
        });
    }
}

/// Samples the size of the heap whenever a query charges or checks its budget.
struct HeapSamplingClock : Clock {
    [[nodiscard]] int64_t now_ns() const override { return 0; }
    [[nodiscard]] int64_t monotonic_ns() const override {
        if (readings++ % 16 == 0) peak_bytes = std::max(peak_bytes, tests::heap_bytes());
        return 0;
    }
    mutable uint64_t readings = 0;
    mutable uint64_t peak_bytes = 0;
};

TEST_CASE("LogQL metric queries charge the labels of their series") {
    constexpr uint64_t LIMIT_BYTES = 4 << 20;
    const DistinctLines f(12'000, 1'000, true);
    for (const std::string_view text :
         {R"(sum by (p) (count_over_time({app="shop"} | json [1h])))",
          R"(topk(1, quantile_over_time(0.9, {app="shop"} | json | unwrap v [1h])))",
          R"(topk(1, max_over_time({app="shop"} | json | unwrap v [1h]) by (p)))",
          R"(count_over_time({app="shop"} | json | label_format q="{{repeat 20 .p}}" [1h]))"}) {
        CAPTURE(text);
        const HeapSamplingClock clock;
        const uint64_t before = tests::heap_bytes();
        Context context("default", {.memory_bytes_max = LIMIT_BYTES}, clock);
        const auto result = f.run(text, ONE_STEP, context);
        CHECK((!result.ok() && result.error().code == Code::exhausted));
        CHECK(clock.peak_bytes < before + 3 * LIMIT_BYTES);
    }
    Context context("default", {.memory_bytes_max = LIMIT_BYTES}, f.clock);
    CHECK(f.run(R"(sum(count_over_time({app="shop"} | json | v > 5 [1h])))", ONE_STEP, context).ok());
}

TEST_CASE("the histograms that a query computes count toward its memory limit, and a sum does not keep them") {
    const auto histogram = std::make_shared<model::Histogram>();
    histogram->positive_spans = {{0, 100}};
    histogram->positive_buckets.assign(100, 1);
    test::MemorySource source;
    for (int i = 0; i < 50; ++i)
        source.add({{"__name__", "h"}, {"i", std::to_string(i)}}, 0, histogram);
    for (int32_t i = 0; i < 50; ++i) {
        const auto disjoint = std::make_shared<model::Histogram>(*histogram);
        disjoint->positive_spans = {{100 * i, 100}};
        source.add({{"__name__", "disjoint"}, {"i", std::to_string(i)}}, 0, disjoint);
    }
    Workers alone(0);
    const auto fits = [&](std::string_view text) {
        Context context("default", {.memory_bytes_max = 1 << 20}, system_clock());
        const auto result = promql::Engine(source, alone).run_range(text, {0, 50'000, 1'000}, {}, context);
        CHECK((result.ok() || result.error().code == Code::exhausted));
        return result.ok();
    };
    CHECK(fits("h"));
    CHECK(fits("sum(h * 2)"));
    CHECK_FALSE(fits("h * 2"));
    CHECK_FALSE(fits("sum(disjoint)"));
    CHECK_FALSE(fits("count(h + h)"));
    CHECK_FALSE(fits("count(sum by (i) (h))"));

    // Each term takes about half of the limit, and frees it.
    for (const std::string term :
         {R"(count(h{i=~"."} + h{i=~"."}))", R"(count(sum by (i) (h{i=~"."})))",
          R"(count(h{i=~"."} * 2 and h{i=~"."}))", R"(count(h{i=~"[0-5]"} * 2 or h{i=~"[0-5]"} * 3))",
          R"(count(h{i=~"[0-5]"} * 2 == h{i=~"[0-5]"} * 2))"}) {
        CAPTURE(term);
        CHECK(fits(fmt::format("{0} + {0} + {0} + {0}", term)));
    }
}

}  // namespace
}  // namespace belfry::query
