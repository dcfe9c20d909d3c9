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
/// The admin keys, and the keys with permissions, that `creator` has created directly or through other keys. It is a user's name or
/// "key:ID". Valid as long as `snapshot`.
[[nodiscard]] std::vector<const ApiKey*> privileged_keys_from(const Snapshot& snapshot, const std::string& creator);
/// Adds the changes that revoke a key and delete its permissions.
void add_key_removal(const Snapshot& snapshot, const ApiKey& key, std::vector<Definition>& out);
/// Also revokes the privileged keys that came from it. In a rotation, `by` is one of those: it stays, with its own descendants.
[[nodiscard]] Status revoke_key_and_permissions(const Snapshot& snapshot,
                                                Changes& changes,
                                                std::string_view id,
                                                std::string_view by);

}  // namespace belfry::catalog
