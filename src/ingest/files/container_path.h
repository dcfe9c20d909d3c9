#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace belfry::ingest::files {

/// The parts of a kubelet's log path. They point into the path.
struct PodLogPath {
    std::string_view name_space, pod, container;
};

/// Reads `…/pods/NAMESPACE_POD_UID/CONTAINER/0.log` and `…/containers/POD_NAMESPACE_CONTAINER-ID.log`.
[[nodiscard]] std::optional<PodLogPath> parse_pod_log_path(std::string_view path);

/// For Docker's `…/ID/ID-json.log`, the container's name from the state file next to it. Otherwise empty.
[[nodiscard]] std::string docker_container_of(const std::string& path);

}  // namespace belfry::ingest::files
