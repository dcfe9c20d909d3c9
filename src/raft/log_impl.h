#pragma once

#include "raft/files.h"
#include "raft/log.h"
#include "raft/recent_entries.h"
#include "raft/worker.h"

#include <set>

namespace belfry::cluster {

/// Two threads: `raft` runs the core and owns what is said to be its own; `disk` alone changes the segments.
struct RaftLog::Impl final : RaftCore::Host {
    FileSystem& files;
    Clock& clock;
    Transport& transport;
    const RaftLogConfig config;
    const journal::SegmentLog::FatalHook on_fatal;
    std::unique_ptr<journal::SegmentLog> log;
    Worker disk;
    Worker raft;

    // the raft thread's own
    RaftFiles memory;
    std::unique_ptr<RaftCore> core;
    struct Sending {
        struct Piece {
            uint64_t end_index;
            size_t bytes;
        };
        std::deque<Piece> under_way;  // sent, and not answered yet
        size_t bytes = 0;             // of these
        int64_t pause_ms = 0;         // before the last piece is sent once more; 0: it has answered since
        int64_t again_ms = 0;         // the end of that pause
        BatchPtr older;               // read back from the segments
        int64_t report_ms = 0;        // when it is sent `replicated_below` next
        bool reads = false;
        bool needs_copy = false;
    };
    std::map<NodeId, Sending> sending;
    std::vector<uint64_t> next_offsets;  // of each partition, while this node leads in `offsets_term`
    uint32_t offsets_term = 0;
    std::vector<journal::LogPosition>* ordered = nullptr;  // filled while entries of `append` are proposed
    uint32_t settled_term = 0;
    uint64_t settled_index = 0;  // what earlier leaders left ends there
    int64_t moves_ms = 0;        // when leadership was last offered because of a full disk

    std::atomic<uint32_t> term{0};
    std::atomic<int64_t> lease_until_ms{0};
    std::atomic<uint64_t> commit_to{0};    // index that `disk` shall let readers see
    std::atomic<uint64_t> start_index{0};  // of the saved place to begin from
    std::atomic<uint64_t> replicated_below{0};
    std::atomic<bool> failed{false};
    std::atomic<bool> opens_soon{false};  // it leads, and earlier terms' blocks are still to be seen or followed
    std::atomic<bool> stalled{false};     // `to_store` waits for room on the disk
    std::atomic<int64_t> maintenance_deadline_ms{INT64_MAX};  // while `maintain` waits

    mutable std::mutex mutex;         // guards what follows
    std::condition_variable changed;  // any of it
    RecentEntries recent;
    std::vector<BatchPtr> to_store;
    uint64_t followed = 0;            // the queue has all below
    uint64_t given = 0;               // it has that, too, when it asks for more
    uint64_t lost_from = UINT64_MAX;  // appended by the queue, and cut off since
    LeaderState leadership;
    std::optional<Status> outcome;  // of a change of members
    std::multiset<uint64_t> kept;   // `keep_from`
    bool closing = false;

    std::mutex callbacks_mutex;  // held while one of them runs
    std::function<void()> news;
    std::atomic<bool> has_news{false};  // there is such a function: a queue takes what others append
    std::function<void(const LeaderState&)> leadership_changed;
    std::function<void(NodeId)> copy_needed;

    Impl(FileSystem& f,
         Clock& c,
         Transport& t,
         RaftLogConfig g,
         journal::SegmentLog::FatalHook hook,
         std::unique_ptr<journal::SegmentLog> segments,
         RaftFiles remembered)
        : files(f),
          clock(c),
          transport(t),
          config(std::move(g)),
          on_fatal(std::move(hook)),
          log(std::move(segments)),
          disk(c),
          raft(c),
          memory(std::move(remembered)),
          recent(config.memory_bytes) {}

    void start(RaftMemory remembered);
    void stop();
    /// Runs `job` on the raft thread, and tells what has changed by it.
    bool on_raft(std::function<void()> job);
    /// The same, and waits. False when the log is closing.
    bool ask_raft(const std::function<void()>& job);
    /// Runs `job` on the disk thread, and waits. The queue appends nothing meanwhile, so a leader resigns if it takes too long.
    Status maintain(const std::function<Status()>& job);
    Status hand_on(NodeId to, int64_t wait_ms);
    Status change_member(NodeId node, RaftCore::Change kind);
    void fail(const Error& error);
    void tell_news();

    // raft thread
    void receive(NodeId from, std::string bytes);
    void tell_changes();
    void update_replicated();
    void report_replicated(NodeId to);
    void tick();
    [[nodiscard]] BatchPtr find_entry(NodeId to, uint64_t index);
    void read_older(NodeId to, uint64_t index);

    // disk thread
    Status save_place(const RaftStart& place);
    void write();
    void publish(uint64_t index);

    // RaftCore::Host
    int64_t now_ms() override { return clock.monotonic_ms(); }
    void save_vote(uint32_t new_term, NodeId vote) override;
    void save_start(const RaftStart& place) override;
    void store(EntryBatch batch) override;
    void cut_from(uint64_t index) override;
    size_t piece(NodeId to, uint64_t first_index, size_t count) override;
    void send(NodeId to, const RaftMessage& message, size_t entry_count) override;
    void committed(uint64_t index) override;
    void role_changed(const RaftRole& role) override;
    void change_done(Status done) override;
    void needs_copy(NodeId leader) override;
    void broken(const Error& error) override { fail(error); }
};

}  // namespace belfry::cluster
