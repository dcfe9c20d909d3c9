#include "kafka/client/oauth.h"

#include "base/ascii.h"
#include "base/base64.h"
#include "base/json.h"
#include "base/number.h"
#include "http/fetch.h"
#include "http/url.h"
#include "s3/options.h"
#include "s3/signature.h"

namespace belfry::kafka {
namespace {

constexpr std::string_view OAUTH_PREFIX = "sasl.oauthbearer.";
constexpr const char* MSK_METHOD = "aws_msk_iam";
constexpr std::string_view OAUTH_NAMES[] = {"method", "client.id",  "client.secret", "token.endpoint.url",
                                            "scope",  "extensions", "aws.region"};
constexpr int64_t TOKEN_TIMEOUT_MS = 4'000;  // less than a client gets to close
constexpr int64_t TOKEN_LIFETIME_S_DEFAULT = 300;
constexpr size_t OAUTH_ERROR_BYTES = 512;

struct BearerToken {
    std::string value;
    int64_t expires_ms = 0;
};

/// From a name such as b-1.main.abc123.c2.kafka.eu-west-1.amazonaws.com.
std::string region_of_brokers(std::string_view brokers) {
    const std::string_view before = brokers.substr(0, brokers.find(".amazonaws.com"));
    return before.size() == brokers.size() ? "" : std::string(before.substr(before.rfind('.') + 1));
}

Result<BearerToken> fetch_msk_token(const JsonView& settings) {
    const std::string region = settings.string_or("aws.region", "");
    const s3::Credentials credentials = TRY(TRY(s3::default_credentials(region)).load());
    const int64_t now_ms = system_clock().now_ms();
    return BearerToken{msk_token(credentials, region, now_ms), now_ms + MSK_TOKEN_MS};
}

Result<BearerToken> fetch_oidc_token(const JsonView& settings) {
    const http::Url url = TRY(http::parse_url(settings.string_or("token.endpoint.url", "")));
    const std::string secret = settings.string_or("client.secret", "");
    s3::Pairs fields{{"grant_type", "client_credentials"}};
    if (settings.has("scope")) fields.emplace_back("scope", settings.string_or("scope", ""));
    const std::string form = s3::encode_query(fields);
    const std::string whole = settings.string_or("token.endpoint.url", "");
    const http::FetchRequest request{
        .method = "POST",
        .target = url.path + (whole.ends_with('/') || url.path.empty() ? "/" : ""),
        .headers = {{"Authorization", "Basic " + encode_base64(settings.string_or("client.id", "") + ":" + secret)},
                    {"Content-Type", "application/x-www-form-urlencoded"},
                    {"Accept", "application/json"}},
        .body = form,
        .timeout_ms = TOKEN_TIMEOUT_MS,
        .connect_timeout_ms = TOKEN_TIMEOUT_MS};
    const http::ConnectionOptions how{.tls = {.ca_file = settings.string_or("ca", "")}, .proxy = {}};
    const http::FetchResponse response = TRY(http::FetchConnection(system_clock(), url, how).send(request));
    const Result<JsonView> json = JsonView::parse(response.body);
    const std::string token = json.ok() ? json->string_or("access_token", "") : "";
    if (response.status != 200 || token.empty())
        return make_error(
            Code::invalid, "{} returned no access token: HTTP {} {}", url.authority(), response.status,
            s3::Credentials{.secret_access_key = secret}.quote(json.ok() ? json->string_or("error", "") : ""));
    const int64_t as_text = parse_int(json->string_or("expires_in", "")).value_or(TOKEN_LIFETIME_S_DEFAULT);
    const int64_t lifetime_s = std::clamp<int64_t>(json->int_or("expires_in", as_text), 1, INT32_MAX);
    return BearerToken{token, system_clock().now_ms() + lifetime_s * 1'000};
}

Status set_token(rd_kafka_t* client, const char* configuration) {
    const JsonView settings = TRY(JsonView::parse(configuration));
    const bool is_msk = settings.string_or("method", "") == MSK_METHOD;
    const BearerToken token = TRY(is_msk ? fetch_msk_token(settings)
                                         : fetch_oidc_token(settings).context("sasl.oauthbearer.token.endpoint.url"));
    std::vector<std::string> extensions;  // names and values in turn
    std::istringstream pairs(settings.string_or("extensions", ""));
    for (std::string pair; std::getline(pairs, pair, ',');) {
        const size_t equals = pair.find('=');
        if (equals == pair.npos) return make_error(Code::invalid, "sasl.oauthbearer.extensions must be name=value,...");
        extensions.emplace_back(trim_blanks(pair.substr(0, equals)));
        extensions.emplace_back(trim_blanks(pair.substr(equals + 1)));
    }
    std::vector<const char*> pointers;
    std::ranges::transform(extensions, std::back_inserter(pointers), &std::string::c_str);
    std::array<char, OAUTH_ERROR_BYTES> why{};
    if (rd_kafka_oauthbearer_set_token(client, token.value.c_str(), token.expires_ms, "belfry", pointers.data(),
                                       pointers.size(), why.data(), why.size()) == RD_KAFKA_RESP_ERR_NO_ERROR)
        return {};
    return make_error(Code::invalid, "{}", s3::Credentials{.session_token = token.value}.quote(why.data()));
}

// On librdkafka's background thread, at 80 % of a token's lifetime and ten seconds after a failure.
void refresh_token(rd_kafka_t* client, const char* configuration, void* /*opaque*/) {
    if (const Status set = set_token(client, configuration); !set.ok())
        (void)rd_kafka_oauthbearer_set_token_failure(client, set.error().message.c_str());
}

}  // namespace

std::string msk_token(const s3::Credentials& credentials, const std::string& region, int64_t now_ms) {
    const std::string host = fmt::format("kafka.{}.amazonaws.com", region);
    const std::string query = s3::presign(host, {{"Action", "kafka-cluster:Connect"}}, MSK_TOKEN_MS, credentials,
                                          {.region = region, .service = "kafka-cluster"}, now_ms);
    return encode_base64(fmt::format("https://{}/?{}&User-Agent=belfry", host, query), {.url = true, .padded = false});
}

Result<bool> OAuthProperties::take(const std::string& name, const std::string& value) {
    // The spelling of Java's clients, which Amazon's documentation uses.
    const bool is_mechanism = name == "sasl.mechanism" || name == "sasl.mechanisms";
    if ((is_mechanism && lower(value) == MSK_METHOD) || value.starts_with("software.amazon.msk.auth.iam.")) {
        if (value.find("awsRoleArn") != value.npos || value.find("awsProfileName") != value.npos)
            return make_error(Code::invalid,
                              "awsRoleArn and awsProfileName are not supported; use AWS's environment variables");
        values_["method"] = MSK_METHOD;
        return true;
    }
    if (name == "https.ca.location") values_["ca"] = value;
    if (!name.starts_with(OAUTH_PREFIX)) return name == "https.ca.location";
    std::string rest = name.substr(OAUTH_PREFIX.size());
    if (constexpr std::string_view ALIAS = "client.credentials."; rest.starts_with(ALIAS)) rest.erase(0, ALIAS.size());
    if (std::ranges::count(OAUTH_NAMES, rest) == 0) return false;
    values_[rest] = rest == "method" ? lower(value) : value;
    return true;
}

Status OAuthProperties::configure(rd_kafka_conf_t& conf, const std::string& brokers) {
    std::string& method = values_["method"];
    if (method.empty() && values_.contains("token.endpoint.url")) method = "oidc";
    if (method.empty() || method == "default") return {};
    if (method == MSK_METHOD) {
        std::string& region = values_["aws.region"];
        for (const std::string& fallback : {region_of_brokers(brokers), s3::process_variable("AWS_REGION"),
                                            s3::process_variable("AWS_DEFAULT_REGION")})
            if (region.empty()) region = fallback;
        if (region.empty()) return make_error(Code::invalid, "MSK IAM needs sasl.oauthbearer.aws.region or AWS_REGION");
    } else if (method == "oidc") {
        for (const char* name : {"token.endpoint.url", "client.id", "client.secret"})
            if (values_[name].empty()) return make_error(Code::invalid, "{}{} is missing", OAUTH_PREFIX, name);
        (void)TRY(http::parse_url(values_["token.endpoint.url"]).context("{}token.endpoint.url", OAUTH_PREFIX));
    } else {
        return make_error(Code::invalid, "{}method must be oidc or {}", OAUTH_PREFIX, MSK_METHOD);
    }
    JsonWriter json;
    json.begin_object();
    for (const auto& [name, value] : values_)
        json.field(name, value);
    // librdkafka passes this setting to the callback, and never logs it.
    for (const auto& [name, value] :
         s3::Pairs{{"sasl.mechanism", "OAUTHBEARER"}, {"sasl.oauthbearer.config", json.end_object().take()}})
        if (rd_kafka_conf_set(&conf, name.c_str(), value.c_str(), nullptr, 0) != RD_KAFKA_CONF_OK)
            return make_error(Code::internal, "librdkafka lacks {}", name);
    rd_kafka_conf_set_oauthbearer_token_refresh_cb(&conf, refresh_token);
    rd_kafka_conf_enable_sasl_queue(&conf, 1);
    is_configured_ = true;
    return {};
}

void OAuthProperties::start(rd_kafka_t& client) const {
    if (!is_configured_) return;
    // It fails if security.protocol has no SASL.
    if (rd_kafka_error_t* const error = rd_kafka_sasl_background_callbacks_enable(&client))
        rd_kafka_error_destroy(error);
}

}  // namespace belfry::kafka
