#include "shard/leader_term.h"

#include "codec/log_lines_record.h"

namespace belfry::shard {

Result<uint64_t> LeaderTerm::mark(Pieces& pieces) {
    if (parts_.leadership.alone()) return uint64_t{0};
    const uint64_t term = parts_.leadership.fence();
    const std::lock_guard lock(mutex_);
    if (term == 0 || term != parts_.leadership.elected())
        return make_error(Code::unavailable, "this node is no longer the leader");
    if (term != term_) {
        TRY(parts_.topic.check_writable());
        std::vector<int64_t> ends = TRY(parts_.topic.end_offsets(parts_.clock.monotonic_ms()));
        TRY(confirm(term));
        end_offsets_ = std::move(ends);
        term_ = term;
    }
    for (Piece& piece : pieces)
        add_leader_mark(piece, {parts_.cluster, term, end_offsets_[piece.shard]});
    return term;
}

// Commits an empty record. The lease proves nothing here, because the clock of a suspended machine stands still.
Status LeaderTerm::confirm(uint64_t term) const {
    if (parts_.leadership.alone()) return {};
    model::LogLines none;
    none.tenant = model::DEFAULT_TENANT;
    const queue::Ticket ticket = TRY(parts_.wal.append({.topic = static_cast<uint32_t>(queue::Topic::logs),
                                                        .payload = codec::encode_log_lines(none, ""),
                                                        .expected_epoch = term}));
    TRY(ticket.wait());
    return {};
}

}  // namespace belfry::shard
