#include "capture/protocol/mysql.h"

#include "base/bytes.h"
#include "capture/protocol/mysql_response.h"
#include "capture/protocol/mysql_values.h"
#include "capture/protocol/pipelined_parser.h"
#include "capture/protocol/row_text.h"

#include <utility>

// A packet is a 3-byte little-endian length, a sequence number and a payload. Each command restarts the sequence at 0.
// https://mariadb.com/kb/en/clientserver-protocol/

namespace belfry::capture {
namespace {

constexpr size_t MYSQL_ERROR_BYTES_MAX = 600;  // of a packet; the longest message is 512 bytes
constexpr size_t MYSQL_HEADER_BYTES = 4;
constexpr uint64_t MYSQL_PAYLOAD_BYTES_MAX = 0xffffff;        // a payload of this size continues in the next packet
constexpr size_t MYSQL_LOGIN_BYTES_MIN = 32;                  // also the size of the SSL request
constexpr uint64_t MYSQL_CLIENT_COMPRESS = 1 << 5 | 1 << 26;  // zlib or zstd
constexpr uint64_t MYSQL_CLIENT_PROTOCOL_41 = 1 << 9;
constexpr uint64_t MYSQL_CLIENT_SSL = 1 << 11;
/// MariaDB's clients pipeline an execution behind its preparation by using this ID.
constexpr uint32_t MYSQL_LAST_PREPARED = 0xffffffff;
constexpr std::string_view MYSQL_UNKNOWN_STATEMENT = "ERROR 1243:";

/// Whether the payload begins a handshake response or an SSL request.
bool is_mysql_login(std::string_view payload) {
    FieldReader in(payload);
    const uint64_t capabilities = in.le(4);
    in.bytes(5);  // maximum packet size and character set
    const std::string_view filler = in.bytes(19);
    return in.ok() && (capabilities & MYSQL_CLIENT_PROTOCOL_41) != 0 &&
           filler.find_first_not_of('\0') == std::string_view::npos;
}

/// Whether the packet is an error in place of the greeting, such as "Too many connections".
bool is_mysql_refusal(std::string_view payload) {
    FieldReader in(payload);
    const bool is_error = in.u8() == 0xff;
    const uint64_t code = in.le(2);
    return is_error && code >= 1000 && code < 10'000 && in.rest().size() >= 8 && is_printable(in.rest().substr(0, 8));
}

/// Pending requests have their command as `code`, `Secrecy` as `detail`, and their secret parameters as `id`.
class MysqlParser final : public PipelinedParser {
  public:
    explicit MysqlParser(const ParserOptions& options) : PipelinedParser(options, is_statement), options_(options) {}

  private:
    enum Secrecy : uint8_t { none, has_secrets, follows_secret };

    struct Packet {
        uint8_t sequence = 0;
        std::string_view payload;
        uint64_t size = 0;
    };

    [[nodiscard]] FrameHeader measure(Sender sender, std::string_view bytes) const override {
        FieldReader in(bytes);
        const uint64_t size = in.le(3);
        const uint8_t sequence = in.u8();
        if (!in.ok()) return FrameHeader::need_more();
        if (sender == Sender::client) return FrameHeader::of(MYSQL_HEADER_BYTES + size);
        // Within a response the numbers are consecutive, which reveals a capture that began inside a packet.
        const bool in_order = !response_.started() || sequence == next_sequence_;
        return in_order ? FrameHeader::of(MYSQL_HEADER_BYTES + size, MYSQL_ERROR_BYTES_MAX) : FrameHeader::invalid();
    }

    State on_message(Sender sender, const Frame& frame, ExchangeSink& sink) override {
        const Packet packet{static_cast<uint8_t>(frame.bytes[3]), frame.bytes.substr(MYSQL_HEADER_BYTES),
                            frame.size - MYSQL_HEADER_BYTES};
        bool& continues = sender == Sender::client ? request_continues_ : response_continues_;
        const bool continuation = std::exchange(continues, packet.size == MYSQL_PAYLOAD_BYTES_MAX);
        const bool command =
            sender == Sender::client && !continuation && packet.sequence == 0 && !response_.wants_file();
        const uint8_t expected = next_sequence_;
        if (!command || !response_.started()) next_sequence_ = static_cast<uint8_t>(packet.sequence + 1);
        if (continuation) return State::parsing;
        if (command) return on_command(packet, frame, sink);
        if (sender == Sender::client) return logged_in_ ? State::parsing : on_login(packet, frame.first_ns, sink);
        if (!logged_in_ && packet.sequence == 0 && is_mysql_refusal(packet.payload)) {
            enqueue_login("", frame.first_ns, sink);
            return on_response(packet, frame.last_ns, sink);
        }
        // What does not begin a response is a greeting, a trailing EOF or the rest of an earlier response.
        const bool begins = packet.sequence == 1 || (packet.sequence == expected && after_client_packet_) ||
                            (packet.sequence != 0 && is_login_pending());
        after_client_packet_ = false;
        if (!response_.started() && !begins) return State::parsing;
        return on_response(packet, frame.last_ns, sink);
    }

