#include "store/table/table_persistence.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "capture/process/process_registry.h"
#include "datapath/file_checks.h"
#include "store/kv/builder.h"
#include "store/kv/format.h"
#include "store/table/column_codec.h"
#include "store/table/stats.h"
#include "support/golden_file.h"
#include "support/proc_tree.h"

#include <doctest/doctest.h>

#include <random>

namespace belfry::capture {
namespace {

using table::TableId;

/// One run of a server that persists its tables in the host's `data/capture`.
struct PersistentRun {
    explicit PersistentRun(tests::ProcTree& tree,
                           const store::TableStoreOptions& limits = {},
                           std::optional<uint64_t> budget_bytes_min = {})
        : host(tree),
          tables(limits),
          registry(host.clock, tables, host.options()),
          persistence(real_file_system(), tables, options(budget_bytes_min)) {
        persistence.load(host.clock.now_ns());
    }

    store::TablePersistenceOptions options(std::optional<uint64_t> budget_bytes_min) {
        store::TablePersistenceOptions out = registry.persistence_options(host.path("data/capture"));
        out.live_retention = live;
        out.budget_bytes_min = budget_bytes_min.value_or(out.budget_bytes_min);
        return out;
    }
    void add_exit(const table::Uint128& upid, std::string_view name) {
        registry.on_event({.kind = ProcessEvent::Kind::exit,
                           .time_ns = host.clock.now_ns(),
                           .upid = upid,
                           .name = name,
                           .exit_code = 3});
    }
    /// About 20 KB that do not compress.
    void add_large_row(std::mt19937_64& random) {
        std::string stack;
        while (stack.size() < 20'000)
            stack += std::to_string(random());
        const std::array<table::Cell, 6> row = {host.clock.now_ns(), table::Uint128(), int64_t{1}, stack,
                                                int64_t{1},          int64_t{1}};
        tables.append(TableId::stack_traces, row);
    }
    Status flush() {
        tables.seal_all();
        return persistence.flush(host.clock.now_ns());
    }
    [[nodiscard]] uint64_t rows(TableId id = TableId::proc_exit_events) const { return tables.statistics(id).rows; }

    tests::ProcTree& host;
    std::shared_ptr<LiveRetention> live = std::make_shared<LiveRetention>();
    store::TableStore tables;
    ProcessRegistry registry;
    store::TablePersistence persistence;
};

std::vector<std::string> persisted_files(const tests::ProcTree& host) {
    return real_file_system().list(host.path("data/capture")).value();
}

std::string persisted_bytes(const tests::ProcTree& host, const std::string& name) {
    return read_file(real_file_system(), host.path("data/capture/" + name), 1 << 20).value();
}

TEST_CASE("captured rows and the metadata of their processes survive restarts") {
    tests::ProcTree host;
    const table::Uint128 upid =
        host.add({.pid = 10, .name = "nginx", .arguments = "nginx|-g", .cgroup = "/system.slice/nginx.service"});
    const int64_t exit_ns = host.clock.now_ns();
    {
        PersistentRun first(host);
        first.add_exit(upid, "nginx");
        REQUIRE(first.flush().ok());
    }
    host.remove(10);
    for (uint32_t run = 1; run <= 2; ++run) {
        host.clock.advance_ms(1000);
        PersistentRun next(host, {.started_ns = host.clock.now_ns()});
        CHECK(next.rows() == run);
        CHECK(next.tables.statistics(TableId::http_events).restarted_ns == host.clock.now_ns());
        CHECK(next.tables.statistics(TableId::proc_exit_events).complete_since_ns == exit_ns);
        const std::shared_ptr<const table::Process> process = next.registry.snapshot()->processes.at(upid);
        CHECK(process->command_line == "nginx -g");
        CHECK(process->workload->unit == "nginx.service");
        CHECK(process->workload->stop_ns == exit_ns);
        next.add_exit(table::make_upid(1, run, 1), "curl");
        REQUIRE(next.flush().ok());
        next.tables.maintain(host.clock.now_ns() + 2'000'000 * next.tables.options().retention_ms);
        CHECK(next.tables.statistics(TableId::http_events).restarted_ns == INT64_MIN);
    }
}

TEST_CASE("a restored process that still runs is running after a scan") {
    tests::ProcTree host;
    const table::Uint128 upid = host.add({.pid = 10, .name = "nginx"});
    PersistentRun first(host);
    first.add_exit(upid, "nginx");
    REQUIRE(first.flush().ok());
    PersistentRun second(host);
    second.registry.scan();
    CHECK(second.registry.find(upid)->workload->stop_ns == 0);
}

TEST_CASE("a slow table is flushed once a minute into one file per hour, and its files expire") {
    tests::ProcTree host;
    PersistentRun run(host);
    for (const int64_t minutes : {1, 1, 1, 60}) {
        run.add_exit({1, 1}, "job");
        host.clock.advance_ms(minutes * 61'000);
        run.tables.maintain(host.clock.now_ns());
        REQUIRE(run.persistence.maintain(host.clock.now_ns()).ok());
    }
    CHECK(persisted_files(host).size() == 2);
    run.add_exit({1, 1}, "job");
    run.tables.seal_all();
    REQUIRE(run.persistence.maintain(host.clock.now_ns() + 1).ok());
    CHECK(PersistentRun(host).rows() == 4);

    host.clock.advance_ms(24 * 3'600'000LL);
    const PersistentRun next_day(host);
    CHECK(next_day.rows() == 0);
    CHECK(next_day.registry.snapshot()->processes.empty());
    CHECK(persisted_files(host).empty());
}

TEST_CASE("the periodic flush includes the newest rows") {
    tests::ProcTree host;
    PersistentRun run(host);
    host.clock.advance_ms(61'000);
    run.add_exit({1, 1}, "job");
    REQUIRE(run.persistence.maintain(host.clock.now_ns()).ok());
    CHECK(PersistentRun(host).rows() == 1);
}

TEST_CASE("files of captured rows stay within the byte budget, also after it is lowered") {
    constexpr uint64_t BYTES_MAX = 300'000;
    tests::ProcTree host;
    std::mt19937_64 random(1);
    PersistentRun run(host, {.bytes_max = BYTES_MAX}, 0);
    run.add_exit({1, 1}, "job");
    for (int row = 0; row < 20; ++row) {
        host.clock.advance_ms(1);
        run.add_large_row(random);
        if (row % 4 == 3) REQUIRE(run.flush().ok());
    }
    uint64_t bytes = 0;
    for (const std::string& name : persisted_files(host))
        bytes += persisted_bytes(host, name).size();
    CHECK(bytes == run.persistence.disk_bytes());
    CHECK(bytes <= BYTES_MAX);

    const PersistentRun smaller(host, {.bytes_max = BYTES_MAX / 2}, 0);
    CHECK(smaller.persistence.disk_bytes() <= BYTES_MAX / 2);
    CHECK(smaller.rows() == 1);
    CHECK(smaller.tables.scan(TableId::stack_traces, {.from_ns = host.clock.now_ns()}).next().value().has_value());
}

TEST_CASE("files of captured rows count toward the disk budget, and lose their oldest rows beyond a quarter") {
    tests::ProcTree host;
    std::mt19937_64 random(1);
    PersistentRun run(host);
    run.live->bytes_max = 4'000'000;
    const int64_t first_ns = host.clock.now_ns();
    for (int row = 0; row < 40; ++row) {
        host.clock.advance_ms(1);
        run.add_large_row(random);
        run.tables.seal_all();
    }
    REQUIRE(run.flush().ok());
    CHECK(run.live->captured_bytes > 300'000);

    run.live->bytes_max = 1'200'000;
    REQUIRE(run.flush().ok());
    CHECK(run.live->captured_bytes == run.persistence.disk_bytes());
    CHECK(run.live->captured_bytes <= 300'000);
    const PersistentRun next(host);
    CHECK(next.tables.statistics(TableId::stack_traces).oldest_ns > first_ns + 1'000'000);
    CHECK(next.tables.scan(TableId::stack_traces, {.from_ns = host.clock.now_ns()}).next().value().has_value());
}

TEST_CASE("full tables with a small budget keep their rows on a restart") {
    const store::TableStoreOptions limits{.bytes_max = 1 << 20};
    tests::ProcTree host;
    std::mt19937_64 random(1);
    PersistentRun run(host, limits);
    for (int row = 0; row < 150; ++row)
        run.add_large_row(random);
    REQUIRE(run.flush().ok());
    REQUIRE(run.rows(TableId::stack_traces) < 150);
    CHECK(PersistentRun(host, limits).rows(TableId::stack_traces) == run.rows(TableId::stack_traces));
}

TEST_CASE("a corrupt file of captured rows is repaired or costs only its own rows") {
    tests::ProcTree host;
    std::mt19937_64 random(1);
    PersistentRun run(host);
    run.add_large_row(random);
    run.add_exit({1, 1}, "job");
    REQUIRE(run.flush().ok());
    const std::string name = persisted_files(host).at(0);
    const datapath::Layout data(host.path("data"));
    const auto problem = [&] {
        return datapath::find_corruption(real_file_system(), data, "capture/" + name, {}).value();
    };
    CHECK(datapath::checked_files(real_file_system(), data).value().size() == 2);
    CHECK(problem().empty());

    std::string bytes = persisted_bytes(host, name);
    uint64_t lost = 1;
    SUBCASE("one page is restored from parity") {
        bytes[bytes.size() / 2] ^= 1;
        lost = 0;
    }
    SUBCASE("two pages") {
        bytes[bytes.size() / 2] ^= 1;
        bytes[bytes.size() / 2 + kv::PAGE_BYTES] ^= 1;
    }
    SUBCASE("truncated") {
        bytes.resize(bytes.size() / 2);
    }
    SUBCASE("empty") {
        bytes.clear();
    }
    host.write("data/capture/" + name, bytes);
    host.write("data/capture/seal-0000000009.mdb.tmp", "unfinished");
    CHECK_FALSE(problem().empty());

    const uint64_t unreadable = store::table_stats::unreadable_files.value();
    const PersistentRun next(host);
    CHECK(next.rows() == 1);
    CHECK(next.rows(TableId::stack_traces) == 1 - lost);
    CHECK(store::table_stats::unreadable_files.value() == unreadable + lost);
    CHECK((next.tables.lost_before_ns() != INT64_MIN) == (lost == 1));
    CHECK(persisted_files(host).size() == 2 - lost);
}

TEST_CASE("a failed flush of captured rows is retried") {
    tests::ProcTree host;
    host.write("data/capture", "not a directory");
    PersistentRun run(host);
    run.add_exit({1, 1}, "job");
    CHECK_FALSE(run.flush().ok());
    real_file_system().remove(host.path("data/capture")).value();
    REQUIRE(run.flush().ok());
    CHECK(PersistentRun(host).rows() == 1);
}

TEST_CASE("the golden file of captured rows is readable") {
    tests::ProcTree writer;
    PersistentRun run(writer);
    const table::Uint128 upid = writer.add({.pid = 10, .name = "nginx", .cgroup = "/system.slice/nginx.service"});
    std::string expected;
    for (size_t row = 0; row < 200; ++row) {
        const std::string name = fmt::format("worker-process-{}", row % 20);
        writer.clock.advance_ms(1000);
        run.add_exit(upid, name);
        expected += fmt::format("10 3 0 {}\n", name);
    }
    REQUIRE(run.flush().ok());
    const std::string name = persisted_files(writer).at(0);

    tests::ProcTree reader;
    reader.write("data/capture/" + name,
                 tests::golden_file("capture_table/example.mdb", persisted_bytes(writer, name)));
    ProcessRegistry registry(reader.clock, reader.tables, reader.options());
    store::TablePersistence(real_file_system(), reader.tables,
                            registry.persistence_options(reader.path("data/capture")))
        .load(writer.clock.now_ns());
    CHECK(reader.rows(TableId::proc_exit_events) == expected);
    CHECK(reader.tables.scan(TableId::proc_exit_events, {.from_ns = writer.clock.now_ns()})
              .next()
              .value()
              .value_or(table::Batch())
              .rows == 1);
    CHECK(registry.snapshot()->processes.at(upid)->workload->pod_id == run.registry.find(upid)->workload->pod_id);
}

TEST_CASE("a file of captured rows is readable after its table has gained and lost columns") {
    std::string header = "\1\14pgsql_events\3";
    std::string batch = "\2\2\4";  // two rows, at the times 1 and 2
    for (int64_t first = 1; const std::string_view name : {"time_", "obsolete", "latency"}) {
        put_sized(header, name);
        header += static_cast<char>(name == "time_" ? table::Type::time64ns : table::Type::int64);
        std::string column;
        store::encode_integer_column(std::array{first, first + 1}, column);
        put_sized(batch, column);
        first += 10;
    }
    const auto checked = [](const std::string& value) {
        std::string out;
        put_le(out, crc32c(value));
        return out + value;
    };
    const tests::ProcTree host;
    auto builder = kv::Builder::create(host.path("old.mdb"), {"meta", "batch"}).value();
    REQUIRE(builder.append(0, "header", checked(header)).ok());
    REQUIRE(builder.append(0, "processes", checked(std::string(2, '\0'))).ok());
    REQUIRE(builder.append(1, std::string(4, '\0'), checked(batch)).ok());
    REQUIRE(builder.finish().ok());

    const store::TableFile file = store::read_table_file(host.path("old.mdb")).value();
    const table::Relation& relation = table::schema_of(TableId::pgsql_events).relation;
    const auto column = [&](std::string_view name) {
        const size_t index = table::find_field(relation, name).value_or(0);
        return file.batches.at(0)->column(index, relation[index].type).value();
    };
    CHECK(column("latency").integers == std::vector<int64_t>{21, 22});
    CHECK(column("resp_status").integers == std::vector<int64_t>{0, 0});
    CHECK(column("req").string_at(1).empty());
    CHECK((std::get<table::Uint128>(column("upid").cell_at(1)) == table::Uint128{}));
}

TEST_CASE("evictions and dropped events are still known after restarts") {
    tests::ProcTree host;
    std::mt19937_64 random(1);
    PersistentRun first(host, {.bytes_max = 1 << 20}, 0);
    const int64_t drop_ns = host.clock.now_ns();
    first.tables.set_last_drop(drop_ns);
    first.add_exit({}, "curl");
    for (int row = 0; row < 100; ++row) {
        host.clock.advance_ms(1);
        first.add_large_row(random);
    }
    REQUIRE(first.flush().ok());
    for (int run = 0; run < 2; ++run) {
        PersistentRun next(host);
        const store::TableStatistics stacks = next.tables.statistics(TableId::stack_traces);
        CHECK(stacks.oldest_ns == stacks.last_evicted_ns + 1'000'000);
        CHECK(next.tables.statistics(TableId::proc_exit_events).last_evicted_ns == INT64_MIN);
        CHECK(next.tables.last_drop_ns() == drop_ns);
        next.add_exit({}, "curl");
        REQUIRE(next.flush().ok());
    }
}

}  // namespace
}  // namespace belfry::capture
