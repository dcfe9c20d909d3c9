// Metrics from lines of a log, as a language of logs makes them: the kernel alone, without PromQL.
#include "base/clock.h"
#include "query/vector/aggregate.h"
#include "query/vector/answer.h"
#include "query/vector/binary.h"
#include "query/vector/over_time.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::query;

namespace {

constexpr int64_t SECOND = 1000;
constexpr int64_t MINUTE = 60 * SECOND;

struct Line {
    int64_t time_ms;
    model::Labels labels;
    std::string text;
};

// The lines that hold `word`, by their labels; the value of a line is its length.
class LineRows : public RangeRows {
  public:
    LineRows(Workspace& space, const Windows& windows, std::span<const Line> lines, std::string_view word)
        : RangeRows(windows) {
        LabelIndex streams(space.arena());
        for (const Line& line : lines) {
            if (line.text.find(word) == std::string::npos) continue;
            const uint32_t stream = streams.find_or_add(line.labels.bytes());
            if (stream == heads_.size()) {
                heads_.push_back({streams.labels(stream)});
                times_.emplace_back();
                lengths_.emplace_back();
            }
            times_[stream].push_back(line.time_ms);
            lengths_[stream].push_back(static_cast<double>(line.text.size()));
        }
    }
    [[nodiscard]] size_t cost() const override { return windows_.grid.count; }
    [[nodiscard]] Status read(size_t row, Reader& reader, RangeSeries& out) const override {
        TRY(reader.budget.charge_samples(times_[row].size()));
        out = {.times = times_[row], .values = lengths_[row], .histogram_times = {}, .histograms = {}};
        return {};
    }

  private:
    std::vector<std::vector<int64_t>> times_;  // of each stream
    std::vector<std::vector<double>> lengths_;
};

struct Fixture {
    std::vector<Line> lines;
    Workers workers{1};
    Context context{"default", {}, system_clock()};
    Workspace space{context, workers};
    Windows minutes{.grid = grid_of({.start_ms = MINUTE, .end_ms = 3 * MINUTE, .step_ms = MINUTE}).value(),
                    .range_ms = MINUTE};

    Fixture() {
        // Of shop every third line is an error, of mail none; two instances each. In the third minute shop is silent.
        for (int64_t i = 0; i < 36; i++) {
            const std::string_view pod = i % 2 == 0 ? "a" : "b";
            const int64_t at = 1 + i * 5 * SECOND;
            if (at <= 2 * MINUTE)
                lines.push_back({at, {{"app", "shop"}, {"pod", pod}}, i % 3 == 0 ? "error: no stock" : "sold"});
            lines.push_back({at, {{"app", "mail"}, {"pod", pod}}, "sent"});
        }
    }

    // sum by (app) (count_over_time({} |= "word" [1m]))
    RowsPtr lines_a_minute(std::string_view word) {
        RowsPtr counts =
            over_windows({.run = count_over_time}, std::make_unique<LineRows>(space, minutes, lines, word), {}, {});
        return aggregate(space, {.op = AggregateOp::sum, .by = {.labels = {"app"}}}, std::move(counts)).value();
    }
};

std::string show(const std::vector<ResultSeries>& series) {
    std::string out;
    for (const ResultSeries& one : series) {
        out += one.labels.to_string();
        for (size_t i = 0; i < one.samples.size(); i++)
            out += fmt::format(" {}@{}", one.samples.values[i], one.samples.times_ms[i] / MINUTE);
        out += "\n";
    }
    return out;
}

}  // namespace

TEST_CASE("lines are counted a minute and summed by label") {
    Fixture f;
    auto all = answer_of(f.space, f.lines_a_minute(""));
    REQUIRE(all.ok());
    sort_by_labels(*all);
    CHECK(show(*all) == "{app=\"mail\"} 12@1 12@2 12@3\n{app=\"shop\"} 12@1 12@2\n");
}

TEST_CASE("the share of errors is a ratio of two sums") {
    Fixture f;
    auto share = combine(f.space, {.op = BinaryOp::div}, {.on = true, .labels = {"app"}}, f.lines_a_minute("error"),
                         f.lines_a_minute(""));
    REQUIRE(share.ok());
    RowsPtr percent = combine_with_scalar({.op = BinaryOp::mul}, std::move(*share),
                                          std::vector<double>(f.minutes.grid.count, 100), ScalarSide::right);
    const auto answer = answer_of(f.space, std::move(percent));
    REQUIRE(answer.ok());
    CHECK(show(*answer) == "{app=\"shop\"} 33.33333333333333@1 33.33333333333333@2\n");
    CHECK(stats_of(f.context).samples == 8 + 24 + 36);
}

TEST_CASE("annotations name the language and the place in its text") {
    Fixture f;
    const std::string_view text = "quantile(1.5, count_over_time({}[1m]))";
    const auto top = aggregate(f.space, {.op = AggregateOp::quantile, .param_at = {.from = 9, .to = 12}},
                               f.lines_a_minute(""), std::vector<double>(f.minutes.grid.count, 1.5));
    REQUIRE(top.ok());
    CHECK(f.space.annotations().warnings("LogQL", text) ==
          std::vector<std::string>{"LogQL warning: quantile value should be between 0 and 1, got 1.5 (1:10)"});
}

TEST_CASE("a budget ends a query of the kernel") {
    Fixture f;
    Context small("default", {.samples_max = 20}, system_clock());
    Workspace space(small, f.workers);
    RowsPtr counts =
        over_windows({.run = count_over_time}, std::make_unique<LineRows>(space, f.minutes, f.lines, ""), {}, {});
    const auto sum = aggregate(space, {.op = AggregateOp::sum}, std::move(counts));
    REQUIRE_FALSE(sum.ok());
    CHECK(sum.error().code == Code::exhausted);
}
