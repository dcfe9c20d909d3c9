#include "capture/process/cpu_accounting.h"

#include <doctest/doctest.h>

#include <map>

namespace belfry::capture {
namespace {

struct CpuRows : table::RowSink {
    void append(table::TableId /*table*/, std::span<const table::Cell> row) override {
        by_pid[table::pid_of(std::get<table::Uint128>(row[1]))].push_back(std::get<int64_t>(row[2]));
        written_bytes += std::get<int64_t>(row[5]);
    }
    std::map<uint32_t, std::vector<int64_t>> by_pid;
    int64_t written_bytes = 0;
};

TEST_CASE("process_cpu counts the time since capture began once, however briefly a process lives") {
    constexpr int64_t SECOND_NS = 1'000'000'000;
    const auto started = [](uint32_t pid, uint64_t second) { return table::make_upid(1, pid, second * 100); };
    CpuRows rows;
    CpuAccounting cpu(rows, 10 * SECOND_NS);
    cpu.observe(started(1, 5), {900, 0, 500});
    cpu.observe(started(2, 11), {30, 0, 48});
    cpu.observe_exit(started(3, 12), 7, 0);
    cpu.observe(started(3, 12), {5});  // read just before the exit
    cpu.flush(0, 20 * SECOND_NS);
    cpu.observe(started(1, 5), {950, 0, 502});
    cpu.flush(0, 30 * SECOND_NS);
    cpu.observe_exit(started(2, 11), 34, 0);
    cpu.flush(0, 40 * SECOND_NS);
    CHECK(rows.by_pid == decltype(rows.by_pid){{1, {50}}, {2, {30, 4}}, {3, {7}}});
    CHECK(rows.written_bytes == 50);

    rows.by_pid.clear();
    for (uint32_t pid = 0; pid < CpuAccounting::PROCESSES_MAX + 10; ++pid)
        cpu.observe_exit(started(pid, 41), 1, 0);
    CHECK(rows.by_pid.size() >= 10);
    cpu.flush(0, 50 * SECOND_NS);
    CHECK(rows.by_pid.size() == CpuAccounting::PROCESSES_MAX + 10);
}

}  // namespace
}  // namespace belfry::capture
