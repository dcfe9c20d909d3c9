#include "cluster/links.h"

#include "base/backoff.h"
#include "base/log.h"
#include "cluster/link.h"
#include "cluster/link_stats.h"
#include "http/secret_tls.h"
#include "net/loop.h"
#include "net/sniff.h"

#include <unistd.h>

#include <map>
#include <mutex>

namespace belfry::cluster {
namespace {

/// How the pauses after a lost link begin anew: it has been open for so long.
constexpr int64_t STEADY_MS = 5'000;

}  // namespace

struct Links::Impl final : LinkOwner {
    /// Another node, as this one connects to it.
    struct Other {
        Peer peer;
        Link* link = nullptr;     // being made or open
        bool connecting = false;  // `link` has not greeted yet
        Backoff pauses{PAUSE_MIN_MS, PAUSE_MAX_MS};
        std::unique_ptr<net::Timer> again;
        int64_t opened_ms = 0;
        std::string logged;  // the error that the log has already
    };

    explicit Impl(Parts p) : parts(std::move(p)), desk(parts.call_threads) {}

    // on the loop
    void set_peers(const std::vector<Peer>& peers);
    void connect(Other& other);
    void lost(Other& other, const std::string& why);
    [[nodiscard]] std::string first_words() const;
    [[nodiscard]] Other* other_of(const Link& link);
    [[nodiscard]] Status look_at(const Greeting& greeting) const;
    void change_state(NodeId node, const std::function<void(LinkState&)>& change);

    Status on_greeting(Link& link, const Greeting& greeting) override;
    void on_message(Link& link, Channel channel, std::string message) override;
    void on_call(Link& link, uint32_t id, std::string call) override;
    void on_answer(Link& link, uint32_t id, std::string answer) override;
    void on_link_closed(Link& link) override;

