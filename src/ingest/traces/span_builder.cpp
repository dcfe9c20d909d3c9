#include "ingest/traces/span_builder.h"

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/request_budget.h"
#include "codec/otlp_value.h"

namespace belfry::ingest {
namespace {

using model::Attribute;
using model::ValueKind;

void set_kind(model::Span& span, std::string_view name) {
    static constexpr std::pair<std::string_view, model::SpanKind> KINDS[] = {
        {"server", model::SpanKind::server},     {"client", model::SpanKind::client},
        {"producer", model::SpanKind::producer}, {"consumer", model::SpanKind::consumer},
        {"internal", model::SpanKind::internal},
    };
    for (const auto& [known, kind] : KINDS)
        if (equals_ignoring_case(name, known)) span.kind = kind;
}

/// Whatever somebody wrote into `error` but a no is an error: true, "true", "" and the message itself.
void set_error(model::Span& span, const model::AttributeValue& value) {
    if (value.kind == ValueKind::integer && value.integer == 0) return;
    if (value.kind == ValueKind::real && value.real == 0) return;  // JavaScript clients send all numbers as doubles
    if (value.kind == ValueKind::boolean ? !value.boolean : equals_ignoring_case(value.text, "false")) return;
    span.status = model::SpanStatus::error;
    if (value.kind == ValueKind::text && !equals_ignoring_case(value.text, "true") && span.status_message.empty())
        span.status_message = value.text;
}

bool repeats(const Attribute& attribute, std::string_view service) {
    return attribute.key == "service.name" && !service.empty() && attribute.value.text == service;
}

/// Zipkin and Haystack have no resources, so exporters repeat these resource attributes on every span.
std::vector<Attribute> service_tags(const std::vector<Attribute>& tags) {
    std::vector<Attribute> out;
    for (const Attribute& tag : tags)
        if (tag.key == "deployment.environment.name" || tag.key == "deployment.environment" ||
            tag.key == "service.namespace" || tag.key == "service.version")
            out.push_back(tag);
    return out;
}

void set_status(model::Span& span, std::string_view code) {
    if (equals_ignoring_case(code, "ok")) span.status = model::SpanStatus::ok;
    if (equals_ignoring_case(code, "error")) span.status = model::SpanStatus::error;
}

}  // namespace

struct SpanBuilder::Found {
    std::string_view scope_name;
    std::string_view scope_version;

