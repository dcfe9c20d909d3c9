#include "capture/protocol/mux.h"

#include "capture/protocol/field_reader.h"
#include "capture/protocol/framer.h"
#include "capture/protocol/row_text.h"

// A message is a 4-byte size, a signed type byte, a 3-byte tag and a body. A reply has the negated type and the tag of
// its request. The tag's high bit says that more fragments follow.

namespace belfry::capture {
namespace {

enum class MuxType : int8_t {
    request = 1,
    dispatch = 2,
    drain = 64,
    ping = 65,
    discarded = 66,
    lease = 67,
    init = 68,
    old_error = 127,  // a client also sends it, to learn whether the server supports `init`
    old_discarded = -62,
    error = -128,
};

constexpr uint64_t MUX_MESSAGE_BYTES_MAX = 128 << 20;
constexpr uint64_t MUX_MORE_FRAGMENTS = 1 << 23;

bool is_mux_type(int64_t type) {
    const int64_t request = type < 0 ? -type : type;
    return request == 1 || request == 2 || (request >= 64 && request <= 68) || type == 127 || type == -62 ||
           type == -128;
}

/// Pending requests have their type as `code`.
class MuxParser final : public FramedParser {
    [[nodiscard]] FrameHeader measure(Sender /*sender*/, std::string_view bytes) const override {
        constexpr size_t keep_bytes = 9;  // up to the status of a reply
        FieldReader in(bytes);
        const uint64_t size = in.be(4);
        const int64_t type = in.signed_be(1);
        in.bytes(3);
        if (!in.ok()) return FrameHeader::need_more();
        const bool valid = size >= 4 && size <= MUX_MESSAGE_BYTES_MAX && is_mux_type(type);
        return valid ? FrameHeader::of(4 + size, keep_bytes) : FrameHeader::invalid();
    }

    State on_frame(Sender sender, const Frame& frame, ExchangeSink& sink) override {
        FieldReader in(frame.bytes.substr(4));
        const auto type = static_cast<MuxType>(in.signed_be(1));
        const uint64_t tag = in.be(3);
        const bool more = (tag & MUX_MORE_FRAGMENTS) != 0;
        const bool is_request = type == MuxType::old_error
                                    ? sender == Sender::client
                                    : static_cast<int8_t>(type) > 0 || type == MuxType::old_discarded;
        // Each side has its own tags.
        const uint64_t id = 2 * (tag & ~MUX_MORE_FRAGMENTS) + (is_request == (sender == Sender::client) ? 1 : 0);
        if (is_request)
            on_request(type, id, more, frame, sink);
        else
            on_reply(type, id, more, in.u8(), frame.last_ns, sink);
        return State::parsing;
    }

    void on_request(MuxType type, uint64_t id, bool more, const Frame& frame, ExchangeSink& sink) {
        const std::string_view operation = type == MuxType::dispatch  ? "Tdispatch"
                                           : type == MuxType::request ? "Treq"
                                                                      : "";
        PendingRequest request{frame.first_ns, id, static_cast<int32_t>(type), more ? SENDING : SENT, operation};
        // Tag 0 marks a message without a reply.
        if (id < 2) return report(request, {frame.last_ns}, sink);
        if (const PendingRequest* first = pending_.find(id); first != nullptr && first->detail == SENDING) {
            request.start_ns = first->start_ns;
            (void)pending_.take(id);
        }
        pending_.insert(std::move(request), sink);
    }

    void on_reply(MuxType type, uint64_t id, bool more, uint8_t status, int64_t end_ns, ExchangeSink& sink) {
        std::optional<PendingRequest> request = pending_.take(id);
        if (!request) return more ? void() : sink.count_discarded();
        if (request->detail < SUCCEEDING) {
            // The first fragment of a reply to a call begins with 0 for success.
            const bool answers =
                static_cast<int32_t>(type) == -request->code || type == static_cast<MuxType>(request->code);
            request->detail = answers && (status == 0 || request->operation.empty()) ? SUCCEEDING : FAILING;
        }
        if (more)
            pending_.insert(std::move(*request), sink);
        else
            report(*request, {end_ns, request->detail == FAILING}, sink);
    }

    static void report(const PendingRequest& request, RowOutcome outcome, ExchangeSink& sink) {
        emit_row(sink, table::TableId::mux_events, request, outcome, {int64_t{request.code}});
    }

    void on_socket_closed(int64_t end_ns, ExchangeSink& sink) override {
        while (const auto request = pending_.pop_unanswered({}, sink))
            report(*request, {end_ns, true}, sink);
    }

    void on_end(ExchangeSink& sink) override { pending_.discard_all(sink); }
    [[nodiscard]] size_t state_bytes() const override { return sizeof(*this) + pending_.memory_bytes(); }

    // The values of `detail`: how far the fragments have come.
    static constexpr int32_t SENDING = 0;
    static constexpr int32_t SENT = 1;
    static constexpr int32_t SUCCEEDING = 2;
    static constexpr int32_t FAILING = 3;

    PendingRequests pending_;
};

/// A dispatch begins with its contexts, whose keys are like "com.twitter.finagle.Retries", and its destination.
Match match_mux_dispatch(FieldReader in) {
    constexpr uint64_t contexts_max = 64;
    constexpr uint64_t key_bytes_max = 256;
    const uint64_t contexts = in.be(2);
    const uint64_t size = in.be(2);
    if (contexts > contexts_max || size > key_bytes_max || (in.ok() && size < 4)) return Match::no;
    const std::string_view text = in.bytes(size);
    if (!is_printable(text)) return Match::no;
    if (!in.ok()) return Match::need_more;
    return (contexts == 0 ? text[0] == '/' : text.find('.') != std::string_view::npos) ? Match::from_client : Match::no;
}

}  // namespace

Match match_mux(std::string_view bytes, Transport transport) {
    if (transport != Transport::stream) return Match::no;
    FieldReader in(bytes);
    const uint64_t size = in.be(4);
    if (in.ok() && (size < 8 || size > MUX_MESSAGE_BYTES_MAX)) return Match::no;
    const auto type = static_cast<MuxType>(in.signed_be(1));
    const uint64_t tag = in.be(3);
    if (!in.ok()) return Match::need_more;
    if (tag == 0) return Match::no;
    if (type == MuxType::old_error) return match_prefix(in.rest(), "tinit check", Match::from_client);
    // Version 1 and the length of the first header's name.
    if (type == MuxType::init && tag == 1) return match_prefix(in.rest(), {"\0\1\0\0\0", 5}, Match::from_client);
    return type == MuxType::dispatch ? match_mux_dispatch(in) : Match::no;
}

std::unique_ptr<Parser> make_mux_parser(const ParserOptions& /*options*/) {
    return std::make_unique<MuxParser>();
}

}  // namespace belfry::capture
