#include "trend/engine.h"

#include "base/file.h"
#include "codec/otlp_spans.h"
#include "model/span_parts.h"
#include "model/span_text.h"
#include "support/shop_spans.h"
#include "trend/sample_book.h"
#include "trend/span_maker.h"

#include <doctest/doctest.h>

#include <condition_variable>
#include <random>
#include <set>
#include <thread>

namespace belfry::trend {
namespace {

using belfry::tests::SampleBook;
using belfry::tests::SpanMaker;
using model::SpanKind;
using model::SpanStatus;

constexpr int64_t BASE_MS = 1'700'000'000'000;
constexpr int64_t STEP_MS = 10'000;
constexpr int64_t DAY_MS = 86'400'000;
const std::string LABELS = R"(service="shop",span_kind="SPAN_KIND_SERVER",span_name="GET /",)"
                           R"(status_code="STATUS_CODE_UNSET"})";
const std::string CALLS = "default traces_spanmetrics_calls_total{" + LABELS;

struct Fixture {
    SampleBook book;
    SpanMaker spans;
    TrendEngine engine;

    explicit Fixture(TrendConfig config = {}) : engine(config, book.taken.sink()) {}
    void put(int64_t at_ms, SpanMaker::Wanted wanted = {}, std::string_view tenant = "default") {
        wanted.start_ms = BASE_MS + at_ms;
        spans.add(wanted);
        engine.apply(tenant, spans.take(), BASE_MS + at_ms);
    }
};

}  // namespace

TEST_CASE("spans are counted by service, name, kind and status") {
    Fixture f;
    f.put(1'000, {.duration_ns = 3'000'000});
    f.put(2'000, {.duration_ns = 5'000'000});
    f.put(3'000, {.status = SpanStatus::error});
    f.put(4'000, {.kind = SpanKind::client});
    f.put(5'000, {.service = "cart"}, "acme");
    CHECK(f.book.taken.rows.empty());
    f.engine.advance(BASE_MS + STEP_MS);
    CHECK(f.book.taken.refused_series.empty());
    const int64_t at = BASE_MS + STEP_MS;
    CHECK(f.book.at(CALLS, at) == 2);
    CHECK(f.book.at("default traces_spanmetrics_calls_total{service=\"shop\",span_kind=\"SPAN_KIND_SERVER\","
                    "span_name=\"GET /\",status_code=\"STATUS_CODE_ERROR\"}",
                    at) == 1);
    CHECK(f.book.at("acme traces_spanmetrics_calls_total{service=\"cart\",span_kind=\"SPAN_KIND_SERVER\","
                    "span_name=\"GET /\",status_code=\"STATUS_CODE_UNSET\"}",
                    at) == 1);
    const std::string latency = "default traces_spanmetrics_latency";
    CHECK(f.book.at(latency + "_bucket{le=\"0.002\"," + LABELS, at) == 0);
    CHECK(f.book.at(latency + "_bucket{le=\"0.004\"," + LABELS, at) == 1);
    CHECK(f.book.at(latency + "_bucket{le=\"0.008\"," + LABELS, at) == 2);
    CHECK(f.book.at(latency + "_bucket{le=\"+Inf\"," + LABELS, at) == 2);
    CHECK(f.book.at(latency + "_sum{" + LABELS, at) == doctest::Approx(0.008));
    CHECK(f.book.at(latency + "_count{" + LABELS, at) == 2);
}

TEST_CASE("a new series begins with a zero, so that an increase sees its first spans") {
    Fixture f;
    f.put(1'000);
    f.engine.advance(BASE_MS + STEP_MS);
    f.put(STEP_MS + 1'000);
    f.engine.advance(BASE_MS + 2 * STEP_MS);
    const std::map<int64_t, double> wanted = {{BASE_MS, 0}, {BASE_MS + STEP_MS, 1}, {BASE_MS + 2 * STEP_MS, 2}};
    CHECK(f.book.series().at(CALLS) == wanted);
}

TEST_CASE("a new leader writes the leading zeros that the failed leader may not have written") {
    for (const int64_t steps : {2, 5, 100}) {
        CAPTURE(steps);
        SampleBook book;
        bool leads = false;
        TrendEngine engine({}, [&](const ingest::WireBatch& batch) {
            return leads ? book.taken.sink()(batch) : Result<ingest::WriteOutcome>(ingest::WriteOutcome());
        });
        for (int64_t step = 0; step <= steps + 1; ++step) {
            leads = step >= steps;
            SpanMaker spans;
            spans.add({.id = static_cast<uint64_t>(step + 1), .start_ms = BASE_MS + step * STEP_MS + 1});
            engine.apply("default", spans.take(), BASE_MS + step * STEP_MS + 1);
        }
        std::vector<std::pair<int64_t, double>> written, wanted;
        for (const auto& row : book.taken.rows)
            if (row.tenant + " " + row.series == CALLS) written.emplace_back(row.time_ms, row.value);
        if (steps < 100) wanted.emplace_back(BASE_MS, 0);
        for (const int64_t step : {steps, steps + 1})
            wanted.emplace_back(BASE_MS + step * STEP_MS, static_cast<double>(step));
        CHECK(written == wanted);
    }
}

TEST_CASE("the slowest span of a minute is the exemplar of its bucket") {
    Fixture f;
    f.put(1'000, {.duration_ns = 3'000'000, .trace = 7});
    f.put(2'000, {.duration_ns = 30'000'000, .trace = 8});
    f.put(3'000, {.duration_ns = 3'000'000, .trace = 9});
    f.engine.advance(BASE_MS + STEP_MS);
    REQUIRE(f.book.taken.exemplars.size() == 1);
    CHECK(f.book.taken.exemplars[0].series.starts_with("traces_spanmetrics_latency_bucket{le=\"0.032\""));
    CHECK(f.book.taken.exemplars[0].exemplar.labels.get("trace_id") == "00000000000000000000000000000008");
    CHECK(f.book.taken.exemplars[0].exemplar.value == doctest::Approx(0.03));
    f.put(STEP_MS + 1, {.trace = 10});
    f.engine.advance(BASE_MS + 2 * STEP_MS);
    CHECK(f.book.taken.exemplars.size() == 1);
    f.engine.advance(BASE_MS + 7 * STEP_MS);
    CHECK(f.book.taken.exemplars.size() == 2);
}

TEST_CASE("the sizes of spans are those of their protocol") {
    belfry::tests::ShopSpans shop(1);
    const model::SpanBatch& batch = shop.make(50, BASE_MS * 1'000'000);
    std::string message;
    codec::encode_otlp_spans(batch, message);
    uint64_t sum = 0;
    for (const model::Span& span : batch.spans)
        sum += codec::otlp_span_bytes(batch, span);
    CHECK(sum > message.size() / 2);
    CHECK(sum < message.size());
}

TEST_CASE("past the limit new names of a service count together, then new services") {
    Fixture f({.rows_max = 10});  // one service gets half of them
    for (uint64_t i = 0; i < 100; ++i)
        f.put(1'000, {.name = "GET /" + std::to_string(i), .trace = i + 1});
    for (int i = 0; i < 50; ++i)
        f.put(1'000, {.service = "s" + std::to_string(i)});
    f.engine.advance(BASE_MS + STEP_MS);
    const int64_t at = BASE_MS + STEP_MS;
    CHECK(f.book.at("default traces_spanmetrics_calls_total{metric_overflow=\"true\",service=\"shop\","
                    "span_kind=\"SPAN_KIND_SERVER\",status_code=\"STATUS_CODE_UNSET\"}",
                    at) == 95);
    CHECK(f.book.at("default traces_spanmetrics_calls_total{metric_overflow=\"true\",span_kind=\"SPAN_KIND_SERVER\","
                    "status_code=\"STATUS_CODE_UNSET\"}",
                    at) == 45);
    CHECK(f.engine.row_count() == 12 + 12);  // of spans, and of the calls of users
}

TEST_CASE("one service or tenant leaves rows for the others") {
    Fixture f({.rows_max = 20, .service_rows_max = 4});
    for (uint64_t i = 0; i < 50; ++i) {
        f.put(1'000, {.service = "crawler", .name = "GET /" + std::to_string(i), .trace = i + 1});
        f.put(
            1'000,
            {.service = "crawler", .kind = SpanKind::client, .id = 2, .attributes = {{"db.name", std::to_string(i)}}});
        for (const char* tenant : {"a", "b", "c"})
            f.put(1'000, {.service = "s" + std::to_string(i)}, tenant);
    }
    f.put(2'000);
    f.put(2'000, {}, "acme");
    f.engine.advance(BASE_MS + STEP_MS);
    const int64_t at = BASE_MS + STEP_MS;
    CHECK(f.book.at("default traces_spanmetrics_calls_total{metric_overflow=\"true\",service=\"crawler\","
                    "span_kind=\"SPAN_KIND_SERVER\",status_code=\"STATUS_CODE_UNSET\"}",
                    at) == 47);
    for (const std::string tenant : {"default", "acme"}) {
        CHECK(f.book.at(tenant + " traces_spanmetrics_calls_total{" + LABELS, at) == 1);
        CHECK(f.book.at(tenant + R"( traces_service_graph_request_total{client="user",connection_type="virtual_node",)"
                                 R"(server="shop",virtual_node="client"})",
                        at) == 1);
    }
}

TEST_CASE("a retried span counts once, in any batch and after a restart") {
    Fixture before;
    const auto send = [](Fixture& f, std::initializer_list<uint64_t> ids, int64_t at_ms, std::string_view tenant) {
        for (const uint64_t id : ids)
            f.spans.add({.id = id});
        f.engine.apply(tenant, f.spans.take(), BASE_MS + at_ms);
    };
    send(before, {1, 2, 2}, 1'000, "default");
    Fixture f;
    REQUIRE(f.engine.load(before.engine.save({})).ok());
    send(f, {2, 3, 1}, 200'000, "default");
    send(f, {1}, 200'000, "acme");
    f.put(200'000, {.duration_ns = 0, .flags = model::SPAN_UNTIMED});  // late tags
    f.put(200'000, {.duration_ns = 0, .flags = model::SPAN_UNFINISHED});
    f.engine.advance(BASE_MS + 210'000);
    CHECK(f.book.at(CALLS, BASE_MS + 210'000) == 3);
    CHECK(f.book.at("acme traces_spanmetrics_calls_total{" + LABELS, BASE_MS + 210'000) == 1);
    CHECK(f.book.at(R"(default traces_service_graph_request_total{client="user",connection_type="virtual_node",)"
                    R"(server="shop",virtual_node="client"})",
                    BASE_MS + 210'000) == 3);
}

TEST_CASE("fingerprints are kept for two generations") {
    SpanDedup dedup;
    SpanMaker maker;
    std::vector<uint8_t> skipped;
    const auto repeats = [&](uint64_t id, int64_t generation) {
        maker.add({.id = id});
        return dedup.mark("default", maker.take(), BASE_MS + generation * SpanDedup::GENERATION_MS, skipped) == 1;
    };
    for (uint64_t id = 1; id <= 300; ++id)
        CHECK_FALSE(repeats(id, 0));
    CHECK(repeats(1, 100));  // after an outage
    CHECK(repeats(1, 101));
    CHECK_FALSE(repeats(2, 101));
}

TEST_CASE("late spans survive a failed write, and a large backlog is written in bounded records") {
    size_t largest = 0;
    double calls = 0;
    bool fails = true;
    TrendEngine engine({}, [&](const ingest::WireBatch& batch) -> Result<ingest::WriteOutcome> {
        if (fails) return make_error(Code::try_again, "the log is full");
        largest = std::max(largest, batch.samples.size());
        size_t sample = 0;
        for (const ingest::WireBatch::Series& series : batch.series)
            for (; sample < series.samples_end; ++sample)
                if (series.wire.starts_with(std::string_view("\x80\0", 2))) calls += batch.samples[sample].value;
        return ingest::WriteOutcome();
    });
    SpanMaker maker;
    for (int64_t i = 0; i < 1'500; ++i)
        maker.add({.kind = SpanKind::internal, .start_ms = BASE_MS - 3'600'000 - i * STEP_MS});
    engine.apply("default", maker.take(), BASE_MS);
    engine.advance(BASE_MS + STEP_MS);
    fails = false;
    engine.advance(BASE_MS + 2 * STEP_MS);
    engine.advance(BASE_MS + 3 * STEP_MS);
    CHECK(calls == 1'500);
    CHECK(largest < 60'000);
}

TEST_CASE("the samples of many tenants are written concurrently, and equal those of a single writer") {
    const auto samples = [](uint64_t writers) {
        SampleBook book;
        std::mutex mutex;  // guards book and threads
        std::condition_variable entered;
        std::set<std::thread::id> threads;
        bool waited = false;
        TrendEngine engine({.writers_max = writers}, [&](const ingest::WireBatch& batch) {
            std::unique_lock lock(mutex);
            threads.insert(std::this_thread::get_id());
            entered.notify_all();
            if (!std::exchange(waited, true))
                CHECK(entered.wait_for(lock, std::chrono::seconds(30), [&] { return threads.size() >= writers; }));
            return book.taken.sink()(batch);
        });
        SpanMaker maker;
        for (int64_t i = 0; i < 70; ++i) {
            maker.add({.kind = SpanKind::internal, .duration_ns = i, .id = 1, .start_ms = BASE_MS});
            maker.add({.kind = SpanKind::internal, .id = 2, .start_ms = BASE_MS - 3'600'000});
            engine.apply(std::to_string(i), maker.take(), BASE_MS);
        }
        engine.advance(BASE_MS + STEP_MS);
        auto out = book.series();
        engine.advance(BASE_MS + 3 * DAY_MS);
        CHECK(engine.row_count() == 0);
        return out;
    };
    CHECK(samples(2) == samples(1));
}

TEST_CASE("a replay after any downtime writes late spans at the same times") {
    const auto pulses = [](int64_t next_advance_ms) {
        Fixture f;
        f.spans.add({.start_ms = BASE_MS - 3'600'000});
        f.engine.apply("default", f.spans.take(), BASE_MS + 1'000);
        f.engine.advance(BASE_MS + next_advance_ms);
        return f.book.series().at("default traces_spanmetrics_calls_total{late=\"true\"," + LABELS);
    };
    CHECK(pulses(STEP_MS).size() == 3);
    CHECK(pulses(STEP_MS) == pulses(2 * STEP_MS + 500));
    CHECK(pulses(STEP_MS) == pulses(100 * STEP_MS));
}

TEST_CASE("a sketch with too many buckets is written with a lower resolution") {
    LatencySketch sketch;
    double count = 0;
    for (int64_t ns = 1; ns < 1'000'000'000'000'000; ns += ns / 100 + 1, ++count)
        sketch.add(ns);
    const model::Histogram histogram = sketch.histogram();
    CHECK(histogram.schema == LatencySketch::SCHEMA - 1);
    CHECK(histogram.bucket_count() <= LatencySketch::BUCKETS_MAX);
    CHECK(histogram.count == count);
}

TEST_CASE("what gets no spans for ten minutes is no longer written, and begins at zero when it comes back") {
    Fixture f({.rows_max = 1});
    f.put(1'000);
    for (int64_t t = STEP_MS; t <= 62 * STEP_MS; t += STEP_MS)
        f.engine.advance(BASE_MS + t);
    CHECK(f.book.at(CALLS, BASE_MS + 60 * STEP_MS) == 1);
    CHECK(f.book.at(CALLS, BASE_MS + 62 * STEP_MS) == -1);
    f.put(63 * STEP_MS + 1);
    f.engine.advance(BASE_MS + 64 * STEP_MS);
    CHECK(f.book.at(CALLS, BASE_MS + 63 * STEP_MS) == 0);
    CHECK(f.book.at(CALLS, BASE_MS + 64 * STEP_MS) == 1);
}

TEST_CASE("IDs in span names and peer names do not create a new set of series every ten minutes") {
    constexpr uint64_t LIMIT = 10;
    constexpr int64_t HOUR_MS = 3'600'000;
    Fixture f({.service_rows_max = LIMIT});
    uint64_t id = 0;
    for (int64_t t = 1'000; t < DAY_MS; t += HOUR_MS) {
        for (uint64_t i = 0; i < 2 * LIMIT; ++i) {
            const std::string name = std::to_string(++id);
            f.put(t, {.name = name, .kind = SpanKind::client, .trace = id, .attributes = {{"db.name", name}}});
        }
        f.engine.advance(BASE_MS + t + HOUR_MS / 2);
        TrendEngine restarted({}, f.book.taken.sink());
        REQUIRE(restarted.load(f.engine.save({})).ok());
        CHECK(restarted.row_count() == f.engine.row_count());
    }
    const auto series = f.book.series();
    for (const std::string metric : {"traces_spanmetrics_calls_total", "traces_service_graph_request_total"}) {
        uint64_t count = 0;
        double calls = 0;
        for (const auto& [name, samples] : series) {
            if (!name.starts_with("default " + metric + "{")) continue;
            ++count;
            double before = 0;
            for (const auto& [time_ms, value] : samples)
                calls += std::max(0.0, value - std::exchange(before, value));
        }
        CAPTURE(metric);
        CHECK(count > LIMIT + 1);  // some rows are released for new names
        CHECK(count <= 3 * LIMIT);
        CHECK(calls == static_cast<double>(id));
    }
    f.engine.advance(BASE_MS + 4 * DAY_MS);
    CHECK(f.engine.row_count() == 0);
}

TEST_CASE("a refused write loses no span") {
    Fixture f;
    f.put(1'000);
    f.book.taken.error = make_error(Code::try_again, "the log is full");
    f.engine.advance(BASE_MS + STEP_MS);
    f.book.taken.error.reset();
    f.put(STEP_MS + 1'000);
    f.engine.advance(BASE_MS + 2 * STEP_MS);
    CHECK(f.book.at(CALLS, BASE_MS + STEP_MS) == 0);
    CHECK(f.book.at(CALLS, BASE_MS + 2 * STEP_MS) == 2);
}

TEST_CASE("trends go on when the clock is set back") {
    Fixture f;
    f.put(3'600'000);
    f.put(5'000);
    f.put(5'001);
    f.engine.advance(BASE_MS + STEP_MS);
    CHECK(f.book.at(CALLS, BASE_MS + STEP_MS) == 3);
}

TEST_CASE("a clock that returns from the past does not write every interval in between") {
    Fixture f;
    f.put(1'000);
    f.engine.advance(BASE_MS - 86'400'000);
    f.put(2'000);
    f.engine.advance(BASE_MS + STEP_MS);
    CHECK(f.book.at(CALLS, BASE_MS + STEP_MS) == 2);
    CHECK(f.book.taken.rows.size() < 5'000);
}

/// One record of the log.
struct Logged {
    int64_t time_ms = 0;
    std::vector<SpanMaker::Wanted> spans;
};

TEST_CASE("after a crash at any record the same samples are written again") {
    std::mt19937_64 random(7);
    std::vector<Logged> log;
    int64_t time_ms = BASE_MS;
    for (int i = 0; i < 60; ++i) {
        time_ms += static_cast<int64_t>(random() % 8 == 0 ? random() % 900'000 : random() % 9'000);
        Logged record{.time_ms = time_ms};
        for (uint64_t n = random() % 6; n > 0; --n)
            record.spans.push_back({.service = "s" + std::to_string(random() % 3),
                                    .name = "n" + std::to_string(random() % 3),
                                    .kind = random() % 2 == 0 ? SpanKind::client : SpanKind::server,
                                    .duration_ns = static_cast<int64_t>(random() % 50'000'000),
                                    .id = random() % 40 + 1,
                                    .parent = random() % 40,
                                    .attributes = {{"server.address", "a" + std::to_string(random() % 2)}},
                                    .start_ms = time_ms - (random() % 4 == 0 ? 3'600'000 : 0)});
        if (i % 10 == 9) record.spans = log[i - 1].spans;  // a retry
        log.push_back(std::move(record));
    }
    const auto play = [&](TrendEngine& engine, size_t from, size_t to) {
        SpanMaker maker;
        for (size_t i = from; i < to; ++i) {
            for (const auto& span : log[i].spans)
                maker.add(span);
            engine.apply("default", maker.take(), log[i].time_ms);
        }
    };
    SampleBook whole;
    TrendEngine uninterrupted({}, whole.taken.sink());
    play(uninterrupted, 0, log.size());
    uninterrupted.advance(time_ms + STEP_MS);
    const auto wanted = whole.series();
    CHECK(wanted.size() > 100);
    CHECK(std::any_of(wanted.begin(), wanted.end(),
                      [](const auto& s) { return s.first.find("traces_service_graph") != std::string::npos; }));
    for (size_t saved = 0; saved < log.size(); saved += 7) {
        for (size_t crashed = saved; crashed <= log.size(); crashed += 11) {
            SampleBook book;
            std::string state;
            {
                TrendEngine first({}, book.taken.sink());
                play(first, 0, saved);
                size_t read_from = saved;
                const bool with_waiting_spans = crashed % 2 == 0;
                while (!with_waiting_spans && read_from > 0 &&
                       log[read_from - 1].time_ms > log[saved - 1].time_ms - first.reach_ms())
                    --read_from;
                state = first.save({saved, read_from}, with_waiting_spans);
                play(first, saved, crashed);
            }
            TrendEngine second({}, book.taken.sink());
            const TrendEngine::Position position = second.load(state).value();
            REQUIRE(position.counted == saved);
            SpanMaker maker;
            for (size_t i = position.read_from; i < saved; ++i) {
                for (const auto& span : log[i].spans)
                    maker.add(span);
                second.read_again("default", maker.take(), log[i].time_ms);
            }
            second.caught_up();
            play(second, saved, log.size());
            second.advance(time_ms + STEP_MS);
            REQUIRE(book.series() == wanted);
        }
    }
}

TEST_CASE("extremes are those since the sample before, and squares give the standard deviation") {
    Fixture f;
    const auto at = [&](const std::string& name, int step) {
        return f.book.at("default traces_spanmetrics_latency_" + name + "{" + LABELS, BASE_MS + step * STEP_MS);
    };
    f.put(1'000, {.duration_ns = 100'000'000});
    f.put(2'000, {.duration_ns = 300'000'000});
    f.engine.advance(BASE_MS + STEP_MS);
    CHECK(at("min", 1) == doctest::Approx(0.1));
    CHECK(at("max", 1) == doctest::Approx(0.3));
    CHECK(at("squares_total", 0) == 0);
    CHECK(at("squares_total", 1) == doctest::Approx(0.1));
    CHECK(at("min", 0) == -1);
    f.engine.advance(BASE_MS + 2 * STEP_MS);  // nothing came
    CHECK(at("min", 2) == -1);
    CHECK(at("squares_total", 2) == doctest::Approx(0.1));
    f.put(2 * STEP_MS + 1'000, {.duration_ns = 200'000'000});
    f.engine.advance(BASE_MS + 3 * STEP_MS);
    CHECK(at("min", 3) == doctest::Approx(0.2));
    CHECK(at("max", 3) == doctest::Approx(0.2));
}

TEST_CASE("counts that each version saved go on") {
    std::string path = "tests/golden/trend_counts/v";
    SUBCASE("version 1") {
        path += "1";
    }
    SUBCASE("version 2") {
        path += "2";
    }
    SUBCASE("version 3") {
        path += "3";
    }
    if (std::getenv("BELFRY_GOLDEN") != nullptr && path.ends_with("v3")) {
        Fixture f;
        f.put(1'000, {.trace = 1, .id = 1});
        f.put(2'000, {.kind = SpanKind::client, .trace = 1, .id = 2, .parent = 1});
        f.put(3'000, {.service = "cart", .trace = 1, .id = 3, .parent = 2});
        f.engine.advance(BASE_MS + STEP_MS);
        f.put(STEP_MS + 1'000, {.trace = 2, .id = 4});
        REQUIRE(write_file_atomically(real_file_system(), path, f.engine.save({7, 5})).ok());
    }
    Fixture f;
    const TrendEngine::Position wanted{.counted = 7, .read_from = 5};
    CHECK(f.engine.load(read_file(real_file_system(), path, 1 << 20).value()).value() == wanted);
    f.put(STEP_MS + 2'000, {.trace = 3, .id = 5});
    f.engine.advance(BASE_MS + 2 * STEP_MS);
    CHECK(f.book.at(CALLS, BASE_MS + 2 * STEP_MS) == 3);
    CHECK(f.book.at("default traces_service_graph_request_total{client=\"shop\",server=\"cart\"}",
                    BASE_MS + 2 * STEP_MS) == 1);
}

TEST_CASE("damaged counts are refused, and leave an engine as new") {
    Fixture f;
    f.put(1'000);
    const std::string state = f.engine.save({5, 4});
    for (size_t i = 0; i < state.size(); ++i) {
        std::string damaged = state;
        damaged[i] = static_cast<char>(damaged[i] ^ 1);
        TrendEngine other({}, f.book.taken.sink());
        CHECK_FALSE(other.load(damaged).ok());
        CHECK(other.row_count() == 0);
        CHECK_FALSE(other.load(state.substr(0, i)).ok());
    }
}

}  // namespace belfry::trend
