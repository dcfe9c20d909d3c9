#pragma once

#include "api/identity/service.h"
#include "resource/kind.h"

namespace belfry::api {

/// How users are stored and deleted. `Accounts` writes through it, and `user_kind` adds the fields of files.
[[nodiscard]] resource::Kind account_kind(const Accounts& accounts);
/// Completes a draft with the account, and with those of its tenants that do not exist yet.
[[nodiscard]] Status stage_account(const Accounts& accounts, catalog::Account account, resource::Draft& draft);

/// Local users as a resource kind; defined beside their routes. `service` outlives it.
[[nodiscard]] resource::Kind user_kind(IdentityService& service);

}  // namespace belfry::api
