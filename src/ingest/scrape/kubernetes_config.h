#pragma once

#include "base/yaml.h"
#include "ingest/kubernetes/label_selector.h"
#include "ingest/scrape/config.h"

#include <map>
#include <string>
#include <vector>

namespace belfry::ingest::scrape {

/// With neither `api_server` nor `kubeconfig_file`, Belfry uses the service account of its pod.
struct KubernetesAccess {
    std::string api_server;
    HttpAccess http;  // for api_server
    std::string kubeconfig_file;
    std::string service_account_directory = "/var/run/secrets/kubernetes.io/serviceaccount";
    std::string fingerprint;  // of `api_server` and `http`
};

/// One entry of kubernetes_sd_configs.
struct KubernetesSource {
    struct Selector {
        std::string label, field;
    };
    KubernetesAccess access;
    kubernetes::Kind role = kubernetes::Kind::pod;
    std::vector<std::string> namespaces;  // empty, without own_namespace: all
    bool own_namespace = false;
    std::map<kubernetes::Kind, Selector> selectors;  // applied by the API server
    bool attach_node = false;
    bool attach_namespace = false;
    bool attach_deployment = false;
    bool attach_job = false;
    bool attach_cronjob = false;
    /// A monitor's selector of pods, or of the services of endpoints. Applied here, so that monitors share their watches.
    std::optional<kubernetes::LabelSelector> filter;

    [[nodiscard]] bool has_endpoints() const {
        return role == kubernetes::Kind::endpoints || role == kubernetes::Kind::endpoint_slice;
    }
};

/// Errors name the line. `directory` is where relative paths begin.
[[nodiscard]] Result<KubernetesSource> read_kubernetes_source(const YamlNode& node,
                                                              const std::string& directory,
                                                              std::vector<std::string>& warnings);

}  // namespace belfry::ingest::scrape
