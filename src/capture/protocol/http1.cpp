#include "capture/protocol/http1.h"

#include "capture/protocol/http1_reader.h"
#include "capture/protocol/http2.h"

#include <list>

namespace belfry::capture {
namespace {

/// At this size, pipelined requests lose their headers and bodies, and then are discarded. The rest is for the readers.
constexpr size_t PIPELINE_BYTES_MAX = PARSER_BYTES_MAX - (128 << 10);

/// A connection with responses at a shorter interval reuses its buffers, up to this size for each direction.
constexpr int64_t BUSY_INTERVAL_NS_MAX = 100'000'000;
constexpr size_t REUSED_BYTES_MAX = 2048;

size_t queued_bytes(const HttpMessage& request) {
    return sizeof request + request.heap_bytes();
}

/// Pairs requests and responses in order. The unanswered requests are, oldest first: `pipeline_`, then `skipped_`
/// requests that found no room there, then the request in the reader if `has_request_` is set.
class Http1Parser final : public Parser {
  public:
    explicit Http1Parser(const ParserOptions& options) : options_(options) {}

    State feed(Sender sender, const Chunk& chunk, ExchangeSink& sink) override {
        Chunk rest = chunk;
        while (!upgraded_) {
            const Event event = (sender == Sender::client ? requests_ : responses_).next(rest);
            responses_in_gap_ |= responses_.unframed() && !pipeline_.empty();
            if (event == Event::need_more) return State::parsing;
            if (event == Event::invalid) return on_invalid_bytes(sender, sink);
            if (sender == Sender::client) {
                on_request_event(event, chunk.time_ns, sink);
            } else if (const State state = on_response_event(event, sink); state != State::parsing) {
                return state;
            }
        }
        return upgraded_->feed(sender, rest, sink);
    }

    void fail_unanswered(const SocketClose& socket_close, ExchangeSink& sink) override {
        if (upgraded_) return upgraded_->fail_unanswered(socket_close, sink);
        if (responses_.in_body()) {
            HttpMessage& partial = responses_.message();
            if (partial.is_grpc_web && socket_close.by_server && !responses_.unframed() &&
                !responses_.announces_close()) {
                partial.grpc_status = GRPC_UNAVAILABLE;
                partial.end_ns = socket_close.time_ns;
            } else if (socket_close.by_server && responses_.lacks_announced_bytes() &&
                       !sink.dropped_events_since(partial.end_ns)) {
                partial.cut_short(socket_close);
            }
            finish_response(sink);
            responses_.abandon();
        }
        if (responses_in_gap_ || responses_.announces_close() || answered_closing_request_) return;
        if (std::exchange(has_request_, false)) queue_request();
        HttpMessage response{.end_ns = socket_close.time_ns, .reason = std::string(HTTP_CONNECTION_CLOSED)};
        for (; !pipeline_.empty(); pipeline_.pop_front()) {
            HttpMessage& request = pipeline_.front();
            pipeline_bytes_ -= queued_bytes(request);
            if (fails_at_close(request, last_response_ns_, socket_close, sink)) {
                decode_bodies(request, response, options_);
                emit_http_exchange(request, response, true, sink);
            } else {
                sink.count_discarded();
            }
        }
    }

    void expire(int64_t now_ns, ExchangeSink& sink) override {
        if (upgraded_) return upgraded_->expire(now_ns, sink);
        if (requests_.between_messages() && !has_request_) requests_.message().clear();
        if (responses_.between_messages()) responses_.message().clear();
    }

    void close(int64_t time_ns, ExchangeSink& sink) override {
        if (upgraded_) return upgraded_->close(time_ns, sink);
        if (responses_.in_body()) finish_response(sink);
        discard_requests(sink, &ExchangeSink::count_discarded);
    }

    [[nodiscard]] bool is_confirmed() const override { return upgraded_ != nullptr; }

    [[nodiscard, gnu::flatten]] size_t memory_bytes() const override {
        return sizeof *this + requests_.heap_bytes() + responses_.heap_bytes() + pipeline_bytes_ +
               (upgraded_ ? upgraded_->memory_bytes() : 0);
    }

  private:
    using Event = Http1Reader::Event;

    State on_invalid_bytes(Sender sender, ExchangeSink& sink) {
        if (sender == Sender::client && has_request_) {  // as after a wrong Content-Length; the server still responds
            requests_.abandon();
            return State::parsing;
        }
        if (responses_.in_head()) discard_requests(sink, &ExchangeSink::count_lost);
        return State::lost;
    }

    /// Otherwise, every later response would be paired with the request before its own.
    [[nodiscard]] bool has_missed_response(int64_t next_request_ns) {
        return options_.may_miss_first_read && last_response_ns_ == 0 && !responses_.in_head() &&
               !responses_.in_body() && has_request_ && requests_.message().end_ns < next_request_ns;
    }

    void on_request_event(Event event, int64_t time_ns, ExchangeSink& sink) {
        if (event == Event::start || event == Event::gap) {
            if (responses_.unframed()) {  // a client that does not pipeline has seen the end of the response
                finish_response(sink);
                responses_.abandon();
            }
            if (has_missed_response(time_ns)) discard_requests(sink, &ExchangeSink::count_lost);
            if (std::exchange(has_request_, false)) queue_request();
        }
        if (event == Event::head) has_request_ = true;
    }

