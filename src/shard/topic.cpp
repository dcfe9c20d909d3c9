#include "shard/topic.h"

#include "base/log.h"
#include "base/number.h"
#include "shard/producer.h"
#include "shard/stats.h"

#include <fmt/ranges.h>
#include <pthread.h>
#include <sys/socket.h>
#include <condition_variable>
#include <span>

namespace belfry::shard {
namespace {

constexpr int ADMIN_TIMEOUT_MS = 2'000;  // the longest delay of a shutdown
constexpr int64_t END_OFFSETS_BACKOFF_MS = 2'000;
constexpr const char* MESSAGE_BYTES_MAX = "33554432";
constexpr int64_t MESSAGE_BYTES_MIN = 1'000'000;
constexpr size_t PRODUCE_BATCH_BYTES = 950'000;  // between PIECE_BYTES_MAX and that
constexpr int64_t WRITE_ERROR_REPORT_MS = 30'000;
constexpr int64_t LEADER_RETRY_MS = 100;
constexpr int64_t PROBE_INTERVAL_MS = 2'000;

using AdminReply = std::unique_ptr<rd_kafka_event_t, decltype(&rd_kafka_event_destroy)>;

/// The records of one `produce` that Kafka has not acknowledged yet.
struct Delivery {
    std::mutex mutex;
    std::condition_variable ended;
    size_t pending = 0;
    rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;  // that a retry can overcome
    bool has_oversized_item = false;
};

struct PendingRecord {
    Delivery* delivery = nullptr;
    size_t bytes = 0;
    std::optional<rd_kafka_resp_err_t> outcome;  // librdkafka both returns and reports some errors

