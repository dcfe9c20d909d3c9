#include "kafka/bridge_checkpoint.h"

#include <thread>

namespace belfry::kafka {
namespace {

constexpr PartitionKey BARRIER{0, UINT32_MAX};  // topic 0 never exists
constexpr int64_t REPLICATION_MS = 2'000;
constexpr int64_t POLL_MS = 20;

}  // namespace

Result<Broker::Offsets> BridgeCheckpoint::load() const {
    if (broker_.leads()) {
        Broker::Offsets out = broker_.offsets_of(group_);
        if (broker_.leads()) return out;
    }
    // A follower is up to date when it sees its own write.
    const int64_t token = broker_.clock().now_ns();
    TRY(save({{BARRIER, {.offset = token, .metadata = "", .time_ms = 0}}}));
    for (int64_t waited_ms = 0; waited_ms < REPLICATION_MS; waited_ms += POLL_MS) {
        Broker::Offsets out = broker_.offsets_of(group_);
        if (out[BARRIER].offset == token) return out;
        std::this_thread::sleep_for(std::chrono::milliseconds(POLL_MS));
    }
    return make_error(Code::try_again, "the bridge's checkpoint has not replicated to this node yet");
}

}  // namespace belfry::kafka
