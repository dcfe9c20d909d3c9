#include "shard/series_part.h"

#include "store/metric/records.h"

#include <algorithm>
#include <numeric>

namespace belfry::shard {
namespace {

void append_sample(const model::SampleColumns& from, size_t row, model::SampleColumns& to) {
    to.times_ms.push_back(from.times_ms[row]);
    to.values.push_back(from.values[row]);
    if (!from.histograms.empty() && from.histograms[row]) {
        to.histograms.resize(to.size());
        to.histograms.back() = from.histograms[row];
    }
    if (!from.start_times_ms.empty() && from.start_times_ms[row] != 0) {
        to.start_times_ms.resize(to.size());
        to.start_times_ms.back() = from.start_times_ms[row];
    }
}

Status decode_part(const SeriesPart& part, model::SampleColumns& out) {
    TRY(WireReader(part.samples).read(out));
    if (!has_equal_columns(out)) return WireReader::malformed();
    std::partial_sum(out.times_ms.begin(), out.times_ms.end(), out.times_ms.begin());
    return {};
}

/// The samples of both within `range`. At equal times, `newer` wins.
model::SampleColumns merge_samples(const model::SampleColumns& older,
                                   const model::SampleColumns& newer,
                                   model::TimeRange range) {
    model::SampleColumns out;
    for (size_t i = 0, k = 0; i < older.size() || k < newer.size();) {
        const bool takes_newer = i == older.size() || (k < newer.size() && newer.times_ms[k] <= older.times_ms[i]);
        if (takes_newer && i < older.size() && newer.times_ms[k] == older.times_ms[i]) ++i;
        const model::SampleColumns& from = takes_newer ? newer : older;
        const size_t row = takes_newer ? k++ : i++;
        if (range.contains(from.times_ms[row])) append_sample(from, row, out);
    }
    if (!out.histograms.empty()) out.histograms.resize(out.size());
    if (!out.start_times_ms.empty()) out.start_times_ms.resize(out.size());
    return out;
}

/// False if the part has histograms.
Result<bool> append_records(const SeriesPart& part, model::SampleRecords& out) {
    if (!part.records.empty()) {
        model::SampleRecords records;
        TRY(WireReader(part.records).read(records));
        out.insert(out.end(), records.begin(), records.end());
        return true;
    }
    model::SampleColumns samples;
    TRY(decode_part(part, samples));
    for (size_t row = 0; row < samples.size(); ++row)
        store::add_sample_record(samples.times_ms[row], samples.values[row], out);
    return samples.histograms.empty();
}

/// Joins the halves of the window in which sharding began. A record within another one holds replicated samples.
model::SampleRecords merge_records(model::SampleRecords all) {
    std::ranges::sort(all, {}, [](const model::SampleRecord& r) { return std::pair(r.first_ms, -r.count); });
    model::SampleRecords out;
    for (const model::SampleRecord& record : all) {
        if (!out.empty() && record.last_ms <= out.back().last_ms) continue;
        if (!out.empty() && record.end_ms <= out.back().end_ms)
            store::absorb(out.back(), record);
        else
            out.push_back(record);
    }
    return out;
}

/// A series is in one shard, and may be in the local stores as well.
class MergedSeriesSet final : public query::SeriesSet {
  public:
    explicit MergedSeriesSet(std::vector<SeriesPart> parts) : parts_(std::move(parts)) {
        std::ranges::stable_sort(parts_, has_lower_labels, &SeriesPart::labels);
        for (size_t index = 0; index < parts_.size(); ++index)
            if (index == 0 || parts_[index].labels != parts_[index - 1].labels)
                series_.push_back({parts_[index].labels, static_cast<uint32_t>(index)});
    }

    [[nodiscard]] std::span<const query::SelectedSeries> series() const override { return series_; }

    [[nodiscard]] Status read(size_t i,
                              model::TimeRange range,
                              model::SampleColumns& out,
                              query::Budget& budget) const override {
        const std::span<const SeriesPart> parts = parts_of(i);
        TRY(decode_part(parts.front(), out));
        if (!out.empty() && !(range.contains(out.times_ms.front()) && range.contains(out.times_ms.back())))
            out = merge_samples(out, {}, range);
        model::SampleColumns newer;
        for (const SeriesPart& part : parts.subspan(1)) {
            TRY(decode_part(part, newer));
            out = merge_samples(out, newer, range);
        }
        return budget.charge_samples(out.size());
    }

    [[nodiscard]] Result<bool> read_records(size_t i,
                                            model::TimeRange range,
                                            model::SampleRecords& out,
                                            query::Budget& budget) const override {
        out.clear();
        const std::span<const SeriesPart> parts = parts_of(i);
        if (std::ranges::all_of(parts, [](const SeriesPart& part) { return part.records.empty(); })) return false;
        for (const SeriesPart& part : parts)
            if (!TRY(append_records(part, out))) return false;
        if (parts.size() > 1) out = merge_records(std::move(out));
        std::erase_if(out, [&](const model::SampleRecord& r) {
            return r.end_ms < range.from_ms || r.end_ms - std::max<int64_t>(r.span_ms - 1, 0) >= range.to_ms;
        });
        TRY(budget.charge_samples(out.size()));
        return true;
    }

    [[nodiscard]] model::CoarseSamples coarse(size_t i) const override {
        model::CoarseSamples out;
        for (const SeriesPart& part : parts_of(i))
            if (part.coarse.span_ms != 0)
                out = {std::max(out.until_ms, part.coarse.until_ms), std::max(out.span_ms, part.coarse.span_ms)};
        return out;
    }

  private:
    [[nodiscard]] std::span<const SeriesPart> parts_of(size_t i) const {
        const size_t end = i + 1 < series_.size() ? series_[i + 1].index : parts_.size();
        return std::span(parts_).subspan(series_[i].index, end - series_[i].index);
    }

    std::vector<SeriesPart> parts_;  // by labels; the local stores' part first
    std::vector<query::SelectedSeries> series_;
};

}  // namespace

std::string encode_part_samples(model::SampleColumns& samples) {
    std::adjacent_difference(samples.times_ms.begin(), samples.times_ms.end(), samples.times_ms.begin());
    return to_wire(samples);
}

std::unique_ptr<query::SeriesSet> make_series_set(std::vector<SeriesPart> parts) {
    return std::make_unique<MergedSeriesSet>(std::move(parts));
}

}  // namespace belfry::shard
