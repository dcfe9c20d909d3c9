// Receivers as an Alertmanager's file describes them.
#include "notify/notify_fixture.h"

#include "base/json.h"

using namespace belfry;
using tests::NotifyFixture;

namespace {

constexpr std::string_view ROUTE =
    "route:\n  receiver: team\n  group_by: [alertname]\n  group_wait: 0s\n  group_interval: 1m\nreceivers:\n- name: "
    "team\n";

std::string with(std::string_view receiver) {
    return std::string(ROUTE) + std::string(receiver);
}

std::string error_of(const std::string& yaml) {
    const auto parsed = notify::parse_routing(yaml);
    return parsed.ok() ? "" : parsed.error().message;
}

JsonView body_of(const tests::FakeNetwork::Seen& seen) {
    const auto json = JsonView::parse(seen.body);
    REQUIRE_MESSAGE(json.ok(), seen.body);
    return *json;
}

}  // namespace

TEST_CASE("a receiver that is listed with its name alone tells nobody") {
    NotifyFixture f;
    f.routing(with(""));
    f.ring();
    f.pass(0);
    CHECK(f.network.seen.empty());
    CHECK(f.rows().empty());
}

TEST_CASE("Slack gets an attachment made of the receiver's texts") {
    NotifyFixture f;
    f.routing("global:\n  slack_api_url: https://hooks.slack.example/T/B\n" +
              with("  slack_configs:\n  - channel: '#ops'\n    title: '{{ .CommonLabels.alertname }} on {{ "
                   ".CommonLabels.host }}'\n"
                   "    text: '{{ range .Alerts }}{{ .Annotations.description }}{{ end }}'\n    send_resolved: true\n"
                   "    fields:\n    - {title: Host, value: '{{ .CommonLabels.host }}', short: true}\n"));
    f.ring();
    f.pass(0);
    REQUIRE(f.network.seen.size() == 1);
    CHECK(f.network.seen[0].url == "https://hooks.slack.example");
    const JsonView body = body_of(f.network.seen[0]);
    CHECK(body.string_or("channel", "") == "#ops");
    const JsonView attachment = body.get("attachments").at(0);
    CHECK(attachment.string_or("title", "") == "cpu high on web-1");
    CHECK(attachment.string_or("text", "") == "Thresholds were exceeded");
    CHECK(attachment.string_or("color", "") == "danger");
    CHECK(attachment.get("fields").at(0).string_or("value", "") == "web-1");
    CHECK_FALSE(attachment.has("footer"));
    f.calm();
    f.pass(60'000);
    REQUIRE(f.network.seen.size() == 2);
    CHECK(body_of(f.network.seen[1]).get("attachments").at(0).string_or("color", "") == "good");
}

TEST_CASE("a receiver may have several ways; each hears of the end only when it wants to") {
    NotifyFixture f;
    f.routing(
        with("  webhook_configs:\n  - url: http://hook/all\n  - url: http://hook/begin\n    send_resolved: false\n"
             "  pagerduty_configs:\n  - routing_key: k1\n"));
    f.ring();
    f.pass(0);
    REQUIRE(f.network.seen.size() == 3);
    f.calm();
    f.pass(60'000);
    REQUIRE(f.network.seen.size() == 5);
    std::string dedup;
    for (const auto& seen : f.network.seen) {
        const JsonView body = body_of(seen);
        if (seen.target != "/v2/enqueue") continue;
        CHECK(body.string_or("routing_key", "") == "k1");
        if (dedup.empty()) {
            CHECK(body.string_or("event_action", "") == "trigger");
            CHECK(body.get("payload").get("custom_details").get("firing").size() == 1);
            dedup = body.string_or("dedup_key", "");
        } else {
            CHECK(body.string_or("event_action", "") == "resolve");
            CHECK(body.string_or("dedup_key", "") == dedup);
        }
    }
    CHECK_FALSE(dedup.empty());
}

TEST_CASE("a webhook of a file gets Alertmanager's message, or the payload that the file has") {
    NotifyFixture f;
    f.routing(
        with("  webhook_configs:\n  - url: 'http://hook/{{ .CommonLabels.host }}'\n"
             "    http_config: {authorization: {credentials: abc}, http_headers: {X-Team: {values: [ops]}}}\n"
             "  - url: http://hook/own\n    payload: {text: '{{ .Status }}', n: 3, all: '{{ .Alerts | toJson }}'}\n"));
    f.ring();
    f.pass(0);
    REQUIRE(f.network.seen.size() == 2);
    for (const auto& seen : f.network.seen) {
        const JsonView body = body_of(seen);
        if (seen.target == "/own") {
            CHECK(body.string_or("text", "") == "firing");
            CHECK(body.int_or("n", 0) == 3);
            CHECK(body.get("all").at(0).get("labels").string_or("host", "") == "web-1");
            continue;
        }
        CHECK(seen.target == "/web-1");
        CHECK(body.string_or("version", "") == "4");
        CHECK(body.get("alerts").at(0).string_or("startsAt", "").starts_with("2026-01-01T00:00:00"));
        const auto has = [&](const std::string& name, const std::string& value) {
            return std::find(seen.headers.begin(), seen.headers.end(), std::pair(name, value)) != seen.headers.end();
        };
        CHECK(has("Authorization", "Bearer abc"));
        CHECK(has("X-Team", "ops"));
    }
}

TEST_CASE("the other services are told as their documents say") {
    NotifyFixture f;
    f.routing(
        with("  discord_configs: [{webhook_url: 'http://discord/hook'}]\n"
             "  msteamsv2_configs: [{webhook_url: 'http://teams/flow'}]\n"
             "  telegram_configs: [{bot_token: '1:a', chat_id: -5, api_url: 'http://telegram'}]\n"
             "  opsgenie_configs: [{api_key: k, api_url: 'http://opsgenie/', tags: 'a, b'}]\n"
             "  victorops_configs: [{api_key: k, routing_key: team, api_url: 'http://victorops/x/'}]\n"
             "  pushover_configs: [{user_key: u, token: t}]\n"
             "  mattermost_configs: [{webhook_url: 'http://mattermost/hook'}]\n"
             "  webex_configs: [{room_id: r, http_config: {authorization: {credentials: c}}}]\n"
             "  rocketchat_configs: [{token: t, token_id: i, channel: '#a', api_url: 'http://rocket/'}]\n"
             "  incidentio_configs: [{url: 'http://incident/x', alert_source_token: t}]\n"
             "  msteams_configs: [{webhook_url: 'http://teams-old/hook'}]\n"));
    f.ring();
    f.pass(0);
    REQUIRE(f.network.seen.size() == 11);
    const auto to = [&](std::string_view url) -> const tests::FakeNetwork::Seen& {
        for (const auto& seen : f.network.seen)
            if (seen.url + seen.target == url) return seen;
        FAIL("nothing went to " << url);
        return f.network.seen[0];
    };
    CHECK(body_of(to("http://discord/hook"))
              .get("embeds")
              .at(0)
              .string_or("title", "")
              .starts_with("[FIRING] cpu high on web-1"));
    CHECK(body_of(to("http://teams/flow")).get("attachments").at(0).get("content").string_or("type", "") ==
          "AdaptiveCard");
    CHECK(body_of(to("http://telegram/bot1:a/sendMessage")).int_or("chat_id", 0) == -5);
    CHECK(body_of(to("http://opsgenie/v2/alerts")).get("tags").dump() == R"(["a","b"])");
    CHECK(body_of(to("http://victorops/x/k/team")).string_or("message_type", "") == "CRITICAL");
    CHECK(to("https://api.pushover.net/1/messages.json").body.starts_with("token=t&user=u&title=%5BFIRING"));
    CHECK(body_of(to("http://rocket/api/v1/chat.postMessage")).string_or("channel", "") == "#a");
    f.calm();
    f.pass(60'000);
    CHECK(std::any_of(f.network.seen.begin(), f.network.seen.end(), [](const auto& seen) {
        return seen.url == "http://opsgenie" && seen.target.ends_with("/close?identifierType=alias");
    }));
}

TEST_CASE("mail has the subject and the page of the receiver's templates") {
    NotifyFixture f;
    f.routing("global: {smtp_smarthost: 'mail:25', smtp_from: 'a@b', smtp_require_tls: false}\n" +
              with("  email_configs: [{to: 'ops@b', headers: {Subject: 'S {{ .Status }}'}}]\n"));
    f.ring();
    f.pass(0);
    REQUIRE(f.network.mails.size() == 1);
    CHECK(f.network.mails[0].subject == "S firing");
    CHECK(f.network.mails[0].from == "a@b");
    f.calm();
    f.pass(60'000);
    CHECK(f.network.mails.size() == 1);  // send_resolved is false for mail
}

TEST_CASE("what is wrong with a receiver is told with its line") {
    CHECK(error_of(with("  slack_configs: [{channel: x}]\n")) ==
          "line 8: slack_configs needs api_url (or slack_api_url in global)");
    CHECK(error_of(with("  webhook_configs:\n  - url: http://h/\n    colour: red\n")) ==
          "line 10: unknown key colour in webhook_configs");
    CHECK(error_of(with("  slack_configs:\n  - api_url: http://h/\n    title: '{{ .Nope }}'\n")) ==
          "line 10: line 1: unknown field .Nope");
    CHECK(error_of(with("  slack_configs:\n  - api_url: http://h/\n    title: '{{ template \"mine\" . }}'\n")) ==
          "line 10: line 1: template \"mine\" is not defined");
    CHECK(error_of(with("  slack_configs: [{api_url_file: /etc/slack}]\n")).find("alarms.routing_file") !=
          std::string::npos);
    CHECK(error_of("global: {smtp_host: x}\n") == "line 1: unknown key smtp_host in global");
}

TEST_CASE("templates of the file's own may be called, and redefine those that come with it") {
    const notify::NotifyConfig config;
    const notify::RoutingSource source{
        .yaml = with("  slack_configs: [{api_url: 'http://h/', text: '{{ template \"mine\" . }}'}]\n"),
        .templates = {{"a.tmpl", "{{ define \"mine\" }}{{ template \"part\" . }}{{ end }}"},
                      {"b.tmpl", "{{ define \"part\" }}x{{ end }}{{ define \"__subject\" }}subject{{ end }}"}},
        .directory = {}};
    const auto routing = notify::parse_routing(source, config);
    REQUIRE_MESSAGE(routing.ok(), routing.error().message);
    const notify::RoutingSource broken{.yaml = "", .templates = {{"a.tmpl", "\n{{ if }}"}}, .directory = {}};
    CHECK(notify::parse_routing({.yaml = source.yaml, .templates = broken.templates, .directory = {}}, config)
              .error()
              .message.starts_with("a.tmpl: line 2"));
}

TEST_CASE("unsupported settings in a file are warnings, and the rest is in effect") {
    const std::string yaml = "global: {newer: x}\n" +
                             with(
                                 "  sns_configs: [{topic_arn: x}]\n- name: chat\n  newer_configs: [{}]\n"
                                 "  slack_configs: [{api_url: 'http://h/', colour: red, title: '{{ .Nope }}'}]\n"
                                 "  webhook_configs: [{url: 'http://h/', http_config: {oauth2: {client_id: a}}}]\n");
    const auto routing = notify::parse_routing({.yaml = yaml, .templates = {}, .directory = "/etc"}, {});
    REQUIRE(routing.ok());
    CHECK((*routing)->warnings.size() == 6);
    CHECK((*routing)->receivers.at("chat").methods.size() == 1);
    REQUIRE((*routing)->unusable_receivers().size() == 1);
    CHECK((*routing)->unusable_receivers()[0].find("AWS SNS") != std::string::npos);
}

TEST_CASE("a configuration from the API cannot use the server's TLS keys") {
    const auto routing = notify::parse_routing(
        with("  webhook_configs: [{url: 'https://h/', http_config: {tls_config: {cert_file: c, key_file: k}}}]\n"));
    REQUIRE(routing.ok());
    CHECK((*routing)->receivers.at("team").methods.empty());
    CHECK((*routing)->warnings.size() == 1);
}

TEST_CASE("an integration is skipped if a setting for its route or recipient cannot be applied") {
    for (const char* setting : {"http_config: {proxy_url: 'socks5://p'}", "http_config: {tls_config: {ca_ref: a}}",
                                "http_config: {basic_auth: {password_ref: a}}", "proxy_url: 'http://p'",
                                "chanel: '#secret'", "channel: '{{ .Nope }}'"}) {
        CAPTURE(setting);
        const std::string yaml = with(fmt::format("  slack_configs: [{{api_url: 'http://h/', {}}}]\n", setting));
        const auto routing = notify::parse_routing({.yaml = yaml, .templates = {}, .directory = "/etc"}, {});
        REQUIRE(routing.ok());
        CHECK((*routing)->unusable_receivers().size() == 1);
    }
}

TEST_CASE("a redirect keeps the body, and the credentials only on the same server") {
    NotifyFixture f;
    f.routing(with("  webhook_configs: [{url: 'http://h/a', http_config: {bearer_token: t}}]\n"));
    f.network.answers = {{307, {{"location", "/a/"}}, ""}, {308, {{"location", "http://other/"}}, ""}, {200, {}, ""}};
    f.ring();
    f.pass(0);
    REQUIRE(f.network.seen.size() == 3);
    CHECK(notify::value_of(f.network.seen[1].headers, "Authorization") == "Bearer t");
    CHECK(notify::value_of(f.network.seen[2].headers, "Authorization").empty());
    CHECK(f.network.seen[2].body == f.network.seen[0].body);
}

TEST_CASE("an incident keeps its key across a restart") {
    NotifyFixture f;
    f.routing(with("  pagerduty_configs: [{routing_key: k}]\n"));
    f.ring();
    f.pass(0);
    f.open();
    f.calm();
    f.pass(60'000);
    REQUIRE(f.network.seen.size() == 2);
    CHECK(body_of(f.network.seen[0]).string_or("dedup_key", "").size() == 64);
    CHECK(body_of(f.network.seen[0]).string_or("dedup_key", "") ==
          body_of(f.network.seen[1]).string_or("dedup_key", ""));
}
