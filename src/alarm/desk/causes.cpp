#include "alarm/desk/causes.h"

#include "alarm/desk/stock_alerts.h"
#include "alarm/rules/indicators.h"
#include "base/ascii.h"
#include "model/dimensions.h"

#include <algorithm>

namespace belfry::alarm {
namespace {

constexpr std::string_view HOST_DOWN = "host_down";
constexpr int64_t COINCIDENCE_MS = 600'000;       // failures that begin further apart have different causes
constexpr int64_t RECOVERY_MS = 120'000;          // services start after their host
constexpr int64_t HOST_VERDICT_MS = 240'000;      // by then, "Host is down" has fired
constexpr int64_t AGENT_VERDICT_MS = 100'000;     // by then, a dead agent counts as silent
constexpr int64_t UNKNOWN_ONSET_MS = 86'400'000;  // replaces COINCIDENCE_MS after a restart
constexpr int64_t RETIREMENT_MS = 900'000;        // longer than a series outlives its last sample
constexpr int64_t SUSPECT_MS = 40'000;            // longer than two evaluations
constexpr int64_t SERVICE_VERDICT_MS = 75'000;    // how long an effect waits for a pending cause
constexpr int64_t BURN_RECOVERY_MS = 1'920'000;   // a failure stays in a fast burn's short window for 30 minutes
constexpr std::string_view SERVICE_ERRORS = "service_errors";
constexpr std::string_view SERVICE_LATENCY = "service_latency";
constexpr std::string_view SERVICE_SILENT = "service_silent";
constexpr std::string_view KUBE_PREFIX = "kube_";
constexpr std::string_view KUBE_NODE = "kube_node";
constexpr int64_t POD_VERDICT_MS = 360'000;    // by then, the alarm of a crash loop or an unready node has fired
constexpr int64_t OOM_VERDICT_MS = 90'000;     // by then, a pod's status shows its OOM kill
constexpr int64_t DRAIN_VERDICT_MS = 600'000;  // by then, a drained node has been deleted or has rebooted
constexpr int64_t ALERT_VERDICT_MS = 150'000;  // by then, a built-in alarm with a short `for` has fired too
constexpr int64_t EVIDENCE_MS = 1'000;
constexpr std::string_view HOST_LABELS[] = {"host", "instance", "agent", "target_host", "url"};
// Two alarms concern different things if they have different values of one of these.
constexpr std::string_view IDENTITY_LABELS[] = {"mountpoint", "consumergroup", "topic",    "monitor",
                                                "device",     "name",          "container"};

std::string host_in(const std::function<std::string_view(std::string_view)>& label,
                    const model::Dimensions& annotations) {
    if (const std::string_view host = model::value_of(annotations, "host"); !host.empty()) return host_of_target(host);
    for (const std::string_view name : HOST_LABELS)
        if (!label(name).empty()) return host_of_target(label(name));
    return "";
}

/// Whoever the effect's actions would notify also hears of the cause.
bool reaches_same_receivers(const catalog::AlarmDefinition& cause, const catalog::AlarmDefinition& effect) {
    return cause.actions_enabled && std::ranges::all_of(effect.alarm_actions, [&](const std::string& id) {
               return std::ranges::count(cause.alarm_actions, id) > 0;
           });
}

bool is_of_service(const model::Alarm& alarm, const ServiceKey& service) {
    return model::value_of(alarm.labels, "service") == service.name &&
           model::value_of(alarm.labels, "service_namespace") == service.name_space &&
           model::value_of(alarm.labels, "environment") == service.environment;
}

/// What routes can match of an alarm that has not fired yet.
model::Alarm routable_alarm(const ReviewedAlarm& reviewed) {
    const catalog::AlarmDefinition& definition = reviewed.definition;
    model::Alarm out;
    out.tenant = definition.tenant;
    out.source = model::AlarmSource::query;
    out.definition_id = definition.id;
    out.name = definition.name;
    out.severity = definition.severity;
    out.labels = definition.labels;
    for (const model::Label& label : reviewed.labels)
        if (model::value_of(definition.labels, label.name).empty()) out.labels.emplace_back(label.name, label.value);
    std::ranges::sort(out.labels);
    return out;
}

/// The built-in alarm that reports the same symptom as a service's fast burn; empty for other definitions.
std::string_view counterpart_of(const catalog::AlarmDefinition& definition) {
    if (!is_burn_rate_alarm(definition) || !definition.name.ends_with(": fast burn") ||
        model::value_of(definition.labels, "service").empty())
        return {};
    return definition.expression.find("outcome=\"error\"") != std::string::npos ? SERVICE_ERRORS : SERVICE_LATENCY;
}

/// The built-in alarms, with their services, that can be the cause of a service's alarm.
std::vector<std::pair<std::string_view, ServiceKey>> service_causes(
    const std::map<ServiceKey, TenantEvidence::Service>& services, std::string_view key, const ServiceKey& service) {
    std::vector<std::pair<std::string_view, ServiceKey>> out;
    if (key != SERVICE_ERRORS) out.emplace_back(SERVICE_ERRORS, service);
    const auto own = services.find(service);
    if (own == services.end()) return out;
    if (key == SERVICE_SILENT) {
        // A caller that is gone, or that fails before it calls, leaves the service idle.
        for (const ServiceKey& caller : own->second.callers) {
            out.emplace_back(SERVICE_SILENT, caller);
            if (!services.at(caller).has_failed_calls) out.emplace_back(SERVICE_ERRORS, caller);
        }
        return out;
    }
    for (const ServiceKey& callee : own->second.callees)
        for (const std::string_view cause : {SERVICE_SILENT, SERVICE_ERRORS, SERVICE_LATENCY})
            if (own->second.has_failed_calls || (key == SERVICE_LATENCY && cause == key))
                out.emplace_back(cause, callee);
    return out;
}

}  // namespace

ServiceKey service_key(model::LabelsView labels, const std::string& side) {
    const std::string prefix = side.empty() ? side : side + "_";
    return {std::string(side.empty() ? labels.get("service") : labels.get(side)),
            std::string(labels.get(prefix + "service_namespace")), std::string(labels.get(prefix + "environment"))};
}

std::string host_of_target(std::string_view target) {
    if (const size_t scheme = target.find("://"); scheme != std::string_view::npos) target.remove_prefix(scheme + 3);
    target = target.substr(0, target.find_first_of("/?"));
    if (target.starts_with('['))
        target = target.substr(1, target.find(']') - 1);
    else if (target.find(':') == target.rfind(':'))
        target = target.substr(0, target.find(':'));
    return lower(target);
}

/// The evidence of a tenant, by built-in alarm and host.
class Causes::Index {
  public:
    Index(TenantEvidence evidence, int64_t now_ms, int64_t started_ms)
        : evidence_(std::move(evidence)), now_ms_(now_ms), started_ms_(started_ms) {
        std::map<std::string_view, BuiltIn*> by_id;
        for (const Definitions::Ptr& definition : evidence_.definitions)
            if (const ReadyMade* entry = find_ready_made(*definition))
                by_id[definition->id] = &(built_in_[entry->key] = {definition.get(), {}});
        for (const AlarmPtr& alarm : evidence_.alarms)
            if (const auto found = by_id.find(alarm->definition_id); found != by_id.end())
                found->second->alarms.emplace(
                    host_in(std::bind_front(model::value_of, std::cref(alarm->labels)), alarm->annotations),
                    alarm.get());
        std::map<std::string_view, std::string_view> counterparts;  // by definition ID
        for (const Definitions::Ptr& definition : evidence_.definitions)
            if (const std::string_view key = counterpart_of(*definition); built_in_.contains(key))
                counterparts.emplace(definition->id, key);
        for (const AlarmPtr& alarm : evidence_.alarms)
            if (const auto found = counterparts.find(alarm->definition_id); found != counterparts.end())
                fast_burns_.emplace_back(found->second, alarm.get());
        for (const TenantEvidence::Agent& agent : evidence_.agents) {
            const std::string name = host_of_target(agent.name);
            agent_is_up_[name] |= !agent.is_silent;
            if (agent.address.empty() || agent.address.starts_with("127.") || agent.address == "::1") continue;
            // Agents behind NAT or a proxy share an address, which then identifies none of them.
            if (const auto [at, is_new] = by_address_.emplace(host_of_target(agent.address), name); !is_new)
                at->second.clear();
        }
        if (!evidence_.last_sample_ms) return;
        for (const auto& [instance, at_ms] : *evidence_.last_sample_ms) {
            int64_t& last_ms = last_sample_ms_[host_of_target(instance)];
            last_ms = std::max(last_ms, at_ms);
        }
    }

