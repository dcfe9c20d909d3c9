#include "ingest/csv/decode.h"

#include "base/ascii.h"
#include "model/labels.h"

namespace belfry::ingest::csv {
namespace {

struct TimeName {
    std::string_view name;
    TimeFormat format;
};
constexpr TimeName TIMES[] = {{"unix_s", TimeFormat::seconds},
                              {"unix_ms", TimeFormat::milliseconds},
                              {"unix_us", TimeFormat::microseconds},
                              {"unix_ns", TimeFormat::nanoseconds},
                              {"rfc3339", TimeFormat::date},
                              {"date", TimeFormat::date},
                              {"auto", TimeFormat::any}};

std::string_view take_part(std::string_view& rest, char separator) {
    const std::string_view part = rest.substr(0, rest.find(separator));
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
    return part;
}

Status read_column(std::string_view text, Format& format) {
    std::string_view rest = text;
    const std::optional<uint64_t> number = parse_uint(take_part(rest, ':'));
    const std::string_view kind = take_part(rest, ':');
    if (!number || *number == 0 || *number > Format::COLUMNS_MAX || rest.empty())
        return make_error(Code::invalid, "format: {:?} is not COLUMN:KIND:NAME with a column from 1 to {}",
                          text.substr(0, 80), Format::COLUMNS_MAX);
    const size_t index = static_cast<size_t>(*number) - 1;
    format.fields = std::max(format.fields, index + 1);
    if (kind == "metric") {
        format.metrics.push_back({index, std::string(rest)});
        return {};
    }
    if (kind == "label") {
        if (rest == model::METRIC_NAME)
            return make_error(Code::invalid, "format: {:?} is not a valid label name", rest);
        format.labels.push_back({index, std::string(rest)});
        return {};
    }
    if (kind != "time")
        return make_error(Code::invalid, "format: unknown kind {:?}; expected metric, label or time", text);
    if (format.time_index) return make_error(Code::invalid, "format: more than one time column");
    const auto* known =
        std::find_if(std::begin(TIMES), std::end(TIMES), [&](const TimeName& t) { return t.name == rest; });
    if (known == std::end(TIMES))
        return make_error(Code::invalid,
                          "format: unknown time format {:?}; expected unix_s, unix_ms, unix_us, unix_ns, date or auto",
                          rest.substr(0, 80));
    format.time_index = index;
    format.time = known->format;
    return {};
}

// A Unix time by its size: seconds until the year 5138, milliseconds from 1973 on, and so forth.
TimeFormat unit_of(double number) {
    constexpr std::pair<double, TimeFormat> UNITS[] = {
        {1e11, TimeFormat::seconds}, {1e14, TimeFormat::milliseconds}, {1e17, TimeFormat::microseconds}};
    for (const auto& [below, unit] : UNITS)
        if (std::abs(number) < below) return unit;
    return TimeFormat::nanoseconds;
}

// What one unit of the format is in milliseconds.
double milliseconds_of(TimeFormat format) {
    switch (format) {
        case TimeFormat::seconds: return 1e3;
        case TimeFormat::milliseconds: return 1;
        case TimeFormat::microseconds: return 1e-3;
        default: return 1e-6;
    }
}

std::optional<int64_t> unix_ms(std::string_view field, TimeFormat format) {
    if (const std::optional<int64_t> whole = parse_int(field)) {  // 64 bits of nanoseconds do not fit a double
        int64_t ms = 0;
        switch (format) {
            case TimeFormat::seconds:
                return __builtin_mul_overflow(*whole, 1'000, &ms) ? std::nullopt : std::optional(ms);
            case TimeFormat::milliseconds: return *whole;
            case TimeFormat::microseconds: return *whole / 1'000;
            default: return *whole / 1'000'000;
        }
    }
    const std::optional<double> number = parse_double(field);
    if (!number) return std::nullopt;
    const double ms = *number * milliseconds_of(format);
    return std::abs(ms) < 9e15 ? std::optional(static_cast<int64_t>(std::llround(ms))) : std::nullopt;
}

}  // namespace

Result<Format> parse_format(std::string_view text) {
    Format format;
    while (!text.empty())
        TRY(read_column(take_part(text, ','), format));
    if (format.metrics.empty()) return make_error(Code::invalid, "format: no metric column (N:metric:NAME)");
    if (format.metrics.size() + format.labels.size() > Format::COLUMNS_MAX)
        return make_error(Code::invalid, "format: more than {} columns", Format::COLUMNS_MAX);
    return format;
}

Result<int64_t> decode_time(std::string_view field, TimeFormat format, const Dialect& dialect) {
    if (format == TimeFormat::any) {
        const std::optional<double> number = parse_double(field);
        constexpr double SMALLEST = 1e8;  // 1973; what is less is a year, a compact date or a number of days
        format = number && std::abs(*number) >= SMALLEST ? unit_of(*number) : TimeFormat::date;
    }
    if (format == TimeFormat::date) return read_date_ms(field, dialect.zone, dialect.dates);
    if (const auto ms = unix_ms(field, format)) return *ms;
    return make_error(Code::invalid, "{:?} is not a Unix time", field.substr(0, 40));
}

bool holds_nothing(std::string_view field) {
    if (field.empty() || field.front() == '#') return true;  // #N/A, #DIV/0!
    constexpr std::string_view WORDS[] = {"n/a", "na", "null", "none", "-", "--", "\\N"};
    return std::any_of(std::begin(WORDS), std::end(WORDS),
                       [&](std::string_view word) { return equals_ignoring_case(field, word); });
}

Result<double> decode_value(std::string_view field, const Dialect& dialect) {
    Result<double> value = read_number(field, dialect.decimal);
    // in a file with decimal commas 21.5 has one reading, too
    if (!value.ok() && dialect.decimal != DecimalMark::unknown) {
        if (Result<double> other = read_number(field); other.ok()) return other;
    }
    if (!value.ok() && value.error().message.find("ambiguous") != std::string::npos)
        return make_error(Code::invalid, "{}; or add decimal=comma or decimal=point", value.error().message);
    return value;
}

Result<bool> RowReader::next(std::vector<std::string_view>& fields) {
    while (true) {
        if (!TRY(next_row(fields))) return false;
        // spreadsheets end with rows of separators alone
        if (std::any_of(fields.begin(), fields.end(), [](std::string_view f) { return !f.empty(); })) return true;
    }
}

void RowReader::skip_blanks() {
    while (at_ < text_.size() && (text_[at_] == ' ' || (text_[at_] == '\t' && separator_ != '\t')))
        at_++;
}

Result<bool> RowReader::next_row(std::vector<std::string_view>& fields) {
    unquoted_.clear();
    fields.clear();
    while (at_ < text_.size() && (text_[at_] == '\n' || text_[at_] == '\r'))
        next_number_ += text_[at_++] == '\n' ? 1 : 0;
    if (at_ == text_.size()) return false;
    const size_t begin = at_;
    const size_t line_end = std::min(text_.find('\n', begin), text_.size());
    line_number_ = next_number_;
    line_ = text_.substr(begin, line_end - begin);
    const auto refuse = [&](Error error) -> Result<bool> {
        at_ = std::min(line_end + 1, text_.size());
        next_number_ = line_number_ + 1;
        return std::move(error).context("line {}", line_number_);
    };
    while (true) {
        skip_blanks();
        if (at_ < text_.size() && text_[at_] == '"') {
            const Result<std::string_view> field = quoted();
            if (!field.ok()) return refuse(field.error());
            fields.push_back(*field);
            skip_blanks();
        } else {
            const size_t end = std::min(text_.find_first_of(stops_, at_), text_.size());
            std::string_view field = text_.substr(at_, end - at_);
            at_ = end;
            if (field.ends_with('\r') && (end == text_.size() || text_[end] == '\n')) field.remove_suffix(1);
            fields.push_back(trim_blanks(field));
        }
        if (at_ - begin > ROW_BYTES_MAX || fields.size() > Format::COLUMNS_MAX)
            return refuse(
                make_error(Code::invalid, "row exceeds {} bytes or {} fields", ROW_BYTES_MAX, Format::COLUMNS_MAX));
        if (at_ + 1 < text_.size() && text_[at_] == '\r' && text_[at_ + 1] == '\n') at_++;
        if (at_ == text_.size() || text_[at_] == '\n') break;
        if (text_[at_] != separator_)
            return refuse(make_error(Code::invalid, "expected {:?} after the closing quote", separator_));
        at_++;
    }
    next_number_ += static_cast<uint64_t>(std::count(text_.begin() + static_cast<std::ptrdiff_t>(begin),
                                                     text_.begin() + static_cast<std::ptrdiff_t>(at_), '\n'));
    return true;
}

// From the opening quote to behind the closing one.
Result<std::string_view> RowReader::quoted() {
    const size_t begin = ++at_;
    bool doubled = false;
    for (size_t quote = text_.find('"', at_);; quote = text_.find('"', at_)) {
        if (quote == std::string_view::npos || quote - begin > ROW_BYTES_MAX)
            return make_error(Code::invalid, "unterminated quoted field");
        at_ = quote + 1;
        if (at_ == text_.size() || text_[at_] != '"') break;
        at_++;
        doubled = true;
    }
    const std::string_view field = text_.substr(begin, at_ - 1 - begin);
    if (!doubled) return field;
    std::string& out = unquoted_.emplace_back();
    for (size_t i = 0; i < field.size(); i++) {
        out += field[i];
        if (field[i] == '"') i++;
    }
    return std::string_view(out);
}

}  // namespace belfry::ingest::csv
