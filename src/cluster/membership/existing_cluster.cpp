#include "cluster/membership/existing_cluster.h"

#include "net/connection.h"
#include "net/sniff.h"

#include <mutex>

namespace belfry::cluster {
namespace {

/// Hands a connection from another node to the links, and closes any other.
class LinkAcceptor final : public net::StreamHandler {
  public:
    LinkAcceptor(net::Connection& connection, Links& links) : connection_(connection), links_(links) {}

    void on_bytes(std::string_view bytes) override {
        received_ += bytes;
        const net::FirstBytes first = net::sniff(received_);
        if (first == net::FirstBytes::need_more) return;
        if (first != net::FirstBytes::cluster_link) return connection_.close();
        if (const int socket = connection_.give_away(); socket >= 0)
            links_.take(socket, received_.substr(net::LINK_PREFACE.size()));
    }
    void on_end() override { connection_.close(); }
    void on_written() override {}
    void on_deadline() override {}
    void on_closed() override {}

  private:
    net::Connection& connection_;  // owns this
    Links& links_;                 // outlives this
    std::string received_;
};

}  // namespace

Result<LinkListener> LinkListener::open(Links& links, const net::Address& listen) {
    const auto accept = [&links](const std::shared_ptr<net::Connection>& connection) {
        connection->set_handler(std::make_unique<LinkAcceptor>(*connection, links));
        connection->start_reading();
    };
    LinkListener out;
    out.loop = TRY(net::Loop::start("cluster-detect"));
    out.listener = TRY(net::TcpListener::open(*out.loop, listen, accept));
    return out;
}

Result<std::optional<Greeting>> detect_existing_cluster(Links::Parts node,
                                                        const net::Address& listen,
                                                        const std::function<Result<bool>()>& keep_waiting) {
    std::mutex mutex;  // guards member
    std::optional<Greeting> member;
    node.admits = [&](const Greeting& caller) -> Status {
        const std::lock_guard lock(mutex);
        if (!caller.cluster.empty()) member = caller;  // a node that wants to join has no cluster yet
        return make_error(Code::unavailable, "this node is not a member of a cluster yet");
    };
    const auto links = TRY(Links::start(std::move(node)));
    const LinkListener listener = TRY(LinkListener::open(*links, listen));
    while (true) {
        const bool waits = TRY(keep_waiting());
        const std::lock_guard lock(mutex);
        if (member || !waits) return member;
    }
}

}  // namespace belfry::cluster
