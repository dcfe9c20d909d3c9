#include "ingest/traces/span_rules.h"
#include "model/span_text.h"

#include "codec/otlp_value.h"
#include "ingest/traces/span_builder.h"
#include "ingest/traces/stats.h"
#include "redact/card_number.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::ingest;

namespace {

using Texts = std::vector<std::string>;

/// One span of the service shop after the rules.
struct Changed {
    SpanRules rules;  // the batch views what they add
    std::deque<std::string> texts;
    model::SpanBatch batch;
    bool changed = false;

    Changed(const SpanRulesConfig& config, const TaggedSpan& span) : rules(SpanRules::make(config).value()) {
        SpanBuilder builder;
        (void)builder.resource("shop", {text_attribute("owner", "ann@shop.example")});
        builder.add(span);
        batch = builder.batch();
        changed = rules.apply(batch, texts);
    }
    [[nodiscard]] const model::Span& span() const { return batch.spans[0]; }
    [[nodiscard]] Texts attributes(model::Rows rows) const {
        Texts out;
        for (const model::Attribute& one : batch.attributes_of(rows)) {
            out.push_back(fmt::format("{}=", one.key));
            codec::append_text(out.back(), one.value);
        }
        return out;
    }
    [[nodiscard]] Texts attributes() const { return attributes(span().attributes); }
};

TaggedSpan span_with(std::initializer_list<std::pair<std::string_view, std::string_view>> tags) {
    TaggedSpan out;
    for (const auto& [key, text] : tags)
        out.tags.push_back(text_attribute(key, text));
    return out;
}

}  // namespace

TEST_CASE("card numbers are found by network and check digit") {
    for (const std::string_view text :
         {"4111111111111111", "4111 1111 1111 1111", "5500-0055-5555-5559", "378282246310005"}) {
        CAPTURE(text);
        const auto whole = redact::find_card(text);
        REQUIRE(whole);
        CHECK(whole->begin == 0);
        CHECK(whole->size == text.size());
    }
    const std::string_view within = "pay 12 4111 1111 1111 1111 43, please";
    const auto card = redact::find_card(within);
    REQUIRE(card);
    CHECK(within.substr(card->begin, card->size) == "4111 1111 1111 1111");
    for (const std::string_view text :
         {"4111111111111112", "1798054542644140", "a4111111111111111", "41111111111111110000", "4111111111111111f",
          "4111  1111  1111  1111", "411", ""}) {
        CAPTURE(text);
        CHECK(!redact::find_card(text));
    }
}

TEST_CASE("secrets are replaced wherever a span has text") {
    TaggedSpan span = span_with({{"note", "write to bob@mail.example or eve@b.example"},
                                 {"card", "4111 1111 1111 1111"},
                                 {"http.request.header.authorization", "anything"},
                                 {"header", "Bearer abcdefghijklmnopqrst"},
                                 {"order", "A-17"},
                                 {"rows", "7"}});
    span.tags.push_back({.key = "number", .value = {.kind = model::ValueKind::integer, .integer = 4111111111111111}});
    span.span.name = "GET /users/bob@mail.example";
    span.span.status_message = "no user bob@mail.example";
    span.events.push_back({.time_ns = 1, .name = "retry", .attributes = {text_attribute("password", "1234")}});
    const Changed got({.secrets = {"card", "mail", "token"}, .secret_patterns = {"A-[0-9]+"}}, span);
    CHECK(got.changed);
    CHECK(got.attributes() == Texts{"note=write to [mail] or [mail]", "card=[card]",
                                    "http.request.header.authorization=[token]", "header=[token]", "order=[secret]",
                                    "rows=7", "number=[card]"});
    CHECK(got.span().name == "GET /users/[mail]");
    CHECK(got.span().status_message == "no user [mail]");
    CHECK(got.attributes(got.batch.events_of(got.span())[0].attributes) == Texts{"password=[token]"});
    CHECK(got.attributes(got.batch.resources[0].attributes) == Texts{"service.name=shop", "owner=[mail]"});
}

