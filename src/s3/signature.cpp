#include "s3/signature.h"

#include "base/ascii.h"
#include "base/hex.h"
#include "base/time.h"
#include "http/url.h"
#include "s3/digest.h"

namespace belfry::s3 {
namespace {

constexpr std::string_view ALGORITHM = "AWS4-HMAC-SHA256";

/// Trimmed, with each run of spaces reduced to one.
std::string canonical_value(std::string_view value) {
    std::string out;
    for (const char c : trim_blanks(value))
        if (c != ' ' || !out.ends_with(' ')) out += c;
    return out;
}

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
    const std::string timestamp = format_amz_date(time_ms);
    Pairs headers = request.headers;
    headers.emplace_back("x-amz-content-sha256", request.payload_sha256);
    headers.emplace_back("x-amz-date", timestamp);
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

    const std::string day = timestamp.substr(0, timestamp.find('T'));
    const std::string scope = fmt::format("{}/{}/s3/aws4_request", day, region);
    std::string key = "AWS4" + credentials.secret_access_key;
    for (const std::string_view part : std::array<std::string_view, 4>{day, region, "s3", "aws4_request"})
        key = hmac_sha256(key, part);
    const std::string signature = hex_encode(
        hmac_sha256(key, fmt::format("{}\n{}\n{}\n{}", ALGORITHM, timestamp, scope, sha256_hex(canonical_request))));
    headers.emplace_back("Authorization", fmt::format("{} Credential={}/{}, SignedHeaders={}, Signature={}", ALGORITHM,
                                                      credentials.access_key_id, scope, names, signature));
    return headers;
}

}  // namespace belfry::s3
