#include "ingest/log_lines/listener.h"

#include "http/route_table.h"
#include "ingest/files/decode.h"
#include "ingest/files/map.h"
#include "ingest/log_lines/json_list.h"
#include "ingest/logs/line_answer.h"
#include "ingest/logs/line_time.h"
#include "ingest/logs/record.h"
#include "ingest/record_times.h"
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
    bool is_list = false;           // of JSON, which may be written over many lines
    std::string rest;               // a record that may continue in the next block
    int64_t time_ns = 0;            // that a plain line told last; those behind it that tell none belong to it
    std::optional<bool> is_syslog;  // decided by the first block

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

/// The host and the program become stream labels, or fields where the request's labels name a host or a service.
void add_syslog(
    const syslog::Message& message, int64_t time_ns, const RecordFields& fields, RecordReader& to, LineBuilder& lines) {
    bool has_service = false;
    bool has_other_host = false;
    for (const auto& [name, value] : fields.added) {
        has_service = has_service || is_service_label(name);
        has_other_host = has_other_host || (name == "host" && value != message.host);
    }
    RecordReader::Members labels = {{"host", std::string(message.host)}};
    if (!has_service) labels.emplace_back(SERVICE_LABEL, message.app);
    to.add_text(message.text, time_ns, std::move(labels));
    lines.add_label("pid", message.process);
    if (has_service) lines.add_label("program", message.app);
    if (has_other_host) lines.add_label("hostname", message.host);
}

/// Reads the records of a log file as file tailing does. Returns the last record unless it is known to be complete. `text`
/// lives as long as the lines.
std::string_view read_file(
    std::string_view text, bool is_last, const RecordFields& fields, Total& total, LineBuilder& lines) {
    LineClock clock{Zone{.machine = true}};
    RecordReader to(fields, lines);
    if (!total.is_syslog)
        total.is_syslog = files::looks_like_syslog(text.substr(0, files::SYSLOG_SAMPLE_BYTES), clock, lines.now_ns());
    const auto add = [&](std::string_view line) {
        if (line.find_first_not_of(" \t") == std::string_view::npos) return;
        if (line[0] == '{') {
            if (const Result<JsonView> record = parse_record(line); record.ok() && record->is_object()) {
                to.add(*record);
                return;
            }
        }
        const std::optional<FoundTime> found = clock.find(line, lines.now_ns());
        // Only a certain timestamp can make a line too old. One far in the future is the time of something else.
        if (found && (lines.takes(found->ns) || (found->is_certain && found->ns <= lines.now_ns())))
            total.time_ns = found->ns;
        if (const files::ContainerLine container = files::ContainerLine::read(line); found && !container.stream.empty())
            line = container.text;
        if (const auto message = files::read_syslog_line(line, *total.is_syslog, "", clock, lines.now_ns()))
            add_syslog(*message, total.time_ns, fields, to, lines);
        else if (!line.empty())
            to.add_text(line, total.time_ns);
    };
    return text.substr(files::read_records(text, {}, is_last ? files::End::final : files::End::goes_on, lines, add));
}

/// Each Kafka record is read on its own, so the result does not depend on how records were batched.
void read_kafka_records(std::string_view text,
                        std::span<const RecordTime> records,
                        const RecordFields& fields,
                        LineBuilder& lines) {
    size_t begin = 0;
    for (const RecordTime& record : records) {
        Total own;
        lines.set_default_time(record.time_ms);
        (void)read_file(text.substr(begin, record.end - begin), true, fields, own, lines);
        begin = record.end;
    }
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
        if (!object->starts_with('{'))
            bad.add(0, "the array contains a value that is not an object", *object);
        else if (record.ok())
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
    lines.detect_retries(LineBuilder::Retries::by_timestamps, retry_part(request, request.block.lines_before));
    RecordReader reader(*fields, lines);
    BadLines bad;
    const bool is_first = request.block.lines_before == 0;
    total.is_list = total.is_list || (is_first && JsonList::begins(request.body));
    const std::vector<RecordTime> records = record_times(request);
    if (total.is_list && records.size() <= 1) {
        if (!records.empty()) lines.set_default_time(records[0].time_ms);
        const std::string_view text = lines.keep(std::exchange(total.rest, {}) + request.body);
        if (Status read = read_list(text, total.rest, reader, bad); !read.ok())
            return refuse_lines(std::move(read).error().context("failed after storing {} lines", total.lines.accepted),
                                parts.stats);
        if (request.block.last && !total.rest.empty()) bad.add(0, "unterminated JSON array", total.rest);
    } else if (!records.empty()) {
        read_kafka_records(lines.keep(request.body), records, *fields, lines);
    } else if (takes_text) {
        const std::string_view text = lines.keep(std::exchange(total.rest, {}) + request.body);
        total.rest = read_file(text, request.block.last, *fields, total, lines);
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
