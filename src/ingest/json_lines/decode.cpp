#include "ingest/json_lines/decode.h"

#include "base/json.h"
#include "base/number.h"
#include "base/request_budget.h"

namespace belfry::ingest::json_lines {
namespace {

std::optional<double> number_of(const JsonView& view) {
    if (const std::optional<double> number = view.as_double()) return number;
    if (view.is_null()) return std::numeric_limits<double>::quiet_NaN();
    const std::optional<std::string> text = view.as_string();
    if (text == "Infinity" || text == "+Inf") return std::numeric_limits<double>::infinity();
    if (text == "-Infinity" || text == "-Inf") return -std::numeric_limits<double>::infinity();
    if (text == "NaN") return std::numeric_limits<double>::quiet_NaN();
    if (text == "StaleNaN") return model::stale_nan();
    return std::nullopt;
}

Result<model::Labels> labels_of(const JsonView& metric, const ExtraLabels& extra_labels) {
    if (!metric.is_object()) return make_error(Code::invalid, "\"metric\" is missing, or not an object");
    std::vector<std::pair<std::string, std::string>> texts;
    for (std::string& name : metric.keys()) {
        std::optional<std::string> value = metric.get(name).as_string();
        if (!value) return make_error(Code::invalid, "the value of label {:?} is not a string", name.substr(0, 80));
        texts.emplace_back(std::move(name), *std::move(value));
    }
    std::vector<model::Label> labels;
    for (const ExtraLabels* list : {&std::as_const(texts), &extra_labels}) {
        for (const auto& [name, value] : *list)
            labels.push_back({name, value});
    }
    model::Labels out = model::Labels::from(std::move(labels));
    if (out.empty()) return make_error(Code::invalid, "series has no labels");
    return out;
}

Status read_spans(const JsonView& list, std::vector<model::Histogram::Span>& spans, size_t buckets) {
    size_t sum = 0;
    for (size_t i = 0; i < list.size(); i++) {
        const JsonView span = list.at(i);
        const std::optional<int64_t> offset = span.at(0).as_int();
        const std::optional<int64_t> length = span.at(1).as_int();
        const bool fits = offset && length && *offset >= INT32_MIN && *offset <= INT32_MAX && *length >= 0 &&
                          static_cast<uint64_t>(*length) <= buckets;
        if (!fits) return make_error(Code::invalid, "a histogram span must be [offset,length]");
        spans.push_back({static_cast<int32_t>(*offset), static_cast<uint32_t>(*length)});
        sum += static_cast<size_t>(*length);
    }
    return sum == buckets
               ? Status()
               : make_error(Code::invalid, "histogram spans cover {} buckets, but {} were given", sum, buckets);
}

Status read_numbers(const JsonView& list, std::vector<double>& out) {
    for (size_t i = 0; i < list.size(); i++) {
        const std::optional<double> number = list.at(i).as_double();
        if (!number) return make_error(Code::invalid, "a histogram bucket or bound is not a number");
        out.push_back(*number);
    }
    return {};
}

Result<std::shared_ptr<const model::Histogram>> histogram_of(const JsonView& view) {
    auto out = std::make_shared<model::Histogram>();
    const std::optional<int64_t> schema = view.get("schema").as_int();
    const std::optional<double> count = number_of(view.get("count"));
    const std::optional<double> sum = number_of(view.get("sum"));
    if (!view.is_object() || !schema || *schema < INT8_MIN || *schema > INT8_MAX || !view.has("count") || !count ||
        !view.has("sum") || !sum)
        return make_error(Code::invalid, "a histogram must be an object with schema, count and sum");
    out->schema = static_cast<int8_t>(*schema);
    out->count = *count;
    out->sum = *sum;
    out->zero_threshold = view.double_or("zero_threshold", 0);
    out->zero_count = view.double_or("zero_count", 0);
    TRY(read_numbers(view.get("positive_buckets"), out->positive_buckets));
    TRY(read_numbers(view.get("negative_buckets"), out->negative_buckets));
    TRY(read_numbers(view.get("custom_bounds"), out->custom_bounds));
    TRY(read_spans(view.get("positive_spans"), out->positive_spans, out->positive_buckets.size()));
    TRY(read_spans(view.get("negative_spans"), out->negative_spans, out->negative_buckets.size()));
    const std::string hint = view.string_or("reset_hint", "");
    if (hint == "reset") out->reset_hint = model::Histogram::ResetHint::reset;
    if (hint == "not_reset") out->reset_hint = model::Histogram::ResetHint::not_reset;
    if (hint == "gauge") out->reset_hint = model::Histogram::ResetHint::gauge;
    return std::shared_ptr<const model::Histogram>(std::move(out));
}

Result<model::Exemplar> exemplar_of(const JsonView& view) {
    const std::optional<int64_t> time_ms = view.get("timestamp").as_int();
    const std::optional<double> value = number_of(view.get("value"));
    if (!time_ms || !value || !view.has("value") || !view.get("labels").is_object())
        return make_error(Code::invalid, "an exemplar must be an object with labels, value and timestamp");
    model::Exemplar out{.time_ms = *time_ms, .value = *value};
    if (view.get("labels").size() > 0) out.labels = TRY(labels_of(view.get("labels"), {}).context("exemplar"));
    return out;
}

/// Reads the top level of a line itself: values and timestamps, which are nearly all of it, never become a document in
/// memory, and bare words among them (NaN, +Inf), which JSON does not have, are read as vmctl means them.
class LineReader {
  public:
    explicit LineReader(std::string_view line) : rest_(line) {}