    void report(rd_kafka_resp_err_t result) {
        const std::lock_guard lock(delivery->mutex);
        if (std::exchange(outcome, result)) return;
        const bool is_too_large =
            result == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE || result == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE;
        if (is_too_large && bytes > PRODUCE_BATCH_BYTES)
            delivery->has_oversized_item = true;
        else if (result != RD_KAFKA_RESP_ERR_NO_ERROR)
            delivery->error = result;
        if (--delivery->pending == 0) delivery->ended.notify_one();
    }
};

/// Closing it discards unsent requests. The kernel would retransmit them for minutes, so that a deletion that has timed out
/// could follow newer writes.
int open_abortive_socket(int domain, int type, int protocol, void* /*opaque*/) {
    const int fd = ::socket(domain, type | SOCK_CLOEXEC, protocol);
    const linger abortive{.l_onoff = 1, .l_linger = 0};
    if (fd >= 0) (void)::setsockopt(fd, SOL_SOCKET, SO_LINGER, &abortive, sizeof abortive);
    return fd;
}

/// An interceptor runs on librdkafka's own threads. A delivery callback would wake the polling thread for every batch.
rd_kafka_resp_err_t report_deliveries(rd_kafka_t* client, const rd_kafka_conf_t*, void*, char*, size_t) {
    const auto report = [](rd_kafka_t*, rd_kafka_message_t* message, void*) {
        static_cast<PendingRecord*>(message->_private)->report(message->err);
        return RD_KAFKA_RESP_ERR_NO_ERROR;
    };
    return rd_kafka_interceptor_add_on_acknowledgement(client, "belfry", report, nullptr);
}

WriteFailures::Cause cause_of(rd_kafka_resp_err_t error) {
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return WriteFailures::Cause::none;
    return error == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT ? WriteFailures::Cause::timeout : WriteFailures::Cause::other;
}

Error message_limit_too_low() {
    return make_error(Code::unavailable, "max.message.bytes of the Kafka topic (shards.topic) must be at least {}",
                      MESSAGE_BYTES_MIN);
}

Status check_topic_settings(const ShardTopic::Facts& topic) {
    if (topic.are_settings_denied)
        return make_error(
            Code::unavailable,
            "grant DescribeConfigs on the Kafka topic (shards.topic), because checkpoints must follow its "
            "retention");
    if (topic.retention_bytes >= 0)
        return make_error(Code::unavailable,
                          "retention.bytes of the Kafka topic (shards.topic) must be -1, because it can delete records "
                          "before their checkpoint");
    if (topic.is_compacted)
        return make_error(Code::unavailable, "cleanup.policy of the Kafka topic (shards.topic) must be delete");
    if (topic.message_bytes_max >= 0 && topic.message_bytes_max < MESSAGE_BYTES_MIN) return message_limit_too_low();
    return {};
}

Status check_replicas(const ShardTopic::Facts& topic) {
    if (topic.unwritable_partitions.empty()) return {};
    return make_error(
        Code::unavailable,
        "Kafka (shards.brokers) rejects writes to shards with fewer than {} in-sync replicas (min.insync.replicas): {}",
        topic.in_sync_min, fmt::join(topic.unwritable_partitions, ", "));
}

/// `send` makes an admin request whose reply goes to the given queue.
Result<AdminReply> admin_request(rd_kafka_t* client,
                                 const std::function<void(rd_kafka_AdminOptions_t*, rd_kafka_queue_t*)>& send) {
    const kafka::EventQueue replies(rd_kafka_queue_new(client));
    rd_kafka_AdminOptions_t* const options = rd_kafka_AdminOptions_new(client, RD_KAFKA_ADMIN_OP_ANY);
    (void)rd_kafka_AdminOptions_set_request_timeout(options, ADMIN_TIMEOUT_MS, nullptr, 0);
    send(options, replies.get());
    rd_kafka_AdminOptions_destroy(options);
    AdminReply reply(rd_kafka_queue_poll(replies.get(), 2 * ADMIN_TIMEOUT_MS), rd_kafka_event_destroy);
    if (!reply) return make_error(Code::unavailable, "no response");
    if (const auto error = rd_kafka_event_error(reply.get()); error != RD_KAFKA_RESP_ERR_NO_ERROR)
        return make_error(error == RD_KAFKA_RESP_ERR__UNSUPPORTED_FEATURE ? Code::invalid : Code::unavailable, "{}",
                          rd_kafka_event_error_string(reply.get()));
    return reply;
}

}  // namespace

Result<std::unique_ptr<ShardTopic>> ShardTopic::open(const ShardConfig& config, const Clock& clock) {
    std::unique_ptr<ShardTopic> out(new ShardTopic(config, clock));
    TRY(out->open_producer());
    out->poller_ = std::thread([topic = out.get()] { topic->poll(); });
    return out;
}

Status ShardTopic::open_producer() {
    const auto set_callbacks = [&](rd_kafka_conf_t& conf) {
        rd_kafka_conf_set_opaque(&conf, this);
        rd_kafka_conf_set_socket_cb(&conf, open_abortive_socket);
        rd_kafka_conf_set_error_cb(&conf, [](rd_kafka_t*, int code, const char* reason, void* opaque) {
            auto& topic = *static_cast<ShardTopic*>(opaque);
            const std::lock_guard lock(topic.mutex_);
            topic.handshake_error_.note(code, reason);
        });
        (void)rd_kafka_conf_interceptor_add_on_new(&conf, "belfry", report_deliveries, nullptr);
    };
    kafka::ExternalClient opened =
        TRY(open_topic_producer(config_, PRODUCE_TIMEOUT_MS, {{"enable.idempotence", "true"}},
                                {{"linger.ms", "10"},
                                 {"batch.size", std::to_string(PRODUCE_BATCH_BYTES)},
                                 {"socket.nagle.disable", "true"},
                                 {"message.max.bytes", MESSAGE_BYTES_MAX},
                                 {"queue.buffering.max.kbytes", std::to_string(REQUEST_BYTES_MAX >> 10)}},
                                set_callbacks));
    const std::lock_guard lock(producer_mutex_);
    producer_ = std::move(opened);
    return {};
}

std::shared_ptr<rd_kafka_t> ShardTopic::producer() const {
    const std::lock_guard lock(producer_mutex_);
    return producer_;
}

void ShardTopic::poll() {
    ::pthread_setname_np(::pthread_self(), "shard-producer");
    std::vector<std::shared_ptr<rd_kafka_t>> replaced;  // until no request waits for their delivery reports
    while (!is_stopping_) {
        const auto client = producer();
        rd_kafka_poll(client.get(), 250);
        poll_probe();
        for (const auto& old : replaced)
            rd_kafka_poll(old.get(), 0);
        std::erase_if(replaced, [](const auto& old) { return old.use_count() == 1; });
        std::array<char, 512> reason{};
        const bool has_failed =
            rd_kafka_fatal_error(client.get(), reason.data(), reason.size()) != RD_KAFKA_RESP_ERR_NO_ERROR;
        // After a broker has been unresponsive, a producer can keep timing out although it has reconnected.
        const bool may_be_stuck = timed_out_producer_.exchange(nullptr) == client.get();
        if (!(has_failed || may_be_stuck) || !open_producer().ok()) continue;
        if (has_failed)
            log_error("shard", "replaced the Kafka producer after a fatal error",
                      {{"error", std::string(reason.data())}});
        replaced.push_back(client);
    }
}

// The topic's state explains the other failures, and shows their end.
bool ShardTopic::should_probe() const {
    if (!(are_writes_failing() || is_probe_requested_ || has_any_timed_out()) || !check_writable().ok()) return false;
    const std::lock_guard lock(mutex_);
    return !problem_ && facts_ && facts_->unwritable_partitions.empty();
}

void ShardTopic::poll_probe() {
    if (!probe_) {
        if (clock_.monotonic_ms() < next_probe_ms_ || !should_probe()) return;
        next_probe_ms_ = clock_.monotonic_ms() + PROBE_INTERVAL_MS;
        is_probe_requested_ = false;
        auto sent = WriteProbe::send(config_, PRODUCE_TIMEOUT_MS, [](rd_kafka_conf_t& conf) {
            rd_kafka_conf_set_socket_cb(&conf, open_abortive_socket);
        });
        if (sent.ok()) probe_ = *std::move(sent);
    }
    // If no client can be opened, as after an invalid edit of the properties, the real writes decide alone.
    const std::optional<rd_kafka_resp_err_t> outcome = probe_ ? probe_->poll() : RD_KAFKA_RESP_ERR_NO_ERROR;
    if (!outcome) return;
    const std::unique_ptr<WriteProbe> ended = std::move(probe_);
    const Error error = not_accepted(*outcome);
    const std::lock_guard lock(mutex_);
    write_failures_.on_probe(cause_of(*outcome));
    if (outcome != RD_KAFKA_RESP_ERR_NO_ERROR) return report_write_error(error);
    std::fill(has_timed_out_.begin(), has_timed_out_.end(), false);
}

void ShardTopic::report_write_error(const Error& error) {
    write_error_ = error.message;
    write_error_until_ms_ = clock_.monotonic_ms() + WRITE_ERROR_REPORT_MS;
}

ShardTopic::~ShardTopic() {
    is_stopping_ = true;
    if (poller_.joinable()) poller_.join();
}

// Managed brokers limit the size of a message, or do not let clients set it.
Status ShardTopic::create() {
    Status created;
    for (const char* bytes_max : {MESSAGE_BYTES_MAX, "8388608", "2097152", ""}) {
        created = create_with(bytes_max);
        if (created.ok() || created.error().code != Code::invalid) break;
    }
    return created.ok() ? created : Error(Code::unavailable, created.error().message);
}

Status ShardTopic::create_with(std::string_view message_bytes_max) {
    const auto client = producer();
    const AdminReply reply = TRY(admin_request(client.get(), [&](auto* options, auto* replies) {
        rd_kafka_NewTopic_t* topic =
            rd_kafka_NewTopic_new(config_.topic.c_str(), static_cast<int>(config_.count), -1, nullptr, 0);
        (void)rd_kafka_NewTopic_set_config(topic, "cleanup.policy", "delete");
        (void)rd_kafka_NewTopic_set_config(topic, "retention.bytes", "-1");
        if (!message_bytes_max.empty())
            (void)rd_kafka_NewTopic_set_config(topic, "max.message.bytes", std::string(message_bytes_max).c_str());
        rd_kafka_CreateTopics(client.get(), &topic, 1, options, replies);
        rd_kafka_NewTopic_destroy(topic);
    }));
    size_t count = 0;
    const auto** results = rd_kafka_CreateTopics_result_topics(rd_kafka_event_CreateTopics_result(reply.get()), &count);
    const auto error = count == 1 ? rd_kafka_topic_result_error(results[0]) : RD_KAFKA_RESP_ERR__BAD_MSG;
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR || error == RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS) return {};
    const char* const reason = count == 1 ? rd_kafka_topic_result_error_string(results[0]) : nullptr;
    const bool is_setting = error == RD_KAFKA_RESP_ERR_POLICY_VIOLATION || error == RD_KAFKA_RESP_ERR_INVALID_CONFIG;
    return make_error(is_setting ? Code::invalid : Code::unavailable, "cannot create the topic: {}{}",
                      rd_kafka_err2str(error), reason == nullptr ? "" : fmt::format(" ({})", reason));
}

