#include "s3/credentials.h"

#include "base/ascii.h"
#include "base/text.h"
#include "s3/role_credentials.h"

namespace belfry::s3 {
namespace {

constexpr uint64_t CREDENTIALS_BYTES_MAX = 1 << 20;

/// A line break would end the header that carries the value.
bool has_control_character(std::string_view text) {
    return std::any_of(text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < ' '; });
}

bool uses_role(const CredentialSource& source) {
    if (!source.role) return false;
    const Result<std::string> text = read_text(source.file, CREDENTIALS_BYTES_MAX);
    return !text.ok() || !parse_credentials(*text, source.profile).ok();
}

}  // namespace

std::string Credentials::redact(std::string text) const {
    constexpr std::string_view MASK = "***";
    for (const std::string* secret : {&session_token, &secret_access_key, &access_key_id}) {
        if (secret->empty()) continue;
        for (size_t at = text.find(*secret); at != std::string::npos; at = text.find(*secret, at + MASK.size()))
            text.replace(at, secret->size(), MASK);
    }
    return text;
}

std::string Credentials::quote(std::string_view text) const {
    constexpr size_t QUOTED_BYTES_MAX = 300;
    std::string out = redact(std::string(text)).substr(0, QUOTED_BYTES_MAX);
    for (char& c : out)
        if (c < ' ' || c > '~') c = '?';
    while (out.ends_with('.'))
        out.pop_back();
    return out;
}

Result<Credentials> CredentialSource::load() const {
    Credentials out;
    if (from_environment) {
        out = *from_environment;
    } else if (uses_role(*this)) {
        Result<Credentials> loaded = role->load();
        if (!loaded.ok() && loaded.error().code == Code::invalid)
            return make_error(
                Code::invalid, "no AWS credentials: {}; {}", loaded.error().message,
                role->is_configured() ? "check the role's trust policy and the token" : missing_file_hint);
        out = TRY(std::move(loaded));
    } else {
        const Result<std::string> text = read_text(file, CREDENTIALS_BYTES_MAX);
        if (!text.ok())
            return make_error(Code::invalid, "no AWS credentials: {}; {}", text.error().message, missing_file_hint);
        out = TRY(parse_credentials(*text, profile).context("S3 credentials file {}", file));
    }
    if (has_control_character(out.access_key_id + out.secret_access_key + out.session_token))
        return make_error(Code::invalid, "the S3 credentials contain a line break or control character: check {}",
                          describe());
    return out;
}

std::string CredentialSource::describe() const {
    if (!from_environment && uses_role(*this)) return role->describe();
    if (!from_environment) return fmt::format("profile [{}] in {}", profile, file);
    return from_environment->session_token.empty() ? "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
                                                   : "AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN";
}

Result<Credentials> parse_credentials(std::string_view text, std::string_view profile) {
    Credentials out;
    bool is_in_profile = false;
    bool has_profile = false;
    while (!text.empty()) {
        const size_t end = std::min(text.find_first_of("\r\n"), text.size());
        const std::string_view line = trim_blanks(text.substr(0, end));
        text.remove_prefix(std::min(end + 1, text.size()));
        if (line.starts_with('[')) {
            is_in_profile = trim_blanks(line.substr(1, line.find(']') - 1)) == profile;
            has_profile = has_profile || is_in_profile;
            continue;
        }
        const size_t equals = line.find('=');
        if (!is_in_profile || equals == std::string_view::npos) continue;
        const std::string name = lower(trim_blanks(line.substr(0, equals)));
        const std::string_view value = trim_blanks(line.substr(equals + 1));
        if (name == "aws_access_key_id") out.access_key_id = value;
        if (name == "aws_secret_access_key") out.secret_access_key = value;
        if (name == "aws_session_token") out.session_token = value;
    }
    if (!has_profile) return make_error(Code::invalid, "profile [{}] is missing", profile);
    if (out.access_key_id.empty() || out.secret_access_key.empty())
        return make_error(Code::invalid, "profile [{}] needs aws_access_key_id and aws_secret_access_key", profile);
    return out;
}

}  // namespace belfry::s3
