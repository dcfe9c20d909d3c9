#pragma once

#include "insight/collector.h"
#include "query/promql/parser.h"
#include "support/memory_logs.h"
#include "support/memory_source.h"
#include "support/memory_traces.h"

#include <doctest/doctest.h>

namespace belfry::test {

/// Runs the collectors of metrics and events over 20 minutes of baseline and 10 minutes of incident.
struct MetricFindings {
    static constexpr int64_t START_MS = 1'800'000'000'000;
    static constexpr insight::Windows WINDOWS{START_MS, START_MS + 600'000, START_MS - 1'200'000, START_MS};
    static constexpr double ABSENT = -1;
    /// By the seconds since the start of the incident.
    using Values = std::function<double(int64_t)>;
    using Collect = std::function<Status(const insight::CollectorInput&, query::Context&, insight::Findings&)>;

    /// The values of a counter are rates. Samples continue after the end of the incident.
    void add(const std::string& selector, const Values& values) {
        model::LabelsBuilder builder;
        for (const model::Matcher& matcher : promql::parse_selector(selector).value())
            builder.set(matcher.name(), matcher.value());
        const model::Labels labels = builder.build();
        const std::string_view name = labels.view().metric_name();
        const bool is_counter = name.ends_with("_total") || name.ends_with("_sum") || name.ends_with("seconds_count");
        model::SampleColumns samples;
        double total = 0;
        for (int64_t at_s = -1200; at_s <= 1200; at_s += interval_s) {
            const double value = values(at_s);
            total = value == ABSENT ? 0 : total + value * static_cast<double>(interval_s);
            if (value == ABSENT) continue;
            samples.times_ms.push_back(START_MS + at_s * 1000);
            samples.values.push_back(is_counter ? total : value);
        }
        metrics.add(labels, std::move(samples));
    }

    void add(const std::string& selector, double before, double during) {
        add(selector, [=](int64_t at_s) { return at_s > 0 ? during : before; });
    }

    /// The sentences of the findings that are not noise, a line each.
    std::string collect(const Collect& collector) {
        const entity::Sources sources{metrics, logs, traces};
        query::Context context(model::DEFAULT_TENANT, {}, clock);
        entity::ScanResult scan{entity::Observations(1000, WINDOWS.end_ms)};
        entity::scan_metrics(sources, context, {WINDOWS.baseline_start_ms, WINDOWS.end_ms}, scan).value();
        const entity::Snapshot entities(std::move(scan));
        found = {};
        collector({clock, sources, engine, workers, entities, WINDOWS}, context, found).value();
        std::erase_if(found.all, [](const insight::Finding& one) { return one.strength < 0.3; });
        std::string out;
        for (const insight::Finding& finding : found.all)
            out += (out.empty() ? "" : "\n") + finding.summary;
        return out;
    }

    /// The result of a finding's query at the end of the incident.
    doctest::Approx evidence(size_t finding = 0, size_t index = 0) {
        const std::string& text = found.all.at(finding).evidence.at(index).query;
        query::Context context(model::DEFAULT_TENANT, {}, clock);
        const promql::QueryResult result = engine.run_instant(text, WINDOWS.end_ms, {}, context).value();
        REQUIRE_MESSAGE(result.series.size() == 1, text);
        return doctest::Approx(result.series.front().samples.values.front());
    }

    int64_t interval_s = 30;
    ManualClock clock{WINDOWS.end_ms};
    MemorySource metrics;
    MemoryLogs logs;
    MemoryTraces traces;
    query::Workers workers{0};
    promql::Engine engine{metrics, workers};
    insight::Findings found;
};

}  // namespace belfry::test