Status ShardTopic::read_settings(Facts& out) {
    const auto client = producer();
    const Result<AdminReply> reply = admin_request(client.get(), [&](auto* options, auto* replies) {
        rd_kafka_ConfigResource_t* topic = rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, config_.topic.c_str());
        rd_kafka_DescribeConfigs(client.get(), &topic, 1, options, replies);
        rd_kafka_ConfigResource_destroy(topic);
    });
    if (!reply.ok()) return reply.error();
    size_t count = 0;
    const auto** topics =
        rd_kafka_DescribeConfigs_result_resources(rd_kafka_event_DescribeConfigs_result(reply->get()), &count);
    const auto error = count == 1 ? rd_kafka_ConfigResource_error(topics[0]) : RD_KAFKA_RESP_ERR__BAD_MSG;
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR && error != RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED)
        return make_error(Code::unavailable, "{}", rd_kafka_err2str(error));
    out.are_settings_denied = error != RD_KAFKA_RESP_ERR_NO_ERROR;
    const auto** entries = rd_kafka_ConfigResource_configs(topics[0], &count);
    for (const rd_kafka_ConfigEntry_t* entry : std::span(entries, count)) {
        const std::string_view name = rd_kafka_ConfigEntry_name(entry);
        const char* const text = rd_kafka_ConfigEntry_value(entry);
        if (text == nullptr) continue;
        const int64_t value = parse_int(text).value_or(-1);
        if (name == "cleanup.policy") out.is_compacted = std::string_view(text).find("compact") != name.npos;
        if (name == "retention.bytes") out.retention_bytes = value;
        if (name == "retention.ms") out.retention_ms = value;
        if (name == "min.insync.replicas") out.in_sync_min = value;
        if (name == "max.message.bytes") out.message_bytes_max = value;
    }
    return {};
}

