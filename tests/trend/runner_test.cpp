#include "trend/runner.h"

#include "codec/otlp_spans.h"
#include "journal/segment_log.h"
#include "support/faulty_file.h"
#include "trend/sample_book.h"
#include "trend/span_maker.h"

#include <doctest/doctest.h>

#include <condition_variable>
#include <latch>
#include <set>

namespace belfry::trend {
namespace {

using belfry::tests::FaultyFileSystem;
using belfry::tests::SampleBook;
using belfry::tests::SpanMaker;

struct Fixture {
    FaultyFileSystem files{1};
    std::unique_ptr<queue::Queue> queue;
    SampleBook book;
    std::mutex mutex;  // guards book
    std::condition_variable written;
    std::unique_ptr<TrendRunner> runner;

    explicit Fixture(Clock& queue_clock = system_clock()) {
        journal::JournalConfig journal;
        journal.directory = "/log";
        journal.segment_bytes = 64 << 10;
        queue::QueueConfig config;
        config.disk_reserve_bytes = 0;
        queue =
            queue::Queue::open(journal::SegmentLog::open(files, system_clock(), journal).value(), queue_clock, config)
                .value();
    }
    uint64_t sent = 0;
    void open(bool replicated = false) {
        auto opened = TrendRunner::open({.queue = *queue,
                                         .files = files,
                                         .clock = system_clock(),
                                         .path = "/data/trends/counts",
                                         .config = {.interval_ms = 20},
                                         .sink =
                                             [this](const ingest::WireBatch& batch) {
                                                 const std::lock_guard lock(mutex);
                                                 written.notify_all();
                                                 return book.taken.sink()(batch);
                                             },
                                         .replicated = replicated});
        REQUIRE(opened.ok());
        runner = std::move(opened).value();
        runner->start();
    }
    void put(int spans) {
        SpanMaker maker;
        for (int i = 0; i < spans; ++i)
            maker.add({.id = ++sent, .start_ms = system_clock().now_ms()});
        std::string message;
        codec::encode_otlp_spans(maker.take(), message);
        CHECK(queue->append(queue::Topic::spans, codec::encode_span_record("default", message))->wait().ok());
    }
    double calls() {
        double out = -1;
        for (const auto& [name, samples] : book.series())
            if (name.starts_with("default traces_spanmetrics_calls_total")) out = samples.rbegin()->second;
        return out;
    }
    /// More records come, as on a busy server, until the samples have so many calls.
    bool wait_for(double wanted) {
        std::unique_lock lock(mutex);
        for (int i = 0; i < 500 && calls() != wanted; ++i) {
            lock.unlock();
            put(0);
            lock.lock();
            (void)written.wait_for(lock, std::chrono::milliseconds(20));
        }
        return calls() == wanted;
    }
};

}  // namespace

TEST_CASE("spans of the log become samples, and a restart counts on") {
    Fixture f;
    f.open();
    f.put(3);
    CHECK(f.wait_for(3));
    f.runner.reset();
    f.put(2);  // while it is away
    f.open();
    CHECK(f.wait_for(5));
}

TEST_CASE("a node that starts from a copy continues the counters, even if its log is still behind") {
    Fixture leader;
    leader.open();
    leader.put(3);
    REQUIRE(leader.runner->copy_to("/copy/trends/counts").ok());
    Fixture node;
    REQUIRE(node.files.make_dirs("/data/trends").ok());
    const std::string copy = read_file(leader.files, "/copy/trends/counts", 1 << 20).value();
    REQUIRE(write_file_atomically(node.files, "/data/trends/counts", copy).ok());
    node.open(true);
    node.put(1);  // stands for the record that the copy includes
    node.sent = 10;
    node.put(2);
    CHECK(node.wait_for(5));
}

TEST_CASE("shutdown does not wait for slow writes, and the next start replays them") {
    /// Signals when `stop` reads it, which is the only read by the test's thread while `armed`.
    struct WatchedClock final : ManualClock {
        using ManualClock::ManualClock;
        int64_t monotonic_ns() const override {
            const int64_t now = ManualClock::monotonic_ns();
            if (std::this_thread::get_id() == owner && std::exchange(armed, false)) stopping.count_down();
            return now;
        }
        const std::thread::id owner = std::this_thread::get_id();
        mutable bool armed = false;
        mutable std::latch stopping{1};
    } watched(1'700'000'000'000);
    constexpr size_t TENANTS = 5;
    Fixture f(watched);
    std::set<std::string> tenants;
    const auto sink = [&](const ingest::WireBatch& batch) {
        {
            const std::lock_guard lock(f.mutex);
            tenants.emplace(batch.tenant);
            f.written.notify_all();
        }
        watched.stopping.wait();
        watched.advance_ms(1'000);
        return ingest::WriteOutcome{.accepted_samples = 1};
    };
    const TrendRunner::Parts parts{.queue = *f.queue,
                                   .files = f.files,
                                   .clock = watched,
                                   .path = "/data/trends/counts",
                                   .config = {},
                                   .sink = sink};
    const auto run_until = [&](size_t wanted) {
        auto runner = TrendRunner::open(parts).value();
        runner->start();
        std::unique_lock lock(f.mutex);
        CHECK(f.written.wait_for(lock, std::chrono::seconds(60), [&] { return tenants.size() >= wanted; }));
        lock.unlock();
        watched.armed = wanted == 1;
        runner->stop();
    };
    REQUIRE(TrendRunner::open(parts).ok());
    const std::string checkpoint = read_file(f.files, parts.path, 1 << 20).value();
    SpanMaker maker;
    maker.add({.start_ms = watched.now_ms()});
    std::string message;
    codec::encode_otlp_spans(maker.take(), message);
    for (size_t i = 0; i < TENANTS; ++i)
        REQUIRE(
            f.queue->append(queue::Topic::spans, codec::encode_span_record(std::to_string(i), message))->wait().ok());
    watched.advance_ms(parts.config.interval_ms);
    f.put(0);  // makes the samples due
    run_until(1);
    CHECK(tenants.size() == 1);
    CHECK(read_file(f.files, parts.path, 1 << 20).value() == checkpoint);
    run_until(TENANTS);
}

TEST_CASE("counts that cannot be read begin again, and no span counts twice") {
    Fixture f;
    f.open();
    f.put(3);
    CHECK(f.wait_for(3));
    f.runner.reset();
    REQUIRE(write_file_atomically(f.files, "/data/trends/counts", "junk").ok());
    f.open();
    f.put(1);
    CHECK(f.wait_for(1));
}

}  // namespace belfry::trend
