#include "s3/role_credentials.h"

#include "base/ascii.h"
#include "base/json.h"
#include "base/rfc3339.h"
#include "base/text.h"
#include "net/address.h"
#include "s3/signature.h"
#include "s3/xml.h"

namespace belfry::s3 {
namespace {

constexpr uint64_t ROLE_DOCUMENT_BYTES_MAX = 1 << 20;
constexpr int64_t ROLE_TIMEOUT_MS = 5'000;
constexpr int64_t METADATA_TIMEOUT_MS = 1'000;  // outside EC2, nothing responds
constexpr const char* ECS_HOST = "169.254.170.2";

Result<std::string> read_token(const std::string& path) {
    const std::string text = TRY(read_text(path, ROLE_DOCUMENT_BYTES_MAX));
    std::string token(trim_blanks(text.substr(0, text.find_last_not_of("\r\n") + 1)));
    if (token.find_first_of("\r\n") != token.npos) return make_error(Code::invalid, "{} has several lines", path);
    return token;
}

Error status_error(const http::FetchResponse& response, std::string_view detail = "") {
    const bool is_transient = response.status >= 500 || response.status == 429;
    return make_error(is_transient ? Code::unavailable : Code::invalid, "HTTP {}{}{}", response.status,
                      detail.empty() ? "" : " ", detail);
}

Result<std::string> body_of(http::FetchResponse response) {
    if (response.status != 200) return status_error(response);
    return std::move(response.body);
}

const XmlElement& child_of(const XmlElement& parent, std::string_view name) {
    static const XmlElement NONE;
    const auto found = std::ranges::find(parent.children, name, &XmlElement::name);
    return found == parent.children.end() ? NONE : *found;
}

/// AWS sends the authorization token without TLS only to these.
bool is_container_host(const std::string& host) {
    return host == ECS_HOST || host == "169.254.170.23" || host == "fd00:ec2::23" || host == "localhost" ||
           net::is_loopback_host(host);
}

}  // namespace

Status RoleCredentials::set_endpoint(const std::string& url, std::string_view variable) {
    const size_t path = std::min(url.find('/', url.find("://") + 3), url.size());
    server_ = TRY(http::parse_url(url.substr(0, path)).context("{}", variable));
    target_ = path == url.size() ? "/" : url.substr(path);
    return {};
}

Result<std::shared_ptr<RoleCredentials>> RoleCredentials::find(Parts parts) {
    const Environment variable = std::exchange(parts.environment, nullptr);
    const auto first_of = [&](const char* name, const std::string& fallback) {
        return variable(name).empty() ? fallback : variable(name);
    };
    std::shared_ptr<RoleCredentials> out(new RoleCredentials(std::move(parts)));
    const std::string relative = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    const std::string container = relative.empty() ? variable("AWS_CONTAINER_CREDENTIALS_FULL_URI")
                                                   : fmt::format("http://{}{}", ECS_HOST, relative);
    if (!variable("AWS_WEB_IDENTITY_TOKEN_FILE").empty()) {
        const std::string& region = out->parts_.region;
        const std::string sts =
            fmt::format("https://sts.{}.amazonaws.com{}", region, region.starts_with("cn-") ? ".cn" : "");
        out->source_ = Source::web_identity;
        out->token_file_ = variable("AWS_WEB_IDENTITY_TOKEN_FILE");
        out->role_arn_ = variable("AWS_ROLE_ARN");
        out->session_name_ = first_of("AWS_ROLE_SESSION_NAME", "belfry");
        TRY(out->set_endpoint(first_of("AWS_ENDPOINT_URL_STS", first_of("AWS_ENDPOINT_URL", sts)),
                              "AWS_ENDPOINT_URL_STS"));
    } else if (!container.empty()) {
        out->source_ = Source::container;
        out->token_file_ = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
        out->token_ = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
        TRY(out->set_endpoint(container, "AWS_CONTAINER_CREDENTIALS_FULL_URI"));
    } else {
        const char* const name = "AWS_EC2_METADATA_SERVICE_ENDPOINT";
        const bool is_undetected = variable(name).empty() && std::getenv("BELFRY_NO_HOST_DETECTION") != nullptr;
        if (is_undetected || lower(variable("AWS_EC2_METADATA_DISABLED")) == "true")
            return std::shared_ptr<RoleCredentials>();
        const bool is_ipv6 = lower(variable("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE")) == "ipv6";
        out->allows_imds_v1_ = lower(variable("AWS_EC2_METADATA_V1_DISABLED")) != "true";
        TRY(out->set_endpoint(first_of(name, is_ipv6 ? "http://[fd00:ec2::254]" : "http://169.254.169.254"), name));
    }
    return out;
}

std::string RoleCredentials::describe() const {
    if (source_ == Source::web_identity) return fmt::format("the role {} (AWS_ROLE_ARN)", role_arn_);
    return fmt::format("the {} role from {}", source_ == Source::container ? "container's" : "instance",
                       server_.authority());
}

Result<http::FetchResponse> RoleCredentials::send(http::FetchRequest request) const {
    const http::ConnectionOptions direct{.tls = {}, .proxy = {.environment = http::ProxyEnvironment::ignored}};
    const http::ConnectionOptions& how = source_ == Source::web_identity ? parts_.sts_connection : direct;
    request.timeout_ms = source_ == Source::instance ? METADATA_TIMEOUT_MS : ROLE_TIMEOUT_MS;
    request.connect_timeout_ms = request.timeout_ms;
    request.body_bytes_max = ROLE_DOCUMENT_BYTES_MAX;
    if (parts_.send) return parts_.send(server_, how, request);
    return http::FetchConnection(system_clock(), server_, how).send(request);
}

Result<RoleCredentials::Lease> RoleCredentials::assume_role() const {
    if (role_arn_.empty()) return make_error(Code::invalid, "AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN");
    const std::string token = TRY(read_token(token_file_).context("AWS_WEB_IDENTITY_TOKEN_FILE"));
    const std::string form = encode_query({{"Action", "AssumeRoleWithWebIdentity"},
                                           {"Version", "2011-06-15"},
                                           {"RoleArn", role_arn_},
                                           {"RoleSessionName", session_name_},
                                           {"WebIdentityToken", token}});
    const http::FetchResponse response = TRY(send({.method = "POST",
                                                   .target = target_,
                                                   .headers = {{"Content-Type", "application/x-www-form-urlencoded"}},
                                                   .body = form}));
    Result<XmlElement> parsed = parse_xml(response.body);
    const XmlElement root = parsed.ok() ? *std::move(parsed) : XmlElement();
    if (response.status != 200) {
        const XmlElement& error = root.name == "Error" ? root : child_of(root, "Error");
        const std::string detail = fmt::format("{} {}", error.text_of("Code"), error.text_of("Message"));
        return status_error(response, Credentials{.session_token = token}.quote(trim_blanks(detail)));
    }
    const XmlElement& found = child_of(child_of(root, "AssumeRoleWithWebIdentityResult"), "Credentials");
    return Lease{{std::string(found.text_of("AccessKeyId")), std::string(found.text_of("SecretAccessKey")),
                  std::string(found.text_of("SessionToken"))},
                 parse_rfc3339_ms(found.text_of("Expiration")).value_or(INT64_MAX)};
}

Result<std::string> RoleCredentials::read_container_document() const {
    if (server_.scheme != "https" && !is_container_host(server_.host))
        return make_error(Code::invalid,
                          "AWS_CONTAINER_CREDENTIALS_FULL_URI must use HTTPS, loopback, or the address of ECS or EKS");
    const std::string token =
        token_file_.empty() ? token_ : TRY(read_token(token_file_).context("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"));
    if (token.find_first_of("\r\n") != token.npos)
        return make_error(Code::invalid, "AWS_CONTAINER_AUTHORIZATION_TOKEN contains a line break");
    http::FetchRequest request{.target = target_};
    if (!token.empty()) request.headers.emplace_back("Authorization", token);
    return body_of(TRY(send(std::move(request))));
}

Result<std::string> RoleCredentials::read_instance_document() const {
    const std::string base = target_.substr(0, target_.find_last_not_of('/') + 1) + "/latest/";
    const Result<http::FetchResponse> token = send(
        {.method = "PUT", .target = base + "api/token", .headers = {{"X-aws-ec2-metadata-token-ttl-seconds", "60"}}});
    // With a hop limit of 1, the response does not reach a container.
    const bool lacks_v2 = token.ok() ? token->status == 403 || token->status == 404 || token->status == 405
                                     : token.error().code == Code::timeout;
    http::FetchRequest request{.target = base + "meta-data/iam/security-credentials/"};
    if (!lacks_v2 || !allows_imds_v1_) {
        const std::string text = TRY(body_of(TRY(Result<http::FetchResponse>(token))));
        request.headers.emplace_back("X-aws-ec2-metadata-token", text.substr(0, text.find_first_of("\r\n")));
    }
    const http::FetchResponse roles = TRY(send(request));
    if (roles.status == 404) return make_error(Code::invalid, "the instance has no IAM role");
    if (roles.status == 401) return status_error(roles, "(in a container, the metadata hop limit must be at least 2)");
    const std::string names = TRY(body_of(roles));
    const std::string name = names.substr(0, names.find_first_of("\r\n "));
    request.target += name;
    return body_of(TRY(send(std::move(request))));
}

Result<RoleCredentials::Lease> RoleCredentials::fetch() const {
    Lease out;
    if (source_ == Source::web_identity) {
        out = TRY(assume_role());
    } else {
        const std::string text =
            TRY(source_ == Source::container ? read_container_document() : read_instance_document());
        if (const Result<JsonView> json = JsonView::parse(text); json.ok())
            out = {{json->string_or("AccessKeyId", ""), json->string_or("SecretAccessKey", ""),
                    json->string_or("Token", "")},
                   parse_rfc3339_ms(json->string_or("Expiration", "")).value_or(INT64_MAX)};
    }
    if (out.credentials.access_key_id.empty() || out.credentials.secret_access_key.empty())
        return make_error(Code::invalid, "the response of {} has no credentials", server_.authority());
    return out;
}

Result<Credentials> RoleCredentials::load() {
    const auto is_valid_for = [this](int64_t ms) { return lease_ && lease_->expires_ms - parts_.clock.now_ms() > ms; };
    std::unique_lock renewal(renewal_mutex_, std::try_to_lock);
    std::unique_lock lock(mutex_);
    if (!renewal && !is_valid_for(0)) {
        lock.unlock();
        renewal.lock();
        lock.lock();
    }
    if (renewal && !is_valid_for(RENEWAL_MS) && parts_.clock.monotonic_ms() >= next_attempt_ms_) {
        lock.unlock();
        Result<Lease> fetched = fetch();
        lock.lock();
        next_attempt_ms_ = parts_.clock.monotonic_ms() + RETRY_MS;
        error_ = fetched.ok() ? std::nullopt : std::optional(fetched.error());
        if (fetched.ok()) lease_ = *std::move(fetched);
    }
    // During an outage of its control plane, EC2 keeps expired credentials valid.
    if (lease_ && (!error_ || is_valid_for(0) || source_ == Source::instance)) return lease_->credentials;
    // Most machines have no metadata service, so its absence is no reason to retry.
    const bool is_transient = may_pass(error_->code) && source_ != Source::instance;
    return make_error(is_transient ? Code::unavailable : Code::invalid, "cannot get the credentials of {}: {}",
                      describe(), error_->message);
}

}  // namespace belfry::s3