    Status read() {
        if (!take('{')) return expected("{");
        if (take('}')) return end();
        do {
            const std::string_view name = TRY(quoted());
            if (!take(':')) return expected(":");
            if (name == "\"values\"")
                TRY(read_list(has_values, [this](std::string_view item) { return add_value(item); }));
            else if (name == "\"timestamps\"")
                TRY(read_list(has_times, [this](std::string_view item) { return add_time(item, times_ms); }));
            else if (name == "\"start_timestamps\"")
                TRY(read_list(has_start_times,
                              [this](std::string_view item) { return add_time(item, start_times_ms); }));
            else if (name == "\"exemplars\"")
                exemplars = TRY(JsonView::parse(TRY(value())));
            else if (name == "\"metric\"")
                metric = TRY(JsonView::parse(TRY(value())));
            else if (name == "\"histograms\"")
                histograms = TRY(JsonView::parse(TRY(value())));
            else
                TRY(value());
        } while (take(','));
        if (!take('}')) return expected(", or }");
        return end();
    }

    std::optional<JsonView> metric;
    std::optional<JsonView> histograms;
    JsonView exemplars;
    bool has_start_times = false;
    bool has_values = false;
    bool has_times = false;
    std::vector<double> values;
    std::vector<int64_t> times_ms;
    std::vector<int64_t> start_times_ms;

  private:
    void skip_blanks() { rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size())); }
    bool take(char c) {
        skip_blanks();
        if (rest_.empty() || rest_.front() != c) return false;
        rest_.remove_prefix(1);
        return true;
    }
    [[nodiscard]] Error expected(std::string_view what) const {
        return make_error(Code::invalid, "expected {} at {:?}", what, std::string(rest_.substr(0, 20)));
    }
    Status end() {
        skip_blanks();
        return rest_.empty() ? Status() : Status(expected("the end of the line"));
    }

    /// A text with its quotes.
    Result<std::string_view> quoted() {
        skip_blanks();
        if (!rest_.starts_with('"')) return expected("a quoted name");
        for (size_t i = 1; i < rest_.size(); i++) {
            if (rest_[i] == '\\') {
                i++;
            } else if (rest_[i] == '"') {
                const std::string_view text = rest_.substr(0, i + 1);
                rest_.remove_prefix(i + 1);
                return text;
            }
        }
        return make_error(Code::invalid, "unterminated string");
    }

