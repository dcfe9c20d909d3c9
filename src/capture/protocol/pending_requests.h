#pragma once

#include "capture/protocol/parser.h"

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace belfry::capture {

/// The pending requests of a connection, with their text, use at most this much.
inline constexpr size_t PENDING_BYTES_MAX = 768 << 10;
/// Beyond this much, parsers keep only BACKLOG_TEXT_BYTES_MAX of each further request, so that more requests fit.
inline constexpr size_t PENDING_BACKLOG_BYTES = 128 << 10;
inline constexpr size_t BACKLOG_TEXT_BYTES_MAX = 128;
/// Bounds the linear search by ID.
inline constexpr size_t MULTIPLEXED_REQUESTS_MAX = 2048;

struct PendingRequest {
    int64_t start_ns = 0;
    uint64_t id = 0;             // what the response refers to, in protocols that multiplex
    int32_t code = 0;            // command, opcode or API key
    int32_t detail = 0;          // whatever else the parser needs to read the response
    std::string_view operation;  // static text
    std::string text;
    int64_t queue_ns = 0;  // see `PendingRequests::advance`; valid once the request is removed
};

/// Requests that wait for their response, oldest first. A protocol that answers in order uses `push` and `pop`; one
/// that multiplexes uses `insert` and `take`.
class PendingRequests {
  public:
    using IsStatement = bool (*)(int32_t code);

    PendingRequests() = default;
    explicit PendingRequests(IsStatement is_statement) : is_statement_(is_statement) {}

    /// Divides the time since the last call equally among the pending statements. The others' shares are a statement's
    /// `queue_ns`. A server buffers the responses to a pipeline, so their times do not show which statement was running.
    void advance(int64_t now_ns);

    /// Returns false, and stores nothing, when the queue is full.
    [[nodiscard]] bool push(PendingRequest request);
    /// The queue must not be empty.
    PendingRequest pop();
    [[nodiscard]] const PendingRequest& front() const { return requests_.front(); }
    /// The request after `front`, or null.
    [[nodiscard]] const PendingRequest* second() const { return requests_.size() > 1 ? &requests_[1] : nullptr; }

    /// Discards a request with the same ID, and the oldest requests if there is no room.
    void insert(PendingRequest request, ExchangeSink& sink);
    [[nodiscard]] const PendingRequest* find(uint64_t id) const;
    [[nodiscard]] std::optional<PendingRequest> take(uint64_t id);

    /// Removes the oldest request that fails because its connection was closed. Those before it are discarded: they have
    /// no operation or one of `exempt`, such as a long poll, or the kernel may have dropped their response.
    [[nodiscard]] std::optional<PendingRequest> pop_unanswered(std::span<const std::string_view> exempt,
                                                               ExchangeSink& sink);
    void discard_all(ExchangeSink& sink);
    [[nodiscard]] bool empty() const { return requests_.empty(); }
    /// How much text the next request may keep, at most `limit`.
    [[nodiscard]] size_t text_limit(size_t limit) const;
    [[nodiscard]] size_t memory_bytes() const { return EMPTY_DEQUE_BYTES + bytes_; }

  private:
    static constexpr size_t EMPTY_DEQUE_BYTES = 608;  // its map and first block

    void on_removed(PendingRequest& request);

    std::deque<PendingRequest> requests_;
    size_t bytes_ = 0;
    IsStatement is_statement_ = nullptr;
    int64_t statement_count_ = 0;
    int64_t now_ns_ = 0;
    int64_t queue_ns_ = 0;  // of a statement that had always been pending
};

}  // namespace belfry::capture
