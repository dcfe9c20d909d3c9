#include "kafka/compactor.h"

#include "base/log.h"
#include "journal/inventory.h"
#include "kafka/record_reader.h"
#include "kafka/service.h"
#include "kafka/transaction_scan.h"
#include "kafka/transactions.h"
#include "support/disk_broker.h"
#include "support/dying_file_system.h"
#include "support/kafka_broker.h"
#include "support/temp_dir.h"
#include "support/watched_files.h"

#include <doctest/doctest.h>

#include <random>

using namespace belfry;
using namespace belfry::kafka;

namespace {

using Text = std::optional<std::string_view>;
using Settings = std::map<std::string, std::string, std::less<>>;

struct Compacted {
    tests::KafkaBroker b;
    tests::TempDir dir;
    std::unique_ptr<Compactor> compactor;

    explicit Compacted(const Settings& more = {}) {
        TopicInfo info{.tenant = "default", .name = "a", .settings = more};
        info.settings.try_emplace("cleanup.policy", "compact");
        CHECK(b.broker->make_topic(info).ok());
        open(real_file_system());
    }
    ~Compacted() { compactor.reset(); }
    Compacted(const Compacted&) = delete;
    Compacted& operator=(const Compacted&) = delete;

    void open(FileSystem& files) { compactor = Compactor::open({*b.broker, files, dir.path()}).value(); }
    void restart(bool in_order) {
        compactor.reset();
        b.restart(in_order);
        open(real_file_system());
    }
    [[nodiscard]] Partition& partition() const { return *b.broker->find("default", "a")->partitions[0]; }
    void put(const std::vector<std::pair<Text, Text>>& records, const BatchProducer& producer = {}) const {
        std::vector<BatchRecord> all;
        for (const auto& [key, value] : records)
            all.push_back({.timestamp_ms = b.clock.now_ms(), .key = key, .value = value, .headers = {}});
        const std::string batch = make_batch(all, producer);
        Sent sent = partition().append(batch, read_batch_header(batch), b.clock.now_ms());
        sent.wait();
        REQUIRE(sent.fault == Fault::none);
    }
    [[nodiscard]] std::vector<std::string> read(uint64_t from = 0) const {
        std::vector<std::string> out;
        CHECK(read_records(partition(), {.from = from}, [&](const BatchRecord& r) {
                  out.push_back(fmt::format("{} {}={}", r.offset, *r.key, r.value.value_or("-")));
                  return true;
              }).value() == partition().stable_end());
        return out;
    }
};

using Lines = std::vector<std::string>;

}  // namespace

TEST_CASE("of each key the newest record is left, at its offset, before and after a restart") {
    for (const bool in_order : {true, false}) {
        CAPTURE(in_order);
        Compacted c;
        c.put({{"x", "1"}, {"y", "1"}, {"x", "2"}});
        c.put({{"z", "1"}});
        CHECK(c.compactor->run_once(true).ok());
        const Lines once{"1 y=1", "2 x=2", "3 z=1"};
        CHECK(c.read() == once);
        c.put({{"y", "2"}});
        CHECK(c.read(2) == Lines{"2 x=2", "3 z=1", "4 y=2"});
        c.restart(in_order);
        CHECK(c.read() == Lines{"1 y=1", "2 x=2", "3 z=1", "4 y=2"});
        CHECK(c.compactor->run_once(true).ok());
        CHECK(c.read() == Lines{"2 x=2", "3 z=1", "4 y=2"});
        CHECK(c.partition().begin() == 0);
        CHECK(c.partition().end() == 5);
    }
}

