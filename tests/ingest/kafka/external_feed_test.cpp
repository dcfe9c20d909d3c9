#include "ingest/kafka/external_feed.h"

#include "support/kafka_broker.h"
#include "support/mock_kafka.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::ingest::kafka;

namespace {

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
TEST_CASE("records of an external broker are taken in, also when what takes them was busy") {
    const tests::MockCluster cluster("air");
    const belfry::kafka::TopicIntake intake{.topic = "air", .as = "influx", .external = cluster.external};
    Taken taken;
    taken.busy = 1;
    const RecordIntake::Send send = [&](const http::Request& request) { return taken.take(request); };
    cluster.put("air", "a x=1");
    const tests::KafkaBroker local;
    const auto feed = ExternalFeed::open(*local.broker, intake, send, "test").value();
    taken.wait_for("a x=1\n");
    cluster.put("air", "a x=2");
    taken.wait_for("a x=1\na x=2\n");
}
