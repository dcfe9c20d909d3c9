#include "store/trace/sampling.h"

#include "ingest/traces/tail_sampler.h"
#include "model/span_parts.h"
#include "store/trace/span_rows.h"
#include "store/trace/trace_store.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <map>
#include <random>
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

/// As ingestion hands them to the store.
model::SpanBatch marked(model::SpanBatch spans, double keep_ratio, uint64_t keep_least) {
    const ManualClock clock(0);
    ingest::TailSampler(clock, {keep_ratio, keep_least}).mark("default", spans);
    return spans;
}

/// With the shortest decision wait, 30 seconds.
TraceStoreConfig sampling_config() {
    TraceStoreConfig config;
    config.keep_ratio = 0;
    config.seal_interval_ms = 30'000;
    return config;
}

/// The traces that a flush writes, by their places in `spans`.
std::vector<uint32_t> flushed(const model::SpanBatch& spans, double keep_ratio, uint64_t keep_least) {
    SpanRows rows;
    rows.add(marked(spans, keep_ratio, keep_least));
    return sampled_traces(rows.table(), SamplingRule(sampling_config(), (TRACES - 1) * SECOND_NS));
}

/// The number of spans of each stored trace.
std::map<model::TraceId, size_t> stored(const TraceStore& store) {
    std::map<model::TraceId, size_t> out;
    const auto count = [&](const model::SpanBatch& trace) {
        CHECK(out.emplace(trace.spans[0].trace_id, trace.spans.size()).second);
        for (const model::Span& span : trace.spans)
            REQUIRE(span.flags == 0);
        return true;
    };
    REQUIRE(store.scan("default", {.from_ns = INT64_MIN, .to_ns = INT64_MAX}, nullptr, count).ok());
    return out;
}

}  // namespace

TEST_CASE("ordinary traces are sampled; errors, slow and rare ones stay, and so do those that are not over") {
    const std::vector<uint32_t> kept = flushed(batch(), 0.1, 20);
    const std::set<uint32_t> places(kept.begin(), kept.end());
    CHECK(places.size() == kept.size());
    for (uint32_t i = 0; i < TRACES; ++i) {
        CAPTURE(i);
        const bool has_to_stay = i % 250 == 7 || i % 100 == 3 || i + 30 >= TRACES || (i >= 1'000 && i < 1'003);
        if (has_to_stay) CHECK(places.contains(i));
    }
    CHECK(kept.size() > 200);
    CHECK(kept.size() < 350);
    CHECK(flushed(batch(), 0, 20).size() < 110);
    CHECK(flushed(batch(), 1, 0).size() == TRACES);
}

