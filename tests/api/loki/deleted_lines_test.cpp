#include "api/loki/deleted_lines.h"

#include "support/memory_log.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("a log deletion applies to the earlier records of its tenant, streams and time range") {
    ManualClock clock{1'795'348'800'000};
    const auto disk = std::make_shared<tests::MemoryLog::Disk>();
    const auto wal = queue::Queue::open(std::make_unique<tests::MemoryLog>(disk), clock, {}).value();
    const auto append = [&](std::string payload) {
        queue::Append record;
        record.topic = static_cast<uint32_t>(queue::Topic::logs);
        record.payload = std::move(payload);
        return wal->append(std::move(record)).value().wait().value();
    };
    const uint64_t before = append(codec::encode_log_lines({}));
    append(
        codec::encode_log_deletion("a", {{model::Matcher::make(model::Matcher::Op::equal, "app", "x").value()}, 5, 9}));
    const uint64_t later = append(codec::encode_log_lines({}));
    loki::DeletedLines deleted(*wal);
    CHECK(deleted.after("a", later).value().empty());
    CHECK(deleted.after("b", before).value().empty());
    const auto deletions = deleted.after("a", before).value();
    CHECK(loki::DeletedLines::covers(deletions, model::Labels{{"app", "x"}}.view(), {}, {.time_ns = 5}));
    CHECK(!loki::DeletedLines::covers(deletions, model::Labels{{"app", "x"}}.view(), {}, {.time_ns = 9}));
    CHECK(!loki::DeletedLines::covers(deletions, model::Labels{{"app", "y"}}.view(), {}, {.time_ns = 5}));
}
