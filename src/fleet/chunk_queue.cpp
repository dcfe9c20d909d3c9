#include "fleet/chunk_queue.h"

#include <chrono>
#include <utility>

namespace belfry::fleet {

void ChunkQueue::push(uint32_t route, std::vector<NodeResponse> chunks) {
    const std::lock_guard lock(mutex_);
    for (NodeResponse& chunk : chunks) {
        const uint64_t bytes = sizeof(Entry) + (chunk.body.ok() ? chunk.body->size() : 0);
        if (status_.ok()) status_ = budget_.charge_memory(bytes);
        if (!status_.ok()) break;
        charged_bytes_ += bytes;
        entries_.push_back({route, std::move(chunk)});
    }
    pushed_.notify_one();
}

void ChunkQueue::wait() {
    constexpr auto POLL = std::chrono::milliseconds(20);
    std::unique_lock lock(mutex_);
    pushed_.wait_for(lock, POLL, [this] { return !entries_.empty(); });
}

Result<std::vector<ChunkQueue::Entry>> ChunkQueue::take() {
    TRY(budget_.check());
    const std::lock_guard lock(mutex_);
    if (!status_.ok()) return status_.error();
    budget_.release_memory(std::exchange(charged_bytes_, 0));
    return std::exchange(entries_, {});
}

}  // namespace belfry::fleet
