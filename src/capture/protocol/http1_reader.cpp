#include "capture/protocol/http1_reader.h"

#include "base/ascii.h"
#include "base/number.h"
#include "capture/protocol/byte_search.h"

#include <algorithm>
#include <charconv>

namespace belfry::capture {
namespace {

/// The rest of a longer line is skipped.
constexpr size_t LINE_BYTES_MAX = 4096;
/// A target this long identifies a request even if its version has not arrived.
constexpr size_t DISTINCTIVE_TARGET_BYTES = 1024;
constexpr size_t REASON_BYTES_MAX = 128;
constexpr std::string_view VERSION_PATTERN = "HTTP/1.#";
constexpr std::string_view STATUS_PATTERN = "HTTP/1.# ###";
constexpr std::string_view METHODS[] = {"GET ",     "POST ",  "PUT ",   "DELETE ", "HEAD ",     "OPTIONS ",   "PATCH ",
                                        "CONNECT ", "TRACE ", "QUERY ", "PURGE ",  "PROPFIND ", "PROPPATCH ", "MKCOL ",
                                        "COPY ",    "MOVE ",  "LOCK ",  "UNLOCK ", "REPORT ",   "SEARCH "};
constexpr size_t METHOD_BYTES_MAX = 15;
constexpr uint8_t INVALID_HEADERS_MAX = 4;
/// A few short chunks say little about the size of those in a gap.
constexpr uint64_t ASSUMED_CHUNK_BYTES_MIN = 1024;
constexpr uint64_t ASSUMED_CHUNK_BYTES_MAX = UINT32_MAX;

/// Compares as many bytes as both have. `#` stands for a digit.
[[gnu::always_inline]] inline bool fits_pattern(std::string_view bytes, std::string_view pattern) {
    const size_t size = std::min(bytes.size(), pattern.size());
#pragma GCC unroll 12
    for (size_t i = 0; i < size; ++i)
        if (pattern[i] == '#' ? bytes[i] < '0' || bytes[i] > '9' : bytes[i] != pattern[i]) return false;
    return true;
}

/// Such a request is invalid, but servers respond to it. `rest` follows the method.
Match match_target_with_spaces(std::string_view rest) {
    rest.remove_prefix(std::min(rest.find_first_not_of(' '), rest.size()));
    if (!rest.empty() && rest[0] != '/') return Match::no;
    const std::string_view line(rest.begin(), std::ranges::find_if(rest, [](unsigned char c) { return c < ' '; }));
    const std::string_view version = line.substr(line.rfind(' ') + 1);
    if (version.size() == VERSION_PATTERN.size() && fits_pattern(version, VERSION_PATTERN)) return Match::from_client;
    return line.size() == rest.size() ? Match::need_more : Match::no;
}

Match match_request_line(std::string_view bytes) {
    const auto in_method = [](char c) { return (c >= 'A' && c <= 'Z') || c == '-' || c == '_'; };
    const auto method_size =
        static_cast<size_t>(std::find_if_not(bytes.begin(), bytes.end(), in_method) - bytes.begin());
    if (method_size > METHOD_BYTES_MAX) return Match::no;
    if (method_size == bytes.size()) return Match::need_more;
    if (method_size == 0 || bytes[method_size] != ' ') return Match::no;

    const std::string_view rest = bytes.substr(method_size + 1, LINE_BYTES_MAX);
    const auto in_target = [](unsigned char c) { return c > ' ' && c != 0x7f; };
    const auto target_size = static_cast<size_t>(std::find_if_not(rest.begin(), rest.end(), in_target) - rest.begin());
    if (target_size >= DISTINCTIVE_TARGET_BYTES && rest[0] == '/' &&
        std::count(std::begin(METHODS), std::end(METHODS), bytes.substr(0, method_size + 1)) > 0)
        return Match::from_client;
    if (target_size == rest.size()) return Match::need_more;
    if (rest[target_size] != ' ') return Match::no;
    const std::string_view version = rest.substr(target_size + 1);
    if (target_size == 0 || !fits_pattern(version, VERSION_PATTERN)) return match_target_with_spaces(rest);
    return version.size() >= VERSION_PATTERN.size() ? Match::from_client : Match::need_more;
}

/// The content in the end of a chunked body, from the line break after a chunk, if all but the last chunk have one size.
uint64_t chunked_content_bytes(uint64_t wire_bytes, uint64_t chunk_bytes) {
    constexpr uint64_t LAST_CHUNK_BYTES = 7;  // with the line breaks around it
    const auto framing_bytes = [](uint64_t size) -> uint64_t { return fmt::formatted_size("\r\n{:x}\r\n", size); };
    wire_bytes -= std::min(wire_bytes, LAST_CHUNK_BYTES);
    chunk_bytes = std::clamp(chunk_bytes, ASSUMED_CHUNK_BYTES_MIN, ASSUMED_CHUNK_BYTES_MAX);
    const uint64_t period = chunk_bytes + framing_bytes(chunk_bytes);
    const uint64_t rest = wire_bytes % period;
    return wire_bytes / period * chunk_bytes + rest - std::min(rest, framing_bytes(rest));
}

}  // namespace

Match match_start_line(std::string_view bytes) {
    if (!fits_pattern(bytes, STATUS_PATTERN)) return match_request_line(bytes);
    return bytes.size() >= STATUS_PATTERN.size() ? Match::from_server : Match::need_more;
}

Http1Reader::Event Http1Reader::next(Chunk& chunk) {
    while (true) {
        if (step_ == Step::begin) begin_message();
        if (step_ == Step::complete) {
            step_ = Step::start_line;
            return Event::end;
        }
        if (chunk.bytes.empty() && chunk.missing_bytes == 0) return Event::need_more;
        if (const std::optional<Event> event = step(chunk)) return *event;
    }
}

void Http1Reader::abandon() {
    step_ = Step::start_line;
    synchronized_ = false;
    std::string().swap(buffer_);
}

std::optional<Http1Reader::Event> Http1Reader::step(Chunk& chunk) {
    if (step_ == Step::start_line) return read_start_line(chunk);
    if (step_ == Step::unframed) {
        read_unframed(chunk);
        return std::nullopt;
    }
    message_.end_ns = chunk.time_ns;
    if (step_ == Step::header || step_ == Step::chunk_size || step_ == Step::trailer) return read_framing_line(chunk);
    read_content(chunk);
    return std::nullopt;
}

bool Http1Reader::read_line(Chunk& chunk) {
    if (std::exchange(buffer_is_line_, false) && !buffer_.empty()) std::string().swap(buffer_);
    const size_t newline = chunk.bytes.find('\n');
    const bool is_complete = newline != chunk.bytes.npos;
    line_ = chunk.bytes.substr(0, std::min(newline, LINE_BYTES_MAX));
    chunk.bytes.remove_prefix(is_complete ? newline + 1 : chunk.bytes.size());
    if (!is_complete || !buffer_.empty()) {
        append_bounded(buffer_, line_, LINE_BYTES_MAX);
        line_ = buffer_;
        buffer_is_line_ = is_complete;
    }
    if (line_.ends_with('\r')) line_.remove_suffix(1);
    return is_complete;
}

std::optional<Http1Reader::Event> Http1Reader::read_start_line(Chunk& chunk) {
    const bool is_first_part = buffer_.empty() || buffer_is_line_;
    if (is_first_part) start_ns_ = chunk.time_ns;
    const bool is_complete = read_line(chunk);
    const bool ends_in_gap = !is_complete && chunk.missing_bytes > 0;
    if (line_.empty() && !ends_in_gap) return std::nullopt;  // RFC 9112, 2.2 allows empty lines here

    const Match match = match_start_line(line_);
    const Match wanted = sender_ == Sender::client ? Match::from_client : Match::from_server;
    if (match == wanted && (is_complete || ends_in_gap)) {
        buffer_is_line_ = synchronized_ = true;
        step_ = Step::begin;
        end_ns_ = chunk.time_ns;
        return Event::start;
    }
    const bool may_fit = !is_complete && (match == wanted || match == Match::need_more);
    if (may_fit && !ends_in_gap) return std::nullopt;
    if (!may_fit && synchronized_) return Event::invalid;

    // Looking for a start line: it is expected only at the beginning of a chunk.
    const bool has_gap = chunk.missing_bytes > 0;
    chunk = {.time_ns = chunk.time_ns};
    abandon();
    return has_gap ? std::optional(Event::gap) : std::nullopt;
}

void Http1Reader::begin_message() {
    message_.reset();
    message_.start_ns = start_ns_;
    message_.end_ns = end_ns_;
    framing_ = {};
    step_ = Step::header;
    if (sender_ == Sender::server) {
        const size_t status_at = VERSION_PATTERN.size() + 1;
        std::from_chars(line_.data() + status_at, line_.data() + STATUS_PATTERN.size(), message_.status);
        message_.reason = trim_blanks(line_.substr(STATUS_PATTERN.size(), REASON_BYTES_MAX));
        return;
    }
    const size_t space = line_.find(' ');
    const std::string_view rest = line_.substr(space + 1);
    message_.method = line_.substr(0, space);
    message_.set_path(trim_blanks(rest.substr(0, rest.rfind(' '))));
    message_.minor_version = rest.ends_with(" HTTP/1.0") ? 0 : 1;
}

std::optional<Http1Reader::Event> Http1Reader::read_framing_line(Chunk& chunk) {
    if (chunk.bytes.empty()) {
        std::string().swap(buffer_);
        framing_.framed_body_bytes = message_.body_bytes;
        const bool in_head = std::exchange(step_, Step::unframed) == Step::header;
        return in_head ? std::optional(Event::head) : std::nullopt;
    }
    if (step_ == Step::header && buffer_.empty()) {
        read_plain_headers(chunk);
        if (chunk.bytes.empty()) return std::nullopt;
    }
    const size_t size_before = chunk.bytes.size();
    const bool is_complete = read_line(chunk);
    if (step_ == Step::chunk_size) framing_.bytes_after_chunk += size_before - chunk.bytes.size();
    if (!is_complete) return std::nullopt;
    return step_ == Step::chunk_size ? on_chunk_size_line() : on_header_line();
}

std::optional<Http1Reader::Event> Http1Reader::on_header_line() {
    if (line_.empty() && step_ == Step::trailer) {
        step_ = Step::complete;
        return std::nullopt;
    }
    if (line_.empty()) {  // RFC 9112, 6.3
        left_bytes_ = framing_.content_length.value_or(0);
        const bool until_close = sender_ == Sender::server && !framing_.content_length && !framing_.has_invalid_length;
        step_ = framing_.chunked  ? Step::chunk_size
                : until_close     ? Step::until_close
                : left_bytes_ > 0 ? Step::content
                                  : Step::complete;
        if (framing_.has_invalid_length && !framing_.chunked) synchronized_ = false;  // a body may follow
        framing_.ends_at_close = step_ == Step::until_close;
        return Event::head;
    }
    if (line_[0] == ' ' || line_[0] == '\t') return std::nullopt;  // obsolete line folding
    const size_t colon = line_.find(':');
    if (colon == line_.npos) {
        // Peers skip such a line, or reject the message.
        const bool is_tolerated =
            match_start_line(line_) != (sender_ == Sender::client ? Match::from_client : Match::from_server) &&
            ++framing_.invalid_headers <= INVALID_HEADERS_MAX;
        return is_tolerated ? std::nullopt : std::optional(Event::invalid);
    }
    const std::string_view name = line_.substr(0, colon);
    const std::string_view value = trim_blanks(line_.substr(colon + 1));
    update_framing(name, value);
    message_.add_header(name, value, options_);
    return std::nullopt;
}

[[gnu::flatten]] void Http1Reader::read_plain_headers(Chunk& chunk) {
    const std::string_view text = chunk.bytes;
    if (text.size() < sizeof(ByteVector)) return;
    const auto needs_escape = [](ByteVector bytes) { return (bytes < ' ') | (bytes == '"') | (bytes == '\\'); };
    PlainHeaderWriter writer(message_, options_);
    size_t begin = 0;
    while (begin < text.size() && text[begin] > ' ') {
        const size_t end = find_byte(text, begin, needs_escape);
        if (end + 2 > text.size() || text[end] != '\r' || text[end + 1] != '\n' || text[end - 1] == ' ') break;
        const size_t colon = find_byte(text, begin, [](ByteVector bytes) { return bytes == ':'; });
        if (colon >= end || end - begin >= LINE_BYTES_MAX) break;
        size_t value_at = colon + 1;
        while (text[value_at] == ' ')
            ++value_at;
        const std::string_view name(&text[begin], colon - begin);
        const std::string_view value(&text[value_at], end - value_at);
        update_framing(name, value);
        if (!writer.add(name, value)) break;
        begin = end + 2;
    }
    writer.finish();
    chunk.bytes.remove_prefix(begin);
}

void Http1Reader::update_framing(std::string_view name, std::string_view value) {
    if (is_header(name, "content-length")) {
        framing_.content_length = parse_uint({value.begin(), std::ranges::find(value, ',')});
        framing_.has_invalid_length = !framing_.content_length;
    } else if (is_header(name, "transfer-encoding")) {
        framing_.chunked = lower(value).ends_with("chunked");
    } else if (is_header(name, "expect")) {
        framing_.expects_continue = true;
    } else if (is_header(name, "connection")) {
        framing_.closes = equals_ignoring_case(value, "close");
    } else if (is_header(name, "upgrade")) {
        framing_.h2c = equals_ignoring_case(value, "h2c");
        framing_.websocket = equals_ignoring_case(value, "websocket");
    }
}

std::optional<Http1Reader::Event> Http1Reader::on_chunk_size_line() {
    if (line_.empty()) return std::nullopt;  // the line break after a chunk's content
    const std::string_view digits = trim_blanks(line_.substr(0, line_.find(';')));
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), left_bytes_, 16);
    if (error != std::errc() || end != digits.data() + digits.size()) return Event::invalid;
    step_ = left_bytes_ == 0 ? Step::trailer : Step::chunk_content;
    framing_.largest_chunk_bytes = std::max(framing_.largest_chunk_bytes, left_bytes_);
    framing_.bytes_after_chunk = 0;
    return std::nullopt;
}

