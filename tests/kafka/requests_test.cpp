// Requests as clients write them, byte by byte.
#include "base/hash.h"
#include "kafka/compactor.h"
#include "kafka/record_reader.h"
#include "support/kafka_broker.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <future>

using namespace belfry;
using namespace belfry::kafka;

namespace {

constexpr int16_t FETCH = 1;
constexpr int16_t LIST_OFFSETS = 2;
constexpr int16_t METADATA = 3;
constexpr int16_t OFFSET_COMMIT = 8;
constexpr int16_t OFFSET_FETCH = 9;
constexpr int16_t JOIN_GROUP = 11;
constexpr int16_t LEAVE_GROUP = 13;
constexpr int16_t DESCRIBE_GROUPS = 15;
constexpr int16_t CREATE_TOPICS = 19;
constexpr int16_t DELETE_RECORDS = 21;
constexpr int16_t INIT_PRODUCER_ID = 22;
constexpr int16_t END_TRANSACTION = 26;
constexpr int16_t OFFSETS = 28;
constexpr int16_t DESCRIBE_CONFIGS = 32;
constexpr int16_t INCREMENTAL_ALTER_CONFIGS = 44;
constexpr int16_t OFFSET_DELETE = 47;

/// The error code at byte `at` of a response, or with a negative `at`, counted from its end.
Fault fault_at(std::string_view response, int at) {
    const size_t place = at < 0 ? response.size() - static_cast<size_t>(-at) : static_cast<size_t>(at);
    return static_cast<Fault>(RequestReader(response.substr(place), false).i16());
}

struct Requests {
    tests::KafkaBroker b;
    Groups groups{system_clock()};
    Transactions transactions{*b.broker};
    Service service{*b.broker, groups, transactions, [](auto, auto, const auto&) { return Rights(); }, "cluster"};
    Rights rights{.reads = true, .writes = true};
    int64_t append_ms = 0;                  // in the last produce response
    std::string transactional_id = "till";  // in produce requests

