#include "cluster/replicated_log.h"

#include "base/log.h"

namespace belfry::cluster {
namespace {

constexpr int64_t TAKE_OVER_MS = 10'000;  // an election takes about one second

/// Tells `context.leadership` what raft says. On raft's thread.
class Elections {
  public:
    explicit Elections(const NodeContext& context) : context_(context), self_(context.node.file.node) {}

    void tell(const LeaderState& now) {
        const int64_t now_ms = context_.clock.monotonic_ms();
        // Requests that were forwarded to a dead leader must not wait until its connection times out.
        const NodeId previous = std::exchange(leader_, now.leader);
        if (previous != 0 && previous != now.leader) context_.node.parts->links->probe(previous);
        // between two leaders nobody is named, or this node for some milliseconds before it is open
        if (now.leader == 0 || now.leader == self_) {
            if (std::exchange(led_, false)) led_until_ms_ = now_ms;
        }
        const bool leads = now.open && now.leader == self_;
        const bool took_over = led_until_ms_ != 0 && now_ms - led_until_ms_ < TAKE_OVER_MS;
        context_.leadership.set_elected(leads ? now.term : 0, took_over);
        led_ = leads || (now.leader != 0 && now.leader != self_);
    }

  private:
    const NodeContext context_;
    const NodeId self_;
    NodeId leader_ = 0;
    bool led_ = false;          // by any node, as far as this one knows
    int64_t led_until_ms_ = 0;  // 0: never
};

Result<std::unique_ptr<RaftLog>> open_log(const NodeContext& context, const RaftLogConfig& config, bool with_topics) {
    auto log = RaftLog::open(context.files, context.clock, *context.node.parts->links, config);
    // the others have all that was in it
    if (!log.ok() && log.error().code == Code::corrupt) TRY(request_resync(context, with_topics));
    if (log.ok())
        (*log)->on_needs_copy([context, with_topics](NodeId) {
            start_resync(context, with_topics, "this node needs WAL records that the other nodes have deleted");
        });
    return log;
}

}  // namespace

void start_resync(const NodeContext& context, bool with_topics, std::string_view reason, Resync kind) {
    if (context.files.exists(with_topics ? context.data.topics_wanted() : context.data.copy_wanted())) return;
    log_warn("cluster", "resyncing from a copy of the stores",
             {{"reason", std::string(reason)}, {"log", with_topics ? "topics" : "own"}});
    const Status noted = request_resync(context, with_topics, kind);
    if (!noted.ok()) return log_error("cluster", "cannot start the resync", {{"error", noted.error().message}});
    context.node.parts->restart();
}

Status request_resync(const NodeContext& context, bool with_topics, Resync kind) {
    const std::optional<NodeFile> file = TRY(read_node_file(context.files, context.data.node_file()));
    if (file && file->members.size() == 1) return {};
    if (with_topics) TRY(write_file_atomically(context.files, context.data.topics_wanted(), ""));
    return write_file_atomically(context.files, context.data.copy_wanted(),
                                 kind == Resync::deferrable ? DEFERRABLE_RESYNC : "");
}

Result<std::unique_ptr<journal::Log>> open_replicated_wal(const NodeContext& context) {
    auto log = TRY(open_log(context, context.node.log, false));
    RaftLog& raft = *log;
    context.node.parts->raft = &raft;
    context.leadership.share([context, &raft] { return context.clock.monotonic_ms() < raft.lease_until_ms(); });
    raft.on_leadership(
        [elections = std::make_shared<Elections>(context)](const LeaderState& now) { elections->tell(now); });
    return std::unique_ptr<journal::Log>(std::move(log));
}

Result<std::unique_ptr<journal::Log>> open_replicated_topics(const NodeContext& context) {
    auto log = TRY(open_log(context, context.node.topics, true));
    context.node.parts->topics = log.get();
    return std::unique_ptr<journal::Log>(std::move(log));
}

void stop_following_elections(const ClusterNode& node) {
    node.parts->raft->on_leadership(nullptr);
}

}  // namespace belfry::cluster
