#include "ingest/kafka/outside_sender.h"

#include "base/backoff.h"
#include "base/counter.h"
#include "base/log.h"
#include "base/number.h"
#include "kafka/record_reader.h"

#include <pthread.h>

#include <cstdlib>
#include <cstring>

namespace belfry::ingest::kafka {
namespace {

using belfry::kafka::BatchRecord;
using belfry::kafka::TopicPtr;

constexpr size_t RECORDS = 10'000;  // of one transaction
constexpr size_t BYTES = 4UL << 20;
constexpr int64_t WAIT_MS = 200;               // for more records
constexpr int ANSWER_MS = 30'000;              // of the outside broker
constexpr size_t POSITIONS_BYTES_MAX = 4'000;  // that a broker takes beside an offset
constexpr int64_t FIRST_PAUSE_MS = 500;
constexpr int64_t PAUSE_MS_MAX = 30'000;

CounterFamily sent_records{
    "belfry_kafka_sent_records_total", "Records forwarded to external brokers, by destination topic.", {"topic"}};

/// Takes `error`.
Status status_of(rd_kafka_error_t* error, std::string_view what) {
    if (error == nullptr) return {};
    Status out = make_error(Code::unavailable, "{}: {}", what, rd_kafka_error_string(error));
    rd_kafka_error_destroy(error);
    return out;
}

}  // namespace

Result<Client> OutsideSender::open_producer() const {
    return open_client(RD_KAFKA_PRODUCER, outlet_.outside,
                       {{"client.id", "belfry"},
                        {"transactional.id", id_},
                        {"linger.ms", "5"},
                        {"partitioner", "murmur2_random"}});  // as Java's clients choose
}

Result<std::unique_ptr<OutsideSender>> OutsideSender::open(belfry::kafka::Broker& broker,
                                                           const belfry::kafka::TopicOutlet& outlet,
                                                           std::string_view installation) {
    std::unique_ptr<OutsideSender> out(new OutsideSender(
        broker, outlet, fmt::format("belfry-{}-{}-{}-{}", installation, outlet.tenant, outlet.from, outlet.topic)));
    (void)TRY(out->open_producer());  // a wrong setting shows at once
    out->thread_ = std::thread([sender = out.get()] {
        ::pthread_setname_np(::pthread_self(), "outside-sender");
        sender->run();
    });
    return out;
}

OutsideSender::~OutsideSender() {
    stopping_ = true;
    if (thread_.joinable()) thread_.join();
}

void OutsideSender::run() {
    Backoff pause(FIRST_PAUSE_MS, PAUSE_MS_MAX);
    while (!stopping_) {
        const Status done = send_all();
        if (done.ok()) return;
        int64_t left_ms = pause.failed(broker_.clock().monotonic_ms(), done.error().message);
        log_warn("kafka", "forwarding records failed; retrying",
                 {{"topic", outlet_.topic}, {"error", done.error().message}, {"pause_ms", left_ms}});
        for (; left_ms > 0 && !stopping_; left_ms -= WAIT_MS)
            std::this_thread::sleep_for(std::chrono::milliseconds(WAIT_MS));
    }
}

// "12,0,7": by partition. It stands beside an offset of the topic's first partition there.
Result<OutsideSender::Positions> OutsideSender::read_positions() const {
    const Client reader = TRY(open_client(RD_KAFKA_CONSUMER, outlet_.outside, {{"group.id", id_}}));
    const Places asked(rd_kafka_topic_partition_list_new(1));
    rd_kafka_topic_partition_list_add(asked.get(), outlet_.topic.c_str(), 0);
    const rd_kafka_resp_err_t error = rd_kafka_committed(reader.get(), asked.get(), ANSWER_MS);
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR)
        return make_error(Code::unavailable, "fetch the committed offset: {}", rd_kafka_err2str(error));
    const rd_kafka_topic_partition_t& found = asked->elems[0];
    std::string_view left(static_cast<const char*>(found.metadata), found.metadata_size);
    Positions out;
    while (found.offset >= 0 && !left.empty()) {
        const size_t comma = std::min(left.find(','), left.size());
        const auto one = parse_uint(left.substr(0, comma));
        if (!one)
            return make_error(Code::corrupt, "consumer group {} on the external broker is used by another application",
                              id_);
        out.push_back(*one);
        left.remove_prefix(std::min(comma + 1, left.size()));
    }
    return out;
}

