#include "capture/service_metrics.h"

#include "capture/endpoint.h"
#include "capture/stats.h"
#include "table/short_text.h"

#include <sys/socket.h>

#include <bit>

namespace belfry::capture {
namespace {

constexpr size_t QUEUE_MAX = 65'536;  // a second of the highest supported rate
constexpr size_t TEXT_BYTES_MAX = 256;
constexpr size_t SERVICES_MAX = 500;
constexpr size_t ENDPOINTS_MAX = 10'000;
constexpr uint64_t ROWS_MAX = 2000;  // of each family; a row has 25 to 43 series
constexpr int64_t IDLE_MS = 600'000;

/// Without its namespace.
std::string_view service_name_of(const table::Process* process) {
    if (process == nullptr) return "unknown";
    const std::string_view name = process->workload->service_name;
    return name.substr(name.find('/') + 1);
}

std::string_view connection_type(Protocol protocol) {
    switch (protocol) {
        case Protocol::mysql:
        case Protocol::cql:
        case Protocol::pgsql:
        case Protocol::redis:
        case Protocol::mongodb: return "database";
        case Protocol::nats:
        case Protocol::kafka:
        case Protocol::amqp: return "messaging_system";
        default: return "virtual_node";
    }
}

table::Uint128 address_key(const Endpoint& endpoint) {
    return std::bit_cast<table::Uint128>(endpoint.address);
}

bool is_loopback_endpoint(const Endpoint& endpoint) {
    constexpr std::array<uint8_t, 16> IPV6_LOOPBACK = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1};
    return endpoint.family == AF_INET ? endpoint.address[0] == 127 : endpoint.address == IPV6_LOOPBACK;
}

/// Loopback and wildcard addresses exist once in each network namespace.
RequestPairs::EndpointKey endpoint_key(const Endpoint& endpoint, uint64_t netns_inode) {
    const bool is_per_namespace = is_loopback_endpoint(endpoint) || address_key(endpoint) == table::Uint128{};
    return {address_key(endpoint), endpoint.port, is_per_namespace ? netns_inode : 0};
}

RequestPairs::EndpointKey client_key(const ObservedRequest& request) {
    const Endpoint& client = request.role == Role::client ? request.local : request.remote;
    // An unconnected UDP socket has no local address.
    return request.protocol == Protocol::dns ? endpoint_key({.port = client.port}, 0)
                                             : endpoint_key(client, request.netns_inode);
}

/// The name of a server that is not captured.
std::string external_name(const ObservedRequest& request, const ServiceMetrics::Names& names) {
    if (!request.host.empty()) return std::string(request.host);
    std::string address = address_text(request.remote);
    if (request.remote.port == 0) return address;
    if (const auto host = names.host(address)) return fmt::format("{}:{}", *host, request.remote.port);
    return request.remote.family == AF_INET6 ? fmt::format("[{}]:{}", address, request.remote.port)
                                             : fmt::format("{}:{}", address, request.remote.port);
}

}  // namespace

ServiceMetrics::ServiceMetrics(std::string node, uint64_t routes_max, ingest::MetricSink sink)
    : node_(std::move(node)),
      routes_max_(routes_max),
      span_budget_{.max = ROWS_MAX},
      edge_budget_{.max = ROWS_MAX},
      spans_(trend::span_family(), span_budget_),
      edges_(trend::edge_family(), edge_budget_),
      writer_(std::move(sink), INTERVAL_MS) {}

void ServiceMetrics::observe(const ExchangeSide& side, const Exchange& exchange) {
    if (exchange.operation.empty()) return;
    if (exchange.status_unknown) capture_unknown_status_requests.add();
    const std::lock_guard lock(mutex_);
    if (queue_->requests.size() >= QUEUE_MAX) return capture_uncounted_requests.add();
    queue_->requests.push_back({side, queue_->keep(exchange.operation), queue_->keep(exchange.path),
                                queue_->keep(exchange.host), std::max<int64_t>(exchange.end_ns - exchange.start_ns, 0),
                                exchange.failed});
}

std::string_view ServiceMetrics::Queue::keep(std::string_view text) {
    text = text.substr(0, TEXT_BYTES_MAX);
    char* copy = static_cast<char*>(memory.allocate(text.size(), 1));
    return {copy, table::copy_text(text, copy)};
}

