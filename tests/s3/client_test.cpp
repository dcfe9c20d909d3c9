#include "s3/client.h"

#include "base/ascii.h"
#include "s3/diagnosis.h"
#include "support/memory_bucket.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::s3;
using tests::MemoryBucket;

namespace {

/// The first requests get these responses.
MemoryBucket::Fault respond_first(std::deque<http::FetchResponse> responses) {
    return [responses = std::move(responses)](const http::FetchRequest&) mutable -> std::optional<http::FetchResponse> {
        if (responses.empty()) return std::nullopt;
        http::FetchResponse next = std::move(responses.front());
        responses.pop_front();
        return next;
    };
}

}  // namespace

TEST_CASE("transient S3 failures are retried with exponential backoff") {
    MemoryBucket bucket;
    bucket.fault = respond_first({MemoryBucket::error(503, "SlowDown"),
                                  {.status = 502, .body = "<html>"},
                                  MemoryBucket::error(400, "RequestTimeout"),
                                  MemoryBucket::error(409, "ConditionalRequestConflict"),
                                  {.status = 429}});
    CHECK(bucket.client().put("k", "v").ok());
    REQUIRE(bucket.pauses_ms.size() == 5);
    for (size_t i = 0; i < 5; ++i) {
        CHECK(bucket.pauses_ms[i] >= 50 << i);
        CHECK(bucket.pauses_ms[i] <= 100 << i);
    }
}

