#pragma once

#include "api/identity/service.h"

#include <string>
#include <string_view>

namespace belfry::api {

struct LoginAttempt {
    std::string_view via;  // password, scram, application_credential, link, invitation or oidc
    std::string_view address;
    const catalog::Account* account = nullptr;  // an unknown name is not logged: it may be a mistyped password
    std::string user = {};                      // of a login link, which has no account
    std::string failure = {};                   // "" after a success
};

/// Does not block. Does nothing without a service or an audit log.
void audit_login(const IdentityService* service, const LoginAttempt& attempt);

}  // namespace belfry::api
