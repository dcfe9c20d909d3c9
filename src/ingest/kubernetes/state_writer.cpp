#include "ingest/kubernetes/state_writer.h"

#include "ingest/kubernetes/object_state.h"

#include <algorithm>

namespace belfry::ingest::kubernetes {
namespace {

constexpr size_t STATE_BATCH_SERIES = 4'096;

std::string exporter_of(model::LabelsView labels) {
    return fmt::format("{} {} {}", labels.get("cluster"), labels.get("job"), labels.get("instance"));
}

/// Without `honor_labels`, the exporter's own namespace and pod displace those of the object.
std::string_view object_label(model::LabelsView labels, std::string_view name) {
    const std::string_view displaced = labels.get(fmt::format("exported_{}", name));
    return displaced.empty() ? labels.get(name) : displaced;
}

/// The label sets of some objects, as hashes.
class SeriesHashes {
  public:
    SeriesHashes(const StateKind& kind, Objects::const_iterator begin, Objects::const_iterator end) {
        for (; begin != end; ++begin)
            visit_series(kind, *begin->second,
                         [this](model::LabelsView labels, double) { hashes_.push_back(hash64(labels.bytes())); });
        std::sort(hashes_.begin(), hashes_.end());
    }
    [[nodiscard]] bool contains(model::LabelsView labels) const {
        return std::binary_search(hashes_.begin(), hashes_.end(), hash64(labels.bytes()));
    }

  private:
    std::vector<uint64_t> hashes_;
};

}  // namespace

/// Samples of one timestamp, written in batches of bounded size. After a failed write it discards the rest.
class StateWriter::Batches {
  public:
    Batches(const MetricSink& sink, int64_t time_ms) : sink_(sink), time_ms_(time_ms) {}

    void add(model::LabelsView labels, double value) {
        bytes_ += labels.bytes();
        rows_.emplace_back(labels.bytes().size(), value);
    }
    void flush_if_full() {
        if (rows_.size() >= STATE_BATCH_SERIES) flush();
    }
    void flush() {
        WireBatch batch;
        batch.decoder = &canonical_label_decoder();
        std::string_view rest = bytes_;
        for (const auto& [size, value] : rows_) {
            batch.add_series(rest.substr(0, size));
            batch.add_sample(time_ms_, value);
            rest.remove_prefix(size);
        }
        if (failure.ok() && !rows_.empty()) {
            const Result<WriteOutcome> written = sink_(batch);
            if (!written.ok())
                failure = written.error();
            else if (written->rejected_samples > 0)
                rejection = make_error(Code::invalid, "samples were rejected: {}", written->first_message);
        }
        bytes_.clear();
        rows_.clear();
    }

    Status failure;
    Status rejection;

  private:
    const MetricSink& sink_;
    const int64_t time_ms_;
    std::string bytes_;
    std::vector<std::pair<size_t, double>> rows_;  // the size of the labels, and the value
};

// A failed query does not stop the writes: what was last known about exporters stays in effect.
Status StateWriter::write(std::map<Kind, Objects> objects, int64_t now_ms) {
    Status out;
    if (const auto pods = objects.find(Kind::pod); pods != objects.end() && !pods->second.empty())
        out = find_exporters(pods->second);
    for (const StateKind& kind : state_kinds()) {
        const auto found = objects.find(kind.kind);
        if (found == objects.end()) continue;
        for (const Status& done : {find_exported(kind), write_kind(kind, std::move(found->second), now_ms)})
            if (!done.ok()) out = done;
    }
    return out;
}

// Other clusters may send their metrics here too, with the same object names. Only UIDs tell them apart.
Status StateWriter::find_exporters(const Objects& pods) {
    std::set<std::string> found;
    const auto visit = [&](model::LabelsView labels) {
        const auto pod = pods.find(object_key(object_label(labels, "namespace"), object_label(labels, "pod")));
        if (pod != pods.end() && pod->second->uid == labels.get("uid")) found.insert(exporter_of(labels));
    };
    TRY(live_("kube_pod_info", true, visit));
    exporters_ = std::move(found);
    return {};
}

Status StateWriter::find_exported(const StateKind& kind) {
    std::set<std::string> found;
    const bool namespaced = resource_of(kind.kind).namespaced;
    const auto visit = [&](model::LabelsView labels) {
        if (exporters_.contains(exporter_of(labels)))
            found.insert(
                object_key(namespaced ? object_label(labels, "namespace") : "", object_label(labels, kind.label)));
    };
    if (!exporters_.empty()) TRY(live_(kind.metrics.front().name, true, visit));
    written_[kind.kind].exported = std::move(found);
    return {};
}

Status StateWriter::write_kind(const StateKind& kind, Objects objects, int64_t now_ms) {
    Written& written = written_[kind.kind];
    if (!written.exported.empty())
        for (auto& [key, object] : objects)
            if (written.exported.contains(key) ||
                std::get<ObjectState>(object->detail).created_ms > now_ms - EXPORTER_DELAY_MS)
                object = only_messages(kind, *object);
    std::erase_if(objects, [](const auto& entry) { return !entry.second; });
    Batches out(sink_, now_ms);
    const Status reconciled = written.is_complete ? Status() : end_stored_series(kind, objects, out);
    if (!written.is_complete && reconciled.ok()) written.objects.clear();
    const auto end_series = [&](const Object& before, const SeriesHashes& remaining) {
        visit_series(kind, before, [&](model::LabelsView labels, double) {
            if (!remaining.contains(labels)) out.add(labels, model::stale_nan());
        });
    };
    // An object's samples and markers share a batch, so that no query sees it in two states.
    for (auto entry = objects.begin(); entry != objects.end(); ++entry) {
        visit_series(kind, *entry->second, [&](model::LabelsView labels, double value) { out.add(labels, value); });
        if (const auto before = written.objects.extract(entry->first); before && before.mapped() != entry->second)
            end_series(*before.mapped(), {kind, entry, std::next(entry)});
        out.flush_if_full();
    }
    for (const auto& deleted : written.objects) {
        end_series(*deleted.second, {kind, objects.end(), objects.end()});
        out.flush_if_full();
    }
    out.flush();
    written.objects = std::move(objects);
    written.is_complete = reconciled.ok() && out.failure.ok();
    if (!out.failure.ok()) return out.failure;
    return reconciled.ok() ? out.rejection : reconciled;
}

// After a restart, a failover or a failed write, only the store knows which series are live.
Status StateWriter::end_stored_series(const StateKind& kind, const Objects& objects, Batches& out) const {
    const SeriesHashes current(kind, objects.begin(), objects.end());
    std::set<std::string_view> names;
    for (const StateMetric& metric : kind.metrics) {
        const auto visit = [&](model::LabelsView labels) {
            if (!current.contains(labels) && labels.get("job") == STATE_JOB &&
                has_only_state_labels(kind, metric, labels))
                out.add(labels, model::stale_nan());
        };
        if (names.insert(metric.name).second) TRY(live_(metric.name, false, visit));
        out.flush_if_full();
    }
    return {};
}

}  // namespace belfry::ingest::kubernetes
