#pragma once

#include "base/file.h"
#include "base/result.h"
#include "http/local_peer.h"
#include "kafka/broker.h"
#include "kafka/channel.h"
#include "kafka/fetch_memory.h"
#include "kafka/groups.h"
#include "kafka/partition_quota.h"
#include "kafka/quotas.h"
#include "kafka/transactions.h"
#include "kafka/wire.h"
#include "net/address.h"

#include <functional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::kafka {

/// Who is at the other end of a connection, and what he may do.
struct Rights {
    std::string user;  // "": nobody has signed in
    std::string tenant = "default";
    bool reads = false;
    bool writes = false;
    bool edits = false;  // removes topics and records, changes settings
    /// False once the credential is revoked or grants other rights. Any thread. Null: they never change.
    std::function<bool()> is_current = nullptr;
    bool commits = true;  // with `reads`: joins consumer groups and commits offsets
    /// Called with the key of a request whose response has an authorization error. May be null.
    std::function<void(int16_t api_key, const net::Address& peer)> on_denied = nullptr;
    /// Called with a request's `Call::changes`, before its response is sent. May be null.
    std::function<void(int16_t api_key, const net::Address& peer, const std::vector<std::string>& changes)> on_changed =
        nullptr;

    [[nodiscard]] bool consumes() const { return reads && commits; }
};
struct Client;
/// Without a name and a password: what is allowed to whoever connects from there.
using SignIn = std::function<Result<Rights>(std::string_view user, std::string_view password, const Client& client)>;

/// A sign-in that takes several messages: SCRAM.
class SignInTalk {
  public:
    struct Answer {
        std::string bytes;
        std::optional<Rights> rights;  // it was the last one
    };
    virtual ~SignInTalk() = default;
    [[nodiscard]] virtual Result<Answer> answer(std::string_view message) = 0;
};
using BeginTalk = std::function<std::unique_ptr<SignInTalk>(std::string_view mechanism, const Client& client)>;

struct Client {
    Rights rights;
    net::Address peer;
    net::Address local;                                     // where it connected to
    bool signs_in = false;                                  // a handshake was made, and what it began has not ended
    bool sends_raw = false;                                 // older clients: the messages of a sign-in have no head
    std::string reason = "";                                // why a sign-in was refused, for the answer
    std::unique_ptr<SignInTalk> talk = nullptr;             // null: by PLAIN, in one message
    std::shared_ptr<http::LocalPeer> local_peer = nullptr;  // null: it connected from another machine
};

/// The nodes of a cluster, as clients are to know them. A node that is alone is number 1.
struct Brokers {
    struct Node {
        int32_t id = 1;
        std::string host;
        int32_t port = 0;   // 0: its address is unknown
        bool there = true;  // this node can reach it
    };
    std::vector<Node> nodes;
    int32_t leader = 1;  // of all partitions and groups; -1: none is known at the moment
    int32_t epoch = 0;   // each leader has a higher one
    bool renew = true;   // all of them give producers a new epoch with the end of a transaction
};

/// What the requests of all connections use.
struct Service {
    Broker& broker;
    Groups& groups;
    Transactions& transactions;
    SignIn sign_in;
    std::string cluster_id;
    std::stop_source stop = {};
    std::function<Brokers()> cluster = nullptr;  // null: this node is alone
    BeginTalk begin_talk = nullptr;
    Channel::Encrypt encrypt = nullptr;  // without it there is no TLS; with it clients elsewhere need it
    Quotas* quotas = nullptr;            // null: nobody is held back
    PartitionQuota partition_quota{broker};
    std::function<Result<DiskSpace>()> disk_space = nullptr;  // of the topics' directory; null: unknown
    FetchMemory fetch_memory{broker.config().waiting_bytes_max};
    /// False if another node may have become the leader without this one knowing yet. It can wait a second.
    std::function<bool()> confirm_leadership = [] { return true; };
};

struct Call {
    Client& client;
    std::string_view client_id;
    int16_t version = 0;
    RequestReader in;
    ResponseWriter out;
    int64_t throttle_ms = 0;  // how long the client has to wait, for it has had more than its share
    FetchMemory::Hold records_memory = {};
    const Channel* channel = nullptr;       // for requests that wait
    std::vector<std::string> changes = {};  // what an admin request has changed, for the audit log

    /// So many bytes of records go this way.
    [[nodiscard]] int64_t throttle(const Service& service, Quotas::Way way, uint64_t bytes);
};

/// One kind of request. `answer` reads `in` and writes `out`; the connection is closed when `in` does not fit.
struct Api {
    int16_t key = 0;
    int16_t version_max = 0;
    int16_t flexible_from = 0;  // the first version in the newer encoding
    void (*answer)(Service&, Call&) = nullptr;
    int16_t version_min = 0;
};
/// All but Produce, which is answered later than it is read.
[[nodiscard]] std::span<const Api> apis();
[[nodiscard]] const Api* find_api(int16_t key);

inline constexpr int16_t PRODUCE = 0;
inline constexpr int16_t SASL_HANDSHAKE = 17;
inline constexpr int16_t API_VERSIONS = 18;
inline constexpr int16_t SASL_AUTHENTICATE = 36;
inline constexpr int32_t BATCH_EPOCH = 0;  // what readers have seen is committed, and no leader takes it back
inline constexpr Api PRODUCE_API{PRODUCE, 12, 9, nullptr};

