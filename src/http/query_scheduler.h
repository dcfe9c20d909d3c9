#pragma once

#include "http/job.h"

#include <deque>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace belfry::http {

/// Decides which waiting query runs next: that of the tenant with the fewest running queries, and round-robin among
/// equals. Queries are not preempted, so one extra slot is reserved for a tenant that has none running. Any thread.
class QueryScheduler {
  public:
    struct Limits {
        size_t slots = 0;        // without the reserved one
        size_t waiting_max = 0;  // of all tenants together
    };
    struct Query {
        std::string tenant;
        std::unique_ptr<Job> job;
    };
    explicit QueryScheduler(Limits limits) : limits_(limits) {}

    struct Submitted {
        std::optional<Query> started;  // the caller runs it, and then calls `finish`
        std::unique_ptr<Job> shed;     // when too many wait: the newest query of the tenant with the longest queue
    };
    [[nodiscard]] Submitted submit(Query query);
    /// Frees the slot of a tenant's query, and returns the query that takes it over, if any.
    [[nodiscard]] std::optional<Query> finish(const std::string& tenant);
    [[nodiscard]] size_t waiting_count();

  private:
    struct Tenant {
        std::string name;
        size_t running = 0;
        std::deque<std::unique_ptr<Job>> waiting;
    };
    [[nodiscard]] std::optional<Query> start_next();
    [[nodiscard]] std::unique_ptr<Job> shed_one();
    void forget_idle_tenants();

    const Limits limits_;
    std::mutex mutex_;           // guards what follows
    std::list<Tenant> tenants_;  // those with queries; the one that started a query last is at the back
    size_t running_ = 0;
    size_t waiting_ = 0;
};

}  // namespace belfry::http
