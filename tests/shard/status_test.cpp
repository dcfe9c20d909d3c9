#include "shard/status.h"

#include <doctest/doctest.h>

using belfry::shard::public_cause;

TEST_CASE("a shard's public cause names the dependency and its response, but no bucket or broker") {
    CHECK(public_cause("checkpoint to shards.bucket: PUT s3://acme/shards/1/state: HTTP 403 AccessDenied: acme") ==
          "the bucket (shards.bucket) is unreachable or unusable (HTTP 403 AccessDenied)");
    CHECK(public_cause("shards.bucket: HTTP 502 from acme.example") ==
          "the bucket (shards.bucket) is unreachable or unusable (HTTP 502)");
    CHECK(public_cause("Kafka topic acme (shards.topic) at 10.0.0.1:9092 (shards.brokers): timed out") ==
          "Kafka (shards.brokers) is unreachable or its topic is unusable");
    for (const char* error : {"open /var/acme: HTTP", "HTTP 40", "HTTP acme.example", ""})
        CHECK(public_cause(error) == "see `belfry shards status`");
}
