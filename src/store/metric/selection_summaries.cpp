// The reads of StoreSelection that use summaries. A file is summarized only where nothing else decides about its samples: no
// other file or the head, whose samples may overwrite them, and no deletion.

#include "store/metric/merge.h"
#include "store/metric/selection.h"

namespace belfry::store {
namespace {

bool has_sample_in(const model::SampleColumns& samples, model::TimeRange range) {
    const auto first = std::ranges::lower_bound(samples.times_ms, range.from_ms);
    return first != samples.times_ms.end() && *first < range.to_ms;
}

/// Sums near the overflow depend on their order, and the engine has a slower way to average them.
bool has_huge_sum(const model::SampleRecords& records) {
    return std::ranges::any_of(records, [](const model::SampleRecord& one) { return !(std::fabs(one.sum) < 1e300); });
}

}  // namespace

void StoreSelection::set_hints(const model::SelectHints& hints) {
    hints_ = hints;
    if (hints.summary != SummaryKind::none && (!refs_.empty() || !seals_.empty())) segments_.emplace(hints);
}

Result<std::vector<StoreSelection::Layer>> StoreSelection::layers_of(size_t i,
                                                                     model::TimeRange range,
                                                                     const model::SampleColumns& head) const {
    std::vector<Layer> layers;
    const auto add = [&](size_t number, uint32_t id) {
        const PartMeta& meta = file(number).meta;
        if (meta.min_ms < range.to_ms && meta.max_ms >= range.from_ms)
            layers.push_back({number, id, {meta.min_ms, std::min(meta.max_ms, range.to_ms - 1) + 1}});
    };
    for (uint32_t r = refs_begin_[i]; r < refs_begin_[i + 1]; ++r)
        add(refs_[r].part, refs_[r].id);
    for (const size_t seal : seals_)
        if (slots_[i] != NO_SLOT) add(view_->parts.size() + seal, slots_[i]);
    const auto find_overlaps = [&] {
        std::ranges::sort(layers, {}, [](const Layer& layer) { return layer.extent.from_ms; });
        int64_t covered_ms = INT64_MIN;
        for (size_t k = 0; k < layers.size(); ++k) {
            const model::TimeRange extent = layers[k].extent;
            const auto is_deleted = [&](const HiddenRange& gone) { return gone.range.overlaps(extent); };
            layers[k].needs_samples = layers[k].is_unordered || extent.from_ms < covered_ms ||
                                      (k + 1 < layers.size() && layers[k + 1].extent.from_ms < extent.to_ms) ||
                                      has_sample_in(head, extent) || std::ranges::any_of(erased_of(i), is_deleted);
            covered_ms = std::max(covered_ms, extent.to_ms);
        }
    };
    // The files' own times mostly decide, which needs no read. Only flushed files can have out-of-order chunks.
    find_overlaps();
    for (Layer& layer : layers) {
        if (!layer.needs_samples && layer.file < view_->parts.size()) continue;
        const auto extent = TRY(with_reader(layer.file, [&](ChunkReader& r) { return r.ordered_extent(layer.id); }));
        layer.is_unordered = !extent;
        layer.extent = extent.value_or(layer.extent);
    }
    std::erase_if(layers, [&](const Layer& layer) { return !layer.extent.overlaps(range); });
    find_overlaps();
    return layers;
}

Result<std::vector<StoreSelection::Layer>> StoreSelection::read_overlapping(size_t i,
                                                                            model::TimeRange range,
                                                                            model::SampleColumns& out,
                                                                            ReadCounts& counts) const {
    model::SampleColumns head;
    TRY(read_head(i, range, head, counts));
    std::vector<Layer> layers = TRY(layers_of(i, range, head));
    const auto overlapping =
        std::stable_partition(layers.begin(), layers.end(), [](const Layer& layer) { return !layer.needs_samples; });
    std::sort(overlapping, layers.end(), [](const Layer& a, const Layer& b) { return a.file < b.file; });
    for (auto layer = overlapping; layer != layers.end(); ++layer)
        TRY(read_file(layer->file, layer->id, erased_of(i), range, out, counts));
    overlay(out, head);
    layers.erase(overlapping, layers.end());
    return layers;
}

Result<bool> StoreSelection::read_summaries(size_t i,
                                            model::TimeRange range,
                                            model::SampleRecords& out,
                                            ReadCounts& counts) const {
    range = kept(i, range);
    if (!segments_ || range.from_ms >= range.to_ms) return false;
    const SummaryKind kind = segments_->kind();
    model::SampleColumns samples;
    const auto needs_samples = [&] {
        return !samples.histograms.empty() || (kind == SummaryKind::growth && !samples.start_times_ms.empty());
    };
    // One sample mostly tells, which avoids decoding the histograms of the head twice.
    if (const EpochMark mark = slots_[i] == NO_SLOT ? EpochMark() : marks_.back()[head_place_[i]]; !mark.empty())
        (void)TRY(view_->epochs.back()->read_newest(slots_[i], mark, range, true, samples, counts.bytes));
    if (needs_samples()) return false;
    samples.clear();
    const std::vector<Layer> layers = TRY(read_overlapping(i, range, samples, counts));
    if (needs_samples()) return false;
    int64_t from_ms = range.from_ms;
    const auto add_samples_before = [&](int64_t to_ms) {
        if (to_ms <= from_ms) return;
        segments_->split(samples.times_ms, {std::exchange(from_ms, to_ms), to_ms}, [&](size_t begin, size_t end) {
            append_runs(std::span(samples.times_ms).subspan(begin, end - begin),
                        std::span(samples.values).subspan(begin, end - begin), kind, out);
        });
    };
    for (const Layer& layer : layers) {
        add_samples_before(layer.extent.from_ms);
        const auto summarize = [&](ChunkReader& r) { return r.summarize(layer.id, *segments_, range, out, counts); };
        if (!TRY(with_reader(layer.file, summarize))) return false;
    }
    add_samples_before(range.to_ms);
    return !((kind == SummaryKind::sum || kind == SummaryKind::mean) && has_huge_sum(out));
}

Status StoreSelection::read_reduced(size_t i,
                                    model::TimeRange range,
                                    model::SampleColumns& out,
                                    ReadCounts& counts) const {
    model::SampleColumns others;
    model::SampleRecords records;
    for (const Layer& layer : TRY(read_overlapping(i, range, others, counts))) {
        const auto reduce = [&](ChunkReader& reader) -> Result<bool> {
            if (segments_->kind() == SummaryKind::sum)
                return reader.read_histogram_totals(layer.id, *segments_, range, out, counts);
            records.clear();
            if (!TRY(reader.summarize(layer.id, *segments_, range, records, counts))) return false;
            for (const model::SampleRecord& record : records) {
                out.times_ms.push_back(record.last_ms);
                out.values.push_back(record.last);
            }
            fit_side(out);
            return true;
        };
        if (TRY(with_reader(layer.file, reduce)))
            TRY(check_memory(out));
        else
            TRY(read_file(layer.file, layer.id, {}, range, out, counts));
    }
    overlay(out, others);
    return {};
}

}  // namespace belfry::store
