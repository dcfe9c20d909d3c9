#include "app/memory.h"
#include "base/control_group.h"

#include "app/process_stats.h"
#include "query/store_reads.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>

using namespace belfry;

namespace {

constexpr uint64_t MIB = 1ULL << 20;

void put(const tests::TempDir& dir, const std::string& path, const std::string& text) {
    const std::filesystem::path file = dir.path() + "/" + path;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << text;
}

}  // namespace

TEST_CASE("memory is what the machine has, or what the control group of either version allows") {
    const tests::TempDir dir;
    put(dir, "proc/meminfo", "MemTotal:        4194304 kB\nMemFree:          100 kB\n");
    CHECK(app::memory_limit_bytes(dir.path()) == 4096 * MIB);
    SUBCASE("version 2, with the limit one above") {
        put(dir, "proc/self/cgroup", "0::/system.slice/belfry.service\n");
        put(dir, "sys/fs/cgroup/system.slice/belfry.service/memory.max", "max\n");
        CHECK(app::memory_limit_bytes(dir.path()) == 4096 * MIB);
        put(dir, "sys/fs/cgroup/system.slice/memory.max", "1073741824\n");
        CHECK(app::memory_limit_bytes(dir.path()) == 1024 * MIB);
    }
    SUBCASE("version 1, inside a container that sees its own group as the root") {
        put(dir, "proc/self/cgroup", "11:cpu,cpuacct:/\n4:memory:/docker/0123abc\n");
        put(dir, "sys/fs/cgroup/memory/memory.limit_in_bytes", "536870912\n");
        CHECK(app::memory_limit_bytes(dir.path()) == 512 * MIB);
    }
    SUBCASE("version 1 without a limit") {
        put(dir, "proc/self/cgroup", "4:memory:/\n");
        put(dir, "sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
        CHECK(app::memory_limit_bytes(dir.path()) == 4096 * MIB);
    }
}

TEST_CASE("a CPU quota of either control group version limits the cores") {
    const tests::TempDir dir;
    put(dir, "proc/self/cgroup", "0::/pods/belfry\n");
    put(dir, "sys/fs/cgroup/pods/belfry/cpu.max", "max 100000\n");
    CHECK(control_group_cores(dir.path()) == UINT64_MAX);
    put(dir, "sys/fs/cgroup/pods/cpu.max", "250000 100000\n");
    CHECK(control_group_cores(dir.path()) == 3);

    put(dir, "proc/self/cgroup", "12:cpuset:/\n11:cpu,cpuacct:/docker/0123abc\n");
    put(dir, "sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
    put(dir, "sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
    CHECK(control_group_cores(dir.path()) == UINT64_MAX);
    put(dir, "sys/fs/cgroup/cpu/cpu.cfs_quota_us", "50000\n");
    CHECK(control_group_cores(dir.path()) == 1);
}

TEST_CASE("the program runs on after it has given back its code") {
    app::release_start_code();
    CHECK(app::memory_limit_bytes() > 0);
}

TEST_CASE("budgets that nobody set follow the memory, and the others stay") {
    const config::Loaded defaults;
    const config::Loaded large = app::fit_to_memory(defaults, 64 * 1024 * MIB);
    CHECK(large.config.metric_store.head_bytes_max == defaults.config.metric_store.head_bytes_max);
    CHECK(large.config.query.memory_bytes_max == defaults.config.query.memory_bytes_max);
    CHECK(large.sources.empty());
    config::Loaded own;
    own.config.queue.ring_bytes = 100 * MIB;
    own.sources.emplace_back("queue.ring_bytes", "flag");
    const config::Loaded small = app::fit_to_memory(own, 1024 * MIB);
    CHECK(small.config.metric_store.head_bytes_max == 128 * MIB);
    CHECK(small.config.query.memory_bytes_max == 256 * MIB);
    CHECK(small.config.queue.ring_bytes == 100 * MIB);
    REQUIRE(small.config.query.all_memory);
    CHECK(small.config.query.all_memory->bytes_max() / MIB == 409);
}

TEST_CASE("a configured series limit replaces the default cardinality budget, but not a configured one") {
    config::Loaded own;
    own.sources.emplace_back("metric.max_series", "flag");
    const config::Config fitted = app::fit_to_memory(own, 256 * MIB).config;
    CHECK(fitted.server.cardinality_budget->bytes_max() == 80 * MIB);
    CHECK_FALSE(fitted.metric.is_budget_enforced);
    CHECK(fitted.logs.is_budget_enforced);
    own.config.server.cardinality_bytes_max = 10 * MIB;
    CHECK(app::fit_to_memory(own, 256 * MIB).config.metric.is_budget_enforced);
}

#if !defined(__SANITIZE_THREAD__) && !defined(__SANITIZE_ADDRESS__)  // they replace the allocator
TEST_CASE("freed memory goes back to the kernel, though something behind it is in use") {
    constexpr size_t BLOCKS = 100'000;
    constexpr uint64_t BLOCK_BYTES = 1'000;
    app::FreedMemory freed;
    std::vector<std::string> blocks;
    blocks.reserve(BLOCKS);
    for (size_t i = 0; i < BLOCKS; ++i)
        blocks.emplace_back(BLOCK_BYTES, 'x');
    const std::string last(BLOCK_BYTES, 'x');
    const uint64_t before = app::allocated_bytes();
    freed.release(true);
    blocks.clear();
    freed.release();
    CHECK(app::allocated_bytes() + BLOCKS * BLOCK_BYTES * 9 / 10 < before);
}
#endif

TEST_CASE("the default memory limits leave scans parallel") {
    query::Context context("default", app::fit_to_memory({}, 4'096 * MIB).config.query, system_clock());
    CHECK(static_cast<bool>(query::read_context(context).run_parts));
}
