#include "api/queue/subscribers.h"

#include "base/counter.h"
#include "base/json.h"
#include "base/number.h"
#include "kafka/group_admin.h"
#include "queue/tenant_share.h"

#include <pthread.h>

namespace belfry::api {
namespace {

constexpr int64_t SWEEP_MS = 200;
// An idle subscriber's partitions are scanned only this rarely, for changes that wake no watch, such as a new start offset.
constexpr uint64_t SWEEPS_PER_SCAN = 25;
constexpr size_t TURN_BYTES = 256UL << 10;  // of one partition, before the others have their turn
// Divided by the number of subscribers for each new one's send buffer, so that many stalled clients hold little.
constexpr size_t WINDOW_BYTES = 16UL << 20;
// Starts the metadata of a subscriber's offsets, and is followed by Subscriber::initial_partitions.
constexpr std::string_view INITIAL_PARTITIONS = "initial_partitions=";

Counter oversized_records{"belfry_kafka_subscriber_oversized_records_total",
                          "Records sent to WebSocket subscribers without their content because of their size."};
LogLimiter subscriber_log;

/// {"partition": 0, "offset": 12} or {"partition": 0, "next": 13}: gives the offset to commit.
std::optional<std::pair<uint32_t, uint64_t>> read_acknowledgement(std::string_view text) {
    const auto json = JsonView::parse(text);
    if (!json.ok()) return std::nullopt;
    const bool is_next = json->has("next");
    const auto partition = json->get("partition").as_int();
    const auto offset = json->get(is_next ? "next" : "offset").as_int();
    if (!partition || !offset || *partition < 0 || *partition > UINT32_MAX || *offset < 0) return std::nullopt;
    return std::pair(static_cast<uint32_t>(*partition), static_cast<uint64_t>(*offset) + (is_next ? 0 : 1));
}

/// False for an offset that no subscriber can have received, such as one from before a restore.
bool is_committable(const kafka::Broker& broker, const kafka::TopicInfo& info, uint32_t partition, uint64_t next) {
    const kafka::TopicPtr topic = broker.find(info.tenant, info.name);
    if (topic && partition < topic->partitions.size() && next <= topic->partitions[partition]->end()) return true;
    uint64_t suppressed = 0;
    if (topic && subscriber_log.allow(&suppressed))
        log_warn("queue", "ignored a subscriber's acknowledgement beyond the end of the partition",
                 {{"topic", info.name}, {"partition", partition}, {"next", next}, {"suppressed", suppressed}});
    return false;
}

/// The topic's partition count when the group first subscribed to it.
uint64_t initial_partitions_of(const kafka::Topic& topic, const kafka::Broker::Offsets& saved) {
    uint64_t count = topic.partitions.size();
    for (const auto& [key, committed] : saved) {
        const std::string_view metadata = committed.metadata;
        if (key.topic == topic.info.id && metadata.starts_with(INITIAL_PARTITIONS))
            count = std::min(count, parse_uint(metadata.substr(INITIAL_PARTITIONS.size())).value_or(count));
    }
    return count;
}

}  // namespace

Subscribers::~Subscribers() {
    stopping_ = true;
    if (thread_.joinable()) thread_.join();
    for (const auto& [id, one] : all_) {
        one->watch.reset();
        one->socket->close(http::SocketEnd::going_away, "the server is shutting down");
    }
}

Result<http::Response> Subscribers::add(const http::Request& request, Wanted wanted, const Start& start) {
    const auto one = std::make_shared<Subscriber>();
    one->wanted = std::move(wanted);
    one->host = request.remote_address;
    const kafka::Topic& topic = *one->wanted.topic;
    const auto saved =
        one->wanted.group.group.empty() ? kafka::Broker::Offsets() : broker_.offsets_of(one->wanted.group);
    one->initial_partitions = initial_partitions_of(topic, saved);
    // If the group has read this topic before, a partition without an offset was added since. That does not follow
    // for a client that lists its partitions: it may be the first to read one that has always existed.
    const bool resumes = one->wanted.partitions.empty() && std::ranges::any_of(saved, [&](const auto& offset) {
                             return offset.first.topic == topic.info.id;
                         });
    for (uint32_t i = 0; i < topic.partitions.size(); ++i) {
        if (!one->wanted.partitions.empty() && !one->wanted.partitions.contains(i)) continue;
        const auto at = saved.find({topic.info.id, i});
        const bool was_added = resumes || i >= one->initial_partitions;
        const uint64_t from = at != saved.end() ? static_cast<uint64_t>(at->second.offset)
                              : was_added       ? 0
                                                : TRY(start(*topic.partitions[i]));
        // It would skip the records that arrive until the partition reaches that offset. A follower may just be behind.
        if (const uint64_t end = topic.partitions[i]->end(); from > end)
            return make_error(broker_.leads() ? Code::conflict : Code::try_again,
                              "offset {} is beyond the end of partition {}, which is {}{}", from, i, end,
                              at == saved.end() ? "" : "; reset the offsets of the consumer group");
        one->feeds.try_emplace(i, one->wanted.mode, i, from, broker_.config());
        if (at == saved.end()) one->acknowledged[i] = from;  // committed, so that a reconnect resumes here
    }
    const std::weak_ptr<Subscriber> weak = one;
    const size_t window_bytes = [&] {
        const std::lock_guard lock(mutex_);
        return std::max(TURN_BYTES, WINDOW_BYTES / (all_.size() + 2));
    }();
    one->socket = std::make_shared<http::WebSocket>(
        http::WebSocket::Options{.on_message =
                                     [weak, this](const http::SocketMessage& message) {
                                         const auto done = read_acknowledgement(message.bytes);
                                         const std::shared_ptr<Subscriber> subscriber = weak.lock();
                                         if (!done || !subscriber) return;
                                         const kafka::TopicInfo& info = subscriber->wanted.topic->info;
                                         if (!is_committable(broker_, info, done->first, done->second)) return;
                                         const std::lock_guard lock(subscriber->mutex);
                                         uint64_t& known = subscriber->acknowledged[done->first];
                                         known = std::max(known, done->second);
                                     },
                                 .unsent_bytes_max = window_bytes,
                                 .sends_any_size = true});
    http::Response answer = http::accept_web_socket(request, one->socket);
    if (answer.status != 101) return answer;
    const std::lock_guard lock(mutex_);
    if (all_.size() >= COUNT_MAX)
        return make_error(Code::exhausted, "the limit of {} subscribers is reached", COUNT_MAX);
    queue::SharedUse use{.own = 1, .total = all_.size(), .limit = COUNT_MAX};
    for (const auto& [id, other] : all_)
        use.own += other->wanted.group.tenant == one->wanted.group.tenant ? 1 : 0;
    if (use.rejects(one->wanted.group.tenant))
        return make_error(Code::exhausted, "this tenant has reached its share of the limit of {} subscribers",
                          COUNT_MAX);
    one->id = ++next_id_;
    all_[one->id] = one;
    ready_.insert(one->id);
    has_ready_.notify_one();
    if (!thread_.joinable())
        thread_ = std::thread([this] {
            ::pthread_setname_np(::pthread_self(), "subscribers");
            run();
        });
    return answer;
}

bool Subscribers::has_group(const kafka::GroupKey& group) {
    const std::lock_guard lock(mutex_);
    return std::ranges::any_of(
        all_, [&](const auto& one) { return one.second->wanted.group == group && one.second->socket->open(); });
}

std::vector<kafka::Groups::GroupInfo> Subscribers::list_groups(const kafka::Groups& groups, std::string_view tenant) {
    std::vector<kafka::Groups::GroupInfo> out = kafka::list_groups(broker_, groups, tenant);
    const std::lock_guard lock(mutex_);
    for (const auto& [id, one] : all_) {
        const kafka::GroupKey& key = one->wanted.group;
        if (key.tenant != tenant || key.group.empty() || !one->socket->open()) continue;
        auto group = std::ranges::lower_bound(out, key.group, {}, &kafka::Groups::GroupInfo::name);
        if (group == out.end() || group->name != key.group) group = out.insert(group, {.name = key.group});
        if (group->members.empty()) group->state = "Stable";
        group->members.push_back(
            {.id = fmt::format("websocket-{}", id), .client_id = "WebSocket", .client_host = one->host});
    }
    return out;
}

bool Subscribers::flush(Subscriber& to) {
    if (to.unsent.text.empty()) return true;
    if (!to.socket->send(to.unsent.text)) return false;
    const uint64_t oversized = std::exchange(to.unsent, {}).oversized;
    oversized_records.add(oversized);
    uint64_t suppressed = 0;
    if (oversized > 0 && subscriber_log.allow(&suppressed))
        log_warn("queue", "records are too large for a subscriber; sent their offsets only",
                 {{"topic", to.wanted.topic->info.name}, {"records", oversized}, {"suppressed", suppressed}});
    return true;
}

/// True when it made progress.
bool Subscribers::push_partition(Subscriber& to, const kafka::Topic& topic, uint32_t partition) const {
    // a partition that was added later is read from its start
    SubscriberFeed& feed =
        to.feeds.try_emplace(partition, to.wanted.mode, partition, 0, broker_.config()).first->second;
    bool has_more = false;
    for (size_t bytes = 0; bytes < TURN_BYTES;) {
        Result<SubscriberFeed::Message> message = feed.next(*topic.partitions[partition]);
        uint64_t suppressed = 0;
        if (!message.ok() && subscriber_log.allow(&suppressed))
            log_warn("queue", "cannot read a topic for a subscriber; retrying",
                     {{"topic", topic.info.name}, {"error", message.error().message}, {"suppressed", suppressed}});
        to.needs_scan |= !message.ok();
        if (!message.ok()) break;
        has_more |= message->has_more;
        if (message->text.empty()) break;
        bytes += message->text.size();
        to.unsent = *std::move(message);
        if (!flush(to)) break;
    }
    feed.release();
    return has_more;
}

/// False when there was nothing to send, or no room for it.
bool Subscribers::push(Subscriber& to) {
    const kafka::TopicInfo& wanted = to.wanted.topic->info;
    const kafka::TopicPtr topic = broker_.find(wanted.tenant, wanted.name);
    if (!topic || topic->info.id != wanted.id) {
        to.socket->close(http::SocketEnd::going_away, "the topic was deleted");
        return false;
    }
    if (topic != to.watched) watch(to, topic);
    if (!std::exchange(to.needs_scan, false) && to.unsent.text.empty()) return false;
    bool progressed = false;
    for (size_t i = 0; i < topic->partitions.size() && flush(to); ++i) {
        // in rotation, so that a slow client does not get only the first partitions
        to.turn = static_cast<uint32_t>((to.turn + 1) % topic->partitions.size());
        if (to.wanted.partitions.empty() || to.wanted.partitions.contains(to.turn))
            progressed |= push_partition(to, *topic, to.turn);
    }
    return progressed;
}

void Subscribers::save_acknowledged(Subscriber& of) {
    std::map<uint32_t, uint64_t> done;
    {
        const std::lock_guard lock(of.mutex);
        done.swap(of.acknowledged);
    }
    if (done.empty() || of.wanted.group.group.empty()) return;
    const kafka::TopicPtr topic = broker_.find(of.wanted.topic->info.tenant, of.wanted.topic->info.name);
    if (!topic || topic->info.id != of.wanted.topic->info.id) return;
    kafka::Broker::Offsets offsets;
    for (const auto& [partition, offset] : done)
        if (partition < topic->partitions.size())
            offsets[{topic->info.id, partition}] = {
                .offset = static_cast<int64_t>(std::min(offset, topic->partitions[partition]->end())),
                .metadata = fmt::format("{}{}", INITIAL_PARTITIONS, of.initial_partitions),
                .time_ms = broker_.clock().now_ms()};
    const Status saved = transactions_.commit_offsets(of.wanted.group, std::move(offsets));
    if (saved.ok()) return;
    uint64_t more = 0;
    if (unsaved_.allow(&more))
        log_warn("queue", "could not commit a subscriber's offset; retrying",
                 {{"error", saved.error().message}, {"suppressed", more}});
    const std::lock_guard lock(of.mutex);
    for (const auto& [partition, offset] : done) {
        uint64_t& known = of.acknowledged[partition];
        known = std::max(known, offset);
    }
}

void Subscribers::mark_ready(uint64_t id) {
    const std::lock_guard lock(mutex_);
    if (ready_.insert(id).second) has_ready_.notify_one();
}

void Subscribers::watch(Subscriber& one, const kafka::TopicPtr& topic) {
    one.watch = std::make_unique<queue::Watch>([this, id = one.id] { mark_ready(id); });
    one.watched = topic;  // after the old watch is gone, because its partitions must outlive it
    one.needs_scan = true;
    for (uint32_t i = 0; i < topic->partitions.size(); ++i)
        if (one.wanted.partitions.empty() || one.wanted.partitions.contains(i))
            topic->partitions[i]->add_committed_to(*one.watch);
}

std::vector<std::shared_ptr<Subscribers::Subscriber>> Subscribers::wait_for_ready() {
    std::unique_lock lock(mutex_);
    const auto left = std::chrono::milliseconds(next_sweep_ms_ - broker_.clock().monotonic_ms());
    has_ready_.wait_for(lock, left, [&] { return !ready_.empty(); });
    std::vector<std::shared_ptr<Subscriber>> out;
    for (const uint64_t id : ready_)
        if (const auto at = all_.find(id); at != all_.end()) {
            at->second->needs_scan = true;
            out.push_back(at->second);
        }
    if (const int64_t now_ms = broker_.clock().monotonic_ms(); now_ms >= next_sweep_ms_) {
        next_sweep_ms_ = now_ms + SWEEP_MS;
        ++sweeps_;
        for (const auto& [id, one] : all_) {
            one->needs_scan |= (sweeps_ + id) % SWEEPS_PER_SCAN == 0;
            if (!ready_.contains(id)) out.push_back(one);
        }
    }
    ready_.clear();
    return out;
}

void Subscribers::run() {
    while (!stopping_)
        for (const auto& one : wait_for_ready()) {
            const bool is_open = one->socket->open();
            if (is_open && push(*one)) mark_ready(one->id);
            save_acknowledged(*one);
            if (is_open) continue;
            one->watch.reset();  // here, because the socket's thread may hold the last reference
            const std::lock_guard lock(mutex_);
            all_.erase(one->id);
        }
}

}  // namespace belfry::api
