#include "api/belfry/services.h"

#include "api/belfry/service_map.h"
#include "api/prometheus/params.h"
#include "api/query_context.h"
#include "base/json.h"
#include "http/route_table.h"
#include "model/entity.h"

namespace belfry::api {
namespace {

using Answer = Result<std::string>;
using Handle = Answer (*)(const http::Request& request, const TrendReader& trends, model::TimeRange range);

constexpr int64_t RANGE_MS_DEFAULT = 3'600'000;

/// The parameters `namespace` and `environment`. An empty one selects the services that have none.
class ScopeFilter {
  public:
    explicit ScopeFilter(const http::Request& request)
        : namespace_(request.param("namespace")), environment_(request.param("environment")) {}

    [[nodiscard]] bool selects(const ServiceKey& key) const {
        return has_namespace(key) && (!environment_ || *environment_ == key[2]);
    }
    /// In lists, an environment hides only other environments.
    [[nodiscard]] bool shows_environment(const ServiceKey& key) const {
        return !environment_ || *environment_ == key[2] || (key[2].empty() && *environment_ != model::DEMO_ENVIRONMENT);
    }
    [[nodiscard]] bool has_namespace(const ServiceKey& key) const { return !namespace_ || *namespace_ == key[1]; }
    [[nodiscard]] bool shows(const ServiceKey& key) const { return has_namespace(key) && shows_environment(key); }

  private:
    std::optional<std::string> namespace_;
    std::optional<std::string> environment_;
};

/// The name is "" for the services past the cardinality limit.
JsonWriter& begin_service(JsonWriter& json, const ServiceKey& key) {
    return json.begin_object().field("name", key[0]).field("namespace", key[1]).field("environment", key[2]);
}

JsonWriter begin(model::TimeRange range) {
    JsonWriter json;
    json.begin_object().field("start_ms", range.from_ms).field("end_ms", range.to_ms);
    return json;
}

Answer list(const http::Request& request, const TrendReader& trends, model::TimeRange range) {
    JsonWriter json = begin(range);
    json.key("services").begin_array();
    const ScopeFilter filter(request);
    const ServiceList found = TRY(read_services(trends));
    for (const auto& [key, count] : found.services) {
        if (!filter.shows(key)) continue;
        count.write(begin_service(json, key), range);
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
    const ScopeFilter filter(request);
    ServiceAliases aliases;
    TRY(aliases.add(trends, {service}));
    const std::vector<std::string_view> by = {"span_name", "span_kind", "metric_overflow", "service_namespace",
                                              "environment"};
    TrendReader::Counts selected;
    for (const auto& [key, count] : TRY(trends.spans(by, service)))
        if (filter.selects(aliases.resolve({service, key[3], key[4]}))) selected[{key[0], key[1], key[2]}] += count;
    JsonWriter json = begin(range);
    json.field("service", service).key("operations").begin_array();
    for (const auto& [key, count] : selected) {
        json.begin_object().field("name", key[0]).field("kind", kind_word(key[1]));
        json.field("others", key[2] == "true");  // names past the limit of trends, together
        count.write(json, range);
        json.end_object();
    }
    json.end_array().end_object();
    return json.take();
}

/// "name", or "name|namespace|environment".
std::string map_node_id(const ServiceKey& key) {
    std::string out;
    for (const std::string& part : std::span(key).first(key[1].empty() && key[2].empty() ? 1 : 3)) {
        for (const char c : part)
            out.append(c == '|' || c == '\\' ? 1 : 0, '\\').push_back(c);
        out += '|';
    }
    out.pop_back();
    return out;
}

Answer graph(const http::Request& request, const TrendReader& trends, model::TimeRange range) {
    const ScopeFilter filter(request);
    const ServiceMap map = TRY(read_service_map(trends));
    const auto is_selected = [&](const ServiceKey& key) {
        return map.nodes.at(key).kind == "service" && filter.shows(key);
    };
    std::set<ServiceKey> connected;
    JsonWriter json = begin(range);
    json.key("edges").begin_array();
    for (const auto& [key, count] : map.edges) {
        const auto& [client, server, type] = key;
        // A call between two environments is shown in both.
        const bool crosses = !client[2].empty() && !server[2].empty();
        const bool is_shown = crosses ? filter.shows_environment(client) || filter.shows_environment(server)
                                      : filter.shows_environment(client) && filter.shows_environment(server);
        if (!is_shown || (!filter.has_namespace(client) && !filter.has_namespace(server))) continue;
        connected.insert(client);
        connected.insert(server);
        json.begin_object().field("client", client[0]).field("server", server[0]).field("type", type);
        json.field("client_id", map_node_id(client)).field("server_id", map_node_id(server));
        count.write(json, range);
        json.end_object();
    }
    json.end_array().key("nodes").begin_array();
    for (const auto& [key, node] : map.nodes) {
        if (!connected.contains(key) && !is_selected(key)) continue;
        begin_service(json, key).field("id", map_node_id(key)).field("kind", node.kind);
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
        const TrendReader trends(api.engine, range, context, fine_context, api.clock.now_ms());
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