    /// The name under which the host reports its metrics, if it does.
    [[nodiscard]] std::string resolve(const std::string& host) const {
        const auto agent = by_address_.find(host);
        for (const std::string& name :
             {host, agent == by_address_.end() ? "" : agent->second, host.substr(0, host.find('.'))})
            if (is_monitored(name)) return name;
        return host;
    }

    [[nodiscard]] bool has_agent(const std::string& host) const { return agent_is_up_.contains(host); }

    /// The host is monitored, and has sent no sample since that time.
    [[nodiscard]] bool is_silent(const std::string& host, int64_t since_ms) const {
        if (!evidence_.last_sample_ms || !is_monitored(host)) return false;
        const auto last = last_sample_ms_.find(host);
        return last == last_sample_ms_.end() || last->second < since_ms;
    }

    /// The host's samples are missing for another reason than its death, and another alarm reports that reason.
    [[nodiscard]] bool is_alive(const ReviewedAlarm& down, const std::string& host) const {
        const bool is_early = now_ms_ - down.since_ms < HOST_VERDICT_MS;  // the other alarm may still be pending
        if (has_agent(host))
            return is_agent_up(host) && cause_for("agent_no_data", down) != nullptr &&
                   (is_early || has_alarm("agent_no_data", host));
        const std::string label = fmt::format("instance=\"{}\"", down.labels.get("instance"));
        const bool is_rejected = evidence_.rejects_writes || evidence_.rejected_series.find(label) != std::string::npos;
        return is_rejected && (is_early || is_covered(down, host, "*belfry_refused"));
    }

