#include "capture/redactor.h"
#include "base/hex.h"

#include "capture/protocol/http_message.h"
#include "capture/protocol/row_text.h"
#include "ingest/traces/span_rules.h"
#include "support/tracker_rig.h"

#include <doctest/doctest.h>

using namespace belfry;
using capture::Redactor;

namespace {

const Redactor& shared_redactor() {
    static const Redactor redactor;
    return redactor;
}

/// Each holds a secret that begins with "hunter" or with a card's digits.
constexpr std::string_view SECRET_SAMPLES[] = {
    "user=ann&password=hunter2hunter2&n=1",
    "pass%77ord=hunter2hunter2",
    "user=ann&pass1=hunter2hunter2&dbpass=hunter2hunter2",
    "next=%2Fa%3Faccess_token%3Dhunter2hunter2",
    R"({"user":"ann","clientSecret": "hunter2\"hunter2","n":1})",
    R"({"pass\u0077ord":"hunter2hunter2"})",
    R"({"api_key":{"values":["hunter2","hunter2"]},"n":1})",
    R"({"inner":"{\"password\":\"hunter2hunter2\"}"})",
    R"({"argv":["psql","--password","hunter2hunter2"]})",
    R"({"headers":[["host","a"], ["authorization", "hunter2hunter2"],["cookie","hunter2"]]})",
    R"([{"name":"X-Api-Key","value":"hunter2hunter2"}])",
    R"({"db.statement":"HELLO 3 AUTH ann hunter2hunter2"})",
    R"(db.statement="CONFIG SET requirepass hunter2hunter2")",
    R"({"note":"Bearer hunter2hunter2hunter2"})",
    "{'password': 'hunter2hunter2'}",
    R"(login password="hunter2 hunter2" n=1)",
    "mysql --password 'hunter2 hunter2'",
    "<a><Password>hunter2hunter2</Password></a>",
    "ALTER USER ann IDENTIFIED BY 'hunter2hunter2'",
    "postgres://ann:hunter2hunter2@db/shop",
    "/file?sig=hunter2hunter2",
    "/file?oauth_signature=hunter2hunter2",
    "ghp_hunter2hunter2hunter2hunter2hunter2hunter2",
    "AIzahunter2hunter2hunter2hunter2hunter2",
    R"({"id":"a","key":"bf_a_hunter2abc_hunter2hunter2hunter2"})",
    "sk_live_hunter2hunter2hunter2",
    "eyJhunter2hunter2.hunter2hunter2.hunter2",
    "paid with 4111 1111 1111 1111 today",
    "card=4111+1111+1111+1111",
    R"({"pan":4111111111111111})",
};

bool reveals_secret(std::string_view text) {
    std::string plain(text);
    std::erase(plain, ' ');
    return plain.find("hunter") != plain.npos || plain.find("411111111") != plain.npos;
}

}  // namespace

TEST_CASE("redactor: secrets are replaced, and JSON stays valid") {
    for (const std::string_view sample : SECRET_SAMPLES) {
        const std::string clean = shared_redactor().redact(sample);
        CAPTURE(clean);
        CHECK_FALSE(reveals_secret(clean));
        CHECK(JsonView::parse(clean).ok() == JsonView::parse(sample).ok());
    }
    CHECK(shared_redactor().redact(R"({"token":[1,"a"],"key":"b","url":"/?pwd=\"x\"","m":"password: ","é":2})") ==
          R"({"token":["[token]","[token]"],"key":"b","url":"/?pwd=[token]","m":"password: ","é":2})");
    CHECK(shared_redactor().redact(R"({"a":"\ud83d\ude00\n secret=x"})") == R"({"a":"😀\n secret=[token]"})");
}

TEST_CASE("redactor: a secret is hidden wherever the text is truncated") {
    for (const std::string_view sample : SECRET_SAMPLES) {
        for (size_t size = 0; size <= sample.size(); ++size) {
            for (const char* marker : {"", "...", "... [TRUNCATED]"}) {
                const std::string text = std::string(sample.substr(0, size)) + marker;
                const std::string clean = shared_redactor().redact(text, Redactor::Extent::truncated);
                if (reveals_secret(clean)) FAIL_CHECK(clean);
            }
        }
    }
}

