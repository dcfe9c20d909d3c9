#pragma once

#include "app/components/events.h"
#include "events/stored_ids.h"
#include "ingest/kubernetes/cluster_watch.h"
#include "ingest/kubernetes/state_writer.h"

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace belfry::app {

/// Collects the state of Kubernetes objects and their events, on the leader.
class KubernetesComponent final : public Component {
  public:
    struct Uses {
        datapath::DataPath& data;
        QueryComponent& queries;
        EventComponent& events;
    };
    KubernetesComponent(Shared& shared, Uses uses);
    ~KubernetesComponent() override { stop(); }

    void start() override;
    void every_second() override;
    void add_status(api::StatusFacts& out) const override;
    void stop() override;

  private:
    /// Reports an error once it has lasted for the grace period.
    struct Failure {
        std::string error;
        int64_t since_ms = 0;  // monotonic
    };
    /// An informer's objects whose events are stored.
    struct Recorded {
        uint64_t version = 0;
        ingest::kubernetes::Objects objects;
    };

    /// True if every informer has either listed or failed, or the grace period is over.
    [[nodiscard]] bool check_watches();
    void repeat(Status (KubernetesComponent::*task)(), int64_t period_ms, Failure* failure);
    [[nodiscard]] Status write_state();
    [[nodiscard]] Status record_events();
    [[nodiscard]] Status store_events(std::vector<events::Event> found);
    [[nodiscard]] Status visit_live_series(std::string_view metric,
                                           bool has_instance,
                                           const std::function<void(model::LabelsView)>& visit) const;
    [[nodiscard]] query::Context context_of(std::string_view tenant) const;
    void set_error(Failure& failure, std::string error);
    [[nodiscard]] std::string lasting_error(const Failure& failure) const;

    Shared& shared_;
    const Uses uses_;
    const int64_t grace_ms_;
    const ingest::MetricSink sink_;
    const std::shared_ptr<std::atomic<bool>> stopping_ = std::make_shared<std::atomic<bool>>(false);
    std::optional<ingest::kubernetes::ClusterWatch> watch_;
    std::atomic<bool> is_started_{false};  // watch_ exists

    mutable std::mutex mutex_;             // guards the contents of each Failure
    std::vector<Failure> watch_failures_;  // by informer
    Failure state_failure_;
    Failure event_failure_;

    ingest::kubernetes::StateWriter state_;  // belongs to write_state
    std::vector<Recorded> recorded_;         // by informer; this and the next belong to record_events
    events::StoredIds stored_;

    const EventFlag stopped_;
    std::vector<std::jthread> tasks_;
};

}  // namespace belfry::app
