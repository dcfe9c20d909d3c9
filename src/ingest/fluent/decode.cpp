#include "ingest/fluent/decode.h"

#include "base/bytes.h"
#include "base/json.h"
#include "codec/msgpack.h"
#include "ingest/logs/record.h"

#include <map>

namespace belfry::ingest::fluent {
namespace {

using codec::MsgpackReader;
using Kind = MsgpackReader::Kind;

constexpr int64_t SECOND_NS = 1'000'000'000;
constexpr int DEPTH_MAX = 32;

Error bad(std::string_view what) {
    return make_error(Code::invalid, "invalid forward protocol message: {}", what);
}

bool write_json(MsgpackReader& in, JsonWriter& out, int depth);

/// MessagePack allows keys of any type. Those that are not strings get their JSON form. Inside such a key,
/// lists and maps are abbreviated, because quoting keys within keys would double their size on every level.
bool write_key(MsgpackReader& in, JsonWriter& out, int depth) {
    if (in.kind() == Kind::text) {
        out.key(in.text());
        return true;
    }
    JsonWriter key;
    if (!write_json(in, key, std::max(depth + 1, DEPTH_MAX))) return false;
    out.key(key.text());
    return true;
}

/// A value as JSON, which all records are read as. False when it is truncated.
bool write_json(MsgpackReader& in, JsonWriter& out, int depth) {
    if (depth > DEPTH_MAX && (in.kind() == Kind::list || in.kind() == Kind::map)) {
        in.skip();
        out.string("[nested too deeply]");
        return in.ok();
    }
    switch (in.kind()) {
        case Kind::nil:
            in.skip();
            out.null();
            break;
        case Kind::boolean: out.boolean(in.boolean()); break;
        case Kind::integer: {
            const bool is_positive = MsgpackReader(in).real() > 0;
            const int64_t value = in.integer();  // negative past 2^63
            if (is_positive)
                out.unsigned_integer(static_cast<uint64_t>(value));
            else
                out.integer(value);
            break;
        }
        case Kind::real: out.number(in.real()); break;
        case Kind::text: out.string(in.text()); break;
        case Kind::extension: {
            int8_t type = 0;
            out.string(in.extension(type));
            break;
        }
        case Kind::list:
            out.begin_array();
            for (uint32_t left = in.list_size(); left > 0 && in.ok(); --left)
                if (!write_json(in, out, depth + 1)) return false;
            out.end_array();
            break;
        case Kind::map:
            out.begin_object();
            for (uint32_t left = in.map_size(); left > 0 && in.ok(); --left)
                if (!write_key(in, out, depth) || !write_json(in, out, depth + 1)) return false;
            out.end_object();
            break;
        case Kind::none: return false;
    }
    return in.ok();
}

int64_t read_time_ns(MsgpackReader& in) {
    if (in.kind() == Kind::extension) {
        int8_t type = 0;
        const std::string_view bytes = in.extension(type);
        if (type != 0 || bytes.size() != 8) return 0;
        return int64_t{__builtin_bswap32(get_le<uint32_t>(bytes.data()))} * SECOND_NS +
               __builtin_bswap32(get_le<uint32_t>(bytes.data() + 4));
    }
    if (in.kind() != Kind::integer && in.kind() != Kind::real) {
        in.skip();
        return 0;
    }
    const double seconds = in.real();
    constexpr double SECONDS_MAX = 9e9;
    return seconds > 0 && seconds < SECONDS_MAX ? static_cast<int64_t>(seconds * 1e6) * 1'000 : 0;
}

RecordFields fields_of(std::string_view tag) {
    RecordFields out = RecordFields::usual();
    out.time.clear();  // each event has one of its own
    out.assumed = {{"tag", std::string(tag)}};
    return out;
}

/// Joins Docker's partial messages. A line that is not complete keeps the partial_* fields of its last part.
class PartialLines {
  public:
    explicit PartialLines(LineBuilder& to) : to_(to) {}

    /// False if the record is no partial message.
    [[nodiscard]] bool add(std::string_view tag, int64_t time_ns, const JsonView& record) {
        const std::optional<std::string> id = record.get("partial_id").as_string();
        if (!id || !record.get("log").is_string() || !record.has("partial_last")) return false;
        const bool is_first = record.string_or("partial_ordinal", "") == "1";
        const auto entry = open_.try_emplace(*id, Line{std::string(tag), time_ns, is_first, {}, {}}).first;
        Line& line = entry->second;
        line.text_before += std::exchange(line.record, record).string_or("log", "");
        const bool is_last = record.string_or("partial_last", "") == "true";
        if (!is_last && line.text_before.size() < JOINED_BYTES_MAX) return true;
        write(line, is_last && line.has_first);
        open_.erase(entry);
        return true;
    }
    void flush() {
        for (const auto& [id, line] : std::exchange(open_, {}))
            write(line, false);
    }

