#include "ingest/xray/map.h"

#include "base/number.h"
#include "ingest/traces/json_value.h"
#include "model/span_parts.h"

#include <cmath>

namespace belfry::ingest::xray {
namespace {

using model::Attribute;
using model::SpanKind;

/// X-Ray's members that OpenTelemetry's semantic conventions have a name for.
constexpr std::pair<std::string_view, std::string_view> KNOWN[] = {
    {"http.request.method", "http.request.method"},
    {"http.request.url", "url.full"},
    {"http.request.user_agent", "user_agent.original"},
    {"http.request.client_ip", "client.address"},
    {"http.response.status", "http.response.status_code"},
    {"http.response.content_length", "http.response.body.size"},
    {"sql.database_type", "db.system.name"},
    {"sql.sanitized_query", "db.query.text"},
    {"sql.url", "db.connection_string"},
    {"sql.user", "db.user"},
};

std::string attribute_name(std::string_view path) {
    for (const auto& [from, to] : KNOWN)
        if (path == from) return std::string(to);
    return path.starts_with("aws.") ? std::string(path) : fmt::format("aws.xray.{}", path);
}

/// Seconds as a floating point number, which tells about a tenth of a microsecond.
int64_t ns_of_seconds(double seconds) {
    constexpr double US_PER_S = 1e6;
    constexpr double SECONDS_MAX = 9e9;  // a little less than what nanoseconds can say
    return std::isfinite(seconds) && std::abs(seconds) < SECONDS_MAX ? std::llround(seconds * US_PER_S) * 1'000 : -1;
}

/// OpenTelemetry's HTTP semantic conventions leave the status of a server span unset for a 4xx response.
bool is_client_error(const JsonView& segment) {
    const JsonView status = segment.get("http").get("response").get("status");
    const int64_t code = status.as_int().value_or(parse_int(status.as_string().value_or("")).value_or(0));
    return code >= 400 && code < 500 && !segment.bool_or("fault", false);
}

class Mapper {
  public:
    Mapper(const model::TraceId& trace, uint32_t service, SpanBuilder& to)
        : trace_(trace), service_(service), to_(to) {}

    void add(const JsonView& from, const model::SpanId& parent) {
        TaggedSpan out;
        out.resource = service_;
        out.span.trace_id = trace_;
        (void)read_hex_id(from.string_or("id", ""), out.span.span_id);
        out.span.parent_id = parent;
        if (parent == model::SpanId{}) (void)read_hex_id(from.string_or("parent_id", ""), out.span.parent_id);
        out.span.name = to_.keep(from.string_or("name", ""));
        out.span.flags = 1;  // sampled, or it would not have been sent
        out.span.start_ns = ns_of_seconds(from.double_or("start_time", 0));
        out.span.end_ns = from.has("end_time") ? ns_of_seconds(from.double_or("end_time", 0)) : out.span.start_ns;
        if (!from.has("end_time")) out.span.flags |= model::SPAN_UNFINISHED;

        const std::string space = from.string_or("namespace", "");
        const bool is_part = parent != model::SpanId{} || from.string_or("type", "") == "subsegment";
        const bool is_call = is_part && (space == "remote" || space == "aws");
        out.span.kind = !is_part ? SpanKind::server : is_call ? SpanKind::client : SpanKind::internal;
        if (is_call) out.tags.push_back(text_attribute("peer.service", out.span.name));

        const JsonView annotations = from.get("annotations");
        add_members(annotations, out.tags, to_);
        const JsonView metadata = from.get("metadata");
        for (const std::string& name : metadata.keys())
            add_group(metadata.get(name), fmt::format("metadata.{}", name), out.tags);
        for (const std::string_view group : {"http", "sql", "aws"})
            add_tree(from.get(group), std::string(group), out.tags);
        // of another kind than the whole one that may still come: the store keeps one span of each id and kind
        if (add_flag(from, "in_progress", out.tags)) out.span.kind = SpanKind::unspecified;
        if (from.has("user")) out.tags.push_back(text_attribute("user.id", to_.keep(from.string_or("user", ""))));
        if (from.has("origin"))
            out.tags.push_back(text_attribute("aws.xray.origin", to_.keep(from.string_or("origin", ""))));
        add_outcome(from, is_part, out);
        add_links(from, out);

        const model::SpanId id = out.span.span_id;
        to_.add(out);
        const JsonView parts = from.get("subsegments");
        for (size_t i = 0; i < parts.size(); ++i)
            add(parts.at(i), id);
    }

