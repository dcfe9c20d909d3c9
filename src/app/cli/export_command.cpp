#include "app/cli/commands.h"
#include "app/cli/history/directory.h"
#include "app/cli/history/download.h"
#include "app/cli/history/time_windows.h"
#include "app/cli/print.h"

#include <unistd.h>
#include <cerrno>
#include <cstring>

namespace belfry::app {
namespace {

Status write_all(std::FILE* to, std::string_view bytes) {
    if (std::fwrite(bytes.data(), 1, bytes.size(), to) == bytes.size()) return {};
    return errno_error("write", errno);
}

/// Writes a temporary file and renames it when it is complete. An export with warnings is kept, and exits with 1.
Result<Outcome> export_series(const config::CommandLine& line,
                              const Remote& remote,
                              std::FILE* output,
                              Progress& progress) {
    if (!line.signals.empty()) return make_error(Code::invalid, "--signals needs --dir");
    if (line.selectors.empty())
        return make_error(Code::invalid, "SELECTOR is required, or --dir to export all metrics, logs and traces");
    const model::TimeRange range = TRY(range_flags(line));
    const bool to_file = line.file != "-" && !line.file.empty();
    const std::string part = line.file + ".part";
    std::FILE* to = to_file ? std::fopen(part.c_str(), "wb") : output;
    if (to == nullptr) return errno_error("open " + part, errno);
    if (!to_file) progress.hide_updates();  // they would mix with the output
    uint64_t bytes = 0;
    const bool to_terminal = !to_file && ::isatty(::fileno(output)) == 1;
    const auto emit = [&](std::string_view more) -> Status {
        bytes += more.size();
        return write_all(to, to_terminal ? printable(more, true) : std::string(more))
            .context("{}", to_file ? part : "standard output");
    };
    ExportDownload download(remote, progress);
    Status written = line.kind == "json" ? download.json_lines("metrics", range, line.selectors, emit)
                                         : download.open_metrics(range, line.selectors, emit);
    if (to_file) {
        if (std::fclose(to) != 0 && written.ok()) written = errno_error("close " + part, errno);
        if (written.ok() && std::rename(part.c_str(), line.file.c_str()) != 0)
            written = errno_error("rename " + part, errno);
        if (!written.ok()) std::remove(part.c_str());
    }
    TRY(std::move(written));
    return download.outcome(to_file ? fmt::format("belfry: wrote {} bytes to {}\n", bytes, line.file) : "");
}

}  // namespace

Outcome export_command(const config::CommandLine& line, const Remote& remote, std::FILE* output) {
    Progress progress;
    const Remote server = remote.for_tenant(line.tenant);
    const Result<Outcome> outcome = line.directory.empty() ? export_series(line, server, output, progress)
                                                           : export_directory(line, server, progress);
    return outcome.ok() ? *outcome : failed(outcome.error());
}

}  // namespace belfry::app
