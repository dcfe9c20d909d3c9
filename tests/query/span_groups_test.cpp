#include "query/span_groups.h"

#include "model/span_text.h"
#include "support/memory_logs.h"
#include "support/memory_traces.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::query;
using test::Attributes;

namespace {

/// "service|part|part|part count/errors" of each group.
std::vector<std::string> groups(const TraceSource& source, GroupQuery query, const LogSource* logs = nullptr) {
    if (query.to_ns == 0) query.to_ns = INT64_MAX;
    const ManualClock clock(0);
    Context context("default", {}, clock);
    const auto found = group_spans(source, query, context, logs);
    REQUIRE_MESSAGE(found.ok(), (found.ok() ? "" : found.error().message));
    std::vector<std::string> out;
    for (const SpanGroup& g : *found)
        out.push_back(
            fmt::format("{}|{}|{}|{} {}/{}", g.service, g.parts[0], g.parts[1], g.parts[2], g.count, g.errors));
    return out;
}
using Rows = std::vector<std::string>;

std::string text(const char* value) {
    return value;
}

}  // namespace

TEST_CASE("exceptions are one when only the numbers in their messages differ") {
    test::MemoryTraces traces;
    const auto thrown = [&](uint64_t trace, const Attributes& attributes, int64_t start_ms = 1) {
        traces.add({.trace = trace,
                    .start_ms = start_ms,
                    .status = model::SpanStatus::error,
                    .events = {{.name = "exception", .attributes = attributes}}});
    };
    thrown(1, {{"exception.type", text("Timeout")}, {"exception.message", text("order 12 took 3 s")}});
    thrown(2, {{"exception.type", text("Timeout")}, {"exception.message", text("order 7 took 30 s")}}, 5);
    thrown(3, {{"exception.message", text("boom")}});
    thrown(4, {{"error.kind", text("KeyError")}, {"message", text("a")}});  // OpenTracing's names
    thrown(5, {{"cache", text("miss")}});
    CHECK(groups(traces, {}) == Rows{"shop|Timeout|order # took # s| 2/2", "shop||boom| 1/1", "shop|KeyError|a| 1/1"});
    CHECK(groups(traces, {.from_ns = 4'000'000}) == Rows{"shop|Timeout|order # took # s| 1/1"});
    CHECK(groups(traces, {.service = "other"}).empty());
}

TEST_CASE("exceptions of logs count, and those that are told both ways count once") {
    test::MemoryTraces traces;
    traces.add({.trace = 1,
                .id = 7,
                .start_ms = 1,
                .status = model::SpanStatus::error,
                .events = {{.name = "exception",
                            .attributes = {{"exception.type", text("Timeout")}, {"exception.message", text("a")}}}}});
    std::string trace;
    std::string span;
    const ManualClock clock(0);
    Context context("default", {}, clock);
    const auto found = group_spans(traces, {.to_ns = INT64_MAX}, context);
    trace = model::hex_of(found.value().at(0).trace_id);
    span = model::hex_of(found.value().at(0).span_id);
    test::MemoryLogs logs;
    const auto line = [&](std::vector<std::pair<std::string, std::string>> metadata) {
        logs.add({.stream = {{"service_name", "shop"}},
                  .time_ns = 5'000'000,
                  .text = "failed",
                  .metadata = std::move(metadata)});
    };
    line({{"exception.type", "Timeout"}, {"exception.message", "a"}, {"trace_id", trace}, {"span_id", span}});
    line({{"exception.type", "Timeout"}, {"exception.message", "a"}, {"trace_id", trace}, {"span_id", span}});
    line({{"exception_type", "KeyError"}, {"exception_message", "no 12"}});
    line({{"code", "7"}});
    CHECK(groups(traces, {}, &logs) == Rows{"shop|Timeout|a| 2/2", "shop|KeyError|no #| 1/1"});
    CHECK(groups(traces, {}) == Rows{"shop|Timeout|a| 1/1"});
    CHECK(groups(traces, {.service = "other"}, &logs).empty());
}

TEST_CASE("databases are found by the names of all versions of the conventions, with durations and an example") {
    test::MemoryTraces traces;
    for (uint64_t i = 1; i <= 100; ++i)
        traces.add({.trace = i,
                    .id = i,
                    .start_ms = static_cast<int64_t>(i),
                    .duration_ms = static_cast<int64_t>(i),
                    .attributes = {{"db.system.name", text("postgresql")},
                                   {"db.namespace", text("shop")},
                                   {"db.query.text", fmt::format("SELECT * FROM t2 WHERE a = $1 LIMIT {}", i)}},
                    .kind = model::SpanKind::client});
    traces.add({.trace = 500,
                .attributes = {{"db.system", text("redis")}, {"db.statement", text("GET a")}},
                .kind = model::SpanKind::client,
                .status = model::SpanStatus::error});
    traces.add({.trace = 501,
                .attributes = {{"db.system", text("mysql")},
                               {"db.system.name", text("mysql")},
                               {"db.operation", text("INSERT")},
                               {"db.sql.table", text("a")}}});
    CHECK(groups(traces, {.by = SpanGrouping::databases}) ==
          Rows{"shop|postgresql|shop|SELECT * FROM t2 WHERE a = $1 LIMIT # 100/0", "shop|mysql||INSERT a 1/0",
               "shop|redis||GET a 1/1"});
    const ManualClock clock(0);
    Context context("default", {}, clock);
    const auto found = group_spans(traces, {.by = SpanGrouping::databases, .to_ns = INT64_MAX}, context);
    const SpanGroup& group = found.value().at(0);
    CHECK(group.durations.quantile(0.5) == doctest::Approx(50e6).epsilon(0.04));
    CHECK(group.durations.quantile(0.99) == doctest::Approx(99e6).epsilon(0.04));
    CHECK(group.max_ns == 100'000'000);
    CHECK(group.trace_id[15] == 100);
    CHECK(group.first_ns == 1'000'000);
}

TEST_CASE("outside is who answers without a span of its own") {
    test::MemoryTraces traces;
    const auto client = [&](uint64_t trace, const Attributes& attributes) {
        traces.add({.trace = trace, .id = 1, .attributes = attributes, .kind = model::SpanKind::client});
    };
    client(1, {{"server.address", text("api.bank.example")}});
    client(2, {{"http.url", text("https://u:p@api.bank.example:8443/pay?x=1")}});
    client(3, {{"server.address", text("cart")}});
    traces.add({.trace = 3, .id = 2, .parent = 1, .service = "cart", .kind = model::SpanKind::server});
    client(4, {{"server.address", text("db-1")}, {"db.system", text("mysql")}});
    client(5, {{"url.full", text("http://[::1]:80/")}});
    client(6, {});
    CHECK(groups(traces, {.by = SpanGrouping::outside}) == Rows{"shop|api.bank.example|| 2/0", "shop|[::1]|| 1/0"});
}

TEST_CASE("queues have senders and readers") {
    test::MemoryTraces traces;
    const Attributes kafka = {{"messaging.system", text("kafka")}, {"messaging.destination.name", text("orders")}};
    traces.add({.trace = 1, .id = 1, .attributes = kafka, .kind = model::SpanKind::producer});
    traces.add({.trace = 1, .id = 2, .service = "mail", .attributes = kafka, .kind = model::SpanKind::consumer});
    CHECK(groups(traces, {.by = SpanGrouping::queues}) ==
          Rows{"mail|kafka|orders|process 1/0", "shop|kafka|orders|send 1/0"});
}
