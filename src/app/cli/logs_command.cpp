#include "api/loki/log_params.h"
#include "app/cli/commands.h"
#include "app/cli/moment.h"
#include "app/cli/new_lines.h"
#include "app/cli/print.h"
#include "app/cli/result_table.h"
#include "app/cli/table.h"
#include "base/number.h"
#include "http/url.h"

#include <chrono>
#include <thread>

namespace belfry::app {
namespace {

constexpr uint64_t LINES_AT_ONCE = 5'000;
constexpr std::chrono::seconds PAUSE{1};
constexpr int64_t LATE_NS = 30'000'000'000;  // a line may be stored after newer ones

struct Line {
    int64_t time_ns = 0;
    std::string text;
    JsonView labels;
};

/// Oldest first; `newest_first` is the order of the answer, in which lines of one time stand.
std::vector<Line> lines_of(const JsonView& result, bool newest_first) {
    std::vector<Line> out;
    for (size_t s = 0; s < result.size(); ++s) {
        const JsonView stream = result.at(s);
        const JsonView values = stream.get("values");
        for (size_t i = 0; i < values.size(); ++i)
            out.push_back({parse_int(values.at(i).at(0).as_string().value_or("")).value_or(0),
                           values.at(i).at(1).as_string().value_or(""), stream.get("stream")});
    }
    if (newest_first) std::reverse(out.begin(), out.end());
    std::stable_sort(out.begin(), out.end(), [](const Line& a, const Line& b) { return a.time_ns < b.time_ns; });
    return out;
}

std::string row_of(const Line& line, bool json) {
    if (json) {
        JsonWriter out;
        out.begin_object()
            .field("timestamp_ns", line.time_ns)
            .field("line", line.text)
            .key("labels")
            .raw(line.labels.dump())
            .end_object();
        return out.take() + "\n";
    }
    const std::string head =
        fmt::format("{}  {:5}  {}  ", format_time_ms(line.time_ns / 1'000'000),
                    line.labels.string_or("detected_level", ""), line.labels.string_or("service_name", ""));
    return printable(head, false) + printable_log_line(line.text) + "\n";
}

struct Asked {
    std::string query;
    std::string start;
    std::string end;
    uint64_t limit = 0;
    bool oldest_first = false;
    uint64_t skip = 0;
};

/// The `data` of the answer. Its warnings are appended to `warnings`, one per line.
Result<JsonView> ask(const Remote& remote, const Asked& asked, std::string* warnings = nullptr) {
    std::string form =
        fmt::format("query={}&start={}&limit={}&direction={}", http::percent_encode(asked.query),
                    http::percent_encode(asked.start), asked.limit, asked.oldest_first ? "forward" : "backward");
    if (asked.skip > 0) form += fmt::format("&skip={}", asked.skip);
    if (!asked.end.empty()) form += "&end=" + http::percent_encode(asked.end);
    const http::ClientResponse response = TRY(remote.send({.method = "POST",
                                                           .path = "/loki/api/v1/query_range",
                                                           .content_type = "application/x-www-form-urlencoded",
                                                           .body = form}));
    if (response.status != 200) return answer_error(response);
    const JsonView answer = TRY(JsonView::parse(response.body));
    const JsonView list = answer.get("warnings");
    for (size_t i = 0; warnings != nullptr && i < list.size(); ++i)
        *warnings += "belfry: " + list.at(i).as_string().value_or("") + "\n";
    return answer.get("data");
}

/// Prints what is new, again and again; ends when nobody reads it any more, or with an error that stays. `known` has what was
/// printed since `from_ns`.
Status follow(
    const Remote& remote, const std::string& query, int64_t from_ns, NewLines known, bool json, std::FILE* output) {
    for (;; std::this_thread::sleep_for(PAUSE)) {
        known.begin(from_ns);
        Asked page{.query = query, .start = std::to_string(from_ns), .limit = LINES_AT_ONCE, .oldest_first = true};
        int64_t newest_ns = from_ns;
        for (bool is_full = true; is_full;) {
            auto data = ask(remote, page);
            if (!data.ok() && !may_pass(data.error().code)) return std::move(data).error();
            const std::vector<Line> lines = data.ok() ? lines_of(data->get("result"), false) : std::vector<Line>();
            for (const Line& line : lines) {
                const std::string row = row_of(line, json);
                if (known.take(line.time_ns, row)) std::fwrite(row.data(), 1, row.size(), output);
                // the next page starts at the last timestamp, after the lines that have it
                if (std::exchange(newest_ns, line.time_ns) != line.time_ns) page.skip = 0;
                ++page.skip;
            }
            if (std::fflush(output) != 0) return {};
            page.start = std::to_string(newest_ns);
            is_full = lines.size() == LINES_AT_ONCE;
        }
        from_ns = std::max(from_ns, newest_ns - LATE_NS);
    }
}

}  // namespace

Outcome logs_command(const config::CommandLine& line, const Remote& remote, std::FILE* output) {
    const int64_t now_ms = system_clock().now_ms();
    auto start = time_flag("--start", line.start.empty() ? "now-1h" : line.start, now_ms);
    if (!start.ok()) return failed(start.error());
    auto end = time_flag("--end", line.end, now_ms);
    if (!end.ok()) return failed(end.error());
    const std::string query = line.expression.empty() ? "{}" : line.expression;
    std::string warnings;
    auto data = ask(remote, {.query = query, .start = *start, .end = *end, .limit = line.limit}, &warnings);
    if (!data.ok()) return failed(data.error());
    if (data->string_or("resultType", "") != "streams") return {.out = result_table(*data), .err = std::move(warnings)};
    const std::vector<Line> lines = lines_of(data->get("result"), true);
    std::string out;
    for (const Line& one : lines)
        out += row_of(one, line.json);
    if (!line.follow) return {.out = std::move(out), .err = std::move(warnings)};
    std::fputs(warnings.c_str(), stderr);
    std::fwrite(out.data(), 1, out.size(), output);
    const int64_t last_ns = lines.empty() ? now_ms * 1'000'000 : lines.back().time_ns;
    const auto start_ns = loki::parse_time_ns(*start);
    int64_t from_ns = std::max(last_ns - LATE_NS, start_ns.ok() ? *start_ns : 0);
    // earlier ones were left out for the limit
    if (lines.size() == line.limit) from_ns = std::max(from_ns, lines.front().time_ns + 1);
    NewLines known;
    for (const Line& one : lines)
        if (one.time_ns >= from_ns) static_cast<void>(known.take(one.time_ns, row_of(one, line.json)));
    const Status ended = follow(remote, query, from_ns, std::move(known), line.json, output);
    return ended.ok() ? Outcome{} : failed(ended.error());
}

}  // namespace belfry::app
