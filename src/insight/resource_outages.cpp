#include "insight/resource_outages.h"

#include "base/duration.h"
#include "insight/metric_selector.h"
#include "insight/metric_timeline.h"
#include "insight/resource_owner.h"

#include <algorithm>
#include <cmath>
#include <map>

namespace belfry::insight {
namespace {

/// Each has one series per host.
constexpr const char* HOST_HEARTBEATS[] = {"node_load1", "system_load1", "system_cpu_load_average_1m", "cpu.idle_perc",
                                           "windows_os_info"};
constexpr int64_t HEARTBEAT_DELAY_MS = 20'000;  // of agents and remote write
constexpr int64_t OUTAGE_LEAD_MS = 300'000;     // an outage that began earlier before the incident is not new
constexpr size_t FLEET_HOSTS_MIN = 3;           // if so many hosts all go silent, ingestion has failed
constexpr double OUTAGE_STRENGTH = 0.95;
constexpr double DOUBTFUL_OUTAGE_STRENGTH = 0.2;

struct HostHeartbeat {
    ResourceOwner owner;
    MetricSelector selector;
    std::vector<int64_t> times_ms;
    int64_t interval_ms = 0;
    bool is_stale = false;  // its scraper noticed: it was removed on purpose, or `up` reports it
};

/// The longest silence that overlaps the incident, beyond a few missed samples. Empty if there is none.
model::TimeRange longest_silence(HostHeartbeat& host, model::TimeRange incident) {
    std::sort(host.times_ms.begin(), host.times_ms.end());
    model::TimeRange out;
    int64_t longest_ms = 3 * host.interval_ms + HEARTBEAT_DELAY_MS;
    for (size_t i = 0; i < host.times_ms.size(); ++i) {
        const model::TimeRange gap{host.times_ms[i],
                                   i + 1 < host.times_ms.size() ? host.times_ms[i + 1] : incident.to_ms};
        if (gap.to_ms - gap.from_ms <= longest_ms || !gap.overlaps(incident)) continue;
        longest_ms = gap.to_ms - gap.from_ms;
        out = gap;
    }
    return out;
}

Finding silence_finding(const HostHeartbeat& host, model::TimeRange silence, model::TimeRange incident) {
    const bool is_doubtful = host.is_stale || silence.from_ms < incident.from_ms - OUTAGE_LEAD_MS;
    const std::string duration = format_duration_ms((silence.to_ms - silence.from_ms) / 1000 * 1000);
    const std::string count =
        fmt::format("count_over_time({}[{}s])", host.selector.text(), 2 * (host.interval_ms / 1000 + 1));
    return {.kind = FindingKind::down,
            .entity = host.owner.entity,
            .strength = is_doubtful ? DOUBTFUL_OUTAGE_STRENGTH : OUTAGE_STRENGTH,
            .onset_ms = silence.from_ms,
            .summary = silence.to_ms == incident.to_ms
                           ? fmt::format("Host {} has stopped sending metrics", host.owner.name)
                           : fmt::format("Host {} sent no metrics for {}", host.owner.name, duration),
            .evidence = promql_evidence(fmt::format("group({}) or vector(0)", count))};
}

void add_silent_hosts(std::map<model::EntityRef, HostHeartbeat>& hosts, model::TimeRange incident, Findings& out) {
    std::vector<Finding> silent;
    for (auto& [ref, host] : hosts)
        if (const model::TimeRange silence = longest_silence(host, incident); silence != model::TimeRange())
            silent.push_back(silence_finding(host, silence, incident));
    if (silent.size() == hosts.size() && hosts.size() >= FLEET_HOSTS_MIN)
        out.not_examined.push_back({"metrics", "The metrics of all hosts have a gap, so ingestion may have failed"});
    else
        out.all.insert(out.all.end(), silent.begin(), silent.end());
}

/// The strength and onset of a health flag's change to `failed`. One that often failed before counts little.
Finding flag_failure(const model::SampleColumns& samples, double failed, const Windows& windows) {
    Finding out{.kind = FindingKind::down};
    double failures = 0;
    double earlier_failures = 0;
    double healthy = 0;
    double run = 0;  // of consecutive failures
    int64_t run_start_ms = 0;
    for (size_t i = 0; i < samples.size(); ++i) {
        if (samples.values[i] == failed) {
            if (run++ == 0) run_start_ms = samples.times_ms[i];
            if (samples.times_ms[i] >= windows.start_ms && failures++ == 0) out.onset_ms = run_start_ms;
        } else if (failures == 0 && !std::isnan(samples.values[i])) {
            earlier_failures += std::exchange(run, 0);
            ++healthy;
        }
    }
    if (failures == 0 || healthy == 0) return out;
    const double reliability = healthy / (healthy + earlier_failures);
    const double persistence = failures * failures / (failures * failures + 3);  // one failed scrape is noise
    const bool is_new = out.onset_ms >= windows.start_ms - OUTAGE_LEAD_MS;
    out.strength = (is_new ? OUTAGE_STRENGTH : DOUBTFUL_OUTAGE_STRENGTH) * persistence * reliability * reliability;
    return out;
}

class OutageSearch {
  public:
    OutageSearch(const CollectorInput& input, query::Context& context, Findings& out)
        : input_(input), graph_(input.entities.graph), context_(context), out_(out) {}

