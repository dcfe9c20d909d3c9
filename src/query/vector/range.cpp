#include "query/vector/range.h"

namespace belfry::query {
namespace {

class FunctionRows : public Rows {
  public:
    FunctionRows(const RangeFunction& function,
                 RangeRowsPtr series,
                 std::vector<std::vector<double>> params,
                 TextSpan at)
        : Rows(series->windows().grid),
          function_(function),
          series_(std::move(series)),
          params_(std::move(params)),
          at_(at) {
        heads_.reserve(series_->count());
        for (const Head& head : series_->heads())
            heads_.push_back({head.labels, head.drop_name || !function.keeps_name});
    }
    [[nodiscard]] size_t cost() const override { return series_->cost(); }

    [[nodiscard]] Status read(size_t row, Reader& reader, Cells out) const override {
        out.clear();
        const RangeCall call{.windows = series_->windows(),
                             .params = params_,
                             .at = at_,
                             .labels = series_->heads()[row].labels,
                             .reader = reader};
        if (function_.run_on_records != nullptr && TRY(series_->read_records(row, reader))) {
            function_.run_on_records(call, reader.records, out);
            return call.check.status();
        }
        RangeSeries series;
        TRY(series_->read(row, reader, series));
        if (!series.times.empty() || !series.histogram_times.empty()) function_.run(call, series, out);
        return call.check.status();
    }

  private:
    RangeFunction function_;
    RangeRowsPtr series_;
    std::vector<std::vector<double>> params_;
    TextSpan at_;
};

}  // namespace

RowsPtr over_windows(const RangeFunction& function,
                     RangeRowsPtr series,
                     std::vector<std::vector<double>> params,
                     TextSpan at) {
    return std::make_unique<FunctionRows>(function, std::move(series), std::move(params), at);
}

}  // namespace belfry::query
