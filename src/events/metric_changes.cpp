#include "events/metric_changes.h"

#include "base/hash.h"

#include <algorithm>
#include <cmath>

namespace belfry::events {

struct MetricChanges::Rule {
    const char* metric;
    bool is_timestamp;  // otherwise a counter
    model::EntityType subject;
    EventKind kind;
    const char* title;
};

namespace {

constexpr MetricChanges::Rule METRIC_RULES[] = {
    {"node_boot_time_seconds", true, model::EntityType::host, EventKind::reboot, "The host rebooted"},
    {"node_vmstat_oom_kill", false, model::EntityType::host, EventKind::oom_kill, "A process was OOM-killed"},
    {"container_oom_events_total", false, model::EntityType::container, EventKind::oom_kill,
     "A process was OOM-killed"},
    {"kube_pod_container_status_restarts_total", false, model::EntityType::container, EventKind::restart,
     "A container restarted"},
    {"process_start_time_seconds", true, model::EntityType::service, EventKind::restart, "A process restarted"},
    {"prometheus_config_last_reload_success_timestamp_seconds", true, model::EntityType::service, EventKind::config,
     "The configuration was reloaded"},
    {"alertmanager_config_last_reload_success_timestamp_seconds", true, model::EntityType::service, EventKind::config,
     "The configuration was reloaded"},
};
constexpr double START_JITTER_S = 2;  // the kernel derives the boot time from the clock, which NTP adjusts
constexpr double START_SKEW_MS = 60'000;
constexpr int64_t DOWNTIME_MS_MAX = 86'400'000;

Result<model::Matchers> matchers_of_labels(const model::Labels& labels) {
    model::Matchers out;
    for (const auto& [name, value] : model::LabelsView(labels.bytes()))
        out.push_back(TRY(model::Matcher::make(model::Matcher::Op::equal, std::string(name), std::string(value))));
    return out;
}

/// A start time must lie between the two samples. Otherwise the clock was set, or several processes share the series.
bool is_metric_change(const MetricChanges::Rule& rule, const model::Sample& before, const model::Sample& after) {
    if (before.time_ms == 0) return false;
    if (!rule.is_timestamp) return after.value > before.value;
    return after.value > before.value + START_JITTER_S &&
           after.value * 1e3 > static_cast<double>(before.time_ms) - START_SKEW_MS &&
           after.value * 1e3 < static_cast<double>(after.time_ms) + START_SKEW_MS;
}

}  // namespace

Status MetricChanges::check(query::Context& context, model::TimeRange range, std::vector<Event>& out) {
    for (const Rule& rule : METRIC_RULES)
        TRY(check_rule(context, rule, range, out));
    return {};
}

void MetricChanges::expire(int64_t oldest_ms) {
    std::erase_if(previous_, [&](const auto& entry) { return entry.second.time_ms < oldest_ms; });
}

Result<model::Sample> MetricChanges::newest(query::Context& context,
                                            const model::Labels& labels,
                                            model::TimeRange range) const {
    const model::Matchers matchers = TRY(matchers_of_labels(labels));
    const auto selected = TRY(source_.select(context, matchers, range));
    model::SampleColumns samples;
    if (!selected->series().empty()) TRY(selected->read(0, range, samples, context));
    for (size_t i = samples.size(); i-- > 0;)
        if (std::isfinite(samples.values[i])) return model::Sample{samples.times_ms[i], samples.values[i]};
    return model::Sample();
}

Status MetricChanges::check_rule(query::Context& context,
                                 const Rule& rule,
                                 model::TimeRange range,
                                 std::vector<Event>& out) {
    const model::Matchers matchers =
        TRY(matchers_of_labels(model::LabelsBuilder().set(model::METRIC_NAME, rule.metric).build()));
    const auto selected = TRY(source_.select(context, matchers, range));
    model::SampleColumns samples;
    for (size_t i = 0; i < selected->series().size(); ++i) {
        const model::LabelsView labels = selected->series()[i].labels;
        model::Sample& previous = previous_[hash64(labels.bytes(), hash64(context.tenant()))];
        TRY(selected->read(i, range, samples, context));
        for (size_t j = 0; j < samples.size(); ++j) {
            const model::Sample sample{samples.times_ms[j], samples.values[j]};
            if (sample.time_ms <= previous.time_ms || !std::isfinite(sample.value)) continue;
            // Something that has just started is either new or was down for a while.
            if (previous.time_ms == 0 && rule.is_timestamp && sample.value * 1e3 > static_cast<double>(range.from_ms))
                previous = TRY(newest(context, model::LabelsBuilder(labels).build(),
                                      {range.from_ms - DOWNTIME_MS_MAX, range.from_ms}));
            if (is_metric_change(rule, previous, sample)) {
                Event event = TRY(event_of(context, rule, labels,
                                           rule.is_timestamp ? std::llround(sample.value * 1e3) : sample.time_ms));
                if (!event.entities.empty() && !model::identify(labels).is_demo()) out.push_back(std::move(event));
            }
            previous = sample;
        }
    }
    return {};
}

Result<Event> MetricChanges::event_of(query::Context& context,
                                      const Rule& rule,
                                      model::LabelsView labels,
                                      int64_t time_ms) const {
    Event out{.tenant = context.tenant(), .time_ms = time_ms, .kind = rule.kind, .title = rule.title};
    out.id = stable_id(out.tenant, {}, fmt::format("{} {}", labels.bytes(), time_ms));
    model::EntityIdentity identity = model::identify(labels);
    if (rule.subject != model::EntityType::service) {
        if (rule.subject == model::EntityType::container) identity.add("container_name", labels.get("name"));  // Docker
        const std::optional<model::EntityRef> subject = identity.entity(rule.subject);
        if (!subject) return out;
        // The other labels describe the exporter.
        const model::Labels own = subject->labels();
        out.entities = resolve_(out.tenant, rule.subject == model::EntityType::host
                                                ? identity
                                                : model::identify(model::LabelsView(own.bytes())));
        if (rule.subject == model::EntityType::host) {
            std::erase_if(out.entities,
                          [](const model::EntityRef& entity) { return entity.type != model::EntityType::host; });
            return out;
        }
        out.description = subject->display_name();
    } else {
        out.entities = resolve_(out.tenant, identity);
        out.description = fmt::format("{} {}", labels.get("job"), labels.get("instance"));
    }
    if (rule.is_timestamp || rule.kind != EventKind::restart) return out;
    const model::Labels reason = model::LabelsBuilder(labels)
                                     .set(model::METRIC_NAME, "kube_pod_container_status_last_terminated_reason")
                                     .set("reason", "OOMKilled")
                                     .build();
    const model::Sample killed = TRY(newest(context, reason, {time_ms, time_ms + 1}));
    if (killed.value > 0) {
        out.kind = EventKind::oom_kill;
        out.title = "A container was OOM-killed";
    }
    return out;
}

}  // namespace belfry::events
