#include "forward/uplink/backlog.h"

#include <algorithm>
#include <bit>

namespace belfry::forward {
namespace {

constexpr uint64_t BATCH_RECORD_BYTES = 256 << 10;
constexpr uint64_t BATCH_MESSAGE_BYTES = 4 << 20;  // records are compressed, so their size does not bound memory
// Reached only while data arrives faster than the link can carry it. The shortest range is then finished first.
constexpr size_t RANGES_MAX = 32;

void note_first_piece(Backlog::Range& range) {
    if (range.pieces.empty()) {
        range.unsent = {.from = range.unsent.batch_end, .to = range.unsent.to};
        return;
    }
    range.unsent.message = range.pieces.front().message;
    range.unsent.piece = range.pieces.front().number;
}

}  // namespace

Backlog::Backlog(Protocol protocol,
                 Outgoing& builder,
                 const Spool& spool,
                 const ClockSteps& steps,
                 const std::vector<UnsentRange>& saved)
    : protocol_(protocol), builder_(builder), spool_(spool), steps_(steps) {
    for (const UnsentRange& unsent : saved)
        ranges_.push_back({unsent});
}

Backlog::Range* Backlog::deferred(int64_t monotonic_ms) {
    const auto length = [](const Range& range) { return range.unsent.to - range.unsent.from; };
    Range* out = nullptr;
    for (Range& range : ranges_) {
        if (&range == &current() || (range.postponed_until_ms != 0 && range.postponed_until_ms > monotonic_ms))
            continue;
        if (ranges_.size() < RANGES_MAX) return &range;
        if (out == nullptr || length(range) < length(*out)) out = &range;
    }
    return out;
}

Backlog::Range* Backlog::in_doubt() {
    const auto found = std::ranges::find_if(ranges_, [](const Range& range) { return range.unsent.in_doubt; });
    return found == ranges_.end() ? nullptr : &*found;
}

void Backlog::defer_below(uint64_t offset) {
    offset = std::max(offset, current().unsent.batch_end);
    if (offset <= current().unsent.from || ranges_.size() >= RANGES_MAX) return;
    // Joining two ranges forgets the progress in the second. Only samples may be sent twice.
    if ((protocol_ == Protocol::remote_write || current().unsent.is_untouched()) && ranges_.size() > 1 &&
        std::next(ranges_.rbegin())->unsent.to == current().unsent.from &&
        std::next(ranges_.rbegin())->postponed_until_ms == 0)
        ranges_.pop_back();
    current().unsent.to = offset;
    current().pieces.clear();
    ranges_.push_back({{.from = offset}});
}

bool Backlog::postpone(Range& range, int64_t until_ms) {
    if (UnsentRange& unsent = range.unsent; unsent.batch_end < unsent.to) {
        if (ranges_.size() >= RANGES_MAX) return false;
        const auto at = std::ranges::find_if(ranges_, [&](const Range& other) { return &other == &range; });
        ranges_.insert(std::next(at), Range{{.from = unsent.batch_end, .to = unsent.to}});
        unsent.to = unsent.batch_end;
    }
    range.postponed_until_ms = until_ms;
    return true;
}

bool Backlog::has_postponed() const {
    return std::ranges::any_of(ranges_, [](const Range& range) { return range.postponed_until_ms != 0; });
}

Result<std::vector<queue::RecordPtr>> Backlog::read_batch(const UnsentRange& unsent) const {
    std::vector<queue::RecordPtr> out;
    uint64_t offset = unsent.from;
    do {
        const std::vector<queue::RecordPtr> more = TRY(spool_.read(builder_.topic(), offset, BATCH_RECORD_BYTES));
        if (more.empty()) break;
        out.insert(out.end(), more.begin(), more.end());
        offset = more.back()->next_offset();
    } while (offset < unsent.batch_end);
    return out;
}

Status Backlog::load(Range& range) {
    return load_below(range, steps_.held_from(builder_.topic()));
}

Status Backlog::load_below(Range& range, uint64_t offset) {
    if (!range.pieces.empty()) return {};
    UnsentRange& unsent = range.unsent;
    const queue::Topic topic = builder_.topic();
    const bool is_new = unsent.batch_end == 0;
    const uint64_t end = is_new ? std::min({unsent.to, spool_.end_offset(topic), offset}) : unsent.batch_end;
    if (end <= unsent.from) return {};
    const std::vector<queue::RecordPtr> records = TRY(read_batch(unsent));
    uint64_t message_bytes = 0;
    const Outgoing::Emit emit = [&](std::string message, uint64_t items) {
        const uint64_t index = range.pieces.size();
        std::string key(builder_.idempotency_key());
        if (key.empty()) key = fmt::format("{}-{}-{}", unsent.from, records.front()->time_ms, index);
        message_bytes += message.size();
        range.pieces.push_back({{std::move(message), items}, builder_.tenant(), std::move(key), index});
        return true;
    };
    uint64_t found = 0;
    unsent.batch_end = end;
    for (const queue::RecordPtr& record : records) {
        if (record->offset < unsent.from) continue;
        if (record->offset >= end || (is_new && message_bytes >= BATCH_MESSAGE_BYTES)) break;
        (void)builder_.add(*steps_.corrected(record), emit);
        found += record->record_count;
        read_bytes_ += record->payload.size();
        if (is_new) unsent.batch_end = record->next_offset();
    }
    (void)builder_.flush(emit);
    if (is_new) lost_records_ += unsent.batch_end - unsent.from - found;
    skip_delivered(range);
    return {};
}

void Backlog::skip_delivered(Range& range) const {
    const UnsentRange saved = range.unsent;
    while (!range.pieces.empty() && range.pieces.front().message < saved.message)
        range.pieces.pop_front();
    for (uint64_t bit = std::bit_floor(saved.piece) >> 1; bit != 0 && !range.pieces.empty() && split(range); bit >>= 1)
        if ((saved.piece & bit) != 0) range.pieces.pop_front();
    note_first_piece(range);
}

bool Backlog::split(Range& range) const {
    auto halves = split_request(protocol_, range.pieces.front().content.message);
    if (!halves) return false;
    const Piece whole = std::move(range.pieces.front());
    range.pieces.pop_front();
    for (const size_t half : {1U, 0U}) {
        RequestPart& part = (*halves)[half];
        const size_t estimated_bytes = whole.estimated_bytes * part.message.size() / whole.content.message.size();
        range.pieces.push_front({std::move(part), whole.tenant, fmt::format("{}.{}", whole.key, half), whole.message,
                                 2 * whole.number + half, estimated_bytes});
    }
    note_first_piece(range);
    return true;
}

void Backlog::pop(Range& range) {
    range.pieces.pop_front();
    range.unsent.in_doubt = false;
    range.postponed_until_ms = 0;
    note_first_piece(range);
}

Result<bool> Backlog::drop_overflow() {
    const queue::Topic topic = builder_.topic();
    const uint64_t end = std::min(spool_.overflow_offset(topic), spool_.end_offset(topic));
    if (first_offset() >= end) return false;
    for (Range& range : ranges_) {
        while (range.unsent.from < std::min(end, range.unsent.to)) {
            TRY(load_below(range, end));
            while (!range.pieces.empty()) {
                dropped_items_ += range.pieces.front().content.items;
                pop(range);
            }
        }
    }
    return true;
}

void Backlog::prune() {
    const uint64_t begin = spool_.begin_offset(builder_.topic());
    for (Range& range : ranges_) {
        if (range.unsent.from >= begin) break;
        // The rest of a batch goes too, because it cannot be rebuilt.
        const uint64_t from = std::min(std::max(begin, range.unsent.batch_end), range.unsent.to);
        lost_records_ += from - range.unsent.from;
        range = {{.from = from, .to = range.unsent.to}};
    }
    ranges_.remove_if([](const Range& range) { return range.unsent.from >= range.unsent.to; });
}

void Backlog::unload() {
    for (Range& range : ranges_)
        range.pieces.clear();
}

std::vector<UnsentRange> Backlog::save() const {
    std::vector<UnsentRange> out;
    out.reserve(ranges_.size());
    for (const Range& range : ranges_)
        out.push_back(range.unsent);
    return out;
}

uint64_t Backlog::record_count() const {
    const uint64_t end = spool_.end_offset(builder_.topic());
    uint64_t out = 0;
    for (const Range& range : ranges_)
        out += std::min(range.unsent.to, end) - std::min(range.unsent.from, end);
    return out;
}

}  // namespace belfry::forward
