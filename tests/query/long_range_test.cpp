#include "query/metric_store_source.h"
#include "query/promql/engine.h"
#include "query/result_cache.h"
#include "query/stats.h"
#include "query/workers.h"
#include "store/metric/metric_store.h"
#include "support/range_results.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <random>

using namespace belfry;

namespace {

constexpr int64_t MINUTE = 60'000;
constexpr int64_t HOUR = 60 * MINUTE;
constexpr int64_t DAY = 24 * HOUR;
constexpr int64_t BEGIN = 20'700 * DAY;
constexpr std::string_view KINDS[] = {"gauge", "counter", "constant", "real", "odd", "started", "latency"};

model::Matchers of_kind(std::string_view kind) {
    return {model::Matcher::make(model::Matcher::Op::equal, "kind", std::string(kind)).value()};
}

struct History {
    explicit History(uint64_t seed, store::MetricStoreConfig store_config = {})
        : random(seed), config(std::move(store_config)) {
        query::add_result_cache(limits);
        reopen();
    }

    void reopen() {
        if (metrics) REQUIRE(metrics->seal().ok());
        metrics.reset();
        metrics = store::MetricStore::open(real_file_system(), clock, {dir.path(), config, {}}).value();
    }

    int64_t below(int64_t end) { return static_cast<int64_t>(random() % static_cast<uint64_t>(end)); }
    template <typename T>
    T one_of(std::initializer_list<T> all) {
        return all.begin()[below(std::ssize(all))];
    }

    double next_value(std::string_view kind) {
        if (kind == "gauge") return static_cast<double>(below(100'000) - 20'000) / 100;
        if (kind == "constant") return 0;
        if (kind == "real") return std::sqrt(static_cast<double>(below(1'000'000)));
        if (kind == "odd")
            return below(100) > 0 ? 1 : one_of<double>({model::stale_nan(), model::stale_nan(), NAN, INFINITY, -0.0});
        return counter = below(3'000) == 0 ? 0 : counter + static_cast<double>(below(10'000));
    }

