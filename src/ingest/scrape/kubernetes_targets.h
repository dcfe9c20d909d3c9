#pragma once

#include "ingest/kubernetes/list_watch.h"
#include "ingest/scrape/kubernetes_config.h"

#include <map>

namespace belfry::ingest::scrape {

using ObjectsByKind = std::map<kubernetes::Kind, kubernetes::Objects>;

/// The kinds that the targets of a source are made of.
[[nodiscard]] std::vector<kubernetes::Kind> kinds_of(const KubernetesSource& source);

/// Visits each target of the source's role, with Prometheus' `__meta_kubernetes_` labels.
void visit_kubernetes_targets(const KubernetesSource& source, const ObjectsByKind& objects, const GroupVisitor& visit);

/// A Kubernetes label name as part of a target label name: `app.kubernetes.io/name` becomes `app_kubernetes_io_name`.
[[nodiscard]] std::string sanitized_label_name(std::string_view name);

}  // namespace belfry::ingest::scrape
