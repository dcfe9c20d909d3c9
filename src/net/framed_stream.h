#pragma once

#include "net/connection.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace belfry::net {

/// How a stream is cut into messages.
enum class Framing {
    lines,          // each ends with `line_end`; the last one of a connection need not
    sized_be32,     // each stands behind its length: four bytes, the highest first
    counted_lines,  // syslog (RFC 6587): lines, and what stands behind its length, in digits and a blank
    own,            // `make_cutter` knows
};

/// Finds where the messages of one connection end, for protocols that do it in a way of their own.
class MessageCutter {
  public:
    virtual ~MessageCutter() = default;
    /// How many of these bytes are whole messages. They come again, with more behind them, until they are taken.
    [[nodiscard]] virtual size_t whole_bytes(std::string_view bytes) = 0;
    virtual void taken(size_t bytes) = 0;
};

/// The first message of a stream of counted_lines.
struct CountedLine {
    size_t begin = 0;
    size_t end = 0;
    size_t next = 0;  // where another one begins; 0: not known yet. Both may lie behind what is there
};
[[nodiscard]] CountedLine first_counted_line(std::string_view bytes);

/// Why bytes of a stream were not handed on.
enum class FrameLoss {
    too_large,  // a message beyond `frame_bytes_max`: skipped, or of sized_be32 and own: the connection is closed
    cut_short,  // the peer ended in the middle of a message whose length is known
    http,       // lines that begin as an HTTP request: a browser can be made to send them here; closed
    no_memory,  // a large unfinished message while the process is near its memory limit; closed
};

struct FramedStreamOptions {
    Framing framing = Framing::lines;
    char line_end = '\n';  // of `lines`
    std::function<std::unique_ptr<MessageCutter>()> make_cutter = nullptr;
    size_t frame_bytes_max = 64 * 1024;
    int64_t idle_ms = 600'000;  // a connection that sends nothing for so long is closed
    std::function<std::unique_ptr<StreamCodec>()> accept_tls = nullptr;  // null: bytes are read as they come
    /// Whole messages, back to back, with their line feeds or lengths; valid until it returns. False: no room now, ask
    /// again with the same; the stream is not read meanwhile, so that the sender waits.
    std::function<bool(std::string_view messages, Connection& connection)> on_messages;
    std::function<void(FrameLoss loss, const Address& peer)> on_lost;
    std::function<void()> on_closed;
};

/// Cuts what a TCP connection sends into messages and never answers. Loop thread only.
class FramedStream : public StreamHandler {
  public:
    /// `options` is shared by all connections of a listener.
    FramedStream(Connection& connection, std::shared_ptr<const FramedStreamOptions> options);

    void on_bytes(std::string_view bytes) override;
    void on_end() override;
    void on_written() override {}
    void on_deadline() override;
    void on_closed() override { options_->on_closed(); }

    /// How long a stream waits before it asks again for room.
    static constexpr int64_t ROOM_WAIT_MS = 10;

  private:
    [[nodiscard]] size_t whole_bytes(std::string_view bytes);
    [[nodiscard]] size_t skip(std::string_view bytes);
    void hand_on();
    [[nodiscard]] bool is_http_request();
    void check_rest();
    void finish();

    Connection& connection_;  // owns this
    const std::shared_ptr<const FramedStreamOptions> options_;
    const std::unique_ptr<MessageCutter> cutter_;  // of Framing::own
    std::string buffer_;                           // what is not handed on yet
    bool waiting_ = false;                         // for room
    bool skipping_ = false;                        // the rest of a line that is too large
    size_t skip_bytes_ = 0;                        // the same of a message with a length
    bool ended_ = false;
    bool looked_at_ = false;  // the first line
};

}  // namespace belfry::net
