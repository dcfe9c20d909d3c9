#include "ingest/machine/collector.h"

#include "ingest/host/listener.h"

#include <doctest/doctest.h>

namespace belfry::machine_collector_test {
namespace {

using namespace ingest::machine;

/// The values of a metric in the batch of 30 seconds later.
std::vector<double> next_values(MachineCollector& collector, ManualClock& clock, std::string_view metric) {
    clock.advance_ms(30'000);
    ingest::WireBatch batch;
    collector.append(clock.now_ms(), false, batch);
    std::vector<double> out;
    for (size_t i = 0; i < batch.series.size(); ++i)
        if (model::LabelsView(batch.series[i].wire).metric_name() == metric) out.push_back(batch.samples[i].value);
    return out;
}

TEST_CASE(
    "a host gauge is sent when it changes and once a minute, outlasts a failure, and ends with a staleness marker") {
    ManualClock clock{0};
    std::optional<double> value = 1;
    Status status;
    const Source source{"test", nullptr, [&](const EventFlag&, Readings& out) {
                            out.add("gauge", "", value);
                            return status;
                        }};
    MachineCollector collector(clock, {source}, {.interval_ms = 30'000, .wait_ms = 600'000});
    const auto next = [&] { return next_values(collector, clock, "gauge"); };
    CHECK(next() == std::vector{1.0});
    CHECK(next().empty());
    CHECK(next() == std::vector{1.0});
    value = 2;
    CHECK(next() == std::vector{2.0});
    value.reset();
    status = Error(Code::unavailable, "down");
    CHECK(next() == std::vector{2.0});
    status = {};
    CHECK(model::is_stale(next().at(0)));
    CHECK(next().empty());
}

TEST_CASE("a blocked host source is reported, and is not started again") {
    ManualClock clock{0};
    const auto runs = std::make_shared<std::atomic<int>>(0);
    const Source source{"test", [] { return true; },
                        [runs](const EventFlag& cancel, Readings&) {
                            ++*runs;
                            (void)cancel.wait(-1);
                            return Status();
                        }};
    MachineCollector collector(clock, {source}, {.interval_ms = 30'000, .wait_ms = 0});
    const auto errors = [&] { return next_values(collector, clock, "belfry_host_collector_error"); };
    CHECK(errors().empty());
    CHECK(errors().empty());
    CHECK(errors() == std::vector{2.0});
    CHECK(*runs <= 1);
}

TEST_CASE("tests get no source of the machine that runs them") {
    CHECK(sources_of({}).empty());
    CHECK(container_sockets({}).empty());
    CHECK(sources_of({.root = "/written", .disabled_collectors = {"hwmon"}}).size() + 1 ==
          sources_of({.root = "/written"}).size());
}

}  // namespace
}  // namespace belfry::machine_collector_test