void Http1Reader::read_content(Chunk& chunk) {
    const Chunk part = chunk.take(step_ == Step::until_close ? UINT64_MAX : left_bytes_);
    message_.add_body(part.bytes, part.missing_bytes, options_);
    if (step_ == Step::until_close) return;
    left_bytes_ -= part.size();
    if (left_bytes_ == 0) step_ = step_ == Step::content ? Step::complete : Step::chunk_size;
}

void Http1Reader::read_unframed(Chunk& chunk) {
    synchronized_ = false;
    if (match_start_line(chunk.bytes) == (sender_ == Sender::client ? Match::from_client : Match::from_server)) {
        step_ = Step::complete;
        return;
    }
    message_.end_ns = chunk.time_ns;
    framing_.bytes_after_chunk += chunk.bytes.size() + chunk.missing_bytes;
    message_.body_bytes = framing_.chunked
                              ? framing_.framed_body_bytes +
                                    chunked_content_bytes(framing_.bytes_after_chunk, framing_.largest_chunk_bytes)
                              : framing_.content_length.value_or(framing_.bytes_after_chunk);
    const bool has_last_chunk = chunk.bytes == "0\r\n\r\n" || chunk.bytes.ends_with("\r\n0\r\n\r\n");
    if (has_last_chunk && chunk.missing_bytes == 0) step_ = Step::complete;
    chunk = {.time_ns = chunk.time_ns};
}

}  // namespace belfry::capture