TEST_CASE("secrets stay where an exception fits") {
    TaggedSpan span = span_with({{"to", "bob@mail.example"}, {"cc", "eve@mail.example"}});
    span.span.name = "send";
    const auto attributes = [&](SecretException exception) {
        return Changed({.secrets = {"mail"}, .secrets_kept = {std::move(exception)}}, span).attributes();
    };
    const Texts one_kept = {"to=bob@mail.example", "cc=[mail]"};
    CHECK(attributes({.service = "shop", .operation = "send", .attribute = "to"}) == one_kept);
    CHECK(attributes({.attribute = "to"}) == one_kept);
    CHECK(attributes({.service = "shop"}) == Texts{"to=bob@mail.example", "cc=eve@mail.example"});
    CHECK(attributes({.service = "bank", .attribute = "to"}) == Texts{"to=[mail]", "cc=[mail]"});
}

TEST_CASE("attributes are added, renamed and dropped in the order of the rules") {
    using Kind = AttributeChange::Kind;
    const TaggedSpan span = span_with({{"env", "test"}, {"http.url", "/a"}, {"debug", "x"}});
    const SpanRulesConfig config{.changes = {{Kind::add, "", "env", "prod"},
                                             {Kind::add, "shop", "team", "carts"},
                                             {Kind::add, "bank", "team", "money"},
                                             {Kind::rename, "", "http.url", "url.full"},
                                             {Kind::rename, "", "url.full", "env"},
                                             {Kind::drop, "", "debug", ""},
                                             {Kind::drop, "", "nothing", ""}}};
    const Changed got(config, span);
    CHECK(got.changed);
    CHECK(got.attributes() == Texts{"env=test", "url.full=/a", "team=carts"});
}

TEST_CASE("spans without a match stay as they came, and bad rules are refused") {
    const TaggedSpan span = span_with({{"rows", "7"}});
    CHECK(!Changed({}, span).changed);
    CHECK(!Changed({.secrets = {"card"}, .changes = {{AttributeChange::Kind::drop, "", "x", ""}}}, span).changed);
    CHECK(!SpanRules::make({.secrets = {"cards"}}).ok());
    CHECK(!SpanRules::make({.secret_patterns = {"("}}).ok());
}

