#pragma once

#include "ingest/kubernetes/informer.h"
#include "ingest/scrape/kubernetes_config.h"

#include <string>
#include <string_view>

namespace belfry::ingest::scrape {

struct ApiServer {
    http::Url url;
    HttpAccess http;
    std::string own_namespace;
};

/// Reads the kubeconfig file or the pod's service account, as they are now.
[[nodiscard]] Result<ApiServer> find_api_server(const KubernetesAccess& access);
/// The current context of a kubeconfig. `directory` is where relative paths begin.
[[nodiscard]] Result<ApiServer> read_kubeconfig(std::string_view text, const std::string& directory);

/// Its transports read the credentials again for each request, so rotated tokens and certificates take effect.
[[nodiscard]] kubernetes::Cluster cluster_of(Clock& clock, const KubernetesAccess& access);

}  // namespace belfry::ingest::scrape