    /// `key` names the cause. With a leading "*", the cause may be on any host. With ":subject", it explains only that subject.
    [[nodiscard]] bool is_covered(const ReviewedAlarm& effect, const std::string& host, std::string_view key) const {
        if (const size_t colon = key.find(':'); colon != std::string_view::npos)
            return effect.labels.get("subject") == key.substr(colon + 1) &&
                   is_covered(effect, host, key.substr(0, colon));
        const bool is_global = key.starts_with('*');
        const BuiltIn* cause = cause_for(key.substr(is_global ? 1 : 0), effect);
        if (cause == nullptr) return false;
        // A host's full disk explains a fault of Belfry only if Belfry has run short of space too.
        if (key == "host_disk_space" && effect.labels.get("mountpoint").empty() && !has_alarm("belfry_disk", host))
            return false;
        // What still worked when its host was declared down has failed for another reason.
        const int64_t window_ms = key == HOST_DOWN ? 0 : COINCIDENCE_MS;
        const auto any_explains = [&](auto range) {
            return std::any_of(range.first, range.second,
                               [&](const auto& entry) { return explains(*entry.second, effect, window_ms); });
        };
        if (is_global) return any_explains(std::pair(cause->alarms.begin(), cause->alarms.end()));
        if (any_explains(cause->alarms.equal_range(host))) return true;
        // The effects of a dead host show before its silence does. Its next sample, or the lack of one, decides.
        const int64_t verdict_ms = is_agent_up(host) ? AGENT_VERDICT_MS : HOST_VERDICT_MS;
        const auto of_host = cause->alarms.equal_range(host);
        if (std::any_of(of_host.first, of_host.second, [](const auto& entry) { return model::rings(*entry.second); }))
            return false;
        return key == HOST_DOWN && now_ms_ - effect.since_ms < verdict_ms && is_silent(host, effect.since_ms);
    }

