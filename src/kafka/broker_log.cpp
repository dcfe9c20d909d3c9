// What a broker takes from the log: at its start, and on the nodes of a cluster that do not lead.
#include "kafka/broker.h"

#include "base/log.h"
#include "kafka/producer_expiry.h"
#include "kafka/topic_settings.h"

namespace belfry::kafka {
namespace {

constexpr std::string_view CHANGES_TOPIC = "belfry";  // users' topics have an '@' in the queue
constexpr uint64_t READ_BYTES = 4ULL << 20;
constexpr uint64_t NO_EPOCH = UINT64_MAX;  // the queue never has it
constexpr int64_t SEEN_MS = 2'000;         // until what the leader has made is known here
constexpr char REMOVED = '-';              // before the name of a setting in a forwarded change

}  // namespace

/// Applies what was written behind `changes_end_`. True: a leader has saved all of the state meanwhile.
Result<bool> Broker::read_changes() {
    if (!changes_topic_) {
        changes_topic_ = TRY(queue_.open_topic(CHANGES_TOPIC));
        queue_.keep_topic(*changes_topic_, 0);
    }
    const uint64_t end = queue_.end_offset(*changes_topic_);
    std::optional<uint64_t> whole_at;
    {
        const std::lock_guard lock(mutex_);
        changes_end_ = std::max(changes_end_, queue_.begin_offset(*changes_topic_));
        while (changes_end_ < end) {
            const auto records = TRY(queue_.read(*changes_topic_, 0, changes_end_, READ_BYTES));
            if (records.empty()) break;
            for (const queue::RecordPtr& record : records) {
                unsaved_bytes_ += record->payload.size();
                if (const auto from = whole_from(record->payload, record->offset)) {
                    whole_at = whole_at_ = *from;
                    whole_bytes_ = record->payload.size();
                    unsaved_bytes_ = 0;
                }
                topics_moved_ = topics_moved_ || changes_topics(record->payload);
                TRY(apply_record(record->payload, state_).context("read the topics"));
            }
            changes_end_ = records.back()->next_offset();
        }
    }
    if (!place_)
        place_ = TRY(queue_.add_consumer({.name = "kafka_topics",
                                          .topic = *changes_topic_,
                                          .policy = queue::ConsumerPolicy::must,
                                          .position = whole_at.value_or(queue_.begin_offset(*changes_topic_)),
                                          .saves_cheaply = true}));
    place_->applied_up_to(end);
    return whole_at.has_value();
}

/// Makes `topics_` as `state_` has them. `all`: also those whose partitions are not in the log yet, for this node leads it.
Status Broker::open_topics(bool all) {
    std::map<uint32_t, TopicInfo> wanted;
    std::map<PartitionKey, uint64_t> begins;
    Topics before;
    uint64_t whole_at = 0;
    {
        const std::lock_guard lock(mutex_);
        if (!topics_moved_ && !topics_doubtful_) return {};
        wanted = state_.topics;
        whole_at = whole_at_;
        for (const auto& [key, partition] : state_.partitions)
            if (partition.begin > 0) begins[key] = partition.begin;
        if (!topics_doubtful_) before = topics_;
    }
    for (const TopicPtr& topic : all_topics())  // first: a new topic may have taken their slots
        if (!wanted.contains(topic->info.id))
            for (const auto& partition : topic->partitions)
                partition->retire();
    Topics now;
    bool missing = false;
    for (const auto& [id, info] : wanted) {
        const auto known = before.find(key_of(info));
        const Topic* const old = known != before.end() && known->second->info.id == id ? known->second.get() : nullptr;
        if (old != nullptr && old->info == info) {
            now[key_of(info)] = known->second;
            continue;
        }
        Result<TopicPtr> topic = open_topic(info, old);
        if (!topic.ok() && topic.error().code == Code::exhausted) {
            // It was saved although the log had no room for its partitions. Those that exist are served.
            if (all)
                log_error("kafka", "a topic has more partitions than the log has room for",
                          {{"topic", info.name}, {"error", topic.error().message}});
            const Result<uint32_t> number = queue_.open_topic(queue_name(info));
            if (!number.ok()) continue;
            TopicInfo smaller = info;
            smaller.partitions = queue_.partition_count(*number);
            smaller.reused.clear();
            topic = open_topic(smaller, old);
        }
        if (!topic.ok() && all) return std::move(topic).error();
        missing = missing || !topic.ok();  // the leader has just made it: its partitions come next
        if (topic.ok()) now[key_of(info)] = *std::move(topic);
    }
    for (const auto& [key, topic] : now)
        for (uint32_t i = 0; i < topic->partitions.size(); ++i)
            if (const auto at = begins.find({topic->info.id, i}); at != begins.end())
                topic->partitions[i]->set_begin(at->second);
    {
        const std::lock_guard lock(mutex_);
        topics_ = std::move(now);
        apply_rejections();
        topics_moved_ = missing;
        topics_doubtful_ = false;
    }
    // Until now, the record that created a topic has kept the topic's segments, whatever retention its slots had before.
    place_->stored_up_to(whole_at);
    release_free_slots();
    return {};
}

std::vector<TopicPtr> Broker::all_topics() const {
    std::vector<TopicPtr> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [key, topic] : topics_)
        out.push_back(topic);
    return out;
}

