#include "capture/process/process_sampler.h"

#include "base/bytes.h"
#include "capture/process/hsperfdata.h"
#include "support/proc_tree.h"

#include <doctest/doctest.h>

namespace belfry::capture {
namespace {

std::string make_hsperfdata(int64_t young_max = 1000, int64_t eden_max = 800) {
    const std::vector<std::pair<std::string, int64_t>> counters = {
        {"sun.os.hrt.frequency", 1'000'000},
        {"sun.gc.collector.0.time", 2},
        {"sun.gc.collector.1.time", 3},
        {"sun.gc.generation.0.space.0.used", 10},
        {"sun.gc.generation.1.space.0.used", 20},
        {"sun.gc.generation.0.space.0.capacity", 100},
        {"sun.gc.generation.1.space.0.capacity", 200},
        {"sun.gc.generation.0.maxCapacity", young_max},
        {"sun.gc.generation.0.space.0.maxCapacity", eden_max},
        {"sun.gc.generation.1.maxCapacity", 2000},
        {"sun.gc.metaspace.used", 7}};
    std::string out = std::string("\xca\xfe\xc0\xc0\x01\x02\x00\x01", 8) + std::string(16, '\0');
    put_le<uint32_t>(out, 32);
    put_le(out, static_cast<uint32_t>(counters.size()));
    for (const auto& [name, value] : counters) {
        const auto value_offset = static_cast<uint32_t>(20 + name.size() + 1);
        for (const uint32_t field : {value_offset + 8, 20U, 0U, uint32_t{'J'}, value_offset})
            put_le(out, field);
        out += name + '\0';
        put_le(out, value);
    }
    return out;
}

TEST_CASE("the sampler writes process and network statistics for its scope only") {
    tests::ProcTree host;
    const table::Uint128 owner = host.add({.pid = 11, .name = "nginx", .start_ticks = 1});
    host.add({.pid = 10, .name = "curl"});
    host.add({.pid = 12, .name = "outside", .network_namespace = 2000});
    host.write("proc/11/io", "rchar: 21\nwchar: 22\nread_bytes: 23\nwrite_bytes: 24\ncancelled_write_bytes: 9\n");
    for (const char* pid : {"10", "11", "12"})
        host.write(fmt::format("proc/{}/net/dev", pid),
                   "Inter-| Receive\n face |bytes\n lo: 9 9 9 9 0 0 0 0 9 9 9 9 0 0 0 0\n"
                   " eth0: 1 2 3 4 0 0 0 0 5 6 7 8 0 0 0 0\n eth1: 10 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n");
    ProcessRegistryOptions options = host.options();
    options.in_scope = [](uint32_t pid) { return pid != 12; };
    ProcessRegistry registry(host.clock, host.tables, options);
    ProcessSampler(host.clock, host.tables, registry).sample();
    CHECK(
        host.rows(table::TableId::process_stats) ==
        fmt::format(
            "11 12 11 130000000 140000000 3 65536 {0} 21 22 23 24\n10 12 11 130000000 140000000 3 65536 {0} 0 0 0 0\n",
            5 * ::sysconf(_SC_PAGESIZE)));
    CHECK(host.rows(table::TableId::network_stats) == registry.find(owner)->workload->pod_id + " 11 2 3 4 5 6 7 8\n");
}

TEST_CASE("without /proc/uptime, the CPU time that a process used before capture is not counted") {
    tests::ProcTree host;
    host.add({.pid = 11, .name = "nginx", .start_ticks = 1});
    ProcessRegistry registry(host.clock, host.tables, host.options());
    ProcessSampler sampler(host.clock, host.tables, registry);
    sampler.sample();
    CHECK(host.rows(table::TableId::process_cpu).empty());
    sampler.sample();
    CHECK(host.rows(table::TableId::process_cpu).starts_with("11 0 "));
}

TEST_CASE("proc_stat has the CPU shares since the previous sample") {
    tests::ProcTree host;
    ProcessRegistry registry(host.clock, host.tables, host.options());
    ProcessSampler sampler(host.clock, host.tables, registry);
    host.write("proc/stat", "cpu 100 0 100 100 0 0 0 0\n");
    sampler.sample();
    host.write("proc/stat", "cpu 140 10 120 230 0 0 0 0\n");
    sampler.sample();
    sampler.sample();
    CHECK(host.rows(table::TableId::proc_stat) == "10 25 65\n");
}

TEST_CASE("jvm_stats come from the hsperfdata file in the JVM's namespaces, and never through a link") {
    tests::ProcTree host;
    for (const uint32_t pid : {10U, 11U, 12U}) {
        host.add({.pid = pid, .name = "java"});
        const uid_t user = ::geteuid() + (pid == 12 ? 1U : 0U);
        host.write(fmt::format("proc/{}/status", pid),
                   fmt::format("Uid:\t{0}\t{0}\t{0}\t{0}\nNSpid:\t{1}\t1\n", user, pid));
    }
    host.write("proc/10/root/tmp/hsperfdata_app/1", make_hsperfdata());
    host.write("proc/11/root/tmp/hsperfdata_app/2", make_hsperfdata());
    REQUIRE(::symlink("2", host.path("proc/11/root/tmp/hsperfdata_app/1").c_str()) == 0);
    host.write("proc/12/root/tmp/hsperfdata_other/1", make_hsperfdata());
    ProcessRegistry registry(host.clock, host.tables, host.options());
    ProcessSampler(host.clock, host.tables, registry).sample();
    CHECK(host.rows(table::TableId::jvm_stats) == "10 2000 3000 30 300 3000\n");
}

TEST_CASE("the maximum heap of G1 is not counted once per generation") {
    CHECK(parse_hsperfdata(make_hsperfdata(2016, 2000)).value_or(JvmStatistics()).max_heap_bytes == 2000);
    CHECK(parse_hsperfdata(make_hsperfdata(2000, 1600)).value_or(JvmStatistics()).max_heap_bytes == 4000);
}

TEST_CASE("a truncated hsperfdata file is rejected") {
    const std::string bytes = make_hsperfdata();
    for (size_t size = 0; size < bytes.size(); ++size)
        REQUIRE_FALSE(parse_hsperfdata(std::string_view(bytes).substr(0, size)).has_value());
}

}  // namespace
}  // namespace belfry::capture
