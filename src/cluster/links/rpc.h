#pragma once

#include "base/bounded_queue.h"
#include "base/result.h"
#include "raft/transport.h"

#include <array>
#include <atomic>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace belfry::cluster {

/// What one node may ask another.
enum class Call : uint8_t {
    join,        // of a node that is no member yet: who are you all, and which number do I get?
    copy_begin,  // a copy of the stores is made; the answer lists its files
    copy_read,   // a range of one of them
    copy_end,
    request,       // a request of a user that the leader has to answer
    samples,       // that a node made itself, for the leader to write
    leader,        // its number, as text; 0: none is known
    status,        // what the page of nodes shows
    ends,          // of all topics, as far as they are committed
    topics,        // a change of users' topics, for the leader to make
    record,        // of lines or spans that a node took itself, for the leader to write
    repair_begin,  // like `copy_begin`, for a node that needs only some stores; any node may serve it
    confirm,       // the leader asks whether a follower still waits for a proxied change
    ingest,        // like `request`, for a write in sharded mode, which can wait ten seconds for Kafka
    observations,  // exceptions and versions that a shard has seen, for the leader's event tracker
};
inline constexpr std::array<std::string_view, 15> CALL_NAMES = {
    "join", "copy_begin", "copy_read", "copy_end",     "request", "samples", "leader",      "status",
    "ends", "topics",     "record",    "repair_begin", "confirm", "ingest",  "observations"};

/// Answers calls of other nodes on threads of its own: a handler may wait for a disk or for the log. Any thread.
class RpcServer {
  public:
    using Handler = std::function<Result<std::string>(NodeId from, std::string body)>;

    explicit RpcServer(size_t threads);
    ~RpcServer();
    /// Gives `Call::ingest` as many threads of its own, so that it blocks no other call. Once, by the thread that calls `stop`.
    void start_ingestion_threads();
    /// Takes no more, and waits for running handlers.
    void stop();
    RpcServer(const RpcServer&) = delete;
    RpcServer& operator=(const RpcServer&) = delete;

    /// Null takes it away, and returns when it runs no more. Not within a handler of the same call.
    void set_handler(Call call, Handler handler);
    /// `answered` is called once, on any thread. `message` is what `message_of` made.
    void take(NodeId from, std::string message, std::function<void(Result<std::string>)> answered);
    [[nodiscard]] static std::string message_of(Call call, std::string_view body);

    static constexpr size_t WAITING_MAX = 1'000;

  private:
    struct Task {
        NodeId from = 0;
        std::string message;
        std::function<void(Result<std::string>)> answered;
    };
    struct Place {
        std::shared_ptr<const Handler> handler;
        size_t running = 0;
    };
    void work(BoundedQueue<Task>& tasks);
    [[nodiscard]] Result<std::string> answer(NodeId from, std::string message);

    BoundedQueue<Task> tasks_{WAITING_MAX};
    BoundedQueue<Task> ingestion_tasks_{WAITING_MAX};
    std::atomic<bool> has_ingestion_threads_{false};
    std::mutex mutex_;  // guards places_
    std::condition_variable idle_;
    std::array<Place, CALL_NAMES.size()> places_;
    std::vector<std::thread> threads_;
};

/// Calls of this node that wait for their answers. Any thread.
class PendingCalls {
  public:
    struct One {
        NodeId to = 0;
        bool done = false;
        Result<std::string> answer = std::string();
    };
    [[nodiscard]] std::pair<uint32_t, std::shared_ptr<One>> begin(NodeId to);
    /// `cancelled` may be null.
    [[nodiscard]] Result<std::string> wait(uint32_t id,
                                           const std::shared_ptr<One>& one,
                                           int64_t timeout_ms,
                                           const std::atomic<bool>* cancelled);
    void answered(uint32_t id, Result<std::string> answer);
    /// All that wait for this node end with this error.
    void broken(NodeId to, const Error& why);

  private:
    std::mutex mutex_;  // guards all below
    std::condition_variable changed_;
    std::map<uint32_t, std::shared_ptr<One>> waiting_;
    uint32_t next_ = 1;
};

}  // namespace belfry::cluster
