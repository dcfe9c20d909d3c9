#pragma once

#include "base/result.h"
#include "http/fetch.h"
#include "s3/credentials.h"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace belfry::s3 {

/// What the user has specified. An empty field falls back to AWS's environment variable, then to its default.
struct Settings {
    std::string url;  // s3://bucket/prefix
    std::string endpoint;
    std::string region;
    std::string addressing;  // "path" or "virtual"
    std::string credentials_file;
    std::string profile;
    http::TlsOptions tls;
    http::ProxyOptions proxy = {};
    std::string http_config_file = {};  // replaces both, except for an explicit CA file
    std::string kms_key_id = {};
};

/// How the user spells these settings, for error messages. Views of string literals.
struct SettingNames {
    std::string_view endpoint = "the endpoint";
    std::string_view region = "the region";
    std::string_view addressing = "the addressing style";
    std::string_view credentials_file = "a credentials file";
    std::string_view ca_file = "the CA file";
};

/// All that a client needs to reach one bucket.
struct Options {
    std::string bucket;
    std::string prefix;  // empty, or ends with '/'; the client puts it before every key
    /// With virtual-hosted addressing its host names the bucket; with path-style addressing its path does.
    http::Url bucket_url;
    std::string region;
    http::TlsOptions tls;
    CredentialSource credentials;
    SettingNames names;
    uint64_t attempts_max = 10;  // per request; the backoff between them adds up to about half a minute
    int64_t min_backoff_ms = 100;
    int64_t max_backoff_ms = 10'000;
    int64_t timeout_ms = 30'000;        // without progress
    uint64_t part_bytes = 64ULL << 20;  // a larger file is a multipart upload; S3 needs at least 5 MiB
    http::ProxyOptions proxy = {};
    std::string kms_key_id = {};  // encrypts new objects with SSE-KMS; empty: the bucket's default

    /// "s3://bucket/prefix/key"
    [[nodiscard]] std::string url_of(std::string_view key) const;
};

/// The value of an environment variable; empty if it is not set.
using Environment = std::function<std::string(const char* name)>;
[[nodiscard]] std::string process_variable(const char* name);

/// AWS's credential chain without explicit settings, for another service.
[[nodiscard]] Result<CredentialSource> default_credentials(const std::string& region);

[[nodiscard]] bool is_bucket_url(std::string_view text);
/// Validates the settings and completes them. It reads only `http_config_file`, and opens no connection.
[[nodiscard]] Result<Options> resolve_options(const Settings& settings,
                                              const SettingNames& names,
                                              const Environment& environment = process_variable);

}  // namespace belfry::s3
