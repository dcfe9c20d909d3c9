#include "app/components/identity.h"

#include "api/identity/routes.h"
#include "base/log.h"

namespace belfry::app {

Status IdentityComponent::open() {
    const config::Config& config = shared_.config;
    accounts_ = std::make_unique<api::Accounts>(catalog_.catalog(), catalog_.changes());
    if (!config.identity.keystone_url.empty()) keystone_ = TRY(api::Keystone::open(config.identity, shared_.clock));
    auto key = TRY(api::TokenKey::open(shared_.data.token_key()));
    service_ = std::make_unique<api::IdentityService>(api::IdentityService::Parts{.config = config.identity,
                                                                                  .clock = shared_.clock,
                                                                                  .accounts = *accounts_,
                                                                                  .key = std::move(key),
                                                                                  .keystone = keystone_.get()});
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
}

void IdentityComponent::stop_asking() {
    if (keystone_) keystone_->stop();
}

}  // namespace belfry::app
