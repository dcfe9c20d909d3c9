#include "ingest/logs/line_counts.h"

#include "ingest/logs/line_builder.h"
#include "support/memory_log.h"

#include <doctest/doctest.h>

#include <random>

using namespace belfry;
using namespace belfry::ingest;

namespace {

constexpr int64_t MS_NS = 1'000'000;

/// What was written: series -> samples.
struct Recorder {
    std::map<std::string, std::vector<std::pair<int64_t, double>>> series;
    std::optional<Code> refuse;

    MetricSink sink() {
        return [this](const WireBatch& batch) -> Result<WriteOutcome> {
            if (refuse) return make_error(*refuse, "not now");
            size_t sample = 0;
            for (const WireBatch::Series& one : batch.series)
                for (; sample < one.samples_end; ++sample)
                    series[model::LabelsView(one.wire).to_string()].emplace_back(batch.samples[sample].time_ms,
                                                                                 batch.samples[sample].value);
            return WriteOutcome{.accepted_samples = batch.samples.size()};
        };
    }
};

struct Said {
    int64_t time_ms;
    std::string_view text;
};
std::shared_ptr<model::LogLines> lines_of(std::vector<model::Label> source, const std::vector<Said>& said) {
    const LogConfig config;
    LineBuilder lines("default", config, {.now_ns = 1, .newest_ns = INT64_MAX});
    lines.begin_stream(std::move(source));
    for (const Said& one : said)
        lines.add(one.time_ms * MS_NS, lines.keep(std::string(one.text)));
    return lines.finish();
}

/// A WAL, and the counts of the node that consumes it.
struct Node {
    Recorder& recorder;
    ManualClock clock{1'000'000};
    std::unique_ptr<queue::Queue> wal =
        queue::Queue::open(std::make_unique<tests::MemoryLog>(std::make_shared<tests::MemoryLog::Disk>()), clock, {})
            .value();
    std::vector<std::shared_ptr<model::LogLines>> records;
    std::optional<LineCounts> counts;

    explicit Node(Recorder& to) : recorder(to) { restart(); }
    void add(std::shared_ptr<model::LogLines> lines) {
        records.push_back(std::move(lines));
        counts->add(*records.back(), {.offset = wal->append(queue::Topic::logs, "x").value().wait().value()});
    }
    void write() { counts->write(true); }
    /// As after kill -9, when the log store has flushed the records below `flushed`.
    void restart(uint64_t flushed = 0) {
        counts.emplace(recorder.sink(), *wal, flushed);
        for (uint64_t offset = std::min(flushed, counts->needed_offset()); offset < records.size(); ++offset)
            counts->add(*records[offset], {.offset = offset});
    }
    /// In the metric store, a sample replaces an earlier one with the same timestamp.
    [[nodiscard]] double stored() const {
        double sum = 0;
        for (const auto& [name, samples] : recorder.series)
            for (const auto& [time_ms, value] : std::map<int64_t, double>(samples.rbegin(), samples.rend()))
                sum += value;
        return sum;
    }
};

std::shared_ptr<model::LogLines> errors(size_t count, int64_t time_ms) {
    return lines_of({{"service_name", "a"}}, std::vector<Said>(count, {time_ms, "ERROR x"}));
}

}  // namespace

