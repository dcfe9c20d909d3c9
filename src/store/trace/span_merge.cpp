#include "store/trace/span_merge.h"

#include "base/bytes.h"
#include "model/span_parts.h"
#include "model/span_text.h"

#include <algorithm>
#include <bit>
#include <string>
#include <tuple>
#include <unordered_set>

namespace belfry::store {
namespace {

using model::Span;
using model::SpanBatch;
using model::SpanKind;
using Reports = std::vector<const Span*>;

/// A report is compared with so many spans of its ID, the nearest by start time. If none fits, it is kept as a span.
constexpr size_t CANDIDATES_MAX = 64;

bool is_untimed(uint32_t flags) {
    return (flags & model::SPAN_UNTIMED) != 0;
}

bool has_kind(SpanKind kind) {
    return kind != SpanKind::unspecified && kind != SpanKind::internal;  // Zipkin's spans without a kind are internal
}

bool is_named(std::string_view service) {
    return !service.empty() && service != model::UNKNOWN_SERVICE;
}

SpanReport report_of(const SpanBatch& trace, const Span& span) {
    return {span.kind, span.flags, span.start_ns, span.end_ns, model::service_of(trace, span)};
}

std::string fingerprint(const SpanBatch& trace, model::Rows attributes) {
    std::string out;
    for (const model::Attribute& attribute : trace.attributes_of(attributes)) {
        put_sized(out, attribute.key);
        put_sized(out, attribute.value.text);
        put_le(out, static_cast<uint64_t>(attribute.value.integer));
        put_le(out, std::bit_cast<uint64_t>(attribute.value.real));
        out += attribute.value.boolean ? '1' : '0';
    }
    return out;
}

/// Appends the union of one list of each report to `all`. Of items with equal keys, those of the last report are kept.
template <typename Item, typename KeyOf>
model::Rows unite(const Reports& reports, model::Rows Span::*list, std::vector<Item>& all, const KeyOf& key_of) {
    std::vector<Item> reversed;
    std::unordered_set<std::string> of_later;
    std::vector<std::string> own;
    for (auto report = reports.rbegin(); report != reports.rend(); ++report) {
        const model::Rows rows = (*report)->*list;
        for (uint32_t i = rows.count; i > 0; --i) {
            const Item& item = all[rows.begin + i - 1];
            if (!of_later.contains(own.emplace_back(key_of(item)))) reversed.push_back(item);
        }
        of_later.insert(own.begin(), own.end());
        own.clear();
    }
    const model::Rows out{static_cast<uint32_t>(all.size()), static_cast<uint32_t>(reversed.size())};
    all.insert(all.end(), reversed.rbegin(), reversed.rend());
    return out;
}

void merge_times(const Reports& reports, Span& out) {
    if (out.end_ns > out.start_ns || is_untimed(out.flags)) return;
    int64_t duration_ns = 0;  // from a part that has a duration but no start time
    for (const Span* report : reports) {
        if (is_untimed(report->flags))
            duration_ns = std::max(duration_ns, model::duration_ns_of(*report));
        else
            out.start_ns = std::min(out.start_ns, report->start_ns);
    }
    if (int64_t end_ns = 0; duration_ns > 0 && !__builtin_add_overflow(out.start_ns, duration_ns, &end_ns))
        out.end_ns = end_ns;
}

/// The reports are in arrival order.
Span merged(SpanBatch& trace, Reports reports) {
    // From the least to the most complete, so that a retry of the first report does not undo the last. Late tags come last.
    const auto rank = [](const Span* span) {
        const bool untimed = is_untimed(span->flags);
        return std::tuple(untimed, !untimed && span->end_ns > span->start_ns, untimed ? 0 : span->end_ns);
    };
    std::stable_sort(reports.begin(), reports.end(), [&](const Span* a, const Span* b) { return rank(a) < rank(b); });
    const auto timed =
        std::find_if(reports.rbegin(), reports.rend(), [](const Span* span) { return !is_untimed(span->flags); });
    Span out = timed != reports.rend() ? **timed : *reports.front();
    merge_times(reports, out);
    for (auto at = reports.rbegin(); at != reports.rend(); ++at) {
        const Span& report = **at;
        if (out.name.empty()) out.name = report.name;
        if (out.trace_state.empty()) out.trace_state = report.trace_state;
        if (out.parent_id == model::SpanId{}) out.parent_id = report.parent_id;
        if (!has_kind(out.kind) && has_kind(report.kind)) out.kind = report.kind;
        if (!is_named(model::service_of(trace, out)) && is_named(model::service_of(trace, report)))
            out.scope = report.scope;
        out.status = std::max(out.status, report.status);
        if (model::is_finished_root(report) && (report.flags & model::SPAN_SAMPLED_OUT) == 0)
            out.flags &= ~model::SPAN_SAMPLED_OUT;  // a retry does not undo the decision to keep a trace
        if (out.status_message.empty()) out.status_message = report.status_message;
    }
    out.attributes = unite(reports, &Span::attributes, trace.attributes,
                           [](const model::Attribute& attribute) { return std::string(attribute.key); });
    out.events = unite(reports, &Span::events, trace.events, [&](const model::SpanEvent& event) {
        return fingerprint(trace, event.attributes) + std::to_string(event.time_ns) + std::string(event.name);
    });
    out.links = unite(reports, &Span::links, trace.links, [](const model::SpanLink& link) {
        return model::hex_of(link.trace_id) + model::hex_of(link.span_id);
    });
    return out;
}

}  // namespace

bool is_same_span(const SpanReport& a, const SpanReport& b) {
    if (has_kind(a.kind) && has_kind(b.kind) && a.kind != b.kind) return false;
    if (is_named(a.service) && is_named(b.service) && a.service != b.service) return false;
    if (a.start_ns == b.start_ns || is_untimed(a.flags) || is_untimed(b.flags)) return true;
    if (a.kind == SpanKind::consumer && b.kind == SpanKind::consumer) return false;  // they often have no duration
    return a.end_ns <= a.start_ns || b.end_ns <= b.start_ns;
}

void merge_reports(SpanBatch& trace, std::span<const uint32_t> places, std::vector<Span>& out) {
    Reports reports;
    for (const uint32_t place : places)
        reports.push_back(&trace.spans[place]);
    std::stable_sort(reports.begin(), reports.end(), [](const Span* a, const Span* b) {
        return std::pair(is_untimed(a->flags), a->start_ns) < std::pair(is_untimed(b->flags), b->start_ns);
    });
    struct Group {
        SpanReport known;
        Reports reports;
    };
    std::vector<Group> groups;
    for (const Span* span : reports) {
        const SpanReport report = report_of(trace, *span);
        const auto first = groups.end() - static_cast<ptrdiff_t>(std::min(groups.size(), CANDIDATES_MAX));
        const auto group =
            std::find_if(first, groups.end(), [&](const Group& one) { return is_same_span(one.known, report); });
        if (group == groups.end()) {
            groups.push_back({report, {span}});
            continue;
        }
        group->reports.push_back(span);
        SpanReport& known = group->known;
        if (!has_kind(known.kind)) known.kind = report.kind;
        if (!is_named(known.service)) known.service = report.service;
        if (report.end_ns > report.start_ns && !is_untimed(report.flags))
            std::tie(known.start_ns, known.end_ns) = std::pair(report.start_ns, report.end_ns);
    }
    for (Group& group : groups) {
        std::sort(group.reports.begin(), group.reports.end());  // by address, which is the arrival order
        out.push_back(group.reports.size() == 1 ? *group.reports[0] : merged(trace, std::move(group.reports)));
    }
}

}  // namespace belfry::store
