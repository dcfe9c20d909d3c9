#include "consumer/alarm_topic.h"

#include "base/bytes.h"
#include "base/json.h"
#include "codec/alarm_record.h"
#include "kafka/record_batch.h"

namespace belfry::consumer {
namespace {

constexpr std::string_view QUEUE_TOPIC = "transitions";  // users' topics have an '@' there
// Where this stage is, for the time when its topic is empty: a position of a group that belongs to no tenant.
const kafka::GroupKey GROUP{"", "transitions"};
constexpr kafka::PartitionKey PLACE{0, 0};

struct Copy {
    uint64_t offset = 0;
    uint32_t event = 0;
    std::string_view tenant;
    std::string_view key;
    std::string_view value;
};

std::string encode(const Copy& copy) {
    std::string out;
    put_le(out, copy.offset);
    put_le(out, copy.event);
    put_sized(out, copy.tenant);
    put_sized(out, copy.key);
    out += copy.value;
    return out;
}

std::optional<Copy> decode(std::string_view bytes) {
    Copy out;
    ByteReader in(bytes);
    if (!in.le(&out.offset) || !in.le(&out.event) || !in.sized(&out.tenant) || !in.sized(&out.key)) return std::nullopt;
    out.value = {in.position(), in.left()};
    return out;
}

std::string show(const queue::Record& record, std::string_view tenant) {
    const auto copy = decode(record.payload);
    if (!copy || copy->tenant != tenant) return {};
    kafka::BatchRecord out{.timestamp_ms = record.time_ms, .key = copy->key, .value = std::nullopt, .headers = {}};
    if (!copy->value.empty()) out.value = copy->value;
    return kafka::make_batch({out});
}

std::string value_of(const model::AlarmEvent& event) {
    if (event.kind == model::AlarmEvent::Kind::deleted) return {};
    JsonWriter alarm;
    codec::write_alarm(alarm, event.alarm);
    JsonWriter out;
    codec::write_alarm_event(out, event, alarm.text());
    return out.take();
}

}  // namespace

void AlarmTopicStage::add_topic(kafka::Broker& broker) {
    broker.add_own_topic(
        {.name = std::string(TOPIC), .queue = &broker.queue(), .topic = std::string(QUEUE_TOPIC), .show = show});
}

void AlarmTopicStage::hold_uncopied(const kafka::Broker& broker, queue::Queue& wal) {
    const kafka::Broker::Offsets saved = broker.offsets_of(GROUP);
    const auto at = saved.find(PLACE);
    wal.hold_for_failover(static_cast<uint32_t>(queue::Topic::transitions), std::string(TOPIC),
                          {.from = at == saved.end() ? 0 : static_cast<uint64_t>(at->second.offset)});
}

Status AlarmTopicStage::look() {
    topic_ = TRY(broker_.queue().open_topic(QUEUE_TOPIC));
    broker_.queue().keep_topic(topic_, keep_ms_);
    newest_ = TRY(find_newest());
    is_known_ = broker_.leads();  // else more copies may be on their way here
    return {};
}

Result<std::unique_ptr<AlarmTopicStage>> AlarmTopicStage::open(kafka::Broker& broker, int64_t keep_ms) {
    std::unique_ptr<AlarmTopicStage> out(new AlarmTopicStage(broker, keep_ms));
    if (const Status looked = out->look(); !looked.ok() && !may_pass(looked.error().code)) return looked.error();
    const kafka::Broker::Offsets saved = broker.offsets_of(GROUP);
    if (const auto at = saved.find(PLACE); at != saved.end()) out->stored_ = static_cast<uint64_t>(at->second.offset);
    if (out->newest_) out->stored_ = std::max(out->stored_.load(), out->newest_->first);
    return out;
}

Result<std::optional<AlarmTopicStage::Source>> AlarmTopicStage::find_newest() const {
    const uint64_t end = broker_.queue().end_offset(topic_);
    if (end == 0) return std::optional<Source>();
    const std::vector<queue::RecordPtr> records = TRY(broker_.queue().read(topic_, 0, end - 1, 1));
    const auto copy = records.empty() ? std::nullopt : decode(records.front()->payload);
    return copy ? std::optional(Source(copy->offset, copy->event)) : std::nullopt;
}

Status AlarmTopicStage::apply(const queue::Record& record, const void* decoded) {
    INVARIANT(decoded != nullptr, "records of topic transitions come decoded");
    if (!broker_.leads()) return make_error(Code::unavailable, "another node is currently the leader");
    if (!is_known_) TRY(look());
    const auto& batch = *static_cast<const model::AlarmBatch*>(decoded);
    for (uint32_t i = 0; i < batch.events.size(); ++i) {
        const model::AlarmEvent& event = batch.events[i];
        if (event.kind != model::AlarmEvent::Kind::transition && event.kind != model::AlarmEvent::Kind::deleted)
            continue;
        const Source source(record.offset, i);
        if (newest_ && source <= *newest_) continue;
        queue::Append copy;
        copy.topic = topic_;
        copy.payload = encode({record.offset, i, event.alarm.tenant, event.alarm.id, value_of(event)});
        tickets_.push_back(TRY(broker_.queue().append(std::move(copy))));
        newest_ = source;
    }
    next_ = record.next_offset();
    return {};
}

Status AlarmTopicStage::end_of_batch() {
    const std::vector<queue::Ticket> tickets = std::exchange(tickets_, {});
    for (const queue::Ticket& ticket : tickets) {
        const Result<uint64_t> at = ticket.wait();
        if (at.ok()) continue;
        is_known_ = false;  // what was not written is copied again
        return at.error();
    }
    // Also saved when nothing was copied, because the other nodes keep the WAL from this offset on.
    if (tickets.empty() && next_ <= stored_) return {};
    stored_ = std::max(stored_.load(), next_);
    return broker_.save_offsets(GROUP,
                                {{PLACE, {.offset = static_cast<int64_t>(next_), .metadata = "", .time_ms = 0}}});
}

}  // namespace belfry::consumer