    /// Whatever stands here, as text.
    Result<std::string_view> value() {
        skip_blanks();
        const std::string_view begin = rest_;
        size_t depth = 0;
        while (!rest_.empty()) {
            const char c = rest_.front();
            if (c == '"') {
                TRY(quoted());
                continue;
            }
            if (depth == 0 && (c == ',' || c == '}' || c == ']')) break;
            if (c == '{' || c == '[') depth++;
            if (c == '}' || c == ']') depth--;
            rest_.remove_prefix(1);
        }
        return begin.substr(0, begin.size() - rest_.size());
    }

    /// Numbers and words; anything else than a list leaves `found` false.
    Status read_list(bool& found, const auto& add) {
        if (!take('[')) {
            TRY(value());
            return {};
        }
        found = true;
        if (take(']')) return {};
        do {
            skip_blanks();
            const size_t size = rest_.find_first_of(",]");
            if (size == std::string_view::npos) return make_error(Code::invalid, "missing ] at the end of an array");
            std::string_view item = rest_.substr(0, size);
            rest_.remove_prefix(size);
            while (!item.empty() && (item.back() == ' ' || item.back() == '\t'))
                item.remove_suffix(1);
            if (!has_request_memory()) TRY(check_request_memory());
            TRY(add(item));
        } while (take(','));
        return take(']') ? Status() : Status(expected("]"));
    }

    Status add_value(std::string_view item) {
        const std::optional<double> value = value_of(item);
        if (!value)
            return make_error(Code::invalid, "value {} is not a number: {:?}", values.size() + 1,
                              std::string(item.substr(0, 40)));
        values.push_back(*value);
        return {};
    }
    static Status add_time(std::string_view item, std::vector<int64_t>& out) {
        const std::optional<int64_t> time_ms = parse_int(item);
        if (!time_ms) return make_error(Code::invalid, "timestamp {} is not a number of milliseconds", out.size() + 1);
        out.push_back(*time_ms);
        return {};
    }

    static std::optional<double> value_of(std::string_view item) {
        if (item == "null") return std::numeric_limits<double>::quiet_NaN();
        if (item.size() >= 2 && item.front() == '"' && item.back() == '"') {
            item = item.substr(1, item.size() - 2);
            if (item == "StaleNaN") return model::stale_nan();
        }
        if (item.find_first_of("xX") != std::string_view::npos) return std::nullopt;
        return parse_double(item);
    }

    std::string_view rest_;
};

}  // namespace

Result<Row> decode_row(std::string_view line, const ExtraLabels& extra_labels) {
    LineReader reader(line);
    TRY(reader.read());
    Row row;
    row.labels = TRY(labels_of(reader.metric.value_or(JsonView()), extra_labels));
    const bool is_histogram = reader.histograms.has_value();
    if (!reader.has_times || (is_histogram ? !reader.histograms->is_array() : !reader.has_values))
        return make_error(Code::invalid, "\"values\" or \"timestamps\" is missing, or not an array");
    const size_t count = is_histogram ? reader.histograms->size() : reader.values.size();
    if (count != reader.times_ms.size())
        return make_error(Code::invalid, "{} values and {} timestamps", count, reader.times_ms.size());
    if (reader.has_start_times && count != reader.start_times_ms.size())
        return make_error(Code::invalid, "{} values and {} start timestamps", count, reader.start_times_ms.size());
    row.start_times_ms = std::move(reader.start_times_ms);
    for (size_t i = 0; i < reader.exemplars.size(); i++)
        row.exemplars.push_back(TRY(exemplar_of(reader.exemplars.at(i))));
    row.samples.reserve(count);
    for (size_t i = 0; i < count; i++) {
        if (is_histogram) row.histograms.push_back(TRY(histogram_of(reader.histograms->at(i))));
        row.samples.push_back({reader.times_ms[i], is_histogram ? row.histograms.back()->sum : reader.values[i]});
    }
    return row;
}

}  // namespace belfry::ingest::json_lines
