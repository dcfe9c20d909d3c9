#include "s3/options.h"

#include "base/ascii.h"
#include "base/log.h"
#include "base/number.h"
#include "http/connection_config.h"
#include "s3/role_credentials.h"

namespace belfry::s3 {
namespace {

constexpr std::string_view SCHEME = "s3://";
constexpr size_t PREFIX_BYTES_MAX = 800;  // a key has at most 1,024 bytes
constexpr uint64_t ATTEMPTS_MAX = 1'000;

/// Lower-case letters, digits and the characters of `others`.
bool consists_of(std::string_view text, std::string_view others) {
    return std::all_of(text.begin(), text.end(), [others](char c) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || others.find(c) != std::string_view::npos;
    });
}

/// Older buckets and other servers allow more than AWS does today.
bool is_plain_word(std::string_view text) {
    return !text.empty() && text[0] != '.' && consists_of(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ-._");
}

std::string first_set(std::initializer_list<std::string> values) {
    for (const std::string& value : values)
        if (!value.empty()) return value;
    return "";
}

/// The URL is not quoted, because people put credentials into it.
Status read_bucket_url(std::string_view url, Options& out) {
    const std::string_view rest = is_bucket_url(url) ? url.substr(SCHEME.size()) : "";
    out.bucket = rest.substr(0, rest.find('/'));
    if (!is_plain_word(out.bucket))
        return make_error(Code::invalid,
                          "invalid bucket name: the URL must look like s3://bucket/prefix, "
                          "without credentials or a port");
    std::string path(rest.substr(out.bucket.size()));
    if (!path.ends_with('/')) path += '/';
    // Servers and proxies disagree about normalizing such paths.
    for (const std::string_view part : {"//", "/./", "/../", "?"})
        if (path.find(part) != std::string::npos)
            return make_error(Code::invalid, "the prefix in an s3:// URL must not contain \"{}\"", part);
    if (path.size() > PREFIX_BYTES_MAX)
        return make_error(Code::invalid, "the prefix in an s3:// URL is longer than {} bytes", PREFIX_BYTES_MAX);
    out.prefix = path.substr(1);
    return {};
}

Status locate_bucket(const Settings& settings, const Environment& environment, Options& out) {
    const std::string custom =
        first_set({settings.endpoint, environment("AWS_ENDPOINT_URL_S3"), environment("AWS_ENDPOINT_URL")});
    const std::string aws =
        fmt::format("https://s3.{}.amazonaws.com{}", out.region, out.region.starts_with("cn-") ? ".cn" : "");
    // A secret key can contain a slash, which hides it from the URL parser.
    if (custom.find_first_of("@?") != custom.npos)
        return make_error(Code::invalid, "{}: the URL must not contain a user and password, or a query",
                          out.names.endpoint);
    out.bucket_url = TRY(http::parse_url(first_set({custom, aws})).context("{}", out.names.endpoint));
    // A name with dots does not match the wildcard certificate.
    const bool prefers_virtual = custom.empty() && consists_of(out.bucket, "-");
    const std::string addressing = first_set({settings.addressing, prefers_virtual ? "virtual" : "path"});
    if (addressing == "virtual")
        out.bucket_url.host.insert(0, out.bucket + ".");
    else if (addressing == "path")
        out.bucket_url.path += "/" + out.bucket;
    else
        return make_error(Code::invalid, "{} must be path or virtual", out.names.addressing);
    return {};
}

/// In this order: an explicit file or profile, the key variables, the default file, and an IAM role.
Result<CredentialSource> find_credentials(const Settings& settings,
                                          const Options& options,
                                          const Environment& environment) {
    const SettingNames& names = options.names;
    CredentialSource out;
    Credentials variables{.access_key_id = environment("AWS_ACCESS_KEY_ID"),
                          .secret_access_key = environment("AWS_SECRET_ACCESS_KEY"),
                          .session_token = environment("AWS_SESSION_TOKEN")};
    const bool is_explicit = !settings.credentials_file.empty() || !settings.profile.empty();
    if (!is_explicit && variables.access_key_id.empty() != variables.secret_access_key.empty())
        return make_error(Code::invalid, "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together");
    if (!is_explicit && !variables.access_key_id.empty()) {
        out.from_environment = std::move(variables);
        return out;
    }
    out.profile = first_set({settings.profile, environment("AWS_PROFILE"), "default"});
    out.file = first_set({settings.credentials_file, environment("AWS_SHARED_CREDENTIALS_FILE")});
    out.missing_file_hint =
        fmt::format("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or {}", names.credentials_file);
    if (!is_explicit && out.profile == "default") {
        const http::ConnectionOptions sts{{.ca_file = environment("AWS_CA_BUNDLE")}, options.proxy};
        out.role = TRY(RoleCredentials::find({environment, options.region, sts}));
    }
    if (const std::string home = environment("HOME"); out.file.empty() && !home.empty())
        out.file = home + "/.aws/credentials";
    if (out.file.empty() && !out.role)
        return make_error(Code::invalid, "no AWS credentials: {}", out.missing_file_hint);
    return out;
}

}  // namespace

std::string Options::url_of(std::string_view key) const {
    return fmt::format("{}{}/{}{}", SCHEME, bucket, prefix, key);
}

std::string process_variable(const char* name) {
    const char* const value = std::getenv(name);
    return value == nullptr ? "" : value;
}

Result<CredentialSource> default_credentials(const std::string& region) {
    return find_credentials({}, {.region = region, .names = {.credentials_file = "AWS_SHARED_CREDENTIALS_FILE"}},
                            process_variable);
}

bool is_bucket_url(std::string_view text) {
    return text.starts_with(SCHEME);
}

Result<Options> resolve_options(const Settings& settings, const SettingNames& names, const Environment& environment) {
    Options out;
    out.names = names;
    TRY(read_bucket_url(settings.url, out));
    out.region =
        first_set({settings.region, environment("AWS_REGION"), environment("AWS_DEFAULT_REGION"), "us-east-1"});
    if (!is_plain_word(out.region))
        return make_error(Code::invalid, "{} must be a region name such as eu-west-1", names.region);
    TRY(locate_bucket(settings, environment, out));
    out.tls = settings.tls;
    out.proxy = settings.proxy;
    if (!settings.http_config_file.empty()) {
        std::vector<std::string> warnings;
        const http::ConnectionOptions connection =
            TRY(http::load_connection_options(settings.http_config_file, warnings));
        for (const std::string& warning : warnings)
            log_warn("s3", "an HTTP client setting is ignored",
                     {{"file", settings.http_config_file}, {"what", warning}});
        out.tls = connection.tls;
        out.proxy = connection.proxy;
    }
    out.tls.ca_file = first_set({settings.tls.ca_file, out.tls.ca_file, environment("AWS_CA_BUNDLE")});
    out.credentials = TRY(find_credentials(settings, out, environment));
    if (!consists_of(lower(settings.kms_key_id), "-:/_"))
        return make_error(Code::invalid, "the KMS key must be an ID, an ARN or alias/NAME");
    out.kms_key_id = settings.kms_key_id;
    if (const std::string text = environment("AWS_MAX_ATTEMPTS"); !text.empty()) {
        out.attempts_max = parse_uint(text).value_or(0);
        if (out.attempts_max < 1 || out.attempts_max > ATTEMPTS_MAX)
            return make_error(Code::invalid, "AWS_MAX_ATTEMPTS must be an integer from 1 to {}", ATTEMPTS_MAX);
    }
    return out;
}

}  // namespace belfry::s3
