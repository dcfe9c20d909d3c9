#include "store/trace/expired_counts.h"

#include "store/trace/retried_spans.h"

#include <numeric>

namespace belfry::store {
namespace {

constexpr int64_t MS_NS = 1'000'000;
/// Concurrent queries have slightly different cutoffs. A larger step back means that the clock was corrected.
constexpr int64_t CUTOFF_SLACK_NS = 60'000 * MS_NS;

std::string_view root_service_of(const model::SpanBatch& trace) {
    const auto root = std::ranges::find(trace.spans, model::SpanId{}, &model::Span::parent_id);
    const model::Span& span = root == trace.spans.end() ? trace.spans.front() : *root;
    for (const model::Attribute& a : trace.attributes_of(trace.resource_of(span).attributes))
        if (a.key == SERVICE_NAME) return a.value.text;
    return {};
}

}  // namespace

void count_and_clear(SpanRows& rows, SeenCounts& names) {
    std::vector<uint32_t> spans(rows.table().spans.size());
    std::iota(spans.begin(), spans.end(), 0);
    names.add(rows.table(), spans);
    rows.clear();
}

std::optional<int64_t> retention_ms_of(const model::SpanBatch& trace,
                                       std::string_view tenant,
                                       std::span<const TraceRetentionRule> rules) {
    if (rules.empty() || trace.spans.empty()) return std::nullopt;
    const std::string_view service = root_service_of(trace);
    for (const TraceRetentionRule& rule : rules)
        if (rule.service == service && (rule.tenant.empty() || rule.tenant == tenant)) return rule.keep_ms;
    return std::nullopt;
}

ExpiredCountCache::Entry ExpiredCountCache::get(const std::shared_ptr<const TraceFile>& file, uint32_t tenant) {
    const std::lock_guard lock(mutex_);
    return files_[file][tenant];
}

void ExpiredCountCache::put(const std::shared_ptr<const TraceFile>& file, uint32_t tenant, Entry entry) {
    const std::lock_guard lock(mutex_);
    std::erase_if(files_, [](const auto& one) { return one.first.expired(); });
    files_[file][tenant] = std::move(entry);
}

ExpiredCounter::ExpiredCounter(TraceMerge::Sources all,
                               std::string_view tenant,
                               std::span<const TraceRetentionRule> rules,
                               int64_t now_ms,
                               const ReadContext& context)
    : all_(std::move(all)),
      tenant_(tenant),
      rules_(rules),
      now_ms_(now_ms),
      context_(context),
      whole_traces_(all_, tenant, nullptr, context) {
    for (const TraceRetentionRule& rule : rules)
        if ((rule.tenant.empty() || rule.tenant == tenant) && now_ms > rule.keep_ms)
            cutoffs_ns_[rule.keep_ms] = (now_ms - rule.keep_ms) * MS_NS;
}

bool ExpiredCounter::is_split(const model::TraceId& id, const TraceFile& file) const {
    const auto is_in_file = [&](const auto& other) {
        const std::optional<uint32_t> place = other->find_tenant(tenant_);
        return other.get() != &file && place && other->may_have(*place, id);
    };
    const auto is_in_head = [&](const auto& head) {
        const std::shared_lock lock(head->mutex);
        const auto rows = head->tenants.find(tenant_);
        return rows != head->tenants.end() && rows->second.find(id);
    };
    return std::ranges::any_of(all_.files, is_in_file) || std::ranges::any_of(all_.epochs, is_in_head);
}

Status ExpiredCounter::extend(const std::shared_ptr<const TraceFile>& file,
                              int64_t retention_ms,
                              ExpiredCountCache::Entry& entry) {
    int64_t& from_ns = entry.counted_to_ns.try_emplace(retention_ms, INT64_MIN).first->second;
    int64_t to_ns = cutoffs_ns_.at(retention_ms);
    if (from_ns >= to_ns || file_spans_ >= FILE_SPANS_MAX) return {};
    SpanRows expired;
    int64_t latest_ns = from_ns;
    const auto visit = [&](const model::SpanBatch& part, bool is_joined) -> Result<bool> {
        const int64_t newest_ns = part.spans.back().start_ns;
        if (newest_ns < from_ns) return true;
        if (newest_ns >= to_ns) return is_joined;  // only the others are strictly in order
        latest_ns = std::max(latest_ns, newest_ns);
        if ((file_spans_ += part.spans.size()) >= FILE_SPANS_MAX) to_ns = latest_ns + 1;
        const model::TraceId& id = part.spans.front().trace_id;
        const model::SpanBatch* trace = &part;
        if (is_split(id, *file)) trace = TRY(whole_traces_.find_one_of_many(id));
        if (retention_ms_of(*trace, tenant_, rules_) == retention_ms) expired.add(part);
        if (expired.table().spans.size() >= TraceFileWriter::BLOCK_SPANS) count_and_clear(expired, entry.names);
        return true;
    };
    TraceMerge parts({{file}, {}}, tenant_, nullptr, context_);
    TRY(parts.scan({.from_ns = from_ns, .to_ns = to_ns}, TraceMerge::Order::oldest_first, visit));
    count_and_clear(expired, entry.names);
    from_ns = to_ns;
    return {};
}

Result<SeenCounts> ExpiredCounter::of_file(const std::shared_ptr<const TraceFile>& file,
                                           int64_t applied_ms,
                                           ExpiredCountCache& cache) {
    const uint32_t tenant = *file->find_tenant(tenant_);
    const auto first = cutoffs_ns_.upper_bound(applied_ms);
    if (first == cutoffs_ns_.end() || file->tenants()[tenant].begin_ns >= first->second) return SeenCounts();
    ExpiredCountCache::Entry entry = cache.get(file, tenant);
    const auto is_ahead = [this](const auto& counted) {
        return counted.second > (now_ms_ - counted.first) * MS_NS + CUTOFF_SLACK_NS;
    };
    if (std::ranges::any_of(entry.counted_to_ns, is_ahead)) entry = {};
    for (auto cutoff = first; cutoff != cutoffs_ns_.end(); ++cutoff)
        TRY(extend(file, cutoff->first, entry));
    cache.put(file, tenant, entry);
    return std::move(entry.names);
}

Result<SeenCounts> ExpiredCounter::of_head(size_t index) {
    SeenCounts out;
    const SpanEpoch& head = *all_.epochs[index];
    if (cutoffs_ns_.empty() || head.oldest_ns >= cutoffs_ns_.begin()->second) return out;
    std::shared_lock lock(head.mutex);
    const auto rows = head.tenants.find(tenant_);
    if (rows == head.tenants.end()) return out;
    const SpanTable& table = rows->second.table();
    std::vector<std::pair<uint32_t, model::TraceId>> old;
    for (uint32_t place = 0; place < table.traces.size(); ++place)
        if (table.traces[place].newest_ns < cutoffs_ns_.begin()->second)
            old.emplace_back(place, table.traces[place].id);
    lock.unlock();  // ingestion continues while files are read

    std::vector<uint32_t> expired;
    for (const auto& [place, id] : old) {
        const model::SpanBatch& trace = *TRY(whole_traces_.find_one_of_many(id));
        const std::optional<int64_t> retention_ms = retention_ms_of(trace, tenant_, rules_);
        if (retention_ms && trace.spans.back().start_ns / MS_NS < now_ms_ - *retention_ms) expired.push_back(place);
    }
    if (expired.empty()) return out;
    TraceMerge::Sources older = all_;
    older.epochs.resize(index);
    const std::vector<uint32_t> retried = retried_spans(head, tenant_, 0, std::move(older));  // were never counted

    lock.lock();
    std::vector<uint32_t> spans;
    SpanOrder order;
    for (const uint32_t place : expired) {
        (void)order.settle(table, table.traces[place]);
        for (const SpanOrder::Key& key : order.keys)
            if (!std::ranges::binary_search(retried, key.place)) spans.push_back(key.place);
    }
    out.add(table, spans);
    return out;
}

}  // namespace belfry::store
