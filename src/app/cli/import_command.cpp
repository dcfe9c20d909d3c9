// `belfry import`: a file of metrics, sent in parts that end with a line. Other sources are in history/.
#include "app/cli/commands.h"
#include "app/cli/history/directory.h"
#include "app/cli/history/prometheus_import.h"
#include "app/cli/history/retry.h"
#include "app/cli/table.h"
#include "base/ascii.h"
#include "base/file.h"
#include "base/plural.h"
#include "base/text.h"
#include "http/url.h"

#include <sys/stat.h>
#include <csignal>

namespace belfry::app {
namespace {

constexpr size_t PART_BYTES = 4 << 20;  // well below http.body_bytes_max
constexpr size_t LINE_BYTES_MAX = 1 << 20;
constexpr uint64_t WIDE_BYTES_MAX = 1 << 30;  // of a file in UTF-16, which is decoded whole

/// A format of files, and the route that takes it.
struct Kind {
    std::string_view name;
    std::string_view path;
    std::vector<std::string_view> endings;
};
const Kind KINDS[] = {{"text", "/api/v1/import/prometheus", {".txt", ".prom"}},
                      {"csv", "/api/v1/import/csv", {".csv", ".tsv"}},
                      {"json", "/api/v1/import", {".jsonl", ".ndjson", ".json"}}};

const Kind& kind_of(const config::CommandLine& line) {
    const std::string file = lower(line.file);
    for (const Kind& kind : KINDS) {
        const bool named = std::any_of(kind.endings.begin(), kind.endings.end(),
                                       [&](std::string_view ending) { return file.ends_with(ending); });
        if (line.kind == kind.name || (line.kind.empty() && (named || (kind.name == "csv" && !line.format.empty()))))
            return kind;
    }
    return KINDS[0];
}

/// Sends parts that end with a whole row; adds up the counts that the server answers.
class PartSender {
  public:
    PartSender(const config::CommandLine& line, const Remote& remote)
        : line_(line), remote_(remote), kind_(&kind_of(line)), format_(line.format), options_(line.csv_options) {}

    Status add(std::string_view text) {
        pending_.append(text);
        if (pending_.size() < PART_BYTES) return {};
        const size_t end = end_of_rows();
        if (end == 0) {
            if (pending_.size() < PART_BYTES + LINE_BYTES_MAX) return {};
            return make_error(Code::invalid, "a line is longer than {} bytes", LINE_BYTES_MAX);
        }
        const std::string rest = pending_.substr(end);
        pending_.resize(end);
        TRY(flush());
        pending_ = rest;
        return {};
    }

    Status flush() {
        if (pending_.empty()) return {};
        // what /api/v1/export gives, whatever the file is called
        if (sent_bytes_ == 0 && line_.kind.empty() && pending_.starts_with(R"({"metric":)")) kind_ = &KINDS[2];
        if (kind_->name == "csv" && format_.empty() && !line_.dry_run)
            return make_error(Code::invalid,
                              "--format is required to map the CSV columns; `belfry import --dry-run {}` suggests one",
                              line_.file);
        auto response = TRY(
            remote_.send({.method = "POST",
                          .path = path(),
                          .content_type = line_.charset.empty() ? "text/plain" : "text/plain; charset=" + line_.charset,
                          .body = pending_}));
        if (response.status / 100 != 2) {
            Error error = answer_error(response);
            return sent_bytes_ == 0 ? error : std::move(error).context("after {} accepted bytes", sent_bytes_);
        }
        if (line_.dry_run) add_up(TRY(JsonView::parse(response.body)).get("data"));
        sent_bytes_ += pending_.size();
        pending_.clear();
        return {};
    }

    [[nodiscard]] uint64_t sent_bytes() const { return sent_bytes_; }
    [[nodiscard]] std::string report() const;
    [[nodiscard]] std::string report_json() const { return first_.dump() + "\n"; }

  private:
    /// The position after the last line break outside of quotes.
    [[nodiscard]] size_t end_of_rows() const {
        const bool quotes = kind_->name == "csv";
        size_t end = 0;
        bool quoted = false;
        for (size_t i = 0; i < pending_.size(); i++) {
            if (quotes && pending_[i] == '"') quoted = !quoted;
            if (pending_[i] == '\n' && !quoted) end = i + 1;
        }
        return end;
    }

