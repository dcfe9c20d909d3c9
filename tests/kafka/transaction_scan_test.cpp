#include "kafka/transaction_scan.h"

#include "support/kafka_broker.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("a transaction that is kept open for hours is one transaction for a scan that starts between its writes") {
    tests::KafkaBroker b;
    kafka::Partition& partition = *b.topic("a")->partitions[0];
    const auto put = [&](const kafka::BatchProducer& producer) {
        const std::string batch = kafka::make_batch({{.key = std::nullopt, .value = "x", .headers = {}}}, producer);
        partition.append(batch, kafka::read_batch_header(batch), b.clock.now_ms()).wait();
    };
    put({7, 0});
    for (int i = 0; i < 200; ++i) {
        b.clock.advance_ms(60'000);
        put({});
    }
    put({7, 0, kafka::CONTINUED_SEQUENCE});
    REQUIRE(partition.end_transaction(7, 0, true, b.clock.now_ms()).ok());
    REQUIRE(partition.end() == 203);
    int64_t budget_bytes = 1 << 20;
    CHECK_FALSE(kafka::TransactionScan(201).find(partition, partition.end(), budget_bytes).value().has_value());
}
