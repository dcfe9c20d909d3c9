#include "ingest/scrape/kubernetes_discovery.h"

#include "ingest/scrape/kubernetes_access.h"
#include "ingest/scrape/kubernetes_targets.h"

namespace belfry::ingest::scrape {

Status KubernetesDiscovery::start(Clock& clock) {
    std::set<std::string> namespaces(source_->namespaces.begin(), source_->namespaces.end());
    if (source_->own_namespace) {
        const ApiServer server = TRY(find_api_server(source_->access));
        if (server.own_namespace.empty())
            return make_error(Code::invalid, "own_namespace: cannot read {}/namespace",
                              source_->access.service_account_directory);
        namespaces.insert(server.own_namespace);
    }
    if (namespaces.empty()) namespaces.insert("");
    const kubernetes::Cluster cluster = cluster_of(clock, source_->access);
    for (const kubernetes::Kind kind : kinds_of(*source_)) {
        kubernetes::Query query{.kind = kind};
        if (const auto selector = source_->selectors.find(kind); selector != source_->selectors.end()) {
            query.label_selector = selector->second.label;
            query.field_selector = selector->second.field;
        }
        for (const std::string& name_space : namespaces) {
            query.name_space = name_space;
            informers_.push_back(shared_->share(cluster, query));
            if (!kubernetes::resource_of(kind).namespaced) break;
        }
    }
    return {};
}

bool KubernetesDiscovery::refresh(Clock& clock) {
    const Status started = informers_.empty() ? start(clock) : Status();
    kubernetes::ListWatch::State state;
    if (started.ok())
        state = kubernetes::combined_state(informers_);
    else
        state.error = started.error().message;
    if (!state.error.empty()) state.error.insert(0, "Kubernetes discovery: ");
    const bool changed = state.version != state_.version || state.error != state_.error;
    state_ = std::move(state);
    return changed;
}

void KubernetesDiscovery::visit_groups(const GroupVisitor& visit) const {
    if (!state_.synced) return;
    ObjectsByKind objects;
    for (const auto& informer : informers_)
        informer->copy_to(objects[informer->kind()]);
    visit_kubernetes_targets(*source_, objects, visit);
}

}  // namespace belfry::ingest::scrape