    /// Of the bind mounts and subvolumes of one device, the one with the shortest path reports.
    [[nodiscard]] bool is_other_mount(const ReviewedAlarm& alarm, const std::string& host, std::string_view key) const {
        const std::string_view device = alarm.labels.get("device");
        const std::string_view own = alarm.labels.get("mountpoint");
        if (!device.starts_with("/dev/") || !built_in_.contains(key)) return false;
        const bool is_early = now_ms_ - alarm.since_ms < alarm.definition.for_ms + 2 * alarm.definition.interval_ms;
        const auto siblings = built_in_.at(key).alarms.equal_range(host);
        return std::any_of(siblings.first, siblings.second, [&](const auto& entry) {
            const model::Alarm& other = *entry.second;
            const std::string_view path = model::value_of(other.labels, "mountpoint");
            const bool reports = model::value_of(other.labels, "device") == device &&
                                 model::value_of(other.labels, "instance") == alarm.labels.get("instance") &&
                                 std::pair(path.size(), path) < std::pair(own.size(), own) &&
                                 (is_early || model::rings(other));
            if (reports && model::rings(other) && alarm.cause_id != nullptr) *alarm.cause_id = other.id;
            return reports;
        });
    }

    [[nodiscard]] const std::map<ServiceKey, TenantEvidence::Service>& services() const {
        std::call_once(services_once_, [this] {
            if (evidence_.services) services_ = evidence_.services();
        });
        return services_;
    }

    /// The alarm `key` of that service reports the cause.
    [[nodiscard]] bool is_covered_by_service(const ReviewedAlarm& effect,
                                             std::string_view key,
                                             const ServiceKey& service) const {
        const BuiltIn* cause = cause_for(key, effect);
        return cause != nullptr && std::ranges::any_of(cause->alarms, [&](const auto& entry) {
                   return is_of_service(*entry.second, service) && explains(*entry.second, effect, COINCIDENCE_MS);
               });
    }

    /// The alarm `key` of that service would reach the effect's receivers, so it is worth waiting for.
    [[nodiscard]] bool is_routed_alike(const ReviewedAlarm& effect,
                                       std::string_view key,
                                       const ServiceKey& service) const {
        return std::ranges::all_of(built_in_.at(key).alarms, [&](const auto& entry) {
            return !is_of_service(*entry.second, service) || has_receivers_of(*entry.second, effect);
        });
    }

    [[nodiscard]] bool is_covered_by_alarm(const ReviewedAlarm& effect, std::string_view id) const {
        return std::ranges::any_of(evidence_.alarms, [&](const AlarmPtr& alarm) {
            return alarm->id == id && explains(*alarm, effect, COINCIDENCE_MS);
        });
    }

    /// A fast burn has already reported what the built-in alarm `key` would.
    [[nodiscard]] bool is_covered_by_burn(const ReviewedAlarm& effect, std::string_view key) const {
        for (const auto& [counterpart, burn] : fast_burns_) {
            if (counterpart != key || model::value_of(burn->labels, "service") != effect.labels.get("service"))
                continue;
            const model::Alarm* own = service_alarm_of(*burn, key);
            if (own != nullptr && model::value_of(own->labels, "environment") == effect.labels.get("environment") &&
                model::value_of(own->labels, "service_namespace") == effect.labels.get("service_namespace") &&
                evidence_.notifies_receivers_of(*burn, *own) && explains(*burn, effect, COINCIDENCE_MS))
                return true;
        }
        return false;
    }

    /// A built-in alarm has already reported the failure. A burn rate starts and ends later, because its windows are longer.
    [[nodiscard]] bool is_burn_covered(const ReviewedAlarm& effect) const {
        for (const auto& [key, burn] : fast_burns_) {
            const model::Alarm* cause =
                burn->definition_id == effect.definition.id ? service_alarm_of(*burn, key) : nullptr;
            if (cause == nullptr || cause->started_ms == 0) continue;
            const bool is_same_failure = model::rings(*cause) || (effect.since_ms <= cause->state_updated_ms &&
                                                                  now_ms_ - cause->state_updated_ms < BURN_RECOVERY_MS);
            if (!is_same_failure || !evidence_.notifies_receivers_of(*cause, *burn)) continue;
            if (effect.cause_id != nullptr) *effect.cause_id = cause->id;
            return true;
        }
        return false;
    }

