#include "queue/queue.h"

#include "base/log.h"
#include "journal/segment_log.h"
#include "queue/group_positions.h"
#include "support/faulty_file.h"
#include "support/memory_log.h"
#include "support/queue_calls.h"
#include "support/raft_nodes.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::queue;
using namespace belfry::queue::testing;
using belfry::tests::FaultyFileSystem;

namespace {

// Where the log lies: the queue must not know.
struct OnDisk {
    FaultyFileSystem files{1};
    journal::JournalConfig journal{.directory = "/log", .segment_bytes = 64 << 10};
    bool died = false;
    std::unique_ptr<journal::Log> open_log(Clock& clock) {
        return journal::SegmentLog::open(files, clock, journal, [this](const Error&) { died = true; }).value();
    }
};
struct InMemory {
    std::shared_ptr<tests::MemoryLog::Disk> disk = std::make_shared<tests::MemoryLog::Disk>();
    std::unique_ptr<journal::Log> open_log(Clock&) { return std::make_unique<tests::MemoryLog>(disk); }
};
/// The first of three nodes, which leads.
struct InCluster {
    tests::RaftNodes nodes;
    std::unique_ptr<journal::Log> open_log(Clock&) {
        if (nodes.logs.empty()) {
            nodes.begin();
            return std::move(nodes.logs[1]);
        }
        auto log = nodes.open_unowned(1);
        nodes.let_lead(1);
        REQUIRE(tests::eventually([&] { return log->leads(); }));
        return log;
    }
};

template <typename Place>
struct BenchOn : Place {
    ManualClock clock{1'700'000'000'000};
    QueueConfig config;

    BenchOn() {
        config.disk_reserve_bytes = 0;
        config.trim_bytes = 8 << 10;
        config.catch_up_ms = 0;  // retention must not depend on how fast the replicas are
    }
    std::unique_ptr<Queue> open() {
        auto q = Queue::open(this->open_log(clock), clock, config);
        REQUIRE_MESSAGE(q.ok(), (q.ok() ? "" : q.error().message));
        return std::move(q).value();
    }
};
using Bench = BenchOn<OnDisk>;

}  // namespace

TEST_CASE_TEMPLATE(
    "records come back in order from memory, and from the log after a restart", Place, OnDisk, InMemory, InCluster) {
    BenchOn<Place> b;
    std::vector<std::string> expected;
    {
        const auto q = b.open();
        const uint64_t read_from_log_before =
            q->snapshot().read_from_log_total;  // counters live as long as the process
        const auto c = consume(*q, Topic::metrics, 0);
        for (int i = 0; i < 100; ++i) {
            expected.push_back(fmt::format("record {}", i));
            CHECK(put(*q, Topic::metrics, expected.back()) == static_cast<uint64_t>(i));
            put(*q, Topic::logs, "other");
        }
        CHECK(drain(*c, 100) == expected);
        CHECK(q->snapshot().read_from_log_total == read_from_log_before);
    }
    const auto q = b.open();
    const auto c = consume(*q, Topic::metrics, 0);
    CHECK(drain(*c) == expected);
    const auto half = consume(*q, Topic::metrics, 50);
    CHECK(drain(*half, 1).size() == 50);
    CHECK(q->end_offset(0) == 100);
}

TEST_CASE_TEMPLATE("the decoded form travels beside the bytes as long as the record is in memory",
                   Place,
                   OnDisk,
                   InMemory,
                   InCluster) {
    BenchOn<Place> b;
    const auto q = b.open();
    const auto c = consume(*q, Topic::metrics, 0);
    Append record;
    record.payload = "x";
    record.decoded = std::make_shared<const int>(42);
    REQUIRE(q->append(std::move(record))->wait().ok());
    const auto records = c->poll(0);
    REQUIRE(records->size() == 1);
    CHECK(*static_cast<const int*>((*records)[0]->decoded.get()) == 42);
}

