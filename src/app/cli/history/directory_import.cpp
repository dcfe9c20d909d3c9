#include "app/cli/history/directory.h"
#include "app/cli/history/import_session.h"
#include "base/byte_size.h"
#include "base/file.h"
#include "codec/decompress_stream.h"

namespace belfry::app {
namespace {

constexpr size_t EXPORT_READ_BYTES = 256 << 10;
constexpr size_t METRIC_BATCH_BYTES = 2 << 20;
constexpr size_t EXPORT_TEXT_BYTES_MAX = 256 << 20;  // of a line or the manifest

using VisitExportBatch = std::function<Status(std::string_view lines, uint64_t percent)>;

/// A batch ends with the first line that makes it longer than `batch_bytes`, so every run sees the same batches.
Status read_export_batches(const std::string& path, size_t batch_bytes, const VisitExportBatch& visit) {
    const auto file = TRY(real_file_system().open(path, OpenMode::read));
    const uint64_t size = TRY(file->size());
    codec::DecompressStream gzip(codec::Coding::gzip);
    std::string buffer;
    std::string text;
    for (uint64_t offset = 0; offset < size; offset += buffer.size()) {
        buffer.resize(std::min<uint64_t>(EXPORT_READ_BYTES, size - offset));
        TRY(read_exactly(*file, buffer.data(), buffer.size(), offset));
        std::string_view compressed = buffer;
        for (bool is_drained = false; !is_drained;) {
            is_drained = TRY(gzip.read(compressed, text.size() + EXPORT_READ_BYTES, text));
            for (size_t end = 0; (end = text.find('\n', batch_bytes)) != std::string::npos; text.erase(0, end + 1))
                TRY(visit(std::string_view(text).substr(0, end + 1), 100 * offset / size));
            if (text.size() > EXPORT_TEXT_BYTES_MAX)
                return make_error(Code::too_large, "a line exceeds {} bytes", EXPORT_TEXT_BYTES_MAX);
        }
    }
    TRY(gzip.finish());
    return text.empty() ? Status() : visit(text, 100);
}

class DirectoryImport {
  public:
    DirectoryImport(const config::CommandLine& line, const Remote& remote, Progress& progress)
        : line_(line), progress_(progress), session_(line, remote, progress) {}

    Outcome run() {
        const Status copied = copy_all();
        return session_.finish(copied, sent_bytes_, "byte");
    }

  private:
    [[nodiscard]] bool has(std::string_view signal) const { return manifest_.get("file_bytes").has(signal); }
    [[nodiscard]] bool imports(std::string_view signal) const { return has(signal) && wants_signal(line_, signal); }

    Status load_manifest() {
        const std::string path = export_manifest_path(line_.file);
        if (!real_file_system().exists(path))
            return make_error(Code::invalid,
                              "{} is missing: expected the directory of a finished `belfry export --dir`; for "
                              "Prometheus, pass its URL",
                              path);
        const std::string text = TRY(read_file(real_file_system(), path, EXPORT_TEXT_BYTES_MAX));
        manifest_ = TRY(JsonView::parse(text).context("{}", path));
        if (manifest_.int_or("version", 0) != EXPORT_VERSION || !manifest_.has("file_bytes"))
            return make_error(Code::invalid, "{} is not an export manifest of version {}", path, EXPORT_VERSION);
        for (const std::string& signal : line_.signals)
            if (!has(signal)) return make_error(Code::not_found, "{} has no {}", line_.file, signal);
        return session_.resume(text);
    }

    /// gzip cannot detect a truncation between two members.
    Status check_size(std::string_view signal) const {
        const std::string path = export_signal_path(line_.file, signal);
        const auto file = TRY(real_file_system().open(path, OpenMode::read));
        const auto size = static_cast<int64_t>(TRY(file->size()));
        const int64_t expected = manifest_.get("file_bytes").int_or(signal, 0);
        if (size == expected) return {};
        return make_error(Code::corrupt, "{} has {} bytes, but the manifest lists {}", path, size, expected);
    }

    Status copy_all() {
        TRY(load_manifest());
        for (const std::string_view signal : EXPORT_SIGNALS)
            if (imports(signal)) TRY(check_size(signal));
        const JsonView warnings = manifest_.get("warnings");
        for (size_t i = 0; i < warnings.size(); ++i)
            progress_.note("the export had a warning: " + warnings.at(i).as_string().value_or(""));
        if (imports("metrics")) {
            TRY(copy("metrics", "/api/v1/import", METRIC_BATCH_BYTES));
            TRY(session_.write_metadata(manifest_.get("metric_metadata")));
        }
        if (imports("logs")) TRY(copy("logs", "/loki/api/v1/push", 0));
        // The metrics include the span metrics, even if another run imports them.
        if (imports("traces")) TRY(copy("traces", has("metrics") ? "/v1/traces?span_metrics=false" : "/v1/traces", 0));
        return {};
    }

    Status copy(const std::string& signal, std::string_view route, size_t batch_bytes) {
        const std::string path = export_signal_path(line_.file, signal);
        int64_t position = 0;  // in the decompressed file
        const auto send = [&](std::string_view lines, uint64_t percent) -> Status {
            position += static_cast<int64_t>(lines.size());
            progress_.update(
                fmt::format("{} {}%, {} sent", signal, percent, format_size(static_cast<double>(sent_bytes_))));
            if (position <= session_.position(signal)) return {};
            // The key tells a retry from another batch of identical log lines.
            TRY(session_.write(
                {.method = "POST",
                 .path = std::string(route),
                 .content_type = "application/json",
                 .body = std::string(lines),
                 .headers = {{"Idempotency-Key",
                              fmt::format("{}-{}-{}", manifest_.int_or("created_ms", 0), signal, position)}}}));
            sent_bytes_ += lines.size();
            session_.save(signal, position);
            return {};
        };
        return read_export_batches(path, batch_bytes, send).context("import {}", path);
    }

    const config::CommandLine& line_;  // outlives this
    Progress& progress_;               // outlives this
    ImportSession session_;
    JsonView manifest_;
    uint64_t sent_bytes_ = 0;
};

}  // namespace

Outcome import_directory(const config::CommandLine& line, const Remote& remote, Progress& progress) {
    return DirectoryImport(line, remote, progress).run();
}

}  // namespace belfry::app
