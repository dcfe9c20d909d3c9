#include "app/cli/commands.h"
#include "app/cli/moment.h"
#include "app/cli/print.h"
#include "http/url.h"

#include <unistd.h>
#include <cerrno>
#include <cstring>

namespace belfry::app {
namespace {

constexpr size_t TAIL_BYTES = 16 << 10;  // held back, because the response may end with warnings

/// Removes the warnings from the end of the response, since OpenMetrics allows no comments. Returns them for standard error.
std::string take_warnings(std::string& tail) {
    constexpr std::string_view END = "# EOF\n";
    constexpr std::string_view WARNING = "# WARNING ";
    std::string out;
    if (!tail.ends_with(END)) return out;
    for (size_t end = tail.size() - END.size(); end > WARNING.size();) {
        const size_t newline = tail.rfind('\n', end - 2);
        const size_t begin = newline == std::string::npos ? 0 : newline + 1;
        const std::string_view text = std::string_view(tail).substr(begin, end - begin);
        if (!text.starts_with(WARNING)) break;
        out.insert(0, "belfry: " + std::string(text.substr(WARNING.size())));
        tail.erase(begin, end - begin);
        end = begin;
    }
    return out;
}

Status write_all(std::FILE* to, std::string_view bytes) {
    if (std::fwrite(bytes.data(), 1, bytes.size(), to) == bytes.size()) return {};
    return errno_error("write", errno);
}

}  // namespace

/// Writes a temporary file and renames it when it is complete. An export with warnings is kept, and exits with 1.
Outcome export_command(const config::CommandLine& line, const Remote& remote, std::FILE* output) {
    std::string path = "/api/v1/export/openmetrics?allow_partial=true&";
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
    const auto emit = [&](std::string_view more) {
        bytes += more.size();
        written = write_all(to, to_terminal ? printable(more, true) : std::string(more));
        return written.ok();
    };
    std::string tail;
    const auto receive = [&](std::string_view more) {
        tail += more;
        const size_t newline =
            tail.size() > TAIL_BYTES ? tail.rfind('\n', tail.size() - TAIL_BYTES) : std::string::npos;
        if (newline == std::string::npos) return true;
        emit(std::string_view(tail).substr(0, newline + 1));
        tail.erase(0, newline + 1);
        return written.ok();
    };
    auto response = remote.send({.path = path, .receive = receive});
    std::string warnings = take_warnings(tail);
    if (written.ok()) emit(tail);
    if (response.ok())
        for (const auto& [name, value] : response->headers)
            if (name == "warning") warnings += fmt::format("belfry: the server warns: {}\n", value);
    const int status = warnings.empty() ? 0 : 1;
    if (to_file && std::fclose(to) != 0 && written.ok()) written = errno_error("close " + part, errno);
    Error error;
    if (!written.ok())
        error = std::move(written).context("{}", to_file ? part : "standard output").error();
    else if (!response.ok())
        error = response.error();
    else if (response->status != 200)
        error = answer_error(*response);
    else if (!to_file)
        return {.status = status, .out = {}, .err = warnings};
    else if (std::rename(part.c_str(), line.file.c_str()) != 0)
        error = errno_error("rename " + part, errno);
    else
        return {.status = status,
                .out = {},
                .err = fmt::format("belfry: wrote {} bytes to {}\n{}", bytes, line.file, warnings)};
    if (to_file) std::remove(part.c_str());
    return failed(error);
}

}  // namespace belfry::app
