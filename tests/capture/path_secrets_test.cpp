#include "capture/path_secrets.h"

#include "support/tracker_rig.h"

#include <doctest/doctest.h>

namespace belfry::capture {
namespace {

TEST_CASE("path secrets: values after a secret word and random tokens are redacted") {
    const std::pair<std::string_view, std::string_view> rows[] = {
        {"/reset/SECRET", "/reset/[token]"},
        {"/verify/123456?next=1", "/verify/[token]?next=1"},
        {"/accounts/reset/MQ/c3k2ab-5f0e/", "/accounts/reset/MQ/[token]/"},
        {"/reset-password/9f86d081884c7d65/form", "/reset-password/[token]/form"},
        {"/confirmEmail/550e8400-e29b-41d4-a716-446655440000", "/confirmEmail/[token]"},
        {"/api/webhooks/12/a1b2c3d4", "/api/webhooks/12/[token]"},
        {"/services/T0AAAAAAA/B0BBBBBBB/abcdefghij0123", "/services/T0AAAAAAA/B0BBBBBBB/[token]"},
        {"/s/xYzAbCdEfGh1IjKlMnOpQr", "/s/[token]"},
        {"/token/a1b2c3d4...", "/token/[token]..."},
        {"api.telegram.org/bot123456:AAH-x/getMe", "api.telegram.org/bot123456:[token]/getMe"},
        {R"({"Referer":"https://a.example/invite/a1b2c3","Location":"/hooks/a1b2c3"})",
         R"({"Referer":"https://a.example/invite/[token]","Location":"/hooks/[token]"})"},
    };
    for (const auto& [text, expected] : rows) {
        CHECK(redact_path_secrets(text).value_or("") == expected);
        CHECK_FALSE(redact_path_secrets(expected).has_value());
    }
}

TEST_CASE("path secrets: routes and resource IDs are kept") {
    for (const std::string_view text :
         {"/", "//", "://", "/password/reset/confirm", "/oauth/token/accessToken", "/keys/jwks.json", "/verify/oauth2",
          "/sessions/42", "/rpc/ListS3BucketsByAccountId", "/GetOAuth2TokenByUserId",
          "/users/550e8400-e29b-41d4-a716-446655440000", "/orders/01ARZ3NDEKTSV4RRFFQ69G5FAV", "/monkeys/1234567",
          "/assets/vendor-react-dom-BxK3j9aZ.js", "/auth.v1.TokenService/GetV2TokenByID",
          "/iam.Roles/ListAWSIAMRolesForEC2Instance", "https://token.example/1234567", "text/xYzAbCdEfGh1IjKlMnOpQr"}) {
        CAPTURE(text);
        CHECK_FALSE(redact_path_secrets(text).has_value());
    }
}

TEST_CASE("path secrets: neither rows nor service metrics have them") {
    tests::TrackerRig rig;
    for (const std::string start : {"GET /reset/SECRET", "CONNECT ann:SECRET@proxy:443"})
        rig.play_all({tests::from_client(start + " HTTP/1.1\r\n\r\n"),
                      tests::from_server("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n")});
    CHECK(rig.take_text({"req_path"}) == "/reset/[token]; proxy:443");
    CHECK(rig.requests == std::vector<std::string>{"GET  /reset/[token] false", "CONNECT  proxy:443 false"});
}

}  // namespace
}  // namespace belfry::capture
