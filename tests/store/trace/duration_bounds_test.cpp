#include "store/trace/duration_bounds.h"

#include "model/span_parts.h"
#include "store/trace/span_rows.h"
#include "store/trace/trace_store.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

namespace belfry::store {
namespace {

constexpr int64_t BOUNDS_NOW_MS = 1'790'000'000'000;

struct ServiceSpan {
    std::string_view service;
    int64_t duration_ns = 0;
    uint8_t id = 0;
};

/// One trace.
model::SpanBatch trace_of(std::initializer_list<ServiceSpan> spans) {
    model::SpanBatch out;
    for (const ServiceSpan& one : spans) {
        const auto place = static_cast<uint32_t>(out.spans.size());
        out.attributes.push_back({SERVICE_NAME, {.kind = model::ValueKind::text, .text = one.service}});
        out.resources.push_back({.attributes = {place, 1}});
        out.scopes.push_back({.resource = place});
        model::Span& span = out.spans.emplace_back();
        span.trace_id = {1};
        span.span_id = {one.id};
        span.scope = place;
        span.start_ns = BOUNDS_NOW_MS * 1'000'000;
        span.end_ns = span.start_ns + one.duration_ns;
    }
    return out;
}

model::TraceScan slow_in(std::string_view service, int64_t duration_ns, bool one_span = true) {
    return {
        .from_ns = 0,
        .to_ns = INT64_MAX,
        .conditions = {{.field = model::SpanField::service, .value = {.kind = model::ValueKind::text, .text = service}},
                       {.field = model::SpanField::duration_ns,
                        .op = model::SpanOperator::greater_equal,
                        .value = {.kind = model::ValueKind::integer, .integer = duration_ns}}},
        .one_span_meets_all = one_span};
}

/// The traces that a scan finds, and the spans that it decodes from files.
std::pair<int, uint64_t> scanned(const TraceStore& store, const model::TraceScan& scan) {
    std::pair<int, uint64_t> out;
    const auto meter = [&](uint64_t spans, uint64_t) {
        out.second += spans;
        return Status();
    };
    REQUIRE(store.scan("default", scan, meter, [&](const model::SpanBatch&) { return ++out.first > 0; }).ok());
    return out;
}

}  // namespace

TEST_CASE("a search for slow spans of a service skips the heads and blocks in which only other services are slow") {
    const model::SpanBatch trace = trace_of({{"web", 900, 1}, {"payment", 100, 2}, {"payment", 200, 3}});
    SpanRows head;
    head.add(trace);
    CHECK(DurationFilter(slow_in("payment", 200)).may_meet(head.table(), head.longest_ns()));
    CHECK_FALSE(DurationFilter(slow_in("payment", 201)).may_meet(head.table(), head.longest_ns()));
    CHECK(DurationFilter(slow_in("payment", 201)).may_meet(std::string_view()));  // a block of an earlier release

    const tests::TempDir dir;
    ManualClock clock(BOUNDS_NOW_MS);
    const auto store = TraceStore::open(real_file_system(), clock, {dir.path(), {}, {}}).value();
    REQUIRE(store->apply("default", trace, 0).ok());
    for (const uint64_t decoded : {0, 3, 3}) {  // in the head, in a flushed file, in a part
        CHECK(scanned(*store, slow_in("payment", 201)) == std::pair<int, uint64_t>(0, 0));
        CHECK(scanned(*store, slow_in("payment", 200)) == std::pair(1, decoded));
        CHECK(scanned(*store, slow_in("web", 900)) == std::pair(1, decoded));
        CHECK(scanned(*store, slow_in("payment", 900, false)) == std::pair(1, decoded));
        REQUIRE((decoded == 0 ? store->seal() : store->compact()).ok());
    }
}

TEST_CASE("a search for slow spans does not assemble a trace from sources that have none") {
    const tests::TempDir dir;
    ManualClock clock(BOUNDS_NOW_MS);
    const auto store = TraceStore::open(real_file_system(), clock, {dir.path(), {}, {}}).value();
    REQUIRE(store->apply("default", trace_of({{"web", 900, 1}, {"payment", 0, 2}}), 0).ok());
    REQUIRE(store->seal().ok());
    REQUIRE(store->apply("default", trace_of({{model::UNKNOWN_SERVICE, 200, 2}}), 1).ok());
    for (int step = 0; step < 2; ++step) {
        CHECK(scanned(*store, slow_in("payment", 201)) == std::pair<int, uint64_t>(0, 0));
        CHECK(scanned(*store, slow_in("payment", 200)).first == 1);
        CHECK(scanned(*store, slow_in("web", 900)).first == 1);
        REQUIRE(store->seal().ok());
    }
}

TEST_CASE("duration bounds keep their golden encoding") {
    SpanRows rows;
    rows.add(trace_of({{"payment", 0x0102, 1}, {model::UNKNOWN_SERVICE, 3, 2}}));
    std::string hex;
    for (const char byte : encode_duration_bounds(rows.table(), std::array{0U, 1U}, rows.longest_ns()))
        hex += fmt::format("{:02x}", static_cast<uint8_t>(byte));
    CHECK(hex == "00000000030000000000000062e3e1200201000000000000");
}

TEST_CASE("a slow span is found when one of its parts names the service and another has the duration") {
    const tests::TempDir dir;
    ManualClock clock(BOUNDS_NOW_MS);
    const auto store = TraceStore::open(real_file_system(), clock, {dir.path(), {}, {}}).value();
    REQUIRE(store->apply("default", trace_of({{"payment", 0, 1}, {model::UNKNOWN_SERVICE, 900, 1}}), 0).ok());
    for (int step = 0; step < 3; ++step) {
        CHECK(scanned(*store, slow_in("payment", 900)).first == 1);
        REQUIRE((step == 0 ? store->seal() : store->compact()).ok());
    }
}

}  // namespace belfry::store
