#pragma once

#include <string_view>

namespace belfry::capture {

/// Whether a PostgreSQL statement can return a secret in a column without a secret name: `password AS p`, `coalesce(token, '')`.
[[nodiscard]] bool selects_renamed_secret(std::string_view sql);

}  // namespace belfry::capture