void Broker::forget_older() const {
    expire_producers(all_topics(), clock_.settled_ms());
}

bool Broker::was_removed(uint32_t topic) const {
    const std::lock_guard lock(mutex_);
    // A restarted follower cannot read its last segment until a leader confirms it. If the only checkpoint is there,
    // `state_` has just the changes before it, and lacks live topics.
    const bool is_complete = whole_bytes_ > 0 || changes_end_ == 0 || queue_.begin_offset(*changes_topic_) == 0;
    return is_complete && !topics_moved_ && topic < state_.next_topic_id && !state_.topics.contains(topic);
}

std::shared_ptr<CompactedPlace> Broker::place_of(PartitionKey key) {
    auto& out = compacted_[key];
    if (!out) out = std::make_shared<CompactedPlace>();
    return out;
}

std::shared_ptr<CompactedPlace> Broker::compacted_place(PartitionKey key) {
    const std::lock_guard lock(mutex_);
    return place_of(key);
}

void Broker::forget_compacted(PartitionKey key) {
    const std::lock_guard lock(mutex_);
    compacted_.erase(key);
}

Status Broker::take_changes() {
    const bool saved = TRY(read_changes());
    TRY(open_topics(false));
    if (saved) forget_older();  // as often as the leader does
    return {};
}

Status Broker::catch_up() {
    const std::vector<TopicPtr> topics = all_topics();
    std::vector<uint64_t> ends;
    for (const TopicPtr& topic : topics)
        for (const auto& partition : topic->partitions)
            ends.push_back(partition->end());
    // If one of these ends covers records of a slot's next topic, this finds the deletion that precedes them in the log.
    TRY(take_changes());
    Markers markers;
    {
        const std::lock_guard lock(mutex_);
        markers.swap(state_.markers);
    }
    auto end = ends.begin();
    for (const TopicPtr& topic : topics)
        for (uint32_t i = 0; i < topic->partitions.size(); ++i)
            TRY(topic->partitions[i]
                    ->catch_up(*end++, markers[{topic->info.id, i}])
                    .context("read topic {}", topic->info.name));
    return {};
}

// ---------------------------------------------------------------- the nodes of a cluster

Status Broker::lead(uint64_t epoch) {
    const std::lock_guard one_at_a_time(topics_mutex_);
    (void)TRY(read_changes());
    TRY(open_topics(true));
    TRY(catch_up());
    const std::lock_guard lock(mutex_);
    for (const auto& [key, topic] : topics_)
        for (const auto& partition : topic->partitions)
            partition->lead(epoch);
    epoch_ = epoch;
    producer_ids_left_ = 0;
    save_now_ = epoch != 0;  // what the others have saved may be far behind
    leads_ = true;
    return {};
}

