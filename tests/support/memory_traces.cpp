#include "support/memory_traces.h"

#include "codec/otlp_value.h"
#include "model/numeric_string.h"

namespace belfry::test {
namespace {

constexpr int64_t MS = 1'000'000;

template <size_t N>
std::array<uint8_t, N> id_of(uint64_t number) {
    std::array<uint8_t, N> out{};
    for (size_t i = 0; i < 8; ++i)
        out[N - 1 - i] = static_cast<uint8_t>(number >> (8 * i));
    return out;
}

/// A batch and the texts that it does not borrow.
struct Built {
    model::SpanBatch batch;
    std::deque<std::string> texts;

    model::AttributeValue value_of(const AnyAttribute& from) {
        model::AttributeValue out;
        if (const auto* text = std::get_if<std::string>(&from)) {
            out.kind = model::ValueKind::text;
            out.text = *text;
        } else if (const auto* boolean = std::get_if<bool>(&from)) {
            out.kind = model::ValueKind::boolean;
            out.boolean = *boolean;
        } else if (const auto* integer = std::get_if<int64_t>(&from)) {
            out.kind = model::ValueKind::integer;
            out.integer = *integer;
        } else if (const auto* real = std::get_if<double>(&from)) {
            out.kind = model::ValueKind::real;
            out.real = *real;
        } else {
            std::string list;
            for (const std::string& element : std::get<std::vector<std::string>>(from)) {
                std::string any_value;
                codec::ProtoWriter(any_value).bytes(1, element);
                codec::ProtoWriter(list).bytes(1, any_value);
            }
            codec::ProtoWriter(texts.emplace_back()).bytes(5, list);
            out.kind = model::ValueKind::array;
            out.text = texts.back();
        }
        return out;
    }
    model::Rows add(const Attributes& from) {
        const auto begin = static_cast<uint32_t>(batch.attributes.size());
        for (const auto& [key, value] : from)
            batch.attributes.push_back({key, value_of(value)});
        return {begin, static_cast<uint32_t>(from.size())};
    }
    void add(const NewSpan& from) {
        const auto scope = static_cast<uint32_t>(batch.scopes.size());
        model::Rows resource = add(from.resource);
        if (!from.service.empty()) {
            batch.attributes.push_back({"service.name", {.kind = model::ValueKind::text, .text = from.service}});
            ++resource.count;
        }
        batch.resources.push_back({.attributes = resource, .schema_url = {}});
        batch.scopes.push_back({.resource = scope, .name = "library", .version = "1.2"});
        model::Span span;
        span.trace_id = id_of<16>(from.trace);
        span.span_id = id_of<8>(from.id);
        span.parent_id = id_of<8>(from.parent);
        span.kind = from.kind;
        span.status = from.status;
        span.scope = scope;
        span.start_ns = from.start_ms * MS;
        span.end_ns = (from.start_ms + from.duration_ms) * MS;
        span.name = from.name;
        span.status_message = from.message;
        span.attributes = add(from.attributes);
        span.events = {static_cast<uint32_t>(batch.events.size()), static_cast<uint32_t>(from.events.size())};
        for (const NewEvent& event : from.events) {
            const model::Rows attributes = add(event.attributes);
            batch.events.push_back(
                {.time_ns = span.start_ns + event.after_ms * MS, .name = event.name, .attributes = attributes});
        }
        span.links = {static_cast<uint32_t>(batch.links.size()), static_cast<uint32_t>(from.links.size())};
        for (const NewLink& link : from.links) {
            model::SpanLink to;
            to.trace_id = id_of<16>(link.trace);
            to.span_id = id_of<8>(link.span);
            to.attributes = add(link.attributes);
            batch.links.push_back(to);
        }
        batch.spans.push_back(span);
    }
};

std::unique_ptr<Built> build(std::vector<NewSpan>& spans) {
    std::stable_sort(spans.begin(), spans.end(),
                     [](const NewSpan& a, const NewSpan& b) { return a.start_ms < b.start_ms; });
    auto out = std::make_unique<Built>();
    for (const NewSpan& span : spans)
        out->add(span);
    return out;
}

bool overlaps(const NewSpan& span, int64_t from_ns, int64_t to_ns) {
    return span.start_ms * MS < to_ns && (span.start_ms + span.duration_ms) * MS >= from_ns;
}

double number_of(const model::AttributeValue& value) {
    return value.kind == model::ValueKind::real ? value.real : static_cast<double>(value.integer);
}
bool is_number(const model::AttributeValue& value) {
    return value.kind == model::ValueKind::real || value.kind == model::ValueKind::integer;
}

bool meets(const model::AttributeValue& value, const query::SpanCondition& condition) {
    if (condition.op == query::SpanOperator::exists) return true;
    if (value.kind == model::ValueKind::array) {
        codec::ValueWalk walk(value);
        while (walk.next())
            if (meets(walk.element().value, condition)) return true;
        return false;
    }
    const model::AttributeValue& wanted = condition.value;
    if (value.kind == model::ValueKind::text && is_number(wanted) && condition.op != query::SpanOperator::equal)
        return meets(model::number_in(value.text), condition);
    if (is_number(value) && is_number(wanted)) {
        const double a = number_of(value);
        const double b = number_of(wanted);
        switch (condition.op) {
            case query::SpanOperator::greater: return a > b;
            case query::SpanOperator::greater_equal: return a >= b;
            case query::SpanOperator::less: return a < b;
            case query::SpanOperator::less_equal: return a <= b;
            default: return a == b;
        }
    }
    return value.kind == wanted.kind && value.text == wanted.text && value.boolean == wanted.boolean;
}

bool meets(const model::SpanBatch& batch, const model::Span& span, const query::SpanCondition& condition) {
    const auto integer = [&](int64_t number) {
        return meets({.kind = model::ValueKind::integer, .integer = number}, condition);
    };
    const auto text = [&](std::string_view value) {
        return meets({.kind = model::ValueKind::text, .text = value}, condition);
    };
    const auto attribute = [&](model::Rows rows, std::string_view key) {
        const auto all = batch.attributes_of(rows);
        return std::any_of(all.begin(), all.end(),
                           [&](const auto& one) { return one.key == key && meets(one.value, condition); });
    };
    const model::Rows resource = batch.resource_of(span).attributes;
    switch (condition.field) {
        case query::SpanField::name: return text(span.name);
        case query::SpanField::status_message: return text(span.status_message);
        case query::SpanField::service: return attribute(resource, "service.name");
        case query::SpanField::kind: return integer(static_cast<int64_t>(span.kind));
        case query::SpanField::status: return integer(static_cast<int64_t>(span.status));
        case query::SpanField::duration_ns: return integer(span.end_ns - span.start_ns);
        case query::SpanField::attribute: break;
    }
    const auto of_lists = [&](const auto& rows) {
        return std::any_of(rows.begin(), rows.end(),
                           [&](const auto& row) { return attribute(row.attributes, condition.key); });
    };
    switch (condition.scope) {
        case query::AttributeScope::span: return attribute(span.attributes, condition.key);
        case query::AttributeScope::resource: return attribute(resource, condition.key);
        case query::AttributeScope::scope: return attribute(batch.scopes[span.scope].attributes, condition.key);
        case query::AttributeScope::event: return of_lists(batch.events_of(span));
        case query::AttributeScope::link: return of_lists(batch.links_of(span));
        case query::AttributeScope::any: break;
    }
    return attribute(span.attributes, condition.key) || attribute(resource, condition.key);
}

bool meets(const model::SpanBatch& batch, const std::vector<query::SpanCondition>& conditions) {
    return std::all_of(conditions.begin(), conditions.end(), [&](const query::SpanCondition& condition) {
        return std::any_of(batch.spans.begin(), batch.spans.end(),
                           [&](const model::Span& span) { return meets(batch, span, condition); });
    });
}

std::string text_of(const AnyAttribute& value) {
    Built built;
    std::string out;
    codec::append_text(out, built.value_of(value));
    return out;
}

const Attributes& attributes_of(const NewSpan& span, query::AttributeScope scope) {
    return scope == query::AttributeScope::resource ? span.resource : span.attributes;
}

}  // namespace

Status MemoryTraces::find(query::Context& context, const model::TraceId& id, const Visit& visit) const {
    TRY(context.check());
    for (const auto& [number, spans] : traces_) {
        if (id_of<16>(number) != id || context.tenant() != "default") continue;
        Trace sorted = spans;
        visit(build(sorted)->batch);
        return {};
    }
    visit({});
    return {};
}

Status MemoryTraces::scan(query::Context& context, const query::TraceScan& scan, const VisitNext& visit) const {
    if (context.tenant() != "default") return {};
    std::vector<Trace> found;
    for (const auto& [number, spans] : traces_)
        if (std::any_of(spans.begin(), spans.end(),
                        [&](const NewSpan& span) { return overlaps(span, scan.from_ns, scan.to_ns); }))
            found.push_back(spans);
    std::vector<std::unique_ptr<Built>> built;
    for (Trace& spans : found)
        built.push_back(build(spans));
    std::stable_sort(built.begin(), built.end(), [](const auto& a, const auto& b) {
        return a->batch.spans[0].start_ns > b->batch.spans[0].start_ns;
    });
    for (const auto& one : built) {
        TRY(context.charge_spans(one->batch.spans.size()));
        if (uses_conditions && !meets(one->batch, scan.conditions)) continue;
        if (!visit(one->batch)) break;
    }
    return {};
}

std::vector<MemoryTraces::Seen> MemoryTraces::count(
    std::string_view tenant,
    int64_t from_ns,
    int64_t to_ns,
    const std::function<void(const NewSpan& span, const See& see)>& name) const {
    std::map<std::string, uint64_t> counts;
    for (const auto& [number, spans] : traces_)
        for (const NewSpan& span : spans)
            if (tenant == "default" && overlaps(span, from_ns, to_ns))
                name(span, [&](const std::string& text) { ++counts[text]; });
    std::vector<Seen> out;
    for (const auto& [text, spans] : counts)
        out.push_back({text, spans});
    std::stable_sort(out.begin(), out.end(), [](const Seen& a, const Seen& b) { return a.spans > b.spans; });
    return out;
}

Result<std::vector<MemoryTraces::Seen>> MemoryTraces::services(query::Context& context,
                                                               int64_t from_ns,
                                                               int64_t to_ns) const {
    return count(context.tenant(), from_ns, to_ns, [](const NewSpan& span, const See& see) { see(span.service); });
}

Result<std::vector<MemoryTraces::Seen>> MemoryTraces::operations(query::Context& context,
                                                                 std::string_view service,
                                                                 int64_t from_ns,
                                                                 int64_t to_ns) const {
    return count(context.tenant(), from_ns, to_ns, [&](const NewSpan& span, const See& see) {
        if (service.empty() || span.service == service) see(span.name);
    });
}

Result<std::vector<MemoryTraces::Seen>> MemoryTraces::keys(query::Context& context,
                                                           query::AttributeScope scope,
                                                           int64_t from_ns,
                                                           int64_t to_ns) const {
    return count(context.tenant(), from_ns, to_ns, [&](const NewSpan& span, const See& see) {
        if (scope == query::AttributeScope::event) {
            for (const NewEvent& event : span.events)
                for (const auto& [key, value] : event.attributes)
                    see(key);
            return;
        }
        if (scope == query::AttributeScope::resource) see("service.name");
        for (const auto& [key, value] : attributes_of(span, scope))
            see(key);
    });
}

Result<std::vector<MemoryTraces::Seen>> MemoryTraces::values(
    query::Context& context, query::AttributeScope scope, std::string_view key, int64_t from_ns, int64_t to_ns) const {
    return count(context.tenant(), from_ns, to_ns, [&](const NewSpan& span, const See& see) {
        if (scope == query::AttributeScope::resource && key == "service.name") see(span.service);
        for (const auto& [name, value] : attributes_of(span, scope))
            if (name == key) see(text_of(value));
    });
}

}  // namespace belfry::test
