#include "ingest/containers/engine.h"

#include "base/number.h"
#include "base/rfc3339.h"

namespace belfry::ingest::containers {
namespace {

constexpr int64_t ENGINE_MINOR_VERSION = 44;
constexpr uint64_t ENGINE_RESPONSE_BYTES_MAX = 16 << 20;
constexpr int64_t LONG_RUNNING_MS = 60'000;
constexpr int64_t STOP_EXIT_CODES[] = {0, 130, 137, 143};  // success, SIGINT, SIGKILL, SIGTERM
constexpr std::string_view ID_DIGITS = "0123456789abcdef";

/// A service has crashed. Interactive and short ad hoc commands do not count, nor do the signals of `docker stop`.
bool has_failed(const Container& container, const JsonView& json) {
    if (container.state != "exited" && container.state != "stopped" && container.state != "dead") return false;
    const bool is_killed_by_oom = container.is_oom_killed && container.exit_code == 137;
    if (!is_killed_by_oom && std::ranges::count(STOP_EXIT_CODES, container.exit_code) > 0) return false;
    const std::string policy = json.get("HostConfig").get("RestartPolicy").string_or("Name", "");
    // The engine restarts such a container after a crash, so it was stopped on purpose or could not be started.
    if (policy == "always" || policy == "unless-stopped")
        return is_killed_by_oom || !json.get("State").string_or("Error", "").empty();
    if (!policy.empty() && policy != "no") return true;
    const JsonView config = json.get("Config");
    // Swarm replaces a failed task and keeps its container as history.
    if (config.bool_or("OpenStdin", false) || config.get("Labels").has("com.docker.swarm.task.id")) return false;
    return !container.service.empty() || container.finished_ms - container.started_ms >= LONG_RUNNING_MS;
}

}  // namespace

Result<Container> parse_container(const JsonView& json) {
    const JsonView state = json.get("State");
    const JsonView config = json.get("Config");
    const JsonView host = json.get("HostConfig");
    const JsonView labels = config.get("Labels");
    const std::string name = json.string_or("Name", "");
    const std::string network = host.string_or("NetworkMode", "");
    Container out{
        .id = json.string_or("Id", ""),
        .name = name.substr(name.rfind('/') + 1),
        .image = config.string_or("Image", ""),
        .project = labels.string_or("com.docker.compose.project", ""),
        .service =
            labels.string_or("com.docker.compose.service", labels.string_or("com.docker.swarm.service.name", "")),
        .state = state.string_or("Status", ""),
        .health = state.get("Health").string_or("Status", ""),
        .log_driver = host.get("LogConfig").string_or("Type", ""),
        .log_path = json.string_or("LogPath", ""),
        .pid = state.int_or("Pid", 0),
        .exit_code = state.int_or("ExitCode", 0),
        .restarts = json.int_or("RestartCount", 0),
        .memory_limit_bytes = host.int_or("Memory", 0),
        .started_ms = parse_rfc3339_ms(state.string_or("StartedAt", "")).value_or(0),
        .finished_ms = parse_rfc3339_ms(state.string_or("FinishedAt", "")).value_or(0),
        .is_oom_killed = state.bool_or("OOMKilled", false),
        .has_tty = config.bool_or("Tty", false),
        .has_own_network = network != "host" && !network.starts_with("container:"),
        // The log of `docker run -it` is somebody's terminal session.
        .wants_logs = labels.string_or("belfry.logs", config.bool_or("AttachStdin", false) ? "false" : "") != "false"};
    if (out.id.empty() || out.id.find_first_not_of(ID_DIGITS) != std::string::npos || out.name.empty() ||
        out.state.empty())
        return make_error(Code::corrupt, "a container has no valid ID, name or state");
    // While Compose recreates a container, one of the two is named "<12 digits>_NAME".
    if (!out.project.empty() && out.name.find_first_not_of(ID_DIGITS) == 12 && out.name[12] == '_')
        out.name.erase(0, 13);
    if (has_failed(out, json)) out.state = "failed";
    return out;
}

Result<http::Url> parse_engine_address(const std::string& address) {
    if (address.starts_with("tcp://")) return http::parse_url("http" + address.substr(3));
    if (address.starts_with("http://")) return http::parse_url(address);
    const std::string path = address.substr(address.starts_with("unix://") ? 7 : 0);
    if (path.empty() || path.find("://") != std::string::npos)
        return make_error(Code::invalid, "expected the path of a socket, or a unix://, tcp:// or http:// URL");
    return http::Url{.scheme = "unix", .host = "localhost", .port = 80, .path = path};
}

Status EngineClient::connect() {
    http::Url url = TRY(parse_engine_address(address_));
    connection_.emplace(system_clock(), std::move(url), std::shared_ptr<http::TlsClient>(), cancel_fd_);
    version_prefix_.clear();
    const JsonView version = TRY(get("/version"));
    const auto minor_of = [&](std::string_view field) {
        const std::string text = version.string_or(field, "");
        return parse_int(text.substr(text.find('.') + 1));
    };
    const int64_t newest = std::min(minor_of("ApiVersion").value_or(ENGINE_MINOR_VERSION), ENGINE_MINOR_VERSION);
    version_prefix_ = fmt::format("/v1.{}", std::max(newest, minor_of("MinAPIVersion").value_or(0)));
    return {};
}

Result<std::string> EngineClient::send(http::FetchRequest request) {
    if (!connection_) TRY(connect());
    request.target.insert(0, version_prefix_);
    request.body_bytes_max = ENGINE_RESPONSE_BYTES_MAX;
    Result<http::FetchResponse> response = connection_->send(request);
    if (response.ok() && response->status == 200) return std::move(response->body);
    connection_.reset();  // an upgraded engine may need another API version
    if (!response.ok()) return response.error();
    const Result<JsonView> body = JsonView::parse(response->body);
    return make_error(response->status == 404 ? Code::not_found : Code::unavailable, "HTTP {}: {}", response->status,
                      body.ok() ? body->string_or("message", "") : "no details");
}

Result<JsonView> EngineClient::get(const std::string& target) {
    const std::string body = TRY(send({.target = target}));
    return JsonView::parse(body);
}

Status EngineClient::stream(const std::string& target,
                            int64_t idle_ms,
                            std::function<bool(std::string_view)> receive,
                            const std::function<void()>& on_accepted) {
    http::FetchRequest request{.target = target, .timeout_ms = idle_ms, .receive = std::move(receive)};
    request.check_head = [&](const http::FetchResponse& response) {
        if (on_accepted && response.status == 200) on_accepted();
        return Status();
    };
    TRY(send(std::move(request)));
    return {};
}

Result<Container> EngineClient::inspect(const std::string& id) {
    if (id.find_first_not_of(ID_DIGITS) != std::string::npos) return make_error(Code::corrupt, "invalid container ID");
    const JsonView json = TRY(get(fmt::format("/containers/{}/json", id)));
    return parse_container(json);
}

Result<std::vector<Container>> EngineClient::list() {
    const JsonView summaries = TRY(get("/containers/json?all=1"));
    if (!summaries.is_array()) return make_error(Code::corrupt, "the container list is not a JSON array");
    std::vector<Container> out;
    std::map<std::string, Container> stopped;
    for (size_t i = 0; i < summaries.size(); ++i) {
        const JsonView summary = summaries.at(i);
        if (summary.get("Labels").has("io.kubernetes.pod.uid")) continue;
        const std::string id = summary.string_or("Id", "");
        const std::string status = summary.string_or("Status", "");  // "Exited (1) 3 hours ago"
        const std::string key = fmt::format("{} {} {}", id, summary.get("Names").dump(), status);
        const auto known = stopped_.find(key);
        Result<Container> container = known == stopped_.end() ? inspect(id) : known->second;
        if (!container.ok() && container.error().code == Code::not_found) continue;
        out.push_back(TRY(std::move(container).context("inspect container {}", id.substr(0, 12))));
        if (status.starts_with("Exited") && status.find("second") == std::string::npos)
            stopped.emplace(key, out.back());
    }
    stopped_ = std::move(stopped);
    return out;
}

}  // namespace belfry::ingest::containers