TEST_CASE("a key that is gone is told for delete.retention.ms, and then forgotten") {
    Compacted c(Settings{{"delete.retention.ms", "1000"}});
    c.put({{"x", "1"}, {"y", "1"}});
    c.put({{"x", std::nullopt}});
    CHECK(c.compactor->run_once(true).ok());
    CHECK(c.read() == Lines{"1 y=1", "2 x=-"});
    c.b.clock.advance_ms(2'000);
    c.put({{"z", "1"}});
    CHECK(c.compactor->run_once(true).ok());
    CHECK(c.read() == Lines{"1 y=1", "3 z=1"});
}

TEST_CASE("compact,delete also forgets what is too old") {
    Compacted c(Settings{{"cleanup.policy", "compact,delete"}, {"retention.ms", "60000"}});
    c.put({{"x", "1"}});
    c.b.clock.advance_ms(50'000);
    c.put({{"y", "1"}});
    CHECK(c.compactor->run_once(true).ok());
    CHECK(c.read() == Lines{"0 x=1", "1 y=1"});
    c.b.clock.advance_ms(20'000);
    c.put({{"z", "1"}});
    CHECK(c.compactor->run_once(true).ok());
    CHECK(c.read() == Lines{"1 y=1", "2 z=1"});
}

TEST_CASE("what is cancelled replaces nothing, and nothing behind an open transaction is compacted") {
    Compacted c;
    c.put({{"x", "1"}});
    c.put({{"x", "cancelled"}}, {7, 0});
    CHECK(c.partition().end_transaction(7, 0, false, 1).ok());
    c.put({{"y", "1"}}, {7, 0});
    CHECK(c.partition().end_transaction(7, 0, true, 1).ok());
    c.put({{"y", "open"}}, {8, 0});
    c.put({{"x", "2"}});
    CHECK(c.compactor->run_once(true).ok());
    CHECK(c.read() == Lines{"0 x=1", "3 y=1"});
    CHECK(c.partition().aborted(0, 5).empty());  // a reader would wait for an end that is not there
    CHECK(c.partition().end_transaction(8, 0, true, 1).ok());
    CHECK(c.compactor->run_once(true).ok());
    CHECK(c.read() == Lines{"5 y=open", "6 x=2"});
}

TEST_CASE("a read_committed fetch ends with a marker after compaction, and is never stable below the start") {
    Compacted c(Settings{{"cleanup.policy", "compact,delete"}});
    const TopicPtr topic = c.b.topic("a");
    Groups groups{system_clock()};
    Transactions transactions{*c.b.broker};
    Service service{*c.b.broker, groups, transactions, [](auto, auto, const auto&) { return Rights(); }, "cluster"};
    const auto fetch = [&](int64_t offset) {
        constexpr int16_t FETCH = 1;
        std::string body;
        std::string out;
        ResponseWriter request(body, false);
        request.i32(-1).i32(0).i32(1).i32(1 << 20).i8(1).begin_list(1).text(topic->info.name);
        request.begin_list(1).i32(0).i64(offset).i32(1 << 20);
        Client client{.rights = {.reads = true}};
        Call call{client, "test", 4, RequestReader(body, false), ResponseWriter(out, false)};
        find_api(FETCH)->answer(service, call);
        constexpr size_t BYTES_BEFORE_STABLE_END = 28;  // and the topic's name
        return out.substr(BYTES_BEFORE_STABLE_END + topic->info.name.size());
    };
    c.put({{"x", "1"}}, {7, 0});
    CHECK(c.partition().end_transaction(7, 0, true, 1).ok());
    CHECK(c.compactor->run_once(true).ok());
    constexpr size_t BYTES_BEFORE_RECORDS = 16;
    const std::string batch = fetch(1).substr(BYTES_BEFORE_RECORDS);
    CHECK(RequestReader(batch, false).i64() == 1);
    CHECK(read_batch_header(batch).is_control());

    c.put({{"y", "open"}, {"z", "open"}}, {8, 0});
    CHECK(c.b.broker->delete_records(*topic, 0, 4).ok());
    CHECK(RequestReader(fetch(4), false).i64() == 4);
}

TEST_CASE("a transaction whose first batch was deleted is marked as truncated") {
    Compacted c(Settings{{"cleanup.policy", "delete"}});
    const auto is_truncated = [&] {
        int64_t budget_bytes = 1 << 20;
        TransactionScan scan(c.partition().begin());
        return scan.find(c.partition(), c.partition().end(), budget_bytes).value().value().may_be_truncated();
    };
    c.put({{"debit", "1"}}, {7, 0});
    c.put({{"credit", "1"}}, {7, 0});
    CHECK(c.partition().end_transaction(7, 0, true, 1).ok());
    CHECK(!is_truncated());
    CHECK(c.b.broker->delete_records(*c.b.topic("a"), 0, 1).ok());
    CHECK(is_truncated());
    // with another producer's record in between
    c.put({{"debit", "2"}}, {8, 0});
    c.put({{"other", "1"}});
    c.put({{"credit", "2"}}, {8, 0, CONTINUED_SEQUENCE});
    CHECK(c.partition().end_transaction(8, 0, true, 1).ok());
    CHECK(c.b.broker->delete_records(*c.b.topic("a"), 0, 4).ok());
    int64_t budget_bytes = 1 << 20;
    TransactionScan scan(5);
    CHECK(scan.find(c.partition(), c.partition().end(), budget_bytes).value().value().may_be_truncated());
}

TEST_CASE("whenever it is killed, readers find the newest record of each key, and no offset twice") {
    std::mt19937 random(11);
    Compacted c;
    c.compactor->keys_max = 7;  // several passes
    std::map<std::string, std::string> expected;
    for (int round = 0; round < 40; ++round) {
        std::vector<std::pair<std::string, std::string>> texts;
        for (uint32_t i = 0; i < 1 + random() % 9; ++i)
            texts.emplace_back(fmt::format("k{}", random() % 20), fmt::format("{}-{}", round, i));
        std::vector<std::pair<Text, Text>> records;
        for (const auto& [key, value] : texts) {
            expected[key] = value;
            records.emplace_back(key, value);
        }
        c.put(records);
        if (random() % 2 == 0) {
            c.compactor.reset();
            tests::DyingFileSystem disk(random() % 4);
            c.open(disk);
            c.compactor->keys_max = 7;
            (void)c.compactor->run_once(true).ok();
            c.restart(random() % 2 == 0);
            c.compactor->keys_max = 7;
        }
        std::map<std::string, std::string> found;
        int64_t last = -1;
        CHECK(read_records(c.partition(), {}, [&](const BatchRecord& r) {
                  CHECK(r.offset > last);
                  last = r.offset;
                  found[std::string(*r.key)] = *r.value;
                  return true;
              }).ok());
        REQUIRE(found == expected);
    }
    for (int i = 0; i < 20; ++i)
        CHECK(c.compactor->run_once(true).ok());
    CHECK(c.read().size() == expected.size());
}

TEST_CASE("a record more does not make all of a topic be written anew") {
    Compacted c;
    c.b.disk->part_bytes = 64 << 20;
    for (const Text key : {"a", "b", "c", "d"})
        c.put({{key, "1"}});
    CHECK(c.compactor->run_once(true).ok());
    const auto file = c.partition().compacted().file();
    c.b.fill("other", 2 << 20);  // in the same part of the log
    c.put({{"a", "2"}});
    c.b.queue->housekeep_now();
    CHECK(c.compactor->run_once(false).ok());
    CHECK(c.partition().compacted().file() == file);
}

TEST_CASE("a topic that stops being compacted while others are keeps its records for their time") {
    Compacted c;
    const TopicPtr other =
        c.b.broker->make_topic({.tenant = "default", .name = "b", .settings = {{"cleanup.policy", "compact"}}}).value();
    bool changed = false;
    tests::WatchedFiles files([&](std::string_view change, const std::string&) -> Status {
        if (change != "rename" || std::exchange(changed, true)) return {};
        TopicInfo info = other->info;
        info.settings.clear();
        return c.b.broker->change_topic(info);
    });
    c.compactor.reset();
    c.open(files);
    c.put({{"x", "1"}});
    CHECK(c.compactor->run_once(true).ok());
    REQUIRE(changed);
    CHECK(c.compactor->run_once(true).ok());
    c.b.fill("b", 2 << 20);  // 64 records
    c.b.clock.advance_ms(600'000);
    const std::string much(5 << 20, 'x');  // so that the broker saves all, and needs none of the log before
    CHECK(c.b.broker->save_offsets({"default", "g"}, {{{other->info.id, 0}, {.offset = 1, .metadata = much}}}).ok());
    c.b.broker->tick();
    c.b.queue->housekeep_now();
    size_t left = 0;
    CHECK(read_records(*c.b.topic("b")->partitions[0], {}, [&](const BatchRecord&) { return ++left > 0; }).ok());
    CHECK(left == 64);
    c.compactor.reset();  // `files` goes first
}

namespace {

/// Topic "a" is not compacted. An earlier version has relocated its first batch to a file.
struct Relocated : Compacted {
    Relocated() : Compacted(Settings{{"cleanup.policy", "delete"}, {"retention.ms", "60000"}}) {
        put({{"x", "1"}, {"x", std::nullopt}});
        const std::string path = dir.file(fmt::format("compacted-{}-0", b.topic("a")->info.id));
        const auto writer = CompactedWriter::open(real_file_system(), path).value();
        const queue::RecordPtr batch = partition().read(0, 1).value().at(0);
        CHECK(writer->add({.offsets = 2, .compacted_ms = batch->time_ms, .bytes = batch->payload}, 2).ok());
        CHECK(writer->finish(0, 2).ok());
        restart(true);
    }
};

}  // namespace

TEST_CASE("relocated records expire by their append time") {
    Relocated c;
    CHECK(c.compactor->run_once(false).ok());
    REQUIRE(c.partition().compacted().file() != nullptr);
    CHECK(c.read() == Lines{"0 x=1", "1 x=-"});
    c.b.clock.advance_ms(60'001);
    c.b.broker->tick();
    CHECK(c.compactor->run_once(false).ok());
    CHECK(c.partition().begin() == 2);
    CHECK(c.partition().compacted().file() == nullptr);
}

TEST_CASE("a relocated value does not outlive its tombstone when the topic becomes compacted") {
    Relocated c;
    TopicInfo info = c.b.topic("a")->info;
    info.settings = {{"cleanup.policy", "compact"}, {"delete.retention.ms", "1000"}};
    CHECK(c.b.broker->change_topic(info).ok());
    c.b.clock.advance_ms(2'000);
    c.put({{"y", "1"}});
    CHECK(c.compactor->run_once(true).ok());
    CHECK(c.read() == Lines{"2 y=1"});
}

TEST_CASE("a compacted topic in a reused slot keeps its records in the log until they are compacted") {
    Compacted c;
    c.b.disk->partitions_max = c.b.disk->table.size();
    const TopicPtr old = c.b.topic("a");
    c.put({{"old", "1"}, {"old", "2"}, {"old", "3"}});
    CHECK(c.b.broker->remove_topic("default", "a").ok());
    REQUIRE(c.b.broker->make_topic(old->info).value()->info.reused.size() == 1);
    c.put({{"x", "1"}, {"x", "2"}});
    CHECK(c.compactor->run_once(true).ok());
    c.put({{"y", "1"}});
    for (const bool restarts : {false, true}) {
        if (restarts) c.restart(false);
        CHECK(c.read() == Lines{"1 x=2", "2 y=1"});
        const std::vector<queue::ConsumerStatus> all = c.b.queue->snapshot().consumers;
        const auto keeper = std::ranges::find(all, "compactor_a_0", &queue::ConsumerStatus::name);
        REQUIRE(keeper != all.end());
        CHECK(keeper->stored == 5);
    }
}

TEST_CASE("damaged compacted records are told, and not read") {
    Compacted c;
    c.put({{"x", "1"}});
    CHECK(c.compactor->run_once(true).ok());
    const std::string path = c.dir.file(fmt::format("compacted-{}-0", c.b.broker->find("default", "a")->info.id));
    CHECK(CompactedFile::open(real_file_system(), path).value()->records() == 1);
    const auto file = real_file_system().open(path, OpenMode::write).value();
    CHECK(write_all(*file, "x", 12).ok());
    CHECK(CompactedFile::open(real_file_system(), path).error().code == Code::damaged);
    CHECK(file->truncate(20).ok());
    CHECK(CompactedFile::open(real_file_system(), path).error().code == Code::damaged);
}

TEST_CASE("a compacted file is missing if it is deleted, but not if its topic is") {
    Compacted c;
    FileSystem& files = real_file_system();
    c.put({{"x", "1"}});
    REQUIRE(c.compactor->run_once(true).ok());
    const TopicPtr topic = c.b.broker->find("default", "a");
    const std::string name = fmt::format("compacted-{}-0", topic->info.id);
    REQUIRE(files.remove(c.dir.file(name)).ok());
    CHECK(journal::missing_files(files, c.dir.path()) == Lines{name});
    REQUIRE(c.b.broker->remove_topic("default", "a").ok());
    REQUIRE(c.compactor->run_once(true).ok());
    CHECK(journal::missing_files(files, c.dir.path()).empty());
}

TEST_CASE("compact,delete counts retention from the append time, whatever the timestamps say") {
    Compacted c(Settings{{"cleanup.policy", "compact,delete"}, {"retention.ms", "60000"}});
    const std::string batch =
        make_batch({{.timestamp_ms = 1, .key = "past", .value = "1", .headers = {}},
                    {.timestamp_ms = INT64_MAX / 2, .key = "future", .value = "1", .headers = {}}});
    c.partition().append(batch, read_batch_header(batch), c.b.clock.now_ms()).wait();
    REQUIRE(c.compactor->run_once(true).ok());
    CHECK(c.read() == Lines{"0 past=1", "1 future=1"});
    CHECK(c.partition().retained_from(c.b.clock.now_ms() + 1, UINT64_MAX).value() == 2);
}

TEST_CASE("retention.bytes bounds the compacted records") {
    Compacted c(Settings{{"cleanup.policy", "compact,delete"}, {"retention.bytes", "5000"}});
    const std::string value(1'000, 'x');
    for (int i = 0; i < 30; ++i) {
        c.put({{std::to_string(i), value}});
        REQUIRE(c.compactor->run_once(true).ok());
    }
    CHECK(c.read().size() == 6);
    CHECK(c.read().back().starts_with("29 29="));
}

TEST_CASE("tombstones expire in an idle topic, also after a restart") {
    for (const bool restarts : {false, true}) {
        Compacted c(Settings{{"delete.retention.ms", "1000"}});
        c.put({{"x", "1"}, {"y", std::nullopt}});
        REQUIRE(c.compactor->run_once(true).ok());
        if (restarts) c.restart(true);
        REQUIRE(c.compactor->run_once(false).ok());
        CHECK(c.read() == Lines{"0 x=1", "1 y=-"});
        c.b.clock.advance_ms(2'000);
        REQUIRE(c.compactor->run_once(false).ok());
        CHECK(c.read() == Lines{"0 x=1"});
    }
}

TEST_CASE("a transaction whose marker is removed does not continue into its producer's next one") {
    for (const bool compacts : {false, true}) {
        Compacted c(Settings{{"cleanup.policy", compacts ? "compact" : "delete"}});
        c.put({{"debit", "1"}}, {7, 0});
        c.put({{"credit", "1"}}, {7, 0});
        REQUIRE(c.partition().end_transaction(7, 0, true, 1).ok());
        int64_t budget_bytes = 1 << 20;
        TransactionScan scan(0);
        TransactionReader reader = scan.find(c.partition(), 3, budget_bytes).value().value();
        scan.pass();
        REQUIRE(reader.next(c.partition()).value() != nullptr);
        reader.release();
        scan.release();
        REQUIRE((compacts ? c.compactor->run_once(true).ok() : c.b.broker->delete_records(*c.b.topic("a"), 0, 3).ok()));
        c.put({{"next", "1"}}, {7, 0});
        REQUIRE(c.partition().end_transaction(7, 0, true, 1).ok());
        CHECK(reader.next(c.partition()).value() == nullptr);
        CHECK(reader.may_be_truncated());
        uint64_t last = 0;
        for (; const auto found = scan.find(c.partition(), 5, budget_bytes).value(); scan.pass())
            last = found->first();
        CHECK(last == 3);
    }
}

TEST_CASE("the first transaction after the compacted records is read whole") {
    Compacted c;
    c.put({{"a", "1"}}, {7, 0});
    REQUIRE(c.partition().end_transaction(7, 0, true, 1).ok());
    REQUIRE(c.compactor->run_once(true).ok());
    c.put({{"b", "1"}}, {7, 0});
    c.put({{"c", "1"}}, {7, 0});
    REQUIRE(c.partition().end_transaction(7, 0, true, 1).ok());
    std::vector<std::vector<uint64_t>> transactions;
    int64_t budget_bytes = 1 << 20;
    for (TransactionScan scan(0); auto found = scan.find(c.partition(), 5, budget_bytes).value(); scan.pass()) {
        transactions.emplace_back();
        while (const queue::RecordPtr batch = found->next(c.partition()).value())
            transactions.back().push_back(batch->offset);
    }
    CHECK(transactions == std::vector<std::vector<uint64_t>>{{0}, {2, 3}});
}

TEST_CASE("records that cannot be compacted yet do not keep other topics' expired records on disk") {
    set_log_level(LogLevel::error);
    for (const bool has_lag : {true, false}) {  // or an open transaction
        CAPTURE(has_lag);
        tests::DiskBroker b(1);
        const Settings settings{{"cleanup.policy", "compact"}, {"min.compaction.lag.ms", has_lag ? "3600000" : "0"}};
        REQUIRE(b.broker->make_topic({.tenant = "default", .name = "table", .settings = settings}).ok());
        b.make("busy", "retention.ms", "1500");
        const auto open = [&] { return Compactor::open({*b.broker, b.files, "/log"}).value(); };
        auto compactor = open();
        const auto put = [&](const std::string& value, const BatchProducer& producer) {
            const std::string batch = make_batch({{.key = "k", .value = value, .headers = {}}}, producer);
            b.partition("table").append(batch, read_batch_header(batch), b.clock.now_ms()).wait();
        };
        Lines values{"first"};
        put("first", has_lag ? BatchProducer() : BatchProducer{7, 0, 0});
        for (int step = 0; step < 40; ++step) {
            put(values.emplace_back(std::to_string(step)), {});
            for (int i = 0; i < 5; ++i)
                b.put("busy", std::string(5000, 'b'));
            b.clock.advance_ms(20'000);  // in total, more than the log keeps compacted records
            b.maintain();
            REQUIRE(compactor->run_once(false).ok());
            REQUIRE(b.queue->snapshot().log_used_bytes < 3 * tests::DiskBroker::SEGMENT_BYTES);
        }
        if (!has_lag) REQUIRE(b.partition("table").end_transaction(7, 0, true, b.clock.now_ms()).ok());
        compactor.reset();
        b.cut_power();
        compactor = open();
        CHECK(b.read("table") == values);
        b.clock.advance_ms(3'700'000);
        REQUIRE(compactor->run_once(true).ok());
        b.maintain();
        CHECK(b.read("table") == Lines{"39"});
    }
    set_log_level(LogLevel::info);
}

TEST_CASE("a compacted file is deleted when the start offset has passed its records") {
    for (const char* policy : {"compact,delete", "delete"}) {
        CAPTURE(policy);
        Compacted c(Settings{{"retention.ms", "-1"}});
        c.put({{"a", "1"}, {"b", "1"}, {"c", "1"}, {"d", "1"}});
        REQUIRE(c.compactor->run_once(true).ok());
        TopicInfo info = c.b.broker->find("default", "a")->info;
        info.settings["cleanup.policy"] = policy;
        REQUIRE(c.b.broker->change_topic(info).ok());
        c.partition().set_begin(3);
        REQUIRE(c.compactor->run_once(false).ok());
        CHECK(c.read(3) == Lines{"3 d=1"});

        c.put({{"e", "1"}});
        c.partition().set_begin(5);
        REQUIRE(c.compactor->run_once(false).ok());
        CHECK_FALSE(c.partition().compacted().file());
        const Lines names = real_file_system().list(c.dir.path()).value();
        for (const std::string& name : names)
            CHECK_FALSE(name.starts_with(COMPACTED_PREFIX));
        const queue::QueueStatus status = c.b.queue->snapshot();
        for (const queue::ConsumerStatus& consumer : status.consumers)
            if (consumer.name.starts_with("compactor_")) CHECK(consumer.stored == 5);

        c.put({{"f", "1"}});
        REQUIRE(c.compactor->run_once(true).ok());
        CHECK(c.partition().begin() == 5);
        CHECK(c.read(5) == Lines{"5 f=1"});
    }
}

TEST_CASE("a pass saves the inventory once, however many files it creates or deletes") {
    constexpr uint32_t PARTITIONS = 5;
    Compacted c;
    const TopicInfo info{
        .tenant = "default", .name = "b", .partitions = PARTITIONS, .settings = {{"cleanup.policy", "compact"}}};
    const TopicPtr topic = c.b.broker->make_topic(info).value();
    int saves = 0;
    tests::WatchedFiles files([&](std::string_view change, const std::string& path) -> Status {
        if (change == "rename" && path.ends_with(journal::COMPACTED_INVENTORY)) ++saves;
        return {};
    });
    c.compactor.reset();
    c.open(files);
    const std::string batch = make_batch({{.key = "k", .value = "v", .headers = {}}});
    const auto put = [&](Partition& to) { to.append(batch, read_batch_header(batch), c.b.clock.now_ms()).wait(); };
    for (const auto& partition : topic->partitions)
        put(*partition);
    CHECK(c.compactor->run_once(true).ok());
    CHECK(saves == 1);

    for (const auto& partition : topic->partitions)
        partition->set_begin(1);
    put(*topic->partitions[0]);  // the same pass drops this partition's file and writes a new one
    CHECK(c.compactor->run_once(true).ok());
    CHECK(saves == 2);
    for (uint32_t i = 0; i < PARTITIONS; ++i)
        CHECK(files.exists(c.dir.file(fmt::format("compacted-{}-{}", topic->info.id, i))) == (i == 0));
    CHECK(journal::missing_files(files, c.dir.path()).empty());
    c.compactor.reset();  // `files` goes first
}

TEST_CASE("a compaction that does not fit leaves the reserve and no file, and is retried when there is more space") {
    constexpr uint64_t RESERVE_BYTES = 1 << 20;
    Compacted c;
    int attempts = 0;
    bool fails_writes = false;
    tests::WatchedFiles files([&](std::string_view change, const std::string& path) -> Status {
        if (change == "open" && path.ends_with("-0.tmp")) ++attempts;
        if (change == "torn" && fails_writes) return make_error(Code::try_again, "no space left");
        return {};
    });
    c.compactor.reset();
    c.compactor =
        Compactor::open(
            {.broker = *c.b.broker, .files = files, .directory = c.dir.path(), .disk_reserve_bytes = RESERVE_BYTES})
            .value();
    const std::string value(30'000, 'x');
    for (const Text key : {"a", "b", "c", "d"})
        c.put({{key, value}});
    const auto fails_cleanly = [&] {
        return !c.compactor->run_once(true).ok() && files.list(c.dir.path()).value().empty();
    };

    files.free_bytes = RESERVE_BYTES + 100'000;
    CHECK(fails_cleanly());
    CHECK(fails_cleanly());
    CHECK(attempts == 1);
    c.b.clock.advance_ms(3'600'000);
    CHECK(fails_cleanly());
    CHECK(attempts == 2);
    files.free_bytes = 4 * RESERVE_BYTES;
    fails_writes = true;  // another program has taken the space
    CHECK(fails_cleanly());
    CHECK(attempts == 3);
    fails_writes = false;
    files.free_bytes = RESERVE_BYTES / 2;  // writes are rejected anyway
    CHECK(c.compactor->run_once(true).ok());
    CHECK(c.partition().compacted().file());
    CHECK(c.read().size() == 4);
    c.compactor.reset();  // `files` goes first
}
