#include "app/cli/commands.h"
#include "app/cli/moment.h"
#include "app/cli/result_table.h"
#include "base/text.h"
#include "http/url.h"

namespace belfry::app {
namespace {

constexpr size_t EXPRESSION_BYTES_MAX = 1 << 20;

Result<std::string> read_expression(const std::string& expression, std::FILE* input) {
    if (expression != "-") return expression;
    return read_text(input, "standard input", EXPRESSION_BYTES_MAX);
}

std::string notes(const JsonView& answer) {
    std::string out;
    for (const char* kind : {"warnings", "infos"}) {
        const JsonView list = answer.get(kind);
        for (size_t i = 0; i < list.size(); ++i)
            out += "belfry: " + list.at(i).as_string().value_or("") + "\n";
    }
    return out;
}

}  // namespace

Outcome query_command(const config::CommandLine& line, const Remote& remote, std::FILE* input) {
    const bool range = !line.start.empty() || !line.end.empty() || !line.step.empty();
    if (range && (line.start.empty() || line.end.empty() || line.step.empty())) {
        return failed(make_error(Code::invalid, "a range query requires --start, --end and --step"));
    }
    auto expression = read_expression(line.expression, input);
    if (!expression.ok()) return failed(expression.error());
    std::string form = "query=" + http::percent_encode(*expression);
    const std::pair<const char*, const std::string&> parameters[] = {
        {"time", line.time}, {"start", line.start}, {"end", line.end}, {"step", line.step}};
    const int64_t now_ms = system_clock().now_ms();
    for (const auto& [name, text] : parameters) {
        const std::string flag = fmt::format("--{}", name);
        const auto value = flag == "--step" ? step_flag(flag, text) : time_flag(flag, text, now_ms);
        if (!value.ok()) return failed(value.error());
        if (!value->empty()) form += fmt::format("&{}={}", name, http::percent_encode(*value));
    }
    auto response = remote.send({.method = "POST",
                                 .path = range ? "/api/v1/query_range" : "/api/v1/query",
                                 .content_type = "application/x-www-form-urlencoded",
                                 .body = form});
    if (!response.ok()) return failed(response.error());
    if (response->status != 200) return failed(answer_error(*response));
    if (line.json) return {.out = response->body + (response->body.ends_with('\n') ? "" : "\n")};
    auto answer = JsonView::parse(response->body);
    if (!answer.ok()) return failed(answer.error());
    return {.out = result_table(answer->get("data")), .err = notes(*answer)};
}

}  // namespace belfry::app
