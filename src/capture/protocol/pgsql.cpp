#include "capture/protocol/pgsql.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "capture/protocol/pgsql_values.h"
#include "capture/protocol/pipelined_parser.h"
#include "capture/protocol/row_text.h"

#include <optional>
#include <utility>

// A message is a type byte, a 4-byte length that includes itself, and a body. The first message of a client has no
// type byte. https://www.postgresql.org/docs/current/protocol.html

namespace belfry::capture {
namespace {

constexpr uint64_t PGSQL_MESSAGE_BYTES_MAX = 1 << 30;  // the server's own limits
constexpr uint64_t PGSQL_STARTUP_BYTES_MAX = 10'000;
constexpr size_t PGSQL_NAME_BYTES_MAX = 63;
constexpr size_t PGSQL_TYPED_PARAMETERS_MAX = 256;
constexpr size_t PGSQL_HEADER_BYTES = 5;
constexpr uint64_t PGSQL_SSL_REQUEST = 80877103;
constexpr uint64_t PGSQL_GSS_REQUEST = 80877104;
constexpr std::string_view PGSQL_CLIENT_TYPES = "QPBEDCSHXFdcfp";
constexpr std::string_view PGSQL_SERVER_TYPES = "DCZT123ntEINSKRAsGHWdcVv";

bool is_pgsql_version(uint64_t code) {
    return code >> 16 == 3 && (code & 0xffff) < 16;
}

/// Pending requests have their message type as `code` (0 for the startup message), and `has_secrets` as `detail`.
/// A Parse has `id_of` its name as `id`, and an Execute has 1 if it continues a suspended portal.
class PgsqlParser final : public PipelinedParser {
  public:
    explicit PgsqlParser(const ParserOptions& options)
        : PipelinedParser(options, is_statement), options_(options), response_(options) {}

  private:
    [[nodiscard]] FrameHeader measure(Sender sender, std::string_view bytes) const override {
        const bool client = sender == Sender::client;
        if (!client && encryption_requested_ && bytes[0] != 'E') return FrameHeader::of(1);
        const bool startup = client && bytes[0] == 0;
        if (!startup && (client ? PGSQL_CLIENT_TYPES : PGSQL_SERVER_TYPES).find(bytes[0]) == std::string_view::npos)
            return FrameHeader::invalid();
        FieldReader in(bytes.substr(startup ? 0 : 1));
        const uint64_t length = in.be(4);
        if (!in.ok()) return FrameHeader::need_more();
        if (startup)
            return length < 8 || length > PGSQL_STARTUP_BYTES_MAX ? FrameHeader::invalid() : FrameHeader::of(length);
        if (length < 4 || length > PGSQL_MESSAGE_BYTES_MAX) return FrameHeader::invalid();
        // COPY data, passwords and SASL messages are never kept.
        const bool skipped =
            bytes[0] == 'd' || bytes[0] == 'p' || (!client && bytes[0] == 'D' && !response_.wants_rows());
        return FrameHeader::of(1 + length, skipped ? PGSQL_HEADER_BYTES : FRAME_BYTES_MAX);
    }

    State on_message(Sender sender, const Frame& frame, ExchangeSink& sink) override {
        const char type = frame.bytes[0];
        awaits_server_ = sender == Sender::client && type != 'X';
        if (sender == Sender::client && type == 0) {
            on_startup(frame, sink);
            return State::parsing;
        }
        if (sender == Sender::server) encryption_requested_ = false;
        if (frame.size == 1) return type == 'N' ? State::parsing : State::switched;
        const FieldReader body(frame.bytes.substr(PGSQL_HEADER_BYTES));
        if (sender == Sender::client)
            on_request(type, body, frame.first_ns, sink);
        else
            on_response(type, body, frame.last_ns, sink);
        return State::parsing;
    }

    void on_startup(const Frame& frame, ExchangeSink& sink) {
        FieldReader in(frame.bytes.substr(4));
        const uint64_t code = in.be(4);
        encryption_requested_ = code == PGSQL_SSL_REQUEST || code == PGSQL_GSS_REQUEST;
        startup_ns_ = frame.first_ns;
        if (!is_pgsql_version(code)) return;
        on_handshake();
        has_secret_definition_ = false;
        std::string text;
        for (std::string_view name = in.c_string(); !name.empty(); name = in.c_string()) {
            const std::string_view value = in.c_string();
            if (name == "user" || name == "database")
                text.append(text.empty() ? "" : " ").append(name).append("=").append(value);
        }
        enqueue({.start_ns = frame.first_ns, .operation = "CONNECT", .text = limit_text(text, limit())}, sink);
    }

