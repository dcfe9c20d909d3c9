#include "ingest/kafka/outside_feed.h"
#include "ingest/kafka/outside_sender.h"
#include "support/kafka_broker.h"
#include "support/temp_dir.h"

#include <librdkafka/rdkafka_mock.h>

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::ingest::kafka;
using belfry::kafka::OutsideBroker;

namespace {

/// librdkafka's own cluster of one broker, in this process.
struct MockCluster {
    Client client = open_client(RD_KAFKA_PRODUCER, {.brokers = "127.0.0.1:1"}, {{"log_level", "0"}}).value();
    std::unique_ptr<rd_kafka_mock_cluster_t, decltype(&rd_kafka_mock_cluster_destroy)> cluster{
        rd_kafka_mock_cluster_new(client.get(), 1), rd_kafka_mock_cluster_destroy};
    OutsideBroker outside{.brokers = rd_kafka_mock_cluster_bootstraps(cluster.get())};

    explicit MockCluster(const char* topic) { (void)rd_kafka_mock_topic_create(cluster.get(), topic, 1, 1); }

    void put(const char* topic, const std::string& value) const {
        const Client producer = open_client(RD_KAFKA_PRODUCER, outside, {}).value();
        rd_kafka_vu_t fields[2] = {};
        fields[0].vtype = RD_KAFKA_VTYPE_TOPIC;
        fields[0].u.cstr = topic;
        fields[1].vtype = RD_KAFKA_VTYPE_VALUE;
        fields[1].u.mem.ptr = const_cast<char*>(value.data());
        fields[1].u.mem.size = value.size();
        CHECK(rd_kafka_produceva(producer.get(), fields, 2) == nullptr);
        CHECK(rd_kafka_flush(producer.get(), 10'000) == RD_KAFKA_RESP_ERR_NO_ERROR);
    }
    /// Committed records from the beginning on, until there are so many.
    [[nodiscard]] std::vector<std::string> read(const char* topic, size_t count) const {
        const Client reader = open_client(RD_KAFKA_CONSUMER, outside, {{"group.id", "looks"}}).value();
        const Places places(rd_kafka_topic_partition_list_new(1));
        rd_kafka_topic_partition_list_add(places.get(), topic, 0)->offset = RD_KAFKA_OFFSET_BEGINNING;
        (void)rd_kafka_assign(reader.get(), places.get());
        std::vector<std::string> out;
        while (out.size() < count) {
            const Message message(rd_kafka_consumer_poll(reader.get(), 10'000));
            REQUIRE(message);
            if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR)
                out.emplace_back(static_cast<const char*>(message->payload), message->len);
        }
        return out;
    }
};

/// What was sent, for whoever waits for it.
struct Taken {
    std::mutex mutex;  // guards what follows
    std::condition_variable changed;
    std::string text;
    int busy = 0;  // so many are refused first

    http::Response take(const http::Request& request) {
        const std::lock_guard lock(mutex);
        if (busy > 0) {
            --busy;
            return {.status = 503};
        }
        text += request.body;
        changed.notify_all();
        return {.status = 204};
    }
    void wait_for(std::string_view wanted) {
        std::unique_lock lock(mutex);
        changed.wait_for(lock, std::chrono::seconds(30), [&] { return text == wanted; });
        REQUIRE(text == wanted);
    }
};

}  // namespace

// What a restart does is tested with a second Belfry (tests/e2e/kafka_client.py): the mock forgets positions that are committed in a
// transaction, and does not know members that come back.
TEST_CASE("records of an outside broker are taken in, also when what takes them was busy") {
    const MockCluster cluster("air");
    const belfry::kafka::TopicIntake intake{.topic = "air", .as = "influx", .outside = cluster.outside};
    Taken taken;
    taken.busy = 1;
    const RecordIntake::Send send = [&](const http::Request& request) { return taken.take(request); };
    cluster.put("air", "a x=1");
    const auto feed = OutsideFeed::open(intake, send, "test").value();
    taken.wait_for("a x=1\n");
    cluster.put("air", "a x=2");
    taken.wait_for("a x=1\na x=2\n");
}

TEST_CASE("records of a topic are sent on to an outside broker") {
    const MockCluster cluster("copies");
    tests::KafkaBroker b;
    const belfry::kafka::TopicPtr topic = b.topic("a");
    const belfry::kafka::TopicOutlet outlet{.from = "a", .topic = "copies", .outside = cluster.outside};
    const auto put = [&](std::string_view value) {
        const std::string batch = belfry::kafka::make_batch({{.key = std::nullopt, .value = value, .headers = {}}});
        belfry::kafka::Sent sent =
            topic->partitions[0]->append(batch, belfry::kafka::read_batch_header(batch), b.clock.now_ms());
        sent.wait();
        CHECK(sent.fault == belfry::kafka::Fault::none);
    };
    put("1");
    const auto sender =
        OutsideSender::open(*b.broker, outlet, "test", {[](const auto&) {}, [](const auto&) {}}).value();
    put("2");
    CHECK(cluster.read("copies", 2) == std::vector<std::string>{"1", "2"});
}

TEST_CASE("settings of an outside broker come from a file, and a wrong one is named") {
    const tests::TempDir dir;
    const std::string path = dir.file("client.properties");
    const auto open = [&](std::string_view text) {
        CHECK(write_file_atomically(real_file_system(), path, text).ok());
        return open_client(RD_KAFKA_PRODUCER, {.brokers = "127.0.0.1:1", .properties = path}, {{"log_level", "0"}});
    };
    CHECK(
        open("# ours\n security.protocol = SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=a\nsasl.password=b=c\n")
            .ok());
    CHECK(open("no.such.thing=1\n").error().message.find("client.properties:1: no.such.thing") != std::string::npos);
    CHECK(open("\nword\n").error().message.find(":2: expected name=value") != std::string::npos);
}
