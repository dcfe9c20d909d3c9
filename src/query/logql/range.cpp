#include "query/logql/range.h"

#include "query/logql/column_counter.h"
#include "query/logql/distinct_label.h"
#include "query/logql/parser.h"
#include "query/logql/partitions.h"
#include "query/logql/print.h"
#include "query/logql/sample_predicate.h"
#include "query/logql/unwrapped_rows.h"
#include "query/vector/over_time.h"

namespace belfry::logql {
namespace {

using query::RowsPtr;
using query::Windows;

class RangeRun {
  public:
    RangeRun(const RangeAggregation& range,
             const query::Grid& grid,
             const OuterAggregation* outer,
             query::Workspace& space)
        : range_(range),
          outer_(outer),
          space_(space),
          windows_{.grid = grid, .reference = {.offset_ms = range.offset_ms}, .range_ms = range.range_ms},
          hashes_series_(!range.by && outer && !outer->by.without && measures() && !can_merge(range, *outer)),
          by_(range.by                                                ? &*range.by
              : hashes_series_ || (outer && can_merge(range, *outer)) ? &outer->by
                                                                      : nullptr) {
        std::vector<std::string> names;
        if (by_) names = by_->labels;
        if (by_ && !by_->without) {
            std::sort(names.begin(), names.end());
            names.erase(std::unique(names.begin(), names.end()), names.end());
            // no series has the unwrapped label, but a sum that is grouped by it keeps it
            const bool is_merged_sum = !hashes_series_ && outer && outer->function == VectorFunction::sum;
            if (!range.by && range.unwrap && !is_merged_sum) std::erase(names, range.unwrap->label);
            by_names_ = std::move(names);
        } else if (by_ || range.unwrap) {
            if (range.unwrap) names.push_back(range.unwrap->label);
            grouping_.filter = query::LabelFilter::all_but(std::move(names), false);
        }
        grouping_.hashes_series = hashes_series_;
        if (is_absent())
            grouping_.only.emplace();
        else if (by_ && !by_->without)
            grouping_.only = by_names_;
    }

    Result<RowsPtr> run(const query::LogSource& source) {
        const Pipeline pipeline = TRY(Pipeline::make(range_.lines.stages, wanted_labels()));
        query::LogScan scan;
        scan.from_ns = windows_.start_ms(0) * MS_NS + 1;
        scan.to_ns = windows_.end_ms(windows_.grid.count - 1) * MS_NS + 1;
        scan.streams = range_.lines.streams;
        pipeline.narrow(scan);
        const auto predicate = TRY(FieldPredicate::make(range_.lines.stages, pipeline));
        if (predicate && predicate->decides() && hashes_series_) {
            // Each partition could find another label, and their hashes would not agree.
            if (partial_ != nullptr) return read_samples(source, scan, pipeline, predicate.get());
            std::string label =
                TRY(find_distinct_label(source, scan, pipeline, range_.unwrap->label, space_.context()));
            if (predicate->identify_by(label) && TRY(has_columns(source, scan, pipeline, *predicate)))
                grouping_.distinct_label = std::move(label);
        } else if (predicate && predicate->decides() && TRY(has_columns(source, scan, pipeline, *predicate)) &&
                   !range_.unwrap) {
            if (predicate->is_needed()) scan.predicate = predicate.get();
            return count_columns(source, scan, pipeline);
        }
        return read_samples(source, scan, pipeline, predicate.get());
    }

    /// Rates are sent as counts or sums, so that they are rounded only once.
    Status run_partition(const query::LogSource& source, const PartialSink& sink) {
        partial_ = &sink;
        RowsPtr rows = TRY(run(source));
        if (!has_mergeable_rows()) return {};
        const auto table = TRY(query::materialise(space_, std::move(rows)));
        for (size_t row = 0; row < table->count(); ++row)
            TRY(sink.add_row(table->head(row).labels.bytes(),
                             {table->values(row), table->values(row) + windows_.grid.count}));
        return {};
    }

