#include "query/pxl/captured_source.h"

#include "query/pxl/compiler.h"
#include "query/pxl/executor.h"
#include "query/pxl/executor_fixture.h"

#include <doctest/doctest.h>

#include <array>
#include <random>

namespace belfry::pxl {
namespace {

TEST_CASE("a captured source scans its table, resumes at a cursor and stops when asked") {
    store::TableStore tables({.started_ns = 5});
    for (const int64_t time_ns : {10, 20, 30}) {
        tables.append(table::TableId::proc_stat, std::array<table::Cell, 4>{time_ns, 1.0, 2.0, 97.0});
        tables.seal_all();
    }
    const std::vector<std::shared_ptr<const TableSource>> sources = captured_sources(tables);
    REQUIRE(sources.size() == table::schemas().size());
    const TableSource& source = *sources[static_cast<size_t>(table::TableId::proc_stat)];
    CHECK(source.name() == "proc_stat");
    CHECK(source.complete_since_ns() == 5);

    const ManualClock clock(0);
    query::Context context("", {}, clock);
    std::vector<int64_t> times;
    const BatchConsumer first_only = [&](const table::Batch& batch) -> Result<bool> {
        times.push_back(batch.columns[0]->integers[0]);
        return false;
    };
    CHECK(source.scan({.columns = {0}, .from_ns = 11}, context, first_only).value() == 2);
    CHECK(source.scan({.columns = {0}, .cursor = 2}, context, first_only).value() == 3);
    CHECK(source.scan({.columns = {0}, .to_ns = 10}, context, first_only).value() == 3);
    CHECK(times == std::vector<int64_t>{20, 30});
    context.cancel();
    CHECK_FALSE(source.scan({}, context, first_only).ok());
}

struct TimeSink final : ResultSink {
    std::vector<int64_t> times;
    Status rows(size_t output, const table::Batch& batch) override {
        if (output == 0)
            times.insert(times.end(), batch.columns[0]->integers.begin(), batch.columns[0]->integers.end());
        else
            count = batch.columns[0]->integers[0];
        return {};
    }
    Status end(size_t /*output*/, bool /*truncated*/) override { return {}; }
    [[nodiscard]] bool is_full() const override { return true; }
    int64_t count = 0;
};

TEST_CASE("selecting the newest rows skips old batches, also beside an aggregate of the same table") {
    constexpr int64_t ROWS = 30'000;
    store::TableStore tables;
    std::mt19937 random(1);
    std::vector<int64_t> expected;
    for (int64_t row = 0; row < ROWS; ++row) {
        const int64_t time_ns = row == 6 ? 2 * ROWS : row + static_cast<int64_t>(random() % 2000);
        tables.append(table::TableId::proc_stat,
                      std::array<table::Cell, 4>{time_ns, static_cast<double>(row % 3), 0.0, 0.0});
        if (row % 3 == 0) expected.push_back(time_ns);
        if (row % 1000 == 999) tables.seal_all();
    }
    const auto matches = std::ssize(expected);
    std::sort(expected.begin(), expected.end(), std::greater<>());
    expected.resize(10);

    const ManualClock clock(0);
    query::Context context("", {}, clock);
    const Environment environment{.tables = captured_sources(tables), .metadata = std::make_shared<table::Metadata>()};
    SourcePosition position;
    Execution execution(
        compile({.text = "import px\ndf = px.DataFrame('proc_stat')\ndf = df[df.system_percent == 0.0]\n"
                         "px.display(df.sort('time_', ascending=False).head(10), 'newest')\n"
                         "px.display(df.agg(n=('time_', px.count)), 'count')"},
                environment, context, position)
            .value());
    TimeSink sink;
    REQUIRE(execution.run(environment, context, sink).ok());
    CHECK(sink.times == expected);
    CHECK(sink.count == matches);
    CHECK(execution.stats().rows_scanned < ROWS + ROWS / 2);
}

/// Forwards only `scan`, so no column is deferred.
class EagerSource final : public TableSource {
  public:
    explicit EagerSource(std::shared_ptr<const TableSource> source) : source_(std::move(source)) {}
    [[nodiscard]] std::string_view name() const override { return source_->name(); }
    [[nodiscard]] std::string_view description() const override { return ""; }
    [[nodiscard]] const table::Relation& relation() const override { return source_->relation(); }
    [[nodiscard]] Result<uint64_t> scan(const ScanRequest& request,
                                        query::Context& context,
                                        const BatchConsumer& consume) const override {
        return source_->scan(request, context, consume);
    }

  private:
    std::shared_ptr<const TableSource> source_;
};

/// 20 sealed batches and a hot one, whose paths and bodies are large enough to be deferred. Only the first has errors.
struct RequestsWithBodies {
    struct Outcome {
        std::vector<executor_test::TextRows> outputs;
        uint64_t bytes_scanned = 0;
    };
    store::TableStore tables;

