#include "api/oidc/config_keys.h"

#include "api/oidc/oidc_config.h"

namespace belfry::api {

using namespace schema;

namespace {

Result<OidcRoleRule> read_role_rule(const RawTable& table) {
    OidcRoleRule rule;
    for (const auto& [name, value] : table) {
        if (name == "claim")
            rule.claim = value;
        else if (name == "value")
            rule.value = value;
        else if (name == "role")
            rule.role = value;
        else if (name == "tenant")
            rule.tenant = value;
        else
            return make_error(Code::invalid, "unknown field {}; a rule has claim, value, role and tenant", name);
    }
    if (rule.value.empty() || rule.role.empty()) return make_error(Code::invalid, "a rule needs a value and a role");
    return rule;
}

RawTable write_role_rule(const OidcRoleRule& rule) {
    return {{"claim", rule.claim}, {"value", rule.value}, {"role", rule.role}, {"tenant", rule.tenant}};
}

}  // namespace

Keys<OidcConfig> oidc_keys() {
    return {
        text_key("oidc.issuer", "URL", Shown::yes, &OidcConfig::issuer,
                 "Issuer of the OpenID Connect provider, exactly as in its discovery document; empty disables single "
                 "sign-on."),
        text_key("oidc.client_id", "text", Shown::yes, &OidcConfig::client_id, "Client ID registered at the provider."),
        text_key("oidc.client_secret", "text", Shown::no, &OidcConfig::client_secret,
                 "Client secret; empty for a public client."),
        text_key("oidc.client_secret_file", "path", Shown::yes, &OidcConfig::client_secret_file,
                 "File with the client secret, read at each login; overrides oidc.client_secret."),
        text_key("oidc.name", "text", Shown::yes, &OidcConfig::name, "Name of the provider on the login button."),
        list_key("oidc.scopes", "scopes", &OidcConfig::scopes,
                 "Scopes to request. Some providers send groups only with the scope groups."),
        text_key("oidc.username_claim", "claim", Shown::yes, &OidcConfig::username_claim,
                 "Claim that names a new user; falls back to email, then sub."),
        tables_key("oidc.roles", "rules {claim, value, role, tenant}", &OidcConfig::roles, read_role_rule,
                   write_role_rule,
                   "Maps claims to roles at each login, such as {value = \"sre\", role = \"editor\"}. The claim "
                   "defaults to groups. All matching rules apply; a user without a match is rejected."),
        text_key("oidc.ca_file", "path", Shown::yes, &OidcConfig::ca_file,
                 "CA certificates (PEM) for the provider; empty uses the server's trusted CAs."),
        duration_key("oidc.timeout", {100, MINUTE}, &OidcConfig::timeout_ms, "Timeout of a request to the provider."),
        duration_key("oidc.session_lifetime", {MINUTE, YEAR}, &OidcConfig::session_lifetime_ms,
                     "Maximum age of a single sign-on session. Changes at the provider take effect within this time."),
        switch_key("oidc.provider_logout", &OidcConfig::provider_logout,
                   "Logging out of Belfry also opens the provider's logout page."),
    };
}

}  // namespace belfry::api
