#include "query/traceql/series.h"

#include "query/quantile_sketch.h"
#include "query/traceql/parser.h"
#include "query/traceql/series_label.h"
#include "query/traceql/span_weight.h"
#include "support/memory_traces.h"
#include "support/partitioned_sources.h"

#include <doctest/doctest.h>

namespace belfry::traceql {
namespace {

using model::SpanStatus;
using test::MemoryTraces;
using test::NewSpan;

constexpr int64_t SECOND_MS = 1'000;

/// Steps of ten seconds, at 10, 20 and 30 s.
const query::Windows STEPS{.grid = {.start_ms = 10 * SECOND_MS, .step_ms = 10 * SECOND_MS, .count = 3},
                           .reference = {},
                           .range_ms = 10 * SECOND_MS};

struct Fixture {
    MemoryTraces traces;
    query::BudgetLimits limits;
    query::Windows windows = STEPS;
    size_t exemplars_max = 0;

    Result<SeriesAnswer> ask(std::string_view text) { return ask(traces, text); }
    Result<SeriesAnswer> ask(const query::TraceSource& source, std::string_view text) {
        const SeriesQuery query = TRY(parse_series(text));
        query::Context context("default", limits, system_clock());
        query::Workers workers(0);
        query::Workspace space(context, workers);
        return run(source, query, {windows, exemplars_max}, space);
    }

