#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "http/access.h"
#include "http/body_limits.h"
#include "http/fwd.h"
#include "http/http_config.h"
#include "http/job.h"
#include "http/proxy_watch.h"
#include "net/fwd.h"

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace belfry::http {

class Runner;

class DeferredJobs;
class QueryScheduler;

/// `http.workers`, or its default for this machine.
[[nodiscard]] uint64_t configured_workers(const HttpConfig& config);

/// The front door: listeners and connections on one loop, requests on workers. Opened, given its entrances and stopped
/// by the main thread.
class Server {
  public:
    /// All outlive the server; the router is complete before.
    struct Parts {
        const HttpConfig& config;
        AccessPolicy policy;
        const Router& router;
        Authenticator& authenticator;
        const StaticFiles* files = nullptr;  // null: no pages
        Clock& clock;
        TlsServer* tls = nullptr;                      // null: no TLS
        std::vector<std::string> proxy_programs = {};  // see ProxyWatch
        /// See Front. Both are called on the loop.
        std::function<void(int socket, std::string received)> take_link = {};
        std::function<bool()> links_only = {};
        ReserveMemory reserve_memory = {};  // for compressing large responses
        /// For writes that wait for another system. If set, ingestion has workers of its own: this many more than the rest.
        uint64_t extra_workers = 0;
        std::vector<BodyLimitRule> body_limits = {};  // see body_limit_of
    };
    [[nodiscard]] static Result<std::unique_ptr<Server>> start(const Parts& parts);
    /// Stops if nobody did.
    ~Server();
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    /// Listens at one more address. A busy port is `unavailable` and names who has it; the caller decides whether that
    /// ends the start (main) or is a warning (alias). Returns the entrance with the port that was taken.
    [[nodiscard]] Result<std::shared_ptr<const Entrance>> open(Entrance entrance);
    [[nodiscard]] const std::vector<std::shared_ptr<const Entrance>>& entrances() const { return entrances_; }

    /// No new connections; waits up to drain_ms for running requests, then closes everything.
    void stop();
    /// The loop of the listeners, for protocols that are not HTTP.
    [[nodiscard]] net::Loop& loop() { return *loop_; }
    [[nodiscard]] size_t worker_count() const { return workers_.size(); }

  private:
    explicit Server(const Parts& parts);
    void work();
    void run(Runner& runner, std::unique_ptr<Job> job);
    /// Runs the job and then waiting ones, or leaves it to a worker that has one of the scheduler's slots.
    void run_scheduled(Runner& runner, QueryScheduler& scheduler, std::string tenant, std::unique_ptr<Job> job);
    void defer_job(std::unique_ptr<Job> job);

    Parts parts_;
    std::unique_ptr<net::Loop> loop_;
    ProxyWatch proxies_;
    std::unique_ptr<Dispatcher> dispatcher_;
    std::unique_ptr<Front> front_;
    std::unique_ptr<DeferredJobs> deferred_;  // loop thread; null once the connections are closed
    std::vector<std::unique_ptr<net::TcpListener>> listeners_;
    std::vector<std::shared_ptr<const Entrance>> entrances_;
    std::unique_ptr<QueryScheduler> queries_;
    std::unique_ptr<QueryScheduler> ingestion_;  // null without extra workers
    std::vector<std::thread> workers_;
    bool stopped_ = false;
};

}  // namespace belfry::http
