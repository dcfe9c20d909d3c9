#pragma once

#include "base/result.h"
#include "base/yaml.h"
#include "http/fetch.h"

#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::http {

inline constexpr std::array<std::string_view, 5> CONNECTION_KEYS = {"tls_config", "proxy_url", "no_proxy",
                                                                    "proxy_from_environment", "proxy_connect_header"};

/// Reads `CONNECTION_KEYS` from a map with Prometheus's HTTP client settings; its other keys are the caller's. Relative paths
/// begin at `directory`. Opens no file. Errors and warnings begin with the line.
[[nodiscard]] Result<ConnectionOptions> read_connection_options(const YamlNode& map,
                                                                const std::string& directory,
                                                                std::vector<std::string>& warnings);
/// The same from a file that has only these keys. An empty path gives the defaults.
[[nodiscard]] Result<ConnectionOptions> load_connection_options(const std::string& path,
                                                                std::vector<std::string>& warnings);

/// True if only one of the client certificate and its key is set.
[[nodiscard]] bool has_partial_key_pair(const TlsOptions& options);
/// Loads the certificates and the key, as a connection does.
[[nodiscard]] Status check_tls_options(const TlsOptions& options);
/// Reads a `tls_config` map that has another name.
[[nodiscard]] Result<TlsOptions> read_tls_options(const YamlNode& map,
                                                  const std::string& directory,
                                                  std::vector<std::string>& warnings);

}  // namespace belfry::http
