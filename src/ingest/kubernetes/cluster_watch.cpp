#include "ingest/kubernetes/cluster_watch.h"

#include "ingest/kubernetes/object_state.h"

#include <set>

namespace belfry::ingest::kubernetes {

ClusterWatch::ClusterWatch(Clock& clock, const Cluster& cluster, const Scope& scope) {
    constexpr int page_objects = 100;  // a parsed page takes several times its size, and all kinds list at once
    std::set<Kind> kinds;
    if (scope.events)
        kinds = {Kind::event, Kind::controller_revision, Kind::pod,       Kind::replica_set,
                 Kind::job,   Kind::stateful_set,        Kind::daemon_set};
    if (scope.state)
        for (const StateKind& entry : state_kinds())
            kinds.insert(entry.kind);
    std::set<std::string> namespaces(scope.namespaces.begin(), scope.namespaces.end());
    if (namespaces.empty() || namespaces.contains("")) namespaces = {std::string()};
    for (const Kind kind : kinds)
        for (const std::string& name_space : namespaces)
            if (name_space.empty() || resource_of(kind).namespaced)
                informers_.push_back(std::make_shared<const Informer>(
                    clock, cluster,
                    Query{.kind = kind, .name_space = name_space, .read = read_state, .page_objects = page_objects}));
}

std::shared_ptr<const Object> ClusterWatch::find(Kind kind, const std::string& key) const {
    for (const auto& informer : informers_)
        if (auto found = informer->kind() == kind ? informer->find(key) : nullptr) return found;
    return nullptr;
}

}  // namespace belfry::ingest::kubernetes
