// The corpora in tests/golden/redact, against every signal.
#include "base/json.h"
#include "capture/protocol/http_message.h"
#include "capture/protocol/row_text.h"
#include "capture/redactor.h"
#include "ingest/haystack/body_secrets.h"
#include "ingest/logs/scrub.h"
#include "ingest/traces/stats.h"
#include "redact/prefilter.h"

#include <doctest/doctest.h>

#include <fstream>

namespace belfry::redact {
namespace {

std::vector<std::string> corpus_lines(const std::string& name) {
    std::ifstream file("tests/golden/redact/" + name);
    std::vector<std::string> lines;
    for (std::string line; std::getline(file, line);)
        if (!line.starts_with('#')) lines.push_back(line);
    REQUIRE(lines.size() > 40);
    return lines;
}

struct Signals {
    ingest::SpanRulesConfig config;
    ingest::SpanRules spans = ingest::SpanRules::make(config).value();
    ingest::LineSecrets logs = ingest::LineSecrets::make(config).value();
    ingest::haystack::BodySecrets bodies = ingest::haystack::BodySecrets::make(config).value();

    [[nodiscard]] std::string attribute(std::string_view key, std::string_view text) const {
        model::SpanBatch batch;
        batch.attributes = {{.key = key, .value = {.kind = model::ValueKind::text, .text = text}}};
        batch.resources.resize(1);
        batch.scopes.resize(1);
        batch.spans.emplace_back().attributes = {0, 1};
        std::deque<std::string> texts;
        std::ignore = spans.apply(batch, texts);
        return std::string(batch.attributes[0].value.text);
    }