    [[nodiscard]] bool may_cover(std::string_view key, const ReviewedAlarm& effect) const {
        return cause_for(key, effect) != nullptr;
    }

    [[nodiscard]] const KubernetesEvidence& kubernetes() const {
        std::call_once(kubernetes_once_, [this] {
            if (evidence_.kubernetes) kubernetes_ = evidence_.kubernetes();
        });
        return kubernetes_;
    }

    /// The alarm reports the silence of a node that was shut down on purpose, a short time ago.
    [[nodiscard]] bool is_drained(const ReviewedAlarm& alarm, const std::string& host, std::string_view key) const {
        if (key != HOST_DOWN && key != "agent_silent" && key != "scrape_target_down") return false;
        if (!built_in_.contains(KUBE_NODE) || now_ms_ - alarm.since_ms >= DRAIN_VERDICT_MS) return false;
        const std::set<std::string>& nodes = kubernetes().draining_nodes;
        return nodes.contains(host) || nodes.contains(kubernetes().node_of(alarm.labels));
    }

    /// An alarm of the effect's workload or node reports the cause, or is about to.
    [[nodiscard]] bool is_covered_in_kubernetes(const ReviewedAlarm& effect, const ReadyMade& entry) const {
        return is_covered_in_kubernetes(effect, entry, effect.labels);
    }

    /// A built-in alarm reports the failure of a kube-prometheus alert, or is about to.
    [[nodiscard]] bool is_alert_covered(const ReviewedAlarm& effect, const StockAlerts& stock) const {
        const model::Labels subject = with_workload(effect.labels);
        const ReadyMade entry{.watches = Watches::kubernetes, .covered_by = stock.covered_by};
        if (stock.equal_labels.empty()) return is_covered_in_kubernetes(effect, entry, subject.view());
        const std::vector<std::string_view> names = split_at_spaces(stock.equal_labels);
        for (const std::string_view key : causes_of(entry)) {
            if (!may_cover(key, effect)) continue;
            for (const auto& [host, cause] : built_in_.at(key).alarms) {
                const model::Dimensions& labels = cause->labels;
                const auto is_equal = [&](std::string_view name) {
                    return model::value_of(labels, name) == subject.get(name);
                };
                if (std::ranges::all_of(names, is_equal) && reports_alert(*cause, key, effect, stock)) return true;
            }
        }
        return false;
    }

    /// Likewise, where `subject` names the workload, pod or node.
    [[nodiscard]] bool is_covered_in_kubernetes(const ReviewedAlarm& effect,
                                                const ReadyMade& entry,
                                                model::LabelsView subject) const {
        const std::vector<std::string_view> keys = causes_of(entry);
        const bool is_own = entry.watches == Watches::kubernetes;
        const auto applies = [&](std::string_view key) {
            return (is_own || key.starts_with(KUBE_PREFIX)) && may_cover(key, effect);
        };
        if (std::ranges::none_of(keys, applies)) return false;
        const KubernetesEvidence& state = kubernetes();
        const std::string node = state.node_of(subject);
        const int64_t pending_ms = now_ms_ - effect.since_ms;
        // The kernel also counts the kills at a container's limit.
        if (entry.key == "host_oom")
            return !node.empty() && (pending_ms < OOM_VERDICT_MS || state.nodes_with_oom_kills.contains(node));
        if (entry.key == KUBE_NODE) return is_covered(effect, resolve(node), HOST_DOWN);
        // The pods that a failed node evicts may fit nowhere else.
        const bool is_unplaced = entry.key == "kube_unschedulable";
        const std::set<std::string> nodes = is_unplaced ? state.unready_nodes : state.unready_nodes_of(subject);
        const model::Labels owner = state.owner_of(subject);
        const auto is_related = [&](std::string_view key, const std::string& host, const model::Alarm& cause) {
            if (key == HOST_DOWN)
                return std::ranges::any_of(nodes, [&](const std::string& one) { return resolve(one) == host; });
            if (model::value_of(cause.labels, "cluster") != subject.get("cluster")) return false;
            const std::string failed_node(model::value_of(cause.labels, "node"));
            if (key == KUBE_NODE) return failed_node == node || nodes.contains(failed_node);
            const auto matches = [&](std::string_view name) {
                return model::value_of(cause.labels, name) == owner.get(name);
            };
            return matches("namespace") && matches("workload") && matches("pod");
        };
        for (const std::string_view key : keys) {
            if (!may_cover(key, effect)) continue;
            for (const auto& [host, cause] : built_in_.at(key).alarms)
                if (is_related(key, host, *cause) && explains(*cause, effect, is_unplaced ? COINCIDENCE_MS : INT64_MAX))
                    return true;
        }
        if (is_own || node.empty()) return false;
        return is_covered(effect, resolve(node), HOST_DOWN) ||
               (pending_ms < POD_VERDICT_MS && state.is_unready(subject));
    }

