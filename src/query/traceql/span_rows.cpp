#include "query/traceql/span_rows.h"

#include "query/quantile_sketch.h"
#include "query/traceql/series_label.h"
#include "query/traceql/span_samples.h"
#include "query/vector/growing_rows.h"
#include "query/vector/sum.h"

namespace belfry::traceql {
namespace {

/// Every function but compare().
class MeasuredRows final : public MergeableRows, public SampleSink {
  public:
    MeasuredRows(const SpanSeries& series,
                 const query::Windows& windows,
                 query::Workspace& space,
                 Exemplars* exemplars,
                 bool by_end)
        : series_(series),
          windows_(windows),
          space_(space),
          exemplars_(exemplars),
          by_end_(by_end),
          rows_(windows.grid, 2 * sizeof(double) + (has_sketches() ? sizeof(query::QuantileSketch) : 0), space),
          sampler_({series, windows, by_end}, *this, exemplars) {}

    void begin_batch(const model::SpanBatch& batch) override { sampler_.begin_batch(batch); }
    [[nodiscard]] Status add(TraceView& trace, uint32_t span, double weight) override {
        return sampler_.add(trace, span, weight);
    }
    [[nodiscard]] Result<bool> add_counts(TraceView& trace, std::span<const uint32_t> spans) override {
        return sampler_.add_counts(trace, spans);
    }
    [[nodiscard]] std::unique_ptr<SpanBuffer> make_buffer() override {
        return make_sample_buffer({series_, windows_, by_end_}, *this, exemplars_, space_.budget());
    }

    [[nodiscard]] Result<size_t> row_of(const std::string& labels) override {
        const size_t row = TRY(rows_.row_of(labels));
        grow_cells();
        return row;
    }
    [[nodiscard]] Status add_sample(const SpanSample& sample) override {
        for (size_t i = sample.steps.first; i < sample.steps.end; ++i)
            TRY(put(sample.row * windows_.grid.count + i, sample.value, sample.weight));
        return {};
    }

    [[nodiscard]] Result<query::RowsPtr> take() override {
        if (has_sketches()) return quantiles();
        if (!sampler_.has_dimensions()) TRY(rows_.row_of({}));  // no span at all is a number, too
        query::Table& table = rows_.table();
        const auto seconds = static_cast<double>(windows_.range_ms) / 1e3;
        for (size_t cell = 0; cell < table.count() * table.grid().count; ++cell) {
            double& value = table.values(0)[cell];
            if (counts()) value = query::is_absent(value) ? 0 : value;
            if (series_.function == SpanFunction::rate) value /= seconds;
            if (series_.function == SpanFunction::sum_over_time && !query::is_absent(value)) value += beside_[cell];
        }
        return rows_.take();
    }

    [[nodiscard]] std::vector<PartialRow> partial_rows() override {
        const query::Table& table = rows_.table();
        const size_t count = windows_.grid.count;
        std::vector<PartialRow> out(table.count());
        for (size_t row = 0; row < out.size(); ++row) {
            out[row].labels = model::Labels(table.head(row).labels);
            for (size_t place = row * count; place < (row + 1) * count; ++place) {
                if (has_sketches()) {
                    sketches_[place].serialize(out[row].sketches.emplace_back());
                    continue;
                }
                double& value = out[row].values.emplace_back(table.values(0)[place]);
                if (series_.function == SpanFunction::sum_over_time && !query::is_absent(value))
                    value += beside_[place];
                if (averages()) out[row].weights.push_back(beside_[place]);
            }
        }
        return out;
    }

