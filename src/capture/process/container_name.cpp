#include "capture/process/container_name.h"

#include "base/json.h"
#include "ingest/host/proc_file.h"

namespace belfry::capture {
namespace {

constexpr size_t SHORT_CONTAINER_ID_DIGITS = 12;

/// A null value if the file is missing or invalid.
JsonView read_runtime_state(const std::string& path) {
    Result<JsonView> parsed = JsonView::parse(ingest::host::read_small_file(path));
    return parsed.ok() ? *parsed : JsonView();
}

std::string docker_container_name(const std::string& root, const std::string& id) {
    const std::string name = read_runtime_state(fmt::format("{}/var/lib/docker/containers/{}/config.v2.json", root, id))
                                 .string_or("Name", "");
    return name.starts_with('/') ? name.substr(1) : name;
}

/// Podman and CRI-O share this storage library.
std::string stored_container_name(const std::string& root, const std::string& id) {
    for (const std::string_view file : {"containers.json", "volatile-containers.json"}) {
        const JsonView list =
            read_runtime_state(fmt::format("{}/var/lib/containers/storage/overlay-containers/{}", root, file));
        for (size_t index = 0; index < list.size(); ++index)
            if (list.at(index).string_or("id", "") == id)
                return list.at(index).get("names").at(0).as_string().value_or("");
    }
    return {};
}

std::string containerd_container_name(const std::string& root, const std::string& id) {
    const std::string tasks = root + "/run/containerd/io.containerd.runtime.v2.task";
    for (const DirectoryEntry& space : list_subdirectories(tasks)) {
        const JsonView annotations =
            read_runtime_state(fmt::format("{}/{}/{}/config.json", tasks, space.name, id)).get("annotations");
        for (const std::string_view key : {"io.kubernetes.cri.container-name", "nerdctl/name"})
            if (annotations.has(key)) return annotations.string_or(key, "");
    }
    return {};
}

}  // namespace

std::string read_container_name(const HostPaths& paths, const CgroupOwner& container) {
    const std::string& id = container.container_id;
    std::string name;
    if (container.runtime == "docker")
        name = docker_container_name(paths.root, id);
    else if (container.runtime == "containerd")
        name = containerd_container_name(paths.root, id);
    else
        name = stored_container_name(paths.root, id);
    return name.empty() ? id.substr(0, SHORT_CONTAINER_ID_DIGITS) : name;
}

}  // namespace belfry::capture
