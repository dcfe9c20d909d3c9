// The service graph at the level of operations, computed from stored traces.
#include "api/belfry/traces/trace_list.h"
#include "api/query_context.h"
#include "model/span_text.h"
#include "query/literal.h"
#include "query/quantile_sketch.h"
#include "query/traceql/parser.h"

namespace belfry::api {
namespace {

constexpr size_t EDGES_DEFAULT = 1'000;
constexpr size_t EDGES_MAX = 10'000;
constexpr uint64_t EDGE_BYTES = 400;  // in memory, beside its names and buckets

class OperationGraph {
  public:
    /// `service`: only calls from and to it; "" for all.
    OperationGraph(std::string_view service, RangeNs range) : service_(service), range_(range) {}

    Status add(traceql::TraceView& view, query::Budget& budget) {
        using model::SpanKind;
        const model::SpanBatch& trace = view.batch();
        const traceql::TraceTree& tree = view.tree();
        entries_.resize(trace.spans.size());
        uint64_t bytes = 0;
        for (const uint32_t i : tree.from_top()) {
            entries_[i] = i;
            if (tree.parent(i) == traceql::TraceTree::NONE) continue;
            const model::Span& span = trace.spans[i];
            const model::Span& caller = trace.spans[tree.parent(i)];
            const uint32_t entry = entries_[tree.parent(i)];
            const std::string_view client = service_of(trace, caller);
            const std::string_view server = service_of(trace, span);
            const bool sends = caller.kind == SpanKind::client || caller.kind == SpanKind::producer;
            const bool receives = span.kind == SpanKind::server || span.kind == SpanKind::consumer;
            if (client == server && !(sends && receives)) {
                if (!receives) entries_[i] = entry;
                continue;
            }
            if (span.start_ns < range_.from_ns || span.start_ns >= range_.to_ns) continue;
            if (!service_.empty() && client != service_ && server != service_) continue;
            const Names names{client, trace.spans[entry].name, server, span.name};
            bytes += count(names, span, sends && caller.status == model::SpanStatus::error);
        }
        return budget.charge_memory(bytes);
    }

    /// The members `edges`, the busiest first, and `more`.
    void write(JsonWriter& json, size_t limit) const {
        std::vector<const Edges::value_type*> ranked;
        for (const auto& edge : edges_)
            ranked.push_back(&edge);
        std::stable_sort(ranked.begin(), ranked.end(),
                         [](const auto* a, const auto* b) { return a->second.calls > b->second.calls; });
        json.key("edges").begin_array();
        for (size_t i = 0; i < std::min(limit, ranked.size()); ++i) {
            const auto& [names, edge] = *ranked[i];
            json.begin_object()
                .field("client", names[0])
                .field("client_operation", names[1])
                .field("server", names[2])
                .field("server_operation", names[3])
                .field("calls", edge.calls)
                .field("errors", edge.errors)
                .field("p50_ms", edge.durations_ms.quantile(0.5))
                .field("p95_ms", edge.durations_ms.quantile(0.95))
                .field("p99_ms", edge.durations_ms.quantile(0.99))
                .field("trace", model::hex_of(edge.slowest))
                .end_object();
        }
        json.end_array().field("more", ranked.size() > limit);
    }

  private:
    using Names = std::array<std::string_view, 4>;  // client, its operation, server, its operation
    struct Edge {
        uint64_t calls = 0;
        uint64_t errors = 0;
        query::QuantileSketch durations_ms;
        int64_t longest_ns = -1;
        model::TraceId slowest{};
    };
    using Edges = std::map<Names, Edge>;

    /// Returns the memory that it has taken.
    uint64_t count(Names names, const model::Span& span, bool caller_failed) {
        uint64_t bytes = 0;
        auto at = edges_.find(names);
        if (at == edges_.end()) {
            bytes += EDGE_BYTES;
            for (std::string_view& name : names) {
                name = names_.emplace_back(name);
                bytes += name.size();
            }
            at = edges_.try_emplace(names).first;
        }
        Edge& edge = at->second;
        ++edge.calls;
        if (caller_failed || span.status == model::SpanStatus::error) ++edge.errors;
        const int64_t duration_ns = duration_ns_of(span);
        bytes += edge.durations_ms.add(ms_of(duration_ns), 1);
        if (duration_ns > edge.longest_ns) {
            edge.longest_ns = duration_ns;
            edge.slowest = span.trace_id;
        }
        return bytes;
    }

    const std::string_view service_;
    const RangeNs range_;
    std::deque<std::string> names_;  // of `edges_`
    Edges edges_;
    std::vector<uint32_t> entries_;  // for each span of a trace, the span with which its service began that work
};

}  // namespace

Result<http::Response> operation_graph(const TraceApiParts& parts, const http::Request& request) {
    const std::string service = request.param("service").value_or("");
    std::string filter = "{";
    if (!service.empty()) query::append_quoted(filter += "resource.service.name = ", service);
    const traceql::Query query = TRY(traceql::parse(request.param("q").value_or(filter + "}")));
    const RangeNs range = TRY(range_ns_params(request));
    const size_t limit = TRY(limit_up_to(request, EDGES_DEFAULT, EDGES_MAX));
    query::Context context = query_context(request, parts.limits, parts.clock);
    OperationGraph graph(service, range);
    int64_t complete_from_ns = range.from_ns;
    Status added;
    TRY(traceql::search(parts.source, query, {range.from_ns, range.to_ns, traceql::only_services()}, context,
                        [&](const traceql::Match& match) {
                            added = graph.add(match.trace, context);
                            if (!added.ok() || context.elapsed_ms() < COUNTING_MS) return added.ok();
                            complete_from_ns = std::clamp(match.trace.start_ns(), range.from_ns, range.to_ns);
                            return false;
                        }));
    TRY(std::move(added));
    JsonWriter json;
    json.begin_object().field("complete_from_ms", ms_of(complete_from_ns));
    graph.write(json, limit);
    json.end_object();
    return http::json_response(json.take());
}

}  // namespace belfry::api