TEST_CASE("S3 retries end after the last attempt") {
    MemoryBucket bucket;
    bucket.fault = [](const auto&) { return MemoryBucket::error(503, "SlowDown"); };
    const Error error = bucket.client().put("k", "v").error();
    CHECK(error.code == Code::unavailable);
    CHECK(error.message == "upload s3://bucket/k: failed after 10 attempts: HTTP 503 SlowDown");
    CHECK(bucket.requests.size() == 10);
    CHECK(bucket.pauses_ms.back() <= 10'000);
}

TEST_CASE("a rejected S3 request is not retried, names the setting, and shows no credentials") {
    const std::string echo =
        "<Message>hush-id hush-secret hush-token\x1b</Message><AWSAccessKeyId>hush-id</AWSAccessKeyId>";
    http::FetchResponse skewed = MemoryBucket::error(403, "RequestTimeTooSkewed", echo);
    skewed.headers = {{"date", "Mon, 28 Dec 2026 02:47:46 GMT"}};
    const std::vector<std::pair<http::FetchResponse, std::string>> cases{
        {MemoryBucket::error(403, "InvalidAccessKeyId", echo), "check AWS_ACCESS_KEY_ID"},
        {MemoryBucket::error(403, "SignatureDoesNotMatch", echo), "the secret access key is wrong"},
        {MemoryBucket::error(400, "ExpiredToken", echo), "AWS_SESSION_TOKEN"},
        {MemoryBucket::error(403, "AccessDenied", echo), "*** *** ***?): check the bucket policy"},
        {MemoryBucket::error(404, "NoSuchBucket", echo), "bucket bucket does not exist"},
        {MemoryBucket::error(400, "AuthorizationHeaderMalformed", echo + "<Region>eu-west-1</Region>"),
         "set the region to eu-west-1"},
        {{.status = 301, .headers = {{"x-amz-bucket-region", "eu-west-2"}}}, "set the region to eu-west-2"},
        {MemoryBucket::error(301, "PermanentRedirect", echo), "check the region and the endpoint"},
        {skewed, "clock is 3600 s ahead of the server's"},
        {MemoryBucket::error(501, "NotImplemented", echo), "HTTP 501 NotImplemented"},
        {{.status = 404, .body = "hush-id"}, "check the endpoint"},
        {{.status = 200, .body = "<html>Log in</html>"}, "check the endpoint"}};
    for (const auto& [response, advice] : cases) {
        MemoryBucket bucket;
        bucket.fault = respond_first({response});
        const Error error = bucket.client().put("k", "v").error();
        CAPTURE(error.message);
        CHECK(error.code == Code::invalid);
        CHECK(error.message.find(advice) != std::string::npos);
        CHECK(error.message.find("hush") == std::string::npos);
        CHECK(bucket.requests.size() == 1);
    }
}

TEST_CASE("an untrusted certificate is permanent, and a broken handshake is transient") {
    const Options options = MemoryBucket::options();
    const Error untrusted = diagnose_connection({Code::unavailable, "h: TLS: self-signed certificate"}, options);
    CHECK(untrusted.code == Code::invalid);
    CHECK(untrusted.message.find("the CA file") != std::string::npos);
    CHECK(may_pass(diagnose_connection({Code::unavailable, "h: TLS: the connection closed"}, options).code));
}

TEST_CASE("a broken download resumes where it stopped, unless the object was replaced") {
    MemoryBucket bucket;
    bucket.objects["k"].content = "0123456789";
    bucket.download_bytes_max = 3;
    Client client = bucket.client();
    CHECK(client.read("k", 10)->content == "0123456789");
    CHECK(bucket.requests.size() == 4);
    std::string got;
    const auto append = [&](std::string_view part) {
        got += part;
        return Status();
    };
    CHECK(client.get("k", {.offset = 1, .bytes = 7}, append).ok());
    CHECK(got == "1234567");

    const auto replace = [&](std::string_view) {
        bucket.objects["k"].content.push_back('x');
        return Status();
    };
    bucket.objects["k"].content.reserve(100);
    CHECK(client.get("k", {}, replace).error().code == Code::conflict);
}

TEST_CASE("an error of a download's receiver is returned without a retry") {
    MemoryBucket bucket;
    bucket.objects["k"].content = "v";
    const auto full = [](std::string_view) { return Status(Error(Code::try_again, "disk full")); };
    CHECK(bucket.client().get("k", {}, full).error().message == "download s3://bucket/k: disk full");
    CHECK(bucket.requests.size() == 1);
}

TEST_CASE("a server that ignores a range is an error") {
    MemoryBucket bucket;
    const auto whole = [](const http::FetchRequest& request) -> Result<http::FetchResponse> {
        TRY(request.check_head({.status = 200}));
        return http::FetchResponse{.status = 200};
    };
    Client client(MemoryBucket::options(), bucket.clock, {.send = whole});
    CHECK(client.get("k", {.offset = 5}, [](std::string_view) { return Status(); }).error().code == Code::corrupt);
}

TEST_CASE("a multipart upload retries an error inside status 200, and is aborted when it fails") {
    const tests::TempDir dir;
    const auto file = real_file_system().open(dir.file("f"), OpenMode::create_empty).value();
    write_all(*file, "0123456789", 0).value();
    Options options = MemoryBucket::options();
    options.part_bytes = 4;
    for (const std::string code : {"InternalError", "InvalidPart"}) {
        MemoryBucket bucket;
        bucket.fault = [&](const http::FetchRequest&) -> std::optional<http::FetchResponse> {
            if (bucket.requests.size() != 5) return std::nullopt;  // after the creation and three parts
            return MemoryBucket::error(200, code);
        };
        const bool is_transient = code == "InternalError";
        CHECK(bucket.client(options).put_file("k", *file).ok() == is_transient);
        CHECK(bucket.objects.contains("k") == is_transient);
        CHECK(bucket.uploads.empty());
    }
}

TEST_CASE("conditional writes are verified both ways, with or without the quotes of ETags") {
    MemoryBucket bucket;
    SUBCASE("quoted") {}
    SUBCASE("unquoted") {
        bucket.wants_unquoted_etags = true;
    }
    Client client = bucket.client();
    REQUIRE(client.verify_conditional_writes("probe").ok());
    const std::string etag = client.put("state", "1").value();
    CHECK(client.put("state", "2", {.if_match = etag}).ok());
    CHECK(client.put("state", "3", {.if_match = etag}).error().code == Code::conflict);
    CHECK(bucket.objects.at("state").content == "2");
}

TEST_CASE("a bucket fails the verification if it rejects every If-Match, or ignores an unquoted one") {
    MemoryBucket bucket;
    bool ignores_unquoted = false;
    SUBCASE("rejects") {}
    SUBCASE("ignores") {
        ignores_unquoted = true;
    }
    bucket.fault = [&](const http::FetchRequest& request) -> std::optional<http::FetchResponse> {
        for (const auto& [name, value] : request.headers) {
            if (lower(name) != "if-match") continue;
            if (value.starts_with('"') || !ignores_unquoted) return MemoryBucket::error(412, "PreconditionFailed");
            return http::FetchResponse{.status = 200, .headers = {{"etag", "\"1\""}}};
        }
        return std::nullopt;
    };
    const Status verified = bucket.client().verify_conditional_writes("probe");
    REQUIRE_FALSE(verified.ok());
    CHECK(verified.error().code == Code::invalid);
    CHECK(verified.error().message.find(ignores_unquoted ? "ignores If-Match" : "rejects a correct") !=
          std::string::npos);
}
