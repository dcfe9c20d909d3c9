#include "notify/method.h"

#include "base/ascii.h"
#include "base/number.h"
#include "notify/notice.h"
#include "notify/text.h"

namespace belfry::notify {
namespace {

constexpr std::array<const char*, 9> TEXTS = {"template", "subject", "summary", "title",          "html",
                                              "payload",  "target",  "to",      "fields_template"};

std::string or_else(std::string_view value, const std::string& other) {
    return value.empty() ? other : std::string(value);
}

Result<MailServer> mail_server_of(const Method& method, const NotifyConfig& config) {
    MailServer out;
    const std::string server = or_else(method.option("server"), config.smtp_server);
    const bool own = !method.option("server").empty();  // the password of one server is nothing for another
    if (server.empty())
        return make_error(Code::invalid,
                          "no mail server is configured: set the receiver's server option or notify.smtp_server");
    out.security = or_else(method.option("security"), config.smtp_security);
    const auto url = http::parse_url("http://" + server);
    if (!url.ok())
        return make_error(Code::invalid, "invalid mail server, expected host:port such as mail.example.org:587: {}",
                          server);
    out.host = url->host;
    const bool names_port = server.rfind(':') != std::string::npos && server.back() != ']' &&
                            (server.find(':') == server.rfind(':') || server.find("]:") != std::string::npos);
    out.port = names_port ? url->port : out.security == "tls" ? 465 : out.security == "starttls" ? 587 : 25;
    out.user = own ? std::string(method.option("user")) : or_else(method.option("user"), config.smtp_user);
    out.password = own || !method.option("user").empty() ? std::string(method.option("password"))
                                                         : or_else(method.option("password"), config.smtp_password);
    out.ca_file = config.smtp_ca_file;
    out.tls = method.connection.tls;
    out.hello = or_else(method.option("hello"), config.smtp_hello);
    out.connect_timeout_ms = std::min(config.timeout_ms, config.smtp_timeout_ms);
    out.timeout_ms = config.smtp_timeout_ms;
    out.data_timeout_ms = config.smtp_data_timeout_ms;
    if (const auto timeout_ms = parse_duration_ms(method.option("timeout"))) {
        out.timeout_ms = out.data_timeout_ms = *timeout_ms;
        out.connect_timeout_ms = std::min(out.connect_timeout_ms, *timeout_ms);
    }
    return out;
}

OAuth oauth_of(const Method& method, const NotifyConfig& config) {
    OAuth out{.token = std::string(method.option("token")),
              .token_url = std::string(method.option("token_url")),
              .client_id = std::string(method.option("client_id")),
              .client_secret = std::string(method.option("client_secret")),
              .refresh_token = std::string(method.option("refresh_token")),
              .scope = std::string(method.option("scope"))};
    const bool is_own = !method.option("server").empty() || !method.option("user").empty();
    if (is_own || !out.token.empty() || !out.token_url.empty()) return out;
    return {.token = config.smtp_token,
            .token_url = config.smtp_token_url,
            .client_id = config.smtp_client_id,
            .client_secret = config.smtp_client_secret,
            .refresh_token = config.smtp_refresh_token,
            .scope = config.smtp_scope};
}

std::string address_of(const Method& method) {
    const std::string& type = method.method.type;
    if (!method.option("payload").empty()) return method.method.address;  // of a file's receiver
    if (type == "PAGERDUTY") return or_else(method.option("url"), "https://events.pagerduty.com/v2/enqueue");
    if (type == "TELEGRAM") return or_else(method.option("url"), "https://api.telegram.org");
    return method.method.address;
}

}  // namespace

std::string_view Method::option(std::string_view name) const {
    return value_of(method.options, name);
}

Result<MethodPtr> prepare_method(const catalog::NotificationMethod& method,
                                 const NotifyConfig& config,
                                 const std::shared_ptr<const templates::Template>& library,
                                 const http::ConnectionOptions& connection,
                                 std::optional<ValueSafety> safety) {
    auto out = std::make_shared<Method>();
    out->safety = safety.value_or(method.type == "SLACK"     ? ValueSafety::slack
                                  : method.type == "DISCORD" ? ValueSafety::chat
                                  : method.type == "WEBHOOK" ? ValueSafety::exact
                                                             : ValueSafety::one_line);
    out->method = method;
    out->connection = connection;
    // A proxy resolves names itself, which would bypass these lists.
    const bool is_restricted = !config.allow_networks.empty() || !config.deny_networks.empty();
    if (is_restricted && connection.proxy.environment == http::ProxyEnvironment::automatic)
        out->connection.proxy.environment = http::ProxyEnvironment::ignored;
    for (const char* name : TEXTS) {
        const std::string_view source = out->option(name);
        if (source.empty()) continue;
        templates::Template text = TRY(parse_text(source, library).context("option {}", name));
        if (std::string_view(name) == "html") text.set_output(templates::Output::html);
        out->texts.emplace(name, std::make_shared<const templates::Template>(std::move(text)));
    }
    out->timeout_ms = parse_duration_ms(out->option("timeout")).value_or(config.timeout_ms);
    if (method.type == "EMAIL") {
        out->mail_server = TRY(mail_server_of(*out, config));
        out->oauth = oauth_of(*out, config);
        if (!out->oauth.token_url.empty()) out->destination = TRY(parse_destination(out->oauth.token_url));
        out->host = fmt::format("{}:{}", out->mail_server.host, out->mail_server.port);
        return MethodPtr(std::move(out));
    }
    const std::string address = address_of(*out);
    if (method.type == "ALERTMANAGER") {
        for (const std::string& one : split_addresses(address))
            out->destinations.push_back(TRY(parse_destination(one)));
        if (out->destinations.empty()) return make_error(Code::invalid, "the receiver has no address");
        out->destination = out->destinations.front();
    } else {
        out->destination = TRY(parse_destination(address));
    }
    out->host = fmt::format("{}:{}", out->destination.url.host, out->destination.url.port);
    return MethodPtr(std::move(out));
}

}  // namespace belfry::notify