    Result<RowsPtr> merge_partitions(const PartitionedSource& source, std::string text) {
        query::GrowingRows rows(windows_.grid, sizeof(double), space_);
        auto unwrapped = std::make_unique<UnwrappedRows>(windows_, space_);
        const auto add_row = [&](std::string_view labels, const std::vector<double>& cells) -> Status {
            const size_t row = TRY(rows.row_of(labels));
            double* const values = rows.table().values(row);
            for (size_t i = 0; i < windows_.grid.count; ++i)
                values[i] = merge_cells(values[i], cells[i]);
            return {};
        };
        const auto add_values = [&](model::LogColumns& columns) { return unwrapped->add(columns); };
        const PartialRange partial{std::move(text), windows_.grid, outer_ ? std::optional(*outer_) : std::nullopt};
        TRY(source.evaluate(space_.context(), partial, {add_row, add_values}));
        if (!has_mergeable_rows()) return measured(std::move(unwrapped));
        if (is_absent()) return absent(rows.take());
        return per_second(rows.take());
    }

  private:
    /// Whether a series follows from the series of disjoint sets of its lines.
    [[nodiscard]] bool has_mergeable_rows() const {
        using enum RangeFunction;
        const RangeFunction f = range_.function;
        return !measures() ||
               (!hashes_series_ && (f == rate || f == sum_over_time || f == min_over_time || f == max_over_time));
    }
    [[nodiscard]] double merge_cells(double a, double b) const {
        if (query::is_absent(a) || query::is_absent(b)) return query::is_absent(a) ? b : a;
        if (range_.function == RangeFunction::min_over_time) return std::fmin(a, b);
        return range_.function == RangeFunction::max_over_time ? std::fmax(a, b) : a + b;
    }
    [[nodiscard]] bool is_absent() const { return range_.function == RangeFunction::absent_over_time; }
    /// Are values put together, and not lines counted?
    [[nodiscard]] bool measures() const { return range_.unwrap && !is_absent(); }
    [[nodiscard]] bool counts_bytes() const {
        return range_.function == RangeFunction::bytes_over_time || range_.function == RangeFunction::bytes_rate;
    }
    /// Of its series, and of their samples.
    [[nodiscard]] WantedLabels wanted_labels() const {
        if (hashes_series_ || (!is_absent() && (by_ == nullptr || by_->without))) return {};
        std::vector<std::string> names;
        if (!is_absent()) names = by_names_;
        if (range_.unwrap) names.push_back(range_.unwrap->label);
        WantedLabels out(names);
        if (range_.unwrap) out.add(range_.unwrap->filters);
        return out;
    }
    /// Is the aggregate of a group's series the function of all their lines?
    static bool can_merge(const RangeAggregation& range, const OuterAggregation& outer) {
        if (outer.function == VectorFunction::min) return range.function == RangeFunction::min_over_time;
        if (outer.function == VectorFunction::max) return range.function == RangeFunction::max_over_time;
        return outer.function == VectorFunction::sum &&
               (range.function <= RangeFunction::bytes_rate || range.function == RangeFunction::sum_over_time);
    }

