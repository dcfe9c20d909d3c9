#pragma once

#include "api/auth/authenticator.h"

#include <cstdint>
#include <memory>

namespace belfry::api {

/// The account of the request's session; null for a key, a token or a login link.
[[nodiscard]] std::shared_ptr<const catalog::Account> session_account(Authenticator& auth,
                                                                      const http::Request& request);

/// Signs in an account that the caller has authenticated. The response describes the session and sets its cookie.
[[nodiscard]] Result<http::Response> sign_in_account(Authenticator& auth,
                                                     const http::Request& request,
                                                     const catalog::Account& account,
                                                     int64_t cookie_age_ms);

}  // namespace belfry::api
