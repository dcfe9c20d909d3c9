#include "cluster/links/links.h"

#include "base/backoff.h"
#include "base/log.h"
#include "cluster/links/link.h"
#include "cluster/links/node_address.h"
#include "cluster/links/stats.h"
#include "http/secret_tls.h"
#include "net/loop.h"
#include "net/sniff.h"
#include "raft/worker.h"

#include <unistd.h>

#include <map>
#include <mutex>

namespace belfry::cluster {
namespace {

/// How the pauses after a lost link begin anew: it has been open for so long.
constexpr int64_t STEADY_MS = 5'000;

bool is_placeholder(NodeId node) {
    return node > Links::ASKED - Links::ASKED_COUNT;
}

bool lists(const std::vector<NodeId>& nodes, NodeId node) {
    return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
}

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
        std::string logged;                     // the error that the log has already
        bool listed = true;                     // by `set_peers`; otherwise only its handshake is known
        std::optional<net::Address> announced;  // in its last handshake
        net::Address dialed;                    // of the current attempt
        size_t attempts = 0;                    // since its last handshake
        uint64_t lookup = 0;                    // the DNS lookup in progress; 0: none

        [[nodiscard]] const net::Address& address() const { return announced ? *announced : peer.address; }
    };

    explicit Impl(Parts p) : parts(std::move(p)), rpc(parts.call_threads), resolver(parts.clock) {}

    // on the loop
    void set_peers(const std::vector<Peer>& peers);
    Other& add(const Peer& peer);
    void drop(NodeId node);
    void learn_address(const Greeting& greeting);
    [[nodiscard]] net::Address next_address(Other& other) const;
    void connect(Other& other);
    void resolve(Other& other);
    void on_resolved(Other& other, const Result<std::vector<net::Address>>& found);
    void dial(Other& other, const net::Address& address);
    void lost(Other& other, const std::string& why);
    [[nodiscard]] std::string first_words(NodeId to) const;
    [[nodiscard]] Other* other_of(const Link& link);
    [[nodiscard]] Status look_at(const Greeting& greeting) const;
    [[nodiscard]] Status check_not_duplicate(const Greeting& greeting);
    void change_state(NodeId node, const std::function<void(LinkState&)>& change);

    Status on_greeting(Link& link, const Greeting& greeting) override;
    void on_message(Link& link, Channel channel, std::string message) override;
    void on_call(Link& link, uint32_t id, std::string call) override;
    void on_answer(Link& link, uint32_t id, std::string answer) override;
    void on_link_closed(Link& link) override;

    const Parts parts;
    std::unique_ptr<http::SecretTls> tls;
    PendingCalls waiting;
    std::map<NodeId, std::unique_ptr<Other>> others;            // loop
    std::map<NodeId, Link*> accepted;                           // loop; the newest of each node
    std::map<Channel, Receive> receivers;                       // loop
    std::vector<NodeId> removed;                                // loop
    std::map<std::string, std::vector<net::Address>> resolved;  // loop; the last result for each name
    uint64_t lookups = 0;                                       // loop
    std::atomic<bool> closing{false};
    mutable std::mutex mutex;  // guards states
    std::map<NodeId, LinkState> states;
    RpcServer rpc;
    std::unique_ptr<net::Loop> loop;
    Worker resolver;  // started by the first lookup
};

std::string Links::Impl::first_words(NodeId to) const {
    Greeting greeting = parts.self;
    greeting.to = is_placeholder(to) ? 0 : to;
    greeting.removed = removed;
    greeting.clock_ms = parts.clock.now_ms();
    std::string out;
    put_piece(out, {.kind = PieceKind::greeting}, encode_greeting(greeting));
    return out;
}

void Links::Impl::change_state(NodeId node, const std::function<void(LinkState&)>& change) {
    const std::lock_guard lock(mutex);
    if (const auto found = states.find(node); found != states.end()) change(found->second);
}

