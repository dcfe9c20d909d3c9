// Collects exhausted resources, and the containers and processes that consume more than before.

#include "base/byte_size.h"
#include "base/hash.h"
#include "insight/collector.h"
#include "insight/metric_timeline.h"
#include "insight/resource_groups.h"
#include "insight/resource_outages.h"
#include "insight/resource_owner.h"
#include "insight/wording.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <unordered_map>

namespace belfry::insight {
namespace {

constexpr double NO_HISTORY_WEIGHT = 0.7;    // new containers and processes are busy while they start
constexpr ptrdiff_t NEW_SERIES_DIVISOR = 4;  // a new series has at most a quarter of the longest history
constexpr double NAMED_CONSUMER_STRENGTH = 0.3;

/// These name a part of an entity, in order of precedence.
constexpr std::string_view RESOURCE_PART_LABELS[] = {"mountpoint", "mount_point",  "path", "persistentvolumeclaim",
                                                     "volume",     "device",       "pool", "pool_name",
                                                     "queue",      "consumergroup"};
/// These differ between the replicas of a workload.
constexpr std::string_view REPLICA_LABELS =
    "pod k8s_pod_name k8s_pod_uid uid instance node k8s_node_name id container_id image version service_version";

std::string format_resource(ResourceUnit unit, double value) {
    if (unit == ResourceUnit::ratio)
        return value > 0.99 && value < 0.9995 ? fmt::format("{:.1f} %", value * 100) : format_percent(value);
    if (unit == ResourceUnit::bytes) return format_size(value);
    if (unit == ResourceUnit::bytes_per_second) return format_size(value) + "/s";
    const std::string amount = format_amount(value);
    return unit == ResourceUnit::cores ? amount + (amount == "1" ? " core" : " cores") : amount;
}

/// The process that added most to the usage of a host's resource.
struct TopConsumer {
    double added = 0;
    std::string clause;
    Evidence evidence;
};
using TopConsumers = std::map<std::pair<model::EntityRef, std::string>, TopConsumer>;

/// Compares the groups of one metric with their baselines.
class ResourceComparison {
  public:
    ResourceComparison(const CollectorInput& input,
                       const ResourceMetric& metric,
                       TopConsumers& consumers,
                       Findings& out)
        : input_(input), metric_(metric), scale_(*metric.scale), consumers_(consumers), out_(out) {}

    /// Returns whether the metric has data.
    Result<bool> run(query::Context& context) {
        groups_ = TRY(read_resource_groups(input_, context, metric_));
        for (const auto& [key, group] : groups_)
            baseline_steps_ = std::max(baseline_steps_, group.baseline_steps());
        for (const auto& [key, group] : groups_)
            compare(group);
        return !groups_.empty();
    }

  private:
    /// Equal for the replicas of a workload.
    [[nodiscard]] static uint64_t workload_key(model::LabelsView labels) {
        const bool is_in_pod = !labels.get("pod").empty();  // there, `name` is the ID of the container
        uint64_t key = 0;
        for (const model::Label& label : labels)
            if (!is_listed(label.name, REPLICA_LABELS) && !(is_in_pod && label.name == "name"))
                key = hash64(label.value, key);
        return key;
    }

    /// The few samples of a series that began just before the incident already show the problem.
    [[nodiscard]] bool is_new(const ResourceGroup& group) const {
        return group.baseline_steps() <= baseline_steps_ / NEW_SERIES_DIVISOR;
    }

    void index_baselines() {
        if (std::exchange(has_baseline_index_, true)) return;
        for (const auto& [key, group] : groups_) {
            if (is_new(group)) continue;
            if (!metric_.is_per_process) replicas_[workload_key(group.labels)].keep_larger(group.timeline);
            established_instances_.insert(group.labels.get("instance"));
        }
    }

    void compare(const ResourceGroup& group) {
        const std::span<const double> incident = group.timeline.incident();
        if (std::none_of(incident.begin(), incident.end(), [&](double value) { return value > scale_.floor; })) return;
        LevelShift shift(group.timeline);
        if (scale_.resource == "disk") shift.level = step_quantile(incident, 1);  // once full, writes have failed
        const bool has_baseline = !std::isnan(shift.usual);
        if (is_new(group) && (scale_.unit != ResourceUnit::ratio || !has_baseline)) compare_new(group, shift);
        const double strength = resource_strength(scale_, shift, chance_doublings(group.timeline, input_.windows));
        if (!has_baseline || strength < METRIC_STRENGTH_MIN) return;
        const std::string usual = format_resource(scale_.unit, shift.usual);
        const bool has_risen = shift.level > shift.usual && usual != format_resource(scale_.unit, shift.level);
        report(group, shift, strength, has_risen ? ", up from " + usual : ", no higher than before");
    }

    /// A series without history is compared with its replicas, or with zero if its exporter was already reporting.
    void compare_new(const ResourceGroup& group, LevelShift shift) {
        index_baselines();
        std::string comparison;
        shift.usual = shift.high = 0;
        if (const auto replicas = replicas_.find(workload_key(group.labels)); replicas != replicas_.end()) {
            const LevelShift theirs(replicas->second);
            shift.usual = theirs.usual;
            shift.high = theirs.high;
            comparison =
                fmt::format(", compared with {} for earlier instances", format_resource(scale_.unit, shift.usual));
        } else if (scale_.unit == ResourceUnit::ratio) {
            comparison = ", with no earlier data";
        } else if (!established_instances_.contains(group.labels.get("instance"))) {
            return;
        }
        const double strength =
            NO_HISTORY_WEIGHT * resource_strength(scale_, shift, chance_doublings(group.timeline, input_.windows));
        if (strength >= METRIC_STRENGTH_MIN) report(group, shift, strength, comparison);
    }

