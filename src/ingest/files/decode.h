#pragma once

#include "ingest/files/container_line.h"
#include "ingest/logs/line_builder.h"
#include "model/matcher.h"

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::ingest::files {

/// What can be said of the end of the bytes that are there.
enum class End {
    goes_on,  // more may follow at once: the last record waits
    resting,  // nothing has followed for a while: whole lines are complete records
    final,    // nothing will follow: so is a line without an end
};

/// Cuts the text of a file into records: a line, and those that belong to it, like a stack trace, also where a container
/// runtime has put something before each line. Works on bytes as they are in the file, so that positions are known; UTF-16 has
/// its line ends in two bytes. A carriage return alone also ends a line, except in JSON and container logs.
class RecordCutter {
  public:
    struct Form {
        std::string charset;  // "utf-16le", "utf-16be", another, or "": found out record by record
        /// Fits the first line of a record, which all others then go on with; nothing: traces are known by their looks.
        std::optional<model::Matcher> first_line;
    };
    /// Both outlive this.
    RecordCutter(std::string_view bytes, const Form& form, End end);

    /// The next record, without its last line end; false when none is complete any more.
    [[nodiscard]] bool next(std::string_view& record);
    /// Behind the last record, and blank lines.
    [[nodiscard]] size_t position() const { return at_; }

    /// The last record has lines of both stdout and stderr, because one came between the lines or parts of the other.
    [[nodiscard]] bool is_interleaved() const { return is_interleaved_; }

    /// A record that grows beyond it ends there, and the next line begins another.
    static constexpr size_t RECORD_BYTES_MAX = 128 * 1024;

  private:
    struct Line {
        std::string_view bytes;
        size_t next = 0;
        bool has_end = false;
    };
    enum class Resumes { no, yes, unknown };
    static constexpr size_t LOOKAHEAD_LINES = 32;

    [[nodiscard]] Line line_at(size_t at);
    void begin_record(const Line& first);
    [[nodiscard]] bool goes_on(std::string_view line);
    /// Whether the record continues after the line at `at`, which does not look like part of it. The line may be from a
    /// container's other stream, or from an exception message that stack frames follow.
    [[nodiscard]] Resumes resumes(size_t at);
    [[nodiscard]] bool is_other_stream(const ContainerLine& line) const;
    /// Includes such a line in the record.
    void pass_over(std::string_view line);
    [[nodiscard]] bool text_goes_on(std::string_view line);
    [[nodiscard]] bool trace_goes_on(std::string_view line);

    std::string_view bytes_;
    const Form& form_;
    const End end_;
    const bool is_utf16_;
    size_t at_ = 0;
    size_t searched_from_ = 1;  // the first line feed from here on is at `feed_`
    size_t feed_ = 0;
    // of the record at hand
    enum class Trace { none, java, python, go, php } trace_ = Trace::none;
    size_t lines_ = 0;
    bool is_in_key_ = false;      // between the BEGIN and END lines of a PEM private key
    bool is_in_message_ = false;  // between the name of an exception and its first stack frame
    ContainerLine container_;     // its first line; `is_part` is that of the last line of that stream
    bool is_other_part_ = false;  // the same for the other stream
    bool is_interleaved_ = false;
};

/// A record as UTF-8; a view of `bytes` when it is already, else of `storage`.
[[nodiscard]] std::string_view text_of(std::string_view bytes, const std::string& charset, std::string& storage);

/// Calls `use` with each complete record as UTF-8, with container lines joined, and returns how many bytes that consumed.
/// `bytes` and the texts live as long as the lines of `to`.
size_t read_records(std::string_view bytes,
                    const RecordCutter::Form& form,
                    End end,
                    LineBuilder& to,
                    const std::function<void(std::string_view text)>& use);

}  // namespace belfry::ingest::files
