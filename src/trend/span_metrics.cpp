#include "trend/span_metrics.h"

#include "base/bytes.h"
#include "codec/otlp_spans.h"
#include "model/span_text.h"
#include "trend/late_spans.h"
#include "trend/opt_out.h"
#include "trend/stats.h"

#include <array>

namespace belfry::trend {
namespace {

constexpr std::string_view STATUSES[] = {"STATUS_CODE_UNSET", "STATUS_CODE_OK", "STATUS_CODE_ERROR"};

std::array<std::string_view, 7> span_row_labels(const Sender& sender, const model::Span& span) {
    return {sender.service,
            span.name,
            kind_label(span.kind),
            STATUSES[static_cast<size_t>(span.status)],
            "",
            sender.scope.name_space,
            sender.scope.environment};
}

/// `RowTable::find_known` for one batch. Spans of one scope share their sender, so only their own labels are compared.
class BatchRowCache {
  public:
    Row* find(RowTable& table, const Sender& sender, const model::Span& span) {
        auto& [seen, row] = slots_[sampled_hash(span.name, static_cast<uint64_t>(span.kind)) % slots_.size()];
        if (row == nullptr || seen->scope != span.scope || seen->kind != span.kind || seen->status != span.status ||
            seen->name != span.name) {
            seen = &span;
            row = table.find_known(span_row_labels(sender, span));
        }
        return row;
    }

  private:
    std::array<std::pair<const model::Span*, Row*>, 64> slots_{};
};

}  // namespace

const std::string& SpanMetrics::make_key(const Sender& sender, const model::Span& span, bool is_overflow) {
    key_.clear();
    put_label(key_, sender.service);
    put_label(key_, is_overflow ? "" : span.name);
    put_sized(key_, kind_label(span.kind));
    put_sized(key_, STATUSES[static_cast<size_t>(span.status)]);
    put_sized(key_, is_overflow ? "true" : "");
    put_label(key_, sender.scope.name_space);
    put_label(key_, sender.scope.environment);
    return key_;
}

/// Past the limit a service's new names count together, and then all new services do. These rows are few: one for each
/// kind and status, and the services have a tenth of the limit for theirs.
Row& SpanMetrics::row_of(const Sender& sender, const model::Span& span) {
    make_key(sender, span, false);
    if (table_.find(key_) != nullptr || table_.has_room(key_)) {
        Row& row = table_.at(key_);
        table_.keep_known(span_row_labels(sender, span), key_);
        return row;
    }
    trend_overflow_spans.add();
    make_key(sender, span, true);
    if (Row* row = table_.find(key_)) return *row;
    if (table_.has_room_for_overflow()) return table_.at(key_);
    make_key({}, span, true);
    return table_.at(key_);
}

ResolvedSpans SpanMetrics::resolve(const model::SpanBatch& batch) {
    ResolvedSpans out{senders_of(batch), {}};
    for (const model::Span& span : batch.spans) {
        const Sender& sender = out.senders[batch.scopes[span.scope].resource];
        const Row* row = table_.find(make_key(sender, span, false));
        if (row == nullptr) row = table_.find(make_key(sender, span, true));
        if (row == nullptr) row = table_.find(make_key({}, span, true));
        out.row_ids.push_back(row == nullptr ? 0 : row->id);
    }
    return out;
}

ResolvedSpans SpanMetrics::count(const model::SpanBatch& batch,
                                 std::span<const uint32_t> span_bytes,
                                 std::span<const uint8_t> skipped,
                                 int64_t time_ms) {
    INVARIANT(span_bytes.empty() || span_bytes.size() == batch.spans.size(), "sizes are those of the same spans");
    uint64_t counted = 0;
    uint64_t late = 0;
    uint32_t scope = UINT32_MAX;
    ResolvedSpans out{senders_of(batch), std::vector<uint64_t>(batch.spans.size())};
    bool is_excluded = false;
    BatchRowCache cache;
    for (size_t i = 0; i < batch.spans.size(); ++i) {
        if (skipped[i] != 0) continue;
        const model::Span& span = batch.spans[i];
        if (span.scope != scope) {
            scope = span.scope;
            is_excluded = has_opted_out(batch, span);
        }
        if (is_excluded) continue;
        const int64_t duration_ns = model::duration_ns_of(span);
        Sender& sender = out.senders[batch.scopes[scope].resource];
        Row* const known = cache.find(table_, sender, span);
        Row& row = known != nullptr ? *known : row_of(sender, span);
        out.row_ids[i] = row.id;
        const uint32_t late_slot = late_slot_of(span, time_ms);
        Counts& counts = table_.counts_of(row, late_slot);
        count_span(counts, duration_ns);
        counts.cells[SPAN_BYTES] += span_bytes.empty() ? codec::otlp_span_bytes(batch, span) : span_bytes[i];
        row.changed_ms = time_ms;
        ++counted;
        sender.is_live = sender.is_live || late_slot == 0;
        if (late_slot != 0)
            ++late;
        else if (duration_ns > row.slowest.duration_ns)
            row.slowest = {span.trace_id, span.span_id, duration_ns, time_ms};
    }
    trend_spans.add(counted);
    trend_late_spans.add(late);
    return out;
}

}  // namespace belfry::trend
