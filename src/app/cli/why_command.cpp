// `belfry why`: prints the likely causes of a problem.
#include "app/cli/commands.h"
#include "app/cli/moment.h"
#include "app/cli/print.h"
#include "app/cli/table.h"
#include "insight/report.h"

namespace belfry::app {
namespace {

constexpr size_t CAUSES_PRINTED = 3;

Result<std::string> insights_body(const config::CommandLine& line, int64_t now_ms, std::string& note) {
    JsonWriter json;
    json.begin_object();
    if (!line.since.empty())
        json.field("start", fmt::format("now-{}ms", TRY(length_flag_ms("--since", line.since, note))));
    if (!line.start.empty()) json.field("start", TRY(time_flag("--start", line.start, now_ms)));
    if (!line.end.empty()) json.field("end", TRY(time_flag("--end", line.end, now_ms)));
    json.key("scope").begin_object();
    if (!line.entity.empty()) json.field("name", line.entity);
    if (!line.environment.empty()) json.field("environment", line.environment);
    json.end_object().end_object();
    return json.take();
}

std::string cause_text(const insight::Cause& cause, const std::string& url) {
    if (cause.is_unconnected)
        return fmt::format("\nAt the same time, with no known connection: {}.\n", printable(cause.summary, false));
    const std::string_view verdict = cause.confidence >= insight::CONFIDENT_CAUSE ? "Likely" : "Possible";
    std::string out =
        fmt::format("\n{} cause ({:.0f} %): {}.\n", verdict, cause.confidence * 100, printable(cause.summary, false));
    for (const insight::Evidence& evidence : cause.evidence)
        out +=
            fmt::format("  - {}\n    {}\n", printable(evidence.summary, false), printable(url + evidence.path, false));
    return out;
}

std::string report_text(const insight::Report& report, const std::string& url) {
    const auto moment = [](int64_t time_ms) { return format_time_ms(time_ms - time_ms % 1'000); };
    std::string out = fmt::format("{}, {} to {}, compared with {} to {}\n",
                                  report.scope ? printable(report.scope->display_name(), false) : "All entities",
                                  moment(report.windows.start_ms), moment(report.windows.end_ms),
                                  moment(report.windows.baseline_start_ms), moment(report.windows.baseline_end_ms));
    if (report.causes.empty() || report.causes.front().confidence < insight::CONFIDENT_CAUSE)
        out += "\nNo likely cause found. If the problem began earlier, use --since.\n";
    size_t printed = 0;
    for (const insight::Cause& cause : report.causes) {
        if (printed == CAUSES_PRINTED || cause.confidence < insight::NOTABLE_CAUSE) break;
        out += cause_text(cause, url);
        ++printed;
    }
    if (report.causes.size() > printed) out += fmt::format("\n--json lists {} more.\n", report.causes.size() - printed);
    if (!report.not_examined.empty()) out += "\nNot examined:\n";
    for (const insight::Omission& omission : report.not_examined)
        out += fmt::format("  - {}\n", printable(omission.signal + ": " + omission.reason, false));
    return out;
}

Result<Outcome> explain_problem(const config::CommandLine& line, const Remote& remote, int64_t now_ms) {
    Outcome outcome;
    const std::string body = TRY(insights_body(line, now_ms, outcome.err));
    const JsonView answer = TRY(remote.call("POST", "/api/v1/insights", body));
    const JsonView warnings = answer.get("warnings");
    for (size_t i = 0; i < warnings.size(); ++i)
        outcome.err += fmt::format("belfry: {}\n", printable(warnings.at(i).as_string().value_or(""), false));
    const insight::Report report = insight::read_report(answer);
    if (!line.entity.empty() && !report.scope)
        return make_error(Code::not_found, "no service or host is named {}{}", line.entity,
                          line.environment.empty() ? "" : " in " + line.environment);
    outcome.out = line.json ? answer.dump() + "\n" : report_text(report, remote.url());
    return outcome;
}

}  // namespace

Outcome why_command(const config::CommandLine& line, const Remote& remote, const Clock& clock) {
    Result<Outcome> outcome = explain_problem(line, remote, clock.now_ms());
    return outcome.ok() ? *std::move(outcome) : failed(outcome.error());
}

}  // namespace belfry::app
