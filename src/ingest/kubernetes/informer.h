#pragma once

#include "base/clock.h"
#include "base/event_flag.h"
#include "ingest/kubernetes/list_watch.h"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace belfry::ingest::kubernetes {

/// How to reach one API server.
struct Cluster {
    std::string key;  // equal for the same server and credentials
    /// Makes the transport of one informer. Its requests end as soon as `cancel_fd` is readable.
    std::function<Transport(int cancel_fd)> connect;
};

/// Runs a ListWatch on its own thread, with backoff, from construction to destruction.
class Informer {
  public:
    Informer(Clock& clock, const Cluster& cluster, Query query);
    ~Informer();
    Informer(const Informer&) = delete;
    Informer& operator=(const Informer&) = delete;

    [[nodiscard]] Kind kind() const { return kind_; }
    [[nodiscard]] ListWatch::State state() const;
    void copy_to(Objects& out) const { cache_.copy_to(out); }
    [[nodiscard]] std::shared_ptr<const Object> find(const std::string& key) const { return cache_.find(key); }

    /// A quiet watch cannot be told from a dead connection, so watches are renewed after a random time in this range.
    static constexpr int64_t WATCH_S_MIN = 90;
    static constexpr int64_t WATCH_S_MAX = 150;
    static constexpr int64_t PAUSE_MS_MIN = 1'000;
    static constexpr int64_t PAUSE_MS_MAX = 30'000;

  private:
    void run(const Transport& transport);

    Clock& clock_;
    const Kind kind_;
    ListWatch cache_;
    const EventFlag stopping_;
    std::string start_error_;
    std::thread thread_;
};

/// Shares one informer among all users of a query. One thread at a time.
class Informers {
  public:
    explicit Informers(Clock& clock) : clock_(clock) {}
    [[nodiscard]] std::shared_ptr<const Informer> share(const Cluster& cluster, const Query& query);

  private:
    Clock& clock_;
    std::map<std::string, std::weak_ptr<const Informer>> running_;
};

using InformerList = std::vector<std::shared_ptr<const Informer>>;

/// Synced if all are, a version that changes if any does, and the first error.
[[nodiscard]] ListWatch::State combined_state(const InformerList& informers);

}  // namespace belfry::ingest::kubernetes