Links::Impl::Other& Links::Impl::add(const Peer& peer) {
    Other& other = *(others[peer.node] = std::make_unique<Other>());
    other.peer = peer;
    other.again = std::make_unique<net::Timer>(*loop, [this, &other] { connect(other); });
    other.again->once(0);
    const std::lock_guard lock(mutex);
    states[peer.node] = {.node = peer.node, .address = peer.address};
    return other;
}

void Links::Impl::drop(NodeId node) {
    const std::unique_ptr<Other> other = std::move(others.at(node));
    others.erase(node);
    {
        const std::lock_guard lock(mutex);
        states.erase(node);
    }
    waiting.broken(node, make_error(Code::unavailable, "node {} is no longer available", node));
    if (other->link != nullptr) other->link->close("the node is no longer a member");
}

void Links::Impl::set_peers(const std::vector<Peer>& peers) {
    std::vector<NodeId> gone;
    for (const auto& [node, other] : others)
        if (other->listed || closing) gone.push_back(node);
    for (const Peer& peer : peers) {
        if (peer.node == parts.self.node) continue;
        std::erase(gone, peer.node);
        Other& other = others.contains(peer.node) ? *others[peer.node] : add(peer);
        other.listed = true;
        if (other.peer == peer) continue;
        // An open link has reached the right node, so it stays open.
        other.peer = peer;
        other.attempts = 0;
        if (other.link != nullptr && !other.connecting) continue;
        other.announced.reset();
        change_state(peer.node, [&](LinkState& state) { state.address = peer.address; });
        other.again->once(0);
    }
    for (const NodeId node : gone)
        drop(node);
}

/// The handshake proves that the node has the secret, so its address is trusted without a leader.
void Links::Impl::learn_address(const Greeting& greeting) {
    if (closing || parts.self.node == 0 || greeting.node == 0) return;
    const Result<net::Address> address = parse_node_address(greeting.address);
    if (!address.ok()) return;
    // It joined while this node was down. It may be the leader, which this node has to respond to.
    if (!others.contains(greeting.node) && accepted.contains(greeting.node))
        add({greeting.node, *address}).listed = false;
    const auto found = others.find(greeting.node);
    if (found == others.end()) return;
    Other& other = *found->second;
    if (*address != other.address())
        log_info("cluster", "found a node at a new address", {{"node", greeting.node}, {"address", greeting.address}});
    other.announced = *address;
    other.attempts = 0;
    change_state(greeting.node, [&](LinkState& state) { state.address = *address; });
    if (other.link != nullptr && other.connecting && other.dialed != *address)
        other.link->close("the node changed its address");
}

/// Every second attempt goes to the last known address, and the others go through the alternatives.
net::Address Links::Impl::next_address(Other& other) const {
    std::vector<net::Address> alternatives;
    if (other.address() != other.peer.address) alternatives.push_back(other.peer.address);
    const auto connected = std::count_if(others.begin(), others.end(), [](const auto& one) {
        return one.second->link != nullptr && !one.second->connecting;
    });
    const bool has_majority = 2 * (static_cast<size_t>(connected) + 1) > others.size() + 1;
    // A leader would announce the address, but the unreachable node may be the leader.
    const bool searches = !has_majority || other.opened_ms == 0;
    for (const net::Address& seed : parts.seeds) {
        const auto is_at_seed = [&](const auto& one) { return one.second->address() == seed; };
        if (searches && seed.to_string() != parts.self.address &&
            std::none_of(others.begin(), others.end(), is_at_seed))
            alternatives.push_back(seed);
    }
    const size_t attempt = other.attempts++;
    return attempt % 2 == 0 || alternatives.empty() ? other.address() : alternatives[attempt / 2 % alternatives.size()];
}

void Links::Impl::connect(Other& other) {
    if (other.link != nullptr || other.lookup != 0) return;
    other.connecting = true;
    other.dialed = next_address(other);
    if (net::is_ip_literal(other.dialed.host)) return dial(other, other.dialed);
    resolve(other);
}

void Links::Impl::resolve(Other& other) {
    if (lookups == 0) resolver.start();
    other.lookup = ++lookups;
    resolver.post([this, node = other.peer.node, lookup = other.lookup, name = other.dialed] {
        if (closing) return;
        const auto found = parts.resolve ? parts.resolve(name) : resolve_node_address(parts.clock, name);
        loop->post([this, node, lookup, found] {
            const auto at = others.find(node);
            if (at != others.end() && at->second->lookup == lookup) on_resolved(*at->second, found);
        });
    });
}

