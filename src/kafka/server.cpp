#include "kafka/server.h"

#include "base/log.h"
#include "kafka/stats.h"
#include "net/connection.h"
#include "queue/tenant_share.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

namespace belfry::kafka {
namespace {

constexpr timeval SEND_TIMEOUT{60, 0};        // for a client that does not read
constexpr int64_t LEADERLESS_MS_MAX = 2'000;  // longer than an election

void report_connection_limit(uint64_t limit) {
    static LogLimiter limiter;
    refused.at({"too_many"}).add();
    uint64_t suppressed = 0;
    if (limiter.allow(&suppressed))
        log_warn("kafka", "rejected a connection because kafka.connections_max is reached",
                 {{"limit", limit}, {"suppressed", suppressed}});
}

bool prepare(int socket) {
    const int flags = ::fcntl(socket, F_GETFL);
    const int on = 1;
    return flags >= 0 && ::fcntl(socket, F_SETFL, flags & ~O_NONBLOCK) == 0 &&
           ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0 &&
           ::setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &SEND_TIMEOUT, sizeof SEND_TIMEOUT) == 0;
}

}  // namespace

Result<std::unique_ptr<Server>> Server::open(Service& service) {
    std::unique_ptr<Server> out(new Server(service));
    out->loop_ = TRY(net::Loop::start("kafka"));
    out->listener_ = TRY(net::TcpListener::open(
        *out->loop_, TRY(net::Address::parse(service.broker.config().listen)),
        [server = out.get()](const std::shared_ptr<net::Connection>& connection) { server->accept(*connection); }));
    return out;
}

Server::~Server() {
    stop();
}

void Server::accept(net::Connection& connection) {
    Client client{.rights = {}, .peer = connection.peer(), .local = connection.local()};
    if (client.peer.is_loopback()) client.local_peer = std::make_shared<http::LocalPeer>(client.peer, client.local);
    const std::lock_guard lock(mutex_);
    const auto open = std::ranges::count(connections_, false, &Connection::ended);  // the others go with the next tick
    if (static_cast<uint64_t>(open) >= service_.broker.config().connections_max) {
        report_connection_limit(service_.broker.config().connections_max);
        connection.close();
        return;
    }
    const int socket = connection.give_away();
    if (socket < 0) return;
    if (!prepare(socket)) {
        ::close(socket);
        return;
    }
    connections_.emplace_back();
    const auto entry = std::prev(connections_.end());
    entry->socket = socket;
    auto run = [this, entry, client = std::move(client)]() mutable { serve(*entry, std::move(client)); };
    try {
        entry->thread = std::thread(std::move(run));
    } catch (const std::system_error&) {  // the machine, or what this process may have of it, has no room for one more
        refused.at({"too_many"}).add();
        ::close(socket);
        connections_.pop_back();
    }
}

bool Server::admit(Connection& connection, const std::string& tenant) {
    const std::lock_guard lock(mutex_);
    connection.tenant = tenant;
    queue::SharedUse use{.own = 1, .limit = service_.broker.config().connections_max};
    for (const Connection& other : connections_) {
        if (other.ended || &other == &connection) continue;
        ++use.total;
        use.own += other.tenant == tenant ? 1 : 0;
    }
    if (!use.rejects(tenant)) return true;
    refused.at({"tenant_share"}).add();
    return false;
}

void Server::serve(Connection& connection, Client client) {
    ::pthread_setname_np(::pthread_self(), "kafka-client");
    connections_now.add(1);
    // The rights of an anonymous client. Proxy detection reads /proc, so this cannot run on the loop.
    if (Result<Rights> rights = service_.sign_in("", "", client); rights.ok()) client.rights = *std::move(rights);
    const auto session =
        std::make_shared<Session>(service_, memory_, connection.socket, std::move(client),
                                  [&](const std::string& tenant) { return admit(connection, tenant); });
    {
        const std::lock_guard lock(mutex_);
        connection.session = session;
    }
    if (isolated_ && !has_leader())
        refused.at({"no_leader"}).add();
    else
        session->run();
    connections_now.add(-1);
    const std::lock_guard lock(mutex_);
    ::close(connection.socket);
    connection.session = nullptr;
    connection.ended = true;
}

void Server::close_revoked() {
    std::set<std::shared_ptr<Session>> sessions;
    {
        const std::lock_guard lock(mutex_);
        for (const Connection& one : connections_)
            if (one.session) sessions.insert(one.session);
    }
    std::erase_if(sessions, [](const auto& session) { return !session->is_revoked(); });
    if (sessions.empty()) return;
    const std::lock_guard lock(mutex_);
    for (const Connection& one : connections_)
        if (sessions.contains(one.session)) ::shutdown(one.socket, SHUT_RDWR);
}

void Server::close_all() {
    const std::lock_guard lock(mutex_);
    for (const Connection& one : connections_)
        if (!one.ended) ::shutdown(one.socket, SHUT_RDWR);
}

void Server::check_leader() {
    if (has_leader()) {
        leaderless_since_ms_.reset();
        isolated_ = false;
        return;
    }
    const int64_t now_ms = service_.broker.clock().monotonic_ms();
    const int64_t since_ms = leaderless_since_ms_.value_or(now_ms);
    leaderless_since_ms_ = since_ms;
    if (now_ms - since_ms < LEADERLESS_MS_MAX) return;
    if (!isolated_.exchange(true))
        log_warn("kafka",
                 "no leader for topics is reachable; closing client connections so that clients try other nodes");
    close_all();
}

void Server::tick() {
    close_revoked();
    check_leader();
    std::list<Connection> ended;
    {
        const std::lock_guard lock(mutex_);
        for (auto at = connections_.begin(); at != connections_.end();) {
            const auto next = std::next(at);
            if (at->ended) ended.splice(ended.end(), connections_, at);
            at = next;
        }
    }
    for (Connection& one : ended)
        one.thread.join();
}

void Server::stop() {
    listener_.reset();
    loop_.reset();
    service_.stop.request_stop();
    service_.groups.stop();
    close_all();
    for (Connection& one : connections_)
        one.thread.join();
    connections_.clear();
}

}  // namespace belfry::kafka
