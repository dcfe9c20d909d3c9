#include "app/cli/history/directory.h"
#include "app/cli/history/download.h"
#include "app/cli/history/time_windows.h"
#include "base/byte_size.h"
#include "base/file.h"
#include "codec/compress.h"

namespace belfry::app {
namespace {

constexpr size_t GZIP_MEMBER_BYTES = 1 << 20;

/// Returns the size of the file.
Result<uint64_t> export_signal(const config::CommandLine& line,
                               std::string_view signal,
                               model::TimeRange range,
                               ExportDownload& download) {
    const auto file = TRY(real_file_system().open(export_signal_path(line.directory, signal), OpenMode::create_empty));
    uint64_t file_bytes = 0;
    std::string pending;
    const auto flush = [&]() -> Status {
        const std::string member = codec::compress(codec::Coding::gzip, pending);
        pending.clear();
        return belfry::write_all(*file, member, std::exchange(file_bytes, file_bytes + member.size()));
    };
    TRY(download.json_lines(signal, range, line.selectors, [&](std::string_view lines) {
        pending += lines;
        return pending.size() < GZIP_MEMBER_BYTES ? Status() : flush();
    }));
    TRY(flush());
    TRY(file->sync_data());
    return file_bytes;
}

}  // namespace

Result<Outcome> export_directory(const config::CommandLine& line, const Remote& remote, Progress& progress) {
    if (!line.selectors.empty() && wants_signal(line, "traces"))
        return make_error(Code::invalid, "selectors do not apply to traces; add --signals metrics,logs");
    const model::TimeRange range = TRY(range_flags(line));
    FileSystem& files = real_file_system();
    if (files.exists(export_manifest_path(line.directory)))
        return make_error(Code::conflict, "{} already contains an export; choose another directory", line.directory);
    TRY(files.make_dirs(line.directory));
    ExportDownload download(remote, progress);
    std::string summary;
    JsonWriter manifest;
    manifest.begin_object().field("version", EXPORT_VERSION).field("created_ms", system_clock().now_ms());
    manifest.key("file_bytes").begin_object();
    for (const std::string_view signal : EXPORT_SIGNALS) {
        if (!wants_signal(line, signal)) continue;
        const uint64_t bytes = TRY(export_signal(line, signal, range, download).context("export {}", signal));
        manifest.field(signal, bytes);
        summary += fmt::format("belfry: wrote {} to {}\n", format_size(static_cast<double>(bytes)),
                               export_signal_path(line.directory, signal));
    }
    manifest.end_object();
    if (wants_signal(line, "metrics"))
        manifest.key("metric_metadata").raw(TRY(remote.call("GET", "/api/v1/metadata")).get("data").dump());
    manifest.key("warnings").begin_array();
    for (const std::string& warning : download.warnings())
        manifest.string(warning);
    TRY(write_file_atomically(files, export_manifest_path(line.directory), manifest.end_array().end_object().text()));
    return download.outcome(std::move(summary));
}

}  // namespace belfry::app
