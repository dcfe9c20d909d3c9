#include "api/auth/authenticator.h"

#include "base/ascii.h"
#include "base/base64.h"
#include "catalog/key_permissions.h"
#include "http/roles.h"

#include <algorithm>

namespace belfry::api {
namespace {

http::Role role_of(catalog::Scope scope) {
    switch (scope) {
        case catalog::Scope::ingest: return http::Role::ingest;
        case catalog::Scope::read: return http::Role::read;
        case catalog::Scope::admin: return http::Role::admin;
    }
    return http::Role::none;
}

Error wrong_key() {
    return make_error(Code::invalid, "unknown key: it is invalid, revoked or expired");
}

}  // namespace

Result<std::optional<std::string>> presented_key(const http::Request& request) {
    std::string key;
    if (request.headers.contains("authorization")) {
        const std::string_view header = request.header("authorization");
        const size_t space = std::min(header.find(' '), header.size());
        const std::string_view scheme = header.substr(0, space);
        std::string_view rest = header.substr(space);
        rest.remove_prefix(std::min(rest.find_first_not_of(' '), rest.size()));
        // Token is how clients of InfluxDB say Bearer.
        if (equals_ignoring_case(scheme, "bearer") || equals_ignoring_case(scheme, "token")) {
            key = rest;
        } else if (equals_ignoring_case(scheme, "basic")) {
            const auto pair = decode_base64(rest);
            const size_t colon = pair ? pair->find(':') : std::string::npos;
            if (colon == std::string::npos)
                return make_error(Code::invalid, "Authorization: Basic requires base64 of user:key");
            key = pair->substr(colon + 1);
        } else {
            return make_error(Code::invalid, "Authorization must be Bearer KEY, or Basic with the key as the password");
        }
    } else {
        // Pixie's client libraries and its CLI send the last two.
        static constexpr std::string_view HEADERS[] = {"x-api-key", "pixie-api-key", "x-direct-vizier-key"};
        const auto* header = std::find_if(std::begin(HEADERS), std::end(HEADERS),
                                          [&request](std::string_view name) { return request.headers.contains(name); });
        if (header == std::end(HEADERS)) return std::optional<std::string>();
        key = request.header(*header);
    }
    if (key.empty()) return make_error(Code::invalid, "the key is empty");
    return std::optional<std::string>(std::move(key));
}

std::string_view Authenticator::session_secret(const http::Request& request) const {
    return request.cookie(cookie_name_).value_or(std::string_view());
}

Result<http::Identity> Authenticator::use_key(std::string_view key, http::Identity identity) {
    if (local_.matches(key)) {
        if (!identity.loopback) return wrong_key();
        identity.role = http::Role::admin;
        identity.user = "local";
        return identity;
    }
    if (const std::optional<catalog::Scope> scope = key_files_.scope_of(key)) {
        identity.role = role_of(*scope);
        identity.tenant_bound = *scope != catalog::Scope::admin;
        identity.user = identity.tenant_bound ? "key:ingest-file" : "key:admin-file";
        return identity;
    }
    const auto snapshot = catalog_.snapshot();
    const catalog::ApiKey* found = snapshot->find_key(key);
    const int64_t now_ms = clock_.now_ms();
    if (found == nullptr || (found->expires_ms && *found->expires_ms <= now_ms)) return wrong_key();
    identity.role = role_of(found->scope);
    identity.user = "key:" + found->id;
    identity.tenant = found->tenant;
    identity.tenant_bound = found->scope != catalog::Scope::admin;
    identity.roles = catalog::key_permissions(*snapshot, *found);
    // An editor key is stored with the scope read, which is all that an older release grants it.
    if (identity.role == http::Role::read && std::ranges::count(identity.roles, http::EDITOR_ROLE) > 0)
        identity.role = http::Role::editor;
    catalog_.note_key_used(found->id, now_ms);
    return identity;
}

Result<http::Identity> Authenticator::authenticate(const http::Request& request) {
    http::Identity identity;
    identity.loopback = request.identity.loopback;
    if (off()) {
        const auto key = presented_key(request);
        if (!key.ok() || !key->has_value()) return identity;
        // Every local user can create keys in this mode, so only the owner's key is a credential (http/permission.h).
        if (identity.loopback && local_.matches(**key)) return use_key(**key, std::move(identity));
        // A page of another site never counts as a local client, so it needs its ingest key here, too (http/cors.h).
        if (identity.loopback || request.header("origin").empty()) return identity;
        Result<http::Identity> keyed = use_key(**key, identity);
        if (keyed.ok() && keyed->role == http::Role::ingest) return keyed;
        return identity;
    }
    if (const auto key = TRY(presented_key(request))) return use_key(*key, std::move(identity));
    if (const std::string_view token = request.header("x-auth-token"); !token.empty()) {
        if (token.starts_with("bf_") || key_files_.scope_of(token)) return use_key(token, std::move(identity));
        if (identities_ == nullptr) return make_error(Code::invalid, "tokens are not accepted here");
        const Grant grant = TRY(identities_->check(token));
        identities_->describe(grant, identity);
        return identity;
    }
    if (const auto session = sessions_.find(session_secret(request)))
        (void)describe_session(*session, request.header("x-scope-orgid"), identity);
    return identity;
}

bool Authenticator::has_replicated_credential(const http::Request& request) const {
    const auto key = presented_key(request);
    if (!key.ok() || (off() && request.identity.loopback)) return false;
    if (key->has_value()) return !local_.matches(**key) && !key_files_.scope_of(**key);
    if (const std::string_view token = request.header("x-auth-token"); !token.empty())
        return !key_files_.scope_of(token);
    return !session_secret(request).empty();
}

bool Authenticator::is_author_valid(std::string_view author) const {
    constexpr std::string_view PREFIX = "key:";
    if (!author.starts_with(PREFIX) || author.ends_with("-file")) return true;
    const auto snapshot = catalog_.snapshot();
    const auto key = snapshot->keys.find(author.substr(PREFIX.size()));
    return key != snapshot->keys.end() && key->second.expires_ms.value_or(INT64_MAX) > clock_.now_ms();
}

bool Authenticator::describe_session(const catalog::Session& session,
                                     std::string_view wanted_project,
                                     http::Identity& identity) const {
    std::string_view user = session.user;
    if (user.starts_with(ACCOUNT_SESSION)) {
        user.remove_prefix(ACCOUNT_SESSION.size());
        // a name that was given to somebody new is not the one that logged in; sessions of older versions know no id
        const size_t slash = std::min(user.find('/'), user.size());
        const std::string_view id = user.substr(std::min(slash + 1, user.size()));
        user = user.substr(0, slash);
        if (identities_ == nullptr || (!id.empty() && !identities_->accounts().index()->find(id, user)) ||
            !identities_->describe_session(user, session.created_ms, wanted_project, identity))
            return false;
    } else {
        if (!is_author_valid(session.user)) return false;
        identity.role = http::Role::admin;
        identity.user = session.user;
    }
    identity.session_id = session.id;
    return true;
}

bool Authenticator::csrf_fits(const http::Request& request, const http::Identity& identity) {
    const std::string_view secret = session_secret(request);
    if (identity.session_id.empty() || secret.empty()) return false;
    return catalog::secrets_equal(request.header("x-belfry-csrf"), catalog::Sessions::csrf_token(secret));
}

}  // namespace belfry::api
