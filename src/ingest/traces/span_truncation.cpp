#include "ingest/traces/span_truncation.h"

#include "base/utf8.h"

namespace belfry::ingest {
namespace {

/// Calls `visit(attributes, dropped_count)` for the span, its events and its links, the most important first.
template <typename Visit>
void visit_attribute_lists(model::SpanBatch& batch, model::Span& span, Visit visit) {
    visit(span.attributes, span.dropped_attributes);
    for (const bool exceptions : {true, false})
        for (model::SpanEvent& event : std::span(batch.events).subspan(span.events.begin, span.events.count))
            if ((event.name == "exception") == exceptions) visit(event.attributes, event.dropped_attributes);
    for (model::SpanLink& link : std::span(batch.links).subspan(span.links.begin, span.links.count))
        visit(link.attributes, link.dropped_attributes);
}

/// The strings of a span that are not attributes.
std::vector<std::string_view*> plain_strings(model::SpanBatch& batch, model::Span& span) {
    std::vector<std::string_view*> out = {&span.name, &span.status_message, &span.trace_state};
    for (model::SpanEvent& event : std::span(batch.events).subspan(span.events.begin, span.events.count))
        out.push_back(&event.name);
    for (model::SpanLink& link : std::span(batch.links).subspan(span.links.begin, span.links.count))
        out.push_back(&link.trace_state);
    return out;
}

void keep_rows(model::Rows& rows, uint64_t count, uint32_t& dropped) {
    const auto kept = static_cast<uint32_t>(std::min<uint64_t>(rows.count, count));
    dropped += rows.count - kept;
    rows.count = kept;
}

void shorten_text(std::string_view& text, uint64_t bytes_max) {
    constexpr size_t PARTIAL_CHARACTER_BYTES_MAX = 3;
    if (text.size() <= bytes_max) return;
    text = text.substr(0, bytes_max);
    text =
        text.substr(0, std::max(utf8_prefix(text), text.size() - std::min(text.size(), PARTIAL_CHARACTER_BYTES_MAX)));
}

/// The length to which the longest strings must be cut for all of them to fit; nothing when they fit.
std::optional<uint64_t> length_cap(std::vector<uint64_t> lengths, uint64_t budget_bytes) {
    std::sort(lengths.begin(), lengths.end());
    for (size_t i = 0; i < lengths.size(); ++i) {
        const uint64_t share = budget_bytes / (lengths.size() - i);
        if (lengths[i] > share) return share;
        budget_bytes -= lengths[i];
    }
    return std::nullopt;
}

/// Keys, arrays and maps cannot be shortened, so their attributes are dropped.
void shorten_attributes(model::SpanBatch& batch, model::Rows& rows, uint64_t bytes_max, uint32_t& dropped) {
    uint32_t kept = 0;
    for (model::Attribute attribute : batch.attributes_of(rows)) {
        const bool is_string =
            attribute.value.kind == model::ValueKind::text || attribute.value.kind == model::ValueKind::bytes;
        if (is_string) shorten_text(attribute.value.text, bytes_max);
        if (attribute.key.size() <= bytes_max && attribute.value.text.size() <= bytes_max)
            batch.attributes[rows.begin + kept++] = attribute;
    }
    keep_rows(rows, kept, dropped);
}

}  // namespace

void truncate_span(model::SpanBatch& batch, model::Span& span, const SpanConfig& config) {
    const auto list_bytes = [&span] {
        return span.events.count * sizeof(model::SpanEvent) + span.links.count * sizeof(model::SpanLink);
    };
    // Events and links count against the size even when they are empty. A quarter of it is left for strings.
    if (const uint64_t quarter = config.span_bytes_max / 4; list_bytes() > 3 * quarter) {
        keep_rows(span.events, 2 * quarter / sizeof(model::SpanEvent), span.dropped_events);
        keep_rows(span.links, quarter / sizeof(model::SpanLink), span.dropped_links);
    }
    const std::vector<std::string_view*> strings = plain_strings(batch, span);
    std::vector<uint64_t> lengths;
    lengths.reserve(strings.size());
    for (const std::string_view* text : strings)
        lengths.push_back(text->size());
    uint64_t attributes_left = config.attributes_max;
    visit_attribute_lists(batch, span, [&](model::Rows& rows, uint32_t& dropped) {
        keep_rows(rows, attributes_left, dropped);
        attributes_left -= rows.count;
        for (const model::Attribute& attribute : batch.attributes_of(rows))
            lengths.insert(lengths.end(), {attribute.key.size(), attribute.value.text.size()});
    });
    const std::optional<uint64_t> cap = length_cap(std::move(lengths), config.span_bytes_max - list_bytes());
    if (!cap) return;
    for (std::string_view* text : strings)
        shorten_text(*text, *cap);
    visit_attribute_lists(
        batch, span, [&](model::Rows& rows, uint32_t& dropped) { shorten_attributes(batch, rows, *cap, dropped); });
}

}  // namespace belfry::ingest
