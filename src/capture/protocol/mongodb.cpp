#include "capture/protocol/mongodb.h"

#include "capture/protocol/bson.h"
#include "capture/protocol/framer.h"
#include "capture/protocol/row_text.h"
#include "codec/compress.h"
#include "codec/decompress_stream.h"

#include <algorithm>
#include <span>

// A message has a header of four little-endian integers: its size, its ID, the ID that it responds to and an opcode.
// https://www.mongodb.com/docs/manual/reference/mongodb-wire-protocol/

namespace belfry::capture {
namespace {

enum class MongoOpcode : uint32_t { reply = 1, query = 2004, compressed = 2012, message = 2013 };

constexpr uint64_t MONGO_HEADER_BYTES = 16;
constexpr uint64_t MONGO_MESSAGE_BYTES_MAX = 48'000'000;
constexpr uint64_t MONGO_CHECKSUM_PRESENT = 1;
constexpr uint64_t MONGO_MORE_TO_COME = 2;
constexpr uint64_t MONGO_EXHAUST_ALLOWED = 1 << 16;
constexpr size_t MONGO_COMMAND_BYTES_MAX = 64;

constexpr std::string_view MONGO_OPERATIONS[] = {
    "find",          "insert",     "update",        "delete",      "getMore",           "aggregate",
    "count",         "distinct",   "findAndModify", "bulkWrite",   "commitTransaction", "abortTransaction",
    "create",        "drop",       "createIndexes", "dropIndexes", "listCollections",   "listIndexes",
    "listDatabases", "killCursors"};
/// Monitoring is not counted as a request: the server holds a streaming `hello` for seconds.
constexpr std::string_view MONGO_MONITORING[] = {"hello", "isMaster", "ismaster", "ping", "endSessions"};
constexpr std::string_view MONGO_AUTHENTICATION[] = {"saslStart", "saslContinue",    "authenticate",
                                                     "getnonce",  "copydbSaslStart", "copydb"};

std::string_view find_mongo_command(std::span<const std::string_view> commands, std::string_view name) {
    const auto found = std::ranges::find(commands, name);
    return found == commands.end() ? std::string_view() : *found;
}

struct MongoHeader {
    uint64_t size;
    uint64_t id;
    uint64_t response_to;
    MongoOpcode opcode;

    explicit MongoHeader(FieldReader& in)
        : size(in.le(4)), id(in.le(4)), response_to(in.le(4)), opcode(static_cast<MongoOpcode>(in.le(4))) {}

    [[nodiscard]] bool is_plausible() const {
        const auto code = static_cast<uint32_t>(opcode);
        return size > MONGO_HEADER_BYTES && size <= MONGO_MESSAGE_BYTES_MAX &&
               (opcode == MongoOpcode::reply || (code >= 2001 && code <= 2013));
    }
};

/// Replaces OP_COMPRESSED with its content, which `buffer` then holds, unless that is incomplete or large.
void decompress_mongo_message(MongoHeader& header, FieldReader& in, std::string& buffer) {
    using enum codec::Coding;
    constexpr codec::Coding BY_COMPRESSOR_ID[] = {identity, snappy, deflate, zstd};
    constexpr uint64_t DECOMPRESSED_BYTES_MAX = 128 << 10;
    FieldReader rest = in;
    const auto opcode = static_cast<MongoOpcode>(rest.le(4));
    const uint64_t size = rest.le(4);
    const uint8_t compressor = rest.u8();
    if (!rest.ok() || size > DECOMPRESSED_BYTES_MAX || compressor >= std::size(BY_COMPRESSOR_ID)) return;
    if (!codec::decompress(BY_COMPRESSOR_ID[compressor], rest.rest(), {.bytes_max = DECOMPRESSED_BYTES_MAX}, buffer)
             .ok())
        return;
    header.opcode = opcode;
    header.size = MONGO_HEADER_BYTES + buffer.size();
    in = FieldReader(buffer);
}

/// The low byte of the flags of a compressed OP_MSG that may be truncated. With zstd, that would need a whole block.
std::optional<uint8_t> peek_mongo_flags(FieldReader in) {
    enum Compressor : uint8_t { none, snappy, zlib };
    constexpr int SNAPPY_SHORT_LITERAL_MAX = 59;
    if (static_cast<MongoOpcode>(in.le(4)) != MongoOpcode::message) return std::nullopt;
    in.bytes(4);  // size
    const uint8_t compressor = in.u8();
    std::string plain;
    if (compressor == zlib) {
        std::string_view rest = in.rest();
        (void)codec::DecompressStream(codec::Coding::deflate).read(rest, 1, plain);
        in = FieldReader(plain);
    } else if (compressor == snappy) {  // a varint, and the tag and length of a literal
        while (in.u8() >= 0x80) {
        }
        in.bytes(static_cast<uint64_t>(std::max((in.u8() >> 2) - SNAPPY_SHORT_LITERAL_MAX, 0)));
    }
    const uint8_t flags = in.u8();
    return in.ok() && compressor <= zlib ? std::optional(flags) : std::nullopt;
}

/// The parts of OP_MSG, OP_QUERY or OP_REPLY.
struct MongoMessage {
    std::string_view body;      // the elements of the command or reply
    std::string_view sections;  // of OP_MSG
    std::string_view command;   // set if the body does not name it
    bool more_to_come = false;

