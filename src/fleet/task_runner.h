#pragma once

#include "base/bounded_queue.h"
#include "base/event_flag.h"
#include "fleet/task.h"

#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>
#include <vector>

namespace belfry::fleet {

/// Runs the tasks that an agent receives over one connection, and queues their responses for it. Destroying it cancels them.
/// The connection's thread calls it.
class TaskRunner {
  public:
    /// `has_output` is raised when there is something to `take`. Both outlive this.
    TaskRunner(const TaskHandler& handler, const EventFlag& has_output);
    ~TaskRunner();
    TaskRunner(const TaskRunner&) = delete;
    TaskRunner& operator=(const TaskRunner&) = delete;

    /// A `ChannelMessage` from the server.
    void receive(std::string_view bytes);
    /// The `ChannelMessage`s to send.
    [[nodiscard]] std::vector<std::string> take();

    static constexpr size_t THREADS = 2;
    static constexpr size_t WAITING_MAX = 64;
    static constexpr size_t UNSENT_BYTES_MAX = 1 << 20;  // a task waits while this much is queued

  private:
    struct Waiting {
        uint64_t call = 0;
        NodeTask task;
    };
    void work();
    [[nodiscard]] Status write(const Waiting& running, std::string_view bytes);
    void finish(uint64_t call, const Status& outcome);

    const TaskHandler& handler_;
    const EventFlag& has_output_;
    BoundedQueue<Waiting> waiting_{WAITING_MAX};
    std::mutex mutex_;  // guards the next three, and changes of the flags in `cancel_flags_`
    std::map<uint64_t, std::shared_ptr<std::atomic<bool>>> cancel_flags_;  // by call
    std::vector<std::string> unsent_;
    size_t unsent_bytes_ = 0;
    std::condition_variable may_write_;
    std::vector<std::thread> threads_;
};

}  // namespace belfry::fleet
