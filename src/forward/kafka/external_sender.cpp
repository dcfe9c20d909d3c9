#include "forward/kafka/external_sender.h"

#include "base/backoff.h"
#include "base/counter.h"
#include "base/json.h"
#include "base/log.h"
#include "base/number.h"
#include "kafka/expired_records.h"
#include "kafka/record_reader.h"

#include <pthread.h>

#include <cstring>
#include <numeric>

namespace belfry::forward {
namespace {

using kafka::BatchRecord;
using kafka::TopicPtr;

constexpr size_t RECORDS = 10'000;  // of one transaction
constexpr size_t SINGLES = 100;     // of one transaction, while each record has a batch of its own
constexpr size_t BYTES = 4UL << 20;
constexpr int64_t WAIT_MS = 200;                 // for more records
constexpr int ANSWER_MS = 30'000;                // of the external broker
constexpr int ATTEMPT_MS = 5'000;                // of a request that cannot be resumed: the longest delay of a shutdown
constexpr int64_t TOPIC_CHECK_MS = 5 * WAIT_MS;  // while messages are not delivered
constexpr int64_t STALE_COMMIT_MS = 10'000;      // until offsets that moved without a record are committed
constexpr int64_t IDLE_COMMIT_MS = 3'600'000;    // well within a broker's offsets.retention.minutes
constexpr int64_t FIRST_PAUSE_MS = 500;
constexpr int64_t PAUSE_MS_MAX = 30'000;

CounterFamily sent_records{
    "belfry_kafka_sent_records_total", "Records forwarded to external brokers, by destination topic.", {"topic"}};

CounterFamily skipped_records{
    "belfry_kafka_send_skipped_records_total",
    "Records not forwarded because the external broker rejects their size or content, by destination topic.",
    {"topic"}};

/// Whole lines, in pieces of at most `bytes_max` unless a single line is longer.
std::vector<std::string> split_lines(std::string_view text, size_t bytes_max) {
    std::vector<std::string> out;
    while (!text.empty()) {
        size_t end = text.size() <= bytes_max ? text.size() : text.rfind('\n', bytes_max);
        if (end == std::string_view::npos) end = std::min(text.find('\n'), text.size());
        out.emplace_back(text.substr(0, end));
        text.remove_prefix(std::min(end + 1, text.size()));
    }
    return out;
}

/// Opens a copy of `object` whose last member, the array `list`, is left empty and open.
void begin_copy(JsonWriter& json, const JsonView& object, std::string_view list) {
    json.begin_object();
    for (const std::string& name : object.keys())
        if (name != list) json.key(name).raw(object.get(name).dump());
    json.key(list).begin_array();
}

/// An OTLP export request as several, each of at most `bytes_max` unless a single span is larger.
std::vector<std::string> split_spans(std::string_view text, size_t bytes_max) {
    constexpr std::string_view CLOSING = "]}]}]}";
    const Result<JsonView> request = JsonView::parse(text);
    if (!request.ok()) return {std::string(text)};
    std::vector<std::string> out;
    const JsonView resources = request->get("resourceSpans");
    for (size_t r = 0; r < resources.size(); ++r) {
        const JsonView scopes = resources.at(r).get("scopeSpans");
        for (size_t s = 0; s < scopes.size(); ++s) {
            JsonWriter opening;
            begin_copy(opening, *request, "resourceSpans");
            begin_copy(opening, resources.at(r), "scopeSpans");
            begin_copy(opening, scopes.at(s), "spans");
            const JsonView spans = scopes.at(s).get("spans");
            for (size_t i = 0; i < spans.size(); ++i) {
                const std::string span = spans.at(i).dump();
                if (i == 0 || out.back().size() + span.size() + CLOSING.size() >= bytes_max)
                    out.push_back(opening.text());
                else
                    out.back() += ',';
                out.back() += span;
            }
        }
    }
    for (std::string& piece : out)
        piece += CLOSING;
    return out;
}

size_t size_of(const BatchRecord& record) {
    size_t out = record.key.value_or("").size() + record.value.value_or("").size();
    for (const kafka::RecordHeader& header : record.headers)
        out += header.name.size() + header.value.value_or("").size();
    return out;
}

size_t number_setting(rd_kafka_t* client, const char* name) {
    return parse_uint(kafka::setting_of(rd_kafka_conf(client), name)).value_or(1);
}

auto partitioner_of(rd_kafka_t* client) {
    const std::map<std::string, decltype(&rd_kafka_msg_partitioner_random)> all = {
        {"random", rd_kafka_msg_partitioner_random},
        {"consistent", rd_kafka_msg_partitioner_consistent},
        {"consistent_random", rd_kafka_msg_partitioner_consistent_random},
        {"murmur2", rd_kafka_msg_partitioner_murmur2},
        {"fnv1a", rd_kafka_msg_partitioner_fnv1a},
        {"fnv1a_random", rd_kafka_msg_partitioner_fnv1a_random}};
    const auto at = all.find(kafka::setting_of(rd_kafka_conf(client), "partitioner"));
    return at == all.end() ? rd_kafka_msg_partitioner_murmur2_random : at->second;
}

/// Empty if the cluster has none. The client has its metadata already.
std::string cluster_id_of(rd_kafka_t* client) {
    char* const id = rd_kafka_clusterid(client, ATTEMPT_MS);
    std::string out = id == nullptr ? "" : id;
    rd_kafka_mem_free(client, id);
    return out;
}

bool is_too_large(rd_kafka_resp_err_t error) {
    return error == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE || error == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE;
}

/// Such as a timestamp external the topic's limits, or a missing key in a compacted topic.
bool is_invalid(rd_kafka_resp_err_t error) {
    return error == RD_KAFKA_RESP_ERR_INVALID_RECORD || error == RD_KAFKA_RESP_ERR_INVALID_TIMESTAMP;
}

/// Takes `error`.
Status status_of(rd_kafka_error_t* error, std::string_view what) {
    if (error == nullptr) return {};
    Status out = make_error(Code::unavailable, "{}: {}", what, rd_kafka_error_string(error));
    rd_kafka_error_destroy(error);
    return out;
}

/// Repeats a call that times out after `step_ms`, for `ANSWER_MS` in all, or until shutdown.
Status await(const std::atomic<bool>& stopping,
             int step_ms,
             std::string_view what,
             const std::function<rd_kafka_error_t*(int)>& call) {
    for (int left_ms = ANSWER_MS - step_ms;; left_ms -= step_ms) {
        rd_kafka_error_t* const error = call(step_ms);
        const bool timed_out = rd_kafka_error_code(error) == RD_KAFKA_RESP_ERR__TIMED_OUT;
        if (!timed_out || left_ms <= 0 || stopping) return status_of(error, what);
        rd_kafka_error_destroy(error);
    }
}

}  // namespace

Result<kafka::ExternalClient> ExternalSender::open_producer() {
    kafka::ClientSettings settings = {
        {"transactional.id", id_},
        {"delivery.report.only.error", "true"},
        {"sticky.partitioning.linger.ms", "0"}};  // else records without a key bypass the partitioner
    if (batch_bytes_ != 0) settings.emplace_back("batch.size", std::to_string(batch_bytes_));
    if (singles_left_ > 0) settings.emplace_back("batch.num.messages", "1");
    const kafka::ClientSettings defaults = {
        {"client.id", "belfry"},
        {"linger.ms", "5"},
        kafka::BRIDGE_RECONNECT_BACKOFF,
        {"message.max.bytes", "1000000000"},  // librdkafka's maximum: the broker decides
        {"partitioner", "murmur2_random"}};   // as Java's clients choose
    kafka::ExternalClient out =
        TRY(kafka::open_client(RD_KAFKA_PRODUCER, outlet_.external, settings, defaults, [&](rd_kafka_conf_t& conf) {
            rd_kafka_conf_set_opaque(&conf, &handshake_error_);
            rd_kafka_conf_set_error_cb(&conf, [](rd_kafka_t*, int code, const char* reason, void* error) {
                static_cast<kafka::HandshakeError*>(error)->note(code, reason);
            });
            rd_kafka_conf_set_dr_msg_cb(&conf, [](rd_kafka_t*, const rd_kafka_message_t* message, void*) {
                static_cast<Outgoing*>(message->_private)->error = message->err;
            });
            rd_kafka_topic_conf_t* const topics = rd_kafka_topic_conf_new();
            rd_kafka_topic_conf_set_partitioner_cb(topics, [](const rd_kafka_topic_t* topic, const void* key,
                                                              size_t key_bytes, int32_t count, void*, void* message) {
                const Outgoing& one = *static_cast<const Outgoing*>(message);
                if (one.partitioner != nullptr) return one.partitioner(topic, key, key_bytes, count, nullptr, nullptr);
                return static_cast<int32_t>(one.id.partition % static_cast<size_t>(count));
            });
            rd_kafka_conf_set_default_topic_conf(&conf, topics);
        }));
    partitioner_ = partitioner_of(out.get());
    batch_bytes_ = std::min(number_setting(out.get(), "batch.size"), number_setting(out.get(), "message.max.bytes"));
    return out;
}

ExternalSender::Hold ExternalSender::hold(kafka::Broker& broker, const kafka::TopicOutlet& outlet) {
    const TopicPtr topic = broker.find(outlet.tenant, outlet.from);
    if (!topic || &topic->partitions[0]->queue() == &broker.queue()) return nullptr;
    auto reader = topic->partitions[0]->add_reader("sends " + outlet.from, topic->partitions[0]->begin());
    return reader.ok() ? Hold(*std::move(reader)) : nullptr;
}

Result<std::unique_ptr<ExternalSender>> ExternalSender::open(kafka::Broker& broker,
                                                             const kafka::TopicOutlet& outlet,
                                                             std::string_view installation,
                                                             Reports reports,
                                                             Hold held) {
    std::unique_ptr<ExternalSender> out(new ExternalSender(
        broker, outlet, fmt::format("belfry-{}-{}-{}-{}", installation, outlet.tenant, outlet.from, outlet.topic),
        std::move(reports)));
    (void)TRY(out->open_producer());  // a wrong setting shows at once
    out->hold_ = held ? std::move(held) : hold(broker, outlet);
    out->thread_ = std::thread([sender = out.get()] {
        ::pthread_setname_np(::pthread_self(), "kafka-send");
        sender->run();
    });
    return out;
}

ExternalSender::~ExternalSender() {
    stopping_ = true;
    if (thread_.joinable()) thread_.join();
}

void ExternalSender::run() {
    Backoff pause(FIRST_PAUSE_MS, PAUSE_MS_MAX);
    while (!stopping_) {
        const Status done = send_all();
        if (stopping_) return;
        if (done.ok() || done.error().code == Code::too_large) {  // the next attempt skips a record or sends less
            pause = Backoff(FIRST_PAUSE_MS, PAUSE_MS_MAX);
            continue;
        }
        is_failing_ = true;
        reports_.failing(done.error().message);
        int64_t left_ms = pause.failed(broker_.clock().monotonic_ms(), done.error().message);
        log_warn("kafka", "forwarding records failed; retrying",
                 {{"topic", outlet_.topic}, {"error", done.error().message}, {"pause_ms", left_ms}});
        for (; left_ms > 0 && !stopping_; left_ms -= WAIT_MS)
            std::this_thread::sleep_for(std::chrono::milliseconds(WAIT_MS));
    }
}

std::string ExternalSender::group_of(size_t part) const {
    return part == 0 ? id_ : fmt::format("{}+{}", id_, part);
}

// They are the metadata of an offset in the destination's first partition. That offset is the sum of the positions plus
// the ID of the source topic.
Result<SentOffsets> ExternalSender::read_positions() {
    SentOffsets out;
    int64_t offset = 0;
    bool has_more = true;
    for (size_t part = 0; has_more; ++part) {
        const kafka::ExternalClient reader =
            TRY(kafka::open_client(RD_KAFKA_CONSUMER, outlet_.external, {{"group.id", group_of(part)}}));
        const kafka::PartitionList asked(rd_kafka_topic_partition_list_new(1));
        const rd_kafka_topic_partition_t& found =
            *rd_kafka_topic_partition_list_add(asked.get(), outlet_.topic.c_str(), 0);
        TRY(await(stopping_, ATTEMPT_MS, "fetch the committed offset", [&](int timeout_ms) {
            rd_kafka_resp_err_t error = rd_kafka_committed(reader.get(), asked.get(), timeout_ms);
            if (error == RD_KAFKA_RESP_ERR_NO_ERROR && found.err != RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART)
                error = found.err;
            return error == RD_KAFKA_RESP_ERR_NO_ERROR ? nullptr
                                                       : rd_kafka_error_new(error, "%s", rd_kafka_err2str(error));
        }));
        if (found.offset < 0) break;
        offset = found.offset;
        const std::optional<bool> decoded =
            decode_sent_offsets({static_cast<const char*>(found.metadata), found.metadata_size}, out);
        if (!decoded)
            return make_error(Code::corrupt, "consumer group {} on the external broker is used by another application",
                              group_of(part));
        has_more = *decoded;
    }
    const uint64_t sum = std::accumulate(out.positions.begin(), out.positions.end(), uint64_t{0});
    // After a missing part, the sum is incomplete.
    topic_id_ = out.positions.empty() || has_more ? 0 : std::max(static_cast<uint64_t>(offset), sum) - sum;
    return out;
}

bool ExternalSender::rewind(const kafka::Topic& topic, SentOffsets& sent) {
    bool has_moved = false;
    for (uint32_t i = 0; i < sent.positions.size(); ++i) {
        uint64_t position = sent.positions[i];
        if (sent.is_checkpointed) {
            const auto saved = checkpointed_.find({topic.info.id, i});
            position =
                saved == checkpointed_.end() ? 0 : std::min(position, static_cast<uint64_t>(saved->second.offset));
        }
        // This node is the leader of the WAL, but it may lag in the log of the topics.
        const bool knows_end = broker_.leads() || &topic.partitions[0]->queue() != &broker_.queue();
        if (knows_end && (i >= topic.partitions.size() || position > topic.partitions[i]->end())) position = 0;
        if (position == sent.positions[i]) continue;
        // The offsets below the start of a restored WAL were forwarded before the restore.
        if (topic.is_own) position = std::max(position, std::min(sent.positions[i], topic.partitions[i]->begin()));
        has_moved |= std::exchange(sent.positions[i], position) != position;
    }
    if (has_moved)
        log_warn("kafka", "the offsets on the external broker are ahead of the topic, as after a restore; rewinding",
                 {{"topic", outlet_.from}});
    return has_moved;
}

bool ExternalSender::save_checkpoint(const kafka::Topic& topic, const Positions& positions) {
    kafka::Broker::Offsets changed;
    for (uint32_t i = 0; i < positions.size(); ++i) {
        const auto offset = static_cast<int64_t>(positions[i]);
        const auto saved = checkpointed_.find({topic.info.id, i});
        if (offset != (saved == checkpointed_.end() ? 0 : saved->second.offset))
            changed[{topic.info.id, i}] = {.offset = offset, .metadata = "", .time_ms = 0};
    }
    // Forwarding continues when the disk is full, and `refresh` saves the checkpoint later.
    if (!checkpoint_ || !checkpoint_->save(changed).ok()) return false;
    for (auto& [key, saved] : changed)
        checkpointed_[key] = std::move(saved);
    return true;
}

bool ExternalSender::adopt(const kafka::Topic& topic, Positions& positions) {
    if (topic.is_own) return true;
    bool is_past_end = positions.size() > topic.partitions.size();
    for (size_t i = 0; i < positions.size() && !is_past_end; ++i)
        is_past_end = positions[i] > topic.partitions[i]->end();
    if (!broker_.leads() && (topic.info.id < topic_id_ || (topic_id_ == 0 && is_past_end))) return false;
    if (topic_id_ == 0 ? is_past_end : topic.info.id != topic_id_) {
        log_info("kafka", "the topic was recreated; forwarding it from its start", {{"topic", outlet_.from}});
        positions.clear();
        rejected_.clear();
    }
    topic_id_ = topic.info.id;
    return true;
}

Status ExternalSender::produce(rd_kafka_t* producer, const BatchRecord& record, MessageId id, bool is_ordered) {
    Outgoing& outgoing = outgoing_.emplace_back(
        Outgoing{.id = id, .bytes = size_of(record), .partitioner = is_ordered ? nullptr : partitioner_});
    if (rejected_.contains(id)) return {};
    rd_kafka_headers_t* headers = rd_kafka_headers_new(record.headers.size());
    for (const kafka::RecordHeader& header : record.headers)
        rd_kafka_header_add(headers, header.name.data(), static_cast<ssize_t>(header.name.size()),
                            header.value ? header.value->data() : nullptr,
                            header.value ? static_cast<ssize_t>(header.value->size()) : 0);
    rd_kafka_vu_t fields[7];
    std::memset(fields, 0, sizeof fields);
    fields[0].vtype = RD_KAFKA_VTYPE_TOPIC;
    fields[0].u.cstr = outlet_.topic.c_str();
    fields[1].vtype = RD_KAFKA_VTYPE_MSGFLAGS;
    fields[1].u.i = RD_KAFKA_MSG_F_COPY | RD_KAFKA_MSG_F_BLOCK;
    fields[2].vtype = RD_KAFKA_VTYPE_TIMESTAMP;
    fields[2].u.i64 =
        record.timestamp_ms == 0 ? 1 : record.timestamp_ms;  // librdkafka replaces 0 with the current time
    fields[3].vtype = RD_KAFKA_VTYPE_VALUE;
    fields[4].vtype = RD_KAFKA_VTYPE_KEY;
    fields[5].vtype = RD_KAFKA_VTYPE_HEADERS;
    fields[5].u.headers = headers;
    fields[6].vtype = RD_KAFKA_VTYPE_OPAQUE;
    fields[6].u.ptr = &outgoing;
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
    if (error != nullptr && is_too_large(rd_kafka_error_code(error))) {  // above message.max.bytes of the properties
        rd_kafka_error_destroy(error);
        rejected_[id] = RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE;
        return {};
    }
    return status_of(error, "produce a record");
}

Status ExternalSender::produce_pieces(rd_kafka_t* producer,
                                      const kafka::Topic& topic,
                                      size_t partition,
                                      BatchRecord record) {
    const size_t piece_bytes = batch_bytes_ / 10 * 9;  // leaves room for the framing
    MessageId id{.partition = partition, .offset = record.offset};
    if (!topic.is_own || !record.value || record.value->size() <= piece_bytes)
        return produce(producer, record, id, !topic.is_own && !record.key);
    const auto split = topic.info.name == "belfry.spans" ? split_spans : split_lines;
    for (const std::string& piece : split(*record.value, piece_bytes)) {
        record.value = piece;
        TRY(produce(producer, record, id, false));
        ++id.piece;
    }
    return {};
}

// librdkafka would keep the messages for a deleted topic until the transaction times out.
Status ExternalSender::check_destination(rd_kafka_t* producer) {
    const Result<std::string> id = kafka::topic_id_of(producer, outlet_.topic.c_str());
    if (destination_id_ && (id.ok() ? *id != *destination_id_ : id.error().code == Code::not_found))
        return make_error(Code::unavailable, "topic {} was deleted on the external broker", outlet_.topic);
    if (id.ok()) destination_id_ = *id;
    return {};
}

Status ExternalSender::flush(rd_kafka_t* producer) {
    const auto has_failed = [](const Outgoing& one) { return one.error != RD_KAFKA_RESP_ERR_NO_ERROR; };
    // Every message is delivered or fails within the transaction timeout.
    for (int64_t waited_ms = WAIT_MS;
         rd_kafka_flush(producer, WAIT_MS) != RD_KAFKA_RESP_ERR_NO_ERROR && std::ranges::none_of(outgoing_, has_failed);
         waited_ms += WAIT_MS) {
        if (stopping_) return make_error(Code::unavailable, "the server is shutting down");
        if (waited_ms % TOPIC_CHECK_MS == 0) TRY(check_destination(producer));
    }
    if (!destination_id_) TRY(check_destination(producer));
    bool rejected = false;
    bool shared_a_batch = false;
    const bool were_single = singles_left_ > 0;
    for (const Outgoing& one : outgoing_) {
        if (is_invalid(one.error)) {
            rejected = true;
            if (were_single) rejected_[one.id] = one.error;
            singles_left_ = std::max(singles_left_, outgoing_.size());
        }
        if (!is_too_large(one.error)) continue;
        rejected = true;
        if (one.bytes >= batch_bytes_ || batch_bytes_ == 1)
            rejected_[one.id] = one.error;
        else
            shared_a_batch = true;
    }
    if (shared_a_batch) {
        batch_bytes_ /= 2;
        rejected_.clear();  // the pieces change
        log_info("kafka", "the external broker rejected a batch as too large; sending smaller batches",
                 {{"topic", outlet_.topic}, {"batch_bytes", batch_bytes_}});
    }
    if (rejected) return make_error(Code::too_large, "the external broker rejected a batch");
    const auto failed = std::ranges::find_if(outgoing_, has_failed);
    if (failed == outgoing_.end()) return {};
    return make_error(Code::unavailable, "produce a record: {}", rd_kafka_err2str(failed->error));
}

/// After a commit.
void ExternalSender::report_skipped() {
    static LogLimiter limiter;
    for (const Outgoing& one : outgoing_) {
        const auto rejected = rejected_.extract(one.id);
        if (!rejected) continue;
        skipped_records.at({outlet_.topic}).add();
        const std::string reason = is_too_large(rejected.mapped())
                                       ? fmt::format(
                                             "{} bytes exceed the size limit of topic {} on the external broker "
                                             "(max.message.bytes there, or message.max.bytes in the properties)",
                                             one.bytes, outlet_.topic)
                                       : fmt::format("topic {} on the external broker rejects it: {}", outlet_.topic,
                                                     rd_kafka_err2str(rejected.mapped()));
        const std::string message =
            fmt::format("{} partition {} offset {}: {}", outlet_.from, one.id.partition, one.id.offset, reason);
        uint64_t suppressed = 0;
        if (limiter.allow(&suppressed))
            log_error("kafka", "skipped a record that the external broker rejects",
                      {{"error", message}, {"suppressed", suppressed}});
        reports_.skipped(message);
    }
}

Status ExternalSender::commit(rd_kafka_t* producer, const SentOffsets& sent) {
    const std::vector<std::string> parts = encode_sent_offsets(sent);
    for (size_t part = 0; part < parts.size(); ++part) {
        const std::string& text = parts[part];
        const kafka::PartitionList places(rd_kafka_topic_partition_list_new(1));
        rd_kafka_topic_partition_t* const place =
            rd_kafka_topic_partition_list_add(places.get(), outlet_.topic.c_str(), 0);
        place->offset = static_cast<int64_t>(std::accumulate(sent.positions.begin(), sent.positions.end(), topic_id_));
        kafka::set_metadata(*place, text);
        const std::unique_ptr<rd_kafka_consumer_group_metadata_t, decltype(&rd_kafka_consumer_group_metadata_destroy)>
            group(rd_kafka_consumer_group_metadata_new(group_of(part).c_str()),
                  rd_kafka_consumer_group_metadata_destroy);
        TRY(await(stopping_, ATTEMPT_MS, "commit the offset", [&](int timeout_ms) {
            return rd_kafka_send_offsets_to_transaction(producer, places.get(), group.get(), timeout_ms);
        }));
    }
    TRY(await(stopping_, WAIT_MS, "commit",
              [&](int timeout_ms) { return rd_kafka_commit_transaction(producer, timeout_ms); }));
    committed_ = sent;
    committed_ms_ = broker_.clock().monotonic_ms();
    return {};
}

Status ExternalSender::commit_alone(rd_kafka_t* producer, const SentOffsets& sent) {
    TRY(status_of(rd_kafka_begin_transaction(producer), "begin a transaction"));
    return commit(producer, sent);
}

Status ExternalSender::refresh(rd_kafka_t* producer, const kafka::Topic& topic, const Positions& positions) {
    const bool is_current = committed_.is_checkpointed && committed_.positions == positions;
    const int64_t now_ms = broker_.clock().monotonic_ms();
    if (committed_.positions.empty() || now_ms - committed_ms_ < (is_current ? IDLE_COMMIT_MS : STALE_COMMIT_MS))
        return {};
    // A destination that was deleted takes no offsets, and gets the retained records again.
    TRY(check_destination(producer));
    return commit_alone(producer, {positions, save_checkpoint(topic, positions)});
}

/// Own topics lie in a log that keeps them for its stores only.
void ExternalSender::keep_log(const kafka::Topic& topic, const Positions& positions) {
    if (&topic.partitions[0]->queue() == &broker_.queue()) return;
    if (!hold_) hold_ = hold(broker_, outlet_);
    if (!hold_) return;
    hold_->applied_up_to(positions[0]);
    hold_->stored_up_to(positions[0]);
}

Result<bool> ExternalSender::send_some(rd_kafka_t* producer, const kafka::Topic& topic, Positions& positions) {
    Positions next = positions;
    size_t records_max = singles_left_ > 0 ? SINGLES : RECORDS;
    size_t records = 0;
    size_t bytes = 0;
    Status sent;
    outgoing_.clear();
    std::vector<kafka::ExpiredRecords> expired;
    ++first_partition_;
    for (size_t n = 0; n < next.size() && sent.ok() && records < records_max && bytes < BYTES; ++n) {
        const size_t i = (first_partition_ + n) % next.size();
        // A built-in topic holds no records for a sender that has not started yet.
        if (const uint64_t begin = topic.partitions[i]->begin(); begin > next[i] && (next[i] > 0 || !topic.is_own))
            expired.push_back({.bridge = "send", .topic = outlet_.from, .partition = i, .from = next[i], .to = begin});
        next[i] = TRY(kafka::read_records(*topic.partitions[i], {.from = next[i]}, [&](const BatchRecord& record) {
            if (records == 0) sent = status_of(rd_kafka_begin_transaction(producer), "begin a transaction");
            // Committing here saves the earlier records from being aborted and resent for each oversized one that follows.
            const auto known = rejected_.find({.partition = i, .offset = record.offset});
            if (known != rejected_.end() && is_too_large(known->second)) records_max = records + 1;
            if (sent.ok()) sent = produce_pieces(producer, topic, i, record);
            bytes += record.value ? record.value->size() : 0;
            return sent.ok() && ++records < records_max && bytes < BYTES;
        }));
    }
    // A rejected batch also makes later calls fail, and `flush` tells why.
    if (records > 0) TRY(flush(producer));
    if (sent.ok() && records > 0) sent = commit(producer, {next, save_checkpoint(topic, next)});
    TRY(std::move(sent));
    for (const kafka::ExpiredRecords& one : expired)
        kafka::report_expired(one);
    const size_t rejected = rejected_.size();
    report_skipped();
    const size_t delivered = outgoing_.size() - (rejected - rejected_.size());
    singles_left_ = records == 0 ? 0 : singles_left_ - std::min(singles_left_, outgoing_.size());
    const bool came = next != positions;
    positions = std::move(next);
    if (delivered > 0) sent_records.at({outlet_.topic}).add(delivered);
    return came;
}

// What a transaction had done before an error is cancelled when the next producer of its name begins.
Status ExternalSender::send_all() {
    const kafka::ExternalClient producer = TRY(open_producer());
    handshake_error_.clear();
    const Status begun = await(stopping_, WAIT_MS, "begin",
                               [&](int timeout_ms) { return rd_kafka_init_transactions(producer.get(), timeout_ms); });
    if (!begun.ok()) {
        (void)rd_kafka_poll(producer.get(), 0);  // runs the error callback
        return make_error(Code::unavailable, "{}", handshake_error_.explain(begun.error()));
    }
    destination_id_.reset();
    TRY(check_destination(producer.get()));
    checkpoint_.emplace(broker_, fmt::format("send {} {}", id_, cluster_id_of(producer.get())));
    checkpointed_ = TRY(checkpoint_->load());
    SentOffsets sent = committed_ = TRY(read_positions());
    committed_ms_ = broker_.clock().monotonic_ms() - IDLE_COMMIT_MS;  // their age is unknown
    Positions& positions = sent.positions;
    bool is_verified = false;
    const bool sends_singles = singles_left_ > 0;
    while (!stopping_ && sends_singles == (singles_left_ > 0)) {
        const TopicPtr topic = broker_.find(outlet_.tenant, outlet_.from);
        bool came = false;
        queue::Watch watch;
        if (topic && adopt(*topic, positions)) {
            for (const auto& partition : topic->partitions)
                partition->add_to(watch);
            const bool is_rewound = !std::exchange(is_verified, true) && rewind(*topic, sent);
            positions.resize(topic->partitions.size(), 0);
            // This comes before the checkpoint advances, or a crash would leave the old offsets and no sign of the restore.
            if (is_rewound) TRY(commit_alone(producer.get(), sent));
            keep_log(*topic, positions);
            came = TRY(send_some(producer.get(), *topic, positions));
            TRY(refresh(producer.get(), *topic, positions));
        }
        if (std::exchange(is_failing_, false)) reports_.failing("");
        if (!came) (void)watch.wait(WAIT_MS);
    }
    return {};
}

}  // namespace belfry::forward
