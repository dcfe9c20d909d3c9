#include "app/components/kubernetes.h"

#include "ingest/kubernetes/event_map.h"
#include "ingest/kubernetes/object_state.h"
#include "ingest/scrape/kubernetes_access.h"
#include "model/internal_tenant.h"

#include <algorithm>
#include <set>
#include <utility>

namespace belfry::app {
namespace {

constexpr int64_t WATCH_GRACE_INTERVALS = 4;
constexpr int64_t WATCH_GRACE_MS_MAX = 60'000;
constexpr int64_t LIVE_SERIES_MS = 300'000;  // PromQL's default lookback
constexpr int64_t KUBERNETES_EVENTS_MS = 5'000;
constexpr size_t KUBERNETES_BATCH_EVENTS = 500;
constexpr size_t WARNING_TITLE_BYTES_MAX = 160;

}  // namespace

KubernetesComponent::KubernetesComponent(Shared& shared, Uses uses)
    : shared_(shared),
      uses_(uses),
      grace_ms_(std::min(WATCH_GRACE_INTERVALS * shared.config.scrape.interval_ms, WATCH_GRACE_MS_MAX)),
      // Metrics::sink would forward a deposed leader's samples to its successor.
      sink_([this](const ingest::WireBatch& batch) -> Result<ingest::WriteOutcome> {
          if (*stopping_ || !shared_.leadership.may_act())
              return make_error(Code::unavailable, "this node is not the leader");
          return uses_.data.metrics().write(batch, "scrape");
      }),
      state_(sink_,
             [this](std::string_view metric, bool has_instance, const auto& visit) {
                 return visit_live_series(metric, has_instance, visit);
             }),
      stored_(uses.queries.lines(), ingest::kubernetes::EVENT_REPEAT_MS) {}

void KubernetesComponent::start() {
    const ingest::scrape::ScraperConfig& config = shared_.config.scrape;
    if (!config.kubernetes_state && !config.kubernetes_events) return;
    watch_.emplace(shared_.clock, ingest::scrape::cluster_of(shared_.clock, {.kubeconfig_file = config.kubeconfig}),
                   ingest::kubernetes::ClusterWatch::Scope{config.kubernetes_state, config.kubernetes_events,
                                                           config.kubernetes_namespaces});
    watch_failures_.resize(watch_->informers().size());
    recorded_.resize(watch_->informers().size());
    is_started_ = true;
}

void KubernetesComponent::every_second() {
    if (!is_started_ || !check_watches() || !tasks_.empty()) return;
    const ingest::scrape::ScraperConfig& config = shared_.config.scrape;
    if (config.kubernetes_state) repeat(&KubernetesComponent::write_state, config.interval_ms, &state_failure_);
    if (config.kubernetes_events)
        repeat(&KubernetesComponent::record_events, std::min(config.interval_ms, KUBERNETES_EVENTS_MS),
               &event_failure_);
}

// A new thread for each run would leave its freed memory in one malloc arena after another.
void KubernetesComponent::repeat(Status (KubernetesComponent::*task)(), int64_t period_ms, Failure* failure) {
    tasks_.emplace_back([this, task, period_ms, failure] {
        const int64_t start_ms = shared_.clock.monotonic_ms();
        while (!*stopping_) {
            const Status done = (this->*task)();
            set_error(*failure, done.ok() ? "" : done.error().message);
            if (stopped_.wait(period_ms - (shared_.clock.monotonic_ms() - start_ms) % period_ms)) return;
        }
    });
}

bool KubernetesComponent::check_watches() {
    bool is_settled = true;
    for (size_t i = 0; i < watch_failures_.size(); ++i) {
        const ingest::kubernetes::ListWatch::State state = watch_->informers()[i]->state();
        const bool is_listing = !state.synced && state.error.empty();
        set_error(watch_failures_[i], is_listing ? "the initial list has not completed" : state.error);
        if (is_listing && lasting_error(watch_failures_[i]).empty()) is_settled = false;
    }
    return is_settled;
}

Status KubernetesComponent::write_state() {
    using ingest::kubernetes::Kind;
    std::map<Kind, ingest::kubernetes::Objects> objects;
    std::set<Kind> pending;  // their series may continue those of the previous leader
    GaugeValues health;
    for (size_t i = 0; i < watch_failures_.size(); ++i) {
        const ingest::kubernetes::Informer& informer = *watch_->informers()[i];
        if (ingest::kubernetes::find_state_kind(informer.kind()) == nullptr) continue;
        const bool is_stale = !lasting_error(watch_failures_[i]).empty();
        const bool is_current = !is_stale && informer.state().synced;
        if (!is_stale && !is_current) pending.insert(informer.kind());
        ingest::kubernetes::Objects& current = objects[informer.kind()];
        if (is_current) informer.copy_to(current);
        const model::Labels labels{{model::METRIC_NAME, "belfry_kubernetes_state_up"},
                                   {"resource", ingest::kubernetes::resource_of(informer.kind()).name}};
        double& up = health.try_emplace(labels.bytes(), 1).first->second;
        if (!is_current) up = 0;
    }
    for (const Kind kind : pending)
        objects.erase(kind);
    const int64_t now_ms = shared_.clock.now_ms();
    const std::string tenant(model::DEFAULT_TENANT);
    TRY(sink_(gauge_batch(tenant, health, {}, now_ms)));
    return state_.write(std::move(objects), now_ms);
}

query::Context KubernetesComponent::context_of(std::string_view tenant) const {
    return {tenant, uses_.queries.own_limits(), shared_.clock, {.disconnected = stopping_}};
}

Status KubernetesComponent::visit_live_series(std::string_view metric,
                                              bool has_instance,
                                              const std::function<void(model::LabelsView)>& visit) const {
    using model::Matcher;
    model::Matchers matchers;
    matchers.push_back(TRY(Matcher::make(Matcher::Op::equal, std::string(model::METRIC_NAME), std::string(metric))));
    matchers.push_back(TRY(Matcher::make(has_instance ? Matcher::Op::not_equal : Matcher::Op::equal, "instance", "")));
    query::Context context = context_of(model::DEFAULT_TENANT);
    context.accept_ingestion_gap();
    const int64_t now_ms = shared_.clock.now_ms();
    const model::TimeRange range{now_ms - LIVE_SERIES_MS, now_ms + 1};
    const auto selected = TRY(uses_.queries.source().select(context, matchers, range));
    model::SampleColumns newest;
    for (size_t i = 0; i < selected->series().size(); ++i) {
        TRY(selected->read_newest(i, range, false, newest, context));
        if (!newest.values.empty() && !model::is_stale(newest.values.back())) visit(selected->series()[i].labels);
    }
    return {};
}

Status KubernetesComponent::record_events() {
    using ingest::kubernetes::Kind;
    const auto find = [this](Kind kind, const std::string& key) { return watch_->find(kind, key); };
    for (size_t i = 0; i < recorded_.size(); ++i) {
        const ingest::kubernetes::Informer& informer = *watch_->informers()[i];
        const Kind kind = informer.kind();
        if (kind != Kind::event && kind != Kind::replica_set && kind != Kind::controller_revision) continue;
        Recorded next{informer.state().version};
        if (next.version == recorded_[i].version) continue;
        informer.copy_to(next.objects);
        const ingest::kubernetes::SnapshotChange change{recorded_[i].objects, next.objects, shared_.clock.now_ms()};
        TRY(store_events(kind == Kind::event ? map_events(change, find) : map_rollouts(change)));
        recorded_[i] = std::move(next);
    }
    stored_.expire(shared_.clock.now_ms());
    return {};
}

Status KubernetesComponent::store_events(std::vector<events::Event> found) {
    const int64_t oldest_ms =
        shared_.clock.now_ms() - std::min(current_retention_ms(shared_.config.logs), events::RecentChanges::HISTORY_MS);
    std::erase_if(found, [&](const events::Event& event) { return event.time_ms < oldest_ms; });
    query::Context context = context_of(model::INTERNAL_TENANT);
    context.accept_ingestion_gap();
    TRY(stored_.remove_stored(context, found));
    for (std::span<events::Event> rest = found; !rest.empty();) {
        const std::span<events::Event> part = rest.first(std::min(rest.size(), KUBERNETES_BATCH_EVENTS));
        rest = rest.subspan(part.size());
        events::EventLogBatch batch;
        for (events::Event& event : part) {
            event.description = uses_.data.logs().writer().redact(event.description);
            // After the redaction, which would not recognize part of a secret.
            if (event.kind == events::EventKind::warning && !event.description.empty())
                event.title = ingest::kubernetes::abbreviate(
                    event.title + ": " + event.description.substr(0, event.description.find('\n')),
                    WARNING_TITLE_BYTES_MAX);
            uses_.events.add_services(event);
            batch.add(event);
        }
        TRY(uses_.events.write(batch));
        for (const events::Event& event : part) {
            stored_.add(event);
            if (event.kind != events::EventKind::kubernetes) shared_.recent_changes->add(event);
        }
    }
    return {};
}

void KubernetesComponent::set_error(Failure& failure, std::string error) {
    const std::lock_guard lock(mutex_);
    if (std::exchange(failure.error, std::move(error)).empty()) failure.since_ms = shared_.clock.monotonic_ms();
}

std::string KubernetesComponent::lasting_error(const Failure& failure) const {
    const std::lock_guard lock(mutex_);
    return shared_.clock.monotonic_ms() - failure.since_ms >= grace_ms_ ? failure.error : "";
}

void KubernetesComponent::add_status(api::StatusFacts& out) const {
    if (!is_started_) return;
    const auto report = [&](const char* subject, const std::string& effect, const std::string& error) {
        if (!error.empty())
            out.problems.push_back({.sentence = effect + ": " + error,
                                    .check = model::HealthCheck::collection,
                                    .subject = subject,
                                    .alerts = true});
    };
    std::set<std::string_view> resources;
    std::string names;
    std::string first_error;
    size_t failed = 0;
    for (size_t i = 0; i < watch_failures_.size(); ++i) {
        std::string error = lasting_error(watch_failures_[i]);
        if (error.empty()) continue;
        if (failed++ == 0) first_error = std::move(error);
        const std::string_view name = ingest::kubernetes::resource_of(watch_->informers()[i]->kind()).name;
        if (resources.insert(name).second) names.append(names.empty() ? "" : ", ").append(name);
    }
    report("Kubernetes API",
           fmt::format("Kubernetes {} are not monitored", failed == watch_failures_.size() ? "objects" : names),
           first_error);
    report("Kubernetes state", "The state of Kubernetes objects is incomplete", lasting_error(state_failure_));
    report("Kubernetes events", "Kubernetes events cannot be stored", lasting_error(event_failure_));
}

void KubernetesComponent::stop() {
    *stopping_ = true;
    stopped_.raise();
    tasks_.clear();
}

}  // namespace belfry::app
