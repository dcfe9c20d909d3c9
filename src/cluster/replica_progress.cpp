#include "cluster/replica_progress.h"

namespace belfry::cluster {
namespace {

constexpr int64_t APPLY_WAIT_MS = 1'000;
constexpr int64_t FIND_LEADER_MS = 10'000;
constexpr int64_t ENDS_MS = 500;  // a leader that does not respond for this long is about to be replaced
constexpr auto POLL_INTERVAL = std::chrono::milliseconds(20);

}  // namespace

bool wait_for_lease(const RaftLog& log, const Clock& clock) {
    const int64_t until_ms = clock.monotonic_ms() + APPLY_WAIT_MS;
    while (log.leads()) {
        const int64_t now_ms = clock.monotonic_ms();
        if (now_ms < log.lease_until_ms()) return true;
        if (now_ms >= until_ms) return false;
        std::this_thread::sleep_for(POLL_INTERVAL);
    }
    return false;
}

ReplicaProgress::ReplicaProgress(const NodeContext& context, const LocalServer& server)
    : context_(context),
      server_(server),
      fresh_({.ask = [this] { return ends_at_leader(); },
              .wait_for = [this](const std::vector<uint64_t>& offsets) { return wait_for(offsets); }}) {}

std::vector<uint64_t> ReplicaProgress::ends() const {
    std::vector<uint64_t> out;
    for (uint32_t topic = 0; topic < queue::BUILT_IN_TOPIC_COUNT; ++topic)
        out.push_back(server_.data_path.wal().end_offset(topic));
    return out;
}

Result<std::vector<uint64_t>> ReplicaProgress::ends_at_leader(const std::string& request) const {
    return decode_ends(TRY(context_.links().call(TRY(context_.other_leader()), Call::ends, request, ENDS_MS)));
}

bool ReplicaProgress::wait_for(const std::vector<uint64_t>& offsets) const {
    bool reached = true;
    const int64_t until_ms = context_.clock.monotonic_ms() + APPLY_WAIT_MS;
    server_.for_each_consumer([&](consumer::TopicConsumer& reader, bool serves_reads) {
        const uint32_t topic = reader.topic();
        const int64_t left_ms = until_ms - context_.clock.monotonic_ms();
        if (!serves_reads || topic >= offsets.size()) return;
        if (left_ms > 0) reader.settle_at(offsets[topic], left_ms);
        reached = reached && reader.wait_applied(offsets[topic], 0);
    });
    return reached;
}

bool ReplicaProgress::catch_up() {
    const RaftLog& wal = context_.wal();
    const int64_t start_ms = context_.clock.monotonic_ms();
    // The stores of a newly elected leader may not have applied its predecessor's writes yet.
    const bool is_caught_up = wait_for_lease(wal, context_.clock) ? context_.leadership.leads_now() || wait_for(ends())
                                                                  : !wal.leads() && fresh_.before_read();
    if (is_caught_up) caught_up_ms_ = start_ms;
    return is_caught_up;
}

bool ReplicaProgress::was_caught_up_within(int64_t age_ms) {
    return caught_up_ms_ > context_.clock.monotonic_ms() - age_ms || catch_up();
}

void ReplicaProgress::catch_up_if_following() {
    if (!context_.leadership.leads_now()) fresh_.before_read();
}

void ReplicaProgress::wait_at_startup() const {
    // The target is fixed, because the leader's offsets keep moving under load.
    std::optional<std::vector<uint64_t>> target;
    int64_t until_ms = context_.clock.monotonic_ms() + FIND_LEADER_MS;
    while (context_.clock.monotonic_ms() < until_ms && !context_.is_stopping()) {
        if (context_.wal().leads()) return;
        if (const auto offsets = ends_at_leader(); offsets.ok()) {
            if (!target) target = *offsets;
            until_ms = context_.clock.monotonic_ms() + FIND_LEADER_MS;
        }
        if (target && wait_for(*target)) return;
        std::this_thread::sleep_for(POLL_INTERVAL);
    }
}

}  // namespace belfry::cluster
