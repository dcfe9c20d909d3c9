#include "alarm/anomaly/monitor_book.h"

#include "query/workers.h"
#include "support/memory_source.h"

#include <doctest/doctest.h>

#include <cmath>
#include <numbers>

namespace belfry::alarm {
namespace {

constexpr int64_t MINUTE = 60'000;
constexpr int64_t START_MS = 1'700'000'000'000 / MINUTE * MINUTE;

Monitor monitor(std::string_view json) {
    auto out = read_monitor(*JsonView::parse(json));
    REQUIRE_MESSAGE(out.ok(), out.error().message);
    out->id = "m1";
    out->name = "load";
    return *out;
}

struct World {
    World() { fill(START_MS - 600 * MINUTE, START_MS); }
    void fill(int64_t from_ms, int64_t to_ms) {
        for (int64_t t = from_ms; t < to_ms; t += MINUTE)
            for (const char* host : {"a", "b"})
                source.add(model::Labels{{"__name__", "x"}, {"host", host}}, t, wave(t));
    }
    static double wave(int64_t t) {
        return 50 + 20 * std::sin(static_cast<double>(t / MINUTE % 60) * 2 * std::numbers::pi / 60) +
               static_cast<double>(t / MINUTE * 7'919 % 11) / 10;
    }
    void open() {
        book.reset();
        schedule = std::make_unique<Schedule>(clock, 1);
        book = std::make_unique<MonitorBook>(
            MonitorParts{.engine = engine,
                         .clock = clock,
                         .config = config,
                         .limits = limits,
                         .write = [this](std::string_view, std::span<const RuleSample> samples) -> Result<SinkOutcome> {
                             for (const RuleSample& s : samples)
                                 written[s.labels.to_string()] = s.value;
                             return SinkOutcome{};
                         }},
            *schedule, [this] { return documents; });
        book->sync();
    }
    void define(const Monitor& m) {
        auto next = std::make_shared<catalog::Documents>();
        (*next)[m.id] = std::make_shared<const catalog::Document>(to_document(m));
        documents = next;
        if (book) book->sync();
    }
    void minutes(int count) {
        for (int i = 0; i < count; ++i) {
            fill(clock.now_ms(), clock.now_ms() + MINUTE);
            clock.advance_ms(MINUTE);
            schedule->run_due();
        }
    }
    /// Adds a series `y` over minutes relative to the start.
    void level(const char* host, int64_t from, int64_t to, double value, int64_t every = 1) {
        for (int64_t m = from; m < to; m += every)
            source.add(model::Labels{{"__name__", "y"}, {"host", host}}, START_MS + m * MINUTE, value);
    }
    double value(std::string_view name, std::string_view host) {
        const auto found = written.find(fmt::format("{}{{host=\"{}\",monitor=\"load\"}}", name, host));
        return found == written.end() ? NAN : found->second;
    }

    ManualClock clock{START_MS};
    test::MemorySource source;
    query::Workers workers{0};
    promql::Engine engine{source, workers};
    AnomalyConfig config;
    query::BudgetLimits limits;
    std::map<std::string, double> written;
    std::shared_ptr<const catalog::Documents> documents = std::make_shared<const catalog::Documents>();
    std::unique_ptr<Schedule> schedule;
    std::unique_ptr<MonitorBook> book;
};

}  // namespace

TEST_CASE("a monitor learns from what is stored, writes bands, and finds what is odd") {
    World w;
    w.define(monitor(R"({"query":"x","parameters":{"strong":4},"training_ms":36000000})"));
    w.open();
    w.minutes(3);
    const auto view = w.book->views().at("m1");
    CHECK(view->health == Health::good);
    REQUIRE(view->series.size() == 2);
    CHECK(view->series[0].cycle == 60);
    CHECK(view->series[0].verdict.level == Level::normal);
    CHECK(w.value("belfry_anomaly_level", "a") == 0);
    CHECK(w.value("belfry_anomaly_lower", "a") < view->series[0].value);
    CHECK(w.value("belfry_anomaly_upper", "a") > view->series[0].value);
    w.source.add(model::Labels{{"__name__", "x"}, {"host", "a"}}, w.clock.now_ms() + MINUTE, 500);
    w.fill(w.clock.now_ms(), w.clock.now_ms() + MINUTE);
    w.clock.advance_ms(2 * MINUTE - 1);
    w.schedule->run_due();
    w.schedule->run_due();
    CHECK(w.value("belfry_anomaly_level", "a") == 2);
    CHECK(w.value("belfry_anomaly_score", "a") > 1);
    CHECK(w.value("belfry_anomaly_level", "b") == 0);
}

TEST_CASE("a restart and a gap lose nothing, for history is learned again") {
    World w;
    w.define(monitor(R"({"query":"x","parameters":{"strong":4},"training_ms":36000000})"));
    w.open();
    w.minutes(2);
    w.open();
    w.fill(w.clock.now_ms(), w.clock.now_ms() + 20 * MINUTE);
    w.clock.advance_ms(20 * MINUTE);
    w.minutes(1);
    CHECK(w.value("belfry_anomaly_level", "a") == 0);
    CHECK(w.book->views().at("m1")->series.at(0).cycle == 60);
}

TEST_CASE("an outage stays anomalous across a restart and an edit, as in its back-test") {
    World w;
    w.level("a", -90, 40, 10);
    w.level("b", -90, 1, 10);
    w.level("b", 1, 20, 200);
    w.level("b", 20, 40, 10);
    Monitor m = monitor(R"({"query":"y"})");
    w.define(m);
    w.open();
    int64_t firing_ms = 0;
    for (int minute = 0; minute < 30; ++minute) {
        if (minute == 10) w.open();
        if (minute == 15) {
            m.description = "edited";
            w.define(m);
            CHECK(w.value("belfry_anomaly_level", "b") == 2);
        }
        w.minutes(1);
        if (w.value("belfry_anomaly_level", "b") == 2) firing_ms += MINUTE;
    }
    CHECK(firing_ms == 21 * MINUTE);
    const auto preview =
        preview_monitor({.stores = {w.engine}, .clock = w.clock}, {m, {START_MS, w.clock.now_ms()}, 1});
    REQUIRE(preview.ok());
    CHECK(preview->alarms == 1);
    CHECK(preview->firing_ms == firing_ms);
    CHECK(preview->series.at(0).labels.get("host") == "b");
    CHECK(preview->series.at(0).values.size() == 31);
}

TEST_CASE("a series that vanishes fires until it returns or is retired, also after a restart") {
    for (const bool returns : {false, true}) {
        World w;
        w.config.forget_ms = 30 * MINUTE;
        w.level("a", -90, 1, 10);
        if (returns) w.level("a", 20, 60, 10);
        w.define(monitor(R"({"query":"y"})"));
        w.open();
        w.minutes(10);
        CHECK(w.value("belfry_anomaly_level", "a") == 2);
        CHECK(std::isnan(w.book->views().at("m1")->series.at(0).outlier.value));
        w.written.clear();
        w.open();
        w.minutes(9);
        CHECK(w.value("belfry_anomaly_level", "a") == 2);
        w.minutes(returns ? 3 : 18);
        CHECK(w.value("belfry_anomaly_level", "a") == 0);
        w.minutes(6);
        CHECK(w.book->views().at("m1")->series.empty() != returns);
    }
}

TEST_CASE("the server's own downtime does not make a series missing") {
    World w;
    w.level("a", -120, -30, 10);
    w.level("a", 2, 10, 10);
    w.define(monitor(R"({"query":"y"})"));
    w.open();
    for (int minute = 0; minute < 6; ++minute) {
        w.minutes(1);
        CHECK(w.value("belfry_anomaly_level", "a") != 2);
    }
    CHECK(w.value("belfry_anomaly_level", "a") == 0);
}

TEST_CASE("series churn, usual gaps and a series that may be 0 raise no alarm by vanishing") {
    struct Span {
        const char* name;
        int64_t from, to;
        double value = 10;
    };
    const auto alarms = [](const char* label, const std::vector<Span>& spans, const char* json = R"({"query":"y"})") {
        World w;
        w.config.forget_ms = 60 * MINUTE;
        for (const Span& span : spans)
            for (int64_t minute = span.from; minute < span.to; ++minute)
                w.source.add(model::Labels{{"__name__", "y"}, {label, span.name}}, START_MS + minute * MINUTE,
                             span.value);
        const Monitor m = monitor(json);
        return preview_monitor({.stores = {w.engine}, .clock = w.clock},
                               {m, {START_MS, START_MS + 59 * MINUTE}, 1, w.config})
            .value()
            .alarms;
    };
    const std::vector<Span> one_ends = {{"a", -90, 10}, {"b", -90, 60}};
    CHECK(alarms("job", one_ends) == 1);
    CHECK(alarms("pod", one_ends) == 0);
    CHECK(alarms("instance", {{"a", -90, 10}, {"b", 12, 60}}) == 0);
    CHECK(alarms("pod", {{"a", -90, 0}, {"b", -90, 30}}) == 1);
    CHECK(alarms("job", one_ends, R"({"query":"y","tail":"right"})") == 0);
    CHECK(alarms("job", one_ends, R"({"query":"y > 5"})") == 0);
    CHECK(alarms("job", {{"a", -90, 10, 0}}) == 0);
    CHECK(alarms("job", {{"a", -200, -150}, {"a", -120, -70}, {"a", -40, 10}, {"a", 40, 60}}) == 0);
    CHECK(alarms("job", {{"a", -200, -70}, {"a", -40, 10}, {"a", 40, 60}}) == 1);
    CHECK(alarms("build", {{"a", -290, -190}, {"b", -190, -90}, {"c", -90, 10}, {"d", 10, 60}}) == 0);
}

TEST_CASE("the rate of a replica that ends raises no alarm, and that of one without traffic does") {
    const auto alarms = [](int64_t last_minute) {
        World w;
        for (int64_t minute = -90; minute < 60; ++minute) {
            const auto add = [&](const char* pod, int64_t minutes_of_traffic) {
                w.source.add(model::Labels{{"__name__", "y"}, {"pod", pod}}, START_MS + minute * MINUTE,
                             600.0 * static_cast<double>(100 + minutes_of_traffic));
            };
            add("b", minute);
            if (minute <= last_minute) add("a", std::min<int64_t>(minute, 10));
        }
        const Monitor m = monitor(R"json({"query":"sum by (pod) (rate(y[10m]))"})json");
        return preview_monitor({.stores = {w.engine}, .clock = w.clock},
                               {m, {START_MS, START_MS + 59 * MINUTE}, 1, w.config})
            .value()
            .alarms;
    };
    CHECK(alarms(10) == 0);
    CHECK(alarms(60) == 1);
}

TEST_CASE("a monitor takes its step from the data, and writes its level every minute") {
    World w;
    w.level("a", -3'000, 60, 10, 30);
    w.define(monitor(R"({"query":"y * 2"})"));
    w.open();
    w.minutes(1);
    CHECK(w.book->views().at("m1")->step_ms == 30 * MINUTE);
    w.written.clear();
    w.minutes(1);
    CHECK(w.value("belfry_anomaly_level", "a") == 0);
}

TEST_CASE("a monitor trains on history that is imported later") {
    World w;
    w.define(monitor(R"({"query":"y"})"));
    w.open();
    w.minutes(1);
    w.level("a", -100, 20, 10);
    w.minutes(1);
    CHECK(w.value("belfry_anomaly_level", "a") == -1);
    w.minutes(10);
    CHECK(w.value("belfry_anomaly_level", "a") == 0);
}

TEST_CASE("training fits its slices to the query limits") {
    World w;
    w.limits.samples_max = 300;
    w.define(monitor(R"({"query":"x"})"));
    w.open();
    w.minutes(1);
    CHECK(w.book->views().at("m1")->training_error.empty());
    CHECK(w.value("belfry_anomaly_level", "a") == 0);
}

TEST_CASE("a failed training keeps the previous model, or else skips the unreadable history") {
    World w;
    w.config.series_max = 1;
    w.config.choose_again_ms = MINUTE;
    w.level("a", -200, 20, 10);
    w.define(monitor(R"({"query":"y","detector":"ewma"})"));
    w.open();
    w.minutes(1);
    w.level("b", -150, -149, 10);
    for (const bool restarts : {false, true}) {
        if (restarts) w.open();
        w.minutes(restarts ? 1 : 11);
        const auto view = w.book->views().at("m1");
        CHECK(view->health == Health::good);
        CHECK(view->training_error.ends_with("(anomaly.series_max)"));
        CHECK(view->series.at(0).verdict.level == Level::normal);
    }
}

TEST_CASE("a monitor tells when a limit will be reached") {
    World w;
    for (int64_t t = START_MS - 600 * MINUTE; t < START_MS + 10 * MINUTE; t += MINUTE)
        w.source.add(model::Labels{{"__name__", "disk"}, {"host", "a"}}, t,
                     static_cast<double>(t - START_MS) / 1'000.0);
    w.define(monitor(R"({"query":"disk","detector":"naive","forecast":{"limit":3600,"window_ms":3600000}})"));
    w.open();
    w.minutes(1);
    CHECK(w.value("belfry_forecast_seconds_until", "a") == doctest::Approx(3'600).epsilon(0.05));
}

TEST_CASE("what a monitor wrote ends with it, and with its series") {
    World w;
    w.define(monitor(R"({"query":"x","detector":"naive","training_ms":3600000})"));
    w.open();
    w.minutes(2);
    CHECK(std::isfinite(w.value("belfry_anomaly_level", "a")));
    w.documents = std::make_shared<const catalog::Documents>();
    w.book->sync();
    CHECK(model::is_stale(w.value("belfry_anomaly_level", "a")));
    CHECK(w.book->views().empty());
}

TEST_CASE("more series than allowed are an error that names the key") {
    World w;
    w.config.series_max = 1;
    w.define(monitor(R"({"query":"x"})"));
    w.open();
    w.minutes(1);
    CHECK(w.book->views().at("m1")->last_error == "2 series, more than the limit of 1 (anomaly.series_max)");
}

TEST_CASE("a preview gives bands over what is stored") {
    World w;
    w.source.add(model::Labels{{"__name__", "x"}, {"host", "a"}}, START_MS - 30 * MINUTE, 500);
    query::Context context("default", {}, w.clock);
    auto preview =
        preview_monitor(w.engine, monitor(R"({"query":"x","parameters":{"strong":4},"training_ms":30000000})"),
                        {.from_ms = START_MS - 60 * MINUTE, .to_ms = START_MS}, 1, context);
    REQUIRE(preview.ok());
    CHECK(preview->series_count == 2);
    REQUIRE(preview->series.size() == 1);
    const auto& s = preview->series[0];
    CHECK(s.times_ms.size() == 61);
    int strong = 0;
    for (size_t i = 0; i < s.verdicts.size(); ++i)
        if (s.verdicts[i].level == Level::strong && s.values[i] == 500) ++strong;
    CHECK(strong == 1);
}

TEST_CASE("monitors are read back as written, and what is wrong is named") {
    const Monitor m = monitor(
        R"({"query":"x * 2","detector":"ewma","parameters":{"alpha":0.3},"tail":"right","hours":[8,18],"m":2,"n":3,"forecast":{"limit":1,"rising":false,"method":"holt"},"labels":{"team":"x"}})");
    const auto back = read_monitor(to_document(m));
    REQUIRE(back.ok());
    CHECK(to_document(*back).json == to_document(m).json);
    CHECK(back->name == "load");
    const auto error = [](std::string_view json) { return read_monitor(*JsonView::parse(json)).error().message; };
    CHECK(error(R"({"query":"x","colour":1})") == "unknown monitor field \"colour\"");
    CHECK(error(R"({"query":"x +"})").find("query: ") == 0);
    CHECK(error(R"({"query":"x","step_ms":10})") == "step_ms must be a number from 1000 to 86400000");
    CHECK(error(R"({"query":"x","detector":"ewma","parameters":{"alpha":"x"}})") ==
          "parameters.alpha must be a number");
    CHECK(error(R"({"query":"x","sensitivity":3})") == "sensitivity must be low, medium or high");
    CHECK(error(R"({"query":"x","alarm":{"for":1}})").starts_with("alarm must be"));
    CHECK(error(R"({"query":"x","m":3,"n":2})") == "m must be a number from 1 to 2");
    CHECK(error(R"({"query":"x","hours":[8]})") == "hours must be [from, to], as hours of the day in UTC");
}

}  // namespace belfry::alarm