    void on_request(char type, FieldReader in, int64_t time_ns, ExchangeSink& sink) {
        switch (type) {
            case 'Q': return enqueue(request_of(type, read_statement(in), time_ns), sink);
            case 'P': return on_parse(in, time_ns, sink);
            case 'B': return on_bind(in, time_ns);
            case 'D': return on_describe(in, time_ns, sink);
            case 'E': return on_execute(in.c_string(), time_ns, sink);
            case 'S':
            case 'F': return enqueue({.start_ns = time_ns, .code = type, .detail = sync_has_secrets()}, sink);
            case 'C': {
                const char kind = static_cast<char>(in.u8());
                return statements_.erase(key_of(kind, in.c_string()));
            }
            default: return;  // the other messages get no row, and their errors belong to the next Execute or Sync
        }
    }

    void on_parse(FieldReader in, int64_t time_ns, ExchangeSink& sink) {
        const std::string_view name = in.c_string();
        PreparedStatement statement{read_statement(in)};
        statement.parameter_types = read_parameter_types(in);
        PendingRequest request = request_of('P', statement.sql, time_ns);
        request.id = id_of(name);
        enqueue(std::move(request), sink);
        // asyncpg parses an unnamed statement again when it executes it.
        const std::string key = key_of('S', name);
        if (const PreparedStatement* old = statements_.find(key); old != nullptr && old->sql.text == statement.sql.text)
            statement.preparation_ns = old->preparation_ns.value_or(0);
        statements_.put(key, std::move(statement));
    }

    /// The request has the statement's key as `text` and a hash of its SQL as `id`, because the name can be reused.
    void on_describe(FieldReader in, int64_t time_ns, ExchangeSink& sink) {
        if (in.u8() != 'S') return;
        std::string key = key_of('S', in.c_string());
        const PreparedStatement* statement = statements_.find(key);
        const uint64_t id = statement != nullptr ? hash64(statement->sql.text, 0) : 0;
        enqueue({.start_ns = time_ns, .id = id, .code = 'D', .text = std::move(key)}, sink);
    }

    /// Clients such as asyncpg and pgx leave the parameter types to the server, which reports them here.
    void on_parameter_description(FieldReader in) {
        const PendingRequest request = pending_.pop();
        const PreparedStatement* statement = statements_.find(request.text);
        if (statement != nullptr && hash64(statement->sql.text, 0) == request.id)
            statements_.put(request.text, {statement->sql, read_parameter_types(in), statement->preparation_ns});
    }

    void on_bind(FieldReader in, int64_t time_ns) {
        const std::string_view portal = in.c_string();
        const std::string_view name = in.c_string();
        const std::string key = key_of('S', name);
        const PreparedStatement* statement =
            in.ok() ? statements_.find_to_execute(key, SqlDialect::pgsql, options_) : nullptr;
        PreparedStatement unknown;
        if (statement == nullptr) {
            unknown.sql = statement_prepared_earlier(name, options_);
            statement = &unknown;
        }
        SqlStatement bound{.text = options_.keeps_values() ? pgsql_execution_text(*statement, in, limit())
                                                           : ExecutionText(statement->sql, limit()).finish(),
                           .operation = statement->sql.operation,
                           .has_secrets = statement->sql.has_secrets || !options_.keeps_values()};
        bind_ns_ = time_ns;
        statements_.put(key_of('P', portal), {std::move(bound), {}, statements_.take_preparation_ns(key).value_or(0)});
    }

    void on_execute(std::string_view portal, int64_t time_ns, ExchangeSink& sink) {
        const int64_t start_ns = std::exchange(bind_ns_, std::nullopt).value_or(time_ns);
        const std::string key = key_of('P', portal);
        if (const PreparedStatement* bound = statements_.find(key)) {
            const std::optional<int64_t> preparation_ns = statements_.take_preparation_ns(key);
            PendingRequest request = request_of('E', bound->sql, start_ns - preparation_ns.value_or(0));
            if (!preparation_ns) {
                request.id = 1;
                request.operation = "FETCH";
            }
            return enqueue(std::move(request), sink);
        }
        SqlStatement unknown = statement_prepared_earlier(portal, options_);
        unknown.text = ExecutionText(unknown, limit()).finish();
        enqueue(request_of('E', std::move(unknown), start_ns), sink);
    }

