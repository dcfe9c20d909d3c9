#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace belfry {

/// Which parts of an outgoing URL are secret, in addition to its credentials. No name tells whether a parameter holds a
/// token, so all values are secret.
enum class UrlSecrets : uint8_t {
    query,           // of something that Belfry reads: "https://host/health?key=***"
    path_and_query,  // of a destination that Belfry writes to: "https://host/***"
};

/// One URL as it may be shown. It may lack the scheme, or be only a path.
[[nodiscard]] std::string masked_url(std::string_view url, UrlSecrets secrets = UrlSecrets::query);
/// `text` with the credentials and query values of every URL that has a scheme masked.
[[nodiscard]] std::string hide_url_secrets(std::string_view text);
/// For an error or a response, which can quote parts of the request for `url`.
[[nodiscard]] std::string hide_quoted_secrets(std::string text,
                                              std::string_view url,
                                              UrlSecrets secrets = UrlSecrets::query);

/// Whether `url` has a placeholder of `masked_url`.
[[nodiscard]] bool is_masked_url(std::string_view url, UrlSecrets secrets = UrlSecrets::query);
/// `edited` with the secrets of `stored` in place of its placeholders. Nothing if one has no stored value, or if the scheme,
/// host or port has changed, because the secret would reach another server.
[[nodiscard]] std::optional<std::string> restored_url(std::string_view edited,
                                                      std::string_view stored,
                                                      UrlSecrets secrets = UrlSecrets::query);

}  // namespace belfry
