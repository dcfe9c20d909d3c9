#include "forward/kafka/external_sender.h"

#include "support/kafka_broker.h"
#include "support/mock_kafka.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("records of a topic are sent on to an external broker") {
    const tests::MockCluster cluster("copies");
    tests::KafkaBroker b;
    const belfry::kafka::TopicPtr topic = b.topic("a");
    const belfry::kafka::TopicOutlet outlet{.from = "a", .topic = "copies", .external = cluster.external};
    const auto put = [&](std::string_view value) {
        const std::string batch = belfry::kafka::make_batch({{.key = std::nullopt, .value = value, .headers = {}}});
        belfry::kafka::Sent sent =
            topic->partitions[0]->append(batch, belfry::kafka::read_batch_header(batch), b.clock.now_ms());
        sent.wait();
        CHECK(sent.fault == belfry::kafka::Fault::none);
    };
    put("1");
    const auto sender =
        forward::ExternalSender::open(*b.broker, outlet, "test", {[](const auto&) {}, [](const auto&) {}}).value();
    put("2");
    CHECK(cluster.read("copies", 2) == std::vector<std::string>{"1", "2"});
}