  private:
    void add_group(const JsonView& members, const std::string& prefix, std::vector<Attribute>& to) {
        for (const std::string& key : members.keys()) {
            const model::AttributeValue value = attribute_value(members.get(key), to_);
            to.push_back({.key = to_.keep(fmt::format("{}.{}", prefix, key)), .value = value});
        }
    }
    /// Each member at the ends of an object's branches becomes an attribute.
    void add_tree(const JsonView& value, const std::string& path, std::vector<Attribute>& to) {
        if (path == "aws.xray") return;  // of the SDK: in the resource
        for (const std::string& key : value.keys()) {
            const std::string below = fmt::format("{}.{}", path, key);
            const JsonView member = value.get(key);
            if (member.is_object())
                add_tree(member, below, to);
            else if (!member.is_null())
                to.push_back({.key = to_.keep(attribute_name(below)), .value = attribute_value(member, to_)});
        }
    }
    bool add_flag(const JsonView& from, std::string_view name, std::vector<Attribute>& to) {
        if (!from.bool_or(name, false)) return false;
        const std::string_view key = to_.keep(fmt::format("aws.xray.{}", name));
        to.push_back({.key = key, .value = {.kind = model::ValueKind::boolean, .boolean = true}});
        return true;
    }

    /// `at label (path:line)` of each frame.
    std::string_view stack_text(const JsonView& frames) {
        std::string out;
        for (size_t i = 0; i < frames.size(); ++i) {
            const JsonView frame = frames.at(i);
            out += fmt::format("{}at {} ({}:{})", out.empty() ? "" : "\n", frame.string_or("label", ""),
                               frame.string_or("path", ""), frame.int_or("line", 0));
        }
        return to_.keep(std::move(out));
    }

    void add_outcome(const JsonView& from, bool is_subsegment, TaggedSpan& out) {
        const bool is_failure = is_subsegment || !is_client_error(from);
        for (const std::string_view flag : {"error", "fault", "throttle"})
            if (add_flag(from, flag, out.tags) && is_failure) out.span.status = model::SpanStatus::error;
        const JsonView exceptions = from.get("cause").get("exceptions");  // or a cause is the id of one told elsewhere
        for (size_t i = 0; i < exceptions.size(); ++i) {
            const JsonView one = exceptions.at(i);
            TaggedSpan::Event event{.time_ns = out.span.end_ns, .name = "exception"};
            const std::string_view message = to_.keep(one.string_or("message", ""));
            event.attributes = {text_attribute("exception.type", to_.keep(one.string_or("type", ""))),
                                text_attribute("exception.message", message),
                                text_attribute("exception.stacktrace", stack_text(one.get("stack")))};
            if (is_failure && out.span.status_message.empty()) out.span.status_message = message;
            out.events.push_back(std::move(event));
        }
    }

    void add_links(const JsonView& from, TaggedSpan& out) {
        const JsonView before = from.get("precursor_ids");
        for (size_t i = 0; i < before.size(); ++i) {
            TaggedSpan::Link link{.link = {.trace_id = trace_}};
            if (read_hex_id(before.at(i).as_string().value_or("-"), link.link.span_id)) out.links.push_back(link);
        }
        const JsonView links = from.get("links");
        for (size_t i = 0; i < links.size(); ++i) {
            const JsonView one = links.at(i);
            TaggedSpan::Link link;
            if (!read_trace_id(one.string_or("trace_id", ""), link.link.trace_id) ||
                !read_hex_id(one.string_or("id", ""), link.link.span_id))
                continue;
            add_members(one.get("attributes"), link.attributes, to_);
            out.links.push_back(std::move(link));
        }
    }

    const model::TraceId trace_;
    const uint32_t service_;
    SpanBuilder& to_;
};

}  // namespace

bool read_trace_id(std::string_view text, model::TraceId& id) {
    constexpr size_t SIZE = 35;
    if (text.size() != SIZE || !text.starts_with("1-") || text[10] != '-') return false;
    std::string digits(text.substr(2, 8));
    digits += text.substr(11);
    return read_hex_id(digits, id);
}

uint32_t add_service(const JsonView& segment, SpanBuilder& to) {
    std::vector<Attribute> attributes;
    const JsonView sdk = segment.get("aws").get("xray");
    for (const auto& [key, text] : {std::pair("service.version", segment.get("service").string_or("version", "")),
                                    std::pair("telemetry.sdk.name", sdk.string_or("sdk", "")),
                                    std::pair("telemetry.sdk.version", sdk.string_or("sdk_version", ""))})
        if (!text.empty() && text != "unknown") attributes.push_back(text_attribute(key, to.keep(text)));
    return to.resource(to.keep(segment.string_or("name", "")), attributes);
}

void add_document(const JsonView& document, uint32_t service, SpanBuilder& to) {
    model::TraceId trace{};
    (void)read_trace_id(document.string_or("trace_id", ""), trace);
    Mapper(trace, service, to).add(document, {});
}

}  // namespace belfry::ingest::xray