Status Broker::follow() {
    leads_ = false;
    {
        // Who waits for the log now gets its answer, and nothing more is written.
        const std::lock_guard lock(mutex_);
        epoch_ = NO_EPOCH;
        for (const auto& [key, topic] : topics_)
            for (const auto& partition : topic->partitions)
                partition->follow();
    }
    {
        const std::lock_guard one_at_a_time(topics_mutex_);
        const std::lock_guard lock(mutex_);
        state_ = {};
        changes_end_ = whole_at_;
        topics_doubtful_ = true;
        save_now_ = false;
    }
    return take_news();
}

Status Broker::take_news() {
    const std::lock_guard one_at_a_time(topics_mutex_);
    if (leads_) return {};
    TRY(take_changes());
    return catch_up();
}

Result<std::string> Broker::change_for_other(std::string_view change) {
    if (!leads_) return make_error(Code::unavailable, "another node is the leader");
    State wanted;
    wanted.next_producer_id = 0;
    TRY(apply_record(change, wanted));
    for (const auto& [id, info] : wanted.topics) {
        if (id == 0) {
            TRY(make_topic(info));
            continue;
        }
        const TopicPtr current = find(info.tenant, info.name);
        if (!current || current->info.id != id) return make_error(Code::not_found, "topic {} not found", info.name);
        TopicInfo changed = current->info;
        for (const auto& [name, value] : info.settings) {
            if (name.starts_with(REMOVED))
                changed.settings.erase(name.substr(1));
            else
                changed.settings[name] = value;
        }
        TRY(change_topic(std::move(changed)));
    }
    for (auto& [group, offsets] : wanted.offsets) {
        for (auto& [partition, saved] : offsets)
            saved.time_ms = clock_.now_ms();  // offset expiry compares it with this node's clock
        TRY(save_offsets(group, offsets));
    }
    return wanted.next_producer_id == 0 ? std::string() : std::to_string(TRY(new_producer_id()));
}

Result<bool> Broker::await_replication(const std::function<bool()>& is_here) {
    const int64_t until_ms = clock_.monotonic_ms() + SEEN_MS;
    uint64_t seen = queue_.wait_for_commit(UINT64_MAX, 0);
    while (true) {
        TRY(take_news());
        if (is_here()) return true;
        const int64_t left_ms = until_ms - clock_.monotonic_ms();
        if (left_ms <= 0) return false;
        seen = queue_.wait_for_commit(seen, left_ms);
    }
}

Result<TopicPtr> Broker::make_at_leader(TopicInfo wanted) {
    wanted.id = 0;  // tells a new topic from a changed one
    Change change;
    change.topic = wanted;
    TRY(ask_leader_(encode(change)));
    TopicPtr made;
    (void)TRY(await_replication([&] {
        made = find(wanted.tenant, wanted.name);
        return made != nullptr;
    }));
    if (made) return made;
    return make_error(Code::try_again, "topic {} was created, but has not replicated to this node yet", wanted.name);
}

// Only the difference is forwarded, so that a stale copy of the topic undoes no other change.
Status Broker::change_at_leader(const TopicInfo& known, TopicInfo wanted) {
    TRY(normalize_settings(wanted));
    TopicInfo difference = wanted;
    for (const auto& [name, value] : known.settings) {
        const auto at = wanted.settings.find(name);
        if (at == wanted.settings.end())
            difference.settings[REMOVED + name] = value;
        else if (at->second == value)
            difference.settings.erase(name);
    }
    Change change;
    change.topic = std::move(difference);
    TRY(ask_leader_(encode(change)));
    // The change is durable either way. Waiting lets the client read it here, and base its next change on it.
    (void)await_replication([&] {
        const TopicPtr topic = find(wanted.tenant, wanted.name);
        return !topic || topic->info.settings == wanted.settings || topic->info.settings != known.settings;
    }).ok();
    return {};
}

}  // namespace belfry::kafka
