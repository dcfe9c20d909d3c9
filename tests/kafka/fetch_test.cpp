#include "kafka/compactor.h"
#include "kafka/record_reader.h"
#include "kafka/transaction_scan.h"
#include "support/kafka_broker.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <future>

using namespace belfry;
using namespace belfry::kafka;

namespace {

struct FetchRequest {
    int16_t version = 4;  // or 10
    int64_t offset = 0;
    int32_t wait_ms = 0;
    int32_t bytes_min = 1;
    int32_t bytes_max = 50 << 20;
    int32_t partition_bytes_max = 1 << 20;
    bool only_committed = true;
};

struct FetchResponse {
    std::vector<int64_t> aborted_producers;
    std::string batches;
};

/// Topic "a" is compacted.
struct Fetches {
    tests::KafkaBroker b;
    tests::TempDir dir;
    Groups groups{system_clock()};
    Transactions transactions{*b.broker};
    Service service{*b.broker, groups, transactions, [](auto, auto, const auto&) { return Rights(); }, "cluster"};
    TopicPtr topic =
        b.broker->make_topic({.tenant = "default", .name = "a", .settings = {{"cleanup.policy", "compact"}}}).value();
    Partition& partition = *topic->partitions[0];
    std::unique_ptr<Compactor> compactor = Compactor::open({*b.broker, real_file_system(), dir.path()}).value();

    /// A transaction with one record, whose key is its value.
    void write(std::string_view text, bool committed) {
        const std::string batch = make_batch({{.key = text, .value = text, .headers = {}}}, {7, 0});
        partition.append(batch, read_batch_header(batch), b.clock.now_ms()).wait();
        REQUIRE(partition.end_transaction(7, 0, committed, 1).ok());
    }
    void compact() const { REQUIRE(compactor->run_once(true).ok()); }
    void delete_below(uint64_t offset) {
        partition.set_begin(offset);
        partition.forget_older(0);
    }

    FetchResponse fetch(const FetchRequest& wanted) {
        constexpr int16_t FETCH = 1;
        const bool is_new = wanted.version == 10;
        std::string body;
        ResponseWriter to(body, false);
        to.i32(-1).i32(wanted.wait_ms).i32(wanted.bytes_min).i32(wanted.bytes_max).i8(wanted.only_committed ? 1 : 0);
        if (is_new) to.i32(0).i32(-1);
        to.begin_list(1).text("a").begin_list(1).i32(0);
        if (is_new) to.i32(-1);
        to.i64(wanted.offset);
        if (is_new) to.i64(0);
        to.i32(wanted.partition_bytes_max);
        std::string response;
        Client client{.rights = {.reads = true}};
        Call call{client, "test", wanted.version, RequestReader(body, false), ResponseWriter(response, false)};
        find_api(FETCH)->answer(service, call);

        const size_t bytes_before_aborted = is_new ? 51 : 37;
        RequestReader in(std::string_view(response).substr(bytes_before_aborted), false);
        FetchResponse out;
        in.each([&] {
            out.aborted_producers.push_back(in.i64());
            (void)in.i64();
        });
        out.batches = response.substr(response.size() - static_cast<size_t>(in.i32()));
        return out;
    }
};

}  // namespace

TEST_CASE("aborted records stay hidden if they are compacted or deleted during a read") {
    for (const bool compacts : {true, false}) {
        CAPTURE(compacts);
        const auto prepare = [](Fetches& f) {
            f.write("first", true);
            f.write("aborted", false);
            f.write("last", true);
        };
        const auto remove = [&](Fetches& f) { compacts ? f.compact() : f.delete_below(4); };
        {
            Fetches f;
            prepare(f);
            std::vector<std::string> values;
            CHECK(read_records(f.partition, {}, [&](const BatchRecord& record) {
                      if (values.empty()) remove(f);
                      values.emplace_back(record.value.value_or(""));
                      return true;
                  }).ok());
            CHECK(values == std::vector<std::string>{"first", "last"});
        }
        {
            Fetches f;
            prepare(f);
            int64_t budget_bytes = 1 << 20;
            TransactionScan scan(0);
            REQUIRE(scan.find(f.partition, 6, budget_bytes).value().has_value());
            scan.pass();
            TransactionScan other = scan;
            const auto found_before = other.find(f.partition, 6, budget_bytes).value();
            remove(f);
            CHECK(found_before.value().was_aborted(f.partition));
            CHECK(scan.find(f.partition, 6, budget_bytes).value().value().first() == 4);
        }
        {
            Fetches f;
            prepare(f);
            auto waiting =
                std::async(std::launch::async, [&] { return f.fetch({.wait_ms = 1, .bytes_min = 1 << 20}); });
            CHECK(waiting.wait_for(std::chrono::milliseconds(20)) == std::future_status::timeout);
            remove(f);
            while (waiting.wait_for(std::chrono::milliseconds(1)) == std::future_status::timeout)
                f.b.clock.advance_ms(1);
            const FetchResponse response = waiting.get();
            if (response.batches.find("aborted") != std::string::npos)
                CHECK(response.aborted_producers == std::vector<int64_t>{7});
        }
    }
}

