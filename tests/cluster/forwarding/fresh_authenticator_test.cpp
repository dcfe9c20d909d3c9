#include "cluster/forwarding/fresh_authenticator.h"

#include <doctest/doctest.h>

namespace belfry::cluster {
namespace {

/// Knows one key, and learns of another one by catching up.
struct Keys final : http::Authenticator {
    std::string known = "old";
    Result<http::Identity> authenticate(const http::Request& request) override {
        http::Identity identity;
        if (request.header("x-api-key").empty()) return identity;
        if (request.header("x-api-key") != known) return make_error(Code::invalid, "unknown key");
        identity.role = http::Role::read;
        return identity;
    }
    bool csrf_fits(const http::Request&, const http::Identity&) override { return true; }
};

http::Request request(const std::string& method, const std::string& key) {
    http::Request out;
    out.method = method;
    if (!key.empty()) out.headers["x-api-key"] = key;
    return out;
}

TEST_CASE("a key that another node has made or revoked counts here at once") {
    Keys keys;
    int asked = 0;
    FreshAuthenticator fresh(keys, [&] {
        asked++;
        keys.known = "new";
    });
    CHECK(fresh.authenticate(request("GET", "")).value().role == http::Role::none);
    CHECK(fresh.authenticate(request("POST", "old")).ok());
    CHECK(asked == 0);
    CHECK_FALSE(fresh.authenticate(request("GET", "old")).ok());
    keys.known = "old";
    CHECK(fresh.authenticate(request("POST", "new")).ok());
    CHECK(asked == 2);
    keys.known = "old";
    const Result<http::Identity> scheduled = fresh.authenticate(request("", "old"));
    CHECK(scheduled.ok());
    CHECK_FALSE(fresh.confirm(request("GET", "old"), scheduled).ok());
}

}  // namespace
}  // namespace belfry::cluster