    void queue_request() {
        HttpMessage& request = requests_.message();
        const auto fits = [&] { return pipeline_bytes_ + queued_bytes(request) <= PIPELINE_BYTES_MAX; };
        if (pipeline_.empty()) drops_payloads_ = false;
        if (!drops_payloads_ && !fits()) drop_payloads();
        if (drops_payloads_) request.drop_payload();
        if (skipped_ > 0 || !fits()) {
            ++skipped_;
            return;
        }
        pipeline_bytes_ += queued_bytes(pipeline_.emplace_back(std::move(request)));
    }

    void drop_payloads() {
        drops_payloads_ = true;
        pipeline_bytes_ = 0;
        for (HttpMessage& request : pipeline_) {
            request.drop_payload();
            pipeline_bytes_ += queued_bytes(request);
        }
    }

    State on_response_event(Event event, ExchangeSink& sink) {
        if (event == Event::gap)
            discard_requests(sink, &ExchangeSink::count_lost);  // their responses may be in the gap
        if (event == Event::head) return on_response_head(sink);
        if (event == Event::end) finish_response(sink);
        return State::parsing;
    }

    State on_response_head(ExchangeSink& sink) {
        const int status = responses_.message().status;
        if (status >= 400 && requests_.in_head() && pipeline_.empty() && skipped_ == 0) {  // rejected before its end
            requests_.abandon();
            has_request_ = true;
        }
        is_paired_ = !pipeline_.empty() || skipped_ > 0 || has_request_;
        const HttpMessage* request = oldest_request();
        const std::string_view method = request != nullptr ? std::string_view(request->method) : "";
        if (status == 101 && responses_.upgrades_to_h2c() && request == &requests_.message()) {
            upgraded_ = make_upgraded_http2_parser(options_, std::move(requests_.message()));
            responses_.message().clear();
            return State::parsing;
        }
        if (status == 101 || (method == "CONNECT" && status / 100 == 2)) {
            finish_response(sink);
            return responses_.upgrades_to_websocket() ? State::opaque : State::switched;
        }
        if (status < 200 || status == 204 || status == 304 || method == "HEAD") responses_.omit_body();
        return State::parsing;
    }

    /// Null if there is none, or if it was skipped.
    HttpMessage* oldest_request() {
        if (!pipeline_.empty()) return &pipeline_.front();
        return skipped_ == 0 && has_request_ ? &requests_.message() : nullptr;
    }

    void finish_response(ExchangeSink& sink) {
        HttpMessage& response = responses_.message();
        if (response.status < 200 && response.status != 101) return;  // the final response follows
        is_busy_ = response.end_ns - last_response_ns_ < BUSY_INTERVAL_NS_MAX;
        last_response_ns_ = response.end_ns;
        const bool is_paired = std::exchange(is_paired_, false);
        HttpMessage* request = is_paired ? oldest_request() : nullptr;
        if (request == nullptr) {
            if (is_paired && skipped_ > 0) --skipped_;
            // Servers send these to a connection that closes or idles without a request, such as a TCP health check.
            if (is_paired)
                sink.count_lost();
            else if (response.status != 400 && response.status != 408)
                sink.count_discarded();
        } else {
            if (!pipeline_.empty()) pipeline_bytes_ -= queued_bytes(*request);
            decode_bodies(*request, response, options_);
            const bool is_grpc_web_error = response.status == 200 && response.apply_grpc_status();
            emit_http_exchange(*request, response, is_grpc_web_error, sink);
            pop_request();
        }
        recycle(response);
    }

    void recycle(HttpMessage& message) const {
        is_busy_&& message.heap_bytes() <= REUSED_BYTES_MAX ? message.reset() : message.clear();
    }

    void pop_request() {
        answered_closing_request_ = pipeline_.empty() && requests_.announces_close();
        if (!pipeline_.empty()) return pipeline_.pop_front();
        // After a final response to `Expect: 100-continue`, the client may omit the body.
        if (requests_.in_body() && requests_.expects_continue()) requests_.abandon();
        recycle(requests_.message());
        has_request_ = false;
    }

    void discard_requests(ExchangeSink& sink, void (ExchangeSink::*count_one)()) {
        for (uint64_t count = pipeline_.size() + skipped_ + (has_request_ ? 1 : 0); count > 0; --count)
            (sink.*count_one)();
        pipeline_.clear();
        pipeline_bytes_ = skipped_ = 0;
        has_request_ = false;
    }

    const ParserOptions options_;
    Http1Reader requests_{Sender::client, options_};
    Http1Reader responses_{Sender::server, options_};
    std::list<HttpMessage> pipeline_;
    size_t pipeline_bytes_ = 0;
    uint64_t skipped_ = 0;
    int64_t last_response_ns_ = 0;
    bool has_request_ = false;
    bool is_busy_ = false;
    bool answered_closing_request_ = false;
    bool drops_payloads_ = false;       // until the pipeline is empty
    bool responses_in_gap_ = false;     // a gap may have hidden responses to pipelined requests
    bool is_paired_ = false;            // a request preceded the current response
    std::unique_ptr<Parser> upgraded_;  // after `Upgrade: h2c`
};

}  // namespace

Match match_http1(std::string_view bytes, Transport transport) {
    if (bytes.size() > 2 && bytes.starts_with("\r\n")) bytes.remove_prefix(2);  // RFC 9112, 2.2
    return transport == Transport::stream ? match_start_line(bytes) : Match::no;
}

std::unique_ptr<Parser> make_http1_parser(const ParserOptions& options) {
    return std::make_unique<Http1Parser>(options);
}

}  // namespace belfry::capture
