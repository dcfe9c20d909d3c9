#include "ingest/logs/scrub.h"

#include "ingest/logs/line_builder.h"

#include <doctest/doctest.h>

namespace belfry::ingest {
namespace {

struct Line {
    std::string_view text;
    std::vector<model::Label> labels = {};
};

/// The lines of the service shop after the rules: "text name=value".
std::vector<std::string> scrubbed(const SpanRulesConfig& config,
                                  const std::vector<Line>& lines,
                                  uint64_t* had = nullptr) {
    const LogConfig limits;
    LineBuilder builder("default", limits, {.now_ns = 10, .oldest_ns = 0, .newest_ns = 20});
    builder.defer_truncation();
    builder.begin_stream({{"app", "shop"}});
    for (const Line& line : lines) {
        builder.add(5, line.text);
        for (const model::Label& label : line.labels)
            builder.add_label(label.name, label.value);
    }
    const auto all = builder.finish();
    const uint64_t count =
        LineSecrets::make(config).value().apply(*all, builder.renamed_fields(), limits.line_bytes_max);
    builder.truncate(*all);
    if (had != nullptr) *had = count;
    std::vector<std::string> out;
    for (const model::LogLines::Line& line : all->lines) {
        std::string& text = out.emplace_back(line.text);
        for (const model::Label& label : all->metadata_of(line))
            if (label.name != model::LEVEL_LABEL) text += fmt::format(" {}={}", label.name, label.value);
    }
    return out;
}

using Texts = std::vector<std::string>;

}  // namespace

TEST_CASE("secrets in lines are replaced by the rules that spans have, and lines with some are counted") {
    uint64_t had = 0;
    CHECK(scrubbed({.secrets = {"card", "mail", "token"}},
                   {{"paid with 4111 1111 1111 1111 by ann@shop.example"},
                    {"nothing here", {{"order", "A-1"}}},
                    {"sign in", {{"password", "hunter2"}, {"user", "ann@shop.example"}}},
                    {R"({"user":"ann","api_key":"k-1 \"x\"","n":1})"},
                    {"level=info access_token=abc.def user=ann password=\"a b\""}},
                   &had) == Texts{"paid with [card] by [mail]", "nothing here order=A-1",
                                  "sign in password=[token] user=[mail]", R"({"user":"ann","api_key":"[token]","n":1})",
                                  "level=info access_token=[token] user=ann password=[token]"});
    CHECK(had == 4);
}

TEST_CASE("truncation leaves no part of a secret") {
    const size_t limit = LogConfig().line_bytes_max;
    for (const std::string_view secret : {"ann.berg@shop.example", "4111 1111 1111 1111"}) {
        const std::string filler(limit - 16, 'x');
        const std::string text = fmt::format("{} {}", filler, secret);
        for (const Line& line : {Line{text}, Line{"short", {{"note", text}}}}) {
            const std::string stored = scrubbed({.secrets = {"card", "mail"}}, {line}).front();
            CHECK(stored.find(filler) != std::string::npos);
            CHECK(stored.find(secret.substr(0, 4)) == std::string::npos);
        }
    }
    CHECK(scrubbed({.secrets = {"mail"}}, {{"a b", {{"original_bytes", "9"}}}}) == Texts{"a b original_bytes=9"});
}

TEST_CASE("truncation leaves no part of a password whose terminator is cut off") {
    const std::string filler(LogConfig().line_bytes_max - 600, 'x');
    const std::string rest(800, 'y');
    for (const std::string& secret :
         {"<password>ZQZ horse " + rest + "</password>", "postgres://ann:ZQZ" + rest + "@db",
          "<password><![CDATA[ZQZ > " + rest + "]]></password>", R"(s:8:"password";s:804:"ZQZ )" + rest + R"(";})",
          rest.substr(250) + " <password>ZQZ==</password><user>" + rest}) {
        const std::string text = fmt::format("{} {}", filler, secret);
        const std::string stored = scrubbed({.secrets = {"token"}}, {Line{text}}).front();
        CHECK(stored.starts_with(filler));
        CHECK(stored.find(" original_bytes=") <= LogConfig().line_bytes_max);
        CHECK(stored.find("ZQZ") == std::string::npos);
    }
}