    void report(const ResourceGroup& group, const LevelShift& shift, double strength, const std::string& comparison) {
        const auto owner = owner_of_group(input_.entities.graph, metric_, group);
        if (!owner) return;
        const bool is_saturation = scale_.unit == ResourceUnit::ratio || scale_.unit == ResourceUnit::items;
        const std::string level = format_resource(scale_.unit, shift.level);
        Finding finding{
            .kind = is_saturation ? FindingKind::saturation : FindingKind::resource_usage,
            .strength = strength,
            .effect = shift.level - shift.usual,
            .resource = std::string(scale_.resource),
            .onset_ms = shift_onset_ms(group.timeline, shift, input_.windows),
            .summary = fmt::format("{} of {} is {}{}", scale_.title, subject(group, *owner), level, comparison),
            .evidence = promql_evidence(query_of(group))};
        if (metric_.is_per_process && strength >= NAMED_CONSUMER_STRENGTH) {
            TopConsumer& top = consumers_[{owner->place.value_or(owner->entity), finding.resource}];
            if (finding.effect > top.added)
                top = {finding.effect,
                       fmt::format(", and process {} uses {}", process_name_of(group.labels), level),
                       {finding.summary, "promql", finding.evidence.front().query}};
        }
        // A busy process that is no known service matters only if it saturates its host.
        if (is_saturation || owner->entity.type != model::EntityType::host)
            add_owned_finding(*owner, std::move(finding), out_);
    }

    [[nodiscard]] std::string subject(const ResourceGroup& group, const ResourceOwner& owner) const {
        for (const std::string_view label : RESOURCE_PART_LABELS)
            if (const std::string_view part = group.labels.get(label); !part.empty() && metric_.groups_by(label))
                return fmt::format("{} {} {}", part, owner.entity.type == model::EntityType::host ? "on" : "in",
                                   owner.name);
        return owner.name;
    }

    [[nodiscard]] std::string operand_query(const MetricSelector& operand, const ResourceGroup& group) const {
        MetricSelector selector = metric_.by.empty() ? MetricSelector{operand.name} : operand;
        for (const model::Label& label : group.labels.view())
            if (metric_.groups_by(label.name)) selector = selector.with(promql_matcher(label.name, "=", label.value));
        const std::string text =
            is_resource_counter(operand.name) ? selector.rate(group.timeline.interval_ms) : selector.text();
        constexpr std::string_view functions[] = {"sum", "avg", "max"};
        return metric_.by.empty() ? text
                                  : fmt::format("{}({})", functions[static_cast<size_t>(metric_.aggregation)], text);
    }

    [[nodiscard]] std::string query_of(const ResourceGroup& group) const {
        std::string out = (metric_.is_remainder ? "1 - " : "") + operand_query(metric_.value, group);
        if (!metric_.limit.name.empty()) out += " / " + operand_query(metric_.limit, group);
        return metric_.is_percent ? out + " / 100" : out;
    }

    const CollectorInput& input_;
    const ResourceMetric& metric_;
    const ResourceScale& scale_;
    TopConsumers& consumers_;
    Findings& out_;
    ResourceGroups groups_;
    ptrdiff_t baseline_steps_ = 0;  // of the longest history
    bool has_baseline_index_ = false;
    std::unordered_map<uint64_t, Timeline> replicas_;  // by workload_key
    std::set<std::string_view> established_instances_;
};

void name_top_consumers(const TopConsumers& consumers, std::vector<Finding>& findings) {
    for (Finding& finding : findings) {
        const auto top = consumers.find({finding.entity, finding.resource});
        if (top == consumers.end() || top->second.clause.empty()) continue;
        finding.evidence.front().summary = finding.summary;
        finding.summary += top->second.clause;
        finding.evidence.push_back(top->second.evidence);
    }
}

/// Several metrics and instances can show the same problem.
void keep_strongest_per_resource(std::vector<Finding>& findings) {
    const auto key = [](const Finding& one) { return std::tie(one.entity, one.kind, one.resource); };
    std::sort(findings.begin(), findings.end(), [&](const Finding& a, const Finding& b) {
        return key(a) != key(b) ? key(a) < key(b) : std::tie(b.strength, a.summary) < std::tie(a.strength, b.summary);
    });
    const auto is_same = [&](const Finding& a, const Finding& b) { return key(a) == key(b); };
    findings.erase(std::unique(findings.begin(), findings.end(), is_same), findings.end());
}

}  // namespace

Status collect_resources(const CollectorInput& input, query::Context& context, Findings& out) {
    const std::vector<std::string> names = TRY(list_metric_names(input, context));
    TRY(collect_outages(input, names, context, out));
    TopConsumers consumers;
    bool has_data = false;
    for (const ResourceMetric& metric : find_resource_metrics(names))
        if (TRY(ResourceComparison(input, metric, consumers, out).run(context))) has_data = true;
    keep_strongest_per_resource(out.all);
    name_top_consumers(consumers, out.all);
    if (!has_data)
        out.not_examined.push_back(
            {"metrics", "No host, container or process reported resource metrics in this time range"});
    return {};
}

}  // namespace belfry::insight
