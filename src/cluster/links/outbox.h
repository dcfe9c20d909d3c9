#pragma once

#include "cluster/links/link_format.h"

#include <deque>
#include <map>
#include <string>

namespace belfry::cluster {

/// Messages that wait to be sent over one link. They leave in pieces: each channel's in order, calls and answers side by
/// side, and between two pieces of those a channel has its turn, so that no heartbeat waits for a large body. One thread.
class Outbox {
  public:
    void add(PieceKind kind, uint32_t id, std::string message);
    /// Appends the next piece; false: there is none.
    [[nodiscard]] bool next(std::string& out);
    [[nodiscard]] size_t bytes() const { return bytes_; }

  private:
    struct Waiting {
        PieceKind kind;
        uint32_t id;
        std::string message;
        size_t sent = 0;
    };
    void put_next(Waiting& waiting, std::string& out, bool* done);
    [[nodiscard]] bool next_of_channels(std::string& out);
    [[nodiscard]] bool next_of_others(std::string& out);

    std::deque<Waiting> urgent_;  // greetings, refusals, pings
    std::map<uint32_t, std::deque<Waiting>> channels_;
    uint32_t last_channel_ = 0;
    std::deque<Waiting> others_;  // each gives a piece and goes to the end
    bool channels_first_ = false;
    size_t bytes_ = 0;  // of messages that are not sent whole
};

}  // namespace belfry::cluster