  private:
    struct BuiltIn {
        const catalog::AlarmDefinition* definition = nullptr;
        std::multimap<std::string, const model::Alarm*> alarms;  // by host
    };

    /// `cause` is an alarm of the built-in definition `key`, and has the alert's subject.
    [[nodiscard]] bool reports_alert(const model::Alarm& cause,
                                     std::string_view key,
                                     const ReviewedAlarm& alert,
                                     const StockAlerts& stock) const {
        if (explains(cause, alert, INT64_MAX)) return true;
        if (stock.outlasts_failure && cause.started_ms != 0 && cause.state_updated_ms >= alert.since_ms &&
            has_receivers_of(cause, alert)) {
            *alert.cause_id = cause.id;
            return true;
        }
        if (key != "scrape_target_down")
            return now_ms_ - alert.since_ms < ALERT_VERDICT_MS && has_receivers_of(cause, alert);
        // What covers a target covers the alert about its job.
        model::LabelsBuilder target;
        for (const auto& [name, value] : cause.labels)
            target.set(name, value);
        const ReadyMade entry{.watches = Watches::kubernetes,
                              .covered_by = find_ready_made(*built_in_.at(key).definition)->covered_by};
        return is_covered_in_kubernetes(alert, entry, target.build().view());
    }

    /// The built-in alarm of the SLO's service.
    [[nodiscard]] const model::Alarm* service_alarm_of(const model::Alarm& burn, std::string_view key) const {
        for (const auto& entry : built_in_.at(key).alarms) {
            const auto matches = [&](std::string_view name) {
                return model::value_of(burn.labels, name) == model::value_of(entry.second->labels, name);
            };
            if (std::ranges::all_of(SERVICE_IDENTITY, matches)) return entry.second;
        }
        return nullptr;
    }

    [[nodiscard]] bool has_alarm(std::string_view key, const std::string& host) const {
        const auto found = built_in_.find(key);
        return found != built_in_.end() && found->second.alarms.contains(host);
    }

    [[nodiscard]] bool is_monitored(const std::string& host) const {
        return !host.empty() && has_alarm(HOST_DOWN, host);
    }

    [[nodiscard]] bool is_agent_up(const std::string& host) const { return has_agent(host) && agent_is_up_.at(host); }

    [[nodiscard]] const BuiltIn* cause_for(std::string_view key, const ReviewedAlarm& effect) const {
        const auto found = built_in_.find(key);
        return found != built_in_.end() && reaches_same_receivers(*found->second.definition, effect.definition)
                   ? &found->second
                   : nullptr;
    }

    [[nodiscard]] bool has_receivers_of(const model::Alarm& cause, const ReviewedAlarm& effect) const {
        return !evidence_.has_receivers_of || evidence_.has_receivers_of(cause, routable_alarm(effect));
    }