    // A cell counts like one span of its value and weight.
    [[nodiscard]] Status merge(const PartialRow& partial) override {
        const size_t count = windows_.grid.count;
        if (partial.sketches.size() != (has_sketches() ? count : 0) ||
            partial.values.size() != (has_sketches() ? 0 : count) || partial.weights.size() != (averages() ? count : 0))
            return make_error(Code::corrupt, "a partial result does not match the query");
        const size_t first = TRY(rows_.row_of(partial.labels.bytes())) * count;
        grow_cells();
        for (size_t i = 0; i < partial.sketches.size(); ++i) {
            query::QuantileSketch& sketch = sketches_[first + i];
            const size_t bytes = sketch.memory_bytes();
            TRY(sketch.merge(partial.sketches[i]));
            if (sketch.memory_bytes() > bytes) TRY(space_.budget().charge_memory(sketch.memory_bytes() - bytes));
        }
        for (size_t i = 0; i < partial.values.size(); ++i)
            if (const double value = partial.values[i]; !query::is_absent(value))
                TRY(put(first + i, value, counts() ? value : averages() ? partial.weights[i] : 1));
        return {};
    }

  private:
    void grow_cells() {
        const size_t cells = rows_.table().count() * windows_.grid.count;
        if (has_sketches())
            sketches_.resize(cells);
        else if (!counts())
            beside_.resize(cells);
    }

    [[nodiscard]] bool averages() const { return series_.function == SpanFunction::avg_over_time; }
    [[nodiscard]] bool has_sketches() const { return series_.function == SpanFunction::quantile_over_time; }
    [[nodiscard]] bool counts() const { return counts_spans(series_.function); }

    Status put(size_t place, double value, double weight) {
        if (has_sketches()) {
            const size_t grown_bytes = sketches_[place].add(value, weight);
            return grown_bytes == 0 ? Status{} : space_.budget().charge_memory(grown_bytes);
        }
        double& cell = rows_.table().values(0)[place];
        const bool first = query::is_absent(cell);
        switch (series_.function) {
            case SpanFunction::min_over_time: cell = first ? value : std::min(cell, value); break;
            case SpanFunction::max_over_time: cell = first ? value : std::max(cell, value); break;
            case SpanFunction::sum_over_time: {
                query::CompensatedSum sum{first ? 0 : cell, beside_[place]};
                sum.add(value * weight);
                cell = sum.sum;
                beside_[place] = sum.lost;
                break;
            }
            case SpanFunction::avg_over_time:
                beside_[place] += weight;
                cell = first ? value : cell + (value - cell) * weight / beside_[place];
                break;
            default: cell = first ? weight : cell + weight; break;
        }
        return {};
    }

    /// A series for each quantile.
    Result<query::RowsPtr> quantiles() {
        const query::Table& groups = rows_.table();
        const size_t count = windows_.grid.count;
        query::GrowingRows out(windows_.grid, sizeof(double), space_);
        model::LabelsBuilder labels;
        for (size_t group = 0; group < groups.count(); ++group) {
            for (const double quantile : series_.quantiles) {
                text_.clear();
                append_label(text_, Value::of_real(quantile));
                labels.reset(groups.head(group).labels);
                const size_t row = TRY(out.row_of(labels.set(QUANTILE_LABEL, text_).build().bytes()));
                for (size_t i = 0; i < count; ++i)
                    if (const query::QuantileSketch& sketch = sketches_[group * count + i]; !sketch.empty())
                        out.table().values(row)[i] = sketch.quantile(quantile);
            }
        }
        return out.take();
    }

    const SpanSeries& series_;
    const query::Windows& windows_;
    query::Workspace& space_;
    Exemplars* const exemplars_;
    const bool by_end_;
    query::GrowingRows rows_;
    SpanSampler sampler_;
    std::vector<double> beside_;                   // of each cell: what a sum has lost, the weight of an average
    std::vector<query::QuantileSketch> sketches_;  // of each cell
    std::string text_;
};

}  // namespace

std::unique_ptr<SpanRows> make_span_rows(const SpanSeries& series,
                                         const query::Windows& windows,
                                         query::Workspace& space,
                                         Exemplars* exemplars,
                                         bool by_end) {
    if (series.function == SpanFunction::compare) return make_compared_rows(series, windows, space);
    return std::make_unique<MeasuredRows>(series, windows, space, exemplars, by_end);
}

}  // namespace belfry::traceql