TEST_CASE("a line that an agent has truncated keeps no part of a secret") {
    for (const std::string end : {" ZQZ@shop", " <password>ZQZ horse", " postgres://ann:ZQZ=a"}) {
        const std::string text = std::string(LogConfig().line_bytes_max - end.size(), 'x') + end;
        const Texts stored = scrubbed({.secrets = {"mail", "token"}}, {{text, {{"original_bytes", "300000"}}}});
        CHECK(stored.front().find("ZQZ") == std::string::npos);
    }
}

TEST_CASE("an exemption applies to a log field whose name was normalized") {
    CHECK(scrubbed({.secrets = {"mail"}, .secrets_kept = {{.service = "shop", .attribute = "mail.to"}}},
                   {{"sent", {{"mail.to", "ann@shop.example"}}}}) == Texts{"sent mail_to=ann@shop.example"});
}

TEST_CASE("values behind the name of a secret are replaced however a program writes them") {
    const std::pair<std::string_view, std::string_view> rows[] = {
        {R"({"password": "hun\"ter2", "n": 1})", R"({"password": "[token]", "n": 1})"},
        {R"({"clientSecret":"hunter2","accessToken":"hunter2","token":"hunter2"})",
         R"({"clientSecret":"[token]","accessToken":"[token]","token":"[token]"})"},
        {R"({"password": 4711, "passwd": ["hunter2"], "secret": null})",
         R"({"password": "[token]", "passwd": "[token]", "secret": null})"},
        {R"({"msg":"{\"password\": \"hun\\\"ter2\",\"n\":1}"})", R"({"msg":"{\"password\": \"[token]\",\"n\":1}"})"},
        {R"({"msg":"run \"password=hunter2\" now"})", R"({"msg":"run \"password=[token]\" now"})"},
        {R"({"dsn":"mysql:\/\/ann:hunter2@db\/shop"})", R"({"dsn":"mysql:\/\/ann:[token]@db\/shop"})"},
        {"postgres://ann@server:hunter2@db/shop", "postgres://ann@server:[token]@db/shop"},
        {R"(\u003cpassword\u003ea b\u003c/password\u003e)", R"(\u003cpassword\u003e[token]\u003c/password\u003e)"},
        {R"(<password>a b<\/password>)", R"(<password>[token]<\/password>)"},
        {"&lt;password&gt;a b&lt;/password&gt;", "&lt;password&gt;[token]&lt;/password&gt;"},
        {"@password=N'hunter2'", "@password=[token]"},
        {"SET `password` = 'hunter2'", "SET `password` = [token]"},
        {"MYSQL_PWD=hunter2 OLD_PWD=/home", "MYSQL_PWD=[token] OLD_PWD=/home"},
        {R"(1,"{""password"":""hunter2""}")", R"(1,"{""password"":""[token]""}")"},
        {R"({"password": String("hunter2")}.)", R"({"password": String([token])}.)"},
        {R"(#{<<"password">> => <<"hunter2">>})", R"(#{<<"password">> => <<[token]>>})"},
        {"{'password': 'hunter2', 'n': 1}", "{'password': '[token]', 'n': 1}"},
        {R"(Parameters: {"password"=>"hunter2"})", R"(Parameters: {"password"=>"[token]"})"},
        {"{Name:ann Password:hunter2 N:1}", "{Name:ann Password:[token] N:1}"},
        {"password='a b' user=ann", "password=[token] user=ann"},
        {"password= user=ann", "password= user=ann"},
        {"password: hunter2", "password: [token]"},
        {"db.password = hunter2", "db.password = [token]"},
        {"GET /x?token=hunter2&api_key=hunter2&b=1", "GET /x?token=[token]&api_key=[token]&b=1"},
        {"X-Api-Key: hunter2", "X-Api-Key: [token]"},
        {"Authorization: Basic aHVu, Accept: *", "Authorization: [token], Accept: *"},
        {"Set-Cookie: sid=hunter2; Path=/", "Set-Cookie: [token]"},
        {"mysql --password hunter2 --host db", "mysql --password [token] --host db"},
        {"open postgres://ann:hunter2@db:5432/shop", "open postgres://ann:[token]@db:5432/shop"},
        {"-----BEGIN RSA PRIVATE KEY-----\nMII/hunter2==\n-----END RSA PRIVATE KEY----- done", "[token] done"},
        {"http://db:5432/a@b token count=5 unexpected token: x tokens=7",
         "http://db:5432/a@b token count=5 unexpected token: x tokens=7"},
    };
    for (const auto& [line, clean] : rows)
        CHECK(scrubbed({.secrets = {"token"}}, {{line}}) == Texts{std::string(clean)});
}