    /// After an overflow, requests are discarded up to a point at which the server has answered all of them.
    void enqueue(PendingRequest request, ExchangeSink& sink) {
        const int32_t type = request.code;
        if (is_statement(type) && may_follow_secret(request.detail != 0)) request.detail = 1;
        const bool overflowed = discarded_batches_ > 0 || discarding_batch_;
        shorten_for_backlog(request.text, pending_);
        if (!overflowed && pending_.push(std::move(request))) return;
        if (is_statement(type)) sink.count_lost();
        discarding_batch_ = !ends_batch(type);
        if (ends_batch(type)) ++discarded_batches_;
    }

    void on_response(char type, FieldReader in, int64_t time_ns, ExchangeSink& sink) {
        if (type == 'Z') return on_ready(time_ns, sink);
        // An error ends a Describe too, and belongs to the next Execute or Sync.
        while (type == 'E' && !pending_.empty() && pending_.front().code == 'D')
            pending_.pop();
        if (pending_.empty() || aborted_) return;
        const int32_t waiting = pending_.front().code;
        const bool has_secrets = pending_.front().detail != 0;
        switch (type) {
            case 'T':
                if (!has_secrets && is_statement(waiting)) response_.add_columns(in);
                return;
            case 'D': return response_.add_row(in);
            case 't':
                if (waiting == 'D') on_parameter_description(in);
                return;
            case '1':
                if (waiting == 'P') on_parsed(time_ns, sink);
                return;
            case 'C': return on_complete(in.c_string(), time_ns, sink);
            case 'I': return on_complete("EMPTY QUERY", time_ns, sink);
            case 's': return on_complete("PORTAL SUSPENDED", time_ns, sink);
            case 'G':
                if (waiting == 'E' && !completed_ns_) drop_syncs_during_copy(sink);
                return;
            case 'W':  // replication continues until the connection ends
                response_.add_status("COPY BOTH");
                return finish(time_ns, sink);
            case 'E':
                if (completed_ns_) response_.clear();
                response_.add_error(in, !has_secrets);
                aborted_ = !ends_batch(waiting);
                error_ns_ = time_ns;
                if (aborted_ || waiting == 0) finish(time_ns, sink);
                return;
            default: return;
        }
    }

    /// The unnamed statement is reported by its Execute alone.
    void on_parsed(int64_t time_ns, ExchangeSink& sink) {
        PendingRequest request = pending_.pop();
        request.operation = {};
        statements_.set_preparation_ns(key_of('S', request.id), time_ns - request.start_ns);
        if (request.id != 0) report(request, SqlOutcome::ok, "PARSE COMPLETE", time_ns, sink);
    }

    void on_complete(std::string_view status, int64_t time_ns, ExchangeSink& sink) {
        const int32_t waiting = pending_.front().code;
        if (is_statement(waiting)) response_.add_status(status);
        if (waiting != 'E') return;
        // Sync commits an implicit transaction, which a deferred constraint or a serialization conflict can still fail.
        const PendingRequest* next = pending_.second();
        completed_ns_ = time_ns;
        if (next == nullptr || next->code != 'S' || next->detail != 0) finish(time_ns, sink);
    }

    void finish_completed(ExchangeSink& sink) {
        if (completed_ns_) finish(*completed_ns_, sink);
    }

    /// ReadyForQuery ends a batch. After an error, the server has skipped the rest of it.
    void on_ready(int64_t time_ns, ExchangeSink& sink) {
        finish_completed(sink);
        while (!pending_.empty() && !ends_batch(pending_.front().code)) {
            if (pending_.pop().code == 'E' && !aborted_) sink.count_discarded();
        }
        if (pending_.empty())
            discarded_batches_ -= discarded_batches_ > 0 ? 1 : 0;
        else if (pending_.front().code == 'Q' || response_.failed())
            finish(time_ns, sink);
        else
            pending_.pop();
        response_.clear();
        aborted_ = false;
    }

    /// The server ignores the Sync that a client sends before it learns that its Execute began a COPY.
    void drop_syncs_during_copy(ExchangeSink& sink) {
        PendingRequest copy = pending_.pop();
        while (!pending_.empty() && pending_.front().code == 'S')
            pending_.pop();
        pending_.discard_all(sink);
        if (!pending_.push(std::move(copy))) sink.count_lost();
    }

    void finish(int64_t time_ns, ExchangeSink& sink, SqlOutcome outcome = SqlOutcome::ok) {
        completed_ns_.reset();
        PendingRequest request = pending_.pop();
        if (request.operation.empty()) request.operation = OTHER_OPERATION;
        report(request, response_.failed() ? SqlOutcome::error : outcome, response_.text(), time_ns, sink);
        response_.clear();
    }

