// Drives the tracker, and every parser directly, with a sequence of socket events. The first byte holds the options.
// Each event is a byte of flags, a byte for the size of a gap, a little-endian 16-bit size and that many bytes.
#include "base/json.h"
#include "base/result.h"
#include "base/utf8.h"
#include "capture/protocol/field_reader.h"
#include "capture/tracker.h"

#include <sys/socket.h>

namespace {

using namespace belfry;
using capture::SocketEvent;

constexpr uint64_t FUZZ_BUDGET_BYTES = 64 << 10;

/// Checks the rows of the tracker. Those of the parsers alone are dropped.
struct CheckedRows final : table::RowSink, capture::ExchangeSink {
    void append(table::TableId table, std::span<const table::Cell> row) override {
        const table::Relation& relation = table::schema_of(table).relation;
        INVARIANT(row.size() == relation.size(), "a row has one cell per column");
        const bool has_whole_json = table == table::TableId::http_events || table == table::TableId::http2_messages ||
                                    table == table::TableId::dns_events || table == table::TableId::tls_events;
        for (size_t i = 0; i < row.size(); ++i) {
            const auto* text = std::get_if<std::string_view>(&row[i]);
            INVARIANT((text != nullptr) == (relation[i].type == table::Type::string), "a cell has its column's type");
            if (text == nullptr) continue;
            INVARIANT(is_utf8(*text), "captured text is valid UTF-8");
            if (has_whole_json && relation[i].pattern == table::Pattern::structured)
                INVARIANT(JsonView::parse(*text).ok(), "a JSON column is valid JSON");
        }
    }
    void emit(const capture::Exchange& /*exchange*/) override {}
    void count_discarded() override {}
};

std::vector<SocketEvent> read_socket_events(capture::FieldReader input, const SocketEvent& socket) {
    std::vector<SocketEvent> events;
    std::array<uint64_t, 4> offsets{};
    while (!input.rest().empty()) {
        SocketEvent& event = events.emplace_back(socket);
        const uint8_t flags = input.u8();
        const uint64_t gap_bytes = input.u8();
        event.time_ns = static_cast<int64_t>(events.size()) * 1'000'000'000;
        event.sent = (flags & 1) != 0;
        event.decrypted = (flags & 2) != 0;
        event.remote.port = flags >> 3 & 1;
        if (flags >= 0xf0) event.kind = static_cast<SocketEvent::Kind>(flags % 5);
        event.bytes = input.bytes(input.le(2));
        uint64_t& offset = offsets[flags & 3];
        ((flags & 4) != 0 ? offset : event.missing_bytes) += gap_bytes;
        event.offset = offset;
        offset += event.bytes.size() + event.missing_bytes;
    }
    return events;
}

void run_parser(const capture::ProtocolSpec& spec,
                const capture::ParserOptions& options,
                std::span<const SocketEvent> events) {
    CheckedRows sink;
    std::unique_ptr<capture::Parser> parser = spec.make(options);
    for (const SocketEvent& event : events) {
        std::ignore = spec.match(event.bytes, options.transport);
        const capture::Sender sender = event.sent ? capture::Sender::client : capture::Sender::server;
        const auto state = parser->feed(sender, {event.bytes, event.missing_bytes, event.time_ns}, sink);
        INVARIANT(parser->memory_bytes() <= capture::PARSER_BYTES_MAX, "a parser's memory is bounded");
        if (state != capture::Parser::State::parsing) parser = spec.make(options);
    }
    parser->close(0, sink);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t size) {
    capture::FieldReader input({reinterpret_cast<const char*>(bytes), size});
    const uint8_t flags = input.u8();
    const capture::ParserOptions options{
        .transport = (flags & 1) != 0 ? capture::Transport::datagram : capture::Transport::stream,
        .body_bytes_max = std::array<size_t, 4>{1024, 0, 7, 16 << 10}[flags >> 1 & 3]};
    const std::vector<SocketEvent> events =
        read_socket_events(input, {.transport = options.transport, .remote = {.family = AF_INET}});

    CheckedRows rows;
    for (const auto& rules :
         {std::vector<capture::ValueRule>(), std::vector<capture::ValueRule>{{.status = "error"}}}) {
        capture::Tracker metadata(
            {.detail = capture::Detail::metadata, .value_rules = rules, .body_bytes_max = options.body_bytes_max},
            rows);
        for (const SocketEvent& event : events)
            metadata.on_event(event);
    }
    int64_t last_drop_ns = 0;
    capture::Tracker tracker({.detail = capture::Detail::values,
                              .buffer_bytes_max = FUZZ_BUDGET_BYTES,
                              .body_bytes_max = options.body_bytes_max},
                             rows, {.last_drop_ns = [&] { return last_drop_ns; }});
    for (const SocketEvent& event : events) {
        tracker.on_event(event);
        if (event.bytes.empty()) tracker.flush(event.time_ns);
        INVARIANT(tracker.stats().memory_bytes <= FUZZ_BUDGET_BYTES, "the tracker stays within its budget");
    }
    tracker.flush(INT64_MAX);
    last_drop_ns = INT64_MAX;
    tracker.flush(INT64_MAX);
    INVARIANT(tracker.stats().connections == 0, "idle connections expire once their close may have been dropped");

    for (const capture::ProtocolSpec& spec : capture::protocols())
        run_parser(spec, options, events);
    return 0;
}