    [[nodiscard]] bool is_login_pending() {
        return !pending_.empty() && static_cast<MysqlCommand>(pending_.front().code) == MysqlCommand::connect;
    }

    State on_login(const Packet& packet, int64_t time_ns, ExchangeSink& sink) {
        if (!is_mysql_login(packet.payload)) return State::parsing;
        FieldReader in(packet.payload);
        const uint64_t capabilities = in.le(4);
        if (packet.size == MYSQL_LOGIN_BYTES_MIN && (capabilities & MYSQL_CLIENT_SSL) != 0) return State::switched;
        logged_in_ = true;
        on_handshake();
        compressed_ = (capabilities & MYSQL_CLIENT_COMPRESS) != 0;
        in.bytes(MYSQL_LOGIN_BYTES_MIN - 4);
        enqueue_login(in.c_string(), time_ns, sink);
        return State::parsing;
    }

    void enqueue_login(std::string_view user, int64_t time_ns, ExchangeSink& sink) {
        enqueue({.start_ns = time_ns,
                 .code = static_cast<int32_t>(MysqlCommand::connect),
                 .operation = "CONNECT",
                 .text = limit_text(user, limit())},
                sink);
    }

    State on_command(const Packet& packet, const Frame& frame, ExchangeSink& sink) {
        FieldReader in(packet.payload);
        const auto command = static_cast<MysqlCommand>(in.u8());
        if (!in.ok() || (command > MysqlCommand::reset_connection && command != MysqlCommand::bulk_execute))
            return State::lost;
        logged_in_ = true;
        const bool truncated = frame.truncated() || request_continues_;
        after_client_packet_ = request_continues_;
        SqlStatement sql = read_arguments(command, in, truncated);
        PendingRequest request{frame.first_ns,
                               sql.secret_parameters.bits,
                               static_cast<int32_t>(command),
                               sql.has_secrets ? has_secrets : none,
                               sql.operation,
                               std::move(sql.text)};
        if (command == MysqlCommand::execute || command == MysqlCommand::bulk_execute)
            request.start_ns -= statements_.take_preparation_ns(in.bytes(4)).value_or(0);
        const bool replication = command == MysqlCommand::binlog_dump || command == MysqlCommand::binlog_dump_gtid;
        if (replication || command == MysqlCommand::quit || command == MysqlCommand::close ||
            command == MysqlCommand::send_long_data)
            report(request, SqlOutcome::no_response, "", frame.last_ns, sink);
        else
            enqueue(std::move(request), sink);
        return State::parsing;
    }

    SqlStatement read_arguments(MysqlCommand command, FieldReader in, bool truncated) {
        switch (command) {
            case MysqlCommand::query:
                query_attributes_ = skip_mysql_query_attributes(in);
                return read_sql_statement(in.rest(), truncated, SqlDialect::mysql, options_);
            case MysqlCommand::prepare: {
                SqlStatement sql = read_sql_statement(in.rest(), truncated, SqlDialect::mysql, options_);
                statements_.put(key_of(MYSQL_LAST_PREPARED), {sql});
                return sql;
            }
            case MysqlCommand::execute:
            case MysqlCommand::bulk_execute: return read_execution(command, in);
            case MysqlCommand::send_long_data:
                in.bytes(4);
                long_data_.add(in.le(2));
                return {};
            case MysqlCommand::close: statements_.erase(in.bytes(4)); return {};
            case MysqlCommand::fetch: {
                const PreparedStatement* statement = statements_.find(in.bytes(4));
                SqlStatement sql = statement != nullptr ? statement->sql : SqlStatement{};
                sql.operation = "FETCH";
                return sql;
            }
            case MysqlCommand::change_user:
                statements_.clear();
                return {.text = limit_text(in.c_string(), limit())};  // the user; the credentials follow
            case MysqlCommand::init_db:
            case MysqlCommand::field_list: return {.text = limit_text(in.c_string(), limit())};
            case MysqlCommand::reset_connection: statements_.clear(); return {};
            default: return {};
        }
    }

