#pragma once

#include "capture/tracker.h"
#include "model/route.h"
#include "table/metadata.h"
#include "trend/row_table.h"
#include "trend/row_writer.h"
#include "trend/service_requests.h"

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
    bool may_lack_route = false;
    int connect_error = 0;  // the client could not even connect
    uint32_t repeats = 0;   // further requests with the same outcome
    bool status_unknown = false;
    bool has_route = false;  // `path` is the final route
    int http_status = 0;
    UnseenTraffic unseen = {};  // if it has any, this is no request
};

/// Counts captured requests in the service metrics, the span metrics and the service graph, with the label `capture_node`.
/// A service that sends spans is left to them, so that it is not counted twice.
class ServiceMetrics {
  public:
    static constexpr int64_t INTERVAL_MS = 5000;

    /// Where names come from. Each returns nothing for an unknown key.
    struct Names {
        std::function<std::shared_ptr<const table::Process>(const table::Uint128& upid)> process;
        std::function<std::optional<std::string>(std::string_view address)> host;
    };

    /// `is_forwarded`: the metrics go to another server, which may get spans that this one does not.
    ServiceMetrics(std::string node, uint64_t routes_max, ingest::MetricSink sink, int64_t start_ms, bool is_forwarded);

    /// Queues a request, and never waits for the other methods. Returns whether `count` is urgent. Any thread.
    bool observe(const ExchangeSide& side, const Exchange& exchange);

    /// A failed call, provided that the address has been called before. Any thread.
    void observe_failed_connect(const ExchangeSide& side, int error);

    /// Any thread.
    void observe_unseen(const ExchangeSide& side, const UnseenTraffic& traffic);

    // One thread at a time calls these.
    /// Counts the queued requests.
    void count(const Names& names, int64_t now_ms);
    /// Writes a sample of every series. `instrumented` names the services that have recently sent spans.
    void write(const std::vector<std::string>& instrumented, int64_t now_ms);

  private:
    struct Identity {
        std::string name;
        std::string name_space = {};
        std::string environment = {};
        friend bool operator==(const Identity&, const Identity&) = default;
    };
    struct Operation {
        int64_t active_ms = 0;
        std::array<trend::Row*, 3> rows{};       // by outcome; a cache that `write` empties
        std::array<trend::Row*, 5> responses{};  // by status class; likewise
        uint64_t scope_hash = 0;                 // of those rows

        void forget_rows() {
            rows = {};
            responses = {};
        }
    };
    struct Service {
        model::RouteSet routes;
        std::unordered_map<std::string, Operation, trend::RowTable::Hash> operations;  // with series of their own
        int64_t active_ms = 0;
        int64_t first_served_ms = 0;
        int64_t instrumented_until_ms = 0;
        int64_t exporting_until_ms = 0;  // to any backend
        bool is_server = false;          // only servers are limited, and kept while idle
    };
    /// The server that last responded at an address.
    struct Destination {
        Identity server;
        std::string_view connection_type;  // static; empty if the server is captured
        int64_t active_ms = 0;
    };
    /// A process of the queued requests.
    struct Party {
        Identity identity;           // empty if it is not captured
        Service* service = nullptr;  // likewise null
        uint64_t scope_hash = 0;
        const Party* last_client = nullptr;
        trend::Row* last_edge = nullptr;  // from that client
    };
    struct Queue {
        std::pmr::monotonic_buffer_resource memory;  // of the requests and their text
        std::pmr::deque<ObservedRequest> requests{&memory};
        uint64_t repeats = 0;  // of all requests

        [[nodiscard]] std::string_view keep(std::string_view text);
    };
    using DestinationKey = std::tuple<table::Uint128, uint16_t, uint64_t>;  // address, port, network namespace

    [[nodiscard]] Service* find_service(std::string_view name, int64_t now_ms);
    /// Null if there are too many.
    [[nodiscard]] trend::Row* span_row(const Party& server, const ObservedRequest& request);
    void count_response(const Party& server, std::string_view name, Operation* operation, int status);
    void count_unseen(
        const Party& own, const Party& peer, const ObservedRequest& request, const Names& names, int64_t now_ms);
    void count_served(Party& server, const Party& client, const ObservedRequest& request, int64_t now_ms);
    void count_call(
        const Party& client, const Party& server, const ObservedRequest& request, const Names& names, int64_t now_ms);
    /// Null if a failed connect is not part of a known call. Valid until the next call.
    [[nodiscard]] const Destination* destination_of(const ObservedRequest& request,
                                                    const Party& server,
                                                    const Names& names,
                                                    int64_t now_ms);
    /// Null if there are too many.
    [[nodiscard]] trend::Row* edge_row(trend::RowTable& table,
                                       const Identity& client,
                                       const Identity& server,
                                       std::string_view connection_type,
                                       std::string_view virtual_node,
                                       int64_t now_ms);
    [[nodiscard]] bool is_instrumented(std::string_view name, int64_t now_ms) const;
    /// `labels` are those of the table's family, and `capture_node`.
    [[nodiscard]] trend::Row* row_of(trend::RowTable& table, std::initializer_list<std::string_view> labels);
    void hold_new_services(trend::RowTable& table, int64_t now_ms);
    void drop_instrumented(trend::RowTable& table, int64_t now_ms);

    const std::string node_;
    const uint64_t routes_max_;
    const bool is_forwarded_;
    std::mutex mutex_;  // guards queue_
    std::unique_ptr<Queue> queue_ = std::make_unique<Queue>();

    std::map<std::string, Service, std::less<>> services_;
    size_t server_count_ = 0;  // among them
    bool has_spans_ = false;   // of any service; otherwise, exports go to another backend
    std::map<DestinationKey, Destination> destinations_;
    Destination unlisted_;  // when those are too many
    trend::RowBudget span_budget_;
    trend::RowBudget edge_budget_;
    trend::RowBudget unparsed_budget_;
    trend::RowBudget derived_budget_;  // without a limit: each row belongs to a span row or a service
    trend::RowTable spans_;
    trend::RowTable edges_;
    trend::RowTable untraced_calls_;
    trend::RowTable responses_{trend::http_response_family(), derived_budget_};
    trend::RowTable gaps_{trend::capture_gap_family(), derived_budget_};
    trend::RowTable unparsed_{trend::unparsed_traffic_family(), unparsed_budget_};
    trend::ServiceRequests requests_{trend::captured_request_family()};
    trend::RowWriter writer_;
    std::string key_;
    std::string operation_;
};

}  // namespace belfry::capture