  private:
    struct Line {
        std::string tag;
        int64_t time_ns = 0;
        bool has_first = false;
        std::string text_before;
        JsonView record;  // of the latest part
    };
    void write(const Line& line, bool is_complete) {
        RecordFields fields = fields_of(line.tag);
        fields.text = {"log"};
        if (is_complete) fields.ignored = {"partial_*"};
        RecordReader(fields, to_).add(line.record, line.time_ns, line.text_before);
    }

    LineBuilder& to_;
    std::map<std::string, Line> open_;  // by partial_id
};

/// The events of one message.
class Events {
  public:
    Events(std::string_view tag, PartialLines& partials, LineBuilder& to)
        : tag_(tag), partials_(partials), to_(to), fields_(fields_of(tag)), reader_(fields_, to) {}

    /// What stands behind the time: a map, or else a line. A refusal would bring the whole chunk again and again.
    [[nodiscard]] bool add(int64_t time_ns, MsgpackReader& in) {
        const bool is_record = in.kind() == Kind::map;
        JsonWriter json;
        if (!write_json(in, json, 0)) return false;
        const Result<JsonView> value = JsonView::parse(json.take());
        if (!value.ok()) return false;
        if (is_record && partials_.add(tag_, time_ns, *value))
            reader_.leave_stream();
        else if (is_record)
            reader_.add(*value, time_ns);
        else
            reader_.add_text(to_.keep(value->as_string().value_or(value->dump())), time_ns);
        return true;
    }
    /// An entry of another shape than expected becomes a line as a whole. False when it is truncated.
    [[nodiscard]] bool add_entry(MsgpackReader& in) {
        const MsgpackReader begin = in;
        if (add_timed_record(in)) return true;
        in = begin;
        return add(0, in);
    }

  private:
    /// `[time, record]`, `[[time, metadata], record]`
    [[nodiscard]] bool add_timed_record(MsgpackReader& in) {
        if (in.kind() != Kind::list || in.list_size() != 2) return false;
        int64_t time_ns = 0;
        if (in.kind() == Kind::list) {
            if (in.list_size() != 2) return false;
            time_ns = read_time_ns(in);
            in.skip();
        } else {
            time_ns = read_time_ns(in);
        }
        return in.ok() && add(time_ns, in);
    }

