#include "api/tempo/search.h"

#include "api/otlp_json.h"
#include "api/span_filter.h"
#include "base/number.h"
#include "model/span_text.h"
#include "query/literal.h"
#include "query/traceql/print.h"

namespace belfry::tempo {
namespace {

using api::ns_of;
using api::RangeNs;
using api::SpanFilter;
using api::TraceApiParts;
using api::write_any_value;

constexpr size_t LIMIT_DEFAULT = 20;
constexpr size_t LIMIT_MAX = 10'000;
constexpr size_t SPANS_DEFAULT = 3;  // of a set

/// Clients send 0 for the default, too.
Result<size_t> number_param(const http::Request& request, std::string_view name, size_t fallback) {
    if (request.param(name).value_or("") == "0") return fallback;
    return api::limit_up_to(request, fallback, LIMIT_MAX, name);
}

/// As Tempo matches `tags`: the field contains the text, in any case.
std::string contains_text(std::string_view field, std::string_view text) {
    std::string regex = "(?is).*";
    for (const char c : text) {
        if (std::string_view("\\.+*?()|[]{}^$").find(c) != std::string_view::npos) regex += '\\';
        regex += c;
    }
    std::string out = fmt::format("{} =~ ", field);
    query::append_quoted(out, regex + ".*");
    return out;
}

void add_tag(std::string_view key, std::string_view value, SpanFilter& filter) {
    if (key == "name" || key == "service.name") {
        filter.add(contains_text(key == "name" ? "name" : "resource.service.name", value));
    } else if (key == "error" || key == "span.kind") {
        filter.attribute(key, value);
    } else {
        std::string field = ".";
        query::append_quoted(field, key);
        const std::string exact =
            SpanFilter().attribute(key, value).query();  // numbers and booleans; within "{ " and " }"
        filter.add(fmt::format("({} || {})", contains_text(field, value), exact.substr(2, exact.size() - 4)));
    }
}

Result<std::string> query_param(const http::Request& request) {
    if (const std::string text = request.param("q").value_or(""); !text.empty()) return text;
    SpanFilter times;
    for (const auto& [name, comparison] :
         {std::pair<std::string_view, std::string_view>{"minDuration", ">="}, {"maxDuration", "<="}}) {
        const std::string text = request.param(name).value_or("");
        if (text.empty()) continue;
        const auto ns = query::parse_duration_ns(text);
        if (!ns) return make_error(Code::invalid, "invalid {}: {}", name, text);
        times.trace_duration(comparison, *ns);
    }
    const std::string tags = TRY(query_of_tags(request.param("tags").value_or("")));
    return api::validated_query(times.query() + " && " + tags);
}

void write_attributes(JsonWriter& json, const std::vector<std::pair<std::string, traceql::Value>>& attributes) {
    json.key("attributes").begin_array();
    for (const auto& [key, value] : attributes) {
        json.begin_object().field("key", key).key("value");
        write_any_value(json, value);
        json.end_object();
    }
    json.end_array();
}

struct Shown {
    std::vector<const traceql::Field*> fields;
    size_t spans_max = SPANS_DEFAULT;
};

void write_set(JsonWriter& json, const traceql::Match& match, const traceql::SetOfSpans& set, const Shown& shown) {
    const model::SpanBatch& trace = match.trace.batch();
    json.begin_object().key("spans").begin_array();
    for (size_t i = 0; i < std::min(set.spans.size(), shown.spans_max); ++i) {
        const model::Span& span = trace.spans[set.spans[i]];
        json.begin_object()
            .field("spanID", model::hex_of(span.span_id))
            .field("name", span.name)
            .field("startTimeUnixNano", std::to_string(span.start_ns))
            .field("durationNanos", std::to_string(model::duration_ns_of(span)));
        std::vector<std::pair<std::string, traceql::Value>> attributes;
        for (const traceql::Field* field : shown.fields) {
            const traceql::Value value = match.trace.single_value(*field, set.spans[i]);
            const bool named = field->kind == traceql::Field::Kind::attribute;
            if (value.type != traceql::Type::nil)
                attributes.emplace_back(named ? field->text : traceql::print(*field), value);
        }
        write_attributes(json, attributes);
        json.end_object();
    }
    json.end_array().field("matched", set.spans.size());
    if (!set.attributes.empty()) write_attributes(json, set.attributes);
    json.end_object();
}

/// About as much as `write_set` writes.
uint64_t set_bytes(const traceql::Match& match, const traceql::SetOfSpans& set, const Shown& shown) {
    constexpr uint64_t SPAN_SYNTAX_BYTES = 120;
    constexpr uint64_t FIELD_SYNTAX_BYTES = 40;
    uint64_t bytes = 0;
    for (size_t i = 0; i < std::min(set.spans.size(), shown.spans_max); ++i) {
        bytes += SPAN_SYNTAX_BYTES + match.trace.batch().spans[set.spans[i]].name.size();
        for (const traceql::Field* field : shown.fields)
            bytes +=
                FIELD_SYNTAX_BYTES + field->text.size() + match.trace.single_value(*field, set.spans[i]).text.size();
    }
    return bytes;
}

uint64_t trace_bytes(const traceql::Match& match, const Shown& shown) {
    uint64_t bytes = set_bytes(match, match.sets[0], shown);  // it is written twice
    for (const traceql::SetOfSpans& set : match.sets)
        bytes += set_bytes(match, set, shown);
    return bytes;
}

void write_trace(JsonWriter& json, const traceql::Match& match, const Shown& shown) {
    const model::SpanBatch& trace = match.trace.batch();
    const model::Span& root = trace.spans[match.trace.root()];
    json.begin_object()
        .field("traceID", model::hex_of(root.trace_id))
        .field("rootServiceName", model::service_of(trace, root))
        .field("rootTraceName", root.name)
        .field("startTimeUnixNano", std::to_string(match.trace.start_ns()))
        .field("durationMs", match.trace.duration_ns() / 1'000'000)
        .key("spanSets")
        .begin_array();
    for (const traceql::SetOfSpans& set : match.sets)
        write_set(json, match, set, shown);
    json.end_array().key("spanSet");  // older clients read only this
    write_set(json, match, match.sets[0], shown);
    struct Counts {
        uint64_t spans = 0;
        uint64_t errors = 0;
    };
    std::map<std::string_view, Counts> services;
    for (const model::Span& span : trace.spans) {
        Counts& counts = services[model::service_of(trace, span)];
        ++counts.spans;
        if (span.status == model::SpanStatus::error) ++counts.errors;
    }
    json.key("serviceStats").begin_object();
    for (const auto& [name, counts] : services) {
        json.key(name).begin_object().field("spanCount", counts.spans);
        if (counts.errors != 0) json.field("errorCount", counts.errors);
        json.end_object();
    }
    json.end_object().end_object();
}

}  // namespace

Result<RangeNs> range_of(const http::Request& request) {
    constexpr int64_t SECOND_MS = 1'000;
    constexpr int64_t SECONDS_MAX = INT64_MAX / SECOND_MS - 1;
    RangeNs out{INT64_MIN, INT64_MAX};
    for (const std::string_view name : {"start", "end"}) {
        const std::string text = request.param(name).value_or("");
        if (text.empty() || text == "0") continue;
        const auto seconds = parse_int(text);
        if (!seconds || *seconds < 0 || *seconds > SECONDS_MAX)
            return make_error(Code::invalid, "invalid {}: {} is not a Unix timestamp in seconds", name, text);
        (name == "start" ? out.from_ns : out.to_ns) = ns_of((*seconds + (name == "end" ? 1 : 0)) * SECOND_MS);
    }
    if (out.to_ns <= out.from_ns) return make_error(Code::invalid, "invalid end: must not be before start");
    return out;
}

Result<std::string> query_of_tags(std::string_view text) {
    SpanFilter filter;
    while (true) {
        text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
        if (text.empty()) return filter.query();
        const size_t equals = text.find_first_of("= ");
        if (equals == std::string_view::npos || text[equals] == ' ' || equals == 0)
            return make_error(Code::invalid, "invalid tags: {} is not name=value", text);
        const std::string_view key = text.substr(0, equals);
        text.remove_prefix(equals + 1);
        std::string value;
        if (text.starts_with('"')) {
            size_t end = 1;
            while (end < text.size() && text[end] != '"')
                end += text[end] == '\\' ? 2 : 1;
            if (end >= text.size())
                return make_error(Code::invalid, "invalid tags: the value of {} has no closing quote", key);
            value = TRY(query::unquote(text.substr(0, end + 1)));
            text.remove_prefix(end + 1);
        } else {
            const size_t end = std::min(text.find(' '), text.size());
            value = text.substr(0, end);
            text.remove_prefix(end);
        }
        add_tag(key, value, filter);
    }
}

Result<http::Response> search(const TraceApiParts& parts, const http::Request& request) {
    const std::string query = TRY(query_param(request));
    const RangeNs range = TRY(range_of(request));
    const size_t limit = TRY(number_param(request, "limit", LIMIT_DEFAULT));
    Shown shown;
    shown.spans_max = request.param("spss") == "0" ? SIZE_MAX : TRY(number_param(request, "spss", SPANS_DEFAULT));
    size_t traces = 0;
    JsonWriter json;
    json.begin_object().key("traces").begin_array();
    uint64_t next_bytes = 0;
    const auto bytes_of = [&](const traceql::Match& match, const traceql::Query& parsed) {
        if (traces == 0) shown.fields = shown_fields(parsed);
        next_bytes = trace_bytes(match, shown);
        return next_bytes;
    };
    TRY(newest_traces(parts, request, {query, range, limit, traceql::only_services(), bytes_of}, json.text(),
                      [&](const traceql::Match& match, const traceql::Query&) {
                          ++traces;
                          const uint64_t capacity = json.text().size() + 2 * next_bytes;
                          if (capacity > json.text().capacity()) json.buffer().reserve(capacity);
                          write_trace(json, match, shown);
                      }));
    json.end_array()
        .key("metrics")
        .begin_object()
        .field("inspectedTraces", traces)
        .field("completedJobs", 1)  // clients show the progress of a search
        .field("totalJobs", 1)
        .end_object()
        .end_object();
    return http::json_response(json.take());
}

}  // namespace belfry::tempo
