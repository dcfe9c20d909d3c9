#include "kafka/transactions.h"

#include "base/log.h"
#include "journal/stats.h"

namespace belfry::kafka {
namespace {

using Stage = TransactionInfo::Stage;

constexpr int64_t FORGOTTEN_MS = 7LL * 86'400'000;  // of a producer that does nothing
// Flink and similar clients use a new ID for each checkpoint. Above half of the broker's state size limit, the tenant with
// the most IDs loses its oldest ones.
constexpr uint64_t IDS_BYTES_MAX = 16ULL << 20;
constexpr uint64_t ID_OVERHEAD_BYTES = 48;  // in a checkpoint, estimated
constexpr int64_t EVICTABLE_MS = 3'600'000;
constexpr int64_t EXPIRY_INTERVAL_MS = 60'000;
constexpr size_t EXPIRED_PER_TICK_MAX = 100;  // each waits for a sync
constexpr int64_t CLOCK_STEP_MS = 60'000;     // more than the clock skew between nodes
// In `ended_partitions`: the outcome of the request that ended all that was open in a topic.
constexpr uint32_t WHOLE_TOPIC = UINT32_MAX;

uint64_t checkpoint_bytes(const TransactionKey& key) {
    return ID_OVERHEAD_BYTES + key.tenant.size() + key.id.size();
}

void rewrite_lost_markers(Broker& broker) {
    for (const TopicPtr& topic : broker.all_topics())
        for (const auto& partition : topic->partitions)
            for (const MarkerCopy& marker : partition->take_lost_markers()) {
                const Status ended = partition->end_transaction(marker.producer_id, marker.epoch, marker.committed,
                                                                broker.clock().now_ms());
                log_warn("kafka", "rewriting a lost transaction marker",
                         {{"topic", topic->info.name}, {"error", ended.ok() ? "" : ended.error().message}});
            }
}

/// A transaction with no marker and no copy would block read_committed consumers forever. Its outcome is unknown.
void abort_hanging_transactions(Broker& broker) {
    if (journal::bad_blocks.value() == 0 && broker.queue().snapshot().quarantined.empty()) return;
    std::set<int64_t> active;
    for (const auto& [key, info] : broker.transactions())
        if (info.stage != Stage::idle) active.insert(info.producer_id);
    for (const TopicPtr& topic : broker.all_topics())
        for (const auto& partition : topic->partitions) {
            PartitionState state = partition->state();
            for (const auto& [producer, first] : state.open) {
                if (active.contains(producer)) continue;
                const Status ended = partition->end_transaction(producer, state.producers[producer].epoch, false,
                                                                broker.clock().now_ms());
                log_error("kafka", "aborting a transaction whose marker is lost",
                          {{"topic", topic->info.name},
                           {"offset", first},
                           {"error", ended.ok() ? "" : ended.error().message}});
            }
        }
}

void mark_open(TransactionInfo& info, int64_t now_ms) {
    if (info.stage != Stage::open) info.started_ms = now_ms;
    info.stage = Stage::open;
}

}  // namespace

std::optional<bool> was_committed(const TransactionInfo& info, int16_t epoch) {
    // After the last epoch, a producer goes on at 0.
    const auto age = static_cast<uint32_t>(info.epoch - epoch - 1) & static_cast<uint32_t>(INT16_MAX);
    if (epoch < 0 || age >= std::numeric_limits<uint64_t>::digits) return std::nullopt;
    const uint64_t bit = 1ULL << age;
    if (((info.committed_epochs | info.aborted_epochs) & bit) == 0) return std::nullopt;
    return (info.committed_epochs & bit) != 0;
}

Transactions::Transactions(Broker& broker) : broker_(broker) {
    if (broker.leads()) lead();
}

void Transactions::lead() {
    {
        const std::lock_guard lock(mutex_);
        active_.clear();
        entries_.clear();
        for (auto& [key, info] : broker_.transactions()) {
            auto& entry = entries_[key];
            entry = std::make_shared<Entry>();
            entry->info = info;
            if (info.stage != Stage::idle) active_[info.producer_id] = entry;
        }
    }
    rewrite_lost_markers(broker_);
    abort_hanging_transactions(broker_);
    leads_ = true;
    tick();
}

void Transactions::follow() {
    leads_ = false;
    std::map<TransactionKey, std::shared_ptr<Entry>> all;
    {
        const std::lock_guard lock(mutex_);
        all.swap(entries_);
    }
    for (const auto& [key, entry] : all) {
        const std::lock_guard lock(entry->mutex);  // who is at it, is refused by the log
        entry->gone = true;
    }
    const std::lock_guard lock(mutex_);
    active_.clear();
}

std::shared_ptr<Transactions::Entry> Transactions::find(const TransactionKey& key) const {
    const std::lock_guard lock(mutex_);
    const auto at = entries_.find(key);
    return at == entries_.end() ? nullptr : at->second;
}

Fault Transactions::check(const TransactionInfo& info, const Producer& producer) {
    if (info.producer_id != producer.id) return Fault::invalid_producer_id_mapping;
    return info.epoch == producer.epoch ? Fault::none : Fault::invalid_producer_epoch;
}

Fault Transactions::check(const Entry& entry, const Producer& producer) {
    return entry.gone ? Fault::not_coordinator : check(entry.info, producer);
}

Status Transactions::save(const TransactionKey& key, Entry& entry, TransactionInfo info, Broker::Markers markers) {
    info.changed_ms = broker_.clock().now_ms();
    TRY(broker_.save_transaction(key, info, {}, std::move(markers)));
    publish(entry, std::move(info));
    return {};
}

void Transactions::publish(Entry& entry, TransactionInfo info) {
    const std::lock_guard lock(mutex_);
    active_.erase(entry.info.producer_id);
    entry.info = std::move(info);
    if (entry.info.stage != Stage::idle) active_[entry.info.producer_id] = entry.shared_from_this();
}

// All markers are appended before the first wait, so that they share a sync.
Result<Broker::Markers> Transactions::write_markers(const TransactionInfo& info,
                                                    const std::set<PartitionKey>& partitions,
                                                    bool committed) const {
    // With the next epoch in it, a marker fences the ended epoch in its partition.
    const int16_t epoch = info.renews && info.epoch < INT16_MAX ? static_cast<int16_t>(info.epoch + 1) : info.epoch;
    std::vector<std::tuple<PartitionKey, std::shared_ptr<Partition>, Partition::Marker>> appended;
    Status out;
    for (const PartitionKey& key : partitions) {
        std::shared_ptr<Partition> partition = broker_.partition(key);
        if (!partition) continue;
        auto marker = partition->append_marker({info.producer_id, epoch}, committed, broker_.clock().now_ms());
        if (marker.ok())
            appended.emplace_back(key, std::move(partition), *std::move(marker));
        else
            out = marker.error();
    }
    Broker::Markers copies;
    for (const auto& [key, partition, marker] : appended)
        if (Status durable = partition->await_marker(marker, &copies[key]); !durable.ok()) out = std::move(durable);
    TRY(std::move(out));
    return copies;
}

/// Writes the ends, then the positions of groups, which count from then on.
Status Transactions::finish(const TransactionKey& key, Entry& entry) {
    TRY(finish_partitions(key, entry));
    TransactionInfo info = entry.info;
    const bool committed = info.stage == Stage::committing;
    Broker::Markers markers = TRY(write_markers(info, info.partitions, committed));
    std::map<GroupKey, Broker::Offsets> offsets = std::exchange(info.offsets, {});
    if (!committed) offsets.clear();
    for (auto& [group, pending] : offsets) {
        const Broker::Offsets current = broker_.offsets_of(group);
        std::erase_if(pending, [&](const auto& one) {
            const auto at = current.find(one.first);
            return at != current.end() && at->second.time_ms > one.second.time_ms;
        });
    }
    info.ended_by = info.stage;
    info.stage = Stage::idle;
    info.partitions.clear();
    info.ended_partitions.clear();
    if (std::exchange(info.renews, false)) {
        TRY(renew(info));
        (committed ? info.committed_epochs : info.aborted_epochs) |= 1U;
    }
    info.changed_ms = broker_.clock().now_ms();
    TRY(broker_.save_transaction(key, info, offsets, std::move(markers)));
    publish(entry, std::move(info));
    return {};
}

Status Transactions::end_now(const TransactionKey& key, Entry& entry, TransactionInfo decided, bool committed) {
    const Stage wanted = committed ? Stage::committing : Stage::aborting;
    if (entry.info.stage != wanted) {  // else that was decided before, and is not finished
        decided.stage = wanted;
        TRY(save(key, entry, std::move(decided)));
    }
    return finish(key, entry);
}

Status Transactions::cancel_and_renew(const TransactionKey& key, Entry& entry, Abort why) {
    TransactionInfo decided = entry.info;
    decided.renews = true;
    decided.ended_id = why == Abort::timed_out ? decided.producer_id : -1;
    decided.ended_epoch = decided.epoch;
    return end_now(key, entry, std::move(decided), false);
}

Status Transactions::renew(TransactionInfo& info) const {
    info.committed_epochs <<= 1U;
    info.aborted_epochs <<= 1U;
    if (info.producer_id >= 0 && info.epoch < INT16_MAX) {
        ++info.epoch;
        return {};
    }
    info.producer_id = TRY(broker_.new_producer_id());
    info.epoch = 0;
    return {};
}

Transactions::Begun Transactions::start(const Producer& producer, int64_t timeout_ms, Start how) {
    if (!leads_) return {.fault = Fault::not_coordinator};
    std::shared_ptr<Entry> entry;
    {
        const std::lock_guard lock(mutex_);
        auto& known = entries_[producer.key];
        if (!known) known = std::make_shared<Entry>();
        entry = known;
    }
    const std::lock_guard lock(entry->mutex);
    if (entry->gone) return {.fault = Fault::not_coordinator};
    TransactionInfo info = entry->info;
    // It has missed its new epoch: a response was lost, or its transaction timed out (KIP-360, KIP-588).
    const bool is_repeated = producer.id >= 0 && info.stage == Stage::idle && info.ended_id == producer.id &&
                             info.ended_epoch == producer.epoch;
    if (is_repeated) return {.fault = Fault::none, .id = info.producer_id, .epoch = info.epoch};
    const bool is_new = info.producer_id < 0;  // or was silent for too long
    if (producer.id >= 0 && !is_new && (info.producer_id != producer.id || info.epoch != producer.epoch))
        return {.fault = Fault::producer_fenced};
    if (info.stage == Stage::open && how == Start::with_transaction) return {.fault = Fault::concurrent_transactions};
    if (info.stage != Stage::idle) {
        const bool decided = info.stage != Stage::open;
        const Status ended =
            decided ? finish(producer.key, *entry) : cancel_and_renew(producer.key, *entry, Abort::fenced);
        if (!ended.ok()) return {.fault = Fault::concurrent_transactions};
        info = entry->info;
    }
    // If aborting has ended the epoch that the producer named, no other producer has had the new one.
    const bool has_new_epoch = producer.id >= 0 && !is_new && info.epoch != producer.epoch;
    if (!has_new_epoch && !renew(info).ok()) return {.fault = Fault::coordinator_not_available};
    info.timeout_ms = timeout_ms;
    info.ended_by = Stage::idle;
    info.ended_id = producer.id;
    info.ended_epoch = producer.epoch;
    if (how == Start::with_transaction) mark_open(info, broker_.clock().now_ms());
    if (!save(producer.key, *entry, info).ok()) return {.fault = Fault::coordinator_not_available};
    return {.fault = Fault::none, .id = info.producer_id, .epoch = info.epoch};
}

Fault Transactions::add_partitions(const Producer& producer, const std::vector<PartitionKey>& partitions) {
    const std::shared_ptr<Entry> entry = find(producer.key);
    if (!entry) return missing();
    const std::lock_guard lock(entry->mutex);
    if (const Fault fault = check(*entry, producer); fault != Fault::none) return fault;
    const Stage stage = entry->info.stage;
    if (stage == Stage::committing || stage == Stage::aborting) return Fault::concurrent_transactions;
    const auto is_there = [&](const PartitionKey& at) { return entry->info.partitions.contains(at); };
    if (stage == Stage::open && std::ranges::all_of(partitions, is_there)) return Fault::none;
    TransactionInfo info = entry->info;
    info.partitions.insert(partitions.begin(), partitions.end());
    mark_open(info, broker_.clock().now_ms());
    return save(producer.key, *entry, std::move(info)).ok() ? Fault::none : Fault::coordinator_not_available;
}

Fault Transactions::add_offsets(const Producer& producer, const GroupKey& group, const Broker::Offsets& offsets) {
    const std::shared_ptr<Entry> entry = find(producer.key);
    if (!entry) return missing();
    const std::lock_guard lock(entry->mutex);
    TransactionInfo info = entry->info;
    if (const Fault fault = check(*entry, producer); fault != Fault::none) return fault;
    if (info.stage == Stage::committing || info.stage == Stage::aborting) return Fault::concurrent_transactions;
    if (info.stage == Stage::idle) return Fault::invalid_transaction_state;
    Broker::Offsets ordered = offsets;
    order_after_pending(group, ordered);
    const Broker::Offsets current = broker_.offsets_of(group);
    for (auto& [partition, saved] : ordered) {
        if (const auto at = current.find(partition); at != current.end())
            saved.time_ms = std::max(saved.time_ms, at->second.time_ms);
        info.offsets[group][partition] = std::move(saved);
    }
    return save(producer.key, *entry, std::move(info)).ok() ? Fault::none : Fault::coordinator_not_available;
}

Fault Transactions::keep_open(const Producer& producer) {
    const std::shared_ptr<Entry> entry = find(producer.key);
    if (!entry) return missing();
    const std::lock_guard lock(entry->mutex);
    if (const Fault fault = check(*entry, producer); fault != Fault::none) return fault;
    if (entry->info.stage != Stage::open) return Fault::invalid_transaction_state;
    TransactionInfo info = entry->info;
    info.started_ms = broker_.clock().now_ms();
    return save(producer.key, *entry, std::move(info)).ok() ? Fault::none : Fault::coordinator_not_available;
}

Fault Transactions::end(const Producer& producer, bool committed) {
    const std::shared_ptr<Entry> entry = find(producer.key);
    if (!entry) return missing();
    const std::lock_guard lock(entry->mutex);
    if (const Fault fault = check(*entry, producer); fault != Fault::none) return fault;
    const Stage wanted = committed ? Stage::committing : Stage::aborting;
    if (entry->info.stage == Stage::idle)  // a repeated request may have lost its answer
        return entry->info.ended_by == wanted ? Fault::none : Fault::invalid_transaction_state;
    if (entry->info.stage != Stage::open && entry->info.stage != wanted) return Fault::invalid_transaction_state;
    TransactionInfo decided = entry->info;
    decided.ended_id = -1;
    const Status ended = end_now(producer.key, *entry, std::move(decided), committed);
    return ended.ok() ? Fault::none : Fault::coordinator_not_available;
}

Transactions::Begun Transactions::end_and_renew(const Producer& producer, bool committed) {
    const std::shared_ptr<Entry> entry = find(producer.key);
    if (!entry) return {.fault = missing()};
    const std::lock_guard lock(entry->mutex);
    const TransactionInfo& info = entry->info;
    const Stage wanted = committed ? Stage::committing : Stage::aborting;
    const bool is_repeated = !entry->gone && info.stage == Stage::idle && info.ended_by != Stage::idle &&
                             info.ended_id >= 0 && info.ended_id == producer.id && info.ended_epoch == producer.epoch;
    if (is_repeated) {
        if (info.ended_by != wanted) return {.fault = Fault::invalid_transaction_state};
        return {.fault = Fault::none, .id = info.producer_id, .epoch = info.epoch};
    }
    if (const Fault fault = check(*entry, producer); fault != Fault::none)
        return {.fault = fault == Fault::invalid_producer_epoch ? Fault::producer_fenced : fault};
    // Who cancels may not know that nothing of it arrived; who commits knows what did.
    const bool can_end = info.stage == Stage::open || info.stage == wanted || (info.stage == Stage::idle && !committed);
    if (!can_end) return {.fault = Fault::invalid_transaction_state};
    TransactionInfo decided = info;
    decided.renews = true;
    decided.ended_id = producer.id;
    decided.ended_epoch = producer.epoch;
    const Status ended = end_now(producer.key, *entry, std::move(decided), committed);
    if (!ended.ok()) return {.fault = Fault::coordinator_not_available};
    return {.fault = Fault::none, .id = info.producer_id, .epoch = info.epoch};
}

/// Writes the ends of what was decided alone; nothing when that is nothing.
Status Transactions::finish_partitions(const TransactionKey& key, Entry& entry) {
    TransactionInfo info = entry.info;
    if (info.ending.empty()) return {};
    Broker::Markers markers = TRY(write_markers(info, info.ending, info.ending_committed));
    for (const PartitionKey& at : info.ending) {
        info.partitions.erase(at);
        info.ended_partitions[at] = info.ending_committed;
    }
    info.ending.clear();
    return save(key, entry, std::move(info), std::move(markers));
}

Fault Transactions::end_partitions(const Producer& producer,
                                   const std::vector<PartitionKey>& partitions,
                                   bool committed) {
    const std::shared_ptr<Entry> entry = find(producer.key);
    if (!entry) return missing();
    const std::lock_guard lock(entry->mutex);
    if (const Fault fault = check(*entry, producer); fault != Fault::none) return fault;
    if (entry->info.stage != Stage::open) return Fault::invalid_transaction_state;
    if (!finish_partitions(producer.key, *entry).ok()) return Fault::coordinator_not_available;
    TransactionInfo info = entry->info;
    const auto has_ended_alike = [&](const PartitionKey& at) {
        const auto ended = info.ended_partitions.find(at);
        return !info.partitions.contains(at) && ended != info.ended_partitions.end() && ended->second == committed;
    };
    if (std::ranges::all_of(partitions, has_ended_alike)) return Fault::none;  // a retry
    for (const PartitionKey& at : partitions)
        if (!info.partitions.contains(at)) return Fault::invalid_transaction_state;
    info.ending.insert(partitions.begin(), partitions.end());
    for (const PartitionKey& at : partitions)
        info.ended_partitions.erase({at.topic, WHOLE_TOPIC});
    return end_part(producer.key, *entry, std::move(info), committed);
}

Fault Transactions::end_topic(const Producer& producer, uint32_t topic, bool committed) {
    const std::shared_ptr<Entry> entry = find(producer.key);
    if (!entry) return missing();
    const std::lock_guard lock(entry->mutex);
    if (const Fault fault = check(*entry, producer); fault != Fault::none) return fault;
    if (entry->info.stage != Stage::open) return Fault::invalid_transaction_state;
    if (!finish_partitions(producer.key, *entry).ok()) return Fault::coordinator_not_available;
    TransactionInfo info = entry->info;
    const PartitionKey whole{topic, WHOLE_TOPIC};
    info.ending.insert(info.partitions.lower_bound({topic, 0}), info.partitions.lower_bound(whole));
    if (info.ending.empty()) {  // a retry
        const auto& ended = info.ended_partitions;
        const bool is_alike =
            std::all_of(ended.lower_bound(ended.contains(whole) ? whole : PartitionKey{topic, 0}),
                        ended.upper_bound(whole), [&](const auto& one) { return one.second == committed; });
        return is_alike ? Fault::none : Fault::invalid_transaction_state;
    }
    info.ended_partitions[whole] = committed;
    return end_part(producer.key, *entry, std::move(info), committed);
}

Fault Transactions::end_part(const TransactionKey& key, Entry& entry, TransactionInfo info, bool committed) {
    info.ending_committed = committed;
    const bool done = save(key, entry, std::move(info)).ok() && finish_partitions(key, entry).ok();
    return done ? Fault::none : Fault::coordinator_not_available;
}

Transactions::Writing Transactions::begin_write(const Producer& producer,
                                                const std::vector<PartitionKey>& partitions) const {
    Writing out(leads_ ? Fault::invalid_producer_id_mapping : Fault::not_leader);
    out.entry_ = find(producer.key);
    if (!out.entry_) return out;
    out.lock_ = std::unique_lock(out.entry_->mutex);
    const TransactionInfo& info = out.entry_->info;
    out.fault_ = out.entry_->gone ? Fault::not_leader : check(info, producer);
    const bool open = info.stage == Stage::open && std::ranges::all_of(partitions, [&](const PartitionKey& at) {
                          return info.partitions.contains(at) && !info.ending.contains(at);
                      });
    if (out.fault_ == Fault::none && !open) out.fault_ = Fault::invalid_transaction_state;
    return out;
}

std::set<PartitionKey> Transactions::undecided(const GroupKey& group) const {
    std::set<PartitionKey> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [id, entry] : active_)
        if (const auto at = entry->info.offsets.find(group); at != entry->info.offsets.end())
            for (const auto& [partition, saved] : at->second)
                out.insert(partition);
    return out;
}

