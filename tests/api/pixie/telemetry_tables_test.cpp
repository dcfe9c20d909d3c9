#include "api/pixie/pxl_fixture.h"

namespace belfry::pixie {
namespace {

using tests::PXL_NOW_MS;

TEST_CASE("pxl: the metrics table has the samples of a half-open range, without stale markers") {
    tests::PxlFixture f;
    for (int64_t i = 1; i <= 4; ++i)
        f.metrics.add({{"__name__", "load"}, {"job", "node"}}, i,
                      i == 3 ? model::stale_nan() : static_cast<double>(i) + 0.5);
    f.metrics.add({{"__name__", "up"}}, 2, 1);
    CHECK(f.rows("df = px.DataFrame('metrics', start_time=1000001, end_time=3999999)\ndf = df[df.job == 'node']") ==
          R"([["2000000","load","","node","","{\"job\":\"node\"}",2.5]])");
    CHECK(f.rows("df = px.DataFrame('metrics')\ndf = df[df.job == ''][['name']]") == R"([["up"]])");
    CHECK(f.rows("df = px.DataFrame('metrics').agg(n=('value', px.count))") == "[[4]]");
}

TEST_CASE("pxl: an environment hides only the rows of other environments") {
    tests::PxlFixture f;
    f.metrics.add({{"__name__", "a"}, {"env", "production"}}, 1, 1);
    f.metrics.add({{"__name__", "b"}, {"deployment_environment", "staging"}}, 2, 1);
    f.metrics.add({{"__name__", "c"}}, 3, 1);
    const auto names_in = [&f](std::string_view environment) {
        const std::string_view script =
            "import px\npx.display(px.DataFrame('metrics', select=['name']).sort('name'))\n";
        JsonWriter json;
        json.begin_object().field("script", script).field("environment", environment).end_object();
        return tests::PxlFixture::rows_of(f.post(json.take()));
    };
    CHECK(names_in("production") == R"([["a"],["c"]])");
    CHECK(names_in("staging") == R"([["b"],["c"]])");
    CHECK(names_in("") == R"([["a"],["b"],["c"]])");
}

TEST_CASE("pxl: logs join with spans by trace ID") {
    tests::PxlFixture f;
    const std::string trace_id = std::string(31, '0') + "7";
    f.traces.add(
        {.trace = 7, .name = "pay", .start_ms = PXL_NOW_MS, .duration_ms = 2, .attributes = {{"n", int64_t{1}}}});
    f.traces.add({.trace = 8, .name = "browse", .start_ms = PXL_NOW_MS});
    f.logs.add({{{"service_name", "shop"}},
                PXL_NOW_MS * 1'000'000,
                "declined",
                {{"detected_level", "error"}, {"trace_id", trace_id}}});
    f.logs.add({{{"service_name", "shop"}}, PXL_NOW_MS * 1'000'000, "started"});
    CHECK(f.rows("logs = px.DataFrame('logs', start_time='-1m')\n"
                 "df = px.DataFrame('spans').merge(logs, how='inner', left_on='trace_id', right_on='trace_id', "
                 "suffixes=['', '_log'])[['service', 'name', 'latency', 'attributes', 'level', 'message']]") ==
          R"([["shop","pay",2000000,"{\"n\":1}","error","declined"]])");
    CHECK(f.rows("df = px.DataFrame('spans')\ndf = df[df.trace_id == '" + trace_id + "'][['name']]") == R"([["pay"]])");
    CHECK(f.rows("df = px.DataFrame('spans')\ndf = df[df.trace_id == 'no hex']") == "[]");
}

TEST_CASE("pxl: a scan of a store stops when its consumer has enough, and passes on its error") {
    test::MemorySource source;
    for (int64_t i = 0; i < 3000; ++i)
        source.add({{"__name__", "up"}}, i, 1);
    const ManualClock clock(0);
    query::Context context("default", {}, clock);
    const auto metrics = metrics_table(source, {});
    size_t batches = 0;
    const auto cursor = metrics->scan({}, context, [&batches](const table::Batch&) { return ++batches < 2; });
    CHECK(batches == 2);
    const auto fail = [](const table::Batch&) -> Result<bool> { return make_error(Code::exhausted, "full"); };
    CHECK(metrics->scan({}, context, fail).error().message == "full");
    CHECK(
        metrics->scan({.cursor = cursor.value()}, context, fail).error().message.starts_with("stream() supports only"));
}

}  // namespace
}  // namespace belfry::pixie
