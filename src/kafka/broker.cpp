#include "kafka/broker.h"

#include "base/log.h"
#include "base/number.h"
#include "kafka/stats.h"
#include "kafka/topic_settings.h"
#include "queue/tenant_share.h"

namespace belfry::kafka {
namespace {

constexpr uint32_t PARTITIONS_MAX = 10'000;  // of all topics: a segment's header names each
constexpr int64_t PRODUCER_IDS = 1'000;      // reserved together
// All is saved after so many bytes, so that a start reads no more than that.
constexpr uint64_t CHANGES_BYTES = 4ULL << 20;
constexpr uint64_t RECORDS_BYTES = 256ULL << 20;
constexpr uint64_t STATE_BYTES_MAX = 32ULL << 20;  // of groups and transactions: half of what a record may have
constexpr size_t RECORD_BYTES = 1UL << 20;         // of what partitions know
constexpr uint32_t OWN_TOPIC_ID = 0xffff'0000;     // the first of Belfry's own topics; users' count from 1

Status check_editable(const Topic& topic) {
    if (!topic.is_own) return {};
    return make_error(Code::conflict, "{} is an internal topic and is read-only", topic.info.name);
}

/// Estimates the tenant's part of the checkpoint, and only when little room is left.
bool exceeds_tenant_share(const State& state, const Change& change, uint64_t total_bytes) {
    constexpr uint64_t ENTRY_BYTES = 24;
    queue::SharedUse use{.total = total_bytes, .limit = STATE_BYTES_MAX};
    if (!use.is_in_reserve() || !state.grows_by(change)) return false;
    const std::string& tenant = change.transaction ? change.transaction->first.tenant : change.offsets[0].first.tenant;
    if (tenant == model::DEFAULT_TENANT) return false;
    const auto goes_on = [&](auto at, auto end) {
        return at != end && at->first.tenant == tenant && !use.rejects(tenant);
    };
    for (auto at = state.offsets.lower_bound({tenant, ""}); goes_on(at, state.offsets.end()); ++at)
        for (const auto& [partition, saved] : at->second)
            use.own += ENTRY_BYTES + tenant.size() + at->first.group.size() + saved.metadata.size();
    for (auto at = state.transactions.lower_bound({tenant, ""}); goes_on(at, state.transactions.end()); ++at)
        use.own += ENTRY_BYTES + tenant.size() + at->first.id.size();
    return use.rejects(tenant);
}

}  // namespace

Result<std::unique_ptr<Broker>> Broker::open(queue::Queue& queue,
                                             Clock& clock,
                                             const KafkaConfig& config,
                                             AskLeader ask_leader) {
    std::unique_ptr<Broker> out(new Broker(queue, clock, config, std::move(ask_leader)));
    const auto begin = [&]() -> Status {
        if (!out->ask_leader_) return out->lead(0);
        const std::lock_guard one_at_a_time(out->topics_mutex_);
        (void)TRY(out->read_changes());
        return out->open_topics(false);  // the heads of batches are read later: only who leads needs them
    };
    const Status read = begin();
    // the first leader of a cluster has written nothing yet
    if (!read.ok() && (!out->ask_leader_ || !may_pass(read.error().code))) return read.error();
    return out;
}

Broker::~Broker() {
    if (ask_leader_) return;  // the other nodes go on with what is in the log
    const Status saved = save_all();
    if (!saved.ok())
        log_warn("kafka", "could not save the shutdown checkpoint; the next startup will be slower",
                 {{"error", saved.error().message}});
}

Result<TopicPtr> Broker::open_topic(const TopicInfo& info, const Topic* before) {
    const std::vector<LogSlot> slots = TRY(open_slots(info));
    auto out = std::make_shared<Topic>();
    out->info = info;
    if (before != nullptr) out->partitions = before->partitions;
    const std::lock_guard lock(mutex_);
    for (auto i = static_cast<uint32_t>(out->partitions.size()); i < info.partitions; ++i) {
        const auto saved = state_.partitions.find({info.id, i});
        out->partitions.push_back(std::make_shared<Partition>(
            queue_, slots[i], saved == state_.partitions.end() ? PartitionState() : saved->second, written_bytes_,
            place_of({info.id, i})));
        if (leads_)
            out->partitions.back()->lead(epoch_);
        else
            out->partitions.back()->follow();
    }
    const int64_t kept_ms = keep_ms(info, config_);
    const TimestampRules rules = timestamp_rules(info);
    for (const auto& partition : out->partitions) {
        partition->keep(kept_ms, queue::Expiry::by_release);
        partition->set_timestamp_rules(rules);
    }
    return TopicPtr(std::move(out));
}

// ---------------------------------------------------------------- what lasts

// Whole topics depend on some records, and a single node has no replica to repair them from, so it writes those twice.
// Applying them twice is harmless.
Result<Broker::Tickets> Broker::append(std::string record, queue::Admission admission) {
    queue::Append entry;
    entry.topic = *changes_topic_;
    entry.expected_epoch = epoch_;
    const bool defines_topics = changes_topics(record);
    entry.admission = defines_topics ? queue::Admission::cleanup : admission;
    entry.payload = std::move(record);
    if (!defines_topics || ask_leader_) {
        const queue::Ticket only = TRY(queue_.append(std::move(entry)));
        return Tickets{only, only};
    }
    const queue::Ticket original = TRY(queue_.append(entry));
    const Result<queue::Ticket> copy = queue_.append(std::move(entry));
    return Tickets{original, copy.ok() ? *copy : original};
}

Status Broker::write(const Change& change) {
    if (!leads_)
        return make_error(Code::unavailable, "this node is not the leader: retry, or send writes to the leader");
    std::string record = encode(change);
    const uint64_t bytes = record.size();
    // A checkpoint would make a rejected change of topics durable, so these are applied only once they are written. Their
    // callers hold `topics_mutex_`, which keeps a checkpoint from omitting them meanwhile.
    const bool is_deferred = change.topic || change.topic_gone || change.begin;
    Tickets tickets;
    {
        const std::lock_guard lock(mutex_);
        if (whole_bytes_ + unsaved_bytes_ > STATE_BYTES_MAX && state_.grows_by(change)) {
            refused_positions.add();
            return make_error(Code::exhausted,
                              "consumer groups and transactions have reached the limit of {} bytes: delete old groups",
                              STATE_BYTES_MAX);
        }
        if (exceeds_tenant_share(state_, change, whole_bytes_ + unsaved_bytes_)) {
            refused_positions.add();
            return make_error(
                Code::exhausted,
                "this tenant's consumer groups and transactions exceed its share of {} bytes: delete old groups",
                STATE_BYTES_MAX);
        }
        tickets = TRY(append(std::move(record)));
        if (!is_deferred) state_.apply(change);
        unsaved_bytes_ += bytes;
        // there is room again when that is saved
        const bool frees_space = change.group_gone || change.transaction_gone;
        save_now_ = save_now_ || (frees_space && whole_bytes_ + unsaved_bytes_ > STATE_BYTES_MAX);
    }
    const Result<uint64_t> at = tickets.original.wait();
    if (at.ok()) {
        const Result<uint64_t> last = tickets.last.wait();
        place_->applied_up_to((last.ok() ? *last : *at) + 1);
        if (!is_deferred) return {};
        const std::lock_guard lock(mutex_);
        state_.apply(change);
        return {};
    }
    const std::lock_guard lock(mutex_);
    save_now_ = true;  // what is known here is written whole as soon as that is possible
    return at.error();
}

Status Broker::save_partitions() {
    std::string record;
    const auto write_out = [&]() -> Status {
        queue::Ticket ticket;
        {
            const std::lock_guard lock(mutex_);
            ticket = TRY(append(std::exchange(record, {}), queue::Admission::cleanup)).last;
        }
        place_->applied_up_to(TRY(ticket.wait()) + 1);
        return {};
    };
    for (const TopicPtr& topic : all_topics())
        for (uint32_t i = 0; i < topic->partitions.size(); ++i) {
            append_partition(record, {topic->info.id, i}, topic->partitions[i]->state());
            if (record.size() > RECORD_BYTES) TRY(write_out());
        }
    return record.empty() ? Status() : write_out();
}

bool Broker::needs_checkpoint(uint64_t written) const {
    if (unsaved_bytes_ > 0 || written != saved_at_bytes_) return true;
    // At the size limit, even an unchanged checkpoint has to move, or it keeps a segment of deleted records.
    return queue_.log_use().limit == queue::ProducerLimit::size && place_ && place_->flush_wanted();
}

Status Broker::save_all() {
    const uint64_t written = written_bytes_;  // before the partitions say how far they are
    {
        const std::lock_guard lock(mutex_);
        if (!needs_checkpoint(written)) return {};
    }
    forget_older();
    const uint64_t from = queue_.end_offset(*changes_topic_);
    TRY(save_partitions());
    queue::Ticket ticket;
    {
        const std::lock_guard one_at_a_time(topics_mutex_);
        const std::lock_guard lock(mutex_);
        std::string record = encode(state_, from);
        whole_bytes_ = record.size();
        ticket = TRY(append(std::move(record), queue::Admission::cleanup)).last;
        unsaved_bytes_ = 0;
        save_now_ = false;
    }
    const Result<uint64_t> at = ticket.wait();
    if (at.ok()) {
        place_->applied_up_to(*at + 1);
        place_->stored_up_to(from);
    }
    const std::lock_guard lock(mutex_);
    if (!at.ok()) {
        save_now_ = true;
        return at.error();
    }
    whole_at_ = from;
    saved_at_bytes_ = written;
    return {};
}

void Broker::tick() {
    if (!leads_) return;
    report_producer_limit();
    if (const Status applied = apply_retention(); !applied.ok())
        log_warn("kafka", "could not apply topic retention; retrying", {{"error", applied.error().message}});
    {
        const std::lock_guard lock(mutex_);
        const bool is_due = save_now_ || unsaved_bytes_ > CHANGES_BYTES ||
                            written_bytes_ > saved_at_bytes_ + RECORDS_BYTES || place_->flush_wanted();
        if (!is_due) return;
    }
    const Status saved = save_all();
    if (!saved.ok()) log_warn("kafka", "could not save topic state; retrying", {{"error", saved.error().message}});
}

// ---------------------------------------------------------------- topics

TopicPtr Broker::find(std::string_view tenant, std::string_view name) const {
    const std::lock_guard lock(mutex_);
    const auto at = topics_.find(std::pair(std::string(tenant), std::string(name)));
    return at == topics_.end() ? find_own(tenant, name) : at->second;
}

void Broker::add_own_topic(OwnTopic topic) {
    const std::lock_guard lock(mutex_);
    own_.push_back(std::move(topic));
}

void Broker::hold_own_topics() const {
    const std::lock_guard lock(mutex_);
    for (uint32_t i = 0; i < own_.size(); ++i) {
        const OwnTopic& own = own_[i];
        if (own.queue == &queue_) continue;  // it has a retention time
        // The offset of `kafka.send` is on the external broker, and only the leader knows it.
        const bool is_sent = std::ranges::find(config_.send, own.name, &TopicOutlet::from) != config_.send.end();
        uint64_t from = is_sent ? 0 : UINT64_MAX;
        for (const auto& [group, offsets] : state_.offsets)
            if (const auto at = offsets.find({OWN_TOPIC_ID + i, 0}); at != offsets.end() && !group.tenant.empty())
                from = std::min(from, static_cast<uint64_t>(at->second.offset));
        if (const Result<uint32_t> number = own.queue->open_topic(own.topic); number.ok())
            own.queue->hold_for_failover(*number, own.name, {.from = from});
    }
}

TopicPtr Broker::find_own(std::string_view tenant, std::string_view name) const {
    const auto own = std::ranges::find(own_, name, &OwnTopic::name);
    if (own == own_.end()) return nullptr;
    TopicPtr& known = own_topics_[{std::string(tenant), own->name}];
    if (known) return known;
    const Result<uint32_t> number = own->queue->open_topic(own->topic);
    if (!number.ok()) return nullptr;  // in a cluster the leader makes it
    auto made = std::make_shared<Topic>();
    made->info = {.id = OWN_TOPIC_ID + static_cast<uint32_t>(own - own_.begin()),
                  .tenant = std::string(tenant),
                  .name = own->name,
                  .settings = {}};
    made->is_own = true;
    made->partitions.push_back(std::make_shared<Partition>(
        *own->queue, *number,
        [show = own->show, of = made->info.tenant](const queue::Record& record) { return show(record, of); }));
    known = std::move(made);
    return known;
}

std::vector<TopicPtr> Broker::topics(std::string_view tenant) const {
    std::vector<TopicPtr> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [key, topic] : topics_)
        if (key.first == tenant) out.push_back(topic);
    for (const OwnTopic& own : own_)
        if (!topics_.contains(std::pair(std::string(tenant), own.name)))
            if (TopicPtr found = find_own(tenant, own.name)) out.push_back(std::move(found));
    return out;
}