Status OutsideSender::produce(rd_kafka_t* producer, const BatchRecord& record) const {
    rd_kafka_headers_t* headers = rd_kafka_headers_new(record.headers.size());
    for (const belfry::kafka::RecordHeader& header : record.headers)
        rd_kafka_header_add(headers, header.name.data(), static_cast<ssize_t>(header.name.size()),
                            header.value ? header.value->data() : nullptr,
                            header.value ? static_cast<ssize_t>(header.value->size()) : 0);
    rd_kafka_vu_t fields[6];
    std::memset(fields, 0, sizeof fields);
    fields[0].vtype = RD_KAFKA_VTYPE_TOPIC;
    fields[0].u.cstr = outlet_.topic.c_str();
    fields[1].vtype = RD_KAFKA_VTYPE_MSGFLAGS;
    fields[1].u.i = RD_KAFKA_MSG_F_COPY | RD_KAFKA_MSG_F_BLOCK;
    fields[2].vtype = RD_KAFKA_VTYPE_TIMESTAMP;
    fields[2].u.i64 = record.timestamp_ms;
    fields[3].vtype = RD_KAFKA_VTYPE_VALUE;
    fields[4].vtype = RD_KAFKA_VTYPE_KEY;
    fields[5].vtype = RD_KAFKA_VTYPE_HEADERS;
    fields[5].u.headers = headers;
    // librdkafka copies what it gets, and reads it only
    const auto put = [](rd_kafka_vu_t& field, std::optional<std::string_view> text) {
        if (!text) return;
        field.u.mem.ptr = const_cast<char*>(text->empty() ? "" : text->data());
        field.u.mem.size = text->size();
    };
    put(fields[3], record.value);
    put(fields[4], record.key);
    rd_kafka_error_t* const error = rd_kafka_produceva(producer, fields, std::size(fields));
    if (error != nullptr) rd_kafka_headers_destroy(headers);
    return status_of(error, "produce a record");
}

Status OutsideSender::commit(rd_kafka_t* producer, const Positions& positions) const {
    std::string text;
    uint64_t sum = 0;
    for (const uint64_t position : positions) {
        text += fmt::format("{}{}", text.empty() ? "" : ",", position);
        sum += position;
    }
    if (text.size() > POSITIONS_BYTES_MAX)
        return make_error(Code::too_large, "{} has too many partitions to store their offsets on the external broker",
                          outlet_.from);
    const Places places(rd_kafka_topic_partition_list_new(1));
    rd_kafka_topic_partition_t* const place = rd_kafka_topic_partition_list_add(places.get(), outlet_.topic.c_str(), 0);
    place->offset = static_cast<int64_t>(sum);
    place->metadata = std::malloc(text.size());  // librdkafka frees it
    if (place->metadata == nullptr) return make_error(Code::try_again, "out of memory");
    std::memcpy(place->metadata, text.data(), text.size());
    place->metadata_size = text.size();
    const std::unique_ptr<rd_kafka_consumer_group_metadata_t, decltype(&rd_kafka_consumer_group_metadata_destroy)>
        group(rd_kafka_consumer_group_metadata_new(id_.c_str()), rd_kafka_consumer_group_metadata_destroy);
    TRY(status_of(rd_kafka_send_offsets_to_transaction(producer, places.get(), group.get(), ANSWER_MS),
                  "commit the offset"));
    return status_of(rd_kafka_commit_transaction(producer, ANSWER_MS), "commit");
}

/// Own topics lie in a log that keeps them for its stores only.
void OutsideSender::keep_log(const belfry::kafka::Topic& topic, const Positions& positions) {
    if (&topic.partitions[0]->queue() == &broker_.queue()) return;
    if (places_.empty()) {
        auto place = topic.partitions[0]->add_reader("sends " + outlet_.from, positions[0]);
        if (place.ok()) places_.push_back(*std::move(place));
    }
    for (const auto& place : places_) {
        place->applied_up_to(positions[0]);
        place->stored_up_to(positions[0]);
    }
}

Result<bool> OutsideSender::send_some(rd_kafka_t* producer, const belfry::kafka::Topic& topic, Positions& positions) {
    Positions next = positions;
    size_t records = 0;
    size_t bytes = 0;
    Status sent;
    for (size_t i = 0; i < next.size() && sent.ok(); ++i) {
        next[i] =
            TRY(belfry::kafka::read_records(*topic.partitions[i], {.from = next[i]}, [&](const BatchRecord& record) {
                if (records == 0) sent = status_of(rd_kafka_begin_transaction(producer), "begin a transaction");
                if (sent.ok()) sent = produce(producer, record);
                bytes += record.value ? record.value->size() : 0;
                return sent.ok() && ++records < RECORDS && bytes < BYTES;
            }));
    }
    if (sent.ok() && records > 0) sent = commit(producer, next);
    TRY(std::move(sent));
    const bool came = next != positions;
    positions = std::move(next);
    if (records > 0) sent_records.at({outlet_.topic}).add(records);
    return came;
}

// What a transaction had done before an error is cancelled when the next producer of its name begins.
Status OutsideSender::send_all() {
    const Client producer = TRY(open_producer());
    TRY(status_of(rd_kafka_init_transactions(producer.get(), ANSWER_MS), "begin"));
    Positions positions = TRY(read_positions());
    uint64_t seen = 0;
    while (!stopping_) {
        const TopicPtr topic = broker_.find(outlet_.tenant, outlet_.from);
        bool came = false;
        if (topic) {
            positions.resize(topic->partitions.size(), 0);
            keep_log(*topic, positions);
            came = TRY(send_some(producer.get(), *topic, positions));
        }
        if (!came) seen = (topic ? topic->partitions[0]->queue() : broker_.queue()).wait_for_commit(seen, WAIT_MS);
    }
    return {};
}

}  // namespace belfry::ingest::kafka
