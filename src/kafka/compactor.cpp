#include "kafka/compactor.h"

#include "base/hash.h"
#include "base/log.h"
#include "base/number.h"
#include "journal/inventory.h"
#include "kafka/record_reader.h"
#include "kafka/stats.h"
#include "kafka/topic_settings.h"

#include <unordered_map>

namespace belfry::kafka {
namespace {

constexpr int64_t PAUSE_MS = 15'000;  // between two looks
constexpr int64_t NO_ROOM_BACKOFF_MS = 3'600'000;
constexpr uint64_t READ_BYTES = 4ULL << 20;
constexpr size_t BATCH_BYTES_MAX = 256UL << 20;  // out of its compression

struct HashOfHash {
    size_t operator()(const Hash128& hash) const { return hash.low; }
};
/// The newest offset of each key. Two keys with one hash of 128 bits are not expected in the age of the universe.
using NewestOffsets = std::unordered_map<Hash128, uint64_t, HashOfHash>;

/// Calls `visit` for the batches in [from, to) that count: no ends of transactions, and nothing that was cancelled.
Status each_batch(const Partition& partition,
                  uint64_t from,
                  uint64_t to,
                  const std::function<Result<bool>(const queue::Record&)>& visit) {
    while (from < to) {
        const std::optional<ReadBatches> found = TRY(partition.read_with_aborted(from, READ_BYTES));
        if (!found) {
            from = std::max(from, partition.begin());
            continue;
        }
        if (found->batches.empty()) return {};
        for (const queue::RecordPtr& batch : found->batches) {
            if (batch->offset >= to) return {};
            from = batch->next_offset();
            const bool counts = !read_batch_header(batch->payload).is_control() && !found->is_aborted(*batch);
            if (counts && !TRY(visit(*batch))) return {};
        }
    }
    return {};
}

Error no_room(uint64_t room_bytes) {
    return make_error(Code::try_again, "not enough disk space: the compacted records need more than {} bytes",
                      room_bytes);
}

Result<bool> has_tombstone(const CompactedBatch& batch) {
    bool found = false;
    TRY(each_record(batch.bytes, static_cast<int64_t>(batch.offset), BATCH_BYTES_MAX, [&](const BatchRecord& record) {
        found = !record.value;
        return !found;
    }));
    return found;
}

/// The queue applies the default retention to topics that the broker has not opened, so retention waits until the broker
/// knows all topics. Only then does it report topic 0, which never exists, as removed.
bool resume_retention(Broker& broker) {
    const bool knows_all_topics = broker.was_removed(0);
    if (knows_all_topics) broker.queue().start_retention();
    return knows_all_topics;
}

}  // namespace

Compactor::~Compactor() {
    stopping_ = true;
    passes_.reset();
    for (const auto& [key, place] : places_)
        place->set_keeper(nullptr);
}

std::string Compactor::path_of(PartitionKey key) const {
    return fmt::format("{}/{}{}-{}", directory_, COMPACTED_PREFIX, key.topic, key.number);
}

Result<std::unique_ptr<Compactor>> Compactor::open(Parts parts) {
    Broker& broker = parts.broker;
    std::unique_ptr<Compactor> out(new Compactor(std::move(parts)));
    for (const std::string& name : TRY(out->files_.list(out->directory_))) {
        if (!name.starts_with(COMPACTED_PREFIX) || name.ends_with(".tmp")) continue;
        PartitionKey key;
        const size_t dash = name.rfind('-');
        const auto topic =
            parse_uint(std::string_view(name).substr(COMPACTED_PREFIX.size(), dash - COMPACTED_PREFIX.size()));
        const auto number = parse_uint(std::string_view(name).substr(dash + 1));
        if (!topic || !number) continue;
        key = {static_cast<uint32_t>(*topic), static_cast<uint32_t>(*number)};
        if (broker.was_removed(key.topic))
            out->obsolete_.insert(key);
        else
            TRY(out->load(key, *(out->places_[key] = broker.compacted_place(key))).context("read {}", name));
    }
    TRY(out->settle_files());
    for (const TopicPtr& topic : broker.all_topics())
        if (topic->info.is_compacted()) TRY(out->keep(*topic));
    return out;
}

Status Compactor::load(PartitionKey key, CompactedPlace& place) const {
    place.set_file(TRY(CompactedFile::open(files_, path_of(key), on_corruption_)));
    return {};
}

Status Compactor::save_inventory() const {
    std::vector<std::string> names;
    for (const auto& [key, place] : places_)
        if (place->file()) names.push_back(path_of(key).substr(directory_.size() + 1));
    const std::string path = fmt::format("{}/{}", directory_, journal::COMPACTED_INVENTORY);
    return names.empty() && !files_.exists(path) ? Status() : journal::write_inventory(files_, path, names);
}

Status Compactor::settle_files() {
    if (!has_unlisted_files_ && obsolete_.empty()) return {};
    TRY(save_inventory());
    has_unlisted_files_ = false;
    for (const PartitionKey key : obsolete_)
        if (files_.exists(path_of(key))) TRY(files_.remove(path_of(key)));
    obsolete_.clear();
    return {};
}

void Compactor::start() {
    constexpr int64_t STEP_MS = 1'000;  // retention starts as soon as the broker knows all topics
    passes_.emplace("compactor", STEP_MS, [this, has_retention = false, waited_ms = int64_t{0}]() mutable {
        has_retention = has_retention || resume_retention(broker_);
        waited_ms += STEP_MS;
        if (waited_ms % PAUSE_MS != 0) return;
        const Status done = run_once(false);
        if (stopping_) return;
        if (!done.ok()) log_warn("kafka", "topic compaction failed; retrying", {{"error", done.error().message}});
        const std::lock_guard lock(error_mutex_);
        last_error_ = done.ok() ? "" : done.error().message;
    });
}

std::string Compactor::last_error() const {
    const std::lock_guard lock(error_mutex_);
    return last_error_;
}

Status Compactor::run_once(bool all) {
    const std::lock_guard lock(mutex_);
    drop_removed();
    Status out;
    for (const TopicPtr& known : broker_.all_topics()) {
        // it may have changed while others were compacted
        const TopicPtr topic = broker_.find(known->info.tenant, known->info.name);
        if (!topic || topic->is_own) continue;
        const bool compacts = topic->info.is_compacted();
        if (compacts) TRY(keep(*topic));
        for (uint32_t i = 0; i < topic->partitions.size() && !stopping_; ++i) {
            drop_deleted_records(*topic, i);
            if (!compacts) expire(*topic, i);
            const Status done = compacts ? look_at(*topic, i, all) : Status();
            // the others are compacted nevertheless
            if (!done.ok()) out = Error(done.error()).context("topic {}, partition {}", topic->info.name, i);
        }
    }
    TRY(settle_files());
    return out;
}

void Compactor::drop_removed() {
    std::erase_if(places_, [&](const auto& one) {
        if (!broker_.was_removed(one.first.topic)) return false;
        one.second->set_keeper(nullptr);
        broker_.forget_compacted(one.first);
        deduplicated_.erase(one.first);
        oldest_tombstone_ms_.erase(one.first);
        backoffs_.erase(one.first);
        obsolete_.insert(one.first);
        return true;
    });
    (void)settle_files().ok();  // first, because compaction may need the space; retried after the pass
    resume_retention(broker_);  // it stops when somebody who kept records goes
}

void Compactor::drop_deleted_records(const Topic& topic, uint32_t number) {
    Partition& partition = *topic.partitions[number];
    const uint64_t begin = partition.begin();
    if (const auto file = partition.compacted().file()) {
        if (begin < file->end()) return;
        partition.compacted().set_file(nullptr);
        obsolete_.insert({topic.info.id, number});
    }
    if (const auto keeper = partition.compacted().keeper()) keeper->stored_up_to(partition.log_offset(begin));
}

Status Compactor::keep(const Topic& topic) {
    for (uint32_t i = 0; i < topic.partitions.size(); ++i) {
        Partition& partition = *topic.partitions[i];
        const std::shared_ptr<CompactedPlace> place = broker_.compacted_place({topic.info.id, i});
        if (place.get() != &partition.compacted()) continue;  // the topic was removed meanwhile
        if (!place->keeper()) {
            const auto file = place->file();
            place->set_keeper(TRY(partition.keep_from(file ? file->end() : partition.begin(),
                                                      fmt::format("compactor_{}_{}", topic.info.name, i))));
            places_[{topic.info.id, i}] = place;
        }
        place->keeper()->applied_up_to(partition.log_offset(partition.end()));
    }
    // its age holds nothing else, also when its settings were changed meanwhile
    for (const auto& partition : topic.partitions)
        partition->keep(log_kept_ms_, queue::Expiry::by_time);
    return {};
}

Status Compactor::look_at(const Topic& topic, uint32_t number, bool all) {
    const PartitionKey key{topic.info.id, number};
    Partition& partition = *topic.partitions[number];
    const std::shared_ptr<const CompactedFile> before = partition.compacted().file();
    const std::shared_ptr<queue::Consumer> keeper = partition.compacted().keeper();
    const uint64_t from = before ? before->end() : partition.begin();
    uint64_t to = partition.stable_end();
    if (!keeper) return {};
    const int64_t now_ms = broker_.clock().settled_ms();
    if (const int64_t lag_ms = compaction_lag_ms_min(topic.info); lag_ms > 0 && to > from)
        to = std::min(to, TRY(partition.appended_before(from, now_ms - lag_ms)));
    all = all && to > from;
    if (before && TRY(oldest_tombstone_ms(key, *before)) < now_ms - keep_deleted_ms(topic.info)) all = true;
    if (to <= from) return all ? compact(topic, key, partition, from) : Status();
    if (const int64_t lag_ms = compaction_lag_ms_max(topic.info); lag_ms != INT64_MAX && !all)
        all = TRY(partition.appended_before(from, now_ms - lag_ms)) > from;
    const auto fresh = static_cast<double>(to - from);
    const double kept = before ? static_cast<double>(before->records()) : 0;
    if (!all && !keeper->flush_wanted() && fresh < (fresh + kept) * dirty_ratio(topic.info)) return {};
    TRY(compact(topic, key, partition, to));
    keeper->stored_up_to(partition.log_offset(partition.compacted().file()->end()));
    return {};
}

Result<int64_t> Compactor::oldest_tombstone_ms(PartitionKey key, const CompactedFile& file) {
    if (const auto known = oldest_tombstone_ms_.find(key); known != oldest_tombstone_ms_.end()) return known->second;
    int64_t oldest_ms = INT64_MAX;
    TRY(file.each([&](const CompactedBatch& batch) -> Status {
        if (stopping_) return make_error(Code::unavailable, "the server is shutting down");
        if (batch.compacted_ms < oldest_ms && TRY(has_tombstone(batch))) oldest_ms = batch.compacted_ms;
        return {};
    }));
    return oldest_tombstone_ms_[key] = oldest_ms;
}

void Compactor::expire(const Topic& topic, uint32_t number) {
    const PartitionKey key{topic.info.id, number};
    if (const auto place = places_.find(key); place != places_.end() && place->second->keeper()) {
        place->second->set_keeper(nullptr);
        resume_retention(broker_);
    }
    const auto file = topic.partitions[number]->compacted().file();
    if (file) topic.partitions[number]->release_below(file->end());
    const int64_t kept_ms = keep_ms(topic.info, broker_.config());
    if (!file || kept_ms == INT64_MAX || file->newest_ms() >= broker_.clock().settled_ms() - kept_ms) return;
    topic.partitions[number]->compacted().set_file(nullptr);
    obsolete_.insert(key);
}

// The new file's size is unknown until it is written. It must not fill the disk, which would stop all ingestion. If the disk is
// already full, compaction may use half of what is left, because it may be the only way to free space.
Result<uint64_t> Compactor::room_for(PartitionKey key) {
    const DiskSpace disk = TRY(files_.space(directory_));
    const uint64_t required = queue::required_free_bytes(
        {.disk_full_ratio = disk_full_ratio_, .disk_reserve_bytes = disk_reserve_bytes_}, disk);
    const uint64_t spare = disk.free_bytes - std::min(disk.free_bytes, required);
    const uint64_t room = spare == 0 ? disk.free_bytes / 2 : spare - std::min(disk_reserve_bytes_, spare / 2);
    if (const auto known = backoffs_.find(key); known != backoffs_.end()) {
        const Backoff& backoff = known->second;
        const bool has_more_room = room > backoff.room_bytes + backoff.room_bytes / 4;
        if (!has_more_room && broker_.clock().monotonic_ms() < backoff.until_ms) return no_room(backoff.room_bytes);
        backoffs_.erase(known);
    }
    return room;
}

Status Compactor::compact(const Topic& topic, PartitionKey key, Partition& partition, uint64_t to) {
    const uint64_t room_bytes = TRY(room_for(key));
    const std::shared_ptr<const CompactedFile> before = partition.compacted().file();
    const uint64_t begin = partition.begin();
    const uint64_t from = std::max(begin, before ? before->end() : 0);

    NewestOffsets newest;
    // A file of relocated records (see compacted_file.h) still has the values that its tombstones delete.
    // They must not outlive the tombstones.
    if (before && !deduplicated_.contains(key))
        TRY(before->each([&](const CompactedBatch& batch) {
            return each_record(batch.bytes, static_cast<int64_t>(batch.offset), BATCH_BYTES_MAX,
                               [&](const BatchRecord& r) {
                                   if (r.key && !r.value) newest[hash128(*r.key)] = static_cast<uint64_t>(r.offset);
                                   return true;
                               });
        }));
    uint64_t end = to;
    TRY(each_batch(partition, from, to, [&](const queue::Record& batch) -> Result<bool> {
        if (newest.size() >= keys_max) {
            end = batch.offset;
            return false;
        }
        TRY(each_record(batch.payload, static_cast<int64_t>(batch.offset), BATCH_BYTES_MAX, [&](const BatchRecord& r) {
            if (r.key) newest[hash128(*r.key)] = static_cast<uint64_t>(r.offset);
            return true;
        }));
        return !stopping_;
    }));
    if (stopping_) return make_error(Code::unavailable, "the server is shutting down");

    const int64_t now_ms = broker_.clock().settled_ms();
    const int64_t keep_ms = keep_compacted_ms(topic.info, broker_.config());
    const int64_t deleted_ms = keep_deleted_ms(topic.info);
    const auto writer = TRY(CompactedWriter::open(files_, path_of(key)));
    int64_t tombstone_ms = INT64_MAX;
    const auto add = [&](const CompactedBatch& batch) -> Status {
        if (batch.compacted_ms < now_ms - keep_ms) return {};
        const bool forgets_deleted = batch.compacted_ms < now_ms - deleted_ms;
        const FilteredBatch left = TRY(
            filter_batch(batch.bytes, static_cast<int64_t>(batch.offset), BATCH_BYTES_MAX, [&](const BatchRecord& r) {
                const auto offset = static_cast<uint64_t>(r.offset);
                if (offset < begin || (!r.value && forgets_deleted)) return false;
                const auto at = r.key ? newest.find(hash128(*r.key)) : newest.end();
                const bool stays = at == newest.end() || at->second <= offset;
                if (stays && !r.value) tombstone_ms = std::min(tombstone_ms, batch.compacted_ms);
                return stays;
            }));
        if (left.records == 0) return {};
        if (writer->bytes() + left.bytes.size() > room_bytes) {
            backoffs_[key] = {room_bytes, broker_.clock().monotonic_ms() + NO_ROOM_BACKOFF_MS};
            return no_room(room_bytes);
        }
        CompactedBatch kept = batch;
        kept.bytes = left.bytes;
        kept.offsets = left.offsets;
        return writer->add(kept, left.records);
    };
    if (before) {
        uint64_t later_bytes = 0;  // of the batches after the current one
        const uint64_t kept_bytes = keep_bytes(topic.info);
        if (kept_bytes < before->bytes())
            TRY(before->each([&](const CompactedBatch& batch) -> Status {
                later_bytes += batch.bytes.size();
                return {};
            }));
        TRY(before->each([&](const CompactedBatch& batch) {
            later_bytes -= std::min<uint64_t>(later_bytes, batch.bytes.size());
            return later_bytes > 0 && later_bytes >= kept_bytes ? Status() : add(batch);
        }));
    }
    TRY(each_batch(partition, from, end, [&](const queue::Record& record) -> Result<bool> {
        CompactedBatch batch{.offset = record.offset,
                             .offsets = record.record_count,
                             .compacted_ms = record.time_ms,
                             .bytes = record.payload};
        if (TRY(has_tombstone(batch))) batch.compacted_ms = now_ms;  // delete.retention.ms starts now
        TRY(add(batch));
        return true;
    }));
    TRY(writer->finish(begin, end));
    obsolete_.erase(key);  // the new file has replaced it
    compactions.add();
    deduplicated_.insert(key);
    oldest_tombstone_ms_[key] = tombstone_ms;
    TRY(load(key, partition.compacted()));
    has_unlisted_files_ = has_unlisted_files_ || !before;
    return {};
}

}  // namespace belfry::kafka