    [[nodiscard]] std::string path() const {
        std::string out(kind_->path);
        char mark = '?';
        const auto put = [&](std::string_view name, std::string_view value) {
            if (value.empty()) return;
            out += fmt::format("{}{}={}", std::exchange(mark, '&'), name, http::percent_encode(value));
        };
        if (line_.dry_run) put("dry", "1");
        if (kind_->name != "csv") return out;
        put("format", format_);
        for (const auto& [name, value] : options_)
            put(name, value);
        return out;
    }

    void add_up(const JsonView& told) {
        if (first_.is_null()) first_ = told;
        samples_ += told.int_or("samples", 0);
        lines_refused_ += told.int_or("lines_refused", 0);
        samples_refused_ += told.int_or("samples_refused", 0);
        if (first_refusal_.empty()) first_refusal_ = told.string_or("first_refusal", "");
        if (told.has("first_ms")) first_ms_ = std::min(first_ms_, told.int_or("first_ms", 0));
        if (told.has("last_ms")) last_ms_ = std::max(last_ms_, told.int_or("last_ms", 0));
        if (format_.empty()) format_ = told.string_or("format", "");
        // the parts that follow are written as the first one
        for (const char* name : {"separator", "decimal", "dates"}) {
            const std::string value = told.string_or(name, "");
            const bool known =
                std::any_of(options_.begin(), options_.end(), [&](const auto& o) { return o.first == name; });
            if (!value.empty() && !known) options_.emplace_back(name, value);
        }
    }

