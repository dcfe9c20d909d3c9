// /api/v1/export: all samples of the selected series as JSON lines, the form that /api/v1/import takes (its page is
// ingest/json_lines/decode.h). A series is as many lines as its samples need; histograms stand in lines of their own.
// With lossless=true, it adds start times and exemplars but no external labels, and match[] is optional.
#include "api/prometheus/bulk_api.h"
#include "api/prometheus/bulk_stats.h"
#include "api/prometheus/json_line.h"
#include "api/prometheus/params.h"
#include "api/prometheus/selected_rows.h"
#include "base/json.h"
#include "base/number.h"
#include "model/external_labels.h"

namespace belfry::api {
namespace {

constexpr uint64_t LINE_SAMPLES = 10'000;  // of a line, unless max_rows_per_line says less
constexpr size_t LINE_BYTES = 1UL << 20;   // about; a thousand large histograms
constexpr size_t LINE_EXEMPLARS = 200;

class JsonLines {
  public:
    JsonLines(SelectedRows rows,
              model::Labels external,
              model::TimeRange range,
              size_t line_samples,
              std::shared_ptr<query::Budget> budget,
              std::shared_ptr<Warnings> trailing)
        : rows_(std::move(rows)),
          external_(std::move(external)),
          range_(range),
          line_samples_(line_samples),
          budget_(std::move(budget)),
          trailing_(std::move(trailing)) {}

    void set_lossless(std::vector<query::SeriesExemplars> exemplars) {
        is_lossless_ = true;
        exemplars_ = std::move(exemplars);
    }

    /// http::BodyParts
    Result<bool> operator()(std::string& out) {
        const size_t enough = out.size() + http::BODY_PART_BYTES;
        while (out.size() < enough) {
            if (sample_ < samples_.size()) {
                append_line(out);
            } else if (next_ < rows_.rows().size()) {
                TRY(open_row(rows_.rows()[next_++]));
            } else if (!exemplars_.empty()) {
                append_exemplars(out);
            } else {
                if (trailing_) append_json_warnings(out, *trailing_);
                return false;
            }
        }
        return true;
    }

  private:
    void append_exemplars(std::string& out) {
        const query::SeriesExemplars& last = exemplars_.back();
        const size_t count = std::min(LINE_EXEMPLARS, last.exemplars.size() - exemplar_);
        append_json_exemplars(out, last.series, std::span(last.exemplars).subspan(exemplar_, count));
        exemplar_ += count;
        if (exemplar_ < last.exemplars.size()) return;
        exemplar_ = 0;
        exemplars_.pop_back();
    }

    void append_times(std::string& out, const std::vector<int64_t>& times_ms, size_t begin) const {
        for (size_t i = begin; i < sample_; i++) {
            if (i > begin) out += ',';
            out += std::to_string(times_ms[i]);
        }
    }

    Status open_row(const SelectedRows::Row& row) {
        sample_ = 0;
        samples_.clear();
        TRY(rows_.set(row).read(row.index, range_, samples_, *budget_));
        if (is_lossless_ && trailing_ && !samples_.empty()) {
            const model::CoarseSamples coarse = rows_.set(row).coarse(row.index);
            if (coarse.span_ms != 0 && samples_.times_ms.front() < coarse.until_ms)
                (void)trailing_->add(
                    "downsampled data was exported as the last sample of each interval; only a backup keeps the "
                    "aggregates");
        }
        const model::Labels labels =
            external_.empty() ? model::Labels(row.labels) : model::with_external(row.labels, external_);
        metric_.clear();
        append_json_metric(metric_, labels.view());
        return {};
    }

    [[nodiscard]] const model::Histogram* histogram(size_t i) const {
        return samples_.histograms.empty() ? nullptr : samples_.histograms[i].get();
    }

