#include "api/pixie/scheduler.h"

#include "api/pixie/fragment_messages.h"
#include "api/pixie/pxl_fixture.h"
#include "codec/compress.h"
#include "support/scripted_responses.h"

#include <random>

namespace belfry::scheduler_test {
namespace {

constexpr std::string_view EXPORT_SCRIPT = R"(import px
df = px.DataFrame('http_events', start_time=px.plugin.start_time, end_time=px.plugin.end_time)
px.export(df, px.otel.Data(resource={'service.name': df.req_path},
                           data=[px.otel.trace.Span(name=df.req_path, start_time=df.time_, end_time=df.time_)]))
)";
constexpr std::string_view ALARM_SCRIPT = "import px\npx.display(px.DataFrame('http_events'))\n";

struct SchedulerFixture : tests::PxlFixture {
    struct Delivery {
        int64_t from_ns = 0;
        int64_t to_ns = 0;
        std::string body;
    };
    std::vector<Delivery> deliveries;
    std::string authorization;
    int status = 200;
    std::function<void()> during_export;
    std::vector<fleet::NodeResponse> missing;
    std::optional<pixie::Scheduler> scheduler;
    std::string id;

    SchedulerFixture() {
        requests->rows = {{"/a", "secret"}};
        take_over();
        REQUIRE(send("PUT", "/api/v1/pxl/destinations/vendor",
                     R"({"url":"https://otlp.example","headers":{"Authorization":"Bearer hush"}})")
                    .status == 204);
    }

    /// As a new leader.
    void take_over() {
        pixie::PxlParts parts{.clock = clock,
                              .catalog = *definitions,
                              .changes = changes,
                              .captured_tables = [this] { return pixie::Tables{requests}; },
                              .metadata = [this] { return metadata; }};
        parts.fetch = [this](const http::Url&, const http::FetchRequest& request, const http::Identity&) {
            if (during_export) during_export();
            authorization = request.headers.at(0).second;
            if (status == 200)
                deliveries.push_back({requests->last_scan.from_ns, requests->last_scan.to_ns,
                                      codec::decompress(codec::Coding::gzip, request.body).value()});
            return http::FetchResponse{.status = status};
        };
        parts.fleet.reaches_other_nodes = [this](const http::Identity&) { return !missing.empty(); };
        parts.fleet.start = [this](const fleet::Task&, query::Budget&) {
            return std::make_unique<tests::ScriptedResponses>(missing);
        };
        scheduler.emplace(parts, [] { return true; });
    }

    http::Response send(const std::string& method, const std::string& path, const std::string& body = "") {
        http::Router routes;
        pixie::add_schedule_routes(routes, *scheduler);
        const http::RouteMatch match = routes.find(method, path);
        if (auto denied = http::authorize({.identity = identity}, match.route->access)) return *std::move(denied);
        return match.route->handler(
            {.method = method, .body = body, .identity = identity, .path_params = match.path_params});
    }

    http::Response save(std::string_view script, std::string_view more = R"("destination":"vendor")") {
        const std::string body = fmt::format(R"({{"name":"spans","interval_ms":10000,"delay_ms":2000,{},"script":{}}})",
                                             more, JsonWriter().string(script).take());
        http::Response out =
            id.empty() ? send("POST", "/api/v1/pxl/schedules", body) : send("PUT", "/api/v1/pxl/schedules/" + id, body);
        if (out.status == 201) id = JsonView::parse(out.body).value().string_or("id", "");
        return out;
    }

    JsonView backtest(std::string_view script) {
        const http::Response out =
            send("POST", "/api/v1/pxl/schedules/backtest",
                 fmt::format(R"({{"name":"a","interval_ms":3600000,"destination":"vendor","script":{}}})",
                             JsonWriter().string(script).take()));
        REQUIRE(out.status == 200);
        return JsonView::parse(out.body).value();
    }

    void run_after(int64_t ms) {
        clock.advance_ms(ms);
        while (scheduler->run_next()) {
        }
    }

    [[nodiscard]] pixie::ScheduleProgress progress() const {
        return scheduler->progress_of(scheduler->schedules().find("default", id).value());
    }

    [[nodiscard]] double gauge(std::string_view metric) const {
        fleet::Gauges gauges;
        scheduler->add_gauges(gauges);
        return gauges.by_tenant["default"].at(
            std::string(model::Labels::from({{"__name__", metric}, {"schedule", "spans"}}).bytes()));
    }
};

TEST_CASE("a schedule's windows have no gap or overlap across failovers, outages and lost checkpoints") {
    SchedulerFixture f;
    REQUIRE(f.save(EXPORT_SCRIPT).status == 201);
    std::mt19937 random(26);
    for (int step = 0; step < 300; ++step) {
        if (random() % 7 == 0) f.take_over();
        f.status = std::array{200, 200, 200, 401, 503}[random() % 5];
        f.log.refuse = random() % 9 == 0;
        f.run_after(static_cast<int64_t>(random() % 15'000));
    }
    f.status = 200;
    f.log.refuse = false;
    f.run_after(60'000);
    int64_t next_ns = tests::PXL_NOW_MS * 1'000'000;
    size_t repeats = 0;
    for (const auto& delivery : f.deliveries) {
        CHECK(delivery.to_ns - delivery.from_ns == 10'000'000'000);
        CHECK((delivery.from_ns == next_ns || delivery.to_ns == next_ns));
        CHECK(delivery.body == f.deliveries[0].body);  // generated span IDs depend only on the row
        repeats += delivery.to_ns == next_ns ? 1 : 0;
        next_ns = delivery.to_ns;
    }
    CHECK(repeats > 0);
    CHECK(f.clock.now_ns() - next_ns < 12'000'000'000);
    CHECK(f.progress().runs.size() == pixie::ScheduleProgress::RUNS_MAX);
    CHECK(f.authorization == "Bearer hush");
}

TEST_CASE("a window runs only after its delay, and one that the receiver rejects does not block the next") {
    SchedulerFixture f;
    REQUIRE(f.save(EXPORT_SCRIPT).status == 201);
    f.run_after(11'999);
    CHECK(f.progress().runs.empty());
    f.status = 400;
    for (const int64_t pause_ms : {1, 1'000, 2'000})
        f.run_after(pause_ms);
    CHECK(f.progress().runs.at(0).outcome == "skipped");
    CHECK(f.gauge("belfry_schedule_failing") == 1);
    f.status = 200;
    f.run_after(7'000);
    CHECK(f.progress().runs.at(0).exported == 1);
    CHECK(f.gauge("belfry_schedule_failing") == 0);
}

TEST_CASE("a window waits for a missing agent unless that is known to be silent, and not forever") {
    SchedulerFixture f;
    REQUIRE(f.save(EXPORT_SCRIPT).status == 201);
    f.missing = {{.id = "a", .name = "edge", .body = Error(Code::unavailable, "it is not connected")}};
    f.run_after(12'000);
    CHECK(f.deliveries.empty());
    CHECK(f.progress().runs.at(0).message == "waiting for 1 of the nodes, such as edge");
    SUBCASE("silent") {
        f.missing[0].is_known_silent = true;
        f.run_after(1'000);
    }
    SUBCASE("overdue") {
        f.run_after(pixie::Scheduler::NODE_WAIT_MS);
    }
    CHECK(f.deliveries.size() == 1);
    CHECK(f.progress().runs.back().outcome == "incomplete");
}

TEST_CASE("a window during which a node restarted its capture is incomplete") {
    SchedulerFixture f;
    REQUIRE(f.save(EXPORT_SCRIPT).status == 201);
    f.requests->since_ns = f.clock.now_ns() + 1;
    f.run_after(22'000);
    CHECK(f.progress().runs.at(1).outcome == "incomplete");
    CHECK(f.progress().runs.at(1).message.find("capture.persist") != std::string::npos);
    CHECK(f.progress().runs.at(0).outcome == "ok");
}

TEST_CASE("a window waits for a node whose clock is behind, and not forever") {
    SchedulerFixture f;
    const auto set_clock = [&](int64_t ms) {
        const pixie::FragmentTrailer trailer{.complete_since_ns = 1, .clock_ns = (tests::PXL_NOW_MS + ms) * 1'000'000};
        f.missing = {
            {.id = "a", .name = "edge", .body = pixie::ResponseFrame::encode(pixie::TRAILER_TAG, trailer.encode())}};
    };
    REQUIRE(f.save(EXPORT_SCRIPT).status == 201);
    set_clock(-18'000);
    f.run_after(12'000);
    CHECK(f.deliveries.empty());
    CHECK(f.progress().runs.at(0).message == "the clock of edge is 30 seconds behind");
    SUBCASE("it passes the window's end") {
        set_clock(11'000);
        f.run_after(1'000);
        CHECK(f.progress().runs.back().outcome == "ok");
    }
    SUBCASE("overdue") {
        f.run_after(pixie::Scheduler::NODE_WAIT_MS);
        CHECK(f.progress().runs.back().outcome == "incomplete");
    }
    CHECK(f.deliveries.size() == 1);
}

TEST_CASE("a destination that hangs does not occupy all threads") {
    SchedulerFixture f;
    for (int i = 0; i < 10; ++i)
        REQUIRE(f.send("POST", "/api/v1/pxl/schedules",
                       fmt::format(R"({{"name":"{}","destination":"vendor","script":{}}})", i,
                                   JsonWriter().string(EXPORT_SCRIPT).take()))
                    .status == 201);
    size_t waiting = 0;
    size_t peak = 0;
    f.status = 503;
    f.during_export = [&] {
        peak = std::max(peak, ++waiting);
        f.scheduler->run_next();  // as another thread
        --waiting;
    };
    f.run_after(70'000);
    CHECK(peak == pixie::Scheduler::THREADS - 1);
    peak = 0;
    f.run_after(1'000);
    CHECK(peak == 1);
}

TEST_CASE("windows beyond the retention of captured rows are skipped in one step, and paused ones are not run") {
    SchedulerFixture f;
    REQUIRE(f.save(EXPORT_SCRIPT).status == 201);
    f.clock.advance_ms(3 * pixie::Scheduler::CATCH_UP_MS);
    CHECK(f.scheduler->run_next());
    CHECK(f.progress().runs.at(0).outcome == "skipped");
    CHECK(f.progress().next_ms == f.clock.now_ms() - pixie::Scheduler::CATCH_UP_MS);
    REQUIRE(f.save(EXPORT_SCRIPT, R"("enabled":false)").status == 200);
    f.run_after(100'000);
    REQUIRE(f.save(EXPORT_SCRIPT).status == 200);
    f.run_after(12'000);
    CHECK(f.deliveries.size() == 1);
}

TEST_CASE("the rows of an alarm script are reported long enough for the alarm to see them") {
    SchedulerFixture f;
    CHECK(f.save(EXPORT_SCRIPT, R"("alarm":true)").status == 400);
    REQUIRE(f.save(ALARM_SCRIPT, R"("alarm":true)").status == 201);
    f.run_after(12'000);
    f.requests->rows.clear();
    f.run_after(100'000);
    CHECK(f.gauge("belfry_schedule_alarm_rows") == 1);
    f.run_after(30'000);
    CHECK(f.gauge("belfry_schedule_alarm_rows") == 0);
}

TEST_CASE("an alarm script fails instead of reporting zero rows while capture is off") {
    SchedulerFixture f;
    f.requests->rows.clear();
    f.requests->since_ns.reset();
    REQUIRE(f.save(ALARM_SCRIPT, R"("alarm":true)").status == 201);
    f.run_after(12'000);
    CHECK(f.progress().runs.at(0).message.find("capture is off") != std::string::npos);
    CHECK(f.gauge("belfry_schedule_failing") == 1);
    CHECK_THROWS((void)f.gauge("belfry_schedule_alarm_rows"));
    CHECK(f.backtest(ALARM_SCRIPT).int_or("series", -1) == 0);
    f.requests->since_ns = 1;
    f.run_after(10'000);
    CHECK(f.gauge("belfry_schedule_failing") == 0);
    CHECK(f.gauge("belfry_schedule_alarm_rows") == 0);
}

TEST_CASE("a script's backtest exports nothing and reads no rows after a window") {
    SchedulerFixture f;
    const JsonView result = f.backtest(fmt::format("{}{}", EXPORT_SCRIPT, ALARM_SCRIPT));
    CHECK(result.bool_or("complete", false));
    CHECK(result.get("runs").at(0).int_or("total_ms", 0) == pixie::Scheduler::CATCH_UP_MS);
    CHECK(f.requests->last_scan.to_ns == (result.int_or("from_ms", 0) + 3'600'000) * 1'000'000);
    CHECK(f.deliveries.empty());
}

TEST_CASE("a script's backtest begins where the captured data does") {
    SchedulerFixture f;
    f.requests->rows.clear();
    f.requests->since_ns = f.clock.now_ns() + 1;
    f.clock.advance_ms(4 * 3'600'000LL);
    const JsonView result = f.backtest(ALARM_SCRIPT);
    CHECK(result.int_or("from_ms", 0) == tests::PXL_NOW_MS - tests::PXL_NOW_MS % 3'600'000);
    CHECK(result.string_or("why", "") == "there is no earlier captured data");
    const JsonView segments = result.get("runs").at(0).get("segments");
    CHECK(segments.at(0).at(2).as_string() == "UNDETERMINED");
    CHECK(segments.at(1).at(2).as_string() == "OK");
}

TEST_CASE("schedules are checked when they are saved, and belong to their tenant") {
    SchedulerFixture f;
    CHECK(f.save("import px\npx.display(nothing)").body.ends_with(R"("line":2,"column":12})"));
    CHECK(f.save(EXPORT_SCRIPT, R"("destination":"nowhere")").status == 400);
    CHECK(f.save(EXPORT_SCRIPT, R"("intervall":5)").body.find("unknown field 'intervall'") != std::string::npos);
    f.identity = {.role = http::Role::editor, .user = "ana"};
    CHECK(f.save(EXPORT_SCRIPT).body.find("pxl-export") != std::string::npos);
    f.identity.roles = {"pxl-export"};
    REQUIRE(f.save(EXPORT_SCRIPT).status == 201);
    f.identity.tenant = "other";
    CHECK(f.send("GET", "/api/v1/pxl/schedules").body == R"({"schedules":[]})");
    CHECK(f.send("GET", "/api/v1/pxl/destinations").body == R"({"destinations":[]})");
    CHECK(f.send("DELETE", "/api/v1/pxl/schedules/" + f.id).status == 404);
    f.identity = {.role = http::Role::read, .loopback = true};
    CHECK(f.send("GET", "/api/v1/pxl/schedules").status == 401);
}

TEST_CASE("a destination's secret headers are never returned, nor sent to a new URL") {
    SchedulerFixture f;
    REQUIRE(f.save(EXPORT_SCRIPT).status == 201);
    const std::string path = "/api/v1/pxl/destinations/vendor";
    CHECK(f.send("GET", "/api/v1/pxl/destinations").body ==
          R"({"destinations":[{"name":"vendor","url":"https://otlp.example","header_names":["Authorization"]}]})");
    CHECK(f.send("PUT", path, R"({"url":"https://elsewhere.example"})").status == 400);
    CHECK(f.send("PUT", path, R"({"url":"https://otlp.example","headers":{"A":"b\r\nC: d"}})").status == 400);
    CHECK(f.send("DELETE", path).status == 409);
    CHECK(f.send("DELETE", "/api/v1/pxl/schedules/" + f.id).status == 204);
    CHECK(f.send("DELETE", path).status == 204);
}

}  // namespace
}  // namespace belfry::scheduler_test
