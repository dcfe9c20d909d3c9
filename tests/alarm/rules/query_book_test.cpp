#include "alarm/rules/query_book.h"

#include "alarm/desk/ready_made.h"
#include "query/workers.h"
#include "support/memory_alarms.h"
#include "support/memory_logs.h"
#include "support/memory_source.h"
#include "support/memory_traces.h"

#include <doctest/doctest.h>
#include <fmt/ranges.h>

namespace belfry::alarm {
namespace {

using Lines = std::vector<std::string>;
constexpr int64_t START_MS = 1'700'000'000'000 / 60'000 * 60'000;

struct World {
    explicit World(const catalog::AlarmDefinition& definition) {
        config.hold_back_ms = 30'000;
        define(definition);
        open();
        clock.advance_ms(120'000);  // past the time after a start in which nothing is told
        schedule->run_due();
        clock.advance_ms(60'000);
        schedule->run_due();
    }
    void open() {
        book.reset();
        schedule = std::make_unique<Schedule>(clock, 1);
        outbox = std::make_unique<AlarmOutbox>(
            alarms,
            StoredAlarms{.find = [this](std::string_view, std::string_view id) { return alarms.find(id); },
                         .all = [this] { return alarms.all(); },
                         .applied_to = [this] { return alarms.offset; }},
            "query", 1'000);
        book = std::make_unique<QueryBook>(QueryParts{.engine = engine,
                                                      .clock = clock,
                                                      .rules = {},
                                                      .config = config,
                                                      .limits = {},
                                                      .outbox = *outbox,
                                                      .external_url = "http://x",
                                                      .traces = &traces,
                                                      .lines = &logs,
                                                      .gaps = &gaps,
                                                      .live = &live,
                                                      .review = [this](const ReviewedAlarm&) { return review; }},
                                           *schedule, [this] { return documents; });
        book->sync();
    }
    void define(const catalog::AlarmDefinition& definition) {
        auto next = std::make_shared<catalog::Documents>(*documents);
        (*next)[definition.id] = std::make_shared<const catalog::Document>(catalog::to_document(definition));
        documents = next;
        if (book) book->sync();
    }
    void sample(std::string_view host, double value) {
        source.add(model::Labels{{"__name__", "x"}, {"host", host}}, clock.now_ms(), value);
    }
    Lines minute() {
        clock.advance_ms(60'000);
        schedule->run_due();
        return std::exchange(alarms.lines, {});
    }

    ManualClock clock{START_MS};
    test::MemorySource source;
    test::MemoryTraces traces;
    test::MemoryLogs logs;
    query::Workers workers{0};
    promql::Engine engine{source, workers};
    QueryAlarmConfig config;
    bool is_data_missing = false;
    DataGaps gaps{clock, [this] { return is_data_missing; }};
    LiveMetrics live{clock};
    Review review = Review::proceed;
    test::MemoryAlarms alarms;
    std::shared_ptr<const catalog::Documents> documents = std::make_shared<const catalog::Documents>();
    std::unique_ptr<Schedule> schedule;
    std::unique_ptr<AlarmOutbox> outbox;
    std::unique_ptr<QueryBook> book;
};

catalog::AlarmDefinition definition(std::string_view expression) {
    catalog::AlarmDefinition out;
    out.id = "d1";
    out.name = "Load";
    out.language = catalog::AlarmLanguage::promql;
    out.expression = expression;
    return out;
}

/// One service under a built-in alarm.
struct ServiceWorld : World {
    static catalog::AlarmDefinition built_in(std::string_view key, bool knows_indicators) {
        const auto all = ready_made();
        catalog::AlarmDefinition out = to_definition(*std::ranges::find(all, key, &ReadyMade::key));
        out.id = "d1";
        out.interval_ms = 30'000;
        if (!knows_indicators) out.indicator.clear();
        return out;
    }
    explicit ServiceWorld(std::string_view key, bool knows_indicators = true)
        : World(built_in(key, knows_indicators)) {}

    /// Returns "F" for each firing and "R" for each resolution. The counts are per minute.
    std::string serve(int minutes, double requests, double errors = 0, bool has_samples = true) {
        for (int step = 0; step < 2 * minutes; ++step) {
            clock.advance_ms(30'000);
            totals["error"] += errors / 2;
            totals["success"] += (requests - errors) / 2;
            for (const auto& [outcome, total] : totals)
                if (has_samples)
                    source.add(
                        model::Labels{
                            {"__name__", "belfry_service_requests_total"}, {"outcome", outcome}, {"service", "cart"}},
                        clock.now_ms(), total);
            if (has_samples)
                source.add(
                    model::Labels{
                        {"__name__", "traces_spanmetrics_calls_total"}, {"service", "cart"}, {"span_kind", kind}},
                    clock.now_ms(), 1);
            schedule->run_due();
        }
        std::string out;
        for (const std::string& line : std::exchange(alarms.lines, {})) {
            if (line.find("->ALARM") != std::string::npos) out += "F";
            if (line.find("ALARM->") != std::string::npos || line.starts_with("deleted")) out += "R";
        }
        return out;
    }
    std::string vanish(int minutes) { return serve(minutes, 0, 0, false); }

    std::map<std::string, double> totals;
    std::string_view kind = "SPAN_KIND_SERVER";
};

}  // namespace

TEST_CASE("unknown outcomes neither fire nor resolve an error rate alarm") {
    ServiceWorld world("service_errors");
    const auto serve_unknown = [&](int minutes, double successes) {
        std::string out;
        for (int minute = 0; minute < minutes; ++minute) {
            world.totals["unknown"] += 600;
            out += world.serve(1, successes);
        }
        return out;
    };
    CHECK(serve_unknown(10, 60).empty());
    for (int minute = 0; minute < 10; ++minute) {  // only timeouts are visible
        world.totals["unknown"] += 600;
        CHECK(world.serve(1, 6, 6).empty());
    }
    CHECK(world.serve(10, 600, 600) == "F");
    CHECK(serve_unknown(15, 0).empty());
    CHECK(serve_unknown(15, 60).empty());
    CHECK(world.serve(20, 600) == "R");
}

TEST_CASE("a service's jump in errors resolves only when it is back at its earlier level") {
    ServiceWorld w("service_errors");
    CHECK(w.serve(10, 100, 4).empty());
    CHECK(w.serve(10, 100, 8).empty());
    CHECK(w.serve(5, 100, 30) == "F");
    CHECK(w.serve(70, 100, 30).empty());
    w.open();
    CHECK(w.serve(5, 100, 30).empty());
    CHECK(w.serve(5, 2, 1).empty());
    CHECK(w.vanish(15).empty());
    w.clock.advance_ms(2 * w.config.forget_ms);
    CHECK(w.vanish(2).empty());
    CHECK(w.serve(5, 100, 8) == "R");
}

TEST_CASE("a service that fails from its start fires, unless it has little traffic") {
    CHECK(ServiceWorld("service_errors").serve(5, 100, 16) == "F");
    CHECK(ServiceWorld("service_errors").serve(20, 6, 6).empty());
}

TEST_CASE("a node without indicators evaluates the stored expressions of a service's alarms") {
    ServiceWorld errors("service_errors", false);
    CHECK(errors.serve(10, 100).empty());
    CHECK(errors.serve(5, 100, 16) == "F");
    ServiceWorld silent("service_silent", false);
    CHECK(silent.serve(10, 100).empty());
    CHECK(silent.serve(4, 0) == "F");
}

TEST_CASE("a service that has disappeared fires until it returns") {
    ServiceWorld w("service_silent");
    CHECK(w.serve(70, 60).empty());
    CHECK(w.serve(5, 0) == "F");
    CHECK(w.vanish(90).empty());
    CHECK(w.serve(2, 60) == "R");
}

TEST_CASE("a service that runs in batches has not disappeared") {
    for (const auto& run : {std::pair("SPAN_KIND_INTERNAL", 70), {"SPAN_KIND_CONSUMER", 20}}) {
        ServiceWorld w("service_silent");
        w.kind = run.first;
        CHECK(w.serve(run.second, 600).empty());
        CHECK(w.serve(10, 0).empty());
    }
    for (const int pause : {5, 120}) {
        ServiceWorld w("service_silent");
        for (const int minutes : {1, 10, 10}) {
            CHECK(w.serve(minutes, 600).empty());
            CHECK(w.serve(10, 0).empty());
            CHECK(w.vanish(pause).empty());
        }
    }
}

TEST_CASE("every series of the compared side is an alarm with a state") {
    auto d = definition("x > 5");
    d.labels = {{"team", "{{ $labels.host }}-ops"}};
    d.annotations = {{"summary", "{{ $labels.host }} has {{ $value }}"}};
    World w(d);
    w.sample("a", 1);
    w.sample("b", 9);
    CHECK(w.minute() == Lines{"created Load OK a", "created Load OK b", "transition Load OK->ALARM b"});
    w.sample("a", 7);
    w.sample("b", 2);
    CHECK(w.minute() == Lines{"transition Load OK->ALARM a", "transition Load ALARM->OK b"});
    std::shared_ptr<const model::Alarm> ringing;
    for (const auto& alarm : w.alarms.all())
        if (alarm->state == model::AlarmState::alarm) ringing = alarm;
    REQUIRE(ringing);
    CHECK(ringing->reason == "x is 7, > 5");
    CHECK(ringing->value == 7.0);
    CHECK(ringing->labels == model::Dimensions{{"host", "a"}, {"team", "a-ops"}});
    CHECK(ringing->annotations == model::Dimensions{{"summary", "a has 7"}});
    CHECK(w.book->value("d1", ringing->id) == 7.0);
    CHECK(!w.book->value("d1", "other"));
    w.clock.advance_ms(300'000);
    CHECK(w.minute() == Lines{"transition Load ALARM->UNDETERMINED a", "transition Load OK->UNDETERMINED b"});
}

TEST_CASE("an alarm is pending from its first breach until it fires or recovers") {
    auto d = definition("x > 5");
    d.for_ms = 120'000;
    World w(d);
    w.sample("a", 9);
    w.sample("b", 9);
    w.sample("c", 1);
    w.minute();
    const auto first = w.book->view("d1")->pending_since_ms;
    REQUIRE(first.size() == 2);
    w.sample("b", 1);
    w.minute();
    const auto second = w.book->view("d1")->pending_since_ms;
    REQUIRE(second.size() == 1);
    CHECK(second.begin()->second == first.begin()->second);
    CHECK(w.minute() == Lines{"transition Load OK->ALARM a"});
    CHECK(w.book->view("d1")->pending_since_ms.empty());
}

TEST_CASE("a silent host fires Host is down, across a restart, until it reports again or is dismissed") {
    const auto all = ready_made();
    auto d = to_definition(*std::find_if(all.begin(), all.end(), [](const auto& e) { return e.key == "host_down"; }));
    d.id = "d1";
    d.interval_ms = 60'000;
    World w(d);
    const auto minutes = [&](int count, std::initializer_list<const char*> reporting) {
        for (; count > 0; --count) {
            for (const char* host : reporting)
                w.source.add(model::Labels{{"__name__", "node_load1"}, {"instance", host}}, w.clock.now_ms(), 0);
            w.minute();
        }
        std::set<std::string> firing;
        for (const auto& alarm : w.alarms.all())
            if (alarm->state == model::AlarmState::alarm) firing.insert(alarm->annotations.at(1).second);
        return fmt::format("{}", fmt::join(firing, ", "));
    };
    CHECK(minutes(3, {"db:9100", "web"}).empty());
    CHECK(minutes(1, {"web"}).empty());
    CHECK(minutes(3, {"web"}) == "db:9100 has stopped sending metrics");
    CHECK(minutes(60, {"web"}) == "db:9100 has stopped sending metrics");
    CHECK(minutes(1, {"db:9100", "web"}).empty());
    // The host dies while Belfry is stopped, so only the stored alarm knows its name.
    w.clock.advance_ms(600'000);
    w.open();
    CHECK(minutes(5, {"web"}) == "db:9100 has stopped sending metrics");
    d.severity = model::Severity::high;
    w.define(d);
    CHECK(minutes(2, {"web"}) == "db:9100 has stopped sending metrics");
    for (const auto& alarm : w.alarms.all())
        if (alarm->state == model::AlarmState::alarm) w.alarms.alarms.erase(alarm->id);
    CHECK(minutes(10, {"web"}).empty());
    CHECK(w.alarms.all().size() == 1);
}

TEST_CASE("an alarm on a live metric sees every change at once, even while samples cannot be stored") {
    auto d = definition(R"(x{host!="b"} == 0)");
    d.annotations = {{"summary", "mine"}};
    World w(d);
    w.is_data_missing = true;
    const auto publish = [&](std::initializer_list<double> values) {
        for (const double value : values)
            w.live.publish("default", "x", {{{{"host", "a"}}, value, {{"summary", "HTTP 503"}}}, {{{"host", "b"}}, 0}});
        w.book->evaluate_live();
        w.schedule->run_due();
        return std::exchange(w.alarms.lines, {});
    };
    CHECK(publish({1}) == Lines{"created Load OK a"});
    CHECK(publish({0, 1}) == Lines{"transition Load OK->ALARM a", "transition Load ALARM->OK a"});
    CHECK(publish({1}).empty());
    w.open();
    CHECK(publish({0}) == Lines{"transition Load OK->ALARM a"});
    CHECK(w.alarms.all().at(0)->annotations == model::Dimensions{{"description", "HTTP 503"}, {"summary", "mine"}});
    w.clock.advance_ms(LiveMetrics::HISTORY_MS + 1);
    w.live.drop_stale();
    CHECK(w.live.read("default", "x", 0).empty());
}

TEST_CASE("the reviewer holds and removes built-in alarms, and no others") {
    auto d = definition("x > 5");
    d.no_data = catalog::NoData::ok;
    World users(d);
    users.review = Review::hold;
    users.sample("a", 9);
    CHECK(users.minute().back() == "transition Load OK->ALARM a");

    d.ready_made = true;
    World w(d);
    w.review = Review::hold;
    w.sample("a", 9);
    CHECK(w.minute() == Lines{"created Load OK a"});
    w.review = Review::proceed;
    CHECK(w.minute() == Lines{"transition Load OK->ALARM a"});
    w.review = Review::hold;
    w.clock.advance_ms(600'000);
    CHECK(w.minute().empty());
    w.review = Review::remove;
    w.minute();
    CHECK(w.alarms.all().empty());
}

TEST_CASE("an absence alarm waits after a suspend, and then fires") {
    World w(definition("absent_over_time(x[10m])"));
    w.sample("a", 1);
    w.minute();
    w.gaps.watch_for_suspend(120'000);
    w.clock.jump_ms(9LL * 3'600'000);
    const auto run_for = [&](int seconds) {
        for (; seconds > 0; --seconds) {
            w.clock.advance_ms(1'000);
            w.gaps.note_running();
            w.schedule->run_due();
        }
        return w.alarms.all().at(0)->state;
    };
    CHECK(run_for(110) == model::AlarmState::ok);
    CHECK(run_for(80) == model::AlarmState::alarm);
}

TEST_CASE("an expression in TraceQL rings by series of spans") {
    World w(definition("{ status = error } | count_over_time() by(resource.service.name) > 1"));
    uint64_t spans = 0;
    const auto fail = [&](const char* service, int count) {
        for (; count > 0; --count)
            w.traces.add({.trace = ++spans,
                          .id = spans,
                          .service = service,
                          .start_ms = w.clock.now_ms() - 20'000,
                          .status = model::SpanStatus::error});
    };
    const auto states = [&] {
        std::set<std::string> out;
        w.minute();
        for (const auto& alarm : w.alarms.all())
            out.insert(fmt::format("{}={} {}", alarm->labels.at(0).first, alarm->labels.at(0).second,
                                   to_string(alarm->state)));
        return fmt::format("{}", fmt::join(out, ", "));
    };
    fail("shop", 3);
    fail("bank", 1);
    CHECK(states() == "resource.service.name=bank OK, resource.service.name=shop ALARM");
    fail("shop", 1);
    fail("bank", 2);
    CHECK(states() == "resource.service.name=bank ALARM, resource.service.name=shop OK");
    CHECK(states() == "resource.service.name=bank UNDETERMINED, resource.service.name=shop UNDETERMINED");
}

TEST_CASE("a TraceQL alarm counts a span once, in the interval in which it ends") {
    World w(definition("{ duration > 80s } | count_over_time() > 0"));
    w.minute();
    w.traces.add({.start_ms = w.clock.now_ms() - 3'610'000, .duration_ms = 3'600'000});
    CHECK(w.minute() == Lines{"transition Load OK->ALARM"});
    CHECK(w.minute() == Lines{"transition Load ALARM->OK"});
}

TEST_CASE("a LogQL alarm skips the lines that its pipeline cannot parse") {
    for (const char* expression : {R"(max(max_over_time({app="a"} | json | unwrap duration(took) [5m])) > 2)",
                                   R"(sum(count_over_time({app="a"} | json | took > 2s [5m])) == 1)",
                                   R"(sum(count_over_time({app="a"} | json [5m])) > 1 and vector(1))"}) {
        CAPTURE(expression);
        auto d = definition(expression);
        d.language = catalog::AlarmLanguage::logql;
        World w(d);
        int64_t time_ns = w.clock.now_ms() * 1'000'000;
        for (const char* text : {R"({"took":"3s"})", R"({"took":"n/a"})", "panic"})
            w.logs.add({.stream = {{"app", "a"}}, .time_ns = ++time_ns, .text = text});
        CHECK(w.minute() == Lines{"created Load OK", "transition Load OK->ALARM"});
        CHECK(w.book->view("d1")->last_error == "");
    }
}

TEST_CASE("an expression in LogQL rings by series of lines, and is OK without any") {
    auto d = definition(R"(sum by (app) (count_over_time({app=~".+"} |= "timeout" [1m])) > 1)");
    d.language = catalog::AlarmLanguage::logql;
    d.no_data = catalog::NoData::ok;
    World w(d);
    const auto log = [&](const char* app, const char* text, int count) {
        for (; count > 0; --count)
            w.logs.add({.stream = {{"app", app}}, .time_ns = (w.clock.now_ms() + count) * 1'000'000, .text = text});
    };
    log("shop", "timeout", 2);
    log("shop", "fine", 5);
    log("bank", "timeout", 1);
    CHECK(w.minute() == Lines{"created Load OK", "created Load OK", "transition Load OK->ALARM"});
    for (const auto& alarm : w.alarms.all())
        if (alarm->state == model::AlarmState::alarm) {
            CHECK(alarm->labels == model::Dimensions{{"app", "shop"}});
            CHECK(alarm->reason == R"(sum by (app) (count_over_time({app=~".+"} |= "timeout" [1m])) is 2, > 1)");
        }
    CHECK(w.minute() == Lines{"transition Load ALARM->OK"});
}

TEST_CASE("grouped by labels the worst value is the alarm's") {
    auto d = definition("x < 5");
    d.match_by = {"rack"};
    World w(d);
    w.sample("a", 9);
    w.sample("b", 2);
    CHECK(w.minute() == Lines{"created Load OK", "transition Load OK->ALARM"});
    CHECK(w.alarms.all().at(0)->value == 2.0);
}

TEST_CASE("an expression that stands as a whole rings where it gives a series") {
    World w(definition("x > 5 and x < 8"));
    w.sample("a", 6);
    CHECK(w.minute() == Lines{"created Load OK a", "transition Load OK->ALARM a"});
    w.sample("a", 9);
    CHECK(w.minute() == Lines{"transition Load ALARM->OK a"});
}

TEST_CASE("a restart neither rings anew nor forgets") {
    World w(definition("x > 5"));
    w.sample("a", 9);
    w.sample("b", 1);
    w.minute();
    w.open();
    CHECK(w.minute().empty());
    w.clock.advance_ms(600'000);  // a long stop: there is no value at first
    w.open();
    CHECK(w.minute().empty());
    w.sample("a", 9);
    w.sample("b", 7);
    CHECK(w.minute() == Lines{"transition Load OK->ALARM b"});
    // somebody deletes it, and it is made again
    w.alarms.alarms.clear();
    CHECK(w.minute() == Lines{"created Load OK a", "transition Load OK->ALARM a", "created Load OK b",
                              "transition Load OK->ALARM b"});
}

TEST_CASE("an alarm that is deleted after its series has gone stays deleted until the series is back") {
    World w(definition("x > 5"));
    w.sample("a", 1);
    w.minute();
    w.clock.advance_ms(300'000);
    CHECK(w.minute() == Lines{"transition Load OK->UNDETERMINED a"});
    w.alarms.alarms.clear();
    CHECK(w.minute().empty());
    CHECK(w.minute().empty());
    w.sample("a", 1);
    CHECK(w.minute() == Lines{"created Load OK a"});
}

TEST_CASE("what was pending before a restart does not wait anew, as far as stored samples show it") {
    auto d = definition("x > 5");
    d.for_ms = 10 * 60'000;
    World w(d);
    const auto minutes = [&](int count, double a, double b) {
        Lines out;
        for (int i = 0; i < count; ++i) {
            w.sample("a", a);
            w.sample("b", b);
            for (std::string& line : w.minute())
                out.push_back(std::move(line));
        }
        return out;
    };
    CHECK(minutes(1, 1, 1) == Lines{"created Load OK a", "created Load OK b"});
    SUBCASE("it rings when its time is over, and one that was good in between waits") {
        CHECK(minutes(6, 9, 9).empty());
        CHECK(minutes(1, 9, 1).empty());
        w.open();
        CHECK(minutes(2, 9, 9).empty());
        CHECK(minutes(2, 9, 9) == Lines{"transition Load OK->ALARM a"});
        CHECK(minutes(9, 9, 9) == Lines{"transition Load OK->ALARM b"});
    }
    SUBCASE("a change of the definition meanwhile does not lose it") {
        CHECK(minutes(9, 9, 1).empty());
        w.open();
        d.annotations = {{"summary", "s"}};
        w.define(d);
        const Lines lines = minutes(2, 9, 1);
        CHECK(std::count(lines.begin(), lines.end(), "transition Load OK->ALARM a") == 1);
    }
    SUBCASE("the time in which nothing was stored does not count") {
        CHECK(minutes(3, 9, 1).empty());
        w.clock.advance_ms(30 * 60'000);
        w.open();
        CHECK(minutes(4, 9, 1).empty());
        CHECK(minutes(7, 9, 1) == Lines{"transition Load OK->ALARM a"});
    }
}

TEST_CASE("what an expression gives where nothing is stored is not taken for the past") {
    auto d = definition("absent(x) > 0");
    d.for_ms = 10 * 60'000;
    World w(d);
    w.sample("a", 1);
    w.minute();
    w.clock.advance_ms(30 * 60'000);
    w.open();
    Lines lines;
    for (int i = 0; i < 9; ++i)
        for (std::string& line : w.minute())
            lines.push_back(std::move(line));
    CHECK(std::count(lines.begin(), lines.end(), "transition Load OK->ALARM") == 0);
}

TEST_CASE("definitions change and go while they are evaluated") {
    World w(definition("x > 5"));
    w.sample("a", 9);
    w.minute();
    auto d = definition("x > 10");
    d.name = "Higher";
    w.define(d);
    CHECK(w.minute() == Lines{"transition Higher ALARM->OK a"});
    w.documents = std::make_shared<const catalog::Documents>();
    w.book->sync();
    CHECK(w.alarms.take() == Lines{"deleted Higher"});
    CHECK(w.book->views().empty());
    w.alarms.alarms["o"] = [] {
        auto orphan = std::make_shared<model::Alarm>();
        orphan->id = "o";
        orphan->name = "Old";
        orphan->source = model::AlarmSource::query;
        orphan->definition_id = "gone";
        return orphan;
    }();
    w.book->sweep();
    CHECK(w.alarms.take() == Lines{"deleted Old"});
}

TEST_CASE("series that are gone for long, and those of another expression, lose their alarms") {
    World w(definition("x > 5"));
    w.sample("a", 9);
    w.minute();
    w.clock.advance_ms(600'000);
    CHECK(w.minute() == Lines{"transition Load ALARM->UNDETERMINED a"});
    w.clock.advance_ms(86'400'000);
    CHECK(w.minute() == Lines{"deleted Load"});
    w.sample("b", 1);
    CHECK(w.minute() == Lines{"created Load OK b"});
    w.define(definition("y > 5"));
    CHECK(w.minute() == Lines{"deleted Load"});
}

TEST_CASE("an expression that is edited right after a restart loses its former alarms") {
    World w(definition("x > 5"));
    w.sample("a", 9);
    w.minute();
    w.open();
    w.define(definition("y > 5"));
    for (int i = 0; i < 4; ++i)
        w.minute();
    CHECK(w.alarms.all().empty());
}

TEST_CASE("series that come and go make room for each other") {
    World w(definition("x > 5"));
    w.config.definition_alarms_max = 2;
    w.open();
    w.sample("a", 1);
    w.minute();
    w.clock.advance_ms(300'000);
    w.sample("b", 1);
    w.minute();
    w.clock.advance_ms(300'000);
    w.sample("c", 1);
    const Lines told = w.minute();
    CHECK(std::count(told.begin(), told.end(), "deleted Load") == 1);
    CHECK(w.alarms.alarms.size() == 2);
}

TEST_CASE("too many alarms make the evaluation fail, and states stay") {
    World w(definition("x > 5"));
    w.sample("a", 9);
    w.minute();
    w.config.definition_alarms_max = 1;
    w.open();
    w.sample("a", 9);
    w.sample("b", 9);
    CHECK(w.minute().empty());
    CHECK(w.book->view("d1")->last_error == "2 series, more than the limit of 1 (alarm.definition_alarms_max)");
    CHECK(w.alarms.all().at(0)->state == model::AlarmState::alarm);
}

TEST_CASE("what takes long leaves a thread to the others") {
    ManualClock clock(START_MS);
    struct Slow final : Turn {
        explicit Slow(ManualClock& c) : clock_(c) {}
        void evaluate(int64_t) override {
            ++count;
            clock_.advance_ms(600);
        }
        [[nodiscard]] int64_t interval_ms() const override { return 60'000; }
        [[nodiscard]] int64_t next_due_ms(int64_t now_ms) const override { return now_ms + 60'000; }
        void count_missed(uint64_t missed) override { left_out += missed; }
        void stop() override { stopped = true; }
        ManualClock& clock_;
        int count = 0;
        uint64_t left_out = 0;
        bool stopped = false;
    };
    Schedule schedule(clock, 2);
    const auto slow = std::make_shared<Slow>(clock);
    schedule.put(slow);
    schedule.put(slow);
    CHECK(schedule.run_due() == 0);
    clock.advance_ms(60'000);
    CHECK(schedule.run_due() == 1);
    clock.advance_ms(600'000);
    CHECK(schedule.run_due() == 2);  // the one that was due, and the newest of those after it
    CHECK(slow->left_out == 8);
    schedule.remove(*slow);
    CHECK(slow->stopped);
}

TEST_CASE("while data is missing, a query alarm fires on the data that has arrived, and does not resolve") {
    World w(definition("max_over_time(x[2m]) > 5"));
    w.sample("a", 9);
    w.sample("b", 1);
    w.minute();
    w.is_data_missing = true;
    auto absent = definition("absent_over_time(x[2m])");
    absent.id = "d2";
    w.define(absent);
    for (int minute = 0; minute < 4; ++minute)
        CHECK(w.minute().empty());
    w.sample("a", 1);
    w.sample("b", 9);
    CHECK(w.minute() == Lines{"transition Load OK->ALARM b"});
    w.is_data_missing = false;
    w.sample("a", 1);
    w.sample("b", 9);
    CHECK(w.minute() == Lines{"transition Load ALARM->OK a"});
}

TEST_CASE("a gap in a recorded series holds only its own alarms, whose `for` period does not end in it") {
    auto d = definition("x > 5");
    d.for_ms = 60'000;
    World w(d);
    w.sample("a", 9);
    w.minute();
    w.gaps.note_missed_sample("x", 150'000);
    w.gaps.note_missed_sample("y", 900'000);
    CHECK(w.minute().empty());
    CHECK(w.minute().empty());
    CHECK(w.minute() == Lines{"transition Load OK->ALARM a"});
}

}  // namespace belfry::alarm
