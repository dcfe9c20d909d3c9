#include "s3/signature.h"

#include "base/ascii.h"
#include "base/hex.h"
#include "base/time.h"
#include "http/url.h"
#include "s3/digest.h"

namespace belfry::s3 {
namespace {

/// Trimmed, with each run of spaces reduced to one.
std::string canonical_value(std::string_view value) {
    std::string out;
    for (const char c : trim_blanks(value))
        if (c != ' ' || !out.ends_with(' ')) out += c;
    return out;
}

class Signer {
  public:
    Signer(const Credentials& credentials, const SignatureScope& scope, int64_t time_ms)
        : timestamp(format_amz_date(time_ms)),
          algorithm(scope.is_google ? "GOOG4-HMAC-SHA256" : "AWS4-HMAC-SHA256"),
          key_((scope.is_google ? "GOOG4" : "AWS4") + credentials.secret_access_key) {
        const std::string day = timestamp.substr(0, timestamp.find('T'));
        for (const std::string_view part : std::array<std::string_view, 4>{
                 day, scope.region, scope.service, scope.is_google ? "goog4_request" : "aws4_request"}) {
            key_ = hmac_sha256(key_, part);
            scope_ += fmt::format("{}{}", scope_.empty() ? "" : "/", part);
        }
        credential = fmt::format("{}/{}", credentials.access_key_id, scope_);
    }

    [[nodiscard]] std::string sign(std::string_view canonical_request) const {
        return hex_encode(hmac_sha256(
            key_, fmt::format("{}\n{}\n{}\n{}", algorithm, timestamp, scope_, sha256_hex(canonical_request))));
    }

    const std::string timestamp;
    const std::string algorithm;
    std::string credential;

  private:
    std::string key_;
    std::string scope_;
};

}  // namespace

std::string encode_path(std::string_view path) {
    std::string out;
    for (size_t slash = path.find('/'); slash != std::string_view::npos; slash = path.find('/')) {
        out += http::percent_encode(path.substr(0, slash)) + "/";
        path.remove_prefix(slash + 1);
    }
    return out + http::percent_encode(path);
}

std::string encode_query(const Pairs& parameters) {
    Pairs encoded;
    for (const auto& [name, value] : parameters)
        encoded.emplace_back(http::percent_encode(name), http::percent_encode(value));
    std::sort(encoded.begin(), encoded.end());
    std::string out;
    for (const auto& [name, value] : encoded)
        out += fmt::format("{}{}={}", out.empty() ? "" : "&", name, value);
    return out;
}

std::string format_amz_date(int64_t time_ms) {
    const DateTime at = date_time_at(time_ms);
    return fmt::format("{:04}{:02}{:02}T{:02}{:02}{:02}Z", at.year, at.month, at.day, at.hour, at.minute, at.second);
}

Pairs sign(const UnsignedRequest& request, const Credentials& credentials, std::string_view region, int64_t time_ms) {
    const Signer signer(credentials, {region, request.is_google ? "storage" : "s3", request.is_google}, time_ms);
    const std::string prefix = request.is_google ? "x-goog-" : "x-amz-";
    Pairs headers = request.headers;
    headers.emplace_back(prefix + "content-sha256", request.payload_sha256);
    headers.emplace_back(prefix + "date", signer.timestamp);
    if (!credentials.session_token.empty()) headers.emplace_back("x-amz-security-token", credentials.session_token);

    std::map<std::string, std::string> canonical{{"host", request.host}};
    for (const auto& [name, value] : headers)
        canonical[lower(name)] = canonical_value(value);
    std::string lines;
    std::string names;
    for (const auto& [name, value] : canonical) {
        lines += fmt::format("{}:{}\n", name, value);
        names += fmt::format("{}{}", names.empty() ? "" : ";", name);
    }
    const std::string canonical_request = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, request.path,
                                                      request.query, lines, names, request.payload_sha256);
    headers.emplace_back("Authorization",
                         fmt::format("{} Credential={}, SignedHeaders={}, Signature={}", signer.algorithm,
                                     signer.credential, names, signer.sign(canonical_request)));
    return headers;
}

std::string presign(std::string_view host,
                    Pairs query,
                    int64_t valid_ms,
                    const Credentials& credentials,
                    const SignatureScope& scope,
                    int64_t time_ms) {
    const Signer signer(credentials, scope, time_ms);
    query.insert(query.end(), {{"X-Amz-Algorithm", signer.algorithm},
                               {"X-Amz-Credential", signer.credential},
                               {"X-Amz-Date", signer.timestamp},
                               {"X-Amz-Expires", std::to_string(valid_ms / 1'000)},
                               {"X-Amz-SignedHeaders", "host"}});
    if (!credentials.session_token.empty()) query.emplace_back("X-Amz-Security-Token", credentials.session_token);
    const std::string encoded = encode_query(query);
    return fmt::format("{}&X-Amz-Signature={}", encoded,
                       signer.sign(fmt::format("GET\n/\n{}\nhost:{}\n\nhost\n{}", encoded, host, sha256_hex(""))));
}

}  // namespace belfry::s3
