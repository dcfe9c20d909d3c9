// What Grafana's data source, Logs Drilldown and logcli send, and the shapes that they read.
#include "api/loki/loki_api.h"
#include "base/json.h"
#include "support/memory_logs.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

constexpr int64_t SECOND_NS = 1'000'000'000;
constexpr int64_t NOW_S = 1'795'348'800;

struct Fixture {
    ManualClock clock{NOW_S * 1'000};
    test::MemoryLogs logs;
    query::Workers workers{0};
    http::Router router;

    Fixture() {
        const auto add = [this](const model::Labels& stream, int64_t age_s, std::string text) {
            logs.add({stream, (NOW_S - age_s) * SECOND_NS, std::move(text), {{"detected_level", "info"}}});
        };
        const model::Labels web{{"app", "web"}, {"env", "prod"}};
        const model::Labels shop{{"app", "shop"}, {"env", "test"}};
        add(web, 50, R"({"status":200,"http":{"path":"/cart"}})");
        add(web, 40, R"({"status":500,"http":{"path":"/pay"}})");
        add(shop, 30, "took=12ms size=3KB");
        add(shop, 2 * 3'600, "took=1s");
        api::add_loki_routes(router, {logs, clock, workers, {}});
    }

    http::Response call(const std::string& path,
                        const std::vector<std::pair<std::string, std::string>>& params,
                        bool categorized = false) {
        http::Request request;
        request.method = "GET";
        for (const auto& [name, value] : params)
            request.query.add(name, value);
        if (categorized) request.headers["x-loki-response-encoding-flags"] = "categorize-labels";
        const auto found = router.find("GET", path);
        REQUIRE_MESSAGE(found.route != nullptr, path);
        request.path_params = found.path_params;
        return found.route->handler(request);
    }
    std::string body(const std::string& path, const std::vector<std::pair<std::string, std::string>>& params) {
        const http::Response answer = call("/loki/api/v1/" + path, params);
        REQUIRE_MESSAGE(answer.status == 200, answer.body);
        return answer.body;
    }
    /// Without what the answer says of its cost.
    std::string result(const std::string& path, const std::vector<std::pair<std::string, std::string>>& params) {
        const std::string all = body(path, params);
        return all.substr(0, all.find(R"(,"stats")"));
    }
};

std::string time_of(int64_t age_s) {
    return std::to_string((NOW_S - age_s) * SECOND_NS);
}

}  // namespace

TEST_CASE("logcli lists the series of its selectors") {
    Fixture f;
    const std::string web = R"({"status":"success","data":[{"app":"web","env":"prod"}]})";
    CHECK(f.body("series", {{"match", R"({app="web"})"}, {"start", time_of(60)}, {"end", time_of(0)}}) == web);
    CHECK(f.body("series", {{"match[]", R"({app=~`we.`})"}}) == web);
    CHECK(f.call("/loki/api/v1/series", {{"match", R"({app=)"}}).status == 400);
}

TEST_CASE("labels are those of six hours, lines those of one") {
    Fixture f;
    f.logs.add({model::Labels{{"old", "1"}}, (NOW_S - 5 * 3'600) * SECOND_NS, "x", {}});
    CHECK(f.body("labels", {}) == R"({"status":"success","data":["app","env","old"]})");
    CHECK(f.body("label/app/values", {{"query", R"({env="prod"})"}}) == R"({"status":"success","data":["web"]})");
    CHECK(f.result("query_range", {{"query", R"({app="shop"})"}}).find("took=1s") == std::string::npos);
}

TEST_CASE("a range is told in every spelling of times") {
    Fixture f;
    const auto lines = [&](const std::string& start, const std::string& end) {
        const std::string found = f.result("query_range", {{"query", "{}"}, {"start", start}, {"end", end}});
        size_t count = 0;
        for (size_t at = found.find("[\""); at != std::string::npos; at = found.find("[\"", at + 1))
            ++count;
        return count;
    };
    CHECK(lines(time_of(50), time_of(40)) == 1);
    CHECK(lines("1795348750", "1795348760") == 1);
    CHECK(lines("1795348750.000000001", "1795348760.000000001") == 1);
    CHECK(lines("2026-11-22T11:59:10Z", "2026-11-22T11:59:20.000000001Z") == 2);
    CHECK(lines("2026-11-22T12:59:10.000000001+01:00", "2026-11-22T12:59:20+01:00") == 0);
    CHECK(f.call("/loki/api/v1/query_range", {{"query", "{}"}, {"start", time_of(1)}, {"end", time_of(2)}}).status ==
          400);
}

TEST_CASE("an interval thins out lines, since counts from now when the end is to come") {
    Fixture f;
    const auto texts = [&](const std::vector<std::pair<std::string, std::string>>& params) {
        std::vector<std::pair<std::string, std::string>> all = {{"query", "{} | line_format `x`"}};
        all.insert(all.end(), params.begin(), params.end());
        const std::string found = f.result("query_range", all);
        return std::count(found.begin(), found.end(), 'x');
    };
    CHECK(texts({}) == 3);
    CHECK(texts({{"interval", "15s"}}) == 2);
    CHECK(texts({{"interval", "20"}, {"direction", "FORWARD"}}) == 2);
    CHECK(texts({{"interval", "1h"}}) == 1);
    CHECK(texts({{"since", "45s"}, {"end", time_of(-600)}}) == 2);
    CHECK(f.call("/loki/api/v1/query_range", {{"query", "{}"}, {"interval", "-1s"}}).status == 400);
}

TEST_CASE("limits are numbers from 1 to the largest, and what is beyond is refused") {
    Fixture f;
    for (const char* limit : {"0", "-1", "x", "100001"})
        CHECK(f.call("/loki/api/v1/query_range", {{"query", "{}"}, {"limit", limit}}).status == 400);
    for (const char* query : {"", "{", "{app=\"web\"} |", "rate({app=\"web\"})"})
        CHECK(f.call("/loki/api/v1/query_range", {{"query", query}}).status == 400);
}

TEST_CASE("Grafana asks for health, volume and steps in milliseconds") {
    Fixture f;
    CHECK(f.result("query", {{"query", "vector(1)+vector(1)"}, {"time", time_of(0)}, {"direction", "backward"}}) ==
          R"({"status":"success","data":{"resultType":"vector","result":[{"metric":{},"value":[1795348800,"2"]}])");
    CHECK(f.result("query_range",
                   {{"query", "sum by (level, detected_level) (count_over_time({app=\"web\"} | drop __error__[30s]))"},
                    {"start", time_of(30)},
                    {"end", time_of(0)},
                    {"step", "30000ms"}}) ==
          R"({"status":"success","data":{"resultType":"matrix","result":[{"metric":{"detected_level":"info"},)"
          R"("values":[[1795348770,"2"]]}])");
    CHECK(f.result("query_range", {{"query", R"({app="none"})"}}) ==
          R"({"status":"success","data":{"resultType":"streams","result":[])");
    const http::Response categorized =
        f.call("/loki/api/v1/query_range", {{"query", R"({app="shop"} | logfmt)"}}, true);
    CHECK(categorized.body.find(R"("encodingFlags":["categorize-labels"])") != std::string::npos);
    CHECK(categorized.body.find(
              R"({"structuredMetadata":{"detected_level":"info"},"parsed":{"size":"3KB","took":"12ms"}})") !=
          std::string::npos);
}

TEST_CASE("Logs Drilldown finds fields with the way to them, and volumes by label") {
    Fixture f;
    const JsonView fields =
        JsonView::parse(f.body("detected_fields", {{"query", R"({app="web"})"}})).value().get("fields");
    std::map<std::string, std::string> paths;
    for (size_t i = 0; i < fields.size(); ++i)
        paths[fields.at(i).string_or("label", "")] = fields.at(i).get("jsonPath").dump();
    CHECK(paths["http_path"] == R"(["http","path"])");
    CHECK(paths["status"] == R"(["status"])");
    CHECK(f.body("detected_field/http_path/values", {{"query", R"({app="web"})"}}) ==
          R"({"values":["/cart","/pay"],"limit":1000})");
    const std::vector<std::pair<std::string, std::string>> by_app = {{"query", R"({app=~".+"})"}};
    const std::string volumes = f.body("index/volume", by_app);
    CHECK(volumes.find(R"({"metric":{"app":"web"})") != std::string::npos);
    const std::string names = f.body("index/volume", {{"query", R"({app=~".+"})"}, {"aggregateBy", "labels"}});
    CHECK(names.find(R"({"metric":{"app":""})") != std::string::npos);
    CHECK(names.find("env") == std::string::npos);
    CHECK(f.call("/loki/api/v1/index/volume", {{"query", "{}"}, {"aggregateBy", "color"}}).status == 400);
    CHECK(f.call("/config/tenant/v1/limits", {}).body.find("max_entries_limit_per_query: 100000") != std::string::npos);
}

TEST_CASE("an aggregation of unwrapped series tells them apart by all their labels") {
    Fixture f;
    for (const char* text : {R"({"h":"a","u":1,"v":1})", R"({"v":3,"u":1,"h":"a"})", R"({"h":"a","u":2,"v":8})"})
        f.logs.add({model::Labels{{"app", "u"}}, (NOW_S - 5) * SECOND_NS, text, {}});
    const auto value = [&](const std::string& outer, const std::string& inner) {
        const std::string query = outer + " by (h) (" + inner + R"(_over_time({app="u"} | json | unwrap v [1m])))";
        const JsonView result = JsonView::parse(f.body("query", {{"query", query}})).value().get("data").get("result");
        CHECK(result.at(0).get("metric").dump() == R"({"h":"a"})");
        return result.at(0).get("value").at(1).as_string().value_or("");
    };
    CHECK(value("avg", "avg") == "5");
    CHECK(value("count", "avg") == "2");
    CHECK(value("min", "max") == "3");
    CHECK(value("min", "min") == "1");
}

TEST_CASE("skip pages through lines of one timestamp, and fields are found in wide lines and in any script") {
    Fixture f;
    for (int i = 0; i < 3; ++i) {
        std::string text = fmt::format("n={}", i);
        for (int k = 0; k < 50; ++k)
            text += fmt::format(" k{}={}", k, k);
        f.logs.add({model::Labels{{"app", "u"}}, (NOW_S - 5) * SECOND_NS, text, {{"用户", "ann"}}});
    }
    const std::string query = R"({app="u"} | logfmt | drop k3 | k49="49" | k3="" | 用户="ann" | keep n)";
    const std::string page =
        f.result("query_range", {{"query", query}, {"direction", "forward"}, {"skip", "1"}, {"limit", "1"}});
    CHECK(page.find(R"({"n":"1"})") != std::string::npos);
    CHECK(page.find(R"({"n":"2"})") == std::string::npos);
}

TEST_CASE("the lines of a response count against the query's memory limit") {
    Fixture f;
    f.router = {};
    api::add_loki_routes(f.router, {f.logs, f.clock, f.workers, {.memory_bytes_max = 10'000}});
    f.logs.add({model::Labels{{"app", "u"}}, (NOW_S - 5) * SECOND_NS, "a=" + std::string(20'000, 'x'), {}});
    for (const std::string path : {"/loki/api/v1/query_range", "/loki/api/v1/detected_fields"}) {
        CHECK(f.call(path, {{"query", R"({app="web"})"}}).status == 200);
        CHECK(f.call(path, {{"query", R"({app="u"})"}}).status == 422);
    }
}

TEST_CASE("an instant query is evaluated at its time to the nanosecond") {
    Fixture f;
    const int64_t line_ns = (NOW_S - 10) * SECOND_NS + 500'000;
    f.logs.add({{{"app", "exact"}}, line_ns, "n=1"});
    for (const char* query : {R"(sum(count_over_time({app="exact"}[1s])))", R"(count_over_time({app="exact"}[1s]))",
                              R"(sum_over_time({app="exact"} | logfmt | unwrap n [1s]))"})
        for (const int64_t after_ns : {int64_t{-1}, int64_t{0}, SECOND_NS - 1, SECOND_NS}) {
            CAPTURE(query);
            CAPTURE(after_ns);
            const std::string found =
                f.result("query", {{"query", query}, {"time", std::to_string(line_ns + after_ns)}});
            CHECK((found.find(R"("1"])") != std::string::npos) == (after_ns >= 0 && after_ns < SECOND_NS));
        }
}
