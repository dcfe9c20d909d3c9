#include "fleet/agent_client.h"

#include "base/backoff.h"
#include "base/jitter.h"
#include "base/log.h"
#include "fleet/channel_message.h"
#include "fleet/task_runner.h"
#include "http/web_socket_client.h"

#include <algorithm>

namespace belfry::fleet {
namespace {

constexpr int64_t HEARTBEAT_MS_MIN = 100;
constexpr int64_t HEARTBEAT_MS_MAX = 300'000;

}  // namespace

Result<std::unique_ptr<AgentClient>> AgentClient::start(Parts parts) {
    std::unique_ptr<AgentClient> client(new AgentClient(std::move(parts)));
    if (client->stopping_.fd() < 0 || client->has_output_.fd() < 0) return errno_error("eventfd", errno);
    client->heartbeat_thread_ = std::thread(&AgentClient::send_heartbeats, client.get());
    if (client->parts_.facts.runs_scripts)
        client->channel_thread_ = std::thread(&AgentClient::keep_channel, client.get());
    return client;
}

AgentClient::~AgentClient() {
    stopping_.raise();
    for (std::thread* thread : {&heartbeat_thread_, &channel_thread_})
        if (thread->joinable()) thread->join();
}

std::string AgentClient::problem() const {
    const std::lock_guard lock(mutex_);
    return heartbeat_problem_.empty() ? channel_problem_ : heartbeat_problem_;
}

void AgentClient::report(std::string& problem, std::string_view what, const std::string& error) {
    if (stopping_.wait(0)) return;
    const bool fails = !error.empty();
    std::unique_lock lock(mutex_);
    const bool failed_before =
        !std::exchange(problem, fails ? fmt::format("the {} fails: {}", what, error) : "").empty();
    lock.unlock();
    if (fails && !failed_before)
        log_warn("fleet", "cannot reach the server; retrying", {{"for", what}, {"error", error}});
    if (!fails && failed_before) log_info("fleet", "reconnected to the server", {{"for", what}});
}

void AgentClient::send_heartbeats() {
    http::FetchConnection connection(parts_.clock, parts_.server.url, parts_.server.connection(), stopping_.fd());
    Backoff backoff(BACKOFF_MS_MIN, BACKOFF_MS_MAX);
    int64_t interval_ms = HEARTBEAT_MS_MAX;
    for (int64_t pause_ms = 0; !stopping_.wait(pause_ms);) {
        const Result<int64_t> sent = send_heartbeat(connection);
        report(heartbeat_problem_, "heartbeat", sent.ok() ? "" : sent.error().message);
        if (sent.ok()) {
            backoff.succeeded();
            interval_ms = *sent;
            pause_ms = std::exchange(has_backlog_, false) ? HEARTBEAT_MS_MIN : interval_ms;
        } else {
            connection.close();  // a load balancer or DNS may lead to another node
            // A longer pause would make a new leader mark this agent as silent.
            pause_ms = with_jitter(std::min(backoff.failed(parts_.clock.monotonic_ms(), {}), interval_ms));
        }
    }
}

Result<int64_t> AgentClient::send_heartbeat(http::FetchConnection& connection) {
    Heartbeat heartbeat{.agent = parts_.facts, .started_ms = started_ms_};
    parts_.describe(heartbeat);
    if (const std::lock_guard lock(mutex_); heartbeat.problem.empty()) heartbeat.problem = channel_problem_;
    heartbeat.sent_ms = parts_.clock.now_ms();
    const std::string body = heartbeat.to_json();
    http::FetchRequest request = TRY(parts_.server.request(HEARTBEAT_PATH));
    request.method = "POST";
    request.headers.emplace_back("Content-Type", "application/json");
    request.body = body;
    request.body_bytes_max = TASK_BYTES_MAX;
    const http::FetchResponse response = TRY(connection.send(request));
    if (response.status / 100 == 4) is_registered_ = false;
    // Nobody could change or stop the monitors of an agent that is locked out.
    if (response.status == 401 || response.status == 403 || response.status == 409) parts_.assign({});
    // An older server has no registry, but accepts this agent's telemetry.
    if (response.status == 404 || response.status == 405) return BACKOFF_MS_MAX;
    if (response.status != 200) return rejection_of(response);
    // Another server's 200 must not discard the monitors or their results.
    const Result<JsonView> parsed = JsonView::parse(response.body);
    if (!parsed.ok() || !parsed->has("heartbeat_ms"))
        return make_error(Code::unavailable, "HTTP 200 (not from Belfry)");
    const JsonView& json = *parsed;
    if (!is_registered_.exchange(true)) has_registered_.raise();
    if (parts_.acknowledge && !heartbeat.results.empty()) parts_.acknowledge(heartbeat.results.back().sequence);
    has_backlog_ = heartbeat.results.size() == HEARTBEAT_RESULTS_MAX;
    if (parts_.facts.runs_monitors) {
        std::vector<Monitor> monitors;
        const JsonView list = json.get("monitors");
        for (size_t i = 0; i < std::min(list.size(), MONITORS_MAX); ++i)
            if (Result<Monitor> monitor = Monitor::from_assignment(list.at(i)); monitor.ok())
                monitors.push_back(*std::move(monitor));
        parts_.assign(monitors);
    }
    return std::clamp(json.int_or("heartbeat_ms", BACKOFF_MS_MAX), HEARTBEAT_MS_MIN, HEARTBEAT_MS_MAX);
}

void AgentClient::keep_channel() {
    Backoff backoff(BACKOFF_MS_MIN, BACKOFF_MS_MAX);
    for (int64_t pause_ms = 0; !stopping_.wait(pause_ms);) {
        if (!is_registered_) {
            pollfd flags[] = {{has_registered_.fd(), POLLIN, 0}, {stopping_.fd(), POLLIN, 0}};
            ::poll(flags, 2, BACKOFF_MS_MAX);
            has_registered_.clear();
            pause_ms = 0;
            continue;
        }
        const int64_t began_ms = parts_.clock.monotonic_ms();
        const Status ended = serve_channel();
        report(channel_problem_, "script channel", ended.error().message);
        const int64_t now_ms = parts_.clock.monotonic_ms();
        if (now_ms - began_ms > BACKOFF_MS_MAX) backoff.succeeded();
        pause_ms = with_jitter(backoff.failed(now_ms, {}));
    }
}

Status AgentClient::serve_channel() {
    using Kind = http::SocketMessage::Kind;
    http::FetchConnection connection(parts_.clock, parts_.server.url, parts_.server.connection(), stopping_.fd());
    http::WebSocketClient socket(connection, TASK_BYTES_MAX);
    const http::FetchRequest request =
        TRY(parts_.server.request(fmt::format("{}?id={}", CHANNEL_PATH, parts_.facts.id)));
    const http::FetchResponse response = TRY(socket.upgrade(request));
    if (response.status != 101) return rejection_of(response);
    report(channel_problem_, "script channel", "");
    TaskRunner runner(parts_.handler, has_output_);
    int64_t heard_ms = parts_.clock.monotonic_ms();
    int64_t next_ping_ms = heard_ms + PING_MS;
    while (true) {
        const std::vector<http::SocketMessage> messages =
            TRY(socket.receive(next_ping_ms - parts_.clock.monotonic_ms(), has_output_.fd()));
        const int64_t now_ms = parts_.clock.monotonic_ms();
        if (!messages.empty()) heard_ms = now_ms;
        if (now_ms - heard_ms > CHANNEL_SILENCE_MS)
            return make_error(Code::timeout, "the server does not respond to pings");
        for (const http::SocketMessage& message : messages)
            if (message.kind == Kind::binary) runner.receive(message.bytes);
        if (now_ms >= next_ping_ms) {
            TRY(socket.send(Kind::ping, "", CHANNEL_SILENCE_MS));
            next_ping_ms = now_ms + PING_MS;
        }
        has_output_.clear();
        for (const std::string& message : runner.take())
            TRY(socket.send(Kind::binary, message, CHANNEL_SILENCE_MS));
    }
}

}  // namespace belfry::fleet
