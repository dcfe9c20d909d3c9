#include "store/trace/thinning.h"

#include "store/trace/span_rows.h"
#include "store/trace/trace_store.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <set>

using namespace belfry;
using namespace belfry::store;

namespace {

constexpr int64_t SECOND_NS = 1'000'000'000;
constexpr size_t TRACES = 2'000;

/// Traces of one span each, one a second; every hundredth fails, every 250th is slow; all but three are of one kind.
model::SpanBatch batch() {
    model::SpanBatch out;
    out.resources.emplace_back();
    out.scopes.emplace_back();
    for (size_t i = 0; i < TRACES; ++i) {
        model::Span& s = out.spans.emplace_back();
        s.trace_id[0] = static_cast<uint8_t>(i);
        s.trace_id[1] = static_cast<uint8_t>(i >> 8);
        s.span_id[0] = 1;
        s.name = i >= 1'000 && i < 1'003 ? "rare" : "often";
        s.start_ns = static_cast<int64_t>(i) * SECOND_NS;
        s.end_ns = s.start_ns + (i % 250 == 7 ? 50'000'000 : 1'000'000 + static_cast<int64_t>(i));
        if (i % 100 == 3) s.status = model::SpanStatus::error;
    }
    return out;
}

}  // namespace

TEST_CASE("ordinary traces are thinned; errors, slow and rare ones stay, and so do those that are not over") {
    SpanRows rows;
    rows.add(batch());
    const std::vector<uint32_t> kept = thinned(rows.table(), {.keep_ratio = 0.1, .keep_least = 20});
    const std::set<uint32_t> places(kept.begin(), kept.end());
    CHECK(places.size() == kept.size());
    for (uint32_t i = 0; i < TRACES; ++i) {
        CAPTURE(i);
        const bool has_to_stay = i % 250 == 7 || i % 100 == 3 || i + 30 >= TRACES || (i >= 1'000 && i < 1'003);
        if (has_to_stay) CHECK(places.contains(i));
    }
    CHECK(kept.size() > 200);
    CHECK(kept.size() < 350);
    CHECK(thinned(rows.table(), {.keep_ratio = 0, .keep_least = 20}).size() < 110);
    CHECK(thinned(rows.table(), {.keep_ratio = 1, .keep_least = 0}).size() == TRACES);
}

TEST_CASE("all traces are there until the head is written to a file") {
    const tests::TempDir dir;
    ManualClock clock(static_cast<int64_t>(TRACES) * 1'000);
    TraceStoreConfig config;
    config.keep_ratio = 0;
    config.keep_least = 1;
    const auto store = TraceStore::open(real_file_system(), clock, {dir.path(), config, {}}).value();
    REQUIRE(store->apply("default", batch(), 0).ok());
    const auto count = [&] {
        size_t traces = 0;
        const model::TraceScan all{.from_ns = INT64_MIN, .to_ns = INT64_MAX, .conditions = {}};
        REQUIRE(store->scan("default", all, nullptr, [&](const model::SpanBatch&) { return ++traces > 0; }).ok());
        return traces;
    };
    CHECK(count() == TRACES);
    REQUIRE(store->seal().ok());
    CHECK(count() < 100);
    CHECK(count() > 50);
}

TEST_CASE("a trace that is cut by a flush stays whole, whichever part has the error") {
    const tests::TempDir dir;
    ManualClock clock(static_cast<int64_t>(TRACES) * 1'000);
    TraceStoreConfig config;
    config.keep_ratio = 0;
    config.keep_least = 1;
    const auto store = TraceStore::open(real_file_system(), clock, {dir.path(), config, {}}).value();
    constexpr size_t JOBS = 200;
    for (const bool root : {false, true}) {
        model::SpanBatch part = batch();
        part.spans.resize(JOBS);
        for (size_t i = 0; i < JOBS; ++i) {
            model::Span& span = part.spans[i];
            span.status = (i % 2 == 0) == root ? model::SpanStatus::error : model::SpanStatus::unset;
            if (!root) span.parent_id = std::exchange(span.span_id, {2});
        }
        REQUIRE(store->apply("default", part, store->applied_offset()).ok());
        REQUIRE(store->seal().ok());
    }
    size_t whole = 0;
    const model::TraceScan all{.from_ns = INT64_MIN, .to_ns = INT64_MAX, .conditions = {}};
    const auto count = [&](const model::SpanBatch& trace) {
        whole += trace.spans.size() == 2 ? 1 : 0;
        return true;
    };
    REQUIRE(store->scan("default", all, nullptr, count).ok());
    CHECK(whole == JOBS);
}

TEST_CASE("the sampled traces do not depend on the order of arrival, even with equal durations") {
    model::SpanBatch spans = batch();
    for (model::Span& span : spans.spans)
        span.end_ns = span.start_ns + 1;
    const auto kept_ids = [&] {
        SpanRows rows;
        rows.add(spans);
        std::set<model::TraceId> out;
        for (const uint32_t place : thinned(rows.table(), {.keep_ratio = 0.1, .keep_least = 20}))
            out.insert(rows.table().traces[place].id);
        return out;
    };
    const std::set<model::TraceId> first = kept_ids();
    std::reverse(spans.spans.begin(), spans.spans.end());
    CHECK(kept_ids() == first);
}