    /// True when the tag is told by a field of the span.
    bool take(const Attribute& tag, model::Span& span) {
        const std::string_view key = tag.key;
        if (key == "span.kind") return set_kind(span, tag.value.text), true;
        if (key == "error") return set_error(span, tag.value), true;
        if (tag.value.kind != ValueKind::text) return false;
        const std::string_view text = tag.value.text;
        if (key == "w3c.tracestate") return span.trace_state = text, true;
        if (!key.starts_with("otel.")) return false;
        if (key == "otel.status_code") return set_status(span, text), true;
        if (key == "otel.status_description") return span.status_message = text, true;
        if (key == "otel.scope.name" || key == "otel.library.name") return scope_name = text, true;
        if (key == "otel.scope.version" || key == "otel.library.version") return scope_version = text, true;
        return false;
    }
};

model::Rows SpanBuilder::add_attributes(const std::vector<Attribute>& attributes) {
    const model::Rows rows{static_cast<uint32_t>(batch_.attributes.size()), static_cast<uint32_t>(attributes.size())};
    batch_.attributes.insert(batch_.attributes.end(), attributes.begin(), attributes.end());
    return rows;
}

uint32_t SpanBuilder::resource(std::string_view service, const std::vector<Attribute>& attributes) {
    std::string key;
    put_sized(key, service);
    for (const Attribute& attribute : attributes) {
        put_sized(key, attribute.key);
        std::string value;
        codec::write_value(attribute.value, value);
        put_sized(key, value);
    }
    const auto [at, fresh] = resources_.try_emplace(std::move(key), static_cast<uint32_t>(batch_.resources.size()));
    if (fresh) {
        std::vector<Attribute> all;
        if (!service.empty()) all.push_back(text_attribute("service.name", service));
        for (const Attribute& attribute : attributes)
            if (!repeats(attribute, service)) all.push_back(attribute);
        services_.push_back(service);
        const model::Rows rows = add_attributes(all);
        batch_.resources.push_back({.attributes = rows});
    }
    return at->second;
}

uint32_t SpanBuilder::scope(uint32_t resource, std::string_view name, std::string_view version) {
    std::string key;
    put_varint(key, resource);
    put_sized(key, name);
    key += version;
    const auto [at, fresh] = scopes_.try_emplace(std::move(key), static_cast<uint32_t>(batch_.scopes.size()));
    if (fresh) batch_.scopes.push_back({.resource = resource, .name = name, .version = version});
    return at->second;
}

void SpanBuilder::add(const TaggedSpan& tagged) {
    if (!has_request_memory()) return;  // `store_spans` rejects the request
    model::Span span = tagged.span;
    Found found;
    span.attributes.begin = static_cast<uint32_t>(batch_.attributes.size());
    for (const Attribute& tag : tagged.tags)
        if (!repeats(tag, services_[tagged.resource]) && !found.take(tag, span)) batch_.attributes.push_back(tag);
    span.attributes.count = static_cast<uint32_t>(batch_.attributes.size()) - span.attributes.begin;
    uint32_t sender = tagged.resource;
    if (batch_.resources[sender].attributes.count == 1 && !services_[sender].empty())
        if (const std::vector<Attribute> tags = service_tags(tagged.tags); !tags.empty())
            sender = resource(services_[sender], tags);
    span.scope = scope(sender, found.scope_name, found.scope_version);
    span.events = {static_cast<uint32_t>(batch_.events.size()), static_cast<uint32_t>(tagged.events.size())};
    for (const TaggedSpan::Event& event : tagged.events) {
        const model::Rows rows = add_attributes(event.attributes);
        batch_.events.push_back({.time_ns = event.time_ns, .name = event.name, .attributes = rows});
    }
    span.links = {static_cast<uint32_t>(batch_.links.size()), static_cast<uint32_t>(tagged.links.size())};
    for (const TaggedSpan::Link& link : tagged.links) {
        const model::Rows rows = add_attributes(link.attributes);
        batch_.links.push_back(link.link);
        batch_.links.back().attributes = rows;
    }
    batch_.spans.push_back(span);
}

void add_log(TaggedSpan::Event log, TaggedSpan& to) {
    for (const std::string_view key : {"event", "message"}) {
        const auto name = std::find_if(log.attributes.begin(), log.attributes.end(), [&](const Attribute& one) {
            return one.key == key && one.value.kind == ValueKind::text;
        });
        if (name == log.attributes.end()) continue;
        log.name = name->value.text;
        log.attributes.erase(name);
        break;
    }
    to.events.push_back(std::move(log));
}

void put_id_bytes(std::string_view bytes, std::span<uint8_t> to) {
    const auto size = static_cast<ptrdiff_t>(std::min(bytes.size(), to.size()));
    std::copy(bytes.end() - size, bytes.end(), to.end() - size);
}

bool read_hex_id(std::string_view hex, std::span<uint8_t> id) {
    std::fill(id.begin(), id.end(), uint8_t{0});
    if (hex.size() > 2 * id.size()) return false;
    for (size_t i = 0; i < hex.size(); ++i) {
        const char c = hex[hex.size() - 1 - i];
        const int digit = c >= '0' && c <= '9'   ? c - '0'
                          : c >= 'a' && c <= 'f' ? c - 'a' + 10
                          : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                                 : -1;
        if (digit < 0) return false;
        id[id.size() - 1 - i / 2] |= static_cast<uint8_t>(digit << (i % 2 == 0 ? 0 : 4));
    }
    return true;
}

}  // namespace belfry::ingest
