// Alertmanager's receivers. What each is sent follows the service's own documents: Slack's attachments, PagerDuty's
// Events API, Discord's embeds, adaptive cards of Teams and so on.
#include "notify/receiver_kinds.h"

#include "base/ascii.h"
#include "base/base64.h"
#include "base/number.h"
#include "notify/destination.h"
#include "notify/notice.h"

namespace belfry::notify {
namespace {

using catalog::NotificationMethod;
using Settings = ReceiverSettings;

constexpr std::string_view IS_FIRING = "(eq $.Status \"firing\")";

void option(NotificationMethod& method, std::string_view name, std::string value) {
    if (!value.empty()) method.options.emplace_back(std::string(name), std::move(value));
}

/// `name.default.x` of Alertmanager's own templates.
std::string usual(std::string_view name) {
    return fmt::format("{{{{ template \"{}\" . }}}}", name);
}

/// An expression: one of two texts.
std::string by_state(std::string_view firing, std::string_view over) {
    return fmt::format("(or (and {} \"{}\") \"{}\")", IS_FIRING, firing, over);
}

std::string slashed(std::string address) {
    if (!address.ends_with('/')) address += '/';
    return address;
}

void read_timeout(Settings& s, NotificationMethod& method) {
    const YamlNode* timeout = s.node("timeout");
    const auto ms = timeout ? parse_duration_ms(timeout->text()) : 0;
    if (!ms) s.warn(*timeout, "timeout is ignored: it must be a duration like 10s");
    if (ms > 0) option(method, "timeout", timeout->text());
}

void read_limits(Settings& s, NotificationMethod& method) {
    read_timeout(s, method);
    const YamlNode* alerts = s.node("max_alerts");
    if (!alerts) return;
    if (!parse_uint(alerts->text())) s.warn(*alerts, "max_alerts is ignored: it must be a whole number");
    option(method, "max_alerts", alerts->text());
}

/// A template that prints an expression.
std::string printed(const Settings& s, const std::string& expression) {
    return s.body("{{ " + expression + " }}");
}

// ------------------------------------------------------------------ programs

/// Alertmanager's webhook, as an expression.
std::string whole_message(std::string_view version) {
    Settings::Members members = {{"version", Settings::constant(version)},
                                 {"groupKey", "$.GroupKey"},
                                 {"truncatedAlerts", "$.TruncatedAlerts"},
                                 {"notification_reason", "$.NotificationReason"}};
    for (const auto& [name, field] : {std::pair{"receiver", "$.Receiver"},
                                      {"status", "$.Status"},
                                      {"alerts", "$.Alerts"},
                                      {"groupLabels", "$.GroupLabels"},
                                      {"commonLabels", "$.CommonLabels"},
                                      {"commonAnnotations", "$.CommonAnnotations"},
                                      {"routeLabels", "$.RouteLabels"},
                                      {"externalURL", "$.ExternalURL"}})
        members.emplace_back(name, field);
    return Settings::object(members);
}

void read_webhook(Settings& s, NotificationMethod& method) {
    method.type = "WEBHOOK";
    const std::string url = s.secret("url");
    s.need(url, "url");
    // The server's part says in whose queue it waits, so it is the same for all.
    const size_t path = url.find('/', url.find("://") == std::string::npos ? 0 : url.find("://") + 3);
    method.address = url.substr(0, path);
    if (method.address.find("{{") != std::string::npos)
        s.skip("only the path of a URL can be a template, not the host");
    else if (url.find("{{") == std::string::npos)
        method.address = url;
    else
        option(method, "target", url.substr(path));
    s.read_http(method);
    const YamlNode* payload = s.node("payload");
    const std::string message = payload ? s.tree(*payload) : whole_message("4");
    option(method, "payload", s.body(fmt::format("{{{{ toJson {} }}}}", message)));
    read_limits(s, method);
}

void read_incident_io(Settings& s, NotificationMethod& method) {
    method.type = "INCIDENTIO";
    method.address = s.secret("url");
    s.need(method.address, "url");
    if (const std::string token = s.secret("alert_source_token"); !token.empty())
        option(method, "authorization", "Bearer " + token);
    s.read_http(method);
    option(method, "payload", s.body(fmt::format("{{{{ toJson {} }}}}", whole_message("1"))));
    read_limits(s, method);
}

// ------------------------------------------------------------------ chats

std::string attachment_fields(Settings& s) {
    const YamlNode* is_short = s.node("short_fields");
    return s.list("fields", {"title", "value", "short"},
                  {{"short", is_short && is_short->as_bool() == true ? "true" : "nil"}});
}

void read_slack(Settings& s, NotificationMethod& method) {
    method.type = "SLACK";
    std::string token = s.secret("app_token");
    method.address = s.secret("api_url", token.empty() ? "slack_api_url" : "");
    if (method.address.empty()) {
        if (token.empty()) token = s.secret("app_token", "slack_app_token");
        if (!token.empty())
            method.address = s.text("app_url", "slack_app_url", "https://slack.com/api/chat.postMessage");
    }
    (void)s.node("app_url");
    s.need(method.address, "api_url (or slack_api_url in global)");
    s.read_http(method);
    if (!token.empty()) option(method, "authorization", "Bearer " + token);
    const std::string attachment = Settings::object({
        {"title", s.expanded("title", usual("slack.default.title"), 1024)},
        {"title_link", s.expanded("title_link", usual("slack.default.titlelink"))},
        {"pretext", s.expanded("pretext", usual("slack.default.pretext"))},
        {"text", s.expanded("text", usual("slack.default.text"), 30'000)},
        {"fallback", s.expanded("fallback", usual("slack.default.fallback"))},
        {"callback_id", s.expanded("callback_id", usual("slack.default.callbackid"))},
        {"image_url", s.expanded("image_url")},
        {"thumb_url", s.expanded("thumb_url")},
        {"footer", s.expanded("footer", usual("slack.default.footer"))},
        {"color", s.expanded("color", usual("slack.default.color"))},
        {"mrkdwn_in", s.node("mrkdwn_in") ? s.tree(*s.node("mrkdwn_in")) : "(list \"fallback\" \"pretext\" \"text\")"},
        {"fields", attachment_fields(s)},
        {"actions", s.list("actions", {"type", "text", "url", "style", "name", "value", "confirm"})},
    });
    const std::string message = Settings::object({
        {"channel", s.expanded("channel")},
        {"username", s.expanded("username", usual("slack.default.username"))},
        {"icon_emoji", s.expanded("icon_emoji", usual("slack.default.iconemoji"))},
        {"icon_url", s.expanded("icon_url", usual("slack.default.iconurl"))},
        {"link_names", s.flag("link_names", false) ? "true" : "false"},
        {"text", s.expanded("message_text")},
        {"attachments", "(list " + attachment + ")"},
    });
    option(method, "payload", s.json_body(message));
    read_timeout(s, method);
    s.unused({"update_message"});
}

void read_discord(Settings& s, NotificationMethod& method) {
    method.type = "DISCORD";
    method.address = s.secret("webhook_url");
    s.need(method.address, "webhook_url");
    s.read_http(method);
    const std::string embed =
        Settings::object({{"title", s.expanded("title", usual("discord.default.title"), 256)},
                          {"description", s.expanded("message", usual("discord.default.message"), 4096)},
                          {"color", fmt::format("(or (and {} 10038562) 3066993)", IS_FIRING)}});  // red, green
    option(method, "payload",
           s.json_body(Settings::object({{"content", s.expanded("content", usual("discord.default.content"), 2000)},
                                         {"username", Settings::constant(s.text("username"))},
                                         {"avatar_url", Settings::constant(s.text("avatar_url"))},
                                         {"embeds", "(list " + embed + ")"}})));
}

void read_mattermost(Settings& s, NotificationMethod& method) {
    method.type = "MATTERMOST";
    method.address = s.secret("webhook_url", "mattermost_webhook_url");
    s.need(method.address, "webhook_url");
    s.read_http(method);
    Settings::Members attachment = {
        {"fallback", s.expanded("fallback", usual("mattermost.default.fallback"))},
        {"color", s.expanded("color", usual("mattermost.default.color"))},
        {"title", s.expanded("title", usual("mattermost.default.title"))},
        {"title_link", s.expanded("title_link", usual("mattermost.default.titlelink"))},
        {"text", s.expanded("text", usual("mattermost.default.text"), 16'383)},
        {"fields", attachment_fields(s)},
    };
    for (const char* key :
         {"pretext", "author_name", "author_link", "author_icon", "thumb_url", "footer", "footer_icon", "image_url"})
        attachment.emplace_back(key, s.expanded(key));
    const YamlNode* own = s.node("attachments");
    const YamlNode *props = s.node("props"), *priority = s.node("priority");
    option(method, "payload",
           s.json_body(
               Settings::object({{"channel", s.expanded("channel")},
                                 {"username", s.expanded("username", usual("mattermost.default.username"))},
                                 {"icon_url", s.expanded("icon_url")},
                                 {"icon_emoji", s.expanded("icon_emoji")},
                                 {"type", s.expanded("type")},
                                 {"text", own ? s.expanded("text", "", 16'383) : "nil"},
                                 {"attachments", own ? s.tree(*own) : "(list " + Settings::object(attachment) + ")"},
                                 {"props", props ? s.tree(*props) : "(dict)"},
                                 {"priority", priority ? s.tree(*priority) : "(dict)"}})));
}

void read_rocketchat(Settings& s, NotificationMethod& method) {
    method.type = "ROCKETCHAT";
    method.address =
        slashed(s.text("api_url", "rocketchat_api_url", "https://open.rocket.chat/")) + "api/v1/chat.postMessage";
    const std::string token = s.secret("token", "rocketchat_token"), id = s.secret("token_id", "rocketchat_token_id");
    s.need(token, "token");
    s.need(id, "token_id");
    option(method, "header:X-Auth-Token", token);
    option(method, "header:X-User-Id", id);
    s.read_http(method);
    Settings::Members attachment = {
        {"title", s.expanded("title", usual("rocketchat.default.title"), 1024)},
        {"title_link", s.expanded("title_link", usual("rocketchat.default.titlelink"))},
        {"text", s.expanded("text", usual("rocketchat.default.text"))},
        {"color", s.expanded("color", "{{ if eq .Status \"firing\" }}red{{ else }}green{{ end }}")},
        {"image_url", s.expanded("image_url")},
        {"thumb_url", s.expanded("thumb_url")},
        {"fields", attachment_fields(s)},
        {"actions", s.list("actions", {"type", "text", "url", "msg"}, {{"type", Settings::constant("button")}})},
    };
    option(method, "payload",
           s.json_body(Settings::object({{"channel", s.expanded("channel")},
                                         {"emoji", s.expanded("emoji", usual("rocketchat.default.emoji"))},
                                         {"avatar", s.expanded("icon_url", usual("rocketchat.default.iconurl"))},
                                         {"attachments", "(list " + Settings::object(attachment) + ")"}})));
    s.unused({"link_names"});
}

void read_teams_connector(Settings& s, NotificationMethod& method) {
    method.type = "TEAMS";
    method.address = s.secret("webhook_url");
    s.need(method.address, "webhook_url");
    s.read_http(method);
    option(method, "payload",
           s.json_body(Settings::object({{"@context", "\"http://schema.org/extensions\""},
                                         {"@type", "\"MessageCard\""},
                                         {"title", s.expanded("title", usual("msteams.default.title"))},
                                         {"summary", s.expanded("summary", usual("msteams.default.summary"))},
                                         {"text", s.expanded("text", usual("msteams.default.text"), 20'000)},
                                         {"themeColor", by_state("8C1A1A", "2DC72D")}})));
}

void read_teams_workflow(Settings& s, NotificationMethod& method) {
    method.type = "TEAMS";
    method.address = s.secret("webhook_url");
    s.need(method.address, "webhook_url");
    s.read_http(method);
    const std::string title = Settings::object({{"type", "\"TextBlock\""},
                                                {"text", s.expanded("title", usual("msteamsv2.default.title"), 1000)},
                                                {"weight", "\"Bolder\""},
                                                {"size", "\"Medium\""},
                                                {"wrap", "true"},
                                                {"style", "\"heading\""},
                                                {"color", by_state("Attention", "Good")}});
    const std::string text = Settings::object({{"type", "\"TextBlock\""},
                                               {"text", s.expanded("text", usual("msteamsv2.default.text"), 20'000)},
                                               {"wrap", "true"}});
    const std::string card = Settings::object({{"$schema", "\"http://adaptivecards.io/schemas/adaptive-card.json\""},
                                               {"type", "\"AdaptiveCard\""},
                                               {"version", "\"1.2\""},
                                               {"body", fmt::format("(list {} {})", title, text)},
                                               {"msteams", Settings::object({{"width", "\"full\""}})}});
    const std::string attachment =
        Settings::object({{"contentType", "\"application/vnd.microsoft.card.adaptive\""}, {"content", card}});
    option(method, "payload",
           s.json_body(Settings::object({{"type", "\"message\""}, {"attachments", "(list " + attachment + ")"}})));
}

void read_telegram(Settings& s, NotificationMethod& method) {
    method.type = "TELEGRAM";
    const std::string token = s.secret("bot_token", "telegram_bot_token"), chat = s.secret("chat_id");
    s.need(token, "bot_token");
    s.need(chat, "chat_id");
    method.address =
        slashed(s.text("api_url", "telegram_api_url", "https://api.telegram.org")) + "bot" + token + "/sendMessage";
    s.read_http(method);
    const std::string mode = s.text("parse_mode", "", "HTML");
    const std::string message = usual("telegram.default.message");
    const std::string thread = s.text("message_thread_id");
    const std::string text =
        mode == "HTML" ? s.expanded_html("message", message, 4096) : s.expanded("message", message, 4096);
    option(method, "payload",
           s.json_body(
               Settings::object({{"chat_id", parse_int(chat) ? chat : Settings::constant(chat)},
                                 {"text", text},
                                 {"parse_mode", Settings::constant(mode)},
                                 {"disable_web_page_preview", "true"},
                                 {"disable_notification", s.flag("disable_notifications", false) ? "true" : "false"},
                                 {"message_thread_id", parse_int(thread) ? thread : "nil"}})));
}

void read_webex(Settings& s, NotificationMethod& method) {
    method.type = "WEBEX";
    method.address = s.text("api_url", "webex_api_url", "https://webexapis.com/v1/messages");
    s.read_http(method);
    const auto is_setting = [](const auto& one) { return one.first != "follow_redirects"; };
    s.need(std::ranges::any_of(method.options, is_setting) ? "set" : "", "http_config.authorization");
    option(method, "payload",
           s.json_body(Settings::object({{"markdown", s.expanded("message", usual("webex.default.message"), 7'400)},
                                         {"roomId", s.expanded("room_id")}})));
}

// ------------------------------------------------------------------ pagers

void read_pagerduty(Settings& s, NotificationMethod& method) {
    method.type = "PAGERDUTY";
    const std::string routing_key = s.secret("routing_key"), service_key = s.secret("service_key");
    if (routing_key.empty() == service_key.empty()) s.need("", "either routing_key or service_key");
    const bool older = !service_key.empty();  // Events API v1
    method.address = s.text("url", older ? "" : "pagerduty_url",
                            older ? "https://events.pagerduty.com/generic/2010-04-15/create_event.json"
                                  : "https://events.pagerduty.com/v2/enqueue");
    s.read_http(method);
    const YamlNode* own_details = s.node("details");
    std::string details = Settings::object({{"firing", "$.Alerts.Firing"},
                                            {"resolved", "$.Alerts.Resolved"},
                                            {"num_firing", "(print (len $.Alerts.Firing))"},
                                            {"num_resolved", "(print (len $.Alerts.Resolved))"}});
    if (own_details) details = fmt::format("(merge {} {})", details, s.tree(*own_details));
    read_timeout(s, method);
    const std::string client = s.expanded("client", usual("pagerduty.default.client"));
    const std::string client_url = s.expanded("client_url", usual("pagerduty.default.clientURL"));
    const std::string description = s.expanded("description", usual("pagerduty.default.description"), 1024);
    const std::string action = by_state("trigger", "resolve");
    if (older) {
        option(method, "payload",
               s.json_body(Settings::object({{"service_key", s.templated(service_key)},
                                             {"event_type", action},
                                             {"incident_key", "$.GroupHash"},
                                             {"description", description},
                                             {"client", client},
                                             {"client_url", client_url},
                                             {"details", details}})));
        s.unused({"severity", "source", "component", "group", "class", "images", "links"});
        return;
    }
    const std::string event = Settings::object({{"summary", description},
                                                {"source", s.node("source") ? s.expanded("source") : client},
                                                {"severity", fmt::format("(or {} \"error\")", s.expanded("severity"))},
                                                {"class", s.expanded("class")},
                                                {"component", s.expanded("component")},
                                                {"group", s.expanded("group")},
                                                {"custom_details", details}});
    option(method, "payload",
           s.json_body(Settings::object({{"routing_key", s.templated(routing_key)},
                                         {"event_action", action},
                                         {"dedup_key", "$.GroupHash"},
                                         {"client", client},
                                         {"client_url", client_url},
                                         {"payload", event},
                                         {"images", s.list("images", {"href", "src", "alt"})},
                                         {"links", s.list("links", {"href", "text"})}})));
}

void read_opsgenie(Settings& s, NotificationMethod& method) {
    method.type = "OPSGENIE";
    method.address = s.text("api_url", "opsgenie_api_url", "https://api.opsgenie.com/");
    const std::string key = s.secret("api_key", "opsgenie_api_key");
    s.need(key, "api_key (or opsgenie_api_key in global)");
    s.read_http(method);
    option(method, "authorization", "GenieKey " + key);
    const auto server = parse_destination(method.address);
    const std::string path = server.ok() ? slashed(server->target.substr(0, server->target.find('?'))) : "/";
    option(method, "target",
           slashed(path.substr(0, path.rfind("/v2/"))) +
               "v2/alerts{{ if eq .Status \"resolved\" }}/{{ .GroupHash }}/close?identifierType=alias{{ end }}");
    const YamlNode *details = s.node("details"), *responders = s.node("responders");
    const std::string source = s.expanded("source", usual("opsgenie.default.source"));
    const std::string alert = Settings::object(
        {{"alias", "$.GroupHash"},
         {"message", s.expanded("message", usual("opsgenie.default.message"), 130)},
         {"description", s.expanded("description", usual("opsgenie.default.description"), 15'000)},
         {"details", details ? fmt::format("(merge $.CommonLabels {})", s.strings(*details)) : "$.CommonLabels"},
         {"source", source},
         {"responders", responders ? fmt::format("(opsgenieResponders {})", s.tree(*responders)) : "(list)"},
         {"tags", fmt::format("(words {})", s.expanded("tags"))},
         {"note", s.expanded("note")},
         {"priority", s.expanded("priority")},
         {"entity", s.expanded("entity")},
         {"actions", fmt::format("(words {})", s.expanded("actions"))}});
    option(method, "payload",
           s.json_body(fmt::format("(or (and {} {}) {})", IS_FIRING, alert, Settings::object({{"source", source}}))));
    s.unused({"update_alerts"});
}

void read_victorops(Settings& s, NotificationMethod& method) {
    method.type = "VICTOROPS";
    const std::string key = s.secret("api_key", "victorops_api_key"), routing_key = s.text("routing_key");
    s.need(key, "api_key (or victorops_api_key in global)");
    s.need(routing_key, "routing_key");
    method.address = slashed(s.text("api_url", "victorops_api_url",
                                    "https://alert.victorops.com/integrations/generic/20131114/alert/")) +
                     key + "/";
    s.read_http(method);
    // A key that is a template is a part of the path.
    if (routing_key.find("{{") == std::string::npos) {
        method.address += routing_key;
    } else {
        const size_t path = method.address.find('/', method.address.find("://") + 3);
        option(method, "target", method.address.substr(path) + routing_key);
    }
    const YamlNode* fields = s.node("custom_fields");
    Settings::Members members = {
        {"message_type",
         fmt::format("(or (and {} {}) \"RECOVERY\")", IS_FIRING, s.expanded("message_type", "CRITICAL"))},
        {"entity_id", "$.GroupHash"},
        {"entity_display_name", s.expanded("entity_display_name", usual("victorops.default.entity_display_name"))},
        {"state_message", s.expanded("state_message", usual("victorops.default.state_message"), 20'480)},
        {"monitoring_tool", s.expanded("monitoring_tool", usual("victorops.default.monitoring_tool"))}};
    const std::string custom = fields ? s.strings(*fields) : "(dict)";
    option(method, "payload", s.json_body(fmt::format("(merge {} {})", Settings::object(members), custom)));
}

void read_pushover(Settings& s, NotificationMethod& method) {
    method.type = "PUSHOVER";
    method.address = "https://api.pushover.net/1/messages.json";
    const std::string token = s.secret("token"), user = s.secret("user_key");
    s.need(token, "token");
    s.need(user, "user_key");
    s.read_http(method);
    const bool html = s.flag("html", false), monospace = s.flag("monospace", false);
    const std::string message = usual("pushover.default.message");
    const auto seconds = [&](std::string_view key, std::string_view fallback) {
        const auto ms = parse_duration_ms(s.text(key, "", fallback));
        if (!ms && s.node(key)) s.fail(*s.node(key), fmt::format("{} must be a duration like 1m", key));
        return Settings::constant(std::to_string(ms.value_or(0) / 1000));
    };
    const int64_t ttl_s = s.node("ttl") ? parse_duration_ms(s.node("ttl")->text()).value_or(0) / 1000 : 0;
    const std::pair<std::string_view, std::string> fields[] = {
        {"token", Settings::constant(token)},
        {"user", Settings::constant(user)},
        {"title", s.expanded("title", usual("pushover.default.title"), 250)},
        {"message", html ? s.expanded_html("message", message, 1024) : s.expanded("message", message, 1024)},
        {"html", html ? "\"1\"" : "\"\""},
        {"monospace", monospace ? "\"1\"" : "\"\""},
        {"url", s.expanded("url", usual("pushover.default.url"), 512)},
        {"url_title", s.expanded("url_title")},
        {"device", s.expanded("device")},
        {"sound", s.expanded("sound")},
        {"priority", s.expanded("priority", "{{ if eq .Status \"firing\" }}2{{ else }}0{{ end }}")},
        {"retry", seconds("retry", "1m")},
        {"expire", seconds("expire", "1h")},
        {"ttl", Settings::constant(ttl_s > 0 ? std::to_string(ttl_s) : "")}};
    std::string form;
    for (const auto& [name, value] : fields)
        form += fmt::format("{{{{ with {} }}}}{}={{{{ urlquery . }}}}&{{{{ end }}}}", value, name);
    option(method, "payload", s.body(form));
    option(method, "content_type", "application/x-www-form-urlencoded");
    if (ttl_s <= 0) s.unused({"ttl"});
}

// ------------------------------------------------------------------ those with a sender of Belfry's own

void read_email(Settings& s, NotificationMethod& method) {
    method.type = "EMAIL";
    method.address = s.text("to");
    s.need(method.address, "to");
    if (method.address.find("{{") != std::string::npos) option(method, "to", method.address);
    option(method, "from", s.text("from", "smtp_from"));
    const std::string server = s.text("smarthost", "smtp_smarthost");
    option(method, "server", server);
    option(method, "user", s.text("auth_username", "smtp_auth_username"));
    option(method, "password", s.secret("auth_password", "smtp_auth_password"));
    const bool tls = s.flag("force_implicit_tls", server.ends_with(":465"), "smtp_force_implicit_tls");
    const bool needs_tls = s.flag("require_tls", true, "smtp_require_tls");
    if (!server.empty()) option(method, "security", tls ? "tls" : needs_tls ? "starttls" : "none");
    // Belfry's own alarms get its message as plain text, unless the configuration has its own wording.
    const auto unless_own = [&](std::string_view own, std::string_view name) {
        if (!s.has_default_texts()) return usual(name);
        return R"({{ with belfryMessage "title" "" 0 }})" + std::string(own) + "{{ else }}" + usual(name) + "{{ end }}";
    };
    std::string subject = unless_own("{{ . }}", "email.default.subject");
    if (const YamlNode* headers = s.node("headers"))
        for (const auto& [name, value] : headers->items()) {
            const std::string header = lower(name.text());
            if (header == "subject")
                subject = value.text();
            else if (header == "from")
                option(method, "from", value.text());
            else if (header != "to" || value.text() != method.address)
                s.warn(name, fmt::format("header {} is ignored; only Subject and From are supported", name.text()));
        }
    option(method, "subject", subject);
    option(method, "template", s.text("text"));
    option(method, "html", s.text("html", "", unless_own("", "email.default.html")));
    if (const YamlNode* hello = s.find("hello", "smtp_hello"))
        option(method, "hello", hello->text().substr(0, hello->text().find_first_of(" \r\n")));
    s.unused({"auth_identity", "auth_secret", "auth_secret_file", "threading"});
    s.read_mail_tls();
}

void read_jira(Settings& s, NotificationMethod& method) {
    method.type = "JIRA";
    std::string address = s.text("api_url", "jira_api_url");
    s.need(address, "api_url (or jira_api_url in global)");
    address = address.substr(0, address.find("/rest/"));
    const std::string project = s.text("project");
    s.need(project, "project");
    method.address = slashed(address) + "?project=" + project;
    NotificationMethod http;
    s.read_http(http);
    for (auto& [name, value] : http.options) {
        if (name != "authorization") {
            option(method, name, value);
            continue;
        }
        const bool basic = value.starts_with("Basic ");
        const std::string plain = basic ? decode_base64(std::string_view(value).substr(6)).value_or("") : "";
        const size_t colon = plain.find(':');
        if (colon != std::string::npos) option(method, "user", plain.substr(0, colon));
        option(method, "password", basic ? plain.substr(colon + 1) : value.substr(value.find(' ') + 1));
    }
    option(method, "issue_type", s.text("issue_type"));
    option(method, "reopen", s.text("reopen_transition"));
    if (const YamlNode* description = s.node("description")) {
        const YamlNode* text = description->is_map() ? description->find("template") : description;
        option(method, "template", text ? text->text() : "");
    }
    s.tolerate_templates();
    if (const YamlNode* summary = s.node("summary"))
        if (const YamlNode* text = summary->is_map() ? summary->find("template") : summary)
            option(method, "summary", printed(s, s.templated(text->text())));
    if (const YamlNode* resolve = s.node("resolve_transition")) option(method, "resolve", resolve->text());
    const auto tree = [&](std::string_view key) { return s.node(key) ? s.tree(*s.node(key)) : "(dict)"; };
    const std::string own =
        Settings::object({{"labels", tree("labels")}, {"priority", Settings::object({{"name", tree("priority")}})}});
    option(method, "fields_template", s.json_body(fmt::format("(merge (compact {}) {})", own, tree("fields"))));
    s.unused({"api_type", "wont_fix_resolution", "reopen_duration"});
}

void refuse_sns(Settings& s, NotificationMethod&) {
    s.skip("AWS SNS is not supported; use a forwarding webhook");
}

void refuse_wechat(Settings& s, NotificationMethod&) {
    s.skip("WeChat is not supported; use a forwarding webhook");
}

constexpr ReceiverKind KINDS[] = {{"discord_configs", read_discord, true, ValueSafety::chat},
                                  {"email_configs", read_email, false},
                                  {"incidentio_configs", read_incident_io, true, ValueSafety::exact},
                                  {"jira_configs", read_jira},
                                  {"mattermost_configs", read_mattermost, true, ValueSafety::chat},
                                  {"msteams_configs", read_teams_connector},
                                  {"msteamsv2_configs", read_teams_workflow},
                                  {"opsgenie_configs", read_opsgenie},
                                  {"pagerduty_configs", read_pagerduty},
                                  {"pushover_configs", read_pushover},
                                  {"rocketchat_configs", read_rocketchat, true, ValueSafety::chat},
                                  {"slack_configs", read_slack, false, ValueSafety::slack},
                                  {"sns_configs", refuse_sns},
                                  {"telegram_configs", read_telegram},
                                  {"victorops_configs", read_victorops},
                                  {"webex_configs", read_webex, true, ValueSafety::chat},
                                  {"webhook_configs", read_webhook, true, ValueSafety::exact},
                                  {"wechat_configs", refuse_wechat, false}};

}  // namespace

const ReceiverKind* find_receiver_kind(std::string_view list) {
    const auto* found = std::find_if(std::begin(KINDS), std::end(KINDS), [&](const auto& k) { return k.list == list; });
    return found == std::end(KINDS) ? nullptr : found;
}

}  // namespace belfry::notify
