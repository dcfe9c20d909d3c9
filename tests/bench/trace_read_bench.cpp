// Reads of a trace store as its users ask for them: searches and series in TraceQL, traces by id, everything whole. Wall time, best
// and median of several runs, and CPU time of the best. Arguments: spans (default 1,000,000), spans a second by the times that they
// carry (default 10,000), a directory to keep the store in for the next run.
// ONLY=text in the environment leaves out what has another name.
#include "base/clock.h"
#include "base/file.h"
#include "query/trace_store_source.h"
#include "query/traceql/parser.h"
#include "query/traceql/search.h"
#include "query/traceql/series.h"
#include "store/trace/trace_store.h"
#include "support/shop_spans.h"

#include <cstdio>
#include <filesystem>

#include <time.h>
#include <unistd.h>

using namespace belfry;

namespace {

constexpr int64_t START_MS = 1'790'000'000'000;
constexpr size_t RECORD_SPANS = 1'000;
constexpr int RUNS = 7;

double cpu_ms() {
    timespec t{};
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return static_cast<double>(t.tv_sec) * 1e3 + static_cast<double>(t.tv_nsec) / 1e6;
}

void check(const Status& done) {
    if (done) return;
    std::printf("%s\n", done.error().message.c_str());
    std::exit(1);
}

/// `run` gives how many rows it has found.
template <typename T>
void measure(std::string_view what, const T& run) {
    const char* const only = std::getenv("ONLY");
    if (only != nullptr && what.find(only) == std::string_view::npos) return;
    struct Run {
        double wall_ms = 0;
        double cpu_ms = 0;
    };
    std::vector<Run> runs;
    size_t rows = 0;
    for (int i = 0; i < RUNS; ++i) {
        const double cpu = cpu_ms();
        const int64_t start_ns = system_clock().monotonic_ns();
        rows = run();
        runs.push_back({static_cast<double>(system_clock().monotonic_ns() - start_ns) / 1e6, cpu_ms() - cpu});
    }
    std::sort(runs.begin(), runs.end(), [](const Run& a, const Run& b) { return a.wall_ms < b.wall_ms; });
    std::printf("%-78s %8zu rows %8.1f ms (median %.1f), CPU %.1f ms\n", std::string(what).c_str(), rows,
                runs[0].wall_ms, runs[RUNS / 2].wall_ms, runs[0].cpu_ms);
    std::fflush(stdout);
}

void fill(store::TraceStore& store, ManualClock& clock, size_t spans, size_t spans_a_second) {
    tests::ShopSpans shop(1);
    const size_t seal_spans = 500'000;
    for (size_t done = 0; done < spans; done += RECORD_SPANS) {
        check(store.apply("default", shop.make(RECORD_SPANS, clock.now_ns()), done / RECORD_SPANS));
        clock.advance_ms(static_cast<int64_t>(RECORD_SPANS * 1'000 / spans_a_second));
        if ((done + RECORD_SPANS) % seal_spans == 0) check(store.seal());
    }
    check(store.compact());
}

}  // namespace

int main(int argc, char** argv) {
    const size_t spans = argc > 1 ? std::stoul(argv[1]) : 1'000'000;
    const size_t spans_a_second = argc > 2 ? std::stoul(argv[2]) : 10'000;
    const bool kept = argc > 3;
    const std::string directory =
        kept ? argv[3]
             : fmt::format("{}/belfry-trace-read-{}", std::filesystem::temp_directory_path().string(), getpid());
    ManualClock clock(START_MS);
    auto store = *store::TraceStore::open(real_file_system(), clock, {directory, {}, {}});
    if (store->status().stored_spans == 0) fill(*store, clock, spans, spans_a_second);
    std::printf("%llu spans of %zu s, %.1f B each\n", static_cast<unsigned long long>(store->status().stored_spans),
                spans / spans_a_second,
                static_cast<double>(store->status().disk_bytes) / static_cast<double>(store->status().stored_spans));

    const query::TraceStoreSource source(*store, [] {});
    const query::BudgetLimits no_limits{.samples_max = 0, .series_max = 0, .memory_bytes_max = 0, .wall_ms_max = 0};
    const int64_t end_ms = START_MS + static_cast<int64_t>(spans * 1'000 / spans_a_second) + 60'000;
    // what pages look at: lists of traces at the services, heat maps at the times
    const model::SpanNeeds times{.ids = false, .events = false, .keys = std::vector<std::string>()};
    for (const std::string_view text : {"{}", "{ duration > 1s }", "{ duration > 100ms }", "{ status = error }",
                                        R"({ resource.service.name = "payment" && span.user.id = "u-4711" })"}) {
        const auto query = traceql::parse(text);
        const auto search = [&](std::string_view what, size_t limit, const model::SpanNeeds& needs) {
            measure(fmt::format("{}, {}", text, what), [&] {
                query::Context context("default", no_limits, system_clock());
                size_t traces = 0;
                check(traceql::search(source, *query, {0, INT64_MAX, needs}, context, [&](const traceql::Match& match) {
                    (void)match.trace.duration_ns();
                    return ++traces < limit;
                }));
                return traces;
            });
        };
        search("newest 20", 20, traceql::only_services());
        search("newest 20, whole", 20, {});
        search("all, their times", SIZE_MAX, times);
        search("all, their services", SIZE_MAX, traceql::only_services());
        search("all, whole", SIZE_MAX, {});
    }
    const query::Windows minutes{
        .grid = {.start_ms = START_MS, .step_ms = 60'000, .count = static_cast<size_t>((end_ms - START_MS) / 60'000)},
        .reference = {},
        .range_ms = 60'000};
    query::Workers alone(0);
    for (const std::string_view text :
         {"{} | rate()", "{ duration > 1s } | rate()", "{ status = error } | rate() by(resource.service.name)",
          "{} | rate() by(resource.service.name)", "{} | quantile_over_time(duration, 0.99) by(name)",
          "{ nestedSetParent < 0 } | rate()"}) {
        const auto query = traceql::parse_series(text);
        measure(text, [&] {
            query::Context context("default", no_limits, system_clock());
            query::Workspace space(context, alone);
            const auto answer = traceql::run(source, *query, {minutes, 100}, space);
            check(answer ? Status() : answer.error());
            return answer->series.size();
        });
    }
    measure("every trace, whole", [&] {
        size_t traces = 0;
        check(
            store->scan("default", {0, INT64_MAX, {}}, nullptr, [&](const model::SpanBatch&) { return ++traces > 0; }));
        return traces;
    });
    std::vector<model::TraceId> ids;
    size_t passed = 0;
    check(store->scan("default", {.from_ns = 0, .to_ns = INT64_MAX, .needs = times}, nullptr,
                      [&](const model::SpanBatch& trace) {
                          if (++passed % 997 == 0) ids.push_back(trace.spans[0].trace_id);
                          return true;
                      }));
    measure(fmt::format("{} traces by id", ids.size()), [&] {
        size_t found = 0;
        for (const model::TraceId& id : ids)
            check(store->find("default", id, nullptr, [&](const model::SpanBatch& t) { found += t.spans.size(); }));
        return found;
    });
    store.reset();
    if (!kept) std::filesystem::remove_all(directory);
}
