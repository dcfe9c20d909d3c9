#include "ingest/files/container_path.h"

#include "base/file.h"
#include "base/json.h"
#include "base/text.h"

namespace belfry::ingest::files {
namespace {

constexpr size_t CONTAINER_ID_LENGTH = 64;
constexpr uint64_t DOCKER_STATE_BYTES_MAX = 4 << 20;

/// Removes and returns the text after the last separator. Empty if there is none.
std::string_view take_last(std::string_view& text, char separator) {
    const size_t position = text.rfind(separator);
    if (position == std::string_view::npos) return {};
    const std::string_view last = text.substr(position + 1);
    text = text.substr(0, position);
    return last;
}

}  // namespace

std::optional<PodLogPath> parse_pod_log_path(std::string_view path) {
    std::string_view file = take_last(path, '/');
    const std::string_view directory = take_last(path, '/');
    PodLogPath out;
    if (std::string_view pod_directory = take_last(path, '/'); path.ends_with("/pods")) {
        out.container = directory;
        take_last(pod_directory, '_');  // the UID
        out.pod = take_last(pod_directory, '_');
        out.name_space = pod_directory;
    } else if (directory == "containers" && take_last(file, '-').find('.') == CONTAINER_ID_LENGTH) {
        out.container = take_last(file, '_');
        out.name_space = take_last(file, '_');
        out.pod = file;
    }
    if (out.name_space.empty() || out.pod.empty() || out.container.empty()) return std::nullopt;
    return out;
}

std::string docker_container_of(const std::string& path) {
    if (path.rfind("-json.log") != path.rfind('/') + 1 + CONTAINER_ID_LENGTH) return {};
    const Result<std::string> text = read_text(parent_dir(path) + "/config.v2.json", DOCKER_STATE_BYTES_MAX);
    if (!text.ok()) return {};
    const Result<JsonView> state = JsonView::parse(*text);
    const std::string name = state.ok() ? state->string_or("Name", "") : "";
    return name.substr(name.rfind('/') + 1);
}

}  // namespace belfry::ingest::files
