#include "query/logql/cached_series.h"
#include "query/logql/parser.h"
#include "query/result_cache.h"
#include "query/stats.h"
#include "query/traceql/cached_series.h"
#include "query/traceql/parser.h"
#include "support/memory_traces.h"
#include "support/range_results.h"
#include "support/stored_sources.h"

#include <doctest/doctest.h>

#include <random>

using namespace belfry;

namespace {

constexpr int64_t STEP = 600'000;

struct Charts : tests::StoredSources {
    Charts() { query::add_result_cache(limits); }

    int64_t below(int64_t end) { return static_cast<int64_t>(random() % static_cast<uint64_t>(end)); }
    /// Often on the edge of a window.
    int64_t past_ms() { return grid.end_ms() - below(40) * STEP - (below(2) == 0 ? below(3) - 1 : below(STEP)); }

    void move_on(store::Store& changed) {
        const int64_t action = below(12);
        if (action == 0) REQUIRE(changed.seal().ok());
        if (action == 1) REQUIRE(changed.compact().ok());
        if (action == 2) REQUIRE(changed.remove_parts_before(grid.at(20)).ok());
        grid.start_ms += (below(4) - 1) * STEP;
    }

    template <typename Run>
    auto with_space(bool is_cached, const Run& run) {
        query::Context context("default", limits, clock, {.accepts_cached = is_cached});
        query::Workspace space(context, workers);
        return run(space).value();
    }

    std::mt19937_64 random{7};
    query::Workers workers{0};
    query::BudgetLimits limits;
    query::Grid grid{NOW_MS - 120 * STEP, STEP, 30};
    uint64_t offset = 0;
    const uint64_t reused_before = query::stats::cache_reused_steps.value();
};

}  // namespace

TEST_CASE("cached LogQL results follow late lines, deletions and retention") {
    Charts c;
    for (int round = 0; round < 60; ++round) {
        CAPTURE(round);
        auto lines = std::make_shared<model::LogLines>();
        lines->tenant = "default";
        const model::Labels stream{{"app", fmt::format("a{}", c.below(5))}, {"job", "j"}};
        lines->streams.push_back({lines->texts.emplace_back(stream.bytes()), 0, 1});
        lines->lines.push_back({c.past_ms() * 1'000'000, lines->texts.emplace_back(fmt::format("took={}", round))});
        REQUIRE(c.log_store->apply(lines, c.offset++).ok());
        if (round % 20 == 19) REQUIRE(c.log_store->erase("default", {0, c.grid.at(15) * 1'000'000}, c.offset++).ok());
        c.move_on(*c.log_store);
        for (const std::string text : {R"(sum by (app) (count_over_time({job="j"}[10m])))",
                                       R"(sum(rate({job="j"}[1h])) / sum(bytes_rate({job="j"}[25m] offset 2h)))",
                                       R"(max_over_time({job="j"} | logfmt | unwrap took [30m]) by (app))",
                                       R"(absent_over_time({app="a1"}[20m]))"}) {
            CAPTURE(text);
            const logql::Query parsed = logql::parse(text).value();
            const auto run = [&](query::Workspace& space) {
                return logql::run_cached(c.logs, *parsed.series(), text, {c.grid}, space);
            };
            REQUIRE(tests::first_difference(c.with_space(true, run).series, c.with_space(false, run).series) == "");
        }
    }
    CHECK(query::stats::cache_reused_steps.value() > c.reused_before + 2'000);
}

TEST_CASE("cached TraceQL results follow late spans, deletions and retention") {
    Charts c;
    for (uint64_t round = 1; round <= 60; ++round) {
        CAPTURE(round);
        test::MemoryTraces one;
        one.add({.trace = round / 2 + 1,
                 .id = round,
                 .parent = round % 2 == 0 ? round + 1 : 0,
                 .service = fmt::format("s{}", c.below(12)),
                 .start_ms = c.past_ms(),
                 .duration_ms = 1 + c.below(500)});
        query::Context context("default", {}, c.clock);
        REQUIRE(one.scan(context, {0, INT64_MAX},
                         [&](const model::SpanBatch& batch) {
                             return c.trace_store->apply("default", batch, c.offset++).ok();
                         })
                    .ok());
        if (round % 20 == 0) REQUIRE(c.trace_store->erase("default", "service.name", "s1", c.offset++).ok());
        c.move_on(*c.trace_store);
        for (const std::string text :
             {"{} | rate()", "{} | rate() by (resource.service.name)", "{} | histogram_over_time(duration)",
              "{} | quantile_over_time(duration, .5, .9) by (resource.service.name)",
              "({duration > 100ms} | rate()) / ({} | rate())", "{} > {} | count_over_time()",
              "{} | count_over_time() by (resource.service.name) < 1"}) {
            CAPTURE(text);
            const traceql::SeriesQuery parsed = traceql::parse_series(text).value();
            const traceql::SeriesRequest request{{.grid = c.grid, .range_ms = STEP}, 6};
            const auto got = c.with_space(true, [&](query::Workspace& space) {
                return traceql::run_cached(c.traces, parsed, text, request, space);
            });
            const auto wanted = c.with_space(
                false, [&](query::Workspace& space) { return traceql::run(c.traces, parsed, request, space); });
            REQUIRE(tests::first_difference(got.series, wanted.series) == "");
            REQUIRE(got.exemplars.size() == got.series.size());
            size_t exemplars = 0;
            for (const auto& of_series : got.exemplars)
                exemplars += of_series.size();
            CHECK(exemplars <= request.exemplars_max);
        }
    }
    CHECK(query::stats::cache_reused_steps.value() > c.reused_before + 2'000);
}
