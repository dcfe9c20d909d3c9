#pragma once

#include "base/result.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::s3 {

/// No field may appear in a log, an error or the status, not even the access key ID.
struct Credentials {
    std::string access_key_id;
    std::string secret_access_key;
    std::string session_token;  // empty unless the credentials are temporary

    /// `text` with each field replaced by `***`.
    [[nodiscard]] std::string redact(std::string text) const;
    /// Text from a server, redacted and shortened for a log or a terminal.
    [[nodiscard]] std::string quote(std::string_view text) const;
};

class RoleCredentials;

/// The environment's credentials, a profile in an AWS shared credentials file, or else those of an IAM role.
struct CredentialSource {
    std::optional<Credentials> from_environment;
    std::string file;
    std::string profile = "default";
    std::string missing_file_hint;               // the settings that provide credentials
    std::shared_ptr<RoleCredentials> role = {};  // used while the file lacks the profile; may be null

    /// Reads the file on every call, so that rotated credentials take effect.
    [[nodiscard]] Result<Credentials> load() const;
    /// The setting to check when a server rejects the credentials.
    [[nodiscard]] std::string describe() const;
};

/// One profile of an INI file such as ~/.aws/credentials. Errors never quote the text.
[[nodiscard]] Result<Credentials> parse_credentials(std::string_view text, std::string_view profile);

}  // namespace belfry::s3
