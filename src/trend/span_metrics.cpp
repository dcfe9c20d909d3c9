#include "trend/span_metrics.h"

#include "base/bytes.h"
#include "codec/otlp_spans.h"
#include "model/span_text.h"
#include "trend/late_spans.h"
#include "trend/opt_out.h"
#include "trend/stats.h"

namespace belfry::trend {
namespace {

constexpr std::string_view STATUSES[] = {"STATUS_CODE_UNSET", "STATUS_CODE_OK", "STATUS_CODE_ERROR"};

}  // namespace

/// Past the limit a service's new names count together, and then all new services do. These rows are few: one for each
/// kind and status, and the services have a tenth of the limit for theirs.
Row& SpanMetrics::row_of(std::string_view service, const model::Span& span) {
    const std::string_view kind = kind_label(span.kind);
    const std::string_view status = STATUSES[static_cast<size_t>(span.status)];
    const std::string_view labels[] = {service, span.name, kind, status, ""};
    if (Row* row = table_.find_known(labels)) return *row;
    const auto make_key = [&](std::string_view of_service, std::string_view name, std::string_view overflow) {
        key_.clear();
        put_label(key_, of_service);
        put_label(key_, name);
        put_sized(key_, kind);
        put_sized(key_, status);
        put_sized(key_, overflow);
    };
    make_key(service, span.name, "");
    if (table_.find(key_) != nullptr || table_.has_room(key_)) {
        Row& row = table_.at(key_);
        table_.keep_known(labels, key_);
        return row;
    }
    trend_overflow_spans.add();
    make_key(service, "", "true");
    if (Row* row = table_.find(key_)) return *row;
    if (table_.has_room_for_overflow()) return table_.at(key_);
    make_key("", "", "true");
    return table_.at(key_);
}

void SpanMetrics::count(const model::SpanBatch& batch,
                        std::span<const uint32_t> span_bytes,
                        std::span<const uint8_t> skipped,
                        int64_t time_ms) {
    INVARIANT(span_bytes.empty() || span_bytes.size() == batch.spans.size(), "sizes are those of the same spans");
    uint64_t counted = 0;
    uint64_t late = 0;
    uint32_t scope = UINT32_MAX;
    std::string_view service;
    bool is_excluded = false;
    for (size_t i = 0; i < batch.spans.size(); ++i) {
        if (skipped[i] != 0) continue;
        const model::Span& span = batch.spans[i];
        if (span.scope != scope) {
            scope = span.scope;
            service = model::service_of(batch, span);
            is_excluded = has_opted_out(batch, span);
        }
        if (is_excluded) continue;
        const int64_t duration_ns = model::duration_ns_of(span);
        Row& row = row_of(service, span);
        const uint32_t late_slot = late_slot_of(span, time_ms);
        Counts& counts = table_.counts_of(row, late_slot);
        count_span(counts, duration_ns);
        counts.cells[SPAN_BYTES] += span_bytes.empty() ? codec::otlp_span_bytes(batch, span) : span_bytes[i];
        row.changed_ms = time_ms;
        ++counted;
        if (late_slot != 0)
            ++late;
        else if (duration_ns > row.slowest.duration_ns)
            row.slowest = {span.trace_id, span.span_id, duration_ns, time_ms};
    }
    trend_spans.add(counted);
    trend_late_spans.add(late);
}

}  // namespace belfry::trend
