#include "entity/scanner.h"

#include "model/entity.h"
#include "model/kubernetes_identity.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace belfry::entity {
namespace {

using Field = model::EntityField;

constexpr size_t IDENTITY_VALUE_BYTES_MAX = 512;  // a longer value is not a name
constexpr size_t SAMPLED_SPANS_PER_SERVICE = 2'000;

/// A metric with about one series per sender. Reading only these keeps a scan independent of the total cardinality.
struct IdentityMetric {
    std::string_view name;
    Origin origin;
    std::string_view required_label = {};
};
constexpr IdentityMetric IDENTITY_METRICS[] = {
    {"node_uname_info", Origin::infrastructure},
    {"node_load1", Origin::infrastructure},
    {"cpu.idle_perc", Origin::infrastructure},  // Monasca
    {"system_load1", Origin::infrastructure},   // Telegraf
    {"belfry_service_info", Origin::spans},
    {"belfry_service_requests_total", Origin::capture, "capture_node"},
    {"traces_spanmetrics_calls_total", Origin::capture, "capture_node"},  // from older agents
    {"traces_service_graph_request_total", Origin::call},
    {"belfry_service_unparsed_bytes_total", Origin::call},
    {"target_info", Origin::otlp_metrics},
    {"up", Origin::target},
    {"kube_node_info", Origin::infrastructure},
    {"kube_pod_info", Origin::infrastructure},
    {"container_last_seen", Origin::infrastructure, "image"},  // cAdvisor
};

model::LabelsBuilder identifying_labels(const model::EntityIdentity& identity) {
    model::LabelsBuilder out;
    for (size_t i = 0; i < model::ENTITY_FIELD_COUNT; ++i) {
        const auto field = static_cast<Field>(i);
        const model::Label& label = identity.source(field);
        if (field != Field::version && !label.value.empty() && label.value.size() <= IDENTITY_VALUE_BYTES_MAX)
            out.set(label.name, label.value);
    }
    return out;
}

/// The service and the pod of such a series are those of the exporter, unless the metric is about pods.
model::Labels infrastructure_labels(model::LabelsView series) {
    const model::EntityIdentity identity = model::identify(series);
    model::LabelsBuilder out;
    const auto keep = [&](std::initializer_list<Field> fields) {
        for (const Field field : fields)
            out.set(identity.source(field).name, identity.get(field));
    };
    keep({Field::environment});
    if (series.metric_name() == "kube_node_info") {
        keep({Field::host});
        out.set("kind", "Node").set("internal_ip", series.get("internal_ip"));
    } else if (model::is_object_state_metric(series.metric_name())) {
        keep({Field::pod, Field::k8s_namespace, Field::workload, Field::host});
        // A ReplicaSet, or a Job of a CronJob, is not the workload itself.
        const std::string_view workload = identity.get(Field::workload);
        if (!workload.empty() && series.get("created_by_name") == workload)
            out.set("kind", series.get("created_by_kind"));
        for (const model::WorkloadKind& kind : model::WORKLOAD_KINDS)
            if (series.metric_name() == kind.metric && series.get(kind.label) == workload) out.set("kind", kind.name);
    } else if (series.metric_name() != "container_last_seen") {
        keep({series.metric_name().starts_with("node_") ? Field::instance : Field::host});
        out.set("nodename", series.get("nodename"));
    } else if (identity.get(Field::pod).empty()) {
        keep({Field::instance});
        out.set("container", series.get("name"));
    } else {
        keep({Field::container, Field::pod, Field::k8s_namespace});
    }
    return out.build();
}

class RangeScan {
  public:
    RangeScan(const Sources& sources, query::Context& context, model::TimeRange range, int64_t seen_ms, ScanResult& out)
        : sources_(sources), context_(context), range_(range), seen_ms_(seen_ms), out_(out) {}

    Status scan_metrics() {
        using Op = model::Matcher::Op;
        std::vector<IdentityMetric> metrics(std::begin(IDENTITY_METRICS), std::end(IDENTITY_METRICS));
        for (const model::WorkloadKind& kind : model::WORKLOAD_KINDS)
            metrics.push_back({kind.metric, Origin::infrastructure});
        for (const IdentityMetric& metric : metrics) {
            model::Matchers matchers;
            matchers.push_back(
                TRY(model::Matcher::make(Op::equal, std::string(model::METRIC_NAME), std::string(metric.name))));
            if (!metric.required_label.empty())
                matchers.push_back(TRY(model::Matcher::make(Op::not_equal, std::string(metric.required_label), "")));
            const auto selected = TRY(sources_.metrics.select(context_, matchers, range_));
            model::SampleColumns newest;
            for (size_t i = 0; i < selected->series().size(); ++i) {
                const model::LabelsView series = selected->series()[i].labels;
                TRY(selected->read_newest(i, range_, false, newest, context_));
                if (newest.empty() || !series.get("metric_overflow").empty()) continue;
                seen_ms_ = newest.times_ms.back();
                add_series(metric.origin, series);
            }
        }
        seen_ms_ = range_.from_ms + 1;  // label values have no timestamps, and must not make a service look active
        for (const std::string& job : TRY(sources_.metrics.label_values(context_, "job", {.range = range_})))
            if (!described_jobs_.contains(job)) add(Origin::job, model::LabelsBuilder().set("job", job).build());
        return {};
    }

