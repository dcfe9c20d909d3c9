// Background queries read on one thread, and the queries of clients on all cores.
#include "base/file.h"
#include "query/log_store_source.h"
#include "query/logql/parser.h"
#include "query/logql/search.h"
#include "query/store_reads.h"
#include "query/workers.h"
#include "store/log/log_store.h"
#include "store/shelf/read_ahead.h"
#include "support/mixed_lines.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <sys/resource.h>

namespace belfry::query {

TEST_CASE("parallel scan: blocks arrive in order, failed ones are left to the scan, and little is read in vain") {
    struct Block {
        size_t position = 0;
        uint64_t memory_bytes = 0;
    };
    Workers workers(3);
    const store::ReadContext context{.run_parts = std::bind_front(&Workers::run, &workers), .threads = 4};
    std::atomic<size_t> reads{0};
    store::ReadAhead<Block> ahead(context, 1'000, [&](size_t position, size_t /*lane*/) -> Result<Block> {
        ++reads;
        if (position % 97 == 0) return make_error(Code::damaged, "corrupt");
        return Block{position, position > 500 ? 1U << 20 : 0U};
    });
    for (size_t position = 0; position < 990; ++position) {
        const std::optional<Block> block = ahead.take(position);
        REQUIRE(block.has_value() == (position >= 4 && position % 97 != 0));
        if (block) REQUIRE(block->position == position);
        REQUIRE(reads <= position * 3 / 2);
        REQUIRE(ahead.waiting_bytes() <= 20U << 20);
    }
}

TEST_CASE("parallel scan: delegated work runs at a lower priority, and alarms stay on their own thread") {
    Workers workers(2, 5);
    std::array<int, 8> priorities{};
    workers.delegate(
        priorities.size(), [&](size_t i) { priorities[i] = ::getpriority(PRIO_PROCESS, 0); }, 600'000);
    for (const int priority : priorities)
        CHECK(priority == std::min(::getpriority(PRIO_PROCESS, 0) + 5, 19));
    Context alarm("default", background_limits({}), system_clock());
    CHECK(read_context(alarm).lanes() == 1);
    Context small("default", {.memory_bytes_max = 32 << 20}, system_clock());
    CHECK(read_context(small).lanes() == 1);
}

TEST_CASE("parallel scan: log searches return the lines of a plain scan, and count against limits like one thread") {
    constexpr int64_t START_NS = 1'790'000'000'000'000'000;
    constexpr int64_t STEP_NS = 10'000'000'000;
    const tests::TempDir dir;
    ManualClock clock(START_NS / 1'000'000 + 600'000);
    const auto store = store::LogStore::open(real_file_system(), clock, {dir.path(), {}, {}}).value();
    tests::MixedLines mixed(5);
    for (uint64_t i = 0; i < 17; ++i) {
        const int64_t begin_ns = START_NS + static_cast<int64_t>(i) * STEP_NS;
        REQUIRE(store->apply(mixed.request(i % 5, 40'000, begin_ns, begin_ns + 3 * STEP_NS), i).ok());
        if (i % 5 == 4) REQUIRE(store->seal().ok());
    }
    const LogStoreSource source(*store, [] {});
    const auto find = [&](const std::string& stages, LogOrder order, uint64_t limit, Context& context) {
        std::vector<std::string> out;
        const auto parsed = logql::parse("{env=\"bench\"} " + stages).value();
        const Status done = logql::find_lines(source, *parsed.lines(), {0, INT64_MAX, limit, order}, context,
                                              [&](const logql::Entry& entry) { out.emplace_back(entry.text()); });
        if (!done) out = {done.error().message};
        return out;
    };
    std::mt19937_64 random(6);
    for (const LogOrder order : {LogOrder::newest_first, LogOrder::oldest_first, LogOrder::any}) {
        Context plain("default", background_limits({}), clock);
        const std::vector<std::string> all = find("", order, UINT64_MAX, plain);
        for (int i = 0; i < 12; ++i) {
            const std::string& line = all[random() % all.size()];
            const size_t begin = i % 2 == 0 ? random() % 3 : random() % 80;
            const std::string part = line.substr(begin, 4 + random() % 14);
            const bool is_negated = i % 4 == 3;
            const std::string stages = i % 4 == 1 ? fmt::format("|~ `(\\Q{}\\E)`", part)
                                                  : fmt::format("{} `{}`", is_negated ? "!=" : "|=", part);
            CAPTURE(stages);
            const uint64_t limit = 1 + random() % 1'500;
            std::vector<std::string> expected = all;
            std::erase_if(expected, [&](const std::string& one) { return (one.find(part) != one.npos) == is_negated; });
            expected.resize(std::min<size_t>(expected.size(), limit));
            Context serial("default", background_limits({}), clock);
            CHECK(find(stages, order, limit, serial) == expected);
            Context parallel("default", {.samples_max = serial.samples()}, clock);
            CHECK(find(stages, order, limit, parallel) == expected);
            CHECK(parallel.samples() == serial.samples());
            CHECK(parallel.memory_bytes() == 0);
        }
    }

    // A search without matches visits nothing, so only the scan itself can notice the cancellation.
    Context context("default", {}, clock);
    if (read_context(context).lanes() < 2) return;
    std::atomic<size_t> filtered{0};
    LogScan scan{.to_ns = INT64_MAX};
    scan.make_filter = [&]() -> Result<LogScan::Filter> {
        return LogScan::Filter([&](const LogLine& /*line*/) {
            context.cancel();
            ++filtered;
            return false;
        });
    };
    CHECK(!source.scan(context, scan, LogOrder::any, [](const LogLine& /*line*/) { return true; }).ok());
    CHECK(filtered < 200);
}

}  // namespace belfry::query
