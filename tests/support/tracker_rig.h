#pragma once

#include "base/json.h"
#include "base/result.h"
#include "base/utf8.h"
#include "capture/tracker.h"

#include <map>
#include <string>
#include <vector>

#include <arpa/inet.h>

namespace belfry::tests {

/// A captured row by column name. Numbers are in decimal, and a UPID is its PID.
using CapturedRow = std::map<std::string, std::string>;

/// One system call of a conversation.
struct Transfer {
    capture::Sender sender = capture::Sender::client;
    std::string bytes;
    uint64_t missing_bytes = 0;
};
inline Transfer from_client(std::string bytes, uint64_t missing_bytes = 0) {
    return {capture::Sender::client, std::move(bytes), missing_bytes};
}
inline Transfer from_server(std::string bytes, uint64_t missing_bytes = 0) {
    return {capture::Sender::server, std::move(bytes), missing_bytes};
}

inline capture::Endpoint ip_endpoint(const std::string& address, uint16_t port) {
    capture::Endpoint out{.family = AF_INET, .port = port};
    if (address.find(':') != address.npos) out.family = AF_INET6;
    INVARIANT(::inet_pton(out.family, address.c_str(), out.address.data()) == 1, "the test's address is valid");
    return out;
}

/// A tracker that is fed hand-made events. Each event is 1 µs after the previous one.
class TrackerRig : private table::RowSink {
  public:
    explicit TrackerRig(const capture::CaptureConfig& config = {.detail = capture::Detail::values},
                        std::span<const capture::ProtocolSpec> specs = capture::protocols())
        : tracker(config, *this, callbacks(), specs) {}

    /// Continues on another socket, which capture finds already connected.
    void next_socket() { ++socket.socket_id; }

    void signal(capture::SocketEvent::Kind kind) {
        capture::SocketEvent event = socket;
        event.kind = kind;
        event.time_ns = now_ns += 1000;
        tracker.on_event(event);
    }
    void close() { signal(capture::SocketEvent::Kind::close); }

    void play(const Transfer& transfer) {
        capture::SocketEvent event = socket;
        event.time_ns = now_ns += 1000;
        event.sent = transfer.sender == side;
        event.offset = offset(transfer.sender);
        event.bytes = transfer.bytes;
        event.missing_bytes = transfer.missing_bytes;
        lose(transfer);
        tracker.on_event(event);
    }
    /// Plays each transfer in pieces of at most `piece_bytes`.
    void play_all(const std::vector<Transfer>& transfers, size_t piece_bytes = SIZE_MAX) {
        for (const Transfer& transfer : transfers) {
            std::string_view rest = transfer.bytes;
            for (; rest.size() > piece_bytes; rest.remove_prefix(piece_bytes))
                play({transfer.sender, std::string(rest.substr(0, piece_bytes))});
            play({transfer.sender, std::string(rest), transfer.missing_bytes});
        }
    }
    /// The transfer happens, but its event is lost.
    void lose(const Transfer& transfer) { offset(transfer.sender) += transfer.bytes.size() + transfer.missing_bytes; }

    /// Removes and returns the table's rows.
    std::vector<CapturedRow> take(table::TableId table = table::TableId::http_events) {
        tracker.advance(INT64_MAX);
        return std::exchange(rows_[table], {});
    }
    /// Removes the table's rows and returns the values of some columns, as in "GET /a 200; GET /b 404".
    std::string take_text(std::initializer_list<std::string> columns,
                          table::TableId table = table::TableId::http_events) {
        std::string out;
        for (const CapturedRow& row : take(table)) {
            const char* separator = out.empty() ? "" : "; ";
            for (const std::string& column : columns)
                out += std::exchange(separator, " ") + row.at(column);
        }
        return out;
    }

    capture::SocketEvent socket{.socket_id = 1,
                                .upid = table::make_upid(1, 100, 5),
                                .local = ip_endpoint("10.0.0.1", 40000),
                                .remote = ip_endpoint("10.0.0.2", 80)};
    capture::Sender side = capture::Sender::client;  // the observed process
    int64_t now_ns = 1'000'000'000;
    int64_t last_drop_ns = 0;
    std::map<table::TableId, int64_t> losses;
    int failures = 0;
    std::vector<uint64_t> ignored;
    std::vector<std::string> requests;  // from `on_exchange`: "operation host path failed"
    std::map<std::string, std::string> host_names;
    std::string recorded_service;  // every process belongs to "shop"
    std::vector<capture::UnseenTraffic> unseen;
    capture::Tracker tracker;

  private:
    uint64_t& offset(capture::Sender sender) { return offsets_[{socket.socket_id, socket.decrypted, sender}]; }

    capture::TrackerCallbacks callbacks() {
        return {.ignore_data = [this](uint64_t socket_id) { ignored.push_back(socket_id); },
                .on_exchange =
                    [this](const capture::ExchangeSide&, const capture::Exchange& exchange) {
                        failures += exchange.failed ? 1 : 0;
                        if (exchange.operation.empty() || exchange.status_unknown) return;
                        requests.push_back(fmt::format("{} {} {} {}", exchange.operation, exchange.host, exchange.path,
                                                       exchange.failed));
                    },
                .on_dns_answer = [this](auto address, auto name) { host_names[std::string(address)] = name; },
                .last_drop_ns = [this] { return last_drop_ns; },
                .on_unseen_traffic = [this](const auto&, const auto& traffic) { unseen.push_back(traffic); },
                .workload_of =
                    [](const auto&) {
                        return std::make_shared<table::Workload>(table::Workload{.service_name = "host/shop"});
                    },
                .is_recorded =
                    [this](const auto& workload) { return workload.service_name == "host/" + recorded_service; }};
    }

    void note_loss(table::TableId table, int64_t time_ns) override { losses[table] = time_ns; }
    void append(table::TableId table, std::span<const table::Cell> cells) override {
        const table::Relation& relation = table::schema_of(table).relation;
        INVARIANT(cells.size() == relation.size(), "a row has one cell per column");
        CapturedRow& row = rows_[table].emplace_back();
        for (size_t i = 0; i < cells.size(); ++i) {
            const table::Field& field = relation[i];
            if (field.type == table::Type::string) {
                row[field.name] = std::get<std::string_view>(cells[i]);
                INVARIANT(is_utf8(row[field.name]), "captured text is valid UTF-8");
            } else if (field.type == table::Type::uint128) {
                row[field.name] = std::to_string(table::pid_of(std::get<table::Uint128>(cells[i])));
            } else {
                row[field.name] = std::to_string(std::get<int64_t>(cells[i]));
            }
        }
    }

    std::map<std::tuple<uint64_t, bool, capture::Sender>, uint64_t> offsets_;
    std::map<table::TableId, std::vector<CapturedRow>> rows_;
};

}  // namespace belfry::tests
