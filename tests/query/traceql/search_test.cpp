#include "query/traceql/search.h"

#include "query/traceql/parser.h"
#include "query/traceql/pushdown.h"
#include "support/memory_traces.h"

#include <doctest/doctest.h>

namespace belfry::traceql {
namespace {

using model::SpanKind;
using model::SpanStatus;
using test::MemoryTraces;

constexpr int64_t DAY_NS = 86'400'000'000'000;

/// The spans that a query leaves, newest trace first: `1:2,3` for spans 2 and 3 of trace 1, `|` between sets.
std::string found(const MemoryTraces& traces, std::string_view text) {
    const auto query = parse(text);
    if (!query) return query.error().message;
    query::Context context("default", {}, system_clock());
    std::string out;
    const Status done = search(traces, *query, {0, DAY_NS}, context, [&](const Match& match) {
        if (!out.empty()) out += ' ';
        out += std::to_string(match.trace.batch().spans[0].trace_id.back());
        for (const SetOfSpans& set : match.sets) {
            out += &set == match.sets.data() ? ':' : '|';
            for (const uint32_t span : set.spans) {
                if (span != set.spans[0]) out += ',';
                out += std::to_string(match.trace.batch().spans[span].span_id.back());
            }
        }
        return true;
    });
    return done ? out : done.error().message;
}

/// The same with and without the conditions that a store makes use of.
std::string found_always(MemoryTraces& traces, std::string_view text) {
    traces.uses_conditions = false;
    std::string out = found(traces, text);
    traces.uses_conditions = true;
    CHECK(found(traces, text) == out);
    return out;
}

//  trace 1:  1 web GET / (server, 100 ms)
//            +- 2 shop pay (client, error) -- 3 bank charge (server) -- 4 bank SELECT
//            +- 5 shop list
//  trace 2:  1 web POST /
MemoryTraces shop() {
    MemoryTraces out;
    out.add({.trace = 1,
             .id = 1,
             .name = "GET /",
             .service = "web",
             .start_ms = 10,
             .duration_ms = 100,
             .attributes = {{"http.status", int64_t{200}}, {"ratio", 0.5}, {"both", std::string("span")}},
             .kind = SpanKind::server,
             .resource = {{"region", std::string("north")}, {"both", std::string("resource")}}});
    out.add({.trace = 1,
             .id = 2,
             .parent = 1,
             .name = "pay",
             .start_ms = 20,
             .duration_ms = 50,
             .attributes = {{"http.status", int64_t{500}}, {"retry", true}, {"text", std::string("200")}},
             .kind = SpanKind::client,
             .status = SpanStatus::error,
             .message = "declined",
             .events = {{"exception", 3, {{"type", std::string("Declined")}}}, {"retry", 5, {}}},
             .links = {{7, 8, {{"why", std::string("batch")}}}}});
    out.add({.trace = 1,
             .id = 3,
             .parent = 2,
             .name = "charge",
             .service = "bank",
             .start_ms = 25,
             .duration_ms = 30,
             .attributes = {{"tags", std::vector<std::string>{"a", "b"}}},
             .kind = SpanKind::server});
    out.add({.trace = 1, .id = 4, .parent = 3, .name = "SELECT", .service = "bank", .start_ms = 26, .duration_ms = 2});
    out.add({.trace = 1,
             .id = 5,
             .parent = 1,
             .name = "list",
             .start_ms = 75,
             .duration_ms = 20,
             .status = SpanStatus::ok});
    out.add({.trace = 2, .id = 1, .name = "POST /", .service = "web", .start_ms = 200, .duration_ms = 7});
    return out;
}

struct Row {
    std::string_view query;
    std::string_view wanted;
};
void check_all(MemoryTraces& traces, std::initializer_list<Row> rows) {
    for (const Row& row : rows) {
        CAPTURE(row.query);
        CHECK(found_always(traces, row.query) == row.wanted);
    }
}

TEST_CASE("a filter leaves the spans for which it is true") {
    MemoryTraces traces = shop();
    check_all(traces, {{"{}", "2:1 1:1,2,3,4,5"},
                       {"{ true }", "2:1 1:1,2,3,4,5"},
                       {"{ false }", ""},
                       {"{ name = \"pay\" }", "1:2"},
                       {"{ name != \"pay\" }", "2:1 1:1,3,4,5"},
                       {"{ name > \"a\" && name < \"m\" }", "1:3,5"},
                       {"{ status = error }", "1:2"},
                       {"{ status != unset }", "1:2,5"},
                       {"{ statusMessage = \"declined\" }", "1:2"},
                       {"{ kind = server }", "1:1,3"},
                       {"{ duration >= 50ms }", "1:1,2"},
                       {"{ 50ms < duration }", "1:1"},
                       {"{ resource.service.name = \"web\" }", "2:1 1:1"},
                       {"{ (status = error || kind = server) && duration < 100ms }", "1:2,3"},
                       {"{ !(kind = server) }", "2:1 1:2,4,5"},
                       {"{ span:id = \"0000000000000004\" }", "1:4"},
                       {"{ trace:id = \"00000000000000000000000000000002\" }", "2:1"}});
}

TEST_CASE("attributes have types, and another type never matches") {
    MemoryTraces traces = shop();
    check_all(traces, {{"{ .http.status = 500 }", "1:2"},
                       {"{ .http.status = 500.0 }", "1:2"},
                       {"{ .http.status > 199 }", "1:1,2"},
                       {"{ .http.status = \"500\" }", ""},
                       {"{ .http.status != \"500\" }", ""},
                       {"{ .http.status != 500 }", "1:1"},
                       {"{ .text = 200 }", ""},
                       {"{ .text >= 200 && .text < 1000 && 199.5 < .text }", "1:2"},  // as a number
                       {"{ .text > 200 || .text > 1ns || .text != 1 }", ""},
                       {"{ .text = \"200\" }", "1:2"},
                       {"{ .ratio < 1 }", "1:1"},
                       {"{ .retry }", "1:2"},
                       {"{ .retry = true }", "1:2"},
                       {"{ !.retry }", ""},
                       {"{ !(.retry = true) }", "2:1 1:1,3,4,5"},
                       {"{ .http.status = nil }", "2:1 1:3,4,5"},
                       {"{ .http.status != nil }", "1:1,2"},
                       {"{ nil != .http.status }", "1:1,2"},
                       {"{ .nowhere = .nothing }", ""}});
}

TEST_CASE("a regular expression matches the whole value") {
    MemoryTraces traces = shop();
    check_all(traces, {{"{ name =~ \"pa\" }", ""},
                       {"{ name =~ \"pa.*\" }", "1:2"},
                       {"{ name !~ \".* /\" }", "1:2,3,4,5"},
                       {"{ .text =~ \"2..\" }", "1:2"},
                       {"{ .text !~ \"3..\" }", "1:2"},
                       {"{ .http.status =~ \"5..\" }", ""}});
    CHECK(found(traces, "{ name =~ \"(\" }").starts_with("1:11: parse error: "));
}

TEST_CASE("scopes say where an attribute is looked for; without one the span comes before its resource") {
    MemoryTraces traces = shop();
    check_all(traces,
              {{"{ .region = \"north\" }", "1:1"},
               {"{ resource.region = \"north\" }", "1:1"},
               {"{ span.region = \"north\" }", ""},
               {"{ .both = \"span\" }", "1:1"},
               {"{ .both = \"resource\" }", ""},
               {"{ resource.both = \"resource\" }", "1:1"},
               {"{ parent.http.status = 500 }", "1:3"},
               {"{ parent.resource.region = \"north\" }", "1:2,5"},
               {"{ parent.span.http.status = 200 }", "1:2,5"},
               {"{ event.type = \"Declined\" }", "1:2"},
               {"{ link.why = \"batch\" }", "1:2"},
               {"{ link:spanID = \"0000000000000008\" }", "1:2"},
               {"{ instrumentation:name = \"library\" && instrumentation:version = \"1.2\" }", "2:1 1:1,2,3,4,5"}});
}

TEST_CASE("of a list any element matches, and with != and !~ all must") {
    MemoryTraces traces = shop();
    check_all(traces, {{"{ .tags = \"a\" }", "1:3"},
                       {"{ \"b\" = .tags }", "1:3"},
                       {"{ .tags = \"c\" }", ""},
                       {"{ .tags != \"a\" }", ""},
                       {"{ .tags != \"c\" }", "1:3"},
                       {"{ .tags =~ \"b|c\" }", "1:3"},
                       {"{ .tags !~ \"b|c\" }", ""},
                       {"{ event:name = \"retry\" }", "1:2"},
                       {"{ event:name != \"retry\" }", ""},
                       {"{ event:timeSinceStart > 4ms }", "1:2"},
                       {"{ event:timeSinceStart > 5ms }", ""}});
}

TEST_CASE("spans know their place in the trace") {
    MemoryTraces traces = shop();
    check_all(traces, {{"{ childCount = 2 }", "1:1"},
                       {"{ childCount = 0 }", "2:1 1:4,5"},
                       {"{ nestedSetParent < 0 }", "2:1 1:1"},
                       {"{ parent = nil }", "2:1 1:1"},
                       {"{ nestedSetLeft = 1 && nestedSetRight = 10 }", "1:1"},
                       {"{ rootName = \"GET /\" && name = \"list\" }", "1:5"},
                       {"{ rootServiceName = \"web\" && kind = client }", "1:2"},
                       {"{ traceDuration = 100ms && span:parentID = \"0000000000000003\" }", "1:4"}});
}

TEST_CASE("values are calculated with") {
    MemoryTraces traces = shop();
    check_all(traces, {{"{ .http.status / 100 = 5 }", "1:2"},
                       {"{ .http.status % 300 = 200 }", "1:1,2"},
                       {"{ .http.status + .ratio = 200.5 }", "1:1"},
                       {"{ -.http.status < -400 }", "1:2"},
                       {"{ .http.status / 0 = 1 }", ""},
                       {"{ duration * 2 > 150ms }", "1:1"},
                       {"{ duration / 10ms = 5 }", "1:2"},
                       {"{ traceDuration - duration < 60ms }", "2:1 1:1,2"},
                       {"{ 2 ^ 3 = 8 && name = \"pay\" }", "1:2"},
                       {"{ .text + 1 = 201 }", ""}});
}

TEST_CASE("sets of spans are joined within a trace") {
    MemoryTraces traces = shop();
    check_all(traces, {{"{ name = \"pay\" } && { name = \"list\" }", "1:2,5"},
                       {"{ name = \"pay\" } && { name = \"POST /\" }", ""},
                       {"{ name = \"pay\" } || { name = \"POST /\" }", "2:1 1:2"},
                       {"{ kind = server } && { kind = server }", "1:1,3"}});
}

TEST_CASE("structural operators give the right side") {
    MemoryTraces traces = shop();
    check_all(traces, {{"{ name = \"GET /\" } > { }", "1:2,5"},
                       {"{ name = \"GET /\" } >> { }", "1:2,3,4,5"},
                       {"{ name = \"GET /\" } > { name = \"charge\" }", ""},
                       {"{ name = \"GET /\" } >> { name = \"charge\" }", "1:3"},
                       {"{ name = \"charge\" } < { }", "1:2"},
                       {"{ name = \"charge\" } << { }", "1:1,2"},
                       {"{ name = \"pay\" } ~ { }", "1:5"},
                       {"{ name = \"pay\" } ~ { name = \"pay\" }", ""},
                       {"{ parent != nil } ~ { }", "1:2,5"}});
}

TEST_CASE("negated structural operators give the rest of the right side, all of it without a left one") {
    MemoryTraces traces = shop();
    check_all(traces, {{"{ name = \"GET /\" } !> { }", "2:1 1:1,3,4"},
                       {"{ name = \"pay\" } !>> { }", "2:1 1:1,2,5"},
                       {"{ name = \"charge\" } !< { }", "2:1 1:1,3,4,5"},
                       {"{ name = \"charge\" } !<< { }", "2:1 1:3,4,5"},
                       {"{ name = \"pay\" } !~ { }", "2:1 1:1,2,3,4"},
                       {"{ name = \"nowhere\" } !> { name = \"pay\" }", "1:2"}});
}

TEST_CASE("united structural operators give both sides of what belongs together") {
    MemoryTraces traces = shop();
    check_all(traces, {{"{ } &> { name = \"charge\" }", "1:2,3"},
                       {"{ } &>> { name = \"charge\" }", "1:1,2,3"},
                       {"{ name = \"SELECT\" } &< { }", "1:3,4"},
                       {"{ name = \"SELECT\" } &<< { }", "1:1,2,3,4"},
                       {"{ name = \"pay\" } &~ { }", "1:2,5"},
                       {"{ name = \"list\" } &> { }", ""}});
}

TEST_CASE("numbers of a set decide about it") {
    MemoryTraces traces = shop();
    check_all(traces, {{"{ } | count() > 1", "1:1,2,3,4,5"},
                       {"count() = 1", "2:1"},
                       {"{ } | max(duration) = 100ms", "1:1,2,3,4,5"},
                       {"{ } | min(duration) = 2ms", "1:1,2,3,4,5"},
                       {"{ } | sum(duration) = 202ms", "1:1,2,3,4,5"},
                       {"{ } | avg(duration) = 40400us", "1:1,2,3,4,5"},
                       {"{ } | avg(.http.status) = 350", "1:1,2,3,4,5"},
                       {"{ } | sum(.http.status) = 700", "1:1,2,3,4,5"},
                       {"{ } | sum(.nowhere) != 1", ""},
                       {"{ } | max(duration) - min(duration) > 90ms", "1:1,2,3,4,5"},
                       {"{ } | count() * 2 = 10", "1:1,2,3,4,5"},
                       {"{ } | count() > 1 | { kind = client }", "1:2"},
                       {"({ kind = server } | count()) > ({ kind = client } | count())", "1:1,2,3,4,5"},
                       {"({ status = error } | count()) = 0", "2:1"},
                       {"({ } | count() > 1) && { kind = client }", "1:1,2,3,4,5"}});
}

TEST_CASE("by() parts sets, and coalesce() joins them") {
    MemoryTraces traces = shop();
    check_all(traces, {{"{ } | by(resource.service.name)", "2:1 1:1|2,5|3,4"},
                       {"{ } | by(resource.service.name) | count() > 1", "1:2,5|3,4"},
                       {"{ } | by(resource.service.name) | count() > 1 | coalesce()", "1:2,3,4,5"},
                       {"{ } | by(.http.status) | count() = 3", "1:3,4,5"},
                       {"{ } | by(kind) | by(status)", "2:1 1:1,3|2|4|5"},
                       {"{ } | by(resource.service.name) | { kind = server }", "1:1|3"},
                       {"{ } | by(duration > 20ms) | count() = 3", "1:1,2,3"},
                       {"{ status = error } | select(span.text)", "1:2"}});
}

TEST_CASE("a set says what by() and aggregates found") {
    MemoryTraces traces = shop();
    const auto query = parse("{ } | by(resource.service.name) | count() > 1 | avg(duration) > 1ms");
    REQUIRE(query.ok());
    query::Context context("default", {}, system_clock());
    std::string out;
    REQUIRE(search(traces, *query, {0, DAY_NS}, context, [&](const Match& match) {
                for (const SetOfSpans& set : match.sets)
                    for (const auto& [name, value] : set.attributes) {
                        out += name + "=";
                        append_plain(out, value);
                        out += ' ';
                    }
                return true;
            }).ok());
    CHECK(out ==
          "by(resource.service.name)=shop count()=2 avg(duration)=35ms "
          "by(resource.service.name)=bank count()=2 avg(duration)=16ms ");
}

TEST_CASE("circles, missing parents and shared ids make a tree all the same") {
    MemoryTraces traces;
    traces.add({.trace = 1, .id = 1, .parent = 3, .start_ms = 1});
    traces.add({.trace = 1, .id = 2, .parent = 1, .start_ms = 2});
    traces.add({.trace = 1, .id = 3, .parent = 2, .start_ms = 3});
    traces.add({.trace = 1, .id = 4, .parent = 4, .start_ms = 4});
    traces.add({.trace = 1, .id = 5, .parent = 99, .start_ms = 5});
    check_all(traces, {{"{ span:id = \"0000000000000001\" } >> { }", "1:2,3"},
                       {"{ } > { }", "1:2,3"},
                       {"{ nestedSetParent = 0 }", "1:1,4,5"},
                       {"{ } !> { }", "1:1,4,5"}});
    MemoryTraces shared;  // as Zipkin has them: client and server with one id, and a call of the server
    shared.add({.trace = 1, .id = 7, .name = "client", .start_ms = 1, .kind = SpanKind::client});
    shared.add({.trace = 1, .id = 7, .name = "server", .start_ms = 2, .kind = SpanKind::server});
    shared.add({.trace = 1, .id = 8, .parent = 7, .name = "query", .start_ms = 3});
    check_all(shared, {{"{ name = \"client\" } > { name = \"server\" }", "1:7"},
                       {"{ name = \"server\" } > { name = \"query\" }", "1:8"},
                       {"{ name = \"client\" } > { name = \"query\" }", ""}});
}

TEST_CASE("a store is told what some span of a trace must meet, and no more") {
    const auto told = [](std::string_view text) {
        const auto query = parse(text);
        REQUIRE(query.ok());
        return conditions_of(*query).size();
    };
    CHECK(told("{ }") == 0);
    CHECK(told("{ .a = 1 && name = \"x\" && duration > 1s }") == 3);
    CHECK(told("{ .a = 1 || .b = 1 }") == 0);
    CHECK(told("{ .a = 1 && (.b = 1 || .c = 1) }") == 1);
    CHECK(told("{ !(.a = 1) }") == 0);
    CHECK(told("{ .a = nil }") == 0);
    CHECK(told("{ .a != 1 }") == 1);
    CHECK(told("{ .a = 1 } && { .b = 1 }") == 2);
    CHECK(told("{ .a = 1 } >> { .b = 1 }") == 2);
    CHECK(told("{ .a = 1 } !>> { .b = 1 }") == 1);
    CHECK(told("{ .a = 1 } !~ { .b = 1 }") == 1);
    CHECK(told("{ .a = 1 } || { .b = 1 }") == 0);
    CHECK(told("{ .a = 1 } | count() > 2 | { .b = 1 }") == 2);
    CHECK(told("({ .a = 1 } | count()) = 0") == 0);
}

TEST_CASE("an answer shows what was asked about") {
    const auto query = parse("{ .a = 1 && span.b > 2 && name = \"x\" } | select(status, .a, resource.c)");
    REQUIRE(query.ok());
    CHECK(shown_fields(*query).size() == 4);  // .a, span.b, status, resource.c
}

TEST_CASE("a search ends when its budget does, and when nobody wants more") {
    MemoryTraces traces = shop();
    const auto query = parse("{ }");
    REQUIRE(query.ok());
    query::Context cancelled("default", {}, system_clock());
    cancelled.cancel();
    const auto ignore = [](const Match&) { return true; };
    CHECK_FALSE(search(traces, *query, {0, DAY_NS}, cancelled, ignore).ok());
    query::Context context("default", {}, system_clock());
    int seen = 0;
    const auto count = [&](const Match&) { return ++seen > 1; };
    CHECK(search(traces, *query, {0, DAY_NS}, context, count).ok());
    CHECK(seen == 1);
}

}  // namespace
TEST_CASE("json() compares the JSON text of an attribute") {
    MemoryTraces traces;
    traces.add({.attributes = {{"tags", std::vector<std::string>{"a", "b"}}, {"n", int64_t{5}}}});
    CHECK(found_always(traces, R"({ json(.tags) = `["a","b"]` && json(span.n) =~ "5" })") == "1:1");
    CHECK(found_always(traces, R"({ json(.tags) = "a" || json(.absent) =~ ".*" })") == "");
    CHECK(found(traces, "{ json(name) = 1 }").find("expected an attribute") != std::string::npos);
}

}  // namespace belfry::traceql
