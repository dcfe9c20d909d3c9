#include "ingest/influx/string_fields.h"

#include "ingest/logs/line_answer.h"
#include "model/entity.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace belfry::ingest::influx {
namespace {

constexpr size_t STRING_RECORD_BYTES = 4UL << 20;  // of input in one WAL record

/// Without the quotes and escapes.
std::string string_value(std::string_view quoted) {
    std::string out;
    for (size_t i = 1; i + 1 < quoted.size(); ++i) {
        const bool is_escape = quoted[i] == '\\' && (quoted[i + 1] == '"' || quoted[i + 1] == '\\');
        out += quoted[is_escape ? ++i : i];
    }
    return out;
}

/// Positive, because 0 means the time of arrival. A timestamp that does not fit is rejected as too old or in the future.
int64_t line_time_ns(int64_t time, Precision precision) {
    int64_t out = 0;
    if (time <= 0) return 1;
    return __builtin_mul_overflow(time, precision.unit_ns(), &out) ? INT64_MAX : out;
}

/// Other tags can have any number of values.
bool is_stream_tag(std::string_view name) {
    return name == "db" || is_service_label(name) || model::entity_field_of(name) == model::EntityField::host;
}

Status add_log_line(const Line& line, const MapOptions& options, LineBuilder& to) {
    std::string wire;
    append_series(wire, options.db, "value", line.series);
    std::vector<model::Label> tags;
    std::vector<std::string> arena;
    TRY(influx_labels().decode(wire, tags, arena));
    std::vector<model::Label> stream = {{"measurement", tags.front().value}};
    tags.erase(tags.begin());
    std::ranges::copy_if(tags, std::back_inserter(stream),
                         [](const model::Label& tag) { return is_stream_tag(tag.name); });
    to.begin_inferred_stream(std::move(stream));

    const auto message =
        std::ranges::find_if(line.fields, [](const Field& field) { return field.is_text && field.key == "message"; });
    const bool has_message = message != line.fields.end();
    std::string text = has_message ? string_value(message->text) : "";
    for (const Field& field : line.fields)
        if (field.is_text && !has_message)
            text += fmt::format("{}{}={}", text.empty() ? "" : " ", field.key, field.text);
    to.add(line.time ? line_time_ns(*line.time, options.precision) : 0, to.keep(std::move(text)));
    for (const model::Label& tag : tags)
        if (!is_stream_tag(tag.name)) to.add_label(to.keep(std::string(tag.name)), to.keep(std::string(tag.value)));
    for (const Field& field : line.fields)
        if (field.is_text && has_message && &field != &*message)
            to.add_label(to.keep(std::string(field.key)), to.keep(string_value(field.text)));
    return {};
}

Result<LineOutcome> write_string_fields(const LineMapper& mapper,
                                        const http::Request& request,
                                        LogSink& sink,
                                        ReceiverStats& stats) {
    const std::vector<std::string_view>& texts = mapper.lines_with_strings();
    LineOutcome total;
    Line line;
    for (size_t next = 0; next < texts.size();) {
        LineBuilder lines = sink.begin(request.identity.tenant);
        lines.detect_retries(LineBuilder::Retries::by_timestamps, retry_part(request, next));
        lines.set_default_time(mapper.options().default_time_ms);
        for (size_t bytes = 0; next < texts.size() && bytes < STRING_RECORD_BYTES; ++next) {
            bytes += texts[next].size() + mapper.options().db.size();
            if (TRY(LineReader(texts[next]).next(line))) TRY(add_log_line(line, mapper.options(), lines));
        }
        const LineOutcome outcome = TRY(sink.write(std::move(lines)));
        report_lines(outcome, 0, request.remote_address, stats);
        if (total.refused == 0) {
            total.first_message = outcome.first_message;
            total.first_line = outcome.first_line;
        }
        total.accepted += outcome.accepted;
        total.refused += outcome.refused;
    }
    return total;
}

}  // namespace

WriteAnswer store_string_fields(const LineMapper& mapper,
                                const http::Request& request,
                                LogSink& sink,
                                ReceiverStats& stats) {
    const Result<LineOutcome> written = write_string_fields(mapper, request, sink, stats).context("string fields");
    if (!written.ok()) return judge_error(written.error(), refusal_reason(written.error()), stats);
    if (written->refused == 0) return {};
    return {400, "bad_data", "string fields: " + describe_refusals(*written)};
}

}  // namespace belfry::ingest::influx
