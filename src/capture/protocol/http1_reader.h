#pragma once

#include "capture/protocol/http_message.h"

#include <optional>

namespace belfry::capture {

/// Whether the bytes begin a request line or a status line of HTTP/1.
[[nodiscard]] Match match_start_line(std::string_view bytes);

/// Splits one direction of an HTTP/1 connection into messages (RFC 9112). It holds one line at a time, so headers and
/// bodies of any size pass in bounded memory.
class Http1Reader {
  public:
    enum class Event : uint8_t {
        need_more,  // the chunk is used up
        start,      // a message begins; `message()` is the previous one until the next call
        head,       // the headers are complete
        end,        // the message is complete
        gap,        // whole messages may have been lost
        invalid,
    };

    /// `options` outlives the reader.
    Http1Reader(Sender sender, const ParserOptions& options) : sender_(sender), options_(options) {}

    /// Consumes `chunk` up to the next event.
    [[nodiscard]] Event next(Chunk& chunk);
    /// After `head`: the message has no body, whatever its headers say.
    void omit_body() {
        step_ = Step::complete;
        framing_.ends_at_close = false;
    }
    /// Ends the current message without an event, and skips bytes up to the next start line.
    void abandon();

    [[nodiscard]] HttpMessage& message() { return message_; }
    [[nodiscard]] bool between_messages() const { return step_ == Step::start_line; }
    [[nodiscard]] bool in_head() const { return step_ == Step::header; }
    [[nodiscard]] bool in_body() const { return step_ > Step::header; }
    /// A gap has hidden the framing of the current message, so only the beginning of another shows its end.
    [[nodiscard]] bool unframed() const { return step_ == Step::unframed; }
    /// The framing says that more of the body follows.
    [[nodiscard]] bool lacks_announced_bytes() const { return step_ >= Step::content && step_ <= Step::chunk_content; }
    [[nodiscard]] bool expects_continue() const { return framing_.expects_continue; }
    /// The current or last message is the last one of the connection.
    [[nodiscard]] bool announces_close() const { return framing_.closes || framing_.ends_at_close; }
    [[nodiscard]] bool upgrades_to_h2c() const { return framing_.h2c; }
    [[nodiscard]] bool upgrades_to_websocket() const { return framing_.websocket; }
    [[nodiscard]] size_t heap_bytes() const { return buffer_.capacity() + message_.heap_bytes(); }

  private:
    enum class Step : uint8_t {
        start_line,
        begin,
        header,
        // The steps of the body
        content,
        chunk_size,
        chunk_content,
        trailer,
        until_close,
        unframed,
        complete
    };
    struct Framing {
        std::optional<uint64_t> content_length;
        bool chunked = false;
        bool expects_continue = false;
        bool h2c = false;
        bool websocket = false;
        bool has_invalid_length = false;
        uint8_t invalid_headers = 0;
        bool closes = false;
        bool ends_at_close = false;
        // For the size of a body whose framing is hidden
        uint64_t largest_chunk_bytes = 0;
        uint64_t framed_body_bytes = 0;
        uint64_t bytes_after_chunk = 0;  // on the wire, since the content of the last known chunk
    };

    [[nodiscard]] std::optional<Event> step(Chunk& chunk);
    [[nodiscard]] std::optional<Event> read_start_line(Chunk& chunk);
    [[nodiscard]] std::optional<Event> read_framing_line(Chunk& chunk);
    [[nodiscard]] std::optional<Event> on_header_line();
    [[nodiscard]] std::optional<Event> on_chunk_size_line();
    /// The fast path: consumes the complete header lines at the start of the chunk that need no escaping in JSON.
    void read_plain_headers(Chunk& chunk);
    void update_framing(std::string_view name, std::string_view value);
    void begin_message();
    void read_content(Chunk& chunk);
    void read_unframed(Chunk& chunk);
    /// True when `line_` is a complete line.
    [[nodiscard]] bool read_line(Chunk& chunk);

    const Sender sender_;
    const ParserOptions& options_;
    Step step_ = Step::start_line;
    bool synchronized_ = false;  // a message is known to begin at the next start line
    bool buffer_is_line_ = false;
    std::string buffer_;     // the beginning of a line that spans chunks
    std::string_view line_;  // in the chunk or in `buffer_`
    int64_t start_ns_ = 0;   // of the start line
    int64_t end_ns_ = 0;
    uint64_t left_bytes_ = 0;  // of the content or of the chunk
    Framing framing_;
    HttpMessage message_;
};

}  // namespace belfry::capture
