#include "ingest/scrape/target_labels.h"

#include "codec/exposition.h"
#include "model/bound_label.h"

#include <atomic>

namespace belfry::ingest::scrape {
namespace {

// Ids of other protocols are small numbers.
uint32_t next_protocol_id() {
    static std::atomic<uint32_t> next{1U << 16};
    return next.fetch_add(1, std::memory_order_relaxed);
}

// Before relabelling sees them, as in Prometheus 3.
void write_bounds_one_way(model::LabelsBuilder& labels) {
    for (const char* label : {"le", "quantile"})
        if (const auto bound = model::canonical_bound(labels.get(model::METRIC_NAME), label, labels.get(label)))
            labels.set(label, *bound);
}

}  // namespace

TargetLabels::TargetLabels(std::shared_ptr<const JobConfig> job, model::Labels labels)
    : job_(std::move(job)), labels_(std::move(labels)), protocol_id_(next_protocol_id()) {}

Result<model::Labels> TargetLabels::labels_of(std::string_view wire) const {
    model::LabelsBuilder builder;
    if (wire.starts_with(REPORT)) {
        builder.set(model::METRIC_NAME, wire.substr(1));
        for (const model::Label& label : labels_.view())
            builder.set(label.name, label.value);
        return builder.build();
    }
    std::vector<model::Label> exposed;  // also those with an empty value, which say: no such label
    std::vector<std::string> arena;
    if (Status status = codec::decode_exposition_labels(wire, exposed, arena); !status)
        return std::move(status).error();
    for (const model::Label& label : exposed) {
        if (!builder.get(label.name).empty())
            return make_error(Code::invalid, "duplicate label {} in {}", label.name, wire.substr(0, 200));
        builder.set(label.name, label.value);
    }
    write_bounds_one_way(builder);
    for (const model::Label& label : labels_.view()) {
        const std::string exposed_value(builder.get(label.name));
        if (job_->honor_labels) {
            const bool is_exposed = std::any_of(exposed.begin(), exposed.end(),
                                                [&](const model::Label& e) { return e.name == label.name; });
            if (!is_exposed) builder.set(label.name, label.value);
            continue;
        }
        if (!exposed_value.empty()) {
            std::string kept = "exported_" + std::string(label.name);
            while (!builder.get(kept).empty() || !labels_.get(kept).empty())
                kept.insert(0, "exported_");
            builder.set(kept, exposed_value);
        }
        builder.set(label.name, label.value);
    }
    if (!model::relabel(job_->metric_relabel, builder)) return model::Labels();
    if (builder.get(model::METRIC_NAME).empty())
        return make_error(Code::invalid, "relabeling removes the metric name of {}", wire.substr(0, 200));
    return builder.build();
}

Status TargetLabels::decode(std::string_view wire,
                            std::vector<model::Label>& labels,
                            std::vector<std::string>& arena) const {
    const model::Labels made = TRY(labels_of(wire));
    arena.reserve(arena.size() + 1);
    for (const model::Label& label : model::LabelsView(arena.emplace_back(made.bytes())))
        labels.push_back(label);
    return {};
}

}  // namespace belfry::ingest::scrape