    SqlStatement read_execution(MysqlCommand command, FieldReader in) {
        const auto id = static_cast<uint32_t>(in.le(4));
        const MysqlExecuteLayout layout{query_attributes_, std::exchange(long_data_, {})};
        const PreparedStatement* statement = statements_.find_to_execute(key_of(id), SqlDialect::mysql, options_);
        if (statement == nullptr) {
            SqlStatement unknown = statement_prepared_earlier(std::to_string(id), options_);
            unknown.text = ExecutionText(unknown, limit()).finish();
            return unknown;
        }
        // The rows of a bulk execution are not decoded.
        if (command == MysqlCommand::bulk_execute) in.fail();
        MysqlExecution execution = read_mysql_execution(*statement, in, layout, limit());
        SqlStatement sql{.text = std::move(execution.text),
                         .operation = statement->sql.operation,
                         .has_secrets = statement->sql.has_secrets};
        if (!execution.parameter_types.empty() && execution.parameter_types != statement->parameter_types)
            statements_.put(key_of(id),
                            {statement->sql, std::move(execution.parameter_types), statement->preparation_ns});
        return sql;
    }

    /// After an overflow, commands are discarded until the server has answered all of them.
    void enqueue(PendingRequest request, ExchangeSink& sink) {
        if (may_follow_secret(request.detail == has_secrets) && request.detail == none) request.detail = follows_secret;
        shorten_for_backlog(request.text, pending_);
        if (discarded_ == 0 && pending_.push(std::move(request))) return;
        ++discarded_;
        sink.count_lost();
    }

    State on_response(const Packet& packet, int64_t time_ns, ExchangeSink& sink) {
        if (pending_.empty()) {
            if (discarded_ > 0) --discarded_;
            return State::parsing;
        }
        const auto command = static_cast<MysqlCommand>(pending_.front().code);
        if (!response_.add(packet.payload, packet.size, {command, pending_.front().detail != none, limit()}))
            return State::parsing;
        const MysqlResponse response = std::exchange(response_, {});
        PendingRequest request = pending_.pop();
        // An execution that was pipelined behind a failed preparation never ran. The preparation has the real error.
        if (std::exchange(has_failed_prepare_, command == MysqlCommand::prepare && response.failed()) &&
            response.failed() && response.text().starts_with(MYSQL_UNKNOWN_STATEMENT))
            return State::parsing;
        if (command == MysqlCommand::connect && !response.failed())
            return compressed_ ? State::switched : State::parsing;
        if (command == MysqlCommand::prepare && !response.failed()) {
            remember(request, response, time_ns);
            request.operation = {};
        }
        report(request, response.failed() ? SqlOutcome::error : SqlOutcome::ok, response.text(), time_ns, sink);
        return State::parsing;
    }

    void remember(const PendingRequest& request, const MysqlResponse& response, int64_t end_ns) {
        PreparedStatement statement{
            {request.text, request.operation, response.parameter_count(), {request.id}, request.detail == has_secrets}};
        const PreparedStatement* last = statements_.find(key_of(MYSQL_LAST_PREPARED));
        if (last != nullptr && last->sql.text == request.text) {
            statement.parameter_types = last->parameter_types;
            statement.sql.is_unexamined = last->sql.is_unexamined;
        }
        if (last == nullptr || last->preparation_ns) statement.preparation_ns = end_ns - request.start_ns;
        statements_.put(key_of(response.statement_id()), std::move(statement));
    }

    void report_skipped(int64_t end_ns, ExchangeSink& sink) override {
        while (!pending_.empty()) {
            response_.truncate();
            report(pending_.pop(), SqlOutcome::unknown, response_.text(), end_ns, sink);
            response_ = {};
        }
        discarded_ = 0;
        response_continues_ = false;
    }

    void report_unanswered(int64_t end_ns, ExchangeSink& sink) override {
        // A client may close when it is asked for a password.
        constexpr std::string_view exempt[] = {"CONNECT"};
        while (const auto request = pending_.pop_unanswered(std::span(exempt).first(response_.started() ? 1 : 0), sink))
            report(*request, SqlOutcome::error, UNANSWERED_TEXT, end_ns, sink);
    }

    void on_end(ExchangeSink& sink) override { pending_.discard_all(sink); }