Result<std::vector<uint64_t>> ShardTopic::group_members(std::string_view prefix) const {
    const auto client = producer();
    const AdminReply reply = TRY(admin_request(client.get(), [&](auto* options, auto* replies) {
        const char* name = config_.topic.c_str();
        rd_kafka_DescribeConsumerGroups(client.get(), &name, 1, options, replies);
    }));
    size_t count = 0;
    const auto** groups = rd_kafka_DescribeConsumerGroups_result_groups(
        rd_kafka_event_DescribeConsumerGroups_result(reply.get()), &count);
    std::vector<uint64_t> members;
    for (size_t i = 0; count == 1 && i < rd_kafka_ConsumerGroupDescription_member_count(groups[0]); ++i) {
        const rd_kafka_MemberDescription_t* member = rd_kafka_ConsumerGroupDescription_member(groups[0], i);
        const char* const instance = rd_kafka_MemberDescription_group_instance_id(member);
        const std::string_view host = rd_kafka_MemberDescription_host(member);  // Kafka sends "/192.0.2.1"
        if (instance == nullptr) continue;
        if (!std::string_view(instance).starts_with(prefix))
            return make_error(
                Code::conflict,
                "a server outside this cluster, at {}, uses shards.topic, or has stopped within shards.session_timeout",
                host.substr(host.find('/') + 1));
        members.push_back(parse_uint(instance + prefix.size()).value_or(0));
    }
    return members;
}

Result<bool> ShardTopic::has_committed_offsets() const {
    const std::vector<CommittedOffset> offsets = TRY(committed_offsets());
    return std::ranges::any_of(offsets, [](const CommittedOffset& one) { return one.offset >= 0; });
}

Result<std::vector<CommittedOffset>> ShardTopic::committed_offsets() const {
    const auto client = producer();
    const kafka::PartitionList wanted(rd_kafka_topic_partition_list_new(1));
    rd_kafka_topic_partition_list_add_range(wanted.get(), config_.topic.c_str(), 0,
                                            static_cast<int32_t>(config_.count) - 1);
    const AdminReply reply = TRY(admin_request(client.get(), [&](auto* options, auto* replies) {
        auto* request = rd_kafka_ListConsumerGroupOffsets_new(config_.topic.c_str(), wanted.get());
        rd_kafka_ListConsumerGroupOffsets(client.get(), &request, 1, options, replies);
        rd_kafka_ListConsumerGroupOffsets_destroy(request);
    }));
    size_t count = 0;
    const auto** groups = rd_kafka_ListConsumerGroupOffsets_result_groups(
        rd_kafka_event_ListConsumerGroupOffsets_result(reply.get()), &count);
    const rd_kafka_topic_partition_list_t* found = count == 1 ? rd_kafka_group_result_partitions(groups[0]) : nullptr;
    std::vector<CommittedOffset> out(config_.count);
    for (int i = 0; found != nullptr && i < found->cnt; ++i) {
        const rd_kafka_topic_partition_t& one = found->elems[i];
        const std::string_view metadata(static_cast<const char*>(one.metadata), one.metadata_size);
        if (const auto shard = static_cast<size_t>(one.partition); shard < out.size())
            out[shard] = {one.offset, std::string(metadata)};
    }
    return out;
}

