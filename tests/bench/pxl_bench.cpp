// PxL scripts over http_events in the table store, in rows per CPU second on one core. With a path, it also writes the columns
// that the scripts read as CSV, for peers/pxl.py.
#include "base/clock.h"
#include "base/cpu_time.h"
#include "base/file.h"
#include "query/pxl/captured_source.h"
#include "query/pxl/compiler.h"
#include "query/pxl/executor.h"

#include <random>

using namespace belfry;

namespace {

constexpr int64_t ROWS = 4'000'000;
constexpr int64_t START_NS = 1'700'000'000'000'000'000;
constexpr int64_t ROW_INTERVAL_NS = 100'000;  // 10,000 requests per second
constexpr int RUNS = 9;

struct Case {
    const char* name;
    const char* script;  // transforms `df`
};

constexpr Case CASES[] = {
    {"filter",
     "df = df[df.resp_status >= 400]\n"
     "df = df.agg(n=('latency', px.count))\n"},
    {"filter-group",
     "df = df[df.resp_status < 500]\n"
     "df = df.groupby('upid').agg(n=('latency', px.count), mean=('latency', px.mean))\n"},
    {"filter-group-window",
     "df = df[df.resp_status < 500]\n"
     "df.window = px.bin(df.time_, px.seconds(10))\n"
     "df = df.groupby(['upid', 'window']).agg(n=('latency', px.count), sum=('latency', px.sum),"
     " mean=('latency', px.mean), min=('latency', px.min), max=('latency', px.max))\n"},
    {"filter-group-quantiles",
     "df = df[df.resp_status < 500]\n"
     "df.window = px.bin(df.time_, px.seconds(10))\n"
     "df = df.groupby(['upid', 'window']).agg(n=('latency', px.count),"
     " q=('latency', px.quantiles))\n"},
    {"filter-group-wide",
     "df = df[df.resp_status < 500]\n"
     "df = df.groupby(['upid', 'req_path']).agg(n=('latency', px.count), mean=('latency', px.mean))\n"},
    {"contains-group-path",
     "df = df[px.contains(df.req_path, 'orders')]\n"
     "df = df.groupby('req_path').agg(n=('latency', px.count), mean=('latency', px.mean))\n"},
};

/// 50 processes, 200 paths, 10 % errors and log-normal latencies, all independent of each other.
void fill(store::TableStore& tables, std::string* csv) {
    std::mt19937_64 random(1);
    std::lognormal_distribution<double> latency_ns(14, 1);
    for (int64_t row = 0; row < ROWS; ++row) {
        const int64_t time_ns = START_NS + row * ROW_INTERVAL_NS;
        const table::Uint128 upid = table::make_upid(1, static_cast<uint32_t>(1000 + random() % 50), 7);
        const uint64_t route = random() % 200;
        const std::string path = fmt::format("/api/v1/{}/{}", route % 2 == 0 ? "orders" : "users", route);
        const uint64_t outcome = random() % 20;
        const int64_t status = outcome > 1 ? 200 : (outcome == 0 ? 404 : 500);
        const auto latency = static_cast<int64_t>(latency_ns(random));
        const table::Cell cells[] = {time_ns,
                                     upid,
                                     "10.0.0.2",
                                     40'000,
                                     "10.0.0.1",
                                     8080,
                                     2,
                                     0,
                                     1,
                                     1,
                                     1,
                                     "{}",
                                     "GET",
                                     path,
                                     "",
                                     0,
                                     "{}",
                                     status,
                                     "OK",
                                     "{}",
                                     2,
                                     latency,
                                     table::Uint128{},
                                     0,
                                     0};
        tables.append(table::TableId::http_events, cells);
        if (csv != nullptr)
            *csv += fmt::format("{},{},{},{},{}\n", time_ns, table::to_text(upid), path, status, latency);
    }
    INVARIANT(tables.statistics(table::TableId::http_events).rows == ROWS, "no row was evicted");
}

/// Counts the result rows and sums their column `n`, which the peer must reproduce.
struct Totals : pxl::ResultSink {
    size_t column = 0;
    uint64_t groups = 0;
    int64_t matched = 0;

    Status rows(size_t /*output*/, const table::Batch& batch) override {
        groups += batch.rows;
        for (const int64_t count : batch.columns[column]->integers)
            matched += count;
        return {};
    }
    Status end(size_t /*output*/, bool /*truncated*/) override { return {}; }
};

void measure(const Case& bench, const pxl::Environment& environment) {
    const pxl::Script script{
        .text = fmt::format("import px\ndf = px.DataFrame('http_events')\n{}px.display(df)\n", bench.script)};
    int64_t best_ns = INT64_MAX;
    Totals totals;
    for (int run = 0; run < RUNS; ++run) {
        query::Context context("", {}, system_clock());
        pxl::SourcePosition position;
        const int64_t start_ns = thread_cpu_ns();
        pxl::Execution execution(pxl::compile(script, environment, context, position).value());
        totals = {};
        totals.column = table::find_field(execution.plan().outputs[0].node->relation, "n").value_or(0);
        execution.run(environment, context, totals).value();
        best_ns = std::min(best_ns, thread_cpu_ns() - start_ns);
    }
    fmt::print("pxl {:<24} {:7.1f} M rows/s {:6} groups {:8} matched\n", bench.name,
               ROWS * 1e3 / static_cast<double>(best_ns), totals.groups, totals.matched);
}

}  // namespace

int main(int argc, char** argv) {
    store::TableStore tables({.bytes_max = 1ULL << 30});
    std::string csv;
    fill(tables, argc > 1 ? &csv : nullptr);
    if (argc > 1) write_file_atomically(real_file_system(), argv[1], csv).value();
    const pxl::Environment environment{.tables = pxl::captured_sources(tables),
                                       .metadata = std::make_shared<const table::Metadata>(),
                                       .now_ns = START_NS + ROWS * ROW_INTERVAL_NS};
    for (const Case& bench : CASES)
        measure(bench, environment);
}
