#pragma once

#include "fleet/task.h"

#include <condition_variable>
#include <mutex>
#include <vector>

namespace belfry::fleet {

/// The response chunks of one task that have arrived and have not been read. They are charged to its budget. Any thread.
class ChunkQueue {
  public:
    /// The route of the agents that are connected to this node. Any other route is the ID of the relaying cluster node.
    static constexpr uint32_t DIRECT = 0;
    struct Entry {
        uint32_t route = DIRECT;
        NodeResponse chunk;
    };

    explicit ChunkQueue(query::Budget& budget) : budget_(budget) {}
    ~ChunkQueue() { budget_.release_memory(charged_bytes_); }
    ChunkQueue(const ChunkQueue&) = delete;
    ChunkQueue& operator=(const ChunkQueue&) = delete;

    /// Never blocks. Chunks that exceed the budget are dropped, and `take` then fails.
    void push(uint32_t route, std::vector<NodeResponse> chunks);
    /// Returns when there is an entry, or in time to check deadlines and cancellation.
    void wait();
    [[nodiscard]] Result<std::vector<Entry>> take();

  private:
    query::Budget& budget_;  // outlives this
    std::condition_variable pushed_;
    std::mutex mutex_;  // guards what follows
    std::vector<Entry> entries_;
    uint64_t charged_bytes_ = 0;
    Status status_;
};

}  // namespace belfry::fleet
