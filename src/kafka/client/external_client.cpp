#include "kafka/client/external_client.h"

#include "base/ascii.h"
#include "base/file.h"
#include "base/log.h"
#include "base/number.h"
#include "base/text.h"
#include "base/utf8.h"
#include "kafka/client/oauth.h"
#include "kafka/client/properties.h"

#include <future>
#include <thread>

namespace belfry::kafka {
namespace {

constexpr uint64_t PROPERTIES_BYTES_MAX = 1ULL << 20;
constexpr size_t ERROR_BYTES = 512;
constexpr int64_t CLOSE_MS_MAX = 5'000;
constexpr int DESCRIBE_MS = 2'000;  // the longest delay of a shutdown
constexpr int WARNING = 4;          // of syslog

LogLimiter client_log;

void log_line(const rd_kafka_t*, int level, const char* facility, const char* text) {
    uint64_t more = 0;
    if (level > WARNING || !client_log.allow(&more)) return;
    log_warn("kafka", "external broker client message", {{"what", facility}, {"text", text}, {"more", more}});
}

Status set(rd_kafka_conf_t& conf, const std::string& name, const std::string& value) {
    char why[ERROR_BYTES];
    if (rd_kafka_conf_set(&conf, name.c_str(), value.c_str(), why, sizeof why) == RD_KAFKA_CONF_OK) return {};
    return make_error(Code::invalid, "{}: {}", name, why);
}

/// librdkafka quotes what it rejects, so a line that may have a misplaced password does not reach it.
Status set_property_line(rd_kafka_conf_t& conf, OAuthProperties& oauth, std::string_view line) {
    const Error malformed = make_error(Code::invalid, "expected name=value, with one librdkafka setting on each line");
    const size_t separator = line.find_first_of("=:");
    if (separator == line.npos) return malformed;
    const std::string name(trim_blanks(line.substr(0, separator)));
    const std::string value(trim_blanks(line.substr(separator + 1)));
    if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._") != name.npos) return malformed;
    if (!name.ends_with("password") && value.find("sasl.password") != value.npos) return malformed;
    if (TRY(oauth.take(name, value))) return {};
    const Status done = set(conf, name, value);
    if (done.ok()) return {};
    const bool is_quotable =
        name.find('.') != name.npos && (value.find_first_of("=:") == value.npos || name == "sasl.jaas.config");
    return is_quotable ? done : make_error(Code::invalid, "unknown librdkafka setting, or invalid value");
}

Status read_properties(rd_kafka_conf_t& conf, OAuthProperties& oauth, const std::string& path) {
    std::string text = TRY(read_file(real_file_system(), path, PROPERTIES_BYTES_MAX));
    // A password or path in a single-byte encoding keeps its bytes.
    if (is_utf8(text) || !utf16_name(text).empty()) text = TRY(decode_text(std::move(text), "", OddBytes::keep));
    std::string_view left = text;
    for (size_t line = 1; !left.empty(); ++line) {
        const size_t end = std::min(left.find('\n'), left.size());
        std::string_view one = left.substr(0, end);
        left.remove_prefix(std::min(end + 1, left.size()));
        if (one.ends_with('\r')) one.remove_suffix(1);
        one = trim_blanks(one);
        if (one.empty() || one[0] == '#' || one[0] == '!') continue;
        TRY(set_property_line(conf, oauth, one).context("{}:{}", path, line));
    }
    return {};
}

}  // namespace

Status check_properties(const std::string& path) {
    const std::unique_ptr<rd_kafka_conf_t, void (*)(rd_kafka_conf_t*)> conf(rd_kafka_conf_new(), rd_kafka_conf_destroy);
    OAuthProperties oauth;
    return read_properties(*conf, oauth, path);
}

// librdkafka can wait forever for a partition of a deleted topic, so a client that does not close in time is abandoned.
void ClientCloser::operator()(rd_kafka_t* client) const {
    // Closing a consumer would wait for an unreachable broker. Offsets are committed by then, and a static member stays in its group.
    std::packaged_task<void()> destroy(
        [client] { rd_kafka_destroy_flags(client, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE); });
    const std::future<void> destroyed = destroy.get_future();
    std::thread thread(std::move(destroy));
    if (destroyed.wait_for(std::chrono::milliseconds(CLOSE_MS_MAX)) == std::future_status::ready) return thread.join();
    thread.detach();
    log_warn("kafka", "a Kafka client did not close in time", {{"timeout_ms", CLOSE_MS_MAX}});
}

std::string setting_of(const rd_kafka_conf_t* conf, const char* name) {
    std::array<char, 32> text{};
    size_t size = text.size();
    (void)rd_kafka_conf_get(conf, name, text.data(), &size);
    return text.data();
}

Result<ExternalClient> open_client(rd_kafka_type_t type,
                                   const ExternalBroker& external,
                                   const ClientSettings& settings,
                                   const ClientSettings& defaults,
                                   const std::function<void(rd_kafka_conf_t&)>& prepare) {
    if (external.brokers.find_first_of("@=") != std::string::npos)
        return make_error(Code::invalid, "brokers must be a list of host:port; put credentials in the properties file");
    std::unique_ptr<rd_kafka_conf_t, decltype(&rd_kafka_conf_destroy)> conf(rd_kafka_conf_new(), rd_kafka_conf_destroy);
    rd_kafka_conf_set_log_cb(conf.get(), log_line);
    if (prepare) prepare(*conf);
    for (const auto& [name, value] : defaults)
        TRY(set(*conf, name, value));
    OAuthProperties oauth;
    if (!external.properties.empty()) TRY(read_properties(*conf, oauth, external.properties));
    TRY(oauth.configure(*conf, external.brokers).context("{}", external.properties));
    // The properties may lower only the maximum, which librdkafka rejects if it is below our default.
    const std::string backoff_max = setting_of(conf.get(), "reconnect.backoff.max.ms");
    if (parse_uint(backoff_max) < parse_uint(setting_of(conf.get(), "reconnect.backoff.ms")))
        TRY(set(*conf, "reconnect.backoff.ms", backoff_max));
    TRY(set(*conf, "bootstrap.servers", external.brokers));
    for (const auto& [name, value] : settings)
        TRY(set(*conf, name, value));
    char why[ERROR_BYTES];
    ExternalClient out(rd_kafka_new(type, conf.get(), why, sizeof why));
    if (!out) return make_error(Code::invalid, "{}: {}", external.brokers, why);
    (void)conf.release();  // the client's now
    oauth.start(*out);
    return out;
}

void set_metadata(rd_kafka_topic_partition_t& offset, std::string_view text) {
    offset.metadata = rd_kafka_mem_malloc(nullptr, text.size() + 1);  // freed with the list
    offset.metadata_size = text.copy(static_cast<char*>(offset.metadata), text.size());
}

Result<std::string> topic_id_of(rd_kafka_t* client, const char* topic) {
    return TRY(describe_topic(client, topic)).id;
}

Result<TopicDescription> describe_topic(rd_kafka_t* client, const char* topic) {
    const EventQueue replies(rd_kafka_queue_new(client));
    rd_kafka_TopicCollection_t* const topics = rd_kafka_TopicCollection_of_topic_names(&topic, 1);
    rd_kafka_DescribeTopics(client, topics, nullptr, replies.get());
    rd_kafka_TopicCollection_destroy(topics);
    const std::unique_ptr<rd_kafka_event_t, decltype(&rd_kafka_event_destroy)> reply(
        rd_kafka_queue_poll(replies.get(), DESCRIBE_MS), rd_kafka_event_destroy);
    if (!reply) return make_error(Code::try_again, "the external broker does not respond");
    if (rd_kafka_event_error(reply.get()) != RD_KAFKA_RESP_ERR_NO_ERROR)
        return make_error(Code::try_again, "{}", rd_kafka_event_error_string(reply.get()));
    size_t count = 0;
    const auto** found =
        rd_kafka_DescribeTopics_result_topics(rd_kafka_event_DescribeTopics_result(reply.get()), &count);
    if (count != 1) return TopicDescription();
    if (const rd_kafka_error_t* const error = rd_kafka_TopicDescription_error(found[0])) {
        const bool is_missing = rd_kafka_error_code(error) == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;
        return make_error(is_missing ? Code::not_found : Code::try_again, "{}", rd_kafka_error_string(error));
    }
    const rd_kafka_Uuid_t* const id = rd_kafka_TopicDescription_topic_id(found[0]);
    const bool is_zero = rd_kafka_Uuid_most_significant_bits(id) == 0 && rd_kafka_Uuid_least_significant_bits(id) == 0;
    const auto** partitions = rd_kafka_TopicDescription_partitions(found[0], &count);
    TopicDescription out{is_zero ? "" : rd_kafka_Uuid_base64str(id), count};
    for (size_t i = 0; i < count; ++i) {
        size_t replicas = 0;
        size_t in_sync = 0;
        (void)rd_kafka_TopicPartitionInfo_replicas(partitions[i], &replicas);
        (void)rd_kafka_TopicPartitionInfo_isr(partitions[i], &in_sync);
        if (in_sync < replicas) out.under_replicated[rd_kafka_TopicPartitionInfo_partition(partitions[i])] = in_sync;
    }
    return out;
}

}  // namespace belfry::kafka
