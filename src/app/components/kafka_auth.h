#pragma once

#include "api/auth/authenticator.h"
#include "audit/log.h"
#include "http/access.h"
#include "http/proxy_watch.h"
#include "kafka/service.h"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::app {

/// Authenticates Kafka clients by the rules of the HTTP port: the same credentials, permissions and proxy detection.
/// The rights that it grants can be checked again while it lives. Any thread.
class KafkaAuth {
  public:
    /// The references outlive it.
    struct Parts {
        api::Authenticator& authenticator;
        api::IdentityService& accounts;
        http::AccessPolicy policy;
        std::vector<std::string> proxy_programs;
        audit::Log* audit_log = nullptr;
    };
    explicit KafkaAuth(const Parts& parts) : parts_(parts), proxies_(parts.proxy_programs, parts.accounts.clock()) {}

    /// The password is an API key or the password of an account. Without a user: the rights of an anonymous client.
    [[nodiscard]] Result<kafka::Rights> sign_in(std::string_view user,
                                                std::string_view password,
                                                const kafka::Client& client);
    [[nodiscard]] std::unique_ptr<kafka::SignInTalk> begin_scram(std::string_view mechanism,
                                                                 const kafka::Client& client);

  private:
    class ScramTalk;
    using Peer = std::shared_ptr<http::LocalPeer>;
    using Identify = std::function<Result<http::Identity>()>;

    [[nodiscard]] bool is_local(const Peer& peer) { return peer && !proxies_.is_proxy(*peer); }
    [[nodiscard]] kafka::Rights rights_of(const http::Identity& identity) const;
    /// The rights stay current for as long as `identify` yields the same ones.
    [[nodiscard]] Result<kafka::Rights> grant(Identify identify) const;
    /// In the first of its projects.
    [[nodiscard]] Result<kafka::Rights> grant_account(const catalog::Account& account, const Peer& peer);

    const Parts parts_;
    http::ProxyWatch proxies_;
};

}  // namespace belfry::app
