#pragma once

#include "alarm/desk/kubernetes_evidence.h"
#include "alarm/desk/ready_made.h"
#include "alarm/rules/state_review.h"
#include "base/clock.h"

#include <compare>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace belfry::alarm {

/// Identifies a service within a tenant.
struct ServiceKey {
    std::string name;
    std::string name_space;
    std::string environment;
    std::strong_ordering operator<=>(const ServiceKey&) const = default;
};

/// What is known about the built-in alarms and the hosts of a tenant.
struct TenantEvidence {
    struct Agent {
        std::string name;
        std::string address;
        bool is_silent = false;
    };
    std::vector<Definitions::Ptr> definitions;
    std::vector<AlarmPtr> alarms;
    std::vector<Agent> agents;
    std::optional<std::map<std::string, int64_t>> last_sample_ms;  // by instance; none if the query has failed
    bool rejects_writes = false;
    std::string rejected_series;  // recent examples
    /// Collected only for the review of a service's alarm.
    struct Service {
        std::set<ServiceKey> callers;
        std::set<ServiceKey> callees;
        std::set<std::string> hosts;
        bool has_failed_calls = false;  // outgoing ones
    };
    std::function<std::map<ServiceKey, Service>()> services = {};
    /// The effect has receivers, by its actions and routes, and the cause notifies all of them.
    std::function<bool(const model::Alarm& cause, const model::Alarm& effect)> notifies_receivers_of = {};
    /// Collected only if a Kubernetes alarm is involved.
    std::function<KubernetesEvidence()> kubernetes = {};
    /// Like `notifies_receivers_of`, but also true if the cause is silenced or the effect has no receiver.
    std::function<bool(const model::Alarm& cause, const model::Alarm& effect)> has_receivers_of = {};
};

/// The service of a series or an alarm. In the service graph, `side` is "client" or "server".
[[nodiscard]] ServiceKey service_key(model::LabelsView labels, const std::string& side = "");

/// "db-1" for "DB-1:9100" and "https://db-1/health".
[[nodiscard]] std::string host_of_target(std::string_view target);

/// Makes one cause send one notification: a built-in alarm stays pending while another one reports its cause. When in doubt,
/// it fires. docs/internals/alarms.md has the rules. Any thread.
class Causes {
  public:
    /// `clock` outlives this.
    Causes(const Clock& clock, std::function<TenantEvidence(const std::string& tenant)> collect)
        : clock_(clock), collect_(std::move(collect)), started_ms_(clock.now_ms()) {}

    [[nodiscard]] Review review(const ReviewedAlarm& alarm);
    /// For the firing alert of a PrometheusRule: the ID of the built-in alarm that reports its failure, "" if one is
    /// about to, and nothing if the alert must be sent.
    [[nodiscard]] std::optional<std::string> cause_of_alert(const model::Alarm& alert, int64_t since_ms);
    /// The host's agent was retired, so its alarms are removed once they have no data.
    void retire(const std::string& tenant, std::string_view host);

  private:
    class Index;
    /// A service's alarm whose condition holds, but which does not fire.
    struct Suspect {
        int64_t seen_ms = 0;  // monotonic
        std::string cause_id;
    };
    void note_suspect(const ReviewedAlarm& alarm, std::string_view key, const std::string& cause_id);
    [[nodiscard]] bool is_service_covered(const Index& index, const ReviewedAlarm& alarm, const ReadyMade& entry);
    [[nodiscard]] std::shared_ptr<const Index> index_of(const std::string& tenant);
    [[nodiscard]] bool is_retired(const std::string& tenant, const std::string& host);

    const Clock& clock_;
    const std::function<TenantEvidence(const std::string& tenant)> collect_;
    const int64_t started_ms_;
    std::mutex mutex_;  // guards what follows
    std::map<std::string, std::pair<int64_t, std::shared_ptr<const Index>>>
        indexes_;                                                        // by tenant, with their monotonic time
    std::map<std::pair<std::string, std::string>, int64_t> retired_ms_;  // by tenant and host; monotonic
    std::map<std::tuple<std::string, std::string, ServiceKey>, Suspect>
        suspects_;  // by tenant, built-in alarm and service
};

}  // namespace belfry::alarm