    void report_skipped(int64_t end_ns, ExchangeSink& sink) override {
        finish_completed(sink);
        while (!pending_.empty()) {
            if (!is_statement(pending_.front().code)) {
                pending_.pop();
                continue;
            }
            if (!response_.text().ends_with(TRUNCATED_SUFFIX)) response_.add_status(TRUNCATED_SUFFIX);
            finish(end_ns, sink, SqlOutcome::unknown);
        }
        response_.clear();
        aborted_ = false;
        discarded_batches_ = 0;
    }

    void report_unanswered(int64_t end_ns, ExchangeSink& sink) override {
        finish_completed(sink);
        if (response_.failed() || aborted_) return;
        // A login or Parse fails only if no statement does. A client may close when it is asked for a password.
        std::optional<PendingRequest> setup;
        if (encryption_requested_ && !sink.dropped_events_since(startup_ns_))
            setup = {.start_ns = startup_ns_, .operation = "CONNECT"};
        bool has_statement = false;
        for (; !pending_.empty() && !sink.dropped_events_since(pending_.front().start_ns); response_.clear()) {
            const PendingRequest request = pending_.pop();
            if (!setup && (request.code == 'P' || (request.code == 0 && awaits_server_))) setup = request;
            if (!is_statement(request.code)) continue;
            has_statement = true;
            response_.add_status(UNANSWERED_TEXT);
            report(request, SqlOutcome::error, response_.text(), end_ns, sink);
        }
        if (setup && !has_statement) report(*setup, SqlOutcome::error, UNANSWERED_TEXT, end_ns, sink);
    }

    /// A fatal error is not followed by ReadyForQuery.
    void on_end(ExchangeSink& sink) override {
        finish_completed(sink);
        if (response_.failed() && !pending_.empty()) finish(error_ns_, sink);
        while (!pending_.empty()) {
            if (is_statement(pending_.pop().code)) sink.count_discarded();
        }
    }

    [[nodiscard]] size_t state_bytes() const override {
        return sizeof(*this) + pending_.memory_bytes() + statements_.memory_bytes() + response_.memory_bytes();
    }

    [[nodiscard]] SqlStatement read_statement(FieldReader& in) {
        const std::string_view sql = in.c_string();
        SqlStatement out = read_sql_statement(sql, !in.ok(), SqlDialect::pgsql, options_);
        constexpr std::string_view DEFINITIONS[] = {"DECLARE", "PREPARE", "BEGIN"};  // as in `BEGIN; DECLARE ...`
        if (out.has_secrets && std::ranges::count(DEFINITIONS, out.operation) != 0) has_secret_definition_ = true;
        if (has_secret_definition_ && (out.operation == "FETCH" || out.operation == "EXECUTE")) out.has_secrets = true;
        return out;
    }
    /// An error at Sync can come from a Bind without an Execute, and quote a parameter.
    [[nodiscard]] bool sync_has_secrets() const { return options_.redact && bind_ns_.has_value(); }
    [[nodiscard]] size_t limit() const { return row_text_limit(options_); }

    static void report(
        const PendingRequest& request, SqlOutcome outcome, std::string_view text, int64_t end_ns, ExchangeSink& sink) {
        emit_row(sink, table::TableId::pgsql_events, request,
                 {end_ns, outcome == SqlOutcome::error, outcome == SqlOutcome::unknown},
                 {name_of(request), request.text, static_cast<int64_t>(outcome), text, queue_time_ns(request, end_ns)});
    }
    static PendingRequest request_of(char type, SqlStatement sql, int64_t start_ns) {
        return {start_ns, 0, type, sql.has_secrets, sql.operation, std::move(sql.text)};
    }
    static std::string read_parameter_types(FieldReader& in) {
        return std::string(in.bytes(4 * std::min<uint64_t>(in.be(2), PGSQL_TYPED_PARAMETERS_MAX)));
    }
    /// `kind` is 'S' for a statement and 'P' for a portal.
    static std::string key_of(char kind, std::string_view name) { return key_of(kind, id_of(name)); }
    static std::string key_of(char kind, uint64_t id) {
        std::string key(1, kind);
        put_le(key, id);
        return key;
    }
    static uint64_t id_of(std::string_view name) {
        return name.empty() ? 0 : hash64(name.substr(0, PGSQL_NAME_BYTES_MAX), 0);
    }
    static bool is_statement(int32_t type) { return type == 'Q' || type == 'E'; }
    static bool ends_batch(int32_t type) { return type != 'P' && type != 'D' && type != 'E'; }
    static std::string_view name_of(const PendingRequest& request) {
        if (request.code == 'E' && request.id != 0) return "Fetch";
        constexpr std::pair<char, std::string_view> names[] = {
            {'Q', "Query"}, {'E', "Execute"}, {'P', "Parse"}, {'S', "Sync"}, {'F', "Function Call"}};
        for (const auto& [code, name] : names)
            if (code == request.code) return name;
        return "Startup";
    }