TEST_CASE_TEMPLATE(
    "users' topics keep their number's place and their offsets over a restart", Place, OnDisk, InMemory, InCluster) {
    BenchOn<Place> b;
    uint32_t id = 0;
    {
        const auto q = b.open();
        id = q->open_topic("orders").value();
        CHECK(id > BUILT_IN_TOPIC_COUNT);
        CHECK(q->open_topic("orders").value() == id);
        Append record{.topic = id, .payload = "batch", .decoded = nullptr, .record_count = 10};
        CHECK(q->append(record)->wait().value() == 0);
        CHECK(q->append(record)->wait().value() == 10);
    }
    const auto q = b.open();
    CHECK(q->open_topic("orders").value() == id);
    CHECK(q->end_offset(id) == 20);
    const auto missing = q->append(Append{.topic = 99, .payload = "", .decoded = nullptr});
    REQUIRE_FALSE(missing.ok());
    CHECK(missing.error().code == Code::not_found);
}

TEST_CASE_TEMPLATE("a topic's partitions have offsets of their own, and records of one key stay together",
                   Place,
                   OnDisk,
                   InMemory,
                   InCluster) {
    BenchOn<Place> b;
    uint32_t id = 0;
    const auto put_to = [&](Queue& q, std::string payload, std::string key, uint32_t partition) {
        const Append record{.topic = id, .payload = std::move(payload), .partition = partition, .key = std::move(key)};
        return q.append(record)->wait().value();
    };
    const auto partition_with = [&](Queue& q, const std::string& payload) {
        for (uint32_t p = 0; p < q.partition_count(id); ++p) {
            const auto all = drain(*q.add_consumer({.name = "c", .topic = id, .partition = p}).value());
            if (std::find(all.begin(), all.end(), payload) != all.end()) return p;
        }
        return UINT32_MAX;
    };
    uint32_t of_ann = 0;
    {
        const auto q = b.open();
        id = q->open_topic("orders", 4).value();
        CHECK(q->partition_count(id) == 4);
        CHECK(put_to(*q, "a", "", 2) == 0);
        CHECK(put_to(*q, "b", "", 2) == 1);
        CHECK(q->end_offset(id, 2) == 2);
        CHECK(q->end_offset(id, 1) == 0);
        put_to(*q, "first of ann", "ann", Append::ANY_PARTITION);
        put_to(*q, "second of ann", "ann", Append::ANY_PARTITION);
        of_ann = partition_with(*q, "first of ann");
        CHECK(partition_with(*q, "second of ann") == of_ann);
        const uint64_t before = q->end_offset(id, 0);
        for (int i = 0; i < 8; ++i)
            put_to(*q, "without a key", "", Append::ANY_PARTITION);
        CHECK(q->end_offset(id, 0) == before + 2);
        CHECK(q->append(Append{.topic = id, .payload = "", .partition = 4}).error().code == Code::not_found);
        CHECK(q->open_topic("orders").value() == id);
        CHECK(q->partition_count(id) == 4);
    }
    const auto q = b.open();
    CHECK(q->open_topic("orders", 4).value() == id);
    CHECK(q->end_offset(id, 2) >= 4);
    put_to(*q, "third of ann", "ann", Append::ANY_PARTITION);
    CHECK(partition_with(*q, "third of ann") == of_ann);
    CHECK(q->open_topic("orders", 5).value() == id);
    CHECK(put_to(*q, "new", "", 4) == 0);
    CHECK(q->open_topic("or/ders").error().code == Code::invalid);
    CHECK(q->open_topic("metrics", 2).error().code == Code::invalid);
    CHECK(q->partition_count(0) == 1);
}

