#include "capture/probe/detach.h"

#include <doctest/doctest.h>

#include <condition_variable>
#include <memory>
#include <mutex>

namespace belfry::capture {
namespace {

TEST_CASE("probes: detachments wait for the kernel together") {
    constexpr int LINKS = 8;
    std::mutex mutex;
    std::condition_variable arrived;
    int waiting = 0;
    int overlapping = 0;
    const auto detach = [&](void*) {
        std::unique_lock lock(mutex);
        ++waiting;
        arrived.notify_all();
        if (arrived.wait_for(lock, std::chrono::minutes(1), [&] { return waiting == LINKS; })) ++overlapping;
    };
    std::vector<std::shared_ptr<void>> links(LINKS);
    for (std::shared_ptr<void>& link : links)
        link.reset(&waiting, detach);
    detach_concurrently(std::move(links));
    CHECK(overlapping == LINKS);
}

}  // namespace
}  // namespace belfry::capture
