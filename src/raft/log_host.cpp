#include "base/bytes.h"
#include "base/log.h"
#include "raft/log_impl.h"
#include "raft/stats.h"

namespace belfry::cluster {

namespace {

using journal::LogEntry;

constexpr size_t PIECE_BYTES = 1 << 20;           // of a message, so that heartbeats get through
constexpr size_t UNDER_WAY_BYTES_MAX = 16 << 20;  // to one node, not answered yet
constexpr uint64_t READ_BYTES = 4 << 20;          // for a node that lags, at a time
constexpr int64_t PAUSE_MS_MAX = 1'000;           // before a node that does not answer gets the same again
constexpr int64_t REPORT_HEARTBEATS = 4;          // between two reports of `replicated_below` to a node

}  // namespace

void RaftLog::Impl::fail(const Error& error) {
    failed = true;
    changed.notify_all();
    if (on_fatal) return on_fatal(error);
    fatal(error);
}

// ---------------------------------------------------------------------------------------------------- the raft thread

void RaftLog::Impl::receive(NodeId from, std::string bytes) {
    auto message = decode_message(std::move(bytes));
    if (!message.ok()) {
        static LogLimiter limiter;
        uint64_t suppressed = 0;
        bad_messages.add();
        if (limiter.allow(&suppressed))
            log_warn("cluster", "message rejected",
                     {{"from", from}, {"error", message.error().message}, {"suppressed", suppressed}});
        return;
    }
    if (message->kind == RaftMessage::Kind::replicated) {
        if (const RaftRole role = core->role(); role.leader == from && role.term == message->term)
            replicated_below = message->index;
        return;
    }
    if (message->kind == RaftMessage::Kind::appended && message->accepts_replicated) report_replicated(from);
    Sending& to = sending[from];
    to.pause_ms = to.again_ms = 0;
    const bool refused = message->kind == RaftMessage::Kind::rejected;
    while (!to.under_way.empty() && (refused || (message->kind == RaftMessage::Kind::appended &&
                                                 to.under_way.front().end_index <= message->index + 1))) {
        to.bytes -= to.under_way.front().bytes;
        to.under_way.pop_front();
    }
    core->received(from, std::move(message).value());
}

/// A member that has not responded to this leader counts as having nothing.
void RaftLog::Impl::update_replicated() {
    if (!core->role().leads) return;
    uint64_t index = core->committed_index();
    for (const RaftCore::Peer& peer : core->peers())
        index = std::min(index, peer.stored_index);
    replicated_below = index + 1;
}

/// Any follower may become the leader, so each has to keep what the slowest member lacks.
void RaftLog::Impl::report_replicated(NodeId to) {
    const RaftRole role = core->role();
    if (!role.leads || now_ms() < sending[to].report_ms) return;
    sending[to].report_ms = now_ms() + REPORT_HEARTBEATS * config.heartbeat_ms;
    update_replicated();
    send(to, {.kind = RaftMessage::Kind::replicated, .term = role.term, .index = replicated_below}, 0);
}

void RaftLog::Impl::tick() {
    if (!core) return;  // the thread has just begun
    if (stalled) {
        disk.post([this] { write(); });
        // Somebody with room on the disk shall lead.
        if (core->settled() && clock.monotonic_ms() - moves_ms >= 1'000) {
            moves_ms = clock.monotonic_ms();
            (void)core->move_leadership(0);
        }
    }
    if (clock.monotonic_ms() >= maintenance_deadline_ms) core->resign();
    core->tick();
    update_replicated();
    tell_changes();
}

/// After each call of the core.
void RaftLog::Impl::tell_changes() {
    const RaftRole role = core->role();
    term = role.term;
    lease_until_ms = core->lease_until_ms();
    if (core->settled() && settled_term != role.term) {
        settled_term = role.term;
        settled_index = core->committed_index();
    }
    LeaderState now{.term = role.term, .leader = role.leader};
    opens_soon = core->settled();  // before the look: who changes what is looked at, looks at this then
    {
        const std::lock_guard lock(mutex);
        now.open = core->settled() && !failed && log->high_watermark() > settled_index &&
                   (!has_news || followed > settled_index);
        if (now.open) opens_soon = false;
        if (now == leadership) return;
        if (now.leader != leadership.leader || now.term != leadership.term) sending.clear();
        leadership = now;
    }
    changed.notify_all();
    {
        const std::lock_guard lock(callbacks_mutex);
        if (leadership_changed) leadership_changed(now);
    }
    tell_news();
}

void RaftLog::Impl::save_vote(uint32_t new_term, NodeId vote) {
    const Status saved = memory.save_vote(new_term, vote);
    if (!saved.ok()) fail(Error(saved.error()).context("cannot persist the vote"));
}

void RaftLog::Impl::save_start(const RaftStart& place) {
    disk.post([this, place] {
        const Status saved = save_place(place);
        // The one before is as good, only longer to replay.
        if (!saved.ok()) log_warn("cluster", "could not save the Raft checkpoint", {{"error", saved.error().message}});
        on_raft([this] { core->start_saved(); });
    });
}

void RaftLog::Impl::store(EntryBatch batch) {
    const bool is_own = batch.offsets.empty();
    if (is_own && offsets_term != batch.entries.front().term) {
        // A new leader writes nothing else meanwhile, so the segments say where each partition goes on.
        offsets_term = batch.entries.front().term;
        next_offsets.clear();
        for (const journal::PartitionState& partition : log->partitions())
            next_offsets.push_back(partition.end_offset);
    }
    for (size_t i = 0; is_own && i < batch.entries.size(); ++i) {
        LogEntry& entry = batch.entries[i];
        if ((entry.flags & LogEntry::DECLARES) != 0) next_offsets.push_back(0);
        if (entry.time_ms == 0) entry.time_ms = clock.now_ms();
        batch.offsets.push_back(next_offsets[entry.partition]);
        next_offsets[entry.partition] += entry.record_count;
        if (ordered != nullptr) ordered->push_back({batch.first_index + i, batch.offsets[i]});
    }
    auto shared = std::make_shared<const EntryBatch>(std::move(batch));
    {
        const std::lock_guard lock(mutex);
        recent.push(shared);
        to_store.push_back(std::move(shared));
    }
    disk.post([this] { write(); });
}

void RaftLog::Impl::cut_from(uint64_t index) {
    entries_cut.add(log->tail() - std::min(log->tail(), index));
    Status cut;
    // It is rare, and no write is under way.
    disk.run([&] { cut = log->cut_from(index); });
    if (!cut.ok()) return fail(Error(cut.error()).context("cannot truncate the log"));
    {
        const std::lock_guard lock(mutex);
        recent.cut_from(index);
        lost_from = std::min(lost_from, index);
    }
    changed.notify_all();
}

BatchPtr RaftLog::Impl::find_entry(NodeId to, uint64_t index) {
    if (BatchPtr found = recent.find(index)) return found;  // only this thread changes it
    const BatchPtr& older = sending[to].older;
    return older && older->first_index <= index && index < older->end_index() ? older : nullptr;
}

size_t RaftLog::Impl::piece(NodeId to, uint64_t first_index, size_t count) {
    Sending& s = sending[to];
    if (!s.under_way.empty() && s.under_way.back().end_index > first_index) {
        const int64_t now_ms = clock.monotonic_ms();
        if (now_ms < s.again_ms) return 0;  // its disk may be full for hours
        s.pause_ms = std::clamp(2 * s.pause_ms, config.heartbeat_ms, PAUSE_MS_MAX);
        s.again_ms = now_ms + s.pause_ms;
    }
    while (!s.under_way.empty() && s.under_way.back().end_index > first_index) {  // they are sent again
        s.bytes -= s.under_way.back().bytes;
        s.under_way.pop_back();
    }
    if (s.bytes >= UNDER_WAY_BYTES_MAX) return 0;
    size_t bytes = 0;
    size_t taken = 0;
    BatchPtr batch;
    while (taken < count && bytes < PIECE_BYTES) {
        const uint64_t index = first_index + taken;
        if (!batch || index >= batch->end_index()) batch = find_entry(to, index);
        if (!batch) break;
        const size_t more = wire_bytes(batch->entries[index - batch->first_index]);
        if (taken > 0 && bytes + more > PIECE_BYTES) break;
        bytes += more;
        ++taken;
    }
    if (taken > 0) {
        s.needs_copy = false;
        s.under_way.push_back({first_index + taken, bytes});
        s.bytes += bytes;
        return taken;
    }
    if (first_index < log->begin_index()) {
        s.needs_copy = true;
        return GONE;
    }
    read_older(to, first_index);
    return 0;
}

/// The disk thread reads, so that this one waits for no disk. Nothing is cut off meanwhile: this node leads.
void RaftLog::Impl::read_older(NodeId to, uint64_t index) {
    if (std::exchange(sending[to].reads, true)) return;
    disk.post([this, to, index] {
        auto batch = std::make_shared<EntryBatch>();
        const auto slice = log->read_blocks({.index = index, .limit_bytes = READ_BYTES});
        if (slice.ok()) {
            size_t bytes = 0;
            for (const journal::LogBlock& block : slice->blocks)
                bytes += block.body.size();
            auto bodies = std::make_shared<std::string>();
            bodies->reserve(bytes);  // the entries view it: it must not move
            batch->first_index = index;
            for (const journal::LogBlock& block : slice->blocks) {
                const size_t at = bodies->size();
                bodies->append(block.body);
                batch->entries.push_back({.partition = block.partition,
                                          .record_count = block.record_count,
                                          .flags = block.flags,
                                          .term = block.term,
                                          .time_ms = block.time_ms,
                                          .body = std::string_view(*bodies).substr(at)});
                batch->offsets.push_back(block.offset);
            }
            batch->bodies = std::move(bodies);
            entries_read_back.add(batch->entries.size());
        } else if (slice.error().code != Code::not_found) {
            log_error("cluster", "cannot read the log for replication",
                      {{"node", to}, {"error", slice.error().message}});
        }
        on_raft([this, to, batch] {
            sending[to].reads = false;
            if (batch->entries.empty()) return;  // again at the next heartbeat
            sending[to].older = batch;
            core->ready_for(to);
        });
    });
}

void RaftLog::Impl::send(NodeId to, const RaftMessage& message, size_t entry_count) {
    std::string bytes = encode_head(message, entry_count);
    if (entry_count > 0) bytes.reserve(bytes.size() + sending[to].under_way.back().bytes);
    BatchPtr batch;
    for (size_t i = 0; i < entry_count; ++i) {
        const uint64_t index = message.index + 1 + i;
        if (!batch || index >= batch->end_index()) batch = find_entry(to, index);
        INVARIANT(batch != nullptr, "`piece` has just found it");
        append_entry(batch->entries[index - batch->first_index], batch->offsets[index - batch->first_index], bytes);
    }
    bytes_sent.add(bytes.size());
    transport.send(to, config.channel, std::move(bytes));
}

void RaftLog::Impl::committed(uint64_t index) {
    commit_to = index;
    disk.post([this] { publish(commit_to); });
}

void RaftLog::Impl::role_changed(const RaftRole& role) {
    if (role.leads) elections_won.add();
    log_info(
        "cluster",
        role.leads         ? "this node leads"
        : role.leader != 0 ? "another node is the leader"
                           : "there is no leader",
        {{"log", config.channel == Channel::own_log ? "own" : "topics"}, {"term", role.term}, {"leader", role.leader}});
}

void RaftLog::Impl::change_done(Status done) {
    const std::lock_guard lock(mutex);
    outcome = std::move(done);
    changed.notify_all();
}

void RaftLog::Impl::needs_copy(NodeId leader) {
    copies_needed.add();
    const std::lock_guard lock(callbacks_mutex);
    if (copy_needed) copy_needed(leader);
}

// ---------------------------------------------------------------------------------------------------- the disk thread

Status RaftLog::Impl::save_place(const RaftStart& place) {
    if (place.index <= start_index) return {};
    TRY(memory.save_start(place));
    start_index = place.index;
    return {};
}

/// Everything that waits, with one sync.
void RaftLog::Impl::write() {
    std::vector<BatchPtr> batches;
    {
        const std::lock_guard lock(mutex);
        batches.swap(to_store);
    }
    if (batches.empty() || failed) return;
    // The core takes note of it when these are stored. A segment can end only when all in it is committed, and without a pause
    // between the entries it never would.
    publish(std::min(batches.front()->committed, log->tail() - 1));
    size_t written = 0;
    while (written < batches.size()) {
        const EntryBatch& batch = *batches[written];
        INVARIANT(batch.first_index == log->tail(), "entries are written in their order");
        const auto appended = log->append(batch.entries, batch.offsets);
        if (!appended.ok()) {
            if (appended.error().code != Code::try_again)
                return fail(Error(appended.error()).context("this node's log has diverged from the cluster"));
            static LogLimiter limiter;
            uint64_t suppressed = 0;
            if (limiter.allow(&suppressed))
                log_warn("cluster", "the log is waiting for disk space", {{"error", appended.error().message}});
            break;
        }
        ++written;
    }
    stalled = written < batches.size();
    if (stalled) {
        const std::lock_guard lock(mutex);
        to_store.insert(to_store.begin(), batches.begin() + static_cast<std::ptrdiff_t>(written), batches.end());
    }
    if (written == 0) return;
    const Status synced = log->sync();
    if (!synced.ok()) return;  // the segments' log has called the fatal hook
    on_raft([this, index = batches[written - 1]->end_index() - 1] { core->stored(index); });
}

void RaftLog::Impl::publish(uint64_t index) {
    if (failed || index < log->high_watermark()) return;
    const Status done = log->commit(index);
    if (!done.ok()) return;
    {
        const std::lock_guard lock(mutex);  // who waits has either seen it or is woken
        if (!has_news) followed = index + 1;
    }
    changed.notify_all();
    tell_news();
    if (opens_soon) on_raft([] {});
}

}  // namespace belfry::cluster
