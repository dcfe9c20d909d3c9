#include "capture/protocol/nats.h"

#include "base/ascii.h"
#include "base/json.h"
#include "base/number.h"
#include "capture/protocol/field_reader.h"
#include "capture/protocol/framer.h"
#include "capture/protocol/http_message.h"
#include "capture/protocol/row_text.h"

#include <algorithm>
#include <array>
#include <optional>

// Each operation is a line of words. The last word of a message's line is the size of the payload that follows.
// https://docs.nats.io/reference/reference-protocols/nats-protocol

namespace belfry::capture {
namespace {

constexpr uint64_t NATS_PAYLOAD_BYTES_MAX = 64 << 20;
constexpr size_t NATS_WORDS_MAX = 5;
constexpr size_t NATS_WORD_BYTES_MAX = 256;
constexpr std::string_view NATS_SECRET_OPTIONS[] = {"jwt", "sig", "nkey"};  // besides `pass` and `auth_token`

struct NatsOperation {
    std::string_view name;
    Sender sender = Sender::client;
    std::array<std::string_view, 3> fields{};  // of the words before the sizes; none if the line has other text
    size_t optional_field = 3;
    size_t sizes = 0;  // 1: of the payload; 2: of the headers, and of both together

    [[nodiscard]] size_t field_count() const { return 3 - static_cast<size_t>(std::ranges::count(fields, "")); }
};

constexpr NatsOperation NATS_OPERATIONS[] = {
    {"PUB", Sender::client, {"subject", "reply-to"}, 1, 1},
    {"MSG", Sender::server, {"subject", "sid", "reply-to"}, 2, 1},
    {"HPUB", Sender::client, {"subject", "reply-to"}, 1, 2},
    {"HMSG", Sender::server, {"subject", "sid", "reply-to"}, 2, 2},
    {"SUB", Sender::client, {"subject", "queue group", "sid"}, 1},
    {"UNSUB", Sender::client, {"sid", "max_msgs"}, 1},
    {"CONNECT", Sender::client},
    {"INFO", Sender::server},
    {"+OK", Sender::server},
    {"-ERR", Sender::server},
    {"PING"},
    {"PONG"},
};

struct NatsLine {
    const NatsOperation* operation = nullptr;
    std::string_view text;  // after the name
    std::array<std::string_view, NATS_WORDS_MAX> words{};
    bool has_optional_field = false;
    uint64_t header_bytes = 0;
    uint64_t total_bytes = 0;
};

std::string_view take_nats_word(std::string_view& text) {
    const std::string_view word = text.substr(0, text.find_first_of(" \t"));
    text = trim_blanks(text.substr(word.size()));
    return word;
}

/// `text` is without its line feed.
std::optional<NatsLine> parse_nats_line(std::string_view text) {
    if (text.ends_with('\r')) text.remove_suffix(1);
    const std::string_view name = take_nats_word(text);
    const auto* operation = std::ranges::find_if(
        NATS_OPERATIONS, [&](const NatsOperation& known) { return equals_ignoring_case(known.name, name); });
    if (operation == std::end(NATS_OPERATIONS)) return std::nullopt;
    NatsLine line{operation, text};
    if (operation->field_count() == 0) return line;
    size_t count = 0;
    while (!text.empty() && count < NATS_WORDS_MAX)
        line.words[count++] = take_nats_word(text);
    const size_t count_max = operation->field_count() + operation->sizes;
    if (!text.empty() || count > count_max || count + 1 < count_max) return std::nullopt;
    line.has_optional_field = count == count_max;
    if (operation->sizes > 0) line.total_bytes = parse_uint(line.words[count - 1]).value_or(UINT64_MAX);
    if (operation->sizes > 1) line.header_bytes = parse_uint(line.words[count - 2]).value_or(UINT64_MAX);
    if (line.total_bytes > NATS_PAYLOAD_BYTES_MAX || line.header_bytes > line.total_bytes) return std::nullopt;
    return line;
}

/// Whether the subject ends with a secret name, as the key `$KV.app.db_password` does. A response with a stored message
/// has that message's subject in its headers or its JSON.
bool has_secret_subject(std::string_view subject, std::string_view content) {
    constexpr std::string_view MARKERS[] = {"\nNats-Subject:", R"("message":{"subject":")"};
    const auto is_secret = [](std::string_view text) { return is_secret_name(text.substr(text.rfind('.') + 1)); };
    return is_secret(subject) || std::ranges::any_of(MARKERS, [&](std::string_view marker) {
               const size_t at = content.find(marker);
               if (at == std::string_view::npos) return false;
               const std::string_view rest = content.substr(at + marker.size());
               return is_secret(trim_blanks(rest.substr(0, rest.find_first_of("\r\""))));
           });
}

std::string without_secret_headers(std::string_view headers) {
    std::string out;
    while (!headers.empty()) {
        const std::string_view line = headers.substr(0, std::max<size_t>(headers.find_first_of("\r\n"), 1));
        const std::string_view name = line.substr(0, line.find(':'));
        if (name.size() < line.size() && is_secret_header(name))
            out.append(name).append(": ").append(REDACTED_VALUE);
        else
            out.append(line);
        headers.remove_prefix(line.size());
    }
    return out;
}

/// The operation under which a reply counts as a failure, or empty. Pull consumers get 404 and 408 in normal operation.
std::string_view nats_rejection(const NatsLine& line, std::string_view content) {
    if (!line.operation->name.ends_with("MSG")) return {};
    if (line.header_bytes > 0 && content.starts_with("NATS/1.0 503")) return "NO_RESPONDERS";
    content.remove_prefix(std::min<size_t>(content.size(), line.header_bytes));
    const bool is_failed_ack =
        content.starts_with(R"({"error":{"code":)") && content.find(R"("err_code":)") != content.npos;
    return is_failed_ack ? "JETSTREAM_ERROR" : "";
}

/// Pending operations have their index in NATS_OPERATIONS as `code`.
class NatsParser final : public FramedParser {
  public:
    explicit NatsParser(const ParserOptions& options)
        : limit_(row_text_limit(options)), redact_(options.redact), options_(options) {}

