#include "query/traceql/span_rows.h"

#include "base/bytes.h"
#include "model/span_text.h"
#include "query/quantile_sketch.h"
#include "query/traceql/print.h"
#include "query/traceql/series_label.h"
#include "query/vector/growing_rows.h"
#include "query/vector/sum.h"

namespace belfry::traceql {
namespace {

constexpr int64_t MS_NS = 1'000'000;
constexpr double SECOND_NS = 1e9;

int64_t rounded_up_ms(int64_t time_ns) {
    return time_ns / MS_NS + (time_ns % MS_NS > 0 ? 1 : 0);
}

/// Durations count seconds in series.
double measure_of(const Value& value) {
    return value.type == Type::duration ? value.as_double() / SECOND_NS : value.as_double();
}

/// The next power of two, of durations in nanoseconds: clients know these buckets.
double bucket_of(const Value& value) {
    const double number = value.as_double();
    const double limit = number <= 0 ? 0 : std::exp2(std::ceil(std::log2(number)));
    return value.type == Type::duration ? limit / SECOND_NS : limit;
}

/// Every function but compare().
class MeasuredRows final : public MergeableRows {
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
          rows_(windows.grid, 2 * sizeof(double) + (has_sketches() ? sizeof(query::QuantileSketch) : 0), space) {
        for (const FieldPtr& field : series.by)
            dimensions_.emplace(print(*field), field.get());
        if (series.function == SpanFunction::histogram_over_time) dimensions_.emplace(BUCKET_LABEL, nullptr);
    }

    [[nodiscard]] Status add(TraceView& trace, uint32_t span, double weight) override {
        const model::Span& own = trace.batch().spans[span];
        const int64_t time_ms = by_end_ ? rounded_up_ms(std::max(own.start_ns, own.end_ns)) : time_ms_of(own);
        const query::Steps steps = steps_of(windows_, time_ms);
        if (steps.first >= steps.end) return {};
        if (!series_.field) return put(trace, span, steps, {}, weight);
        const Value value = trace.evaluate(*series_.field, span);
        if (value.type != Type::list) return put(trace, span, steps, value, weight);
        for (const Value& element : *value.elements)
            TRY(put(trace, span, steps, element, weight));
        return {};
    }

    [[nodiscard]] Result<query::RowsPtr> take() override {
        if (has_sketches()) return quantiles();
        if (dimensions_.empty()) TRY(rows_.row_of({}));  // no span at all is a number, too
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
    [[nodiscard]] bool counts() const {
        return series_.function == SpanFunction::rate || series_.function == SpanFunction::count_over_time ||
               series_.function == SpanFunction::histogram_over_time;
    }

    /// The labels of a span's series in `labels_`.
    void find_labels(TraceView& trace, uint32_t span, const Value& measured) {
        labels_.clear();
        for (const auto& [name, field] : dimensions_) {
            const Value value = field ? trace.single_value(*field, span) : Value::of_real(bucket_of(measured));
            if (value.type == Type::nil) continue;
            text_.clear();
            append_label(text_, value);
            put_sized(labels_, name);
            put_sized(labels_, text_);
        }
        if (!labels_.empty() || dimensions_.empty()) return;
        put_sized(labels_, print(*series_.by[0]));  // without labels it would be the series of all spans
        put_sized(labels_, "nil");
    }

    Status put(TraceView& trace, uint32_t span, query::Steps steps, const Value& measured, double weight) {
        const double value = measure_of(measured);
        if (series_.field && (!is_number(measured.type) || !std::isfinite(value))) return {};
        find_labels(trace, span, measured);
        if (rows_.table().count() == 0 || labels_ != latest_labels_) {  // neighbours often belong to one series
            latest_row_ = TRY(rows_.row_of(labels_));
            latest_labels_ = labels_;
        }
        const size_t row = latest_row_;
        const size_t count = windows_.grid.count;
        grow_cells();
        for (size_t i = steps.first; i < steps.end; ++i)
            TRY(put(row * count + i, value, weight));
        const model::Span& own = trace.batch().spans[span];
        const int64_t time_ms = time_ms_of(own);
        if (exemplars_ == nullptr || !exemplars_->wants(time_ms, own.trace_id)) return {};
        Exemplar exemplar{.time_ms = time_ms,
                          .trace_id = own.trace_id,
                          .span_id = own.span_id,
                          .service = std::string(service_of(trace.batch(), own)),
                          .name = std::string(own.name)};
        if (!counts()) exemplar.value = value;
        exemplars_->add(rows_.table().head(row).labels, std::move(exemplar));
        return {};
    }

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
    std::map<std::string, const Field*> dimensions_;  // by label, as canonical labels are sorted; null: the bucket
    std::vector<double> beside_;                      // of each cell: what a sum has lost, the weight of an average
    std::vector<query::QuantileSketch> sketches_;     // of each cell
    std::string labels_;
    std::string text_;
    std::string latest_labels_;
    size_t latest_row_ = 0;
};

}  // namespace

int64_t time_ms_of(const model::Span& span) {
    return rounded_up_ms(span.start_ns);
}

std::unique_ptr<SpanRows> make_span_rows(const SpanSeries& series,
                                         const query::Windows& windows,
                                         query::Workspace& space,
                                         Exemplars* exemplars,
                                         bool by_end) {
    if (series.function == SpanFunction::compare) return make_compared_rows(series, windows, space);
    return std::make_unique<MeasuredRows>(series, windows, space, exemplars, by_end);
}

}  // namespace belfry::traceql