TEST_CASE("redactor: complete JSON is not mistaken for truncated text") {
    CHECK_FALSE(shared_redactor().find_and_redact(R"({"hint":"use <password> here"})", Redactor::Extent::truncated));
}

TEST_CASE("redactor: connection strings that are not valid URLs") {
    for (const std::string text :
         {R"({"dsn":"root:zzz@/db"})", "A=exporter:zzz@(db:3306)/", "jdbc:oracle:thin:scott/zzz@//db:1521/x",
          "u:zzz@a.snowflakecomputing.com/db", R"(["u:zzz@\/db"])", "a=root%3Azzz%40%2Fdb"})
        CHECK(shared_redactor().redact(text) == std::string(text).replace(text.find("zzz"), 3, "[token]"));
    CHECK(shared_redactor().redact(R"(["amqp:\/\/u:z\/z@h"])") == R"(["amqp:\/\/u:[token]@h"])");
    CHECK(shared_redactor().redact("postgres://app:z/z+Q==@db/x") == "postgres://app:[token]@db/x");
    for (const char* text : {"http://shop:8080/@ann", "http://[::1]/a@b", "mailto:ann@example.org", "nginx:1@sha256:0a",
                             "jdbc:oracle:thin:@//db/x", "root:@/db", "e?t:n.replace(/@/g,1)", "glob:*.@(js|ts)",
                             "cache:GET@/api/users", "file://C:/a/@b/c.js", "http://h:${PORT}/a@b.com"})
        CHECK(shared_redactor().redact(text) == text);
}

TEST_CASE("redactor: UTF-16 and binary property lists with a secret name") {
    std::string wide;
    for (const char c : std::string_view(R"({"password":"zzz"})"))
        wide += {c, '\0'};
    CHECK(shared_redactor().redact(wide) == "[token]");
    CHECK(shared_redactor().redact("bplist00XpasswordSzzz") == "[token]");
}

TEST_CASE("redactor: ordinary text is unchanged") {
    for (const char* text : {"", "/items/17?sort=key&q=a%20b", R"({"time":1700000000000,"mail":"ann@example.org"})",
                             "SELECT key FROM tokens WHERE id = $1", "http://shop:8080", "[not json"})
        CHECK_FALSE(shared_redactor().find_and_redact(text, Redactor::Extent::whole));
}

TEST_CASE("redactor: invalid UTF-8 is replaced and does not end a secret") {
    CHECK(shared_redactor().redact("a\xff\xfe password=x\xffhunter2 \xc3") == "a\uFFFD password=[token] \uFFFD");
}

TEST_CASE("redactor: headers, the path and a body cut by a gap are redacted in rows and callbacks") {
    tests::TrackerRig rig;
    rig.play(
        tests::from_client("PUT /cards/4111111111111111 HTTP/1.1\r\nX-Auth: hunter2\r\nX_Passphrase: hunter2\r\n"
                           "Referer: /?token=hunter2\r\nContent-Length: 30\r\n\r\n<secret>hunter2",
                           15));
    rig.play(tests::from_server("HTTP/1.1 204 No Content\r\n\r\n"));
    CHECK(rig.take_text({"req_path", "req_headers", "req_body"}) ==
          R"(/cards/[card] {"X-Auth":"[token]","X_Passphrase":"[token]","Referer":"/?token=[token]",)"
          R"("Content-Length":"30"} <secret>[token])");
    CHECK(rig.requests == std::vector<std::string>{"PUT  /cards/[card] false"});
}

