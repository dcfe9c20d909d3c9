#include "queue/queue.h"
#include "support/memory_log.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::queue;

TEST_CASE("compactors are asked to flush per partition, and their progress waits for the periodic housekeeping") {
    ManualClock clock{1'700'000'000'000};
    const auto disk = std::make_shared<tests::MemoryLog::Disk>();
    const QueueConfig config{.own_topics = false, .disk_reserve_bytes = 0, .trim_bytes = 64 << 10};
    const auto q = Queue::open(std::make_unique<tests::MemoryLog>(disk), clock, config).value();
    const uint32_t topic = q->open_topic("a", 2).value();
    std::vector<std::unique_ptr<Consumer>> compactors;
    for (const uint32_t partition : {0U, 1U}) {
        q->keep_partition(topic, partition, 1, Expiry::by_time);
        const ConsumerOptions options{.name = "compactor",
                                      .topic = topic,
                                      .policy = ConsumerPolicy::must,
                                      .partition = partition,
                                      .saves_cheaply = true};
        compactors.push_back(q->add_consumer(options).value());
    }
    q->start_retention();
    // After two appends, the writer has finished whatever it was asked to do before them.
    const auto append = [&](int count) {
        for (int i = 0; i < count; ++i) {
            Append record;
            record.topic = topic;
            record.partition = 1;
            record.payload = std::string(32 << 10, 'x');
            REQUIRE(q->append(std::move(record)).value().wait().ok());
        }
    };
    append(10);
    clock.advance_ms(10);
    q->housekeep_now();
    CHECK_FALSE(compactors[0]->flush_wanted());
    CHECK(compactors[1]->flush_wanted());

    append(2);
    compactors[1]->stored_up_to(10);
    append(2);
    CHECK(q->begin_offset(topic, 1) == 0);
    q->housekeep_now();
    CHECK(q->begin_offset(topic, 1) > 0);
}