    /// `{a=1} 5@10 6@20`, a line a series.
    std::string shown(std::string_view text) {
        std::string out = shown(traces, text);
        for (const size_t count : {1U, 6U})
            CHECK_MESSAGE(shown(test::PartitionedTraces(traces, count), text) == out, "pushed down: ", text);
        return out;
    }
    std::string shown(const query::TraceSource& source, std::string_view text) {
        const auto answer = ask(source, text);
        if (!answer) return answer.error().message;
        std::string out;
        for (const query::ResultSeries& series : answer->series) {
            if (!out.empty()) out += "\n";
            out += '{';
            for (const model::Label& label : series.labels.view()) {
                if (out.back() != '{') out += ", ";
                out += fmt::format("{}={}", label.name, label.value);
            }
            out += '}';
            for (size_t i = 0; i < series.samples.size(); ++i)
                out += fmt::format(" {:.6g}@{}", series.samples.values[i], series.samples.times_ms[i] / SECOND_MS);
        }
        return out;
    }
};

// Second  1: shop pay 100 ms, error; 200    (trace 1)
//         2: shop pay 300 ms; 100
//         4: bank charge 50 ms, a tag that others lack
//        10: shop pay 200 ms, at the very end of the first step
//        25: bank charge 70 ms, error    (trace 2)
Fixture shop() {
    Fixture out;
    const auto add = [&](uint64_t trace, uint64_t id, const char* service, int64_t second, int64_t ms, NewSpan span) {
        span.trace = trace;
        span.id = id;
        span.parent = id == 1 ? 0 : 1;
        span.service = service;
        span.name = service == std::string("shop") ? "pay" : "charge";
        span.start_ms = second * SECOND_MS;
        span.duration_ms = ms;
        out.traces.add(std::move(span));
    };
    add(1, 1, "shop", 1, 100, {.attributes = {{"size", int64_t{200}}}, .status = SpanStatus::error});
    add(1, 2, "shop", 2, 300, {.attributes = {{"size", int64_t{100}}}});
    add(1, 3, "bank", 4, 50, {.attributes = {{"tag", std::string("x")}}});
    add(1, 4, "shop", 10, 200, {});
    add(2, 1, "bank", 25, 70, {.status = SpanStatus::error});
    return out;
}

struct Row {
    std::string_view query;
    std::string_view wanted;
};
void check_all(Fixture& fixture, std::initializer_list<Row> rows) {
    for (const Row& row : rows) {
        CAPTURE(row.query);
        fixture.traces.uses_conditions = false;
        const std::string shown = fixture.shown(row.query);
        fixture.traces.uses_conditions = true;
        CHECK(fixture.shown(row.query) == shown);
        CHECK(shown == row.wanted);
    }
}

TEST_CASE("spans are counted by step, and a step without any is zero") {
    Fixture f = shop();
    check_all(f, {{"{} | count_over_time()", "{__name__=\"count_over_time\"} 4@10 0@20 1@30"},
                  {"{} | rate()", "{__name__=\"rate\"} 0.4@10 0@20 0.1@30"},
                  {"{ status = error } | count_over_time()", "{__name__=\"count_over_time\"} 1@10 0@20 1@30"},
                  {"{ name = \"nowhere\" } | rate()", "{__name__=\"rate\"} 0@10 0@20 0@30"},
                  {"{ name = \"nowhere\" } | rate() by (name)", ""},
                  {"{} | count_over_time() by (resource.service.name)",
                   "{resource.service.name=\"bank\"} 1@10 0@20 1@30\n"
                   "{resource.service.name=\"shop\"} 3@10 0@20 0@30"}});
}

TEST_CASE("what spans measure is put together by step, durations in seconds") {
    Fixture f = shop();
    check_all(f, {{"{} | min_over_time(duration)", "{__name__=\"min_over_time\"} 0.05@10 0.07@30"},
                  {"{} | max_over_time(duration)", "{__name__=\"max_over_time\"} 0.3@10 0.07@30"},
                  {"{} | sum_over_time(duration)", "{__name__=\"sum_over_time\"} 0.65@10 0.07@30"},
                  {"{} | avg_over_time(span.size)", "{__name__=\"avg_over_time\"} 150@10"},
                  {"{} | sum_over_time(span.size * 2) by (name)", "{name=\"pay\"} 600@10"},
                  {"{} | max_over_time(span.tag)", ""},
                  {"{ name = \"pay\" } | quantile_over_time(duration, 0, 0.5, 1)",
                   "{p=0.0} 0.1@10\n{p=0.5} 0.199219@10\n{p=1.0} 0.3@10"},
                  {"{} | quantile_over_time(duration, .9) by (name)",
                   "{name=\"charge\", p=0.9} 0.05@10 0.07@30\n{name=\"pay\", p=0.9} 0.3@10"}});
}

TEST_CASE("a histogram has buckets at powers of two") {
    Fixture f = shop();
    check_all(f, {{"{ name = \"pay\" } | histogram_over_time(duration)",
                   "{__bucket=0.134217728} 1@10 0@20 0@30\n"
                   "{__bucket=0.268435456} 1@10 0@20 0@30\n"
                   "{__bucket=0.536870912} 1@10 0@20 0@30"},
                  {"{} | histogram_over_time(span.size) by (name)",
                   "{__bucket=128.0, name=\"pay\"} 1@10 0@20 0@30\n"
                   "{__bucket=256.0, name=\"pay\"} 1@10 0@20 0@30"}});
}

TEST_CASE("groups keep the types of their values, and a group without any is nil") {
    Fixture f = shop();
    check_all(
        f, {{"{} | count_over_time() by (span.tag)", "{span.tag=\"x\"} 1@10 0@20 0@30\n{span.tag=nil} 3@10 0@20 1@30"},
            {"{ span.size != nil } | count_over_time() by (span.size, status)",
             "{span.size=100, status=unset} 1@10 0@20 0@30\n{span.size=200, status=error} 1@10 0@20 0@30"},
            {"{} | count_over_time() by (span.tag, name)",
             "{name=\"charge\"} 0@10 0@20 1@30\n"
             "{name=\"charge\", span.tag=\"x\"} 1@10 0@20 0@30\n"
             "{name=\"pay\"} 3@10 0@20 0@30"},
            {"{} | count_over_time() by (duration > 150ms)",
             "{duration > 150ms=false} 2@10 0@20 1@30\n{duration > 150ms=true} 2@10 0@20 0@30"}});
}

TEST_CASE("series are calculated with; a division by zero has no value") {
    Fixture f = shop();
    check_all(f, {{"({ status = error } | rate()) / ({} | rate())", "{__name__=\"(rate / rate)\"} 0.25@10 1@30"},
                  {"100 * ({ status = error } | rate()) / ({} | rate()) > 50", "{__name__=\"(rate / rate)\"} 100@30"},
                  {"({} | count_over_time()) * 60 - 1", "{__name__=\"count_over_time\"} 239@10 -1@20 59@30"},
                  {"1 / ({} | count_over_time())", "{__name__=\"count_over_time\"} 0.25@10 1@30"},
                  {"({} | count_over_time() by (name)) / ({} | count_over_time())",
                   "{name=\"charge\"} 0.25@10 1@30\n{name=\"pay\"} 0.75@10 0@30"},
                  {"({} | count_over_time()) - ({} | count_over_time() by (name))",
                   "{name=\"charge\"} 3@10 0@20 0@30\n{name=\"pay\"} 1@10 0@20 1@30"},
                  {"({ status = error } | rate() by (name)) / ({} | rate() by (name))",
                   "{name=\"charge\"} 0@10 1@30\n{name=\"pay\"} 0.333333@10"},
                  {"({} | rate() by (name)) + ({} | rate() by (status))", ""}});
}

TEST_CASE("comparisons, topk and bottomk choose samples in the order in which they stand") {
    Fixture f = shop();
    check_all(f, {{"{} | count_over_time() by (name) > 1", "{name=\"pay\"} 3@10"},
                  {"{} | max_over_time(duration) by (name) < 100ms", "{name=\"charge\"} 0.05@10 0.07@30"},
                  {"{} | count_over_time() by (name) != 0", "{name=\"charge\"} 1@10 1@30\n{name=\"pay\"} 3@10"},
                  {"{} | count_over_time() by (name) | topk(1) != 0", "{name=\"charge\"} 1@30\n{name=\"pay\"} 3@10"},
                  {"{} | count_over_time() by (name) != 0 | bottomk(1)", "{name=\"charge\"} 1@10 1@30"}});
}

TEST_CASE("one window over the whole time makes one sample a series") {
    Fixture f = shop();
    f.windows = {
        .grid = {.start_ms = 30 * SECOND_MS, .step_ms = 1, .count = 1}, .reference = {}, .range_ms = 30 * SECOND_MS};
    check_all(f, {{"{} | count_over_time()", "{__name__=\"count_over_time\"} 5@30"},
                  {"{} | rate()", "{__name__=\"rate\"} 0.166667@30"},
                  {"{} | count_over_time() by (name) | topk(2)", "{name=\"pay\"} 3@30\n{name=\"charge\"} 2@30"}});
    f.windows.range_ms = 10 * SECOND_MS;  // (20 s, 30 s]
    check_all(f, {{"{} | count_over_time()", "{__name__=\"count_over_time\"} 1@30"}});
}

TEST_CASE("compare() tells what is different about a selection") {
    Fixture f = shop();
    f.windows = {
        .grid = {.start_ms = 30 * SECOND_MS, .step_ms = 1, .count = 1}, .reference = {}, .range_ms = 30 * SECOND_MS};
    const std::string all = f.shown("{} | compare({ status = error })");
    for (const std::string_view line :
         {"{__meta_type=\"baseline\", resource.service.name=\"shop\"} 2@30",
          "{__meta_type=\"baseline\", resource.service.name=\"bank\"} 1@30",
          "{__meta_type=\"selection\", resource.service.name=\"bank\"} 1@30",
          "{__meta_type=\"selection\", status=error} 2@30", "{__meta_type=\"selection\", span.size=200} 1@30",
          "{__meta_type=\"baseline_total\", resource.service.name=nil} 3@30",
          "{__meta_type=\"selection_total\", name=nil} 2@30"}) {
        CAPTURE(line);
        CHECK(all.find(line) != std::string::npos);
    }
    const std::string one = f.shown("{} | compare({ status = error }, 1)");
    CHECK(one.find("{__meta_type=\"baseline\", name=\"pay\"} 2@30") != std::string::npos);
    CHECK(one.find("{__meta_type=\"baseline\", name=\"charge\"}") == std::string::npos);
    CHECK(one.find("{__meta_type=\"baseline_total\", name=nil} 3@30") != std::string::npos);
    const std::string early = f.shown("{} | compare({ status = error }, 10, 1, 20000000000)");
    CHECK(early.find("{__meta_type=\"selection_total\", name=nil} 1@30") != std::string::npos);
}

TEST_CASE("compare() needs little memory for values that occur once, however many steps there are") {
    Fixture f;
    for (int64_t i = 1; i <= 500; ++i)
        f.traces.add({.trace = static_cast<uint64_t>(i), .id = 1, .start_ms = i * 2'000, .attributes = {{"id", i}}});
    f.windows = {.grid = {.start_ms = 1'000, .step_ms = 1'000, .count = 2'000}, .reference = {}, .range_ms = 1'000};
    f.limits.memory_bytes_max = 2 << 20;  // a full row for each value would take 8 MB
    CHECK(f.shown("{} | compare({ status = error })").find("span.id=nil} 1@2 1@4 ") != std::string::npos);
}

TEST_CASE("exemplars are spans of the series, one a trace") {
    Fixture f = shop();
    f.exemplars_max = 10;
    const auto slow = f.ask("{} | max_over_time(duration) by (name)");
    REQUIRE(slow.ok());
    REQUIRE(slow->exemplars.size() == 2);
    REQUIRE(slow->exemplars[0].size() == 1);
    REQUIRE(slow->exemplars[1].size() == 1);
    CHECK(slow->exemplars[0][0].trace_id.back() == 2);
    CHECK(slow->exemplars[0][0].value == doctest::Approx(0.07));
    CHECK(slow->exemplars[0][0].service == "bank");
    CHECK(slow->exemplars[1][0].time_ms == 1 * SECOND_MS);
    const auto counted = f.ask("{} | count_over_time()");
    REQUIRE(counted->exemplars[0].size() == 2);
    CHECK(counted->exemplars[0][0].value == 4);  // the series' own
    CHECK(f.ask("{} | count_over_time() > 2")->exemplars[0].size() == 1);
    f.exemplars_max = 1;
    CHECK(f.ask("{} | count_over_time()")->exemplars[0].size() == 1);
}

TEST_CASE("of many exemplars those are kept that are spread over the time") {
    Fixture f;
    for (uint64_t i = 1; i <= 300; ++i)
        f.traces.add({.trace = i, .id = 1, .start_ms = static_cast<int64_t>(i) * 100});
    f.exemplars_max = 6;
    const auto answer = f.ask("{} | rate()");
    REQUIRE(answer->exemplars[0].size() == 6);
    CHECK(answer->exemplars[0][0].time_ms < 10 * SECOND_MS);
    CHECK(answer->exemplars[0][5].time_ms > 20 * SECOND_MS);
}

TEST_CASE("a sample of traces or spans is scaled to all of them") {
    Fixture f;
    for (uint64_t i = 1; i <= 4'000; ++i)
        f.traces.add({.trace = i, .id = i, .start_ms = 5 * SECOND_MS});
    for (const std::string_view hint : {"sample=0.25", "span_sample=0.25", "trace_sample=0.5, span_sample=0.5"}) {
        CAPTURE(hint);
        const auto answer = f.ask(fmt::format("{{}} | count_over_time() with({})", hint));
        REQUIRE(answer.ok());
        CHECK(answer->series[0].samples.values[0] == doctest::Approx(4'000).epsilon(0.1));
        CHECK(answer->series[0].samples.values[0] != 4'000);
    }
    CHECK(f.shown("{} | count_over_time() with(sample=true)") == "{__name__=\"count_over_time\"} 4000@10 0@20 0@30");
}

TEST_CASE("a span that its sender sampled stands for those that were not kept") {
    CHECK(kept_share("") == 1);
    CHECK(kept_share("a=b") == 1);
    CHECK(kept_share("ot=th:0") == 1);
    CHECK(kept_share("ot=th:8") == 0.5);
    CHECK(kept_share("x=y, ot=rv:123;th:c") == 0.25);
    CHECK(kept_share("ot=th:ffffffffffffff") == std::ldexp(1.0, -56));
    CHECK(kept_share("ot=th:zz") == 1);
    CHECK(kept_share("ot=th:fffffffffffffff") == 1);
    model::Span span;
    span.trace_state = "ot=th:c";
    CHECK(weight_of({.extrapolate = true}, span) == 4);
    CHECK(weight_of({}, span) == 1);
}

TEST_CASE("a budget ends a query, and says which limit it was") {
    Fixture f = shop();
    f.limits.series_max = 1;
    CHECK(f.shown("{} | rate() by (name)").find("more than 1 series") != std::string::npos);
    CHECK(f.shown("{} | compare({})").find("more than 1 series") != std::string::npos);
    f.limits = {.memory_bytes_max = 10};
    CHECK(f.shown("{} | quantile_over_time(duration, .5)").find("too much memory") != std::string::npos);
}

TEST_CASE("quantiles are within 1 % for numbers of every size") {
    query::QuantileSketch sketch;
    for (int i = 1; i <= 1'000; ++i) {
        sketch.add(i * 1e-6, 1);
        sketch.add(i * -1e6, 1);
    }
    sketch.add(0, 1);
    CHECK(sketch.quantile(0) == -1e9);
    CHECK(sketch.quantile(0.25) == doctest::Approx(-501e6).epsilon(0.01));
    CHECK(sketch.quantile(0.5) == 0);
    CHECK(sketch.quantile(0.75) == doctest::Approx(501e-6).epsilon(0.01));
    CHECK(sketch.quantile(1) == 1e-3);
    query::QuantileSketch extremes;
    extremes.add(5e-324, 1);
    extremes.add(1.7e308, 3);
    CHECK(extremes.quantile(0.25) == doctest::Approx(5e-324));
    CHECK(extremes.quantile(0.9) == doctest::Approx(1.7e308).epsilon(0.01));
}

TEST_CASE("labels keep types, and people read them plain") {
    std::string text;
    CHECK(label_value("\"200\"", text).type == Type::text);
    CHECK(label_value("200", text).integer == 200);
    CHECK(label_value("0.5", text).real == 0.5);
    CHECK(label_value("true", text).is_true());
    CHECK(label_value("error", text).text == "error");
    CHECK(label_value("100ms", text).text == "100ms");
    CHECK(label_value("[1, 2]", text).text == "[1, 2]");
    CHECK(plain_label("\"a b\"") == "a b");
    CHECK(plain_label("5.0") == "5.0");
}

}  // namespace
}  // namespace belfry::traceql
