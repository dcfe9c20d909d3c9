#include "ingest/metric/standalone.h"

#include "base/bytes.h"
#include "codec/standalone_samples.h"

#include <algorithm>
#include <unordered_map>

namespace belfry::ingest {
namespace {

// These bound the memory that forwarding one record takes.
constexpr size_t STANDALONE_SAMPLES_MAX = 10'000;
constexpr size_t STANDALONE_LABEL_BYTES_MAX = 1 << 20;

class StandaloneBuilder {
  public:
    explicit StandaloneBuilder(const WireBatch& batch) : batch_(batch) {
        record_.metadata = batch.metadata;
        for (model::MetricMetadata& metadata : record_.metadata)
            metadata.tenant = batch.tenant;
        if (batch.tenant == model::DEFAULT_TENANT) return;
        put_sized(tenant_label_, "");
        put_sized(tenant_label_, batch.tenant);
    }

    void add_sample(const ValidRows::Series& series, size_t row) {
        const model::HeadId id = id_of(series);
        const auto histogram = std::ranges::lower_bound(batch_.histogram_rows, row);
        if (histogram != batch_.histogram_rows.end() && *histogram == row) {
            record_.histogram_rows.push_back(static_cast<uint32_t>(record_.ids.size()));
            record_.histograms.push_back(
                batch_.histograms[static_cast<size_t>(histogram - batch_.histogram_rows.begin())]);
        }
        const model::Sample& sample = batch_.samples[row];
        const auto [time, is_new] = times_.try_emplace(sample.time_ms, static_cast<uint32_t>(times_.size()));
        if (is_new) record_.times_ms.push_back(sample.time_ms);
        record_.ids.push_back(id);
        record_.time_index.push_back(time->second);
        record_.values.push_back(sample.value);
    }

    void add_exemplar(const ValidRows::Series& series, const model::Exemplar& exemplar) {
        const model::HeadId id = id_of(series);
        record_.exemplars.push_back({id, exemplar});
    }

    std::vector<std::string> finish() {
        if (!record_.series.empty() || !record_.metadata.empty()) flush();
        return std::move(records_);
    }

  private:
    model::HeadId id_of(const ValidRows::Series& series) {
        if (record_.ids.size() >= STANDALONE_SAMPLES_MAX || record_.label_bytes.size() >= STANDALONE_LABEL_BYTES_MAX)
            flush();
        if (record_.series.empty() || series.row != last_row_)
            record_.add_series(record_.series.size() + 1, tenant_label_ + std::string(series.labels.bytes()));
        last_row_ = series.row;
        return record_.series.size();
    }

    void flush() {
        records_.push_back(codec::encode_standalone_samples(record_));
        record_.clear();
        times_.clear();
    }

    const WireBatch& batch_;  // outlives this
    std::string tenant_label_;
    model::MetricBatch record_;
    std::unordered_map<int64_t, uint32_t> times_;
    uint32_t last_row_ = 0;
    std::vector<std::string> records_;
};

}  // namespace

std::vector<std::string> standalone_records(const WireBatch& batch, const ValidRows& valid) {
    StandaloneBuilder builder(batch);
    auto exemplar = valid.exemplars.begin();
    for (const ValidRows::Series& series : valid.series) {
        for (size_t row = batch.samples_begin(series.row); row < batch.series[series.row].samples_end; ++row)
            if (valid.samples[row]) builder.add_sample(series, row);
        for (; exemplar != valid.exemplars.end() && batch.exemplar_rows[*exemplar] == series.row; ++exemplar)
            builder.add_exemplar(series, batch.exemplars[*exemplar]);
    }
    return builder.finish();
}

ValidRows all_rows(const WireBatch& batch) {
    ValidRows out;
    for (uint32_t row = 0; row < batch.series.size(); ++row)
        out.series.push_back({row, model::LabelsView(batch.series[row].wire), 0});
    out.samples.assign(batch.samples.size(), true);
    for (uint32_t i = 0; i < batch.exemplars.size(); ++i)
        out.exemplars.push_back(i);
    return out;
}

}  // namespace belfry::ingest
