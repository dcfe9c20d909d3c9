#include "notify/method_types.h"

namespace belfry::notify {
namespace {

constexpr MethodOption TEMPLATE = {
    .name = "template", .hint = "Message body as a Go template. Default: the built-in template", .multiline = true};
constexpr MethodOption SEND_RESOLVED = {.name = "send_resolved",
                                        .hint = "Set to false to skip notifications for resolved route groups"};
constexpr MethodOption TIMEOUT = {.name = "timeout", .hint = "Response timeout, such as 10s. Default: notify.timeout"};

}  // namespace

const std::vector<MethodType>& method_types() {
    static const std::vector<MethodType> TYPES = {
        {.type = "WEBHOOK",
         .address_hint = "https://host/path",
         .options = {TEMPLATE,
                     {.name = "content_type", .hint = "Content-Type of the body. Default: application/json"},
                     {.name = "authorization", .hint = "Authorization header, such as Bearer abc", .secret = true},
                     {.name = "auth_token", .hint = "X-Auth-Token header", .secret = true},
                     TIMEOUT,
                     SEND_RESOLVED}},
        {.type = "EMAIL",
         .address_hint = "ops@example.org or Ops <ops@example.org>; separate multiple addresses with commas",
         .options = {{.name = "subject", .hint = "Subject template. Default: state, severity, name and host"},
                     TEMPLATE,
                     {.name = "html",
                      .hint = "Template for an alternative HTML body; alarm text is escaped",
                      .multiline = true},
                     {.name = "from", .hint = "Sender address, optionally with a name. Default: notify.smtp_from"},
                     {.name = "server", .hint = "host:port. Default: notify.smtp_server"},
                     {.name = "security", .hint = "starttls, tls or none. Default: notify.smtp_security"},
                     {.name = "user", .hint = "SMTP user name. Default: notify.smtp_user"},
                     {.name = "password", .hint = "SMTP password", .secret = true},
                     {.name = "token", .hint = "Access token (XOAUTH2), used instead of the password", .secret = true},
                     {.name = "token_url", .hint = "OAuth 2.0 token endpoint, used instead of the password"},
                     {.name = "client_id", .hint = "OAuth 2.0 client credential for token_url"},
                     {.name = "client_secret", .hint = "OAuth 2.0 client credential for token_url", .secret = true},
                     {.name = "refresh_token",
                      .hint = "Refresh token for token_url. Default: the client_credentials grant",
                      .secret = true},
                     {.name = "scope", .hint = "OAuth 2.0 scope, such as https://outlook.office365.com/.default"},
                     {.name = "timeout", .hint = "Timeout for each SMTP reply. Default: notify.smtp_timeout"},
                     SEND_RESOLVED}},
        {.type = "PAGERDUTY",
         .address_hint = "Service integration key (Events API v2)",
         .options = {{.name = "url", .hint = "https://events.pagerduty.com/v2/enqueue"},
                     {.name = "summary", .hint = "Summary template"},
                     TIMEOUT,
                     SEND_RESOLVED}},
        {.type = "SLACK",
         .address_hint = "https://hooks.slack.com/services/... or https://slack.com/api/chat.postMessage",
         .options = {{.name = "channel", .hint = "Channel for chat.postMessage, such as #ops"},
                     {.name = "token", .hint = "Token for chat.postMessage, such as xoxb-...", .secret = true},
                     TEMPLATE,
                     TIMEOUT,
                     SEND_RESOLVED}},
        {.type = "JIRA",
         .address_hint = "https://host/?project=OPS&component=Alarms",
         .options = {{.name = "user",
                      .hint = "User name or email address; if empty, the password is sent as a bearer token"},
                     {.name = "password", .hint = "Password or API token", .secret = true},
                     {.name = "issue_type", .hint = "Type of new issues. Default: Bug"},
                     {.name = "reopen", .hint = "Transition that reopens an issue. Default: reopen"},
                     {.name = "summary", .hint = "Summary template; must include the alarm ID"},
                     {.name = "template", .hint = "Comment template", .multiline = true},
                     {.name = "fields",
                      .hint = "Additional fields for new issues as JSON, such as {\"priority\": {\"name\": \"High\"}}",
                      .multiline = true},
                     TIMEOUT,
                     SEND_RESOLVED}},
        {.type = "TEAMS",
         .address_hint = "https://... URL of a workflow that posts to a channel when a webhook request is received",
         .options = {{.name = "title", .hint = "Card title template"}, TEMPLATE, TIMEOUT, SEND_RESOLVED}},
        {.type = "TELEGRAM",
         .address_hint = "Chat ID or @channel",
         .options = {{.name = "token", .hint = "Bot token, such as 123456:ABC", .secret = true},
                     {.name = "url", .hint = "https://api.telegram.org"},
                     TEMPLATE,
                     {.name = "parse_mode", .hint = "Template format: HTML or MarkdownV2. Default: plain text"},
                     TIMEOUT,
                     SEND_RESOLVED}},
        {.type = "DISCORD",
         .address_hint = "https://discord.com/api/webhooks/...",
         .options = {{.name = "title", .hint = "Title template"}, TEMPLATE, TIMEOUT, SEND_RESOLVED}},
        {.type = "NTFY",
         .address_hint = "https://ntfy.sh/your-topic",
         .options = {{.name = "token", .hint = "Access token of a protected topic, such as tk_...", .secret = true},
                     {.name = "title", .hint = "Title template"},
                     TEMPLATE,
                     TIMEOUT,
                     SEND_RESOLVED}},
        {.type = "ALERTMANAGER",
         .address_hint = "http://host:9093; separate the members of a cluster with commas",
         .options = {{.name = "authorization", .hint = "Authorization header", .secret = true},
                     TIMEOUT,
                     SEND_RESOLVED}},
    };
    return TYPES;
}

const MethodType* find_method_type(std::string_view type) {
    for (const MethodType& t : method_types())
        if (t.type == type) return &t;
    return nullptr;
}

const MethodOption* find_option(const MethodType& type, std::string_view name) {
    for (const MethodOption& option : type.options)
        if (option.name == name) return &option;
    return nullptr;
}

}  // namespace belfry::notify
