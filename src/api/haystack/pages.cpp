// What Haystack's pages ask their server for, as JSON.
#include "api/haystack/trace_reader.h"
#include "http/route_table.h"

#include <cmath>

namespace belfry::haystack {
namespace {

using api::TraceApiParts;
using Answer = Result<http::Response>;

constexpr int64_t MINUTE_US = 60'000'000;

Answer texts(const std::vector<std::string>& all) {
    JsonWriter json;
    json.begin_array();
    for (const std::string& one : all)
        json.string(one);
    json.end_array();
    return http::json_response(json.take());
}

Answer services(const TraceApiParts& parts, const http::Request& request) {
    return texts(TRY(field_values(parts, request, "serviceName", "")));
}

Answer operations(const TraceApiParts& parts, const http::Request& request) {
    return texts(TRY(field_values(parts, request, "operationName", request.param("serviceName").value_or(""))));
}

Answer searchable_keys(const TraceApiParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object();
    const auto add = [&](std::string_view name, bool has_ranges) {
        json.key(name).begin_object().field("isRangeQuery", has_ranges);
        if (name == "duration") json.field("description", "(unit: microseconds)");
        json.end_object();
    };
    for (const std::string& name : TRY(field_names(parts, request)))
        if (name != "duration") add(name, name != "error");
    for (const std::string_view name : {"traceId", "serviceName", "operationName"})
        add(name, false);
    add("duration", true);
    json.end_object();
    return http::json_response(json.take());
}

// ------------------------------------------------------------------ traces

Answer spans_of(const TraceApiParts& parts, const http::Request& request, Form form) {
    JsonWriter json;
    TRY(read_trace(parts, request, request.path_params.at("trace"), form, [&](const WireTrace& trace) {
        write_spans(json, trace);
        return json.text().size();
    }));
    return http::json_response(json.take());
}

Answer trace(const TraceApiParts& parts, const http::Request& request) {
    return spans_of(parts, request, Form::merged);
}

Answer raw_trace(const TraceApiParts& parts, const http::Request& request) {
    return spans_of(parts, request, Form::raw);
}

Answer raw_span(const TraceApiParts& parts, const http::Request& request) {
    const std::string& id = request.path_params.at("span");
    const auto service = request.param("serviceName");
    JsonWriter json;
    TRY(read_trace(parts, request, request.path_params.at("trace"), Form::raw, [&](const WireTrace& trace) {
        const auto span = std::find_if(trace.spans.begin(), trace.spans.end(), [&](const WireSpan& one) {
            return one.id == id && (!service || one.service == *service);
        });
        if (span != trace.spans.end()) write_span(json, trace, *span);
        return json.text().size();
    }));
    if (json.text().empty()) return make_error(Code::not_found, "span {} not found in this trace", id);
    return http::json_response(json.take());
}

/// The spans of all in one list; `traceIds` is a JSON list.
Answer raw_traces(const TraceApiParts& parts, const http::Request& request) {
    const auto ids = JsonView::parse(request.param("traceIds").value_or(""));
    if (!ids || !ids->is_array()) return make_error(Code::invalid, "traceIds must be a JSON list of strings");
    JsonWriter json;
    json.begin_array();
    for (size_t i = 0; i < ids->size(); ++i) {
        const Status found =
            read_trace(parts, request, ids->at(i).as_string().value_or(""), Form::raw, [&](const WireTrace& trace) {
                for (const WireSpan& span : trace.spans)
                    write_span(json, trace, span);
                return json.text().size();
            });
        if (!found && found.error().code != Code::not_found) return found.error();
    }
    json.end_array();
    return http::json_response(json.take());
}

void write_caller(JsonWriter& json, std::string_view name, const Caller& caller) {
    json.key(name)
        .begin_object()
        .field("serviceName", caller.service)
        .field("operationName", caller.name)
        .field("infrastructureProvider", caller.provider)
        .field("infrastructureLocation", caller.location)
        .end_object();
}

Answer latency_cost(const TraceApiParts& parts, const http::Request& request) {
    constexpr double US_PER_MS = 1'000;
    JsonWriter json;
    json.begin_object().key("latencyCost").begin_array();
    TRY(read_trace(parts, request, request.path_params.at("trace"), Form::merged, [&](const WireTrace& trace) {
        for (const Call& call : trace.calls) {
            json.begin_object().field("networkDelta", static_cast<double>(call.network_us) / US_PER_MS);
            write_caller(json, "from", call.from);
            write_caller(json, "to", call.to);
            json.end_object();
        }
        return json.text().size();
    }));
    json.end_array().end_object();
    return http::json_response(json.take());
}

// ------------------------------------------------------------------ search

/// For how long at least one of the spans ran.
int64_t busy_us(std::vector<std::pair<int64_t, int64_t>> spans) {
    std::sort(spans.begin(), spans.end());
    int64_t out = 0;
    int64_t until_us = INT64_MIN;
    for (const auto& [begin_us, end_us] : spans) {
        out += std::max<int64_t>(end_us - std::max(begin_us, until_us), 0);
        until_us = std::max(until_us, end_us);
    }
    return out;
}

using Wanted = std::function<bool(const WireSpan& span)>;

void write_share(
    JsonWriter& json, std::string_view name, const WireTrace& trace, int64_t all_us, const Wanted& wanted) {
    std::vector<std::pair<int64_t, int64_t>> times;
    bool error = false;
    for (const WireSpan& span : trace.spans) {
        if (!wanted(span)) continue;
        times.emplace_back(span.start_us, span.start_us + span.duration_us);
        error |= span.is_error();
    }
    const int64_t own_us = busy_us(std::move(times));
    json.key(name)
        .begin_object()
        .field("duration", own_us)
        .field("durationPercent", std::ceil(100.0 * static_cast<double>(own_us) / static_cast<double>(all_us)))
        .field("error", error)
        .end_object();
}

void write_summary(JsonWriter& json, const WireTrace& trace, const http::Request& request) {
    const auto root = std::find_if(trace.spans.begin(), trace.spans.end(),
                                   [](const WireSpan& span) { return span.parent_id.empty(); });
    int64_t begin_us = INT64_MAX;
    int64_t end_us = INT64_MIN;
    uint64_t errors = 0;
    std::map<std::string_view, uint64_t> by_service;
    for (const WireSpan& span : trace.spans) {
        begin_us = std::min(begin_us, span.start_us);
        end_us = std::max(end_us, span.start_us + span.duration_us);
        errors += span.is_error() ? 1 : 0;
        ++by_service[span.service];
    }
    const int64_t all_us = std::max<int64_t>(end_us - begin_us, 1);
    const model::AttributeValue* url = root->tag("url");
    json.begin_object()
        .field("traceId", trace.id)
        .field("spanCount", trace.spans.size())
        .field("errorSpanCount", errors)
        .key("services")
        .begin_array();
    for (const auto& [name, count] : by_service)
        json.begin_object().field("name", name).field("spanCount", count).end_object();
    json.end_array()
        .key("root")
        .begin_object()
        .field("url", url == nullptr ? std::string_view() : url->text)
        .field("serviceName", root->service)
        .field("operationName", root->name)
        .field("duration", root->duration_us)
        .field("error", root->is_error())
        .end_object();
    if (const auto service = request.param("serviceName"); service && !service->empty())
        write_share(json, "queriedService", trace, all_us,
                    [&](const WireSpan& span) { return span.service == *service; });
    if (const auto operation = request.param("operationName"); operation && !operation->empty())
        write_share(json, "queriedOperation", trace, all_us,
                    [&](const WireSpan& span) { return span.name == *operation; });
    json.field("startTime", root->start_us).field("duration", all_us).end_object();
}

Answer search(const TraceApiParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_array();
    const auto write = [&](const WireTrace& trace) {
        const size_t before = json.text().size();
        write_summary(json, trace, request);
        return json.text().size() - before;
    };
    if (const auto id = request.param("traceId"); id && !id->empty())
        TRY(read_trace(parts, request, *id, Form::merged, write));
    else
        TRY(search_traces(parts, request, TRY(read_search(request.query, "limit", 0, known_names(parts, request))),
                          write));
    json.end_array();
    return http::json_response(json.take());
}

Answer timeline(const TraceApiParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_array();
    for (const TraceCount& one : TRY(count_traces(
             parts, request, TRY(read_search(request.query, "granularity", MINUTE_US, known_names(parts, request))))))
        json.begin_object().field("x", one.begin_us).field("y", one.traces).end_object();
    json.end_array();
    return http::json_response(json.take());
}

}  // namespace

void add_pages_api(http::Router& router, const TraceApiParts& parts) {
    using http::Access;
    const http::RouteTable<TraceApiParts> rows = {
        {"GET", "/haystack/api/services", Access::read, services},
        {"GET", "/haystack/api/operations", Access::read, operations},
        {"GET", "/haystack/api/traces", Access::read, search},
        {"GET", "/haystack/api/traces/timeline", Access::read, timeline},
        {"GET", "/haystack/api/traces/searchableKeys", Access::read, searchable_keys},
        {"GET", "/haystack/api/traces/raw", Access::read, raw_traces},
        {"GET", "/haystack/api/trace/:trace", Access::read, trace},
        {"GET", "/haystack/api/trace/:trace/latencyCost", Access::read, latency_cost},
        {"GET", "/haystack/api/trace/raw/:trace", Access::read, raw_trace},
        {"GET", "/haystack/api/trace/raw/:trace/:span", Access::read, raw_span},
    };
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::haystack
