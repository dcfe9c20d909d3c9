#include "ingest/metric/wire_batch.h"

#include <span>

namespace belfry::ingest {

void WireBatch::append_request(const WireBatch& later) {
    const auto append = [](auto& to, const auto& from) { to.insert(to.end(), from.begin(), from.end()); };
    const auto append_rows = [](std::vector<uint32_t>& to, const std::vector<uint32_t>& from, uint32_t first) {
        for (const uint32_t row : from)
            to.push_back(first + row);
    };
    const auto first_series = static_cast<uint32_t>(series.size());
    const auto first_sample = static_cast<uint32_t>(samples.size());
    request_rows.push_back(first_series);
    append(series, later.series);
    for (Series& one : std::span(series).subspan(first_series))
        one.samples_end += first_sample;
    append(samples, later.samples);
    append(metadata, later.metadata);
    append_rows(histogram_rows, later.histogram_rows, first_sample);
    append(histograms, later.histograms);
    append(histogram_counts, later.histogram_counts);
    append_rows(start_rows, later.start_rows, first_sample);
    append(start_times_ms, later.start_times_ms);
    append_rows(exemplar_rows, later.exemplar_rows, first_series);
    append(exemplars, later.exemplars);
}

}  // namespace belfry::ingest
