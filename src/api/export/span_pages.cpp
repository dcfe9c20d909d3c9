// A page has the spans that start in one time window, whose length adapts to the span rate. A cursor over traces would miss
// those that receive another span during the export. Windows ascend, so that an import sees deployments in their order.
#include "api/export/pages.h"
#include "api/otlp_json.h"

namespace belfry::api {
namespace {

constexpr size_t SPAN_PAGE_BYTES_MAX = 16 << 20;  // several blocks, because those at a window's edge are decoded twice
constexpr size_t SPANS_PER_SLICE = 100;           // a line can end inside a large trace

class OtlpLineWriter {
  public:
    explicit OtlpLineWriter(std::string& out) : out_(out) {}

    void add(const model::SpanBatch& trace, ExportRange window) {
        slice_ = trace;
        slice_.spans.clear();
        for (const model::Span& span : trace.spans) {
            if (span.start_ns >= window.from_ns && span.start_ns < window.to_ns) slice_.spans.push_back(span);
            if (slice_.spans.size() == SPANS_PER_SLICE) write_slice();
        }
        if (!slice_.spans.empty()) write_slice();
    }
    void end_line() {
        if (json_.text().empty()) return;
        out_.append(json_.end_array().end_object().text()).push_back('\n');
        json_ = {};
    }

  private:
    void write_slice() {
        if (json_.text().empty()) json_.begin_object().key("resourceSpans").begin_array();
        append_resource_spans(json_, slice_, OtlpJson::standard);
        slice_.spans.clear();
        if (json_.text().size() >= EXPORT_LINE_BYTES) end_line();
    }

    std::string& out_;  // outlives this
    JsonWriter json_;
    model::SpanBatch slice_;
};

class SpanPages {
  public:
    SpanPages(const query::TraceSource& source, ExportRange range) : source_(source), remaining_(range) {}

    Result<bool> operator()(query::Context& context, std::string& page) {
        if (!std::exchange(has_begun_, true)) TRY(skip_empty_time(context));
        const ExportRange window = remaining_.first(window_ns_);
        const auto must_split = [&] { return page.size() > SPAN_PAGE_BYTES_MAX && window_ns_ > 1; };
        OtlpLineWriter writer(page);
        Status charged;
        TRY(source_.scan(context, {.from_ns = window.from_ns, .to_ns = window.to_ns},
                         [&](const model::SpanBatch& trace) {
                             const size_t before = page.size();
                             writer.add(trace, window);
                             charged = context.charge_memory(page.size() - before);
                             return charged.ok() && !must_split();
                         }));
        TRY(std::move(charged));
        if (must_split()) {
            page.clear();
            window_ns_ = std::max<int64_t>((window.to_ns - window.from_ns) / 8, 1);
            return true;
        }
        writer.end_line();
        remaining_.from_ns = window.to_ns;
        if (page.size() < SPAN_PAGE_BYTES_MAX / 3) window_ns_ = std::min(window_ns_, INT64_MAX / 2) * 2;
        return !remaining_.empty();
    }

  private:
    /// Bisects for the oldest span, which is cheaper than discarding the pages of windows that are years too long.
    Status skip_empty_time(query::Context& context) {
        for (int64_t to_ns = remaining_.to_ns; to_ns - remaining_.from_ns > window_ns_;) {
            const int64_t middle_ns = remaining_.from_ns + (to_ns - remaining_.from_ns) / 2;
            bool has_spans = false;
            const model::TraceScan scan{.from_ns = remaining_.from_ns,
                                        .to_ns = middle_ns,
                                        .needs = {.events = false, .keys = std::vector<std::string>()}};
            TRY(source_.scan(context, scan, [&](const model::SpanBatch&) {
                has_spans = true;
                return false;
            }));
            (has_spans ? to_ns : remaining_.from_ns) = middle_ns;
        }
        return {};
    }

    const query::TraceSource& source_;  // outlives this
    ExportRange remaining_;
    int64_t window_ns_ = 1'000'000'000;
    bool has_begun_ = false;
};

}  // namespace

ExportPages span_pages(const query::TraceSource& source, ExportRange range) {
    return SpanPages(source, range);
}

}  // namespace belfry::api
