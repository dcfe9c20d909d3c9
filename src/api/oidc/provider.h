#pragma once

#include "api/oidc/claims.h"
#include "api/oidc/oidc_config.h"
#include "base/clock.h"
#include "base/event_flag.h"
#include "http/fetch.h"

#include <atomic>
#include <string>

namespace belfry::api {

/// What ties the two halves of one authorization code flow together.
struct OidcFlow {
    std::string redirect_uri;
    std::string state;
    std::string nonce;
    std::string code_verifier;
};

/// The client of an OpenID Connect provider. Any thread.
///
/// It contacts the provider only during a login and caches nothing, so rotated keys and changed endpoints apply at once.
class OidcProvider {
  public:
    /// Both outlive this.
    OidcProvider(const OidcConfig& config, Clock& clock) : config_(config), clock_(clock) {}

    /// Limits the HTTP workers that a hanging provider can occupy. After true, call `release`.
    [[nodiscard]] bool try_acquire();
    void release() { --in_flight_; }

    [[nodiscard]] Result<std::string> authorization_url(const OidcFlow& flow);
    struct Login {
        Claims claims;
        std::string id_token;
    };
    /// Exchanges the code and verifies the ID token.
    [[nodiscard]] Result<Login> redeem(const OidcFlow& flow, const std::string& code);
    [[nodiscard]] Result<std::string> logout_url(const std::string& return_url, std::string_view id_token);
    /// Cancels current and future requests.
    void stop() { stopped_.raise(); }
    [[nodiscard]] const OidcConfig& config() const { return config_; }

  private:
    [[nodiscard]] Result<JsonView> discover();
    [[nodiscard]] Result<JsonView> request_tokens(const JsonView& metadata,
                                                  const OidcFlow& flow,
                                                  const std::string& code);
    /// `invalid` if the provider rejects the request.
    [[nodiscard]] Result<JsonView> fetch_json(const std::string& url, http::FetchRequest request);

    const OidcConfig& config_;
    Clock& clock_;
    EventFlag stopped_;
    std::atomic<int> in_flight_{0};
};

}  // namespace belfry::api
