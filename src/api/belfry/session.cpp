// Login by one-time link or by name and password, the session and its end.
#include "api/belfry/session.h"

#include "api/belfry/routes.h"
#include "api/identity/login_audit.h"
#include "audit/requests.h"
#include "base/json.h"
#include "base/log.h"
#include "http/access.h"
#include "http/route_table.h"

namespace belfry::api {
namespace {

constexpr const char* ADMIN = "admin";  // whom a login link of the data directory's key stands for
constexpr size_t USER_AGENT_BYTES_MAX = 200;

std::string_view text(http::Role role) {
    switch (role) {
        case http::Role::none: return "none";
        case http::Role::ingest: return "ingest";
        case http::Role::read: return "read";
        case http::Role::editor: return "editor";
        case http::Role::admin: return "admin";
    }
    return "";
}

/// A login link has no roles, which tells it from an account named "admin".
std::shared_ptr<const catalog::Account> account_of_session(Authenticator& auth, const http::Identity& identity) {
    if (identity.session_id.empty() || identity.roles.empty() || auth.identities() == nullptr) return nullptr;
    return auth.identities()->accounts().index()->find("", identity.user);
}

void write_sign_in_options(JsonWriter& json, Authenticator& auth, const http::Identity& identity) {
    if (auth.identities() != nullptr && !auth.identities()->sso_name().empty())
        json.field("sso", auth.identities()->sso_name());
    const auto account = account_of_session(auth, identity);
    if (!account) return;
    json.field("account", account->issuer.empty() ? "local" : "sso").key("tenants").begin_array();
    for (const auto& [tenant, roles] : account->projects)
        json.string(tenant);
    json.end_array();
}

/// `secret`: of the cookie session, "" without.
http::Response session_answer(Authenticator& auth, const http::Identity& identity, std::string_view secret) {
    const bool everybody = auth.off() && identity.loopback;
    const http::Role role = everybody ? http::Role::admin : identity.role;
    JsonWriter json;
    json.begin_object()
        .field("authenticated", role != http::Role::none)
        .field("user", everybody ? "anyone" : identity.user)
        .field("role", text(role));
    json.field("tenant", identity.tenant).key("csrf");
    if (identity.session_id.empty())
        json.null();
    else
        json.string(catalog::Sessions::csrf_token(secret));
    const http::AccessPolicy policy{.auth_off = auth.off(),
                                    .loopback_reads = auth.config().loopback_reads,
                                    .loopback_ingests = auth.config().loopback_ingests};
    json.key("actions").begin_array();
    for (const http::Action& action : http::all_actions())
        if (http::authorise(action, identity, policy) == http::Verdict::allowed) json.string(action.name);
    json.end_array();
    write_sign_in_options(json, auth, identity);
    json.field("auth", auth.off() ? "off" : "on");
    json.field("anonymous_read", identity.loopback && (auth.off() || auth.config().loopback_reads)).end_object();
    http::Response response = http::json_response(json.take());
    response.set_header("Cache-Control", "no-store");
    return response;
}

http::Response session(const BelfryParts& parts, const http::Request& request) {
    return session_answer(parts.authenticator, request.identity, parts.authenticator.session_secret(request));
}

catalog::SessionClient session_client(const http::Request& request) {
    return {.address = request.remote_address,
            .user_agent = std::string(request.header("user-agent").substr(0, USER_AGENT_BYTES_MAX))};
}

audit::Log* audit_log_of(Authenticator& auth) {
    return auth.identities() == nullptr ? nullptr : auth.identities()->audit_log();
}

http::Response new_session_response(Authenticator& auth,
                                    const http::Request& request,
                                    const std::string& secret,
                                    int64_t cookie_age_ms) {
    const auto session = auth.sessions().find(secret);
    if (!session) return http::error_response(make_error(Code::internal, "the new session has already expired"));
    log_info("api", "login", {{"user", session->user}, {"session", session->id}, {"from", request.remote_address}});
    if (audit::Log* log = audit_log_of(auth)) (void)log->flush();  // a full disk must not lock out the administrator
    http::Identity identity;
    identity.loopback = request.identity.loopback;
    if (!auth.describe_session(*session, request.header("x-scope-orgid"), identity)) {
        auth.sessions().logout(secret);
        return http::error_response(401, "unauthorized", "this user does not belong to any project");
    }
    http::Response response = session_answer(auth, identity, secret);
    const bool encrypted = request.header("x-forwarded-proto") == "https";
    response.set_header(
        "Set-Cookie", fmt::format("{}={}; Path=/; HttpOnly; SameSite=Strict; Max-Age={}{}", auth.cookie_name(), secret,
                                  cookie_age_ms / 1000, encrypted ? "; Secure" : ""));
    return response;
}

/// `not_found`: neither the link nor the password is right.
Result<http::Response> begin_session(const BelfryParts& parts, const http::Request& request, const JsonView& body) {
    Authenticator& auth = parts.authenticator;
    const int64_t cookie_age_ms = parts.catalog.config().session_ms;
    const std::string user = body.string_or("user", "");
    if (user.empty() || auth.identities() == nullptr) {
        const auto secret = auth.sessions().login(body.string_or("token", ""), session_client(request));
        const auto session = auth.sessions().find(secret.ok() ? *secret : "");
        http::Identity creator;
        std::string failure = secret.ok() ? "" : secret.error().message;
        if (secret.ok() && (!session || !auth.describe_session(*session, "", creator))) {
            auth.sessions().logout(*secret);
            failure = "the creator of this login link no longer has access";
        }
        audit_login(auth.identities(),
                    {.via = "link", .address = request.remote_address, .user = creator.user, .failure = failure});
        if (!failure.empty()) return Error(secret.ok() ? Code::not_found : secret.error().code, failure);
        return new_session_response(auth, request, *secret, cookie_age_ms);
    }
    NamedThing named;
    named.name = user;
    const auto account = auth.identities()->log_in(named, body.string_or("password", ""), request.remote_address, true);
    if (account.ok()) return sign_in_account(auth, request, **account, cookie_age_ms);
    if (account.error().code != Code::invalid) return account.error();
    return make_error(Code::not_found, "unknown user or wrong password");
}

http::Response login(const BelfryParts& parts, const http::Request& request) {
    Authenticator& auth = parts.authenticator;
    auto body = JsonView::parse(request.body);
    if (!body.ok() || !body->is_object())
        return http::error_response(
            make_error(Code::invalid, "login requires {{\"token\"}} or {{\"user\",\"password\"}}"));
    if (auth.off()) return session_answer(auth, request.identity, "");
    auto response = begin_session(parts, request, *body);
    if (response.ok()) return *std::move(response);
    const Error& error = response.error();
    if (error.code == Code::exhausted) return http::error_response(429, "too_many_requests", error.message);
    if (error.code != Code::not_found) return http::error_response(error);
    log_info("api", "login rejected", {{"from", request.remote_address}});
    return http::error_response(401, "unauthorized", error.message);
}

http::Response logout(const BelfryParts& parts, const http::Request& request) {
    Authenticator& auth = parts.authenticator;
    auth.sessions().logout(auth.session_secret(request));
    if (audit::Log* log = audit_log_of(auth); log != nullptr && !request.identity.session_id.empty())
        log->note({.category = audit::Category::login,
                   .actor = audit::actor_of(request),
                   .tenants = {request.identity.tenant},
                   .action = "logout"});
    http::Response response = http::empty_response();
    response.set_header("Set-Cookie",
                        fmt::format("{}=; Path=/; HttpOnly; SameSite=Strict; Max-Age=0", auth.cookie_name()));
    return response;
}

std::string session_user_of(const catalog::Account& account) {
    return fmt::format("{}{}/{}", Authenticator::ACCOUNT_SESSION, account.name, account.id);
}

/// A link signs in as its creator, so that its session ends with the creator's access.
std::string link_user_of(Authenticator& auth, const http::Request& request) {
    const http::Identity& identity = request.identity;
    const std::string_view token = request.header("x-auth-token");
    const bool is_external = !token.empty() && !token.starts_with(TokenKey::PREFIX);
    if (!identity.roles.empty() && !is_external && auth.identities() != nullptr)
        if (const auto account = auth.identities()->accounts().index()->find("", identity.user))
            return session_user_of(*account);
    return identity.user.empty() || identity.user == "local" ? ADMIN : identity.user;
}

/// For `belfry open`.
http::Response make_login_link(const BelfryParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object();
    if (!parts.authenticator.off()) {
        auto token = parts.authenticator.sessions().make_login_token(link_user_of(parts.authenticator, request));
        if (!token.ok()) return http::error_response(token.error());
        json.field("token", *token).field("expires_ms", parts.clock.now_ms() + parts.catalog.config().login_token_ms);
    }
    json.end_object();
    http::Response response = http::json_response(json.take());
    response.set_header("Cache-Control", "no-store");
    return response;
}

}  // namespace

std::shared_ptr<const catalog::Account> session_account(Authenticator& auth, const http::Request& request) {
    return account_of_session(auth, request.identity);
}

Result<http::Response> sign_in_account(Authenticator& auth,
                                       const http::Request& request,
                                       const catalog::Account& account,
                                       int64_t cookie_age_ms) {
    const std::string secret = TRY(auth.sessions().begin(session_user_of(account), session_client(request)));
    return new_session_response(auth, request, secret, cookie_age_ms);
}

void add_session_routes(http::Router& router, const BelfryParts& parts) {
    using http::Access;
    const http::RouteTable<BelfryParts> rows = {
        {"GET", "/api/v1/belfry/session", Access::open, session, {.allows_stale_credentials = true}},
        {"POST", "/api/v1/belfry/login", Access::open, login, {.audits_own_denials = true}},
        // not `change`: also a session without any right may be ended; it ends only that of its own cookie
        {"POST", "/api/v1/belfry/logout", Access::open, logout},
        {"POST", "/api/v1/belfry/login_links", "users.manage", make_login_link},
    };
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::api