    void write(size_t series, model::TimeRange range, int64_t interval_ms) {
        const std::string_view kind = KINDS[series];
        model::MetricBatch batch{.series_day = store::day_of(now_ms)};
        batch.add_series(series + 1,
                         model::Labels{{"__name__", kind == "latency" ? "h" : "x_total"}, {"kind", kind}}.bytes());
        for (int64_t time_ms = range.from_ms; time_ms < range.to_ms; time_ms += interval_ms) {
            const auto row = static_cast<uint32_t>(batch.ids.size());
            batch.ids.push_back(series + 1);
            batch.time_index.push_back(row);
            batch.times_ms.push_back(time_ms + (kind == "real" ? below(5) - 2 : 0));
            batch.values.push_back(next_value(kind));
            if (kind == "started") {
                batch.start_rows.push_back(row);
                batch.start_times_ms.push_back(time_ms / (7 * HOUR) * 7 * HOUR - 1);
            }
            if (kind != "latency") continue;
            const auto count = static_cast<double>(below(1'000));
            batch.histogram_rows.push_back(row);
            batch.histograms.push_back(std::make_shared<model::Histogram>(
                model::Histogram{.reset_hint = model::Histogram::ResetHint::gauge,
                                 .count = count + 2,
                                 .sum = batch.values.back(),
                                 .positive_spans = {{static_cast<int32_t>(below(3)) - 2, 1}, {5, 1}},
                                 .positive_buckets = {count + 1, 1}}));
        }
        REQUIRE(metrics->apply(batch, offset++).ok());
    }

    void advance(int64_t length_ms, int64_t interval_ms) {
        clock.advance_ms(length_ms);
        now_ms += length_ms;
        for (size_t series = 0; series < std::size(KINDS); ++series)
            write(series, {now_ms - length_ms, now_ms}, interval_ms);
    }

    void change_something() {
        const auto series = static_cast<size_t>(below(std::ssize(KINDS)));
        const int64_t past_ms = now_ms - below(2 * DAY / MINUTE) * MINUTE - one_of({0, 0, 1, 7'000});
        const model::TimeRange past{past_ms, past_ms + one_of({int64_t{1}, 10 * MINUTE, 2 * HOUR})};
        const int64_t action = below(12);
        if (action < 4) advance((1 + below(400)) * MINUTE, MINUTE);
        if (action >= 4 && action < 7) write(series, past, MINUTE);
        if (action == 7)
            REQUIRE(metrics->apply({.deletions = {{"default", of_kind(KINDS[series]), past}}}, offset++).ok());
        if (action == 8 || action == 3) REQUIRE(metrics->seal().ok());
        if (action == 9) REQUIRE(metrics->compact().ok());
        if (action == 10) REQUIRE(metrics->maintain().ok());
        if (action == 11) reopen();
    }

    enum class Mode { raw, summaries, cache };
    Result<promql::QueryResult> run(std::string_view text,
                                    query::QueryRange range,
                                    Mode mode,
                                    const char* tenant = "default") {
        query::BudgetLimits own = limits;
        if (mode == Mode::raw) own.samples_max = UINT64_MAX;
        query::Context context(tenant, own, clock, {.accepts_cached = mode == Mode::cache});
        const query::MetricStoreSource source(*metrics);
        return promql::Engine(source, workers).run_range(text, range, {}, context);
    }

    void compare(const std::string& text, query::QueryRange range) {
        CAPTURE(text);
        CAPTURE(range.step_ms);
        const promql::QueryResult wanted = run(text, range, Mode::raw).value();
        for (const Mode mode : {Mode::summaries, Mode::cache}) {
            CAPTURE(mode);
            const promql::QueryResult got = run(text, range, mode).value();
            REQUIRE(tests::first_difference(got.series, wanted.series) == "");
            CHECK(got.warnings == wanted.warnings);
            CHECK(got.infos == wanted.infos);
        }
    }

    std::mt19937_64 random;
    const store::MetricStoreConfig config;
    tests::TempDir dir;
    ManualClock clock{BEGIN};
    query::Workers workers{1};
    query::BudgetLimits limits{.all_memory = std::make_shared<query::MemoryPool>(64 << 20)};
    std::unique_ptr<store::MetricStore> metrics;
    int64_t now_ms = BEGIN;
    uint64_t offset = 0;
    double counter = 0;
};

// W is the window.
constexpr std::string_view QUERIES[] = {"x_total",
                                        "timestamp(x_total offset W)",
                                        "count(x_total offset -W)",
                                        "h",
                                        "rate(x_total[W])",
                                        "increase(x_total[W] anchored)",
                                        "delta(x_total[W])",
                                        "delta(x_total[W] anchored)",
                                        "rate(x_total[W] smoothed)",
                                        "sum_over_time(x_total[W])",
                                        "avg_over_time(x_total[W])",
                                        "min_over_time(x_total[W])",
                                        "max_over_time(x_total[W] offset 1h)",
                                        "count_over_time(x_total[W])",
                                        "first_over_time(x_total[W])",
                                        "last_over_time(x_total[W])",
                                        "ts_of_first_over_time(x_total[W])",
                                        "ts_of_last_over_time(x_total[W])",
                                        "sum_over_time(h[W])",
                                        "avg_over_time(h[W])",
                                        "histogram_quantile(0.4, sum_over_time(h[W]))",
                                        "max_over_time(rate(x_total[1h])[W:10m] offset -2h)",
                                        "x_total - max_over_time(x_total[W] @ end())",
                                        "absent(x_total{kind='gauge'})",
                                        "count_over_time(x_total[range() / 9 + 1m])"};

}  // namespace

TEST_CASE("summaries and the result cache give the results of raw samples while the data changes") {
    const char* const rounds = std::getenv("BELFRY_TEST_ROUNDS");
    const uint64_t reused_before = query::stats::cache_reused_steps.value();
    for (uint64_t seed = 0; seed < (rounds != nullptr ? std::stoull(rounds) : 5); ++seed) {
        CAPTURE(seed);
        History h(seed,
                  {.retention_ms = 2 * DAY, .retention_rules = {{{.matchers = of_kind(KINDS[seed % 7])}, 40 * HOUR}}});
        h.advance(2 * DAY, MINUTE);
        REQUIRE(h.metrics->compact().ok());
        std::vector<std::pair<std::string, int64_t>> charts;
        for (size_t i = seed % 5; i < std::size(QUERIES); i += 5) {
            std::string text(QUERIES[i]);
            if (const size_t at = text.find('W'); at != std::string::npos)
                text.replace(at, 1, h.one_of({"3m", "17m", "1h", "2h", "6h", "13h", "1d"}));
            charts.emplace_back(text, h.one_of({23 * MINUTE, HOUR, 2 * HOUR, 6 * HOUR, 13 * HOUR}));
        }
        const int64_t phase_ms = h.one_of({0, 0, 0, 1, 123'456});
        for (int round = 0; round < 12; ++round) {
            CAPTURE(round);
            for (const auto& chart : charts) {
                const int64_t step_ms = chart.second;
                const int64_t end_ms = (h.now_ms / step_ms + h.below(3) - 1) * step_ms + phase_ms;
                h.compare(chart.first,
                          {h.below(8) == 0 ? end_ms : end_ms - 3 * DAY / step_ms * step_ms, end_ms, step_ms});
            }
            h.change_something();
        }
    }
    CHECK(query::stats::cache_reused_steps.value() > reused_before + 1'000);
}

TEST_CASE("a long range reads a fraction of the stored bytes") {
    History h(1);
    h.advance(2 * DAY, 15'000);
    REQUIRE(h.metrics->compact().ok());
    for (const std::string text : {"x_total{kind='gauge'}", "avg_over_time(x_total{kind='real'}[1h])",
                                   "max_over_time(x_total{kind='gauge'}[1h])", "rate(x_total{kind='counter'}[1h])",
                                   "histogram_quantile(0.5, sum_over_time(h[1h]))"}) {
        CAPTURE(text);
        const query::QueryRange range{BEGIN, h.now_ms, HOUR};
        CHECK(h.run(text, range, History::Mode::summaries)->stats.bytes * 10 <
              h.run(text, range, History::Mode::raw)->stats.bytes);
        h.compare(text, range);
    }
}

TEST_CASE("a refresh evaluates only new and changed steps, and only for its own tenant") {
    History h(1);
    h.advance(DAY, MINUTE);
    const auto evaluated_steps = [&] {
        const uint64_t before = query::stats::cache_evaluated_steps.value();
        h.compare("x_total", {h.now_ms - 20 * HOUR, h.now_ms, HOUR});
        return query::stats::cache_evaluated_steps.value() - before;
    };
    CHECK(evaluated_steps() == 21);
    CHECK(evaluated_steps() == 1);
    h.advance(HOUR, MINUTE);
    CHECK(evaluated_steps() == 2);
    h.write(0, {BEGIN + 9 * HOUR, BEGIN + 9 * HOUR + 1}, MINUTE);
    CHECK(evaluated_steps() == 2);
    CHECK(h.run("x_total", {h.now_ms - 20 * HOUR, h.now_ms, HOUR}, History::Mode::cache, "other")->series.empty());

    h.limits.series_max = 6;  // exactly the selection, although a refresh selects twice
    h.write(0, {BEGIN + 9 * HOUR, BEGIN + 9 * HOUR + 1}, MINUTE);
    CHECK(evaluated_steps() == 2);
}

TEST_CASE("panning a chart does not fail under a sample limit that the chart meets") {
    History h(1);
    h.advance(DAY, MINUTE);
    const auto chart = [&](int64_t ago_ms) {
        const int64_t end_ms = h.now_ms - ago_ms;
        return h.run("increase(x_total[12h])", {end_ms - HOUR, end_ms, 10 * MINUTE}, History::Mode::cache).ok();
    };
    for (h.limits.samples_max = 100; !chart(0); h.limits.samples_max += h.limits.samples_max / 10)
        REQUIRE(h.limits.samples_max < 1'000'000);
    h.limits.samples_max += h.limits.samples_max / 4;
    CHECK(chart(10 * MINUTE));
}

TEST_CASE("the result cache stays within its size, and gives its memory to running queries") {
    History h(1);
    h.advance(DAY, MINUTE);
    h.limits.cache_bytes_max = 40'000;
    query::add_result_cache(h.limits);
    for (int i = 0; i < 20; ++i)
        REQUIRE(h.run(fmt::format("x_total + {}", i), {BEGIN, h.now_ms, HOUR}, History::Mode::cache).ok());
    CHECK(h.limits.cache->bytes() > 30'000);
    CHECK(h.limits.cache->bytes() <= 40'000);
    CHECK(h.limits.all_memory->used() == h.limits.cache->bytes());
    query::Budget large(h.limits, h.clock);
    CHECK(large.charge_memory(h.limits.all_memory->bytes_max()).ok());
    CHECK(h.limits.cache->bytes() == 0);
}

TEST_CASE("a query is limited by the samples that it holds, not by those that it reads") {
    History h(1);
    h.write(2, {BEGIN - DAY, BEGIN}, 1'000);
    REQUIRE(h.metrics->compact().ok());
    h.limits.memory_bytes_max = 1 << 20;
    const query::QueryRange once{BEGIN - 1, BEGIN - 1, HOUR};
    CHECK(h.run("count_over_time(x_total[1d])", once, History::Mode::summaries)->series.at(0).samples.values.at(0) ==
          86'400);
    CHECK(h.run("quantile_over_time(0.5, x_total[1d])", once, History::Mode::summaries).error().code ==
          Code::exhausted);
    CHECK(query::Budget({}, h.clock).charge_samples(1'000'000'000'000).ok());
}