    [[nodiscard]] size_t state_bytes() const override {
        return sizeof(*this) + pending_.memory_bytes() + statements_.memory_bytes() + response_.text().capacity();
    }
    [[nodiscard]] size_t limit() const { return row_text_limit(options_); }

    static void report(
        const PendingRequest& request, SqlOutcome outcome, std::string_view text, int64_t end_ns, ExchangeSink& sink) {
        emit_row(
            sink, table::TableId::mysql_events, request,
            {end_ns, outcome == SqlOutcome::error, outcome == SqlOutcome::unknown},
            {int64_t{request.code}, request.text, static_cast<int64_t>(outcome), text, queue_time_ns(request, end_ns)});
    }
    static bool is_statement(int32_t code) {
        using enum MysqlCommand;
        const auto command = static_cast<MysqlCommand>(code);
        return command == query || command == execute || command == bulk_execute || command == fetch;
    }
    static std::string key_of(uint32_t id) {
        std::string key;
        put_le(key, id);
        return key;
    }

    ParserOptions options_;
    PreparedStatements statements_;
    MysqlResponse response_;
    PositionSet long_data_;
    uint64_t discarded_ = 0;
    uint8_t next_sequence_ = 0;
    bool after_client_packet_ = false;  // the response follows a command of several packets
    bool request_continues_ = false;
    bool response_continues_ = false;
    bool has_failed_prepare_ = false;  // the last command
    bool logged_in_ = false;
    bool compressed_ = false;
    bool query_attributes_ = false;
};

/// `in` stands after the protocol version.
Match match_mysql_greeting(FieldReader in) {
    constexpr size_t version_bytes_max = 100;
    const std::string_view version = in.c_string();
    if (!is_printable(version) || version.size() > version_bytes_max) return Match::no;
    in.bytes(12);  // connection ID and the first part of the nonce
    const uint8_t filler = in.u8();
    if (!in.ok()) return Match::need_more;
    const bool numbered = version.size() >= 3 && version[0] >= '1' && version[0] <= '9' && version.find('.') <= 2;
    return numbered && filler == 0 ? Match::from_server : Match::no;
}

Match match_mysql_command(FieldReader in, uint64_t size) {
    constexpr uint8_t protocol_version = 10;
    const uint8_t first = in.u8();
    if (first == protocol_version) return match_mysql_greeting(in);
    const auto command = static_cast<MysqlCommand>(first);
    if (command == MysqlCommand::execute) {
        const uint64_t id = in.le(4);
        const uint8_t flags = in.u8();
        const uint64_t iterations = in.le(4);
        if (!in.ok()) return Match::need_more;
        return id != 0 && flags < 16 && iterations == 1 ? Match::from_client : Match::no;
    }
    if (command != MysqlCommand::query && command != MysqlCommand::prepare) return Match::no;
    if (in.rest() == std::string_view("\0", 1)) return Match::need_more;
    const bool whole = in.rest().size() + 1 == size;
    if (command == MysqlCommand::query) skip_mysql_query_attributes(in);
    // A statement of one keyword has no byte after it.
    return whole && in.rest().size() < 16 ? match_sql_text(std::string(in.rest()) + ' ') : match_sql_text(in.rest());
}

}  // namespace

Match match_mysql(std::string_view bytes, Transport transport) {
    if (transport != Transport::stream) return Match::no;
    FieldReader in(bytes);
    const uint64_t size = in.le(3);
    const uint8_t sequence = in.u8();
    if (!in.ok()) return Match::need_more;
    if (size == 0 || sequence > 2) return Match::no;
    const std::string_view payload = in.bytes(size);
    if (sequence > 0) {
        // The plaintext of a TLS connection begins with the handshake response.
        constexpr uint64_t login_bytes_max = 8192;
        if (size < MYSQL_LOGIN_BYTES_MIN || size > login_bytes_max) return Match::no;
        if (payload.size() < MYSQL_LOGIN_BYTES_MIN) return Match::need_more;
        return is_mysql_login(payload) ? Match::from_client : Match::no;
    }
    if (payload.empty()) return Match::need_more;
    if (payload.front() == '\xff' && size <= MYSQL_ERROR_BYTES_MAX)
        return !in.ok() ? Match::need_more : is_mysql_refusal(payload) ? Match::from_server : Match::no;
    const Match match = match_mysql_command(FieldReader(payload), size);
    return match == Match::need_more && in.ok() ? Match::no : match;
}

std::unique_ptr<Parser> make_mysql_parser(const ParserOptions& options) {
    return std::make_unique<MysqlParser>(options);
}

}  // namespace belfry::capture