Status Broker::check_partitions(uint64_t more) const {
    for (const auto& [key, topic] : topics_)
        more += topic->partitions.size();
    if (more <= PARTITIONS_MAX) return {};
    return make_error(Code::exhausted, "the limit is {} partitions across all topics", PARTITIONS_MAX);
}

Result<TopicPtr> Broker::make_topic(TopicInfo wanted) {
    if (!is_topic_name(wanted.name))
        return make_error(Code::invalid, "a topic name may contain only letters, digits, '.', '_' and '-', not \"{}\"",
                          wanted.name);
    TRY(normalize_settings(wanted));
    if (!leads_) return make_at_leader(wanted);
    const std::lock_guard one_at_a_time(topics_mutex_);
    {
        const std::lock_guard lock(mutex_);
        if (topics_.contains(key_of(wanted)) || find_own(wanted.tenant, wanted.name))
            return make_error(Code::conflict, "topic {} already exists", wanted.name);
        TRY(check_partitions(wanted.partitions));
        wanted.id = state_.next_topic_id;
    }
    if (wanted.partitions == 0) return make_error(Code::exhausted, "a topic must have at least one partition");
    TRY(assign_slots(wanted, nullptr));  // first, so that a rejected topic is not saved
    Change change;
    change.topic = wanted;
    TRY(write(change));
    const TopicPtr out = TRY(open_topic(wanted, nullptr));
    const std::lock_guard lock(mutex_);
    topics_[key_of(wanted)] = out;
    apply_rejections();
    return out;
}

