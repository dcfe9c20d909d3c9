#include "s3/options.h"

#include "base/file.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::s3;

namespace {

Result<Options> resolve_with(const Settings& settings, std::map<std::string, std::string> variables = {}) {
    variables.emplace("HOME", "/home/ann");
    return resolve_options(settings, {}, [&](const char* name) { return variables[name]; });
}

std::string address_of(const Settings& settings, const std::map<std::string, std::string>& variables = {}) {
    const http::Url url = resolve_with(settings, variables).value().bucket_url;
    return url.scheme + "://" + url.authority() + url.path;
}

}  // namespace

TEST_CASE("Amazon S3 is addressed by host name, and other servers by path") {
    CHECK(address_of({.url = "s3://logs/a"}) == "https://logs.s3.us-east-1.amazonaws.com");
    CHECK(address_of({.url = "s3://a.b", .region = "eu-west-1"}) == "https://s3.eu-west-1.amazonaws.com/a.b");
    CHECK(address_of({.url = "s3://logs"}, {{"AWS_REGION", "cn-north-1"}}) ==
          "https://logs.s3.cn-north-1.amazonaws.com.cn");
    CHECK(address_of({.url = "s3://logs", .endpoint = "http://s3.test:9/x/"}) == "http://s3.test:9/x/logs");
    CHECK(address_of({.url = "s3://logs", .endpoint = "http://s3.test", .addressing = "virtual"}) ==
          "http://logs.s3.test");
    CHECK(address_of({.url = "s3://logs"},
                     {{"AWS_ENDPOINT_URL", "http://all"}, {"AWS_ENDPOINT_URL_S3", "http://s3"}}) == "http://s3/logs");
}

TEST_CASE("a prefix is a directory, with or without its last slash") {
    CHECK(resolve_with({.url = "s3://b"})->prefix.empty());
    CHECK(resolve_with({.url = "s3://b/"})->prefix.empty());
    CHECK(resolve_with({.url = "s3://b/x/y"})->url_of("k") == "s3://b/x/y/k");
    CHECK(resolve_with({.url = "s3://b/x/y/"})->url_of("k") == "s3://b/x/y/k");
}

TEST_CASE("invalid S3 settings are rejected without quoting credentials") {
    for (const Settings& bad : std::vector<Settings>{{.url = "s3://"},
                                                     {.url = "s3://id:hush@b/x"},
                                                     {.url = "s3://b/x/../y"},
                                                     {.url = "s3://b//x"},
                                                     {.url = "s3://b", .endpoint = "http://id:hush@host"},
                                                     {.url = "s3://b", .endpoint = "host:9000"},
                                                     {.url = "s3://b", .region = "x/y"},
                                                     {.url = "s3://b", .addressing = "dns"}}) {
        CAPTURE(bad.url);
        CHECK(resolve_with(bad).error().message.find("hush") == std::string::npos);
    }
    CHECK_FALSE(resolve_with({.url = "s3://b"}, {{"AWS_ACCESS_KEY_ID", "id"}}).ok());
    CHECK_FALSE(resolve_with({.url = "s3://b"}, {{"AWS_MAX_ATTEMPTS", "0"}}).ok());
}

TEST_CASE("an explicit credentials file wins over the environment, which wins over the default file") {
    const std::map<std::string, std::string> keys{{"AWS_ACCESS_KEY_ID", "id"}, {"AWS_SECRET_ACCESS_KEY", "hush"}};
    CHECK(resolve_with({.url = "s3://b", .credentials_file = "/f"}, keys)->credentials.describe() ==
          "profile [default] in /f");
    CHECK(resolve_with({.url = "s3://b"}, keys)->credentials.load()->secret_access_key == "hush");
    CHECK(resolve_with({.url = "s3://b"}, {{"AWS_PROFILE", "ops"}})->credentials.describe() ==
          "profile [ops] in /home/ann/.aws/credentials");
}

TEST_CASE("a credentials file is read again for each request") {
    const tests::TempDir dir;
    const CredentialSource source{.file = dir.file("credentials"), .profile = "ops"};
    CHECK(source.load().error().code == Code::invalid);
    for (const std::string secret : {"first", "second=="}) {
        const std::string text =
            "[ops]\r\n# aws_access_key_id = old\r\naws_access_key_id=id\r\naws_secret_access_key = " + secret +
            " \r\naws_session_token = t\r\n[default]\naws_secret_access_key = other\n";
        REQUIRE(write_file_atomically(real_file_system(), source.file, text).ok());
        CHECK(source.load()->access_key_id == "id");
        CHECK(source.load()->secret_access_key == secret);
        CHECK(source.load()->session_token == "t");
    }
    CHECK(parse_credentials("hush", "default").error().message == "profile [default] is missing");
    CHECK_FALSE(parse_credentials("[default]\naws_access_key_id = id", "default").ok());
    CHECK_FALSE(CredentialSource{.from_environment = Credentials{"id", "hush\n", ""}}.load().ok());
}