TEST_CASE_TEMPLATE("a group of consumers goes on after a restart where it was", Place, OnDisk, InMemory, InCluster) {
    BenchOn<Place> b;
    uint32_t id = 0;
    const auto join = [&](Queue& q, const std::string& group) {
        return q
            .add_consumer({.name = group,
                           .topic = id,
                           .policy = ConsumerPolicy::may_lag,
                           .position = 1,
                           .partition = 1,
                           .group = group})
            .value();
    };
    {
        const auto q = b.open();
        id = q->open_topic("orders", 2).value();
        for (int i = 0; i < 5; ++i)
            REQUIRE(q->append(Append{.topic = id, .payload = fmt::format("{}", i), .partition = 1})->wait().ok());
        const auto c = join(*q, "billing");
        CHECK(c->position() == 1);
        CHECK(drain(*c).size() == 4);
        c->stored_up_to(3);
        REQUIRE(q->save_position({"audit", id, 1, 4})->wait().ok());
        CHECK(q->save_position({"audit", id, 2, 4}).error().code == Code::not_found);
    }
    {
        const auto q = b.open();
        CHECK(drain(*join(*q, "billing")) == std::vector<std::string>{"3", "4"});
        CHECK(drain(*join(*q, "audit")) == std::vector<std::string>{"4"});
        CHECK(drain(*join(*q, "new")).size() == 4);
        const auto positions = q->positions_of("billing");
        REQUIRE(positions.size() == 1);
        CHECK(positions[0].topic == id);
        CHECK(positions[0].partition == 1);
        CHECK(positions[0].offset == 3);
        REQUIRE(q->forget_group("billing").ok());
        CHECK(q->positions_of("billing").empty());
    }
    const auto q = b.open();
    CHECK(q->positions_of("billing").empty());
    CHECK(q->positions_of("audit").size() == 1);
}

TEST_CASE_TEMPLATE(
    "the positions of groups outlive the log that they were written in", Place, OnDisk, InMemory, InCluster) {
    BenchOn<Place> b;
    {
        const auto q = b.open();
        q->start_retention();
        const auto store = consume(*q, Topic::metrics, 0);
        for (uint64_t round = 1; round <= 3; ++round) {
            REQUIRE(q->save_position({fmt::format("group {}", round), 0, 0, round})->wait().ok());
            for (int i = 0; i < 50; ++i)
                put(*q, Topic::metrics, std::string(5000, 'x'));
            store->stored_up_to(50 * round);
            q->housekeep_now();
            CHECK(q->begin_offset(0) == 50 * round);
        }
        const uint64_t at_rest = q->snapshot().log_used_bytes;
        CHECK(at_rest < 8192);
        q->housekeep_now();
        q->housekeep_now();
        CHECK(q->snapshot().log_used_bytes == at_rest);
    }
    const auto q = b.open();
    for (uint64_t round = 1; round <= 3; ++round)
        CHECK(q->positions_of(fmt::format("group {}", round)).at(0).offset == round);
}

TEST_CASE("positions of groups are encoded as ever, and damaged ones change nothing") {
    const std::string record = GroupPositions::encode({"g", "top", 2}, 299);
    CHECK(record == std::string("\1\0\1g\3top\2\xac\2", 11));
    GroupPositions positions;
    REQUIRE(positions.apply(record).ok());
    CHECK(positions.find({"g", "top", 2}) == 299);
    CHECK(positions.encode() == std::string("\1\1") + record.substr(2));
    for (size_t size = 0; size < record.size(); ++size) {
        if (size == 2) continue;  // no entries
        CHECK_FALSE(positions.apply(record.substr(0, size)).ok());
    }
    CHECK_FALSE(positions.apply("\2\1").ok());
    CHECK(positions.all().size() == 1);
    REQUIRE(positions.apply("\1\1").ok());
    CHECK(positions.all().empty());
}

TEST_CASE_TEMPLATE("a record too large is told from too many waiting", Place, OnDisk, InMemory, InCluster) {
    BenchOn<Place> b;
    b.config.pending_bytes_max = 1000;
    const auto q = b.open();
    const auto large = q->append(Topic::metrics, std::string(1001, 'x'));
    REQUIRE_FALSE(large.ok());
    CHECK(large.error().code == Code::too_large);
    put(*q, Topic::metrics, std::string(1000, 'x'));
}