ServiceMetrics::Service* ServiceMetrics::find_service(std::string_view name, int64_t now_ms) {
    auto found = services_.find(name);
    if (found == services_.end()) {
        if (services_.size() >= SERVICES_MAX) return nullptr;
        found = services_.emplace(name, Service()).first;
    }
    found->second.active_ms = now_ms;
    return &found->second;
}

bool ServiceMetrics::is_instrumented(std::string_view name, int64_t now_ms) const {
    const auto service = services_.find(name);
    return service != services_.end() && service->second.instrumented_until_ms > now_ms;
}

void ServiceMetrics::note_local_addresses(const Queue& queued, int64_t now_ms) {
    std::optional<Address> last;
    for (const ObservedRequest& request : queued.requests) {
        if (request.local.family == AF_UNIX) continue;
        const Address local = address_key(request.local);
        if (std::exchange(last, local) != local && local_addresses_.size() < ENDPOINTS_MAX)
            local_addresses_[local] = now_ms;
    }
}

void ServiceMetrics::count(const Names& names, int64_t now_ms) {
    auto queued = std::make_unique<Queue>();
    {
        const std::lock_guard lock(mutex_);
        queued.swap(queue_);
    }
    std::map<table::Uint128, std::pair<std::string, Service*>> by_process;
    note_local_addresses(*queued, now_ms);
    // Servers come first, so that their clients find them.
    for (const Role role : {Role::server, Role::client}) {
        for (const ObservedRequest& request : queued->requests) {
            if (request.role != role) continue;
            auto& [name, service] = by_process[request.upid];
            if (name.empty()) {
                name = service_name_of(names.process(request.upid).get());
                service = find_service(name, now_ms);
            }
            if (service == nullptr) {
                capture_uncounted_requests.add();
                continue;
            }
            if (request.exports_spans && !request.failed) service->instrumented_until_ms = now_ms + IDLE_MS;
            if (role == Role::server)
                count_served(name, *service, request, now_ms);
            else
                count_call(name, *service, request, names, now_ms);
        }
    }
    pairs_.expire(now_ms, [&](const RequestPairs::Side& served) {
        if (is_instrumented(served.server, now_ms)) return;
        ObservedRequest request{};
        request.failed = served.failed;
        count_edge({"user", served.server, "virtual_node", "client"}, request, served.duration_ns, now_ms);
    });
}

std::string_view ServiceMetrics::operation_of(Service& service, const ObservedRequest& request) {
    operation_ = request.operation;
    if (!request.path.empty()) service.routes.add_and_append_route(request.path, operation_ += ' ');
    if (service.operations.size() >= routes_max_ && !service.operations.contains(operation_)) return "";
    service.operations[operation_] = service.active_ms;
    return operation_;
}

trend::Row* ServiceMetrics::row_of(trend::RowTable& table, std::initializer_list<std::string_view> labels) {
    if (trend::Row* row = table.find_known(labels)) return row;
    key_.clear();
    for (const std::string_view label : labels)
        trend::put_label(key_, label);
    if (trend::Row* row = table.find(key_)) {
        table.keep_known(labels, key_);
        return row;
    }
    const bool is_overflow = !std::prev(labels.end(), 2)->empty();
    return (is_overflow ? table.has_room_for_overflow() : table.has_room(key_)) ? &table.at(key_) : nullptr;
}

void ServiceMetrics::count_served(std::string_view name,
                                  Service& service,
                                  const ObservedRequest& request,
                                  int64_t now_ms) {
    if (const auto key = endpoint_key(request.local, request.netns_inode);
        listeners_.size() < ENDPOINTS_MAX || listeners_.contains(key)) {
        Listener& listener = listeners_[key];
        if (listener.service != name) listener.service = name;
        listener.active_ms = now_ms;
    }
    const bool has_local_client = is_local(request.remote);
    if (has_local_client)
        pairs_.add(client_key(request), {std::string(name), false, request.failed, request.duration_ns, now_ms});
    if (service.instrumented_until_ms > now_ms) return;
    if (!has_local_client) count_edge({"user", name, "virtual_node", "client"}, request, request.duration_ns, now_ms);

    const std::string_view operation = operation_of(service, request);
    const std::string_view kind = trend::kind_label(model::SpanKind::server);
    const std::string_view status = request.failed ? "STATUS_CODE_ERROR" : "STATUS_CODE_UNSET";
    trend::Row* row = operation.empty() ? nullptr : row_of(spans_, {name, operation, kind, status, "", node_});
    if (row == nullptr) row = row_of(spans_, {name, "", kind, status, "true", node_});
    if (row == nullptr) return capture_uncounted_requests.add();
    trend::count_span(*row, request.duration_ns);
    row->changed_ms = now_ms;
}

