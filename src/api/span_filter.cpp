#include "api/span_filter.h"

#include "base/number.h"
#include "query/literal.h"
#include "query/traceql/parser.h"

namespace belfry::api {
namespace {

std::string quoted(std::string_view text) {
    std::string out;
    query::append_quoted(out, text);
    return out;
}

}  // namespace

SpanFilter& SpanFilter::add(std::string_view condition) {
    if (!conditions_.empty()) conditions_ += " && ";
    conditions_ += condition;
    return *this;
}

SpanFilter& SpanFilter::service(std::string_view name) {
    return add("resource.service.name = " + quoted(name));
}

SpanFilter& SpanFilter::name(std::string_view name) {
    return add("name = " + quoted(name));
}

SpanFilter& SpanFilter::attribute(std::string_view key, std::string_view value) {
    static constexpr std::string_view KINDS[] = {"internal", "server", "client", "producer", "consumer"};
    if (key == "error" && value == "true") return add("(status = error || .error = true || .error = \"true\")");
    if (key == "error" && value == "false") return add("status != error");
    if (key == "span.kind" && std::find(std::begin(KINDS), std::end(KINDS), value) != std::end(KINDS))
        return add(fmt::format("kind = {}", value));
    const std::string name = "." + quoted(key);
    std::string typed;
    if (value == "true" || value == "false")
        typed = value;
    else if (const auto integer = parse_int(value))
        typed = std::to_string(*integer);
    else if (const auto real = parse_double(value); real && std::isfinite(*real))
        typed = format_double(*real);
    if (typed.empty()) return add(fmt::format("{} = {}", name, quoted(value)));
    return add(fmt::format("({0} = {1} || {0} = {2})", name, quoted(value), typed));
}

SpanFilter& SpanFilter::attribute_or_event(std::string_view key) {
    if (key == "error") return add("(status = error || .error != nil)");
    return add(fmt::format("(.{0} != nil || event:name = {0})", quoted(key)));
}

SpanFilter& SpanFilter::duration(std::string_view comparison, int64_t ns) {
    return add(fmt::format("duration {} {}ns", comparison, ns));
}

SpanFilter& SpanFilter::trace_duration(std::string_view comparison, int64_t ns) {
    return add(fmt::format("traceDuration {} {}ns", comparison, ns));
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