TEST_CASE("each warning and error is a sample of its component") {
    Recorder recorder;
    Node counts(recorder);
    counts.add(lines_of(
        {{"service_name", "cart"}, {"host_name", "shop-1"}},
        {{5'001, "ERROR no"}, {5'001, "FATAL never"}, {5'003, "ERROR no"}, {5'004, "WARN hm"}, {5'005, "INFO ok"}}));
    counts.write();
    using Samples = std::vector<std::pair<int64_t, double>>;
    CHECK(recorder.series[R"(log.error{component="cart",hostname="shop-1"})"] ==
          Samples{{5'001, 1}, {5'002, 1}, {5'003, 1}});
    CHECK(recorder.series[R"(log.warn{component="cart",hostname="shop-1"})"] == Samples{{5'004, 1}});
    CHECK(recorder.series.size() == 2);
    recorder.series.clear();
    counts.write();
    CHECK(recorder.series.empty());
}

TEST_CASE("dimensions that Monasca's clients send stay as they are") {
    Recorder recorder;
    Node counts(recorder);
    counts.add(
        lines_of({{"component", "nova-api"}, {"service", "compute"}, {"hostname", "c1"}}, {{5'001, "ERROR no"}}));
    counts.write();
    REQUIRE(recorder.series.size() == 1);
    CHECK(recorder.series.begin()->first == R"(log.error{component="nova-api",hostname="c1",service="compute"})");
}

TEST_CASE("a burst is counted whole, with a sample a millisecond") {
    Recorder recorder;
    Node counts(recorder);
    counts.add(lines_of({{"service_name", "a"}}, std::vector<Said>(5'000, {7'001, "ERROR x"})));
    counts.write();
    const auto& samples = recorder.series.begin()->second;
    CHECK(samples.size() == LineCounts::SPREAD_MS + 1);
    double sum = 0;
    for (const auto& [time_ms, value] : samples)
        sum += value;
    CHECK(sum == 5'000);
}

TEST_CASE("lines with whole seconds become samples of their own, over several writes") {
    Recorder recorder;
    Node counts(recorder);
    for (int i = 0; i < 3; ++i) {
        counts.add(lines_of({{"service_name", "a"}}, {{7'000, "ERROR x"}, {7'000, "ERROR y"}}));
        counts.write();
    }
    std::set<int64_t> times;
    const auto& written = recorder.series.begin()->second;
    for (const auto& [time_ms, value] : written)
        times.insert(time_ms);
    CHECK(times.size() == 6);
}

TEST_CASE("what metrics do not take now is counted later, what they refuse is not") {
    Recorder recorder;
    Node counts(recorder);
    const auto error = lines_of({{"service_name", "a"}}, {{7'001, "ERROR x"}});
    counts.add(error);
    recorder.refuse = Code::try_again;
    counts.write();
    recorder.refuse.reset();
    counts.write();
    CHECK(recorder.series.size() == 1);
    recorder.series.clear();
    counts.add(error);
    recorder.refuse = Code::invalid;
    counts.write();
    recorder.refuse.reset();
    counts.write();
    CHECK(recorder.series.empty());
}

TEST_CASE("samples of a burst do not replace those of an earlier write") {
    Recorder recorder;
    Node counts(recorder);
    for (int64_t i = 0; i < 4; ++i) {
        counts.add(lines_of({{"service_name", "a"}}, std::vector<Said>(500, {7'001 + i * 50, "ERROR x"})));
        counts.write();
    }
    const auto& written = recorder.series.begin()->second;
    double sum = 0;
    for (const auto& [time_ms, value] : std::map<int64_t, double>(written.begin(), written.end()))
        sum += value;
    CHECK(sum == 2'000);
}

TEST_CASE("log counters neither lose nor repeat lines after a crash") {
    for (const size_t lines : {3, 5'000})
        for (const uint64_t flushed : {0, 1, 2}) {
            CAPTURE(lines);
            CAPTURE(flushed);
            Recorder recorder;
            Node node(recorder);
            node.add(errors(lines, 7'000));
            node.write();
            const size_t samples = recorder.series.begin()->second.size();
            node.add(errors(2, flushed == 0 ? 7'000 : 9'000));
            for (int restarts = 0; restarts < 2; ++restarts) {
                node.restart(flushed);
                node.write();
                CHECK(node.stored() == static_cast<double>(lines + 2));
                CHECK(recorder.series.begin()->second.size() <= samples + 2);
            }
        }
}

TEST_CASE("log counters that were written without their offset replace themselves") {
    Recorder recorder;
    Node node(recorder);
    node.add(errors(3, 7'000));
    node.write();
    node.add(errors(4, 7'000));
    node.write();
    REQUIRE(node.wal->save_position({"log_counts", static_cast<uint32_t>(queue::Topic::logs), 0, 1})->wait().ok());
    node.restart();
    node.add(errors(5, 7'000));
    node.write();
    CHECK(node.stored() == 12);
}

TEST_CASE("a new leader writes the log counters that the old one had not written") {
    Recorder recorder;
    Node leader(recorder);
    LineCounts follower(recorder.sink(), *leader.wal, 0);
    for (uint64_t offset = 0; offset < 3; ++offset) {
        leader.write();
        leader.add(errors(2, 7'000));
        follower.add(*leader.records.back(), {.offset = offset});
        follower.add(*leader.records.back(), {.offset = offset});  // a retry
        follower.write(false);
    }
    CHECK(leader.stored() == 4);
    follower.write(true);
    CHECK(leader.stored() == 6);
    CHECK(recorder.series.begin()->second.size() == 6);
}

TEST_CASE("log counters that cannot be written release the WAL, and are written later") {
    Recorder recorder;
    Node node(recorder);
    node.add(errors(2, 7'000));
    recorder.refuse = Code::try_again;
    for (uint64_t i = 0; i < LineCounts::HOLD_WRITES; ++i) {
        CHECK(node.counts->needed_offset() == 0);
        node.write();
    }
    CHECK(node.counts->needed_offset() == UINT64_MAX);
    recorder.refuse.reset();
    node.write();
    CHECK(node.stored() == 2);
    CHECK(node.counts->needed_offset() == 1);
}

TEST_CASE("lines with jitter get the same samples however their records are grouped into writes") {
    for (const size_t lines_per_record : {20U, 300U}) {
        Recorder recorder;
        for (const int records_per_write : {1, 7, 80}) {
            Node node(recorder);
            std::mt19937 random(1);
            for (int64_t record = 1; record <= 160; ++record) {
                std::vector<Said> said(lines_per_record);
                for (Said& line : said)
                    line = {5'000 + 100 * record + static_cast<int64_t>(random() % 20'000), "ERROR x"};
                node.add(lines_of({{"service_name", "a"}}, said));
                if (record % records_per_write == 0) node.write();
            }
            node.write();
            CHECK(node.stored() == static_cast<double>(160 * lines_per_record));
        }
    }
}

TEST_CASE("several records per millisecond do not move their samples into the future") {
    Recorder recorder;
    Node node(recorder);
    for (int64_t record = 0; record < 4'000; ++record)
        node.counts->add(*errors(1, 5'000 + record / 10), {.offset = static_cast<uint64_t>(record)});
    node.write();
    CHECK(node.stored() == 4'000);
    CHECK(recorder.series.begin()->second.back().first <= 5'400 + 2 * LineCounts::SPREAD_MS);
}
