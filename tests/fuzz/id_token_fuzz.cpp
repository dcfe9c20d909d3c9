// Input: an ID token, a line break, and JSON that serves as both the key set and the claims. No token may be accepted,
// because no nonce is expected.
#include "api/oidc/claims.h"
#include "api/oidc/id_token.h"
#include "catalog/account.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    const std::string_view text(reinterpret_cast<const char*>(input), size);
    const std::string_view token = text.substr(0, text.find('\n'));
    const Result<JsonView> json = JsonView::parse(text.substr(token.size()));
    if (!json.ok()) return 0;
    if (api::verify_id_token(token, *json, {}).ok()) __builtin_trap();
    const api::Claims claims{.id_token = *json};
    static_cast<void>(api::map_roles(claims, {{.claim = "email", .value = "*@a"}, {.claim = "a.b", .value = "c"}}));
    if (!catalog::is_account_name(api::suggested_user_name(claims, {}))) __builtin_trap();
    return 0;
}
