#include "api/span_filter.h"

#include "api/query_context.h"
#include "base/ascii.h"
#include "base/number.h"
#include "query/literal.h"
#include "query/traceql/parser.h"

namespace belfry::api {
namespace {

std::string string_literal(std::string_view text) {
    std::string out;
    query::append_quoted(out, text);
    return out;
}

/// The attribute is that text, or the number or boolean that it spells.
std::string equals(const std::string& attribute, std::string_view value) {
    std::string typed;
    if (value == "true" || value == "false")
        typed = value;
    else if (const auto integer = parse_int(value))
        typed = std::to_string(*integer);
    else if (const auto real = parse_double(value); real && std::isfinite(*real))
        typed = format_double(*real);
    if (typed.empty()) return fmt::format("{} = {}", attribute, string_literal(value));
    return fmt::format("({0} = {1} || {0} = {2})", attribute, string_literal(value), typed);
}

std::string tag_condition(std::string_view key, std::string_view value) {
    static constexpr std::string_view KINDS[] = {"internal", "server", "client", "producer", "consumer"};
    static constexpr std::pair<std::string_view, std::string_view> INTRINSICS[] = {
        {"error", "statusMessage"},
        {"otel.status_description", "statusMessage"},
        {"otel.scope.name", "instrumentation:name"},
        {"otel.library.name", "instrumentation:name"},
        {"otel.scope.version", "instrumentation:version"},
        {"otel.library.version", "instrumentation:version"}};
    if (key == "error" && value == "true") return "(status = error || .error = true || .error = \"true\")";
    if (key == "error" && value == "false") return "status != error";
    if (key == "span.kind" && std::find(std::begin(KINDS), std::end(KINDS), value) != std::end(KINDS))
        return fmt::format("kind = {}", value);
    std::string attribute = equals("." + string_literal(key), value);
    if (value.starts_with('[') || value.starts_with('{'))
        return fmt::format("({} || json(.{}) = {})", attribute, string_literal(key), string_literal(value));
    if (key == "otel.status_code" && (value == "OK" || value == "ERROR"))
        return fmt::format("(status = {} || {})", value == "OK" ? "ok" : "error", attribute);
    for (const auto& [tag, intrinsic] : INTRINSICS)
        if (key == tag && !value.empty())
            return fmt::format("({} = {} || {})", intrinsic, string_literal(value), attribute);
    return attribute;
}

}  // namespace

IsEventKey event_keys_of(const TraceApiParts& parts, const http::Request& request) {
    using Keys = Result<std::vector<query::TraceSource::Seen>>;
    return [&parts, &request, keys = std::make_shared<std::optional<Keys>>()](std::string_view key) {
        if (!*keys) {
            query::Context context = query_context(request, parts.limits, parts.clock);
            keys->emplace(parts.source.keys(context, query::AttributeScope::event, INT64_MIN, INT64_MAX));
        }
        const Keys& known = **keys;
        return !known.ok() ||
               std::any_of(known->begin(), known->end(), [&](const auto& one) { return one.name == key; });
    };
}

SpanFilter& SpanFilter::add(std::string_view condition) {
    if (!conditions_.empty()) conditions_ += " && ";
    conditions_ += condition;
    return *this;
}

SpanFilter& SpanFilter::service(std::string_view name) {
    return add("resource.service.name = " + string_literal(name));
}

SpanFilter& SpanFilter::name(std::string_view name) {
    return add("name = " + string_literal(name));
}

SpanFilter& SpanFilter::attribute(std::string_view key, std::string_view value) {
    return add(tag_condition(key, value));
}

SpanFilter& SpanFilter::tag_or_log_field(std::string_view key, std::string_view value, const IsEventKey& is_event_key) {
    std::string any = tag_condition(key, value);
    const size_t tag_bytes = any.size();
    if (key == "event" || key == "message") any += " || event:name = " + string_literal(value);  // see ingest::add_log
    if (!is_event_key || is_event_key(key)) any += " || " + equals("event." + string_literal(key), value);
    return add(any.size() == tag_bytes ? any : "(" + any + ")");
}

SpanFilter& SpanFilter::attribute_or_event(std::string_view key) {
    if (key == "error") return add("(status = error || .error != nil)");
    if (key == "otel.status_code") return add("(status != unset || .otel.status_code != nil)");
    return add(fmt::format("(.{0} != nil || event:name = {0})", string_literal(key)));
}

SpanFilter& SpanFilter::duration(std::string_view comparison, int64_t ns) {
    return add(fmt::format("duration {} {}ns", comparison, ns));
}

SpanFilter& SpanFilter::trace_duration(std::string_view comparison, int64_t ns) {
    return add(fmt::format("traceDuration {} {}ns", comparison, ns));
}

std::vector<std::string> spellings(const std::vector<query::TraceSource::Seen>& known, std::string_view name) {
    std::vector<std::string> out;
    for (const auto& one : known)
        if (equals_ignoring_case(one.name, name) && std::count(out.begin(), out.end(), one.name) == 0)
            out.push_back(one.name);
    if (out.empty()) out.emplace_back(name);
    return out;
}

std::string is_one_of(std::string_view field, const std::vector<std::string>& values) {
    std::string out;
    for (const std::string& value : values)
        out += fmt::format("{}{} = {}", out.empty() ? "" : " || ", field, string_literal(value));
    return "(" + out + ")";
}

Result<std::string> validated_query(std::string query) {
    const auto parsed = traceql::parse(query);
    if (parsed) return query;
    // The position refers to text that the client never saw.
    constexpr std::string_view POSITION_END = "parse error: ";
    std::string_view reason = parsed.error().message;
    if (const size_t at = reason.find(POSITION_END); at != std::string_view::npos)
        reason.remove_prefix(at + POSITION_END.size());
    return make_error(Code::invalid, "invalid search condition: {}", reason);
}

}  // namespace belfry::api