void Transactions::order_after_pending(const GroupKey& group, Broker::Offsets& offsets) const {
    const std::lock_guard lock(mutex_);
    for (const auto& [id, entry] : active_) {
        const auto pending = entry->info.offsets.find(group);
        if (pending == entry->info.offsets.end()) continue;
        for (auto& [partition, saved] : offsets)
            if (const auto at = pending->second.find(partition); at != pending->second.end())
                saved.time_ms = std::max(saved.time_ms, at->second.time_ms + 1);
    }
}

Status Transactions::commit_offsets(const GroupKey& group, Broker::Offsets offsets) {
    order_after_pending(group, offsets);
    return broker_.save_offsets(group, offsets);
}

Status Transactions::drop_offsets(const GroupKey& group, const std::function<bool(PartitionKey)>& is_deleted) {
    std::vector<std::pair<TransactionKey, std::shared_ptr<Entry>>> holders;
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [key, entry] : entries_)
            if (entry->info.offsets.contains(group)) holders.emplace_back(key, entry);
    }
    for (const auto& [key, entry] : holders) {
        const std::lock_guard lock(entry->mutex);
        if (entry->gone) return make_error(Code::unavailable, "another node is the leader");
        TransactionInfo info = entry->info;
        if (std::erase_if(info.offsets[group], [&](const auto& one) { return is_deleted(one.first); }) == 0) continue;
        if (info.offsets[group].empty()) info.offsets.erase(group);
        TRY(save(key, *entry, std::move(info)));
    }
    return {};
}

