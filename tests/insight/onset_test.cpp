#include "insight/onset.h"

#include "support/metric_findings.h"

namespace belfry::insight {
namespace {

struct OnsetMetrics : test::MetricFindings {
    using Seconds = std::pair<int64_t, int64_t>;

    /// The end of the baseline and the start of the incident.
    Seconds align(const Values& failures,
                  const std::optional<model::EntityRef>& scope = model::EntityRef{.name = "cart"}) {
        interval_s = 10;
        metrics.clear();
        add("http_requests_total{service='cart'}", [&](int64_t at_s) { return failures(at_s) == ABSENT ? ABSENT : 5; });
        add("http_requests_total{service='cart', code='500'}", failures);
        return aligned(scope);
    }

    Seconds align_cpu(const Values& usage, const std::optional<model::EntityRef>& scope = host("web")) {
        interval_s = 10;
        metrics.clear();
        add("node_cpu_seconds_total{instance='web:9100', mode='idle'}",
            [&](int64_t at_s) { return usage(at_s) == ABSENT ? ABSENT : 1 - usage(at_s); });
        return aligned(scope);
    }

    static model::EntityRef host(const char* name) { return {.type = model::EntityType::host, .name = name}; }
    static Values saturated_after(int64_t onset_s) {
        return [onset_s](int64_t at_s) { return at_s > onset_s ? 0.99 : 0.2; };
    }

    Seconds aligned(const std::optional<model::EntityRef>& scope) {
        Windows out;
        collect([&](const CollectorInput& input, query::Context& context, Findings&) {
            out = align_to_onset(input, context, scope, "").value();
            return Status();
        });
        return {(out.baseline_end_ms - START_MS) / 1000, (out.start_ms - START_MS) / 1000};
    }
};

TEST_CASE_FIXTURE(OnsetMetrics, "the windows move to an earlier or later onset") {
    CHECK(align([](int64_t at_s) { return at_s >= -300; }) == Seconds(-330, -300));
    CHECK(align([](int64_t at_s) { return at_s >= -300; }, std::nullopt) == Seconds(-330, 0));
    CHECK(align([](int64_t at_s) { return at_s >= 400; }) == Seconds(0, 400));
    CHECK(align([](int64_t at_s) { return at_s >= -100 || (at_s > -700 && at_s < -600); }) == Seconds(-130, -100));
}

TEST_CASE_FIXTURE(OnsetMetrics, "with little history, the baseline is taken from the requested window") {
    CHECK(align([](int64_t at_s) { return at_s < 200 ? ABSENT : at_s >= 400; }, std::nullopt) == Seconds(370, 400));
}

TEST_CASE_FIXTURE(OnsetMetrics, "a recovery, a spike, chronic errors and another service's failure are no onset") {
    CHECK(align([](int64_t at_s) { return at_s > -300 && at_s < -20 ? 5 : 0.1; }) == Seconds(0, 0));
    CHECK(align([](int64_t at_s) { return at_s == 590; }) == Seconds(0, 0));
    CHECK(align([](int64_t at_s) { return at_s % 70 == 0; }) == Seconds(0, 0));
    CHECK(align([](int64_t at_s) { return at_s >= 400; }, model::EntityRef{.name = "car"}) == Seconds(0, 0));
}

TEST_CASE_FIXTURE(OnsetMetrics, "a fault that only shows in host metrics has an onset") {
    CHECK(align_cpu(saturated_after(-720)) == Seconds(-720, -720));
    CHECK(align_cpu(saturated_after(-720), std::nullopt) == Seconds(-720, 0));
    CHECK(align_cpu(saturated_after(-210)) == Seconds(-210, -210));
    CHECK(align_cpu(saturated_after(400)) == Seconds(0, 400));
    CHECK(align_cpu([](int64_t at_s) { return at_s < -150 ? ABSENT : saturated_after(-60)(at_s); }) ==
          Seconds(-60, -60));
    const auto ramp = [](int64_t at_s) { return std::clamp(1 + static_cast<double>(at_s) / 1'000, 0.2, 1.0); };
    CHECK(align_cpu(ramp).first <= -600);
}

TEST_CASE_FIXTURE(OnsetMetrics, "harmless, short, chronic and past load, and that of another host, are no onset") {
    CHECK(align_cpu([](int64_t at_s) { return at_s > 200 ? 0.6 : 0.1; }) == Seconds(0, 0));
    CHECK(align_cpu([](int64_t at_s) { return at_s > 220 && at_s < 280 ? 1 : 0.2; }) == Seconds(0, 0));
    CHECK(align_cpu(saturated_after(-9'000)) == Seconds(0, 0));
    CHECK(align_cpu([](int64_t at_s) { return at_s > -600 && at_s < 0 ? 1 : 0.2; }) == Seconds(0, 0));
    CHECK(align_cpu(saturated_after(-720), host("db")) == Seconds(0, 0));
}

}  // namespace
}  // namespace belfry::insight