  private:
    [[nodiscard]] FrameHeader measure(Sender /*sender*/, std::string_view bytes) const override {
        const size_t end = bytes.find('\n');
        if (end == std::string_view::npos) return FrameHeader::need_more();
        const auto line = parse_nats_line(bytes.substr(0, end));
        if (!line) return FrameHeader::invalid();
        return FrameHeader::of(end + 1 + (line->operation->sizes > 0 ? line->total_bytes + 2 : 0));
    }

    State on_frame(Sender sender, const Frame& frame, ExchangeSink& sink) override {
        const size_t end = frame.bytes.find('\n');
        const auto line = parse_nats_line(frame.bytes.substr(0, end));
        if (!line) return State::lost;
        const std::string_view name = line->operation->name;
        if (name == "PING" || name == "PONG") return State::parsing;
        // An error counts by itself, unless it answers a pending publication in verbose mode.
        const bool is_lone_error = name == "-ERR" && (pending_.empty() || pending_.front().operation.empty());
        if (name == "+OK" || (name == "-ERR" && !pending_.empty())) {
            on_acknowledgment(name, frame.last_ns, sink);
            if (name == "+OK") return State::parsing;
        }
        const std::string_view rejection = nats_rejection(*line, frame.bytes.substr(end + 1));
        PendingRequest request{.start_ns = frame.first_ns,
                               .code = static_cast<int32_t>(line->operation - std::begin(NATS_OPERATIONS)),
                               .operation = name.ends_with("PUB") ? "PUB"
                                            : is_lone_error       ? name
                                                                  : rejection,
                               .text = body_of(*line, frame.bytes.substr(end + 1))};
        if (sender == Sender::server || !verbose_) {
            report(request, "", {frame.last_ns, name == "-ERR" || !rejection.empty()}, sink);
        } else if (discarded_ > 0 || !pending_.push(std::move(request))) {
            ++discarded_;
            sink.count_lost();
        }
        return State::parsing;
    }

    // Without acknowledgments, the two directions are independent.
    [[nodiscard]] bool can_search_frames() const override { return !verbose_; }

    [[nodiscard]] size_t find_frame(Sender sender, std::string_view bytes) const override {
        for (size_t begin = 0, end = 0; (end = bytes.find('\n', begin)) != std::string_view::npos; begin = end + 1) {
            const auto line = parse_nats_line(bytes.substr(begin, end - begin));
            const bool is_distinctive = line && (line->operation->field_count() > 0 || line->operation->name == "-ERR");
            if (is_distinctive && line->operation->sender == sender) return begin;
        }
        return std::string_view::npos;
    }

    void on_acknowledgment(std::string_view name, int64_t end_ns, ExchangeSink& sink) {
        verbose_ = true;
        if (!pending_.empty())
            report(pending_.pop(), name, {end_ns, name == "-ERR"}, sink);
        else if (discarded_ > 0)
            --discarded_;
    }