    MongoMessage(const MongoHeader& header, FieldReader in) {
        if (header.opcode == MongoOpcode::message) {
            const uint64_t flags = in.le(4);
            more_to_come = (flags & MONGO_MORE_TO_COME) != 0;
            const uint64_t checksum_bytes = (flags & MONGO_CHECKSUM_PRESENT) != 0 ? 4 : 0;
            sections = in.bytes(header.size - MONGO_HEADER_BYTES - 4 - checksum_bytes);
            for (FieldReader rest(sections); !rest.rest().empty() && body.empty();) {
                const bool is_body = rest.u8() == 0;
                const std::string_view section = take_bson_document(rest);  // a sequence has the same length prefix
                if (is_body) body = section;
            }
        } else if (header.opcode == MongoOpcode::query) {
            in.bytes(4);  // flags
            if (!in.c_string().ends_with(".$cmd")) command = "find";
            in.bytes(8);  // numbers to skip and to return
            body = take_bson_document(in);
        } else if (header.opcode == MongoOpcode::reply) {
            in.bytes(20);  // flags, cursor, position and count
            body = take_bson_document(in);
        } else {
            command = header.opcode == MongoOpcode::compressed ? "compressed" : "legacy";
        }
    }

    [[nodiscard]] std::string_view command_name() const {
        if (!command.empty()) return command;
        FieldReader elements(body);
        BsonElement first = take_bson_element(elements).value_or(BsonElement());
        if (first.name == "$query") {
            elements = FieldReader(first.value);
            first = take_bson_element(elements).value_or(BsonElement());
        }
        return first.name.substr(0, MONGO_COMMAND_BYTES_MAX);
    }

    /// `distinct` returns the values of the field that its `key` names, without that name.
    [[nodiscard]] bool lists_secret_field() const {
        if (command_name() != "distinct") return false;
        FieldReader elements(body);
        while (const auto element = take_bson_element(elements))
            if (element->name == "key") return is_secret_path(element->value);
        return false;
    }

    void write(BsonJson& json) const {
        if (command.empty() || !body.empty()) json.add_elements(body);
        for (FieldReader rest(sections); !rest.rest().empty();) {
            const bool is_body = rest.u8() == 0;
            FieldReader section(take_bson_document(rest));
            const std::string_view name = section.c_string();
            if (!is_body && section.ok()) json.add_sequence(name, section.rest());
        }
    }
};

/// The text of a pending request is its command, whose size is `code`, and its JSON. `detail` is its `Secrecy`.
class MongoParser final : public FramedParser {
  public:
    explicit MongoParser(const ParserOptions& options) : options_(options) {}

  private:
    enum Secrecy : int32_t { none, errors, results };  // what its reply must hide

    [[nodiscard]] FrameHeader measure(Sender /*sender*/, std::string_view bytes) const override {
        FieldReader in(bytes);
        const MongoHeader header(in);
        if (!in.ok()) return FrameHeader::need_more();
        return header.is_plausible() ? FrameHeader::of(header.size) : FrameHeader::invalid();
    }

    State on_frame(Sender sender, const Frame& frame, ExchangeSink& sink) override {
        FieldReader in(frame.bytes);
        MongoHeader header(in);
        std::string decompressed;
        if (header.opcode == MongoOpcode::compressed && !frame.truncated())
            decompress_mongo_message(header, in, decompressed);
        MongoMessage message(header, in);
        if (sender == Sender::client) {
            report_undecoded_request(sink);
            if (header.opcode == MongoOpcode::compressed) {
                const std::optional<uint8_t> flags = peek_mongo_flags(in);
                message.more_to_come = (flags.value_or(0) & MONGO_MORE_TO_COME) != 0;
                if (flags) expects_no_replies_ = false;
            }
            on_request(header, message, frame, sink);
            return State::parsing;
        }
        expects_no_replies_ = false;
        // With an exhaust cursor, each further reply responds to the previous one.
        if (const auto request = pending_.take(header.response_to))
            on_reply(*request, message, frame, sink);
        else if (header.response_to != streaming_id_)
            sink.count_discarded();
        if (message.more_to_come) streaming_id_ = header.id;
        return State::parsing;
    }

