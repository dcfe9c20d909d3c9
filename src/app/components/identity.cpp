#include "app/components/identity.h"

#include "api/identity/routes.h"
#include "api/identity/user_kind.h"
#include "api/oidc/config_check.h"
#include "api/oidc/routes.h"
#include "app/public_url.h"
#include "base/log.h"
#include "resource/service.h"

namespace belfry::app {

Status IdentityComponent::open() {
    const config::Config& config = shared_.config;
    accounts_ = std::make_unique<api::Accounts>(catalog_.catalog(), catalog_.changes(), config.identity.admin_roles);
    if (!config.identity.keystone_url.empty()) keystone_ = TRY(api::Keystone::open(config.identity, shared_.clock));
    TRY(api::check_oidc_config(config.oidc, config.identity));
    if (!config.oidc.issuer.empty()) oidc_ = std::make_shared<api::OidcProvider>(config.oidc, shared_.clock);
    if (config.oidc.issuer.starts_with("http://"))
        log_warn("identity", "oidc.issuer does not use TLS, so anyone on the network path can forge a login",
                 {{"issuer", config.oidc.issuer}});
    auto key = TRY(api::TokenKey::open(shared_.data.token_key()));
    service_ = std::make_unique<api::IdentityService>(
        api::IdentityService::Parts{.config = config.identity,
                                    .clock = shared_.clock,
                                    .accounts = *accounts_,
                                    .key = std::move(key),
                                    .keystone = keystone_.get(),
                                    .audit_log = shared_.audit_log,
                                    .sso_name = oidc_ ? config.oidc.name : "",
                                    .sso_session_ms = oidc_ ? config.oidc.session_lifetime_ms : 0});
    catalog_.resources().add(api::user_kind(*service_));
    authenticator_ = std::make_unique<api::Authenticator>(config.auth, shared_.clock, catalog_.catalog(),
                                                          catalog_.sessions(), local_, service_.get());
    return authenticator_->reload_key_files();
}

void IdentityComponent::every_second() {
    const Status reloaded = authenticator_->reload_key_files();
    const std::string error = reloaded.ok() ? "" : reloaded.error().message;
    if (std::exchange(key_file_error_, error) != error && !error.empty())
        log_warn("auth", "cannot reload a key file; its previous keys stay valid", {{"error", error}});
}

void IdentityComponent::add_routes(http::Router& router) {
    api::add_identity_routes(router, {.service = *service_, .address = shared_.config.server.listen, .ready = [this] {
                                          return shared_.readiness.reasons().empty();
                                      }});
    const Result<std::string> public_url = configured_public_url(shared_.config);  // an error ends the startup later
    const api::TeamParts team{.authenticator = *authenticator_,
                              .service = *service_,
                              .session_ms = shared_.config.catalog.session_ms,
                              .public_url = public_url.ok() ? *public_url : ""};
    api::add_member_routes(router, team);
    api::add_invitation_routes(router, team);
    api::add_own_account_routes(router, team);
    api::add_oidc_routes(router, {.team = team, .provider = oidc_.get()});
}

void IdentityComponent::stop_asking() {
    if (oidc_) oidc_->stop();
    if (keystone_) keystone_->stop();
}

}  // namespace belfry::app
