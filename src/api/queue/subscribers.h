#pragma once

#include "api/queue/subscriber_feed.h"
#include "base/log.h"
#include "http/web_socket.h"
#include "kafka/groups.h"
#include "kafka/transactions.h"

#include <atomic>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace belfry::api {

/// Programs that get committed records as they come, by a WebSocket. What they acknowledge is where their group goes on.
class Subscribers {
  public:
    /// Both outlive it.
    Subscribers(kafka::Broker& broker, kafka::Transactions& transactions)
        : broker_(broker), transactions_(transactions) {}
    ~Subscribers();
    Subscribers(const Subscribers&) = delete;
    Subscribers& operator=(const Subscribers&) = delete;

    struct Wanted {
        kafka::TopicPtr topic;
        kafka::GroupKey group;  // without a name: no offsets are committed
        SubscriberFeed::Mode mode = SubscriberFeed::Mode::records;
        std::set<uint32_t> partitions;  // none: all
    };
    /// Where a partition without a committed offset starts.
    using Start = std::function<Result<uint64_t>(const kafka::Partition&)>;
    /// The answer that begins the socket.
    [[nodiscard]] Result<http::Response> add(const http::Request& request, Wanted wanted, const Start& start);
    /// Is a subscriber of that group connected to this node?
    [[nodiscard]] bool has_group(const kafka::GroupKey& group);
    /// The tenant's consumer groups, sorted by name, with the subscribers on this node as further members.
    [[nodiscard]] std::vector<kafka::Groups::GroupInfo> list_groups(const kafka::Groups& groups,
                                                                    std::string_view tenant);

  private:
    struct Subscriber {
        uint64_t id = 0;
        Wanted wanted;
        std::string host;
        uint64_t initial_partitions = 0;  // of the topic when the group first subscribed; later ones start at offset 0
        std::shared_ptr<http::WebSocket> socket;
        std::map<uint32_t, SubscriberFeed> feeds;  // by partition
        uint32_t turn = UINT32_MAX;                // the partition that was served last
        SubscriberFeed::Message unsent;            // the socket had no room for it
        kafka::TopicPtr watched;                   // replaced when the topic grows, and after a failover
        std::unique_ptr<queue::Watch> watch;
        bool needs_scan = true;  // its partitions may have something to send
        std::mutex mutex;        // guards acknowledged
        std::map<uint32_t, uint64_t> acknowledged;
    };
    void run();
    /// Waits for subscribers that have new records. Periodically it returns all, for acknowledgements, full sockets
    /// and deleted topics.
    [[nodiscard]] std::vector<std::shared_ptr<Subscriber>> wait_for_ready();
    void mark_ready(uint64_t id);
    void watch(Subscriber& one, const kafka::TopicPtr& topic);
    [[nodiscard]] bool push(Subscriber& to);
    [[nodiscard]] bool push_partition(Subscriber& to, const kafka::Topic& topic, uint32_t partition) const;
    /// False when the socket has no room for the unsent message.
    [[nodiscard]] static bool flush(Subscriber& to);
    void save_acknowledged(Subscriber& of);

    static constexpr size_t COUNT_MAX = 1'000;

    kafka::Broker& broker_;
    kafka::Transactions& transactions_;
    std::mutex mutex_;  // guards what follows; commits take it under the queue's lock
    std::map<uint64_t, std::shared_ptr<Subscriber>> all_;  // by ID
    uint64_t next_id_ = 0;
    std::set<uint64_t> ready_;
    std::condition_variable has_ready_;
    std::thread thread_;  // from the first one on
    LogLimiter unsaved_;  // its own, like the next
    int64_t next_sweep_ms_ = 0;
    uint64_t sweeps_ = 0;
    std::atomic<bool> stopping_{false};
};

}  // namespace belfry::api
