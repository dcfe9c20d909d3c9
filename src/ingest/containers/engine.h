#pragma once

#include "base/json.h"
#include "http/fetch.h"

#include <map>

namespace belfry::ingest::containers {

struct Container {
    std::string id;
    std::string name;
    std::string image;
    std::string project;  // of Compose
    std::string service;  // of Compose or Swarm
    std::string state;    // the engine's, or "failed"
    std::string health;   // empty without a health check
    std::string log_driver;
    std::string log_path;
    int64_t pid = 0;
    int64_t exit_code = 0;
    int64_t restarts = 0;
    int64_t memory_limit_bytes = 0;
    int64_t started_ms = 0;
    int64_t finished_ms = 0;
    bool is_oom_killed = false;
    bool has_tty = false;
    bool has_own_network = true;
    bool wants_logs = true;

    [[nodiscard]] bool is_running() const { return state == "running" || state == "paused"; }
};
/// The response of /containers/ID/json.
[[nodiscard]] Result<Container> parse_container(const JsonView& json);

/// A path, `unix://PATH`, `tcp://HOST:PORT` or `http://HOST:PORT`.
[[nodiscard]] Result<http::Url> parse_engine_address(const std::string& address);

/// A client of the Docker Engine API, which Podman also serves. It sends only GET requests. One thread at a time.
class EngineClient {
  public:
    /// Waits end when `cancel_fd` is readable.
    EngineClient(std::string address, int cancel_fd) : address_(std::move(address)), cancel_fd_(cancel_fd) {}

    /// All but the containers of Kubernetes, which the kubelet reports.
    [[nodiscard]] Result<std::vector<Container>> list();
    [[nodiscard]] Result<Container> inspect(const std::string& id);
    /// `not_found` for HTTP 404.
    [[nodiscard]] Result<JsonView> get(const std::string& target);
    /// Ends with the response, when `receive` returns false, or with `timeout` after `idle_ms` without data.
    [[nodiscard]] Status stream(const std::string& target,
                                int64_t idle_ms,
                                std::function<bool(std::string_view)> receive,
                                const std::function<void()>& on_accepted = {});

  private:
    [[nodiscard]] Status connect();
    [[nodiscard]] Result<std::string> send(http::FetchRequest request);

    const std::string address_;
    const int cancel_fd_;
    std::optional<http::FetchConnection> connection_;
    std::string version_prefix_;
    std::map<std::string, Container> stopped_;  // by ID, name and status text, to avoid inspecting them again
};

}  // namespace belfry::ingest::containers