    ParserOptions options_;
    PreparedStatements statements_;
    PgsqlResponse response_;
    std::optional<int64_t> bind_ns_;       // of a Bind that has no Execute yet
    std::optional<int64_t> completed_ns_;  // of the oldest request, an Execute that waits for its commit
    int64_t startup_ns_ = 0;
    int64_t error_ns_ = 0;
    uint64_t discarded_batches_ = 0;
    /// Of a cursor, or of a statement that was prepared in SQL. One that predates capture may be secret too.
    bool has_secret_definition_ = options_.is_midstream && options_.redact;
    bool discarding_batch_ = false;
    bool aborted_ = false;
    bool awaits_server_ = false;  // the client sent the last message
    bool encryption_requested_ = false;
};

Match match_pgsql_startup(FieldReader in) {
    const uint64_t length = in.be(4);
    if (in.ok() && (length < 8 || length > PGSQL_STARTUP_BYTES_MAX)) return Match::no;
    const uint64_t code = in.be(4);
    if (!in.ok()) return Match::need_more;
    if (length == 8) return code == PGSQL_SSL_REQUEST || code == PGSQL_GSS_REQUEST ? Match::from_client : Match::no;
    if (!is_pgsql_version(code)) return Match::no;
    const std::string_view name = in.c_string();
    if (!is_printable(name) || name.size() > PGSQL_NAME_BYTES_MAX) return Match::no;
    if (!in.ok()) return Match::need_more;
    return name.size() >= 4 ? Match::from_client : Match::no;
}

/// `in` holds at most the body of a Bind message, after its names; `size` is what the header announced for that.
Match match_pgsql_bind(FieldReader in, uint64_t size) {
    const size_t available = in.rest().size();
    const uint64_t format_count = in.be(2);
    for (uint64_t i = 0; i < format_count && in.ok(); ++i)
        if (in.be(2) > 1) return Match::no;
    const uint64_t count = in.be(2);
    if (in.ok() && format_count > 1 && format_count != count) return Match::no;
    for (uint64_t i = 0; i < count && in.ok(); ++i) {
        const int64_t length = in.signed_be(4);
        if (length < -1 || length > static_cast<int64_t>(size)) return Match::no;
        if (length > 0) in.bytes(static_cast<uint64_t>(length));
    }
    in.bytes(2 * in.be(2));
    if (in.ok()) return available - in.rest().size() == size ? Match::from_client : Match::no;
    if (available == size) return Match::no;
    constexpr size_t convincing_bytes = 64;
    return available < convincing_bytes ? Match::need_more : Match::from_client;
}

}  // namespace

Match match_pgsql(std::string_view bytes, Transport transport) {
    if (transport != Transport::stream) return Match::no;
    if (bytes.empty()) return Match::need_more;
    const char type = bytes[0];
    if (type == 0) return match_pgsql_startup(FieldReader(bytes));
    // Only messages below 16 MiB are recognized: the zero byte rules out text protocols.
    if ((type != 'Q' && type != 'P' && type != 'B') || (bytes.size() > 1 && bytes[1] != 0)) return Match::no;
    FieldReader header(bytes.substr(1));
    const uint64_t length = header.be(4);
    if (!header.ok()) return Match::need_more;
    if (length < 6) return Match::no;
    const std::string_view body = header.bytes(length - 4);
    FieldReader in(body);
    for (int names = type == 'B' ? 2 : type == 'P' ? 1 : 0; names > 0; --names) {
        const std::string_view name = in.c_string();
        if (!is_printable(name) || name.size() > PGSQL_NAME_BYTES_MAX) return Match::no;
    }
    if (type == 'Q' && header.ok() && body.find('\0') != body.size() - 1) return Match::no;
    const Match match = !in.ok()      ? Match::need_more
                        : type == 'B' ? match_pgsql_bind(in, length - 4 - (body.size() - in.rest().size()))
                                      : match_sql_text(in.rest());
    return match == Match::need_more && header.ok() ? Match::no : match;
}

std::unique_ptr<Parser> make_pgsql_parser(const ParserOptions& options) {
    return std::make_unique<PgsqlParser>(options);
}

}  // namespace belfry::capture
