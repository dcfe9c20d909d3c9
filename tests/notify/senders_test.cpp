// What Teams, Telegram and another Alertmanager get.
#include "notify/notify_fixture.h"

#include "base/json.h"
#include "notify/clip.h"

using namespace belfry;
using tests::NotifyFixture;

TEST_CASE("Teams gets a message with one adaptive card") {
    NotifyFixture f;
    f.method("teams", "TEAMS", 0, {}, "https://flow.example/hook?sig=1");
    f.definition({"teams"});
    f.ring();
    f.engine->step();
    REQUIRE(f.network.seen.size() == 1);
    CHECK(f.network.seen[0].target == "/hook?sig=1");
    const auto body = JsonView::parse(f.network.seen[0].body);
    REQUIRE(body.ok());
    CHECK(body->string_or("type", "") == "message");
    REQUIRE(body->get("attachments").size() == 1);
    const JsonView attachment = body->get("attachments").at(0);
    CHECK(attachment.string_or("contentType", "") == "application/vnd.microsoft.card.adaptive");
    const JsonView card = attachment.get("content");
    CHECK(card.string_or("type", "") == "AdaptiveCard");
    CHECK(card.string_or("version", "") == "1.4");
    CHECK(card.get("body").at(0).string_or("text", "") == "[ALARM] HIGH cpu high");
    CHECK(card.get("body").at(0).string_or("color", "") == "Attention");
    CHECK(card.get("body").at(1).string_or("text", "") == "Thresholds were exceeded");
    CHECK(card.get("body").at(2).string_or("type", "") == "FactSet");
    CHECK(card.get("body").at(2).get("facts").at(0).string_or("value", "") == "ALARM");
    CHECK(card.get("actions").at(0).string_or("type", "") == "Action.OpenUrl");
    CHECK(card.get("actions").at(0).string_or("url", "").starts_with("http://belfry/"));
}