TEST_CASE("secrets are found in the forms in which instrumentation sends them") {
    const SpanRules rules = SpanRules::make({.secrets = {"card", "mail", "token"}}).value();
    const std::pair<std::string_view, std::string_view> cases[] = {
        {"/reset?q=a%20b&email=ann.berg%40example.org&x=%41", "/reset?q=a%20b&email=[mail]&x=%41"},
        {"to=ann+tag%40example.org", "to=[mail]"},
        {"next=%2Flogin%3Fto%3Dann%2540example.org%26a%3D1", "next=%2Flogin%3Fto%3D[mail]%26a%3D1"},
        {"next=%2Flogin%3Fpassword%3Dpear%26a%3D1", "next=%2Flogin%3Fpassword%3D[token]%26a%3D1"},
        {"to=j%C3%BCrgen%40example.org", "to=[mail]"},
        {R"({"to":"ann\u0040example.org"})", R"({"to":"[mail]"})"},
        {"card=4111+1111+1111+1111", "card=[card]"},
        {"card 4111111111111111110", "card [card]"},
        {"jürgen@müller.example", "[mail]"},
        {"logo@2x.png by ann@example.org.", "logo@2x.png by [mail]."},
        {"/avatars/ann@example.org.png", "/avatars/[mail]"},
        {"Server=db;Uid=shop;Pwd=plum77;", "Server=db;Uid=shop;Pwd=[token];"},
        {"<password>pear88</password>", "<password>[token]</password>"},
        {R"(<w:Password Type="http://a/b"><![CDATA[a<b]]></w:Password>)",
         R"(<w:Password Type="http://a/b">[token]</w:Password>)"},
        {R"(<add key="ApiKey" value="fig"/>)", R"(<add key="ApiKey" value="[token]"/>)"},
        {R"(["shop","--password","lime99","-v"])", R"(["shop","--password","[token]","-v"])"},
        {"['shop', '--token', 'lime99']", "['shop', '--token', '[token]']"},
        {"/a?X-Amz-Signature=9f8e&sig=a%2Fb", "/a?X-Amz-Signature=[token]&sig=[token]"},
        {"user[password]=fig&x=1", "user[password]=[token]&x=1"},
        {"user%5Bpassword%5D=fig&x=1", "user%5Bpassword%5D=[token]&x=1"},
        {"form-data; name=\"password\"\r\nContent-Type: text/plain\r\n\r\nfig tree\r\n--b",
         "form-data; name=\"password\"\r\nContent-Type: text/plain\r\n\r\n[token]\r\n--b"},
        {"PRIVATE-TOKEN: kiwi", "PRIVATE-TOKEN: [token]"},
        {"Authorization: Api-Key kiwi\nHost: a", "Authorization: [token]\nHost: a"},
        {R"(Authorization: OAuth key="a", signature="b" sent)", "Authorization: [token] sent"},
        {R"(["Authorization: Negotiate YQ=","b"])", R"(["Authorization: [token]","b"])"},
        {"map[Authorization:[Basic kiwi] Host:[a]]", "map[Authorization:[token] Host:[a]]"},
        {R"({"Authorization":[]string{"Token kiwi"}})", R"({"Authorization":[]string{"[token]"}})"},
        {R"(Cookie: a=b; c="x"; sid=kiwi)", "Cookie: [token]"},
        {R"({:password=>"kiwi", :a=>1})", "{:password=>[token], :a=>1}"},
        {R"({"password_confirmation"=>"kiwi"})", R"({"password_confirmation"=>"[token]"})"},
        {"[password] => kiwi", "[password] => [token]"},
        {"'password' => 'kiwi'", "'password' => '[token]'"},
        {"{'password': ['kiwi', 'fig']}", "{'password': '[token]'}"},
        {R"({'password': "it's"})", R"({'password': "[token]"})"},
        {"[(b'authorization', b'Token kiwi')]", "[(b'authorization', b'[token]')]"},
        {R"({\x22password\x22:\x22k\x5C\x22i\x22,\x22a\x22:1})", R"({\x22password\x22:\x22[token]\x22,\x22a\x22:1})"},
        {R"({"log":"password=\"ki wi\" a=\"b\""})", R"({"log":"password=\"[token]\" a=\"b\""})"},
        {"https://hooks.slack.com/services/T1/B2/kiwi", "https://hooks.slack.com/services/T1/B2/[token]"},
        {"https://discord.com/api/webhooks/12/ki-wi?wait=1", "https://discord.com/api/webhooks/12/[token]?wait=1"},
        {"https://api.telegram.org/bot12:ki-wi/sendMessage", "https://api.telegram.org/bot12:[token]/sendMessage"},
        {R"(a:2:{s:8:"password";s:5:"ki"wi";s:1:"a";i:1;})", R"(a:2:{s:8:"password";s:5:"[token]";s:1:"a";i:1;})"},
        {R"(s:5:\"token\";s:4:\"kiwi\";})", R"(s:5:\"token\";s:4:\"[token]\";})"},
        {R"(password|s:8:"ki";wi";";token|s:1:"k";a.b|N;)", R"(password|s:8:"[token]";token|s:1:"[token]";a.b|N;)"},
        {R"({"s":"password|s:6:\"ki\";wi\";","n":1})", R"({"s":"password|s:6:\"[token]\";","n":1})"},
        {"q=me%28password%3A+%22kiwi%22%2C+a%29", "q=me%28password%3A+[token]%2C+a%29"},
        {R"(token|s:5:"ki"wi";password|s:1:"k";n|i:1;)", R"(token|s:5:"[token]";password|s:1:"[token]";n|i:1;)"},
        {"password:   kiwi", "password:   [token]"},
        {"password= kiwi a", "password= [token] a"},
        {"\x1b[36mpassword\x1b[0m=\x1b[35mkiwi a", "\x1b[36mpassword\x1b[0m=\x1b[35m[token] a"},
        {"GITHUB_TOKEN=kiwi slackToken=fig", "GITHUB_TOKEN=[token] slackToken=[token]"},
        {"auth:\n  token: kiwi", "auth:\n  token: [token]"},
        {"shop --token kiwi -v", "shop --token [token] -v"},
        {"postgres://ann:p@ss@db:5432/x", "postgres://ann:[token]@db:5432/x"},
        {"ann:kiwi@tcp(db:3306)/x", "ann:[token]@tcp(db:3306)/x"},
        {"ALTER USER ann WITH PASSWORD 'it''s'", "ALTER USER ann WITH PASSWORD '[token]'"},
        {"CREATE USER ann IDENTIFIED BY 'kiwi'", "CREATE USER ann IDENTIFIED BY '[token]'"},
    };
    for (const auto& [text, clean] : cases) {
        CHECK(rules.scrub(text).value_or("unchanged") == clean);
        CHECK(rules.scrub(clean).value_or(std::string(clean)) == clean);
    }
    for (const std::string_view text :
         {"password= user=ann", "Unexpected token: }", "input_tokens=7", "logo@2x.png", "getty@tty1.service",
          "id 4111111111111111110", "0.4111111111111111", "PWD=/home/ann", "usage: login <password> <host>",
          "100% of a+b %zz %4", "password=[token]"})
        CHECK(rules.scrub(text).value_or("unchanged") == "unchanged");
    CHECK(rules.scrub("4111111111111111110", "payment.pan") == "[card]");
    const Changed got({.secrets = {"token"}},
                      span_with({{"auth.token", "a"}, {"http.request.header.private-token", "b"}}));
    CHECK(got.attributes() == Texts{"auth.token=[token]", "http.request.header.private-token=[token]"});
    for (const char* name : {"user.token", "env.GITLAB_TOKEN", "password.new", "a_password_2", "db.pwd"})
        CHECK(rules.names_secret(name));
    for (const char* name : {"env.PWD", "gen_ai.token.type", "k8s.secret.name"})
        CHECK_FALSE(rules.names_secret(name));
}