    Status scan_logs() {
        query::LogScan all;
        all.from_ns = from_ns();
        all.to_ns = to_ns();
        for (const model::Labels& stream : TRY(sources_.logs.streams(context_, all)))
            add(Origin::logs, model::identify(stream.view()));
        return {};
    }

    /// Reads spans only for services without `belfry_service_info`, such as those stored by an earlier release.
    Status scan_traces() {
        for (auto& key : TRY(sources_.traces.keys(context_, model::AttributeScope::resource, from_ns(), to_ns())))
            if (model::entity_field_of(key.name)) out_.resource_keys.insert(std::move(key.name));
        std::set<std::string_view> known;
        for (const auto& entry : out_.observations.all()) {
            if (entry.first.origin != Origin::spans) break;
            known.insert(model::identify(entry.first.labels()).service());
        }
        for (const auto& service : TRY(sources_.traces.services(context_, from_ns(), to_ns())))
            if (!known.contains(service.name) && !out_.observations.is_full()) TRY(sample_resources(service.name));
        return {};
    }

  private:
    [[nodiscard]] int64_t from_ns() const { return range_.from_ms * 1'000'000; }
    [[nodiscard]] int64_t to_ns() const { return range_.to_ms * 1'000'000; }

    void add(Origin origin, const model::Labels& labels) {
        out_.observations.add({origin, false, labels.bytes()}, seen_ms_);
    }

    void add(Origin origin, const model::EntityIdentity& identity) {
        model::LabelsBuilder labels = identifying_labels(identity);
        // An instance ID changes with each restart, and only the selectors of metrics need it.
        const model::Label& instance = identity.source(Field::instance);
        if (origin == Origin::spans || instance.name != "instance") labels.erase(instance.name);
        add(origin, labels.build());
    }

    void add_series(Origin origin, model::LabelsView series) {
        if (origin == Origin::call) return add(origin, model::Labels(series));
        if (origin == Origin::infrastructure) return add(origin, infrastructure_labels(series));
        described_jobs_.emplace(series.get("job"));
        add(series.get("capture_node").empty() ? origin : Origin::capture, model::identify(series));
    }

    Status sample_resources(const std::string& service) {
        query::TraceScan wanted{.from_ns = from_ns(), .to_ns = to_ns()};
        model::SpanCondition& condition = wanted.conditions.emplace_back();
        condition.field = model::SpanField::service;
        condition.value = {.kind = model::ValueKind::text, .text = service};
        wanted.needs.ids = wanted.needs.events = wanted.whole_traces = false;
        wanted.needs.keys.emplace(out_.resource_keys.begin(), out_.resource_keys.end()).emplace_back("service.name");
        size_t span_count = 0;
        return sources_.traces.scan(context_, wanted, [&](const model::SpanBatch& batch) {
            std::vector<size_t> counts(batch.resources.size());
            for (const model::Span& span : batch.spans)
                ++counts[batch.scopes[span.scope].resource];
            for (size_t i = 0; i < counts.size(); ++i) {
                if (counts[i] == 0) continue;
                const model::EntityIdentity identity =
                    model::identify(batch.attributes_of(batch.resources[i].attributes));
                if (identity.service() != service) continue;
                add(Origin::spans, identity);
                span_count += counts[i];
            }
            return span_count < SAMPLED_SPANS_PER_SERVICE;
        });
    }

    const Sources& sources_;
    query::Context& context_;
    const model::TimeRange range_;
    int64_t seen_ms_;  // of what is added next
    ScanResult& out_;
    std::set<std::string> described_jobs_;  // by `up` or `target_info`
};

}  // namespace

Status scan_metrics(const Sources& sources, query::Context& context, model::TimeRange range, ScanResult& out) {
    return RangeScan(sources, context, range, 0, out).scan_metrics();
}

Status scan_logs_and_traces(
    const Sources& sources, query::Context& context, model::TimeRange range, int64_t seen_ms, ScanResult& out) {
    RangeScan scan(sources, context, range, seen_ms, out);
    for (const Status& step : {scan.scan_traces(), scan.scan_logs()})
        if (!step.ok()) return step;
    return {};
}

}  // namespace belfry::entity
