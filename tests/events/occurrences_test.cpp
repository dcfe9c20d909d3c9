#include "events/occurrences.h"

#include "events/collector.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <numeric>

using namespace belfry;

namespace {

using events::ReportChannel;

struct ReportShape {
    ReportChannel channel = ReportChannel::span;
    uint8_t trace = 1;
    uint8_t span = 0;
    uint8_t parent = 0;
    int64_t start_ms = 0;
    int64_t end_ms = 0;
    uint64_t frames = 1;
    const char* service = "shop";
    uint64_t identity = 0;
    const char* type = "KeyError";
    const char* stack = "";
};

events::Report report_of_shape(const ReportShape& shape) {
    return {.origin = std::make_shared<const events::Origin>(events::Origin{"default", {{.name = shape.service}}}),
            .exception = std::make_shared<const events::Exception>(
                events::Exception{.type = shape.type, .stacktrace = shape.stack, .frames = shape.frames}),
            .channel = shape.channel,
            .identity = shape.identity,
            .time_ns = shape.end_ms * 1'000'000,
            .trace_id = {shape.trace},
            .span_id = {shape.span},
            .parent_id = {shape.parent},
            .start_ns = shape.start_ms * 1'000'000,
            .end_ns = shape.end_ms * 1'000'000};
}

/// 0 if it depends on the order of arrival.
size_t count_occurrences(const std::vector<ReportShape>& shapes) {
    std::vector<size_t> order(shapes.size());
    std::iota(order.begin(), order.end(), size_t{0});
    std::set<size_t> counts;
    do {
        events::OccurrenceWindow window;
        size_t count = 0;
        for (const size_t i : order)
            count += window.add(report_of_shape(shapes[i]), 0).second ? 1U : 0U;
        counts.insert(count);
    } while (std::next_permutation(order.begin(), order.end()));
    return counts.size() == 1 ? *counts.begin() : 0;
}

constexpr ReportShape SERVER_REPORT{.span = 1, .end_ms = 90, .frames = 9};
constexpr ReportShape CLIENT_REPORT{.span = 3, .parent = 2, .start_ms = 10, .end_ms = 20};
constexpr ReportShape RECORD_REPORT{.channel = ReportChannel::log_attributes, .span = 1, .end_ms = 80};
constexpr ReportShape FILE_REPORT{.channel = ReportChannel::log_text, .trace = 0, .end_ms = 500};

}  // namespace

TEST_CASE("occurrences: nested spans, a log record, a log file and a retried export count once") {
    CHECK(count_occurrences({SERVER_REPORT, CLIENT_REPORT, CLIENT_REPORT, RECORD_REPORT, FILE_REPORT}) == 1);
    const events::Occurrence occurrence{
        {report_of_shape(FILE_REPORT), report_of_shape(CLIENT_REPORT), report_of_shape(SERVER_REPORT)}};
    CHECK(occurrence.merged().exception->frames == 9);
    CHECK(occurrence.merged().span_id[0] == 3);
}

TEST_CASE("occurrences: siblings, loops, other traces and other services count separately") {
    CHECK(count_occurrences(
              {SERVER_REPORT, CLIENT_REPORT, RECORD_REPORT, {.span = 4, .parent = 2, .start_ms = 11, .end_ms = 19}}) ==
          2);
    CHECK(count_occurrences({{.span = 1, .end_ms = 5}, {.span = 1, .end_ms = 6}}) == 2);
    CHECK(count_occurrences({SERVER_REPORT, {.trace = 2, .span = 1, .end_ms = 90}, FILE_REPORT, FILE_REPORT}) == 2);
    CHECK(count_occurrences({SERVER_REPORT, {.span = 2, .parent = 1, .end_ms = 50, .service = "stock"}}) == 2);
    CHECK(count_occurrences({FILE_REPORT, FILE_REPORT, FILE_REPORT}) == 3);
}

TEST_CASE("occurrences: the channels of one span count once although they are parsed differently") {
    ReportShape logged = RECORD_REPORT;
    logged.identity = 1;
    CHECK(count_occurrences({SERVER_REPORT, logged, logged}) == 1);
    CHECK(count_occurrences({SERVER_REPORT, RECORD_REPORT, logged}) == 2);
    logged.type = "OrderException";
    CHECK(count_occurrences({SERVER_REPORT, logged}) == 2);
    logged.stack = "OrderException: failed ---> KeyError: sku";
    CHECK(count_occurrences({SERVER_REPORT, logged}) == 1);
    CHECK(count_occurrences({CLIENT_REPORT, logged}) == 2);
}

TEST_CASE("occurrences: a reader learns how many reports expired unread") {
    ManualClock clock(0);
    events::Collector collector(clock);
    const events::Observations two{.source = "spans",
                                   .reports = {report_of_shape(SERVER_REPORT), report_of_shape(CLIENT_REPORT)}};
    events::Collector::Cursor cursor;
    collector.append(two);
    const std::string bytes = events::encode_observations(collector.read(cursor));
    CHECK(events::decode_observations(bytes).value().at(0).reports.at(1).parent_id[0] == 2);
    CHECK(!events::decode_observations(bytes.substr(0, bytes.size() - 1)).ok());
    collector.append(two);
    clock.advance_ms(3'600'000);
    collector.tick();
    collector.append(two);
    CHECK(collector.read(cursor).size() == 1);
    CHECK(cursor.dropped == 2);
}
