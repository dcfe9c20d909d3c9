#include "api/queue/subscribers.h"

#include "api/queue/record_json.h"
#include "base/counter.h"
#include "base/json.h"
#include "kafka/record_reader.h"

#include <pthread.h>

namespace belfry::api {
namespace {

constexpr int64_t WAIT_MS = 200;  // for records; acknowledgements are saved as often
constexpr size_t MESSAGE_RECORDS = 100;
constexpr size_t MESSAGE_BYTES = 256UL << 10;
constexpr size_t RECORD_JSON_BYTES_MIN = 4UL << 20;

Counter oversized_records{"belfry_kafka_subscriber_oversized_records_total",
                          "Records sent to WebSocket subscribers without their content because of their size."};

/// The largest batch fits in base64. Only a record that its producer compressed, or that Belfry built, can exceed it.
size_t record_json_bytes_max(const kafka::KafkaConfig& config) {
    return std::max<size_t>(RECORD_JSON_BYTES_MIN, config.record_bytes_max / 2 * 3);
}

/// Nothing when it exceeds `bytes_max`.
std::optional<std::string> record_json(uint32_t partition, const kafka::BatchRecord& record, size_t bytes_max) {
    if (record.value.value_or("").size() > bytes_max) return std::nullopt;
    // Escaping makes a control character six times as long.
    for (const Base64 base64 : {Base64::if_binary, Base64::always}) {
        JsonWriter json;
        write_record(json, partition, record, base64);
        if (json.text().size() <= bytes_max) return json.take();
    }
    return std::nullopt;
}

/// Takes the place of a record that is too large, so that the subscriber can fetch it over HTTP.
void write_oversized(JsonWriter& json, uint32_t partition, const kafka::BatchRecord& record) {
    json.begin_object()
        .field("partition", partition)
        .field("offset", record.offset)
        .field("time_ms", record.timestamp_ms)
        .field("too_large", true)
        .end_object();
}

/// {"partition": 0, "offset": 12}: all up to there is done.
std::optional<std::pair<uint32_t, uint64_t>> read_acknowledgement(std::string_view text) {
    const auto json = JsonView::parse(text);
    if (!json.ok()) return std::nullopt;
    const auto partition = json->get("partition").as_int();
    const auto offset = json->get("offset").as_int();
    if (!partition || !offset || *partition < 0 || *partition > UINT32_MAX || *offset < 0) return std::nullopt;
    return std::pair(static_cast<uint32_t>(*partition), static_cast<uint64_t>(*offset) + 1);
}

}  // namespace

Subscribers::~Subscribers() {
    stopping_ = true;
    if (thread_.joinable()) thread_.join();
    for (const auto& one : all_)
        one->socket->close(http::SocketEnd::going_away, "the server is shutting down");
}

Result<http::Response> Subscribers::add(const http::Request& request, Wanted wanted) {
    const kafka::TopicPtr topic = broker_.find(wanted.tenant, wanted.topic);
    if (!topic) return make_error(Code::not_found, "topic {} not found", wanted.topic);
    const auto one = std::make_shared<Subscriber>();
    one->wanted = std::move(wanted);
    const auto saved = broker_.offsets_of({one->wanted.tenant, one->wanted.group});
    for (uint32_t i = 0; i < topic->partitions.size(); ++i) {
        const auto at = saved.find({topic->info.id, i});
        const kafka::Partition& partition = *topic->partitions[i];
        if (!one->wanted.group.empty() && at != saved.end())
            one->next[i] = static_cast<uint64_t>(at->second.offset);
        else
            one->next[i] = one->wanted.from_oldest ? partition.begin() : partition.stable_end();
    }
    const std::weak_ptr<Subscriber> weak = one;
    one->socket = std::make_shared<http::WebSocket>(
        http::WebSocket::Options{.on_message =
                                     [weak](const http::SocketMessage& message) {
                                         const auto done = read_acknowledgement(message.bytes);
                                         const std::shared_ptr<Subscriber> subscriber = weak.lock();
                                         if (!done || !subscriber) return;
                                         const std::lock_guard lock(subscriber->mutex);
                                         uint64_t& known = subscriber->acknowledged[done->first];
                                         known = std::max(known, done->second);
                                     },
                                 .unsent_bytes_max = record_json_bytes_max(broker_.config()) + 2 * MESSAGE_BYTES});
    http::Response answer = http::accept_web_socket(request, one->socket);
    if (answer.status != 101) return answer;
    const std::lock_guard lock(mutex_);
    if (all_.size() >= COUNT_MAX)
        return make_error(Code::exhausted, "the limit of {} subscribers is reached", COUNT_MAX);
    all_.push_back(one);
    if (!thread_.joinable())
        thread_ = std::thread([this] {
            ::pthread_setname_np(::pthread_self(), "subscribers");
            run();
        });
    return answer;
}

/// False when there was nothing to send, or no room for it.
bool Subscribers::push(Subscriber& to) const {
    const kafka::TopicPtr topic = broker_.find(to.wanted.tenant, to.wanted.topic);
    if (!topic) {
        to.socket->close(http::SocketEnd::going_away, "the topic was deleted");
        return false;
    }
    bool sent = false;
    for (uint32_t i = 0; i < topic->partitions.size(); ++i) {
        if (!to.wanted.partitions.empty() && !to.wanted.partitions.contains(i)) continue;
        uint64_t& next = to.next[i];
        JsonWriter json;
        json.begin_object().key("records").begin_array();
        size_t count = 0;
        uint64_t oversized = 0;
        const auto read =
            kafka::read_records(*topic->partitions[i], {.from = next}, [&](const kafka::BatchRecord& record) {
                if (const auto text = record_json(i, record, record_json_bytes_max(broker_.config()))) {
                    json.raw(*text);
                } else {
                    write_oversized(json, i, record);
                    ++oversized;
                }
                return ++count < MESSAGE_RECORDS && json.text().size() < MESSAGE_BYTES;
            });
        static LogLimiter limiter;
        uint64_t suppressed = 0;
        if (!read.ok() && limiter.allow(&suppressed))
            log_warn("queue", "cannot read a topic for a subscriber; retrying",
                     {{"topic", topic->info.name}, {"error", read.error().message}, {"suppressed", suppressed}});
        if (!read.ok()) continue;
        json.end_array().end_object();
        if (count > 0 && !to.socket->send(json.text())) return sent;  // it reads slowly: the same again later
        oversized_records.add(oversized);
        if (oversized > 0 && limiter.allow(&suppressed))
            log_warn("queue", "records are too large for a subscriber; sent their offsets only",
                     {{"topic", topic->info.name}, {"records", oversized}, {"suppressed", suppressed}});
        sent |= count > 0;
        next = *read;
    }
    return sent;
}

void Subscribers::save_acknowledged(Subscriber& of) {
    std::map<uint32_t, uint64_t> done;
    {
        const std::lock_guard lock(of.mutex);
        done.swap(of.acknowledged);
    }
    const kafka::TopicPtr topic = broker_.find(of.wanted.tenant, of.wanted.topic);
    if (done.empty() || of.wanted.group.empty() || !topic) return;
    kafka::Broker::Offsets offsets;
    for (const auto& [partition, offset] : done)
        if (partition < topic->partitions.size())
            offsets[{topic->info.id, partition}] = {
                .offset = static_cast<int64_t>(offset), .metadata = "", .time_ms = broker_.clock().now_ms()};
    const Status saved = broker_.save_offsets({of.wanted.tenant, of.wanted.group}, offsets);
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

void Subscribers::run() {
    uint64_t seen = 0;
    while (!stopping_) {
        std::vector<std::shared_ptr<Subscriber>> now;
        {
            const std::lock_guard lock(mutex_);
            now = all_;
        }
        bool sent = false;
        std::set<std::shared_ptr<Subscriber>> gone;  // what they have acknowledged is saved once more
        for (const auto& one : now) {
            if (one->socket->open())
                sent |= push(*one);
            else
                gone.insert(one);
            save_acknowledged(*one);
        }
        {
            const std::lock_guard lock(mutex_);
            std::erase_if(all_, [&](const auto& one) { return gone.contains(one); });
        }
        if (!sent) seen = broker_.queue().wait_for_commit(seen, WAIT_MS);
    }
}

}  // namespace belfry::api
