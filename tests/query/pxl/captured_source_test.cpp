#include "query/pxl/captured_source.h"

#include "query/pxl/compiler.h"
#include "query/pxl/executor.h"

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
    CHECK(source.scan({.columns = {0}, .from_ns = 11}, context, first_only).value() == 3);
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
}

}  // namespace
}  // namespace belfry::pxl
