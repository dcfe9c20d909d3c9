#pragma once

#include "base/json.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::uptime {

/// Shown in place of a secret. Sent back, it keeps the stored value.
inline constexpr std::string_view SECRET_MASK = "***";
enum class Secrets : uint8_t { masked, included };

/// What an HTTP monitor sends, and which statuses it accepts. The password, the token and all header values are secrets.
struct HttpOptions {
    using Headers = std::vector<std::pair<std::string, std::string>>;

    std::vector<std::pair<int, int>> accepted_statuses;  // inclusive ranges; empty: below 400
    Headers headers;
    std::string username;
    std::string password;
    std::string bearer_token;

    friend bool operator==(const HttpOptions&, const HttpOptions&) = default;
    [[nodiscard]] static Result<HttpOptions> read(const JsonView& json);
    /// Appends the fields that are set to an open object.
    void write(JsonWriter& json, Secrets secrets) const;

    /// Replaces each mask with the stored secret.
    [[nodiscard]] Status restore_secrets(const HttpOptions& stored);
    /// With `Authorization`.
    [[nodiscard]] Headers request_headers() const;
    /// Why the status is a failure; empty if it is accepted.
    [[nodiscard]] std::string status_error(int status) const;
    /// Masks the secrets in an error, which can quote a response.
    [[nodiscard]] std::string redact(std::string text) const;
};

}  // namespace belfry::uptime
