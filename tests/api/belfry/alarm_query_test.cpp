#include "api/belfry/alarm_query.h"

#include "alarm/desk/ready_made.h"
#include "alarm/rules/split.h"
#include "query/promql/engine.h"
#include "query/promql/parser.h"
#include "query/workers.h"
#include "support/memory_source.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

std::string restricted_query(std::string_view query, const model::Dimensions& labels) {
    return api::promql_for_labels(*promql::parse(query).value(), labels);
}

}  // namespace

TEST_CASE("the query of a disk alarm has label matchers") {
    CHECK(restricted_query(R"(avail{fstype!~"tmpfs"} / size)", {{"fstype", "ext4"}, {"instance", "db-1:9100"}}) ==
          R"(avail{fstype="ext4",instance="db-1:9100"} / size{fstype="ext4",instance="db-1:9100"})");
}

TEST_CASE("no built-in alarm needs label_replace to select an instance") {
    for (const alarm::ReadyMade& entry : alarm::ready_made()) {
        if (entry.watches == alarm::Watches::belfry || entry.key == "agent_no_data") continue;  // no instance label
        if (entry.watches == alarm::Watches::kubernetes) continue;                              // likewise
        CAPTURE(entry.key);
        const char* const label = entry.watches == alarm::Watches::services ? "service" : "instance";
        const std::string query =
            api::promql_for_labels(*alarm::read_condition(entry.expression)->value, {{label, "a"}});
        CHECK(query.find("label_replace") == std::string::npos);
    }
}

TEST_CASE("the query of an alarm returns its series alone, with the value that the definition's query gives") {
    constexpr int64_t AT_MS = 1'700'000'000'000;
    test::MemorySource source;
    double next = 0;
    for (const char* host : {"a", "b", "$c"}) {
        source.add({{"__name__", "owner"}, {"host", host}, {"team", host[0] == 'a' ? "red" : "blue"}}, AT_MS, 1);
        for (const char* disk : {"1", "2"})
            for (const char* name : {"x", "y"})
                source.add({{"__name__", name}, {"disk", disk}, {"host", host}}, AT_MS, ++next);
    }
    query::Workers workers{0};
    const promql::Engine engine{source, workers};
    const auto run = [&](std::string_view text) {
        query::Context context("default", {}, system_clock());
        return engine.run_instant(text, AT_MS, {}, context).value();
    };
    for (const char* text :
         {"-x * 2", "x / y", "x / scalar(sum(x))", "sum by (host) (x)", "sum without (host) (x)", "topk(2, x)",
          "topk by (host) (1, x)", "x / on (host) group_left sum by (host) (x)",
          "x * on (host) group_left (team) owner", "owner * on (host) group_right x",
          "x / ignoring (disk) group_left sum without (disk) (y)", "x unless topk(1, y)", "x and on (disk) topk(1, y)",
          "x > 6 or y", "x > 6 or on (disk) y", R"q(label_replace(x, "disk", "d$1", "disk", "(.*)") + 0)q",
          R"(count_values("host", x > 8))", R"(absent(z{host="q"}))", "max_over_time(x[5m]) + y"}) {
        const promql::QueryResult whole = run(text);
        REQUIRE_FALSE(whole.series.empty());
        for (const promql::ResultSeries& series : whole.series) {
            model::Dimensions labels;
            for (const model::Label& label : series.labels.view())
                if (label.name != model::METRIC_NAME) labels.emplace_back(label.name, label.value);
            const std::string own = restricted_query(text, labels);
            CAPTURE(own);
            const promql::QueryResult one = run(own);
            REQUIRE(one.series.size() == 1);
            CHECK(one.series[0].labels == series.labels);
            CHECK(one.series[0].samples.values == series.samples.values);
        }
    }
}

TEST_CASE("the query of a log alarm filters its lines, unless the label is made afterwards") {
    CHECK(api::logql_for_labels(R"(sum by (a) (rate({} |= "x" [1m])) / sum by (a) (rate({} [1m])))", {{"a", "1"}}) ==
          R"((sum by (a) (rate({} |= "x" | a="1" [1m])) / sum by (a) (rate({} | a="1" [1m]))))");
    CHECK(api::logql_for_labels(R"(topk(1, rate({} [1m])))", {{"a", "1"}}) ==
          R"((topk(1, rate({} [1m]))) and on (a) label_replace(vector(1), "a", "1", "", ""))");
}
