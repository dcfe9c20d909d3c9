#include "cluster/startup.h"

#include "base/hash.h"
#include "base/log.h"
#include "base/version.h"
#include "catalog/secret.h"
#include "cluster/copy/damage.h"
#include "cluster/copy/store_copy.h"
#include "cluster/copy/swap_stores.h"
#include "cluster/links/node_address.h"
#include "cluster/membership/bootstrap.h"
#include "cluster/membership/existing_cluster.h"
#include "cluster/membership/own_address.h"
#include "cluster/shared_settings.h"
#include "datapath/snapshot_files.h"
#include "http/secret_tls.h"
#include "kafka/service.h"
#include "net/wildcard.h"
#include "raft/files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <future>
#include <mutex>
#include <thread>

namespace belfry::cluster {
namespace {

constexpr uint64_t SECRET_BYTES_MAX = 4096;
constexpr size_t ID_LETTERS = 16;
constexpr int64_t POLL_MS = 100;
constexpr int64_t PROGRESS_MS = 10'000;               // between two lines of the log about a copy
constexpr int PAUSES_MAX = 30;                        // after copies that failed: each takes the leader a snapshot
constexpr int64_t DEFER_RESYNC_MS = 5'000;            // without a leader; longer than an election
constexpr int64_t SHARDED_HEARTBEAT_MS = 100;         // heartbeats are most of a large cluster's idle cost
constexpr int64_t SHARDED_TOPICS_HEARTBEAT_MS = 300;  // no query waits for this one
constexpr int64_t SHARDED_TOPICS_ELECTION_MS = 1'200;
constexpr Formats FORMATS;
// Nodes reconnect to a lost member every 2 s. If its host was down, up to 4 s pass between two SYN packets.
constexpr int64_t DETECT_CLUSTER_MS = 5'000;

/// Where clients of other machines reach this node's port for Kafka's protocol.
std::string kafka_address(const kafka::KafkaConfig& config, const std::string& node_address) {
    if (config.listen.empty() || !config.advertised.empty()) return config.listen.empty() ? "" : config.advertised;
    const auto listen = net::Address::parse(config.listen);
    const auto node = parse_node_address(node_address);
    if (!listen.ok() || !node.ok()) return config.listen;
    if (listen->is_loopback() && !node->is_loopback()) return "";
    return net::Address{net::is_wildcard(*listen) ? node->host : listen->host, listen->port}.to_string();
}

/// Logs why the start is waiting, each time the reason changes.
class WaitLog {
  public:
    explicit WaitLog(std::string_view message) : message_(message) {}
    void tell(const std::string& reason) {
        if (std::exchange(reason_, reason) != reason && !reason.empty())
            log_warn("cluster", message_, {{"error", reason}});
    }