/// All brokers. One that is alone is where it is configured to be, else where this client has found it.
[[nodiscard]] Brokers brokers_of(const Service& service, const Call& call);
/// Of a client's request for a partition, from a version on that names the epoch of the leader it knows; -1: it names none.
[[nodiscard]] Fault check_epoch(const Service& service, int32_t known);
/// Why a partition is not here.
[[nodiscard]] inline Fault fault_of_absent(const Service& service) {
    return service.broker.leads() ? Fault::unknown_topic_or_partition : Fault::not_leader;
}

/// Of what the broker refuses about topics.
[[nodiscard]] Fault fault_of(const Error& error);
/// The same of a topic that is there: a conflict is that it cannot be changed.
[[nodiscard]] inline Fault fault_of_change(const Error& error) {
    return error.code == Code::conflict ? Fault::policy_violation : fault_of(error);
}
[[nodiscard]] inline std::string_view message_of(const Status& status) {
    return status.ok() ? std::string_view() : std::string_view(status.error().message);
}

/// Takes a message of a sign-in and gives what answers it, and the client its rights when it was the last one.
[[nodiscard]] Result<std::string> continue_sign_in(const Service& service, Client& client, std::string_view message);

/// Batches of a Produce request on their way into the log.
struct Produced {
    struct Place {
        std::string topic;
        TopicPtr found;  // null: there is none
        std::vector<std::pair<int32_t, Sent>> partitions;
    };
    std::vector<Place> topics;
    int16_t acks = 1;
    int64_t throttle_ms = 0;
};
[[nodiscard]] Produced begin_produce(Service& service, Call& call);
/// Waits until they are durable; false: not all of them are.
bool answer_produce(Produced& produced, int16_t version, ResponseWriter& out);

/// Kafka's transactions of version 2: their partitions and groups are those that are written to, and each has an epoch. Clients
/// that were told of it use it from these versions on.
inline constexpr int16_t TRANSACTION_VERSION = 2;
inline constexpr int16_t PRODUCE_ADDS = 12;
inline constexpr int16_t OFFSETS_ADD = 5;
inline constexpr int16_t END_RENEWS = 5;

/// What became of each partition of a request.
struct PartitionFaults {
    std::string_view topic;
    std::vector<std::pair<int32_t, Fault>> partitions;
};
/// Reads a list of topics with partition numbers, as many requests have it. Nothing when the list is null.
[[nodiscard]] std::optional<std::vector<PartitionFaults>> read_topic_partitions(RequestReader& in);
/// `of_all` is that of those without one of their own.
void put_faults(ResponseWriter& out, const std::vector<PartitionFaults>& topics, Fault of_all);

/// The end of a request that saves positions. Versions from `epoch_from` on name the epoch of the leader.
struct SentPositions {
    std::vector<PartitionFaults> answers;
    Broker::Offsets offsets;  // of what is there
};
[[nodiscard]] SentPositions read_positions(
    const Service& service, Call& call, const GroupKey& group, int16_t epoch_from, bool has_time = false);

inline ResponseWriter& operator<<(ResponseWriter& out, Fault fault) {
    if (fault == Fault::topic_authorization_failed || fault == Fault::group_authorization_failed ||
        fault == Fault::cluster_authorization_failed || fault == Fault::transactional_id_authorization_failed)
        out.note_denial();
    return out.i16(static_cast<int16_t>(fault));
}

// The answers, by what they are about.
void answer_api_versions(Service& service, Call& call);
void answer_sasl_handshake(Service& service, Call& call);
void answer_sasl_authenticate(Service& service, Call& call);

void answer_init_producer_id(Service& service, Call& call);
void answer_add_partitions(Service& service, Call& call);
void answer_add_offsets(Service& service, Call& call);
void answer_end_transaction(Service& service, Call& call);
void answer_transaction_offsets(Service& service, Call& call);

void answer_fetch(Service& service, Call& call);
void answer_list_offsets(Service& service, Call& call);
void answer_offset_for_leader_epoch(Service& service, Call& call);
void answer_delete_records(Service& service, Call& call);

void answer_metadata(Service& service, Call& call);
void answer_describe_cluster(Service& service, Call& call);
void answer_create_topics(Service& service, Call& call);
void answer_delete_topics(Service& service, Call& call);
void answer_create_partitions(Service& service, Call& call);
void answer_describe_configs(Service& service, Call& call);
void answer_alter_configs(Service& service, Call& call);
void answer_incremental_alter_configs(Service& service, Call& call);

void answer_find_coordinator(Service& service, Call& call);
void answer_join_group(Service& service, Call& call);
void answer_sync_group(Service& service, Call& call);
void answer_heartbeat(Service& service, Call& call);
void answer_leave_group(Service& service, Call& call);
void answer_offset_commit(Service& service, Call& call);
void answer_offset_fetch(Service& service, Call& call);
void answer_describe_groups(Service& service, Call& call);
void answer_list_groups(Service& service, Call& call);
void answer_delete_groups(Service& service, Call& call);
void answer_offset_delete(Service& service, Call& call);

void answer_describe_producers(Service& service, Call& call);
void answer_describe_transactions(Service& service, Call& call);
void answer_list_transactions(Service& service, Call& call);

void answer_describe_log_dirs(Service& service, Call& call);
void answer_list_reassignments(Service& service, Call& call);
void answer_elect_leaders(Service& service, Call& call);
void answer_describe_acls(Service& service, Call& call);
void answer_describe_client_quotas(Service& service, Call& call);

}  // namespace belfry::kafka
