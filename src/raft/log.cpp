#include "raft/log.h"

#include "base/bytes.h"
#include "base/log.h"
#include "journal/link_log.h"
#include "raft/log_impl.h"

namespace belfry::cluster {

using journal::LogEntry;
using journal::SegmentLog;

// ---------------------------------------------------------------------------------------------------- directories

std::string LogStart::encode() const {
    std::string out;
    put_le<uint32_t>(out, term);
    put_le<uint64_t>(out, index);
    put_le<uint64_t>(out, members_index);
    const std::string who = encode_members(members);
    put_le<uint16_t>(out, narrow<uint16_t>(who.size()));
    out += who;
    put_le<uint32_t>(out, narrow<uint32_t>(partitions.size()));
    for (const journal::PartitionBase& partition : partitions) {
        put_le<uint64_t>(out, partition.next_offset);
        put_le<uint16_t>(out, narrow<uint16_t>(partition.name.size()));
        out += partition.name;
    }
    return out;
}

Result<LogStart> LogStart::decode(std::string_view bytes) {
    LogStart out;
    ByteReader in(bytes);
    uint16_t size = 0;
    uint32_t count = 0;
    std::string_view who;
    if (!in.le(&out.term) || !in.le(&out.index) || !in.le(&out.members_index) || !in.le(&size) ||
        !in.bytes(size, &who) || !in.le(&count) || count > journal::PARTITIONS_MAX || count == 0 || out.term == 0 ||
        out.index == 0)
        return make_error(Code::corrupt, "invalid log start position ({} bytes)", bytes.size());
    out.members = TRY(decode_members(who));
    for (uint32_t id = 0; id < count; ++id) {
        journal::PartitionBase partition{.id = id};
        std::string_view name;
        if (!in.le(&partition.next_offset) || !in.le(&size) || !in.bytes(size, &name))
            return make_error(Code::corrupt, "the partition table is truncated");
        partition.name = name;
        out.partitions.push_back(std::move(partition));
    }
    if (!in.done()) return make_error(Code::corrupt, "{} trailing bytes", in.left());
    return out;
}

bool RaftLog::is_in_cluster(FileSystem& files, const std::string& directory) {
    return RaftFiles::exist(files, directory);
}

Status RaftLog::found(FileSystem& files, Clock& clock, const RaftLogConfig& config) {
    if (is_in_cluster(files, config.journal.directory)) return {};
    journal::JournalConfig journal = config.journal;
    RaftStart start;
    {
        // Raft begins behind this block: those before are of no term that it knows, or of another cluster's members.
        const auto log = TRY(SegmentLog::open(files, clock, journal));
        start.members = {{.node = config.self}};
        const std::string members = encode_members(start.members);
        const LogEntry first{.flags = journal::MEMBERS_BLOCK, .time_ms = clock.now_ms(), .body = members};
        start.index = start.members_index = TRY(log->append({&first, 1}))[0].index;
        TRY(log->commit(start.index));
        start.term = log->committed_end().term;
    }
    {
        journal.committed_below = start.index + 1;
        const auto log = TRY(SegmentLog::open(files, clock, journal));
        TRY(log->end_part());  // the next one has the version that older programs refuse
    }
    return RaftFiles::create(files, journal.directory, start.term, config.self, start);
}

namespace {

/// A member must remember whom it voted for, also when it begins with a new log.
Status create_files(FileSystem& files,
                    const std::string& directory,
                    const LogStart& start,
                    const std::string& previous_directory) {
    uint32_t term = start.term;
    NodeId vote = 0;
    if (!previous_directory.empty()) {
        const RaftFiles::Vote before = TRY(RaftFiles::read_vote(files, previous_directory));
        if (before.term >= term) {
            term = before.term;
            vote = before.node;
        }
    }
    return RaftFiles::create(
        files, directory, term, vote,
        {.index = start.index, .term = start.term, .members = start.members, .members_index = start.members_index});
}

/// In a copy of the log: its `LogStart`.
std::string copy_start_path(const std::string& directory) {
    return directory + "/raft-copy";
}

}  // namespace

Status RaftLog::begin_copy(FileSystem& files,
                           Clock& clock,
                           const RaftLogConfig& config,
                           const LogStart& start,
                           const std::string& previous_directory) {
    TRY(SegmentLog::begin_behind(files, clock, config.journal,
                                 {.index = start.index, .term = start.term, .partitions = start.partitions}));
    return create_files(files, config.journal.directory, start, previous_directory);
}

Status RaftLog::copy_to(const std::string& directory) {
    // Read before: what the copy has behind it is committed again. The disk's thread must not wait for raft's.
    const LogStart start = copy_start();
    const auto hold = keep_from(start.index);
    Status done = make_error(Code::unavailable, "the log is closing");
    impl_->disk.run([&] {
        done = impl_->log->end_part();
        if (done.ok()) done = journal::link_log(impl_->files, impl_->config.journal.directory, directory);
    });
    TRY(Status(done));
    return write_file_atomically(impl_->files, copy_start_path(directory), start.encode());
}

Status RaftLog::adopt_copy(FileSystem& files, const std::string& directory, const std::string& previous_directory) {
    constexpr uint64_t START_BYTES_MAX = 64ULL << 20;
    const std::string path = copy_start_path(directory);
    const LogStart start = TRY(LogStart::decode(TRY(read_file(files, path, START_BYTES_MAX))).context("{}", path));
    TRY(create_files(files, directory, start, previous_directory));
    return files.remove(path);
}

// ---------------------------------------------------------------------------------------------------- open, close

Result<std::unique_ptr<RaftLog>> RaftLog::open(
    FileSystem& files, Clock& clock, Transport& transport, RaftLogConfig config, SegmentLog::FatalHook on_fatal) {
    if (config.journal.sync_policy != journal::SyncPolicy::batch)
        return make_error(Code::invalid,
                          "journal.sync must be batch in a cluster: a node that loses acknowledged writes can corrupt "
                          "the other replicas");
    RaftFiles files_of_raft = TRY(RaftFiles::open(files, config.journal.directory));
    const RaftStart& start = files_of_raft.start();
    config.journal.committed_below = start.index + 1;
    auto log = TRY(SegmentLog::open(files, clock, config.journal, on_fatal));
    if (log->tail() <= start.index)
        return make_error(Code::corrupt, "the log ends at block {}, but {} was committed: this replica must be rebuilt",
                          log->tail() - 1, start.index);

    RaftMemory memory{.term = files_of_raft.term(), .vote = files_of_raft.vote(), .start = start, .entries = {}};
    const uint64_t oldest = log->tail() - std::min<uint64_t>(log->tail(), RaftTimes().entries_max);
    memory.first_index = std::min(std::max(log->begin_index(), oldest), start.index + 1);
    if (memory.first_index < log->tail()) {
        const auto heads =
            TRY(log->read_blocks({.index = memory.first_index, .limit_bytes = UINT64_MAX, .bodies = false}));
        for (const journal::LogBlock& block : heads.blocks) {
            if (block.term == 0) {  // of the first release, before there was a cluster
                memory.entries.clear();
                memory.first_index = block.index + 1;
                continue;
            }
            memory.entries.push_back({.term = block.term, .flags = block.flags, .members = {}});
            if ((block.flags & journal::MEMBERS_BLOCK) != 0)
                memory.entries.back().members = TRY(decode_members(block.body));
        }
    }
    // A member that has exactly the deleted entries needs the term of the last of them to continue without a resync.
    if (const uint32_t before = log->term_before_begin(); before != 0 && memory.first_index == log->begin_index() &&
                                                          memory.first_index > 2 && memory.first_index <= start.index &&
                                                          before <= memory.entries.front().term) {
        --memory.first_index;
        memory.entries.insert(memory.entries.begin(), {.term = before, .flags = journal::BARRIER_BLOCK, .members = {}});
    }
    auto impl = std::make_unique<Impl>(files, clock, transport, std::move(config), std::move(on_fatal), std::move(log),
                                       std::move(files_of_raft));
    impl->start(std::move(memory));
    return std::unique_ptr<RaftLog>(new RaftLog(std::move(impl)));
}

RaftLog::RaftLog(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

RaftLog::~RaftLog() {
    const RaftMembers all = members();
    const auto voters = std::count_if(all.begin(), all.end(), [](const RaftMember& m) { return m.votes; });
    // It takes two messages and two syncs. Who does not answer so fast is stopping, too.
    if (leadership().open && voters > 1 && !failed()) (void)impl_->hand_on(0, 4 * impl_->config.heartbeat_ms);
    impl_->stop();
}

void RaftLog::Impl::start(RaftMemory remembered) {
    followed = log->high_watermark();
    start_index = remembered.start.index;
    disk.start();
    const RaftTimes times{.heartbeat_ms = config.heartbeat_ms, .election_ms = config.election_ms};
    const auto seed = static_cast<uint64_t>(clock.now_ns()) + config.self;
    raft.start(config.heartbeat_ms, [this] { tick(); });
    ask_raft([&] { core = std::make_unique<RaftCore>(config.self, *this, times, seed, std::move(remembered)); });
    transport.on_message(config.channel, [this](NodeId from, std::string bytes) {
        on_raft([this, from, bytes = std::move(bytes)]() mutable { receive(from, std::move(bytes)); });
    });
}

void RaftLog::Impl::stop() {
    transport.on_message(config.channel, nullptr);
    {
        const std::lock_guard lock(mutex);
        closing = true;
    }
    changed.notify_all();
    raft.stop();
    disk.stop();
    if (!failed) {
        // The next start sees at once all that is known to be committed.
        const Status saved = save_place(core->place_at(core->committed_index()));
        if (!saved.ok()) log_warn("cluster", "could not save the Raft checkpoint", {{"error", saved.error().message}});
    }
    core.reset();  // it still answers who waits for a change
}

bool RaftLog::Impl::on_raft(std::function<void()> job) {
    return raft.post([this, job = std::move(job)] {
        job();
        tell_changes();
    });
}

bool RaftLog::Impl::ask_raft(const std::function<void()>& job) {
    return raft.run([&] {
        job();
        tell_changes();
    });
}

// ---------------------------------------------------------------------------------------------------- leadership, members

namespace {
Error is_closing() {
    return make_error(Code::unavailable, "the log is closing");
}
}  // namespace

LeaderState RaftLog::leadership() const {
    const std::lock_guard lock(impl_->mutex);
    return impl_->leadership;
}

void RaftLog::on_leadership(std::function<void(const LeaderState&)> changed) {
    Impl& m = *impl_;
    const auto take = [&] {
        const std::lock_guard lock(m.callbacks_mutex);
        m.leadership_changed = std::move(changed);
        if (m.leadership_changed) m.leadership_changed(leadership());
    };
    if (!m.raft.run(take)) take();
}

int64_t RaftLog::lease_until_ms() const {
    return impl_->lease_until_ms;
}

RaftMembers RaftLog::members() const {
    RaftMembers out;
    impl_->ask_raft([&] { out = impl_->core->members(); });
    return out;
}

Status RaftLog::Impl::change_member(NodeId node, RaftCore::Change kind) {
    Status begun;
    const auto begin = [&] {
        {
            const std::lock_guard lock(mutex);
            outcome.reset();  // of an earlier one that took too long
        }
        begun = core->change_member(node, kind);
    };
    if (!ask_raft(begin)) return is_closing();
    TRY(Status(begun));
    std::unique_lock lock(mutex);
    changed.wait_for(lock, std::chrono::milliseconds(config.commit_wait_ms), [&] { return outcome || closing; });
    if (!outcome) return make_error(Code::timeout, "the outcome of the membership change is not known yet");
    return *outcome;
}

Status RaftLog::add_member(NodeId node) {
    const RaftMembers now = members();
    const bool named = std::any_of(now.begin(), now.end(), [&](const RaftMember& m) { return m.node == node; });
    if (!named) TRY(impl_->change_member(node, RaftCore::Change::name));
    return impl_->change_member(node, RaftCore::Change::follow);
}

Status RaftLog::make_voter(NodeId node) {
    return impl_->change_member(node, RaftCore::Change::vote);
}

Status RaftLog::remove_member(NodeId node) {
    return impl_->change_member(node, RaftCore::Change::remove);
}

Status RaftLog::Impl::hand_on(NodeId to, int64_t wait_ms) {
    Status begun;
    if (!ask_raft([&] { begun = core->move_leadership(to); })) return is_closing();
    TRY(Status(begun));
    std::unique_lock lock(mutex);
    const bool moved = changed.wait_for(lock, std::chrono::milliseconds(wait_ms),
                                        [&] { return leadership.leader != 0 && leadership.leader != config.self; });
    return moved ? Status() : make_error(Code::timeout, "no other node took over leadership");
}

Status RaftLog::move_leadership(NodeId to) {
    return impl_->hand_on(to, 2 * impl_->config.election_ms);
}

std::vector<PeerState> RaftLog::peers() const {
    std::vector<PeerState> out;
    impl_->ask_raft([&] {
        const int64_t now_ms = impl_->clock.monotonic_ms();
        for (const RaftCore::Peer& peer : impl_->core->peers())
            out.push_back({.node = peer.node,
                           .stored_below = peer.stored_index + 1,
                           .silent_ms = peer.answered_ms == 0 ? now_ms : now_ms - peer.answered_ms,
                           .needs_copy = impl_->sending[peer.node].needs_copy});
    });
    return out;
}

bool RaftLog::is_in_sync(NodeId node) const {
    const int64_t silent_ms_max = 5 * impl_->config.heartbeat_ms;
    constexpr uint64_t BEHIND_MAX = 1'000;  // blocks
    return std::ranges::any_of(peers(), [&](const PeerState& peer) {
        return peer.node == node && peer.silent_ms < silent_ms_max && peer.stored_below + BEHIND_MAX >= tail();
    });
}

LogStart RaftLog::copy_start() const {
    const journal::CommittedEnd end = impl_->log->committed_end();
    LogStart out{.index = end.index, .term = end.term, .members = {}, .partitions = end.partitions};
    impl_->ask_raft([&] {
        const RaftStart place = impl_->core->place_at(end.index);
        out.members = place.members;
        out.members_index = place.members_index;
    });
    return out;
}

std::shared_ptr<const void> RaftLog::keep_from(uint64_t index) {
    const std::lock_guard lock(impl_->mutex);
    const auto at = impl_->kept.insert(index);
    return {impl_.get(), [at](Impl* m) {
                const std::lock_guard unlock(m->mutex);
                m->kept.erase(at);
            }};
}

void RaftLog::keep_all() {
    const std::lock_guard lock(impl_->mutex);
    impl_->kept.insert(0);
}

void RaftLog::on_needs_copy(std::function<void(NodeId leader)> needed) {
    const std::lock_guard lock(impl_->callbacks_mutex);
    impl_->copy_needed = std::move(needed);
}

}  // namespace belfry::cluster
