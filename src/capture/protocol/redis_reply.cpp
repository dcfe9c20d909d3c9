#include "capture/protocol/redis_reply.h"

#include "base/number.h"
#include "capture/protocol/row_text.h"

#include <utility>

namespace belfry::capture {
namespace {

constexpr std::string_view RESP_LINE_TYPES = "+-:_,#(";
constexpr std::string_view RESP_BULK_TYPES = "$=!";
constexpr std::string_view RESP_AGGREGATE_TYPES = "*%~>|";
constexpr int64_t RESP_LENGTH_MAX = int64_t{1} << 32;
constexpr size_t RESP_HEADER_BYTES_MAX = 16;
constexpr size_t RESP_DEPTH_MAX = 32;

bool is_resp_type(std::string_view types, char type) {
    return types.find(type) != std::string_view::npos;
}

}  // namespace

FrameHeader measure_resp_element(std::string_view bytes) {
    const bool bulk = is_resp_type(RESP_BULK_TYPES, bytes[0]);
    const bool counted = bulk || is_resp_type(RESP_AGGREGATE_TYPES, bytes[0]);
    if (!counted && !is_resp_type(RESP_LINE_TYPES, bytes[0])) return FrameHeader::invalid();
    if (counted) bytes = bytes.substr(0, RESP_HEADER_BYTES_MAX);
    const size_t end = bytes.find('\n');
    if (end == std::string_view::npos)
        return counted && bytes.size() == RESP_HEADER_BYTES_MAX ? FrameHeader::invalid() : FrameHeader::need_more();
    if (bytes[end - 1] != '\r') return FrameHeader::invalid();
    if (!counted) return FrameHeader::of(end + 1);
    const int64_t length = parse_int(bytes.substr(1, end - 2)).value_or(-2);
    if (length < -1 || length > RESP_LENGTH_MAX) return FrameHeader::invalid();
    const uint64_t body_bytes = bulk && length >= 0 ? static_cast<uint64_t>(length) + 2 : 0;
    return FrameHeader::of(end + 1 + body_bytes, RESP_HEADER_BYTES_MAX + ROW_TEXT_BYTES_MAX);
}

RespElement read_resp_element(const Frame& frame) {
    const size_t end = frame.bytes.find('\n');
    RespElement element{.type = frame.bytes[0], .text = frame.bytes.substr(1, end - 2), .null = frame.bytes[0] == '_'};
    if (is_resp_type(RESP_LINE_TYPES, element.type)) return element;
    const int64_t length = parse_int(std::exchange(element.text, {})).value_or(-1);
    element.null = length < 0;
    if (element.null) return element;
    const auto size = static_cast<uint64_t>(length);
    if (element.is_aggregate()) {
        element.children = element.type == '%' || element.type == '|' ? 2 * size : size;
        return element;
    }
    element.text = frame.bytes.substr(end + 1, size);
    element.missing_bytes = size - element.text.size();
    if (element.type == '=') element.text.remove_prefix(std::min<size_t>(4, element.text.size()));  // "txt:"
    return element;
}

RedisReply::RedisReply(const ParserOptions& options) : limit_(row_text_limit(options)), redact_(options.redact) {}

RedisReply::Step RedisReply::add(const RespElement& element) {
    const bool attribute = element.type == '|' && !element.null;
    if (attribute) ++attributes_;
    if (attributes_ == 0) write(element);
    if (element.is_aggregate()) {
        if (open_.size() == RESP_DEPTH_MAX) return Step::too_deep;
        open_.push_back({element.children, attributes_ == 0 && !full_, attribute});
    } else if (!open_.empty()) {
        --open_.back().left;
    }
    while (!open_.empty() && open_.back().left == 0) {
        const Level closed = open_.back();
        open_.pop_back();
        if (closed.written) json_.end_array();
        if (closed.attribute) {
            --attributes_;
            return Step::incomplete;
        }
        if (!open_.empty()) --open_.back().left;
    }
    return open_.empty() ? Step::complete : Step::incomplete;
}

void RedisReply::write(const RespElement& element) {
    constexpr size_t name_bytes_max = 64;
    const bool is_name = element.text.size() + element.missing_bytes <= name_bytes_max;
    if (++count_ == 1) type_ = element.type;
    if (count_ == 2 && is_name) kind_ = element.text;
    ends_with_zero_ = element.type == ':' && element.text == "0";
    const bool is_error = element.type == '-' || element.type == '!';
    has_error_ = has_error_ || is_error;
    full_ = full_ || (omits_values_ && !(count_ == 1 && (is_error || element.type == '+' || element.null)));
    if (full_) return;
    if (open_.empty() && !element.is_aggregate()) {
        if (failed()) json_.buffer() = "-";
        std::string value = element.null ? "<NULL>" : limit_value(element.text, limit_, element.missing_bytes > 0);
        if (redact_) redact_session_key(value);
        json_.buffer() += value;
        return;
    }
    // Maps and the replies of HGETALL and CONFIG GET alternate between names and values.
    const bool names_secret =
        is_name && !element.text.starts_with(R"({")") && (element.missing_bytes > 0 || is_secret_path(element.text));
    const bool secret = std::exchange(after_secret_name_, redact_ && names_secret);
    const size_t room = limit_ - std::min(limit_, json_.text().size());
    if (room == 0 && !open_.empty()) {
        json_.string(TRUNCATED_SUFFIX);
        full_ = true;
    } else if (element.is_aggregate()) {
        json_.begin_array();
    } else if (element.null) {
        json_.null();
    } else {
        std::string value = limit_value(secret ? REDACTED_VALUE : element.text, room, element.missing_bytes > 0);
        full_ = value.size() > room;
        if (redact_) redact_session_key(value);
        json_.string(is_error ? "-" + value : value);
    }
}

std::string RedisReply::finish() {
    if (!open_.empty() && open_.front().written && !full_) json_.string(TRUNCATED_SUFFIX);
    for (const Level& level : open_)
        if (level.written) json_.end_array();
    return json_.take();
}

}  // namespace belfry::capture
