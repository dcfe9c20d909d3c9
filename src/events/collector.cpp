#include "events/collector.h"

#include "model/internal_tenant.h"

#include <algorithm>
#include <unordered_set>

namespace belfry::events {
namespace {

constexpr uint64_t COLLECTED_BYTES_MAX = 32U << 20U;
constexpr uint64_t COLLECTOR_READ_BYTES = 1U << 20U;
constexpr int64_t COLLECTED_RETENTION_MS = 180'000;

uint64_t estimate_bytes(const Observations& observations) {
    uint64_t out = sizeof(Observations) + observations.reports.capacity() * sizeof(Report) +
                   observations.activity.capacity() * sizeof(Activity);
    std::unordered_set<const Exception*> seen;
    for (const Report& report : observations.reports)
        if (seen.insert(report.exception.get()).second)
            out += report.exception->stacktrace.size() + report.exception->message.size();
    return out;
}

}  // namespace

template <typename Extract>
bool Collector::extract(const char* topic, const std::string& shard, SourcePosition position, const Extract& run) {
    if (!shard.empty()) position.time_ms = 0;  // a shard's replay reproduces only the offsets
    Observations out{.source = topic + shard, .position = position};
    std::unique_lock lookup(mutex_);
    Source& source = sources_[out.source];
    lookup.unlock();
    std::unique_lock extraction(source.mutex);
    out.reports = run(source.extractor);
    extraction.unlock();
    const bool has_reports = !out.reports.empty();
    append(std::move(out));
    return has_reports;
}

bool Collector::add(const std::string& shard,
                    SourcePosition position,
                    std::string_view tenant,
                    const model::SpanBatch& spans) {
    return extract("spans", shard, position,
                   [&](Extractor& extractor) { return extractor.add(tenant, spans, clock_.now_ms()); });
}

bool Collector::add(const std::string& shard, SourcePosition position, const model::LogLines& lines) {
    if (lines.tenant == model::INTERNAL_TENANT) return false;
    return extract("logs", shard, position,
                   [&](Extractor& extractor) { return extractor.add(lines, clock_.now_ms()); });
}

void Collector::forget_log_examples(const std::string& shard) {
    extract("logs", shard, {}, [](Extractor& extractor) {
        extractor.forget_examples();
        return std::vector<Report>();
    });
}

void Collector::append(Observations observations) {
    if (observations.reports.empty() && observations.activity.empty()) return;
    const uint64_t bytes = estimate_bytes(observations);
    const auto shared = std::make_shared<const Observations>(std::move(observations));
    const std::lock_guard lock(mutex_);
    for (bytes_ += bytes; bytes_ > COLLECTED_BYTES_MAX && !buffer_.empty(); buffer_.pop_front())
        bytes_ -= buffer_.front().bytes;
    buffer_.push_back({shared, ++sequence_, reports_, bytes, clock_.monotonic_ms()});
    reports_ += shared->reports.size();
}

void Collector::tick() {
    std::vector<Source*> sources;
    {
        const int64_t oldest_ms = clock_.monotonic_ms() - COLLECTED_RETENTION_MS;
        const std::lock_guard lock(mutex_);
        for (; !buffer_.empty() && buffer_.front().added_ms < oldest_ms; buffer_.pop_front())
            bytes_ -= buffer_.front().bytes;
        for (auto& [name, source] : sources_)
            sources.push_back(&source);
    }
    Observations out;
    for (Source* source : sources) {
        const std::lock_guard lock(source->mutex);
        for (Activity& period : source->extractor.take_activity())
            out.activity.push_back(std::move(period));
    }
    append(std::move(out));
}

bool Collector::has_unread(const Cursor& cursor) const {
    const std::lock_guard lock(mutex_);
    return !buffer_.empty() && cursor.sequence < sequence_;
}

ObservationList Collector::read(Cursor& cursor) const {
    ObservationList out;
    const std::lock_guard lock(mutex_);
    auto next = std::partition_point(buffer_.begin(), buffer_.end(),
                                     [&](const Buffered& one) { return one.sequence <= cursor.sequence; });
    for (uint64_t bytes = 0; next != buffer_.end() && bytes < COLLECTOR_READ_BYTES; ++next) {
        if (cursor.sequence > 0) cursor.dropped += next->reports_before - cursor.reports;
        cursor.sequence = next->sequence;
        cursor.reports = next->reports_before + next->observations->reports.size();
        bytes += next->bytes;
        out.push_back(next->observations);
    }
    return out;
}

}  // namespace belfry::events
