#include "capture/protocol/dns.h"

#include "base/ascii.h"
#include "capture/protocol/dns_message.h"
#include "capture/protocol/field_reader.h"
#include "capture/protocol/framer.h"
#include "capture/protocol/pending_requests.h"

#include <algorithm>

namespace belfry::capture {
namespace {

constexpr size_t LENGTH_PREFIX_BYTES = 2;  // over TCP
constexpr size_t QUESTION_BYTES_MIN = 5;
constexpr size_t QUESTION_BYTES_MAX = 260;
constexpr int RECORDS_MAX = 1024;  // of a plausible response
constexpr int RCODE_NAME_ERROR = 3;
constexpr int RCODE_BAD_COOKIE = 23;  // the client retries with the server's cookie
constexpr int OPCODE_NOTIFY = 4;
constexpr int OPCODE_UPDATE = 5;
constexpr int64_t TIMEOUT_NS = 10'000'000'000;
/// A resolver that closes its socket sooner has not timed out: it was canceled, or another server has answered.
constexpr int64_t TIMEOUT_AT_CLOSE_NS = 500'000'000;
constexpr std::string_view DNS_TIMEOUT_JSON = R"({"rcode":-1,"error":"timeout"})";
constexpr std::string_view DNS_CLOSED_JSON = R"({"rcode":-1,"error":"closed"})";
constexpr std::string_view DNS_UNREACHABLE_JSON = R"({"rcode":-1,"error":"unreachable"})";

/// Multicast DNS and LLMNR queries are answered by another peer than they were sent to, or by none.
bool is_link_local(const DnsHeader& header, const DnsQuestion& question) {
    constexpr uint16_t RECURSION_DESIRED = 0x0100;
    return (header.flags & RECURSION_DESIRED) == 0 &&
           (header.id == 0 || question.name.ends_with(".local") || question.name.find('.') == std::string::npos);
}

std::string_view dns_operation(const DnsHeader& header, const DnsQuestion& question) {
    return header.opcode() == OPCODE_NOTIFY   ? "NOTIFY"
           : header.opcode() == OPCODE_UPDATE ? "UPDATE"
                                              : dns_type_name(question.type);
}

bool is_plausible(const DnsHeader& header) {
    constexpr uint16_t RESERVED_FLAG = 0x0040;
    constexpr int RCODE_MAX = 10;
    if (header.opcode() != 0 && header.opcode() != OPCODE_NOTIFY && header.opcode() != OPCODE_UPDATE) return false;
    if ((header.flags & RESERVED_FLAG) != 0 || header.questions != 1) return false;
    if (!header.is_response() && header.opcode() == 0)
        return header.rcode() == 0 && header.answers == 0 && header.authorities <= 1 && header.additionals <= 2;
    return header.rcode() <= RCODE_MAX && header.answers + header.authorities + header.additionals <= RECORDS_MAX;
}

bool is_plausible(const DnsQuestion& question) {
    const int record_class = question.record_class & 0x7fff;  // multicast DNS uses the top bit
    const auto is_visible = [](unsigned char c) { return c >= ' '; };
    return question.type != 0 && (record_class == 1 || record_class == 3 || record_class == 255) &&
           std::all_of(question.name.begin(), question.name.end(), is_visible);
}

/// `size`: of the whole message, of which `message` is the beginning.
Match match_message(std::string_view message, size_t size) {
    if (size < DnsHeader::BYTES + QUESTION_BYTES_MIN) return Match::no;
    if (message.size() < DnsHeader::BYTES) return Match::need_more;
    const DnsHeader header = DnsHeader::parse(message);
    if (!is_plausible(header)) return Match::no;
    const std::optional<DnsQuestion> question = DnsQuestion::parse(message);
    if (!question)
        return message.size() < std::min(size, DnsHeader::BYTES + QUESTION_BYTES_MAX) ? Match::need_more : Match::no;
    if (!is_plausible(*question)) return Match::no;
    if (header.opcode() != 0 && dns_type_name(question->type) != "SOA") return Match::no;
    return header.is_response() ? Match::from_server : Match::from_client;
}

/// Pairs queries and responses by ID and question.
class DnsParser final : public Parser, private FrameFormat {
  public:
    explicit DnsParser(Transport transport) : transport_(transport) {}

    State feed(Sender sender, const Chunk& chunk, ExchangeSink& sink) override {
        if (transport_ == Transport::datagram) {
            const bool fits =
                on_message(sender, {.bytes = chunk.bytes, .first_ns = chunk.time_ns, .last_ns = chunk.time_ns}, sink);
            return fits ? State::parsing : State::lost;
        }
        Chunk rest = chunk;
        for (Frame frame;;) {
            const Framer::Step step = (sender == Sender::client ? queries_ : responses_).next(*this, rest, frame);
            if (step == Framer::Step::need_more) return State::parsing;
            if (step != Framer::Step::frame) return State::lost;
            frame.bytes.remove_prefix(LENGTH_PREFIX_BYTES);
            if (!on_message(sender, frame, sink)) return State::lost;
        }
    }

    void fail_unanswered(const SocketClose& socket_close, ExchangeSink& sink) override {
        fail_pending(DNS_TIMEOUT_JSON, TIMEOUT_AT_CLOSE_NS, socket_close.time_ns, sink);
        if (transport_ == Transport::stream) fail_pending(DNS_CLOSED_JSON, 0, socket_close.time_ns, sink);
    }

    void expire(int64_t now_ns, ExchangeSink& sink) override {
        fail_pending(DNS_TIMEOUT_JSON, TIMEOUT_NS, now_ns, sink);
    }