TEST_CASE("redactor: URL parameters and names that are secrets only in captured data") {
    const std::pair<std::string_view, std::string_view> rows[] = {
        {"/a?pass=x&jwt=y&key=z&n=1", "/a?pass=[token]&jwt=[token]&key=[token]&n=1"},
        {"/a;jsessionid=x?PHPSESSID=y", "/a;jsessionid=[token]?PHPSESSID=[token]"},
        {"/a?PHPSESSID=abc...", "/a?PHPSESSID=[token]..."},
        {"/cb?code=x&state=1", "/cb?code=[token]&state=1"},
        {"pass=x&user=ann", "pass=[token]&user=ann"},
        {"/bot123456789:AAH-x_y/getMe", "/bot123456789:[token]/getMe"},
        {R"({"Location":"/cb?a=1\u0026code=x","n":1})", R"({"Location":"/cb?a=1\u0026code=[token]","n":1})"},
        {R"({"credentials":{"id":"x"},"n":1})", R"({"credentials":{"id":"[token]"},"n":1})"},
    };
    for (const auto& [text, expected] : rows)
        CHECK(shared_redactor().redact(text) == expected);
    for (const char* text : {"code=404", "get key=user:1", "/a?zipcode=1&bypass=2&key=", "/bot1:a",
                             R"({"Access-Control-Allow-Credentials":"true"})"})
        CHECK_FALSE(shared_redactor().find_and_redact(text, Redactor::Extent::whole));
    const ingest::SpanRules span_rules = ingest::SpanRules::make({.secrets = {"token"}}).value();
    CHECK_FALSE(span_rules.scrub("/a?key=user:1&code=404"));
}

TEST_CASE("redactor: short member names and headers that hold credentials") {
    for (const std::string name :
         {"pass", "auth", "jwt", "OTP", "pin", "cvv", "cvc", "csrf", "session_id", "sessionId"})
        CHECK(shared_redactor().redact(R"({")" + name + R"(":"a","bypass":1})") ==
              R"({")" + name + R"(":"[token]","bypass":1})");
    CHECK(shared_redactor().redact("SAMLResponse=a&n=1") == "SAMLResponse=[token]&n=1");
    tests::TrackerRig rig;
    rig.play(tests::from_client("GET / HTTP/1.1\r\nSec-WebSocket-Protocol: a\r\nX-Hub-Signature-256: b\r\n\r\n"));
    rig.play(tests::from_server("HTTP/1.1 204 No Content\r\n\r\n"));
    CHECK(rig.take_text({"req_headers"}) == R"({"Sec-WebSocket-Protocol":"[token]","X-Hub-Signature-256":"[token]"})");
}

TEST_CASE("redactor: a header that ends in -key is a credential, unless it is a known identifier") {
    const auto stored_value = [](std::string_view name) {
        capture::HttpMessage message;
        message.add_header(name, "a", {});
        return message.headers.substr(name.size() + 4);
    };
    for (const char* name :
         {"x-amz-server-side-encryption-customer-key", "DD-APPLICATION-KEY", "X-Parse-Master-Key", "Api-Key"})
        CHECK(stored_value(name) == R"("[token]"})");
    for (const char* name : {"Idempotency-Key", "Sec-WebSocket-Key", "X-Cache-Key", "Monkey"})
        CHECK(stored_value(name) == R"("a"})");
}

TEST_CASE("redactor: the credential headers of ClickHouse and Honeycomb") {
    tests::TrackerRig rig;
    rig.play(tests::from_client("GET / HTTP/1.1\r\nX-ClickHouse-Key: a\r\nX-Honeycomb-Team: b\r\n\r\n"));
    rig.play(tests::from_server("HTTP/1.1 204 No Content\r\n\r\n"));
    CHECK(rig.take_text({"req_headers"}) == R"({"X-ClickHouse-Key":"[token]","X-Honeycomb-Team":"[token]"})");
}

TEST_CASE("redactor: SQL placeholders are kept, and passwords that begin like one are not") {
    for (const char* text : {"UPDATE u SET password = $1 WHERE id = $2", "UPDATE u SET password=?, name=?",
                             "SELECT 1 WHERE (password = $12)", "SELECT 1 WHERE password = $1::text",
                             "query=[SELECT 1 WHERE password = ?] params=[[token]]"})
        CHECK(shared_redactor().redact(text) == text);
    for (const char* value : {"$2b$10$abc", "$1x", "?x", "$12345", "$1)x", "$1)2", "$1:x", "$$"})
        CHECK(shared_redactor().redact(std::string("password = ") + value) == "password = [token]");
}

