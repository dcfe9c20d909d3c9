#include "api/oidc/provider.h"

#include "api/oidc/id_token.h"
#include "base/base64.h"
#include "base/text.h"
#include "catalog/secret.h"
#include "http/url.h"

#include <algorithm>
#include <utility>

namespace belfry::api {
namespace {

constexpr int PROVIDER_REQUESTS_MAX = 2;
constexpr uint64_t PROVIDER_BODY_BYTES_MAX = 1 << 20;

using OauthParams = std::vector<std::pair<std::string_view, std::string_view>>;

std::string encode_oauth_params(const OauthParams& params) {
    std::string out;
    for (const auto& [name, value] : params)
        if (!value.empty()) out += fmt::format("{}{}={}", out.empty() ? "" : "&", name, http::percent_encode(value));
    return out;
}

std::string with_oauth_params(const std::string& url, const OauthParams& params) {
    return url + (url.find('?') == std::string::npos ? "?" : "&") + encode_oauth_params(params);
}

bool is_visible_ascii(std::string_view text) {
    return std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

Result<std::string> provider_endpoint(const JsonView& metadata, std::string_view name) {
    std::string url = metadata.string_or(name, "");
    const bool allows_http = metadata.string_or("issuer", "").starts_with("http://");
    if (is_visible_ascii(url) && (url.starts_with("https://") || (allows_http && url.starts_with("http://"))))
        return url;
    return make_error(Code::invalid, "the provider's discovery document has no valid HTTPS URL in {}", name);
}

Result<std::string> read_client_secret(const OidcConfig& config) {
    if (config.client_secret_file.empty()) return std::string(config.client_secret);
    std::string secret = TRY(read_text(config.client_secret_file, 4096).context("oidc.client_secret_file"));
    secret.erase(secret.find_last_not_of(" \t\r\n") + 1);
    return secret;
}

bool needs_userinfo(const Claims& claims, const OidcConfig& config) {
    return claims.values(config.username_claim).empty() ||
           std::ranges::any_of(config.roles, [&](const OidcRoleRule& rule) {
               return claims.values(rule.claim).empty() ||
                      (rule.claim == "email" && claims.values("email_verified").empty());
           });
}

}  // namespace

bool OidcProvider::try_acquire() {
    if (++in_flight_ <= PROVIDER_REQUESTS_MAX) return true;
    release();
    return false;
}

Result<JsonView> OidcProvider::fetch_json(const std::string& url, http::FetchRequest request) {
    const size_t path = std::min(url.find('/', url.find("://") + 3), url.size());
    const http::Url origin = TRY(http::parse_url(url.substr(0, path)));
    if (path < url.size()) request.target = url.substr(path);
    request.headers.emplace_back("Accept", "application/json");
    request.timeout_ms = request.connect_timeout_ms = config_.timeout_ms;
    request.body_bytes_max = PROVIDER_BODY_BYTES_MAX;
    http::ConnectionOptions options;
    options.tls.ca_file = config_.ca_file;
    http::FetchConnection connection(clock_, origin, options, stopped_.fd());
    const Result<http::FetchResponse> response = connection.send(request);
    if (!response.ok())
        return make_error(Code::unavailable, "the identity provider is unreachable: {}", response.error().message);
    Result<JsonView> body = JsonView::parse(response->body);
    if (response->status == 200 && body.ok()) return body;
    // Only the error code is quoted, because a description may echo credentials.
    const bool is_transient = response->status >= 500 || response->status == 429;
    return make_error(is_transient ? Code::unavailable : Code::invalid, "{} returned status {} ({})", url,
                      response->status,
                      body.ok() ? body->string_or("error", "no error code").substr(0, 60) : "not JSON");
}

Result<JsonView> OidcProvider::discover() {
    const std::string base = config_.issuer.substr(0, config_.issuer.find_last_not_of('/') + 1);
    JsonView metadata = TRY(fetch_json(base + "/.well-known/openid-configuration", {}));
    const std::string issuer = metadata.string_or("issuer", "");
    if (issuer != config_.issuer)
        return make_error(Code::invalid, "oidc.issuer is \"{}\", but the provider's issuer is \"{}\"", config_.issuer,
                          issuer);
    return metadata;
}

Result<std::string> OidcProvider::authorization_url(const OidcFlow& flow) {
    const JsonView metadata = TRY(discover());
    const std::string url = TRY(provider_endpoint(metadata, "authorization_endpoint"));
    std::string scope = "openid";
    for (const std::string& name : config_.scopes)
        if (name != "openid") scope += " " + name;
    const catalog::Digest hash = catalog::digest(flow.code_verifier);
    const std::string challenge = encode_base64(std::string(hash.begin(), hash.end()), {.url = true, .padded = false});
    return with_oauth_params(url, {{"response_type", "code"},
                                   {"client_id", config_.client_id},
                                   {"redirect_uri", flow.redirect_uri},
                                   {"scope", scope},
                                   {"state", flow.state},
                                   {"nonce", flow.nonce},
                                   {"code_challenge", challenge},
                                   {"code_challenge_method", "S256"}});
}

Result<JsonView> OidcProvider::request_tokens(const JsonView& metadata, const OidcFlow& flow, const std::string& code) {
    const std::string url = TRY(provider_endpoint(metadata, "token_endpoint"));
    const std::string secret = TRY(read_client_secret(config_));
    OauthParams params = {{"grant_type", "authorization_code"},
                          {"code", code},
                          {"redirect_uri", flow.redirect_uri},
                          {"code_verifier", flow.code_verifier}};
    http::FetchRequest request{.method = "POST"};
    request.headers.emplace_back("Content-Type", "application/x-www-form-urlencoded");
    const std::vector<std::string> methods = claim_values(metadata.get("token_endpoint_auth_methods_supported"));
    if (!secret.empty() && (methods.empty() || std::ranges::count(methods, std::string("client_secret_basic")) > 0)) {
        const std::string pair = http::percent_encode(config_.client_id) + ":" + http::percent_encode(secret);
        request.headers.emplace_back("Authorization", "Basic " + encode_base64(pair));  // RFC 6749, section 2.3.1
    } else {
        params.emplace_back("client_id", config_.client_id);
        params.emplace_back("client_secret", secret);
    }
    const std::string body = encode_oauth_params(params);
    request.body = body;
    return fetch_json(url, std::move(request));
}

Result<OidcProvider::Login> OidcProvider::redeem(const OidcFlow& flow, const std::string& code) {
    const JsonView metadata = TRY(discover());
    const JsonView tokens = TRY(request_tokens(metadata, flow, code));
    const std::string jwks_url = TRY(provider_endpoint(metadata, "jwks_uri"));
    const JsonView jwks = TRY(fetch_json(jwks_url, {}));
    const ExpectedToken expected{
        .issuer = config_.issuer, .client_id = config_.client_id, .nonce = flow.nonce, .now_ms = clock_.now_ms()};
    Login login{.id_token = tokens.string_or("id_token", "")};
    login.claims.id_token = TRY(verify_id_token(login.id_token, jwks, expected));

    const Result<std::string> userinfo_url = provider_endpoint(metadata, "userinfo_endpoint");
    const std::string access_token = tokens.string_or("access_token", "");
    if (!userinfo_url.ok() || !is_visible_ascii(access_token) || !needs_userinfo(login.claims, config_)) return login;
    http::FetchRequest request;
    request.headers.emplace_back("Authorization", "Bearer " + access_token);
    const Result<JsonView> userinfo = fetch_json(*userinfo_url, std::move(request));
    if (!userinfo.ok() && userinfo.error().code == Code::invalid) return login;  // not offered to this client
    if (!userinfo.ok()) return userinfo.error();                                 // an outage must not remove roles
    if (userinfo->string_or("sub", "") != login.claims.id_token.string_or("sub", ""))
        return make_error(Code::invalid, "the userinfo response is about another user");
    login.claims.userinfo = *userinfo;
    return login;
}

Result<std::string> OidcProvider::logout_url(const std::string& return_url, std::string_view id_token) {
    const JsonView metadata = TRY(discover());
    const std::string url = TRY(provider_endpoint(metadata, "end_session_endpoint"));
    return with_oauth_params(
        url, {{"client_id", config_.client_id}, {"id_token_hint", id_token}, {"post_logout_redirect_uri", return_url}});
}

}  // namespace belfry::api