    /// Can lines be counted or unwrapped without putting them together? Then the predicate is set up for it. The labels of series are
    /// those of their streams, one that the predicate tells, and, for counts, the level.
    Result<bool> has_columns(const query::LogSource& source,
                             const query::LogScan& scan,
                             const Pipeline& pipeline,
                             FieldPredicate& predicate) const {
        if (range_.unwrap && (is_absent() || !pipeline.levels().empty())) return false;
        if (is_absent()) return pipeline.levels().empty();
        if (by_ == nullptr || by_->without) return false;
        const bool by_level = std::binary_search(by_names_.begin(), by_names_.end(), model::LEVEL_LABEL);
        if (range_.unwrap && by_level) return false;
        const auto group_by = [&](const std::string& label) {
            return predicate.group_by(label, by_level) && (!range_.unwrap || predicate.unwrap(*range_.unwrap));
        };
        if (by_names_.size() == (by_level ? 1 : 0) && pipeline.levels().empty()) return group_by("");
        const std::vector<model::Labels> streams = TRY(source.streams(space_.context(), scan));
        const auto have_all = [&](const std::string& name) {
            return std::all_of(streams.begin(), streams.end(),
                               [&](const model::Labels& stream) { return !stream.get(name).empty(); });
        };
        const auto has_level = [](const model::Labels& stream) { return !stream.get(model::LEVEL_LABEL).empty(); };
        if (!pipeline.levels().empty() && std::any_of(streams.begin(), streams.end(), has_level)) return false;
        std::vector<std::string> others;
        for (const std::string& name : by_names_)
            if (name != model::LEVEL_LABEL && !have_all(name)) others.push_back(name);
        return others.size() <= 1 && group_by(others.empty() ? "" : others.front());
    }

    Result<RowsPtr> count_columns(const query::LogSource& source, query::LogScan& scan, const Pipeline& pipeline) {
        LineCounts counts(windows_, space_);
        ColumnCounter counter(windows_,
                              {.labels = is_absent() ? std::vector<std::string>() : by_names_,
                               .levels = pipeline.levels(),
                               .with_bytes = counts_bytes(),
                               .with_groups = scan.predicate != nullptr},
                              counts);
        scan.with_levels = counter.with_levels();
        scan.with_text_bytes = counts_bytes();
        TRY(source.measure(space_.context(), scan, [&](const model::LogExtent& extent, const auto& read) {
            return counter.add(extent, read);
        }));
        return counted(counts);
    }

    Result<RowsPtr> read_samples(const query::LogSource& source,
                                 query::LogScan& scan,
                                 const Pipeline& pipeline,
                                 const FieldPredicate* fields) {
        const std::vector<Stage> none;
        const Pipeline after_unwrap = TRY(Pipeline::make(range_.unwrap ? range_.unwrap->filters : none));
        const SamplePredicate predicate(range_, pipeline, after_unwrap, grouping_, fields);
        scan.predicate = &predicate;
        scan.with_samples = true;
        scan.with_levels = scan.with_text_bytes = false;
        LineCounts counts(windows_, space_);
        auto unwrapped = std::make_unique<UnwrappedRows>(windows_, space_);
        model::LogColumns columns;
        const auto add = [&](const model::LogExtent& extent, const auto& read) -> Status {
            TRY(space_.budget().check());
            TRY(read(columns));
            if (fields != nullptr && fields->unwraps()) TRY(add_stream_labels(extent.stream, columns.group_labels));
            if (partial_ != nullptr && !has_mergeable_rows()) return partial_->add_values(columns);
            if (measures()) return unwrapped->add(columns);
            for (size_t i = 0; i < columns.samples.size(); ++i)
                TRY(counts.add(columns.group_labels[columns.groups[i]], time_ms_of(columns.times_ns[i]), 1,
                               counts_bytes() ? static_cast<uint64_t>(columns.samples[i].value) : 0));
            return {};
        };
        TRY(source.measure(space_.context(), scan, add));
        if (!grouping_.distinct_label.empty()) {
            grouping_.shared_hashes = TRY(unwrapped->take_shared());
            if (!grouping_.shared_hashes.empty()) TRY(source.measure(space_.context(), scan, add));
        }
        return measures() ? measured(std::move(unwrapped)) : counted(counts);
    }

    /// Turns the groups of one extent into the labels of their series. Only the largest extent is charged.
    Status add_stream_labels(model::LabelsView stream, std::vector<std::string>& groups) {
        uint64_t bytes = 0;
        for (std::string& group : groups) {
            group = series_labels(by_names_, stream, {}, group);
            bytes += group.size();
            if (bytes <= extent_label_bytes_) continue;
            TRY(space_.budget().charge_memory(bytes - extent_label_bytes_));
            extent_label_bytes_ = bytes;
        }
        return {};
    }

