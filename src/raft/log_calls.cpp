// What the queue calls: journal::Log over the raft thread and the segments.
#include "raft/log_impl.h"

namespace belfry::cluster {

using journal::LogEntry;
using journal::LogPosition;
using journal::LogSlice;

namespace {
Error not_leading() {
    return make_error(Code::unavailable, "this node is not the leader: retry, or send writes to the leader");
}
}  // namespace

void RaftLog::Impl::tell_news() {
    const std::lock_guard lock(callbacks_mutex);
    if (news) news();
}

Result<std::vector<LogPosition>> RaftLog::append(std::span<const LogEntry> entries) {
    Impl& m = *impl_;
    std::vector<LogPosition> positions;
    if (entries.empty()) return positions;
    EntryBatch batch;
    batch.entries.assign(entries.begin(), entries.end());
    size_t bytes = 0;
    for (const LogEntry& entry : entries) {
        if (entry.body.size() > block_bytes_max())
            return make_error(Code::too_large, "block of {} bytes, limit {}", entry.body.size(), block_bytes_max());
        bytes += entry.body.size();
    }
    // The other nodes may need the bodies when the caller has freed them.
    auto bodies = std::make_shared<std::string>();
    bodies->reserve(bytes);
    for (LogEntry& entry : batch.entries) {
        const size_t at = bodies->size();
        bodies->append(entry.body);
        entry.body = std::string_view(*bodies).substr(at);
    }
    batch.bodies = std::move(bodies);
    const uint32_t wanted_term = entries.front().term;  // what was accepted in another one is sent again
    positions.reserve(entries.size());
    Status ordered = not_leading();
    bool moves = true;
    while (moves) {
        moves = false;
        m.ask_raft([&] {
            {
                const std::lock_guard lock(m.mutex);
                if (!m.leadership.open || (wanted_term != 0 && wanted_term != m.leadership.term)) return;
                m.lost_from = UINT64_MAX;
            }
            m.ordered = &positions;
            const auto first = m.core->propose(batch);
            m.ordered = nullptr;
            ordered = first.ok() ? Status() : first.error();
            moves = !first.ok();
        });
        // Leadership is offered to another node. Either that one leads soon, in a new term, or all goes on here.
        std::unique_lock lock(m.mutex);
        if (moves)
            m.changed.wait_for(lock, std::chrono::milliseconds(m.config.heartbeat_ms),
                               [&] { return !m.leadership.open; });
    }
    TRY(Status(ordered));
    return positions;
}

Status RaftLog::commit(uint64_t index) {
    Impl& m = *impl_;
    std::unique_lock lock(m.mutex);
    // What is left of a group that was cut is committed soon, or cut, too.
    const auto known = [&] {
        return m.log->high_watermark() > std::min(index, m.lost_from - 1) || m.closing || m.failed;
    };
    const bool done = m.changed.wait_for(lock, std::chrono::milliseconds(m.config.commit_wait_ms), known);
    if (m.lost_from <= index) return make_error(Code::unavailable, "leadership changed and the block was lost");
    if (!done || m.log->high_watermark() <= index) {
        // Nothing is appended behind it before its fate is known: the next leader settles that.
        m.on_raft([&m] { m.core->resign(); });
        return make_error(Code::unavailable, "no response from a quorum of nodes: the block may be lost");
    }
    m.followed = std::max(m.followed, index + 1);
    return {};
}

uint64_t RaftLog::kept_below() const {
    const std::lock_guard lock(impl_->mutex);
    return std::min(impl_->lost_from, impl_->log->high_watermark());
}

uint64_t RaftLog::replicated_below() const {
    return impl_->replicated_below;
}

Status RaftLog::cut_from(uint64_t index) {
    return make_error(Code::invalid,
                      "cannot truncate at block {}: truncation of a replicated log is decided by consensus", index);
}

uint32_t RaftLog::term() const {
    return impl_->term;
}

bool RaftLog::leads() const {
    return leadership().open;
}

Result<LogSlice> RaftLog::follow() {
    Impl& m = *impl_;
    constexpr uint64_t LIMIT_BYTES = 4 << 20;
    LogSlice out;
    uint64_t next = 0;
    const uint64_t end = m.log->high_watermark();
    {
        const std::lock_guard lock(m.mutex);
        m.followed = std::max(m.followed, m.given);
        next = m.followed;
        uint64_t bytes = 0;
        while (next < end && bytes < LIMIT_BYTES) {
            const BatchPtr batch = m.recent.find(next);
            if (!batch) break;
            out.buffers.push_back(batch->bodies);
            for (; next < std::min(end, batch->end_index()); ++next) {
                const LogEntry& entry = batch->entries[next - batch->first_index];
                bytes += entry.body.size();
                out.blocks.push_back({.index = next,
                                      .offset = batch->offsets[next - batch->first_index],
                                      .partition = entry.partition,
                                      .record_count = entry.record_count,
                                      .flags = entry.flags,
                                      .term = entry.term,
                                      .time_ms = entry.time_ms,
                                      .body = entry.body});
            }
        }
    }
    if (out.blocks.empty() && next < end) {
        out = TRY(m.log->read_blocks({.index = next, .limit_bytes = LIMIT_BYTES}));
        while (!out.blocks.empty() && out.blocks.back().index >= end)
            out.blocks.pop_back();
        next += out.blocks.size();
    }
    {
        const std::lock_guard lock(m.mutex);
        m.given = next;
    }
    if (m.opens_soon && out.blocks.empty()) m.on_raft([] {});
    return out;
}

void RaftLog::on_news(std::function<void()> wake) {
    const std::lock_guard lock(impl_->callbacks_mutex);
    impl_->has_news = wake != nullptr;
    impl_->news = std::move(wake);
}

Result<std::vector<journal::PartitionId>> RaftLog::open_partitions(std::span<const std::string> names) {
    Impl& m = *impl_;
    for (bool waited = false;; waited = true) {
        std::map<std::string, journal::PartitionId, std::less<>> ids;
        const std::vector<journal::PartitionState> known = partitions();
        for (const journal::PartitionState& partition : known)
            ids.emplace(partition.name, partition.id);
        std::vector<journal::PartitionId> out;
        std::deque<std::string> bodies;
        std::vector<LogEntry> entries;
        for (const std::string& name : names) {
            if (name.empty() || name.size() > journal::PARTITION_NAME_BYTES_MAX)
                return make_error(Code::invalid, "a partition name must be 1 to {} bytes",
                                  journal::PARTITION_NAME_BYTES_MAX);
            const auto [at, is_new] = ids.try_emplace(name, static_cast<journal::PartitionId>(ids.size()));
            out.push_back(at->second);
            if (!is_new) continue;
            if (at->second >= journal::PARTITIONS_MAX)
                return make_error(Code::exhausted, "the limit of {} partitions is reached", journal::PARTITIONS_MAX);
            journal::encode_declaration(at->second, name, bodies.emplace_back());
            entries.push_back({.flags = LogEntry::DECLARES, .time_ms = m.clock.now_ms(), .body = bodies.back()});
        }
        if (entries.empty()) return out;
        if (!leads() && !waited && !m.has_news) {  // a queue begins on a cluster's first node
            std::unique_lock lock(m.mutex);
            m.changed.wait_for(lock, std::chrono::milliseconds(m.config.commit_wait_ms),
                               [&] { return m.leadership.open || m.closing || m.failed; });
            continue;
        }
        TRY(commit(TRY(append(entries)).back().index));
        return out;
    }
}

/// As far as they are committed.
std::vector<journal::PartitionState> RaftLog::partitions() const {
    std::vector<journal::PartitionState> out = impl_->log->partitions();
    const journal::CommittedEnd end = impl_->log->committed_end();
    out.resize(std::min(out.size(), end.partitions.size()));
    for (journal::PartitionState& partition : out)
        partition.end_offset = end.partitions[partition.id].next_offset;
    return out;
}

Status RaftLog::Impl::maintain(const std::function<Status()>& job) {
    Status done = make_error(Code::unavailable, "the log is closing");
    maintenance_deadline_ms = clock.monotonic_ms() + config.commit_wait_ms;
    disk.run([&] { done = job(); });
    maintenance_deadline_ms = INT64_MAX;
    return done;
}

Status RaftLog::end_part() {
    return impl_->maintain([&] { return impl_->log->end_part(); });
}

Status RaftLog::forget_below(uint64_t index) {
    Impl& m = *impl_;
    {
        const std::lock_guard lock(m.mutex);
        if (!m.kept.empty()) index = std::min(index, *m.kept.begin());
    }
    if (index <= m.log->begin_index()) return {};
    // The next start begins behind what is forgotten. What lies before the saved place raft may not remember any more.
    RaftStart place;
    if (index - 1 > m.start_index) {
        m.ask_raft([&] { place = m.core->place_at(std::min(index - 1, m.core->committed_index())); });
        if (place.term == 0) return make_error(Code::unavailable, "the log is closing");
    }
    return m.maintain([&]() -> Status {
        TRY(m.save_place(place));
        return m.log->forget_below(std::min(index, m.start_index + 1));
    });
}

Status RaftLog::tick() {
    return impl_->maintain([&] { return impl_->log->tick(); });
}

Result<LogSlice> RaftLog::read(const journal::ReadFrom& from) const {
    return impl_->log->read(from);
}
uint64_t RaftLog::tail() const {
    return impl_->log->tail();
}
uint64_t RaftLog::high_watermark() const {
    return impl_->log->high_watermark();
}
std::vector<journal::LogPart> RaftLog::parts() const {
    return impl_->log->parts();
}
journal::LogSize RaftLog::size() const {
    return impl_->log->size();
}
Result<journal::TrimPoint> RaftLog::trim_point(const journal::Trim& trim) const {
    return impl_->log->trim_point(trim);
}
std::vector<uint64_t> RaftLog::live_bytes(std::span<const uint64_t> live_from) const {
    return impl_->log->live_bytes(live_from);
}
Result<journal::Reclaimed> RaftLog::reclaim(const journal::Reclaim& plan) {
    return impl_->log->reclaim(plan);
}
std::optional<int64_t> RaftLog::next_tick_ms() const {
    return std::nullopt;
}
bool RaftLog::failed() const {
    return impl_->failed || impl_->log->failed();
}
Result<DiskSpace> RaftLog::space() const {
    return impl_->log->space();
}
uint64_t RaftLog::block_bytes_max() const {
    return impl_->log->block_bytes_max();
}
const std::vector<journal::Quarantine>& RaftLog::damaged() const {
    return impl_->log->damaged();
}

}  // namespace belfry::cluster
