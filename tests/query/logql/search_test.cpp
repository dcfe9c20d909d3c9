#include "query/logql/search.h"
#include "base/clock.h"
#include "query/logql/parser.h"
#include "query/logql/print.h"
#include "support/memory_logs.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

constexpr int64_t SECOND_NS = 1'000'000'000;

test::MemoryLogs shop() {
    test::MemoryLogs out;
    const model::Labels web{{"app", "web"}};
    const model::Labels shop{{"app", "shop"}, {"env", "prod"}};
    out.add({web, 1 * SECOND_NS, "GET /cart 200 12ms", {}});
    out.add({shop, 2 * SECOND_NS, R"({"level":"error","msg":"no stock","took":"1.5s"})", {{"trace_id", "ab"}}});
    out.add({web, 3 * SECOND_NS, "GET /pay 500 3s", {}});
    out.add({shop, 4 * SECOND_NS, R"({"level":"info","msg":"\u001b[31mred\u001b[0m <b>","took":"20ms"})", {}});
    return out;
}

struct Found {
    std::vector<std::string> texts;
    std::vector<std::string> labels;
};

Found find(std::string_view text, uint64_t limit = 100, query::LogOrder order = query::LogOrder::newest_first) {
    Found out;
    const auto query = logql::parse(text);
    REQUIRE_MESSAGE(query.ok(), query.error().message);
    query::Context context("default", {}, system_clock());
    const logql::LineRequest request{0, 10 * SECOND_NS, limit, order};
    REQUIRE(logql::find_lines(shop(), *query->lines(), request, context, [&](const logql::Entry& entry) {
        out.texts.emplace_back(entry.text());
        std::vector<logql::Entry::Label> labels;
        entry.labels(labels);
        std::string& shown = out.labels.emplace_back();
        for (const auto& label : labels)
            ((shown += label.name) += '=') += std::string(label.value) + ' ';
    }));
    return out;
}

}  // namespace

TEST_CASE("lines come newest first, up to the limit") {
    CHECK(find("{app=\"web\"}").texts == std::vector<std::string>{"GET /pay 500 3s", "GET /cart 200 12ms"});
    CHECK(find("{}", 1).labels == std::vector<std::string>{"app=shop env=prod "});
    CHECK(find("{}", 1, query::LogOrder::oldest_first).texts == std::vector<std::string>{"GET /cart 200 12ms"});
    CHECK(find("{}", 0).texts.empty());
}

TEST_CASE("stages change lines and labels in turn") {
    CHECK(find(R"({app="shop"} | json | took > 1s | line_format "{{.msg}} {{.trace_id}} {{__line__ | trunc 8}}")")
              .texts == std::vector<std::string>{R"(no stock ab {"level")"});
    CHECK(find(R"({app="shop"} | json | took > 1s | keep level, trace_id)").labels ==
          std::vector<std::string>{"level=error trace_id=ab "});
    CHECK(find(R"({app="shop"} | json | line_format "{{.msg}}" | decolorize |= "red")").texts ==
          std::vector<std::string>{"red <b>"});
    CHECK(find(R"({app="web"} | pattern "<_> <path> <status> <took>" | status >= 500 or took > 1m)").labels ==
          std::vector<std::string>{"app=web path=/pay status=500 took=3s "});
    CHECK(find(R"({} | json | __error__="")").texts.size() == 2);
    CHECK(find(R"({} | json | __error__!="")").labels[0].starts_with("__error__=JSONParserErr "));
}

TEST_CASE("a filter on what a stage has written is not asked of the stored line") {
    CHECK(find(R"({app="web"} | line_format "new" |= "new")").texts == std::vector<std::string>{"new", "new"});
}

TEST_CASE("a number that is too large for a float is refused") {
    for (const char* text : {"1e999", "1 + 666E+660", R"({a="b"} | x > 1e999)"})
        CHECK(!logql::parse(text).ok());
    CHECK(logql::parse("1e300 * 1e300").ok());
}

TEST_CASE("a query prints as it parses") {
    for (const std::string_view text : {
             R"({app="shop", env!~"a.*"} |= "x" or ip("10.0.0.0/8") !> "a <_>")",
             R"({a="b"} | json x="a.b", y="y" | (x > 1.5 and (y="2" or z!=ip("::1"))) | took <= 1500ms)",
             R"({a="b"} | logfmt --strict | size == 20000000B | label_format a=b, c="{{.d}}" | drop a, b=~"c")",
             R"(sum by (a, b) (rate({a="b"} |~ "c" [5m] offset -1h)))",
             R"(quantile_over_time(0.9, {a="b"} | logfmt | unwrap duration(took) | __error__="" [1m]) without (a))",
             R"((topk(3, count_over_time({a="b"} [1m])) > bool on (a) group_left (b) vector(1)))",
             R"q(label_replace(rate({a="b"} [1m]), "x", "$1", "a", "(.*)"))q",
         }) {
        CAPTURE(text);
        const auto query = logql::parse(text);
        REQUIRE_MESSAGE(query.ok(), query.error().message);
        CHECK(logql::print(*query) == text);
    }
}

TEST_CASE("what is wrong is named with its place") {
    for (const auto& [text, message] : std::vector<std::pair<std::string_view, std::string_view>>{
             {"{app=\"x\"", "line 1, col 9: syntax error: unexpected end of the query, expecting } or ,"},
             {"{a=\"b\"}\n  | json | x ~ 1", "line 2, col 14: syntax error: unexpected character \"~\""},
             {"rate({a=\"b\"})", "col 13: syntax error: unexpected ), expecting a range like [5m]"},
             {"rate({a=\"b\"}[5)", "col 13: missing closing ']' in duration"},
             {"unk({a=\"b\"}[5m])", "col 1: syntax error: unexpected IDENTIFIER unk"},
             {"{a=~\"(\"}", "error parsing regexp"},
             {"", "unexpected end of the query"},
         }) {
        const auto query = logql::parse(text);
        REQUIRE(!query.ok());
        CAPTURE(query.error().message);
        CHECK(query.error().message.find(message) != std::string::npos);
    }
    const std::string deep(300, '(');
    CHECK(logql::parse(deep + "1").error().message.find("more than 200 deep") != std::string::npos);
}

TEST_CASE("a field is found however it is written, and where it comes from") {
    test::MemoryLogs logs;
    const model::Labels web{{"app", "web"}};
    logs.add({web, 1 * SECOND_NS, R"({"user":"ann","n":1})", {}});
    logs.add({web, 2 * SECOND_NS, R"({"\u0075ser":"\u0061nn","n":2})", {}});
    logs.add({web, 3 * SECOND_NS, R"({"user":"bob","friend":"ann","n":3})", {}});
    logs.add({web, 4 * SECOND_NS, "user=ann n=4", {}});
    logs.add({web, 5 * SECOND_NS, "nothing here", {{"user", "ann"}}});
    const auto count = [&](std::string_view text) {
        const auto query = logql::parse(text);
        REQUIRE_MESSAGE(query.ok(), query.error().message);
        query::Context context("default", {}, system_clock());
        size_t out = 0;
        const logql::LineRequest request{0, 10 * SECOND_NS, 100, query::LogOrder::newest_first};
        REQUIRE(logql::find_lines(logs, *query->lines(), request, context, [&](const logql::Entry&) { ++out; }));
        return out;
    };
    CHECK(count(R"({} | json | user="ann")") == 3);
    CHECK(count(R"({} | logfmt | user="ann")") == 2);
    CHECK(count(R"({} | user="ann")") == 1);
    CHECK(count(R"({} | json | user="ann" and n="2")") == 1);
    CHECK(count(R"({} | json | user="ann" or n="3")") == 4);
    CHECK(count(R"({} | json | app="web")") == 5);
    CHECK(count(R"({} | json | app="ann")") == 0);
    CHECK(count(R"({} | logfmt | label_format user="x{{.user}}" | user="xann")") == 2);
}

TEST_CASE("a condition behind json leaves out what it would at its place") {
    test::MemoryLogs logs;
    const model::Labels web{{"app", "web"}};
    logs.add({web, 1 * SECOND_NS, R"({"n":5,"n":50,"rest":1)", {}});  // torn, and twice
    logs.add({web, 2 * SECOND_NS, R"({"n":50,"rest":1)", {}});
    logs.add({web, 3 * SECOND_NS, R"({"n":"many"})", {}});
    logs.add({web, 4 * SECOND_NS, R"({"n":"many")", {}});
    logs.add({web, 5 * SECOND_NS, R"({"n":5})", {{"n", "70"}}});
    logs.add({web, 6 * SECOND_NS, R"({"a":{"n":90},"n":20})", {}});
    const auto query = logql::parse("{} | json | n > 10");
    REQUIRE(query.ok());
    query::Context context("default", {}, system_clock());
    std::string found;
    const logql::LineRequest request{0, 10 * SECOND_NS, 100, query::LogOrder::oldest_first};
    REQUIRE(logql::find_lines(logs, *query->lines(), request, context, [&](const logql::Entry& entry) {
        found += fmt::format("{} {} {}; ", entry.time_ns() / SECOND_NS, entry.get("n"), entry.error());
    }));
    CHECK(found == "2 50 JSONParserErr; 3 many LabelFilterErr; 4 many JSONParserErr; 5 70 ; 6 20 ; ");
}