    /// As many samples of one kind as a line takes.
    void append_line(std::string& out) {
        const bool is_histogram = histogram(sample_) != nullptr;
        const size_t begin = sample_;
        const size_t enough = out.size() + LINE_BYTES;
        out += metric_;
        out += is_histogram ? R"(,"histograms":[)" : R"(,"values":[)";
        for (; sample_ < samples_.size() && sample_ - begin < line_samples_ && out.size() < enough; sample_++) {
            const model::Histogram* h = histogram(sample_);
            if ((h != nullptr) != is_histogram) break;
            // VictoriaMetrics skips a whole line that has a staleness marker.
            if (is_lossless_ && model::is_stale(samples_.values[sample_]) != model::is_stale(samples_.values[begin]))
                break;
            if (sample_ > begin) out += ',';
            if (h != nullptr)
                append_json_histogram(out, *h);
            else
                append_json_value(out, samples_.values[sample_]);
        }
        out += R"(],"timestamps":[)";
        append_times(out, samples_.times_ms, begin);
        if (is_lossless_ && !samples_.start_times_ms.empty()) {
            out += R"(],"start_timestamps":[)";
            append_times(out, samples_.start_times_ms, begin);
        }
        out += "]}\n";
        sent_.add(sample_ - begin);
    }

    const SelectedRows rows_;
    const model::Labels external_;
    const model::TimeRange range_;
    const size_t line_samples_;
    const std::shared_ptr<query::Budget> budget_;
    const std::shared_ptr<Warnings> trailing_;  // may be null
    bool is_lossless_ = false;
    std::vector<query::SeriesExemplars> exemplars_;  // not yet written
    size_t exemplar_ = 0;                            // in the last of them
    size_t next_ = 0;
    std::string metric_;  // {"metric":{...} of the row
    model::SampleColumns samples_;
    size_t sample_ = 0;
    Counter& sent_ = bulk_samples_total.at({"export"});
};

Result<std::vector<query::SeriesExemplars>> select_exemplars(const query::ExemplarSource* source,
                                                             const std::vector<model::Matchers>& selectors,
                                                             model::TimeRange range,
                                                             query::Context& context) {
    std::vector<query::SeriesExemplars> out;
    if (source == nullptr) return out;
    std::set<Hash128> seen;
    for (const model::Matchers& matchers : selectors)
        for (query::SeriesExemplars& one : TRY(source->query(context, matchers, range)))
            if (seen.insert(one.series.view().hash()).second) out.push_back(std::move(one));
    return out;
}

Result<size_t> line_samples_param(const http::Request& request) {
    const std::optional<std::string> text = request.param("max_rows_per_line");
    if (!text) return LINE_SAMPLES;
    const std::optional<uint64_t> number = parse_uint(*text);
    if (!number) return make_error(Code::invalid, "max_rows_per_line={} is not a number", text->substr(0, 40));
    return *number == 0 ? LINE_SAMPLES : std::min(*number, LINE_SAMPLES);
}

}  // namespace

BulkApi::Answer BulkApi::export_json_lines(const http::Request& request) const {
    const bool is_lossless = request.param("lossless") == "true";
    auto selectors = TRY(match_params(request));
    if (selectors.empty() && is_lossless)
        selectors.emplace_back().push_back(
            TRY(model::Matcher::make(model::Matcher::Op::regex, std::string(model::METRIC_NAME), ".*")));
    if (selectors.empty()) return make_error(Code::invalid, "no match[] parameter provided");
    const model::TimeRange range = TRY(range_params(request));
    const size_t line_samples = TRY(line_samples_param(request));
    const auto trailing = trailing_warnings(request);
    const auto context = shared_context(request, trailing);
    auto rows = TRY(SelectedRows::select(source_, selectors, range, *context));
    auto answer = std::make_shared<JsonLines>(std::move(rows), is_lossless ? model::Labels() : options_.external_labels,
                                              range, line_samples, context, trailing);
    if (is_lossless) answer->set_lossless(TRY(select_exemplars(options_.exemplars, selectors, range, *context)));
    return http::long_response("application/stream+json; charset=utf-8",
                               [answer](std::string& out) { return (*answer)(out); });
}

}  // namespace belfry::api
