#pragma once

#include "model/labels.h"
#include "model/matcher.h"

#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::model {

/// The label of a line that says how bad it is: trace, debug, info, warn, error or fatal.
inline constexpr std::string_view LEVEL_LABEL = "detected_level";

/// Lines of any number of streams, in flat lists. All text lies in `texts`, or where the one who filled it says.
struct LogLines {
    struct Line {
        int64_t time_ns = 0;
        std::string_view text;
        uint32_t metadata_begin = 0;  // what belongs to this line alone
        uint32_t metadata_count = 0;
    };
    struct Stream {
        std::string_view labels;  // canonical bytes (LabelsView)
        uint32_t line_begin = 0;
        uint32_t line_count = 0;
    };
    std::string tenant;
    std::vector<Stream> streams;
    std::vector<Line> lines;  // stream after stream
    std::vector<Label> metadata;
    std::deque<std::string> texts;

    LogLines() = default;
    LogLines(const LogLines&) = delete;
    LogLines& operator=(const LogLines&) = delete;

    [[nodiscard]] std::span<const Line> lines_of(const Stream& stream) const {
        return {lines.data() + stream.line_begin, stream.line_count};
    }
    [[nodiscard]] std::span<const Label> metadata_of(const Line& line) const {
        return {metadata.data() + line.metadata_begin, line.metadata_count};
    }
    void clear() {
        streams.clear();
        lines.clear();
        metadata.clear();
        texts.clear();
    }
};

/// A stored line. Views are valid during the call that gets it.
struct LogLine {
    LabelsView stream;  // labels of its source, without the tenant
    int64_t time_ns = 0;
    std::string_view text;
    std::span<const Label> metadata;
};

class LinePredicate;

/// Which lines a reader wants: those of streams that match, in [from_ns, to_ns).
struct LogScan {
    int64_t from_ns = 0;
    int64_t to_ns = 0;
    Matchers streams;
    /// Texts that every wanted line contains, so that blocks without them need not be read. Others may still come.
    std::vector<std::string> contained;
    std::vector<std::vector<std::string>> contained_in_any_case;  // one text of each list; none is empty
    /// Labels that every wanted line has: of its stream, sent with it, or as a field of JSON or logfmt in its text. Blocks
    /// without the words of a value need not be read. Others may still come.
    struct Field {
        std::string name;
        std::string value;
    };
    std::vector<Field> fields;
    /// Those that are looked for, as LEVEL_LABEL says them; empty: all. Others may still come.
    std::vector<std::string_view> levels;
    /// What who counts lines looks at in `LogColumns`; of the other lists nothing may be filled in.
    bool with_text_bytes = true;
    bool with_levels = true;
    bool with_samples = false;  // needs a predicate
    /// Leaves out lines, if not null. Others may still come, but not where lines are counted. Outlives this.
    const LinePredicate* predicate = nullptr;
    /// Calls `part` with each number below `parts`, on several threads at once. Null: the source decides. Outlives this.
    using RunParts = std::function<void(size_t parts, const std::function<void(size_t)>& part)>;
    const RunParts* run_parts = nullptr;
    /// Optional. Makes a filter for one thread, with which a source can drop unwanted lines in parallel. Others may still come.
    using Filter = std::function<bool(const LogLine& line)>;
    std::function<Result<Filter>()> make_filter;
};

/// Lines of one stream in numbers. Views are valid during the call that gets it.
struct LogExtent {
    LabelsView stream;
    int64_t begin_ns = 0;  // of the first and the last line
    int64_t end_ns = 0;
    uint64_t lines = 0;
    uint64_t text_bytes = 0;
};
/// The number that a predicate reads from a line, and a hash that identifies the line's series.
struct LogSample {
    double value = 0;
    uint64_t series = 0;
};
/// An extent line by line, by time.
struct LogColumns {
    std::vector<int64_t> times_ns;
    std::vector<int64_t> text_bytes;
    std::vector<std::string_view> levels;  // detected_level; "": none
    std::vector<uint32_t> groups;          // in `group_labels`; empty: no predicate told lines apart
    std::vector<std::string> group_labels;
    std::vector<LogSample> samples;
};

/// With an order lines of all streams come by their time.
enum class LogOrder : uint8_t { any, newest_first, oldest_first };

}  // namespace belfry::model