    void on_request(const MongoHeader& header, const MongoMessage& message, const Frame& frame, ExchangeSink& sink) {
        const std::string_view command = message.command_name();
        BsonJson json(json_options(command, none));
        message.write(json);
        std::string_view operation = find_mongo_command(MONGO_OPERATIONS, command);
        if (operation.empty() && find_mongo_command(MONGO_MONITORING, command).empty()) operation = OTHER_OPERATION;
        const bool has_secrets = json.has_secrets() || message.lists_secret_field();
        const Secrecy secrecy = json.has_secret_expression() ? results : has_secrets ? errors : none;
        PendingRequest request{frame.first_ns, header.id, static_cast<int32_t>(command.size()),
                               secrecy,        operation, std::string(command) + json.finish(frame.truncated())};
        if (message.more_to_come)
            report(request, "", "", {frame.last_ns}, sink);
        else
            pending_.insert(std::move(request), sink);
    }

    /// It may have asked for no reply. Drivers do not pipeline, so the next request confirms that.
    void report_undecoded_request(ExchangeSink& sink) {
        if (pending_.empty() || command_of(pending_.front()) != "compressed") return;
        const PendingRequest request = pending_.pop();
        expects_no_replies_ = true;
        report(request, "", "", {.end_ns = request.start_ns, .status_unknown = true}, sink);
    }

    void on_reply(const PendingRequest& request, const MongoMessage& message, const Frame& frame, ExchangeSink& sink) {
        // An error begins with `ok`. A successful reply has it last, where truncation can remove it.
        bool ok = true;
        bool write_failed = false;
        FieldReader elements(message.body);
        while (const auto element = take_bson_element(elements)) {
            if (element->name == "ok" && !element->truncated) ok = element->number() != 0;
            if (element->name == "$err") ok = false;
            if (element->name == "writeErrors" || element->name == "writeConcernError") write_failed = true;
            if (element->name == "nErrors" && element->number() > 0) write_failed = true;  // of bulkWrite
        }
        BsonJson json(json_options(command_of(request), request.detail));
        message.write(json);
        const bool is_unknown =
            !message.command.empty() || (ok && frame.truncated() && request.operation == "bulkWrite");
        const std::string_view status = !message.command.empty() ? message.command : ok ? "ok: 1" : "ok: 0";
        report(request, status, json.finish(frame.truncated()),
               {.end_ns = frame.last_ns, .failed = !ok || write_failed, .status_unknown = is_unknown}, sink);
    }

    [[nodiscard]] BsonJson::Options json_options(std::string_view command, int32_t secrecy) const {
        return {row_text_limit(options_),
                options_.redact && options_.keeps_values(),
                !find_mongo_command(MONGO_AUTHENTICATION, command).empty(),
                secrecy != none,
                secrecy == results,
                !options_.keeps_values()};
    }

    static std::string_view command_of(const PendingRequest& request) {
        return std::string_view(request.text).substr(0, static_cast<size_t>(request.code));
    }
    static void report(const PendingRequest& request,
                       std::string_view status,
                       std::string_view json,
                       RowOutcome outcome,
                       ExchangeSink& sink) {
        const std::string_view command = command_of(request);
        emit_row(sink, table::TableId::mongodb_events, request, outcome,
                 {command, std::string_view(request.text).substr(command.size()), status, json});
    }

    void on_socket_closed(int64_t end_ns, ExchangeSink& sink) override {
        constexpr std::string_view exempt[] = {"getMore"};  // waits on a change stream or a tailable cursor
        if (expects_no_replies_) report_undecoded_request(sink);
        while (const auto request = pending_.pop_unanswered(exempt, sink))
            report(*request, "ok: 0", UNANSWERED_JSON, {end_ns, true}, sink);
    }

    void on_end(ExchangeSink& sink) override { pending_.discard_all(sink); }
    [[nodiscard]] size_t state_bytes() const override { return sizeof(*this) + pending_.memory_bytes(); }

    ParserOptions options_;
    PendingRequests pending_;
    std::optional<uint64_t> streaming_id_;
    bool expects_no_replies_ = false;  // the last undecoded request had none
};

}  // namespace

Match match_mongodb(std::string_view bytes, Transport transport) {
    if (transport != Transport::stream) return Match::no;
    FieldReader in(bytes);
    const MongoHeader header(in);
    const uint64_t flags = in.le(4);  // of OP_COMPRESSED, the original opcode
    if (header.size > MONGO_MESSAGE_BYTES_MAX || header.response_to != 0) return Match::no;
    if (!in.ok()) return Match::need_more;
    const bool known =
        (header.opcode == MongoOpcode::message &&
         (flags & ~(MONGO_CHECKSUM_PRESENT | MONGO_MORE_TO_COME | MONGO_EXHAUST_ALLOWED)) == 0) ||
        (header.opcode == MongoOpcode::query && flags < 256) ||
        (header.opcode == MongoOpcode::compressed && flags == static_cast<uint64_t>(MongoOpcode::message));
    return known && header.is_plausible() ? Match::from_client : Match::no;
}

std::unique_ptr<Parser> make_mongodb_parser(const ParserOptions& options) {
    return std::make_unique<MongoParser>(options);
}

}  // namespace belfry::capture