Result<ShardTopic::Facts> ShardTopic::describe(const std::optional<Facts>& known) {
    const auto client = producer();
    const kafka::TopicDescription found = TRY(kafka::describe_topic(client.get(), config_.topic.c_str()));
    if (found.partition_count != config_.count)
        return make_error(Code::conflict, "the topic has {} partitions, but shards.count is {}", found.partition_count,
                          config_.count);
    Facts out = known.value_or(Facts());  // its settings stay in force if this request for them fails
    out.id = found.id;
    out.unwritable_partitions.clear();
    if (Status read = read_settings(out); !read.ok() && !known) {
        if (read.error().code != Code::invalid) return read.take_error().context("read its settings");
        log_warn("shard", "cannot read the topic's retention; keep it far above shards.checkpoint_interval",
                 {{"error", read.error().message}});
    }
    for (const auto& [partition, in_sync] : found.under_replicated)
        if (std::cmp_less(in_sync, out.in_sync_min)) out.unwritable_partitions.push_back(partition);
    return out;
}

bool ShardTopic::refresh() {
    std::unique_lock lock(mutex_);
    const std::optional<Facts> known = facts_;
    const bool was_usable = !problem_;
    lock.unlock();
    const auto client = producer();
    Result<Facts> found = describe(known);
    // The request may have gone to the one broker that is stopping.
    if (was_usable && !found.ok() && found.error().code == Code::try_again) found = describe(known);
    if (!found.ok() && found.error().code == Code::not_found && !known) {
        const Status created = create();
        found = created.ok() ? describe(known) : created.error();
    }
    if (found.ok() && known && found->id != known->id)
        found = make_error(Code::conflict,
                           "the topic was deleted and created again; restart all nodes with shards.accept_data_loss");
    const bool is_missing = known && !found.ok() && found.error().code == Code::not_found;
    if (is_missing)
        found = make_error(Code::not_found, "{}; if it was deleted, restart all nodes with shards.accept_data_loss",
                           found.error().message);
    lock.lock();
    is_missing_ = is_missing;
    // A client that has missed a change of brokers keeps sending its requests to one that is gone.
    constexpr uint64_t TIMEOUTS_PER_CLIENT = 2;
    refresh_timeouts_ = !found.ok() && found.error().code == Code::try_again ? refresh_timeouts_ + 1 : 0;
    if (refresh_timeouts_ > 0 && refresh_timeouts_ % TIMEOUTS_PER_CLIENT == 0) timed_out_producer_ = client.get();
    if (found.ok()) {
        facts_ = *std::move(found);
        problem_.reset();
        has_changed_ = false;
        handshake_error_.clear();
        return true;
    }
    has_changed_ = has_changed_ || found.error().code == Code::conflict;
    const std::string reason = handshake_error_.explain(found.error());
    const bool may_lack_properties = !facts_ && config_.properties.empty() && refresh_timeouts_ > 0;
    const char* const hint = reason != found.error().message ? "; check shards.properties"
                             : may_lack_properties           ? "; if it requires TLS or SASL, set shards.properties"
                                                             : "";
    problem_ = make_error(Code::unavailable, "Kafka topic {} (shards.topic) at {} (shards.brokers): {}{}",
                          config_.topic, config_.brokers, reason, hint);
    return false;
}

Result<ShardTopic::Facts> ShardTopic::facts() const {
    const std::lock_guard lock(mutex_);
    if (!facts_ || has_changed_) return *problem_;
    return *facts_;
}

std::string ShardTopic::problem() const {
    const std::lock_guard lock(mutex_);
    return problem_ ? problem_->message : "";
}

