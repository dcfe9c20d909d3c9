#include "app/cli/history/time_windows.h"

#include "api/prometheus/params.h"
#include "app/cli/moment.h"
#include "app/cli/table.h"
#include "http/url.h"

namespace belfry::app {

Result<model::TimeRange> range_flags(const config::CommandLine& line) {
    const int64_t now_ms = system_clock().now_ms();
    const auto read = [&](std::string_view flag, const std::string& text, int64_t fallback_ms) -> Result<int64_t> {
        if (text.empty()) return fallback_ms;
        const std::string time = TRY(time_flag(flag, text, now_ms));
        return std::clamp<int64_t>(TRY(api::parse_time_ms(time).context("{}", flag)), 0, OPEN_END_MS - 1);
    };
    const int64_t from_ms = TRY(read("--start", line.start, 0));
    const int64_t last_ms = TRY(read("--end", line.end, OPEN_END_MS - 1));
    if (last_ms < from_ms) return make_error(Code::invalid, "--end must not be before --start");
    return model::TimeRange{from_ms, last_ms + 1};
}

std::string selection_params(model::TimeRange range, const std::vector<std::string>& selectors) {
    const int64_t last_ms = range.to_ms - 1;
    std::string out = fmt::format("start={}.{:03}&end={}.{:03}", range.from_ms / 1000, range.from_ms % 1000,
                                  last_ms / 1000, last_ms % 1000);
    for (const std::string& selector : selectors)
        out += "&match[]=" + http::percent_encode(selector);
    return out;
}

Result<TimeWindows> TimeWindows::find(const GetJson& get, model::TimeRange range, int64_t window_ms) {
    TimeWindows out;
    out.end_ms_ = range.to_ms;
    out.window_ms_ = window_ms;
    out.populated_ = {range.from_ms, std::clamp(system_clock().now_ms(), range.from_ms, range.to_ms)};
    int64_t& oldest_ms = out.populated_.from_ms;
    for (int64_t to_ms = out.populated_.to_ms; to_ms - oldest_ms > window_ms;) {
        const int64_t middle_ms = oldest_ms + (to_ms - oldest_ms) / 2;
        const JsonView names = TRY(get("/api/v1/labels?" + selection_params({oldest_ms, middle_ms})));
        (names.get("data").size() > 0 ? to_ms : oldest_ms) = middle_ms;
    }
    return out;
}

model::TimeRange TimeWindows::starting_at(int64_t from_ms) const {
    const int64_t to_ms = (std::max(from_ms, populated_.from_ms) / window_ms_ + 1) * window_ms_;
    return {from_ms, to_ms < populated_.to_ms ? to_ms : end_ms_};
}

std::string TimeWindows::describe(int64_t position_ms) const {
    position_ms = std::clamp(position_ms, populated_.from_ms, populated_.to_ms);
    const int64_t length_ms = std::max<int64_t>(populated_.to_ms - populated_.from_ms, 1);
    return fmt::format("{}% ({})", 100 * (position_ms - populated_.from_ms) / length_ms, format_time_ms(position_ms));
}

}  // namespace belfry::app
