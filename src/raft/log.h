#pragma once

#include "base/clock.h"
#include "base/file.h"
#include "journal/format.h"
#include "journal/segment_log.h"
#include "journal/shared_log.h"
#include "raft/members.h"
#include "raft/transport.h"

#include <functional>

namespace belfry::cluster {

struct RaftLogConfig {
    NodeId self = 0;
    Channel channel = Channel::own_log;
    journal::JournalConfig journal;  // its sync policy must be `batch`
    int64_t heartbeat_ms = 50;
    int64_t election_ms = 500;       // without a leader for so long, up to twice that, a node stands for election
    int64_t commit_wait_ms = 5'000;  // then the outcome of an append is reported as unknown
    uint64_t memory_bytes =
        32 << 20;  // newest entries in memory for the other nodes; older ones are read from segments
};

/// Who leads, as far as this node knows.
struct LeaderState {
    uint32_t term = 0;
    NodeId leader = 0;  // 0: not known
    /// This node leads, all that earlier leaders committed is committed here, and the queue has taken it: writes are taken.
    bool open = false;
    friend bool operator==(const LeaderState&, const LeaderState&) = default;
};

/// Where a copy of the log begins: behind what the copied stores hold.
struct LogStart {
    uint64_t index = 0;
    uint32_t term = 0;
    RaftMembers members;
    uint64_t members_index = 0;
    std::vector<journal::PartitionBase> partitions;

    /// u32 term | u64 index | u64 members_index | u16 size, members | u32 count | count x (u64 next_offset | u16 size | name)
    [[nodiscard]] std::string encode() const;
    [[nodiscard]] static Result<LogStart> decode(std::string_view bytes);
    friend bool operator==(const LogStart&, const LogStart&) = default;
};

/// What this node, when it leads, knows of another one.
struct PeerState {
    NodeId node = 0;
    uint64_t stored_below = 0;  // it has the log up to there
    int64_t silent_ms = 0;      // since its last answer
    bool needs_copy = false;    // what it lacks is not in this log any more
};

/// The log of a node in a cluster: segments on the local disk, kept equal by raft. Everything of `journal::SharedLog` is as there;
/// appends are taken by the node that leads only. Two threads of its own: one for raft, which waits for no disk but term and
/// vote, and one that writes segments. What follows may be called on any thread, but not in one of its callbacks.
class RaftLog final : public journal::SharedLog {
  public:
    /// Makes a single node's directory, or an empty one, the log of a cluster whose only member is `config.self`.
    [[nodiscard]] static Status found(FileSystem& files, Clock& clock, const RaftLogConfig& config);
    /// Writes an empty log that begins behind `start`, into a directory without one. The node is no member by that. When it
    /// had a log before, under the same number, `previous_directory` is where: it must remember whom it voted for.
    [[nodiscard]] static Status begin_copy(FileSystem& files,
                                           Clock& clock,
                                           const RaftLogConfig& config,
                                           const LogStart& start,
                                           const std::string& previous_directory = "");
    /// The directory that `copy_to` filled on another node becomes this node's log. `previous_directory` as above.
    [[nodiscard]] static Status adopt_copy(FileSystem& files,
                                           const std::string& directory,
                                           const std::string& previous_directory = "");
    /// Has one of these been done here?
    [[nodiscard]] static bool is_in_cluster(FileSystem& files, const std::string& directory);
    /// `transport` outlives the log. `corrupt`: this copy is damaged and has to be made anew.
    [[nodiscard]] static Result<std::unique_ptr<RaftLog>> open(FileSystem& files,
                                                               Clock& clock,
                                                               Transport& transport,
                                                               RaftLogConfig config,
                                                               journal::SegmentLog::FatalHook on_fatal = nullptr);
    /// Hands leadership on before it goes, when it can.
    ~RaftLog() override;

    [[nodiscard]] LeaderState leadership() const;
    /// Called with each change, in order, and once at once; null: no more. It must not wait.
    void on_leadership(std::function<void(const LeaderState&)> changed);
    /// Until then (monotonic) no other node can be elected; 0 when this one does not lead. Look at it before something is
    /// done that must be done once.
    [[nodiscard]] int64_t lease_until_ms() const;

    [[nodiscard]] RaftMembers members() const;
    /// Only on the node that leads. They return when the change is committed. `try_again`: the change before is not stored
    /// by all voters yet, or the node has not caught up; `unavailable`: this node does not lead.
    [[nodiscard]] Status add_member(NodeId node);     // it follows, and does not vote
    [[nodiscard]] Status make_voter(NodeId node);     // once it has caught up
    [[nodiscard]] Status remove_member(NodeId node);  // never from three voters to two
    /// 0: to the one that has most. Returns when another node leads.
    [[nodiscard]] Status move_leadership(NodeId to = 0);
    [[nodiscard]] std::vector<PeerState> peers() const;
    /// This node leads, and that member responds and lacks only the blocks that may be in flight.
    [[nodiscard]] bool is_in_sync(NodeId node) const;

    /// Where a copy can begin now. Note it before the stores are copied: they may be ahead of it, never behind.
    [[nodiscard]] LogStart copy_start() const;
    /// The whole log under other names of its files, for logs that are their own store. It keeps no spare segments.
    [[nodiscard]] Status copy_to(const std::string& directory);
    /// As long as the result lives nothing from `index` on is forgotten. It must not outlive the log.
    [[nodiscard]] std::shared_ptr<const void> keep_from(uint64_t index);
    /// Nothing is forgotten until the log is closed.
    void keep_all();
    /// Called when the leader does not have any more what this node lacks: it needs a copy of the stores. Close the log
    /// then, copy, `begin_copy` in a new directory, swap the directories and open again. May be called more than once.
    void on_needs_copy(std::function<void(NodeId leader)> needed);

    Result<std::vector<journal::LogPosition>> append(std::span<const journal::LogEntry> entries) override;
    Status commit(uint64_t index) override;
    Status cut_from(uint64_t index) override;
    uint32_t term() const override;
    Result<journal::LogSlice> read(const journal::ReadFrom& from) const override;
    uint64_t tail() const override;
    uint64_t high_watermark() const override;
    Result<std::vector<journal::PartitionId>> open_partitions(std::span<const std::string> names) override;
    std::vector<journal::PartitionState> partitions() const override;
    std::vector<journal::LogPart> parts() const override;
    Status end_part() override;
    Status forget_below(uint64_t index) override;
    journal::LogSize size() const override;
    Result<journal::TrimPoint> trim_point(const journal::Trim& trim) const override;
    std::vector<uint64_t> live_bytes(std::span<const uint64_t> live_from) const override;
    Result<journal::Reclaimed> reclaim(const journal::Reclaim& plan) override;
    Status tick() override;
    std::optional<int64_t> next_tick_ms() const override;
    bool failed() const override;
    Result<DiskSpace> space() const override;
    uint64_t block_bytes_max() const override;
    const std::vector<journal::Quarantine>& damaged() const override;
    bool leads() const override;
    Result<journal::LogSlice> follow() override;
    void on_news(std::function<void()> wake) override;
    uint64_t kept_below() const override;
    uint64_t replicated_below() const override;

  private:
    struct Impl;
    explicit RaftLog(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace belfry::cluster