TEST_CASE("all traces are there until the head is written to a file") {
    const tests::TempDir dir;
    ManualClock clock(static_cast<int64_t>(TRACES) * 1'000);
    const auto store = TraceStore::open(real_file_system(), clock, {dir.path(), sampling_config(), {}}).value();
    REQUIRE(store->apply("default", marked(batch(), 0, 1), 0).ok());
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

TEST_CASE("a span from the future does not end the decision wait of other traces") {
    const tests::TempDir dir;
    ManualClock clock(20'000);
    const auto store = TraceStore::open(real_file_system(), clock, {dir.path(), sampling_config(), {}}).value();
    model::SpanBatch spans = batch();
    spans.spans[19] = spans.spans[500];
    spans.spans.resize(20);
    REQUIRE(store->apply("default", marked(spans, 0, 1), 0).ok());
    REQUIRE(store->compact().ok());
    CHECK(stored(*store).size() == 20);
    clock.advance_ms(60'000);
    REQUIRE(store->compact().ok());
    CHECK(stored(*store).size() < 10);
}

TEST_CASE("a trace that is cut by a flush stays whole, whichever part has the error") {
    const tests::TempDir dir;
    ManualClock clock(static_cast<int64_t>(TRACES) * 1'000);
    const auto store = TraceStore::open(real_file_system(), clock, {dir.path(), sampling_config(), {}}).value();
    constexpr size_t JOBS = 200;
    for (const bool root : {false, true}) {
        model::SpanBatch part = batch();
        part.spans.resize(JOBS);
        for (size_t i = 0; i < JOBS; ++i) {
            model::Span& span = part.spans[i];
            span.status = (i % 2 == 0) == root ? model::SpanStatus::error : model::SpanStatus::unset;
            if (!root) span.parent_id = std::exchange(span.span_id, {2});
        }
        REQUIRE(store->apply("default", marked(part, 0, 1), store->applied_offset()).ok());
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
        std::set<model::TraceId> out;
        for (const model::Span& span : marked(spans, 0.1, 20).spans)
            if (span.flags == 0) out.insert(span.trace_id);
        return out;
    };
    const std::set<model::TraceId> first = kept_ids();
    CHECK(first.size() < TRACES / 5);
    std::reverse(spans.spans.begin(), spans.spans.end());
    CHECK(kept_ids() == first);
}

TEST_CASE("a sender cannot flag its traces as sampled out, and each tenant and window has its own minimum") {
    ManualClock clock(0);
    ingest::TailSampler sampler(clock, {.keep_ratio = 0, .keep_least = 100, .window_ms = 1'000});
    const auto flagged = [&](ingest::TailSampler& by, std::string_view tenant) {
        model::SpanBatch spans = batch();
        spans.spans.resize(100);
        for (model::Span& span : spans.spans)
            span.flags = model::SPAN_SAMPLED_OUT;
        CHECK(by.mark(tenant, spans));
        return std::count_if(spans.spans.begin(), spans.spans.end(), [](const auto& span) { return span.flags != 0; });
    };
    ingest::TailSampler disabled(clock, {});
    CHECK(flagged(disabled, "a") == 0);
    CHECK(flagged(sampler, "a") == 0);
    CHECK(flagged(sampler, "a") > 90);
    CHECK(flagged(sampler, "b") == 0);
    clock.advance_ms(1'000);
    CHECK(flagged(sampler, "a") == 0);
}

TEST_CASE("nodes that flush, compact and restart at different times keep the same whole traces") {
    // One record a minute. A trace has a child, a root up to 50 minutes later, and an asynchronous child 5 minutes after that.
    constexpr int64_t MINUTE_NS = 60 * SECOND_NS;
    constexpr int64_t START_MS = 1'790'035'200'000 - 1'800'000;  // half an hour before midnight
    constexpr size_t STARTED = 150;
    constexpr size_t MINUTES = 100;
    std::vector<model::SpanBatch> log(MINUTES, model::SpanBatch{.resources = {{}}, .scopes = {{}}});
    std::map<model::TraceId, size_t> wanted;
    for (size_t i = 0; i < STARTED; ++i) {
        const model::TraceId id{static_cast<uint8_t>(i + 1)};
        const auto add = [&](uint8_t number, size_t from, size_t to, size_t arrival, bool flag, bool failed) {
            model::Span& span = log[arrival].spans.emplace_back();
            span.trace_id = id;
            span.span_id = {number};
            if (number != 1) span.parent_id = {1};
            span.start_ns = START_MS * 1'000'000 + static_cast<int64_t>(from) * MINUTE_NS;
            span.end_ns = START_MS * 1'000'000 + static_cast<int64_t>(to) * MINUTE_NS + 1;
            span.flags = flag ? model::SPAN_SAMPLED_OUT : 0;
            if (failed) span.status = model::SpanStatus::error;
        };
        const size_t begin = i % 25;
        const size_t end = begin + i * 7 % 51;
        const size_t type = i % 7;  // 0 and 1 have an error; 2 is selected; 3 too, but not its retry; 4 has no root
        add(2, begin, begin, begin, false, type == 0);
        if (type != 4) add(1, begin, end, end, type != 2 && type != 3, false);
        if (type == 3) add(1, begin, end, end + 2, true, false);
        add(3, end + 5, end + 5, end + 5, false, type == 1);
        if (type <= 4) wanted[id] = type == 4 ? 2 : 3;
    }
    for (size_t minute = 0; minute < MINUTES; ++minute) {  // other traffic, which is kept
        model::Span& span = log[minute].spans.emplace_back();
        span.trace_id = {0, static_cast<uint8_t>(minute + 1)};
        span.span_id = {1};
        span.start_ns = START_MS * 1'000'000 + static_cast<int64_t>(minute) * MINUTE_NS;
        span.end_ns = span.start_ns + 1;
        wanted[span.trace_id] = 1;
    }
    for (uint64_t node = 0; node < 4; ++node) {
        CAPTURE(node);
        const tests::TempDir dir;
        ManualClock clock(START_MS + (node == 3 ? 86'400'000 : 0));  // the last one catches up a day later
        TraceStoreConfig config;
        config.keep_ratio = 0.5;
        config.fold_interval_ms = 15 * 60'000;
        const auto open = [&] { return TraceStore::open(real_file_system(), clock, {dir.path(), config, {}}).value(); };
        auto store = open();
        std::mt19937_64 random(node);
        for (size_t minute = 0; minute < MINUTES; ++minute) {
            clock.advance_ms(60'000);
            while (store->applied_offset() <= minute)
                REQUIRE(store->apply("default", log[store->applied_offset()], store->applied_offset()).ok());
            if (node == 0) continue;
            const uint64_t what = random() % 30;
            if (what == 0) REQUIRE(store->seal().ok());
            if (what == 1) REQUIRE(store->compact().ok());
            if (what == 2 && minute + 1 < MINUTES) store = open();
            if (what > 20) REQUIRE(store->maintain().ok());
        }
        REQUIRE(store->compact().ok());
        CHECK((stored(*store) == wanted));
    }
}

TEST_CASE("traces stay whole when agents deliver their backlogs one after the other") {
    constexpr int64_t NOW_S = 3 * 3'600;
    constexpr size_t BACKLOG = 200;
    const tests::TempDir dir;
    ManualClock clock(NOW_S * 1'000);
    TraceStoreConfig config;
    config.keep_ratio = 0;
    const auto store = TraceStore::open(real_file_system(), clock, {dir.path(), config, {}}).value();
    ingest::TailSampler sampler(clock, {.keep_ratio = 0, .keep_least = 1});
    const auto deliver = [&](model::SpanBatch spans) {
        sampler.mark("default", spans);
        REQUIRE(store->apply("default", spans, store->applied_offset()).ok());
        REQUIRE(store->compact().ok());
    };
    const auto current = [&](size_t first) {
        model::SpanBatch spans = batch();
        spans.spans.erase(spans.spans.begin(), spans.spans.begin() + static_cast<ptrdiff_t>(first));
        spans.spans.resize(BACKLOG);
        for (model::Span& span : spans.spans) {
            span.start_ns = (clock.now_ms() - 60'000) * 1'000'000;
            span.end_ns = span.start_ns + 1;
        }
        return spans;
    };
    model::SpanBatch backlog = batch();
    backlog.spans.resize(BACKLOG);
    deliver(backlog);
    deliver(current(BACKLOG));
    for (model::Span& span : backlog.spans)
        span.parent_id = std::exchange(span.span_id, {2});
    clock.advance_ms(3'600'000);
    deliver(backlog);
    deliver(current(2 * BACKLOG));
    const std::map<model::TraceId, size_t> traces = stored(*store);
    for (const model::Span& span : backlog.spans)
        REQUIRE(traces.at(span.trace_id) == 2);
    CHECK(traces.size() < 2 * BACKLOG + BACKLOG / 10);  // current traces are still sampled
}