TEST_CASE("a dropped attribute is removed everywhere, but the resource keeps its service name") {
    using Kind = AttributeChange::Kind;
    TaggedSpan span = span_with({{"owner", "a"}, {"rows", "7"}, {"owner", "b"}});
    span.events.push_back({.time_ns = 1, .name = "retry", .attributes = {text_attribute("owner", "c")}});
    span.links.push_back({.link = {}, .attributes = {text_attribute("owner", "d")}});
    const Changed got({.changes = {{Kind::drop, "shop", "owner", ""}, {Kind::drop, "", "service.name", ""}}}, span);
    CHECK(got.attributes() == Texts{"rows=7"});
    CHECK(got.attributes(got.batch.resources[0].attributes) == Texts{"service.name=shop"});
    CHECK(got.batch.events[0].attributes.count == 0);
    CHECK(got.batch.links[0].attributes.count == 0);
    const Changed other({.changes = {{Kind::drop, "bank", "owner", ""}}}, span);
    CHECK(!other.changed);
}

TEST_CASE("the redaction counter's labels contain no secrets") {
    const Changed got({.secrets = {"mail", "token"}}, span_with({{"of ann@example.org[password]", "fig"}}));
    CHECK(span_secret_places.at({"shop", "of [mail][password]"}).value() == 2);  // the value and the name
}

TEST_CASE("secrets in attribute names are redacted, and the names stay distinct") {
    const TaggedSpan span = span_with(
        {{"ann@shop.example", "a"}, {"bob@shop.example", "b"}, {"4111111111111111.password", "c"}, {"total", "d"}});
    CHECK(Changed({.secrets = {"card", "mail", "token"}}, span).attributes() ==
          Texts{"[mail]=a", "[mail]_2=b", "[card].password=[token]", "total=d"});
    const Changed exempt({.secrets = {"mail"}, .secrets_kept = {{.service = "shop"}}}, span);
    CHECK(exempt.attributes()[0] == "ann@shop.example=a");
    const Changed broad({.secret_patterns = {"name"}}, span);
    CHECK(service_of(broad.batch, broad.span()) == "shop");
}

