#pragma once

#include <algorithm>
#include <atomic>
#include <thread>
#include <vector>

namespace belfry::capture {

constexpr size_t DETACH_THREADS_MAX = 32;

/// Each detachment waits for RCU grace periods. Multi-uprobe links share that wait, and perf events a part of it.
template <typename Link>
void detach_concurrently(std::vector<Link> links) {
    std::atomic<size_t> next = 0;
    std::vector<std::jthread> threads;
    while (threads.size() < std::min(links.size(), DETACH_THREADS_MAX)) {
        threads.emplace_back([&] {
            for (size_t index = next++; index < links.size(); index = next++)
                links[index] = {};
        });
    }
}

}  // namespace belfry::capture
