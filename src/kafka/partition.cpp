#include "kafka/partition.h"

#include <cmath>

namespace belfry::kafka {
namespace {

constexpr size_t BATCHES_KEPT = 5;         // clients have at most so many on their way
constexpr size_t PRODUCERS_MAX = 100'000;  // remembered in one partition, about 300 bytes each
constexpr uint64_t READ_BYTES = 16ULL << 20;
constexpr uint32_t HEAD_BYTES = 256;  // a batch header, or a whole transaction marker
constexpr uint64_t SHOWN_BYTES =
    16ULL << 10;  // read at once: a metric has 3 bytes in the log, and 100 when it is shown
constexpr uint64_t UNSEEN_BYTES = 1ULL << 20;  // of records of others; then a reader gets an empty batch to go on from

// Of batches from before this start. It is the default of message.timestamp.after.max.ms in Kafka 4.
constexpr int64_t ASSUMED_AHEAD_MS = 3'600'000;

/// Sequence numbers go round behind the largest int32.
int32_t plus(int32_t sequence, uint32_t count) {
    return static_cast<int32_t>((static_cast<uint32_t>(sequence) + count) & 0x7fffffff);
}

int32_t last_sequence(const BatchHeader& header) {
    return plus(header.base_sequence, header.record_count - 1);
}

Sent refuse(Fault fault, std::string reason) {
    return {.fault = fault, .reason = std::move(reason), .ticket = {}};
}

/// Are all timestamps as close to `now_ms` as the topic requires?
bool has_valid_timestamps(std::string_view batch, const TimestampRules& rules, int64_t now_ms) {
    constexpr size_t BATCH_BYTES_MAX = 256UL << 20;  // decompressed
    if (rules.uses_append_time || (rules.before_ms_max == INT64_MAX && rules.after_ms_max == INT64_MAX)) return true;
    bool valid = true;
    const Status read = each_record(batch, 0, BATCH_BYTES_MAX, [&](const BatchRecord& record) {
        valid = rules.allows(record.timestamp_ms, now_ms);
        return valid;
    });
    return read.ok() && valid;
}

std::pair<int64_t, uint64_t> abort_order(const AbortedRange& range) {
    return {range.producer_id, range.last};
}

Fault fault_of(const Error& error) {
    if (error.code == Code::too_large) return Fault::message_too_large;
    return may_pass(error.code) ? Fault::not_enough_replicas : Fault::storage_error;
}

}  // namespace

void Sent::wait() {
    if (fault != Fault::none || ticket.empty()) return;
    const Result<uint64_t> at = ticket.wait();
    if (at.ok()) {
        offset = *at - base;
        return;
    }
    fault = fault_of(at.error());
    // another node may have it, and lead soon
    if (at.error().code == Code::unavailable) fault = Fault::not_enough_replicas_after_append;
    reason = at.error().message;
}

bool ReadBatches::is_aborted(const queue::Record& batch) const {
    const BatchHeader header = read_batch_header(batch.payload);
    if (!header.is_transactional()) return false;
    const auto range = std::ranges::lower_bound(aborted, std::pair(header.producer_id, batch.offset), {}, abort_order);
    return range != aborted.end() && range->producer_id == header.producer_id && range->first < batch.next_offset();
}

Partition::Partition(queue::Queue& queue,
                     const LogSlot& slot,
                     PartitionState state,
                     std::atomic<uint64_t>& written_bytes,
                     std::shared_ptr<CompactedPlace> compacted)
    : queue_(queue),
      queue_topic_(slot.topic),
      number_(slot.partition),
      slot_id_(slot.id),
      base_(slot.base),
      written_bytes_(&written_bytes),
      compacted_(std::move(compacted)),
      begin_(state.begin),
      read_to_(state.read_to),
      open_(std::move(state.open)),
      aborted_(std::move(state.aborted)) {
    for (const auto& [id, saved] : state.producers) {
        Producer& producer = producers_[id];
        producer.epoch = saved.epoch;
        producer.time_ms = saved.time_ms;
        for (const ProducerBatch& b : saved.batches)
            producer.batches.push_back({b.first, b.last, b.offset, {}});
    }
    queue_.release_below(queue_topic_, number_, base_);
}

Partition::Partition(queue::Queue& queue, uint32_t queue_topic, Show show)
    : queue_(queue),
      queue_topic_(queue_topic),
      number_(0),
      show_(std::move(show)),
      compacted_(std::make_shared<CompactedPlace>()) {}

Result<std::vector<queue::RecordPtr>> Partition::read(uint64_t offset, uint64_t bytes) const {
    const uint64_t known_end = end();  // before the read, so that a later append does not look like a gap
    std::vector<queue::RecordPtr> stored = TRY(read_stored(offset, bytes));
    std::vector<queue::RecordPtr> out;
    out.reserve(stored.size());
    for (queue::RecordPtr& batch : stored) {
        if (batch->offset > offset) rebuild_abort_markers(offset, batch->offset, batch.get(), out);
        offset = batch->next_offset();
        out.push_back(std::move(batch));
    }
    if (out.empty() && known_end > offset) rebuild_abort_markers(offset, known_end, nullptr, out);
    return out;
}

Result<std::optional<ReadBatches>> Partition::read_with_aborted(uint64_t offset, uint64_t bytes) const {
    while (true) {
        const auto file = compacted_->file();
        ReadBatches out;
        out.batches = TRY(read(offset, bytes));
        if (!out.batches.empty()) out.aborted = aborted(out.batches.front()->offset, out.batches.back()->next_offset());
        if (offset < begin()) return std::optional<ReadBatches>();
        if (compacted_->file() != file) continue;
        std::ranges::sort(out.aborted, {}, abort_order);
        return std::optional(std::move(out));
    }
}

void Partition::rebuild_abort_markers(uint64_t from,
                                      uint64_t to,
                                      const queue::Record* next,
                                      std::vector<queue::RecordPtr>& out) const {
    // Gaps are normal below the start and in the compacted file.
    const auto file = compacted_->file();
    if (file && to <= file->end()) return;
    from = std::max({from, begin(), file ? file->end() : 0});
    std::vector<AbortedRange> ranges = aborted(from, to);
    std::ranges::sort(ranges, {}, &AbortedRange::last);
    const std::lock_guard lock(mutex_);
    for (const AbortedRange& range : ranges) {
        if (range.last >= to || retired_) break;
        const auto producer = producers_.find(range.producer_id);
        const int64_t last_write_ms = producer != producers_.end() ? producer->second.time_ms : 0;
        auto marker = std::make_shared<queue::Record>();
        marker->record_count = 1;
        marker->offset = range.last;
        marker->time_ms = next != nullptr ? next->time_ms : last_write_ms;
        marker->payload_storage =
            make_marker(range.producer_id, 0, false, marker->time_ms);  // consumers ignore the epoch
        marker->payload = marker->payload_storage;
        out.push_back(std::move(marker));
    }
}

Result<std::vector<queue::RecordPtr>> Partition::read_stored(uint64_t offset, uint64_t bytes) const {
    if (show_) return read_shown(offset, bytes);
    while (true) {
        const auto file = compacted_->file();
        if (file && offset < file->end()) {
            std::vector<queue::RecordPtr> out = TRY(file->read(offset, bytes));
            if (!out.empty()) return out;
            offset = file->end();
        }
        std::vector<queue::RecordPtr> out = TRY(read_log(offset, bytes));
        // what was compacted meanwhile may have left the log
        if (compacted_->file() == file) return out;
    }
}

Result<std::vector<queue::RecordPtr>> Partition::read_log(uint64_t offset, uint64_t bytes, uint32_t head_bytes) const {
    std::vector<queue::RecordPtr> out = TRY(queue_.read(queue_topic_, number_, log_offset(offset), bytes, head_bytes));
    if (retired_) out.clear();  // checked last: they may be another topic's
    if (base_ == 0) return out;
    for (queue::RecordPtr& record : out) {
        auto own = std::make_shared<queue::Record>();
        own->record_count = record->record_count;
        own->offset = own_offset(record->offset);
        own->time_ms = record->time_ms;
        own->payload = record->payload;
        own->buffer = {record, &record->payload_storage};  // keeps the original, whichever of its members has the bytes
        record = std::move(own);
    }
    return out;
}

Result<journal::TrimPoint> Partition::trim_point(journal::Trim trim) const {
    trim.from = log_offset(trim.from);
    trim.to = log_offset(trim.to);
    journal::TrimPoint out = TRY(queue_.trim_point(queue_topic_, number_, trim));
    out.offset = own_offset(out.offset);
    return out;
}

Result<std::vector<queue::RecordPtr>> Partition::read_shown(uint64_t offset, uint64_t bytes) const {
    std::vector<queue::RecordPtr> out;
    uint64_t made = 0;
    uint64_t unseen = 0;
    while (true) {
        const std::vector<queue::RecordPtr> records = TRY(queue_.read(queue_topic_, number_, offset, SHOWN_BYTES));
        if (records.empty()) return out;
        for (const queue::RecordPtr& record : records) {
            offset = record->next_offset();
            std::string batch = show_(*record);
            if (batch.empty()) {
                unseen += record->payload.size();
                if (unseen < UNSEEN_BYTES) continue;
                batch = make_empty_batch(record->record_count, record->time_ms);
            }
            unseen = 0;
            made += batch.size();
            auto shown = std::make_shared<queue::Record>();
            shown->record_count = record->record_count;
            shown->offset = record->offset;
            shown->time_ms = record->time_ms;
            shown->payload_storage = std::move(batch);
            shown->payload = shown->payload_storage;
            out.push_back(std::move(shown));
            if (made >= bytes) return out;
        }
    }
}

Status Partition::catch_up(uint64_t end, const MarkerCopies& copies) {
    const std::lock_guard lock(mutex_);
    if (retired_) return {};
    uint64_t at = std::max(read_to_, log_begin());
    auto copy = copies.lower_bound(read_to_);
    const auto apply_copies_below = [&](uint64_t offset) {
        for (; copy != copies.end() && copy->first < offset; ++copy)
            close({copy->second.producer_id, copy->second.epoch}, copy->second.committed, copy->first);
    };
    while (at < end) {
        const std::vector<queue::RecordPtr> records = TRY(read_log(at, READ_BYTES, HEAD_BYTES));
        if (records.empty()) break;
        for (const queue::RecordPtr& record : records) {
            const BatchHeader header = read_batch_header(record->payload);
            if (record->offset < read_to_ || record->offset >= end) continue;
            apply_copies_below(record->offset);
            copy = copies.lower_bound(record->next_offset());  // copies only fill gaps
            *written_bytes_ += header.size;
            note_timestamp(header, record->time_ms);
            if (header.is_control())
                close({header.producer_id, header.producer_epoch}, is_commit(record->payload), record->offset);
            else if (header.is_transactional())
                begin_transaction(header.producer_id, record->offset);
            if (header.producer_id >= 0 && header.base_sequence >= 0)
                remember(producers_[header.producer_id], header,
                         {header.base_sequence,
                          last_sequence(header),
                          record->offset,
                          {},
                          header.has_append_time() ? header.newest_timestamp_ms : -1},
                         record->time_ms);
        }
        at = records.back()->next_offset();
    }
    apply_copies_below(end);
    // Recovery cannot tell the offset of a partition's last block if that is corrupt, so the offset is free again.
    for (; copy != copies.end(); ++copy)
        lost_markers_.push_back(copy->second);
    if (std::exchange(read_to_, end) != end) queue_.wake_watches(queue_topic_, number_);   // a follower's stable end
    if (const auto keeper = compacted_->keeper()) keeper->applied_up_to(log_offset(end));  // nobody waits for it
    return {};
}

void Partition::lead(uint64_t epoch) {
    const std::lock_guard lock(mutex_);
    epoch_ = epoch;
    follows_ = false;
}

void Partition::follow() {
    const std::lock_guard lock(mutex_);
    follows_ = true;
}

void Partition::retire() {
    const std::lock_guard lock(mutex_);
    if (retired_.exchange(true)) return;
    queue_.keep_partition(queue_topic_, number_, 0, queue::Expiry::by_time);
    queue_.wake_watches(queue_topic_, number_);
}

void Partition::keep(int64_t keep_ms, queue::Expiry expiry) {
    const std::lock_guard lock(mutex_);
    if (!retired_) queue_.keep_partition(queue_topic_, number_, keep_ms, expiry);
}

void Partition::release_below(uint64_t offset) {
    const std::lock_guard lock(mutex_);
    if (!retired_) queue_.release_below(queue_topic_, number_, log_offset(offset));
}

void Partition::remember(Producer& producer, const BatchHeader& header, Batch batch, int64_t time_ms) {
    if (header.producer_epoch != producer.epoch) producer.batches.clear();
    producer.epoch = header.producer_epoch;
    producer.time_ms = time_ms;
    producer.batches.push_back(std::move(batch));
    if (producer.batches.size() > BATCHES_KEPT) producer.batches.erase(producer.batches.begin());
}

/// A batch that was refused is the next one, also of a producer that is new here.
void Partition::expect(const BatchHeader& refused, int64_t time_ms) {
    Producer& producer =
        producers_.try_emplace(refused.producer_id, Producer{refused.producer_epoch, time_ms, {}, {}}).first->second;
    if (producer.batches.empty() && producer.epoch == refused.producer_epoch) producer.expected = refused.base_sequence;
}

/// What was not written takes with it what came after it: its producer sends all of that again.
void Partition::settle(Producer& producer) const {
    for (size_t i = 0; i < producer.batches.size(); ++i) {
        Batch& batch = producer.batches[i];
        if (batch.ticket.empty() || !batch.ticket.done()) continue;
        const Result<uint64_t> at = batch.ticket.wait();
        if (!at.ok()) {
            if (i == 0) producer.expected = batch.first;
            producer.batches.resize(i);
            return;
        }
        batch.offset = own_offset(*at);
        batch.ticket = {};
    }
}

Sent Partition::judge(const Producer& producer, const BatchHeader& header, bool& is_new) const {
    is_new = false;
    if (header.producer_epoch < producer.epoch)
        return refuse(Fault::invalid_producer_epoch, "the producer was fenced by a newer producer with the same ID");
    if (header.producer_epoch > producer.epoch) {
        is_new = header.base_sequence == 0;
        return is_new ? Sent()
                      : refuse(Fault::out_of_order_sequence, "the first batch of an epoch must have sequence number 0");
    }
    for (const Batch& batch : producer.batches)
        if (batch.first == header.base_sequence && batch.last == last_sequence(header))
            return {.fault = Fault::none,
                    .reason = "",
                    .ticket = batch.ticket,
                    .offset = batch.offset,
                    .base = base_,
                    .append_ms = batch.append_ms};
    const int32_t expected = producer.batches.empty() ? producer.expected.value_or(header.base_sequence)
                                                      : plus(producer.batches.back().last, 1);
    is_new = header.base_sequence == expected;
    if (is_new) return {};
    // Never DUPLICATE_SEQUENCE_NUMBER: clients take that for success, and an earlier batch may never have been stored.
    return refuse(Fault::out_of_order_sequence,
                  fmt::format("received sequence number {}, expected {}", header.base_sequence, expected));
}

Sent Partition::append(std::string_view batch, const BatchHeader& header, int64_t now_ms, FirstSequence first) {
    if (show_) return refuse(Fault::topic_authorization_failed, "this is an internal topic and is read-only");
    const bool is_numbered = header.producer_id >= 0 && header.base_sequence >= 0;
    const std::lock_guard lock(mutex_);
    if (follows_) return refuse(Fault::not_leader, "another node is the leader");
    if (retired_) return refuse(Fault::unknown_topic_or_partition, "the topic was deleted");
    if (!has_valid_timestamps(batch, timestamp_rules_, now_ms))
        return refuse(Fault::invalid_timestamp,
                      "a timestamp is outside message.timestamp.before.max.ms or after.max.ms");
    if (is_numbered) {
        const auto known = producers_.find(header.producer_id);
        if (known != producers_.end()) {
            settle(known->second);
            if (first == FirstSequence::zero && !known->second.expected) known->second.expected = 0;
            bool is_new = false;
            Sent out = judge(known->second, header, is_new);
            if (!is_new) return out;
        } else if (first == FirstSequence::zero && header.base_sequence != 0) {
            return refuse(Fault::out_of_order_sequence, "the first batch of a transaction must have sequence number 0");
        }
    }
    queue::Append record;
    record.topic = queue_topic_;
    record.partition = number_;
    record.expected_epoch = epoch_;
    record.admission = queue::Admission::producer;
    record.payload = batch;
    if (timestamp_rules_.uses_append_time) {
        set_has_append_time(record.payload, true);
        set_newest_timestamp(record.payload, now_ms);
    }
    const int64_t append_ms = timestamp_rules_.uses_append_time ? now_ms : -1;
    record.record_count = header.record_count;
    const uint64_t before = end();
    if (header.is_transactional()) begin_transaction(header.producer_id, before);  // before anybody can read it
    Result<queue::Ticket> ticket = queue_.append(std::move(record));
    if (!ticket.ok()) {
        if (is_numbered) expect(header, now_ms);
        return refuse(fault_of(ticket.error()), ticket.error().message);
    }
    *written_bytes_ += batch.size();
    note_timestamp(header, now_ms);
    if (const auto keeper = compacted_->keeper()) keeper->applied_up_to(log_offset(before));
    if (is_numbered)
        remember(producers_[header.producer_id], header,
                 {header.base_sequence, last_sequence(header), 0, *ticket, append_ms}, now_ms);
    return {.fault = Fault::none, .reason = "", .ticket = *std::move(ticket), .base = base_, .append_ms = append_ms};
}

void Partition::begin_transaction(int64_t producer_id, uint64_t offset) {
    open_.try_emplace(producer_id, offset);
    has_open_ = true;
}

void Partition::close(const BatchProducer& producer, bool committed, uint64_t offset) {
    const auto at = open_.find(producer.id);
    if (at == open_.end()) return;
    if (!committed) aborted_.push_back({producer.id, at->second, offset});
    open_.erase(at);
    has_open_ = !open_.empty();
    if (const auto known = producers_.find(producer.id);
        known != producers_.end() && producer.epoch > known->second.epoch)
        known->second = {.epoch = producer.epoch, .time_ms = known->second.time_ms, .batches = {}, .expected = 0};
}

Result<Partition::Marker> Partition::append_marker(const BatchProducer& producer, bool committed, int64_t time_ms) {
    Marker out{.producer = producer, .committed = committed, .ticket = {}};
    const std::lock_guard lock(mutex_);
    if (follows_) return make_error(Code::unavailable, "another node is the leader");
    if (retired_ || !open_.contains(producer.id)) return out;
    queue::Append record;
    record.topic = queue_topic_;
    record.partition = number_;
    record.expected_epoch = epoch_;
    record.admission = queue::Admission::metadata;
    record.payload = make_marker(producer.id, producer.epoch, committed, time_ms);
    out.ticket = TRY(queue_.append(std::move(record)));
    return out;
}

Status Partition::await_marker(const Marker& marker, MarkerCopies* copies) {
    if (marker.ticket.empty()) return {};
    const uint64_t offset = own_offset(TRY(marker.ticket.wait()));
    if (copies != nullptr) (*copies)[offset] = {marker.producer.id, marker.producer.epoch, marker.committed};
    const std::lock_guard lock(mutex_);
    close(marker.producer, marker.committed, offset);
    queue_.wake_watches(queue_topic_, number_);
    return {};
}

Status Partition::end_transaction(int64_t producer_id, int16_t epoch, bool committed, int64_t time_ms) {
    return await_marker(TRY(append_marker({producer_id, epoch}, committed, time_ms)));
}

std::vector<MarkerCopy> Partition::take_lost_markers() {
    const std::lock_guard lock(mutex_);
    return std::exchange(lost_markers_, {});
}

uint64_t Partition::stable_end() const {
    const std::lock_guard lock(mutex_);
    uint64_t out = follows_ ? read_to_ : end();
    for (const auto& [producer, first] : open_)
        out = std::min(out, first);
    return out;
}

std::vector<AbortedRange> Partition::aborted(uint64_t from, uint64_t to) const {
    std::vector<AbortedRange> out;
    const std::lock_guard lock(mutex_);
    // what is compacted has neither their records nor their ends
    if (const auto file = compacted_->file()) from = std::max(from, file->end());
    for (const AbortedRange& range : aborted_)
        if (range.first < to && range.last >= from) out.push_back(range);
    return out;
}

std::optional<uint64_t> Partition::uncommitted_from(int64_t producer_id, uint64_t offset) const {
    const std::lock_guard lock(mutex_);
    if (const auto open = open_.find(producer_id); open != open_.end() && open->second <= offset) return open->second;
    for (const AbortedRange& range : aborted_)
        if (range.producer_id == producer_id && range.first <= offset && offset <= range.last) return range.first;
    return std::nullopt;
}

uint64_t Partition::begin() const {
    const std::lock_guard lock(mutex_);
    const auto file = compacted_->file();
    return std::max(begin_, file ? file->begin() : log_begin());
}

Result<uint64_t> Partition::retained_from(int64_t oldest_ms, uint64_t keep_bytes) {
    const uint64_t from = begin();
    if ((keep_bytes == UINT64_MAX && oldest_ms <= first_ms_) || from >= end()) return from;
    const auto file = compacted_->file();
    const bool in_file = file && from < file->end();
    const journal::TrimPoint point = TRY(trim_point(
        {.from = in_file ? file->end() : from, .to = stable_end(), .oldest_ms = oldest_ms, .keep_bytes = keep_bytes}));
    // A compacted file expires as a whole.
    if (in_file && file->newest_ms() >= oldest_ms && point.kept_bytes < keep_bytes) return from;
    if (point.offset == from && point.time_ms) first_ms_ = *point.time_ms;
    return point.offset;
}

Result<Partition::Evicted> Partition::eviction_point(uint64_t live_bytes, uint64_t keep_bytes) const {
    const auto file = compacted_->file();
    const uint64_t from = std::max(begin(), file ? file->end() : 0);
    // Trimming counts the batches alone, without the log's overhead.
    const uint64_t batch_bytes = TRY(trim_point({.from = from})).kept_bytes;
    if (batch_bytes == 0 || live_bytes <= keep_bytes) return Evicted();
    const double overhead = static_cast<double>(live_bytes) / static_cast<double>(batch_bytes);
    const auto drop_bytes = static_cast<uint64_t>(static_cast<double>(live_bytes - keep_bytes) / overhead);
    const journal::TrimPoint point = TRY(trim_point({.from = from, .to = stable_end(), .drop_bytes = drop_bytes}));
    return Evicted{.begin = point.offset,
                   .bytes = static_cast<uint64_t>(std::ceil(static_cast<double>(point.dropped_bytes) * overhead))};
}

Result<uint64_t> Partition::appended_before(uint64_t from, int64_t time_ms) const {
    return TRY(trim_point({.from = from, .oldest_ms = time_ms})).offset;
}

void Partition::set_timestamp_rules(const TimestampRules& rules) {
    const std::lock_guard lock(mutex_);
    timestamp_rules_ = rules;
}

void Partition::set_begin(uint64_t offset) {
    const std::lock_guard lock(mutex_);
    begin_ = std::max(begin_, offset);
    if (!retired_) queue_.release_below(queue_topic_, number_, log_offset(begin_));
}

Result<std::shared_ptr<queue::Consumer>> Partition::keep_from(uint64_t offset, std::string name) {
    std::shared_ptr<queue::Consumer> keeper = TRY(queue_.add_consumer({.name = std::move(name),
                                                                       .topic = queue_topic_,
                                                                       .policy = queue::ConsumerPolicy::must,
                                                                       .position = log_offset(offset),
                                                                       .partition = number_,
                                                                       .saves_cheaply = true}));
    keeper->applied_up_to(log_offset(end()));
    return keeper;
}

Result<std::unique_ptr<queue::Consumer>> Partition::add_reader(std::string name, uint64_t offset) {
    constexpr uint64_t KEEP_BYTES = 1ULL << 30;
    constexpr int64_t KEEP_MS = 86'400'000;
    return queue_.add_consumer({.name = std::move(name),
                                .topic = queue_topic_,
                                .policy = queue::ConsumerPolicy::may_lag,
                                .position = log_offset(offset),
                                .keep_bytes = KEEP_BYTES,
                                .keep_ms = KEEP_MS,
                                .partition = number_});
}

void Partition::note_timestamp(const BatchHeader& header, int64_t append_ms) {
    noted_from_ms_ = std::min(noted_from_ms_, append_ms);
    if (header.newest_timestamp_ms > append_ms) ahead_ms_ = std::max(ahead_ms_, header.newest_timestamp_ms - append_ms);
}

// Timestamps come in any order, but append times rise, and no timestamp is further ahead of its append time than is known.
Result<uint64_t> Partition::seek_start(int64_t time_ms) const {
    std::unique_lock lock(mutex_);
    const int64_t noted_from_ms = noted_from_ms_;
    const int64_t ahead_ms = ahead_ms_;
    lock.unlock();
    const int64_t assumed_ahead_ms = show_ ? 0 : ASSUMED_AHEAD_MS;  // built-in topics carry their append time
    const auto ends_earlier = [&](int64_t append_ms) {
        return append_ms < time_ms && time_ms - append_ms > ahead_ms &&
               time_ms - std::min(append_ms, noted_from_ms) > assumed_ahead_ms;
    };
    uint64_t low = begin();
    uint64_t high = end();
    while (low < high) {
        const uint64_t middle = low + (high - low) / 2;
        const std::vector<queue::RecordPtr> found = TRY(read_stored(middle, 1));
        if (!found.empty() && ends_earlier(found.front()->time_ms))
            low = found.front()->next_offset();
        else
            high = middle;
    }
    return low;
}

void Partition::forget_older(int64_t oldest_ms) {
    const std::lock_guard lock(mutex_);
    const uint64_t begin = std::max(begin_, log_begin());
    std::erase_if(aborted_, [&](const AbortedRange& range) { return range.last < begin; });
    if (producers_.size() > PRODUCERS_MAX) {  // those that were silent for longest go first
        std::vector<int64_t> times;
        for (const auto& [id, producer] : producers_)
            times.push_back(producer.time_ms);
        const auto oldest = times.end() - PRODUCERS_MAX;
        std::nth_element(times.begin(), oldest, times.end());
        oldest_ms = std::max(oldest_ms, *oldest);
    }
    std::erase_if(producers_,
                  [&](const auto& one) { return one.second.time_ms < oldest_ms && !open_.contains(one.first); });
}

size_t Partition::producer_count() const {
    const std::lock_guard lock(mutex_);
    return producers_.size();
}

void Partition::append_producer_times(std::vector<int64_t>& out) const {
    const std::lock_guard lock(mutex_);
    for (const auto& [id, producer] : producers_)
        out.push_back(producer.time_ms);
}

PartitionState Partition::state() {
    const std::lock_guard lock(mutex_);
    PartitionState out{.begin = begin_, .read_to = end(), .producers = {}, .open = open_, .aborted = aborted_};
    for (auto& [id, producer] : producers_) {
        settle(producer);
        ProducerState& saved = out.producers[id];
        saved = {.epoch = producer.epoch, .time_ms = producer.time_ms, .batches = {}};
        for (const Batch& batch : producer.batches)
            if (batch.ticket.empty() && batch.offset < out.read_to)
                saved.batches.push_back({batch.first, batch.last, batch.offset});
    }
    return out;
}

}  // namespace belfry::kafka