    /// What each signal stores for the text.
    [[nodiscard]] std::map<std::string, std::string> store(const std::string& text) const {
        std::string json = R"({"note":)";
        append_json_string(json, text);
        const std::string member = capture::Redactor().redact(json + "}");
        return {{"log line", logs.redact(text)},
                {"span attribute", attribute("note", text)},
                {"span body", bodies.scrub(text)},
                {"captured text", capture::Redactor().redact(text)},
                {"captured JSON", JsonView::parse(member).value().string_or("note", "")}};
    }
};

}  // namespace

TEST_CASE("redaction: no signal stores a secret of the corpus") {
    const Signals signals{{.secrets = {"card", "token"}}};
    for (const std::string& line : corpus_lines("secrets.txt"))
        for (const auto& stored : signals.store(line)) {
            INFO(stored.first, ": ", stored.second);
            CHECK(stored.second.find("Zq81") == line.npos);
            CHECK((stored.second.find("plum") == line.npos) == (line.find("plum") == line.npos));
        }
}

TEST_CASE("redaction: no signal changes a harmless line of the corpus") {
    const Signals signals{{.secrets = {"card", "mail", "token"}}};
    for (const std::string& line : corpus_lines("harmless.txt"))
        for (const auto& stored : signals.store(line))
            CHECK_MESSAGE(stored.second == line, stored.first);
}

TEST_CASE("redaction: the default rules remove credentials from logs, spans and bodies") {
    const Signals signals{{}};
    for (const std::string& line : corpus_lines("credentials.txt"))
        for (const std::string& stored :
             {signals.logs.redact(line), signals.attribute("note", line), signals.bodies.scrub(line)}) {
            INFO(stored);
            CHECK(stored.find("Zq81") == line.npos);
            CHECK((stored.find("plum") == line.npos) == (line.find("plum") == line.npos));
            CHECK(JsonView::parse(stored).ok() == JsonView::parse(line).ok());
        }
    for (const char* name : {"http.request.header.authorization", "db.password", "x-api-key", "refreshToken"})
        CHECK(signals.attribute(name, "Zq81xTr0ub4dor") == "[token]");
    CHECK(signals.attribute("http.request.header.cookie", "sid=Zq81") == "[token]");
    CHECK(Signals{{.redact_credentials = false}}.logs.redact("password=Zq81") == "password=Zq81");
}

TEST_CASE("redaction: the prefilter tells similar names apart, and searches texts of every length") {
    const Scanner scanner({.coverage = Coverage::credentials}, Names::make(Coverage::credentials, {}).value(),
                          ingest::span_secrets);
    Prefilter filter(scanner);
    const auto has_secret_name = [&](std::string_view name) {
        filter.add_name(name);
        return filter.finish();
    };
    for (int round = 0; round < 2; ++round) {
        CHECK_FALSE(has_secret_name("http.request.username.value.0"));
        CHECK(has_secret_name("http.request.password.value.0"));
        CHECK_FALSE(has_secret_name("pid"));
        CHECK(has_secret_name("pwd"));
    }
    for (size_t before = 0; before < 4'200; ++before) {
        const std::string text = std::string(before, ' ') + "pwd=x";
        filter.add_text("a harmless text");
        filter.add_text(text);
        CHECK(filter.finish());
        filter.add_text(std::string_view(text).substr(0, before));
        CHECK_FALSE(filter.finish());
    }
}

TEST_CASE("redaction: the default rules keep IDs, flags, placeholders and source code") {
    const Signals signals{{}};
    for (const char* corpus : {"harmless.txt", "identifiers.txt"})
        for (const std::string& line : corpus_lines(corpus)) {
            CHECK(signals.logs.redact(line) == line);
            CHECK(signals.attribute("note", line) == line);
        }
    for (const auto& [name, value] : {std::pair("kafka.api_key", "18"),
                                      {"user.has_password", "true"},
                                      {"payment.authorization", "auth_1Nq81"},
                                      {"page.token", "Cg0KB2E5"}})
        CHECK(signals.attribute(name, value) == value);
}

TEST_CASE("redaction: one configured name applies to every signal and syntax") {
    const Signals signals{{.secret_names = {"tenant-sig"}}};
    REQUIRE(capture::set_secret_names(signals.config.secret_names).ok());
    for (const char* name : {"tenant_sig", "X-Tenant-Sig", "oldTenantSig", "TENANTSIG"}) {
        for (const char* form : {"a=1 {}={} b=2", "/a?{}={}&b=2", R"({{"{}":"{}"}})", "{}: {}", "<{0}>{1}</{0}>",
                                 "run --{} {}", R"({{"name":"{}","value":"{}"}})"})
            for (const auto& stored : signals.store(fmt::format(fmt::runtime(form), name, "kiwi")))
                CHECK_MESSAGE(stored.second == fmt::format(fmt::runtime(form), name, "[token]"), stored.first);
        CHECK(signals.attribute(name, "kiwi") == "[token]");
        CHECK(capture::is_secret_header(name));
        CHECK(capture::is_secret_name(name));
    }
    for (const char* text : {"tenant=kiwi", "subtenant_sig=kiwi", "tenant_sig_version=2"})
        for (const auto& stored : signals.store(text))
            CHECK(stored.second == text);
    CHECK(signals.logs.redact("token=kiwi") == "token=kiwi");  // without the rule `token`
    REQUIRE(capture::set_secret_names({}).ok());
    CHECK_FALSE(capture::is_secret_name("tenant_sig"));
}

TEST_CASE("redaction: a configured name must be made of ASCII words") {
    for (const char* name : {"", "a", "__", "pass.*", "contraseña"})
        CHECK_FALSE(ingest::SpanRules::make({.secret_names = {name}}).ok());
}

TEST_CASE("redaction: the prefilter finds encoded secrets, and skips ordinary and redacted text") {
    const Scanner scanner({.cards = true, .coverage = Coverage::tokens, .captured = true},
                          Names::make(Coverage::tokens, {}).value(), ingest::span_secrets);
    const auto passes = [&](std::string_view text) { return scanner.may_contain_secret(text, ByteClasses::of(text)); };
    for (const std::string_view hint : {"PWD", "eyJ", "sk-", "?sig=", "cvv\"", "options.auth", "4222222222222",
                                        "4111 1111-1111 1111", ":z@", "api_k%65y", "api_k\\u0065y", "api_k%2565y"})
        for (size_t before = 0; before < 72; ++before)
            CHECK_MESSAGE(passes(std::string(before, '~').append(hint).append(before % 5, '~')), hint);
    for (const char* text : {R"({"keywords":"ann@example.org","code":7})", R"({"Cookie":"[token]","Accept":"*/*"})",
                             R"({"Access-Control-Allow-Credentials":"true","Date":"Sat, 26 Dec 2026 20:00:00 GMT"})"})
        CHECK_FALSE(passes(text));
}

}  // namespace belfry::redact