TEST_CASE("secrets in the labels of a source are replaced, too") {
    const LogConfig limits;
    LineBuilder builder("default", limits, {.now_ns = 10, .oldest_ns = 0, .newest_ns = 20});
    builder.begin_stream({{"app", "shop"}, {"user", "ann@shop.example"}, {"password", "hunter2"}});
    builder.add(5, "one");
    builder.add(6, "two");
    builder.begin_stream({{"app", "shop"}});
    builder.add(5, "three");
    const auto all = builder.finish();
    CHECK(LineSecrets::make({.secrets = {"mail", "token"}}).value().apply(*all) == 2);
    CHECK(model::LabelsView(all->streams[0].labels) ==
          model::Labels{{"app", "shop"}, {"password", "[token]"}, {"service_name", "shop"}, {"user", "[mail]"}}.view());
    CHECK(model::LabelsView(all->streams[1].labels) == model::Labels{{"app", "shop"}, {"service_name", "shop"}}.view());
}

TEST_CASE("secrets in the names of fields are redacted, and the names stay valid and distinct") {
    CHECK(scrubbed({.secret_patterns = {"ORD\\d+"}}, {{"paid", {{"ORD17", "a"}, {"ORD18", "b"}, {"total", "c"}}}}) ==
          Texts{"paid _secret_=a _secret__2=b total=c"});
}

TEST_CASE("a log field is redacted by the name that it was sent with") {
    const std::string large(LogConfig().line_bytes_max + 1, 'x');
    uint64_t had = 0;
    const Texts lines =
        scrubbed({.secrets = {"card", "mail", "token"}, .secret_patterns = {"ORD-\\d+"}},
                 {{"a", {{"ann@shop.example", "1"}, {"ann@shop.example", "2"}, {"bo@shop.example", "3"}}},
                  {"b", {{"order.ORD-17.total", "1"}, {"4111-1111-1111-1111", "2"}, {"http.route", "/"}}},
                  {"c", {{"user[password]", "x"}, {"password", "y"}, {"password", "z"}}},
                  {"d", {{"ann@shop.example", large}}}},
                 &had);
    CHECK(lines.at(0) == "a _mail_=1 _mail__2=2 _mail__3=3");
    CHECK(lines.at(1) == "b order__secret__total=1 _card_=2 http_route=/");
    CHECK(lines.at(2) == "c user_password_=[token] password=[token] password_2=[token]");
    CHECK(lines.at(3).ends_with(fmt::format(" _mail__original_bytes={}", large.size())));
    CHECK(had == 4);
    CHECK(scrubbed({.secrets = {"mail"}, .secrets_kept = {{.service = "shop"}}},
                   {{"a", {{"ann@shop.example", "1"}}}}) == Texts{"a ann_shop_example=1"});
}

TEST_CASE("without rules lines stay, and so do those of an exception") {
    CHECK(scrubbed({}, {{"ann@shop.example password=x"}}) == Texts{"ann@shop.example password=x"});
    CHECK(scrubbed({.secrets = {"mail", "token"}, .secrets_kept = {{.service = "shop"}}},
                   {{"ann@shop.example password=x"}}) == Texts{"ann@shop.example password=x"});
    CHECK(scrubbed({.secret_patterns = {"A-\\d+"}}, {{"order A-17"}}) == Texts{"order [secret]"});
}

}  // namespace belfry::ingest
