#include "ingest/metric/bucket_merge.h"

#include <bit>
#include <cmath>
#include <map>
#include <set>

namespace belfry::ingest {
namespace {

/// The series that arrive in more than one wire form. This runs for every batch and nearly always finds none.
std::set<model::HeadId> series_with_several_forms(const WireBatch& batch, std::span<const ResolvedRow> rows) {
    std::set<model::HeadId> out;
    const auto not_ascending = [](const ResolvedRow& a, const ResolvedRow& b) { return a.id >= b.id; };
    if (std::adjacent_find(rows.begin(), rows.end(), not_ascending) == rows.end()) return out;
    constexpr uint64_t FIBONACCI = 0x9E3779B97F4A7C15;
    thread_local std::vector<uint32_t> slots;  // open addressing; 1 + the index in `rows`
    slots.assign(std::bit_ceil(rows.size() * 2), 0);
    const size_t mask = slots.size() - 1;
    for (size_t i = 0; i < rows.size(); ++i) {
        size_t at = (rows[i].id * FIBONACCI >> 32) & mask;
        while (slots[at] != 0 && rows[slots[at] - 1].id != rows[i].id)
            at = (at + 1) & mask;
        if (slots[at] == 0)
            slots[at] = static_cast<uint32_t>(i + 1);
        else if (batch.series[rows[slots[at] - 1].row].wire != batch.series[rows[i].row].wire)
            out.insert(rows[i].id);
    }
    return out;
}

/// The `le` of a bucket as it was sent; empty for other series.
std::string sent_bound(const WireBatch& batch, uint32_t row) {
    std::vector<model::Label> labels;
    std::vector<std::string> arena;
    if (!batch.decoder->decode(batch.series[row].wire, labels, arena).ok()) return {};
    std::string_view bound;
    bool is_bucket = false;
    for (const model::Label& label : labels) {
        if (label.name == "le") bound = label.value;
        if (label.name == model::METRIC_NAME) is_bucket = label.value.ends_with("_bucket");
    }
    return is_bucket ? std::string(bound) : std::string();
}

}  // namespace

void merge_respelled_buckets(const WireBatch& batch, std::span<const ResolvedRow> rows, model::MetricBatch& record) {
    const std::set<model::HeadId> candidates = series_with_several_forms(batch, rows);
    if (candidates.empty()) return;
    std::map<std::pair<model::HeadId, int64_t>, std::map<std::string, double>> counts;  // by timestamp and spelling
    std::map<std::pair<model::HeadId, int64_t>, ptrdiff_t> last_request;
    for (const ResolvedRow& one : rows) {
        if (!candidates.contains(one.id)) continue;
        const std::string bound = sent_bound(batch, one.row);
        if (bound.empty()) continue;
        const ptrdiff_t request = std::ranges::upper_bound(batch.request_rows, one.row) - batch.request_rows.begin();
        const size_t begin = batch.samples_begin(one.row);
        for (size_t k = begin; k < batch.series[one.row].samples_end; ++k) {
            const model::Sample& sample = batch.samples[k];
            if (std::exchange(last_request[{one.id, sample.time_ms}], request) != request)
                counts.erase({one.id, sample.time_ms});
            // A stale marker ends one spelling, not the bucket.
            if (!std::isnan(sample.value)) counts[{one.id, sample.time_ms}][bound] = sample.value;
        }
    }
    for (size_t i = 0; i < record.ids.size() && !counts.empty(); ++i) {
        const auto found = counts.find({record.ids[i], record.times_ms[record.time_index[i]]});
        if (found == counts.end() || (found->second.size() == 1 && !std::isnan(record.values[i]))) continue;
        if (std::binary_search(record.histogram_rows.begin(), record.histogram_rows.end(), i)) continue;
        record.values[i] = 0;
        for (const auto& [bound, count] : found->second)
            record.values[i] += count;
    }
}

}  // namespace belfry::ingest
