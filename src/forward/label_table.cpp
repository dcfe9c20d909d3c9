#include "forward/label_table.h"

#include "codec/prometheus_message.h"
#include "model/external_labels.h"
#include "model/shard_label.h"

namespace belfry::forward {
namespace {

constexpr uint64_t PLACE_BYTES = 48;  // an entry of the map, about

/// Beyla, Tempo and the OpenTelemetry Collector use the same metric names, but add labels of their own.
bool is_own_span_metric(model::LabelsView labels) {
    static constexpr std::string_view OWN[] = {"",
                                               "__name__",
                                               "service",
                                               "span_name",
                                               "span_kind",
                                               "status_code",
                                               "client",
                                               "server",
                                               "connection_type",
                                               "virtual_node",
                                               "metric_overflow",
                                               "late",
                                               "le",
                                               "service_namespace",
                                               "environment",
                                               "client_service_namespace",
                                               "client_environment",
                                               "server_service_namespace",
                                               "server_environment"};
    const std::string_view name = labels.get(model::METRIC_NAME);
    // The receiver's own log counts lack the shard's label, so they would not replace these.
    if (!labels.get(model::SHARD_LABEL).empty()) return true;
    if (!model::is_span_metric(name)) return false;
    if (name.starts_with("belfry_")) return labels.get("capture_node").empty();
    for (const model::Label& label : labels)
        if (std::find(std::begin(OWN), std::end(OWN), label.name) == std::end(OWN)) return false;
    return true;
}

}  // namespace

LabelTable::Place LabelTable::put(model::HeadId id, model::LabelsView labels) {
    if (!is_standalone_ && bytes_.size() + places_.size() * PLACE_BYTES > bytes_max_) {
        places_.clear();
        bytes_.clear();
    }
    Place place;
    if (config_.takes_tenant(labels.tenant()) && (config_.send_span_metrics || !is_own_span_metric(labels))) {
        model::Labels out = model::with_external(labels, external_);
        bool wanted = true;
        if (!config_.relabel.empty()) {
            model::LabelsBuilder builder(out);
            wanted = model::relabel(config_.relabel, builder);
            if (wanted) out = builder.build();
        }
        if (wanted && !out.empty()) {
            bytes_ += labels.tenant();
            place.tenant_size = static_cast<uint32_t>(labels.tenant().size());
            place.begin = static_cast<uint32_t>(bytes_.size());
            codec::append_prometheus_labels(bytes_, 1, out);
            place.size = static_cast<uint32_t>(bytes_.size() - place.begin);
        }
    }
    return places_[id] = place;
}

void LabelTable::set_standalone(bool is_standalone) {
    if (!std::exchange(is_standalone_, is_standalone) && !is_standalone) return;
    places_.clear();
    bytes_.clear();
}

void LabelTable::learn(const model::MetricBatch& batch) {
    for (const auto& series : batch.series)
        put(series.id, batch.labels(series));
}

LabelTable::Entry LabelTable::find(model::HeadId id, uint64_t offset) {
    const auto known = places_.find(id);
    if (known != places_.end()) return entry(known->second);
    std::string labels;
    const auto take = [&](size_t, std::string_view canonical) { labels = canonical; };
    names_.labels_of({&id, 1}, take);
    if (labels.empty()) {
        // logged by a record that went by here before the store took it, and pushed out of this table since
        names_.wait_applied(offset);
        names_.labels_of({&id, 1}, take);
    }
    if (labels.empty()) return {};
    return entry(put(id, model::LabelsView(labels)));
}

}  // namespace belfry::forward
