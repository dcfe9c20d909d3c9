#include "app/cli/table.h"

#include "app/cli/print.h"

#include <fmt/core.h>

#include <ctime>

namespace belfry::app {

std::string format_table(const std::vector<std::vector<std::string>>& cells) {
    // a line feed in a label would begin a row that nobody wrote
    std::vector<std::vector<std::string>> rows = cells;
    for (auto& row : rows)
        for (std::string& cell : row)
            cell = printable(cell, false);
    std::vector<size_t> widths;
    for (const auto& row : rows) {
        widths.resize(std::max(widths.size(), row.size()));
        for (size_t i = 0; i < row.size(); ++i)
            widths[i] = std::max(widths[i], row[i].size());
    }
    std::string out;
    for (const auto& row : rows) {
        for (size_t i = 0; i < row.size(); ++i) {
            out += row[i];
            if (i + 1 < row.size()) out.append(widths[i] - row[i].size() + 2, ' ');
        }
        out += '\n';
    }
    return out;
}

std::string format_time_ms(int64_t time_ms) {
    int64_t ms = time_ms % 1000;
    if (ms < 0) ms += 1000;
    const time_t seconds = static_cast<time_t>((time_ms - ms) / 1000);
    tm parts{};
    if (gmtime_r(&seconds, &parts) == nullptr) return fmt::format("{} ms", time_ms);
    char text[40];
    const size_t n = strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &parts);
    const std::string_view date(text, n);
    return ms == 0 ? fmt::format("{}Z", date) : fmt::format("{}.{:03}Z", date, ms);
}

}  // namespace belfry::app