TEST_CASE("redactor: a member that a parser has redacted does not hide the secrets of its neighbors") {
    const auto redact = [](std::string_view json) { return shared_redactor().redact(json); };
    CHECK(redact(R"({"Cookie":"[token]","Accept":"*/*"})") == R"({"Cookie":"[token]","Accept":"*/*"})");
    CHECK(redact(R"({"pwd":"a","Cookie":"[token]"})") == R"({"pwd":"[token]","Cookie":"[token]"})");
    CHECK(redact(R"({"Cookie":"[token]","pwd":"a"})") == R"({"Cookie":"[token]","pwd":"[token]"})");
    CHECK(redact(R"({"a":[1],"b":"[token]","credentials":"a"})") ==
          R"({"a":[1],"b":"[token]","credentials":"[token]"})");
}

TEST_CASE("redactor: a secret path is found at every position of a long text") {
    for (const std::string_view path : {" /reset/a1b2c3d4", "/bot123456:a1b2c3d4"})
        for (size_t before = 0; before < 40; ++before)
            for (const size_t after : {0U, 20U})
                CHECK(
                    capture::Redactor().redact(std::string(before, 'x').append(path).append(after, ' ')).find("a1b2") ==
                    std::string::npos);
}

TEST_CASE("redactor: a binary value with a secret is replaced, also in hexadecimal") {
    const auto redact = [](const std::string& text) { return shared_redactor().redact(text); };
    for (const std::string bytes : {"\x01{\"password\":\"kiwi\"}",
                                    "\x81\xa7"
                                    "api_key\xa4kiwi",
                                    "\xa1"
                                    "etokendkiwi"}) {
        CHECK(redact(bytes) == "[token]");
        CHECK(redact("1," + capture::limit_value(bytes, 99) + ",2") == "1,\\x[token],2");
        CHECK(redact(R"({"$binary":")" + hex_encode(bytes) + "\"}") == R"({"$binary":"[token]"})");
    }
    CHECK(redact(capture::limit_value("\xff 4111111111111111", 99)) == "\\x[token]");
    const std::string harmless = capture::limit_value("\x81\xa4name\xa4kiwi", 99);
    CHECK(redact(harmless) == harmless);
}

TEST_CASE("redactor: plural names hide strings but not counts") {
    CHECK(
        shared_redactor().redact(
            R"({"tokens":["a"],"secrets":{"db":"b","password":1,"pin":2},"max_tokens":9,"c":"d"})") ==
        R"({"tokens":["[token]"],"secrets":{"db":"[token]","password":"[token]","pin":"[token]"},"max_tokens":9,"c":"d"})");
}

TEST_CASE("redactor: Belfry's login link") {
    CHECK(shared_redactor().redact("xdg-open http://localhost/#t=kiwi") == "xdg-open http://localhost/#t=[token]");
}