bool Transactions::is_open(int64_t producer_id, PartitionKey partition) const {
    const std::lock_guard lock(mutex_);
    const auto at = active_.find(producer_id);
    return at != active_.end() && at->second->info.partitions.contains(partition);
}

void Transactions::expire_idle_ids() {
    struct Idle {
        int64_t changed_ms = 0;
        TransactionKey key;
        std::shared_ptr<Entry> entry;
    };
    const int64_t now_ms = broker_.clock().settled_ms();
    std::vector<Idle> expired;
    {
        const std::lock_guard lock(mutex_);
        std::map<std::string_view, uint64_t> bytes;  // by tenant
        uint64_t total_bytes = 0;
        for (const auto& [key, entry] : entries_) {
            const uint64_t own_bytes = checkpoint_bytes(key);
            bytes[key.tenant] += own_bytes;
            total_bytes += own_bytes;
        }
        const auto largest = total_bytes > IDS_BYTES_MAX
                                 ? std::ranges::max_element(bytes, {}, [](const auto& one) { return one.second; })
                                 : bytes.end();
        std::vector<decltype(entries_)::const_iterator> candidates;
        for (auto at = entries_.cbegin(); at != entries_.cend(); ++at) {
            const TransactionInfo& info = at->second->info;
            const bool may_evict = largest != bytes.end() && largest->first == at->first.tenant;
            if (info.stage == Stage::idle && now_ms - info.changed_ms > (may_evict ? EVICTABLE_MS : FORGOTTEN_MS))
                candidates.push_back(at);
        }
        const size_t count = std::min(candidates.size(), EXPIRED_PER_TICK_MAX);
        std::ranges::partial_sort(candidates, candidates.begin() + static_cast<std::ptrdiff_t>(count), {},
                                  [](const auto& at) { return at->second->info.changed_ms; });
        candidates.resize(count);
        expired.reserve(count);
        for (const auto& at : candidates) {
            if (total_bytes <= IDS_BYTES_MAX && now_ms - at->second->info.changed_ms <= FORGOTTEN_MS) break;
            total_bytes -= checkpoint_bytes(at->first);
            expired.push_back({at->second->info.changed_ms, at->first, at->second});
        }
    }
    if (expired.size() < EXPIRED_PER_TICK_MAX) next_expiry_ms_ = broker_.clock().monotonic_ms() + EXPIRY_INTERVAL_MS;
    for (const Idle& idle : expired) {
        Entry& entry = *idle.entry;
        const std::unique_lock lock(entry.mutex, std::try_to_lock);
        if (!lock || entry.gone || entry.info.changed_ms != idle.changed_ms) continue;  // it is in use again
        if (const Status done = broker_.forget_transaction(idle.key); !done.ok()) {
            log_warn("kafka", "could not expire a transactional ID; retrying", {{"error", done.error().message}});
            return;
        }
        const std::lock_guard all(mutex_);
        entry.gone = true;  // a request that has already found the entry is retried
        entries_.erase(idle.key);
    }
}

