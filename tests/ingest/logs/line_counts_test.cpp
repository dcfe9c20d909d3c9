#include "ingest/logs/line_counts.h"

#include "ingest/logs/line_builder.h"

#include <doctest/doctest.h>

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

}  // namespace

TEST_CASE("each warning and error is a sample of its component") {
    Recorder recorder;
    LineCounts counts(recorder.sink());
    counts.add(*lines_of(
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
    LineCounts counts(recorder.sink());
    counts.add(
        *lines_of({{"component", "nova-api"}, {"service", "compute"}, {"hostname", "c1"}}, {{5'001, "ERROR no"}}));
    counts.write();
    REQUIRE(recorder.series.size() == 1);
    CHECK(recorder.series.begin()->first == R"(log.error{component="nova-api",hostname="c1",service="compute"})");
}

TEST_CASE("a burst is counted whole, with a sample a millisecond") {
    Recorder recorder;
    LineCounts counts(recorder.sink());
    counts.add(*lines_of({{"service_name", "a"}}, std::vector<Said>(5'000, {7'001, "ERROR x"})));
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
    LineCounts counts(recorder.sink());
    for (int i = 0; i < 3; ++i) {
        counts.add(*lines_of({{"service_name", "a"}}, {{7'000, "ERROR x"}, {7'000, "ERROR y"}}));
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
    LineCounts counts(recorder.sink());
    const auto error = lines_of({{"service_name", "a"}}, {{7'001, "ERROR x"}});
    counts.add(*error);
    recorder.refuse = Code::try_again;
    counts.write();
    recorder.refuse.reset();
    counts.write();
    CHECK(recorder.series.size() == 1);
    recorder.series.clear();
    counts.add(*error);
    recorder.refuse = Code::invalid;
    counts.write();
    recorder.refuse.reset();
    counts.write();
    CHECK(recorder.series.empty());
}

TEST_CASE("samples of a burst do not replace those of an earlier write") {
    Recorder recorder;
    LineCounts counts(recorder.sink());
    for (int64_t i = 0; i < 4; ++i) {
        counts.add(*lines_of({{"service_name", "a"}}, std::vector<Said>(500, {7'001 + i * 50, "ERROR x"})));
        counts.write();
    }
    const auto& written = recorder.series.begin()->second;
    double sum = 0;
    for (const auto& [time_ms, value] : std::map<int64_t, double>(written.begin(), written.end()))
        sum += value;
    CHECK(sum == 2'000);
}
