#pragma once

#include "base/yaml_fields.h"
#include "ingest/scrape/config.h"

#include <string>
#include <vector>

namespace belfry::ingest::scrape {

/// Reads what a scrape config and a discovery have in common: basic_auth, authorization, tls_config, http_headers, ...
/// out of the same map. A syntax error goes to `fields`. The result is an error if a proxy, TLS or authentication setting
/// cannot be applied, and no request may be sent then.
[[nodiscard]] Status read_access(YamlFields& fields,
                                 const std::string& directory,
                                 const std::string& where,
                                 HttpAccess& out,
                                 std::vector<std::string>& warnings);

[[nodiscard]] std::string join_path(const std::string& directory, const std::string& path);
/// "host:port", with an IPv6 address in brackets.
[[nodiscard]] std::string host_and_port(std::string_view host, std::string_view port);

}  // namespace belfry::ingest::scrape
