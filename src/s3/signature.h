#pragma once

#include "s3/credentials.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::s3 {

// AWS Signature Version 4 with a signed payload:
// https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-header-based-auth.html

using Pairs = std::vector<std::pair<std::string, std::string>>;

/// Percent-encodes each segment of a path. S3 neither normalizes a path nor encodes it twice.
[[nodiscard]] std::string encode_path(std::string_view path);
/// The canonical query string, which is also what is sent.
[[nodiscard]] std::string encode_query(const Pairs& parameters);
/// "20130524T000000Z"
[[nodiscard]] std::string format_amz_date(int64_t time_ms);

struct UnsignedRequest {
    std::string method;
    std::string host;   // the Host header
    std::string path;   // of `encode_path`
    std::string query;  // of `encode_query`
    Pairs headers;      // unique names; all are signed
    std::string payload_sha256;
    bool is_google = false;  // GOOG4, for `x-goog-` headers, which Cloud Storage does not accept beside `x-amz-` ones
};

struct SignatureScope {
    std::string_view region;
    std::string_view service = "s3";
    bool is_google = false;
};

/// The headers to send, except Host: those of the request, the `x-amz-` headers of the signature, and Authorization.
[[nodiscard]] Pairs sign(const UnsignedRequest& request,
                         const Credentials& credentials,
                         std::string_view region,
                         int64_t time_ms);
/// The signed query string of a GET of `/`.
[[nodiscard]] std::string presign(std::string_view host,
                                  Pairs query,
                                  int64_t valid_ms,
                                  const Credentials& credentials,
                                  const SignatureScope& scope,
                                  int64_t time_ms);

}  // namespace belfry::s3