// The clock stands still, so a fetch that waits never returns.
TEST_CASE("a fetch with a backlog does not wait for a minimum size that whole batches cannot reach") {
    Fetches f;
    for (const char letter : {'a', 'b', 'c'})
        f.write(std::string(2'000, letter), true);
    const auto fetched_bytes = [&](FetchRequest request) {
        request.wait_ms = 60'000;
        auto response = std::async(std::launch::async, [&] { return f.fetch(request); });
        if (response.wait_for(std::chrono::seconds(30)) == std::future_status::timeout) {
            FAIL_CHECK("the fetch waits");
            f.service.stop.request_stop();
        }
        return response.get().batches.size();
    };
    CHECK(fetched_bytes({.bytes_min = 10'000, .partition_bytes_max = 10'000}) > 8'000);
    CHECK(fetched_bytes({.bytes_min = 10'000, .bytes_max = 10'000}) > 8'000);
    f.compact();  // a read stops at the end of the compacted records
    f.write(std::string(2'000, 'd'), true);
    CHECK(fetched_bytes({.bytes_min = 15'000}) > 12'000);
}

TEST_CASE("Sarama and kafka-go pass a trailing gap in one fetch") {
    Fetches f;
    f.write("kept", true);
    for (int i = 0; i < 4; ++i)
        f.write("aborted", false);
    f.compact();
    const auto at_offset = [](std::string batch, int64_t offset) {
        set_batch_place(batch.data(), offset, BATCH_EPOCH);
        return batch;
    };
    for (const int16_t version : {int16_t{4}, int16_t{10}}) {
        CAPTURE(version);
        CHECK(f.fetch({.version = version, .offset = 1, .only_committed = false}).batches ==
              at_offset(make_empty_batch(1, -1), 9));
        CHECK(f.fetch({.version = version, .offset = 1}).batches == at_offset(make_marker(0, 0, true, -1), 9));
    }
    const FetchRequest of_kafka_go{.version = 10, .offset = 1, .bytes_max = 1'000, .partition_bytes_max = 1'000};
    CHECK(f.fetch(of_kafka_go).batches == at_offset(make_placeholder_batch(10, -1), 0));
}

TEST_CASE("a compacted batch ends at its last record, so that the removed offsets after it are a gap") {
    Fetches f;
    const auto put = [&](const std::vector<BatchRecord>& records) {
        const std::string batch = make_batch(records);
        f.partition.append(batch, read_batch_header(batch), f.b.clock.now_ms()).wait();
    };
    put({{.key = "kept", .value = "1", .headers = {}},
         {.key = "x", .value = std::nullopt, .headers = {}},
         {.key = "y", .value = std::nullopt, .headers = {}}});
    f.compact();
    f.b.clock.advance_ms(2 * 86'400'000LL);  // the tombstones expire
    f.compact();
    constexpr size_t LAST_OFFSET_DELTA_AT = 23;
    CHECK(RequestReader(f.fetch({}).batches.substr(LAST_OFFSET_DELTA_AT), false).i32() == 0);
    std::string gap = make_empty_batch(1, -1);
    set_batch_place(gap.data(), 2, BATCH_EPOCH);
    CHECK(f.fetch({.offset = 1, .only_committed = false}).batches == gap);
}
