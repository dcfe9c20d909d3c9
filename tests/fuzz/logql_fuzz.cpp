// Any text: parsed without a crash; what parses prints to text that parses to the same print, and runs over three lines.
#include "base/clock.h"
#include "query/logql/parser.h"
#include "query/logql/print.h"
#include "query/logql/search.h"
#include "query/logql/series.h"

using namespace belfry;

namespace {

/// A line of JSON, one of logfmt, and one of neither, whatever is asked for.
class ThreeLines final : public query::LogSource {
  public:
    Status scan(query::Context&, const query::LogScan&, query::LogOrder, const Visit& visit) const override {
        static constexpr std::string_view TEXTS[] = {R"({"a":{"b":1},"level":"error","x":"2s","t":[1,"\ud83d\ude00"]})",
                                                     R"(level=info took=1.5ms size=20MB msg="a \"b\"" 10.0.0.1)",
                                                     "\xff plain {\x1B[31m"};
        static const model::Labels STREAM{{"app", "shop"}, {"level", "x"}};
        const model::Label metadata[] = {{"level", "warn"}, {"trace_id", "1"}};
        int64_t time_ns = 0;
        for (const std::string_view text : TEXTS)
            if (!visit({STREAM, ++time_ns, text, metadata})) break;
        return {};
    }
    Status measure(query::Context&, const query::LogScan&, const VisitExtent&) const override { return {}; }
    Result<std::vector<model::Labels>> streams(query::Context&, const query::LogScan&) const override {
        return std::vector<model::Labels>();
    }
    Result<std::vector<query::LogVolume>> volumes(query::Context&, const query::LogScan&) const override {
        return std::vector<query::LogVolume>();
    }
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t count) {
    const std::string_view text(reinterpret_cast<const char*>(bytes), count);
    const auto query = logql::parse(text);
    if (!query) return 0;
    const std::string printed = logql::print(*query);
    if (const auto again = logql::parse(printed))
        INVARIANT(logql::print(*again) == printed, "printing again changes nothing");
    else
        INVARIANT(again.error().message.find("more than") != std::string::npos, "what was printed parses");

    static query::Workers workers(0);
    query::Context context("default", {.memory_bytes_max = 64 << 20}, system_clock());
    if (const logql::LineQuery* lines = query->lines()) {
        std::string labels;
        static_cast<void>(logql::find_lines(ThreeLines(), *lines, {0, 10}, context,
                                            [&](const logql::Entry& entry) { entry.append_labels(labels); }));
        return 0;
    }
    query::Workspace space(context, workers);
    const logql::SeriesRequest request{{.start_ms = 1, .step_ms = 1, .count = 2}, false};
    static_cast<void>(logql::run(ThreeLines(), *query->series(), request, space));
    return 0;
}
