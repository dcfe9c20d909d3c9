#include "queue/tenant_share.h"

#include "support/kafka_broker.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("the last quarter of a shared limit is reserved for small tenants and the default tenant") {
    using queue::SharedUse;
    CHECK_FALSE(SharedUse{.own = 74, .total = 74, .limit = 100}.rejects("shop"));
    CHECK(SharedUse{.own = 26, .total = 75, .limit = 100}.rejects("shop"));
    CHECK_FALSE(SharedUse{.own = 25, .total = 99, .limit = 100}.rejects("shop"));
    CHECK_FALSE(SharedUse{.own = 99, .total = 99, .limit = 100}.rejects("default"));
}

TEST_CASE("one tenant's consumer groups leave room for those of other tenants") {
    tests::KafkaBroker b;
    const kafka::PartitionKey partition{b.topic("a")->info.id, 0};
    const auto commit = [&](const char* tenant, int group, size_t metadata_bytes) {
        return b.broker->save_offsets({tenant, std::to_string(group)},
                                      {{partition, {.offset = 1, .metadata = std::string(metadata_bytes, 'x')}}});
    };
    for (int group = 0; group < 6; ++group)
        REQUIRE(commit("shop", group, 4 << 20).ok());
    const Status rejected = commit("shop", 6, 0);
    REQUIRE_FALSE(rejected.ok());
    CHECK(rejected.error().code == Code::exhausted);
    CHECK(commit("shop", 0, 0).ok());  // an existing group still commits
    CHECK(commit("bank", 0, 0).ok());
}
