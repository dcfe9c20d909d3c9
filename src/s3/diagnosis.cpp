#include "s3/diagnosis.h"

#include "base/time.h"
#include "s3/xml.h"

namespace belfry::s3 {
namespace {

bool is_one_of(std::string_view code, std::initializer_list<std::string_view> codes) {
    return std::find(codes.begin(), codes.end(), code) != codes.end();
}

std::string describe_skew(const http::FetchResponse& response, int64_t now_ms) {
    const Result<int64_t> server_ms = read_date_ms(response.header("date"), {});
    if (!server_ms.ok()) return "differs from the server's";
    const int64_t ahead_s = (now_ms - *server_ms) / 1000;
    return fmt::format("is {} s {} the server's", std::abs(ahead_s), ahead_s > 0 ? "ahead of" : "behind");
}

}  // namespace

Error diagnose_response(const http::FetchResponse& response,
                        const Options& options,
                        const Credentials& credentials,
                        int64_t now_ms) {
    Result<XmlElement> parsed = parse_xml(response.body);
    const XmlElement body = parsed.ok() && parsed->name == "Error" ? *std::move(parsed) : XmlElement();
    const int status = response.status;
    const std::string code = credentials.quote(body.text_of("Code"));
    const std::string message = credentials.quote(body.text_of("Message"));
    const std::string summary = fmt::format("HTTP {}{}{}", status, code.empty() ? "" : " ", code);
    const std::string detail = message.empty() ? summary : fmt::format("{}: {}", summary, message);
    const SettingNames& names = options.names;

    // CompleteMultipartUpload can fail after it has sent status 200.
    const bool is_transient =
        (status >= 500 && status != 501) || status == 408 || is_throttling(response) ||
        is_one_of(code, {"InternalError", "ServiceUnavailable", "RequestTimeout", "OperationAborted",
                         "ConditionalRequestConflict", "IncompleteBody", "XAmzContentSHA256Mismatch", "BadDigest"});
    if (is_transient) return {Code::unavailable, detail};
    if (status == 412) return make_error(Code::conflict, "the precondition failed ({})", summary);
    if (is_one_of(code, {"NoSuchKey", "NoSuchUpload"})) return make_error(Code::not_found, "not found ({})", summary);
    if (code == "NoSuchBucket")
        return make_error(Code::invalid,
                          "bucket {} does not exist at {} ({}): create it, or check the s3:// URL and {}",
                          options.bucket, options.bucket_url.authority(), summary, names.endpoint);
    if (code == "RequestTimeTooSkewed")
        return make_error(Code::invalid, "clock skew: this machine's clock {} ({}): synchronize the clocks with NTP",
                          describe_skew(response, now_ms), summary);

    const std::string_view region_header = response.header("x-amz-bucket-region");
    const std::string region = credentials.quote(region_header.empty() ? body.text_of("Region") : region_header);
    if (!region.empty() && region != options.region && status != 403)
        return make_error(Code::invalid, "the bucket is in region {}, not {} ({}): set {} to {}", region,
                          options.region, summary, names.region, region);
    if (status / 100 == 3 ||
        is_one_of(code, {"AuthorizationHeaderMalformed", "IllegalLocationConstraintException", "InvalidRegion"}))
        return make_error(Code::invalid, "the bucket is not in region {} at {} ({}): check {} and {}", options.region,
                          options.bucket_url.authority(), detail, names.region, names.endpoint);

    // The messages of these errors may quote the request, so they are left out.
    const std::string source = options.credentials.describe();
    if (code == "InvalidAccessKeyId")
        return make_error(Code::invalid, "the access key ID is unknown ({}): check {}", summary, source);
    if (code == "SignatureDoesNotMatch")
        return make_error(Code::invalid, "the secret access key is wrong ({}): check {}", summary, source);
    if (is_one_of(code, {"ExpiredToken", "InvalidToken", "TokenRefreshRequired"}))
        return make_error(Code::invalid, "the session token is invalid or expired ({}): check {}", summary, source);
    if (status == 401 || status == 403)
        return make_error(Code::invalid, "access denied ({}): check the bucket policy{} and the permissions of {}",
                          detail, options.kms_key_id.empty() ? "" : ", the KMS key " + options.kms_key_id, source);
    if (code.empty())
        return make_error(Code::invalid, "{} did not respond like an S3 server ({}): check {} and {}",
                          options.bucket_url.authority(), summary, names.endpoint, names.addressing);
    return {Code::invalid, detail};
}

bool is_throttling(const http::FetchResponse& response) {
    if (response.status == 429) return true;
    const Result<XmlElement> body = parse_xml(response.body);
    return body.ok() && is_one_of(body->text_of("Code"),
                                  {"SlowDown", "SlowDownRead", "ThrottlingException", "KMS.ThrottlingException"});
}

Error diagnose_connection(const Error& error, const Options& options) {
    const auto mentions = [&error](std::string_view text) { return error.message.find(text) != std::string::npos; };
    const SettingNames& names = options.names;
    // An unreadable CA file is `invalid` or `not_found`.
    const bool is_trust_problem = error.code == Code::invalid || error.code == Code::not_found ||
                                  (mentions(": TLS: ") && (mentions("certificate") || mentions("mismatch")));
    if (is_trust_problem)
        return make_error(Code::invalid, "{}: check {} and {}", error.message, names.ca_file, names.endpoint);
    const bool is_wrong_protocol = error.code == Code::corrupt || mentions("wrong version number");
    return make_error(is_wrong_protocol ? Code::invalid : error.code, "{}: check {}", error.message, names.endpoint);
}

}  // namespace belfry::s3
