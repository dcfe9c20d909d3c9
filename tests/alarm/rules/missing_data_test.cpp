#include "alarm/rules/missing_data.h"

#include <doctest/doctest.h>

namespace belfry::alarm {
namespace {

void check_fires_on_missing_data(bool expected,
                                 catalog::AlarmLanguage language,
                                 const std::vector<std::string>& texts) {
    for (const std::string& text : texts) {
        CAPTURE(text);
        CHECK(fires_on_missing_data(read_condition(text, language).value()) == expected);
    }
}

TEST_CASE("conditions that need data to fire are told from those that an outage can fire") {
    using Language = catalog::AlarmLanguage;
    check_fires_on_missing_data(false, Language::promql,
                                {"up == 0", "free / 1024 < 1", "1 < sum(rate(x[1m]))", "min_over_time(x[1m]) < 1",
                                 "count(up == 0) > 2 and on () x > 1", "{ status = error } | rate() > 1"});
    check_fires_on_missing_data(true, Language::promql,
                                {"absent(x)",
                                 "produced - consumed > 1",
                                 "x == x offset 1m",
                                 "avg(x) > 1",
                                 "sum(rate(errors[1m])) / sum(rate(calls[1m])) > 0.05",
                                 "histogram_quantile(0.99, sum by (le) (rate(x[1m]))) > 1",
                                 "absent_over_time(x[1m])",
                                 "rate(x[1m]) < 1",
                                 "changes(x[5m]) == 0",
                                 "time() - x > 60",
                                 "100 - avg(rate(idle[1m])) * 100 > 90",
                                 "x unless y",
                                 "sum(up) / count(up) < 0.5",
                                 "1 / count(x) > 0.5",
                                 "sum(x offset 1h) / sum(x) > 2",
                                 "-sum(x) > -3",
                                 "sum(x) * -1 > -3",
                                 "(x or vector(0)) == 0",
                                 "sum(x) > sum(y)",
                                 "min_over_time(x[5m]) > 1",
                                 "{} | rate() < 1"});
    check_fires_on_missing_data(false, Language::logql, {R"(sum(count_over_time({a="b"}[30s])) > 0)"});
    check_fires_on_missing_data(true, Language::logql,
                                {R"(rate({a="b"}[30s]) < 1)", R"(absent_over_time({a="b"}[30s]))"});
}

}  // namespace
}  // namespace belfry::alarm
