#include "insight/trace_requests.h"

#include "base/hash.h"
#include "base/utf8.h"
#include "model/peer_attributes.h"
#include "model/route.h"
#include "model/span_meaning.h"
#include "model/span_parts.h"
#include "query/analysis/span_times.h"

#include <charconv>

namespace belfry::insight {
namespace {

using model::SpanKind;

constexpr std::string_view HTTP_STATUS_KEYS[] = {"http.response.status_code", "http.status_code"};

int64_t integer_attribute(const model::AttributeValue& value) {
    int64_t out = value.integer;
    if (value.kind == model::ValueKind::text)
        std::from_chars(value.text.data(), value.text.data() + value.text.size(), out);
    return out;
}

int64_t http_status_of(const model::SpanBatch& trace, const model::Span& span) {
    for (const model::Attribute& attribute : trace.attributes_of(span.attributes))
        if (attribute.key == HTTP_STATUS_KEYS[0] || attribute.key == HTTP_STATUS_KEYS[1])
            return integer_attribute(attribute.value);
    return 0;
}

bool is_failed_span(const model::Span& span, int64_t http_status) {
    return span.status == model::SpanStatus::error || (span.status == model::SpanStatus::unset && http_status >= 500);
}

/// Distinguishes the services on one host.
uint64_t port_hash_of(std::span<const model::Attribute> attributes) {
    if (const model::AttributeValue* port = find_meaning(attributes, model::Meaning::server_port))
        return static_cast<uint64_t>(integer_attribute(*port));
    const std::string_view url = text_of_meaning(attributes, model::Meaning::url);
    const size_t scheme = url.find("://");
    return scheme == url.npos ? 0 : hash64(url.substr(0, url.find_first_of("/?#", scheme + 3)));
}

}  // namespace

std::string SpanName::label() const {
    constexpr size_t LABEL_BYTES_MAX = 80;
    const size_t size = utf8_prefix(std::string_view(text).substr(0, std::min(LABEL_BYTES_MAX, text.find('\n'))));
    return size == text.size() ? text : text.substr(0, size) + "…";
}

model::SpanNeeds TraceRequests::needs() {
    using Field = model::EntityField;
    std::vector<std::string> keys(std::begin(model::PEER_ATTRIBUTES), std::end(model::PEER_ATTRIBUTES));
    keys.insert(keys.end(), std::begin(HTTP_STATUS_KEYS), std::end(HTTP_STATUS_KEYS));
    for (const model::Meaning meaning : {model::Meaning::server_port, model::Meaning::url})
        for (const std::string_view key : names_of(meaning))
            keys.emplace_back(key);
    for (const Field field : {Field::service, Field::service_namespace, Field::k8s_namespace, Field::environment})
        for (const std::string_view alias : aliases_of(field)) {
            keys.emplace_back(alias);
            std::ranges::replace(keys.emplace_back(alias), '_', '.');
        }
    return {.events = false, .keys = std::move(keys)};
}

const TracedService* TraceRequests::service_of(std::span<const model::Attribute> resource) {
    uint64_t hash = 0;
    for (const model::Attribute& attribute : resource)
        hash = hash64(attribute.value.text, hash + attribute.key.size());
    const TracedService*& known = services_by_resource_[hash];
    if (known != nullptr) return known;
    model::EntityIdentity identity = model::identify(resource);
    if (identity.service().empty()) identity.add("service.name", model::UNKNOWN_SERVICE);
    const model::EntityRef ref = graph_.resolve(identity).front();
    return known = &services_.try_emplace(ref, TracedService{ref, hash64(ref.labels().bytes())}).first->second;
}

const SpanName* TraceRequests::name_of(std::string_view text) {
    if (const auto known = names_.find(hash64(text)); known != names_.end()) return &known->second;
    const size_t path = text.find('/');
    std::string plain(text.substr(0, path));
    if (path != text.npos) plain += model::route_template(text.substr(path));
    const uint64_t id = hash64(plain);
    return &names_.try_emplace(id, SpanName{plain, id, plain != text}).first->second;
}

TraceRequests::Owner TraceRequests::add_request(const model::SpanBatch& trace, const model::Span& span, Owner parent) {
    TraceRequest request{.span = &span,
                         .service = resource_services_[trace.scopes[span.scope].resource],
                         .name = name_of(span.name),
                         .failed = is_failed_span(span, http_status_of(trace, span))};
    if (parent.request != NONE) {
        request.caller = requests_[parent.request].service;
        if (request.failed && span.kind != SpanKind::consumer) requests_[parent.request].has_failed_call = true;
    }
    // A producer waits for its broker, not for the consumer.
    if (parent.call != NONE && span.kind != SpanKind::consumer) calls_[parent.call].callee = request.service;
    requests_.push_back(request);
    return {.request = static_cast<uint32_t>(requests_.size() - 1)};
}

void TraceRequests::add_to_call(const model::SpanBatch& trace, const model::Span& span, Owner& owner) {
    TraceRequest& request = requests_[owner.request];
    if (owner.call == NONE) {
        const int64_t status = http_status_of(trace, span);
        owner.call = static_cast<uint32_t>(calls_.size());
        calls_.push_back({.span = &span,
                          .request = owner.request,
                          .name = name_of(span.name),
                          .failed = is_failed_span(span, status),
                          .has_response = status > 0 && (status < 502 || status > 504),
                          .http_status = status});
        ++request.call_count;
        if (calls_.back().failed) request.has_failed_call = true;
    }
    TraceCall& call = calls_[owner.call];
    if (!call.peer.name.empty()) return;
    call.peer = peer_of_call(trace, span);
    call.address = hash64(call.peer.name, port_hash_of(trace.attributes_of(span.attributes)));
}

void TraceRequests::split(const model::SpanBatch& trace) {
    requests_.clear();
    calls_.clear();
    resource_services_.clear();
    for (const model::SpanResource& resource : trace.resources)
        resource_services_.push_back(service_of(trace.attributes_of(resource.attributes)));
    const traceql::TraceTree tree(trace);
    const std::vector<int64_t> self_ns = analysis::self_ns_of(trace, tree);
    owners_.resize(trace.spans.size());
    for (const uint32_t i : tree.from_top()) {
        const model::Span& span = trace.spans[i];
        Owner owner = tree.parent(i) == traceql::TraceTree::NONE ? Owner() : owners_[tree.parent(i)];
        const bool answers_call =
            owner.call != NONE && (span.kind == SpanKind::server || span.kind == SpanKind::consumer);
        if (owner.request == NONE || answers_call ||
            requests_[owner.request].service != resource_services_[trace.scopes[span.scope].resource]) {
            owner = add_request(trace, span, owner);
            requests_.back().network_ns = analysis::network_ns_of(trace, tree, i);
        }
        if (span.kind == SpanKind::client || span.kind == SpanKind::producer) add_to_call(trace, span, owner);
        if (owner.call == NONE) requests_[owner.request].self_ns += self_ns[i];
        owners_[i] = owner;
    }
}

}  // namespace belfry::insight
