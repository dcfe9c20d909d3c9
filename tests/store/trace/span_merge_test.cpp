#include "model/span_parts.h"
#include "model/span_text.h"
#include "store/trace/trace_store.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>
#include <fmt/ranges.h>

#include <set>

namespace belfry::store {
namespace {

using model::SpanKind;

constexpr int64_t NOW_MS = 1'790'000'000'000;
constexpr int64_t NOW_NS = NOW_MS * 1'000'000;

/// One report of the span with ID 1.
struct Report {
    std::string_view service = "export";
    SpanKind kind = SpanKind::server;
    int64_t start_ns = 0;
    int64_t duration_ns = 0;
    std::string_view key = "";
    std::string_view value = "";
    bool failed = false;
    uint32_t flags = 0;
};
const Report STARTED{.key = "state", .value = "running"};
const Report FINISHED{.duration_ns = 900, .key = "state", .value = "done", .failed = true};
const Report LATE_TAG{.service = model::UNKNOWN_SERVICE,
                      .kind = SpanKind::internal,
                      .start_ns = 5'000,
                      .key = "rows",
                      .value = "812",
                      .flags = model::SPAN_UNTIMED};
const std::string WHOLE = "export server 0+900 error rows=812 state=done; ";

struct Parts {
    tests::TempDir dir;
    ManualClock clock{NOW_MS};
    std::unique_ptr<TraceStore> store = TraceStore::open(real_file_system(), clock, {dir.path(), {}, {}}).value();

    void add(const Report& report) {
        model::SpanBatch batch;
        batch.attributes = {{"service.name", {.kind = model::ValueKind::text, .text = report.service}},
                            {report.key, {.kind = model::ValueKind::text, .text = report.value}}};
        batch.resources = {{.attributes = {0, 1}}};
        batch.scopes.resize(1);
        batch.spans.push_back({.trace_id = {1},
                               .span_id = {1},
                               .kind = report.kind,
                               .status = report.failed ? model::SpanStatus::error : model::SpanStatus::unset,
                               .flags = report.flags,
                               .start_ns = NOW_NS + report.start_ns,
                               .end_ns = NOW_NS + report.start_ns + report.duration_ns,
                               .attributes = {1, report.key.empty() ? 0U : 1U}});
        REQUIRE(store->apply("default", batch, store->applied_offset()).ok());
    }
    static std::string text_of(const model::SpanBatch& trace) {
        std::string out;
        for (const model::Span& span : trace.spans) {
            out += fmt::format("{} {} {}+{} {}", model::service_of(trace, span), word_for(span.kind),
                               span.start_ns - NOW_NS, model::duration_ns_of(span), word_for(span.status));
            std::set<std::string> attributes;
            for (const model::Attribute& one : trace.attributes_of(span.attributes))
                attributes.insert(fmt::format(" {}={}", one.key, one.value.text));
            out += fmt::format("{}; ", fmt::join(attributes, ""));
        }
        return out;
    }
    /// The trace, which a lookup and both kinds of scan must agree on.
    [[nodiscard]] std::string read() const {
        std::string found;
        REQUIRE(
            store->find("default", {1}, nullptr, [&](const model::SpanBatch& trace) { found = text_of(trace); }).ok());
        for (const bool whole : {true, false}) {
            std::string scanned;
            const model::TraceScan scan{.from_ns = INT64_MIN,
                                        .to_ns = INT64_MAX,
                                        .conditions = {},
                                        .needs = {.events = whole, .keys = {}},
                                        .whole_traces = whole};
            REQUIRE(store
                        ->scan("default", scan, nullptr,
                               [&](const model::SpanBatch& trace) {
                                   scanned += text_of(trace);
                                   return true;
                               })
                        .ok());
            CHECK(scanned == found);
        }
        return found;
    }
};

}  // namespace

TEST_CASE("the parts of a span are merged in any order, in the head and across files") {
    const Report reports[] = {STARTED, FINISHED, LATE_TAG};
    std::array<size_t, 3> order = {0, 1, 2};
    do {
        for (const bool flush : {false, true}) {
            CAPTURE(flush);
            Parts parts;
            for (const size_t i : order) {
                parts.add(reports[i]);
                if (flush) REQUIRE(parts.store->seal().ok());
            }
            parts.add(STARTED);  // a retry
            CHECK(parts.read() == WHOLE);
            if (!flush) continue;
            REQUIRE(parts.store->compact().ok());
            CHECK(parts.read() == WHOLE);
        }
    } while (std::next_permutation(order.begin(), order.end()));
}

TEST_CASE("a client and its server, and the consumers of a message, may share an ID") {
    Parts parts;
    for (int retry = 0; retry < 2; ++retry) {
        parts.add({.service = "web", .kind = SpanKind::client, .duration_ns = 9});
        parts.add({.service = "web", .start_ns = 1, .duration_ns = 7});
        parts.add({.service = "mail", .kind = SpanKind::consumer, .start_ns = 2});
        parts.add({.service = "bill", .kind = SpanKind::consumer, .start_ns = 2});
        parts.add({.service = "bill", .kind = SpanKind::consumer, .start_ns = 3});
    }
    CHECK(parts.read() ==
          "web client 0+9 unset; web server 1+7 unset; mail consumer 2+0 unset; bill consumer 2+0 unset; bill consumer "
          "3+0 unset; ");
}

TEST_CASE("parts that are flushed together are found by conditions on several of them") {
    Parts parts;
    for (const Report& report : {STARTED, FINISHED, LATE_TAG, FINISHED})
        parts.add(report);
    parts.add({.service = "mail", .kind = SpanKind::consumer, .start_ns = 2});
    parts.add({.service = "bill", .kind = SpanKind::consumer, .start_ns = 3});
    const model::TraceScan scan{
        .from_ns = INT64_MIN,
        .to_ns = INT64_MAX,
        .conditions = {{.key = "state", .value = {.kind = model::ValueKind::text, .text = "done"}},
                       {.key = "rows", .value = {.kind = model::ValueKind::text, .text = "812"}}},
        .one_span_meets_all = true};
    for (int stage = 0; stage < 3; ++stage) {
        CAPTURE(stage);
        if (stage > 0) REQUIRE((stage == 1 ? parts.store->seal() : parts.store->compact()).ok());
        CHECK(parts.read() == WHOLE + "mail consumer 2+0 unset; bill consumer 3+0 unset; ");
        size_t found = 0;
        REQUIRE(parts.store->scan("default", scan, nullptr, [&](const model::SpanBatch&) { return ++found > 0; }).ok());
        CHECK(found == 1);
    }
}

}  // namespace belfry::store
