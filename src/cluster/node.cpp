#include "cluster/node.h"

#include "base/log.h"
#include "cluster/copy/damage.h"
#include "cluster/replicated_log.h"
#include "cluster/shared_settings.h"

#include <sys/stat.h>

namespace belfry::cluster {
namespace {

constexpr int64_t JOIN_MS = 20'000;
constexpr int64_t TOPICS_MS = 15'000;
constexpr auto POLL_INTERVAL = std::chrono::milliseconds(20);

}  // namespace

Node::Node(const NodeContext& context, LocalServer server)
    : context_(context),
      server_(std::move(server)),
      file_(context.node.file),
      changes_(file_.cluster, server_.catalog, server_.changes),
      membership_(membership_parts()),
      progress_(context_, server_),
      proxy_(proxy_parts()),
      forwarder_(context_, server_, progress_),
      repair_(repair_parts()),
      snapshots_(std::in_place, context_, server_, progress_),
      status_(context_, server_, progress_, *snapshots_, [this] {
          return update_node_file([this](NodeFile& file) { file.settings = context_.node.configured_settings; });
      }) {
    context_.links().rpc_server().set_handler(
        Call::join, [this](NodeId from, const std::string& greeting) { return join(from, greeting); });
}

Membership::Parts Node::membership_parts() {
    const ClusterNode& node = context_.node;
    return {.links = context_.links(),
            .raft = context_.wal(),
            .leadership = context_.leadership,
            .cluster = node.file.cluster,
            .catalog = server_.catalog,
            .changes = changes_,
            .self = {node.file.node, node.file.name, node.address},
            .shared_keys = node.configured_settings_hash,
            .shared_keys_in_effect = hash_of_shared_keys(context_.config),
            .clock = context_.clock,
            .on_leaving = [this](NodeId old) { wait_for_topics_without(old); },
            .on_members =
                [this](const std::vector<Member>& members) {
                    const Status done = update_node_file([&](NodeFile& file) { file.members = members; });
                    if (!done.ok())
                        log_warn("cluster", "cannot save the cluster membership", {{"error", done.error().message}});
                },
            .holds_shards = server_.holds_shards};
}

LeaderProxy::Parts Node::proxy_parts() {
    return {.clock = context_.clock,
            .links = context_.links(),
            .leader =
                [this] {
                    const LeaderState now = context_.wal().leadership();
                    return LeaderProxy::Leader{.node = now.leader,
                                               .here = now.open && now.leader == context_.self(),
                                               .has_lease = context_.leadership.may_act()};
                },
            .ends = [this] { return progress_.ends(); },
            .wait_for = [this](const std::vector<uint64_t>& ends) { progress_.wait_for(ends); },
            .before_read = [this] { return progress_.catch_up(); },
            .has_shards = context_.config.shards.is_enabled()};
}

StoreRepair::Parts Node::repair_parts() {
    return {.files = context_.files,
            .clock = context_.clock,
            .links = context_.links(),
            .raft = context_.wal(),
            .stopping = context_.node.parts->stopping,
            .data = context_.data,
            .reserve_bytes = context_.config.queue.disk_reserve_bytes,
            .log_bytes_max = context_.config.queue.log_bytes_max / 2,
            .ends = [this] { return progress_.ends(); },
            .restart = [this] { context_.node.parts->restart(); },
            .resync = [this] { status_.leave_for_resync([this] { resync(); }); }};
}

void Node::resync() {
    if (const Status restored = restore_node_file(); !restored.ok()) {
        static LogLimiter limiter;
        if (uint64_t suppressed = 0; limiter.allow(&suppressed))
            log_error("cluster", "cannot recreate the data directory",
                      {{"error", restored.error().message}, {"suppressed", suppressed}});
        return;
    }
    start_resync(context_, includes_topics(snapshots_->find_damage()), "this node has corrupt data",
                 Resync::deferrable);
}

/// The data directory may have been deleted. The node file tells the restarted process which cluster to rejoin.
Status Node::restore_node_file() {
    FileSystem& files = context_.files;
    if (files.exists(context_.data.node_file())) return {};
    if (const std::string& path = context_.data.path(); !files.exists(path)) {
        // Its volume may be unmounted, and the copy must not fill another one.
        const std::string parent = parent_dir(path.substr(0, path.find_last_not_of('/') + 1));
        if (!files.exists(parent)) return make_error(Code::not_found, "{} does not exist", parent);
        TRY(files.make_dirs(path));
        ::chmod(path.c_str(), 0700);
    }
    return update_node_file([](NodeFile&) {});
}

void Node::tick_membership() {
    status_.watch_topics();
    membership_.tick();
    if (!server_.is_ready()) return;
    forwarder_.start_tailing_if_due();
    snapshots_->tick();
    status_.step_down_if_disk_is_full();
}

void Node::stop() {
    for (const Call call : {Call::leader, Call::status, Call::join, Call::copy_begin, Call::copy_read, Call::copy_end,
                            Call::samples, Call::request, Call::ends, Call::record, Call::repair_begin, Call::ingest})
        context_.links().rpc_server().set_handler(call, nullptr);
    snapshots_.reset();
}

Status Node::move_leadership(NodeId to) const {
    RaftLog& wal = context_.wal();
    return to != 0 && to == wal.leadership().leader ? Status() : wal.move_leadership(to);
}

Status Node::update_node_file(const std::function<void(NodeFile&)>& change) {
    const std::lock_guard lock(file_mutex_);
    change(file_);
    return write_node_file(context_.files, context_.data.node_file(), file_);
}

/// Any member may be asked; the leader decides.
Result<std::string> Node::join(NodeId from, const std::string& greeting) {
    if (!membership_.leads()) {
        const Result<NodeId> leader = context_.other_leader();
        if (!leader.ok()) return make_error(Code::try_again, "the cluster has no leader at the moment");
        return context_.links().call(*leader, Call::join, greeting, JOIN_MS);
    }
    const Greeting asks = TRY(decode_greeting(greeting));
    const bool announces_address = from != 0 && asks.node != 0;  // its links have compared the sections
    if (!announces_address && asks.shards != greeting_of(context_.node, context_.config).shards)
        return make_error(Code::conflict, "the node's [shards] section differs from the cluster's");
    const Member member = TRY(membership_.admit(from, asks));
    const std::string& id = context_.node.file.cluster;
    return encode_node_file({.cluster = id,
                             .node = member.node,
                             .name = member.name,
                             .members = members_in(server_.catalog, id),
                             .settings = shared_settings(context_.config)});
}

/// The topics' Raft group follows the WAL's membership, and needs the old node's responses until it has.
void Node::wait_for_topics_without(NodeId node) const {
    const int64_t until_ms = context_.clock.monotonic_ms() + TOPICS_MS;
    while (std::ranges::count(context_.topics().members(), node, &RaftMember::node) > 0 && !context_.is_stopping() &&
           context_.clock.monotonic_ms() < until_ms)
        std::this_thread::sleep_for(POLL_INTERVAL);
}

}  // namespace belfry::cluster
