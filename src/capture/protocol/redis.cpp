#include "capture/protocol/redis.h"

#include "base/ascii.h"
#include "base/number.h"
#include "capture/protocol/pipelined_parser.h"
#include "capture/protocol/redis_command.h"
#include "capture/protocol/redis_reply.h"
#include "capture/protocol/row_text.h"

#include <algorithm>
#include <utility>

// A command is an array of bulk strings or one line of words. Replies come in the order of the commands.
// https://redis.io/docs/latest/develop/reference/protocol-spec/

namespace belfry::capture {
namespace {

/// Inline commands that other text protocols have too, so they identify nothing.
constexpr std::string_view REDIS_AMBIGUOUS_COMMANDS[] = {"PING", "INFO", "AUTH", "QUIT",  "HELLO",
                                                         "ECHO", "TYPE", "TIME", "SELECT"};

/// Commands that block or end the connection, so that a close before their reply is normal.
constexpr std::string_view REDIS_INTERRUPTIBLE_COMMANDS[] = {
    "BLMOVE", "BLMPOP",     "BLPOP",       "BRPOP",        "BRPOPLPUSH",   "BZMPOP", "BZPOPMAX", "BZPOPMIN",
    "XREAD",  "XREADGROUP", "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE", "QUIT",   "SHUTDOWN"};

bool is_redis_letter(char c) {
    return (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
}

bool is_redis_message(std::string_view kind) {
    return kind == "message" || kind == "pmessage" || kind == "smessage";
}

/// Errors that a client library handles itself: it probes for features, loads a script, or follows a redirection.
bool is_routine_error(std::string_view operation, std::string_view error) {
    const std::string_view code = error.substr(0, error.find(' '));
    if (code == "-NOSCRIPT" || code == "-MOVED" || code == "-ASK" || code == "-NOPROTO") return true;
    return code == "-ERR" && (operation == "CLIENT" || operation == "HELLO") && !error.starts_with("-ERR max ");
}

/// Removes the next word of an inline command, which may be quoted, from `line`.
std::string_view take_inline_word(std::string_view& line) {
    char quote = 0;
    size_t end = 0;
    for (; end < line.size() && (quote != 0 || (line[end] != ' ' && line[end] != '\t')); ++end) {
        if (quote != 0 && line[end] == '\\')
            ++end;
        else if (line[end] == quote)
            quote = 0;
        else if (quote == 0 && (line[end] == '"' || line[end] == '\''))
            quote = line[end];
    }
    const std::string_view word = line.substr(0, end);
    line = trim_blanks(line.substr(word.size()));
    const bool quoted = word.size() >= 2 && (word[0] == '"' || word[0] == '\'') && word.back() == word[0];
    return quoted ? word.substr(1, word.size() - 2) : word;
}

/// The text of a pending request is its name, whose size is `code`, and its arguments. `id` is the number of arguments.
class RedisParser final : public PipelinedParser {
  public:
    explicit RedisParser(const ParserOptions& options)
        : PipelinedParser(options), options_(options), command_(options), reply_(options) {}

  private:
    /// The values of `PendingRequest::detail`.
    enum Secrecy : uint8_t { none, arguments, reply_strings, reply };

    static Secrecy secrecy_of(const RedisCommand& command) {
        if (command.reply_is_secret()) return reply;
        if (command.has_secret_key()) return reply_strings;
        return command.has_secrets() ? arguments : none;
    }

    [[nodiscard]] FrameHeader measure(Sender sender, std::string_view bytes) const override {
        if (sender == Sender::server) return measure_resp_element(bytes);
        if (words_left_ > 0) return bytes[0] == '$' ? measure_resp_element(bytes) : FrameHeader::invalid();
        if (bytes[0] == '*') return measure_resp_element(bytes);
        if (!is_redis_letter(bytes[0]) && bytes[0] != '\r' && bytes[0] != '\n') return FrameHeader::invalid();
        const size_t end = bytes.find('\n');
        return end == std::string_view::npos ? FrameHeader::need_more() : FrameHeader::of(end + 1);
    }

    State on_message(Sender sender, const Frame& frame, ExchangeSink& sink) override {
        if (sender == Sender::server) return on_reply_element(frame, sink);
        if (words_left_ > 0) {
            const RespElement word = read_resp_element(frame);
            command_.add(word.text, word.missing_bytes);
            return --words_left_ == 0 ? on_command(frame.last_ns, sink) : State::parsing;
        }
        command_ns_ = frame.first_ns;
        if (!options_.keeps_values()) command_.omit_values();
        command_.lower_limit(pending_.text_limit(options_.body_bytes_max));
        if (frame.bytes[0] == '*') {
            words_left_ = read_resp_element(frame).children;
            return State::parsing;
        }
        std::string_view line = frame.bytes.substr(0, frame.bytes.find_last_not_of("\r\n") + 1);
        if (line.empty()) return State::parsing;
        while (!line.empty())
            command_.add(take_inline_word(line), 0);
        return on_command(frame.last_ns, sink);
    }

    State on_command(int64_t end_ns, ExchangeSink& sink) {
        RedisCommand command = std::exchange(command_, RedisCommand(options_));
        const std::string json = command.finish();
        Secrecy secrecy =
            std::max(secrecy_of(command), options_.redact && command.name() == "UNKNOWN" ? arguments : none);
        if (may_follow_secret(secrecy >= reply_strings)) secrecy = std::max(secrecy, reply_strings);
        PendingRequest request{command_ns_, command.argument_count(), static_cast<int32_t>(command.name().size()),
                               secrecy,     command.operation(),      command.name() + json};
        // The replication stream that follows has no requests.
        const bool replication = request.operation == "PSYNC" || request.operation == "SYNC";
        if (command.name() == "REPLCONF" && upper(json).starts_with(R"(["ACK")")) return leave_replication_link();
        if (replication || !expects_reply(command.name(), json)) {
            report(request, "", {end_ns}, sink);
        } else if (discarded_ > 0 || !pending_.push(std::move(request))) {
            // After an overflow, commands are discarded until the server has answered all of them.
            ++discarded_;
            sink.count_lost();
        }
        return replication ? State::opaque : State::parsing;
    }

    /// A replica's acknowledgment identifies a link that predates capture, whichever side was taken for the client.
    State leave_replication_link() {
        pending_ = {};
        return State::opaque;
    }

    bool expects_reply(std::string_view name, std::string_view json) {
        const bool skipped = std::exchange(skip_next_reply_, false);
        if (name == "CLIENT REPLY") {
            skip_next_reply_ = equals_ignoring_case(json, R"(["SKIP"])");
            if (!skip_next_reply_) replies_off_ = equals_ignoring_case(json, R"(["OFF"])");
            return !skip_next_reply_ && !replies_off_;
        }
        if (name == "RESET") replies_off_ = subscribed_ = monitoring_ = false;
        return !skipped && !replies_off_;
    }

    State on_reply_element(const Frame& frame, ExchangeSink& sink) {
        if (reply_.type() == 0) reply_ns_ = frame.first_ns;
        if (!options_.keeps_values()) reply_.omit_values();
        const RedisReply::Step step = reply_.add(read_resp_element(frame));
        if (reply_.type() == '*' && reply_.kind() == "REPLCONF" && frame.bytes == "$3\r\nACK\r\n")
            return leave_replication_link();
        if (step == RedisReply::Step::complete) on_reply(frame.last_ns, sink);
        return step == RedisReply::Step::too_deep ? State::lost : State::parsing;
    }

    void on_reply(int64_t end_ns, ExchangeSink& sink) {
        RedisReply complete = std::exchange(reply_, RedisReply(options_));
        const std::string& kind = complete.kind();
        const bool push = complete.type() == '>';
        // In RESP2 a push looks like the reply to LRANGE, so the state of the connection decides.
        const bool idle = pending_.empty() && discarded_ == 0;
        const bool may_push = push || (complete.type() == '*' && (subscribed_ || idle));
        const bool confirms = !pending_.empty() && pending_.front().operation.ends_with("SUBSCRIBE") &&
                              equals_ignoring_case(pending_.front().operation, kind);
        if (confirms || (may_push && kind.ends_with("subscribe"))) {
            subscribed_ = !push && !complete.ends_with_zero();
            // Each channel is confirmed separately; the first confirmation is the reply.
            if (confirmations_left_ > 0) {
                --confirmations_left_;
                return;
            }
            if (!confirms) return;
            confirmations_left_ = std::max<uint64_t>(pending_.front().id, 1) - 1;
        } else if (monitoring_ && idle && complete.type() == '+') {
            return;  // another client's command, which has its own row
        } else if (push || (may_push && is_redis_message(kind))) {
            subscribed_ = !push;
            const std::string_view name = is_redis_message(kind) ? "PUSH PUB" : "PUSH";
            return emit_row(sink, TABLE, {.start_ns = reply_ns_}, {end_ns},
                            {name, std::string_view(), complete.finish()});
        }
        if (!pending_.empty()) return answer(complete.finish(), complete.type(), {end_ns, complete.has_error()}, sink);
        if (discarded_ > 0)
            --discarded_;
        else
            sink.count_discarded();
    }

    void answer(std::string text, char type, RowOutcome outcome, ExchangeSink& sink) {
        const PendingRequest request = pending_.pop();
        const bool ends_secret_transaction = request.operation == "EXEC" && transaction_has_secrets_;
        const bool is_routine = outcome.failed && is_routine_error(request.operation, text);
        const bool has_strings = type != '+' && type != ':' && type != '_';
        if (outcome.failed && request.detail != none)
            text = (text.starts_with('-') ? text.substr(0, text.find(' ')) + " " : "").append(REDACTED_VALUE);
        else if (request.detail == reply || (request.detail == reply_strings && has_strings) || ends_secret_transaction)
            text = REDACTED_VALUE;
        if (request.detail >= reply_strings) transaction_has_secrets_ = in_transaction_;
        if (request.operation == "MONITOR" && !outcome.failed) monitoring_ = true;
        if (request.operation == "MULTI") in_transaction_ = true;
        if (request.operation == "EXEC" || request.operation == "DISCARD")
            in_transaction_ = transaction_has_secrets_ = false;
        outcome.failed = outcome.failed && !is_routine;
        report(request, text, outcome, sink);
    }

    void report_skipped(int64_t end_ns, ExchangeSink& sink) override {
        RedisReply partial = std::exchange(reply_, RedisReply(options_));
        if (partial.type() != 0 && !pending_.empty() && !subscribed_)
            answer(partial.finish(), partial.type(), {end_ns}, sink);
        while (!pending_.empty())
            answer(std::string(TRUNCATED_SUFFIX), '+', {.end_ns = end_ns, .status_unknown = true}, sink);
        discarded_ = 0;
        confirmations_left_ = 0;
    }

    void report_unanswered(int64_t end_ns, ExchangeSink& sink) override {
        while (const auto request = pending_.pop_unanswered(REDIS_INTERRUPTIBLE_COMMANDS, sink))
            report(*request, UNANSWERED_TEXT, {end_ns, true}, sink);
    }

    void on_end(ExchangeSink& sink) override { pending_.discard_all(sink); }

    [[nodiscard]] size_t state_bytes() const override {
        return sizeof(*this) + pending_.memory_bytes() + command_.memory_bytes() + reply_.memory_bytes();
    }

    static void report(const PendingRequest& request, std::string_view text, RowOutcome outcome, ExchangeSink& sink) {
        const std::string_view both = request.text;
        const auto name_size = static_cast<size_t>(request.code);
        emit_row(sink, TABLE, request, outcome, {both.substr(0, name_size), both.substr(name_size), text});
    }

    static constexpr table::TableId TABLE = table::TableId::redis_events;

    ParserOptions options_;
    RedisCommand command_;
    RedisReply reply_;
    int64_t command_ns_ = 0;
    int64_t reply_ns_ = 0;
    uint64_t words_left_ = 0;
    uint64_t discarded_ = 0;
    uint64_t confirmations_left_ = 0;
    bool subscribed_ = false;  // in RESP2
    bool monitoring_ = false;
    bool replies_off_ = false;
    bool skip_next_reply_ = false;
    bool in_transaction_ = false;
    bool transaction_has_secrets_ = false;  // the reply to EXEC holds a credential
};

Match match_redis_array(std::string_view bytes) {
    constexpr size_t name_bytes_max = 32;
    std::string_view lines[3];  // the number of words, the size of the first, and the first
    for (std::string_view& line : lines) {
        const size_t end = bytes.find("\r\n");
        line = bytes.substr(0, std::min(end, bytes.find('\r')));
        if (line.size() > name_bytes_max || !is_printable(line)) return Match::no;
        if (end == std::string_view::npos) return bytes.size() > line.size() + 1 ? Match::no : Match::need_more;
        bytes.remove_prefix(end + 2);
    }
    const std::string_view name = lines[2];
    if (parse_uint(lines[0].substr(1)).value_or(0) == 0 || lines[1] != "$" + std::to_string(name.size()))
        return Match::no;
    if (is_redis_message(name)) return Match::from_server;
    if (name.ends_with("subscribe")) return Match::no;  // a command in lower case, or its confirmation
    // The commands of modules have a prefix: JSON.GET.
    const std::string command = upper(name);
    const bool module = command == name && name.find('.') != std::string_view::npos && is_redis_letter(name[0]);
    return lines[0][0] == '*' && (module || is_redis_command(command)) ? Match::from_client : Match::no;
}

Match match_redis_inline(std::string_view bytes) {
    constexpr size_t line_bytes_max = 256;
    constexpr size_t name_bytes_max = 20;
    const std::string_view head = bytes.substr(0, line_bytes_max);
    const std::string_view line = head.substr(0, head.find_first_of("\r\n"));
    const std::string_view name = line.substr(0, line.find(' '));
    // Lower case is left to memcached.
    if (name.size() > name_bytes_max || !std::ranges::all_of(name, [](char c) { return c >= 'A' && c <= 'Z'; }))
        return Match::no;
    if (name.size() == head.size()) return Match::need_more;
    if (!is_redis_command(name) || std::ranges::count(REDIS_AMBIGUOUS_COMMANDS, name) > 0) return Match::no;
    // HTTP, RTSP and SIP have a slash in their request line.
    if (!is_printable(line) || line.find('/') != std::string_view::npos) return Match::no;
    if (line.size() < head.size()) return Match::from_client;
    return head.size() < line_bytes_max ? Match::need_more : Match::no;
}

}  // namespace

Match match_redis(std::string_view bytes, Transport transport) {
    constexpr size_t examined_bytes = 128;
    if (transport != Transport::stream) return Match::no;
    if (bytes.starts_with('*') || bytes.starts_with('>')) return match_redis_array(bytes.substr(0, examined_bytes));
    return match_redis_inline(bytes);
}

std::unique_ptr<Parser> make_redis_parser(const ParserOptions& options) {
    return std::make_unique<RedisParser>(options);
}

}  // namespace belfry::capture