    /// If so, it also records the cause in the effect.
    [[nodiscard]] bool explains(const model::Alarm& cause, const ReviewedAlarm& effect, int64_t window_ms) const {
        if (cause.started_ms == 0 || (!model::rings(cause) && now_ms_ - cause.state_updated_ms > RECOVERY_MS))
            return false;
        // A restart forgets when the effect began.
        const bool is_onset_known = effect.since_ms - started_ms_ > RECOVERY_MS;
        if (effect.since_ms - cause.started_ms > (is_onset_known ? window_ms : std::max(window_ms, UNKNOWN_ONSET_MS)))
            return false;
        const bool is_related = std::ranges::all_of(IDENTITY_LABELS, [&](std::string_view name) {
            const std::string_view of_cause = model::value_of(cause.labels, name);
            const std::string_view of_effect = effect.labels.get(name);
            return of_cause.empty() || of_effect.empty() || of_cause == of_effect;
        });
        if (!is_related || !has_receivers_of(cause, effect)) return false;
        if (effect.cause_id != nullptr) *effect.cause_id = cause.id;
        return true;
    }

    const TenantEvidence evidence_;
    const int64_t now_ms_;
    const int64_t started_ms_;
    std::map<std::string_view, BuiltIn> built_in_;                              // by key
    std::vector<std::pair<std::string_view, const model::Alarm*>> fast_burns_;  // with the key of their counterpart
    std::map<std::string, bool> agent_is_up_;
    std::map<std::string, std::string> by_address_;
    std::map<std::string, int64_t> last_sample_ms_;
    mutable std::once_flag kubernetes_once_;
    mutable KubernetesEvidence kubernetes_;
    mutable std::once_flag services_once_;
    mutable std::map<ServiceKey, TenantEvidence::Service> services_;
};

std::shared_ptr<const Causes::Index> Causes::index_of(const std::string& tenant) {
    {
        const std::lock_guard lock(mutex_);
        const int64_t oldest_ms = clock_.monotonic_ms() - EVIDENCE_MS;
        std::erase_if(indexes_, [oldest_ms](const auto& entry) { return entry.second.first < oldest_ms; });
        if (const auto found = indexes_.find(tenant); found != indexes_.end()) return found->second.second;
    }
    auto index = std::make_shared<const Index>(collect_(tenant), clock_.now_ms(), started_ms_);
    const std::lock_guard lock(mutex_);
    indexes_[tenant] = {clock_.monotonic_ms(), index};
    return index;
}

void Causes::retire(const std::string& tenant, std::string_view host) {
    const std::lock_guard lock(mutex_);
    const int64_t now_ms = clock_.monotonic_ms();
    std::erase_if(retired_ms_, [now_ms](const auto& entry) { return now_ms - entry.second > RETIREMENT_MS; });
    retired_ms_[{tenant, host_of_target(host)}] = now_ms;
}

bool Causes::is_retired(const std::string& tenant, const std::string& host) {
    const std::lock_guard lock(mutex_);
    const auto found = retired_ms_.find({tenant, host});
    return found != retired_ms_.end() && clock_.monotonic_ms() - found->second <= RETIREMENT_MS;
}

void Causes::note_suspect(const ReviewedAlarm& alarm, std::string_view key, const std::string& cause_id) {
    const std::lock_guard lock(mutex_);
    const int64_t now_ms = clock_.monotonic_ms();
    std::erase_if(suspects_, [now_ms](const auto& entry) { return now_ms - entry.second.seen_ms > SUSPECT_MS; });
    suspects_[{alarm.definition.tenant, std::string(key), service_key(alarm.labels)}] = {now_ms, cause_id};
}

bool Causes::is_service_covered(const Index& index, const ReviewedAlarm& alarm, const ReadyMade& entry) {
    if (index.is_covered_by_burn(alarm, entry.key)) return true;
    const ServiceKey affected = service_key(alarm.labels);
    const auto own = index.services().find(affected);
    for (const std::string_view key : causes_of(entry)) {
        const auto covers = [&](const std::string& host) { return index.is_covered(alarm, index.resolve(host), key); };
        if (key.starts_with('*') && covers("")) return true;
        if (key != HOST_DOWN || own == index.services().end() || own->second.hosts.empty()) continue;
        // One dead host does not explain why the replicas on other hosts are gone.
        if (std::ranges::all_of(own->second.hosts, covers)) return true;
        if (alarm.cause_id != nullptr) alarm.cause_id->clear();
    }
    bool has_suspect = false;
    for (const auto& [key, service] : service_causes(index.services(), entry.key, affected)) {
        if (index.is_covered_by_service(alarm, key, service)) return true;
        if (!index.may_cover(key, alarm)) continue;
        const std::lock_guard lock(mutex_);
        const auto at = suspects_.find(std::make_tuple(alarm.definition.tenant, std::string(key), service));
        if (at == suspects_.end() || clock_.monotonic_ms() - at->second.seen_ms > SUSPECT_MS) continue;
        // What covers the cause covers its effects.
        if (!at->second.cause_id.empty() && index.is_covered_by_alarm(alarm, at->second.cause_id)) return true;
        has_suspect = has_suspect || index.is_routed_alike(alarm, key, service);
    }
    return has_suspect && clock_.now_ms() - alarm.since_ms < alarm.definition.for_ms + SERVICE_VERDICT_MS;
}

std::optional<std::string> Causes::cause_of_alert(const model::Alarm& alert, int64_t since_ms) {
    catalog::AlarmDefinition definition;
    definition.tenant = alert.tenant;
    definition.name = alert.name;
    definition.severity = alert.severity;
    model::LabelsBuilder builder;
    for (const auto& [name, value] : alert.labels)
        builder.set(name, value);
    const model::Labels labels = builder.build();
    std::string cause_id;
    const ReviewedAlarm effect{.definition = definition,
                               .labels = labels.view(),
                               .annotations = alert.annotations,
                               .has_data = true,
                               .since_ms = since_ms,
                               .cause_id = &cause_id};
    for (const StockAlerts& stock : stock_alerts())
        if (std::ranges::count(split_at_spaces(stock.names), alert.name) > 0 &&
            index_of(alert.tenant)->is_alert_covered(effect, stock))
            return cause_id;
    return std::nullopt;
}

Review Causes::review(const ReviewedAlarm& alarm) {
    const ReadyMade* entry = find_ready_made(alarm.definition);
    const std::string& tenant = alarm.definition.tenant;
    if (entry == nullptr) {
        const bool starts_burning = !alarm.was_firing && !counterpart_of(alarm.definition).empty();
        return starts_burning && index_of(tenant)->is_burn_covered(alarm) ? Review::hold : Review::proceed;
    }
    if (entry->watches == Watches::services) {
        if (alarm.was_firing) return Review::proceed;
        const bool is_covered = !alarm.is_pending && is_service_covered(*index_of(tenant), alarm, *entry);
        note_suspect(alarm, entry->key, alarm.cause_id != nullptr ? *alarm.cause_id : "");
        return is_covered ? Review::hold : Review::proceed;
    }
    const auto index = index_of(tenant);
    if (entry->watches == Watches::kubernetes) {
        if (!alarm.was_firing) return index->is_covered_in_kubernetes(alarm, *entry) ? Review::hold : Review::proceed;
        // Neither an outage of the API server nor cordoning a failed node is a recovery.
        const KubernetesEvidence& state = index->kubernetes();
        return !state.has_state || (entry->key == KUBE_NODE && state.is_unready(alarm.labels)) ? Review::hold
                                                                                               : Review::proceed;
    }
    const std::string host =
        index->resolve(host_in([&](std::string_view name) { return alarm.labels.get(name); }, alarm.annotations));
    if (!alarm.has_data && !index->has_agent(host) && is_retired(tenant, host)) return Review::remove;
    // A full disk has not recovered just because its host has died.
    if (alarm.was_firing)
        return entry->watches == Watches::host && index->is_silent(host, alarm.since_ms) ? Review::hold
                                                                                         : Review::proceed;
    if (entry->key == HOST_DOWN && index->is_alive(alarm, host)) return Review::hold;
    if (index->is_drained(alarm, host, entry->key)) return Review::hold;
    if (index->is_other_mount(alarm, host, entry->key)) return Review::hold;
    for (const std::string_view key : causes_of(*entry))
        if (!key.starts_with(KUBE_PREFIX) && index->is_covered(alarm, host, key)) return Review::hold;
    return index->is_covered_in_kubernetes(alarm, *entry) ? Review::hold : Review::proceed;
}

}  // namespace belfry::alarm