    void fail_unreachable(int64_t time_ns, ExchangeSink& sink) override {
        fail_pending(DNS_UNREACHABLE_JSON, 0, time_ns, sink);
    }

    void close(int64_t /*time_ns*/, ExchangeSink& sink) override { pending_.discard_all(sink); }

    [[nodiscard]] size_t memory_bytes() const override {
        return sizeof *this + queries_.memory_bytes() + responses_.memory_bytes() + pending_.memory_bytes();
    }

  private:
    [[nodiscard]] FrameHeader measure(Sender /*sender*/, std::string_view bytes) const override {
        if (bytes.size() < LENGTH_PREFIX_BYTES) return FrameHeader::need_more();
        const uint64_t size = FieldReader(bytes).be(LENGTH_PREFIX_BYTES);
        return size < DnsHeader::BYTES ? FrameHeader::invalid() : FrameHeader::of(LENGTH_PREFIX_BYTES + size);
    }

    /// False if the message contradicts the roles.
    bool on_message(Sender sender, const Frame& frame, ExchangeSink& sink) {
        const DnsHeader header = DnsHeader::parse(frame.bytes);
        const std::optional<DnsQuestion> question =
            header.questions > 0 ? DnsQuestion::parse(frame.bytes) : std::nullopt;
        if (question && header.is_response() != (sender == Sender::server)) return false;
        if (sender == Sender::server) {
            on_response(header, question, frame, sink);
        } else if (!question) {
            sink.count_discarded();
        } else {
            const std::string_view query = frame.bytes.substr(0, question->end);
            const PendingRequest* earlier = pending_.find(header.id);
            // The latency of a retransmitted query counts from its first attempt.
            if (earlier == nullptr || earlier->text != query)
                pending_.insert({.start_ns = frame.first_ns, .id = header.id, .text = std::string(query)}, sink);
        }
        return true;
    }

    void on_response(DnsHeader header,
                     const std::optional<DnsQuestion>& echoed,
                     const Frame& frame,
                     ExchangeSink& sink) {
        const PendingRequest* query = pending_.find(header.id);
        if (query == nullptr && header.id == transfer_id_) return;
        const std::optional<DnsQuestion> asked = query != nullptr ? DnsQuestion::parse(query->text) : std::nullopt;
        // An error response may omit the question.
        const bool fits =
            asked && (echoed ? echoed->type == asked->type && equals_ignoring_case(echoed->name, asked->name)
                             : header.questions == 0 && header.is_response());
        if (!fits && !echoed) std::ignore = pending_.take(header.id);  // unreadable, but not a timeout
        if (!fits) return sink.count_discarded();
        if (dns_type_name(asked->type).ends_with("XFR")) transfer_id_ = header.id;
        header.extended_rcode = dns_extended_rcode(frame.bytes, header, echoed ? echoed->end : DnsHeader::BYTES);

        const std::string texts[] = {
            DnsHeader::parse(query->text).json(), asked->json(), header.json(),
            dns_answers_json(frame.bytes, echoed.value_or(DnsQuestion{.name = asked->name, .end = DnsHeader::BYTES}),
                             sink)};
        const table::Cell cells[] = {std::string_view(texts[0]), std::string_view(texts[1]), std::string_view(texts[2]),
                                     std::string_view(texts[3])};
        sink.emit({.table = table::TableId::dns_events,
                   .start_ns = query->start_ns,
                   .end_ns = frame.last_ns,
                   .cells = cells,
                   .operation = dns_operation(header, *asked),
                   .failed = header.rcode() != 0 && header.rcode() != RCODE_NAME_ERROR &&
                             header.rcode() != RCODE_BAD_COOKIE});
        std::ignore = pending_.take(header.id);
    }

    void fail_pending(std::string_view error_json, int64_t age_ns_min, int64_t now_ns, ExchangeSink& sink) {
        while (!pending_.empty() && now_ns - pending_.front().start_ns >= age_ns_min) {
            const PendingRequest query = pending_.pop();
            const DnsHeader header = DnsHeader::parse(query.text);
            const std::optional<DnsQuestion> asked = DnsQuestion::parse(query.text);
            if (!asked || is_link_local(header, *asked) || sink.dropped_events_since(query.start_ns)) {
                sink.count_discarded();
                continue;
            }
            const std::string texts[] = {header.json(), asked->json()};
            const table::Cell cells[] = {std::string_view(texts[0]), std::string_view(texts[1]), error_json,
                                         std::string_view(R"({"answers":[]})")};
            sink.emit({.table = table::TableId::dns_events,
                       .start_ns = query.start_ns,
                       .end_ns = now_ns,
                       .cells = cells,
                       .operation = dns_operation(header, *asked),
                       .failed = true});
        }
    }

    const Transport transport_;
    Framer queries_{Sender::client};
    Framer responses_{Sender::server};
    PendingRequests pending_;
    std::optional<uint16_t> transfer_id_;  // of a zone transfer, whose response can have further messages
};

}  // namespace

Match match_dns(std::string_view bytes, Transport transport) {
    if (transport == Transport::datagram) return match_message(bytes, bytes.size());
    if (bytes.size() < LENGTH_PREFIX_BYTES) return Match::need_more;
    const size_t size = FieldReader(bytes).be(LENGTH_PREFIX_BYTES);
    return match_message(bytes.substr(LENGTH_PREFIX_BYTES, size), size);
}

std::unique_ptr<Parser> make_dns_parser(const ParserOptions& options) {
    return std::make_unique<DnsParser>(options.transport);
}

}  // namespace belfry::capture
