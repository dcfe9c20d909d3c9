#include "app/cli/history/download.h"

#include "app/cli/history/time_windows.h"
#include "base/byte_size.h"

namespace belfry::app {

Status ExportDownload::json_lines(std::string_view signal,
                                  model::TimeRange range,
                                  const std::vector<std::string>& selectors,
                                  const Write& write) {
    if (signal != "metrics")
        return fetch(fmt::format("/api/v1/export/{}?{}", signal, selection_params(range, selectors)),
                     std::string(signal), write);
    constexpr int64_t WINDOW_MS = 86'400'000;  // the store has one index per day
    const auto get = [&](const std::string& path) { return remote_.call("GET", path); };
    const TimeWindows windows = TRY(TimeWindows::find(get, range, WINDOW_MS));
    while (range.from_ms < range.to_ms) {
        const model::TimeRange window = windows.starting_at(range.from_ms);
        TRY(fetch("/api/v1/export?lossless=true&" + selection_params(window, selectors),
                  "metrics " + windows.describe(window.from_ms), write));
        range.from_ms = window.to_ms;
    }
    return {};
}

Status ExportDownload::open_metrics(model::TimeRange range,
                                    const std::vector<std::string>& selectors,
                                    const Write& write) {
    return fetch("/api/v1/export/openmetrics?report_omitted=true&" + selection_params(range, selectors), "metrics",
                 write);
}

bool ExportDownload::take_trailer(std::string_view line) {
    constexpr std::string_view WARNING = "# WARNING ";
    constexpr std::string_view OMITTED = "# OMITTED ";
    if (line.starts_with(WARNING)) {
        warnings_.emplace(line.substr(WARNING.size()));
    } else if (line.starts_with(R"({"warning":)")) {
        const auto json = JsonView::parse(line);
        warnings_.insert(json.ok() ? json->string_or("warning", line) : std::string(line));
    } else if (line.starts_with(OMITTED)) {
        progress_.note(fmt::format("omitted {}, which OpenMetrics cannot represent; --as json includes them",
                                   line.substr(OMITTED.size())));
    } else {
        return false;
    }
    return true;
}

Status ExportDownload::fetch(const std::string& path, const std::string& position, const Write& write) {
    std::string pending;
    std::string lines;
    Status written;
    const auto receive = [&](std::string_view more) {
        bytes_ += more.size();
        lines.clear();
        for (size_t end = more.find('\n'); end != std::string_view::npos; end = more.find('\n')) {
            pending += more.substr(0, end);
            more.remove_prefix(end + 1);
            if (!take_trailer(pending)) lines.append(pending).push_back('\n');
            pending.clear();
        }
        pending += more;
        written = write(lines);
        progress_.update(fmt::format("{}, {} exported", position, format_size(static_cast<double>(bytes_))));
        return written.ok();
    };
    const auto response = remote_.send({.path = path + "&allow_partial=true", .receive = receive});
    if (!written.ok()) return written;
    if (!response.ok()) return response.error();
    if (response->status != 200) return answer_error(*response);
    if (!pending.empty()) return make_error(Code::unavailable, "the response ends inside a line");
    for (const auto& [name, value] : response->headers)
        if (name == "warning") warnings_.insert("the server warns: " + value);
    return {};
}

Outcome ExportDownload::outcome(std::string summary) const {
    for (const std::string& warning : warnings_)
        summary += fmt::format("belfry: {}\n", warning);
    return {.status = warnings_.empty() ? 0 : 1, .out = {}, .err = std::move(summary)};
}

}  // namespace belfry::app
