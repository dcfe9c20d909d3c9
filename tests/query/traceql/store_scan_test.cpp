// A store reads only what a query looks at, and single spans where traces do not matter. The answers must be those of
// everything read whole.
#include "query/trace_store_source.h"
#include "query/traceql/parser.h"
#include "query/traceql/print.h"
#include "query/traceql/search.h"
#include "query/traceql/series.h"
#include "support/shop_spans.h"
#include "support/temp_dir.h"
#include "support/trace_store_model.h"

#include <doctest/doctest.h>

namespace belfry::traceql {
namespace {

constexpr int64_t NOW_MS = 1'790'000'000'000;

/// Asks the store for all that it has, whatever the query needs.
class WholeTraces final : public query::TraceSource {
  public:
    explicit WholeTraces(const query::TraceSource& source) : source_(source) {}

    Status find(query::Context& context, const model::TraceId& id, const Visit& visit) const override {
        return source_.find(context, id, visit);
    }
    Status scan(query::Context& context, const query::TraceScan& scan, const VisitNext& visit) const override {
        query::Context one_thread(context.tenant(), query::background_limits({}), system_clock());
        return source_.scan(one_thread, {.from_ns = scan.from_ns, .to_ns = scan.to_ns}, visit);
    }
    using Names = Result<std::vector<Seen>>;
    Names services(query::Context&, int64_t, int64_t) const override { return std::vector<Seen>(); }
    Names operations(query::Context&, std::string_view, int64_t, int64_t) const override { return std::vector<Seen>(); }
    Names keys(query::Context&, query::AttributeScope, int64_t, int64_t) const override { return std::vector<Seen>(); }
    Names values(query::Context&, query::AttributeScope, std::string_view, int64_t, int64_t) const override {
        return std::vector<Seen>();
    }

