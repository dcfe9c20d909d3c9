#include "api/belfry/services.h"

#include "api/belfry/service_calls.h"
#include "api/prometheus/params.h"
#include "api/query_context.h"
#include "base/json.h"
#include "http/route_table.h"

namespace belfry::api {
namespace {

using Answer = Result<std::string>;
using Handle = Answer (*)(const http::Request& request, const TrendReader& trends, model::TimeRange range);

constexpr int64_t RANGE_MS_DEFAULT = 3'600'000;

/// What a service was asked: the spans that answer somebody. A program without such spans is measured by its own work, and
/// one that only calls others by its calls.
class Asked {
  public:
    void add(std::string_view kind, const CallCount& count) {
        const bool answers = kind == "SPAN_KIND_SERVER" || kind == "SPAN_KIND_CONSUMER";
        const bool calls = kind == "SPAN_KIND_CLIENT" || kind == "SPAN_KIND_PRODUCER";
        by_rank_[answers ? 0 : calls ? 2 : 1] += count;
    }
    [[nodiscard]] const CallCount& count() const {
        return by_rank_[0].calls > 0 ? by_rank_[0] : by_rank_[1].calls > 0 ? by_rank_[1] : by_rank_[2];
    }

  private:
    std::array<CallCount, 3> by_rank_;
};

Result<std::map<std::string, Asked>> services_of(const TrendReader& trends) {
    std::map<std::string, Asked> out;
    for (const auto& [key, count] : TRY(trends.calls()))
        out[key[0]].add(key[1], count);
    return out;
}

JsonWriter begin(model::TimeRange range) {
    JsonWriter json;
    json.begin_object().field("start_ms", range.from_ms).field("end_ms", range.to_ms);
    return json;
}

Answer list(const http::Request&, const TrendReader& trends, model::TimeRange range) {
    JsonWriter json = begin(range);
    json.key("services").begin_array();
    for (const auto& [name, asked] : TRY(services_of(trends))) {
        json.begin_object().field("name", name);  // "": services past the cardinality limit
        asked.count().write(json, range);
        json.end_object();
    }
    json.end_array().end_object();
    return json.take();
}

/// "SPAN_KIND_SERVER" -> "server"
std::string kind_word(std::string_view kind) {
    std::string out(kind.substr(std::min(kind.size(), std::string_view("SPAN_KIND_").size())));
    std::transform(out.begin(), out.end(), out.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? c + 32 : c; });
    return out;
}

Answer operations(const http::Request& request, const TrendReader& trends, model::TimeRange range) {
    const std::string& service = request.path_params.at("service");
    JsonWriter json = begin(range);
    json.field("service", service).key("operations").begin_array();
    for (const auto& [key, count] : TRY(trends.spans({"span_name", "span_kind", "metric_overflow"}, service))) {
        json.begin_object().field("name", key[0]).field("kind", kind_word(key[1]));
        json.field("others", key[2] == "true");  // names past the limit of trends, together
        count.write(json, range);
        json.end_object();
    }
    json.end_array().end_object();
    return json.take();
}

/// What an edge of Tempo's connection_type leads over, in words.
std::string_view type_word(std::string_view type) {
    if (type == "messaging_system") return "message";
    if (type == "database") return "database";
    return "call";
}

struct GraphNode {
    std::string_view kind = "service";
    CallCount count;  // of a service: what it was asked; of others: what edges say
};

Answer graph(const http::Request&, const TrendReader& trends, model::TimeRange range) {
    std::map<std::string, GraphNode> nodes;
    for (const auto& [name, asked] : TRY(services_of(trends)))
        if (!name.empty()) nodes[name].count = asked.count();
    const TrendReader::Counts edges = TRY(trends.edges());
    std::set<std::string> services;
    for (const auto& [name, node] : nodes)
        services.insert(name);
    JsonWriter json = begin(range);
    json.key("edges").begin_array();
    for (const auto& [key, count] : edges) {
        const std::string& client = key[0];
        const std::string& server = key[1];
        if (client.empty() || server.empty()) continue;  // past the limit of trends
        if (!services.contains(client))
            nodes[client].kind = client == "user" ? "user" : key[2] == "messaging_system" ? "queue" : "outside";
        if (!services.contains(server)) {
            nodes[server].kind = key[2] == "database" ? "database" : key[2] == "messaging_system" ? "queue" : "outside";
            nodes[server].count += count;
        }
        json.begin_object().field("client", client).field("server", server).field("type", type_word(key[2]));
        count.write(json, range);
        json.end_object();
    }
    json.end_array().key("nodes").begin_array();
    for (const auto& [name, node] : nodes) {
        json.begin_object().field("name", name).field("kind", node.kind);
        node.count.write(json, range);
        json.end_object();
    }
    json.end_array().end_object();
    return json.take();
}

/// The last hour when the request names no range; never ahead of the clock.
Result<model::TimeRange> range_of(const http::Request& request, const Clock& clock) {
    model::TimeRange range = TRY(range_params(request));  // ends behind the last millisecond
    range.to_ms = std::min(range.to_ms - 1, clock.now_ms());
    if (request.param("start").value_or("").empty()) range.from_ms = range.to_ms - RANGE_MS_DEFAULT;
    if (range.from_ms >= range.to_ms) return make_error(Code::invalid, "end must be after start");
    return range;
}

/// Gives a handler the trends of the request's tenant and range.
auto with_trends(Handle handle) {
    return [handle](const ServiceApi& api, const http::Request& request) -> Result<http::Response> {
        const model::TimeRange range = TRY(range_of(request, api.clock));
        query::Context context = query_context(request, api.limits, api.clock);
        query::Context fine_context = query_context(request, api.limits, api.clock);
        const TrendReader trends(api.engine, range, context, fine_context);
        return http::json_response(TRY(handle(request, trends, range)));
    };
}

}  // namespace

void add_service_routes(http::Router& router, const ServiceApi& api) {
    using http::Access;
    const http::RouteTable<ServiceApi> rows = {
        {"GET", "/api/v1/belfry/services", Access::read, with_trends(list)},
        {"GET", "/api/v1/belfry/services/graph", Access::read, with_trends(graph)},
        {"GET", "/api/v1/belfry/services/:service/operations", Access::read, with_trends(operations)},
    };
    http::add_routes(router, api, rows);
}

}  // namespace belfry::api
