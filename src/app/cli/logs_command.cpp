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

/// Prints lines as they arrive, whatever their timestamps. After an interruption, a query finds those that it has missed.
class Follower {
  public:
    /// `known` has what was printed since `from_ns`.
    Follower(const Remote& remote, std::string query, int64_t from_ns, NewLines known, bool json, std::FILE* output)
        : remote_(remote),
          query_(std::move(query)),
          from_ns_(from_ns),
          known_(std::move(known)),
          json_(json),
          output_(output) {}

    /// Ends when nobody reads the output, or with an error that stays.
    Status run() {
        for (;; std::this_thread::sleep_for(PAUSE)) {
            Status done = catch_up();
            if (done.ok() && !is_closed_) done = tail();
            if (is_closed_) return {};
            if (!done.ok() && !may_pass(done.error().code)) return done;
        }
    }

  private:
    void print(const std::vector<Line>& lines) {
        for (const Line& line : lines)
            if (const std::string row = row_of(line, json_); known_.take(line.time_ns, row))
                std::fwrite(row.data(), 1, row.size(), output_);
        is_closed_ = std::fflush(output_) != 0;
    }

    void advance(int64_t newest_ns) {
        from_ns_ = std::max(from_ns_, std::min(newest_ns, system_clock().now_ns()) - LATE_NS);
        known_.forget_before(from_ns_);
    }

    Status catch_up() {
        known_.begin(from_ns_);
        Asked page{.query = query_, .start = std::to_string(from_ns_), .limit = LINES_AT_ONCE, .oldest_first = true};
        int64_t newest_ns = from_ns_;
        for (bool is_full = true; is_full && !is_closed_;) {
            const std::vector<Line> lines = lines_of(TRY(ask(remote_, page)).get("result"), false);
            print(lines);
            // the next page starts at the last timestamp, after the lines that have it
            for (const Line& line : lines)
                page.skip = std::exchange(newest_ns, line.time_ns) == line.time_ns ? page.skip + 1 : 1;
            page.start = std::to_string(newest_ns);
            is_full = lines.size() == LINES_AT_ONCE;
        }
        advance(newest_ns);
        return {};
    }

    Status tail() {
        known_.begin(from_ns_);
        const auto on_message = [this](std::string_view text) {
            const Result<JsonView> frame = JsonView::parse(text);
            if (!frame.ok()) return false;
            const std::vector<Line> lines = lines_of(frame->get("streams"), false);
            print(lines);
            if (!lines.empty()) advance(lines.back().time_ns);
            if (frame->get("dropped_entries").size() > 0)
                std::fputs("belfry: lines are missing here, because they arrive faster than they are read\n", stderr);
            return !is_closed_;
        };
        const std::string path = fmt::format("/loki/api/v1/tail?query={}&start={}&limit={}",
                                             http::percent_encode(query_), from_ns_, LINES_AT_ONCE);
        const http::ClientResponse response = TRY(remote_.send({.path = path, .on_message = on_message}));
        if (response.status != 101 && response.status < 500 && !std::exchange(has_warned_, true))
            std::fputs(fmt::format("belfry: cannot open a WebSocket (HTTP {}); polling instead, which omits lines that "
                                   "are over 30 seconds late\n",
                                   response.status)
                           .c_str(),
                       stderr);
        return {};
    }

    const Remote& remote_;  // outlives this
    const std::string query_;
    int64_t from_ns_;
    NewLines known_;
    const bool json_;
    std::FILE* const output_;
    bool is_closed_ = false;
    bool has_warned_ = false;
};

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
    const Status ended = Follower(remote, query, from_ns, std::move(known), line.json, output).run();
    return ended.ok() ? Outcome{} : failed(ended.error());
}

}  // namespace belfry::app
