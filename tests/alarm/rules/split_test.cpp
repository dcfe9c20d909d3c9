#include "alarm/rules/split.h"

#include <doctest/doctest.h>

namespace belfry::alarm {
namespace {

std::string split(std::string_view text, catalog::AlarmLanguage language = catalog::AlarmLanguage::promql) {
    const Result<Condition> c = read_condition(text, language);
    if (!c.ok()) return c.error().message;
    if (!c->split) return "whole";
    return fmt::format("{} | {} | {}", c->value_text, promql::to_string(c->op), c->threshold);
}

}  // namespace

TEST_CASE("a comparison with a number is taken apart") {
    CHECK(split("node_load1 > 4") == "node_load1 | > | 4");
    CHECK(split("(rate(x[5m]) >= -1.5)") == "rate(x[5m]) | >= | -1.5");
    CHECK(split("20 * 1024 ^ 2 > sum by (a) (b)") == "sum by (a) (b) | < | 20971520");
    CHECK(split("up == 0") == "up | == | 0");
    CHECK(split("1 - x != (2)") == "1 - x | != | 2");
}

TEST_CASE("conditions on spans are taken apart, too") {
    CHECK(split("{ status = error } | rate() by(name) > 5") == "{ status = error } | rate() by(name) | > | 5");
    CHECK(split("{} | avg_over_time(duration) >= 1500ms") == "{} | avg_over_time(duration) | >= | 1.5");
    CHECK(split("100 * ({ status = error } | rate()) / ({} | rate()) > 5").ends_with(" | > | 5"));
    CHECK(split("{} | rate() by(name) > 5 | topk(3)") == "whole");
    CHECK(split("{ status = error } | rate(") == "1:27: parse error: unexpected end of input, expected )");
    CHECK(split("{} | compare({}) ").find("cannot be used in an alarm") != std::string::npos);
    CHECK(split("x{a=~\"b|c\"} > 1") == "x{a=~\"b|c\"} | > | 1");  // a | in quotes is PromQL's
}

TEST_CASE("conditions on lines of logs are taken apart, too") {
    const auto logql = [](std::string_view text) { return split(text, catalog::AlarmLanguage::logql); };
    CHECK(logql(R"(sum by (app) (rate({app="shop"} |= "timeout" [5m])) > 0.5)") ==
          R"(sum by (app) (rate({app="shop"} |= "timeout" [5m])) | > | 0.5)");
    CHECK(logql("2 * 5 <= count_over_time({a=\"b\"}[1m])") == "count_over_time({a=\"b\"} [1m]) | >= | 10");
    CHECK(logql("count_over_time({a=\"b\"}[1m]) > bool 1") == "whole");
    CHECK(logql("absent_over_time({a=\"b\"}[1m])") == "whole");
    CHECK(logql("{a=\"b\"} |= \"x\"").starts_with("an alarm requires a metric query"));
    CHECK(logql("rate({a=\"b\"}").starts_with("parse error at line 1, col "));
}

TEST_CASE("everything else stands as a whole") {
    for (const std::string_view text :
         {"up", "a > b", "a > bool 1", "a > 1 and b > 2", "absent(up)", "a > scalar(b)", "1"})
        CHECK(split(text) == "whole");
    CHECK(split("up[5m]") == "the expression must return an instant vector or a scalar");
    CHECK(split("up >").find("parse error") != std::string::npos);
}

TEST_CASE("the worse of two values is on the bad side") {
    CHECK(read_condition("x > 1")->worse(1, 2) == 2);
    CHECK(read_condition("x <= 1")->worse(1, 2) == 1);
    CHECK(read_condition("x == 0")->worse(1, 0) == 0);
    CHECK(read_condition("x == 0")->worse(0, 1) == 0);
}

TEST_CASE("by default an alarm resolves when a filter matches nothing, and fires when expected log lines stop") {
    using catalog::AlarmLanguage;
    using catalog::NoData;
    for (const char* text :
         {"count(up == 0) > 2", "absent(up) == 1", "count_over_time((x > 1)[5m:]) > 3", "count(a unless b) > 0"})
        CHECK_MESSAGE(default_no_data(text, AlarmLanguage::promql) == NoData::ok, text);
    for (const char* text : {"topk(3, x) > 90", "100 * topk(3, x) > 90", "bottomk(1, x) < 5", "x > 1 < 10",
                             "(x and y) < 1", R"(sum(sum_over_time({"log.error"}[5m])) > 10)"})
        CHECK_MESSAGE(default_no_data(text, AlarmLanguage::promql) == NoData::ok, text);
    for (const char* text : {"count(up == 1) < 2", "sum(up == bool 0) > 2", "rate(x[5m]) > 1"})
        CHECK_MESSAGE(default_no_data(text, AlarmLanguage::promql) == NoData::undetermined, text);
    for (const char* text : {"sum(count_over_time({}[5m])) < 1", "rate({}[5m]) == 0"})
        CHECK_MESSAGE(default_no_data(text, AlarmLanguage::logql) == NoData::alarm, text);
    for (const char* text :
         {"rate({}[5m]) > 1", "min_over_time({} | unwrap x [5m]) < 1", "rate({}[5m]) / rate({}[1h]) < 1"})
        CHECK_MESSAGE(default_no_data(text, AlarmLanguage::logql) == NoData::ok, text);
}

}  // namespace belfry::alarm
