#pragma once

#include "query/metric_source.h"
#include "shard/wire_types.h"

namespace belfry::shard {

/// One series of one shard.
struct SeriesPart {
    model::Labels labels;
    model::CoarseSamples coarse;
    std::string samples;  // `SampleColumns`, with each time relative to the previous one
    std::string records;  // `SampleRecords`; empty unless some samples are downsampled
};

void fields(auto& wire, SeriesPart& v) {
    wire(v.labels, v.coarse, v.samples, v.records);
}

void fields(auto& wire, model::SampleRecord& v) {
    wire(v.end_ms, v.span_ms, v.count, v.sum, v.min, v.max, v.first, v.last, v.first_ms, v.last_ms, v.lost, v.gone_ms);
}

void fields(auto& wire, model::SelectHints& v) {
    wire(v.use, v.first_ms, v.step_ms, v.window_ms);
}

[[nodiscard]] inline bool has_lower_labels(model::LabelsView a, model::LabelsView b) {
    return model::compare(a, b) < 0;
}

/// For `SeriesPart::samples`. Changes the times in place.
[[nodiscard]] std::string encode_part_samples(model::SampleColumns& samples);
/// Parts with equal labels are one series. At equal times, the later part wins.
[[nodiscard]] std::unique_ptr<query::SeriesSet> make_series_set(std::vector<SeriesPart> parts);

}  // namespace belfry::shard
