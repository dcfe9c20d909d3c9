#pragma once

#include "ingest/files/files_config.h"
#include "ingest/logs/line_builder.h"
#include "ingest/logs/line_time.h"
#include "ingest/logs/record.h"
#include "ingest/syslog/decode.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace belfry::ingest::files {

/// Makes lines of the records of one file: JSON, also as Docker writes it, lines of syslog, what Kubernetes writes of its
/// containers, and others, which keep their whole text. For one write.
class FileMapper {
  public:
    struct Source {
        std::string path;
        std::string host;
        std::string service;
        int64_t time_ns = 0;       // of a backlog record that tells none; 0: the records are live
        int64_t written_ns = 0;    // until when the records were written, for times without a date or year; 0: now
        bool is_syslog = false;    // otherwise a line needs a process ID or this host's name to count as syslog
        bool is_history = false;   // the records may be past the retention period; otherwise such a timestamp is wrong
        CustomLabels labels = {};  // these replace inferred labels of the same name
    };
    /// Both outlive this.
    FileMapper(const Source& source, LineClock& clock, LineBuilder& to);
    FileMapper(const FileMapper&) = delete;
    FileMapper& operator=(const FileMapper&) = delete;

    /// False when the record is older than what is kept: it was left out. `text` lives as long as the lines.
    bool add(std::string_view text);
    /// What a record told last; 0: none did.
    [[nodiscard]] int64_t last_time_ns() const { return last_time_ns_; }

  private:
    [[nodiscard]] bool is_too_old(int64_t time_ns) const;
    /// Whether this can be the time of its line.
    [[nodiscard]] bool is_plausible(const FoundTime& found) const;
    /// False when the record is too old.
    bool add_json(const JsonView& record, int64_t time_ns);
    /// False when it is none.
    bool add_syslog(std::string_view text);
    void begin_plain_stream();
    void begin_stream(std::string_view host, std::string_view service);

    LineClock& clock_;
    LineBuilder& to_;
    const std::string_view path_;
    const std::string_view host_;
    const std::string_view service_;
    std::vector<model::Label> pod_labels_;  // empty for other files
    std::vector<model::Label> custom_labels_;
    const int64_t time_ns_;
    const int64_t written_ns_;
    const bool is_syslog_;
    const bool is_history_;
    RecordFields fields_;  // of JSON
    RecordReader json_;
    bool is_plain_ = false;  // the stream that lines go to
    int64_t last_time_ns_ = 0;
};

/// Whether a syslog daemon wrote the file that starts with this text.
[[nodiscard]] bool looks_like_syslog(std::string_view head, LineClock& clock, int64_t now_ns);
inline constexpr size_t SYSLOG_SAMPLE_BYTES = 4'096;
/// The line as a syslog message, if it is one. In any other file than a syslog daemon's, it needs a process ID or `own_host`.
[[nodiscard]] std::optional<syslog::Message> read_syslog_line(
    std::string_view text, bool is_syslog_file, std::string_view own_host, LineClock& clock, int64_t now_ns);

/// `/var/log/nginx/access.log` -> "nginx", `/srv/shop/orders.log` -> "orders"; of Kubernetes' files that of the container.
[[nodiscard]] std::string service_of(std::string_view path);

}  // namespace belfry::ingest::files