    Result<RowsPtr> measured(std::unique_ptr<UnwrappedRows> rows) {
        if (hashes_series_ && UnwrappedRows::can_aggregate(outer_->function, range_.function))
            return rows->aggregate(outer_->function, range_.function);
        TRY(rows->finish());
        std::vector<std::vector<double>> params;
        if (range_.parameter) params.emplace_back(windows_.grid.count, *range_.parameter);
        return per_second(
            query::over_windows({.run = kernel_of(range_.function)}, std::move(rows), std::move(params), {}));
    }

    /// Changes only rates.
    [[nodiscard]] RowsPtr per_second(RowsPtr rows) const {
        const bool is_rate = range_.function == RangeFunction::rate || range_.function == RangeFunction::bytes_rate;
        if (!is_rate || partial_ != nullptr) return rows;
        return query::map_rows(std::move(rows), false,
                               [seconds = seconds()](double value, size_t) { return value / seconds; });
    }

    Result<RowsPtr> counted(LineCounts& counts) {
        RowsPtr rows =
            counts.take([of_bytes = counts_bytes()](double lines, double bytes) { return of_bytes ? bytes : lines; });
        if (is_absent() && partial_ == nullptr) return absent(rows);
        return per_second(std::move(rows));
    }

    /// 1 where no line is, with the labels that the selector names.
    Result<RowsPtr> absent(const RowsPtr& present) {
        const auto& seen = static_cast<const query::Table&>(*present);
        std::vector<model::Label> labels;
        for (const model::Matcher& matcher : range_.lines.streams)
            if (matcher.op() == model::Matcher::Op::equal) labels.push_back({matcher.name(), matcher.value()});
        auto out = std::make_unique<query::Table>(windows_.grid);
        out->add({space_.arena().put(model::Labels::from(std::move(labels)))});
        for (size_t i = 0; i < windows_.grid.count; ++i)
            if (seen.count() == 0 || !seen.present(0, i)) out->values(0)[i] = 1;
        out->drop_empty_rows();
        return RowsPtr(std::move(out));
    }

    [[nodiscard]] double seconds() const { return static_cast<double>(range_.range_ms) / 1e3; }

    const RangeAggregation& range_;
    const OuterAggregation* const outer_;
    query::Workspace& space_;
    const Windows windows_;
    const bool hashes_series_;  // series have the labels of their group, and are told apart by a hash of all labels
    const query::GroupBy* const by_;     // the labels that series have; null: all
    std::vector<std::string> by_names_;  // sorted; without `without`
    SamplePredicate::Grouping grouping_;
    const PartialSink* partial_ = nullptr;  // set in a partition
    uint64_t extent_label_bytes_ = 0;       // charged by `add_stream_labels`
};

}  // namespace

Result<RowsPtr> range_rows(const query::LogSource& source,
                           const RangeAggregation& range,
                           const query::Grid& grid,
                           const OuterAggregation* outer,
                           query::Workspace& space) {
    RangeRun run(range, grid, outer, space);
    if (const auto* partitions = query::pushdown_source<PartitionedSource>(source))
        if (std::string text = print(range); parse(text).ok())  // the canonical text can exceed a limit
            return run.merge_partitions(*partitions, std::move(text));
    return run.run(source);
}

Status evaluate_partition(const query::LogSource& source,
                          const PartialRange& partial,
                          query::Workspace& space,
                          const PartialSink& sink) {
    const Query parsed = TRY(parse(partial.text));
    if (parsed.series() == nullptr || !parsed.series()->range)
        return make_error(Code::invalid, "expected a range aggregation");
    return RangeRun(*parsed.series()->range, partial.grid, partial.outer ? &*partial.outer : nullptr, space)
        .run_partition(source, sink);
}

}  // namespace belfry::logql
