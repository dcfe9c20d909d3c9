#include "api/oidc/id_token.h"

#include "api/oidc/claims.h"
#include "api/oidc/signature.h"
#include "base/base64.h"
#include "catalog/secret.h"

#include <algorithm>

namespace belfry::api {
namespace {

constexpr double CLOCK_SKEW_S = 60;

std::string decode_jwt_part(std::string_view part) {
    return decode_base64(part, {.standard = false, .url = true}).value_or("");
}

Status check_jwt_signature(const JsonView& header, std::string_view token, const JsonView& jwks) {
    const std::string algorithm = header.string_or("alg", "");
    if (!is_signature_algorithm(algorithm))
        return make_error(Code::invalid, "the ID token's algorithm \"{}\" is not accepted; use RS256 or ES256",
                          algorithm.substr(0, 20));
    if (header.has("crit")) return make_error(Code::invalid, "the ID token has unsupported critical headers");
    const size_t dot = token.rfind('.');
    const std::string signature = decode_jwt_part(token.substr(dot + 1));
    const std::string key_id = header.string_or("kid", "");
    const JsonView keys = jwks.get("keys");
    for (size_t i = 0; i < keys.size(); ++i) {
        if (!key_id.empty() && keys.at(i).string_or("kid", "") != key_id) continue;
        if (verify_signature({.algorithm = algorithm, .text = token.substr(0, dot), .signature = signature},
                             keys.at(i)))
            return {};
    }
    return make_error(Code::invalid, "the ID token's signature matches none of the provider's keys");
}

Status check_jwt_claims(const JsonView& claims, const ExpectedToken& expected) {
    if (claims.string_or("iss", "") != expected.issuer)
        return make_error(Code::invalid, "the ID token is from another issuer");
    const std::vector<std::string> audience = claim_values(claims.get("aud"));
    const bool needs_party = audience.size() > 1 || claims.has("azp");
    if (std::ranges::count(audience, expected.client_id) == 0 ||
        (needs_party && claims.string_or("azp", "") != expected.client_id))
        return make_error(Code::invalid, "the ID token was issued for another client");
    const double now_s = static_cast<double>(expected.now_ms) / 1000;
    if (claims.double_or("exp", 0) + CLOCK_SKEW_S <= now_s)
        return make_error(Code::invalid, "the ID token has expired; check the clocks of Belfry and the provider");
    if (std::max(claims.double_or("nbf", 0), claims.double_or("iat", 0)) - CLOCK_SKEW_S > now_s)
        return make_error(Code::invalid, "the ID token is not valid yet; check the clocks of Belfry and the provider");
    if (!catalog::secrets_equal(claims.string_or("nonce", ""), expected.nonce))
        return make_error(Code::invalid, "the ID token's nonce belongs to another login");
    if (claims.string_or("sub", "").empty()) return make_error(Code::invalid, "the ID token has no subject");
    return {};
}

}  // namespace

Result<JsonView> verify_id_token(std::string_view token, const JsonView& jwks, const ExpectedToken& expected) {
    if (std::ranges::count(token, '.') != 2)
        return make_error(Code::invalid, "the ID token is missing, encrypted or not a JWT");
    const size_t first = token.find('.');
    const Result<JsonView> header = JsonView::parse(decode_jwt_part(token.substr(0, first)));
    Result<JsonView> claims = JsonView::parse(decode_jwt_part(token.substr(first + 1, token.rfind('.') - first - 1)));
    if (!header.ok() || !claims.ok()) return make_error(Code::invalid, "the ID token is malformed");
    TRY(check_jwt_signature(*header, token, jwks));
    TRY(check_jwt_claims(*claims, expected));
    return claims;
}

}  // namespace belfry::api
