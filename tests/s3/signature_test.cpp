#include "s3/signature.h"

#include "base/file.h"
#include "base/json.h"
#include "s3/digest.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::s3;

namespace {

std::string signature_in(const Pairs& headers) {
    const std::string& authorization = headers.back().second;
    return authorization.substr(authorization.rfind('=') + 1);
}

/// https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-header-based-auth.html
Pairs sign_example(const char* method, const char* path, const Pairs& query, const Pairs& headers, const char* body) {
    return sign(
        {.method = method,
         .host = "examplebucket.s3.amazonaws.com",
         .path = encode_path(path),
         .query = encode_query(query),
         .headers = headers,
         .payload_sha256 = sha256_hex(body)},
        {.access_key_id = "AKIAIOSFODNN7EXAMPLE", .secret_access_key = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"},
        "us-east-1", 1'369'353'600'000);
}

Pairs pairs_of(const JsonView& object) {
    Pairs out;
    for (const std::string& name : object.keys())
        out.emplace_back(name, object.string_or(name, ""));
    return out;
}

}  // namespace

TEST_CASE("the four examples in AWS's documentation get their signatures") {
    CHECK(sign_example("GET", "/test.txt", {}, {{"Range", "bytes=0-9"}}, "").back().second ==
          "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, "
          "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, "
          "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
    const Pairs put_headers{{"Date", "Fri, 24 May 2013 00:00:00 GMT"}, {"x-amz-storage-class", "REDUCED_REDUNDANCY"}};
    CHECK(signature_in(sign_example("PUT", "/test$file.text", {}, put_headers, "Welcome to Amazon S3.")) ==
          "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd");
    CHECK(signature_in(sign_example("GET", "/", {{"lifecycle", ""}}, {}, "")) ==
          "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543");
    CHECK(signature_in(sign_example("GET", "/", {{"prefix", "J"}, {"max-keys", "2"}}, {}, "")) ==
          "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

TEST_CASE("awkward keys, queries, headers and session tokens are signed as botocore signs them") {
    const JsonView cases =
        JsonView::parse(read_file(real_file_system(), "tests/golden/s3/signatures.json", 1 << 20).value()).value();
    REQUIRE(cases.size() == 60);
    for (size_t i = 0; i < cases.size(); ++i) {
        const JsonView one = cases.at(i);
        CAPTURE(one.dump());
        const UnsignedRequest request{.method = one.string_or("method", ""),
                                      .host = one.string_or("host", ""),
                                      .path = encode_path(one.string_or("path", "")),
                                      .query = encode_query(pairs_of(one.get("query"))),
                                      .headers = pairs_of(one.get("headers")),
                                      .payload_sha256 = sha256_hex(one.string_or("body", ""))};
        const Credentials credentials{"id", "se/cret+", one.string_or("token", "")};
        CHECK(signature_in(sign(request, credentials, one.string_or("region", ""), 1'798'761'599'999)) ==
              one.string_or("signature", ""));
    }
}
