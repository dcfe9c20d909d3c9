#include "api/auth/config_keys.h"

#include "api/auth/auth_config.h"

namespace belfry::api {

using namespace schema;

Keys<AuthConfig> auth_keys() {
    return {
        choice_key("auth.mode", {"on", "off"}, &AuthConfig::mode,
                   "Require authentication. When off, anyone can change anything; this is allowed only if every "
                   "listener is on loopback."),
        switch_key("auth.loopback_reads", &AuthConfig::loopback_reads,
                   "Let every user and program on this host read all tenants without a key, and select the tenant that "
                   "it writes to. Proxied requests do not count as local."),
        switch_key("auth.loopback_ingests", &AuthConfig::loopback_ingests,
                   "Allow local clients to write telemetry to the default tenant without a key."),
        list_key("auth.proxy_programs", "programs", &AuthConfig::proxy_programs,
                 "Process names (as shown by ps) of local reverse proxies; their requests require a key."),
        text_key("auth.admin_key_file", "path", Shown::yes, &AuthConfig::admin_key_file,
                 "File with admin keys of at least 32 characters, one per line. Reloaded when it changes."),
        text_key("auth.ingest_key_file", "path", Shown::yes, &AuthConfig::ingest_key_file,
                 "File with ingest keys for the default tenant, in the same format as auth.admin_key_file."),
    };
}

}  // namespace belfry::api
