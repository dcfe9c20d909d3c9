#include "app/kubernetes/object_watch.h"

#include "ingest/scrape/kubernetes_access.h"

namespace belfry::app {

ObjectWatch::ObjectWatch(Clock& clock, Options options) {
    const auto api_server = ingest::scrape::cluster_of(clock, {.kubeconfig_file = options.kubeconfig});
    if (options.namespaces.empty()) options.namespaces.emplace_back();
    ingest::kubernetes::Informers shared(clock);
    for (const std::string& name_space : options.namespaces)
        for (const std::string& selector : options.label_selectors)
            informers_.push_back(
                shared.share(api_server, {.kind = options.kind, .name_space = name_space, .label_selector = selector}));
}

bool ObjectWatch::poll() {
    const auto before = std::exchange(polled_, ingest::kubernetes::combined_state(informers_));
    return before.version != polled_.version || before.error != polled_.error;
}

ObjectWatch::Snapshot ObjectWatch::snapshot() const {
    Snapshot out;
    for (const auto& informer : informers_) {
        const auto state = informer->state();
        informer->copy_to(out.objects);
        const bool is_known = state.synced || state.error.ends_with(ingest::kubernetes::CRD_MISSING);
        out.is_complete = out.is_complete && is_known;
        if (state.error.empty()) continue;
        // Objects that were listed stay in effect during an outage, which is then only a warning.
        out.findings.push_back({is_known ? FileFinding::Kind::ignored : FileFinding::Kind::rejected,
                                fmt::format("The watch of {}", ingest::kubernetes::resource_of(informer->kind()).name),
                                state.error});
    }
    return out;
}

}  // namespace belfry::app
