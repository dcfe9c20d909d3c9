#include "ingest/kubernetes/informer.h"

#include "base/backoff.h"
#include "base/counter.h"
#include "base/jitter.h"

namespace belfry::ingest::kubernetes {
namespace {

CounterFamily watch_outcomes{"belfry_kubernetes_watches_total",
                             "Kubernetes watches that ended normally (ok), and lists or watches that failed.",
                             {"resource", "outcome"}};

}  // namespace

Informer::Informer(Clock& clock, const Cluster& cluster, Query query)
    : clock_(clock), kind_(query.kind), cache_(std::move(query)) {
    if (stopping_.fd() < 0)
        start_error_ = errno_error("start a watch", errno).message;
    else
        thread_ = std::thread([this, transport = cluster.connect(stopping_.fd())] { run(transport); });
}

Informer::~Informer() {
    stopping_.raise();
    if (thread_.joinable()) thread_.join();
}

ListWatch::State Informer::state() const {
    return start_error_.empty() ? cache_.state() : ListWatch::State{.error = start_error_};
}

void Informer::run(const Transport& transport) {
    Backoff backoff(PAUSE_MS_MIN, PAUSE_MS_MAX);
    int64_t pause_ms = 0;
    while (!stopping_.wait(pause_ms)) {
        const int64_t start_ms = clock_.monotonic_ms();
        const Status status = cache_.step(transport, random_between(WATCH_S_MIN, WATCH_S_MAX - 1));
        if (stopping_.wait(0)) return;
        watch_outcomes.at({std::string(resource_of(kind_).name), status.ok() ? "ok" : "failed"}).add();
        const int64_t now_ms = clock_.monotonic_ms();
        if (status.ok()) {
            backoff.succeeded();
            pause_ms = std::max<int64_t>(0, start_ms + PAUSE_MS_MIN - now_ms);
        } else {
            pause_ms = std::max(with_jitter(backoff.failed(now_ms, {})), cache_.retry_after_ms());
        }
    }
}

std::shared_ptr<const Informer> Informers::share(const Cluster& cluster, const Query& query) {
    std::erase_if(running_, [](const auto& entry) { return entry.second.expired(); });
    std::weak_ptr<const Informer>& slot = running_[query.target() + "\n" + cluster.key];
    std::shared_ptr<const Informer> informer = slot.lock();
    if (!informer) slot = informer = std::make_shared<const Informer>(clock_, cluster, query);
    return informer;
}

ListWatch::State combined_state(const InformerList& informers) {
    ListWatch::State all{.synced = true};
    for (const auto& informer : informers) {
        ListWatch::State one = informer->state();
        all.synced = all.synced && one.synced;
        all.version += one.version;
        if (all.error.empty()) all.error = std::move(one.error);
    }
    return all;
}

}  // namespace belfry::ingest::kubernetes
