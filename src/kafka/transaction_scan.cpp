#include "kafka/transaction_scan.h"

#include "kafka/transactions.h"

namespace belfry::kafka {
namespace {

constexpr uint64_t READ_AHEAD_BYTES = 256ULL << 10;
constexpr uint64_t LOOK_BACK_OFFSETS_MIN = 64;
// The batches of a transaction are at most this far apart, unless it is kept open over HTTP.
constexpr int64_t LOOK_BACK_MS = TRANSACTION_TIMEOUT_MS_MAX + 60'000;

bool has_records_of_transaction(const BatchHeader& header) {
    return header.is_transactional() && !header.is_control();
}

/// Whether retention or compaction may have removed markers between `wanted` and the batch that was read there, which may be null.
bool may_skip_markers(const Partition& partition, uint64_t wanted, const queue::Record* batch) {
    const auto file = partition.compacted().file();
    const bool is_compacted = file && wanted < file->end();
    if (batch == nullptr || batch->offset > wanted) return is_compacted || wanted < partition.begin();
    return is_compacted && !read_batch_header(batch->payload).is_transactional();
}

}  // namespace

Result<queue::RecordPtr> BatchCursor::peek(const Partition& partition) {
    if (!ahead_ || ahead_->back()->next_offset() <= offset_) {
        release();
        offset_ = std::max(offset_, partition.begin());
        const uint64_t end = partition.end();
        if (offset_ >= end) return queue::RecordPtr();
        std::shared_ptr<const CompactedFile> file = partition.compacted().file();
        std::vector<queue::RecordPtr> batches = TRY(partition.read(offset_, READ_AHEAD_BYTES));
        if (batches.empty() || batches.back()->next_offset() <= offset_) {
            offset_ = end;  // compaction has removed the rest
            return queue::RecordPtr();
        }
        ahead_ = std::make_shared<const std::vector<queue::RecordPtr>>(std::move(batches));
        file_ = std::move(file);
    }
    return *std::ranges::upper_bound(*ahead_, offset_, {}, [](const auto& batch) { return batch->next_offset(); });
}

bool BatchCursor::is_outdated(const Partition& partition) const {
    return offset_ < partition.begin() || partition.compacted().file() != file_;
}

TransactionReader::TransactionReader(BatchCursor cursor, const queue::Record& first, bool may_be_truncated)
    : cursor_(std::move(cursor)),
      header_(read_batch_header(first.payload)),
      first_(first.offset),
      end_(first.offset),
      time_ms_(first.time_ms),
      may_be_truncated_(may_be_truncated) {}

Result<queue::RecordPtr> TransactionReader::next(const Partition& partition) {
    while (state_ == State::open) {
        const uint64_t stable_end = partition.stable_end();  // before the read, so that the marker is not missed
        const uint64_t wanted = std::max(cursor_.offset(), first_);  // a gap before the first batch does not count
        queue::RecordPtr batch = TRY(cursor_.peek(partition));
        if (cursor_.offset() > wanted && wanted < partition.begin()) may_be_truncated_ = true;
        // The producer's next batch may belong to another transaction.
        if (header_.is_transactional() && first_ < stable_end && may_skip_markers(partition, wanted, batch.get())) {
            may_be_truncated_ = true;
            batch = nullptr;
        }
        if (!batch) {
            // It has ended, and its marker was removed by compaction or retention.
            if (first_ < stable_end) state_ = was_aborted(partition) ? State::aborted : State::committed;
            break;
        }
        has_gap_ = has_gap_ || batch->offset > wanted;
        if (has_gap_ && begins_next_transaction(partition, *batch)) {
            state_ = was_aborted(partition) ? State::aborted : State::committed;
            break;
        }
        cursor_.skip(*batch);
        const BatchHeader header = read_batch_header(batch->payload);
        if (!header_.is_transactional()) {
            state_ = State::committed;
            if (batch->offset != first_) break;  // it was deleted meanwhile
        } else if (header.producer_id != header_.producer_id || !header.is_transactional()) {
            continue;
        } else if (header.is_control()) {
            state_ = is_commit(batch->payload) ? State::committed : State::aborted;
        }
        end_ = batch->next_offset();
        if (!header.is_control()) return batch;
    }
    return queue::RecordPtr();
}

bool TransactionReader::begins_next_transaction(const Partition& partition, const queue::Record& batch) const {
    const BatchHeader header = read_batch_header(batch.payload);
    if (!header_.is_transactional() || !has_records_of_transaction(header) || header.producer_id != header_.producer_id)
        return false;
    return header.producer_epoch != header_.producer_epoch ||
           partition.uncommitted_from(header.producer_id, batch.offset).value_or(0) > first_;
}

bool TransactionReader::was_aborted(const Partition& partition) const {
    if (is_known_aborted_) return true;
    return header_.is_transactional() &&
           std::ranges::any_of(partition.aborted(first_, first_ + 1),
                               [&](const AbortedRange& range) { return range.producer_id == header_.producer_id; });
}

Status TransactionScan::look_back(const Partition& partition) {
    const uint64_t step = std::max(LOOK_BACK_OFFSETS_MIN, (from_ - looked_back_to_) / 2);
    const uint64_t begin = looked_back_to_ - std::min(looked_back_to_, step);
    std::map<int64_t, int32_t> latest;
    int64_t oldest_ms = looked_back_to_ms_;
    for (BatchCursor cursor(begin); cursor.offset() < looked_back_to_;) {
        const queue::RecordPtr batch = TRY(cursor.peek(partition));
        if (!batch || batch->offset >= looked_back_to_) break;
        cursor.skip(*batch);
        oldest_ms = std::min(oldest_ms, batch->time_ms);
        const BatchHeader header = read_batch_header(batch->payload);
        if (header.is_transactional())
            latest[header.producer_id] = header.is_control() ? NOT_OPEN : header.producer_epoch;
    }
    open_epochs_.merge(latest);  // what is known from later batches stays
    looked_back_to_ = begin;
    looked_back_to_ms_ = oldest_ms;
    return {};
}

Result<bool> TransactionScan::continues(const Partition& partition, const queue::Record& batch) {
    const BatchHeader header = read_batch_header(batch.payload);
    // Sequence numbers restart with each epoch, and no transaction spans two epochs.
    while (!open_epochs_.contains(header.producer_id) && header.base_sequence != 0 &&
           looked_back_to_ > partition.begin() &&
           (header.base_sequence == CONTINUED_SEQUENCE || looked_back_to_ms_ >= batch.time_ms - LOOK_BACK_MS))
        TRY(look_back(partition));
    const auto known = open_epochs_.find(header.producer_id);
    return known != open_epochs_.end() && known->second == header.producer_epoch;
}

bool TransactionScan::may_follow_deleted(const Partition& partition, const queue::Record& batch) const {
    const BatchHeader header = read_batch_header(batch.payload);
    const uint64_t begin = partition.begin();
    if (!header.is_transactional() || header.base_sequence == 0 || begin == 0) return false;
    if (header.base_sequence == CONTINUED_SEQUENCE) return true;
    if (header.base_sequence < 0) return batch.offset <= begin;  // earlier releases do not mark continued batches
    return !open_epochs_.contains(header.producer_id) && looked_back_to_ <= begin &&
           looked_back_to_ms_ >= batch.time_ms - LOOK_BACK_MS;
}

Result<std::optional<TransactionReader>> TransactionScan::find(const Partition& partition,
                                                               uint64_t to,
                                                               int64_t& budget_bytes) {
    while (cursor_.offset() < to && budget_bytes > 0) {
        const uint64_t wanted = cursor_.offset();
        found_ = TRY(cursor_.peek(partition));
        if (may_skip_markers(partition, wanted, found_.get())) open_epochs_.clear();
        if (!found_ || found_->offset >= to) break;
        const BatchHeader header = read_batch_header(found_->payload);
        bool is_first = !header.is_control() && found_->offset >= from_;
        if (is_first && header.is_transactional()) is_first = !TRY(continues(partition, *found_));
        if (is_first) {
            TransactionReader reader(cursor_, *found_, may_follow_deleted(partition, *found_));
            reader.note_abort(partition);
            if (!cursor_.is_outdated(partition)) return std::optional(std::move(reader));
            cursor_.release();  // the abort may already be forgotten
            continue;
        }
        budget_bytes -= static_cast<int64_t>(found_->payload.size());
        pass();
    }
    found_ = nullptr;
    return std::optional<TransactionReader>();
}

void TransactionScan::pass() {
    const queue::RecordPtr batch = std::move(found_);
    INVARIANT(batch != nullptr, "only what was found is passed");
    cursor_.skip(*batch);
    const BatchHeader header = read_batch_header(batch->payload);
    if (has_records_of_transaction(header)) {
        open_epochs_[header.producer_id] = header.producer_epoch;
    } else if (header.is_control()) {
        // Once looking back cannot find the producer's earlier batches, an ended transaction need not be remembered.
        if (looked_back_to_ == 0 || looked_back_to_ms_ < batch->time_ms - LOOK_BACK_MS)
            open_epochs_.erase(header.producer_id);
        else
            open_epochs_[header.producer_id] = NOT_OPEN;
    }
}

}  // namespace belfry::kafka
