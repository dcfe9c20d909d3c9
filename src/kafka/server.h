#pragma once

#include "kafka/session.h"
#include "net/listener.h"
#include "net/loop.h"

#include <atomic>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

namespace belfry::kafka {

/// Kafka's port. Each connection has a thread: most of its requests wait, for a disk, for records or for others.
class Server {
  public:
    /// `service` outlives it.
    [[nodiscard]] static Result<std::unique_ptr<Server>> open(Service& service);
    ~Server();  // like stop()
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    [[nodiscard]] const net::Address& address() const { return listener_->address(); }
    /// About once a second: frees what ended connections have left, and closes those with a revoked credential. On a node
    /// that has known no leader for some seconds it closes all, because clients keep asking the broker they are connected to.
    void tick();
    void stop();

  private:
    explicit Server(Service& service) : service_(service), memory_(service.broker.config().waiting_bytes_max) {}
    void accept(net::Connection& connection);
    void close_revoked();
    void close_all();
    void check_leader();
    [[nodiscard]] bool has_leader() const { return !service_.cluster || service_.cluster().leader >= 0; }

    struct Connection {
        std::thread thread;
        std::shared_ptr<Session> session;  // while it runs
        std::string tenant;
        int socket = -1;
        bool ended = false;
    };
    void serve(Connection& connection, Client client);
    /// False if the connection exceeds its tenant's share of `kafka.connections_max`.
    [[nodiscard]] bool admit(Connection& connection, const std::string& tenant);

    Service& service_;
    RequestMemory memory_;
    std::optional<int64_t> leaderless_since_ms_;  // of the thread that ticks
    std::atomic<bool> isolated_{false};
    std::mutex mutex_;  // guards connections_
    std::list<Connection> connections_;
    std::unique_ptr<net::Loop> loop_;
    std::unique_ptr<net::TcpListener> listener_;
};

}  // namespace belfry::kafka
