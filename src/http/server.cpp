#include "http/server.h"

#include "base/log.h"
#include "http/body_limits.h"
#include "http/deferred.h"
#include "http/dispatcher.h"
#include "http/front.h"
#include "http/http1_connection.h"
#include "http/live_body.h"
#include "http/message.h"
#include "http/query_scheduler.h"
#include "http/runner.h"
#include "http/stats.h"
#include "net/listener.h"
#include "net/loop.h"

#include <future>

#include <pthread.h>
#include <sys/resource.h>

namespace belfry::http {
namespace {

constexpr uint64_t WORKERS_MIN = 4;
constexpr uint64_t RESERVED_WORKERS = 2;
/// Files that are not connections: stores, segments, the log.
constexpr uint64_t FILES_RESERVED = 1024;
/// Fewer than this and a small fleet of agents is turned away.
constexpr uint64_t CONNECTIONS_EXPECTED = 1000;

/// Raises the soft limit of open files to the hard one; returns how many there may be.
uint64_t raise_file_limit() {
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return 1024;
    if (limit.rlim_cur < limit.rlim_max) {
        rlimit wanted = limit;
        wanted.rlim_cur = limit.rlim_max;
        if (::setrlimit(RLIMIT_NOFILE, &wanted) == 0) limit = wanted;
    }
    return limit.rlim_cur;
}

/// For a job that `Dispatcher::query_tenant` has routed.
bool is_ingestion(const Job& job) {
    return job.upload || (job.match && job.match->route != nullptr && job.match->route->access == Access::ingest);
}

}  // namespace

uint64_t configured_workers(const HttpConfig& config) {
    if (config.workers > 0) return config.workers;
    return std::max(WORKERS_MIN, uint64_t{2} * std::thread::hardware_concurrency()) + RESERVED_WORKERS;
}

Server::Server(const Parts& parts) : parts_(parts), proxies_(parts.proxy_programs, parts.clock) {}

Result<std::unique_ptr<Server>> Server::start(const Parts& parts) {
    std::unique_ptr<Server> out(new Server(parts));
    const uint64_t files = raise_file_limit();
    const uint64_t for_connections = files > 2 * FILES_RESERVED ? files - FILES_RESERVED : files / 2;
    const uint64_t connections_max = std::min(parts.config.connections_max, for_connections);
    if (connections_max < CONNECTIONS_EXPECTED)
        log_warn("http", "the open file limit allows few connections; raise it",
                 {{"connections_max", connections_max}, {"open_files", files}});
    out->loop_ = TRY(net::Loop::start("http-loop"));
    out->dispatcher_ = std::make_unique<Dispatcher>(
        Dispatcher::Parts{parts.config, out->parts_.policy, parts.router, parts.authenticator, parts.files, parts.clock,
                          out->proxies_, parts.reserve_memory, out->parts_.body_limits});
    out->front_ = std::make_unique<Front>(parts.config, connections_max, parts.clock);
    out->front_->limits_of_route = [&config = parts.config, &router = parts.router, &rules = out->parts_.body_limits](
                                       const RequestHead& head, const Entrance& entrance) {
        const Route* route = router.find(head.method, entrance.path_prefix, head.path).route;
        if (route == nullptr) return Front::BodyLimits{config.body_bytes_max};
        return Front::BodyLimits{body_limit_of(*route, config, rules).sent_bytes, route->options.long_body,
                                 !route->options.allows_slow_upload};
    };
    out->loop_->run([&] { out->deferred_ = std::make_unique<DeferredJobs>(*out->loop_, *out->front_); });
    out->front_->tls = parts.tls;
    out->front_->take_link = parts.take_link;
    out->front_->links_only = parts.links_only;
    const uint64_t workers = configured_workers(parts.config);
    // Even with the scheduler's reserved slot in use, a worker is left for ingestion and probes.
    out->queries_ = std::make_unique<QueryScheduler>(QueryScheduler::Limits{
        .slots = workers > WORKERS_MIN ? workers - RESERVED_WORKERS : workers, .waiting_max = parts.config.queue_max});
    const uint64_t ingestion_slots = parts.extra_workers > 0 ? workers + parts.extra_workers : 0;
    if (ingestion_slots > 0)
        out->ingestion_ = std::make_unique<QueryScheduler>(
            QueryScheduler::Limits{.slots = ingestion_slots, .waiting_max = parts.config.queue_max});
    for (uint64_t i = 0; i < workers + ingestion_slots; ++i)
        out->workers_.emplace_back([server = out.get()] { server->work(); });
    return out;
}

Server::~Server() {
    stop();
}

Result<std::shared_ptr<const Entrance>> Server::open(Entrance wanted) {
    if (parts_.policy.auth_off && !wanted.address.is_loopback())
        return make_error(Code::invalid,
                          "listen on {} with auth off: auth may be off only while every listener is on loopback",
                          wanted.address.to_string());
    auto entrance = std::make_shared<Entrance>(std::move(wanted));
    const auto accept = [this, entrance](const std::shared_ptr<net::Connection>& connection) {
        if (front_->draining() || !front_->make_room()) return connection->close();
        connection->set_handler(std::make_unique<Http1Connection>(*connection, *front_, entrance));
        connection->start_reading();
    };
    auto listener = TRY(net::TcpListener::open(*loop_, entrance->address, accept));
    entrance->address = listener->address();
    listeners_.push_back(std::move(listener));
    entrances_.push_back(entrance);
    return std::shared_ptr<const Entrance>(entrance);
}

/// One worker's life: a request at a time.
void Server::work() {
    ::pthread_setname_np(::pthread_self(), "http-worker");
    Runner runner([this](Job& job) { return dispatcher_->answer(job); }, [this] { return front_->draining(); },
                  parts_.config.idle_timeout_ms);
    while (auto next = front_->jobs.pop()) {
        queue_depth.set(static_cast<double>(front_->jobs.depth() + (ingestion_ ? ingestion_->waiting_count() : 0)));
        if (auto tenant = dispatcher_->query_tenant(**next))
            run_scheduled(runner, *queries_, *std::move(tenant), *std::move(next));
        else if (ingestion_ && is_ingestion(**next))
            run_scheduled(runner, *ingestion_, "", *std::move(next));
        else
            run(runner, *std::move(next));
    }
}

void Server::run_scheduled(Runner& runner, QueryScheduler& scheduler, std::string tenant, std::unique_ptr<Job> job) {
    QueryScheduler::Submitted submitted = scheduler.submit({std::move(tenant), std::move(job)});
    if (submitted.shed) {
        submitted.shed->is_shed = true;
        run(runner, std::move(submitted.shed));
    }
    for (auto query = std::move(submitted.started); query;) {
        run(runner, std::move(query->job));
        query = scheduler.finish(query->tenant);
        if (query) query->job->identity.reset();  // its credential may have been revoked while it waited
    }
}

void Server::run(Runner& runner, std::unique_ptr<Job> job) {
    queue_duration.observe_ns(parts_.clock.monotonic_ns() - job->ready_ns);
    // a stream that was reset while it waited needs no answer; HTTP/1 clients may close their side and still read
    const bool given_up = job->stream != 0 && job->disconnected && job->disconnected->load(std::memory_order_relaxed);
    const bool is_live = job->more.target<LiveBody>() != nullptr;
    std::optional<Reply> made = given_up    ? Reply{}
                                : is_live   ? next_live_part(*job, front_->draining())
                                : job->more ? next_part(std::move(job->more), job->chunked)
                                            : runner.run(*job);
    if (!made || (job->deferred && !given_up)) {
        defer_job(std::move(job));
        return;
    }
    auto reply = std::make_shared<Reply>(*std::move(made));
    reply->stream = job->stream;
    request_duration.observe_ns(parts_.clock.monotonic_ns() - job->ready_ns);
    const std::weak_ptr<net::Connection> weak = std::move(job->connection);
    job.reset();  // its memory is free before the loop hears of it
    loop_->post([this, weak, reply] {
        front_->job_done();
        const auto connection = weak.lock();
        if (connection && !connection->closing())
            static_cast<FrontConnection*>(connection->handler())->reply(std::move(*reply));
    });
}

void Server::defer_job(std::unique_ptr<Job> job) {
    loop_->post([this, held = std::make_shared<std::unique_ptr<Job>>(std::move(job))] {
        front_->job_done();
        if (deferred_) deferred_->add(std::move(*held));
    });
}

void Server::stop() {
    if (stopped_) return;
    stopped_ = true;
    listeners_.clear();
    if (front_ == nullptr) return;
    std::promise<void> drained;
    // runs on the loop: looks every few milliseconds until nobody is busy or the time is up
    std::unique_ptr<net::Timer> timer;
    loop_->run([&] {
        front_->drain();
        const int64_t until_ms = loop_->now_ms() + parts_.config.drain_ms;
        const auto look = [this, &drained, &timer, until_ms] {
            front_->close_stalled();
            if (front_->busy() > 0 && loop_->now_ms() < until_ms) return;
            front_->close_all();
            deferred_.reset();
            timer.reset();
            drained.set_value();
        };
        timer = std::make_unique<net::Timer>(*loop_, look);
        timer->every(5);
    });
    drained.get_future().wait();
    front_->jobs.close();
    for (std::thread& worker : workers_)
        worker.join();
    loop_.reset();
}

}  // namespace belfry::http
