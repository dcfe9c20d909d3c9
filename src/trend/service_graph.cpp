#include "trend/service_graph.h"

#include "base/bytes.h"
#include "model/span_parts.h"
#include "model/span_text.h"
#include "trend/late_spans.h"
#include "trend/opt_out.h"
#include "trend/peer.h"
#include "trend/stats.h"

namespace belfry::trend {
namespace {

using model::SpanKind;

constexpr std::string_view MESSAGING = "messaging_system";
constexpr std::string_view DATABASE = "database";
constexpr std::string_view VIRTUAL = "virtual_node";
constexpr std::string_view USER = "user";
constexpr std::string_view OTHER = "(other)";
constexpr int COVERED_LEVELS_MAX = 4;   // bounds the recursion
constexpr int WRAPPER_LEVELS_MAX = 64;  // likewise

uint64_t bytes_of(const Node& node) {
    constexpr uint64_t MAP_ENTRY_BYTES = 64;
    return MAP_ENTRY_BYTES + sizeof node + 3 * node.key.size();
}

/// Spans usually share a few nodes. If each has its own, they take more memory than the spans.
uint64_t node_bytes_max(const WindowBudget& budget) {
    return (1 << 20) + 32 * budget.max;
}

bool calls(SpanKind kind) {
    return kind == SpanKind::client || kind == SpanKind::producer;
}
bool answers(SpanKind kind) {
    return kind == SpanKind::server || kind == SpanKind::consumer;
}

bool is_internal(SpanKind kind) {
    return !calls(kind) && !answers(kind);
}

/// 0 without a span id.
uint64_t id_of(const model::TraceId& trace, const model::SpanId& span) {
    if (span == model::SpanId{}) return 0;
    std::array<char, sizeof trace + sizeof span> bytes;
    std::memcpy(bytes.data(), trace.data(), sizeof trace);
    std::memcpy(bytes.data() + sizeof trace, span.data(), sizeof span);
    return hash64({bytes.data(), bytes.size()}) | 1;
}

/// The ID of the entry for a consumer's link. It is no span's parent.
uint64_t link_id(const WaitingSpan& consumer, uint64_t producer) {
    return (consumer.id + 2 * producer) | 1;
}

/// Waits like a child of the span that it reports on, so the two find each other in either order.
WaitingSpan error_part_of(const model::Span& part, int64_t time_ms) {
    const uint64_t id = id_of(part.trace_id, part.span_id);
    return {
        .id = (id + 2) | 1, .caller = id, .time_ms = time_ms, .kind = part.kind, .delegated = true, .error_part = true};
}

/// A process may report its scope on only some spans, and spans from an older checkpoint have none.
bool share_service(const WaitingSpan& a, const WaitingSpan& b) {
    const auto is_unscoped = [](const Node* node) { return node->name_space.empty() && node->environment.empty(); };
    return a.service == b.service ||
           (a.service->name == b.service->name && (is_unscoped(a.service) || is_unscoped(b.service)));
}

/// Whether a parent and its child are two layers of instrumentation for one request or message.
bool wraps(const WaitingSpan& outer, const WaitingSpan& inner) {
    return answers(outer.kind) && outer.kind == inner.kind && share_service(outer, inner) && outer.id != inner.id &&
           !inner.link && !inner.error_part;
}

/// Whether a parent and its child may be on the way from one server span to another, with internal spans between them.
bool leads_to_server(const WaitingSpan& parent, const WaitingSpan& child) {
    return share_service(parent, child) &&
           (child.above_server || (child.kind == SpanKind::server && is_internal(parent.kind)));
}

/// Zipkin's way: the server's span has the id of the client's.
bool shares_id(const model::SpanBatch& batch, const model::Span& span) {
    const auto attributes = batch.attributes_of(span.attributes);
    return std::any_of(attributes.begin(), attributes.end(),
                       [](const model::Attribute& a) { return a.key == "zipkin.shared" && a.value.boolean; });
}

}  // namespace

Node* ServiceGraph::use(std::string_view name, ServiceScope scope) {
    std::string_view key = name;
    if (!scope.name_space.empty() || !scope.environment.empty())
        key = key_.assign(name).append(1, '\0').append(scope.name_space).append(1, '\0').append(scope.environment);
    Node*& node = recent_nodes_[sampled_hash(key) % recent_nodes_.size()];
    if (node == nullptr || node->key != key) {
        auto at = nodes_.find(key);
        if (at == nodes_.end()) {
            Node added{std::string(name), 0, std::string(scope.name_space), std::string(scope.environment),
                       std::string(key)};
            at = nodes_.try_emplace(std::string(key), std::move(added)).first;
            node_bytes_ += bytes_of(at->second);
        }
        node = &at->second;
    }
    ++node->uses;
    return node;
}

void ServiceGraph::release(Node* node) {
    if (node == nullptr || --node->uses > 0) return;
    recent_nodes_[sampled_hash(node->key) % recent_nodes_.size()] = nullptr;
    node_bytes_ -= bytes_of(*node);
    nodes_.erase(nodes_.find(node->key));
}

void ServiceGraph::count(const Call& call) {
    if (!counting_) return;
    const auto make_key = [&](const Call& of, std::string_view overflow) {
        key_.clear();
        put_label(key_, of.client.name);
        put_label(key_, of.server.name);
        put_sized(key_, of.type);
        put_sized(key_, of.virtual_node);
        put_sized(key_, overflow);
        for (const ServiceScope& scope : {of.client.scope, of.server.scope}) {
            put_label(key_, scope.name_space);
            put_label(key_, scope.environment);
        }
    };
    const std::string_view labels[] = {call.client.name,
                                       call.server.name,
                                       call.type,
                                       call.virtual_node,
                                       "",
                                       call.client.scope.name_space,
                                       call.client.scope.environment,
                                       call.server.scope.name_space,
                                       call.server.scope.environment};
    Row* known = table_.find_known(labels);
    if (known == nullptr) {
        make_key(call, "");
        if (table_.find(key_) == nullptr && !table_.has_room(key_)) {
            trend_overflow_calls.add();
            // The service that reached its limit keeps its name, so its totals stay correct.
            if (call.virtual_node == "client")
                make_key({.client = {OTHER}, .server = call.server, .type = VIRTUAL, .virtual_node = "client"}, "true");
            else
                make_key({.client = call.client, .server = {OTHER}, .type = VIRTUAL, .virtual_node = "server"}, "true");
            if (table_.find(key_) == nullptr && !table_.has_room_for_overflow()) make_key({}, "true");
        }
        known = &table_.at(key_);
        table_.keep_known(labels, key_);
    }
    count_call(table_.counts_of(*known, call.late_slot), {call.failed, call.client_ns, call.server_ns});
    known->changed_ms = time_ms_;
}

void ServiceGraph::correct(const WaitingSpan& span, size_t cell) {
    if (!counting_) return;
    key_.clear();
    put_label(key_, span.service->name);
    put_sized(key_, kind_label(span.kind));
    put_label(key_, span.service->name_space);
    put_label(key_, span.service->environment);
    if (corrections_.find(key_) == nullptr && !corrections_.has_room(key_)) return;
    Row& row = corrections_.at(key_);
    Counts& counts = corrections_.counts_of(row, span.late_slot);
    ++counts.cells[CORRECTIONS];
    ++counts.cells[cell];
    row.changed_ms = time_ms_;
}

RequestAdjustment* ServiceGraph::adjustment_of(const WaitingSpan& span) {
    Row* row = counting_ && span_rows_ != nullptr ? span_rows_->find_by_id(span.row_id) : nullptr;
    return row == nullptr ? nullptr : &span_rows_->counts_of(*row, span.late_slot).adjustment;
}

void ServiceGraph::add_request_errors(const WaitingSpan& span, int64_t errors) {
    if (RequestAdjustment* adjustment = adjustment_of(span)) adjustment->errors += static_cast<uint64_t>(errors);
}

void ServiceGraph::move_request(WaitingSpan& span, uint64_t row_id, int levels) {
    if (span.row_id == row_id || levels == 0) return;
    const bool has_error = answers(span.kind) && span.failed && !span.inner_failed;
    if (has_error) add_request_errors(span, -1);
    const uint64_t previous = std::exchange(span.row_id, row_id);
    if (has_error) add_request_errors(span, 1);
    window_.each_with_id(span.caller, [&](WaitingSpan& outer) {
        if (outer.row_id == previous && (outer.wrapper || outer.above_server)) move_request(outer, row_id, levels - 1);
        return false;
    });
}

bool ServiceGraph::add_error(WaitingSpan& span, WaitingSpan& part) {
    if (part.service->name != span.service->name && part.service->name != model::UNKNOWN_SERVICE) return false;
    if ((calls(part.kind) || answers(part.kind)) && part.kind != span.kind) return false;
    part.has_caller = true;
    if (span.failed) return true;
    span.failed = true;
    if (!span.inner_failed) correct(span, LATE_ERRORS);
    if (!span.inner_failed && !span.above_server) add_request_errors(span, 1);
    window_.each_with_id(span.caller, [&](WaitingSpan& outer) {
        if (wraps(outer, span)) nest_answer(outer, span);
        if (span.kind == SpanKind::server && leads_to_server(outer, span))
            nest_across_internal(outer, true, span.row_id);
        return false;
    });
    return true;
}

/// The inner spans are the calls, because one `receive` span may have many `process` spans. An error that only the outer span
/// reports still counts.
void ServiceGraph::nest_answer(WaitingSpan& outer, const WaitingSpan& inner) {
    if (!outer.wrapper) {
        correct(outer, WRAPPER_CALLS);
        if (RequestAdjustment* adjustment = adjustment_of(outer)) adjustment->excluded.add(outer.duration_ns);
        move_request(outer, inner.row_id, WRAPPER_LEVELS_MAX);
    }
    if (outer.failed && inner.failed && !outer.inner_failed) {
        correct(outer, WRAPPER_ERRORS);
        add_request_errors(outer, -1);
    }
    outer.wrapper = true;
    outer.inner_failed = outer.inner_failed || inner.failed;
    outer.delegated = outer.delegated || inner.linked;
}

void ServiceGraph::nest_across_internal(WaitingSpan& parent, bool failed, uint64_t row_id) {
    for (WaitingSpan* next = &parent; next != nullptr;) {
        WaitingSpan& span = *std::exchange(next, nullptr);
        if (span.kind == SpanKind::server) return nest_answer(span, {.row_id = row_id, .failed = failed});
        if (!is_internal(span.kind) || (span.above_server && (span.above_failed || !failed))) return;
        span.row_id = row_id;
        span.above_server = true;
        span.above_failed = failed;
        window_.each_with_id(span.caller, [&](WaitingSpan& outer) {
            if (share_service(outer, span)) next = &outer;
            return next != nullptr;
        });
    }
}

void ServiceGraph::cover(WaitingSpan& call, int levels) {
    if (call.covered || call.database || levels == 0) return;
    call.covered = call.delegated = true;
    window_.each_called_by(call.id, [&](WaitingSpan& inner) {
        if (calls(inner.kind) && share_service(inner, call)) cover(inner, levels - 1);
        return false;
    });
}

/// The inner spans are the calls, except for the requests that carry out a database call or send a message.
void ServiceGraph::nest_call(WaitingSpan& outer, WaitingSpan& inner) {
    const bool sends = outer.kind == SpanKind::producer && outer.peer != nullptr && inner.kind == SpanKind::client;
    if (sends || outer.covered || (outer.database && !inner.database)) return cover(inner, COVERED_LEVELS_MAX);
    outer.delegated = true;
    if (outer.counted && !inner.counted && !inner.delegated) {  // the outer span arrived first and stands for this one
        outer.counted = false;
        inner.counted = true;
    }
    if (inner.peer == nullptr && outer.peer != nullptr) inner.peer = use(outer.peer->name);
}

/// Whether `caller` is who `called` looks for.
bool ServiceGraph::pair(WaitingSpan& caller, WaitingSpan& called) {
    if (called.error_part) return add_error(caller, called);
    if (wraps(caller, called)) nest_answer(caller, called);
    if (leads_to_server(caller, called))
        nest_across_internal(caller, called.above_server ? called.above_failed : called.failed, called.row_id);
    const bool by_call = calls(caller.kind);
    // A gateway or a service without server spans: the caller's child is in another service, but does not answer.
    const bool indirect = by_call && !answers(called.kind);
    if (indirect && share_service(caller, called)) {
        if (calls(called.kind)) nest_call(caller, called);
        return false;
    }
    called.has_caller = true;
    // The parent accounts for the call. A link beside it is another message only if it points to a span that sent one.
    if (called.beside_parent && !by_call) return true;
    // Such children are one call, also together with their own server span if that shares the client's ID.
    if (caller.kind == SpanKind::client && (indirect ? caller.answered : caller.indirect && called.caller == called.id))
        return true;
    caller.indirect = caller.indirect || indirect;
    if (by_call)
        caller.answered = true;
    else if (share_service(caller, called))
        return true;
    if (caller.database) return true;
    if (called.eponymous) called.counted = true;
    const bool is_own_call = !by_call && calls(called.kind);  // the child is the whole call; its parent does more
    const bool message = caller.kind == SpanKind::producer || called.kind == SpanKind::consumer;
    count({.client = end_of(caller.service),
           .server = end_of(called.service),
           .type = message ? MESSAGING : "",
           .virtual_node = "",
           .failed = called.failed || (caller.failed && !is_own_call),
           .client_ns = by_call ? std::optional(caller.duration_ns) : std::nullopt,
           .server_ns = indirect && !message ? caller.duration_ns : called.duration_ns,
           .late_slot = called.late_slot});
    return true;
}

void ServiceGraph::find_others(WaitingSpan& span) {
    if (span.caller != 0 && !span.has_caller)
        window_.each_with_id(span.caller, [&](WaitingSpan& other) { return &other != &span && pair(other, span); });
    window_.each_called_by(span.id, [&](WaitingSpan& other) {
        if (&other != &span && !other.has_caller) (void)pair(span, other);
        return false;
    });
}

/// A request without a caller is counted here.
WaitingSpan ServiceGraph::read(const model::SpanBatch& batch, const model::Span& span, const Node* service) {
    WaitingSpan out{.id = id_of(span.trace_id, span.span_id),
                    .time_ms = time_ms_,
                    .duration_ns = model::duration_ns_of(span),
                    .late_slot = late_slot_of(span, time_ms_),
                    .kind = span.kind,
                    .failed = span.status == model::SpanStatus::error};
    // Some tracers mark a root span by making it its own parent. A server span may also share its client's ID that way.
    const bool is_marked_root = span.parent_id == span.span_id && !answers(span.kind);
    out.caller = shares_id(batch, span) ? out.id : is_marked_root ? 0 : id_of(span.trace_id, span.parent_id);
    if (calls(span.kind)) {
        const Peer peer = peer_of_call(batch, span);
        out.database = out.answered = peer.kind == Peer::Kind::database;
        // Datadog gives a database call the service name of the database, and its caller is the parent's service. Without
        // such a parent, the service and its database just share a name, and the system tells them apart.
        out.eponymous = out.database && peer.name == service->name;
        if (peer.kind != Peer::Kind::unknown)
            out.peer = use(out.eponymous && !peer.system.empty() ? peer.system : peer.name);
    } else if (answers(span.kind)) {
        const Peer peer = peer_of_answer(batch, span);
        if (out.caller == 0 && span.kind == SpanKind::server) {
            out.has_caller = true;
            count({{peer.name.empty() ? USER : peer.name},
                   end_of(service),
                   VIRTUAL,
                   "client",
                   out.failed,
                   std::nullopt,
                   out.duration_ns,
                   out.late_slot});
        } else if (!peer.name.empty()) {
            out.peer = use(peer.name);  // a root consumer waits too: its child may link to the producer
        } else if (out.caller == 0 && span.links.count == 0) {
            out.has_caller = true;
        }
    }
    return out;
}

bool ServiceGraph::links_are_counted(WaitingSpan& consumer, uint64_t& parent_caller) {
    let_wait();
    if (!waits()) return false;
    bool counted = false;
    window_.each_with_id(consumer.caller, [&](const WaitingSpan& outer) {
        if (!wraps(outer, consumer)) return false;
        counted = outer.linked;
        parent_caller = outer.caller;
        return true;
    });
    window_.each_called_by(consumer.id, [&](const WaitingSpan& inner) {
        if (!wraps(consumer, inner) || !inner.linked) return false;
        counted = true;
        window_.each_with_id(link_id(inner, consumer.caller), [&](const WaitingSpan& entry) {
            consumer.has_caller = consumer.has_caller || entry.link;  // the child links to this span's parent
            return true;
        });
        return false;
    });
    return counted;
}

void ServiceGraph::read_links(const model::SpanBatch& batch, const model::Span& span, WaitingSpan& consumer) {
    uint64_t parent_caller = 0;
    if (links_are_counted(consumer, parent_caller)) return;
    for (const model::SpanLink& link : batch.links_of(span)) {
        WaitingSpan message = consumer;
        message.caller = id_of(link.trace_id, link.span_id);
        if (message.caller == 0 || message.caller == consumer.caller || message.caller == parent_caller) continue;
        message.id = link_id(consumer, message.caller);
        message.link = true;
        message.beside_parent = consumer.caller != 0;
        message.linked = false;
        consumer.linked = true;
        ++message.service->uses;
        if (message.peer != nullptr) ++message.peer->uses;
        read_.push_back(message);
    }
}

void ServiceGraph::add(const model::SpanBatch& batch,
                       int64_t time_ms,
                       bool counting,
                       std::span<const uint8_t> skipped) {
    add(batch, {senders_of(batch), std::vector<uint64_t>(batch.spans.size())}, time_ms, counting, skipped);
}

void ServiceGraph::add(const model::SpanBatch& batch,
                       const ResolvedSpans& resolved,
                       int64_t time_ms,
                       bool counting,
                       std::span<const uint8_t> skipped) {
    time_ms_ = time_ms;
    counting_ = counting;
    uint32_t scope = UINT32_MAX;
    Node* service = nullptr;  // in use while the scope's spans are read
    bool is_excluded = false;
    for (size_t i = 0; i < batch.spans.size(); ++i) {
        const model::Span& span = batch.spans[i];
        const bool is_part = !skipped.empty() && skipped[i] != 0;
        if (is_part && span.status != model::SpanStatus::error) continue;
        if (span.scope != scope) {
            scope = span.scope;
            const Sender& sender = resolved.senders[batch.scopes[scope].resource];
            release(std::exchange(service, use(sender.service, sender.scope)));
            is_excluded = has_opted_out(batch, span);
        }
        if (is_excluded) continue;
        WaitingSpan waiting = is_part ? error_part_of(span, time_ms) : read(batch, span, service);
        waiting.row_id = resolved.row_ids[i];
        waiting.service = service;
        ++service->uses;
        if (span.kind == SpanKind::consumer && !is_part) read_links(batch, span, waiting);
        window_.prefetch(waiting);
        read_.push_back(waiting);
        if (read_.size() >= READ_AHEAD) let_wait();
    }
    let_wait();
    release(service);
}

void ServiceGraph::let_wait() {
    for (const WaitingSpan& span : read_)
        window_.prefetch_places(span);
    for (const WaitingSpan& span : read_) {
        while ((budget_.used >= budget_.max || node_bytes_ > node_bytes_max(budget_)) && waits()) {
            if (counting_) trend_settled_early.add();
            settle_oldest();
        }
        ++budget_.used;
        WaitingSpan& added = window_.push(span);
        find_others(added);
        if (!added.database || added.delegated || added.counted || added.eponymous) continue;
        added.counted = true;
        count({end_of(added.service), end_of(added.peer), DATABASE, "", added.failed, added.duration_ns,
               added.duration_ns, added.late_slot});
    }
    read_.clear();
}

void ServiceGraph::settle_oldest() {
    const WaitingSpan span = window_.oldest();
    const bool client = calls(span.kind);
    const bool unpaired = client ? !span.answered : answers(span.kind) && !span.has_caller && !span.linked;
    if (unpaired && !span.delegated) {
        if (span.peer == nullptr) {
            if (counting_) (client ? trend_unpaired_clients : trend_unpaired_servers).add();
        } else if (client) {
            count({end_of(span.service), end_of(span.peer), span.kind == SpanKind::producer ? MESSAGING : VIRTUAL,
                   "server", span.failed, span.duration_ns, span.duration_ns, span.late_slot});
        } else {
            count({end_of(span.peer), end_of(span.service), span.kind == SpanKind::consumer ? MESSAGING : VIRTUAL,
                   "client", span.failed, std::nullopt, span.duration_ns, span.late_slot});
        }
    }
    if (span.eponymous && !span.delegated && !span.counted)  // no parent in another service came
        count({end_of(span.service), end_of(span.peer), DATABASE, "", span.failed, span.duration_ns, span.duration_ns,
               span.late_slot});
    window_.pop();
    --budget_.used;
    release(span.service);
    release(span.peer);
}

void ServiceGraph::settle(int64_t before_ms, int64_t time_ms, bool counting) {
    time_ms_ = time_ms;
    counting_ = counting;
    while (waits() && window_.oldest().time_ms < before_ms)
        settle_oldest();
}

}  // namespace belfry::trend