    const config::CommandLine& line_;  // outlives this
    const Remote& remote_;             // outlives this
    const Kind* kind_;
    std::string format_;
    std::vector<std::pair<std::string, std::string>> options_;
    std::string pending_;
    uint64_t sent_bytes_ = 0;
    JsonView first_;  // the answer to the first part of a dry run
    int64_t samples_ = 0;
    int64_t lines_refused_ = 0;
    int64_t samples_refused_ = 0;
    std::string first_refusal_;
    int64_t first_ms_ = std::numeric_limits<int64_t>::max();
    int64_t last_ms_ = std::numeric_limits<int64_t>::min();
};

std::string PartSender::report() const {
    std::string out = fmt::format("Dry run: nothing was stored. {} would be imported", plural(samples_, "sample"));
    out +=
        samples_ == 0 ? ".\n" : fmt::format(", from {} to {}.\n", format_time_ms(first_ms_), format_time_ms(last_ms_));
    std::vector<std::vector<std::string>> rows;
    if (kind_->name == "csv") {
        rows.push_back({"columns", "--format " + format_});
        std::string written = first_.string_or("separator", "") + " separator";
        if (const std::string mark = first_.string_or("decimal", ""); !mark.empty()) written += ", decimal " + mark;
        if (const std::string order = first_.string_or("dates", ""); !order.empty()) written += ", dates " + order;
        rows.push_back({"syntax", written});
        for (size_t i = 0; i < first_.get("titles").size(); ++i)
            rows.push_back({"header row", first_.get("titles").at(i).as_string().value_or("")});
    }
    if (lines_refused_ + samples_refused_ > 0)
        rows.push_back({"rejected", fmt::format("{} and {}, first error: {}", plural(lines_refused_, "line"),
                                                plural(samples_refused_, "sample"), first_refusal_)});
    out += format_table(rows);
    rows.clear();
    const JsonView shown = first_.get("shown");
    if (shown.size() > 0) rows.push_back({"TIME", "VALUE", "SERIES"});
    for (size_t i = 0; i < shown.size(); ++i)
        rows.push_back({format_time_ms(shown.at(i).int_or("time_ms", 0)), shown.at(i).string_or("value", ""),
                        shown.at(i).string_or("series", "")});
    return out + (rows.empty() ? "" : "\n" + format_table(rows));
}

bool is_utf16(std::string_view begin) {
    return begin.starts_with("\xFF\xFE") || begin.starts_with("\xFE\xFF") ||
           (begin.size() > 3 && (begin[0] == 0) != (begin[1] == 0) && (begin[2] == 0) == (begin[0] == 0));
}

Status import_stream(PartSender& sender, std::FILE* input, const config::CommandLine& line) {
    std::string buffer(256 << 10, '\0');
    for (bool first = true; const size_t n = std::fread(buffer.data(), 1, buffer.size(), input); first = false) {
        const std::string_view part = std::string_view(buffer).substr(0, n);
        if (first && is_utf16(part)) {
            // decoded whole: only the first part begins with the mark that tells UTF-16
            std::string all(part);
            while (const size_t more = std::fread(buffer.data(), 1, buffer.size(), input)) {
                all.append(buffer, 0, more);
                if (all.size() > WIDE_BYTES_MAX)
                    return make_error(Code::too_large, "more than {} bytes of UTF-16; save it as UTF-8",
                                      WIDE_BYTES_MAX);
            }
            const std::string text = TRY(decode_text(std::move(all), line.charset, OddBytes::refuse));
            for (size_t at = 0; at < text.size(); at += PART_BYTES)
                TRY(sender.add(std::string_view(text).substr(at, PART_BYTES)));
            return sender.flush();
        }
        TRY(sender.add(part));
    }
    if (std::ferror(input) != 0) return errno_error("read", errno);
    return sender.flush();
}

/// Adds a hint if the user probably meant another kind of source.
Outcome file_import_failed(const std::string& file, Error error) {
    const std::string directory = parent_dir(file);
    if (error.code == Code::not_found && file.find(':') != std::string::npos)
        error.message += "; a Prometheus URL must begin with http:// or https://";
    else if (file.ends_with(".jsonl.gz") && real_file_system().exists(export_manifest_path(directory)))
        error.message += fmt::format("; import the export directory {} instead, optionally with --signals", directory);
    return failed(error);
}

enum class ImportSource { file, directory, prometheus };

/// Rejects the options of other sources.
Result<ImportSource> import_source(const config::CommandLine& line) {
    struct stat status {};
    const bool is_url = lower(line.file).starts_with("http://") || lower(line.file).starts_with("https://");
    const bool is_directory =
        !is_url && line.file != "-" && ::stat(line.file.c_str(), &status) == 0 && S_ISDIR(status.st_mode);
    if (!is_url && (!line.selectors.empty() || !(line.start + line.end + line.http_config_file).empty() ||
                    line.keep_external_labels))
        return make_error(Code::invalid,
                          "--match, --start, --end, --keep-external-labels and --http-config-file need a Prometheus "
                          "URL, such as http://localhost:9090");
    if (!is_directory && !line.signals.empty()) return make_error(Code::invalid, "--signals needs an export directory");
    if (!is_url && !is_directory) {
        if (line.checkpoint_file.empty()) return ImportSource::file;
        return make_error(Code::invalid, "--checkpoint needs a Prometheus URL or an export directory");
    }
    if (line.dry_run || !(line.kind + line.format + line.charset).empty() || !line.csv_options.empty())
        return make_error(Code::invalid, "--dry-run, --as, --charset and the CSV options apply only to files");
    return is_url ? ImportSource::prometheus : ImportSource::directory;
}

}  // namespace

Outcome import_command(const config::CommandLine& line, const Remote& remote, std::FILE* input) {
    const Result<ImportSource> source = import_source(line);
    if (!source.ok()) return failed(source.error());
    std::signal(SIGPIPE, SIG_IGN);  // OpenSSL writes without MSG_NOSIGNAL
    Progress progress;
    const Remote tenant = remote.for_tenant(line.tenant);
    const Remote server = with_retries(tenant, progress);
    if (*source == ImportSource::prometheus) return import_prometheus(line, server, progress);
    if (*source == ImportSource::directory) return import_directory(line, server, progress);
    std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(nullptr, &std::fclose);
    if (line.file != "-") {
        file.reset(std::fopen(line.file.c_str(), "rbe"));
        if (file == nullptr)
            return file_import_failed(line.file, errno_error(fmt::format("open {}", line.file), errno));
        input = file.get();
    }
    PartSender sender(line, server);
    if (Status sent = import_stream(sender, input, line); !sent.ok())
        return file_import_failed(line.file, std::move(sent).error().context("import {}", line.file));
    if (line.dry_run) return {.out = line.json ? sender.report_json() : sender.report()};
    if (line.json) return {.out = fmt::format("{{\"accepted_bytes\":{}}}\n", sender.sent_bytes())};
    return {.out = fmt::format("{} of metrics accepted\n", format_size(static_cast<double>(sender.sent_bytes())))};
}

}  // namespace belfry::app
