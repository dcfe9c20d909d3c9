#include "app/cluster/shared_log.h"

#include "app/cluster/cluster_start.h"
#include "app/cluster/swap_stores.h"
#include "app/leadership.h"
#include "base/log.h"

namespace belfry::app {
namespace {

constexpr int64_t TAKE_OVER_MS = 10'000;  // an election takes about one second

/// Tells `shared.leadership` what raft says. On raft's thread.
class Elections {
  public:
    explicit Elections(Shared& shared) : shared_(shared), self_(shared.cluster->file.node) {}

    void tell(const cluster::Leadership& now) {
        const int64_t now_ms = shared_.clock.monotonic_ms();
        // Requests that were forwarded to a dead leader must not wait until its connection times out.
        const cluster::NodeId previous = std::exchange(leader_, now.leader);
        if (previous != 0 && previous != now.leader) shared_.cluster->parts->links->probe(previous);
        // between two leaders nobody is named, or this node for some milliseconds before it is open
        if (now.leader == 0 || now.leader == self_) {
            if (std::exchange(led_, false)) led_until_ms_ = now_ms;
        }
        const bool leads = now.open && now.leader == self_;
        const bool took_over = led_until_ms_ != 0 && now_ms - led_until_ms_ < TAKE_OVER_MS;
        shared_.leadership.set_elected(leads ? now.term : 0, took_over);
        led_ = leads || (now.leader != 0 && now.leader != self_);
    }

  private:
    Shared& shared_;
    const cluster::NodeId self_;
    cluster::NodeId leader_ = 0;
    bool led_ = false;          // by any node, as far as this one knows
    int64_t led_until_ms_ = 0;  // 0: never
};

Result<std::unique_ptr<cluster::RaftLog>> open_log(Shared& shared,
                                                   const cluster::RaftLogConfig& config,
                                                   bool with_topics) {
    auto log = cluster::RaftLog::open(shared.files, shared.clock, *shared.cluster->parts->links, config);
    // the others have all that was in it
    if (!log.ok() && log.error().code == Code::corrupt) TRY(note_copy(shared, with_topics));
    if (log.ok())
        (*log)->on_needs_copy([&shared, with_topics](cluster::NodeId) {
            start_resync(shared, with_topics, "this node needs WAL records that the other nodes have deleted");
        });
    return log;
}

}  // namespace

void start_resync(Shared& shared, bool with_topics, std::string_view reason) {
    if (shared.files.exists((with_topics ? topics_wanted : copy_wanted)(shared.data.path()))) return;
    log_warn("cluster", "resyncing from a copy of the stores",
             {{"reason", std::string(reason)}, {"log", with_topics ? "topics" : "own"}});
    const Status noted = note_copy(shared, with_topics);
    if (!noted.ok()) return log_error("cluster", "cannot start the resync", {{"error", noted.error().message}});
    shared.cluster->parts->restart();
}

Status note_copy(Shared& shared, bool with_topics) {
    const std::optional<NodeFile> file = TRY(read_node_file(shared.files, node_file_path(shared.data.path())));
    if (file && file->members.size() == 1) return {};
    if (with_topics) TRY(write_file_atomically(shared.files, topics_wanted(shared.data.path()), ""));
    return write_file_atomically(shared.files, copy_wanted(shared.data.path()), "");
}

Result<std::unique_ptr<journal::Log>> open_shared_log(Shared& shared) {
    auto log = TRY(open_log(shared, shared.cluster->log, false));
    cluster::RaftLog& raft = *log;
    shared.cluster->parts->raft = &raft;
    shared.leadership.share([&shared, &raft] { return shared.clock.monotonic_ms() < raft.lease_until_ms(); });
    raft.on_leadership(
        [elections = std::make_shared<Elections>(shared)](const cluster::Leadership& now) { elections->tell(now); });
    return std::unique_ptr<journal::Log>(std::move(log));
}

Result<std::unique_ptr<journal::Log>> open_shared_topics(Shared& shared) {
    auto log = TRY(open_log(shared, shared.cluster->topics, true));
    shared.cluster->parts->topics = log.get();
    return std::unique_ptr<journal::Log>(std::move(log));
}

void leave_shared_log(Shared& shared) {
    if (shared.cluster != nullptr && shared.cluster->parts->raft != nullptr)
        shared.cluster->parts->raft->on_leadership(nullptr);
}

}  // namespace belfry::app
