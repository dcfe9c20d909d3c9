#include "s3/role_credentials.h"

#include "base/rfc3339.h"

#include <doctest/doctest.h>

namespace belfry::role_credentials_test {
namespace {

using s3::RoleCredentials;

/// Answers in place of the network, so no request leaves the process.
struct Platform {
    std::shared_ptr<RoleCredentials> find(std::map<std::string, std::string> variables) {
        const auto send = [this](const http::Url& server, const http::ConnectionOptions&,
                                 const http::FetchRequest& request) {
            requests.push_back(fmt::format("{} {}{}", request.method, server.authority(), request.target));
            return Result<http::FetchResponse>(respond(request));
        };
        return RoleCredentials::find({.environment = [&](const char* name) { return variables[name]; },
                                      .region = "eu-west-1",
                                      .clock = clock,
                                      .send = send})
            .value();
    }

    [[nodiscard]] http::FetchResponse respond(const http::FetchRequest& request) const {
        if (request.method == "PUT") return {.status = token_status, .body = "session"};
        if (request.target.ends_with("security-credentials/")) return {.status = 200, .body = "role\n"};
        return {
            .status = status,
            .body = fmt::format(
                R"({{"AccessKeyId":"{}","SecretAccessKey":"hush","Token":"hush","Expiration":"2027-01-04T13:00:00Z"}})",
                key_id)};
    }

    ManualClock clock{parse_rfc3339_ms("2027-01-04T12:00:00Z").value()};
    std::vector<std::string> requests;
    std::string key_id = "first";
    int status = 200;
    int token_status = 200;
};

TEST_CASE("a role's credentials are cached, renewed before they expire, and kept while the renewal fails") {
    Platform platform;
    const auto role = platform.find({{"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2/task"}});
    CHECK(platform.requests.empty());
    CHECK(role->load()->access_key_id == "first");
    platform.key_id = "second";
    platform.clock.advance_ms(3'600'000 - RoleCredentials::RENEWAL_MS - 1);
    CHECK(role->load()->access_key_id == "first");
    CHECK(platform.requests == std::vector<std::string>{"GET 169.254.170.2/v2/task"});

    platform.status = 500;
    platform.clock.advance_ms(2);
    for (int attempt = 0; attempt < 3; ++attempt)
        CHECK(role->load()->access_key_id == "first");
    CHECK(platform.requests.size() == 2);
    platform.clock.advance_ms(RoleCredentials::RENEWAL_MS);
    CHECK(role->load().error().code == Code::unavailable);
    platform.status = 200;
    platform.clock.advance_ms(RoleCredentials::RETRY_MS);
    CHECK(role->load()->access_key_id == "second");
}

TEST_CASE("a container's authorization token is not sent in plain text to another host") {
    Platform platform;
    CHECK_FALSE(platform.find({{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://other.test/keys"}})->load().ok());
    CHECK(platform.requests.empty());
    CHECK(platform.find({{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "https://other.test/keys"}})->load().ok());
}

TEST_CASE("instance metadata falls back to version 1 unless that or the service is disabled") {
    const std::pair<std::string, std::string> endpoint = {"AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://imds.test/"};
    Platform platform{.token_status = 404};
    CHECK(platform.find({endpoint})->load().ok());
    CHECK(platform.requests.back() == "GET imds.test/latest/meta-data/iam/security-credentials/role");
    CHECK_FALSE(platform.find({endpoint, {"AWS_EC2_METADATA_V1_DISABLED", "true"}})->load().ok());
    CHECK(platform.find({endpoint, {"AWS_EC2_METADATA_DISABLED", "TRUE"}}) == nullptr);
}

}  // namespace
}  // namespace belfry::role_credentials_test