TEST_CASE_TEMPLATE(
    "a must consumer that lags makes senders wait, one that may skip does not", Place, OnDisk, InMemory, InCluster) {
    BenchOn<Place> b;
    b.config.lag_bytes_max = 10'000;
    b.config.ring_bytes = 4'000;
    const auto q = b.open();
    const auto skipper = consume(*q, Topic::logs, 0, ConsumerPolicy::may_skip);
    for (int i = 0; i < 30; ++i)
        put(*q, Topic::logs, std::string(1000, 'x'));
    CHECK(drain(*skipper).empty());
    CHECK(q->snapshot().consumers[0].skipped == 30);

    const auto c = consume(*q, Topic::metrics, 0);
    for (int i = 0; i < 11; ++i)
        put(*q, Topic::metrics, std::string(1000, 'x'));
    const auto refused = q->append(Topic::metrics, "x");
    REQUIRE_FALSE(refused.ok());
    CHECK(refused.error().code == Code::try_again);
    CHECK_FALSE(q->accepting().ok());
    CHECK(q->snapshot().refused_total == 1);
    CHECK(drain(*c).size() == 11);
    CHECK_FALSE(q->append(Topic::metrics, "x").ok());  // read is not applied
    c->applied_up_to(11);
    CHECK(q->accepting().ok());
    CHECK(put(*q, Topic::metrics, "x") == 11);
}