TEST_CASE("credentials of Redis commands are redacted in database statements") {
    const SpanRules rules = SpanRules::make({.secrets = {"token"}}).value();
    const std::pair<std::string_view, std::string_view> cases[] = {
        {"AUTH kiwi", "AUTH [token]"},
        {"auth ann kiwi fig", "auth [token]"},
        {"AUTH ?kiwi", "AUTH [token]"},
        {"HELLO 3 AUTH ann kiwi", "HELLO 3 AUTH [token]"},
        {"MIGRATE db 6379 k 0 50 AUTH2 ann kiwi", "MIGRATE db 6379 k 0 50 AUTH2 [token]"},
        {"CONFIG SET requirepass kiwi masterauth fig", "CONFIG SET requirepass [token]"},
        {"ACL SETUSER ann on >kiwi ~*", "ACL SETUSER ann on >[token]"},
        {"SELECT 1;AUTH kiwi", "SELECT 1;AUTH [token]"},
        {"AUTH ? ?", "AUTH ? ?"},
        {"AUTH [1 other arguments]", "AUTH [1 other arguments]"},
        {"GET auth x", "GET auth x"},
        {"SELECT auth FROM users", "SELECT auth FROM users"},
    };
    for (const auto& [text, clean] : cases) {
        for (const char* name : {"db.statement", "db.query.text", "db_statement", "db_query_text", "redis.raw_command"})
            CHECK(rules.scrub(text, name).value_or(std::string(text)) == clean);
        for (const char* form : {R"({{"db.statement": "{}","n":1}})", R"({{"db":{{"type":"redis","statement":"{}"}}}})",
                                 R"(db_query_text="{}" n=1)", "{{'db.statement': '{}'}}"}) {
            const std::string line = fmt::format(fmt::runtime(form), text);
            CHECK(rules.scrub(line).value_or(line) == fmt::format(fmt::runtime(form), clean));
        }
        CHECK_FALSE(rules.scrub(clean, "db.statement"));
    }
    CHECK(rules.scrub("PING\nAUTH \"a b\"\nGET k", "db.statement") == "PING\nAUTH [token]\nGET k");
    CHECK_FALSE(rules.scrub("AUTH failed for ann"));

    TaggedSpan span = span_with({{"db.query.text", "AUTH kiwi"}});
    span.span.name = "AUTH kiwi";
    const Changed got({.secrets = {"token"}}, span);
    CHECK(got.attributes() == Texts{"db.query.text=AUTH [token]"});
    CHECK(got.span().name == "AUTH [token]");
}

TEST_CASE("secrets in lists of name-value pairs are redacted") {
    const SpanRules rules = SpanRules::make({.secrets = {"token"}}).value();
    for (const char* form : {
             R"([["authorization","{0}"],["cookie","{0}"],["host","a"],["X-Api-Key", "{0}"]])",
             R"({{"msg":"[[\"authorization\",\"{0}\"],[\"host\",\"a\"]]"}})",
             R"([["set-cookie",["{0}"]]])",
             "[ [ 'host', 'a' ],\n  [ 'authorization', '{0}' ] ]",
             "[[b'cookie', b'{0}']]",
             R"([("host", "a"), ("authorization", "{0}")])",
             R"([{{"authorization", "{0}"}}])",
             R"([{{"name":"Authorization","value":"{0}"}}])",
         })
        CHECK(rules.scrub(fmt::format(fmt::runtime(form), "Token kiwi")).value_or("unchanged") ==
              fmt::format(fmt::runtime(form), "[token]"));
    CHECK_FALSE(rules.scrub(R"({"required":["password","email"]})"));
}

