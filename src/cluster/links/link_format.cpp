#include "cluster/links/link_format.h"

#include "base/bytes.h"
#include "base/json.h"

namespace belfry::cluster {
namespace {

constexpr uint8_t LAST = 1;
constexpr size_t TEXT_BYTES_MAX = 1024;  // of each text in a greeting

constexpr Code CODES[] = {Code::invalid,   Code::not_found,   Code::conflict, Code::corrupt,
                          Code::exhausted, Code::unavailable, Code::timeout,  Code::internal,
                          Code::too_large, Code::try_again,   Code::damaged};

}  // namespace

void put_piece(std::string& out, const PieceHeader& header, std::string_view content) {
    INVARIANT(content.size() <= PIECE_BYTES_MAX, "a message is cut into pieces");
    put_le(out, static_cast<uint32_t>(content.size()));
    put_le(out, static_cast<uint8_t>(header.kind));
    put_le(out, static_cast<uint8_t>(header.last ? LAST : 0));
    put_le(out, uint16_t{0});
    put_le(out, header.id);
    out.append(content);
}

Result<PieceHeader> read_piece_header(std::string_view bytes) {
    ByteReader reader(bytes);
    PieceHeader out;
    uint8_t kind = 0;
    uint8_t flags = 0;
    uint16_t reserved = 0;
    if (!reader.le(&out.bytes) || !reader.le(&kind) || !reader.le(&flags) || !reader.le(&reserved) ||
        !reader.le(&out.id))
        return make_error(Code::corrupt, "truncated frame header: {} bytes", bytes.size());
    if (out.bytes > PIECE_BYTES_MAX || kind < static_cast<uint8_t>(PieceKind::greeting) ||
        kind > static_cast<uint8_t>(PieceKind::pong) || flags > LAST || reserved != 0)
        return make_error(Code::corrupt, "invalid frame: {} bytes of kind {}", out.bytes, kind);
    out.kind = static_cast<PieceKind>(kind);
    out.last = flags == LAST;
    return out;
}

std::string encode_greeting(const Greeting& greeting) {
    JsonWriter out;
    out.begin_object();
    out.field("cluster", greeting.cluster);
    out.field("node", greeting.node);
    out.field("name", greeting.name);
    out.field("address", greeting.address);
    out.field("version", greeting.version);
    out.field("clock_ms", greeting.clock_ms);
    out.field("shared_keys", greeting.shared_keys);
    out.field("kafka", greeting.kafka);
    out.field("transactions", greeting.transactions);
    out.field("to", greeting.to).field("replaces", greeting.replaces).field("has_data", greeting.has_data);
    out.field("instance", greeting.instance).field("join_list", greeting.join_list).field("shards", greeting.shards);
    if (greeting.reads_batches) out.field("reads_batches", true);
    out.key("removed").begin_array();
    for (const NodeId node : greeting.removed)
        out.unsigned_integer(node);
    out.end_array();
    out.key("formats").begin_array();
    out.unsigned_integer(greeting.formats.oldest).unsigned_integer(greeting.formats.newest);
    out.end_array().end_object();
    return out.take();
}

Result<Greeting> decode_greeting(std::string_view text) {
    const JsonView json = TRY(JsonView::parse(text).context("greeting"));
    const JsonView formats = json.get("formats");
    const int64_t node = json.int_or("node", -1);
    const int64_t oldest = formats.at(0).as_int().value_or(-1);
    const int64_t newest = formats.at(1).as_int().value_or(-1);
    if (node < 0 || node > UINT32_MAX || oldest < 0 || newest < oldest || newest > UINT32_MAX)
        return make_error(Code::corrupt, "the handshake has no node ID or format version range");
    Greeting out{.node = static_cast<NodeId>(node),
                 .clock_ms = json.int_or("clock_ms", 0),
                 .formats = {static_cast<uint32_t>(oldest), static_cast<uint32_t>(newest)},
                 .transactions = static_cast<uint32_t>(json.int_or("transactions", 1)),
                 .to = static_cast<NodeId>(json.int_or("to", 0)),
                 .has_data = json.bool_or("has_data", false),
                 .replaces = static_cast<NodeId>(json.int_or("replaces", 0))};
    out.reads_batches = json.bool_or("reads_batches", false);
    const JsonView removed = json.get("removed");
    for (size_t i = 0; i < removed.size(); ++i)
        out.removed.push_back(static_cast<NodeId>(removed.at(i).as_int().value_or(0)));
    for (const auto& [name, field] : {std::pair{"cluster", &Greeting::cluster},
                                      {"name", &Greeting::name},
                                      {"address", &Greeting::address},
                                      {"version", &Greeting::version},
                                      {"shared_keys", &Greeting::shared_keys},
                                      {"kafka", &Greeting::kafka},
                                      {"shards", &Greeting::shards},
                                      {"instance", &Greeting::instance},
                                      {"join_list", &Greeting::join_list}}) {
        out.*field = json.string_or(name, "");
        if ((out.*field).size() > TEXT_BYTES_MAX)
            return make_error(Code::corrupt, "handshake field {} is too long", name);
    }
    return out;
}

std::string encode_answer(const Result<std::string>& answer) {
    std::string out;
    put_sized(out, answer.ok() ? std::string_view() : to_string(answer.error().code));
    out += answer.ok() ? *answer : answer.error().message;
    return out;
}

Result<std::string> decode_answer(std::string_view bytes) {
    ByteReader reader(bytes);
    std::string_view name;
    std::string_view rest;
    if (!reader.sized(&name) || !reader.bytes(reader.left(), &rest))
        return make_error(Code::corrupt, "malformed response");
    if (name.empty()) return std::string(rest);
    const auto code = std::find_if(std::begin(CODES), std::end(CODES), [&](Code c) { return to_string(c) == name; });
    return Error{code == std::end(CODES) ? Code::internal : *code, std::string(rest)};
}

}  // namespace belfry::cluster