Result<TopicPtr> Broker::find_or_make(std::string_view tenant, std::string_view name) {
    if (TopicPtr there = find(tenant, name)) return there;
    Result<TopicPtr> made = make_topic(
        {.tenant = std::string(tenant), .name = std::string(name), .partitions = config_.partitions, .settings = {}});
    if (made.ok() || made.error().code != Code::conflict) return made;
    if (TopicPtr there = find(tenant, name)) return there;
    return make_error(Code::try_again, "topic {} is being created or deleted", name);
}

Status Broker::change_topic(TopicInfo wanted) {
    // Admin clients send new settings to any broker, and new partitions to the leader.
    if (const TopicPtr known = leads_ ? nullptr : find(wanted.tenant, wanted.name);
        known && !known->is_own && known->info.partitions == wanted.partitions)
        return change_at_leader(known->info, std::move(wanted));
    const std::lock_guard one_at_a_time(topics_mutex_);
    const TopicPtr before = find(wanted.tenant, wanted.name);
    if (!before || before->info.id != wanted.id) return make_error(Code::not_found, "topic {} not found", wanted.name);
    TRY(check_editable(*before));
    if (wanted.settings != before->info.settings) TRY(normalize_settings(wanted));
    if (wanted.partitions < before->info.partitions)
        return make_error(Code::invalid, "{} has {} partitions; the count can only be increased", wanted.name,
                          before->info.partitions);
    {
        const std::lock_guard lock(mutex_);
        TRY(check_partitions(wanted.partitions - before->info.partitions));
    }
    TRY(assign_slots(wanted, before.get()));
    Change change;
    change.topic = wanted;
    TRY(write(change));
    const TopicPtr after = TRY(open_topic(wanted, before.get()));
    const std::lock_guard lock(mutex_);
    topics_[key_of(wanted)] = after;
    apply_rejections();
    return {};
}

