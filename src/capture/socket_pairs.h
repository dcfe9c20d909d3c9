#pragma once

#include "capture/events.h"

#include <map>
#include <memory>
#include <utility>

namespace belfry::capture {

/// One end of a connection, and what is known of the other end if that is captured too.
struct SocketEnd {
    struct Owner {
        table::Uint128 upid;
        std::array<bool, 2> has_rows{};  // on the wire and in TLS plaintext; a proxy that uses `splice` has none
        int64_t request_ns = 0;          // of the latest bytes from the client; published only at the close
    };

    Owner own;
    Owner other;  // zero if it is not captured; stays after it is closed
    std::weak_ptr<SocketEnd> other_end;
    bool is_accepted = false;  // after capture began, so a captured client was seen before it
    bool is_closed = false;

    /// Changes a member of `own`, and the other end's copy.
    template <typename T>
    void update(T& member, const T& value) {
        if (std::exchange(member, value) != value) publish();
    }
    void publish() const;
};

/// Finds the two ends of local connections, which arrive in either order. NAT changes addresses and ports, but neither TCP's
/// initial sequence numbers nor a DNS query. One thread.
class SocketPairs {
  public:
    /// `event` is the socket's first.
    void add_stream(const std::shared_ptr<SocketEnd>& end, const SocketEvent& event);
    /// `event` has sent or received a query.
    void add_query(const std::shared_ptr<SocketEnd>& end, const SocketEvent& event);

    /// A system call is reported when it returns, which can be this long after its peer has responded.
    static constexpr int64_t LATE_EVENT_NS = 250'000'000;
    static constexpr size_t WAITING_MAX = 16'384;  // past it, the oldest end stays unpaired

  private:
    using Keys = std::array<uint64_t, 2>;  // 0: none
    struct Waiting {
        std::shared_ptr<SocketEnd> end;
        Keys keys;
        int64_t since_ns = 0;
        Role role = Role::unknown;
    };
    using WaitingEnds = std::map<uint64_t, Waiting>;  // by ticket, so the oldest is first

    /// The newest end with this key.
    [[nodiscard]] WaitingEnds::iterator find(uint64_t key);
    void pair(const std::shared_ptr<SocketEnd>& end, WaitingEnds::iterator other);
    void wait(Waiting waiting);
    void remove(WaitingEnds::iterator waiting);

    WaitingEnds waiting_;
    std::map<std::pair<uint64_t, uint64_t>, WaitingEnds::iterator, std::greater<>> index_;  // by key and ticket
    uint64_t last_ticket_ = 0;
};

}  // namespace belfry::capture
