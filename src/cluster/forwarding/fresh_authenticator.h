#pragma once

#include "http/authenticator.h"

#include <functional>
#include <utility>

namespace belfry::cluster {

/// Users, keys and sessions as the whole cluster knows them: a key that another node has just made works here at once, and
/// one that was revoked there reads nothing here any more. Any thread.
class FreshAuthenticator final : public http::Authenticator {
  public:
    /// Whether this node has missed too many changes to decide on the request's credential.
    using IsStale = std::function<bool(const http::Request&)>;

    /// `catch_up` returns when this node knows what was committed before; on the node that leads at once.
    FreshAuthenticator(http::Authenticator& inner, std::function<void()> catch_up, IsStale is_stale = {})
        : inner_(inner), catch_up_(std::move(catch_up)), is_stale_(std::move(is_stale)) {}

    [[nodiscard]] Result<http::Identity> authenticate(const http::Request& request) override;
    [[nodiscard]] Result<http::Identity> confirm(const http::Request& request, Result<http::Identity> known) override;
    [[nodiscard]] bool csrf_fits(const http::Request& request, const http::Identity& identity) override {
        return inner_.csrf_fits(request, identity);
    }

  private:
    http::Authenticator& inner_;  // outlives this
    const std::function<void()> catch_up_;
    const IsStale is_stale_;
};

}  // namespace belfry::cluster