  private:
    const std::string_view message_;  // a literal
    std::string reason_;
};

}  // namespace

void ClusterParts::restart() {
    if (!restarting.exchange(true)) ::kill(::getpid(), START_AGAIN);
}

Result<std::vector<net::Address>> seeds_of(const config::Config& config) {
    std::vector<net::Address> out;
    for (const std::string& entry : config.cluster.join)
        out.push_back(TRY(parse_node_address(entry).context("cluster.join")));
    return out;
}

Greeting greeting_of(const ClusterNode& node, const config::Config& config) {
    const std::string_view bucket =
        std::string_view(config.shards.bucket).substr(0, config.shards.bucket.find_last_not_of('/') + 1);
    const uint64_t shards = hash64(fmt::format("{} {} {}", config.shards.topic, bucket, config.shards.count));
    return {.cluster = node.file.cluster,
            .node = node.file.node,
            .name = node.file.name,
            .address = node.address,
            .version = std::string(VERSION),
            .shared_keys = node.configured_settings_hash,
            .formats = FORMATS,
            .kafka = kafka_address(config.kafka, node.address),
            .transactions = kafka::TRANSACTION_VERSION,
            .shards = config.shards.is_enabled() ? fmt::format("{:016x}", shards) : "",
            .reads_batches = true};
}

journal::JournalConfig journal_of_topics(const config::Config& config, const datapath::Layout& data) {
    journal::JournalConfig out = config.journal;
    out.directory = data.topics();
    out.spare_segments_max = 0;  // snapshots have other names of its files
    return out;
}

std::vector<Links::Peer> peers_of(const std::vector<Member>& members, NodeId self) {
    std::vector<Links::Peer> out;
    for (const Member& member : members)
        if (const auto address = parse_node_address(member.address); address.ok() && member.node != self)
            out.push_back({member.node, *address});
    return out;
}

Result<std::string> ClusterStart::secret(bool may_make) const {
    const std::string& path = parts_.config.cluster.secret_file;
    if (may_make && !parts_.files.exists(path)) {
        const mode_t before = ::umask(0077);  // nobody else reads it, not for a moment either
        const Status made =
            write_file_atomically(parts_.files, path, catalog::random_text(catalog::SECRET_LETTERS) + "\n");
        ::umask(before);
        TRY(Status(made).context("generate the cluster secret"));
        log_info("cluster", "generated a new cluster secret; copy the file to the other nodes", {{"file", path}});
    }
    return read_secret_file(parts_.files, path);
}

Result<std::string> read_secret_file(FileSystem& files, const std::string& path) {
    std::string out = TRY(read_file(files, path, SECRET_BYTES_MAX).context("cluster.secret_file"));
    while (!out.empty() && (out.back() == '\n' || out.back() == '\r' || out.back() == ' '))
        out.pop_back();
    if (out.size() < http::SecretTls::SECRET_BYTES_MIN)
        return make_error(Code::invalid, "the secret in {} is too short: it must have at least {} characters", path,
                          http::SecretTls::SECRET_BYTES_MIN);
    return out;
}

Result<std::string> ClusterStart::own_address(const std::optional<NodeFile>& known) const {
    std::string previous;
    if (known)
        for (const Member& member : known->members)
            if (member.node == known->node) previous = member.address;
    WaitLog log("waiting for DNS");
    while (true) {
        Result<std::string> address = find_own_address(parts_.config, parts_.clock, previous);
        if (address.ok() || !may_pass(address.error().code)) return address;
        log.tell(address.error().message);
        TRY(pause());
    }
}

Status ClusterStart::pause(int64_t pause_ms) const {
    for (int64_t waited_ms = 0; waited_ms < pause_ms; waited_ms += POLL_MS) {
        if (parts_.stopped()) return make_error(Code::unavailable, "stopped before this node joined the cluster");
        std::this_thread::sleep_for(std::chrono::milliseconds(POLL_MS));
    }
    return {};
}

Result<std::string> ClusterStart::call(
    Links& links, NodeId to, Call what, std::string_view body, int64_t timeout_ms) const {
    std::atomic<bool> cancelled = false;
    auto response = std::async(std::launch::async, [&] { return links.call(to, what, body, timeout_ms, &cancelled); });
    while (response.wait_for(std::chrono::milliseconds(POLL_MS)) != std::future_status::ready)
        cancelled = parts_.stopped();
    return response.get();
}

Status ClusterStart::check_not_removed() const {
    if (!parts_.files.exists(parts_.data.removed_marker())) return {};
    return make_error(Code::conflict,
                      "this node was removed from its cluster. To join again, start with an empty data directory. To "
                      "use the data in {} on a single node, run `belfry cluster dissolve`",
                      parts_.data.path());
}

Result<std::optional<ClusterNode>> ClusterStart::prepare() {
    const ClusterConfig& config = parts_.config.cluster;
    std::optional<NodeFile> known = TRY(read_node_file(parts_.files, parts_.data.node_file()));
    if (config.secret_file.empty()) {
        if (known)
            return make_error(Code::invalid,
                              "the data directory {} belongs to node {} of a cluster: start with --cluster-secret-file",
                              parts_.data.path(), known->node);
        if (!config.join.empty())
            return make_error(Code::invalid, "--join requires --cluster-secret-file with the cluster secret");
        return std::optional<ClusterNode>();
    }
    if (parts_.config.journal.sync_policy != journal::SyncPolicy::batch)
        return make_error(
            Code::invalid,
            "journal.sync must be \"batch\" in a cluster, so that a node cannot lose acknowledged writes");
    if (known) TRY(check_not_removed());
    TRY(install_repair(parts_.files, parts_.data));
    TRY(swap_stores(parts_.files, parts_.data));
    ClusterNode node;
    const bool founds = !known && config.join.empty();
    const bool had_secret = parts_.files.exists(config.secret_file);  // no cluster can have a new secret
    node.secret = TRY(secret(founds));
    node.address = TRY(own_address(known));
    node.configured_settings = shared_settings(parts_.config);
    node.configured_settings_hash = hash_of_shared_keys(parts_.config);
    node.log.journal = parts_.config.journal;
    node.log.journal.directory = parts_.data.wal();
    node.topics.channel = Channel::user_topics;
    if (parts_.config.shards.is_enabled()) {
        node.log.heartbeat_ms = SHARDED_HEARTBEAT_MS;
        node.topics.heartbeat_ms = SHARDED_TOPICS_HEARTBEAT_MS;
        node.topics.election_ms = SHARDED_TOPICS_ELECTION_MS;
    }
    node.topics.journal = journal_of_topics(parts_.config, parts_.data);
    if (founds && had_secret) TRY(check_no_cluster_exists(node));
    if (known)
        node.file = *known;
    else if (founds)
        TRY(found(node));
    else
        TRY(join(node, TRY(seeds_of(parts_.config)), 0));
    TRY(recover(node, !known));
    TRY(save_settings(node));
    return std::optional(std::move(node));
}

/// A node of an earlier release has no agreed values, and a single member has nobody to agree with.
Status ClusterStart::save_settings(ClusterNode& node) const {
    const NodeFile before = node.file;
    if (node.file.members.size() == 1) node.file.settings.clear();
    node.file.settings.insert(node.configured_settings.begin(), node.configured_settings.end());
    return node.file == before ? Status() : write_node_file(parts_.files, parts_.data.node_file(), node.file);
}

Status ClusterStart::recover(ClusterNode& node, bool has_just_joined) const {
    node.log.self = node.topics.self = node.file.node;
    if (node.file.members.size() == 1) {
        TRY(RaftLog::found(parts_.files, parts_.clock, node.log)
                .context("convert the write-ahead log for replication"));
        return RaftLog::found(parts_.files, parts_.clock, node.topics).context("convert the topics for replication");
    }
    if (has_logs() && !parts_.files.exists(parts_.data.copy_wanted())) {
        const Status checked = check_essential_files(parts_.files, parts_.data);
        if (checked.ok()) return {};
        log_warn("cluster", "found missing or corrupt data; resyncing from the leader",
                 {{"error", checked.error().message}});
        TRY(write_file_atomically(parts_.files, parts_.data.copy_wanted(), ""));
    }
    if (!has_just_joined) TRY(rejoin_if_vote_is_lost(node));
    return copy(node);
}

/// Under its old ID, the node could vote twice in a term. The leader returns the same ID if it was never a Raft member.
Status ClusterStart::rejoin_if_vote_is_lost(ClusterNode& node) const {
    auto vote = RaftFiles::read_vote(parts_.files, parts_.data.wal());
    if (vote.ok()) vote = RaftFiles::read_vote(parts_.files, parts_.data.topics());
    if (vote.ok()) return {};
    if (vote.error().code != Code::corrupt) return vote.error();
    log_warn("cluster", "rejoining the cluster", {{"reason", vote.error().message}});
    for (const std::string& wanted : {parts_.data.topics_wanted(), parts_.data.copy_wanted()})
        TRY(write_file_atomically(parts_.files, wanted, ""));
    std::vector<net::Address> seeds = TRY(seeds_of(parts_.config));
    for (const Links::Peer& peer : peers_of(node.file.members, node.file.node))
        seeds.push_back(peer.address);
    TRY(join(node, seeds, node.file.node));
    node.log.self = node.topics.self = node.file.node;
    return {};
}

// The first node has no --join. After it lost its disk, it would accept writes that its cluster never sees.
Status ClusterStart::check_no_cluster_exists(const ClusterNode& node) const {
    log_info("cluster", "checking that no existing cluster has a member at this address",
             {{"address", node.address}, {"wait_ms", DETECT_CLUSTER_MS}});
    const int64_t until_ms = parts_.clock.monotonic_ms() + DETECT_CLUSTER_MS;
    const auto keep_waiting = [&]() -> Result<bool> {
        TRY(pause());
        return parts_.clock.monotonic_ms() < until_ms;
    };
    const net::Address listen = TRY(net::Address::parse(parts_.config.server.listen).context("server.listen"));
    const std::optional<Greeting> member = TRY(detect_existing_cluster(
        {.clock = parts_.clock, .secret = node.secret, .self = greeting_of(node, parts_.config), .call_threads = 1},
        listen, keep_waiting));
    if (!member) return {};
    return make_error(Code::conflict,
                      "refusing to create a second cluster: node {} at {} expects a member of cluster {} at this "
                      "address, but {} does not belong to that cluster. To replace the member, start with an empty "
                      "data directory and --join {}. To create a new cluster, stop the old nodes or use a new secret",
                      member->node, member->address, member->cluster, parts_.data.path(), member->address);
}

Status ClusterStart::found(ClusterNode& node) const {
    node.file = {.cluster = catalog::random_text(ID_LETTERS), .node = 1, .name = parts_.host_name};
    node.file.members = {{1, node.file.name, node.address}};
    node.file.settings = node.configured_settings;
    TRY(write_node_file(parts_.files, parts_.data.node_file(), node.file));
    log_info("cluster", "this is the first node of a new cluster",
             {{"cluster", node.file.cluster}, {"address", node.address}});
    return {};
}

Status ClusterStart::join(ClusterNode& node, const std::vector<net::Address>& seeds, NodeId replaces) const {
    const std::string own_cluster = node.file.cluster;  // empty unless it rejoins
    const auto is_member = [&](const Greeting& other) {
        return !other.cluster.empty() && (own_cluster.empty() || other.cluster == own_cluster);
    };
    node.file = {.name = parts_.host_name};
    Greeting self = greeting_of(node, parts_.config);
    self.instance = catalog::random_text(ID_LETTERS);
    self.join_list = hash_of_join_list(parts_.config.cluster.join);
    self.has_data = replaces == 0 && holds_data(parts_.files, parts_.data);
    self.replaces = replaces;
    std::mutex mutex;                    // guards member
    std::optional<net::Address> member;  // of an existing cluster; it may connect without being listed
    const auto note_member = [&](const Greeting& other) -> Status {
        const Result<net::Address> address = parse_node_address(other.address);
        const std::lock_guard lock(mutex);
        if (is_member(other) && address.ok()) member = *address;
        return {};
    };
    const auto links = TRY(Links::start(
        {.clock = parts_.clock, .secret = node.secret, .self = self, .admits = note_member, .call_threads = 1}));
    // Only a node that may take part in creating the cluster has to be reachable.
    std::optional<LinkListener> listener;
    if (replaces == 0)
        listener = TRY(
            LinkListener::open(*links, TRY(net::Address::parse(parts_.config.server.listen).context("server.listen"))));
    std::vector<Links::Peer> peers;
    const auto add_peer = [&](const net::Address& address) {
        if (std::ranges::count(peers, address, &Links::Peer::address) > 0) return;
        peers.push_back({Links::ASKED - static_cast<NodeId>(peers.size()), address});
        links->set_peers(peers);
    };
    for (const net::Address& seed : seeds)
        add_peer(seed);
    const int64_t start_ms = parts_.clock.monotonic_ms();
    WaitLog log("cannot join yet");
    for (size_t turn = 0;; ++turn) {
        TRY(pause(turn == 0 ? 3 * POLL_MS : PAUSE_MS));
        std::vector<LinkState> states = links->states();
        const std::optional<net::Address> seen = [&] {
            const std::lock_guard lock(mutex);
            return member;
        }();
        if (!seen) {
            const std::string reason = replaces == 0 ? reason_not_to_bootstrap(self, states) : "no member is reachable";
            if (reason.empty() && parts_.clock.monotonic_ms() - start_ms >= DETECT_CLUSTER_MS) return found(node);
            log.tell(reason);
            continue;
        }
        if (self.has_data)
            return make_error(Code::conflict,
                              "{} already contains data, which joining a cluster would replace: choose another --data, "
                              "move the directory, or start without --join to create a new cluster from this data",
                              parts_.data.path());
        std::erase_if(states, [&](const LinkState& link) { return !link.open || !is_member(link.greeting); });
        if (states.empty()) {
            add_peer(*seen);
            continue;
        }
        const LinkState& asked = states[turn % states.size()];
        Status joined = ask_to_join(*links, asked.node, self, node).context("join {}", asked.address.to_string());
        if (joined.ok() || !may_pass(joined.error().code)) return joined;
        log.tell(joined.error().message);
    }
}

Status ClusterStart::ask_to_join(Links& links, NodeId member, Greeting self, ClusterNode& node) const {
    self.clock_ms = parts_.clock.now_ms();
    node.file = TRY(decode_node_file(TRY(call(links, member, Call::join, encode_greeting(self), CALL_MS))));
    TRY(write_node_file(parts_.files, parts_.data.node_file(), node.file));
    log_info("cluster", "joined", {{"cluster", node.file.cluster}, {"node", node.file.node}});
    return {};
}

bool ClusterStart::has_logs() const {
    return RaftLog::is_in_cluster(parts_.files, parts_.data.wal()) &&
           RaftLog::is_in_cluster(parts_.files, parts_.data.topics());
}

Result<bool> ClusterStart::defer_resync() const {
    const auto request = read_file(parts_.files, parts_.data.copy_wanted(), DEFERRABLE_RESYNC.size());
    if (!request.ok() || *request != DEFERRABLE_RESYNC || !has_logs() ||
        !check_essential_files(parts_.files, parts_.data).ok())
        return false;
    log_warn("cluster", "deferring the resync, because the cluster has no leader without this node");
    for (const std::string& path :
         {parts_.data.incoming_copy().path(), parts_.data.topics_wanted(), parts_.data.copy_wanted()})
        TRY(datapath::remove_tree(parts_.files, path));
    return true;
}

/// From whoever leads, for as long as it takes. The local data stays until the copy is complete, if the disk has space.
Status ClusterStart::copy(ClusterNode& node) const {
    TRY(parts_.files.make_dirs(parts_.data.incoming_copy().path()));
    std::atomic<bool> removed = false;
    const std::vector<net::Address> seeds = TRY(seeds_of(parts_.config));
    const auto links = TRY(Links::start({.clock = parts_.clock,
                                         .secret = node.secret,
                                         .self = greeting_of(node, parts_.config),
                                         .call_threads = 1,
                                         .seeds = seeds,
                                         .on_removed = [&] { removed = true; }}));
    links->set_peers(peers_of(node.file.members, node.file.node));
    WaitLog log("cannot copy the stores yet");
    int64_t leader_seen_ms = parts_.clock.monotonic_ms();
    for (int pauses = 1;;) {
        TRY(pause(pauses * PAUSE_MS));
        if (removed) TRY(write_file_atomically(parts_.files, parts_.data.removed_marker(), ""));
        TRY(check_not_removed());
        std::string why = "no other node is reachable";
        for (const Member& member : node.file.members) {
            if (member.node == node.file.node) continue;
            const auto leader = call(*links, member.node, Call::leader, "", CALL_MS);
            if (!leader.ok()) {
                why = leader.error().message;
                continue;
            }
            const auto number = static_cast<NodeId>(std::strtoul(leader->c_str(), nullptr, 10));
            if (number == 0 || number == node.file.node) {
                why = "the cluster has no leader";
                continue;
            }
            if (std::ranges::count(node.file.members, number, &Member::node) == 0) {
                const Status refreshed = refresh_members(*links, member.node, node);
                why = refreshed.ok() ? "" : refreshed.error().message;
                break;  // the members have changed
            }
            const Status copied = copy_from(*links, number, node);
            if (copied.ok()) return swap_stores(parts_.files, parts_.data);
            why = copied.error().message;
            leader_seen_ms = parts_.clock.monotonic_ms();
            pauses = std::min(2 * pauses, PAUSES_MAX);
            // The leader may have a new address. If this call fails too, the next attempt repeats it.
            if (number != member.node) (void)refresh_members(*links, member.node, node);
            break;
        }
        if (parts_.stopped())
            return make_error(Code::unavailable, "stopped before the copy of the stores was complete");
        log.tell(why);
        if (parts_.clock.monotonic_ms() - leader_seen_ms >= DEFER_RESYNC_MS && TRY(defer_resync())) return {};
    }
}

Status ClusterStart::refresh_members(Links& links, NodeId member, ClusterNode& node) const {
    const std::string self = encode_greeting(greeting_of(node, parts_.config));
    node.file.members = TRY(decode_node_file(TRY(call(links, member, Call::join, self, CALL_MS)))).members;
    links.set_peers(peers_of(node.file.members, node.file.node));
    return write_node_file(parts_.files, parts_.data.node_file(), node.file);
}

Status ClusterStart::copy_from(Links& links, NodeId leader, const ClusterNode& node) const {
    log_info("cluster", "copying the stores", {{"from", leader}});
    const CopyOffer offer = TRY(decode_offer(TRY(call(links, leader, Call::copy_begin, "", SNAPSHOT_MS))));
    int64_t told_ms = parts_.clock.monotonic_ms();
    CopyTarget target(parts_.files, parts_.data.incoming_copy().path(), [&](const CopyTarget::Progress& progress) {
        if (parts_.clock.monotonic_ms() - told_ms < PROGRESS_MS) return;
        told_ms = parts_.clock.monotonic_ms();
        log_info("cluster", "copying the stores", {{"bytes", progress.bytes}, {"of", progress.total_bytes}});
    });
    // Topics are kept for days: most nodes that lack a part of the log have all of them.
    const datapath::Layout& data = parts_.data;
    const datapath::Layout incoming = data.incoming_copy();
    const bool with_topics =
        !RaftLog::is_in_cluster(parts_.files, parts_.data.topics()) || parts_.files.exists(data.topics_wanted());
    // Without a vote, this node has a new ID.
    const auto with_vote = [&](const std::string& directory) -> Result<std::string> {
        const auto vote = RaftFiles::read_vote(parts_.files, directory);
        if (!vote.ok() && vote.error().code != Code::corrupt) return vote.error();
        return vote.ok() ? directory : std::string();
    };
    const auto make_space = [&](uint64_t bytes) {
        return make_space_for_copy(
            parts_.files, data,
            {.bytes = bytes,
             .reserve_bytes = parts_.config.queue.disk_reserve_bytes + parts_.config.journal.segment_bytes,
             .with_topics = with_topics});
    };
    const auto includes = [&](std::string_view file) { return with_topics || !file.starts_with("topics/"); };
    const auto read = [&](const CopyRange& range) -> Result<std::string> {
        if (parts_.stopped()) return make_error(Code::unavailable, "stopped");
        return call(links, leader, Call::copy_read, encode_range(range), CALL_MS);
    };
    for (const datapath::Entry& store : datapath::entries_of(datapath::Entry::Kind::store))
        TRY(check_copy_loses_nothing(parts_.files, data.path(), store.name, offer.name, read));
    TRY(target.fetch(offer.name, read, {.includes = includes, .make_space = make_space}));
    if (with_topics)
        TRY(RaftLog::adopt_copy(parts_.files, incoming.topics(), TRY(with_vote(parts_.data.topics())))
                .context("install the copy of the topics"));
    RaftLogConfig log = node.log;
    log.journal.directory = incoming.wal();
    const LogStart start = TRY(LogStart::decode(offer.log_start));
    TRY(RaftLog::begin_copy(parts_.files, parts_.clock, log, start, TRY(with_vote(parts_.data.wal()))));
    const std::string key = incoming.token_key();
    TRY(write_file_atomically(parts_.files, key, offer.token_key));
    ::chmod(key.c_str(), 0600);
    TRY(finish_copy(parts_.files, parts_.data));
    (void)call(links, leader, Call::copy_end, "", CALL_MS);  // else it is removed when nobody reads it
    log_info("cluster", "finished copying the stores", {{"from", leader}});
    return {};
}

}  // namespace belfry::cluster
