#include "api/oidc/claims.h"

#include "base/ascii.h"
#include "catalog/account.h"

#include <algorithm>
#include <set>

namespace belfry::api {
namespace {

constexpr size_t SUGGESTED_NAME_BYTES_MAX = 55;

JsonView find_claim(const JsonView& claims, std::string_view path) {
    const size_t dot = path.find('.');
    if (claims.has(path) || dot == std::string_view::npos) return claims.get(path);  // a name can be a URL
    return find_claim(claims.get(path.substr(0, dot)), path.substr(dot + 1));
}

bool is_email_verified(const Claims& claims) {
    return std::ranges::any_of(
        std::initializer_list<JsonView>{claims.id_token, claims.userinfo}, [&](const JsonView& source) {
            return claim_values(source.get("email")) == claims.values("email") &&
                   claim_values(source.get("email_verified")) == std::vector<std::string>{"true"};
        });
}

bool rule_matches(const OidcRoleRule& rule, const Claims& claims) {
    const bool is_email = rule.claim == "email";
    if (is_email && !is_email_verified(claims)) return false;
    const std::string wanted = is_email ? lower(rule.value) : rule.value;
    return std::ranges::any_of(claims.values(rule.claim), [&](const std::string& sent) {
        const std::string value = is_email ? lower(sent) : sent;
        return wanted.starts_with('*') ? value.ends_with(wanted.substr(1)) : value == wanted;
    });
}

std::string describe_claim(const Claims& claims, const std::string& name) {
    std::string values;
    for (const std::string& value : claims.values(name))
        values += (values.empty() ? "" : ", ") + value;
    // Microsoft Entra ID replaces more than 200 groups with a reference.
    if (values.empty() && claims.id_token.get("_claim_names").has(name))
        return name + " omitted by the provider (groups overage)";
    if (values.empty()) return name + " is missing";
    return fmt::format("{} = {}{}", name, values,
                       name == "email" && !is_email_verified(claims) ? " (not verified)" : "");
}

/// Replaces the letters from U+00C0 to U+017F with their base letters, and drops combining accents.
std::string without_diacritics(std::string_view text) {
    constexpr std::string_view BASE_LETTERS =
        "AAAAAAACEEEEIIIIDNOOOOO_OUUUUYTsaaaaaaaceeeeiiiidnooooo_ouuuuytyAaAaAaCcCcCcCcDdDdEeEeEeEeEeGgGg"
        "GgGgHhHhIiIiIiIiIiIiJjKkkLlLlLlLlLlNnNnNnnNnOoOoOoOoRrRrRrSsSsSsSsTtTtTtUuUuUuUuUuUuWwYyYZzZzZzs";
    std::string out;
    for (size_t i = 0; i < text.size(); ++i) {
        const size_t lead = static_cast<unsigned char>(text[i]);
        if ((lead & 0xE0U) != 0xC0U || i + 1 == text.size()) {
            out += text[i];
            continue;
        }
        const size_t trail = static_cast<unsigned char>(text[++i]);
        const size_t code_point = ((lead & 0x1FU) << 6U) | (trail & 0x3FU);
        if (code_point == 0xDF)
            out += "ss";
        else if (code_point >= 0xC0 && code_point < 0xC0 + BASE_LETTERS.size())
            out += BASE_LETTERS[code_point - 0xC0];
        else if (code_point < 0x300 || code_point > 0x36F)
            out += text.substr(i - 1, 2);
    }
    return out;
}

}  // namespace

std::vector<std::string> claim_values(const JsonView& claim) {
    if (claim.is_null()) return {};
    if (claim.is_object()) return claim.keys();
    if (!claim.is_array()) return {claim.as_string().value_or(claim.dump())};
    std::vector<std::string> out;
    out.reserve(claim.size());
    for (size_t i = 0; i < claim.size(); ++i)
        out.push_back(claim.at(i).as_string().value_or(claim.at(i).dump()));
    return out;
}

std::vector<std::string> Claims::values(std::string_view claim) const {
    const JsonView found = find_claim(id_token, claim);
    return claim_values(found.is_null() ? find_claim(userinfo, claim) : found);
}

Result<RolesByTenant> map_roles(const Claims& claims, const std::vector<OidcRoleRule>& rules) {
    RolesByTenant out;
    std::set<std::string> examined;
    for (const OidcRoleRule& rule : rules) {
        examined.insert(rule.claim);
        if (rule_matches(rule, claims) && std::ranges::count(out[rule.tenant], rule.role) == 0)
            out[rule.tenant].push_back(rule.role);
    }
    if (!out.empty()) return out;
    std::string seen;
    for (const std::string& name : examined)
        seen += (seen.empty() ? "" : "; ") + describe_claim(claims, name);
    return make_error(Code::invalid, "no rule in oidc.roles matches this user: {}", seen);
}

std::string suggested_user_name(const Claims& claims, const OidcConfig& config) {
    for (const std::string_view claim : std::initializer_list<std::string_view>{config.username_claim, "email"}) {
        const std::vector<std::string> values = claims.values(claim);
        if (values.empty()) continue;
        std::string name = values.front().substr(0, SUGGESTED_NAME_BYTES_MAX);
        if (catalog::is_account_name(name)) return name;
    }
    // Neither is valid, so replace the invalid characters.
    for (const std::string_view claim :
         std::initializer_list<std::string_view>{config.username_claim, "email", "sub"}) {
        const std::vector<std::string> values = claims.values(claim);
        if (values.empty()) continue;
        std::string name;
        for (const char c : without_diacritics(values.front()).substr(0, SUGGESTED_NAME_BYTES_MAX)) {
            if (catalog::is_account_name({&c, 1}))
                name += c;
            else if (!name.empty() && name.back() != '_')
                name += '_';
        }
        if (name.ends_with('_')) name.pop_back();
        if (!name.empty()) return name;
    }
    return "user";
}

}  // namespace belfry::api
