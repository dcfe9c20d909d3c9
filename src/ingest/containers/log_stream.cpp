#include "ingest/containers/log_stream.h"

#include "base/number.h"
#include "base/rfc3339.h"
#include "ingest/machine/sysfs.h"

namespace belfry::ingest::containers {
namespace {

constexpr size_t LOG_FRAME_HEADER_BYTES = 8;
constexpr size_t LOG_TIMESTAMP_BYTES_MAX = 36;
constexpr size_t DOCKER_PART_BYTES = 16 << 10;
constexpr int64_t RESUME_OVERLAP_S = 5;

/// RFC 3339 with up to nine fractional digits, followed by a space.
std::optional<int64_t> parse_log_timestamp(std::string_view text) {
    const std::optional<int64_t> ms = parse_rfc3339_ms(text.substr(0, text.size() - 1));
    if (!ms || *ms < 0 || *ms >= INT64_MAX / 1'000'000) return std::nullopt;
    const size_t point = text.find('.');
    std::string fraction;
    if (point != std::string_view::npos)
        fraction = text.substr(point + 1, text.find_first_not_of("0123456789", point + 1) - point - 1);
    fraction.resize(9, '0');
    return *ms * 1'000'000 + parse_int(fraction.substr(3)).value_or(0);
}

}  // namespace

LogCursor LogCursor::parse(std::string_view text) {
    const std::vector<std::string_view> fields = machine::split_fields(text);
    LogCursor out;
    for (size_t i = 0; fields.size() == 4 && i < 2; ++i)
        out.streams[i] = {parse_int(fields[2 * i]).value_or(0), parse_int(fields[2 * i + 1]).value_or(0)};
    return out;
}

std::string LogCursor::to_string() const {
    return fmt::format("{} {} {} {}", streams[0].time_ns, streams[0].lines, streams[1].time_ns, streams[1].lines);
}

int64_t LogCursor::since_s() const {
    return std::max<int64_t>(std::max(streams[0].time_ns, streams[1].time_ns) / 1'000'000'000 - RESUME_OVERLAP_S, 0);
}

Status LogStreamDecoder::feed(std::string_view bytes, std::string& out) {
    input_ += bytes;
    std::string_view rest = input_;
    while (has_tty_) {
        const size_t size = std::min(rest.find('\n'), LINE_BYTES_MAX) + 1;
        if (size > rest.size()) break;
        add_message(0, rest.substr(0, size), out);
        rest.remove_prefix(size);
    }
    while (!has_tty_ && rest.size() >= LOG_FRAME_HEADER_BYTES) {
        const auto type = static_cast<uint8_t>(rest[0]);
        uint64_t size = 0;
        for (const char byte : rest.substr(1, LOG_FRAME_HEADER_BYTES - 1))
            size = size << 8 | static_cast<uint8_t>(byte);
        if (type > 3 || size > 2 * LINE_BYTES_MAX) return make_error(Code::corrupt, "invalid frame in the log stream");
        if (rest.size() < LOG_FRAME_HEADER_BYTES + size) break;
        const std::string_view message = rest.substr(LOG_FRAME_HEADER_BYTES, size);
        if (type == 3) return Error(Code::unavailable, std::string(message.substr(0, message.find('\n'))));
        add_message(type == 2 ? 1 : 0, message, out);
        rest.remove_prefix(LOG_FRAME_HEADER_BYTES + size);
    }
    input_ = std::string(rest);
    return {};
}

void LogStreamDecoder::finish(std::string& out) {
    if (has_tty_) add_message(0, std::exchange(input_, {}), out);
    for (size_t stream = 0; stream < pending_.size(); ++stream)
        if (!pending_[stream].text.empty()) end_line(stream, out);
}

void LogStreamDecoder::add_message(size_t stream, std::string_view message, std::string& out) {
    PendingLine& line = pending_[stream];
    const std::string_view timestamp = message.substr(0, message.substr(0, LOG_TIMESTAMP_BYTES_MAX).find(' ') + 1);
    if (const std::optional<int64_t> time_ns = parse_log_timestamp(timestamp)) {
        if (line.text.empty()) line = {std::string(timestamp), *time_ns, ""};
        message.remove_prefix(timestamp.size());
    }
    while (!message.empty()) {
        const size_t size = std::min({message.find('\n'), message.size() - 1, DOCKER_PART_BYTES - 1}) + 1;
        line.text += message.substr(0, size);
        message.remove_prefix(size);
        // Each part of a long line repeats the timestamp, also without frames.
        if (has_tty_ && message.starts_with(line.timestamp)) message.remove_prefix(line.timestamp.size());
        if (line.text.ends_with('\n') || line.text.size() >= LINE_BYTES_MAX) end_line(stream, out);
    }
}

void LogStreamDecoder::end_line(size_t stream, std::string& out) {
    PendingLine& line = pending_[stream];
    std::string text = std::exchange(line.text, {});
    LogCursor::Stream& skipped = skipped_.streams[stream];
    if (line.time_ns < skipped.time_ns && skipped.lines > 0) return;
    if (line.time_ns == skipped.time_ns && skipped.lines > 0) {
        --skipped.lines;
        return;
    }
    skipped = {};  // from here on, an older timestamp means that the clock was set back
    LogCursor::Stream& position = cursor_.streams[stream];
    position = {line.time_ns, position.time_ns == line.time_ns ? position.lines + 1 : 1};
    text.erase(text.find_last_not_of("\r\n") + 1);
    out.append(line.timestamp).append(stream == 0 ? "stdout F " : "stderr F ").append(text).push_back('\n');
}

}  // namespace belfry::ingest::containers
