#include "query/context.h"

#include "query/logql/parser.h"
#include "query/logql/search.h"
#include "query/logql/series.h"
#include "query/traceql/parser.h"
#include "query/traceql/search.h"
#include "query/traceql/series.h"
#include "support/shop_spans.h"
#include "support/stored_sources.h"

#include <doctest/doctest.h>

namespace belfry::query {
namespace {

constexpr int64_t STORED_MS = tests::StoredSources::NOW_MS - 60'000;
constexpr int64_t STORED_NS = STORED_MS * 1'000'000;
constexpr Grid AFTER_STORED{.start_ms = STORED_MS + 60'000, .step_ms = 60'000, .count = 1};

/// Flushed spans, log lines and a blob of the tenant `acme`.
struct FilledSources : tests::StoredSources {
    model::TraceId trace_id{};

    FilledSources() {
        tests::ShopSpans shop(1);
        const model::SpanBatch& spans = shop.make(200, STORED_NS);
        trace_id = spans.spans[0].trace_id;
        REQUIRE(trace_store->apply("acme", spans, 0).ok());
        REQUIRE(trace_store->seal().ok());

        const auto lines = std::make_shared<model::LogLines>();
        lines->tenant = "acme";
        for (uint32_t i = 0; i < 200; ++i) {
            const model::Labels stream{{"app", "shop"}, {"pod", std::to_string(i)}};
            lines->streams.push_back({lines->texts.emplace_back(stream.bytes()), i, 1});
            lines->lines.push_back({STORED_NS + i + 1, lines->texts.emplace_back(fmt::format("took={}", i))});
        }
        REQUIRE(log_store->apply(lines, 0).ok());
        REQUIRE(log_store->seal().ok());

        model::Blob blob;
        blob.key = "cart";
        blob.trace_id = trace_id;
        blob.time_ms = STORED_MS;
        blob.content = std::string(10'000, 'x');
        REQUIRE(blob_store->apply(codec::encode_blob_record("acme", blob), 0).ok());
    }
};

/// Returns how many results it found.
struct SourceRead {
    std::string name;
    std::function<Result<size_t>(Context& context)> run;
};
using SourceReads = std::vector<SourceRead>;

template <typename T>
Result<size_t> size_of(const Result<std::vector<T>>& found) {
    if (!found) return found.error();
    return found->size();
}

SourceReads metric_reads(const FilledSources& f) {
    const model::Matchers up = {model::Matcher::make(model::Matcher::Op::equal, "__name__", "up").value()};
    const model::TimeRange range{0, INT64_MAX};
    const LabelQuery all{.range = range, .selectors = {up}};
    return {
        {"select",
         [=, &f](Context& c) -> Result<size_t> { return TRY(f.metrics.select(c, up, range))->series().size(); }},
        {"select_for",
         [=, &f](Context& c) -> Result<size_t> {
             return TRY(f.metrics.select_for(c, up, range, {}))->series().size();
         }},
        {"label_names", [=, &f](Context& c) { return size_of(f.metrics.label_names(c, all)); }},
        {"label_values", [=, &f](Context& c) { return size_of(f.metrics.label_values(c, "job", all)); }},
        {"series", [=, &f](Context& c) { return size_of(f.metrics.series(c, all)); }},
        {"exemplars", [=, &f](Context& c) { return size_of(f.exemplars.query(c, up, range)); }},
    };
}

Result<size_t> search_logs(const FilledSources& f, Context& context) {
    const logql::Query parsed = TRY(logql::parse(R"({app="shop"} |= "took")"));
    size_t count = 0;
    TRY(logql::find_lines(f.logs, *parsed.lines(), {0, INT64_MAX, 1'000}, context,
                          [&](const logql::Entry&) { ++count; }));
    return count;
}

Result<size_t> log_metrics(const FilledSources& f, Context& context) {
    const logql::Query parsed = TRY(logql::parse(R"(sum_over_time({app="shop"} | logfmt | unwrap took [5m]))"));
    Workers alone(0);
    Workspace space(context, alone);
    return TRY(logql::run(f.logs, *parsed.series(), {AFTER_STORED, true}, space)).series.size();
}

Result<size_t> search_traces(const FilledSources& f, Context& context) {
    const traceql::Query parsed = TRY(traceql::parse("{}"));
    size_t count = 0;
    TRY(traceql::search(f.traces, parsed, {0, INT64_MAX}, context, [&](const traceql::Match&) { return ++count > 0; }));
    return count;
}

Result<size_t> find_trace(const FilledSources& f, Context& context) {
    size_t count = 0;
    TRY(f.traces.find(context, f.trace_id, [&](const model::SpanBatch& trace) { count = trace.spans.size(); }));
    return count;
}

Result<size_t> trace_metrics(const FilledSources& f, Context& context) {
    const auto parsed = TRY(traceql::parse_series("{} | count_over_time() by(name)"));
    Workers alone(0);
    Workspace space(context, alone);
    const Windows windows{.grid = AFTER_STORED, .reference = {}, .range_ms = 300'000};
    return TRY(traceql::run(f.traces, parsed, {windows, 0}, space)).series.size();
}

Result<size_t> read_blobs(const FilledSources& f, Context& context, bool by_key) {
    size_t count = 0;
    const auto visit = [&](const codec::BlobRecord&) {
        ++count;
        return Status();
    };
    const Status read = by_key ? f.blobs.find(context, "cart", visit) : f.blobs.of_trace(context, f.trace_id, visit);
    if (!read && read.error().code != Code::not_found) return read.error();
    return count;
}

/// Together they call every method of the sources of logs, traces and blobs.
SourceReads stored_reads(const FilledSources& f) {
    const LogScan all{0, INT64_MAX, {}, {}};
    constexpr AttributeScope ANY = AttributeScope::any;
    return {
        {"log search", [&f](Context& c) { return search_logs(f, c); }},
        {"log metrics", [&f](Context& c) { return log_metrics(f, c); }},
        {"log streams", [=, &f](Context& c) { return size_of(f.logs.streams(c, all)); }},
        {"log volumes", [=, &f](Context& c) { return size_of(f.logs.volumes(c, all)); }},
        {"trace search", [&f](Context& c) { return search_traces(f, c); }},
        {"trace by ID", [&f](Context& c) { return find_trace(f, c); }},
        {"trace metrics", [&f](Context& c) { return trace_metrics(f, c); }},
        {"services", [&f](Context& c) { return size_of(f.traces.services(c, 0, INT64_MAX)); }},
        {"operations", [&f](Context& c) { return size_of(f.traces.operations(c, "", 0, INT64_MAX)); }},
        {"attribute keys", [&f](Context& c) { return size_of(f.traces.keys(c, ANY, 0, INT64_MAX)); }},
        {"attribute values",
         [&f](Context& c) { return size_of(f.traces.values(c, ANY, "service.name", 0, INT64_MAX)); }},
        {"blob by key", [&f](Context& c) { return read_blobs(f, c, true); }},
        {"blobs of a trace", [&f](Context& c) { return read_blobs(f, c, false); }},
    };
}

std::string outcome_of(const Result<size_t>& result) {
    if (!result) return result.error().message;
    return *result > 0 ? "found" : "empty";
}

TEST_CASE("every source method fails when the client has disconnected") {
    const FilledSources f;
    for (const SourceReads& reads : {metric_reads(f), stored_reads(f)})
        for (const SourceRead& read : reads) {
            CAPTURE(read.name);
            const auto disconnected = std::make_shared<std::atomic<bool>>(false);
            Context context("acme", {}, f.clock, {.disconnected = disconnected, .warnings = nullptr});
            CHECK(read.run(context).ok());
            *disconnected = true;
            CHECK(outcome_of(read.run(context)) == "the query was canceled");
        }
}

TEST_CASE("sources read only the tenant of the context") {
    const FilledSources f;
    for (const SourceRead& read : stored_reads(f)) {
        CAPTURE(read.name);
        Context own("acme", {}, f.clock);
        CHECK(outcome_of(read.run(own)) == "found");
        Context other("default", {}, f.clock);
        CHECK(outcome_of(read.run(other)) == "empty");
    }
}

TEST_CASE("queries of logs, traces and blobs obey the memory limits and release their memory") {
    const FilledSources f;
    const auto pool = std::make_shared<MemoryPool>(100 << 20);
    for (const SourceRead& read : stored_reads(f)) {
        CAPTURE(read.name);
        {
            Context small("acme", {.memory_bytes_max = 1'000}, f.clock);
            CHECK(outcome_of(read.run(small)).find("(query.memory_bytes_max)") != std::string::npos);

            Context busy("acme", {.all_memory = pool}, f.clock);
            REQUIRE(busy.charge_memory(pool->bytes_max() - 1'000).ok());
            Context crowded_out("acme", {.all_memory = pool}, f.clock);
            CHECK(outcome_of(read.run(crowded_out)).find("shared memory limit") != std::string::npos);
        }
        CHECK(pool->used() == 0);
    }
}

TEST_CASE("the error of the read limit names what was read") {
    const FilledSources f;
    const auto error_of = [&](auto read) {
        Context context("acme", {.samples_max = 5}, f.clock);
        return outcome_of(read(f, context));
    };
    CHECK(error_of(search_logs).starts_with("the query reads more than 5 log lines."));
    CHECK(error_of(search_traces).starts_with("the query reads more than 5 spans."));
    CHECK(error_of(trace_metrics).starts_with("the query reads more than 5 spans."));
}

}  // namespace
}  // namespace belfry::query