    Status find_silent_hosts(const std::vector<std::string>& names) {
        std::map<model::EntityRef, HostHeartbeat> hosts;
        const auto add = [&](model::LabelsView labels, const model::SampleColumns& samples) {
            const std::optional<ResourceOwner> owner = host_owner(graph_, labels);
            if (!owner || samples.size() < 2) return;
            host_exporters_.emplace(labels.get("instance"), *owner);
            HostHeartbeat& host = hosts[owner->entity];
            host.owner = *owner;
            host.selector = MetricSelector{std::string(labels.metric_name())}.with(labels);
            host.times_ms.insert(host.times_ms.end(), samples.times_ms.begin(), samples.times_ms.end());
            host.interval_ms = std::max(host.interval_ms, sampling_interval_ms(samples.times_ms));
            host.is_stale = model::is_stale(samples.values.back());
        };
        for (const char* name : HOST_HEARTBEATS)
            if (std::binary_search(names.begin(), names.end(), name)) TRY(read_metric(input_, context_, {name}, add));
        add_silent_hosts(hosts, {input_.windows.start_ms, std::min(input_.windows.end_ms, input_.clock.now_ms())},
                         out_);
        return {};
    }

    /// Does nothing for a metric that is no health flag.
    Status check_flag(const std::string& name) {
        if (name == "up") return check({name}, 0, &OutageSearch::describe_target);
        if (name == "node_filesystem_readonly") return check({name}, 1, &OutageSearch::describe_read_only);
        if (name == "kube_node_status_condition")
            return check({name, R"(condition="Ready", status="true")"}, 0, &OutageSearch::describe_node);
        if (name.ends_with("_up") && MetricWords(name).words.size() == 2 && !is_derived_metric(name))
            return check({name}, 0, &OutageSearch::describe_exported);
        return {};
    }

  private:
    using Describe = std::optional<ResourceOwner> (OutageSearch::*)(model::LabelsView, Finding&) const;

    Status check(const MetricSelector& flag, double failed, Describe describe) {
        return read_metric(input_, context_, flag, [&](model::LabelsView labels, const model::SampleColumns& samples) {
            Finding finding = flag_failure(samples, failed, input_.windows);
            if (finding.strength < METRIC_STRENGTH_MIN) return;
            finding.evidence = promql_evidence(MetricSelector{flag.name}.with(labels).text());
            if (const auto owner = (this->*describe)(labels, finding))
                add_owned_finding(*owner, std::move(finding), out_);
        });
    }

    std::optional<ResourceOwner> describe_target(model::LabelsView labels, Finding& finding) const {
        const std::string instance(labels.get("instance"));
        if (const auto host = host_exporters_.find(instance); host != host_exporters_.end()) {
            finding.summary = fmt::format("Host {} does not respond to scrapes", host->second.name);
            return host->second;
        }
        const auto owner = resource_owner(graph_, labels.metric_name(), labels);
        if (owner) finding.summary = fmt::format("Scrape target {} of {} is down", instance, owner->entity.name);
        return owner;
    }

    std::optional<ResourceOwner> describe_exported(model::LabelsView labels, Finding& finding) const {
        const auto owner = resource_owner(graph_, labels.metric_name(), labels);
        if (owner) finding.summary = fmt::format("The exporter of {} reports that it is down", owner->name);
        return owner;
    }

    std::optional<ResourceOwner> describe_node(model::LabelsView labels, Finding& finding) const {
        finding.summary = fmt::format("Kubernetes node {} is not ready", labels.get("node"));
        return host_owner(graph_, model::Labels{{"host", labels.get("node")}});
    }

    std::optional<ResourceOwner> describe_read_only(model::LabelsView labels, Finding& finding) const {
        const auto owner = host_owner(graph_, labels);
        finding.kind = FindingKind::saturation;
        finding.resource = "disk";
        if (owner)
            finding.summary =
                fmt::format("File system {} on {} became read-only", labels.get("mountpoint"), owner->name);
        return owner;
    }

    const CollectorInput& input_;
    const entity::Graph& graph_;
    query::Context& context_;
    Findings& out_;
    std::map<std::string, ResourceOwner> host_exporters_;  // by instance
};

}  // namespace

Status collect_outages(const CollectorInput& input,
                       const std::vector<std::string>& names,
                       query::Context& context,
                       Findings& out) {
    OutageSearch search(input, context, out);
    TRY(search.find_silent_hosts(names));
    for (const std::string& name : names)
        TRY(search.check_flag(name));
    return {};
}

}  // namespace belfry::insight