std::string ShardTopic::write_problem() const {
    const std::lock_guard lock(mutex_);
    if (facts_ && !problem_)
        for (const Status& checked : {check_topic_settings(*facts_), check_replicas(*facts_)})
            if (!checked.ok()) return checked.error().message;
    return clock_.monotonic_ms() < write_error_until_ms_ ? "a recent write failed: " + write_error_ : "";
}

bool ShardTopic::are_writes_failing() const {
    const std::lock_guard lock(mutex_);
    return write_failures_.are_ongoing(clock_.monotonic_ms());
}

bool ShardTopic::are_writes_timing_out() const {
    const std::lock_guard lock(mutex_);
    return write_failures_.cause(clock_.monotonic_ms()) == WriteFailures::Cause::timeout && facts_ &&
           facts_->unwritable_partitions.empty();
}

// librdkafka retries while replicas are missing, and then reports only a timeout.
Error ShardTopic::not_accepted(rd_kafka_resp_err_t error) const {
    if (error == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE) return message_limit_too_low();
    if (const std::lock_guard lock(mutex_); facts_ && !problem_)
        if (const Status replicas = check_replicas(*facts_); !replicas.ok()) return replicas.error();
    return make_error(Code::unavailable, "Kafka (shards.brokers) has not accepted the data: {}",
                      rd_kafka_err2str(error));
}

Status ShardTopic::check_writable() const {
    const Facts topic = TRY(facts());
    TRY(check_topic_settings(topic));
    if (const std::lock_guard lock(mutex_); is_missing_) return *problem_;
    if (is_foreign_ || !is_verified_)
        return make_error(
            Code::unavailable,
            "this server has not verified that shards.topic and shards.bucket are its own; see `belfry shards status`");
    return {};
}

bool ShardTopic::has_any_timed_out() const {
    return std::ranges::any_of(has_timed_out_, [](const auto& one) { return one.load(); });
}

bool ShardTopic::is_likely_to_time_out(const Pieces& pieces) const {
    if (!problem().empty()) return has_any_timed_out();
    return std::ranges::any_of(pieces, [this](const Piece& piece) { return has_timed_out_[piece.shard].load(); });
}

Status ShardTopic::produce(Pieces pieces) {
    TRY(check_writable());
    uint64_t bytes = 0;
    for (const Piece& piece : pieces)
        bytes += piece.bytes.size();
    TRY(check_request_bytes(bytes));
    const auto client = producer();
    // In an outage, only one request waits for the timeout. The others would occupy every ingestion slot.
    std::unique_lock retrying(retry_mutex_, std::defer_lock);
    if (is_likely_to_time_out(pieces) && !retrying.try_lock()) return not_accepted(RD_KAFKA_RESP_ERR__MSG_TIMED_OUT);
    std::ranges::for_each(pieces, compress_samples);
    std::unique_lock reporting(mutex_);
    write_failures_.on_start(bytes, clock_.monotonic_ms());
    reporting.unlock();
    Delivery delivery;
    delivery.pending = pieces.size();
    std::vector<PendingRecord> records;
    records.reserve(pieces.size());
    for (Piece& piece : pieces) {
        PendingRecord& record = records.emplace_back(PendingRecord{&delivery, piece.bytes.size()});
        const rd_kafka_resp_err_t error = rd_kafka_producev(
            client.get(), RD_KAFKA_VTYPE_TOPIC, config_.topic.c_str(), RD_KAFKA_VTYPE_PARTITION,
            static_cast<int32_t>(piece.shard), RD_KAFKA_VTYPE_VALUE, static_cast<void*>(piece.bytes.data()),
            piece.bytes.size(), RD_KAFKA_VTYPE_OPAQUE, static_cast<void*>(&record), RD_KAFKA_VTYPE_END);
        if (error != RD_KAFKA_RESP_ERR_NO_ERROR) record.report(error);
    }
    // librdkafka refers to the pieces until it has reported each, which it does within the message timeout.
    std::unique_lock lock(delivery.mutex);
    delivery.ended.wait(lock, [&] { return delivery.pending == 0; });
    for (size_t i = 0; i < pieces.size(); ++i)
        has_timed_out_[pieces[i].shard] = records[i].outcome == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT;
    if (delivery.error == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT) timed_out_producer_ = client.get();
    if (delivery.error != RD_KAFKA_RESP_ERR_NO_ERROR) {
        Error error = not_accepted(delivery.error);
        reporting.lock();
        write_failures_.on_failure(cause_of(delivery.error), bytes, clock_.monotonic_ms());
        report_write_error(error);
        return error;
    }
    reporting.lock();
    write_failures_.on_success(bytes);
    if (delivery.has_oversized_item)
        return make_error(Code::too_large,
                          "an item exceeds max.message.bytes or segment.bytes of the Kafka topic {}; the rest of its "
                          "batch was stored too",
                          config_.topic);
    shard_produced_bytes_total.add(bytes);
    return {};
}