void ServiceMetrics::count_call(
    std::string_view name, const Service& service, const ObservedRequest& request, const Names& names, int64_t now_ms) {
    const std::string_view server = server_at(request.remote, request.netns_inode);
    // Behind NAT, a captured server has another address than the one that was called.
    const bool may_be_captured =
        !server.empty() || !(request.remote.family == AF_UNIX || is_loopback_endpoint(request.remote));
    std::optional<int64_t> server_ns;
    if (may_be_captured)
        server_ns =
            pairs_.add(client_key(request), {std::string(server), true, request.failed, request.duration_ns, now_ms});
    if (service.instrumented_until_ms > now_ms) return;
    if (server.empty())
        return count_edge({name, external_name(request, names), connection_type(request.protocol), "server"}, request,
                          request.duration_ns, now_ms);
    // The server's own span already counts as a call from `user`.
    if (is_instrumented(server, now_ms)) return;
    count_edge({name, server, "", ""}, request, server_ns.value_or(request.duration_ns), now_ms);
}

bool ServiceMetrics::is_local(const Endpoint& endpoint) const {
    return endpoint.family == AF_UNIX || is_loopback_endpoint(endpoint) ||
           local_addresses_.contains(address_key(endpoint));
}

std::string_view ServiceMetrics::server_at(const Endpoint& endpoint, uint64_t netns_inode) const {
    auto found = listeners_.find(endpoint_key(endpoint, netns_inode));
    // A UDP server can be bound to all addresses.
    if (found == listeners_.end() && endpoint.port != 0 && is_local(endpoint))
        found = listeners_.find(endpoint_key({.port = endpoint.port}, netns_inode));
    return found == listeners_.end() ? std::string_view() : found->second.service;
}

void ServiceMetrics::count_edge(std::array<std::string_view, 4> labels,
                                const ObservedRequest& request,
                                int64_t server_ns,
                                int64_t now_ms) {
    trend::Row* row = row_of(edges_, {labels[0], labels[1], labels[2], labels[3], "", node_});
    if (row == nullptr) row = row_of(edges_, {"", "", "", "", "true", node_});
    if (row == nullptr) return;
    const auto client_ns = request.role == Role::client ? std::optional(request.duration_ns) : std::nullopt;
    trend::count_call(*row, {.failed = request.failed, .client_ns = client_ns, .server_ns = server_ns});
    row->changed_ms = now_ms;
}

/// Requests that were counted before their service's first spans arrived are dropped, unless they are already written.
void ServiceMetrics::drop_instrumented(trend::RowTable& table, int64_t now_ms) {
    for (auto& [key, row] : table.rows())
        if (is_instrumented(table.owner_of(key), now_ms)) row.changed_ms = 0;
    table.forget_before(now_ms - IDLE_MS);
}

void ServiceMetrics::write(const std::vector<std::string>& instrumented, int64_t now_ms) {
    for (const std::string& name : instrumented)
        if (const auto service = services_.find(name); service != services_.end())
            service->second.instrumented_until_ms = now_ms + IDLE_MS;
    for (trend::RowTable* table : {&spans_, &edges_}) {
        drop_instrumented(*table, now_ms);
        writer_.write(model::DEFAULT_TENANT, *table, now_ms);
    }
    const int64_t idle_ms = now_ms - IDLE_MS;
    std::erase_if(services_, [&](const auto& entry) { return entry.second.active_ms < idle_ms; });
    for (auto& [name, service] : services_)
        std::erase_if(service.operations, [&](const auto& entry) { return entry.second < idle_ms; });
    std::erase_if(listeners_, [&](const auto& entry) { return entry.second.active_ms < idle_ms; });
    std::erase_if(local_addresses_, [&](const auto& entry) { return entry.second < idle_ms; });
}

}  // namespace belfry::capture
