#pragma once

#include "base/json.h"
#include "base/result.h"
#include "http/message.h"
#include "ingest/logs/line_builder.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::ingest {

/// Which members of a JSON record say what every line has. Those that stand inside of others are named with dots: "log.message".
struct RecordFields {
    using Names = std::vector<std::string>;
    Names text;     // the first that is there is the line; without one the whole record is
    Names time;     // the first that is there
    Names source;   // become labels of the stream; all others belong to the line
    Names ignored;  // "agent.*": all that begin so
    std::vector<std::pair<std::string, std::string>> added;         // labels of the stream
    std::vector<std::pair<std::string, std::string>> assumed = {};  // the same, unless the record says otherwise
    bool is_time_named = false;  // the sender chose `time`, so its value is not a guess

    /// Decides what happens to a record whose timestamp is older than the retention period.
    enum class Origin : uint8_t {
        request,  // it is rejected
        backlog,  // of a file: it is skipped
        live,     // it was just appended to a file, so the timestamp is wrong: it gets the time of arrival
    };
    Origin origin = Origin::request;

    /// As loggers and shippers name them.
    [[nodiscard]] static RecordFields usual();

    /// The usual ones, unless the request says it in the words of VictoriaLogs: _msg_field, _time_field,
    /// _stream_fields, ignore_fields, extra_fields, or headers VL-Msg-Field and so on. `extra_label=name=value` adds a label.
    [[nodiscard]] static Result<RecordFields> of(const http::Request& request);
};

/// The time that a record tells: RFC 3339, other dates, or a number since 1970 in whatever unit makes it one of our times.
/// 0: the present one is meant. Nothing: it is no time.
[[nodiscard]] std::optional<int64_t> record_time_ns(std::string_view text);

/// A record as programs write it into a line: also with a comma behind it, or with values that JSON forbids.
[[nodiscard]] Result<JsonView> parse_record(std::string_view line);

/// A nested object with a longer name stays one JSON field, because flattening repeats the name for each of its members.
inline constexpr size_t FLATTENED_NAME_BYTES_MAX = 256;

/// Makes lines of records. One thread.
class RecordReader {
  public:
    using Members = std::vector<std::pair<std::string, std::string>>;
    /// Both outlive this.
    RecordReader(const RecordFields& fields, LineBuilder& to) : fields_(fields), to_(to) {}

    /// A record without a plausible timestamp has `time_ns` (0: now), and the implausible values stay as its fields. False
    /// when a record of a backlog was skipped. `text_before` is the start of a message that earlier records carried.
    bool add(const JsonView& record, int64_t time_ns = 0, std::string_view text_before = {});
    /// A line that is no record; 0: now. `labels` are stream labels from the line itself.
    void add_text(std::string_view text, int64_t time_ns = 0, Members labels = {});
    /// To be called when others have begun a stream.
    void leave_stream() { stream_.reset(); }

  private:
    void flatten(const JsonView& value, const std::string& path);
    /// Takes out the first of these names that has a value; "" when none is there.
    std::string take(const RecordFields::Names& names);
    /// Takes out the first plausible timestamp; 0 when there is none.
    int64_t take_time();
    [[nodiscard]] bool is_plausible(std::string_view name, std::string_view text, int64_t time_ns) const;
    void begin_stream(Members labels);
    /// The level of the last line, if the record is from `journalctl -o json` or MongoDB.
    void add_level(const JsonView& record);

    const RecordFields& fields_;
    LineBuilder& to_;
    Members members_;  // of the record
    std::optional<Members> stream_;
};

}  // namespace belfry::ingest