TEST_CASE("redactor: JSON within other text and within JSON") {
    CHECK(shared_redactor().redact(R"(query=[DO ?] params=[{"otp":"a","n":1}, {x}, { "cvv":12}, token=b])") ==
          R"(query=[DO ?] params=[{"otp":"[token]","n":1}, {x}, { "cvv":"[token]"}, token=[token]])");
    CHECK(shared_redactor().redact(R"({"value":"{\"jwt\":\"a\"}"})") == R"({"value":"{\"jwt\":\"[token]\"}"})");
}

TEST_CASE("redactor: nested form fields") {
    CHECK(shared_redactor().redact("user[pass]=a&card%5Bcvc%5D=1&zip[code]=2") ==
          "user[pass]=[token]&card%5Bcvc%5D=[token]&zip[code]=2");
}

TEST_CASE("redactor: secret names with a suffix, YAML block scalars and assignments") {
    for (const std::string name : {"SecretString", "SecretBinary", "secret_text", "passwordValue", "tokenValue"})
        CHECK(shared_redactor().redact(R"({")" + name + R"(":"a","SecretId":"b"})") ==
              R"({")" + name + R"(":"[token]","SecretId":"b"})");
    CHECK(shared_redactor().redact("password: |\n  a\n\n  b\nuser: ann") == "password: [token]\nuser: ann");
    CHECK(shared_redactor().redact("db:\r\n  client_secret: >-\r\n    a b\r\n  user: ann") ==
          "db:\r\n  client_secret: [token]\r\n  user: ann");
    CHECK(shared_redactor().redact(R"(file="password: |\n  zzz\n  zzz" n=1)") == R"(file="password: [token]" n=1)");
    CHECK(shared_redactor().redact("set @password:='x'") == "set @password:=[token]");
}

TEST_CASE("redactor: every secret name is redacted in every encoding, and the next field is kept") {
    const std::string_view names[] = {"password",       "passwords",        "apiKeys",         "api.keys",
                                      "api.key.prod",   "session_ids",      "user.session_id", "sessionKey",
                                      "secrets.stripe", "credentials[aws]", "token%5B%5D",     "db.pass",
                                      "user[tokens]",   "cardCvv",          "user.jwt",        "otps",
                                      "user_pwd",       "access_token"};
    const std::string_view encodings[] = {
        "NAME=kiwi&a=plum",
        "<b>plum</b><NAME><i>kiwi</i><c",
        "\"NAME\": kiwi\nb: plum",
        "--b\r\nContent-Disposition: form-data; name=NAME\r\n\r\nkiwi\r\n--b\r\n\r\nplum",
        R"([{"path":"/a/NAME","value":"kiwi"},{"type":"NAME","value":"kiwi"},"plum"])",
        "/a?b=c&NAME=kiwi&a=plum",
        R"({"NAME":"kiwi","a":"plum"})",
        R"({"NAME":["kiwi"],"a":"plum"})",
        "SET v=?\n[null,\"{\\\"NAME\\\":{\\\"a\\\":\\\"kiwi\\\"}}\",\"plum\"]",
        "p=%7B%22NAME%22%3A+%22kiwi%22%7D&a=plum",
        "--b\r\nContent-Disposition: form-data; name=\"NAME\"\r\n\r\nkiwi\r\n--b\r\n\r\nplum",
        "<a:NAME>kiwi</a:NAME><b>plum</b>",
        "<NAME><i>kiwi</i></NAME><b>plum</b>",
        "a:\n  NAME:\n  - kiwi\n\n  - kiwi\n  b: plum",
        "NAME: kiwi\nb: plum",
        R"x({"query":"{a(NAME:[\"kiwi\"], b:\"plum\")}"})x"};
    for (const std::string_view name : names)
        for (const std::string_view encoding : encodings) {
            std::string text(encoding);
            for (size_t at = 0; (at = text.find("NAME")) != text.npos;)
                text.replace(at, 4, name);
            const std::string clean = shared_redactor().redact(text);
            CHECK_MESSAGE((clean.find("kiwi") == clean.npos && clean.find("plum") != clean.npos), clean);
        }
    CHECK(shared_redactor().redact("max_tokens=5&ids[]=1&class=a") == "max_tokens=5&ids[]=1&class=a");
}

TEST_CASE("redactor: the names of captured data apply to the syntaxes of spans and logs") {
    for (const std::string text :
         {R"({"Env":["DB_CREDENTIALS=kiwi"]})", "a=1\nAPI_KEYS=kiwi", R"(<add key="jwt" value="kiwi"/>)",
          "- name: OTP\n  value: kiwi", "<name>cvv</name>\n<value><string>kiwi</string></value>"})
        CHECK_MESSAGE(shared_redactor().redact(text).find("kiwi") == text.npos, text);
}

TEST_CASE("redactor: name-value objects in any order and case") {
    for (const std::string text :
         {R"({"type":"password","temporary":true,"value":"7351"})", R"({"Name":"/db/password","Value":"7351"})",
          R"([{"value":7351,"tags":{"a":"}"},"name":"otp"}])", "P.1.Key=DBPassword&P.1.Value=7351", "{'cvv': 7351}",
          R"({"secret_id":"7351","pw":"7351"})", "RAILS_MASTER_KEY=7351"})
        CHECK_MESSAGE(shared_redactor().redact(text).find("7351") == text.npos, text);
    for (const std::string text : {R"([{"name":"password"},{"name":"a","value":1,"b":{"key":"token"}}])",
                                   "Send a <token>. See the manual", "PASS: a"})
        CHECK(shared_redactor().redact(text) == text);
}

TEST_CASE("redactor: the lines after an empty SQL password are kept") {
    for (const std::string blank : {"\n", "\r\n", "\t"})
        CHECK(
            shared_redactor().redact("SELECT 1 WHERE password = ''" + blank + "ORDER BY id").ends_with("ORDER BY id"));
}

TEST_CASE("redactor: a string that is compared with a secret is redacted") {
    for (const std::string comparison : {"==", "===", "!=", " != ", " !== ", "== ", " =="}) {
        const std::string out = shared_redactor().redact("this.api_key" + comparison + "'zzz' && active");
        CHECK_MESSAGE((out.find("zzz") == out.npos && out.ends_with("[token] && active")), out);
    }
}

TEST_CASE("redactor: the names of login forms are secrets in JSON too") {
    for (const std::string name :
         {"SAMLResponse",     "client_assertion", "code_verifier", "PHPSESSID",      "pass1",    "newpass",
          "PHP_AUTH_PW",      "Php-Auth-Pw",      "db_pw",         "otp_attempt",    "otp_code", "bindpass",
          "ftppass",          "rootpw",           "backupCodes",   "recovery_codes", "mfa_code", "twoFactorCode",
          "verificationCode", "tf_authr_key",     "authr_b32key",  "totp_key"}) {
        CHECK(shared_redactor().redact(name + "=kiwi&a=b") == name + "=[token]&a=b");
        CHECK(shared_redactor().redact("{\"" + name + R"(":"kiwi"})") == "{\"" + name + R"(":"[token]"})");
    }
}

TEST_CASE("redactor: a field named key or session is a secret if its value is a random token") {
    CHECK(shared_redactor().redact(R"({"session":"VeGAmVqJYYAUXAMcqnCvuPyn"})") == R"({"session":"[token]"})");
    CHECK(shared_redactor().redact(R"({"key":")" + std::string(40, 'e') + "\"}") == R"({"key":"[token]"})");
    CHECK(shared_redactor().redact(R"({"key":"GEvlAbJnjufFdwUb5qo3b9DvFepi6TmW"})") == R"({"key":"[token]"})");
    for (const std::string text :
         {R"({"key":"UseNewTaxApiForAllUsersNow"})", R"({"id":"GEvlAbJnjufFdwUb5qo3b9DvFepi6TmW","key":"a"})"})
        CHECK(shared_redactor().redact(text) == text);
}