// On the producer's connection, because the consumer's is blocked by long polls.
Result<std::vector<int64_t>> ShardTopic::fetch_end_offsets(int timeout_ms) {
    const auto client = producer();
    const kafka::PartitionList partitions(rd_kafka_topic_partition_list_new(static_cast<int>(config_.count)));
    for (uint32_t shard = 0; shard < config_.count; ++shard)
        rd_kafka_topic_partition_list_add(partitions.get(), config_.topic.c_str(), static_cast<int32_t>(shard))
            ->offset = RD_KAFKA_OFFSET_END;
    rd_kafka_resp_err_t error = rd_kafka_offsets_for_times(client.get(), partitions.get(), timeout_ms);
    std::vector<int64_t> out(config_.count);
    for (const rd_kafka_topic_partition_t& found : std::span(partitions->elems, config_.count)) {
        if (error == RD_KAFKA_RESP_ERR_NO_ERROR) error = found.err;
        out[static_cast<size_t>(found.partition)] = found.offset;
    }
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return out;
    return make_error(Code::unavailable, "Kafka (shards.brokers) does not report its offsets: {}",
                      error == RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION ? "a partition has no reachable leader"
                                                                    : rd_kafka_err2str(error));
}

Result<int64_t> ShardTopic::start_offset(uint32_t shard) const {
    const auto client = producer();
    int64_t start = 0;
    int64_t end = 0;
    const rd_kafka_resp_err_t error = rd_kafka_query_watermark_offsets(
        client.get(), config_.topic.c_str(), static_cast<int32_t>(shard), &start, &end, ADMIN_TIMEOUT_MS);
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return make_error(Code::unavailable, "{}", rd_kafka_err2str(error));
    return start;
}

Result<std::vector<int64_t>> ShardTopic::end_offsets(int64_t since_ms) {
    const std::lock_guard lock(offsets_mutex_);
    if (since_ms < end_offsets_valid_until_ms_) return end_offsets_;
    const int64_t began_ms = clock_.monotonic_ms();
    end_offsets_ = fetch_end_offsets(ADMIN_TIMEOUT_MS);
    // When a partition's leader changes, requests fail until the client has refreshed its metadata.
    while (!end_offsets_.ok()) {
        const int64_t left_ms = began_ms + ADMIN_TIMEOUT_MS - LEADER_RETRY_MS - clock_.monotonic_ms();
        if (left_ms < LEADER_RETRY_MS) break;
        std::this_thread::sleep_for(std::chrono::milliseconds(LEADER_RETRY_MS));
        end_offsets_ = fetch_end_offsets(static_cast<int>(left_ms));
    }
    end_offsets_valid_until_ms_ = end_offsets_.ok() ? began_ms : clock_.monotonic_ms() + END_OFFSETS_BACKOFF_MS;
    return end_offsets_;
}

Result<int64_t> ShardTopic::offset_after(uint32_t shard, int64_t time_ms) const {
    const auto look_up = [&](int64_t time) -> Result<int64_t> {
        const kafka::PartitionList list(rd_kafka_topic_partition_list_new(1));
        rd_kafka_topic_partition_list_add(list.get(), config_.topic.c_str(), static_cast<int32_t>(shard))->offset =
            time;
        auto error = rd_kafka_offsets_for_times(producer().get(), list.get(), ADMIN_TIMEOUT_MS);
        if (error == RD_KAFKA_RESP_ERR_NO_ERROR) error = list->elems[0].err;
        if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return make_error(Code::unavailable, "{}", rd_kafka_err2str(error));
        return list->elems[0].offset;
    };
    const int64_t end = TRY(look_up(RD_KAFKA_OFFSET_END));  // first, so that no new record is skipped
    const int64_t found = TRY(look_up(time_ms + 1));
    return found < 0 ? end : found;
}

}  // namespace belfry::shard
