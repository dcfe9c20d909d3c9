#include "capture/service_metrics.h"

#include "base/bytes.h"
#include "capture/endpoint.h"
#include "capture/stats.h"
#include "table/short_text.h"

#include <sys/socket.h>

#include <bit>

namespace belfry::capture {
namespace {

constexpr size_t QUEUE_MAX = 65'536;  // a second of the highest supported rate
constexpr size_t TEXT_BYTES_MAX = 256;
constexpr size_t SERVERS_MAX = 500;
constexpr size_t ENDPOINTS_MAX = 10'000;
constexpr uint64_t ROWS_MAX = 2000;  // of each family; a row has 25 to 43 series
constexpr int64_t IDLE_MS = 600'000;
constexpr int64_t FIRST_SPANS_MS = 15'000;  // SDKs export every 5 s, and a collector adds its own batching
constexpr size_t OVERFLOW_LABEL = 4;        // its position in the span and edge families

trend::Row& row_at(trend::RowTable& table, std::initializer_list<std::string_view> labels) {
    std::string key;
    for (const std::string_view label : labels)
        trend::put_label(key, label);
    return table.at(key);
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

/// The name of a server that is not captured.
std::string external_name(const ObservedRequest& request, const ServiceMetrics::Names& names) {
    if (!request.host.empty()) return std::string(request.host);
    std::string address = address_text(request.remote);
    if (request.remote.port == 0) return address;
    if (const auto host = names.host(address)) return fmt::format("{}:{}", *host, request.remote.port);
    return request.remote.family == AF_INET6 ? fmt::format("[{}]:{}", address, request.remote.port)
                                             : fmt::format("{}:{}", address, request.remote.port);
}

/// Empty if the server of the edge is not a captured process.
std::string_view captured_server_of(std::string_view edge_key) {
    const auto [client, server, connection_type, virtual_node] = trend::RowTable::leading_labels(edge_key);
    return connection_type.empty() ? server : "";
}

}  // namespace

ServiceMetrics::ServiceMetrics(
    std::string node, uint64_t routes_max, ingest::MetricSink sink, int64_t start_ms, bool is_forwarded)
    : node_(std::move(node)),
      routes_max_(routes_max),
      is_forwarded_(is_forwarded),
      span_budget_{.max = ROWS_MAX},
      edge_budget_{.max = ROWS_MAX},
      unparsed_budget_{.max = ROWS_MAX},
      spans_(trend::span_family(), span_budget_),
      edges_(trend::edge_family(), edge_budget_),
      untraced_calls_(trend::untraced_call_family(), edge_budget_),
      writer_(std::move(sink), INTERVAL_MS, start_ms) {}

bool ServiceMetrics::observe(const ExchangeSide& side, const Exchange& exchange) {
    if (exchange.failed && side.protocol == Protocol::tls && side.role == Role::client)
        observe_failed_connect(side, EPROTO);
    if (exchange.operation.empty()) return false;
    if (exchange.status_unknown) capture_unknown_status_requests.add();
    const std::lock_guard lock(mutex_);
    if (queue_->requests.size() >= QUEUE_MAX) {
        capture_uncounted_requests.add();
        return true;
    }
    queue_->requests.push_back({side, queue_->keep(exchange.operation),
                                queue_->keep(exchange.route.empty() ? exchange.path : exchange.route),
                                queue_->keep(exchange.host), std::max<int64_t>(exchange.end_ns - exchange.start_ns, 0),
                                exchange.failed, exchange.may_lack_route});
    queue_->requests.back().status_unknown = exchange.status_unknown && !exchange.failed;
    queue_->requests.back().has_route = !exchange.route.empty();
    queue_->requests.back().http_status = exchange.http_status;
    if (exchange.request_count > 1) {
        constexpr uint64_t REPEATS_MAX = 1'000'000;  // the count comes from the wire, and costs CPU
        const uint64_t repeats = std::min(exchange.request_count - 1, REPEATS_MAX - queue_->repeats);
        queue_->requests.back().repeats = static_cast<uint32_t>(repeats);
        queue_->repeats += repeats;
        capture_uncounted_requests.add(std::min<uint64_t>(exchange.request_count - 1 - repeats, UINT32_MAX));
    }
    return queue_->requests.size() >= QUEUE_MAX / 2;
}

void ServiceMetrics::observe_failed_connect(const ExchangeSide& side, int error) {
    const std::lock_guard lock(mutex_);
    if (queue_->requests.size() >= QUEUE_MAX) return capture_uncounted_requests.add();
    queue_->requests.push_back({side, "", "", "", 0, true, false, error});
}

void ServiceMetrics::observe_unseen(const ExchangeSide& side, const UnseenTraffic& traffic) {
    const std::lock_guard lock(mutex_);
    if (queue_->requests.size() >= QUEUE_MAX) return capture_uncounted_requests.add();
    queue_->requests.push_back({side});
    queue_->requests.back().unseen = traffic;
}

std::string_view ServiceMetrics::Queue::keep(std::string_view text) {
    text = text.substr(0, TEXT_BYTES_MAX);
    char* copy = static_cast<char*>(memory.allocate(text.size(), 1));
    return {copy, table::copy_text(text, copy)};
}

ServiceMetrics::Service* ServiceMetrics::find_service(std::string_view name, int64_t now_ms) {
    auto found = services_.find(name);
    if (found == services_.end()) found = services_.emplace(name, Service()).first;
    found->second.active_ms = now_ms;
    return &found->second;
}

bool ServiceMetrics::is_instrumented(std::string_view name, int64_t now_ms) const {
    const auto service = services_.find(name);
    return service != services_.end() && service->second.instrumented_until_ms > now_ms;
}

void ServiceMetrics::count(const Names& names, int64_t now_ms) {
    auto queued = std::make_unique<Queue>();
    {
        const std::lock_guard lock(mutex_);
        queued.swap(queue_);
    }
    std::map<table::Uint128, Party> parties = {{table::Uint128{}, Party()}};
    const auto party_of = [&](const table::Uint128& upid) -> Party& {
        const auto [entry, is_new] = parties.try_emplace(upid);
        Party& party = entry->second;
        if (!is_new) return party;
        const auto process = names.process(upid);
        party.identity.name = process == nullptr ? "unknown" : process->workload->short_service_name();
        if (process != nullptr) {
            party.identity.name_space = process->workload->service_namespace;
            party.identity.environment = process->workload->environment;
        }
        party.scope_hash = hash64(party.identity.name_space, hash64(party.identity.environment));
        party.service = find_service(party.identity.name, now_ms);
        return party;
    };
    for (const ObservedRequest& request : queued->requests) {
        Party& own = party_of(request.upid);
        if (own.service == nullptr) {
            capture_uncounted_requests.add(1 + request.repeats);
            continue;
        }
        if (request.unseen.unparsed_bytes > 0 || request.unseen.gaps > 0) {
            count_unseen(own, party_of(request.remote_upid), request, names, now_ms);
            continue;
        }
        if (request.exports_spans && !request.failed) {
            own.service->exporting_until_ms = now_ms + IDLE_MS;
            if (is_forwarded_ || has_spans_) own.service->instrumented_until_ms = now_ms + IDLE_MS;
        }
        if (own.service->instrumented_until_ms > now_ms) continue;
        for (uint32_t i = 0; i <= request.repeats; ++i) {
            if (request.role == Role::server)
                count_served(own, party_of(request.remote_upid), request, now_ms);
            else
                count_call(own, party_of(request.remote_upid), request, names, now_ms);
        }
    }
}

void ServiceMetrics::count_unseen(
    const Party& own, const Party& peer, const ObservedRequest& request, const Names& names, int64_t now_ms) {
    const bool is_traced = own.service->instrumented_until_ms > now_ms;
    if (request.unseen.gaps > 0 && !is_traced) {
        trend::Row& row = row_at(gaps_, {own.identity.name, own.identity.name_space, own.identity.environment, node_});
        row.cells[0] += request.unseen.gaps;
        row.changed_ms = now_ms;
    }
    // A captured client counts for both sides. Spans name the other peers of their service better than an address does.
    const bool is_client = request.role == Role::client;
    const bool is_captured = peer.service != nullptr;
    if (request.unseen.unparsed_bytes == 0 || (is_captured ? !is_client : is_traced)) return;
    const Identity other = is_captured ? peer.identity : Identity{is_client ? external_name(request, names) : "user"};
    const Identity& client = is_client ? own.identity : other;
    const Identity& server = is_client ? other : own.identity;
    const std::string_view reason = request.unseen.is_encrypted ? "encrypted" : "unsupported_protocol";
    trend::Row* row = row_of(
        unparsed_, {client.name, server.name, is_captured ? "" : "virtual_node",
                    is_captured ? ""
                    : is_client ? "server"
                                : "client",
                    "", client.name_space, client.environment, server.name_space, server.environment, reason, node_});
    if (row == nullptr) row = row_of(unparsed_, {"", "", "", "", "true", "", "", "", "", reason, node_});
    if (row == nullptr) return;
    row->cells[0] += request.unseen.unparsed_bytes;
    row->changed_ms = now_ms;
}

/// `operation` is null for the routes beyond a limit.
void ServiceMetrics::count_response(const Party& server, std::string_view name, Operation* operation, int status) {
    constexpr std::string_view CLASSES[] = {"1xx", "2xx", "3xx", "4xx", "5xx"};
    if (status < 100 || status >= 600) return;
    const auto index = static_cast<size_t>(status / 100 - 1);
    trend::Row* row = operation != nullptr ? operation->responses[index] : nullptr;
    const Identity& identity = server.identity;
    if (row == nullptr)
        row = &row_at(responses_,
                      {identity.name, identity.name_space, identity.environment, name, CLASSES[index], node_});
    if (operation != nullptr) operation->responses[index] = row;
    ++row->cells[0];
    row->changed_ms = server.service->active_ms;
}

trend::Row* ServiceMetrics::span_row(const Party& server, const ObservedRequest& request) {
    const size_t outcome = request.failed ? 1 : request.status_unknown ? 2 : 0;
    const auto row_named = [&](std::string_view operation) {
        constexpr std::string_view STATUSES[] = {"STATUS_CODE_UNSET", "STATUS_CODE_ERROR", "STATUS_CODE_UNKNOWN"};
        const std::string_view status = STATUSES[outcome];
        return row_of(
            spans_, {server.identity.name, operation, trend::kind_label(model::SpanKind::server), status,
                     operation.empty() ? "true" : "", server.identity.name_space, server.identity.environment, node_});
    };
    const auto overflow_row = [&] {
        count_response(server, "(other)", nullptr, request.http_status);
        return row_named("");
    };
    Service& service = *server.service;
    if (!service.is_server && server_count_ >= SERVERS_MAX) return nullptr;
    if (!std::exchange(service.is_server, true)) {
        ++server_count_;
        service.first_served_ms = service.active_ms;
    }
    operation_ = request.operation;
    if (request.may_lack_route) {  // a scanner's paths must not create routes
        (operation_ += ' ') += request.has_route ? std::string(request.path) : service.routes.route_of(request.path);
        if (!service.operations.contains(operation_)) operation_ = request.operation;
    } else if (request.has_route) {
        (operation_ += ' ') += request.path;
    } else if (!request.path.empty()) {
        service.routes.add_and_append_route(request.path, service.active_ms, operation_ += ' ');
    }
    if (service.operations.size() >= routes_max_ && !service.operations.contains(operation_)) return overflow_row();
    Operation& operation = service.operations[operation_];
    operation.active_ms = service.active_ms;
    if (std::exchange(operation.scope_hash, server.scope_hash) != server.scope_hash) operation.forget_rows();
    trend::Row*& row = operation.rows[outcome];
    if (row == nullptr) row = row_named(operation_);
    if (row == nullptr) return overflow_row();
    count_response(server, operation_, &operation, request.http_status);
    return row;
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
    const bool is_overflow = !labels.begin()[OVERFLOW_LABEL].empty();
    return (is_overflow ? table.has_room_for_overflow() : table.has_room(key_)) ? &table.at(key_) : nullptr;
}

void ServiceMetrics::count_served(Party& server, const Party& client, const ObservedRequest& request, int64_t now_ms) {
    const bool is_captured = client.service != nullptr;
    if (!is_captured || client.service->instrumented_until_ms <= now_ms) {
        if (std::exchange(server.last_client, &client) != &client)
            server.last_edge = is_captured
                                   ? edge_row(edges_, client.identity, server.identity, "", "", now_ms)
                                   : edge_row(edges_, {"user"}, server.identity, "virtual_node", "client", now_ms);
        trend::Row* edge = server.last_edge;
        if (edge != nullptr && is_captured && request.remote_traced)  // the client's side counts the call
            trend::add_server_duration(*edge, request.duration_ns);
        else if (edge != nullptr)
            trend::count_call(*edge, {.failed = request.failed, .server_ns = request.duration_ns});
    }

    trend::Row* row = span_row(server, request);
    if (row == nullptr) return capture_uncounted_requests.add();
    trend::count_span(*row, request.duration_ns);
    row->adjustment.unknown += request.status_unknown;
    row->changed_ms = now_ms;
}

void ServiceMetrics::count_call(
    const Party& client, const Party& server, const ObservedRequest& request, const Names& names, int64_t now_ms) {
    const Destination* to = destination_of(request, server, names, now_ms);
    if (to == nullptr) return;
    const bool is_captured = to->connection_type.empty();
    // The server's own span already counts as a call from `user`.
    const bool is_traced = is_captured && is_instrumented(to->server.name, now_ms);
    trend::CallOutcome call{.failed = request.failed};
    if (request.connect_error == 0) call.client_ns = request.duration_ns;
    if (!is_captured || is_traced || (!request.remote_traced && !request.failed)) call.server_ns = call.client_ns;
    if (trend::Row* edge = edge_row(is_traced ? untraced_calls_ : edges_, client.identity, to->server,
                                    to->connection_type, is_captured ? "" : "server", now_ms))
        trend::count_call(*edge, call);
}

const ServiceMetrics::Destination* ServiceMetrics::destination_of(const ObservedRequest& request,
                                                                  const Party& server,
                                                                  const Names& names,
                                                                  int64_t now_ms) {
    const DestinationKey key = {std::bit_cast<table::Uint128>(request.remote.address), request.remote.port,
                                is_loopback(request.remote) ? request.netns_inode : 0};
    const auto known = destinations_.find(key);
    const bool was_captured = known != destinations_.end() && known->second.connection_type.empty();
    // A client that races several addresses of a remote server cancels the slower attempts.
    if (request.connect_error != 0 &&
        (known == destinations_.end() || (request.connect_error == ECANCELED && !was_captured)))
        return nullptr;
    Destination& out = known != destinations_.end()           ? known->second
                       : destinations_.size() < ENDPOINTS_MAX ? destinations_[key]
                                                              : unlisted_;
    out.active_ms = now_ms;
    if (!server.identity.name.empty()) {
        if (out.server != server.identity) out.server = server.identity;
        out.connection_type = {};
    } else if (request.connect_error == 0 &&
               !(request.failed && was_captured)) {  // a hung server accepts no connection
        out.server = {external_name(request, names)};
        out.connection_type = connection_type(request.protocol);
    }
    return &out;
}

trend::Row* ServiceMetrics::edge_row(trend::RowTable& table,
                                     const Identity& client,
                                     const Identity& server,
                                     std::string_view connection_type,
                                     std::string_view virtual_node,
                                     int64_t now_ms) {
    trend::Row* row = row_of(table, {client.name, server.name, connection_type, virtual_node, "", client.name_space,
                                     client.environment, server.name_space, server.environment, node_});
    if (row == nullptr) row = row_of(table, {"", "", "", "", "true", "", "", "", "", node_});
    if (row != nullptr) row->changed_ms = now_ms;
    return row;
}

/// Requests that were counted before their service's first spans arrived are dropped, unless they are already written.
void ServiceMetrics::drop_instrumented(trend::RowTable& table, int64_t now_ms) {
    for (auto& [key, row] : table.rows())
        if (is_instrumented(table.owner_of(key), now_ms) ||
            (&table == &edges_ && is_instrumented(captured_server_of(key), now_ms)))
            row.changed_ms = 0;
    table.forget_before(now_ms - IDLE_MS - table.family().window_ms);
}

/// A request is captured before its span is exported, so the first requests of a service wait for its first spans.
void ServiceMetrics::hold_new_services(trend::RowTable& table, int64_t now_ms) {
    for (auto& [key, row] : table.rows()) {
        if (row.written && !row.is_held) continue;
        const auto service = services_.find(table.owner_of(key));
        row.is_held = service != services_.end() && std::abs(now_ms - service->second.first_served_ms) < FIRST_SPANS_MS;
    }
}

void ServiceMetrics::write(const std::vector<std::string>& instrumented, int64_t now_ms) {
    has_spans_ = !instrumented.empty();
    for (auto& [name, service] : services_)
        if (has_spans_)
            service.instrumented_until_ms = std::max(service.instrumented_until_ms, service.exporting_until_ms);
    for (const std::string& name : instrumented)
        if (const auto service = services_.find(name); service != services_.end())
            service->second.instrumented_until_ms = now_ms + IDLE_MS;
    requests_.collect(spans_, now_ms);
    std::vector<trend::RowTable*> tables = {&spans_, &edges_, &untraced_calls_, &responses_, &gaps_};
    for (trend::RowTable* table : requests_.tables()) {
        hold_new_services(*table, now_ms);
        tables.push_back(table);
    }
    for (trend::RowTable* table : tables)
        drop_instrumented(*table, now_ms);
    unparsed_.forget_before(now_ms - IDLE_MS);
    tables.push_back(&unparsed_);
    writer_.write(model::DEFAULT_TENANT, tables, now_ms);
    const int64_t idle_ms = now_ms - IDLE_MS;
    std::erase_if(services_, [&](const auto& entry) {
        const Service& service = entry.second;
        return service.active_ms < idle_ms ||
               (!service.is_server && std::max(service.instrumented_until_ms, service.exporting_until_ms) <= now_ms);
    });
    server_count_ = 0;
    for (auto& [name, service] : services_) {
        server_count_ += service.is_server;
        std::erase_if(service.operations, [&](const auto& entry) { return entry.second.active_ms < idle_ms; });
        for (auto& [operation_name, operation] : service.operations)
            operation.forget_rows();
    }
    std::erase_if(destinations_, [&](const auto& entry) { return entry.second.active_ms < idle_ms; });
}

}  // namespace belfry::capture
