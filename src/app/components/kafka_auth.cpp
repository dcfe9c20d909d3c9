#include "app/components/kafka_auth.h"

#include "audit/requests.h"
#include "base/base64.h"

namespace belfry::app {
namespace {

constexpr int16_t KAFKA_SIGN_IN_KEY = 36;

/// Sign-in and the requests that need more than data.read, by their key in the Kafka protocol.
struct KafkaRequestAction {
    int16_t key;
    std::string_view name;
    std::string_view action;
};
constexpr KafkaRequestAction KAFKA_REQUEST_ACTIONS[] = {
    {0, "Produce", "telemetry.write"},          {19, "CreateTopics", "telemetry.write"},
    {22, "InitProducerId", "telemetry.write"},  {24, "AddPartitionsToTxn", "telemetry.write"},
    {25, "AddOffsetsToTxn", "telemetry.write"}, {26, "EndTxn", "telemetry.write"},
    {28, "TxnOffsetCommit", "telemetry.write"}, {37, "CreatePartitions", "telemetry.write"},
    {8, "OffsetCommit", "queue.consume"},       {11, "JoinGroup", "queue.consume"},
    {12, "Heartbeat", "queue.consume"},         {13, "LeaveGroup", "queue.consume"},
    {14, "SyncGroup", "queue.consume"},         {20, "DeleteTopics", "queue.manage"},
    {21, "DeleteRecords", "queue.manage"},      {33, "AlterConfigs", "queue.manage"},
    {42, "DeleteGroups", "queue.manage"},       {44, "IncrementalAlterConfigs", "queue.manage"},
    {47, "OffsetDelete", "queue.manage"},       {KAFKA_SIGN_IN_KEY, "SaslAuthenticate", "data.read"},
};

http::Route kafka_route(int16_t api_key) {
    const auto* row = std::ranges::find(KAFKA_REQUEST_ACTIONS, api_key, &KafkaRequestAction::key);
    if (row == std::end(KAFKA_REQUEST_ACTIONS))
        return {.method = "KAFKA", .pattern = fmt::format("API key {}", api_key), .access = http::Access::read};
    return {.method = "KAFKA", .pattern = std::string(row->name), .access = row->action};
}

/// Valid as long as `route`.
http::Request audited_request(const http::Route& route, const http::Identity& identity, const net::Address& peer) {
    http::Request request;
    request.route = &route;
    request.method = route.method;
    request.path = route.pattern;
    request.remote_address = peer.host;
    request.identity = identity;
    return request;
}

void audit_kafka_denial(const http::AccessPolicy& policy,
                        const http::Identity& identity,
                        int16_t api_key,
                        const net::Address& peer) {
    const http::Route route = kafka_route(api_key);
    http::audit_response(audited_request(route, identity, peer), route.access, policy,
                         http::empty_response(identity.user.empty() ? 401 : 403));
}

void audit_kafka_changes(audit::Log* log,
                         const http::Identity& identity,
                         int16_t api_key,
                         const net::Address& peer,
                         const std::vector<std::string>& changes) {
    if (log == nullptr) return;
    const http::Route route = kafka_route(api_key);
    audit::record_changes(*log, audited_request(route, identity, peer), route.access.action(), changes);
}

}  // namespace

class KafkaAuth::ScramTalk final : public kafka::SignInTalk {
  public:
    ScramTalk(KafkaAuth& auth, catalog::ScramHash hash, const kafka::Client& client)
        : auth_(auth), peer_(client.local_peer), login_(auth.parts_.accounts, hash, client.peer.host) {}

    Result<Answer> answer(std::string_view message) override {
        Answer out{.bytes = TRY(login_.answer(message)), .rights = std::nullopt};
        if (const auto account = login_.account()) out.rights = TRY(auth_.grant_account(*account, peer_));
        return out;
    }

  private:
    KafkaAuth& auth_;  // outlives this
    const Peer peer_;
    api::IdentityService::ScramLogin login_;
};

kafka::Rights KafkaAuth::rights_of(const http::Identity& identity) const {
    const auto may = [&](http::Policy access) {
        return http::authorise(access, identity, parts_.policy) == http::Verdict::allowed;
    };
    return {.user = identity.user,
            .tenant = identity.tenant,
            .reads = may(http::Access::read),
            .writes = may(http::Access::ingest),
            .edits = may("queue.manage"),
            .commits = may("queue.consume"),
            .on_denied = std::bind_front(audit_kafka_denial, std::cref(parts_.policy), identity),
            .on_changed = std::bind_front(audit_kafka_changes, parts_.audit_log, identity)};
}

Result<kafka::Rights> KafkaAuth::grant(Identify identify) const {
    const kafka::Rights granted = rights_of(TRY(identify()));
    kafka::Rights out = granted;
    out.is_current = [this, granted, identify = std::move(identify)] {
        const Result<http::Identity> identity = identify();
        if (!identity.ok()) return false;
        const kafka::Rights now = rights_of(*identity);
        return now.tenant == granted.tenant && now.reads == granted.reads && now.writes == granted.writes &&
               now.edits == granted.edits && now.commits == granted.commits;
    };
    return out;
}

Result<kafka::Rights> KafkaAuth::grant_account(const catalog::Account& account, const Peer& peer) {
    const int64_t since_ms = std::max(parts_.accounts.clock().now_ms(), account.password_changed_ms);
    return grant([this, peer, since_ms, id = account.id, name = account.name]() -> Result<http::Identity> {
        http::Identity identity;
        identity.loopback = is_local(peer);
        if (!parts_.accounts.accounts().index()->find(id, name) ||
            !parts_.accounts.describe_session(name, since_ms, "", identity))
            return make_error(Code::invalid, "{} has no role in any project", name);
        return identity;
    });
}

Result<kafka::Rights> KafkaAuth::sign_in(std::string_view user,
                                         std::string_view password,
                                         const kafka::Client& client) {
    const std::string authorization =
        user.empty() ? "" : "Basic " + encode_base64(fmt::format("{}:{}", user, password));
    Result<kafka::Rights> by_key = grant([this, authorization, peer = client.local_peer, host = client.peer.host] {
        http::Request request;
        request.remote_address = host;
        request.identity.loopback = is_local(peer);
        if (!authorization.empty()) request.headers["authorization"] = authorization;
        return parts_.authenticator.authenticate(request);
    });
    if (by_key.ok() || user.empty()) return by_key;
    if (!parts_.accounts.accounts().index()->find("", user)) {
        audit_kafka_denial(parts_.policy, http::Identity(), KAFKA_SIGN_IN_KEY, client.peer);
        return by_key;
    }
    const auto account = TRY(parts_.accounts.log_in({.name = std::string(user)}, password, client.peer.host));
    return grant_account(*account, client.local_peer);
}

std::unique_ptr<kafka::SignInTalk> KafkaAuth::begin_scram(std::string_view mechanism, const kafka::Client& client) {
    const auto hash = mechanism.ends_with("512") ? catalog::ScramHash::sha512 : catalog::ScramHash::sha256;
    return std::make_unique<ScramTalk>(*this, hash, client);
}

}  // namespace belfry::app
