#include "app/cli/commands.h"
#include "app/cli/moment.h"
#include "app/cli/print.h"
#include "http/url.h"

#include <unistd.h>
#include <cerrno>
#include <cstring>

namespace belfry::app {
namespace {

Status write_all(std::FILE* to, std::string_view bytes) {
    if (std::fwrite(bytes.data(), 1, bytes.size(), to) == bytes.size()) return {};
    return errno_error("write", errno);
}

}  // namespace

/// Writes a temporary file and renames it when it is complete.
Outcome export_command(const config::CommandLine& line, const Remote& remote, std::FILE* output) {
    std::string path = "/api/v1/export/openmetrics?";
    for (const std::string& selector : line.selectors)
        path += "match[]=" + http::percent_encode(selector) + "&";
    const int64_t now_ms = system_clock().now_ms();
    for (const auto& [name, text] : {std::pair("start", &line.start), std::pair("end", &line.end)}) {
        const auto value = time_flag(fmt::format("--{}", name), *text, now_ms);
        if (!value.ok()) return failed(value.error());
        if (!value->empty()) path += fmt::format("{}={}&", name, http::percent_encode(*value));
    }
    path.pop_back();

    const bool to_file = line.file != "-" && !line.file.empty();
    const std::string part = line.file + ".part";
    std::FILE* to = to_file ? std::fopen(part.c_str(), "wb") : output;
    if (to == nullptr) return failed(errno_error("open " + part, errno));
    Status written;
    uint64_t bytes = 0;
    const bool to_terminal = !to_file && ::isatty(::fileno(output)) == 1;
    const auto receive = [&](std::string_view more) {
        bytes += more.size();
        written = write_all(to, to_terminal ? printable(more, true) : std::string(more));
        return written.ok();
    };
    auto response = remote.send({.path = path, .receive = receive});
    if (to_file && std::fclose(to) != 0 && written.ok()) written = errno_error("close " + part, errno);
    Error error;
    if (!written.ok())
        error = std::move(written).context("{}", to_file ? part : "standard output").error();
    else if (!response.ok())
        error = response.error();
    else if (response->status != 200)
        error = answer_error(*response);
    else if (!to_file)
        return {};
    else if (std::rename(part.c_str(), line.file.c_str()) != 0)
        error = errno_error("rename " + part, errno);
    else
        return {.out = {}, .err = fmt::format("belfry: wrote {} bytes to {}\n", bytes, line.file)};
    if (to_file) std::remove(part.c_str());
    return failed(error);
}

}  // namespace belfry::app
