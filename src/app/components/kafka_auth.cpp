#include "app/components/kafka_auth.h"

#include "base/base64.h"

namespace belfry::app {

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
    const auto may = [&](http::Access access) {
        return http::authorise(access, identity, parts_.policy) == http::Verdict::allowed;
    };
    return {.user = identity.user,
            .tenant = identity.tenant,
            .reads = may(http::Access::read),
            .writes = may(http::Access::ingest),
            .edits = may(http::Access::edit)};
}

Result<kafka::Rights> KafkaAuth::grant(Identify identify) const {
    const kafka::Rights granted = rights_of(TRY(identify()));
    kafka::Rights out = granted;
    out.is_current = [this, granted, identify = std::move(identify)] {
        const Result<http::Identity> identity = identify();
        if (!identity.ok()) return false;
        const kafka::Rights now = rights_of(*identity);
        return now.tenant == granted.tenant && now.reads == granted.reads && now.writes == granted.writes &&
               now.edits == granted.edits;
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
    if (by_key.ok() || user.empty() || !parts_.accounts.accounts().index()->find("", user)) return by_key;
    const auto account = TRY(parts_.accounts.log_in({.name = std::string(user)}, password, client.peer.host));
    return grant_account(*account, client.local_peer);
}

std::unique_ptr<kafka::SignInTalk> KafkaAuth::begin_scram(std::string_view mechanism, const kafka::Client& client) {
    const auto hash = mechanism.ends_with("512") ? catalog::ScramHash::sha512 : catalog::ScramHash::sha256;
    return std::make_unique<ScramTalk>(*this, hash, client);
}

}  // namespace belfry::app
