#pragma once

#include "cluster/links/link_format.h"
#include "cluster/links/outbox.h"
#include "net/connection.h"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace belfry::cluster {

class Link;

/// What links tell whoever made them. All calls come on the loop's thread.
class LinkOwner {
  public:
    virtual ~LinkOwner() = default;
    /// An error is sent to the other side as the reason, and the link is closed.
    [[nodiscard]] virtual Status on_greeting(Link& link, const Greeting& greeting) = 0;
    virtual void on_message(Link& link, Channel channel, std::string message) = 0;
    virtual void on_call(Link& link, uint32_t id, std::string call) = 0;
    virtual void on_answer(Link& link, uint32_t id, std::string answer) = 0;
    /// The last call; the link is destroyed behind it.
    virtual void on_link_closed(Link& link) = 0;
};

/// One encrypted connection between two nodes: cuts messages into pieces and puts them together again, and notices a peer
/// that has fallen silent. Loop thread only. The one that connected sends messages and calls, the other one answers.
class Link final : public net::StreamHandler {
  public:
    Link(net::Connection& connection, LinkOwner& owner, bool connected_by_us);

    /// Only once the other side has greeted.
    void send(PieceKind kind, uint32_t id, std::string message);
    void close(std::string why);
    /// Closes the link unless the other side responds within PROBE_MS.
    void probe();

    [[nodiscard]] bool greeted() const { return greeted_; }
    [[nodiscard]] const Greeting& peer() const { return peer_; }
    [[nodiscard]] bool connected_by_us() const { return connected_by_us_; }
    [[nodiscard]] const std::string& why_closed() const { return why_; }
    /// Of the last ping; -1 before.
    [[nodiscard]] int64_t round_trip_ms() const { return round_trip_ms_; }
    [[nodiscard]] size_t unsent_bytes() const { return outbox_.bytes() + connection_.unwritten_bytes(); }
    [[nodiscard]] std::weak_ptr<net::Connection> weak() { return connection_.weak_from_this(); }

    void on_bytes(std::string_view bytes) override;
    void on_end() override { close("the peer closed the connection"); }
    void on_written() override { write_on(); }
    void on_deadline() override;
    void on_closed() override { owner_.on_link_closed(*this); }

    static constexpr int64_t GREETING_MS = 5'000;  // from the connection to the other side's greeting
    static constexpr int64_t PING_MS = 500;
    static constexpr int64_t PROBE_MS = 500;
    static constexpr int64_t SILENCE_MS = 4'000;                // then the link is closed
    static constexpr size_t WRITTEN_BYTES_MAX = 512 * 1024;     // given to the loop; the rest waits here, in turns
    static constexpr size_t INCOMPLETE_BYTES_MAX = 512U << 20;  // of messages that have begun to arrive

  private:
    /// The next bytes of a piece that has begun.
    void add_content(std::string_view bytes);
    /// The piece is whole.
    [[nodiscard]] Status take_piece();
    [[nodiscard]] Status take_greeting(std::string_view content);
    void hand_on(std::string message);
    void write_on();
    /// `bytes`: the size to pad it to.
    void ping(size_t bytes = sizeof(int64_t));

    net::Connection& connection_;  // owns this
    LinkOwner& owner_;             // outlives this
    const bool connected_by_us_;
    Outbox outbox_;
    std::string head_;        // of the piece that arrives, as far as it is here
    PieceHeader piece_;       // once that is whole
    size_t piece_bytes_ = 0;  // of its content that have come
    std::string words_;       // its content, when it is no part of a message
    std::map<std::pair<PieceKind, uint32_t>, std::string> incomplete_;
    size_t incomplete_bytes_ = 0;
    Greeting peer_;
    bool greeted_ = false;
    bool probing_ = false;   // nothing has arrived since `probe`
    bool has_sent_ = false;  // since the last deadline
    std::string why_;
    int64_t heard_ms_ = 0;
    int64_t padded_ms_ = 0;  // when the last padded ping was sent
    int64_t round_trip_ms_ = -1;
};

}  // namespace belfry::cluster
