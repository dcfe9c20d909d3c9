#include "cluster/broker_leadership.h"

#include "base/log.h"

#include <pthread.h>

namespace belfry::cluster {
namespace {

constexpr int64_t WAIT_MS = 500;  // for what the leader writes, or for another leader
// A follower takes in together what came in so long: it needs that only when it leads.
constexpr auto TOGETHER = std::chrono::milliseconds(20);

}  // namespace

BrokerLeadership::BrokerLeadership(const Parts& parts)
    : parts_(parts), thread_([this] {
          ::pthread_setname_np(::pthread_self(), "topics-leader");
          run();
      }) {}

BrokerLeadership::~BrokerLeadership() {
    stopping_ = true;
    thread_.join();
}

void BrokerLeadership::run() {
    const queue::Queue& queue = parts_.broker.queue();
    uint64_t seen = 0;
    LogLimiter limiter;
    while (!stopping_) {
        const Status done = step();
        uint64_t more = 0;
        if (!done.ok() && !may_pass(done.error().code) && limiter.allow(&more))
            log_warn("kafka", "cannot load the topics yet", {{"error", done.error().message}, {"suppressed", more}});
        if (led_term_ == 0) std::this_thread::sleep_for(TOGETHER);
        seen = queue.wait_for_commit(seen, WAIT_MS);
    }
}

Status BrokerLeadership::step() {
    const LeaderState now = parts_.log.leadership();
    const uint32_t term = now.open && now.leader == parts_.self ? now.term : 0;
    if (led_term_ != 0 && term != led_term_) {
        led_term_ = 0;
        parts_.groups.follow();
        const Status done = parts_.broker.follow();
        parts_.transactions.follow();
        TRY(Status(done));
    }
    if (term == led_term_) return term == 0 ? parts_.broker.take_news() : Status();
    TRY(parts_.broker.lead(term));
    parts_.transactions.lead();
    parts_.groups.lead();
    led_term_ = term;
    log_info("kafka", "this node is now the leader for topics", {{"term", term}});
    return {};
}

}  // namespace belfry::cluster
