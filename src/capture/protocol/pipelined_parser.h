#pragma once

#include "capture/protocol/framer.h"
#include "capture/protocol/pairing_guard.h"
#include "capture/protocol/pending_requests.h"

namespace belfry::capture {

/// A parser of a protocol whose responses carry no ID and arrive in the order of the requests.
class PipelinedParser : public FramedParser {
  protected:
    explicit PipelinedParser(const ParserOptions& options, PendingRequests::IsStatement is_statement = nullptr)
        : pending_(is_statement), pairing_(options.is_midstream) {}

    [[nodiscard]] virtual State on_message(Sender sender, const Frame& frame, ExchangeSink& sink) = 0;
    /// Reports the pending requests, whose responses were not captured and ended at `end_ns`.
    virtual void report_skipped(int64_t end_ns, ExchangeSink& sink) = 0;
    /// Reports the pending requests as failed, because the socket was closed at `end_ns`.
    virtual void report_unanswered(int64_t end_ns, ExchangeSink& sink) = 0;

    /// The first message of the connection was seen, so no earlier request is outstanding.
    void on_handshake() { pairing_ = PairingGuard(false); }
    /// Call it for each request. Returns whether the response may be the secret one of an earlier request.
    [[nodiscard]] bool may_follow_secret(bool has_secret_response) { return pairing_.on_request(has_secret_response); }

    PendingRequests pending_;

  private:
    [[nodiscard]] State on_frame(Sender sender, const Frame& frame, ExchangeSink& sink) final {
        pending_.advance(frame.last_ns);
        pairing_.on_message(frame.first_ns, !pending_.empty());
        return on_message(sender, frame, sink);
    }

    /// An idle client, such as a subscriber, may never send again, so parsing cannot wait for its next request to resume.
    [[nodiscard]] bool can_skip_responses() const final { return !pending_.empty(); }

    void on_responses_skipped(int64_t end_ns, ExchangeSink& sink) final {
        pending_.advance(end_ns);
        pairing_.on_responses_skipped(end_ns);
        report_skipped(end_ns, sink);
    }

    void on_socket_closed(int64_t end_ns, ExchangeSink& sink) final {
        pending_.advance(end_ns);
        report_unanswered(end_ns, sink);
    }

    PairingGuard pairing_;
};

}  // namespace belfry::capture