  private:
    const query::TraceSource& source_;
};

constexpr std::string_view SERIES[] = {
    "{} | rate()",
    "{} | count_over_time() by(resource.service.name, instrumentation.key1)",
    "{ .key1 !~ \"value[12]\" } | sum_over_time(duration) by(resource.service.name)",
    "({ name =~ \".*1\" } | rate()) + ({ name !~ \".*1\" } | rate())",
    "({ name =~ \".*1\" } | rate()) + ({ name =~ \".*2\" } | rate())",
    "{ status = error } | rate() by(resource.service.name)",
    "{ .key1 = \"value3\" || span.key2 > 1 } | count_over_time() by(span.key1, name)",
    "{ span.key3 = true && kind = server } | count_over_time()",
    "{ instrumentation.key1 != nil && duration > 200ms } | count_over_time() by(kind)",
    "{ event.key1 != nil } | count_over_time() by(resource.key2)",
    "{ nestedSetParent < 0 } | count_over_time() by(rootServiceName)",
    "{ parent.key1 != nil } | count_over_time() by(.key1)",
    "{} | max_over_time(span.key1) by(span.key4)",
    "{ name =~ \"operation[1-4]\" } | sum_over_time(duration)",
    "{} | quantile_over_time(duration, 0.5, 0.9) by(status)",
    "{} | histogram_over_time(duration)",
    "({ status = error } | rate()) / ({} | rate())",
    "{ kind = client } > { status = ok } | rate()",
    "{ traceDuration > 1s } | rate() with(sample=0.5)",
    "{ status = ok } | rate() with(span_sample=0.5)",
    "{} | compare({ status = error })",
};
constexpr std::string_view SEARCHES[] = {
    "{}",
    "{ .key1 =~ \".*lue[1-3]\" }",
    "{ span.key2 !~ \"value1.*\" && name =~ \"(?i)OPERATION[1-5]\" }",
    "{ resource.service.name =~ \"service1|service2\" } !> { event.key1 =~ \"val.*\" }",
    "{ status = error || span.key3 = true }",
    "{ status = error && .key1 = \"value3\" }",
    "{ resource.service.name = \"service1\" && duration > 500ms }",
    "{ event.key1 != nil } && { link.key2 != nil }",
    "{ kind = server } >> { span.key1 > 0 }",
    "{ status = error } | count() > 1 | select(span.key2)",
};

/// A line a series; numbers to ten digits, for the order of a sum may differ.
std::string answer_of(const query::TraceSource& source, std::string_view text) {
    const auto query = parse_series(text);
    REQUIRE_MESSAGE(query.ok(), text);
    query::Context context("default", {}, system_clock());
    query::Workers alone(0);
    query::Workspace space(context, alone);
    const query::Windows windows{
        .grid = {.start_ms = NOW_MS, .step_ms = 30'000, .count = 12}, .reference = {}, .range_ms = 60'000};
    const auto answer = run(source, *query, {windows, 0}, space);
    REQUIRE_MESSAGE(answer.ok(), text);
    std::string out;
    for (const query::ResultSeries& series : answer->series) {
        out += "\n";
        for (const model::Label& label : series.labels.view())
            out += fmt::format("{}={} ", label.name, label.value);
        for (const double value : series.samples.values)
            out += fmt::format("{:.10g} ", value);
    }
    return out;
}

std::string found_by(const query::TraceSource& source, std::string_view text) {
    const auto query = parse(text);
    REQUIRE_MESSAGE(query.ok(), text);
    query::Context context("default", {}, system_clock());
    std::string out;
    const Status done = search(source, *query, {NOW_MS * 1'000'000, INT64_MAX}, context, [&](const Match& match) {
        for (const SetOfSpans& set : match.sets)
            for (const uint32_t span : set.spans)
                out += "\n" + tests::describe(match.trace.batch(), match.trace.batch().spans[span]);
        return true;
    });
    REQUIRE(done.ok());
    return out;
}

}  // namespace

TEST_CASE("what a store leaves out of its answer to a query changes nothing") {
    for (uint64_t seed = 1; seed <= 2; ++seed) {
        CAPTURE(seed);
        const tests::TempDir dir;
        ManualClock clock(NOW_MS);
        tests::TraceStoreModel model(seed);
        const auto store = store::TraceStore::open(real_file_system(), clock, {dir.path(), {}, {}}).value();
        const query::TraceStoreSource source(*store, [] {});
        const WholeTraces whole(source);
        for (int step = 0; step < 4; ++step) {  // in memory; in files; in both, with traces that are in several
            CAPTURE(step);
            for (int i = 0; i < 8; ++i) {
                model.write(clock.now_ms());
                clock.advance_ms(5'000);
            }
            model.replay(*store);
            for (const std::string_view text : SERIES) {
                CAPTURE(text);
                const std::string wanted = answer_of(whole, text);
                CHECK(answer_of(source, text) == wanted);
            }
            for (const std::string_view text : SEARCHES) {
                CAPTURE(text);
                CHECK(found_by(source, text) == found_by(whole, text));
            }
            REQUIRE((step == 1 ? store->compact() : store->seal()).ok());
        }
    }
}

TEST_CASE("parallel scan: TraceQL gives the answers of whole traces that one thread reads") {
    for (uint64_t seed = 3; seed <= 4; ++seed) {
        CAPTURE(seed);
        const tests::TempDir dir;
        ManualClock clock(NOW_MS);
        tests::TraceStoreModel model(seed);
        model.late_ms = 20'000;
        store::TraceStoreConfig config;
        if (seed == 4) config.retention_rules = {{.service = "service1", .keep_ms = 100'000}};
        const auto store = store::TraceStore::open(real_file_system(), clock, {dir.path(), config, {}}).value();
        for (int i = 0; i < 62; ++i) {
            model.write(clock.now_ms());
            clock.advance_ms(5'000);
            model.replay(*store);
            if (i % 4 == 3) REQUIRE(store->seal().ok());
        }
        const query::TraceStoreSource source(*store, [] {});
        const WholeTraces whole(source);
        for (const std::string_view text : SERIES)
            CHECK_MESSAGE(answer_of(source, text) == answer_of(whole, text), text);
        for (const std::string_view text : SEARCHES)
            CHECK_MESSAGE(found_by(source, text) == found_by(whole, text), text);
    }
}

TEST_CASE("parallel scan: spans of large blocks are counted in the windows in which they start") {
    const tests::TempDir dir;
    ManualClock clock(NOW_MS);
    const auto store = store::TraceStore::open(real_file_system(), clock, {dir.path(), {}, {}}).value();
    tests::ShopSpans shop(5);
    std::mt19937_64 random(5);
    std::array<int, 12> counts{};
    for (uint64_t file = 0; file < 8; ++file) {
        model::SpanBatch batch = shop.make(file % 3 == 0 ? 2'200 : 200, NOW_MS * 1'000'000);
        for (model::Span& span : batch.spans) {  // at the edges of windows, a nanosecond off, and out of the range
            const int64_t edge = static_cast<int64_t>(2 * file + random() % 2) - 3;
            const int64_t after_ns = edge * 30'000'000'000 + static_cast<int64_t>(random() % 3) - 1;
            span.start_ns = NOW_MS * 1'000'000 + after_ns;
            span.end_ns = span.start_ns + 1'000'000;
            for (int64_t step = 0; step < std::ssize(counts); ++step)
                if (after_ns > (step - 2) * 30'000'000'000 && after_ns <= step * 30'000'000'000) ++counts[step];
        }
        REQUIRE(store->apply("default", batch, file).ok());
        REQUIRE(store->seal().ok());
    }
    const query::TraceStoreSource source(*store, [] {});
    std::string expected;
    for (const int count : counts)
        expected += fmt::format(" {}", count);
    CHECK(answer_of(source, "{} | count_over_time()").ends_with(expected + " "));
    for (const char* text : {"{} | rate() by(resource.service.name)", "{} | rate() by(name, span.url.scheme)",
                             "{ span.url.path =~ `.*7/op.*` } | count_over_time() by(resource.host.name)"})
        CHECK_MESSAGE(answer_of(source, text) == answer_of(WholeTraces(source), text), text);
}

}  // namespace belfry::traceql
