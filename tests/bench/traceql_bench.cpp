// Series of spans: what a query costs a span when the traces are in memory. CPU time, so other programs do not count.
#include "base/clock.h"
#include "base/cpu_time.h"
#include "query/traceql/parser.h"
#include "query/traceql/series.h"
#include "support/shop_spans.h"

#include <cstdio>

using namespace belfry;

namespace {

class Traces final : public query::TraceSource {
  public:
    explicit Traces(size_t count) {
        for (size_t i = 0; i < count; ++i)
            traces_.push_back(shop_.make(10, static_cast<int64_t>(i) * 3'600'000'000));
    }
    Status find(query::Context&, const model::TraceId&, const Visit&) const override { return {}; }
    Status scan(query::Context&, const query::TraceScan&, const VisitNext& visit) const override {
        for (const model::SpanBatch& trace : traces_)
            if (!visit(trace)) break;
        return {};
    }
    using Names = Result<std::vector<Seen>>;
    Names services(query::Context&, int64_t, int64_t) const override { return std::vector<Seen>(); }
    Names operations(query::Context&, std::string_view, int64_t, int64_t) const override { return std::vector<Seen>(); }
    Names keys(query::Context&, query::AttributeScope, int64_t, int64_t) const override { return std::vector<Seen>(); }
    Names values(query::Context&, query::AttributeScope, std::string_view, int64_t, int64_t) const override {
        return std::vector<Seen>();
    }
    [[nodiscard]] size_t spans() const {
        size_t out = 0;
        for (const model::SpanBatch& trace : traces_)
            out += trace.spans.size();
        return out;
    }

  private:
    tests::ShopSpans shop_{1};
    std::vector<model::SpanBatch> traces_;
};

}  // namespace

int main() {
    const Traces traces(10'000);
    query::Workers alone(0);
    const query::Windows hour{
        .grid = {.start_ms = 0, .step_ms = 60'000, .count = 61}, .reference = {}, .range_ms = 60'000};
    for (const std::string_view text :
         {"{} | rate()", "{ status = error } | rate()", "{} | rate() by(resource.service.name)",
          "{} | quantile_over_time(duration, 0.5, 0.99) by(resource.service.name, name)",
          "({ status = error } | rate()) / ({} | rate())", "{} | compare({ status = error })"}) {
        const auto query = traceql::parse_series(text);
        query::Context context("default", {}, system_clock());
        query::Workspace space(context, alone);
        const int64_t start_ns = thread_cpu_ns();
        const auto answer = traceql::run(traces, *query, {hour, 100}, space);
        const auto ns = static_cast<double>(thread_cpu_ns() - start_ns);
        std::printf("%-78s %8.1f ns/span %6zu series\n", std::string(text).c_str(),
                    ns / static_cast<double>(traces.spans()), answer ? answer->series.size() : 0);
    }
}