void Transactions::tick() {
    const int64_t now_ms = broker_.clock().now_ms();
    const auto starts_in_future = [&](const TransactionInfo& info) { return info.started_ms - now_ms > CLOCK_STEP_MS; };
    const auto is_due = [&](const TransactionInfo& info) {
        if (info.stage != Stage::open) return info.stage != Stage::idle;
        return !info.ending.empty() || now_ms - info.started_ms > info.timeout_ms || starts_in_future(info);
    };
    std::vector<std::pair<TransactionKey, std::shared_ptr<Entry>>> due;
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [key, entry] : entries_)
            if (is_due(entry->info)) due.emplace_back(key, entry);
    }
    for (const auto& [key, entry] : due) {
        const std::unique_lock lock(entry->mutex, std::try_to_lock);
        if (!lock || entry->gone || !is_due(entry->info)) continue;  // a request is changing it, or just has
        Status done;
        if (entry->info.stage != Stage::open) {
            done = finish(key, *entry);
        } else if (!entry->info.ending.empty()) {
            done = finish_partitions(key, *entry);
        } else if (starts_in_future(entry->info)) {  // the clock was set back, so the timeout restarts
            TransactionInfo restarted = entry->info;
            restarted.started_ms = now_ms;
            done = save(key, *entry, std::move(restarted));
        } else {
            done = cancel_and_renew(key, *entry, Abort::timed_out);
        }
        if (!done.ok())
            log_warn("kafka", "could not complete a transaction; retrying", {{"error", done.error().message}});
    }
    if (broker_.clock().monotonic_ms() >= next_expiry_ms_) expire_idle_ids();
}

}  // namespace belfry::kafka