/// During a DNS outage, the name keeps its last addresses.
void Links::Impl::on_resolved(Other& other, const Result<std::vector<net::Address>>& found) {
    other.lookup = 0;
    std::vector<net::Address>& addresses = resolved[other.dialed.to_string()];
    if (found.ok()) addresses = *found;
    if (addresses.empty()) return lost(other, found.ok() ? "the name has no IP address" : found.error().message);
    dial(other, addresses[other.attempts / 2 % addresses.size()]);
}

void Links::Impl::dial(Other& other, const net::Address& address) {
    const auto begin = [this, to = other.peer.node](net::Connection& connection, const Status& done) {
        if (!done.ok()) return static_cast<Link*>(connection.handler())->close(done.error().message);
        connection.write({std::string(net::LINK_PREFACE), {}, {}});
        connection.encrypt(tls->connect(first_words(to)), {});
        connection.start_reading();
    };
    const auto connection = net::Connection::connect(*loop, address, begin);
    auto link = std::make_unique<Link>(*connection, *this, true);
    other.link = link.get();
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
    if (other.connecting && other.dialed != other.address()) return;  // the node was not expected there
    const std::string reason = why.empty() ? "the connection failed, or the cluster secrets differ" : why;
    change_state(other.peer.node, [&](LinkState& state) {
        state.open = false;
        state.error = reason;
    });
    waiting.broken(other.peer.node, make_error(Code::unavailable, "node {}: {}", other.peer.node, reason));
    if (other.logged == reason) return;
    other.logged = reason;
    log_warn("cluster", other.connecting ? "cannot connect to a node" : "lost the connection to a node",
             {{"node", is_placeholder(other.peer.node) ? "?" : std::to_string(other.peer.node)},
              {"address", other.address().to_string()},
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
    if (self.node != 0 && lists(greeting.removed, self.node)) {
        if (parts.on_removed) parts.on_removed();
        return make_error(Code::conflict, "node {} was removed from the cluster", self.node);
    }
    if (lists(removed, greeting.node))
        return make_error(Code::conflict, "node {} was removed from the cluster", greeting.node);
    if (greeting.node != 0 && greeting.node == self.node)
        return make_error(Code::conflict, "two nodes have the ID {}", self.node);
    // Each side would store new data where the other does not look for it. A joining node is rejected by the leader.
    if (!greeting.cluster.empty() && !self.cluster.empty() && greeting.shards != self.shards)
        return make_error(Code::conflict, "nodes {} and {} have different [shards] sections", self.node, greeting.node);
    return parts.admits ? parts.admits(greeting) : Status();
}

/// A node that has moved is admitted once the probe has closed the link to its old address.
Status Links::Impl::check_not_duplicate(const Greeting& greeting) {
    const auto found = others.find(greeting.node);
    if (found == others.end() || found->second->link == nullptr || found->second->connecting) return {};
    Link& known = *found->second->link;
    if (known.peer().address == greeting.address) return {};
    known.probe();
    static LogLimiter limiter;
    if (uint64_t suppressed = 0; limiter.allow(&suppressed))
        log_warn("cluster", "rejected a duplicate of a connected node",
                 {{"node", greeting.node}, {"address", greeting.address}, {"suppressed", suppressed}});
    return make_error(Code::conflict,
                      "duplicate node: node {} is already connected from {}. If this data directory is a clone, start "
                      "with an empty one and --join",
                      greeting.node, known.peer().address);
}

Status Links::Impl::on_greeting(Link& link, const Greeting& greeting) {
    TRY(look_at(greeting));
    TRY(check_not_duplicate(greeting));
    const int64_t ahead_ms = greeting.clock_ms - parts.clock.now_ms();
    if (std::abs(ahead_ms) > CLOCK_DIFFERENCE_MS)
        log_warn("cluster", "clock skew between nodes", {{"node", greeting.node}, {"ahead_ms", ahead_ms}});
    if (!link.connected_by_us()) {
        if (greeting.node == 0) return {};
        // A connection that was meant for another node must not replace the working one.
        if (greeting.to != 0 && greeting.to != parts.self.node) {
            learn_address(greeting);
            return make_error(Code::conflict, "reached node {} at the address of node {}", parts.self.node,
                              greeting.to);
        }
        Link*& newest = accepted[greeting.node];
        // what the older connection still holds is from before
        if (newest != nullptr) newest->close("the node reconnected");
        newest = &link;
        learn_address(greeting);
        if (const auto found = others.find(greeting.node); found != others.end() && found->second->link == nullptr)
            found->second->again->once(0);  // it is back
        return {};
    }
    Other* other = other_of(link);
    if (other == nullptr) return make_error(Code::conflict, "the connection is no longer needed");
    const bool is_expected = is_placeholder(other->peer.node) || other->peer.node == greeting.node;
    other->connecting = !is_expected;
    learn_address(greeting);
    if (!is_expected && greeting.node == 0)
        return make_error(Code::conflict, "a new node is waiting to join at the address of node {}", other->peer.node);
    if (!is_expected)
        return make_error(Code::conflict, "reached node {} at the address of node {}", greeting.node, other->peer.node);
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
    if (closing) return link.close("this node is shutting down");  // `loop` may already be null
    rpc.take(link.peer().node, std::move(call), [this, id, weak = link.weak()](const Result<std::string>& answer) {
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
        if (found == accepted.end() || found->second != &link) return;
        accepted.erase(found);
        if (const auto peer = others.find(link.peer().node); peer != others.end() && !peer->second->listed)
            drop(link.peer().node);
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
    impl_->closing = true;
    impl_->loop->run([this] {
        impl_->receivers.clear();
        impl_->set_peers({});
    });
    impl_->rpc.stop();  // its answers go to the loop
    impl_->resolver.stop();
    impl_->loop.reset();
}

void Links::set_peers(std::vector<Peer> peers) {
    impl_->loop->run([&] { impl_->set_peers(peers); });
}

void Links::set_removed(std::vector<NodeId> removed) {
    impl_->loop->run([&] {
        impl_->removed = std::move(removed);
        for (const NodeId node : impl_->removed)
            if (const auto found = impl_->accepted.find(node); found != impl_->accepted.end())
                found->second->close("the node was removed from the cluster");
    });
}

void Links::probe(NodeId node) {
    impl_->loop->post([this, node] {
        const auto found = impl_->others.find(node);
        if (found != impl_->others.end() && found->second->link != nullptr) found->second->link->probe();
    });
}

void Links::take(int socket, std::string received) {
    const bool taken = impl_->loop->post([this, socket, received = std::move(received)] {
        const auto connection = net::Connection::adopt(*impl_->loop, socket);
        if (!connection) return;
        connection->set_handler(std::make_unique<Link>(*connection, *impl_, false));
        connection->encrypt(impl_->tls->accept(impl_->first_words(0)), received);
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

Result<std::string> Links::call(
    NodeId to, Call call, std::string_view body, int64_t timeout_ms, const std::atomic<bool>* cancelled) {
    const auto [id, one] = impl_->waiting.begin(to);
    auto message = std::make_shared<std::string>(RpcServer::message_of(call, body));
    impl_->loop->post([this, to, id = id, message] {
        const auto found = impl_->others.find(to);
        Link* link = found == impl_->others.end() ? nullptr : found->second->link;
        if (link == nullptr || !link->greeted())
            return impl_->waiting.answered(id, make_error(Code::unavailable, "no connection to node {}", to));
        if (link->unsent_bytes() > UNSENT_BYTES_MAX)
            return impl_->waiting.answered(id, make_error(Code::try_again, "the send queue for node {} is full", to));
        link->send(PieceKind::call, id, std::move(*message));
    });
    return impl_->waiting.wait(id, one, timeout_ms, cancelled);
}

RpcServer& Links::rpc_server() {
    return impl_->rpc;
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