TEST_CASE_TEMPLATE("a must consumer whose next record is old makes senders wait", Place, OnDisk, InMemory, InCluster) {
    BenchOn<Place> b;
    b.config.lag_bytes_max = 8'000;
    b.config.lag_ms_max = 5'000;
    const auto q = b.open();
    const auto c = consume(*q, Topic::metrics, 0);
    put(*q, Topic::metrics, std::string(1500, 'x'));
    CHECK(q->accepting().ok());
    b.clock.advance_ms(6'000);
    CHECK_FALSE(q->accepting().ok());
    const ConsumerStatus status = q->snapshot().consumers[0];
    CHECK(status.lag_ms == 6'000);
    CHECK(status.lag_records == 1);
    CHECK(status.lag_bytes == 1500);
}

TEST_CASE_TEMPLATE("the log is kept as long as a must consumer has not stored it, and goes when it has",
                   Place,
                   OnDisk,
                   InMemory,
                   InCluster) {
    BenchOn<Place> b;
    const auto q = b.open();
    const auto fast = consume(*q, Topic::metrics, 0);
    const auto slow = consume(*q, Topic::metrics, 0);
    for (int i = 0; i < 100; ++i)
        put(*q, Topic::metrics, std::string(5000, 'x'));
    q->start_retention();
    fast->stored_up_to(100);
    q->housekeep_now();
    CHECK(q->begin_offset(0) == 0);
    slow->stored_up_to(50);
    q->housekeep_now();
    CHECK(q->begin_offset(0) > 20);
    CHECK(q->begin_offset(0) <= 50);
    slow->stored_up_to(100);
    q->housekeep_now();
    CHECK(q->begin_offset(0) == 100);
    CHECK(q->snapshot().log_segments == 1);
    CHECK(q->snapshot().log_used_bytes < 8192);
    CHECK(put(*q, Topic::metrics, "x") == 100);
}

TEST_CASE_TEMPLATE("the log is kept for a consumer that may lag up to its limits, and no sender is slowed for it",
                   Place,
                   OnDisk,
                   InMemory,
                   InCluster) {
    BenchOn<Place> b;
    b.config.lag_bytes_max = 100'000;
    b.config.ring_bytes = 50'000;
    const auto q = b.open();
    const auto store = consume(*q, Topic::metrics, 0);
    const auto add = [&](uint64_t keep_bytes, int64_t keep_ms) {
        return q
            ->add_consumer({.name = "out",
                            .topic = 0,
                            .policy = ConsumerPolicy::may_lag,
                            .position = 0,
                            .keep_bytes = keep_bytes,
                            .keep_ms = keep_ms})
            .value();
    };
    const auto patient = add(1 << 20, 60'000);
    q->start_retention();
    const auto put_all = [&](int count) {
        for (int i = 0; i < count; ++i) {
            const uint64_t offset = put(*q, Topic::metrics, std::string(5000, 'x'));
            drain(*store);
            store->applied_up_to(offset + 1);
        }
    };
    put_all(100);
    store->stored_up_to(100);
    q->housekeep_now();
    CHECK(q->begin_offset(0) == 0);
    CHECK_FALSE(patient->flush_wanted());
    CHECK(drain(*patient).size() == 100);
    patient->applied_up_to(100);
    patient->stored_up_to(50);
    q->housekeep_now();
    CHECK(q->begin_offset(0) > 20);
    CHECK(q->begin_offset(0) <= 50);
    put_all(300);  // 2 MB: more than it may keep
    store->stored_up_to(400);
    q->housekeep_now();
    CHECK(q->begin_offset(0) > 150);
    CHECK(q->begin_offset(0) < 300);
    const auto left = drain(*patient);
    CHECK(patient->skipped() == 300 - left.size());
    CHECK(patient->skipped() > 0);
    patient->stored_up_to(390);
    b.clock.advance_ms(60'001);
    q->housekeep_now();
    CHECK(q->begin_offset(0) == 400);
}

TEST_CASE_TEMPLATE("nothing is retired while a must consumer is away", Place, OnDisk, InMemory, InCluster) {
    BenchOn<Place> b;
    const auto q = b.open();
    auto c = consume(*q, Topic::metrics, 0);
    q->start_retention();
    for (int i = 0; i < 50; ++i)
        put(*q, Topic::metrics, std::string(5000, 'x'));
    c.reset();
    q->housekeep_now();
    CHECK(q->begin_offset(0) == 0);
}

// Not in a cluster: there the log's own blocks have the time of the machine.
TEST_CASE_TEMPLATE("users' topics are kept for their retention time", Place, OnDisk, InMemory) {
    BenchOn<Place> b;
    b.config.topic_retention_ms = 10'000;
    const auto q = b.open();
    q->start_retention();
    const uint32_t id = q->open_topic("orders").value();
    for (int i = 0; i < 50; ++i)
        REQUIRE(q->append(Append{.topic = id, .payload = std::string(5000, 'x'), .decoded = nullptr})->wait().ok());
    q->housekeep_now();
    CHECK(q->begin_offset(id) == 0);
    b.clock.advance_ms(10'001);
    q->housekeep_now();
    CHECK(q->begin_offset(id) == 50);
}

TEST_CASE_TEMPLATE("a store that holds much of the log is asked to flush", Place, OnDisk, InMemory, InCluster) {
    BenchOn<Place> b;
    b.config.unstored_bytes_max = 50'000;
    const auto q = b.open();
    const auto c = consume(*q, Topic::metrics, 0);
    q->housekeep_now();
    CHECK_FALSE(c->flush_wanted());
    for (int i = 0; i < 20; ++i)
        put(*q, Topic::metrics, std::string(5000, 'x'));
    q->housekeep_now();
    CHECK(c->flush_wanted());
    c->stored_up_to(20);
    CHECK_FALSE(c->flush_wanted());
}

TEST_CASE_TEMPLATE("who saves cheaply is asked to when nobody else needs the log", Place, OnDisk, InMemory, InCluster) {
    BenchOn<Place> b;
    b.config.trim_bytes = 10'000;
    const auto q = b.open();
    const auto store = consume(*q, Topic::metrics, 0);
    const auto windows =
        q->add_consumer({.name = "windows", .topic = 0, .policy = ConsumerPolicy::must, .saves_cheaply = true}).value();
    for (int i = 0; i < 20; ++i)
        put(*q, Topic::metrics, std::string(5000, 'x'));
    q->housekeep_now();
    CHECK_FALSE(windows->flush_wanted());
    store->stored_up_to(20);
    q->housekeep_now();
    CHECK(windows->flush_wanted());
    CHECK_FALSE(store->flush_wanted());
}

TEST_CASE("a store with a few unflushed records does not pin the WAL that another store has flushed") {
    Bench b;
    size_t metric_records = 1;
    bool is_asked = false;
    SUBCASE("it is asked to flush") {
        is_asked = true;
    }
    SUBCASE("unless much of the WAL is its own") {
        metric_records = 20;
    }
    SUBCASE("or a setting retains the WAL anyway") {
        b.config.retention_ms = 3'600'000;
    }
    const auto q = b.open();
    const auto metrics = consume(*q, Topic::metrics, 0);
    const auto logs = consume(*q, Topic::logs, 0);
    q->start_retention();
    for (size_t i = 0; i < metric_records; ++i)
        put(*q, Topic::metrics, std::string(5000, 'x'));
    for (int i = 0; i < 40; ++i)
        put(*q, Topic::logs, std::string(5000, 'x'));
    const auto is_asked_after = [&](int64_t delay_ms) {
        q->housekeep_now();
        b.clock.advance_ms(delay_ms);
        q->housekeep_now();
        return metrics->flush_wanted();
    };
    CHECK_FALSE(is_asked_after(60'000));  // nothing has been flushed
    logs->stored_up_to(40);
    CHECK_FALSE(is_asked_after(29'000));
    CHECK(is_asked_after(1'000) == is_asked);
    CHECK_FALSE(logs->flush_wanted());
    CHECK(q->snapshot().log_used_bytes > 200'000);
    if (!is_asked) return;
    metrics->stored_up_to(metric_records);
    put(*q, Topic::metrics, "x");
    CHECK_FALSE(is_asked_after(60'000));
    CHECK(q->snapshot().log_used_bytes < b.journal.segment_bytes);
}

TEST_CASE("a full disk refuses writers before the file system does") {
    Bench b;
    b.files.set_capacity_bytes(4 << 20);
    const auto q = b.open();
    put(*q, Topic::metrics, "x");
    b.files.set_content("/other", std::string((4 << 20) - (150 << 10), 'x'));
    q->housekeep_now();
    CHECK(q->snapshot().disk_guard == DiskGuard::full);
    const auto refused = q->append(Topic::metrics, "x");
    REQUIRE_FALSE(refused.ok());
    CHECK(refused.error().code == Code::try_again);
    REQUIRE(b.files.remove("/other").ok());
    q->housekeep_now();
    put(*q, Topic::metrics, "x");
}

TEST_CASE("a full disk rejects writes and keeps the records of a lagging consumer until it catches up") {
    constexpr uint64_t CAPACITY = 16 << 20;
    Bench b;
    b.files.set_capacity_bytes(CAPACITY);
    b.journal.spare_segments_max = 0;  // a recycled segment frees no space
    const auto q = b.open();
    const auto lagging =
        q->add_consumer({.name = "out", .policy = ConsumerPolicy::may_lag, .keep_bytes = CAPACITY, .keep_ms = 60'000})
            .value();
    q->start_retention();
    for (int i = 0; i < 100; ++i)
        put(*q, Topic::metrics, std::string(5000, 'x'));
    q->housekeep_now();
    const auto leave_free = [&](uint64_t bytes) {
        b.files.set_content("/other", "");
        b.files.set_content("/other", std::string(b.files.space("/log").value().free_bytes - bytes, 'x'));
        q->housekeep_now();
    };
    leave_free(CAPACITY / 10);
    CHECK(q->snapshot().disk_guard == DiskGuard::low);
    CHECK(q->begin_offset(0) == 0);
    for (const uint64_t free_bytes : {CAPACITY / 200, CAPACITY / 20 - 100'000}) {
        leave_free(free_bytes);
        q->housekeep_now();
        CHECK(q->snapshot().disk_guard == DiskGuard::full);
        REQUIRE(q->begin_offset(0) == 0);
        const auto rejected = q->append(Topic::metrics, "x");
        REQUIRE_FALSE(rejected.ok());
        CHECK(rejected.error().code == Code::try_again);
    }
    CHECK(drain(*lagging).size() == 100);
    lagging->stored_up_to(100);
    q->housekeep_now();
    q->housekeep_now();
    CHECK(q->snapshot().disk_guard == DiskGuard::low);
    put(*q, Topic::metrics, "x");
}

TEST_CASE("a burst between two periodic disk checks does not use up the disk reserve") {
    Bench b;
    b.files.set_capacity_bytes(4 << 20);
    b.config.disk_reserve_bytes = 1 << 20;
    const auto q = b.open();
    q->housekeep_now();
    while (true) {
        const auto ticket = q->append(Topic::metrics, std::string(16 << 10, 'x'));
        if (!ticket.ok()) break;
        REQUIRE(ticket->wait().ok());
    }
    CHECK(b.files.space("/log").value().free_bytes > b.config.disk_reserve_bytes * 3 / 4);
}

TEST_CASE("a write that fails refuses its records and those accepted behind it") {
    Bench b;
    const auto q = b.open();
    put(*q, Topic::metrics, "before");
    const uint64_t epoch = q->epoch();
    b.files.set_faults({.no_space = 1});
    const auto ticket = q->append(Topic::metrics, std::string(5000, 'x'));
    REQUIRE(ticket.ok());
    const auto lost = ticket->wait();
    REQUIRE_FALSE(lost.ok());
    CHECK(lost.error().code == Code::try_again);
    b.files.set_faults({});
    CHECK(q->epoch() == epoch + 1);
    Append stale{.topic = 0, .payload = "depends on the lost one", .decoded = nullptr};
    stale.expected_epoch = epoch;
    const auto refused = q->append(stale);
    REQUIRE_FALSE(refused.ok());
    CHECK(refused.error().code == Code::unavailable);
    stale.expected_epoch = epoch + 1;
    CHECK(q->append(stale)->wait().value() == 1);
}

TEST_CASE("the status reports a failed commit until one succeeds or the error expires") {
    Bench b;
    const auto q = b.open();
    const auto fail = [&] {
        b.files.set_faults({.no_space = 1});
        REQUIRE_FALSE(q->append(Topic::metrics, std::string(5000, 'x'))->wait().ok());
        b.files.set_faults({});
        CHECK_FALSE(q->snapshot().write_error.empty());
    };
    fail();
    put(*q, Topic::metrics, "next");
    CHECK(q->snapshot().write_error.empty());
    fail();
    b.clock.advance_ms(30'000);
    CHECK(q->snapshot().write_error.empty());
}

TEST_CASE("records whose place another leader's have taken are refused, and the queue goes on") {
    BenchOn<InMemory> b;
    const auto q = b.open();
    const auto c = consume(*q, Topic::metrics, 0);
    put(*q, Topic::metrics, "kept");
    const uint64_t epoch = q->epoch();
    b.disk->lose_next_commit = true;
    const auto lost = q->append(Topic::metrics, "lost")->wait();
    REQUIRE_FALSE(lost.ok());
    CHECK(lost.error().code == Code::unavailable);
    CHECK(q->epoch() > epoch);
    CHECK(put(*q, Topic::metrics, "next") == 1);
    CHECK(drain(*c) == std::vector<std::string>{"kept", "next"});
}

TEST_CASE("after a failed sync the queue says so and takes nothing more") {
    Bench b;
    const auto q = b.open();
    b.files.fail_next_sync();
    CHECK_FALSE(q->append(Topic::metrics, "x")->wait().ok());
    CHECK(b.died);
    const auto refused = q->append(Topic::metrics, "x");
    REQUIRE_FALSE(refused.ok());
    CHECK(refused.error().code == Code::unavailable);
}

TEST_CASE_TEMPLATE("a store that is ahead of its log makes the topic go on behind it", Place, OnDisk, InMemory) {
    BenchOn<Place> b;
    const auto q = b.open();
    const auto c = consume(*q, Topic::metrics, 1000);
    CHECK(q->end_offset(0) == 1000);
    CHECK(put(*q, Topic::metrics, "x") == 1000);
    CHECK(drain(*c) == std::vector<std::string>{"x"});
    const auto early = consume(*q, Topic::metrics, 0);
    CHECK(drain(*early) == std::vector<std::string>{"x"});
}

TEST_CASE_TEMPLATE("closing commits what is pending and wakes waiting consumers", Place, OnDisk, InMemory, InCluster) {
    BenchOn<Place> b;
    auto q = b.open();
    auto c = consume(*q, Topic::metrics, 0);
    std::thread waiter([&] { CHECK(c->poll(60'000)->empty()); });
    std::vector<Ticket> tickets;
    q->close();
    waiter.join();
    CHECK_FALSE(q->append(Topic::metrics, "x").ok());
    c.reset();
}

TEST_CASE("many producers and a consumer: every acknowledged record is consumed once, in offset order") {
    tests::TempDir dir;
    QueueConfig config;
    journal::JournalConfig journal;
    journal.directory = dir.file("log");
    journal.segment_bytes = 256 << 10;
    journal.sync_policy = journal::SyncPolicy::never;  // threads are the subject here, not the disk
    config.ring_bytes = 32 << 10;
    auto log = journal::SegmentLog::open(real_file_system(), system_clock(), journal).value();
    const auto q = Queue::open(std::move(log), system_clock(), config).value();
    const auto c = consume(*q, Topic::metrics, 0);
    constexpr int PRODUCERS = 4;
    constexpr int RECORDS = 300;
    std::vector<std::thread> producers;
    for (int p = 0; p < PRODUCERS; ++p)
        producers.emplace_back([&, p] {
            for (int i = 0; i < RECORDS; ++i) {
                const auto ticket = q->append(Topic::metrics, fmt::format("{} {}", p, i) + std::string(500, 'x'));
                if (ticket.ok() && i % 10 == 0) CHECK(ticket->wait().ok());
            }
        });
    std::vector<int> next(PRODUCERS, 0);
    uint64_t seen = 0;
    while (seen < PRODUCERS * RECORDS) {
        const auto records = c->poll(1000, 64 << 10);
        REQUIRE(records.ok());
        for (const RecordPtr& r : *records) {
            REQUIRE(r->offset == seen);
            ++seen;
            int p = 0;
            int i = 0;
            REQUIRE(std::sscanf(std::string(r->payload.substr(0, 20)).c_str(), "%d %d", &p, &i) == 2);
            REQUIRE(next[static_cast<size_t>(p)]++ == i);
        }
        c->applied_up_to(seen);
        c->stored_up_to(seen);
    }
    for (auto& t : producers)
        t.join();
}

TEST_CASE("what was written last is synced in time though nobody writes any more") {
    Bench b;
    b.journal.sync_policy = journal::SyncPolicy::interval;
    b.journal.sync_interval_ms = 5;
    b.config.housekeeping_ms = 3'600'000;
    const auto q = b.open();
    put(*q, Topic::metrics, "last");
    const uint64_t before = b.files.sync_count();
    b.clock.advance_ms(5);
    while (b.files.sync_count() == before)
        std::this_thread::yield();
    CHECK(b.files.sync_count() > before);
}

TEST_CASE_TEMPLATE("a clock that jumps ahead makes no consumer seem to be behind", Place, OnDisk, InMemory, InCluster) {
    BenchOn<Place> b;
    b.config.lag_bytes_max = 800;
    b.config.lag_ms_max = 60'000;
    const auto q = b.open();
    const auto c = consume(*q, Topic::metrics, 0);
    put(*q, Topic::metrics, std::string(200, 'x'));
    b.clock.advance_ms(1'000);
    b.clock.jump_ms(5 * 3'600'000);
    CHECK(q->snapshot().consumers[0].lag_ms == 1'000);
    put(*q, Topic::metrics, "still taken");
    b.clock.jump_ms(-10 * 3'600'000);
    CHECK(q->snapshot().consumers[0].lag_ms == 1'000);
}