    const std::string_view tag_;
    PartialLines& partials_;
    LineBuilder& to_;
    const RecordFields fields_;
    RecordReader reader_;
};

struct Option {
    std::string_view chunk;
    codec::Coding compressed = codec::Coding::identity;  // of packed events
};

Result<Option> read_option(MsgpackReader& in) {
    Option out;
    std::string_view compressed = "text";
    in.map([&](std::string_view key) {
        if (key == "chunk") out.chunk = in.text();
        if (key == "compressed") compressed = in.text();
    });
    if (compressed == "text") return out;  // that is, not
    const std::optional<codec::Coding> known = codec::coding_from_name(compressed);
    if (!known) return bad(fmt::format("unknown compression {}", compressed));
    out.compressed = *known;
    return out;
}

Status add_packed(std::string_view packed, Events& events) {
    MsgpackReader in(packed);
    while (!in.done())
        if (!events.add_entry(in)) return bad("truncated event in a packed chunk");
    return {};
}

/// `{"ack": chunk}`, with a string of up to 255 bytes.
void acknowledge(std::string_view chunk, std::string& answers) {
    constexpr size_t CHUNK_BYTES_MAX = 255;
    chunk = chunk.substr(0, CHUNK_BYTES_MAX);
    answers +=
        "\x81\xa3"
        "ack\xd9";
    answers += static_cast<char>(chunk.size());
    answers += chunk;
}

/// The ID in a message's option, which comes after the events; "" if it has none.
std::string_view chunk_of(MsgpackReader in) {
    if (in.kind() != Kind::list) return {};
    const uint32_t parts = in.list_size();
    if (parts < 3 || parts > 4 || in.kind() != Kind::text || MsgpackReader(in).text().empty()) return {};
    in.skip();
    const bool has_events = in.kind() == Kind::list || in.kind() == Kind::text;
    if (parts != (has_events ? 3 : 4)) return {};
    for (uint32_t part = 2; part < parts; ++part)
        in.skip();
    const Result<Option> option = read_option(in);
    return option.ok() && in.ok() ? option->chunk : std::string_view();
}

Status decode_message(MsgpackReader& in,
                      const codec::DecompressLimits& limits,
                      PartialLines& partials,
                      LineBuilder& to,
                      std::string& answers) {
    if (in.kind() != Kind::list) return bad("expected an array");
    uint32_t parts = in.list_size();
    if (parts < 2 || parts > 4 || in.kind() != Kind::text) return bad("expected an array of a tag and events");
    Events events(in.text(), partials, to);
    parts -= 2;
    std::string_view packed;
    const Kind kind = in.kind();
    Status added;
    if (kind == Kind::list) {
        for (uint32_t left = in.list_size(); left > 0 && in.ok(); --left) {
            const MsgpackReader entry = in;
            if (events.add_entry(in)) continue;
            added = bad("truncated event");
            in = entry;
            in.skip();
        }
    } else if (kind == Kind::text) {
        packed = in.text();
    } else {
        const int64_t time_ns = read_time_ns(in);
        if (parts == 0 || !events.add(time_ns, in)) return bad("truncated event");
        --parts;
    }
    Option option;
    if (parts > 0) option = TRY(read_option(in));
    if (!in.ok()) return bad("truncated");
    if (option.compressed != codec::Coding::identity)
        added = add_packed(TRY(codec::decompress(option.compressed, packed, limits)), events);
    else if (!packed.empty())
        added = add_packed(packed, events);
    // also with a broken event: a retry cannot repair it, and would repeat the others
    if (!option.chunk.empty()) acknowledge(option.chunk, answers);
    return added;
}

}  // namespace

Status decode(std::string_view messages, const codec::DecompressLimits& limits, LineBuilder& to, std::string& answers) {
    MsgpackReader in(messages);
    to.tolerate_wrong_clocks();
    PartialLines partials(to);
    Status first_error;
    while (in.ok() && !in.done()) {
        if (in.kind() == Kind::nil) {  // a heartbeat
            in.skip();
            continue;
        }
        const MsgpackReader begin = in;
        // a client that got no acknowledgment sends the same message, with the same chunk ID
        std::optional<Hash128> key;
        if (const std::string_view chunk = chunk_of(in); !chunk.empty()) {
            MsgpackReader end = in;
            end.skip();
            MsgpackReader tag = in;
            static_cast<void>(tag.list_size());
            // with the events, because a client may reuse its IDs
            key = hash128({tag.text().data(), chunk.data() + chunk.size()});
            if (!to.begin_unique_message(*key)) {
                acknowledge(chunk, answers);
                in = end;
                continue;
            }
        }
        const size_t answered = answers.size();
        Status decoded = decode_message(in, limits, partials, to, answers);
        to.end_unique_message();
        if (decoded.ok()) continue;
        if (key && answers.size() == answered) to.abandon_unique_message(*key);
        if (first_error.ok()) first_error = std::move(decoded);
        in = begin;
        in.skip();
    }
    partials.flush();
    return first_error;
}

Partial partial_of(std::string_view message) {
    MsgpackReader in(message);
    if (in.kind() != Kind::list || !chunk_of(in).empty() || in.list_size() < 3) return {};
    in.skip();  // the tag
    if (in.kind() == Kind::list || in.kind() == Kind::text) return {};
    in.skip();  // the time
    Partial out;
    in.map([&](std::string_view key) {
        if (key == "partial_id") out.id = in.text();
        if (key == "partial_last") out.is_last = in.text() == "true";
    });
    return in.ok() ? out : Partial();
}

size_t first_message_bytes(std::string_view messages) {
    size_t at = 0;
    for (uint64_t values = 1; values > 0;) {
        const codec::MsgpackHead head = codec::msgpack_head(messages.substr(at));
        if (head.bytes == 0) return messages.size();
        at += head.bytes;
        values += head.parts - 1;
    }
    return at;
}

size_t Cutter::whole_bytes(std::string_view bytes) {
    while (at_ < bytes.size()) {
        const codec::MsgpackHead head = codec::msgpack_head(bytes.substr(at_));
        if (head.bytes == 0) break;
        at_ += head.bytes;
        values_ += head.parts - 1;
        if (values_ > 0) continue;
        whole_ = at_;
        values_ = 1;
    }
    return whole_;
}

void Cutter::taken(size_t bytes) {
    at_ -= bytes;
    whole_ -= bytes;
}

}  // namespace belfry::ingest::fluent
