#include "base/periodic.h"

#include <doctest/doctest.h>

#include <latch>
#include <list>

namespace belfry::periodic_test {
namespace {

constexpr int64_t NEVER_MS = 86'400'000;

struct Calls {
    std::atomic<int> count{0};
    void add() {
        ++count;
        count.notify_all();
    }
    void wait_for(int wanted) const {
        for (int seen = count; seen < wanted; seen = count)
            count.wait(seen);
    }
};

TEST_CASE("blocked periodic tasks do not hold up the others, and their calls do not overlap") {
    std::latch released(1);
    Calls blocked;
    Calls quick;
    std::list<Periodic> tasks;
    for (int i = 0; i < 3; ++i)
        tasks.emplace_back("blocked", 1, [&] {
            blocked.add();
            released.wait();
        });
    blocked.wait_for(3);
    tasks.front().run_within(0);
    tasks.emplace_back("quick", 1, [&] { quick.add(); });
    quick.wait_for(5);
    CHECK(blocked.count == 3);
    released.count_down();
}

TEST_CASE("requests during a periodic call cause one further call, and none after stop") {
    std::latch released(1);
    Calls calls;
    Periodic task("requested", NEVER_MS, [&] {
        calls.add();
        released.wait();
    });
    task.run_within(1);
    task.run_within(NEVER_MS);  // does not postpone it
    calls.wait_for(1);
    task.run_within(0);
    task.run_within(0);
    released.count_down();
    calls.wait_for(2);
    task.stop();
    task.run_within(0);
    Calls later;
    const Periodic witness("witness", 1, [&] { later.add(); });
    later.wait_for(3);
    CHECK(calls.count == 2);
}

TEST_CASE("stopping a periodic task waits for its running call") {
    Calls ticks;
    Calls started;
    Calls finished;
    const Periodic ticker("ticker", 1, [&] { ticks.add(); });
    Periodic task("slow", 1, [&] {
        started.add();
        ticks.wait_for(ticks.count + 3);
        finished.add();
    });
    started.wait_for(1);
    task.stop();
    CHECK(finished.count == started.count);
}

}  // namespace
}  // namespace belfry::periodic_test
