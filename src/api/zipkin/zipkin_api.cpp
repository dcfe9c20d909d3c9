#include "api/zipkin/zipkin_api.h"

#include "api/dependencies.h"
#include "api/query_context.h"
#include "api/span_filter.h"
#include "api/trace_memory.h"
#include "api/zipkin/span_json.h"
#include "base/ascii.h"
#include "base/number.h"
#include "http/route_table.h"
#include "query/literal.h"

#include <fmt/ranges.h>

namespace belfry::api {
namespace {

using Answer = Result<http::Response>;
constexpr size_t LIMIT_DEFAULT = 10;
constexpr size_t LIMIT_MAX = 1'500;

/// Sorted, as Zipkin has them.
Answer names(const std::vector<query::TraceSource::Seen>& seen) {
    std::set<std::string_view> sorted;
    for (const auto& one : seen)
        sorted.insert(one.name);
    JsonWriter json;
    json.begin_array();
    for (const std::string_view name : sorted)
        json.string(name);
    json.end_array();
    return http::json_response(json.take());
}

Answer services(const TraceApiParts& parts, const http::Request& request) {
    query::Context context = query_context(request, parts.limits, parts.clock);
    return names(TRY(parts.source.services(context, INT64_MIN, INT64_MAX)));
}

/// Of the service in any spelling; of all services for "".
Result<std::vector<query::TraceSource::Seen>> operations_of(const TraceApiParts& parts,
                                                            query::Context& context,
                                                            const std::string& service) {
    std::vector<query::TraceSource::Seen> out;
    for (const std::string& one : spellings(TRY(parts.source.services(context, INT64_MIN, INT64_MAX)), service))
        for (auto& operation : TRY(parts.source.operations(context, one, INT64_MIN, INT64_MAX)))
            out.push_back(std::move(operation));
    return out;
}

Answer span_names(const TraceApiParts& parts, const http::Request& request) {
    query::Context context = query_context(request, parts.limits, parts.clock);
    return names(TRY(operations_of(parts, context, request.param("serviceName").value_or(""))));
}

/// Whom a service called lately.
Answer remote_services(const TraceApiParts& parts, const http::Request& request) {
    const std::string service = request.param("serviceName").value_or("");
    const RangeNs range = TRY(lookback_params(parts, request));
    std::vector<query::TraceSource::Seen> called;
    for (const Dependency& one : TRY(dependencies(parts, request, range)))
        if (equals_ignoring_case(one.parent, service)) called.push_back({one.child, one.calls});
    return names(called);
}

Answer keys(const TraceApiParts& parts, const http::Request& request) {
    query::Context context = query_context(request, parts.limits, parts.clock);
    return names(TRY(parts.source.keys(context, query::AttributeScope::span, INT64_MIN, INT64_MAX)));
}

Answer values(const TraceApiParts& parts, const http::Request& request) {
    const std::string key = request.param("key").value_or("");
    query::Context context = query_context(request, parts.limits, parts.clock);
    return names(TRY(parts.source.values(context, query::AttributeScope::span, key, INT64_MIN, INT64_MAX)));
}

/// `error and http.method=GET`: a filter for each term.
void add_annotation_query(std::string_view text, const SpanFilter& of_service, std::vector<std::string>& filters) {
    constexpr std::string_view AND = " and ";
    while (!text.empty()) {
        const size_t end = std::min(text.find(AND), text.size());
        const std::string_view part = text.substr(0, end);
        text.remove_prefix(std::min(end + AND.size(), text.size()));
        if (part.empty()) continue;
        SpanFilter filter = of_service;
        const size_t equals = part.find('=');
        if (const size_t name_end = part.find("\":{");
            part[0] == '"' && name_end != std::string_view::npos && name_end > 0)
            filter.attribute_or_event(part.substr(1, name_end - 1));  // an event as it is shown, with attributes
        else if (equals != std::string_view::npos)
            filter.attribute(part.substr(0, equals), part.substr(equals + 1));
        else
            filter.attribute_or_event(part);
        filters.push_back(filter.query());
    }
}

/// As in Zipkin's QueryRequest.test, each criterion may be met by a different span of the service.
Result<std::string> query_of(const TraceApiParts& parts, const http::Request& request) {
    const auto param = [&](std::string_view name) {
        std::string text = request.param(name).value_or("");
        return text == "all" ? std::string() : text;  // what older pages send for no choice
    };
    query::Context context = query_context(request, parts.limits, parts.clock);
    const std::string service = param("serviceName");
    const std::string remote = param("remoteServiceName");
    std::vector<query::TraceSource::Seen> known;
    if (!service.empty() || !remote.empty()) known = TRY(parts.source.services(context, INT64_MIN, INT64_MAX));
    SpanFilter of_service;
    if (!service.empty()) of_service.add(is_one_of("resource.service.name", spellings(known, service)));
    std::vector<std::string> filters;
    if (const std::string name = param("spanName"); !name.empty()) {
        const auto wanted = spellings(TRY(operations_of(parts, context, service)), name);
        filters.push_back(SpanFilter(of_service).add(is_one_of("name", wanted)).query());
    }
    add_annotation_query(param("annotationQuery"), of_service, filters);
    SpanFilter timed = of_service;
    for (const auto& [name, comparison] :
         {std::pair<std::string_view, std::string_view>{"minDuration", ">="}, {"maxDuration", "<="}}) {
        const std::string text = param(name);
        if (text.empty()) continue;
        constexpr int64_t US_NS = 1'000;
        const auto us = parse_int(text);
        if (!us || *us < 0 || *us > INT64_MAX / US_NS)
            return make_error(Code::invalid, "{} must be in microseconds, not {}", name, text);
        timed.duration(comparison, *us * US_NS);
    }
    if (filters.empty() || timed.query() != of_service.query()) filters.push_back(timed.query());
    if (!remote.empty())  // the other side is named by the caller, or has sent a span itself
        filters.push_back(
            fmt::format("({} || ({} > {{ {} }}))", SpanFilter(of_service).attribute("peer.service", remote).query(),
                        of_service.query(), is_one_of("resource.service.name", spellings(known, remote))));
    return validated_query(fmt::format("{}", fmt::join(filters, " && ")));
}

Answer search(const TraceApiParts& parts, const http::Request& request) {
    const std::string query = TRY(query_of(parts, request));
    const RangeNs range = TRY(lookback_params(parts, request));
    const size_t limit = TRY(limit_up_to(request, LIMIT_DEFAULT, LIMIT_MAX));
    JsonWriter json;
    json.begin_array();
    TRY(newest_traces(
        parts, request, {query, range, limit, {}, api::whole_trace_bytes}, json.text(),
        [&](const traceql::Match& match, const traceql::Query&) { zipkin::write_trace(json, match.trace.batch()); }));
    json.end_array();
    return http::json_response(json.take());
}

Answer trace_by_id(const TraceApiParts& parts, const http::Request& request) {
    JsonWriter json;
    TRY(with_trace(parts, request, request.path_params.at("id"),
                   [&](const model::SpanBatch& trace, query::Budget& budget) {
                       return api::charge_serialization(budget, trace, [&] {
                           zipkin::write_trace(json, trace);
                           return json.text().size();
                       });
                   }));
    return http::json_response(json.take());
}

/// What Zipkin's pages need to know of a server.
Answer page_config(const TraceApiParts&, const http::Request&) {
    return http::json_response(
        R"({"environment":"","queryLimit":10,"defaultLookback":900000,"searchEnabled":true,"logsUrl":null,)"
        R"("dependency":{"enabled":true,"lowErrorRate":0.5,"highErrorRate":0.75}})");
}

/// Those that are there.
Answer several_traces(const TraceApiParts& parts, const http::Request& request) {
    const std::string ids = request.param("traceIds").value_or("");
    JsonWriter json;
    json.begin_array();
    for (size_t begin = 0; begin < ids.size();) {
        const size_t end = std::min(ids.find(',', begin), ids.size());
        const Status found = with_trace(parts, request, std::string_view(ids).substr(begin, end - begin),
                                        [&](const model::SpanBatch& trace, query::Budget& budget) {
                                            return api::charge_serialization(budget, trace, [&] {
                                                zipkin::write_trace(json, trace);
                                                return json.text().size();
                                            });
                                        });
        if (!found && found.error().code != Code::not_found) return found.error();
        begin = end + 1;
    }
    json.end_array();
    return http::json_response(json.take());
}

Answer dependency_list(const TraceApiParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_array();
    for (const Dependency& one : TRY(dependencies(parts, request, TRY(lookback_params(parts, request))))) {
        json.begin_object().field("parent", one.parent).field("child", one.child).field("callCount", one.calls);
        if (one.errors != 0) json.field("errorCount", one.errors);
        json.end_object();
    }
    json.end_array();
    return http::json_response(json.take());
}

}  // namespace

void add_zipkin_routes(http::Router& router, const TraceApiParts& parts) {
    using http::Access;
    const http::RouteTable<TraceApiParts> rows = {
        {"GET", "/api/v2/services", Access::read, services},
        {"GET", "/api/v2/spans", Access::read, span_names},
        {"GET", "/api/v2/remoteServices", Access::read, remote_services},
        {"GET", "/api/v2/traces", Access::read, search},
        {"GET", "/api/v2/trace/:id", Access::read, trace_by_id},
        {"GET", "/api/v2/traceMany", Access::read, several_traces},
        {"GET", "/api/v2/dependencies", Access::read, dependency_list},
        {"GET", "/api/v2/autocompleteKeys", Access::read, keys},
        {"GET", "/api/v2/autocompleteValues", Access::read, values},
    };
    http::add_routes(router, parts, rows,
                     {.also_below = "/zipkin", .refuse = [](const Error& error) { return or_sentence(error); }});
    const http::RouteTable<TraceApiParts> below_zipkin = {
        {"GET", "/zipkin/config.json", Access::read, page_config},
    };
    http::add_routes(router, parts, below_zipkin);
}

}  // namespace belfry::api
