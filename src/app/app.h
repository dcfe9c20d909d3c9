#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "config/load.h"

#include <memory>
#include <string>
#include <vector>

namespace belfry::app {

/// A running server: its components, opened in the order of components/all.cpp and stopped the other way round. Used by
/// one thread.
class App {
  public:
    /// Opens, replays and listens; returns when requests are answered (the replay may still run: /-/ready tells).
    [[nodiscard]] static Result<std::unique_ptr<App>> start(const config::Loaded& configured, Clock& clock);
    /// Calls `stop`.
    ~App();

    /// Closes the ports, finishes running requests, stores what was accepted, closes the files.
    void stop();

    /// Reads scrape configuration, rule files and the like again. What cannot be read keeps its old content.
    [[nodiscard]] Status reload();

    /// As /-/ready reports it.
    [[nodiscard]] bool is_ready() const;

    /// Lines for the terminal: address, login link, data, what could not be opened.
    [[nodiscard]] std::vector<std::string> greeting() const;

  private:
    App() = default;
    struct Running;
    std::unique_ptr<Running> running_;
};

/// Whether SIGINT or SIGTERM has arrived. `serve` blocks both during startup, which can take long in a cluster.
[[nodiscard]] bool stop_is_pending();

/// `belfry serve`: starts, prints, waits for SIGINT or SIGTERM, stops. Exit code 0, or 2 when it could not start.
[[nodiscard]] int serve(const config::Loaded& loaded);

}  // namespace belfry::app
