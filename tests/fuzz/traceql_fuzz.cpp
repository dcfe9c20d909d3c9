// Any text: parsed without a crash, as a query for traces and as one for series; what parses prints to text that parses to
// the same print, and runs over a trace.
#include "base/clock.h"
#include "query/traceql/exec.h"
#include "query/traceql/parser.h"
#include "query/traceql/print.h"
#include "query/traceql/pushdown.h"
#include "query/traceql/series.h"

using namespace belfry;

namespace {

/// Three spans, one of them its own parent, with every kind of value.
const model::SpanBatch& trace() {
    static const model::SpanBatch batch = [] {
        model::SpanBatch out;
        const auto text = [](std::string_view value) {
            return model::AttributeValue{.kind = model::ValueKind::text, .text = value};
        };
        // an array of "a" and 1
        static constexpr std::string_view ARRAY("\x2a\x09\x0a\x03\x0a\x01\x61\x0a\x02\x18\x01", 11);
        out.attributes = {{"service.name", text("shop")},
                          {"a", {.kind = model::ValueKind::integer, .integer = INT64_MIN}},
                          {"b", {.kind = model::ValueKind::real, .real = -0.5}},
                          {"c", {.kind = model::ValueKind::boolean, .boolean = true}},
                          {"d", {.kind = model::ValueKind::array, .text = ARRAY}},
                          {"e", text("x")}};
        out.resources = {{.attributes = {0, 1}, .schema_url = {}}};
        out.scopes = {{}};
        out.events = {{.time_ns = 5, .name = "one", .attributes = {1, 5}},
                      {.time_ns = INT64_MAX, .name = "two", .attributes = {3, 2}}};
        for (uint8_t i = 1; i <= 3; ++i) {
            model::Span span;
            span.span_id[7] = i;
            span.parent_id[7] = i == 1 ? 0 : 2;
            span.start_ns = i == 3 ? INT64_MIN : i;
            span.end_ns = INT64_MAX;
            span.name = "work";
            span.attributes = {1, 5};
            span.events = {0, i == 2 ? 2U : 0U};
            out.spans.push_back(span);
        }
        return out;
    }();
    return batch;
}

/// Has that trace alone.
class OneTrace final : public query::TraceSource {
  public:
    Status find(query::Context&, const model::TraceId&, const Visit&) const override { return {}; }
    Status scan(query::Context&, const query::TraceScan&, const VisitNext& visit) const override {
        visit(trace());
        return {};
    }
    using Names = Result<std::vector<Seen>>;
    Names services(query::Context&, int64_t, int64_t) const override { return std::vector<Seen>(); }
    Names operations(query::Context&, std::string_view, int64_t, int64_t) const override { return std::vector<Seen>(); }
    Names keys(query::Context&, query::AttributeScope, int64_t, int64_t) const override { return std::vector<Seen>(); }
    Names values(query::Context&, query::AttributeScope, std::string_view, int64_t, int64_t) const override {
        return std::vector<Seen>();
    }
};

/// `parsed` is right: so is what it prints, but for parentheses that pass the limit on nesting.
template <typename Query>
void check_print(const Query& parsed, Result<Query> (*parse)(std::string_view text)) {
    const std::string printed = traceql::print(parsed);
    if (const auto again = parse(printed))
        INVARIANT(traceql::print(*again) == printed, "printing again changes nothing");
    else
        INVARIANT(again.error().message.find("more than") != std::string::npos ||
                      again.error().message.find("longer than") != std::string::npos,
                  "what was printed parses");
}

void run_series(std::string_view text) {
    const auto query = traceql::parse_series(text);
    if (!query) return;
    check_print(*query, traceql::parse_series);
    static query::Workers workers(0);
    query::Context context("default", {.memory_bytes_max = 64 << 20}, system_clock());
    query::Workspace space(context, workers);
    const query::Windows windows{.grid = {.start_ms = 1, .step_ms = 10, .count = 2}, .reference = {}, .range_ms = 10};
    const auto answer = traceql::run(OneTrace(), *query, {windows, 5}, space);
    if (answer) INVARIANT(answer->exemplars.size() == answer->series.size(), "each series has a list of exemplars");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t count) {
    const std::string_view text(reinterpret_cast<const char*>(bytes), count);
    static_cast<void>(traceql::parse_field(text));
    run_series(text);
    const auto query = traceql::parse(text);
    if (!query) return 0;
    check_print(*query, traceql::parse);
    static_cast<void>(traceql::conditions_of(*query));
    traceql::TraceView view(trace());
    const query::Budget budget({}, system_clock());
    static_cast<void>(traceql::run(*query, view, budget));
    return 0;
}
