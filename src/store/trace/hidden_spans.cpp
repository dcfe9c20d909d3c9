#include "store/trace/hidden_spans.h"

#include "store/trace/expired_counts.h"

namespace belfry::store {

bool ErasedSpans::has(const model::SpanBatch& trace, const model::Span& span) const {
    return std::ranges::any_of(trace.attributes_of(trace.resource_of(span).attributes), [this](const auto& a) {
        return a.key == key && a.value.kind == model::ValueKind::text && a.value.text == value;
    });
}

bool ErasedSpans::may_be_among(const SeenCounts& names) const {
    return key == SERVICE_NAME || names.keys().size() >= SeenCounts::NAMES_MAX ||
           names.keys().contains({Owner::resource, key});
}

HiddenSpans::HiddenSpans(std::span<const PendingDeletion<ErasedSpans>> deletions,
                         std::span<const std::shared_ptr<const TraceFile>> files,
                         std::string_view tenant)
    : tenant_(tenant) {
    for (const PendingDeletion<ErasedSpans>& deletion : deletions) {
        if (deletion.what.tenant != tenant) continue;
        for (const std::shared_ptr<const TraceFile>& file : files)
            if (const auto place = file->find_tenant(tenant); place && deletion.files.contains(file->name()))
                hidden_.push_back({&deletion.what, file.get(), *place});
    }
}

void HiddenSpans::add_needs(model::SpanNeeds& needs) const {
    for (const Hidden& one : hidden_)
        if (needs.keys && std::ranges::count(*needs.keys, one.spans->key) == 0) needs.keys->push_back(one.spans->key);
}

// An assembled trace does not say which file a span came from. Matching spans that arrive later for a deleted trace are
// therefore hidden too, until the rewrite.
const model::SpanBatch& HiddenSpans::remove_from(const model::SpanBatch& trace) {
    if (hidden_.empty()) return trace;
    rest_ = trace;
    for (const Hidden& one : hidden_)
        if (!rest_.spans.empty() && one.file->may_have(one.tenant, rest_.spans.front().trace_id))
            std::erase_if(rest_.spans, [&](const model::Span& span) { return one.spans->has(trace, span); });
    return rest_;
}

Result<SeenCounts> HiddenSpans::count_in(const std::shared_ptr<const TraceFile>& file,
                                         const SeenCounts& names,
                                         const ReadContext& context) const {
    std::vector<Hidden> own = hidden_;
    std::erase_if(own, [&](const Hidden& one) { return one.file != file.get() || !one.spans->may_be_among(names); });
    SeenCounts out;
    if (own.empty()) return out;
    SpanRows rows;
    const auto visit = [&](model::SpanBatch trace, bool /*is_joined*/) -> Result<bool> {
        std::erase_if(trace.spans, [&](const model::Span& span) {
            return std::ranges::none_of(own, [&](const Hidden& one) { return one.spans->has(trace, span); });
        });
        if (!trace.spans.empty()) rows.add(trace);
        if (rows.table().spans.size() >= TraceFileWriter::BLOCK_SPANS) count_and_clear(rows, out);
        return true;
    };
    TraceMerge traces({{file}, {}}, tenant_, nullptr, context);
    TRY(traces.scan({.from_ns = INT64_MIN, .to_ns = INT64_MAX}, TraceMerge::Order::oldest_first, visit));
    count_and_clear(rows, out);
    return out;
}

}  // namespace belfry::store