    const Parts parts;
    std::unique_ptr<http::SecretTls> tls;
    WaitingCalls waiting;
    std::map<NodeId, std::unique_ptr<Other>> others;  // loop
    std::map<NodeId, Link*> accepted;                 // loop; the newest of each node
    std::map<Channel, Receive> receivers;             // loop
    mutable std::mutex mutex;                         // guards states
    std::map<NodeId, LinkState> states;
    CallDesk desk;
    std::unique_ptr<net::Loop> loop;
};

std::string Links::Impl::first_words() const {
    Greeting greeting = parts.self;
    greeting.clock_ms = parts.clock.now_ms();
    std::string out;
    put_piece(out, {.kind = PieceKind::greeting}, encode_greeting(greeting));
    return out;
}

void Links::Impl::change_state(NodeId node, const std::function<void(LinkState&)>& change) {
    const std::lock_guard lock(mutex);
    if (const auto found = states.find(node); found != states.end()) change(found->second);
}

void Links::Impl::set_peers(const std::vector<Peer>& peers) {
    std::map<NodeId, std::unique_ptr<Other>> before;
    before.swap(others);
    for (const Peer& peer : peers) {
        if (peer.node == parts.self.node) continue;
        auto& other = others[peer.node];
        if (const auto known = before.find(peer.node); known != before.end() && known->second->peer == peer) {
            other = std::move(known->second);
            before.erase(known);
            continue;
        }
        other = std::make_unique<Other>();
        other->peer = peer;
        other->again = std::make_unique<net::Timer>(*loop, [this, &at = *other] { connect(at); });
        other->again->once(0);
    }
    {
        const std::lock_guard lock(mutex);
        std::erase_if(states, [&](const auto& state) { return !others.contains(state.first); });
        for (const auto& [node, other] : others) {
            states[node].node = node;
            states[node].address = other->peer.address;
        }
    }
    for (const auto& [node, other] : before) {
        waiting.broken(node, make_error(Code::unavailable, "node {} is no longer available", node));
        if (other->link != nullptr) other->link->close("the node changed its address or is no longer a member");
    }
}

void Links::Impl::connect(Other& other) {
    if (other.link != nullptr) return;
    const auto begin = [this](net::Connection& connection, const Status& done) {
        if (!done.ok()) return static_cast<Link*>(connection.handler())->close(done.error().message);
        connection.write({std::string(net::LINK_PREFACE), {}, {}});
        connection.encrypt(tls->connect(first_words()), {});
        connection.start_reading();
    };
    const auto connection = net::Connection::connect(*loop, other.peer.address, begin);
    auto link = std::make_unique<Link>(*connection, *this, true);
    other.link = link.get();
    other.connecting = true;
    connection->set_handler(std::move(link));
}

void Links::Impl::lost(Other& other, const std::string& why) {
    const int64_t now_ms = loop->now_ms();
    if (!other.connecting && now_ms - other.opened_ms > STEADY_MS) {
        other.pauses.succeeded();
        other.logged.clear();
    }
    const int64_t pause_ms = other.pauses.failed(now_ms, why);
    // who has connected to this node opens its port in a moment
    other.again->once(accepted.contains(other.peer.node) ? PAUSE_MIN_MS : pause_ms);
    const std::string reason = why.empty() ? "the connection failed, or the cluster secrets differ" : why;
    change_state(other.peer.node, [&](LinkState& state) {
        state.open = false;
        state.error = reason;
    });
    waiting.broken(other.peer.node, make_error(Code::unavailable, "node {}: {}", other.peer.node, reason));
    if (other.logged == reason) return;
    other.logged = reason;
    log_warn("cluster", other.connecting ? "cannot connect to a node" : "lost the connection to a node",
             {{"node", other.peer.node == ASKED ? "?" : std::to_string(other.peer.node)},
              {"address", other.peer.address.to_string()},
              {"error", reason}});
}

Links::Impl::Other* Links::Impl::other_of(const Link& link) {
    for (const auto& [node, other] : others)
        if (other->link == &link) return other.get();
    return nullptr;
}

Status Links::Impl::look_at(const Greeting& greeting) const {
    const Greeting& self = parts.self;
    if (greeting.formats.oldest > self.formats.newest || greeting.formats.newest < self.formats.oldest)
        return make_error(Code::conflict, "Belfry versions {} and {} have no wire format in common", self.version,
                          greeting.version);
    if (!greeting.cluster.empty() && !self.cluster.empty() && greeting.cluster != self.cluster) {
        static LogLimiter limiter;
        if (uint64_t suppressed = 0; limiter.allow(&suppressed))
            log_warn("cluster", "rejected a node of another cluster that has the same secret; the two share no data",
                     {{"address", greeting.address}, {"cluster", greeting.cluster}, {"suppressed", suppressed}});
        return make_error(Code::conflict, "the nodes belong to different clusters: {} and {}", self.cluster,
                          greeting.cluster);
    }
    if (greeting.node != 0 && greeting.node == self.node)
        return make_error(Code::conflict, "two nodes have the ID {}", self.node);
    return parts.admits ? parts.admits(greeting) : Status();
}

Status Links::Impl::on_greeting(Link& link, const Greeting& greeting) {
    TRY(look_at(greeting));
    const int64_t ahead_ms = greeting.clock_ms - parts.clock.now_ms();
    if (std::abs(ahead_ms) > CLOCK_DIFFERENCE_MS)
        log_warn("cluster", "clock skew between nodes", {{"node", greeting.node}, {"ahead_ms", ahead_ms}});
    if (!link.connected_by_us()) {
        if (greeting.node == 0) return {};
        Link*& newest = accepted[greeting.node];
        // what the older connection still holds is from before
        if (newest != nullptr) newest->close("the node reconnected");
        newest = &link;
        if (const auto found = others.find(greeting.node); found != others.end() && found->second->link == nullptr)
            found->second->again->once(0);  // it is back
        return {};
    }
    Other* other = other_of(link);
    if (other == nullptr) return make_error(Code::conflict, "the connection is no longer needed");
    if (other->peer.node != ASKED && other->peer.node != greeting.node)
        return make_error(Code::conflict, "reached node {} at the address of node {}", greeting.node, other->peer.node);
    other->connecting = false;
    other->opened_ms = loop->now_ms();
    links_open.add(1);
    change_state(other->peer.node, [&](LinkState& state) {
        state.open = true;
        state.error.clear();
        state.clock_ahead_ms = ahead_ms;
        state.greeting = greeting;
    });
    return {};
}

void Links::Impl::on_message(Link& link, Channel channel, std::string message) {
    if (link.connected_by_us() || link.peer().node == 0)
        return link.close("received a message on the wrong connection");
    if (const auto found = receivers.find(channel); found != receivers.end())
        found->second(link.peer().node, std::move(message));
}

void Links::Impl::on_call(Link& link, uint32_t id, std::string call) {
    if (link.connected_by_us()) return link.close("received a call on the wrong connection");
    desk.take(link.peer().node, std::move(call), [this, id, weak = link.weak()](const Result<std::string>& answer) {
        auto message = std::make_shared<std::string>(encode_answer(answer));
        loop->post([id, weak, message] {
            const auto connection = weak.lock();
            if (connection && !connection->closing())
                static_cast<Link*>(connection->handler())->send(PieceKind::answer, id, std::move(*message));
        });
    });
}

void Links::Impl::on_answer(Link&, uint32_t id, std::string answer) {
    waiting.answered(id, decode_answer(answer));
}

void Links::Impl::on_link_closed(Link& link) {
    if (!link.connected_by_us()) {
        const auto found = accepted.find(link.peer().node);
        if (found != accepted.end() && found->second == &link) accepted.erase(found);
        return;
    }
    if (link.greeted()) links_open.add(-1);
    Other* other = other_of(link);
    if (other == nullptr) return;
    other->link = nullptr;
    if (link.greeted()) links_lost_total.at({std::to_string(other->peer.node)}).add();
    lost(*other, link.why_closed());
}

Links::Links(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Result<std::unique_ptr<Links>> Links::start(Parts parts) {
    auto impl = std::make_unique<Impl>(std::move(parts));
    impl->tls = TRY(http::SecretTls::open(impl->parts.secret).context("cluster secret"));
    impl->loop = TRY(net::Loop::start("cluster-links"));
    return std::unique_ptr<Links>(new Links(std::move(impl)));
}

Links::~Links() {
    impl_->loop->run([this] {
        impl_->receivers.clear();
        impl_->set_peers({});
    });
    impl_->desk.stop();  // its answers go to the loop
    impl_->loop.reset();
}

void Links::set_peers(std::vector<Peer> peers) {
    impl_->loop->run([&] { impl_->set_peers(peers); });
}

void Links::take(int socket, std::string received) {
    const bool taken = impl_->loop->post([this, socket, received = std::move(received)] {
        const auto connection = net::Connection::adopt(*impl_->loop, socket);
        if (!connection) return;
        connection->set_handler(std::make_unique<Link>(*connection, *impl_, false));
        connection->encrypt(impl_->tls->accept(impl_->first_words()), received);
        connection->start_reading();
    });
    if (!taken) ::close(socket);
}

void Links::send(NodeId to, Channel channel, std::string message) {
    impl_->loop->post([this, to, channel, message = std::make_shared<std::string>(std::move(message))] {
        const auto found = impl_->others.find(to);
        Link* link = found == impl_->others.end() ? nullptr : found->second->link;
        if (link == nullptr || !link->greeted() || link->unsent_bytes() > UNSENT_BYTES_MAX)
            return messages_dropped_total.add();
        link->send(PieceKind::message, static_cast<uint32_t>(channel), std::move(*message));
    });
}

void Links::on_message(Channel channel, Receive receive) {
    impl_->loop->run([&] {
        if (receive)
            impl_->receivers[channel] = std::move(receive);
        else
            impl_->receivers.erase(channel);
    });
}

Result<std::string> Links::call(NodeId to, Call call, std::string_view body, int64_t timeout_ms) {
    const auto [id, one] = impl_->waiting.begin(to);
    auto message = std::make_shared<std::string>(CallDesk::message_of(call, body));
    impl_->loop->post([this, to, id = id, message] {
        const auto found = impl_->others.find(to);
        Link* link = found == impl_->others.end() ? nullptr : found->second->link;
        if (link == nullptr || !link->greeted())
            return impl_->waiting.answered(id, make_error(Code::unavailable, "no connection to node {}", to));
        if (link->unsent_bytes() > UNSENT_BYTES_MAX)
            return impl_->waiting.answered(id, make_error(Code::try_again, "the send queue for node {} is full", to));
        link->send(PieceKind::call, id, std::move(*message));
    });
    return impl_->waiting.wait(id, one, timeout_ms);
}

CallDesk& Links::desk() {
    return impl_->desk;
}

NodeId Links::self() const {
    return impl_->parts.self.node;
}

std::vector<LinkState> Links::states() const {
    impl_->loop->run([this] {
        for (const auto& one : impl_->others) {
            if (one.second->link == nullptr) continue;
            const int64_t round_trip_ms = one.second->link->round_trip_ms();
            impl_->change_state(one.first, [&](LinkState& state) { state.round_trip_ms = round_trip_ms; });
        }
    });
    const std::lock_guard lock(impl_->mutex);
    std::vector<LinkState> out;
    for (const auto& [node, state] : impl_->states)
        out.push_back(state);
    return out;
}

}  // namespace belfry::cluster