Status Broker::remove_topic(std::string_view tenant, std::string_view name) {
    const std::lock_guard one_at_a_time(topics_mutex_);
    const TopicPtr topic = find(tenant, name);
    if (!topic) return make_error(Code::not_found, "topic {} not found", name);
    TRY(check_editable(*topic));
    Change change;
    change.topic_gone = topic->info.id;
    TRY(write(change));
    for (const auto& partition : topic->partitions)
        partition->retire();
    const std::lock_guard lock(mutex_);
    topics_.erase(key_of(topic->info));
    return {};
}

Status Broker::delete_records(const Topic& topic, uint32_t partition, uint64_t offset) {
    TRY(check_editable(topic));
    const std::lock_guard one_at_a_time(topics_mutex_);
    Change change;
    change.begin = {{topic.info.id, partition}, offset};
    TRY(write(change));
    topic.partitions[partition]->set_begin(offset);
    return {};
}

void Broker::reject_tenants(std::set<std::string> tenants) {
    const std::lock_guard lock(mutex_);
    rejected_tenants_ = std::move(tenants);
    apply_rejections();
}

void Broker::apply_rejections() {
    std::set<journal::PartitionId> slots;
    for (const std::string& tenant : rejected_tenants_)
        for (auto at = topics_.lower_bound(std::pair(tenant, std::string()));
             at != topics_.end() && at->first.first == tenant; ++at)
            for (const auto& partition : at->second->partitions)
                slots.insert(partition->slot_id());
    queue_.reject_producers(std::move(slots));
}

