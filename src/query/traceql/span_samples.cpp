#include "query/traceql/span_samples.h"

#include "base/bytes.h"
#include "model/span_text.h"
#include "query/traceql/print.h"
#include "query/traceql/series_label.h"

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

class SampleBuffer final : public SpanBuffer, public SampleSink {
  public:
    SampleBuffer(const SpanSampler::Options& options, SampleSink& target, Exemplars* exemplars, query::Budget& budget)
        : target_(target),
          target_exemplars_(exemplars),
          budget_(budget),
          counts_(counts_spans(options.series.function)),
          exemplars_(exemplars ? exemplars->remainder() : Exemplars(0, options.windows)),
          sampler_(options, *this, &exemplars_) {}
    ~SampleBuffer() override { budget_.release_memory(charged_bytes_); }

    void begin_batch(const model::SpanBatch& batch) override { sampler_.begin_batch(batch); }
    Status add(TraceView& trace, uint32_t span, double weight) override { return sampler_.add(trace, span, weight); }
    Result<bool> add_counts(TraceView& trace, std::span<const uint32_t> spans) override {
        return sampler_.add_counts(trace, spans);
    }
    [[nodiscard]] uint64_t memory_bytes() const override {
        return label_bytes_ + samples_.capacity() * sizeof(SpanSample);
    }

    Result<size_t> row_of(const std::string& labels) override {
        const auto [found, is_new] = row_numbers_.try_emplace(labels, rows_.size());
        if (is_new) {
            rows_.push_back({&found->first, SIZE_MAX});
            label_bytes_ += query::ROW_OVERHEAD_BYTES + labels.size();
        }
        return found->second;
    }

    // Counts in the same windows are added up here, which leaves little for the thread that commits them.
    Status add_sample(const SpanSample& sample) override {
        size_t& last = rows_[sample.row].last_sample;
        if (counts_ && last < samples_.size() && samples_[last].steps.first == sample.steps.first &&
            samples_[last].steps.end == sample.steps.end) {
            samples_[last].weight += sample.weight;
            return {};
        }
        last = samples_.size();
        samples_.push_back(sample);
        if (memory_bytes() <= charged_bytes_) return {};
        const uint64_t more_bytes = std::max(memory_bytes() - charged_bytes_, CHARGE_BYTES_MIN);
        TRY(budget_.charge_memory(more_bytes));
        charged_bytes_ += more_bytes;
        return {};
    }

    Status commit() override {
        std::vector<size_t> target_rows;
        target_rows.reserve(rows_.size());
        for (const Row& row : rows_)
            target_rows.push_back(TRY(target_.row_of(*row.labels)));
        for (SpanSample& sample : samples_) {
            sample.row = target_rows[sample.row];
            TRY(target_.add_sample(sample));
        }
        for (const auto& [labels, exemplar] : exemplars_.picked())
            if (target_exemplars_->wants(exemplar.time_ms, exemplar.trace_id)) target_exemplars_->add(labels, exemplar);
        return {};
    }

  private:
    static constexpr uint64_t CHARGE_BYTES_MIN = 8 << 10;
    struct Row {
        const std::string* labels = nullptr;  // in `row_numbers_`
        size_t last_sample = 0;
    };

    SampleSink& target_;
    Exemplars* const target_exemplars_;
    query::Budget& budget_;
    const bool counts_;
    Exemplars exemplars_;
    SpanSampler sampler_;
    std::unordered_map<std::string, size_t> row_numbers_;
    std::vector<Row> rows_;
    std::vector<SpanSample> samples_;
    uint64_t label_bytes_ = 0;
    uint64_t charged_bytes_ = 0;
};

}  // namespace

int64_t time_ms_of(const model::Span& span) {
    return rounded_up_ms(span.start_ns);
}

SpanSampler::SpanSampler(const Options& options, SampleSink& sink, Exemplars* exemplars)
    : options_(options), sink_(sink), exemplars_(exemplars) {
    for (const FieldPtr& field : options.series.by)
        dimensions_.emplace(print(*field), field.get());
    if (options.series.function == SpanFunction::histogram_over_time) dimensions_.emplace(BUCKET_LABEL, nullptr);
    is_by_scope_ = std::ranges::all_of(dimensions_, [](const auto& dimension) {
        const Field* const field = dimension.second;
        return field != nullptr && field->kind == Field::Kind::attribute && !field->of_parent &&
               (field->scope == AttributeScope::resource || field->scope == AttributeScope::scope);
    });
}

void SpanSampler::begin_batch(const model::SpanBatch& batch) {
    if (is_by_scope_) scope_rows_.assign(batch.scopes.size(), NO_ROW);
}

void SpanSampler::find_steps(int64_t time_ms) {
    const query::Windows& windows = options_.windows;
    steps_ = steps_of(windows, time_ms);
    steps_after_ms_ = steps_until_ms_ = 0;
    if (steps_.first >= steps_.end) return;
    steps_after_ms_ = windows.start_ms(steps_.end - 1);
    steps_until_ms_ = windows.end_ms(steps_.first);
    if (steps_.first > 0) steps_after_ms_ = std::max(steps_after_ms_, windows.end_ms(steps_.first - 1));
    if (steps_.end < windows.grid.count) steps_until_ms_ = std::min(steps_until_ms_, windows.start_ms(steps_.end));
}

