#pragma once

#include "api/auth/authenticator.h"
#include "api/identity/accounts.h"
#include "api/identity/keystone.h"
#include "api/identity/service.h"
#include "app/component.h"
#include "app/components/catalog.h"

#include <memory>

namespace belfry::api {
class OidcProvider;
}

namespace belfry::app {

/// Authentication: keys, accounts, tokens, another identity service, and the commands of this machine.
class IdentityComponent final : public Component {
  public:
    IdentityComponent(Shared& shared, CatalogComponent& catalog) : shared_(shared), catalog_(catalog) {}

    [[nodiscard]] api::Authenticator& authenticator() { return *authenticator_; }
    /// Accounts and their passwords.
    [[nodiscard]] api::IdentityService& service() { return *service_; }
    /// Tells the commands of this machine where the server answers.
    [[nodiscard]] Status announce(const std::string& url) { return local_.write(shared_.data.path(), url); }
    /// Requests that wait for the other identity service go on without its answer, as all do from then on.
    void stop_asking();

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    void every_second() override;
    void stop() override { stop_asking(); }

  private:
    Shared& shared_;
    CatalogComponent& catalog_;
    api::LocalAccess local_;
    std::unique_ptr<api::Accounts> accounts_;
    std::unique_ptr<api::Keystone> keystone_;  // null without identity.keystone_url
    std::shared_ptr<api::OidcProvider> oidc_;  // null without oidc.issuer
    std::unique_ptr<api::IdentityService> service_;
    std::unique_ptr<api::Authenticator> authenticator_;
    std::string key_file_error_;  // the last one that was logged
};

}  // namespace belfry::app