    std::string body_of(const NatsLine& line, std::string_view payload) {
        const NatsOperation& operation = *line.operation;
        if (operation.name == "CONNECT" || operation.name == "INFO") return options_of(line);
        JsonWriter json;
        json.begin_object();
        if (operation.field_count() == 0) json.field("error", limit_text(line.text, limit_));
        for (size_t field = 0, word = 0; field < operation.field_count(); ++field)
            if (field != operation.optional_field || line.has_optional_field)
                json.field(operation.fields[field], limit_text(line.words[word++], NATS_WORD_BYTES_MAX));
        if (!options_.keeps_values()) return json.end_object().take();
        FieldReader in(payload);
        const auto add_part = [&](std::string_view name, uint64_t size) {
            const std::string_view part = in.bytes(size);
            const std::string clean = redact_ && name == "headers" ? without_secret_headers(part) : "";
            json.field(name,
                       limit_value(clean.empty() ? part : clean, pending_.text_limit(limit_), part.size() < size));
        };
        if (operation.sizes > 1) add_part("headers", line.header_bytes);
        const uint64_t payload_bytes = line.total_bytes - line.header_bytes;
        if (redact_ && payload_bytes > 0 &&
            has_secret_subject(line.words[0], payload.substr(0, line.header_bytes + limit_)))
            json.field("payload", REDACTED_VALUE);
        else if (operation.sizes > 0)
            add_part("payload", payload_bytes);
        return json.end_object().take();
    }

    /// The JSON of CONNECT or INFO.
    std::string options_of(const NatsLine& line) {
        const Result<JsonView> parsed = JsonView::parse(line.text);
        if (!parsed.ok() || !parsed.value().is_object()) return "{}";
        const JsonView& options = parsed.value();
        if (line.operation->name == "CONNECT") verbose_ = options.bool_or("verbose", true);
        if (!options_.keeps_values()) return "{}";
        JsonWriter json;
        json.begin_object();
        bool truncated = false;
        for (const std::string& key : options.keys()) {
            const bool secret = redact_ && (is_secret_path(key) || std::ranges::count(NATS_SECRET_OPTIONS, key) > 0);
            const std::string value = secret ? '"' + std::string(REDACTED_VALUE) + '"' : options.get(key).dump();
            if (json.text().size() + key.size() + value.size() <= limit_)
                json.key(key).raw(value);
            else
                truncated = true;
        }
        if (truncated) json.field("truncated", true);
        return json.end_object().take();
    }

    static void report(const PendingRequest& request,
                       std::string_view response,
                       RowOutcome outcome,
                       ExchangeSink& sink) {
        emit_row(sink, table::TableId::nats_events, request, outcome,
                 {NATS_OPERATIONS[request.code].name, request.text, response});
    }

    /// An operation is worth its row without the acknowledgment.
    void on_end(ExchangeSink& sink) override {
        while (!pending_.empty()) {
            const PendingRequest request = pending_.pop();
            report(request, "", {request.start_ns}, sink);
        }
    }
    [[nodiscard]] size_t state_bytes() const override { return sizeof(*this) + pending_.memory_bytes(); }

    size_t limit_;
    bool redact_;
    ParserOptions options_;
    PendingRequests pending_;
    uint64_t discarded_ = 0;  // operations that did not fit, and whose acknowledgments are still to come
    bool verbose_ = false;    // the server acknowledges each operation
};

}  // namespace

Match match_nats(std::string_view bytes, Transport transport) {
    constexpr size_t line_bytes_max = 512;
    constexpr size_t name_bytes_max = 7;
    if (transport != Transport::stream) return Match::no;
    const std::string_view head = bytes.substr(0, line_bytes_max);
    const size_t blank = head.find(' ');
    if (blank == std::string_view::npos)
        return head.size() <= name_bytes_max && is_printable(head) ? Match::need_more : Match::no;
    const auto* operation = std::ranges::find(NATS_OPERATIONS, head.substr(0, blank), &NatsOperation::name);
    if (operation == std::end(NATS_OPERATIONS)) return Match::no;
    const Match sender = operation->sender == Sender::client ? Match::from_client : Match::from_server;
    if (operation->name == "CONNECT" || operation->name == "INFO")
        return match_prefix(head.substr(blank), " {\"", sender);
    // PING, +OK and -ERR are also Redis.
    if (operation->field_count() == 0) return Match::no;
    const size_t end = head.find("\r\n");
    if (end == std::string_view::npos) return head.size() < line_bytes_max ? Match::need_more : Match::no;
    return is_printable(head.substr(0, end)) && parse_nats_line(head.substr(0, end)) ? sender : Match::no;
}

std::unique_ptr<Parser> make_nats_parser(const ParserOptions& options) {
    return std::make_unique<NatsParser>(options);
}

}  // namespace belfry::capture