    RequestsWithBodies() {
        std::mt19937_64 random(2);
        for (int64_t row = 0; row < 1020; ++row) {
            const std::string path = fmt::format("/{:x}", (random() % 30 + 1) * 0x9e3779b97f4a7c15);
            const std::string body = fmt::format("{:x}{:>200}", random(), row);
            const int64_t status = row < 50 && row % 7 == 0 ? 500 : 200;
            const auto latency = static_cast<int64_t>(random() % 20) + (row < 50 ? 20 : 0);
            tables.append(table::TableId::http_events, std::array<table::Cell, 25>{row,
                                                                                   table::Uint128{},
                                                                                   "",
                                                                                   0,
                                                                                   "",
                                                                                   0,
                                                                                   2,
                                                                                   0,
                                                                                   1,
                                                                                   1,
                                                                                   1,
                                                                                   "{}",
                                                                                   "GET",
                                                                                   path,
                                                                                   body,
                                                                                   0,
                                                                                   "{}",
                                                                                   status,
                                                                                   "OK",
                                                                                   body,
                                                                                   2,
                                                                                   latency,
                                                                                   table::Uint128{},
                                                                                   0,
                                                                                   0});
            if (row % 50 == 49) tables.seal_all();
        }
    }

    [[nodiscard]] Outcome run(std::string_view statements, bool eager) const {
        Environment environment{.tables = captured_sources(tables), .metadata = std::make_shared<table::Metadata>()};
        if (eager)
            for (std::shared_ptr<const TableSource>& source : environment.tables)
                source = std::make_shared<EagerSource>(source);
        const ManualClock clock(0);
        query::Context context("", {}, clock);
        SourcePosition position;
        const Script script{.text =
                                fmt::format("import px\ndf = px.DataFrame('http_events', start_time=10)\n"
                                            "df = df[['time_', 'req_path', 'req_body', 'resp_status', 'latency']]\n{}",
                                            statements)};
        Execution execution(compile(script, environment, context, position).value());
        executor_test::TextSink sink;
        REQUIRE(execution.run(environment, context, sink).ok());
        Outcome outcome{.bytes_scanned = execution.stats().bytes_scanned};
        for (const auto& [index, output] : sink.outputs)
            outcome.outputs.push_back(output.rows);
        return outcome;
    }
};

TEST_CASE_FIXTURE(RequestsWithBodies, "every operator returns the same rows whether or not columns are deferred") {
    for (const std::string_view statements : {
             "px.display(df.head(75))",
             "px.display(df[df.latency > 5].sort('req_path').head(9))",
             "px.display(df.sort(['latency', 'req_body']).head(30))",
             "px.display(df.sort('time_', ascending=False).head(60))",
             ("df = df[df.latency > 9]\ndf.copy = df.req_body\n"
              "df.n = px.length(df.req_path + df.req_body)\npx.display(df)"),
             "df = df[df.latency > 9]\npx.display(df[px.contains(df.req_path, 'a')])",
             "px.display(df.append(df[df.latency == 3]))",
             "df = df.drop('time_')\npx.display(df.append(df[df.latency == 3]))",
             "px.display(df.merge(df.head(3), how='inner', left_on='req_path', right_on='req_path'))",
             ("df = df[df.latency > 9]\npx.display(df.groupby('req_path').agg(body=('req_body', px.any)))\n"
              "px.display(df.agg(n=('latency', px.sum)), 'sum')\npx.display(df[['req_body']].head(3), 'bodies')"),
         }) {
        CAPTURE(statements);
        const Outcome lazy = run(statements, false);
        REQUIRE_FALSE(lazy.outputs[0].empty());
        CHECK(lazy.outputs == run(statements, true).outputs);
    }
}

TEST_CASE_FIXTURE(RequestsWithBodies, "bodies are not decoded in batches that a filter or a top-k rejects") {
    for (const std::string_view statements :
         {"px.display(df[df.resp_status == 500])",
          "px.display(df.sort('latency', ascending=False).head(10))\npx.display(df.agg(n=('latency', px.sum)), "
          "'sum')"}) {
        CAPTURE(statements);
        const Outcome lazy = run(statements, false);
        const Outcome eager = run(statements, true);
        CHECK(lazy.outputs == eager.outputs);
        CHECK(lazy.bytes_scanned < eager.bytes_scanned / 4);
    }
}

TEST_CASE("a join with an aggregate of its own input streams the rows that the aggregate has seen") {
    constexpr int64_t ROWS = 60'000;
    struct GrowingSink final : executor_test::TextSink {
        std::function<void()> on_end;
        Status end(size_t /*output*/, bool /*truncated*/) override {
            on_end();
            return {};
        }
    };
    store::TableStore tables;
    const auto append = [&](int64_t row) {
        tables.append(table::TableId::proc_stat,
                      std::array<table::Cell, 4>{row, static_cast<double>(row % 2), 0.0, 0.0});
    };
    for (int64_t row = 0; row < ROWS; ++row) {
        append(row);
        if (row % 1000 == 999) tables.seal_all();
    }
    const ManualClock clock(0);
    const Environment environment{.tables = captured_sources(tables), .metadata = std::make_shared<table::Metadata>()};
    const Script script{.text = R"(import px
df = px.DataFrame('proc_stat')
px.display(df.agg(n=('time_', px.count)), 'before')
df.key = df.system_percent
df = df.merge(df.groupby('key').agg(last=('time_', px.max)), how='inner', left_on='key', right_on='key', suffixes=['', '_x'])
df = df.merge(df.groupby('last').agg(n=('time_', px.count)), how='inner', left_on='last', right_on='last', suffixes=['', '_y'])
px.display(df.agg(rows=('time_', px.count), first=('time_', px.min), n=('n', px.max), last=('last', px.max)), 'joined')
)"};
    query::Context compilation("", {}, clock);
    SourcePosition position;
    Execution execution(compile(script, environment, compilation, position).value());
    query::Context context("", {.memory_bytes_max = ROWS * sizeof(int64_t)}, clock);
    GrowingSink sink;
    sink.on_end = [&] { append(ROWS); };
    REQUIRE(execution.run(environment, context, sink).ok());
    CHECK(sink.outputs[1].rows == executor_test::TextRows{"60000,0,30000,59999"});
}

TEST_CASE("an eviction is forgotten once its rows would have expired") {
    store::TableStore tables({.retention_ms = 1000});
    tables.restore_eviction(table::TableId::proc_stat, 10);
    tables.maintain(1'000'000'000);
    CHECK(tables.statistics(table::TableId::proc_stat).last_evicted_ns == 10);
    tables.maintain(2'000'000'000);
    CHECK(tables.statistics(table::TableId::proc_stat).last_evicted_ns == INT64_MIN);
}

TEST_CASE("a scan warns when rows of its time range were evicted") {
    store::TableStore tables({.bytes_max = 1});
    for (const int64_t time_ns : {10, 20, 30}) {
        tables.append(table::TableId::proc_stat, std::array<table::Cell, 4>{time_ns, 1.0, 2.0, 97.0});
        tables.seal_all();
    }
    const ManualClock clock(0);
    const auto source = captured_sources(tables)[static_cast<size_t>(table::TableId::proc_stat)];
    for (const int64_t from_ns : {0, 40}) {
        const auto warnings = std::make_shared<Warnings>();
        query::Context context("", {}, clock, {.warnings = warnings});
        REQUIRE(
            source->scan({.from_ns = from_ns}, context, [](const table::Batch&) -> Result<bool> { return true; }).ok());
        CHECK(warnings->finish().size() == (from_ns == 0 ? 1 : 0));
    }
    for (const uint64_t cursor : {1U, 3U}) {
        const auto warnings = std::make_shared<Warnings>();
        query::Context context("", {}, clock, {.warnings = warnings});
        REQUIRE(
            source->scan({.cursor = cursor}, context, [](const table::Batch&) -> Result<bool> { return true; }).ok());
        CHECK(warnings->finish().size() == (cursor == 1 ? 1 : 0));
    }
}

TEST_CASE("a scan of socket events warns when some were lost in its time range") {
    store::TableStore tables;
    const ManualClock clock(0);
    const auto warns = [&](table::TableId id, int64_t from_ns) {
        const auto warnings = std::make_shared<Warnings>();
        query::Context context("", {}, clock, {.warnings = warnings});
        REQUIRE(captured_sources(tables)[static_cast<size_t>(id)]->scan({.from_ns = from_ns}, context, {}).ok());
        return !warnings->finish().empty();
    };
    CHECK_FALSE(warns(table::TableId::http_events, INT64_MIN));
    tables.set_last_drop(20);
    CHECK(warns(table::TableId::http_events, 10));
    CHECK_FALSE(warns(table::TableId::http_events, 30));
    CHECK_FALSE(warns(table::TableId::proc_stat, 10));
    tables.note_loss(table::TableId::redis_events, 40);
    CHECK(warns(table::TableId::redis_events, 30));
    CHECK_FALSE(warns(table::TableId::redis_events, 50));
    CHECK_FALSE(warns(table::TableId::stack_traces, 10));
    tables.note_loss(table::TableId::stack_traces, 40);
    CHECK(warns(table::TableId::stack_traces, 10));
    CHECK_FALSE(warns(table::TableId::http_events, 30));
}

TEST_CASE("a stream pauses while its sink is full, and delivers every row once") {
    store::TableStore tables;
    std::vector<int64_t> expected;
    const auto append = [&](int count) {
        while (count-- > 0) {
            expected.push_back(std::ssize(expected));
            tables.append(table::TableId::proc_stat, std::array<table::Cell, 4>{expected.back(), 0.0, 0.0, 0.0});
            if (expected.size() % 10 == 0) tables.seal_all();
        }
    };
    append(35);
    const ManualClock clock(0);
    query::Context context("", {}, clock);
    const Environment environment{.tables = captured_sources(tables), .metadata = std::make_shared<table::Metadata>()};
    SourcePosition position;
    Execution execution(
        compile({.text = "import px\npx.display(px.DataFrame('proc_stat').stream())"}, environment, context, position)
            .value());
    TimeSink sink;
    for (size_t round = 1; round <= 20; ++round) {
        if (round < 15) append(3);
        REQUIRE(execution.run(environment, context, sink).ok());
        CHECK(sink.times.size() <= 10 * round);
    }
    CHECK(sink.times == expected);
}

}  // namespace
}  // namespace belfry::pxl
