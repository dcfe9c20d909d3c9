#include "query/pxl/captured_source.h"

#include <doctest/doctest.h>

#include <array>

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

}  // namespace
}  // namespace belfry::pxl