// ---------------------------------------------------------------- groups, producers

Status Broker::save_offsets(const GroupKey& group, const Offsets& offsets) {
    Change change;
    for (const auto& [partition, saved] : offsets)
        change.offsets.push_back({group, {partition, saved}});
    if (change.offsets.empty()) return {};
    if (leads_) return write(change);
    TRY(ask_leader_(encode(change)));
    return {};
}

Broker::Offsets Broker::offsets_of(const GroupKey& group) const {
    const std::lock_guard lock(mutex_);
    const auto at = state_.offsets.find(group);
    return at == state_.offsets.end() ? Offsets() : at->second;
}

std::vector<std::string> Broker::groups_with_offsets(std::string_view tenant) const {
    std::vector<std::string> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [group, saved] : state_.offsets)
        if (group.tenant == tenant && !saved.empty()) out.push_back(group.group);
    return out;
}

Status Broker::forget_group(const GroupKey& group) {
    Change change;
    change.group_gone = group;
    return write(change);
}

bool Broker::is_state_full() const {
    const std::lock_guard lock(mutex_);
    return leads_ && whole_bytes_ + unsaved_bytes_ > STATE_BYTES_MAX;
}

Result<int64_t> Broker::new_producer_id() {
    if (!leads_) {
        Change any;
        any.next_producer_id = INT64_MAX;
        const auto number = parse_uint(TRY(ask_leader_(encode(any))));
        if (!number) return make_error(Code::internal, "the leader did not return a producer ID");
        return static_cast<int64_t>(*number);
    }
    const std::lock_guard one_at_a_time(topics_mutex_);
    int64_t next = 0;
    {
        const std::lock_guard lock(mutex_);
        next = state_.next_producer_id;
        if (producer_ids_left_ > 0) return next - producer_ids_left_--;
    }
    // The clock keeps a restored broker from reissuing the IDs of running producers, whose batches would pass for retries.
    next = std::max(next, clock_.now_ms() * PRODUCER_IDS);
    Change change;
    change.next_producer_id = next + PRODUCER_IDS;
    TRY(write(change));
    const std::lock_guard lock(mutex_);
    producer_ids_left_ = PRODUCER_IDS - 1;
    return next;
}

std::shared_ptr<Partition> Broker::partition(PartitionKey key) const {
    const std::lock_guard lock(mutex_);
    const auto info = state_.topics.find(key.topic);
    if (info == state_.topics.end()) return nullptr;
    const auto topic = topics_.find(key_of(info->second));
    const bool there = topic != topics_.end() && key.number < topic->second->partitions.size();
    return there ? topic->second->partitions[key.number] : nullptr;
}

std::map<TransactionKey, TransactionInfo> Broker::transactions() const {
    const std::lock_guard lock(mutex_);
    return state_.transactions;
}

std::optional<TransactionInfo> Broker::transaction(const TransactionKey& key) const {
    const std::lock_guard lock(mutex_);
    const auto at = state_.transactions.find(key);
    return at == state_.transactions.end() ? std::nullopt : std::optional(at->second);
}

Status Broker::save_transaction(const TransactionKey& key,
                                const TransactionInfo& info,
                                const std::map<GroupKey, Offsets>& offsets,
                                Markers markers) {
    Change change;
    change.transaction = {key, info};
    if (!ask_leader_) change.markers = std::move(markers);  // a cluster repairs a corrupt marker from a replica
    for (const auto& [group, saved] : offsets)
        for (const auto& [partition, offset] : saved)
            change.offsets.push_back({group, {partition, offset}});
    return write(change);
}

Status Broker::forget_transaction(const TransactionKey& key) {
    Change change;
    change.transaction_gone = key;
    return write(change);
}

}  // namespace belfry::kafka
