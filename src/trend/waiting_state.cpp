#include "trend/service_graph.h"

namespace belfry::trend {
namespace {

/// Replaces each flag with `update(flag)`, in the stored order.
void update_flags(WaitingSpan& span, const auto& update) {
    span.failed = update(span.failed);
    span.database = update(span.database);
    span.eponymous = update(span.eponymous);
    span.has_caller = update(span.has_caller);
    span.answered = update(span.answered);
    span.indirect = update(span.indirect);
    span.linked = update(span.linked);
    span.link = update(span.link);
    span.beside_parent = update(span.beside_parent);
    span.delegated = update(span.delegated);
    span.covered = update(span.covered);
    span.counted = update(span.counted);
    span.wrapper = update(span.wrapper);
    span.inner_failed = update(span.inner_failed);
    span.above_server = update(span.above_server);
    span.above_failed = update(span.above_failed);
    span.error_part = update(span.error_part);
}

}  // namespace

void ServiceGraph::save_waiting(std::string& out) const {
    std::unordered_map<const Node*, uint64_t> numbers = {{nullptr, 0}};
    int64_t previous_ms = 0;
    put_varint(out, window_.size());
    window_.for_each([&](WaitingSpan span) {
        uint64_t flags = 0;
        unsigned bit = 0;
        update_flags(span, [&](bool flag) {
            flags |= uint64_t{flag} << bit++;
            return flag;
        });
        put_le(out, span.id);
        put_le(out, span.caller);
        put_zigzag(out, span.time_ms - std::exchange(previous_ms, span.time_ms));
        put_zigzag(out, span.duration_ns);
        for (const uint64_t number : {uint64_t{span.late_slot}, static_cast<uint64_t>(span.kind), flags})
            put_varint(out, number);
        for (const Node* node : {span.service, span.peer}) {
            const auto [entry, is_new] = numbers.try_emplace(node, numbers.size());
            put_varint(out, entry->second);
            if (!is_new) continue;
            put_sized(out, node->name);
            put_sized(out, node->name_space);
            put_sized(out, node->environment);
        }
        put_le(out, span.row_id);
    });
}

bool ServiceGraph::load_waiting(ByteReader& in, uint32_t version) {
    std::vector<End> names;
    const auto read_node = [&](Node*& node) {
        uint64_t number = 0;
        if (!in.varint(&number) || number > names.size() + 1) return false;
        if (number > names.size()) {
            End& end = names.emplace_back();
            if (!in.sized(&end.name)) return false;
            if (version >= 3 && (!in.sized(&end.scope.name_space) || !in.sized(&end.scope.environment))) return false;
        }
        node = number == 0 ? nullptr : use(names[number - 1].name, names[number - 1].scope);
        return true;
    };
    uint64_t count = 0;
    if (!in.varint(&count)) return false;
    for (WaitingSpan span; count > 0; --count) {
        int64_t step_ms = 0;
        uint64_t slot = 0;
        uint64_t kind = 0;
        uint64_t flags = 0;
        if (!in.le(&span.id) || !in.le(&span.caller) || !in.zigzag64(&step_ms) || !in.zigzag64(&span.duration_ns) ||
            !in.varint(&slot) || !in.varint(&kind) || !in.varint(&flags) || !read_node(span.service) ||
            !read_node(span.peer) || (version >= 3 && !in.le(&span.row_id)))
            return false;
        update_flags(span, [&](bool) { return (std::exchange(flags, flags >> 1) & 1) != 0; });
        if (span.service == nullptr || (span.eponymous && span.peer == nullptr) ||
            kind > static_cast<uint64_t>(model::SpanKind::consumer) ||
            __builtin_add_overflow(span.time_ms, step_ms, &span.time_ms))
            return false;
        span.late_slot = static_cast<uint32_t>(slot);
        span.kind = static_cast<model::SpanKind>(kind);
        window_.push(span);
        ++budget_.used;
    }
    return true;
}

}  // namespace belfry::trend
