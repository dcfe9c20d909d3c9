#include "ingest/csv/look.h"

#include "base/ascii.h"

namespace belfry::ingest::csv {
namespace {

constexpr size_t ROWS_LOOKED_AT = 1'000;
constexpr char SEPARATORS[] = {',', ';', '\t', '|'};

using Fields = std::vector<std::string_view>;

bool is_number(std::string_view field) {
    return read_number(field, DecimalMark::point).ok() || read_number(field, DecimalMark::comma).ok();
}

bool is_time(std::string_view field, TimeFormat format) {
    for (const DateOrder order : {DateOrder::day_first, DateOrder::month_first})
        if (decode_time(field, format, {.dates = order}).ok()) return true;
    return false;
}

/// Calls `visit` with the fields of the first rows until it says false.
template <typename Visit>
void each_row(std::string_view text, char separator, Visit visit) {
    RowReader reader(text, separator);
    Fields fields;
    for (size_t row = 0; row < ROWS_LOOKED_AT; row++) {
        const Result<bool> read = reader.next(fields);
        if (read.ok() && (!*read || !visit(fields))) return;
    }
}

/// Has the row what the format asks for?
bool is_readable(const Fields& fields, const Format& format) {
    if (fields.size() < format.fields) return false;
    if (format.time_index && !is_time(fields[*format.time_index], format.time)) return false;
    return std::all_of(format.metrics.begin(), format.metrics.end(), [&](const Column& column) {
        return holds_nothing(fields[column.index]) || is_number(fields[column.index]);
    });
}

/// `sep=;` in the first line, as Excel writes and reads it.
char declared_separator(std::string_view text) {
    std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    if (line.starts_with('"') && line.ends_with('"') && line.size() > 1) line = line.substr(1, line.size() - 2);
    return line.size() == 5 && lower(line.substr(0, 4)) == "sep=" ? line[4] : '\0';
}

/// The separator with the most readable rows; of several, one other than the comma that parts every row: 21,5;attic.
char find_separator(std::string_view text, const Format& format) {
    if (const char declared = declared_separator(text); declared != 0) return declared;
    char best = ',';
    std::pair<size_t, size_t> most;  // readable rows, rows that are wide enough
    for (const char separator : SEPARATORS) {
        std::pair<size_t, size_t> found;
        bool parts = true;
        each_row(text, separator, [&](const Fields& fields) {
            found.first += is_readable(fields, format) ? 1 : 0;
            found.second += fields.size() >= format.fields ? 1 : 0;
            parts = parts && fields.size() > 1;
            return true;
        });
        if (found < most || (found == most && !parts)) continue;
        most = found;
        best = separator;
    }
    return best;
}

/// What the rows say without doubt; nothing when they contradict each other.
template <typename T>
struct Evidence {
    T value{};
    bool contradicted = false;
    void add(T told) {
        contradicted = contradicted || (value != T{} && value != told);
        value = told;
    }
    [[nodiscard]] T result() const { return contradicted ? T{} : value; }
};

DecimalMark mark_of(std::string_view field) {
    const bool point = read_number(field, DecimalMark::point).ok();
    const bool comma = read_number(field, DecimalMark::comma).ok();
    if (point == comma) return DecimalMark::unknown;
    return point ? DecimalMark::point : DecimalMark::comma;
}

DateOrder order_of(std::string_view field, TimeFormat format) {
    const bool day = decode_time(field, format, {.dates = DateOrder::day_first}).ok();
    const bool month = decode_time(field, format, {.dates = DateOrder::month_first}).ok();
    if (day == month) return DateOrder::unknown;
    return day ? DateOrder::day_first : DateOrder::month_first;
}

bool is_whole(std::string_view field) {
    if (field.starts_with('-')) field.remove_prefix(1);
    return !field.empty() && field.find_first_not_of("0123456789") == std::string_view::npos;
}

/// "21,5" of a metric may be 21 and a further column that the format does not name. Every row must look so, and no title
/// row tell how many columns there are.
std::optional<std::string> number_in_two_columns(std::string_view text, const Format& format) {
    std::set<size_t> named;
    for (const auto* columns : {&format.metrics, &format.labels})
        for (const Column& column : *columns)
            named.insert(column.index);
    if (format.time_index) named.insert(*format.time_index);
    for (const Column& column : format.metrics) {
        const size_t next = column.index + 1;
        if (named.contains(next)) continue;
        std::optional<std::string> example;
        size_t title_fields = 0;
        each_row(text, ',', [&](const Fields& fields) {
            if (!is_readable(fields, format)) {
                title_fields = fields.size();
                return true;
            }
            const bool both = fields.size() > next && is_whole(fields[column.index]) &&
                              fields[next].find_first_not_of("0123456789") == std::string_view::npos &&
                              !fields[next].empty() && fields.size() != title_fields;
            if (both && !example) example = fmt::format("{},{}", fields[column.index], fields[next]);
            if (!both) example.reset();
            return both;
        });
        if (example) return example;
    }
    return std::nullopt;
}

/// A name for a metric or label of a title: "Temperature (\u00B0C)" -> "temperature_c".
std::string name_of(std::string_view title, size_t column) {
    std::string out;
    for (const char c : lower(title)) {
        const bool letter = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
        if (letter)
            out += c;
        else if (!out.empty() && out.back() != '_')
            out += '_';
    }
    while (out.ends_with('_'))
        out.pop_back();
    if (out.empty() || (out[0] >= '0' && out[0] <= '9'))
        out.insert(0, fmt::format("column_{}{}", column, out.empty() ? "" : "_"));
    return out;
}

}  // namespace

Result<Dialect> look_at(std::string_view text, const Format& format, const Told& told) {
    Dialect out{.separator = told.separator == 0 ? find_separator(text, format) : told.separator,
                .decimal = told.decimal,
                .dates = told.dates,
                .zone = told.zone};
    Evidence<DecimalMark> marks;
    Evidence<DateOrder> orders;
    each_row(text, out.separator, [&](const Fields& fields) {
        if (!is_readable(fields, format)) return true;
        for (const Column& column : format.metrics)
            if (const DecimalMark mark = mark_of(fields[column.index]); mark != DecimalMark::unknown) marks.add(mark);
        if (format.time_index)
            if (const DateOrder order = order_of(fields[*format.time_index], format.time); order != DateOrder::unknown)
                orders.add(order);
        return true;
    });
    if (out.dates == DateOrder::unknown) out.dates = orders.result();
    if (out.decimal != DecimalMark::unknown) return out;
    out.decimal = marks.result();
    if (out.separator == ',' && marks.value == DecimalMark::unknown)
        if (const auto example = number_in_two_columns(text, format))
            return make_error(Code::invalid,
                              "{} could be one number or two columns; quote numbers that contain a comma, or add "
                              "decimal=point if these are two columns",
                              *example);
    return out;
}

Result<std::string> suggest_format(std::string_view text, const Told& told) {
    char separator = told.separator == 0 ? declared_separator(text) : told.separator;
    for (size_t widest = 1; const char candidate : SEPARATORS) {
        if (told.separator != 0 || declared_separator(text) != 0) break;
        size_t width = 0;
        bool even = true;
        each_row(text, candidate, [&](const Fields& fields) {
            even = even && (width == 0 || fields.size() == width || width == 1);  // a title above the titles
            width = fields.size();
            return true;
        });
        if (!even || width <= widest) continue;
        widest = width;
        separator = candidate;
    }
    if (separator == 0) return make_error(Code::invalid, "no columns found; specify them with format=");
    std::vector<std::vector<std::string>> rows;
    each_row(text, separator, [&](const Fields& fields) {
        rows.emplace_back(fields.begin(), fields.end());
        return rows.size() < 100;
    });
    const auto holds_values = [](const std::vector<std::string>& row) {
        return row.size() > 1 && std::any_of(row.begin(), row.end(), [](const std::string& f) {
                   return is_number(f) || is_time(f, TimeFormat::date);
               });
    };
    const auto first = std::find_if(rows.begin(), rows.end(), holds_values);
    if (first == rows.begin() || first == rows.end())
        return make_error(Code::invalid, "no header row found; specify the columns with format=");
    const std::vector<std::string>& titles = *std::prev(first);
    std::string out;
    bool with_time = false;
    bool with_metric = false;
    for (size_t i = 0; i < first->size(); i++) {
        size_t filled = 0;
        size_t numbers = 0;
        size_t times = 0;
        for (auto row = first; row != rows.end(); ++row) {
            if (i >= row->size() || holds_nothing((*row)[i])) continue;
            filled++;
            numbers += is_number((*row)[i]) ? 1 : 0;
            times += is_time((*row)[i], TimeFormat::any) ? 1 : 0;
        }
        if (filled == 0) continue;
        const std::string name = name_of(i < titles.size() ? titles[i] : "", i + 1);
        std::string kind = "label:" + name;
        if (!with_time && 2 * times > filled) {
            kind = "time:auto";
            with_time = true;
        } else if (2 * numbers > filled) {  // a few may say "n/a"
            kind = "metric:" + name;
            with_metric = true;
        }
        out += fmt::format("{}{}:{}", out.empty() ? "" : ",", i + 1, kind);
    }
    if (!with_metric) return make_error(Code::invalid, "no numeric column found; specify the columns with format=");
    return out;
}

}  // namespace belfry::ingest::csv
