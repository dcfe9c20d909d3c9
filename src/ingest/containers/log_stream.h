#pragma once

#include "base/result.h"

#include <array>
#include <string>
#include <string_view>

namespace belfry::ingest::containers {

/// How far a container's log has been read. Timestamps are ordered only within stdout and within stderr, and can repeat.
struct LogCursor {
    struct Stream {
        int64_t time_ns = 0;
        int64_t lines = 0;  // with this timestamp
    };
    std::array<Stream, 2> streams;

    /// Four decimal numbers. Other text gives the start of the log.
    [[nodiscard]] static LogCursor parse(std::string_view text);
    [[nodiscard]] std::string to_string() const;
    /// The `since` parameter that resumes here, with an overlap; 0 at the start.
    [[nodiscard]] int64_t since_s() const;
};

/// Converts one response of /containers/ID/logs?timestamps=1 to the CRI log format, without the lines up to a cursor.
///
/// Without a TTY, the response consists of frames: a byte for the stream (1 stdout, 2 stderr, 3 an error of the engine), three
/// zeros, a big-endian 32-bit length, and `TIMESTAMP TEXT`. A long line takes several frames. With a TTY, there is only text.
class LogStreamDecoder {
  public:
    LogStreamDecoder(bool has_tty, const LogCursor& from) : has_tty_(has_tty), cursor_(from), skipped_(from) {}

    /// Appends the complete lines to `out`.
    [[nodiscard]] Status feed(std::string_view bytes, std::string& out);
    /// At the regular end of the response, where a line may lack its newline.
    void finish(std::string& out);
    [[nodiscard]] const LogCursor& cursor() const { return cursor_; }

    static constexpr size_t LINE_BYTES_MAX = 1 << 20;  // a longer line is split

  private:
    struct PendingLine {
        std::string timestamp = "1970-01-01T00:00:00Z ";
        int64_t time_ns = 0;
        std::string text;
    };
    void add_message(size_t stream, std::string_view message, std::string& out);
    void end_line(size_t stream, std::string& out);

    const bool has_tty_;
    LogCursor cursor_;
    LogCursor skipped_;  // what remains of the overlap
    std::string input_;
    std::array<PendingLine, 2> pending_;
};

}  // namespace belfry::ingest::containers
