// compare(): what is different about some of the spans? How often each value of each attribute occurs, in the selection and
// in the others, the baseline.
#include "base/bytes.h"
#include "query/traceql/names.h"
#include "query/traceql/series_label.h"
#include "query/traceql/span_rows.h"
#include "query/vector/growing_rows.h"

namespace belfry::traceql {
namespace {

constexpr std::string_view BASELINE = "baseline";
constexpr std::string_view SELECTION = "selection";

/// What every span has beside its attributes.
constexpr Intrinsic COMPARED[] = {Intrinsic::kind,           Intrinsic::name,         Intrinsic::root_name,
                                  Intrinsic::root_service,   Intrinsic::scope_name,   Intrinsic::status,
                                  Intrinsic::status_message, Intrinsic::scope_version};

class ComparedRows final : public SpanRows {
  public:
    ComparedRows(const SpanSeries& series, const query::Windows& windows, query::Workspace& space)
        : series_(series), windows_(windows), space_(space), values_(space.arena()) {
        for (const Intrinsic intrinsic : COMPARED) {
            Field& field = intrinsics_.emplace_back();
            field.kind = Field::Kind::intrinsic;
            field.intrinsic = intrinsic;
        }
    }

    [[nodiscard]] Status add(TraceView& trace, uint32_t index, double weight) override {
        const model::Span& span = trace.batch().spans[index];
        const query::Steps steps = steps_of(windows_, time_ms_of(span));
        if (steps.first >= steps.end) return {};
        const bool in_time = series_.to_ns == 0 || (span.start_ns > series_.from_ns && span.start_ns <= series_.to_ns);
        const bool selected = in_time && (!series_.field || trace.evaluate(*series_.field, index).is_true());
        for (const Field& field : intrinsics_)
            TRY(count(selected, "", name_of(field.intrinsic).name, trace.evaluate(field, index), steps, weight));
        const model::SpanBatch& batch = trace.batch();
        for (const model::Attribute& one : batch.attributes_of(span.attributes))
            TRY(count(selected, "span.", one.key, trace.converted(one.value), steps, weight));
        for (const model::Attribute& one : batch.attributes_of(batch.resource_of(span).attributes))
            TRY(count(selected, "resource.", one.key, trace.converted(one.value), steps, weight));
        return {};
    }

    /// The most frequent values of each attribute, and how many spans have it at all.
    [[nodiscard]] Result<query::RowsPtr> take() override {
        struct Listed {
            double total = 0;
            size_t row = 0;
        };
        std::map<std::pair<std::string_view, std::string_view>, std::vector<Listed>> attributes;
        for (size_t row = 0; row < counts_.size(); ++row) {
            const model::LabelsView labels = values_.labels(row);
            auto name = labels.begin();  // the type comes first
            ++name;
            double total = 0;
            for (const StepCount& one : counts_[row])
                total += one.spans;
            attributes[{labels.get(COMPARED_LABEL), name->name}].push_back({total, row});
        }
        query::GrowingRows out(windows_.grid, sizeof(double), space_);
        for (auto& [attribute, values] : attributes) {
            const std::string type = plain_label(attribute.first) + "_total";
            const size_t sum = TRY(out.row_of(labels_of(type, attribute.second, "nil")));
            for (const Listed& one : values)
                add(counts_[one.row], out.table().values(sum));
            std::stable_sort(values.begin(), values.end(),
                             [](const Listed& a, const Listed& b) { return a.total > b.total; });
            if (values.size() > series_.values_max) values.resize(series_.values_max);
            for (const Listed& one : values) {
                const size_t row = TRY(out.row_of(values_.labels(one.row).bytes()));
                add(counts_[one.row], out.table().values(row));
            }
        }
        return out.take();
    }

  private:
    struct StepCount {
        size_t step = 0;
        double spans = 0;
    };
    static constexpr size_t VALUE_BYTES = 96;  // in the index and the lists, beside its labels

    /// Names of attributes begin with a small letter, behind the underscore, as canonical labels are sorted.
    const std::string& labels_of(std::string_view type, std::string_view name, std::string_view value) {
        labels_.clear();
        put_sized(labels_, COMPARED_LABEL);
        text_.clear();
        append_label(text_, Value::of(type));
        put_sized(labels_, text_);
        put_sized(labels_, name);
        put_sized(labels_, value);
        return labels_;
    }

    Status count(bool selected,
                 std::string_view scope,
                 std::string_view key,
                 const Value& value,
                 query::Steps steps,
                 double weight) {
        if (value.type == Type::nil || (value.type == Type::text && value.text.empty())) return {};
        (name_ = scope) += key;
        value_.clear();
        append_label(value_, value);
        const size_t row = values_.find_or_add(labels_of(selected ? SELECTION : BASELINE, name_, value_));
        if (row == counts_.size()) {
            TRY(space_.budget().charge_memory(labels_.size() + VALUE_BYTES));
            counts_.emplace_back();
        }
        std::vector<StepCount>& counts = counts_[row];
        for (size_t step = steps.first; step < steps.end; ++step) {
            auto at =
                std::partition_point(counts.begin(), counts.end(), [&](StepCount one) { return one.step > step; });
            if (at == counts.end() || at->step != step) {
                TRY(space_.budget().charge_memory(sizeof(StepCount)));
                at = counts.insert(at, {step, 0});
            }
            at->spans += weight;
        }
        return {};
    }

    static void add(const std::vector<StepCount>& from, double* to) {
        for (const StepCount& one : from)
            to[one.step] = query::is_absent(to[one.step]) ? one.spans : to[one.step] + one.spans;
    }

    const SpanSeries& series_;
    const query::Windows& windows_;
    query::Workspace& space_;
    query::LabelIndex values_;
    /// For each of `values_`, only the steps in which it occurs, newest first: most values are IDs that occur once.
    std::vector<std::vector<StepCount>> counts_;
    std::vector<Field> intrinsics_;
    std::string labels_;
    std::string text_;
    std::string name_;
    std::string value_;
};

}  // namespace

std::unique_ptr<SpanRows> make_compared_rows(const SpanSeries& series,
                                             const query::Windows& windows,
                                             query::Workspace& space) {
    return std::make_unique<ComparedRows>(series, windows, space);
}

}  // namespace belfry::traceql
