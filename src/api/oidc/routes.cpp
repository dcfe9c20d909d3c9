// The authorization code flow. The server stores nothing between its two requests: state, nonce and PKCE verifier are keyed
// hashes of a cookie, "<expiry>.<random>.<page to return to>", so any node can complete a login.
#include "api/oidc/routes.h"

#include "api/belfry/session.h"
#include "api/identity/login_audit.h"
#include "api/identity/stats.h"
#include "base/base64.h"
#include "base/number.h"
#include "base/scope_exit.h"
#include "http/route_table.h"
#include "http/url.h"

#include <algorithm>

namespace belfry::api {
namespace {

constexpr int64_t OIDC_FLOW_S = 600;
constexpr size_t RETURN_PATH_BYTES_MAX = 1'500;  // proxies commonly limit response headers to 4 KiB
constexpr size_t LOGOUT_HINT_BYTES_MAX = 2'000;  // likewise
constexpr size_t LOGIN_ERROR_BYTES_MAX = 700;    // likewise
constexpr std::string_view OIDC_PATH = "/api/v1/belfry/oidc";
constexpr std::string_view LOGOUT_HINT_COOKIE = "belfry_id_token";

http::Response redirect_browser(const std::string& url) {
    http::Response response = http::empty_response(303);
    response.set_header("Location", url);
    response.set_header("Cache-Control", "no-store");
    return response;
}

/// Without a Path attribute, the cookie is sent only to these routes, also below a proxy's prefix.
void add_flow_cookie(http::Response& response, const std::string& base_url, const std::string& cookie) {
    response.headers.emplace_back("Set-Cookie",
                                  cookie + (base_url.starts_with("https:") ? "; HttpOnly; Secure" : "; HttpOnly"));
}

/// Each browser tab has its own.
std::string flow_cookie_name(std::string_view state) {
    return fmt::format("belfry_oidc_{}", state.substr(0, 12));
}

OidcFlow flow_of_cookie(const OidcParts& parts, const std::string& base_url, std::string_view cookie) {
    const TokenKey& key = parts.team.service.token_key();
    return {.redirect_uri = fmt::format("{}{}/callback", base_url, OIDC_PATH),
            .state = key.derive(fmt::format("oidc state {}", cookie)),
            .nonce = key.derive(fmt::format("oidc nonce {}", cookie)),
            .code_verifier = key.derive(fmt::format("oidc verifier {}", cookie))};
}

/// It is appended to the base URL, so a leading slash keeps the browser on this host.
std::string return_path(const http::Request& request) {
    const std::string path = request.param("next").value_or("/");
    const bool is_safe = path.starts_with('/') && path.size() <= RETURN_PATH_BYTES_MAX &&
                         std::ranges::all_of(path, [](char c) { return c > ' ' && c <= '~'; });
    return is_safe ? path : "/";
}

Result<http::Response> begin_oidc_login(const OidcParts& parts, const http::Request& request) {
    const std::string base_url = parts.team.base_url(request);
    // The cookie must belong to the host that the provider returns to.
    if (!parts.team.public_url.empty() && !request.query.has("canonical"))
        return redirect_browser(fmt::format("{}{}/login?canonical=1&next={}", base_url, OIDC_PATH,
                                            http::percent_encode(return_path(request))));
    const std::string cookie = fmt::format("{}.{}.{}", parts.team.service.clock().now_ms() + OIDC_FLOW_S * 1000,
                                           catalog::random_text(catalog::SECRET_LETTERS),
                                           encode_base64(return_path(request), {.url = true, .padded = false}));
    const OidcFlow flow = flow_of_cookie(parts, base_url, cookie);
    http::Response response = redirect_browser(TRY(parts.provider->authorization_url(flow)));
    add_flow_cookie(response, base_url,
                    fmt::format("{}={}; SameSite=Lax; Max-Age={}", flow_cookie_name(flow.state), cookie, OIDC_FLOW_S));
    return response;
}

/// Creates the user's account or updates its roles. It is never linked to a local account by name or email address.
Result<catalog::Account> provision_account(const OidcParts& parts, const Claims& claims) {
    const OidcConfig& config = parts.provider->config();
    IdentityService& service = parts.team.service;
    const std::string id =
        catalog::to_hex(catalog::digest(config.issuer + '\n' + claims.id_token.string_or("sub", ""))).substr(0, 32);
    const Result<RolesByTenant> roles = map_roles(claims, config.roles);
    const auto index = service.accounts().index();
    const auto known = index->find(id, "");
    catalog::Account account = known ? *known : catalog::Account{.id = id, .name = suggested_user_name(claims, config)};
    account.issuer = config.issuer;
    account.projects = roles.ok() ? *roles : RolesByTenant();  // without roles, earlier sessions end as well
    if (known && (known->projects != account.projects || known->issuer != account.issuer))
        TRY(service.accounts().update(account, "oidc:" + config.name));
    if (!roles.ok()) return make_error(Code::invalid, "{}: {}", account.name, roles.error().message);
    if (!account.enabled) return make_error(Code::invalid, "user {} is disabled in Belfry", account.name);
    if (known) return account;
    if (!is_name_available(*index, account.name)) account.name += "-" + id.substr(0, 8);
    account.password = catalog::hash_of_nobody(service.config().password_cost_log2);
    // A deleted account gets the same ID again, but not its sessions.
    account.password_changed_ms = account.updated_ms = service.clock().settled_ms();
    TRY(service.accounts().save(account, "oidc:" + config.name));
    return account;
}

Result<http::Response> complete_oidc_login(const OidcParts& parts, const http::Request& request) {
    const OidcConfig& config = parts.provider->config();
    const std::string base_url = parts.team.base_url(request);
    const std::string state = request.param("state").value_or("");
    const std::string_view cookie = request.cookie(flow_cookie_name(state)).value_or("");
    const OidcFlow flow = flow_of_cookie(parts, base_url, cookie);
    if (!catalog::secrets_equal(state, flow.state) ||
        parse_int(cookie.substr(0, cookie.find('.'))).value_or(0) <= parts.team.service.clock().now_ms())
        return make_error(Code::invalid, "this login has expired or was started in another browser; try again");
    if (const auto error = request.param("error"))
        return make_error(Code::invalid, "the identity provider returned {}: {}", *error,
                          request.param("error_description").value_or("no description"));
    if (request.param("iss").value_or(config.issuer) != config.issuer)  // RFC 9207
        return make_error(Code::invalid, "the authorization response is from another issuer");

    const OidcProvider::Login login = TRY(parts.provider->redeem(flow, request.param("code").value_or("")));
    const catalog::Account account = TRY(provision_account(parts, login.claims));
    identity_logins_total.at({"oidc", "accepted"}).add();
    audit_login(&parts.team.service, {.via = "oidc", .address = request.remote_address, .account = &account});
    http::Response response =
        TRY(sign_in_account(parts.team.authenticator, request, account, config.session_lifetime_ms));
    if (response.status != 200) return response;
    response.status = 303;
    response.body.clear();
    response.set_header("Location",
                        base_url + decode_base64(cookie.substr(cookie.rfind('.') + 1), {.url = true}).value_or("/"));
    add_flow_cookie(response, base_url, flow_cookie_name(flow.state) + "=; Max-Age=0");
    if (config.provider_logout && login.id_token.size() <= LOGOUT_HINT_BYTES_MAX)
        add_flow_cookie(response, base_url,
                        fmt::format("{}={}; SameSite=Strict; Max-Age={}", LOGOUT_HINT_COOKIE, login.id_token,
                                    config.session_lifetime_ms / 1000));
    return response;
}

/// The web UI comes here after it has ended Belfry's own session.
Result<http::Response> end_provider_session(const OidcParts& parts, const http::Request& request) {
    const std::string home = parts.team.base_url(request) + "/";
    if (!parts.provider->config().provider_logout) return redirect_browser(home);
    http::Response response =
        redirect_browser(TRY(parts.provider->logout_url(home, request.cookie(LOGOUT_HINT_COOKIE).value_or(""))));
    add_flow_cookie(response, home, fmt::format("{}=; Max-Age=0", LOGOUT_HINT_COOKIE));
    return response;
}

/// The login form shows the reason. It travels in a cookie, so that no link can put text on that form.
http::Response failed_login_redirect(const OidcParts& parts, const http::Request& request, const Error& error) {
    std::string reason = error.message.substr(0, LOGIN_ERROR_BYTES_MAX);
    if (reason.size() < error.message.size()) reason += "…";
    identity_logins_total.at({"oidc", "refused"}).add();
    audit_login(&parts.team.service, {.via = "oidc", .address = request.remote_address, .failure = reason});
    http::Response response = redirect_browser(parts.team.base_url(request) + "/");
    response.set_header("Set-Cookie", fmt::format("belfry_login_error={}; Path=/; SameSite=Lax; Max-Age=60",
                                                  http::percent_encode(reason)));
    return response;
}

/// Makes the browser repeat the request, which waits without occupying a worker.
http::Response provider_busy_page() {
    http::Response response{.status = 503,
                            .content_type = "text/plain; charset=utf-8",
                            .body = "Waiting for the identity provider. Retrying…\n"};
    response.set_header("Refresh", "1");
    response.set_header("Retry-After", "1");
    return response;
}

auto browser_step(Result<http::Response> (*step)(const OidcParts&, const http::Request&)) {
    return [step](const OidcParts& parts, const http::Request& request) -> Result<http::Response> {
        if (parts.provider == nullptr)
            return make_error(Code::not_found, "single sign-on is not configured (oidc.issuer)");
        if (!parts.provider->try_acquire()) return provider_busy_page();
        const ScopeExit release([&parts] { parts.provider->release(); });
        // A separate budget, so that retries during a provider outage cannot lock out password logins.
        const Status allowed = parts.team.service.login_limit().begin("", request.remote_address + " (single sign-on)");
        if (!allowed.ok()) return failed_login_redirect(parts, request, allowed.error());
        Result<http::Response> response = step(parts, request);
        if (!response.ok()) return failed_login_redirect(parts, request, response.error());
        return response;
    };
}

}  // namespace

void add_oidc_routes(http::Router& router, const OidcParts& parts) {
    using http::Access;
    const std::string root(OIDC_PATH);
    const http::RouteTable<OidcParts> rows = {
        {"GET", root + "/login", Access::open, browser_step(begin_oidc_login)},
        {"GET",
         root + "/callback",
         Access::open,
         browser_step(complete_oidc_login),
         {.placement = http::Placement::leader}},
        {"GET", root + "/logout", Access::open, browser_step(end_provider_session)},
    };
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::api
