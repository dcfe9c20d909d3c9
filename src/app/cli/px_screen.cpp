#include "app/cli/px_screen.h"

#include "app/cli/print.h"
#include "app/cli/px_format.h"

namespace belfry::app {
namespace {

constexpr std::string_view STYLE_REVERSE = "\x1b[7m";
constexpr std::string_view STYLE_BOLD = "\x1b[1m";
constexpr std::string_view KEY_HELP = "q quit  r refresh  space pause  tab next table  arrows scroll";
constexpr size_t FRAME_LINES = 4;  // the status line, the header, the error line and the key help

size_t page_rows(ScreenSize size) {
    return std::max(size.lines, FRAME_LINES + 1) - FRAME_LINES;
}

/// A character, or an escape sequence such as an arrow key's.
std::string_view first_key(std::string_view keys) {
    if (!keys.starts_with("\x1b[")) return keys.substr(0, 1);
    return keys.substr(0, std::min(keys.find_first_not_of("0123456789;", 2), keys.size()) + 1);
}

size_t minus_or_zero(size_t value, size_t amount) {
    return value - std::min(value, amount);
}

}  // namespace

PxScreen::PxScreen(std::string_view title) : title_(printable(title, false)) {}

void PxScreen::show(const JsonView& result) {
    error_.clear();
    tables_.clear();
    const JsonView tables = result.get("tables");
    for (size_t i = 0; i < tables.size(); ++i) {
        const JsonView table = tables.at(i);
        const JsonView all_rows = table.get("rows");
        std::vector<JsonView> rows;
        for (size_t row = 0; row < all_rows.size(); ++row)
            rows.push_back(all_rows.at(row));
        std::vector<size_t> widths;
        Table& shown = tables_.emplace_back();
        shown.name = printable(table.string_or("name", ""), false);
        shown.lines = px_table_lines(read_px_columns(table.get("columns")), rows, widths);
        shown.is_truncated = table.bool_or("truncated", false);
        for (const std::string& line : shown.lines)
            shown.width = std::max(shown.width, character_count(line));
    }
    if (selected_ >= tables_.size()) selected_ = 0;
    if (!tables_.empty() && top_row_ + 1 >= tables_[selected_].lines.size()) top_row_ = 0;
}

void PxScreen::show_error(std::string_view message) {
    error_ = printable(message.substr(0, message.find('\n')), false);
}

PxScreen::Action PxScreen::press(std::string_view keys, ScreenSize size) {
    Action action = Action::redraw;
    while (!keys.empty()) {
        const std::string_view key = first_key(keys);
        keys.remove_prefix(key.size());
        if (key == "q") return Action::quit;
        if (key == "r") action = Action::refresh;
        if (key == " ") is_paused_ = !is_paused_;
        if (!tables_.empty()) press_key(key, size);
    }
    return action;
}

void PxScreen::press_key(std::string_view key, ScreenSize size) {
    if (key == "\t" || key == "\x1b[Z") {
        selected_ = (selected_ + (key == "\t" ? 1 : tables_.size() - 1)) % tables_.size();
        top_row_ = left_column_ = 0;
    }
    if (key == "\x1b[A" || key == "k") top_row_ = minus_or_zero(top_row_, 1);
    if (key == "\x1b[B" || key == "j") ++top_row_;
    if (key == "\x1b[5~") top_row_ = minus_or_zero(top_row_, page_rows(size));
    if (key == "\x1b[6~") top_row_ += page_rows(size);
    if (key == "\x1b[D" || key == "h") left_column_ = minus_or_zero(left_column_, size.columns / 2);
    if (key == "\x1b[C" || key == "l") left_column_ += size.columns / 2;
    const Table& table = tables_[selected_];
    top_row_ = std::min(top_row_, minus_or_zero(table.lines.size() - 1, page_rows(size)));
    left_column_ = std::min(left_column_, minus_or_zero(table.width, size.columns));
}

std::string PxScreen::status_line() const {
    std::string out = title_;
    if (!tables_.empty()) {
        const Table& table = tables_[selected_];
        out += fmt::format("  |  {} ({}/{})  |  rows: {}{}", table.name, selected_ + 1, tables_.size(),
                           table.lines.size() - 1, table.is_truncated ? " (truncated)" : "");
    }
    return is_paused_ ? out + "  |  paused" : out;
}

std::string PxScreen::render(ScreenSize size) const {
    std::string out;
    size_t line_number = 0;
    const auto put = [&](std::string_view text, std::string_view style, size_t skipped) {
        out += fmt::format("\x1b[{};1H\x1b[2K{}{}\x1b[0m", ++line_number, style,
                           character_range(text, skipped, size.columns));
    };
    const auto table_line = [this](size_t index) -> std::string_view {
        if (tables_.empty() || index >= tables_[selected_].lines.size()) return {};
        return tables_[selected_].lines[index];
    };
    put(status_line() + std::string(size.columns, ' '), STYLE_REVERSE, 0);
    put(table_line(0), STYLE_BOLD, left_column_);
    for (size_t row = 0; row < page_rows(size); ++row)
        put(table_line(1 + top_row_ + row), "", left_column_);
    put(error_, STYLE_BOLD, 0);
    put(KEY_HELP, "", 0);
    return out;
}

}  // namespace belfry::app
