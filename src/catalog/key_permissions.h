#pragma once

#include "catalog/changes.h"

#include <string>
#include <string_view>
#include <vector>

namespace belfry::catalog {

// The permissions that a key has beyond its scope. They are a document with the key's ID, so the key's own record stays
// readable by every version: one that does not know the document grants less, never more.

[[nodiscard]] std::vector<std::string> key_permissions(const Snapshot& snapshot, const ApiKey& key);

/// If the permissions cannot be stored, the key is revoked again.
[[nodiscard]] Result<NewKey> create_key_with(Changes& changes,
                                             const KeyRequest& request,
                                             const std::vector<std::string>& permissions);
/// Revokes a key and deletes its permissions.
[[nodiscard]] Status revoke_key_and_permissions(const Snapshot& snapshot,
                                                Changes& changes,
                                                std::string_view id,
                                                std::string_view by);

}  // namespace belfry::catalog