void SpanSampler::find_labels(TraceView& trace, uint32_t span, const Value& measured) {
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
    put_sized(labels_, print(*options_.series.by[0]));  // without labels it would be the series of all spans
    put_sized(labels_, "nil");
}

Result<size_t> SpanSampler::find_row(TraceView& trace, uint32_t span, const Value& measured) {
    find_labels(trace, span, measured);
    if (latest_row_ == NO_ROW || labels_ != latest_labels_) {  // neighbours often belong to one series
        latest_row_ = TRY(sink_.row_of(labels_));
        latest_labels_.swap(labels_);
    }
    if (!scope_rows_.empty()) scope_rows_[trace.batch().spans[span].scope] = latest_row_;
    return latest_row_;
}

inline bool SpanSampler::is_exemplar(const model::Span& span) {
    if (exemplars_ == nullptr || is_same_trace(span, candidate_)) return false;
    candidate_.trace_id = span.trace_id;
    return exemplars_->wants(time_ms_of(span), span.trace_id);
}

void SpanSampler::add_exemplar(TraceView& trace, uint32_t span, const Value& measured) {
    const model::Span& own = trace.batch().spans[span];
    Exemplar exemplar{.time_ms = time_ms_of(own),
                      .trace_id = own.trace_id,
                      .span_id = own.span_id,
                      .service = std::string(service_of(trace.batch(), own)),
                      .name = std::string(own.name)};
    if (!counts_spans(options_.series.function)) exemplar.value = measure_of(measured);
    find_labels(trace, span, measured);
    exemplars_->add(model::LabelsView(labels_), std::move(exemplar));
}

Status SpanSampler::add_value(TraceView& trace, uint32_t span, const Value& measured, double weight) {
    const double value = options_.series.field ? measure_of(measured) : 0;
    if (options_.series.field && (!is_number(measured.type) || !std::isfinite(value))) return {};
    const model::Span& own = trace.batch().spans[span];
    size_t row = scope_rows_.empty() ? NO_ROW : scope_rows_[own.scope];
    if (row == NO_ROW) row = TRY(find_row(trace, span, measured));
    if (is_exemplar(own)) add_exemplar(trace, span, measured);
    return sink_.add_sample({row, steps_, value, weight});
}

Status SpanSampler::add(TraceView& trace, uint32_t span, double weight) {
    const model::Span& own = trace.batch().spans[span];
    const int64_t time_ms = rounded_up_ms(options_.by_end ? std::max(own.start_ns, own.end_ns) : own.start_ns);
    if (time_ms <= steps_after_ms_ || time_ms > steps_until_ms_) find_steps(time_ms);
    if (steps_.first >= steps_.end) return {};
    if (!options_.series.field) return add_value(trace, span, {}, weight);
    const Value value = trace.evaluate(*options_.series.field, span);
    if (value.type != Type::list) return add_value(trace, span, value, weight);
    for (const Value& element : *value.elements)
        TRY(add_value(trace, span, element, weight));
    return {};
}

// Spans of one scope in the same windows become one sample.
Result<bool> SpanSampler::add_counts(TraceView& trace, std::span<const uint32_t> spans) {
    constexpr size_t SPANS_MIN = 32;  // with fewer, hardly any share a sample
    if (scope_rows_.empty() || options_.series.field || options_.by_end || spans.size() < SPANS_MIN) return false;
    const std::span<const model::Span> all = trace.batch().spans;
    std::vector<uint32_t> counts(scope_rows_.size());
    std::vector<uint32_t> firsts;  // the first span of each scope that has a count
    for (size_t i = 0; i < spans.size();) {
        find_steps(time_ms_of(all[spans[i]]));
        if (steps_.first >= steps_.end) {
            ++i;
            continue;
        }
        for (; i < spans.size(); ++i) {
            const model::Span& own = all[spans[i]];
            const int64_t time_ms = time_ms_of(own);
            if (time_ms <= steps_after_ms_ || time_ms > steps_until_ms_) break;
            if (counts[own.scope]++ == 0) firsts.push_back(spans[i]);
            if (is_exemplar(own)) add_exemplar(trace, spans[i], {});
        }
        for (const uint32_t span : firsts) {
            if (!trace.check().proceed(steps_.end - steps_.first)) return trace.check().status().error();
            const uint32_t scope = all[span].scope;
            const size_t row = scope_rows_[scope] != NO_ROW ? scope_rows_[scope] : TRY(find_row(trace, span, {}));
            TRY(sink_.add_sample({row, steps_, 0, static_cast<double>(std::exchange(counts[scope], 0))}));
        }
        firsts.clear();
    }
    return true;
}

std::unique_ptr<SpanBuffer> make_sample_buffer(const SpanSampler::Options& options,
                                               SampleSink& target,
                                               Exemplars* exemplars,
                                               query::Budget& budget) {
    return std::make_unique<SampleBuffer>(options, target, exemplars, budget);
}

}  // namespace belfry::traceql
