#include "app/cluster/cluster_start.h"

#include "app/cluster/existing_cluster.h"
#include "app/cluster/shared_keys.h"
#include "app/cluster/store_copy.h"
#include "app/cluster/swap_stores.h"
#include "app/node_name.h"
#include "base/log.h"
#include "base/version.h"
#include "catalog/secret.h"
#include "http/resolve.h"
#include "http/secret_tls.h"
#include "kafka/service.h"
#include "net/wildcard.h"

#include <netinet/in.h>
#include <sys/stat.h>

#include <thread>

namespace belfry::app {
namespace {

constexpr uint64_t SECRET_BYTES_MAX = 4096;
constexpr size_t ID_LETTERS = 16;
constexpr int64_t RESOLVE_MS = 5'000;
constexpr int64_t PROGRESS_MS = 10'000;  // between two lines of the log about a copy
constexpr int PAUSES_MAX = 30;           // after copies that failed: each takes the leader a snapshot
constexpr cluster::Formats FORMATS;
// Nodes reconnect to a lost member every 2 s. If its host was down, up to 4 s pass between two SYN packets.
constexpr int64_t DETECT_CLUSTER_MS = 5'000;

/// Where clients of other machines reach this node's port for Kafka's protocol.
std::string kafka_address(const kafka::KafkaConfig& config, const std::string& node_address) {
    if (config.listen.empty() || !config.advertised.empty()) return config.listen.empty() ? "" : config.advertised;
    const auto listen = net::Address::parse(config.listen);
    const auto node = net::Address::parse(node_address);
    if (!listen.ok() || !node.ok()) return config.listen;
    if (listen->is_loopback() && !node->is_loopback()) return "";
    return net::Address{net::is_wildcard(*listen) ? node->host : listen->host, listen->port}.to_string();
}

/// "HOST:PORT", where the host may be a name.
Result<net::Address> resolve(Clock& clock, const std::string& text) {
    if (auto literal = net::Address::parse(text); literal.ok()) return literal;
    const size_t colon = text.rfind(':');
    const net::Address port = TRY(net::Address::parse(colon == std::string::npos ? text : text.substr(colon)));
    const auto found = TRY(http::resolve(clock, text.substr(0, colon), port.port, clock.monotonic_ms() + RESOLVE_MS));
    if (found.empty()) return make_error(Code::unavailable, "{} has no address", text);
    return net::Address::of(reinterpret_cast<const sockaddr*>(&found.front().address));
}

}  // namespace

cluster::Greeting greeting_of(const ClusterNode& node, const config::Config& config) {
    return {.cluster = node.file.cluster,
            .node = node.file.node,
            .name = node.file.name,
            .address = node.address,
            .version = std::string(VERSION),
            .shared_keys = hash_of_shared_keys(config),
            .formats = FORMATS,
            .kafka = kafka_address(config.kafka, node.address),
            .transactions = kafka::TRANSACTION_VERSION};
}

journal::JournalConfig journal_of_topics(const config::Config& config, const DataDir& data) {
    journal::JournalConfig out = config.journal;
    out.directory = data.topics();
    out.spare_segments_max = 0;  // snapshots have other names of its files
    return out;
}

std::vector<cluster::Links::Peer> peers_of(const std::vector<Member>& members, cluster::NodeId self) {
    std::vector<cluster::Links::Peer> out;
    for (const Member& member : members)
        if (const auto address = net::Address::parse(member.address); address.ok() && member.node != self)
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
    std::string out = TRY(read_file(parts_.files, path, SECRET_BYTES_MAX).context("cluster.secret_file"));
    while (!out.empty() && (out.back() == '\n' || out.back() == '\r' || out.back() == ' '))
        out.pop_back();
    if (out.size() < http::SecretTls::SECRET_BYTES_MIN)
        return make_error(Code::invalid, "the secret in {} is too short: it must have at least {} characters", path,
                          http::SecretTls::SECRET_BYTES_MIN);
    return out;
}

Result<std::string> ClusterStart::own_address() const {
    const std::string& set = parts_.config.cluster.address;
    const net::Address address =
        TRY(net::Address::parse(set.empty() ? parts_.config.server.listen : set).context("cluster.address"));
    if (address.port == 0 || net::is_wildcard(address))
        return make_error(
            Code::invalid,
            "other nodes cannot reach this node at {}: set cluster.address to an address and port of this machine",
            address.to_string());
    return address.to_string();
}

Status ClusterStart::pause() const {
    for (int64_t waited_ms = 0; waited_ms < PAUSE_MS; waited_ms += PAUSE_MS / 10) {
        if (parts_.stopped()) return make_error(Code::unavailable, "stopped before this node joined the cluster");
        std::this_thread::sleep_for(std::chrono::milliseconds(PAUSE_MS / 10));
    }
    return {};
}

Result<std::optional<ClusterNode>> ClusterStart::prepare() {
    const cluster::ClusterConfig& config = parts_.config.cluster;
    std::optional<NodeFile> known = TRY(read_node_file(parts_.files, node_file_path(parts_.data.path())));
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
    TRY(swap_stores(parts_.files, parts_.data.path()));
    ClusterNode node;
    const bool founds = !known && config.join.empty();
    const bool had_secret = parts_.files.exists(config.secret_file);  // no cluster can have a new secret
    node.secret = TRY(secret(founds));
    node.address = TRY(own_address());
    if (founds && had_secret) TRY(check_no_cluster_exists(node));
    if (known)
        node.file = *std::move(known);
    else if (founds)
        TRY(found(node));
    else
        TRY(join(node));
    node.log.self = node.file.node;
    node.log.journal = parts_.config.journal;
    node.log.journal.directory = parts_.data.log();
    node.topics.self = node.file.node;
    node.topics.channel = cluster::Channel::user_topics;
    node.topics.journal = journal_of_topics(parts_.config, parts_.data);
    const bool has_logs = cluster::RaftLog::is_in_cluster(parts_.files, parts_.data.log()) &&
                          cluster::RaftLog::is_in_cluster(parts_.files, parts_.data.topics());
    if (!has_logs && node.file.members.size() == 1) {
        TRY(cluster::RaftLog::found(parts_.files, parts_.clock, node.log)
                .context("convert the write-ahead log for replication"));
        TRY(cluster::RaftLog::found(parts_.files, parts_.clock, node.topics)
                .context("convert the topics for replication"));
    } else if (!has_logs || parts_.files.exists(copy_wanted(parts_.data.path()))) {
        TRY(copy(node));
    }
    return std::optional(std::move(node));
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
    const std::optional<cluster::Greeting> member = TRY(detect_existing_cluster(
        {.clock = parts_.clock, .secret = node.secret, .self = greeting_of(node, parts_.config), .call_threads = 1},
        listen, keep_waiting));
    if (!member) return {};
    return make_error(Code::conflict,
                      "refusing to create a second cluster: node {} at {} expects a member of cluster {} at this "
                      "address, but {} does not belong to that cluster. To replace the member, start with an empty "
                      "data directory, another address or port and --join {}, then run `belfry cluster remove` for "
                      "the old node. To create a new cluster, stop the old nodes or use a new secret",
                      member->node, member->address, member->cluster, parts_.data.path(), member->address);
}

Status ClusterStart::found(ClusterNode& node) const {
    node.file = {.cluster = catalog::random_text(ID_LETTERS), .node = 1, .name = node_name()};
    node.file.members = {{1, node.file.name, node.address}};
    TRY(write_node_file(parts_.files, node_file_path(parts_.data.path()), node.file));
    log_info("cluster", "this is the first node of a new cluster",
             {{"cluster", node.file.cluster}, {"address", node.address}});
    return {};
}

Status ClusterStart::join(ClusterNode& node) const {
    if (holds_data(parts_.files, parts_.data.path()))
        return make_error(Code::conflict,
                          "{} already contains data, which joining a cluster would replace: choose another --data, "
                          "move the directory, or start without --join to create a new cluster from this data",
                          parts_.data.path());
    node.file.name = node_name();
    const auto links = TRY(cluster::Links::start(
        {.clock = parts_.clock, .secret = node.secret, .self = greeting_of(node, parts_.config), .call_threads = 1}));
    for (size_t i = 0;; ++i) {
        const std::string& asked = parts_.config.cluster.join[i % parts_.config.cluster.join.size()];
        const auto address = resolve(parts_.clock, asked);
        if (!address.ok()) {
            log_warn("cluster", "cannot join yet", {{"asked", asked}, {"error", address.error().message}});
            TRY(pause());
            continue;
        }
        links->set_peers({{cluster::Links::ASKED, *address}});
        TRY(pause());  // while the link is made
        cluster::Greeting self = greeting_of(node, parts_.config);
        self.clock_ms = parts_.clock.now_ms();
        const auto answer =
            links->call(cluster::Links::ASKED, cluster::Call::join, cluster::encode_greeting(self), CALL_MS);
        if (answer.ok()) {
            node.file = TRY(decode_node_file(*answer));
            TRY(write_node_file(parts_.files, node_file_path(parts_.data.path()), node.file));
            log_info("cluster", "joined", {{"cluster", node.file.cluster}, {"node", node.file.node}});
            return {};
        }
        if (!may_pass(answer.error().code)) return Error(answer.error()).context("join {}", asked);
        log_warn("cluster", "cannot join yet", {{"asked", asked}, {"error", answer.error().message}});
    }
}

Result<std::unique_ptr<cluster::Links>> ClusterStart::link_to_members(const ClusterNode& node) const {
    auto links = TRY(cluster::Links::start(
        {.clock = parts_.clock, .secret = node.secret, .self = greeting_of(node, parts_.config), .call_threads = 1}));
    links->set_peers(peers_of(node.file.members, node.file.node));
    return links;
}

/// From whoever leads, for as long as it takes; the data that is here stays until the copy is whole.
Status ClusterStart::copy(const ClusterNode& node) const {
    TRY(parts_.files.make_dirs(incoming_copy(parts_.data.path())));
    const auto links = TRY(link_to_members(node));
    std::string told;
    for (int pauses = 1;;) {
        for (int i = 0; i < pauses; ++i)
            TRY(pause());
        std::string why = "no other node is reachable";
        for (const Member& member : node.file.members) {
            if (member.node == node.file.node) continue;
            const auto leader = links->call(member.node, cluster::Call::leader, "", CALL_MS);
            if (!leader.ok()) {
                why = leader.error().message;
                continue;
            }
            const auto number = static_cast<cluster::NodeId>(std::strtoul(leader->c_str(), nullptr, 10));
            if (number == 0 || number == node.file.node) {
                why = "the cluster has no leader";
                continue;
            }
            const Status copied = copy_from(*links, number, node);
            if (copied.ok()) return swap_stores(parts_.files, parts_.data.path());
            why = copied.error().message;
            pauses = std::min(2 * pauses, PAUSES_MAX);
            break;
        }
        if (parts_.stopped())
            return make_error(Code::unavailable, "stopped before the copy of the stores was complete");
        if (why != told) log_warn("cluster", "cannot copy the stores yet", {{"error", why}});
        told = why;
    }
}

Status ClusterStart::copy_from(cluster::Links& links, cluster::NodeId leader, const ClusterNode& node) const {
    log_info("cluster", "copying the stores", {{"from", leader}});
    const CopyOffer offer = TRY(decode_offer(TRY(links.call(leader, cluster::Call::copy_begin, "", SNAPSHOT_MS))));
    int64_t told_ms = parts_.clock.monotonic_ms();
    CopyTarget target(parts_.files, incoming_copy(parts_.data.path()), [&](const CopyTarget::Progress& progress) {
        if (parts_.clock.monotonic_ms() - told_ms < PROGRESS_MS) return;
        told_ms = parts_.clock.monotonic_ms();
        log_info("cluster", "copying the stores", {{"bytes", progress.bytes}, {"of", progress.total_bytes}});
    });
    // Topics are kept for days: most nodes that lack a part of the log have all of them.
    const std::string& data = parts_.data.path();
    const bool had_topics = cluster::RaftLog::is_in_cluster(parts_.files, parts_.data.topics());
    const bool with_topics = !had_topics || parts_.files.exists(topics_wanted(data));
    const auto read = [&](const CopyRange& range) -> Result<std::string> {
        if (parts_.stopped()) return make_error(Code::unavailable, "stopped");
        return links.call(leader, cluster::Call::copy_read, encode_range(range), CALL_MS);
    };
    TRY(target.fetch(offer.name, read, with_topics ? "" : "topics/"));
    if (with_topics)
        TRY(cluster::RaftLog::adopt_copy(parts_.files, incoming_copy(data) + "/topics",
                                         had_topics ? parts_.data.topics() : "")
                .context("install the copy of the topics"));
    cluster::RaftLogConfig log = node.log;
    log.journal.directory = incoming_copy(parts_.data.path()) + "/log";
    const bool had_log = cluster::RaftLog::is_in_cluster(parts_.files, parts_.data.log());
    const cluster::LogStart start = TRY(cluster::LogStart::decode(offer.log_start));
    TRY(cluster::RaftLog::begin_copy(parts_.files, parts_.clock, log, start, had_log ? parts_.data.log() : ""));
    const std::string key = incoming_copy(parts_.data.path()) + "/identity.key";
    TRY(write_file_atomically(parts_.files, key, offer.token_key));
    ::chmod(key.c_str(), 0600);
    TRY(finish_copy(parts_.files, parts_.data.path()));
    (void)links.call(leader, cluster::Call::copy_end, "", CALL_MS);  // else it is removed when nobody reads it
    log_info("cluster", "finished copying the stores", {{"from", leader}});
    return {};
}

}  // namespace belfry::app
