#include "trend/service_requests.h"

#include "base/bytes.h"
#include "model/service_metrics.h"
#include "trend/late_spans.h"

#include <algorithm>
#include <string>
#include <utility>

namespace belfry::trend {
namespace {

/// For this long after its last server span, the background work of a service does not count as requests.
constexpr int64_t KIND_MEMORY_MS = 172'800'000;

/// The key of a span row, taken apart.
class SpanRowKey {
  public:
    explicit SpanRowKey(std::string_view key) {
        ByteReader in(key);
        for (std::string_view* label : {&service_, &name_, &kind_, &status_, &overflow_, &name_space_, &environment_})
            (void)in.sized(label);
        if (!in.done()) (void)in.sized(&capture_node_);
    }

    [[nodiscard]] bool is_error() const { return status_ == "STATUS_CODE_ERROR"; }
    [[nodiscard]] size_t rank() const { return model::request_rank(kind_); }
    [[nodiscard]] std::string rollup_key() const { return key_of({service_, name_space_, environment_}); }
    [[nodiscard]] std::string request_key() const {
        return key_of({service_, name_space_, environment_, overflow_.empty() ? name_ : "(other)"});
    }

  private:
    [[nodiscard]] std::string key_of(std::initializer_list<std::string_view> labels) const {
        std::string out;
        for (const std::string_view label : labels)
            put_sized(out, label);
        if (!capture_node_.empty()) put_sized(out, capture_node_);
        return out;
    }

    std::string_view service_, name_, kind_, status_, overflow_, name_space_, environment_, capture_node_;
};

bool has_better_kind(const Row& service, size_t rank, int64_t time_ms) {
    for (size_t better = 0; better < rank; ++better) {
        const auto seen_ms = static_cast<int64_t>(service.cells[RANK_SEEN_MS + better]);
        if (seen_ms != 0 && seen_ms > time_ms - KIND_MEMORY_MS) return true;
    }
    return false;
}

/// Durations that cannot be taken from `added` are taken from later ones, so that no bucket decreases.
void add_durations(Counts& to, const LatencySketch& added, const LatencySketch& removed, int8_t schema) {
    if (to.sketch.is_nearly_full()) to.sketch = {};  // a counter reset
    if (removed.empty() && to.adjustment.excluded.empty()) return to.sketch.merge(added, schema);
    LatencySketch net;
    net.merge(added, schema);
    to.adjustment.excluded.merge(removed, schema);
    net.cancel(to.adjustment.excluded);
    to.sketch.merge(net, schema);
}

/// A counter cannot decrease, so it pauses until its exact value has caught up.
void publish_outcomes(Counts& counts) {
    for (size_t i = 0; i < OUTCOME_COUNT; ++i) {
        const uint64_t exact = counts.cells[REQUESTS_EXACT + i];
        uint64_t& published = counts.cells[REQUESTS + i];
        if (static_cast<int64_t>(exact) > static_cast<int64_t>(published)) published = exact;
    }
}

}  // namespace

RequestAdjustment exclude_from_requests(std::string_view span_key, Counts& spans) {
    const uint64_t failed = SpanRowKey(span_key).is_error() ? spans.sketch.count() : 0;
    return std::exchange(spans.adjustment, {.excluded = spans.sketch, .errors = 0 - failed});
}

ServiceRequests::ServiceRequests(const Family& family)
    : requests_(family, budget_),
      minutes_(minute_rollup_family(), budget_),
      quarters_(quarter_rollup_family(), budget_) {}

void ServiceRequests::note_kinds(const RowTable& spans, int64_t time_ms) {
    for (const auto& [key, row] : spans.rows()) {
        if (row.sketch.empty() && row.late.empty()) continue;
        const SpanRowKey span(key);
        Row& service = quarters_.at(span.rollup_key());
        service.cells[RANK_SEEN_MS + span.rank()] = static_cast<uint64_t>(time_ms);
        service.changed_ms = time_ms;
    }
}

void ServiceRequests::add(std::string_view span_key, Counts& spans, uint32_t late_slot, int64_t time_ms) {
    if (spans.sketch.empty() && spans.adjustment.excluded.empty() && spans.adjustment.errors == 0) return;
    const SpanRowKey span(span_key);
    const uint64_t failed = span.is_error() ? spans.sketch.count() : 0;
    // If the write fails, the sketch stays, and must not be collected again.
    RequestAdjustment adjustment = exclude_from_requests(span_key, spans);
    const std::string service_key = span.rollup_key();
    if (has_better_kind(quarters_.at(service_key), span.rank(), time_ms)) return;
    LatencySketch added = spans.sketch;
    added.cancel(adjustment.excluded);
    const uint64_t errors = failed + adjustment.errors;
    if (added.empty() && adjustment.excluded.empty() && errors == 0) return;

    Row& operation = requests_.at(span.request_key());
    operation.changed_ms = time_ms;
    Counts& counts = requests_.counts_of(operation, late_slot);
    counts.cells[0] = 1;
    counts.cells[REQUESTS_EXACT] += added.count() - adjustment.excluded.count() - errors - adjustment.unknown;
    counts.cells[REQUESTS_EXACT + 1] += errors;
    counts.cells[REQUESTS_EXACT + 2] += adjustment.unknown;
    add_durations(counts, added, adjustment.excluded, requests_.family().schema);

    for (RowTable* table : {&minutes_, &quarters_}) {
        Row& service = table->at(service_key);
        service.changed_ms = time_ms;
        // Queries read whole windows, so their late requests share a slot, and one sample.
        const auto window_slots = static_cast<uint32_t>(table->family().window_ms / LATE_SLOT_MS);
        Counts& window = table->counts_of(service, late_slot - late_slot % window_slots);
        open_window(window, time_ms, table->family().window_ms);
        add_durations(window, added, adjustment.excluded, table->family().schema);
        window.sketch.cancel(window.adjustment.excluded);  // an open window has no sample yet
    }
}

void ServiceRequests::collect(RowTable& spans, int64_t time_ms) {
    note_kinds(spans, time_ms);
    for (auto& [key, row] : spans.rows())
        add(key, row, 0, time_ms);
    for (auto& [key, row] : requests_.rows())
        publish_outcomes(row);
}

void ServiceRequests::collect_late(RowTable& spans, int64_t time_ms) {
    note_kinds(spans, time_ms);
    for (auto& [key, row] : spans.rows())
        for (auto& [slot, counts] : row.late)
            add(key, counts, slot, time_ms);
    for (auto& [key, row] : requests_.rows())
        for (auto& [slot, counts] : row.late)
            publish_outcomes(counts);
}

void ServiceRequests::expire(int64_t idle_before_ms) {
    requests_.forget_before(idle_before_ms);
    minutes_.forget_before(idle_before_ms);
    quarters_.forget_before(idle_before_ms - KIND_MEMORY_MS);
}

}  // namespace belfry::trend
