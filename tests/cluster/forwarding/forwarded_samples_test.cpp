#include "cluster/forwarding/forwarded_samples.h"

#include <doctest/doctest.h>

#include <cmath>

namespace belfry::cluster {
namespace {

TEST_CASE("samples of a node reach the leader with their labels, times and bits") {
    const std::string up = std::string(model::Labels::from({{"__name__", "up"}, {"job", "a"}}).bytes());
    const std::string down = std::string(model::Labels::from({{"__name__", "down"}}).bytes());
    ingest::WireBatch batch;
    batch.decoder = &ingest::canonical_label_decoder();
    batch.tenant = "red";
    batch.add_series(up);
    batch.add_sample(1'000, 1.5);
    batch.add_sample(2'000, -0.0);
    batch.add_series(down);
    batch.add_sample(-5, std::nan(""));
    const std::string bytes = encode_samples(batch, "statsd").value();
    const ForwardedSamples read = decode_samples(bytes).value();
    CHECK(read.receiver == "statsd");
    CHECK(read.tenant == "red");
    REQUIRE(read.batch.series.size() == 2);
    CHECK(read.batch.series[0].wire == up);
    CHECK(read.batch.series[0].samples_end == 2);
    CHECK(read.batch.series[1].wire == down);
    CHECK(std::signbit(read.batch.samples[1].value));
    CHECK(read.batch.samples[2].time_ms == -5);
    CHECK(std::isnan(read.batch.samples[2].value));
    const size_t alone = encode_samples(batch, "statsd", SampleParts::values).value().size();
    for (size_t size = 0; size < bytes.size(); ++size)
        CHECK(decode_samples(std::string_view(bytes).substr(0, size)).ok() == (size == alone));
}

TEST_CASE("timers, start times, exemplars and types of a node reach the leader") {
    const std::string hits = std::string(model::Labels::from({{"__name__", "hits"}}).bytes());
    const std::string latency = std::string(model::Labels::from({{"__name__", "latency"}}).bytes());
    model::Histogram histogram;
    histogram.count = 3;
    histogram.sum = 7.5;
    histogram.positive_spans = {{.offset = 1, .length = 2}};
    histogram.positive_buckets = {1, 2};
    const model::Exemplar exemplar{.time_ms = -3, .value = 4, .labels = {{"trace_id", "a"}}};
    ingest::WireBatch batch;
    batch.decoder = &ingest::canonical_label_decoder();
    batch.metadata = {{.tenant = "", .name = "hits", .type = model::MetricType::counter, .unit = "", .help = "All"}};
    batch.add_series(hits);
    batch.add_sample(1'000, 1);
    batch.set_start_time(500);
    batch.add_series(latency);
    batch.add_sample(1'000, 2);
    batch.add_histogram(2'000, std::make_shared<const model::Histogram>(histogram), ingest::WireBatch::Counts::integer);
    batch.set_start_time(700);
    batch.add_exemplar(exemplar);
    const std::string bytes = encode_samples(batch, "statsd").value();
    const ForwardedSamples read = decode_samples(bytes).value();
    CHECK(read.batch.metadata == batch.metadata);
    CHECK(read.batch.start_rows == batch.start_rows);
    CHECK(read.batch.start_times_ms == batch.start_times_ms);
    CHECK(read.batch.histogram_rows == batch.histogram_rows);
    CHECK(read.batch.histogram_counts == batch.histogram_counts);
    REQUIRE(read.batch.histograms.size() == 1);
    CHECK(*read.batch.histograms[0] == histogram);
    CHECK(read.batch.exemplar_rows == batch.exemplar_rows);
    CHECK(read.batch.exemplars == batch.exemplars);
    const size_t alone = encode_samples(batch, "statsd", SampleParts::values).value().size();
    for (size_t size = 0; size < bytes.size(); ++size)
        CHECK(decode_samples(std::string_view(bytes).substr(0, size)).ok() == (size == alone));
}

TEST_CASE("a node of the version before sends values alone") {
    const std::string up = std::string(model::Labels::from({{"__name__", "up"}}).bytes());
    ingest::WireBatch batch;
    batch.decoder = &ingest::canonical_label_decoder();
    batch.add_series(up);
    batch.add_sample(1'000, 1.5);
    const std::string bytes = encode_samples(batch, "statsd", SampleParts::values).value();
    CHECK(bytes.size() < encode_samples(batch, "statsd").value().size());
    const ForwardedSamples read = decode_samples(bytes).value();
    REQUIRE(read.batch.samples.size() == 1);
    CHECK(read.batch.samples[0].value == 1.5);
    CHECK(read.batch.histograms.empty());
}

TEST_CASE("what became of them comes back") {
    ingest::WriteOutcome outcome{.accepted_samples = 7, .rejected_samples = 2, .new_series = 1, .offset = 900};
    outcome.rejected[2] = 2;
    outcome.first_reason = ingest::Refusal::too_large;
    outcome.first_message = "too long";
    const ingest::WriteOutcome read = decode_outcome(encode_outcome(outcome)).value();
    CHECK(read.accepted_samples == 7);
    CHECK(read.rejected == outcome.rejected);
    CHECK(read.first_reason == ingest::Refusal::too_large);
    CHECK(read.first_message == "too long");
    CHECK(read.offset == 900);
    CHECK(!decode_outcome("").ok());
}

}  // namespace
}  // namespace belfry::cluster
