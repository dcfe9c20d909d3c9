#include "ingest/log_lines/listener.h"

#include "http/route_table.h"
#include "ingest/files/decode.h"
#include "ingest/log_lines/json_list.h"
#include "ingest/logs/line_answer.h"
#include "ingest/logs/line_time.h"
#include "ingest/logs/record.h"
#include "ingest/text_write.h"

namespace belfry::ingest::log_lines {
namespace {

struct Parts {
    LogSink& sink;
    ReceiverStats& stats;
};

/// What the blocks of one body came to.
struct Total {
    LineOutcome lines;
    BadLines bad;
    bool is_list = false;  // of JSON, which may be written over many lines
    std::string rest;      // a record that may continue in the next block
    int64_t time_ns = 0;   // that a plain line told last; those behind it that tell none belong to it

    void add(const LineOutcome& block) {
        lines.accepted += block.accepted;
        lines.refused += block.refused;
        if (lines.first_reason) return;
        lines.first_reason = block.first_reason;
        lines.first_message = block.first_message;
        lines.first_line = block.first_line;
    }
    [[nodiscard]] std::string refusals() const {
        if (bad.count == 0) return describe_refusals(lines);
        return fmt::format("{}; {} lines rejected, {} stored", bad.first_message, bad.count + lines.refused,
                           lines.accepted);
    }
};

/// Reads the records of a log file as file tailing does. Returns the last record unless it is known to be complete. `text`
/// lives as long as the lines. Lines without a timestamp get `time_ns`, the latest one so far.
std::string_view read_records(
    std::string_view text, bool is_last, int64_t& time_ns, RecordReader& to, LineBuilder& lines) {
    LineClock clock{Zone{.machine = true}};
    const files::RecordCutter::Form form;
    files::RecordCutter cutter(text, form, is_last ? files::End::final : files::End::goes_on);
    for (std::string_view bytes; cutter.next(bytes);) {
        std::string storage;
        std::string_view line = files::text_of(bytes, form.charset, storage);
        if (!storage.empty()) line = lines.keep(std::string(line));
        if (std::string joined = files::join_container_lines(line); !joined.empty())
            line = lines.keep(std::move(joined));
        if (line.find_first_not_of(" \t") == std::string_view::npos) continue;
        if (line[0] == '{') {
            const Result<JsonView> record = parse_record(line);
            if (record.ok() && record->is_object()) {
                to.add(*record);
                continue;
            }
        }
        const std::optional<FoundTime> found = clock.find(line, lines.now_ns());
        // Only a certain timestamp can make a line too old. One far in the future is the time of something else.
        if (found && (lines.takes(found->ns) || (found->is_certain && found->ns <= lines.now_ns())))
            time_ns = found->ns;
        if (const files::ContainerLine container = files::ContainerLine::read(line); found && !container.stream.empty())
            line = container.text;
        if (!line.empty()) to.add_text(line, time_ns);
    }
    return text.substr(cutter.position());
}

void read_json_lines(std::string_view text, uint64_t lines_before, RecordReader& to, BadLines& bad) {
    std::string_view rest = text;
    for (uint64_t number = lines_before + 1; !rest.empty(); ++number) {
        const size_t end = std::min(rest.find('\n'), rest.size());
        std::string_view line = rest.substr(0, end);
        rest.remove_prefix(std::min(end + 1, rest.size()));
        if (line.ends_with('\r')) line.remove_suffix(1);
        if (line.find_first_not_of(" \t") == std::string_view::npos) continue;
        const Result<JsonView> record = parse_record(line);
        if (record.ok() && record->is_object())
            to.add(*record);
        else
            bad.add(number, fmt::format("line {}: not a JSON object", number), line);
    }
}

/// The objects of a list; what follows the last whole one is kept in `rest` for the next block.
Status read_list(std::string_view text, std::string& rest, RecordReader& to, BadLines& bad) {
    JsonList list;
    list.begin_piece(text);
    while (const std::optional<std::string_view> object = TRY(list.next())) {
        const Result<JsonView> record = parse_record(*object);
        if (record.ok())
            to.add(*record);
        else
            bad.add(0, "invalid object in the array: " + record.error().message, *object);
    }
    rest = list.rest();
    return {};
}

http::Response take(bool takes_text, const Parts& parts, const http::Request& request) {
    const Result<RecordFields> fields = RecordFields::of(request);
    if (!fields.ok()) return refuse_lines(fields.error(), parts.stats);
    Total total;
    std::any* const memory = request.block.memory;
    if (memory != nullptr && memory->has_value()) total = std::any_cast<Total&&>(std::move(*memory));

    LineBuilder lines = parts.sink.begin(request.identity.tenant);
    lines.detect_retries(LineBuilder::Retries::by_timestamps, request.block.lines_before);
    RecordReader reader(*fields, lines);
    BadLines bad;
    const bool is_first = request.block.lines_before == 0;
    total.is_list = total.is_list || (is_first && JsonList::begins(request.body));
    if (total.is_list) {
        const std::string_view text = lines.keep(std::exchange(total.rest, {}) + request.body);
        if (Status read = read_list(text, total.rest, reader, bad); !read.ok())
            return refuse_lines(std::move(read).error().context("failed after storing {} lines", total.lines.accepted),
                                parts.stats);
        if (request.block.last && !total.rest.empty()) bad.add(0, "unterminated JSON array", total.rest);
    } else if (takes_text) {
        const std::string_view text = lines.keep(std::exchange(total.rest, {}) + request.body);
        total.rest = read_records(text, request.block.last, total.time_ns, reader, lines);
    } else {
        read_json_lines(request.body, request.block.lines_before, reader, bad);
    }
    // ignored fields cannot be removed from what does not parse
    if (bad.count > 0)
        parts.stats.refused("malformed", bad.count, bad.first_message,
                            fields->ignored.empty() ? parts.sink.redact(bad.first_line) : "");
    if (total.bad.count == 0)
        total.bad = bad;
    else
        total.bad.count += bad.count;
    Result<LineOutcome> written = parts.sink.write(std::move(lines));
    if (!written.ok())
        return refuse_lines(std::move(written).error().context("failed after storing {} lines", total.lines.accepted),
                            parts.stats);
    report_lines(*written, request.body.size(), request.remote_address, parts.stats);
    total.add(*written);
    const bool all_taken = total.bad.count + total.lines.refused == 0;
    if (request.block.last && !all_taken) return refusal_answer(total.refusals());
    if (!request.block.last) *memory = std::move(total);
    return http::empty_response(204);
}

}  // namespace

void register_routes(http::Router& router, LogSink& sink, ReceiverStats& stats) {
    http::RouteTable<Parts> rows;
    for (const auto& [path, takes_text] :
         {std::pair("/api/v1/import/logs", true), std::pair("/insert/jsonline", false)}) {
        const auto handler = [takes_text = takes_text](const Parts& parts, const http::Request& request) {
            return take(takes_text, parts, request);
        };
        rows.push_back({"POST", path, http::Access::ingest, handler, {.long_body = true}});
    }
    http::add_routes(router, {sink, stats}, rows);
}

}  // namespace belfry::ingest::log_lines
