#include "cluster/forwarding/node_label.h"

#include <deque>

namespace belfry::cluster {

ingest::MetricSink with_node_label(ingest::MetricSink sink, std::string node) {
    return with_label(std::move(sink), NODE_LABEL, std::move(node));
}

ingest::MetricSink with_label(ingest::MetricSink sink, std::string_view name, std::string value) {
    return [sink = std::move(sink), name,
            value = std::move(value)](const ingest::WireBatch& batch) -> Result<ingest::WriteOutcome> {
        ingest::WireBatch labeled = batch;
        labeled.decoder = &ingest::canonical_label_decoder();
        std::deque<std::string> wires;
        for (ingest::WireBatch::Series& series : labeled.series) {
            std::vector<model::Label> labels;
            std::vector<std::string> arena;
            TRY(batch.decoder->decode(series.wire, labels, arena));
            labels.push_back({name, value});
            series.wire = wires.emplace_back(model::Labels::from(std::move(labels)).bytes());
        }
        return sink(labeled);
    };
}

}  // namespace belfry::cluster