TEST_CASE("redactor: the rules for URLs apply to a percent-encoded redirect target") {
    for (const std::string text :
         {"/login?next=%2Fa%3Fcode%3Dkiwi%26b%3Dplum", "/login?next=%252fa%253fsessionid%253dkiwi&b=plum",
          "/login?next=%2Freset%2Fkiwi12345&b=plum", R"({"Location":"/a?n=%2Fplum%3Fkey%3Dkiwi"})",
          "_xsrf=kiwi&b=plum"}) {
        const std::string clean = shared_redactor().redact(text);
        CHECK_MESSAGE((clean.find("kiwi") == clean.npos && clean.find("plum") != clean.npos), clean);
    }
    CHECK(shared_redactor().redact("/a?next=%2Fb%3Fpage%3D2") == "/a?next=%2Fb%3Fpage%3D2");
}

TEST_CASE("redactor: the parameter p is a password only beside a user") {
    CHECK(shared_redactor().redact("/query?u=a&p=kiwi&q=1") == "/query?u=a&p=[token]&q=1");
    CHECK(shared_redactor().redact("/write?p=kiwi&u=a") == "/write?p=[token]&u=a");
    for (const std::string text : {"/list?menu=a&p=2", R"({"bypass":"a","compass":"north"})"})
        CHECK(shared_redactor().redact(text) == text);
}

TEST_CASE("redactor: XML name-value pairs with attributes or namespaces") {
    for (const std::string text :
         {R"(<key xsi:type="xsd:string">password</key><value xsi:type="xsd:string">kiwi</value><a>plum</a>)",
          "<a:Key>password</a:Key><a:Value>kiwi</a:Value>plum", R"(<entry key="db.password">kiwi</entry>plum)",
          "<property name='password' type='s'>\n <value>kiwi</value></property>plum",
          R"(<key>password</key><value nil="true"/>plum)", R"(<label><input name="password">plum</label>)"}) {
        const std::string clean = shared_redactor().redact(text);
        CHECK_MESSAGE((clean.find("kiwi") == clean.npos && clean.find("plum") != clean.npos), clean);
    }
}
