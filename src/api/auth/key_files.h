#pragma once

#include "api/auth/auth_config.h"
#include "base/result.h"
#include "catalog/definition.h"

#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace belfry::api {

/// The API keys in `auth.admin_key_file` and `auth.ingest_key_file`. Any thread.
class KeyFiles {
  public:
    /// A file that is unreadable or invalid keeps its previous keys.
    [[nodiscard]] Status reload(const AuthConfig& config);
    [[nodiscard]] std::optional<catalog::Scope> scope_of(std::string_view key) const;

    static constexpr size_t KEY_BYTES_MIN = 32;

  private:
    [[nodiscard]] Status reload_file(const std::string& path, std::vector<catalog::Digest>& keys);

    mutable std::mutex mutex_;  // guards both below
    std::vector<catalog::Digest> admin_keys_;
    std::vector<catalog::Digest> ingest_keys_;
};

}  // namespace belfry::api
