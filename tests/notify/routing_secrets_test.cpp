#include "notify/routing_secrets.h"

#include "base/yaml.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

const std::string WITH_SECRETS = R"(
global: {smtp_smarthost: 'mail:25', smtp_auth_password: hidden1, newer: hidden2}
receivers:
- name: pager
  newer_configs: [{a: hidden3}]
  telegram_configs: [{bot_token: hidden4, chat_id: hidden5}]
  webhook_configs:
  - url: http://h/hidden6
    http_config:
      http_headers: {X-Key: {secrets: [hidden7], values: [hidden8]}}
      proxy_url: http://u:hidden9@proxy
      tls_config: {key: hiddenA}
      basic_auth: {username: me, pasword: hiddenB}
- name: chat
  slack_configs: [{api_url: 'http://s/hiddenC', channel: a}, {api_url: 'http://s/hiddenD', channel: b}]
)";

Result<std::string> save_edited(std::string_view from, std::string_view to) {
    std::string shown = notify::shown_yaml(WITH_SECRETS);
    REQUIRE(shown.find(from) != std::string::npos);
    return notify::restore_secrets(shown.replace(shown.find(from), from.size(), to), WITH_SECRETS);
}

}  // namespace

TEST_CASE("a routing configuration is shown without secrets and saved with them") {
    CHECK(notify::shown_yaml(WITH_SECRETS).find("hidden") == std::string::npos);
    CHECK(*save_edited("", "") == print_yaml(*parse_yaml_document(WITH_SECRETS), {}));
    CHECK(save_edited("name: pager", "name: on-call")->find("hidden7") != std::string::npos);
}

TEST_CASE("removing an integration does not give its secret to the next one") {
    const auto saved = save_edited("  - api_url: <secret>\n    channel: a\n", "");
    REQUIRE(saved.ok());
    CHECK(saved->find("hiddenC") == std::string::npos);
    CHECK(saved->find("hiddenD") != std::string::npos);
}

TEST_CASE("a hidden secret is not sent to another server or copied to another key") {
    CHECK_FALSE(save_edited("- url: <secret>", "- url: http://other/").ok());
    CHECK_FALSE(save_edited("proxy_url: <secret>", "proxy_url: http://other/").ok());
    CHECK_FALSE(save_edited("mail:25", "other:25").ok());
    CHECK_FALSE(save_edited("channel: a", "text: <secret>").ok());
}
