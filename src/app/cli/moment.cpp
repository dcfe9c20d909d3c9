#include "app/cli/moment.h"

#include "base/duration.h"
#include "base/number.h"
#include "base/rfc3339.h"
#include "base/time.h"

namespace belfry::app {

Result<std::string> time_flag(std::string_view flag, const std::string& text, int64_t now_ms) {
    if (text.empty() || parse_double(text) || parse_rfc3339_ms(text)) return text;
    const TimeContext here{.now_ms = now_ms, .zone = {.machine = true, .offset_s = 0}, .is_end = flag == "--end"};
    const int64_t ms = TRY(read_time_ms(text, here).context("{}", flag));
    return format_double(static_cast<double>(ms) / 1000);
}

Result<std::string> step_flag(std::string_view flag, const std::string& text) {
    if (text.empty() || parse_double(text)) return text;
    const int64_t ms = TRY(read_duration_ms(text).context("{}", flag));
    return format_double(static_cast<double>(ms) / 1000);
}

Result<int64_t> length_flag_ms(std::string_view flag, const std::string& text, std::string& note) {
    int64_t ms = 0;
    if (parse_double(text)) {
        ms = parse_duration_ms(text).value_or(0);
        note = fmt::format("belfry: {0} {1} is interpreted as {1} seconds; for other units write {1}m, {1}h or {1}d\n",
                           flag, text);
    } else {
        ms = TRY(read_duration_ms(text).context("{}", flag));
    }
    if (ms <= 0) return make_error(Code::invalid, "{} {}: expected a positive duration such as 2h or 90d", flag, text);
    return ms;
}

}  // namespace belfry::app
