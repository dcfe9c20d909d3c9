#include "app/memory.h"

#include "app/process_stats.h"
#include "base/control_group.h"
#include "base/file.h"
#include "base/memory_ceiling.h"
#include "base/request_budget.h"
#include "http/server.h"
#include "query/result_cache.h"

#include <fcntl.h>
#include <link.h>
#include <malloc.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

namespace belfry::app {
namespace {

constexpr uint64_t NO_LIMIT = UINT64_MAX;

std::shared_ptr<query::MemoryPool> make_query_pool(uint64_t bytes) {
    const auto trim = [mutex = std::make_shared<std::mutex>(), freed = std::make_shared<FreedMemory>(bytes / 4)] {
        if (const std::unique_lock lock(*mutex, std::try_to_lock); lock) freed->release();
    };
    return std::make_shared<query::MemoryPool>(bytes, trim);
}

bool is_configured(const config::Loaded& loaded, std::string_view key) {
    return std::ranges::any_of(loaded.sources, [&](const auto& source) { return source.first == key; });
}

void add_cardinality_budget(config::Loaded& loaded, uint64_t memory_bytes) {
    constexpr uint64_t FIXED_BYTES = 96ULL << 20;  // code, threads and the smallest buffers
    config::Config& c = loaded.config;
    const bool is_explicit = c.server.cardinality_bytes_max > 0;
    // A shard's writer applies records that Kafka has acknowledged, and must decide alike on every node.
    if (c.shards.is_enabled() || (!is_explicit && memory_bytes == NO_LIMIT)) return;
    const uint64_t share = std::max((memory_bytes - std::min(memory_bytes, FIXED_BYTES)) / 2, memory_bytes / 8);
    c.server.cardinality_budget =
        std::make_shared<CardinalityBudget>(is_explicit ? c.server.cardinality_bytes_max : share);
    c.logs.budget = c.server.cardinality_budget;
    c.metric.is_budget_enforced = is_explicit || !is_configured(loaded, "metric.max_series");
    c.logs.is_budget_enforced = is_explicit || !is_configured(loaded, "logs.streams_max");
}

}  // namespace

uint64_t memory_limit_bytes(const std::string& root) {
    uint64_t out = control_group_memory_bytes(root);
    rlimit limit{};
    if (root.empty() && ::getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
        out = std::min<uint64_t>(out, limit.rlim_cur);
    return out;
}

std::shared_ptr<void> reserve_from(const std::shared_ptr<query::MemoryPool>& pool, uint64_t bytes) {
    if (!pool->take(bytes)) return nullptr;
    return {pool.get(), [pool, bytes](void*) { pool->give_back(bytes); }};
}

// glibc raises its mmap threshold up to 32 MiB as large blocks are freed, and then retains twice that in each arena.
// That saves page faults, so it stays in effect where the limit is large enough.
void limit_allocator_retention(const config::Config& config) {
    constexpr uint64_t THRESHOLD_BYTES_MIN = 1 << 20;
    constexpr uint64_t THRESHOLD_BYTES_MAX = 32 << 20;
    constexpr uint64_t SHARE = 64;  // eight workers together retain at most a quarter of the limit
    if (!config.query.all_memory) return;
    const uint64_t bytes = std::max(config.query.all_memory->bytes_max() / SHARE, THRESHOLD_BYTES_MIN);
    if (config.shards.is_enabled()) {  // a thread per shard and query would use all of glibc's eight arenas per core
        constexpr uint64_t ARENAS_MIN = 8;
        const uint64_t cores = std::max(std::thread::hardware_concurrency(), 1U);
        ::mallopt(M_ARENA_MAX,
                  static_cast<int>(ARENAS_MIN * std::clamp<uint64_t>(bytes / THRESHOLD_BYTES_MAX, 1, cores)));
    }
    if (bytes >= THRESHOLD_BYTES_MAX) return;
    ::mallopt(M_MMAP_THRESHOLD, static_cast<int>(bytes));
    ::mallopt(M_TRIM_THRESHOLD, static_cast<int>(2 * bytes));
}

void shed_load_below(uint64_t memory_bytes) {
    constexpr uint64_t SMALL_BYTES = 1ULL << 30;
    constexpr uint64_t BYTES_PER_ARENA = 128ULL << 20;  // memory that is free in one arena is of no use to the others
    if (memory_bytes <= SMALL_BYTES)
        ::mallopt(M_ARENA_MAX, static_cast<int>(std::max<uint64_t>(memory_bytes / BYTES_PER_ARENA, 1)));
    set_request_budget(memory_bytes / 3);
    // For code, socket buffers, flushes, compactions and what admitted work has yet to allocate.
    const uint64_t reserve_bytes = std::min(memory_bytes / 3, (64 << 20) + memory_bytes / 16);
    set_memory_ceiling(
        {.bytes = memory_bytes - reserve_bytes, .measure = allocated_bytes, .trim = [] { ::malloc_trim(0); }});
}

void release_start_code() {
    const auto release = [](dl_phdr_info* program, size_t, void*) {
        const auto page_bytes = static_cast<uintptr_t>(::sysconf(_SC_PAGESIZE));
        for (const auto& segment : std::span(program->dlpi_phdr, program->dlpi_phnum)) {
            if (segment.p_type != PT_LOAD || (segment.p_flags & PF_W) != 0) continue;
            const uintptr_t start = program->dlpi_addr + segment.p_vaddr;
            const uintptr_t begin = (start + page_bytes - 1) / page_bytes * page_bytes;
            const uintptr_t end = (start + segment.p_filesz) / page_bytes * page_bytes;
            // nothing is lost when it is refused
            if (begin < end) (void)::madvise(std::bit_cast<void*>(begin), end - begin, MADV_DONTNEED);
        }
        return 1;  // the first object is the program; the others are shared libraries
    };
    (void)::dl_iterate_phdr(release, nullptr);
}

void FreedMemory::release(bool is_in_use) {
    const uint64_t bytes = allocated_bytes();
    last_bytes_ = std::min(last_bytes_, bytes);
    // last_bytes_ is 0 before the first call, which returns what startup has freed, however little that is
    if (last_bytes_ != 0 && bytes < last_bytes_ + growth_bytes_min_) return;
    ::malloc_trim(0);
    if (!is_in_use) last_bytes_ = allocated_bytes();
}

config::Loaded fit_to_memory(config::Loaded loaded, uint64_t memory_bytes) {
    config::Config& c = loaded.config;
    const auto fit = [&]<typename T>(std::string_view key, T& value, uint64_t share, uint64_t least = 0) {
        const uint64_t most = std::max(memory_bytes / share, least);
        if (is_configured(loaded, key) || value <= most) return;
        value = static_cast<T>(most);
        loaded.sources.emplace_back(key, "memory of this machine");
    };
    if (memory_bytes != NO_LIMIT) {
        fit("metric.head_bytes_max", c.metric_store.head_bytes_max, 8);  // twice while it is written to a file
        fit("trace.head_bytes_max", c.trace_store.head_bytes_max, 16);   // the same
        fit("logs.head_bytes_max", c.log_store.head_bytes_max, 16);      // the same
        fit("blob.head_bytes_max", c.blob_store.head_bytes_max, 64);     // the same
        fit("metric.column_cache_bytes_max", c.metric_store.column_cache_bytes_max, 32);
        fit("queue.ring_bytes", c.queue.ring_bytes, 32);
        fit("queue.pending_bytes_max", c.queue.pending_bytes_max, 32);
        fit("http.unsent_bytes_max", c.http.unsent_bytes_max, 8);
        fit("query.cache_bytes_max", c.query.cache_bytes_max, 32);
        fit("query.memory_bytes_max", c.query.memory_bytes_max, 4);
        fit("http.in_flight_bytes_max", c.http.in_flight_bytes_max, 8, c.http.body_bytes_max + c.http.head_bytes_max);
        fit("scrape.in_flight_bytes_max", c.scrape.in_flight_bytes_max, 8, c.scrape.body_bytes_max);
        fit("kafka.waiting_bytes_max", c.kafka.waiting_bytes_max, 16);
        fit("fluent.waiting_bytes_max", c.fluent.sockets.waiting_bytes_max, 16, c.fluent.sockets.message_bytes_max);
        // Counts: one for so many bytes of memory.
        fit("http.connections_max", c.http.connections_max, 128 << 10, 1'000);
        fit("entities.label_sets_max", c.entities.label_sets_max, 16 << 10);
        fit("statsd.keys_max", c.statsd.keys_max, 8 << 10);
        fit("otlp.delta_streams_max", c.otlp.delta_streams_max, 4 << 10);
        if (const uint64_t most = std::max<uint64_t>(memory_bytes / (48 << 20), 6);
            c.http.workers == 0 && http::configured_workers(c.http) > most) {
            c.http.workers = most;
            loaded.sources.emplace_back("http.workers", "memory of this machine");
        }
        c.http.decoding_bytes_max = memory_bytes / 64;
        c.trace_store.memory_bytes = memory_bytes;
    }
    add_cardinality_budget(loaded, memory_bytes);
    uint64_t all_bytes = c.query.all_memory_bytes_max;
    if (all_bytes == 0 && memory_bytes != NO_LIMIT) all_bytes = memory_bytes / 5 * 2;
    if (all_bytes != 0) c.query.all_memory = make_query_pool(all_bytes);
    query::add_result_cache(c.query);
    return loaded;
}

}  // namespace belfry::app
