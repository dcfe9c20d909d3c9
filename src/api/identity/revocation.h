#pragma once

#include "catalog/account.h"
#include "catalog/catalog.h"

#include <string>
#include <vector>

namespace belfry::api {

/// What ends when an account loses rights: the keys that it created with them, its invitations and its application credentials.
/// Ingest and read keys stay, because agents and dashboards use them. `after` is null for a removal.
[[nodiscard]] std::vector<catalog::Definition> revocations_of(const catalog::Snapshot& snapshot,
                                                              const catalog::Account& before,
                                                              const catalog::Account* after,
                                                              const std::vector<std::string>& admin_roles);

}  // namespace belfry::api
