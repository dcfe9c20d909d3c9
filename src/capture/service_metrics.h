#pragma once

#include "capture/request_pairs.h"
#include "capture/tracker.h"
#include "model/route.h"
#include "table/metadata.h"
#include "trend/row_table.h"
#include "trend/row_writer.h"

#include <deque>
#include <map>
#include <memory_resource>
#include <mutex>
#include <string>
#include <unordered_map>
#include <vector>

namespace belfry::capture {

/// One side of a captured request.
struct ObservedRequest : ExchangeSide {
    std::string_view operation;
    std::string_view path;
    std::string_view host;
    int64_t duration_ns = 0;
    bool failed = false;
};

/// Counts captured requests under the names of the span metrics and the service graph, with the label `capture_node`.
/// A service that sends spans is left to them, so that it is not counted twice.
class ServiceMetrics {
  public:
    static constexpr int64_t INTERVAL_MS = 5000;

    /// Where names come from. Each returns nothing for an unknown key.
    struct Names {
        std::function<std::shared_ptr<const table::Process>(const table::Uint128& upid)> process;
        std::function<std::optional<std::string>(std::string_view address)> host;
    };

    ServiceMetrics(std::string node, uint64_t routes_max, ingest::MetricSink sink);

    /// Queues a request, and never waits for the other methods. Any thread.
    void observe(const ExchangeSide& side, const Exchange& exchange);

    // One thread calls these.
    /// Counts the queued requests.
    void count(const Names& names, int64_t now_ms);
    /// Writes a sample of every series. `instrumented` names the services that have recently sent spans.
    void write(const std::vector<std::string>& instrumented, int64_t now_ms);

  private:
    struct Service {
        model::RouteSet routes;
        std::unordered_map<std::string, int64_t> operations;  // those with series of their own, and their last use
        int64_t active_ms = 0;
        int64_t instrumented_until_ms = 0;
    };
    struct Listener {
        std::string service;
        int64_t active_ms = 0;
    };
    struct Queue {
        std::pmr::monotonic_buffer_resource memory;  // of the requests and their text
        std::pmr::deque<ObservedRequest> requests{&memory};

        [[nodiscard]] std::string_view keep(std::string_view text);
    };
    using Address = table::Uint128;

    [[nodiscard]] Service* find_service(std::string_view name, int64_t now_ms);
    /// Empty if the service has too many. Valid until the next call.
    [[nodiscard]] std::string_view operation_of(Service& service, const ObservedRequest& request);
    void count_served(std::string_view name, Service& service, const ObservedRequest& request, int64_t now_ms);
    void count_call(std::string_view name,
                    const Service& service,
                    const ObservedRequest& request,
                    const Names& names,
                    int64_t now_ms);
    void count_edge(std::array<std::string_view, 4> labels,
                    const ObservedRequest& request,
                    int64_t server_ns,
                    int64_t now_ms);
    [[nodiscard]] bool is_instrumented(std::string_view name, int64_t now_ms) const;
    void note_local_addresses(const Queue& queued, int64_t now_ms);
    [[nodiscard]] bool is_local(const Endpoint& endpoint) const;
    /// The service at this endpoint; empty if it is not captured.
    [[nodiscard]] std::string_view server_at(const Endpoint& endpoint, uint64_t netns_inode) const;
    /// The last two labels are `metric_overflow` and `capture_node`.
    [[nodiscard]] trend::Row* row_of(trend::RowTable& table, std::initializer_list<std::string_view> labels);
    void drop_instrumented(trend::RowTable& table, int64_t now_ms);

    const std::string node_;
    const uint64_t routes_max_;
    std::mutex mutex_;  // guards queue_
    std::unique_ptr<Queue> queue_ = std::make_unique<Queue>();

    std::map<std::string, Service, std::less<>> services_;
    std::map<RequestPairs::EndpointKey, Listener> listeners_;
    RequestPairs pairs_;
    std::map<Address, int64_t> local_addresses_;  // of captured processes, with the time of their last request
    trend::RowBudget span_budget_;
    trend::RowBudget edge_budget_;
    trend::RowTable spans_;
    trend::RowTable edges_;
    trend::RowWriter writer_;
    std::string key_;
    std::string operation_;
};

}  // namespace belfry::capture
