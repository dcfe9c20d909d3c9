#include "api/jaeger/search.h"

#include "api/jaeger/filter.h"
#include "api/jaeger/filter_message.h"
#include "base/json.h"
#include "base/number.h"
#include "base/rfc3339.h"
#include "codec/protobuf.h"
#include "query/literal.h"

namespace belfry::jaeger {
namespace {

/// An entry of a map of texts: 1 key   2 value.
std::pair<std::string_view, std::string_view> entry_of(std::string_view message) {
    codec::ProtoReader fields(message);
    std::pair<std::string_view, std::string_view> out;
    while (fields.next()) {
        if (fields.field() == 1) out.first = fields.bytes();
        if (fields.field() == 2) out.second = fields.bytes();
    }
    return out;
}

}  // namespace

std::optional<int64_t> ns_of_message(std::string_view message) {
    codec::ProtoReader fields(message);  // 1 seconds   2 nanos
    constexpr int64_t SECOND_NS = 1'000'000'000;
    int64_t seconds = 0;
    int64_t nanos = 0;
    while (fields.next()) {
        if (fields.field() == 1) seconds = fields.int64();
        if (fields.field() == 2) nanos = fields.int64();
    }
    const bool fits = std::abs(seconds) < INT64_MAX / SECOND_NS - 1 && std::abs(nanos) < SECOND_NS;
    return fields.ok() && fits ? std::optional(seconds * SECOND_NS + nanos) : std::nullopt;
}

std::string any_param(const http::Request& request, std::string_view camel_case, std::string_view older) {
    std::string snake_case;
    for (const char c : camel_case) {
        const bool upper = c >= 'A' && c <= 'Z';
        if (upper) snake_case += '_';
        snake_case += upper ? static_cast<char>(c - 'A' + 'a') : c;
    }
    for (const std::string& name : {std::string(camel_case), snake_case, std::string(older)})
        for (const std::string_view prefix : {"query.", ""})
            if (auto value = request.param(std::string(prefix) + name); value && !value->empty()) return *value;
    return {};
}

Status time_param(const http::Request& request, std::string_view name, int64_t& ns) {
    const std::string text = any_param(request, name);
    if (text.empty()) return {};
    const auto ms = parse_rfc3339_ms(text);
    if (!ms) return make_error(Code::invalid, "malformed parameter {}: {} is not an RFC 3339 timestamp", name, text);
    ns = api::ns_of(*ms);
    return {};
}

Result<Search> search_params(const http::Request& request, const api::IsEventKey& is_event_key) {
    Search out;
    for (const auto& [name, ns] : {std::pair<std::string_view, int64_t*>{"startTimeMin", &out.range.from_ns},
                                   {"startTimeMax", &out.range.to_ns}}) {
        if (any_param(request, name).empty())
            return make_error(Code::invalid, "query.startTimeMin and query.startTimeMax are required");
        TRY(time_param(request, name, *ns));
    }
    api::SpanFilter filter;
    if (const std::string service = any_param(request, "serviceName"); !service.empty()) filter.service(service);
    if (const std::string name = any_param(request, "operationName", "span_name"); !name.empty()) filter.name(name);
    for (const auto& [name, comparison] :
         {std::pair<std::string_view, std::string_view>{"durationMin", ">="}, {"durationMax", "<="}}) {
        const std::string text = any_param(request, name);
        if (text.empty()) continue;
        const auto ns = query::parse_duration_ns(text);
        if (!ns) return make_error(Code::invalid, "malformed parameter query.{}: {} is not a duration", name, text);
        filter.duration(comparison, *ns);
    }
    if (const std::string attributes = any_param(request, "attributes"); !attributes.empty())
        TRY(add_attributes(attributes, "query.attributes", is_event_key, filter));
    if (const std::string text = any_param(request, "filter"); !text.empty()) {
        const auto call = JsonView::parse(text);
        if (!call) return make_error(Code::invalid, "malformed parameter query.filter: {}", call.error().message);
        filter.add(TRY(condition_of(*call)));
    }
    if (const std::string text = any_param(request, "searchDepth", "num_traces"); !text.empty()) {
        const auto depth = parse_uint(text);
        if (!depth || *depth == 0 || *depth > DEPTH_MAX)
            return make_error(Code::invalid, "malformed parameter query.searchDepth: {} is not between 1 and {}", text,
                              DEPTH_MAX);
        out.depth = static_cast<size_t>(*depth);
    }
    out.query = TRY(api::validated_query(filter.query()));
    return out;
}

Result<Search> search_message(std::string_view message, const api::IsEventKey& is_event_key) {
    Search out{.query = {}, .range = {INT64_MIN, INT64_MAX}};
    api::SpanFilter filter;
    codec::ProtoReader fields(message);
    while (fields.next()) {
        const uint32_t field = fields.field();
        std::optional<int64_t> ns;
        if (field >= 4 && field <= 7) {
            ns = ns_of_message(fields.bytes());
            if (!ns) return make_error(Code::invalid, "malformed time in the query");
        }
        switch (field) {
            case 1:
                if (!fields.bytes().empty()) filter.service(fields.bytes());
                break;
            case 2:
                if (!fields.bytes().empty()) filter.name(fields.bytes());
                break;
            case 3: {
                const auto [key, value] = entry_of(fields.bytes());
                filter.tag_or_log_field(key, value, is_event_key);
                break;
            }
            case 4: out.range.from_ns = *ns; break;
            case 5: out.range.to_ns = *ns; break;
            case 6:
                if (*ns > 0) filter.duration(">=", *ns);
                break;
            case 7:
                if (*ns > 0) filter.duration("<=", *ns);
                break;
            case 8:
                if (fields.uint64() > DEPTH_MAX)
                    return make_error(Code::invalid, "search_depth must be at most {}", DEPTH_MAX);
                if (fields.uint64() > 0) out.depth = fields.uint64();
                break;
            case 10: {
                JsonWriter json;
                TRY(write_call(fields.bytes(), json));
                filter.add(TRY(condition_of(TRY(JsonView::parse(json.text())))));
                break;
            }
            default: break;
        }
    }
    if (!fields.ok()) return make_error(Code::invalid, "malformed TraceQueryParameters message");
    out.query = TRY(api::validated_query(filter.query()));
    return out;
}

Status add_attributes(std::string_view text,
                      std::string_view name,
                      const api::IsEventKey& is_event_key,
                      api::SpanFilter& filter) {
    const auto json = JsonView::parse(text);
    if (!json || !json->is_object())
        return make_error(Code::invalid, "malformed '{}' parameter, expecting a JSON object of strings", name);
    for (const std::string& key : json->keys()) {
        const JsonView value = json->get(key);
        filter.tag_or_log_field(key, value.as_string() ? *value.as_string() : value.dump(), is_event_key);
    }
    return {};
}

}  // namespace belfry::jaeger