TEST_CASE("secrets in flat header lists, nested objects and client commands are redacted") {
    const SpanRules rules = SpanRules::make({.secrets = {"token"}}).value();
    const std::pair<std::string_view, std::string_view> cases[] = {
        {R"(["Authorization","Token a","Cookie","b=\"c\""])", R"(["Authorization","[token]","Cookie","[token]"])"},
        {R"(["Vary","Cookie","Set-Cookie","a=b"])", R"(["Vary","Cookie","Set-Cookie","[token]"])"},
        {R"(["Host","[::1]","apikey","a","Age","1"])", R"(["Host","[::1]","apikey","[token]","Age","1"])"},
        {"[\n  'X-Api-Key',\n  \"it's\"\n]", "[\n  'X-Api-Key',\n  \"[token]\"\n]"},
        {R"({"m":"[\n  'cookie',\n  'a'\n]"})", R"({"m":"[\n  'cookie',\n  '[token]'\n]"})"},
        {R"(["[\"cookie\",\"a=\\\"b\\\"\",\"Age\",\"1\"]"])", R"(["[\"cookie\",\"[token]\",\"Age\",\"1\"]"])"},
        {R"(["Cookie","trunc\)", R"(["Cookie","[token])"},
        {R"([\"Cookie\",\"trunc\\)", R"([\"Cookie\",\"[token])"},
        {R"({"password":{"new":"a}","b":{"c":1}},"d":2})", R"({"password":"[token]","d":2})"},
        {R"({"cookies":{"sid":"a"}})", R"({"cookies":"[token]"})"},
        {R"({"value":"a","name":"Cookie"})", R"({"value":"[token]","name":"Cookie"})"},
        {R"("key":"pwd","value":{"stringValue":"a"})", R"("key":"pwd","value":{"stringValue":"[token]"})"},
        {R"({\\\"password\\\":\\\"a\\\\\\\"b\\\"})", R"({\\\"password\\\":\\\"[token]\\\"})"},
        {R"(Login { password: Some("a b") })", "Login { password: [token] }"},
        {"Login(password=b'a b', n=1)", "Login(password=[token], n=1)"},
        {"{ cookie: 'sid=a; b=c', n: 1 }", "{ cookie: [token], n: 1 }"},
        {R"(Request { cookie: "sid=a" })", "Request { cookie: [token] }"},
        {"{ password: `it's \"a\"` }", "{ password: [token] }"},
        {"{ id: 1, token: 'a' }", "{ id: 1, token: [token] }"},
        {"{ token: [ 'a', 'b' ] }", "{ token: [token] }"},
        {"{\n  cookie: [\n    'a',\n    \"b\"\n  ]\n}", "{\n  cookie: [token]\n}"},
        {"{ cookies: [Object: null prototype] { sid: 'a' }, n: 1 }", "{ cookies: [token], n: 1 }"},
        {"{'cookies': {'sid': 'a'}, 'n': 1}", "{'cookies': '[token]', 'n': 1}"},
        {"password=SecretStr('a b') n=1", "password=[token] n=1"},
        {"{Name:DB_PASSWORD,Value:a,ValueFrom:nil,}", "{Name:DB_PASSWORD,Value:[token],ValueFrom:nil,}"},
        {"- name: API_TOKEN\n  value: a\n", "- name: API_TOKEN\n  value: [token]\n"},
        {"{'name': 'password', 'value': 'a'}", "{'name': 'password', 'value': '[token]'}"},
        {"[\"password\"]=>\n  string(1) \"a\"\n}", "[\"password\"]=>\n  string(1) \"[token]\"\n}"},
        {"{ auth: 'ann:kiwi' }", "{ auth: 'ann:[token]' }"},
        {R"({"auth":"ann:kiwi"})", R"({"auth":"ann:[token]"})"},
        {"Cookie(version=0, name='sid', value='a', port=None)",
         "Cookie(version=0, name='sid', value=[token], port=None)"},
        {R"(\\r\\nAuthorization: Bearer a\\r\\nX-Api-Key: b)", R"(\\r\\nAuthorization: [token] [token])"},
        {R"({:token=>"a", "cookie"=>["b"]})", R"({:token=>[token], "cookie"=>[token]})"},
        {":token: a\n", ":token: [token]\n"},
        {R"(m="C{Password:\"a\", Token:\"b\"}")", R"(m="C{Password:\"[token]\", Token:\"[token]\"}")"},
        {R"(m="Login { password: \"a b\" }")", R"(m="Login { password: \"[token]\" }")"},
        {R"(Header{\"Cookie\":[]string{\"a\", \"b\"}})", R"(Header{\"Cookie\":[]string{[token]}})"},
        {"{User:ann Token:a Age:1}", "{User:ann Token:[token] Age:1}"},
        {"map[token:[a b] n:[1]]", "map[token:[token] n:[1]]"},
        {"{'password': ('a', 'b'), 'n': 1}", "{'password': '[token]', 'n': 1}"},
        {"{'secret': 'a '\n           'b',\n 'n': 1}", "{'secret': '[token]',\n 'n': 1}"},
        {R"({"api_keys":["a", "b"],"secrets":{"db":"c"},"max_tokens":1})",
         R"({"api_keys":"[token]","secrets":"[token]","max_tokens":1})"},
        {"/cart;jsessionid=A1?b=c", "/cart;jsessionid=[token]?b=c"},
        {"curl -s -u ann:kiwi localhost", "curl -s -u ann:[token] localhost"},
        {R"(["curl","--user","ann:kiwi"])", R"(["curl","--user","ann:[token]"])"},
        {"sshpass -p kiwi ssh -p 22 db", "sshpass -p [token] ssh -p 22 db"},
        {"sshpass -p'ripe kiwi' scp a db:", "sshpass -p[token] scp a db:"},
        {"mysqldump -P3306 -pkiwi shop", "mysqldump -P3306 -p[token] shop"},
    };
    for (const auto& [text, clean] : cases) {
        CHECK(rules.scrub(text).value_or("unchanged") == clean);
        CHECK(rules.scrub(clean).value_or(std::string(clean)) == clean);
    }
    for (const std::string_view text : {R"(["db-secret","tls-secret"])", R"(["host","port","password","user"])",
                                        R"(["Cookie",""])", "mysql -p shop", "curl -u ann localhost:80"})
        CHECK(rules.scrub(text).value_or("unchanged") == "unchanged");
    for (const char* name : {"csrfmiddlewaretoken", "headers.cookie.0", "request.cookies.sid",
                             "Ocp-Apim-Subscription-Key", "request._options.auth"})
        CHECK(rules.names_secret(name));
}

TEST_CASE("pass, password_digest and secret_key_base name secrets, but prose and test results do not") {
    const SpanRules rules = SpanRules::make({.secrets = {"token"}}).value();
    for (const char* name :
         {"pass", "DB_PASS", "_csrf", "smtp.pass", "dbPass", "password_digest", "passwordDigest", "secret_key_base"}) {
        CAPTURE(name);
        CHECK(rules.names_secret(name));
        for (const char* form :
             {"user=ann {}={} n=1", "/login?{}={}&n=1", R"({{"{}":"{}"}})", R"({{"{}"=>"{}"}})",
              R"("{{\"{}\":\"{}\"}}")", "{{'{}': '{}'}}", "auth:\n  {}: {}\n", "{{ user: a, {}: {} }}",
              "{{User:a {}:{} N:1}}", "[{}] => {}", "app --{} {}", "<{0}>{1}</{0}>"}) {
            const std::string text = fmt::format(fmt::runtime(form), name, "kiwi");
            CHECK(rules.scrub(text).value_or(text) == fmt::format(fmt::runtime(form), name, "[token]"));
        }
    }
    for (const char* name : {"bypass", "compass", "passed", "pass_rate"})
        CHECK_FALSE(rules.names_secret(name));
    for (const char* text :
         {"--- PASS: TestCart (0.1s)", "PASS: cart.sh", "first pass: done", "spf=pass dkim=pass",
          "proxy_pass http://up;", "bypass=1 passed=2", R"({"result":"pass","n":1})", R"({"pass":true})"})
        CHECK(rules.scrub(text).value_or(text) == text);
}

TEST_CASE("a secret that follows a color sequence is redacted, and the color is kept") {
    const SpanRules rules = SpanRules::make({.secrets = {"card", "mail", "token"}}).value();
    const std::pair<std::string_view, std::string_view> cases[] = {
        {"4111111111111111", "[card]"},
        {"ann@shop.example", "[mail]"},
        {"eyJhbGciOiJub25lIn0.eyJzdWIiOiJhbm4ifQ.", "[token]"},
        {"Bearer 0123456789abcdefgh", "[token]"},
        {"token=kiwi", "token=[token]"},
        {"pass\x1b[0m=kiwi", "pass\x1b[0m=[token]"},
    };
    for (const auto& [secret, clean] : cases)
        for (const char* color : {"\x1b[32m", "\x1b[1;38;2;255;128;0m", "\\u001b[33m"}) {
            const std::string text = fmt::format("got {}{} here", color, secret);
            CHECK(rules.scrub(text).value_or(text) == fmt::format("got {}{} here", color, clean));
        }
    CHECK_FALSE(rules.scrub("id 32m4111111111111111"));
}
