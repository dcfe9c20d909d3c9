#pragma once

#include "base/result.h"
#include "kafka/kafka_config.h"

#include <librdkafka/rdkafka.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace belfry::kafka {

// librdkafka with our errors. Its handles close connections when they go, which takes a moment.

struct ClientCloser {
    void operator()(rd_kafka_t* client) const;
};
using ExternalClient = std::unique_ptr<rd_kafka_t, ClientCloser>;
struct MessageCloser {
    void operator()(rd_kafka_message_t* message) const { rd_kafka_message_destroy(message); }
};
using ExternalMessage = std::unique_ptr<rd_kafka_message_t, MessageCloser>;
struct PartitionListCloser {
    void operator()(rd_kafka_topic_partition_list_t* list) const { rd_kafka_topic_partition_list_destroy(list); }
};
using PartitionList = std::unique_ptr<rd_kafka_topic_partition_list_t, PartitionListCloser>;
struct EventQueueCloser {
    void operator()(rd_kafka_queue_t* queue) const { rd_kafka_queue_destroy(queue); }
};
using EventQueue = std::unique_ptr<rd_kafka_queue_t, EventQueueCloser>;

using ClientSettings = std::vector<std::pair<std::string, std::string>>;  // librdkafka's

/// librdkafka forgets its exponential backoff when all brokers are down, and then connects twice per `reconnect.backoff.ms`. At
/// the default, a wrong password exhausts a broker's login rate limit, which then rejects the right one too.
inline constexpr std::pair<const char*, const char*> BRIDGE_RECONNECT_BACKOFF = {"reconnect.backoff.ms", "1000"};

[[nodiscard]] std::string setting_of(const rd_kafka_conf_t* conf, const char* name);

/// The file `external.properties` overrides `defaults`, and `settings` override both. `prepare` may add callbacks. Connects by
/// itself, later. `invalid` names a setting that is wrong.
[[nodiscard]] Result<ExternalClient> open_client(rd_kafka_type_t type,
                                                 const ExternalBroker& external,
                                                 const ClientSettings& settings,
                                                 const ClientSettings& defaults = {},
                                                 const std::function<void(rd_kafka_conf_t&)>& prepare = nullptr);

/// Keeps a client's last SASL or TLS error. librdkafka retries such a connection, so its calls only time out.
class HandshakeError {
  public:
    /// For librdkafka's error callback, which runs on the thread that polls the client.
    void note(int code, const char* reason) {
        // With TLS 1.3, a broker rejects a client certificate after the handshake, so that arrives as a transport error.
        const bool is_alert = std::string_view(reason).find("SSL alert number") != std::string_view::npos;
        if (code == RD_KAFKA_RESP_ERR__AUTHENTICATION || code == RD_KAFKA_RESP_ERR__SSL || is_alert) reason_ = reason;
    }
    void clear() { reason_.clear(); }
    /// The handshake error if there is one, and otherwise `error`.
    [[nodiscard]] std::string explain(const Error& error) const { return reason_.empty() ? error.message : reason_; }

  private:
    std::string reason_;
};

/// Sets the metadata that is committed with an offset.
void set_metadata(rd_kafka_topic_partition_t& offset, std::string_view text);

struct TopicDescription {
    std::string id;  // empty if the broker has no topic IDs
    size_t partition_count = 0;
    std::map<int, size_t> under_replicated;  // the number of in-sync replicas of each partition that lacks some
};
/// `not_found`: the topic does not exist.
[[nodiscard]] Result<TopicDescription> describe_topic(rd_kafka_t* client, const char* topic);
[[nodiscard]] Result<std::string> topic_id_of(rd_kafka_t* client, const char* topic);

}  // namespace belfry::kafka
