#include "api/identity/config_keys.h"

#include "api/identity/identity_config.h"

namespace belfry::api {

using namespace schema;

Keys<IdentityConfig> identity_keys() {
    return {
        duration_key("identity.token_life", {MINUTE, 365 * DAY}, &IdentityConfig::token_life_ms,
                     "Lifetime of identity API tokens."),
        count_key("identity.password_cost_log2", "log2 of N", {4, 20}, &IdentityConfig::password_cost_log2,
                  "scrypt cost for new passwords. Each step doubles time and memory; 15 uses 32 MiB and about 0.1 s "
                  "per login."),
        count_key("identity.password_length_min", "bytes", {1, 128}, &IdentityConfig::password_length_min,
                  "Minimum length of new passwords."),
        count_key("identity.hashes_max", "passwords", {1, 64}, &IdentityConfig::hashes_max,
                  "Maximum concurrent password checks; other logins wait up to identity.hash_wait."),
        duration_key("identity.hash_wait", {1, MINUTE}, &IdentityConfig::hash_wait_ms,
                     "How long a login waits for a password check slot before it gets 503."),
        count_key("identity.login_failures_max", "per minute", {1, 100'000}, &IdentityConfig::login_failures_max,
                  "Rate limit for failed logins per user and address; further attempts get 429."),
        count_key("identity.login_attempts_max", "per minute", {1, 1'000'000}, &IdentityConfig::login_attempts_max,
                  "Rate limit for all login attempts per address; further attempts get 429."),
        count_key("identity.login_addresses_max", "addresses", {10, 10'000'000}, &IdentityConfig::login_addresses_max,
                  "Maximum addresses and users tracked for login rate limits; the least recently seen is evicted."),
        bytes_key("identity.body_bytes_max", {KIB, 16 * MIB}, &IdentityConfig::body_bytes_max,
                  "Maximum size of an identity API request; larger requests get 413."),
        count_key("identity.credentials_max", "credentials", {1, 100'000}, &IdentityConfig::credentials_max,
                  "Maximum application credentials per user."),
        count_key("identity.tokens_remembered_max", "tokens", {2, 10'000'000}, &IdentityConfig::tokens_remembered_max,
                  "Size of the cache of validated tokens; the least recently used are evicted."),
        text_key("identity.region", "name", Shown::yes, &IdentityConfig::region,
                 "Region of the endpoints in the service catalog."),
        list_key("identity.user_roles", "roles", &IdentityConfig::user_roles,
                 "Roles that can read, write and manage alarms in their project."),
        list_key("identity.agent_roles", "roles", &IdentityConfig::agent_roles, "Roles that can only write telemetry."),
        list_key("identity.read_only_roles", "roles", &IdentityConfig::read_only_roles, "Roles with read-only access."),
        list_key("identity.delegate_roles", "roles", &IdentityConfig::delegate_roles,
                 "Roles that can act on behalf of other projects (tenant_id=, X-Scope-OrgID)."),
        list_key("identity.admin_roles", "roles", &IdentityConfig::admin_roles,
                 "Roles with full access to all projects."),
        text_key("identity.keystone_url", "URL", Shown::yes, &IdentityConfig::keystone_url,
                 "URL of an external Keystone (such as http://keystone:5000/v3) whose tokens are also accepted; empty "
                 "disables it."),
        duration_key("identity.keystone_timeout", {100, MINUTE}, &IdentityConfig::keystone_timeout_ms,
                     "Timeout for Keystone requests; on timeout the client gets 503."),
        duration_key(
            "identity.keystone_cache", {0, HOUR}, &IdentityConfig::keystone_cache_ms,
            "How long a Keystone validation is cached; a token revoked in Keystone still works for this long."),
        duration_key("identity.keystone_refusal", {0, HOUR}, &IdentityConfig::keystone_refusal_ms,
                     "How long Keystone's rejection of a token is cached."),
        count_key("identity.keystone_tokens_max", "tokens", {1, 10'000'000}, &IdentityConfig::keystone_tokens_max,
                  "Size of the Keystone token cache; the least recently used token is evicted."),
        count_key("identity.keystone_waiting_max", "requests", {1, 1024}, &IdentityConfig::keystone_waiting_max,
                  "Maximum requests waiting for Keystone; further requests get 503."),
    };
}

}  // namespace belfry::api
