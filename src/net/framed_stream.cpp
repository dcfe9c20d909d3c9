#include "net/framed_stream.h"

#include "base/bytes.h"
#include "base/memory_ceiling.h"

namespace belfry::net {
namespace {

constexpr size_t SIZE_BYTES = 4;

size_t frame_bytes(const char* at) {
    return SIZE_BYTES + __builtin_bswap32(get_le<uint32_t>(at));
}

bool is_digit(char c) {
    return c >= '0' && c <= '9';
}

}  // namespace

// A line of syslog begins with "<", so digits and a blank before it are a length, and nothing else is.
CountedLine first_counted_line(std::string_view bytes) {
    constexpr size_t DIGITS_MAX = 9;
    size_t digits = 0;
    size_t size = 0;
    while (digits < bytes.size() && digits < DIGITS_MAX && is_digit(bytes[digits]))
        size = size * 10 + static_cast<size_t>(bytes[digits++] - '0');
    const std::string_view behind = bytes.substr(digits);
    if (digits > 0 && (behind.empty() || behind == " ")) return {};
    if (digits > 0 && behind.starts_with(" <")) return {digits + 1, digits + 1 + size, digits + 1 + size};
    const size_t end = behind.find('\n');
    if (end == std::string_view::npos) return {};
    return {0, digits + end, digits + end + 1};
}

FramedStream::FramedStream(Connection& connection, std::shared_ptr<const FramedStreamOptions> options)
    : connection_(connection),
      options_(std::move(options)),
      cutter_(options_->make_cutter ? options_->make_cutter() : nullptr) {
    connection_.set_deadline_ms(options_->idle_ms);
}

size_t FramedStream::whole_bytes(std::string_view bytes) {
    if (cutter_) return cutter_->whole_bytes(bytes);
    if (options_->framing == Framing::lines) {
        const size_t end = bytes.rfind(options_->line_end);
        return end == std::string_view::npos ? 0 : end + 1;
    }
    size_t whole = 0;
    if (options_->framing == Framing::counted_lines) {
        while (whole < bytes.size()) {
            const size_t next = first_counted_line(bytes.substr(whole)).next;
            if (next == 0 || next > bytes.size() - whole) break;
            whole += next;
        }
        return whole;
    }
    while (bytes.size() - whole >= SIZE_BYTES) {
        const size_t next = frame_bytes(bytes.data() + whole);
        if (next - SIZE_BYTES > options_->frame_bytes_max || next > bytes.size() - whole) break;
        whole += next;
    }
    return whole;
}

// How much of `bytes` belongs to the message that is skipped.
size_t FramedStream::skip(std::string_view bytes) {
    if (!skipping_) {
        const size_t skipped = std::min(skip_bytes_, bytes.size());
        skip_bytes_ -= skipped;
        return skipped;
    }
    const size_t end = bytes.find(options_->line_end);
    if (end == std::string_view::npos) return bytes.size();
    skipping_ = false;
    return end + 1;
}

void FramedStream::on_bytes(std::string_view bytes) {
    // what the bytes mean comes by on_bytes again
    if (options_->accept_tls && !connection_.encrypted())
        return connection_.encrypt(options_->accept_tls(), std::string(bytes));
    connection_.set_deadline_ms(options_->idle_ms);
    bytes.remove_prefix(skip(bytes));
    buffer_.append(bytes);
    hand_on();
    constexpr size_t ORDINARY_BYTES = 16 << 10;
    if (waiting_ || connection_.closing() || buffer_.size() <= ORDINARY_BYTES || has_memory_for(buffer_.size())) return;
    options_->on_lost(FrameLoss::no_memory, connection_.peer());
    std::string().swap(buffer_);
    connection_.close();
}

// A page of another site may post to any port of this machine, and every line of its body would be taken. A request
// line ends with its version (RFC 9112, 3). Lines of syslog may tell of requests, but begin with "<".
bool FramedStream::is_http_request() {
    looked_at_ = true;
    const std::string_view line = std::string_view(buffer_).substr(0, buffer_.find('\n'));
    if (options_->framing == Framing::sized_be32 || line.find(" HTTP/1.") == std::string_view::npos) return false;
    return options_->framing == Framing::lines || (line[0] >= 'A' && line[0] <= 'Z');
}

void FramedStream::hand_on() {
    const size_t whole = whole_bytes(buffer_);
    if (whole > 0 && !looked_at_ && is_http_request()) {
        options_->on_lost(FrameLoss::http, connection_.peer());
        return connection_.close();
    }
    if (whole > 0 && !options_->on_messages(std::string_view(buffer_).substr(0, whole), connection_)) {
        if (!waiting_) connection_.stop_reading();
        waiting_ = true;
        connection_.set_deadline_ms(ROOM_WAIT_MS);
        return;
    }
    if (cutter_) cutter_->taken(whole);
    buffer_.erase(0, whole);
    if (buffer_.empty()) std::string().swap(buffer_);  // an idle connection holds none
    check_rest();
    if (connection_.closing()) return;
    if (ended_) return finish();
    if (!waiting_) return;
    waiting_ = false;
    connection_.set_deadline_ms(options_->idle_ms);
    connection_.start_reading();
}

void FramedStream::check_rest() {
    if (options_->framing == Framing::lines) {
        if (buffer_.size() <= options_->frame_bytes_max) return;
        options_->on_lost(FrameLoss::too_large, connection_.peer());
        std::string().swap(buffer_);
        skipping_ = true;
        return;
    }
    if (options_->framing == Framing::counted_lines) {
        const CountedLine first = first_counted_line(buffer_);
        if (std::max(buffer_.size(), first.end - first.begin) <= options_->frame_bytes_max) return;
        options_->on_lost(FrameLoss::too_large, connection_.peer());
        skipping_ = first.next == 0;
        skip_bytes_ = skipping_ ? 0 : first.next - buffer_.size();
        std::string().swap(buffer_);
        return;
    }
    const bool fits =
        cutter_ ? buffer_.size() <= options_->frame_bytes_max
                : buffer_.size() < SIZE_BYTES || frame_bytes(buffer_.data()) - SIZE_BYTES <= options_->frame_bytes_max;
    if (fits) return;
    options_->on_lost(FrameLoss::too_large, connection_.peer());
    connection_.close();
}

void FramedStream::on_end() {
    ended_ = true;
    const bool is_line = options_->framing == Framing::lines ||
                         (options_->framing == Framing::counted_lines && first_counted_line(buffer_).next == 0);
    if (is_line && !buffer_.empty()) buffer_ += options_->line_end;
    hand_on();
}

void FramedStream::finish() {
    if (!buffer_.empty()) options_->on_lost(FrameLoss::cut_short, connection_.peer());
    connection_.close();
}

void FramedStream::on_deadline() {
    if (waiting_) return hand_on();
    connection_.close();
}

}  // namespace belfry::net