TEST_CASE("Discord gets one embed within its limits, with markup escaped") {
    NotifyFixture f;
    f.method("chat", "DISCORD", 0, {}, "http://hook/api/webhooks/1/abc");
    f.definition({"chat"});
    f.ring("a1", {{"host", "*web*"}, {"note", std::string(9'000, 'x')}});
    f.engine->step();
    REQUIRE(f.network.seen.size() == 1);
    CHECK(f.network.seen[0].target == "/api/webhooks/1/abc");
    const JsonView body = JsonView::parse(f.network.seen[0].body).value();
    REQUIRE(body.get("embeds").size() == 1);
    const JsonView embed = body.get("embeds").at(0);
    CHECK(embed.string_or("title", "") == "\\[ALARM] HIGH cpu high");
    CHECK(embed.string_or("description", "").find("host=\\*web\\*") != std::string::npos);
    CHECK(notify::characters_of(embed.string_or("description", "")) <= 4'096);
}

TEST_CASE("ntfy gets the message as text below its attachment size, with title, priority and token") {
    NotifyFixture f;
    f.method("phone", "NTFY", 0, {{"token", "tk_secret"}}, "http://hook/ops");
    f.definition({"phone"});
    std::string wide;
    for (int i = 0; i < 3'000; ++i)
        wide += "€";
    f.ring("a1", {{"note", wide}});
    f.engine->step();
    REQUIRE(f.network.seen.size() == 1);
    const auto& seen = f.network.seen[0];
    CHECK(seen.target.starts_with("/ops?title=%5BALARM%5D%20HIGH%20cpu%20high&priority=4&tags=rotating_light&click="));
    CHECK(seen.body.starts_with("ALARM HIGH cpu high note=€"));
    CHECK(seen.body.size() < 4'096);
    const std::pair<std::string, std::string> token("Authorization", "Bearer tk_secret");
    CHECK(std::count(seen.headers.begin(), seen.headers.end(), token) == 1);
}

TEST_CASE("Telegram gets sendMessage of the bot, and its ok:false is a failure") {
    NotifyFixture f;
    f.method("tg", "TELEGRAM", 0, {{"token", "123:AB-c_/../x"}}, "-100200");
    f.definition({"tg"});
    f.network.answers.push_back(
        {.status = 200, .headers = {}, .body = R"({"ok":false,"description":"chat not found"})"});
    f.ring();
    f.engine->step();
    REQUIRE(f.network.seen.size() == 1);
    CHECK(f.network.seen[0].url == "https://api.telegram.org");
    CHECK(f.network.seen[0].target == "/bot123:AB-c_x/sendMessage");
    const auto body = JsonView::parse(f.network.seen[0].body);
    REQUIRE(body.ok());
    CHECK(body->string_or("chat_id", "") == "-100200");
    CHECK(body->string_or("text", "").starts_with("[ALARM] HIGH cpu high\n"));
    CHECK(body->get("disable_web_page_preview").as_bool() == true);
    const auto rows = f.rows("failed");
    REQUIRE(rows.size() == 1);
    CHECK(rows[0].detail == "Telegram: chat not found");
}

TEST_CASE("another Alertmanager gets alerts that it knows again when they are over") {
    NotifyFixture f;
    f.method("am", "ALERTMANAGER", 0, {{"authorization", "Bearer x"}}, "http://am:9093/prefix/");
    f.definition({"am"}, {"am"});
    f.ring();
    f.clock.advance_ms(1'000);
    f.calm();
    f.engine->step();
    REQUIRE(f.network.seen.size() == 2);
    CHECK(f.network.seen[0].target == "/prefix/api/v2/alerts");
    CHECK(std::find(f.network.seen[0].headers.begin(), f.network.seen[0].headers.end(),
                    std::pair<std::string, std::string>("Authorization", "Bearer x")) !=
          f.network.seen[0].headers.end());
    const auto firing = JsonView::parse(f.network.seen[0].body), over = JsonView::parse(f.network.seen[1].body);
    REQUIRE(firing.ok());
    REQUIRE(over.ok());
    REQUIRE(firing->size() == 1);
    const JsonView alert = firing->at(0);
    CHECK(alert.get("labels").dump() == over->at(0).get("labels").dump());
    CHECK(alert.get("labels").string_or("alertname", "") == "cpu high");
    CHECK_FALSE(alert.get("labels").has("state"));
    CHECK(alert.get("annotations").string_or("summary", "") == "cpu high");
    CHECK(alert.string_or("startsAt", "") == "2026-01-01T00:00:00.000Z");
    CHECK(alert.string_or("endsAt", "") == "2026-01-01T00:04:01.000Z");
    CHECK(alert.string_or("generatorURL", "").starts_with("http://belfry/"));
    CHECK(over->at(0).string_or("endsAt", "") == "2026-01-01T00:00:01.000Z");
}

namespace {

constexpr const char* FLAME = "\U0001f525";

/// Many alarms with long texts in one group.
void ring_many(NotifyFixture& f, int count) {
    f.routing("route: {receiver: to, group_by: [cluster], group_wait: 0s, group_interval: 1m}\n");
    std::string text;
    for (int i = 0; i < 100; ++i)
        text += "\u4e2d\u6587 ";
    for (int i = 0; i < count; ++i) {
        auto event = f.transition("a" + std::to_string(1'000 + i), model::AlarmState::alarm,
                                  {{"cluster", text}, {"host", "web-" + std::to_string(i)}});
        event.alarm.reason = text + FLAME;
        f.alarms[event.alarm.id] = std::make_shared<const model::Alarm>(event.alarm);
        f.apply(std::move(event));
    }
    f.pass(0);
}

JsonView last_body(const NotifyFixture& f) {
    REQUIRE_FALSE(f.network.seen.empty());
    const auto body = JsonView::parse(f.network.seen.back().body);
    REQUIRE(body.ok());
    return *body;
}

http::FetchResponse reply(int status, std::string body) {
    return {.status = status, .headers = {}, .body = std::move(body)};
}

}  // namespace

TEST_CASE("big groups keep the limits of each service, whole characters long, and say what is left out") {
    NotifyFixture f;
    std::string text;
    size_t characters_max = 0;
    SUBCASE("Slack") {
        f.method("to", "SLACK");
        ring_many(f, 60);
        text = last_body(f).string_or("text", "");
        characters_max = 4'000;
    }
    SUBCASE("Telegram") {
        f.method("to", "TELEGRAM", 0, {{"token", "1:a"}}, "7");
        ring_many(f, 60);
        text = last_body(f).string_or("text", "");
        characters_max = 4'096;
    }
    SUBCASE("Teams") {
        f.method("to", "TEAMS");
        ring_many(f, 60);
        CHECK(f.network.seen.back().body.size() <= 28'000);
        text = last_body(f).get("attachments").at(0).get("content").get("body").at(1).string_or("text", "");
        characters_max = 28'000;
    }
    SUBCASE("Jira") {
        f.method("to", "JIRA", 0, {}, "https://jira/?project=OPS");
        f.network.answers = {reply(200, R"({"issues":[]})"), reply(201, R"({"key":"OPS-1"})")};
        ring_many(f, 200);
        const JsonView fields = last_body(f).get("fields");
        const std::string summary = fields.string_or("summary", "");
        CHECK(notify::characters_of(summary) <= 255);
        CHECK(summary.find(" for alarm ") != std::string::npos);
        text = fields.string_or("description", "");
        characters_max = 32'767;
    }
    SUBCASE("PagerDuty") {
        f.method("to", "PAGERDUTY", 0, {}, "key");
        ring_many(f, 60);
        const JsonView payload = last_body(f).get("payload");
        CHECK(notify::characters_of(payload.string_or("summary", "")) <= 1'024);
        CHECK(f.network.seen.back().body.size() < 512'000);
        text = payload.get("custom_details").string_or("message", "");
        characters_max = 50'000;
    }
    CHECK(notify::characters_of(text) > 500);
    CHECK(notify::characters_of(text) <= characters_max);
    const size_t more = text.rfind("... and ");
    REQUIRE(more != std::string::npos);
    CHECK(text.ends_with(" more"));
    CHECK(text.find("\xef\xbf\xbd") == std::string::npos);  // what JSON has in place of half a character
}

TEST_CASE("one alarm with texts of any length fits a Teams card") {
    NotifyFixture f;
    f.method("teams", "TEAMS");
    f.definition({"teams"});
    model::Dimensions labels;
    for (int i = 0; i < 80; ++i)
        labels.emplace_back("label_" + std::to_string(100 + i), std::string(3'000, 'x'));
    f.ring("a1", labels);
    f.engine->step();
    CHECK(f.network.seen.back().body.size() <= 28'000);
}

TEST_CASE("Slack's three characters are escaped in Belfry's text, and a template's are its own") {
    NotifyFixture f;
    f.method("own", "SLACK");
    f.method("template", "SLACK", 0, {{"template", "<!here> {{ .Reason }}"}});
    f.definition({"own", "template"});
    auto event = f.transition("a1", model::AlarmState::alarm);
    event.alarm.reason = "<!channel> a < b & c";
    SUBCASE("alone") {
        f.apply(std::move(event));
        f.engine->step();
        REQUIRE(f.network.seen.size() == 2);
        std::vector<std::string> texts;
        for (const auto& seen : f.network.seen)
            texts.push_back(JsonView::parse(seen.body)->string_or("text", ""));
        std::sort(texts.begin(), texts.end());
        CHECK(texts[0] == "<!here> &lt;!channel> a < b & c");
        CHECK(texts[1].find("&lt;!channel&gt; a &lt; b &amp; c") != std::string::npos);
    }
    SUBCASE("in a group") {
        f.definition({});
        f.routing("route: {receiver: own, group_wait: 0s}\n");
        f.apply(std::move(event));
        f.pass(0);
        CHECK(last_body(f).string_or("text", "").find("&lt;!channel&gt; a &lt; b &amp; c") != std::string::npos);
    }
}

TEST_CASE("Teams reads no markup in Belfry's text, and breaks its lines") {
    NotifyFixture f;
    f.method("teams", "TEAMS");
    f.definition({"teams"});
    auto event = f.transition("a1", model::AlarmState::alarm, {{"disk_name", "*sda*"}});
    event.alarm.reason = "node_load_1 > 5 on _all_\n- see [wiki](http://x)";
    f.apply(std::move(event));
    f.engine->step();
    const JsonView body = last_body(f).get("attachments").at(0).get("content").get("body");
    CHECK(body.at(1).string_or("text", "") == "node_load_1 > 5 on \\_all\\_\n\n\\- see [wiki\\](http://x)");
    const JsonView fact = body.at(2).get("facts").at(3);
    CHECK(fact.string_or("title", "") == "disk_name");
    CHECK(fact.string_or("value", "") == "\\*sda\\*");
}

TEST_CASE("a connector of Teams that says 200 and means 429 is understood") {
    NotifyFixture f;
    f.method("teams", "TEAMS");
    f.definition({"teams"});
    f.network.answers = {reply(200,
                               "Webhook message delivery failed with error: Microsoft Teams endpoint returned HTTP "
                               "error 429 with ContextId x"),
                         reply(200, "1")};
    f.ring();
    f.engine->step();
    CHECK(f.rows("pending").size() == 1);
    f.pass(15'000);
    CHECK(f.rows("sent").size() == 1);
}

TEST_CASE("a group of Telegram that became a supergroup is followed, and the log names its new address") {
    NotifyFixture f;
    f.method("tg", "TELEGRAM", 0, {{"token", "1:a"}}, "-7");
    f.definition({"tg"});
    f.network.answer = [](const auto& seen) {
        const bool is_old = seen.body.find(R"("chat_id":"-7")") != std::string::npos;
        return is_old ? reply(400, R"({"ok":false,"error_code":400,"description":"group chat was upgraded",)"
                                   R"("parameters":{"migrate_to_chat_id":-1001234567890}})")
                      : reply(200, R"({"ok":true})");
    };
    f.ring("a1");
    f.engine->step();
    CHECK(f.network.seen.size() == 2);
    CHECK(last_body(f).string_or("chat_id", "") == "-1001234567890");
    CHECK(f.rows("sent")[0].detail.find("-1001234567890") != std::string::npos);
    f.ring("a2");
    f.engine->step();
    CHECK(f.network.seen.size() == 3);
}

TEST_CASE("Telegram's markup: texts of alarms are escaped, and what Telegram cannot read goes as plain text") {
    NotifyFixture f;
    f.method("tg", "TELEGRAM", 0, {{"token", "1:a"}, {"parse_mode", "HTML"}, {"template", "<b>{{ .Reason }}</b>"}},
             "7");
    f.definition({"tg"});
    auto event = f.transition("a1", model::AlarmState::alarm);
    event.alarm.reason = "a < b";
    f.network.answers = {reply(400, R"({"ok":false,"description":"Bad Request: can't parse entities: x"})"),
                         reply(200, R"({"ok":true})")};
    f.apply(std::move(event));
    f.engine->step();
    REQUIRE(f.network.seen.size() == 2);
    CHECK(JsonView::parse(f.network.seen[0].body)->string_or("text", "") == "<b>a &lt; b</b>");
    CHECK(JsonView::parse(f.network.seen[0].body)->string_or("parse_mode", "") == "HTML");
    CHECK_FALSE(last_body(f).has("parse_mode"));
    CHECK(f.rows("sent").size() == 1);
}

TEST_CASE("Jira's cloud is searched as it wants it") {
    NotifyFixture f;
    f.definition({"jira"});
    SUBCASE("by its name") {
        f.method("jira", "JIRA", 0, {}, "https://x.atlassian.net/?project=OPS");
        f.network.answers = {reply(200, R"({"issues":[],"isLast":true})"), reply(201, R"({"key":"OPS-1"})")};
        f.ring();
        f.engine->step();
        REQUIRE(f.network.seen.size() == 2);
        CHECK(f.network.seen[0].target == "/rest/api/3/search/jql");
    }
    SUBCASE("behind another name") {
        f.method("jira", "JIRA", 0, {}, "https://jira.example.org/?project=OPS");
        f.network.answers = {reply(410, "removed"), reply(200, R"({"issues":[],"isLast":true})"),
                             reply(201, R"({"key":"OPS-1"})")};
        f.ring();
        f.engine->step();
        REQUIRE(f.network.seen.size() == 3);
        CHECK(f.network.seen[1].target == "/rest/api/3/search/jql");
        f.ring("a2");
        f.engine->step();
        CHECK(f.network.seen[3].target == "/rest/api/3/search/jql");
    }
    CHECK(f.rows("sent").size() >= 1);
}

TEST_CASE("an OK finds the issue that Jira's search does not know yet") {
    NotifyFixture f;
    f.method("jira", "JIRA", 0, {{"fields", R"({"priority":{"name":"High"},"issuetype":{"name":"Incident"}})"}},
             "https://jira/?project=OPS");
    f.definition({"jira"}, {"jira"});
    f.network.answers = {reply(200, R"({"issues":[]})"), reply(201, R"({"id":"1","key":"OPS-1"})"),
                         reply(200, R"({"key":"OPS-1","fields":{"resolution":null}})"), reply(201, "{}")};
    f.ring();
    f.engine->step();
    const JsonView fields = last_body(f).get("fields");
    CHECK(fields.get("priority").dump() == R"({"name":"High"})");
    CHECK(fields.get("issuetype").dump() == R"({"name":"Incident"})");
    f.calm();
    f.engine->step();
    REQUIRE(f.network.seen.size() == 4);
    CHECK(f.network.seen[2].method == "GET");
    CHECK(f.network.seen[2].target == "/rest/api/2/issue/OPS-1?fields=status,resolution");
    CHECK(f.network.seen[3].target == "/rest/api/2/issue/OPS-1/comment");
}

TEST_CASE("no text of an alarm ends Jira's block of code") {
    NotifyFixture f;
    f.method("jira", "JIRA", 0, {}, "https://jira/?project=OPS");
    f.definition({"jira"});
    f.network.answers = {reply(200, R"({"issues":[]})"), reply(201, R"({"key":"OPS-1"})")};
    auto event = f.transition("a1", model::AlarmState::alarm);
    event.alarm.reason = "{code}h1. big{code:java}";
    f.apply(std::move(event));
    f.engine->step();
    const std::string text = last_body(f).get("fields").string_or("description", "");
    CHECK(text.starts_with("{code}"));
    CHECK(text.find("{code", 1) == text.size() - 6);
}

TEST_CASE("the test of a method shows something there") {
    NotifyFixture f;
    const auto test = [&](const std::string& type, const std::string& address) {
        const auto result = f.engine->test({.id = "m", .name = "m", .type = type, .address = address});
        CHECK(result.outcome.ok);
    };
    SUBCASE("PagerDuty: an incident that is resolved again") {
        test("PAGERDUTY", "key");
        REQUIRE(f.network.seen.size() == 2);
        const auto first = JsonView::parse(f.network.seen[0].body), second = JsonView::parse(f.network.seen[1].body);
        CHECK(first->string_or("event_action", "") == "trigger");
        CHECK(second->string_or("event_action", "") == "resolve");
        CHECK(first->string_or("dedup_key", "") == second->string_or("dedup_key", "-"));
    }
    SUBCASE("an Alertmanager: an alert that ends by itself") {
        test("ALERTMANAGER", "http://am:9093");
        REQUIRE(f.network.seen.size() == 1);
        CHECK(last_body(f).at(0).string_or("endsAt", "") == "2026-01-01T00:04:00.000Z");
    }
    SUBCASE("a webhook: one message") {
        test("WEBHOOK", "http://hook/");
        CHECK(f.network.seen.size() == 1);
    }
}

TEST_CASE("who is refused for now gets the mail later, who has it does not get it twice") {
    NotifyFixture f;
    f.method("mail", "EMAIL", 0, {{"server", "127.0.0.1:25"}}, "ann@b, left@b, grey@b");
    f.definition({"mail"});
    f.network.refusals.push_back(std::vector<notify::Refusal>{{.to = "left@b", .code = 550, .answer = "User unknown"},
                                                              {.to = "grey@b", .code = 450, .answer = "Greylisted"}});
    f.ring();
    f.engine->step();
    CHECK(f.rows("pending")[0].detail ==
          "the mail server rejected 2 of 3 recipients: left@b: 550 User unknown; grey@b: 450 Greylisted");
    f.pass(15'000);
    REQUIRE(f.network.mails.size() == 2);
    CHECK(f.network.mails[1].to == std::vector<std::string>{"grey@b"});
    const auto rows = f.rows("sent");
    REQUIRE(rows.size() == 1);
    CHECK(rows[0].detail == "previously rejected: left@b: 550 User unknown");
}

TEST_CASE("a mail that nobody is left for has failed, and one of several is named") {
    NotifyFixture f;
    f.method("mail", "EMAIL", 0, {{"server", "127.0.0.1:25"}}, "left@b");
    f.method("mails", "EMAIL", 0, {{"server", "127.0.0.1:25"}}, "left@b, ann@b");
    f.definition({"mail"});
    const std::vector<notify::Refusal> left = {{.to = "left@b", .code = 550, .answer = "User unknown"}};
    f.network.refusals = {left, left};
    f.ring("a1");
    f.engine->step();
    CHECK(f.rows("failed").size() == 1);
    f.definition({"mails"});
    f.ring("a2");
    f.engine->step();
    const auto rows = f.rows("sent");
    REQUIRE(rows.size() == 1);
    CHECK(rows[0].detail == "the mail server rejected 1 of 2 recipients: left@b: 550 User unknown");
}

TEST_CASE("a greylisting server gets a mail again until it takes it") {
    NotifyFixture f;
    f.method("mail", "EMAIL", 0, {{"server", "127.0.0.1:25"}}, "a@b");
    f.definition({"mail"});
    f.ring();
    const int64_t taken_from_ms = f.clock.now_ms() + 3'600'000;
    while (f.clock.now_ms() < taken_from_ms) {
        f.network.refusals = {std::vector<notify::Refusal>{{.to = "a@b", .code = 450, .answer = "Greylisted"}}};
        f.pass(10'000);
    }
    f.network.refusals.clear();
    for (int i = 0; i < 7; ++i)
        f.pass(60'000);
    CHECK(f.rows("sent").size() == 1);
}

TEST_CASE("access tokens for a mail server are fetched, kept, and fetched again when they are refused") {
    NotifyFixture f({.smtp_server = "mail.example.org:587",
                     .smtp_user = "me@example.org",
                     .smtp_token_url = "https://login.example.org/token",
                     .smtp_client_id = "id",
                     .smtp_client_secret = "a&b",
                     .smtp_scope = "https://mail/.default"});
    f.method("mail", "EMAIL", 0, {}, "a@b");
    f.definition({"mail"});
    int tokens = 0;
    f.network.answer = [&](const auto&) {
        return reply(200, R"({"token_type":"Bearer","expires_in":3600,"refresh_token":"r2","access_token":"t)" +
                              std::to_string(++tokens) + "\"}");
    };
    f.ring("a1");
    f.ring("a2");
    f.engine->step();
    REQUIRE(f.network.seen.size() == 1);
    CHECK(f.network.seen[0].target == "/token");
    CHECK(f.network.seen[0].body ==
          "grant_type=client_credentials&client_id=id&client_secret=a%26b&scope=https%3A%2F%2Fmail%2F.default");
    REQUIRE(f.network.mail_servers.size() == 2);
    CHECK(f.network.mail_servers[1].token == "t1");
    CHECK(f.network.mail_servers[1].user == "me@example.org");
    f.network.refusals.push_back(make_error(Code::invalid, "AUTH XOAUTH2: 535 expired"));
    f.ring("a3");
    f.engine->step();
    f.pass(15'000);
    CHECK(f.rows("sent").size() == 3);
    CHECK(f.network.mail_servers.back().token == "t2");
    CHECK(f.network.seen.back().body.starts_with("grant_type=refresh_token&refresh_token=r2"));
}
