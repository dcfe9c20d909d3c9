#include "app/cli/px_format.h"

#include "app/cli/print.h"
#include "app/cli/table.h"
#include "base/byte_size.h"
#include "base/number.h"
#include "base/utf8.h"

namespace belfry::app {
namespace {

constexpr double NS_PER_SECOND = 1e9;

std::string rounded_text(double value) {
    return std::abs(value) >= 100 && std::abs(value) < 1e15 ? fmt::format("{:.0f}", value)
                                                            : fmt::format("{:.3g}", value);
}

std::string duration_text(double ns) {
    static constexpr std::pair<double, const char*> UNITS[] = {{86'400e9, "d"}, {3'600e9, "h"}, {60e9, "min"},
                                                               {1e9, "s"},      {1e6, "ms"},    {1e3, "µs"}};
    for (const auto& [unit_ns, unit] : UNITS)
        if (std::abs(ns) >= unit_ns) return fmt::format("{} {}", rounded_text(ns / unit_ns), unit);
    return rounded_text(ns) + " ns";
}

std::string byte_count_text(double bytes) {
    return (bytes < 0 ? "-" : "") + format_size(std::abs(bytes));
}

std::string real_text(double value) {
    return std::abs(value) >= 1e5 ? rounded_text(value) : fmt::format("{:.6g}", value);
}

using NumberFormat = std::string (*)(double value);
constexpr std::pair<std::string_view, NumberFormat> NUMBER_FORMATS[] = {
    {"ST_DURATION_NS", duration_text},
    {"ST_BYTES", byte_count_text},
    {"ST_PERCENT", [](double share) { return rounded_text(100 * share) + "%"; }},
    {"ST_THROUGHPUT_PER_NS", [](double rate) { return rounded_text(rate * NS_PER_SECOND) + "/s"; }},
    {"ST_THROUGHPUT_BYTES_PER_NS", [](double rate) { return byte_count_text(rate * NS_PER_SECOND) + "/s"; }},
};

std::string plain_value_text(const JsonView& value) {
    if (value.is_null()) return "";  // NaN or infinite
    return value.is_string() ? value.as_string().value_or("") : value.dump();
}

std::optional<int64_t> time_ns_of(const PxColumn& column, const JsonView& value) {
    if (column.type != "TIME64NS" && column.semantic != "ST_TIME_NS") return std::nullopt;
    return parse_int(plain_value_text(value));
}

/// RFC 3339 with a fixed number of fraction digits, so that a column is aligned and sorts as text.
std::string timestamp_text(int64_t time_ns, size_t digits) {
    constexpr int64_t SECOND_NS = 1'000'000'000;
    const int64_t remainder_ns = time_ns % SECOND_NS;
    std::string out = format_time_ms((time_ns / SECOND_NS - (remainder_ns < 0 ? 1 : 0)) * 1000);
    const std::string fraction = fmt::format(".{:09}", remainder_ns < 0 ? remainder_ns + SECOND_NS : remainder_ns);
    return out.insert(out.size() - 1, fraction.substr(0, 1 + digits));
}

/// The readable part of the semantic types that are JSON objects.
std::optional<std::string> structured_text(const PxColumn& column, const std::string& text) {
    if (!text.starts_with('{') || column.semantic == "ST_NONE") return std::nullopt;
    const Result<JsonView> json = JsonView::parse(text);
    if (!json.ok()) return std::nullopt;
    if (column.semantic == "ST_SCRIPT_REFERENCE") return json->get("label").as_string();
    if (column.semantic == "ST_POD_STATUS") return json->get("phase").as_string();
    if (column.semantic == "ST_CONTAINER_STATUS") return json->get("state").as_string();
    if (!column.semantic.ends_with("QUANTILES")) return std::nullopt;
    const NumberFormat format = column.semantic == "ST_QUANTILES" ? real_text : duration_text;
    std::string out;
    for (const char* quantile : {"p50", "p90", "p99"})
        if (const auto value = json->get(quantile).as_double())
            out += fmt::format("{}{} {}", out.empty() ? "" : ", ", quantile, format(*value));
    return out;
}

std::string semantic_text(const PxColumn& column, const JsonView& value) {
    if (value.is_null()) return "-";
    if (const auto time_ns = time_ns_of(column, value)) return timestamp_text(*time_ns, 3);
    if (const auto text = value.as_string()) return structured_text(column, *text).value_or(*text);
    if (const auto number = value.as_double()) {
        for (const auto& [semantic, format] : NUMBER_FORMATS)
            if (column.semantic == semantic) return format(*number);
        if (column.type == "FLOAT64") return real_text(*number);
    }
    return value.dump();
}

std::string csv_text_field(std::string_view raw) {
    std::string text = printable(raw, false);
    const size_t first = text.find_first_not_of(' ');
    if (first != std::string::npos && std::string_view("=+-@").find(text[first]) != std::string_view::npos)
        text.insert(0, "'");
    if (text.find_first_of(",;\"") == std::string::npos) return text;
    std::string out = "\"";
    for (const char c : text)
        out.append(c == '"' ? 2 : 1, c);
    return out + "\"";
}

size_t byte_offset_of(std::string_view text, size_t characters) {
    size_t offset = 0;
    for (; characters > 0 && offset < text.size(); --characters)
        offset += std::max<size_t>(utf8_length(text.substr(offset)), 1);
    return offset;
}

}  // namespace

std::vector<PxColumn> read_px_columns(const JsonView& columns) {
    std::vector<PxColumn> out;
    for (size_t i = 0; i < columns.size(); ++i) {
        const JsonView column = columns.at(i);
        out.push_back({column.string_or("name", ""), column.string_or("type", ""), column.string_or("semantic", "")});
    }
    return out;
}

size_t character_count(std::string_view text) {
    const auto begins_character = [](char c) { return (static_cast<uint8_t>(c) & 0xc0) != 0x80; };
    return static_cast<size_t>(std::count_if(text.begin(), text.end(), begins_character));
}

std::string_view character_range(std::string_view text, size_t skipped, size_t count) {
    text.remove_prefix(byte_offset_of(text, skipped));
    return text.substr(0, byte_offset_of(text, count));
}

std::string px_table_cell(const PxColumn& column, const JsonView& value) {
    std::string text = printable(semantic_text(column, value), false);
    // A remedy contains a command to copy.
    if (character_count(text) <= PX_CELL_CHARACTERS_MAX || column.name == "remedy") return text;
    return std::string(character_range(text, 0, PX_CELL_CHARACTERS_MAX - 3)) + "...";
}

std::vector<std::string> px_table_lines(const std::vector<PxColumn>& columns,
                                        const std::vector<JsonView>& rows,
                                        std::vector<size_t>& widths) {
    std::vector<std::string> lines(1 + rows.size());
    widths.resize(columns.size());
    for (size_t column = 0; column < columns.size(); ++column) {
        std::vector<std::string> cells = {printable(columns[column].name, false)};
        for (const JsonView& row : rows)
            cells.push_back(px_table_cell(columns[column], row.at(column)));
        for (const std::string& cell : cells)
            widths[column] = std::max(widths[column], character_count(cell));
        for (size_t line = 0; line < lines.size(); ++line) {
            lines[line] += cells[line];
            if (column + 1 < columns.size()) lines[line].append(widths[column] - character_count(cells[line]) + 2, ' ');
        }
    }
    return lines;
}

std::string px_csv_header(const std::vector<PxColumn>& columns) {
    std::string out;
    for (size_t i = 0; i < columns.size(); ++i)
        out += (i == 0 ? "" : ",") + csv_text_field(columns[i].name);
    return out + "\n";
}

std::string px_csv_row(const std::vector<PxColumn>& columns, const JsonView& row) {
    std::string out;
    for (size_t i = 0; i < columns.size(); ++i) {
        const JsonView value = row.at(i);
        if (i > 0) out += ',';
        if (const auto time_ns = time_ns_of(columns[i], value))
            out += timestamp_text(*time_ns, 9);
        else
            out += value.is_string() ? csv_text_field(plain_value_text(value)) : plain_value_text(value);
    }
    return out + "\n";
}

std::string px_json_row(std::string_view table, const std::vector<PxColumn>& columns, const JsonView& row) {
    JsonWriter json;
    json.begin_object().field("_tableName_", table);
    for (size_t i = 0; i < columns.size(); ++i)
        json.key(columns[i].name).raw(row.at(i).dump());
    return printable(json.end_object().text(), false) + "\n";
}

}  // namespace belfry::app