    /// What comes behind the head of the answer.
    std::string ask(int16_t key, int16_t version, const std::function<void(ResponseWriter&)>& write) {
        const bool flexible = version >= (key == PRODUCE ? PRODUCE_API : *find_api(key)).flexible_from;
        std::string body;
        ResponseWriter request(body, flexible);
        write(request);
        request.end_struct();
        Client client{.rights = rights};
        std::string out;
        Call call{client, "test", version, RequestReader(body, flexible), ResponseWriter(out, flexible)};
        if (key == PRODUCE) {
            Produced produced = begin_produce(service, call);
            answer_produce(produced, version, call.out);
        } else {
            find_api(key)->answer(service, call);
        }
        CHECK(call.in.ok());
        if (key != API_VERSIONS && key != DESCRIBE_CONFIGS)
            CHECK(call.in.rest().empty());  // nobody cares what the client is called
        return out;
    }
    Transactions::Begun begin() {
        const std::string answer =
            ask(INIT_PRODUCER_ID, 5, [](ResponseWriter& to) { to.text("till").i32(60'000).i64(-1).i16(-1); });
        return read_producer(answer);
    }
    static Transactions::Begun read_producer(std::string_view answer) {
        RequestReader in(answer, true);
        (void)in.i32();  // how long to wait
        Transactions::Begun out{.fault = static_cast<Fault>(in.i16())};
        out.id = in.i64();
        out.epoch = in.i16();
        return out;
    }
    Transactions::Begun end(const Transactions::Begun& producer, bool committed) {
        return read_producer(ask(END_TRANSACTION, END_RENEWS, [&](ResponseWriter& to) {
            to.text("till").i64(producer.id).i16(producer.epoch).boolean(committed);
        }));
    }
    Fault produce(const Transactions::Begun& producer, int16_t version, int32_t sequence = 0) {
        tests::NumberedBatch batch = tests::batch_of(producer.id, producer.epoch, sequence, 1);
        constexpr char IN_TRANSACTION = 16;
        batch.bytes[22] = IN_TRANSACTION;
        constexpr size_t CHECKSUM = 17;
        constexpr size_t CHECKED = 21;
        const uint32_t crc = crc32c(std::string_view(batch.bytes).substr(CHECKED));
        set_le(batch.bytes.data() + CHECKSUM, __builtin_bswap32(crc));
        return produce(batch.bytes, version);
    }
    Fault produce(const std::string& records, int16_t version) {
        const std::string answer = ask(PRODUCE, version, [&](ResponseWriter& to) {
            to.text(transactional_id).i16(-1).i32(1'000).begin_list(1).text("a").begin_list(1).i32(0).bytes(records);
            to.end_struct();
            to.end_struct();
        });
        RequestReader in(answer, true);
        Fault out = Fault::unknown;
        in.each([&] {
            (void)in.text();
            in.each([&] {
                (void)in.i32();
                out = static_cast<Fault>(in.i16());
                (void)in.i64();  // offset
                append_ms = in.i64();
                (void)in.i64();  // start offset
                in.each([] {});
                (void)in.text_or_null();
                in.end_struct();
            });
            in.end_struct();
        });
        (void)in.i32();
        in.end_struct();
        CHECK(in.ok());
        CHECK(in.rest().empty());
        return out;
    }
    struct Position {
        int64_t offset = -1;
        Fault fault = Fault::none;
        Fault of_group = Fault::none;
        friend bool operator==(const Position&, const Position&) = default;
    };
    /// Where group g is in the first partition of topic a; only what is decided.
    Position position(int16_t version) {
        const std::string answer = ask(OFFSET_FETCH, version, [&](ResponseWriter& to) {
            to.text("g").begin_list(1).text("a").begin_list(1).i32(0);
            to.end_struct();
            if (version >= 7) to.boolean(true);
        });
        RequestReader in(answer, version >= 6);
        if (version >= 3) (void)in.i32();
        Position out;
        in.each([&] {
            (void)in.text();
            in.each([&] {
                (void)in.i32();
                out.offset = in.i64();
                if (version >= 5) (void)in.i32();
                (void)in.text();
                out.fault = static_cast<Fault>(in.i16());
                in.end_struct();
            });
            in.end_struct();
        });
        if (version >= 2) out.of_group = static_cast<Fault>(in.i16());
        in.end_struct();
        CHECK(in.ok());
        CHECK(in.rest().empty());
        return out;
    }
};

}  // namespace

TEST_CASE("newer clients write and save positions without asking first, and get an epoch with each end") {
    Requests r;
    const Partition& p = *r.b.topic("a")->partitions[0];
    const Transactions::Begun first = r.begin();
    CHECK(first.fault == Fault::none);
    CHECK(r.produce(first, PRODUCE_ADDS - 1) == Fault::transaction_abortable);  // these ask first
    CHECK(r.produce(first, PRODUCE_ADDS) == Fault::none);
    CHECK(p.stable_end() == 0);
    const Transactions::Begun second = r.end(first, true);
    CHECK(second.fault == Fault::none);
    CHECK(second.id == first.id);
    CHECK(second.epoch == first.epoch + 1);
    CHECK(p.stable_end() == 2);

    CHECK(r.produce(first, PRODUCE_ADDS) == Fault::invalid_producer_epoch);
    const auto save_position = [&](int16_t version) {
        const std::string answer = r.ask(OFFSETS, version, [&](ResponseWriter& to) {
            to.text("till").text("g").i64(second.id).i16(second.epoch).i32(-1).text("").text_or_null(std::nullopt);
            to.begin_list(1).text("a").begin_list(1).i32(0).i64(7).i32(-1).text("");
            to.end_struct();
            to.end_struct();
        });
        RequestReader in(answer, true);
        (void)in.i32();
        Fault out = Fault::unknown;
        in.each([&] {
            (void)in.text();
            in.each([&] {
                (void)in.i32();
                out = static_cast<Fault>(in.i16());
                in.end_struct();
            });
            in.end_struct();
        });
        return out;
    };
    CHECK(save_position(OFFSETS_ADD - 1) == Fault::transaction_abortable);
    CHECK(save_position(OFFSETS_ADD) == Fault::none);
    CHECK(r.end(first, true).fault == Fault::producer_fenced);  // it comes late
    CHECK(r.b.broker->offsets_of({"default", "g"}).empty());
    CHECK(r.end(second, true).epoch == second.epoch + 1);
    CHECK(r.b.broker->offsets_of({"default", "g"}).begin()->second.offset == 7);
}

TEST_CASE("clients are told of transactions with epochs when all nodes know them") {
    Requests r;
    bool all_know = true;
    r.service.cluster = [&] { return Brokers{.nodes = {{}}, .renew = all_know}; };
    const auto told = [&] {
        const std::string answer = r.ask(API_VERSIONS, 3, [](ResponseWriter& to) { to.text("test").text("1"); });
        // as a supported and as a finalized feature
        return answer.find("transaction.version") != answer.rfind("transaction.version");
    };
    CHECK(told());
    all_know = false;
    CHECK_FALSE(told());
}

// A client that gets no position and no reason begins at its topic's end, and never reads what came meanwhile.
TEST_CASE("who gets no position is told why, where his version looks for it") {
    Requests r;
    const PartitionKey place{r.b.topic("a")->info.id, 0};
    CHECK(r.b.broker->save_offsets({"default", "g"}, {{place, {.offset = 5, .metadata = ""}}}).ok());
    CHECK(r.position(1) == Requests::Position{.offset = 5});
    CHECK(r.position(7) == Requests::Position{.offset = 5});

    SUBCASE("a transaction decides it: clients ask again, and give up when that is said of the whole group") {
        const Transactions::Begun begun = r.begin();
        const Transactions::Producer producer{{"default", "till"}, begun.id, begun.epoch};
        CHECK(r.transactions.add_partitions(producer, {}) == Fault::none);
        CHECK(r.transactions.add_offsets(producer, {"default", "g"}, {{place, {.offset = 7, .metadata = ""}}}) ==
              Fault::none);
        CHECK(r.position(7) == Requests::Position{.fault = Fault::unstable_offset_commit});
        CHECK(r.position(1) == Requests::Position{.offset = 5});
    }
    SUBCASE("another node has the groups") {
        r.groups.follow();
        CHECK(r.position(1) == Requests::Position{.fault = Fault::not_coordinator});
        CHECK(r.position(7) == Requests::Position{.of_group = Fault::not_coordinator});
    }
    SUBCASE("he may not read") {
        r.rights = {};
        CHECK(r.position(1) == Requests::Position{.fault = Fault::group_authorization_failed});
        CHECK(r.position(7) == Requests::Position{.of_group = Fault::group_authorization_failed});
    }
}

TEST_CASE("who may not read a group sends no member away, and sees none") {
    Requests r;
    const GroupKey group{"default", "g"};
    CHECK(r.groups
              .join({.group = group,
                     .member = "",
                     .instance = "till-1",
                     .client_id = "secret",
                     .client_host = "h",
                     .protocol_type = "consumer",
                     .protocols = {{"range", ""}},
                     .session_ms = 10'000,
                     .rebalance_ms = 5'000})
              .fault == Fault::none);
    const auto describe = [&] {
        return r.ask(DESCRIBE_GROUPS, 2, [](ResponseWriter& to) { to.begin_list(1).text("g"); });
    };
    CHECK(describe().find("secret") != std::string::npos);
    r.rights = {};
    CHECK(describe().find("secret") == std::string::npos);
    (void)r.ask(LEAVE_GROUP, 4, [](ResponseWriter& to) {
        to.text("g").begin_list(1).text("").text("till-1");
        to.end_struct();
    });
    CHECK(r.groups.find(group)->members.size() == 1);
}

TEST_CASE("a partition takes one batch of a request, as Kafka does: what is acknowledged is written") {
    Requests r;
    const TopicPtr topic = r.b.topic("a");
    const std::string batch = tests::batch_of(-1, -1, -1, 1).bytes;
    CHECK(r.produce(batch, 11) == Fault::none);
    CHECK(r.produce(batch + batch, 11) == Fault::invalid_record);
    CHECK(topic->partitions[0]->end() == 1);
}

// Java's consumers ask again at once, also for the others.
TEST_CASE("who reads a topic that is gone and others waits for news of those") {
    Requests r;
    (void)r.b.topic("a");
    auto answer = std::async(std::launch::async, [&] {
        return r.ask(FETCH, 4, [](ResponseWriter& to) {
            to.i32(-1).i32(5'000).i32(1).i32(1'000).i8(0).begin_list(2);
            for (const char* topic : {"a", "gone"})
                to.text(topic).begin_list(1).i32(0).i64(0).i32(1'000);
        });
    });
    CHECK(answer.wait_for(std::chrono::milliseconds(20)) == std::future_status::timeout);
    r.b.clock.advance_ms(5'001);
    r.b.fill("b", 1);  // who waits looks at the clock
    CHECK(answer.get().find("gone") != std::string::npos);
}

TEST_CASE("a fetch reaches the end of a compacted partition whose last batches were removed") {
    Requests r;
    const tests::TempDir dir;
    const TopicPtr topic =
        r.b.broker->make_topic({.tenant = "default", .name = "a", .settings = {{"cleanup.policy", "compact"}}}).value();
    Partition& p = *topic->partitions[0];
    const auto put = [&] {
        const std::string batch = make_batch({{.key = "k", .value = "v", .headers = {}}}, {7, 0});
        p.append(batch, read_batch_header(batch), 1).wait();
    };
    for (const bool committed : {true, false}) {
        put();
        CHECK(p.end_transaction(7, 0, committed, 1).ok());
    }
    CHECK(Compactor::open({*r.b.broker, real_file_system(), dir.path()}).value()->run_once(true).ok());
    SUBCASE("at the end offset") {}
    SUBCASE("before an open transaction") {
        put();
    }
    const auto fetch = [&](int8_t isolation) {
        return r.ask(FETCH, 4, [=](ResponseWriter& to) {
            to.i32(-1).i32(0).i32(1).i32(1'000).i8(isolation).begin_list(1).text("a").begin_list(1).i32(0).i64(1).i32(
                1'000);
        });
    };
    std::string marker = make_marker(0, 0, true, -1);
    set_batch_place(marker.data(), 3, BATCH_EPOCH);
    CHECK(fetch(1).ends_with(marker));
    std::string gap = make_empty_batch(1, -1);
    set_batch_place(gap.data(), 3, BATCH_EPOCH);
    if (p.end() == 4) CHECK(fetch(0).ends_with(gap));  // else it gets the open transaction's batch
}

TEST_CASE("a batch whose records cannot be decoded is rejected, and skipped by readers if it is already stored") {
    Requests r;
    Partition& p = *r.b.topic("a")->partitions[0];
    const std::string good = make_batch({{.key = "k", .value = "v", .headers = {}}});
    const auto sealed = [](std::string batch) {
        set_le(batch.data() + 8, __builtin_bswap32(static_cast<uint32_t>(batch.size() - 12)));
        set_le(batch.data() + 17, __builtin_bswap32(crc32c(std::string_view(batch).substr(21))));
        return batch;
    };
    std::string not_gzip = good;
    not_gzip[22] = 1;
    std::string wrong_offset = good;
    wrong_offset[BATCH_HEADER_BYTES + 3] = 2;
    for (const std::string& bad : {not_gzip, wrong_offset, good + "x", good.substr(0, good.size() - 1)})
        CHECK(r.produce(sealed(bad), PRODUCE_ADDS) == Fault::invalid_record);
    CHECK(p.end() == 0);

    p.append(sealed(not_gzip), read_batch_header(not_gzip), 1).wait();
    CHECK(r.produce(good, PRODUCE_ADDS) == Fault::none);
    std::vector<int64_t> offsets;
    CHECK(read_records(p, {}, [&](const BatchRecord& record) {
              offsets.push_back(record.offset);
              return true;
          }).value() == 2);
    CHECK(offsets == std::vector<int64_t>{1});
}

TEST_CASE("a seek by time does not depend on the newest timestamp that a producer put in the header") {
    Requests r;
    const Partition& p = *r.b.topic("a")->partitions[0];
    std::string batch = make_batch({{.timestamp_ms = 1, .key = "k", .value = "v", .headers = {}},
                                    {.timestamp_ms = 9, .key = "k", .value = "v", .headers = {}}});
    set_newest_timestamp(batch, 1);
    CHECK(r.produce(batch, PRODUCE_ADDS) == Fault::none);
    CHECK(find_time(p, 5, true).value().offset == 1);
    CHECK(check_batch(p.read(0, 1).value().front()->payload).fault == Fault::none);
}

TEST_CASE("ListOffsets finds the first record with the largest timestamp, from version 7 on") {
    Requests r;
    Partition& partition = *r.b.topic("a")->partitions[0];
    using Found = std::tuple<Fault, int64_t, int64_t>;  // with timestamp and offset
    const auto find = [&](int16_t version, bool only_committed = true) {
        const std::string answer = r.ask(LIST_OFFSETS, version, [&](ResponseWriter& to) {
            to.i32(-1).boolean(only_committed).begin_list(1).text("a").begin_list(1).i32(0).i32(-1).i64(-3);
            to.end_struct();
            to.end_struct();
        });
        RequestReader in(answer, true);
        Found out;
        (void)in.i32();
        in.each([&] {
            (void)in.text();
            in.each([&] {
                (void)in.i32();
                out = Found{static_cast<Fault>(in.i16()), in.i64(), in.i64()};
                (void)in.i32();
                in.end_struct();
            });
            in.end_struct();
        });
        in.end_struct();
        CHECK(in.ok());
        CHECK(in.rest().empty());
        return out;
    };
    const auto put = [&](std::initializer_list<int64_t> times, const BatchProducer& producer = {}) {
        std::vector<BatchRecord> records;
        for (const int64_t ms : times)
            records.push_back({.timestamp_ms = ms, .key = std::nullopt, .value = "x", .headers = {}});
        const std::string batch = make_batch(records, producer);
        CHECK(tests::send(partition, {batch, read_batch_header(batch)}).first == Fault::none);
    };
    CHECK(find(7) == Found{Fault::none, -1, -1});
    put({10, 50, 20});
    put({50, 30});
    put({40});
    CHECK(find(7) == Found{Fault::none, 50, 1});
    CHECK(find(6) == Found{Fault::unsupported_version, -1, -1});
    put({60}, {7, 0});
    CHECK(find(7) == Found{Fault::none, 50, 1});
    CHECK(find(7, false) == Found{Fault::none, 60, 6});
    CHECK(partition.end_transaction(7, 0, false, 70).ok());
    CHECK(r.b.broker->delete_records(*r.b.topic("a"), 0, 2).ok());
    CHECK(find(7) == Found{Fault::none, 50, 3});
}

TEST_CASE("a produce response has the append time if the topic uses LogAppendTime, also for a retry") {
    Requests r;
    TopicInfo info = r.b.topic("a")->info;
    const std::string plain = make_batch({{.key = std::nullopt, .value = "x", .headers = {}}});
    CHECK(r.produce(plain, 12) == Fault::none);
    CHECK(r.append_ms == -1);
    info.settings = {{"message.timestamp.type", "LogAppendTime"}};
    CHECK(r.b.broker->change_topic(info).ok());
    const int64_t first_ms = r.b.clock.now_ms();
    tests::NumberedBatch batch = tests::batch_of(7, 0, 0, 1);
    set_newest_timestamp(batch.bytes, 0);  // renews the checksum
    for (int attempt = 0; attempt < 2; ++attempt) {
        CHECK(r.produce(batch.bytes, 12) == Fault::none);
        CHECK(r.append_ms == first_ms);
        r.b.clock.advance_ms(1'000);
    }
    CHECK(r.b.topic("a")->partitions[0]->end() == 2);
}

TEST_CASE("DeleteRecords without edit permission is allowed for repartition topics only, topic by topic") {
    Requests r;
    const std::vector<std::string> names{"app-repartition", "orders"};
    for (const std::string& name : names)
        r.b.fill(name, 1);
    const auto begins = [&] {
        (void)r.ask(DELETE_RECORDS, 2, [&](ResponseWriter& to) {
            to.begin_list(names.size());
            for (const std::string& name : names) {
                to.text(name).begin_list(1).i32(0).i64(1);
                to.end_struct();
                to.end_struct();
            }
            to.i32(1'000);
        });
        return std::vector{r.b.topic(names[0])->partitions[0]->begin(), r.b.topic(names[1])->partitions[0]->begin()};
    };
    r.rights.writes = false;
    CHECK(begins() == std::vector<uint64_t>{0, 0});
    r.rights.writes = true;
    CHECK(begins() == std::vector<uint64_t>{1, 0});
    r.rights.edits = true;
    CHECK(begins() == std::vector<uint64_t>{1, 1});
}

TEST_CASE("in transaction version 2 a batch cannot overtake the rejected first batch of a transaction") {
    Requests r;
    (void)r.b.topic("a");
    Transactions::Begun producer = r.begin();
    CHECK(r.produce(producer, PRODUCE_ADDS, 1) == Fault::out_of_order_sequence);
    CHECK(r.produce(producer, PRODUCE_ADDS, 0) == Fault::none);
    producer = r.end(producer, true);
    CHECK(r.produce(producer, PRODUCE_ADDS, 1) == Fault::out_of_order_sequence);
    CHECK(r.produce(producer, PRODUCE_ADDS, 0) == Fault::none);
    r.transactional_id = "";
    CHECK(r.produce(producer, PRODUCE_ADDS, 1) == Fault::transactional_id_authorization_failed);
}

TEST_CASE("offsets of an unknown topic do not open a transaction") {
    Requests r;
    const Transactions::Begun producer = r.begin();
    (void)r.ask(OFFSETS, OFFSETS_ADD, [&](ResponseWriter& to) {
        to.text("till").text("g").i64(producer.id).i16(producer.epoch).i32(-1).text("").text_or_null(std::nullopt);
        to.begin_list(1).text("missing").begin_list(1).i32(0).i64(7).i32(-1).text("");
        to.end_struct();
        to.end_struct();
    });
    CHECK(r.end(producer, true).fault == Fault::invalid_transaction_state);
}

TEST_CASE("producers cannot set the header fields that belong to the broker, or omit their sequence number") {
    Requests r;
    const Partition& p = *r.b.topic("a")->partitions[0];
    std::string batch = tests::batch_of(7, 0, -1, 1).bytes;
    set_newest_timestamp(batch, 0);  // renews the checksum
    CHECK(r.produce(batch, 12) == Fault::invalid_record);
    batch = tests::batch_of(-1, -1, -1, 1).bytes;
    set_batch_place(batch.data(), 5, 0);
    CHECK(r.produce(batch, 12) == Fault::invalid_record);
    set_batch_place(batch.data(), 0, 0);
    set_has_append_time(batch, true);
    set_newest_timestamp(batch, 0);
    CHECK(r.produce(batch, 12) == Fault::none);
    const CheckedBatch stored = check_batch(p.read(0, 1).value().front()->payload);
    CHECK(stored.fault == Fault::none);
    CHECK_FALSE(stored.header.has_append_time());
}

TEST_CASE("a producer without a transactional ID always gets a new producer ID") {
    Requests r;
    const Transactions::Begun begun = Requests::read_producer(r.ask(
        INIT_PRODUCER_ID, 5, [](ResponseWriter& to) { to.text_or_null(std::nullopt).i32(0).i64(12'345).i16(3); }));
    CHECK(begun.id != 12'345);
    CHECK(begun.epoch == 0);
}

TEST_CASE("DeleteRecords needs the cleanup policy delete, and reports no start offset when it fails") {
    Requests r;
    r.rights.edits = true;
    r.b.fill("a", 1);
    TopicInfo info = r.b.topic("a")->info;
    for (const auto& [policy, fault, begin] :
         {std::tuple("compact", Fault::policy_violation, -1), std::tuple("compact,delete", Fault::none, 1)}) {
        info.settings["cleanup.policy"] = policy;
        REQUIRE(r.b.broker->change_topic(info).ok());
        const std::string answer = r.ask(DELETE_RECORDS, 0, [](ResponseWriter& to) {
            to.begin_list(1).text("a").begin_list(1).i32(0).i64(1).i32(1'000);
        });
        std::string expected;
        ResponseWriter tail(expected, false);
        tail.i64(begin) << fault;
        CHECK(answer.ends_with(expected));
    }
}

TEST_CASE("an offset lookup without a match has no leader epoch") {
    Requests r;
    (void)r.b.topic("a");
    const std::string answer = r.ask(LIST_OFFSETS, 4, [](ResponseWriter& to) {
        to.i32(-1).i8(0).begin_list(1).text("a").begin_list(1).i32(0).i32(-1).i64(5);
    });
    CHECK(answer.ends_with(std::string(20, '\xff')));  // timestamp, offset and epoch
}

TEST_CASE("CreateTopics rejects contradictory requests, and reports an existing topic first") {
    Requests r;
    struct Wanted {
        int32_t partitions = -1;
        std::vector<int32_t> assigned;
        std::optional<std::string_view> retention_ms = "1";
        size_t copies = 1;  // in the request
    };
    const auto create = [&](const Wanted& wanted) {
        const std::string answer = r.ask(CREATE_TOPICS, 0, [&](ResponseWriter& to) {
            to.begin_list(wanted.copies);
            for (size_t i = 0; i < wanted.copies; ++i) {
                to.text("a").i32(wanted.partitions).i16(-1).begin_list(wanted.assigned.size());
                for (const int32_t number : wanted.assigned)
                    to.i32(number).begin_list(1).i32(1);
                to.begin_list(1).text("retention.ms").text_or_null(wanted.retention_ms);
            }
            to.i32(1'000);
        });
        CHECK(get_be32(answer.data()) == 1);
        return fault_at(answer, -2);
    };
    CHECK(create({.partitions = 1, .assigned = {0}}) == Fault::invalid_request);
    CHECK(create({.assigned = {1}}) == Fault::invalid_replica_assignment);
    CHECK(create({.retention_ms = std::nullopt}) == Fault::invalid_config);
    CHECK(create({.copies = 2}) == Fault::invalid_request);
    CHECK(create({.assigned = {1, 0}}) == Fault::none);
    CHECK(r.b.topic("a")->partitions.size() == 2);
    CHECK(create({.partitions = 0, .retention_ms = "soon"}) == Fault::topic_exists);
    const auto metadata = [&](size_t copies) {
        return r.ask(METADATA, 1, [&](ResponseWriter& to) {
            to.begin_list(copies);
            for (size_t i = 0; i < copies; ++i)
                to.text("a");
        });
    };
    CHECK(metadata(2) == metadata(1));
}

TEST_CASE("settings are stored in canonical form, and list settings can be appended to and subtracted from") {
    Requests r;
    r.rights.edits = true;
    (void)r.b.topic("a");
    enum Operation : int8_t { set = 0, append = 2, subtract = 3 };
    const auto alter = [&](std::string_view name, Operation operation, std::optional<std::string_view> value) {
        return fault_at(r.ask(INCREMENTAL_ALTER_CONFIGS, 0,
                              [&](ResponseWriter& to) {
                                  to.begin_list(1).i8(2).text("a").begin_list(1);
                                  to.text(name).i8(operation).text_or_null(value).boolean(false);
                              }),
                        8);
    };
    const auto value_of = [&](const std::string& name) { return r.b.topic("a")->info.settings.at(name); };
    CHECK(alter("cleanup.policy", append, "compact, delete") == Fault::none);
    CHECK(value_of("cleanup.policy") == "delete,compact");
    CHECK(alter("cleanup.policy", subtract, "delete") == Fault::none);
    CHECK(value_of("cleanup.policy") == "compact");
    CHECK(alter("cleanup.policy", subtract, "compact") == Fault::none);
    CHECK(keep_ms(r.b.topic("a")->info, r.b.config) == INT64_MAX);
    CHECK(is_protected(r.b.topic("a")->info));
    CHECK(alter("retention.ms", append, "1") == Fault::invalid_config);
    CHECK(alter("retention.ms", set, " 5 ") == Fault::none);
    CHECK(alter("retention.ms", set, std::nullopt) == Fault::invalid_request);
    CHECK(value_of("retention.ms") == "5");
    CHECK(alter("preallocate", set, "TRUE") == Fault::none);
    CHECK(value_of("preallocate") == "true");
    CHECK(alter("max.compaction.lag.ms", set, "10") == Fault::none);
    CHECK(alter("min.compaction.lag.ms", set, "11") == Fault::invalid_config);

    // An empty list of keys asks for all settings. Each ends with its type and its documentation.
    const auto describe = [&](const std::vector<std::string_view>& keys) {
        return r.ask(DESCRIBE_CONFIGS, 3, [&](ResponseWriter& to) {
            to.begin_list(1).i8(2).text("a").begin_list(keys.size());
            for (const std::string_view key : keys)
                to.text(key);
            to.boolean(false).boolean(false);
        });
    };
    CHECK(describe({}).find("segment.ms") != std::string::npos);
    CHECK(describe({"cleanup.policy"}).ends_with("\x07\xff\xff"));
    CHECK(describe({"retention.ms"}).ends_with("\x05\xff\xff"));
}

TEST_CASE("a broker describes the defaults that clients read before they create a topic") {
    Requests r;
    const auto describe = [&](std::string_view broker) {
        return r.ask(DESCRIBE_CONFIGS, 1, [&](ResponseWriter& to) {
            to.begin_list(1).i8(4).text(broker).begin_list(1).text("num.partitions").boolean(false);
        });
    };
    std::string setting;
    ResponseWriter(setting, false).begin_list(1).text("num.partitions").text("1");
    CHECK(describe("1").find(setting) != std::string::npos);
    CHECK(describe("").find("num.partitions") == std::string::npos);
}

TEST_CASE("during a rebalance a group shows no metadata, and protects only the offsets of its subscriptions") {
    Requests r;
    r.rights.edits = true;
    (void)r.b.topic("a");
    (void)r.b.topic("b");
    std::string subscription;
    ResponseWriter(subscription, false).i16(0).begin_list(1).text("a").bytes("user data");
    const Groups::JoinRequest request{{"default", "g"},          "",      std::nullopt, "c", "h", "consumer",
                                      {{"range", subscription}}, 600'000, 600'000};
    CHECK(r.groups.join(request).fault == Fault::none);
    auto second = std::async(std::launch::async, [&] { return r.groups.join(request); });
    while (r.groups.find(request.group)->members.size() < 2)
        std::this_thread::yield();
    const std::string described = r.ask(DESCRIBE_GROUPS, 2, [](ResponseWriter& to) { to.begin_list(1).text("g"); });
    CHECK(described.find("user data") == std::string::npos);
    const auto delete_offset = [&](std::string_view group, std::string_view topic) {
        return r.ask(OFFSET_DELETE, 0,
                     [&](ResponseWriter& to) { to.text(group).begin_list(1).text(topic).begin_list(1).i32(0); });
    };
    CHECK(fault_at(delete_offset("g", "a"), -2) == Fault::group_subscribed_to_topic);
    CHECK(fault_at(delete_offset("g", "b"), -2) == Fault::none);
    CHECK(fault_at(delete_offset("", "b"), 0) == Fault::invalid_group_id);
    CHECK(fault_at(r.ask(LEAVE_GROUP, 0, [](ResponseWriter& to) { to.text("").text("m"); }), 0) ==
          Fault::invalid_group_id);
    r.groups.stop();
}

TEST_CASE("a commit without a generation needs no membership, and a fenced member learns that first") {
    Requests r;
    (void)r.b.topic("a");
    const auto commit = [&](int32_t generation, size_t metadata_bytes) {
        return fault_at(r.ask(OFFSET_COMMIT, 5,
                              [&](ResponseWriter& to) {
                                  to.text("g").i32(generation).text("former member").begin_list(1).text("a");
                                  to.begin_list(1).i32(0).i64(7).text(std::string(metadata_bytes, 'x'));
                              }),
                        -2);
    };
    CHECK(commit(-1, 0) == Fault::none);
    CHECK(commit(-1, 5'000) == Fault::offset_metadata_too_large);
    CHECK(commit(3, 5'000) == Fault::unknown_member);
}

TEST_CASE("the record of a group's activity is not returned as its offset in an unknown topic") {
    Requests r;
    CHECK(r.b.broker->save_offsets({"default", "g"}, {{{0, 0}, {.offset = 0, .metadata = "consumer"}}}).ok());
    CHECK(r.position(7) == Requests::Position{.offset = -1});
}

TEST_CASE("fetch responses shrink while other responses hold the memory, and do not wait for their minimum size") {
    Requests r;
    r.b.fill("a", 1 << 20);
    const auto fetched_bytes = [&] {
        const std::string response = r.ask(FETCH, 4, [](ResponseWriter& to) {
            to.i32(-1).i32(5'000).i32(1 << 20).i32(INT32_MAX).i8(0).begin_list(1).text("a");
            to.begin_list(1).i32(0).i64(0).i32(INT32_MAX);
        });
        return response.size();
    };
    {
        std::vector<FetchMemory::Hold> stalled(1'000);
        uint64_t reserved = 0;
        for (FetchMemory::Hold& hold : stalled)
            reserved += hold.reserve(r.service.fetch_memory, 16 << 20);
        CHECK(reserved <= r.b.config.waiting_bytes_max / 2 + stalled.size() * FetchMemory::RESPONSE_BYTES_MIN);
        CHECK(fetched_bytes() > 32 << 10);
        CHECK(fetched_bytes() <= FetchMemory::RESPONSE_BYTES_MIN);
    }
    CHECK(fetched_bytes() > 1 << 20);
}

TEST_CASE("joining a group postpones its offset expiry") {
    Requests r;
    const GroupKey group{r.rights.tenant, "g"};
    const PartitionKey activity{0, 0};
    CHECK(r.b.broker->save_offsets(group, {{activity, {.offset = 0, .metadata = "", .time_ms = 1}}}).ok());
    const std::string response = r.ask(JOIN_GROUP, 0, [](ResponseWriter& to) {
        to.text("g").i32(60'000).text("").text("consumer").begin_list(1);
        to.text("range").bytes("");
    });
    CHECK(fault_at(response, 0) == Fault::none);
    CHECK(r.b.broker->offsets_of(group).at(activity).time_ms == r.b.clock.now_ms());
}
