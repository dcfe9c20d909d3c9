#include "codec/log_lines_record.h"

#include "base/ascii.h"
#include "base/bytes.h"
#include "codec/compress.h"
#include "codec/log_record.h"

#include <unordered_map>

namespace belfry::codec {
namespace {

constexpr uint8_t FIRST_FORMAT = 1;  // codec/log_record.h
constexpr uint8_t FORMAT = 2;
constexpr uint8_t PLAIN = 0;
constexpr uint8_t SNAPPY = 1;
constexpr uint8_t DELETION = 2;
constexpr uint8_t FILTERED_DELETION = 3;  // a coding of its own, because an older binary would delete whole streams
constexpr uint8_t FIELD_DELETION = 4;
constexpr uint8_t MARKED = 16;  // added to the coding of lines
constexpr size_t COMPRESSED_FROM = 512;
constexpr DecompressLimits LIMITS{.bytes_max = LOG_LINES_BYTES_MAX, .ratio_max = 10'000};

Error bad(std::string_view what) {
    return make_error(Code::corrupt, "log record: {}", what);
}

// Differences of any two times; they wrap.
uint64_t difference(int64_t a, int64_t b) {
    return static_cast<uint64_t>(a) - static_cast<uint64_t>(b);
}

void begin_record(std::string& out, uint8_t coding, std::string_view tenant) {
    put_le<uint8_t>(out, FORMAT);
    put_le<uint8_t>(out, coding);
    put_sized(out, tenant);
}

struct Header {
    uint8_t coding = 0;  // without MARKED
    std::string_view tenant;
    std::string_view mark;
};

/// Of format 2.
Result<Header> read_header(ByteReader& reader) {
    uint8_t format = 0;
    Header out;
    if (!reader.le(&format) || !reader.le(&out.coding) || !reader.sized(&out.tenant)) return bad("too short");
    if (format == FORMAT && (out.coding == (PLAIN | MARKED) || out.coding == (SNAPPY | MARKED))) {
        if (!reader.sized(&out.mark)) return bad("too short");
        out.coding -= MARKED;
    }
    if (format != FORMAT || out.coding > FIELD_DELETION) return bad("unknown format");
    return out;
}

Header header_or_empty(std::string_view bytes) {
    ByteReader reader(bytes);
    const Result<Header> header = read_header(reader);
    return header.ok() ? *header : Header();
}

/// Reads the lines of format 2 into `out`, whose first text they are.
class LineReader {
  public:
    LineReader(std::string_view bytes, model::LogLines& out) : reader_(bytes), out_(out) {}

    [[nodiscard]] bool read() { return streams() && names() && lines() && reader_.done(); }

  private:
    /// A count that the bytes that are left can hold: so many follow of at least `bytes_each`.
    [[nodiscard]] bool count(uint64_t* value, uint64_t bytes_each) {
        return reader_.varint(value) && *value <= reader_.left() / bytes_each;
    }

    [[nodiscard]] bool streams() {
        uint64_t streams = 0;
        if (!count(&streams, 2)) return false;
        out_.streams.resize(streams);
        uint64_t lines = 0;
        for (model::LogLines::Stream& stream : out_.streams) {
            uint64_t own = 0;
            if (!reader_.sized(&stream.labels) || !model::Labels::is_canonical(stream.labels) || !reader_.varint(&own))
                return false;
            stream.line_begin = static_cast<uint32_t>(lines);
            stream.line_count = static_cast<uint32_t>(own);
            lines += own;
            if (own > UINT32_MAX || lines > reader_.left()) return false;
        }
        out_.lines.resize(lines);
        return true;
    }

    [[nodiscard]] bool names() {
        uint64_t names = 0;
        if (!count(&names, 1)) return false;
        names_.resize(names);
        return std::all_of(names_.begin(), names_.end(), [&](std::string_view& name) { return reader_.sized(&name); });
    }

    [[nodiscard]] bool lines() {
        uint64_t time = 0;
        sizes_.resize(out_.lines.size());
        for (size_t i = 0; i < out_.lines.size(); ++i) {
            model::LogLines::Line& line = out_.lines[i];
            int64_t step = 0;
            uint64_t metadata = 0;
            if (!reader_.zigzag64(&step) || !reader_.varint(&sizes_[i]) || !count(&metadata, 2)) return false;
            time += static_cast<uint64_t>(step);
            line.time_ns = static_cast<int64_t>(time);
            line.metadata_begin = static_cast<uint32_t>(out_.metadata.size());
            line.metadata_count = static_cast<uint32_t>(metadata);
            for (uint64_t k = 0; k < metadata; ++k) {
                uint64_t name = 0;
                std::string_view value;
                if (!reader_.varint(&name) || name >= names_.size() || !reader_.sized(&value)) return false;
                out_.metadata.push_back({names_[name], value});
            }
        }
        for (size_t i = 0; i < out_.lines.size(); ++i)
            if (!reader_.bytes(sizes_[i], &out_.lines[i].text)) return false;
        return true;
    }

    ByteReader reader_;
    model::LogLines& out_;
    std::vector<std::string_view> names_;
    std::vector<uint64_t> sizes_;
};

/// What Monasca's API wrote before there was a store.
Result<DecodedLogs> decode_first_format(std::string_view bytes) {
    const model::LogBatch batch = TRY(decode_log_batch(bytes));
    auto out = std::make_shared<model::LogLines>();
    out->tenant = batch.tenant;
    for (const model::LogStream& stream : batch.streams) {
        std::vector<model::Label> labels;
        for (const auto& [name, value] : stream.attributes)
            labels.push_back({name, value});
        out->texts.push_back(model::Labels::from(std::move(labels)).bytes());
        out->streams.push_back({out->texts.back(), static_cast<uint32_t>(out->lines.size()),
                                static_cast<uint32_t>(stream.records.size())});
        for (const model::LogRecord& record : stream.records) {
            model::LogLines::Line& line = out->lines.emplace_back();
            line.time_ns = record.time_ns;
            line.text = out->texts.emplace_back(record.body);
            if (record.severity == model::LogSeverity::unknown) continue;
            line.metadata_begin = static_cast<uint32_t>(out->metadata.size());
            line.metadata_count = 1;
            out->metadata.push_back({model::LEVEL_LABEL, out->texts.emplace_back(lower(to_string(record.severity)))});
        }
    }
    return DecodedLogs{std::move(out), std::nullopt};
}

Result<LogDeletion> decode_deletion(ByteReader& reader, uint8_t coding) {
    LogDeletion out;
    uint64_t count = 0;
    if (!reader.le(&out.from_ns) || !reader.le(&out.to_ns) || !reader.varint(&count) || count > reader.left())
        return bad("truncated deletion");
    for (uint64_t i = 0; i < count; ++i) {
        uint8_t op = 0;
        std::string_view name;
        std::string_view value;
        if (!reader.le(&op) || op > static_cast<uint8_t>(model::Matcher::Op::not_regex) || !reader.sized(&name) ||
            !reader.sized(&value))
            return bad("truncated deletion");
        auto matcher = model::Matcher::make(static_cast<model::Matcher::Op>(op), std::string(name), std::string(value));
        if (!matcher) return bad(matcher.error().message);
        out.streams.push_back(std::move(*matcher));
    }
    if (coding == DELETION) return out;
    if (!reader.varint(&count) || count == 0) return bad("truncated deletion");
    for (uint64_t i = 0; i < count; ++i) {
        uint8_t is_negated = 0;
        std::string_view regex;
        std::string_view field;
        if (!reader.le(&is_negated) || !reader.sized(&regex) || (coding == FIELD_DELETION && !reader.sized(&field)))
            return bad("truncated deletion");
        auto pattern = model::Pattern::make(std::string(regex));
        if (!pattern) return bad(pattern.error().message);
        out.filters.push_back({is_negated != 0, std::string(regex), std::move(*pattern), std::string(field)});
    }
    return out;
}

}  // namespace

bool matches_all(const LogTextFilters& filters, std::string_view text, std::span<const model::Label> metadata) {
    return std::ranges::all_of(filters, [&](const LogTextFilter& one) {
        if (one.field.empty()) return one.pattern.found_in(text) != one.is_negated;
        const auto field = std::ranges::find(metadata, one.field, &model::Label::name);
        return field != metadata.end() && one.pattern.found_in(field->value) != one.is_negated;
    });
}

std::string encode_log_deletion(std::string_view tenant, const LogDeletion& deletion) {
    std::string out;
    const bool has_fields = std::ranges::any_of(deletion.filters, [](const auto& one) { return !one.field.empty(); });
    begin_record(out, has_fields ? FIELD_DELETION : deletion.filters.empty() ? DELETION : FILTERED_DELETION, tenant);
    put_le(out, deletion.from_ns);
    put_le(out, deletion.to_ns);
    put_varint(out, deletion.streams.size());
    for (const model::Matcher& matcher : deletion.streams) {
        put_le<uint8_t>(out, static_cast<uint8_t>(matcher.op()));
        put_sized(out, matcher.name());
        put_sized(out, matcher.value());
    }
    if (!deletion.filters.empty()) put_varint(out, deletion.filters.size());
    for (const LogTextFilter& filter : deletion.filters) {
        put_le<uint8_t>(out, filter.is_negated ? 1 : 0);
        put_sized(out, filter.regex);
        if (has_fields) put_sized(out, filter.field);
    }
    return out;
}

std::string encode_log_lines(const model::LogLines& lines, std::string_view mark) {
    std::string body;
    size_t text_bytes = 0;
    for (const model::LogLines::Line& line : lines.lines)
        text_bytes += line.text.size();
    body.reserve(text_bytes + lines.lines.size() * 24 + 1024);
    put_varint(body, lines.streams.size());
    for (const model::LogLines::Stream& stream : lines.streams) {
        put_sized(body, stream.labels);
        put_varint(body, stream.line_count);
    }
    std::unordered_map<std::string_view, uint64_t> numbers;
    std::vector<std::string_view> names;
    for (const model::Label& label : lines.metadata)
        if (numbers.emplace(label.name, names.size()).second) names.push_back(label.name);
    put_varint(body, names.size());
    for (const std::string_view name : names)
        put_sized(body, name);
    int64_t before_ns = 0;
    for (const model::LogLines::Line& line : lines.lines) {
        put_varint(body, zigzag(static_cast<int64_t>(difference(line.time_ns, before_ns))));
        before_ns = line.time_ns;
        put_varint(body, line.text.size());
        put_varint(body, line.metadata_count);
        for (const model::Label& label : lines.metadata_of(line)) {
            put_varint(body, names.size() == 1 ? 0 : numbers.at(label.name));
            put_sized(body, label.value);
        }
    }
    for (const model::LogLines::Line& line : lines.lines)
        body += line.text;
    const bool packed = body.size() >= COMPRESSED_FROM;
    std::string out;
    const uint8_t coding = packed ? SNAPPY : PLAIN;
    begin_record(out, mark.empty() ? coding : coding | MARKED, lines.tenant);
    if (!mark.empty()) put_sized(out, mark);
    out += packed ? compress(Coding::snappy, body) : body;
    return out;
}

std::string_view mark_of_log_record(std::string_view bytes) {
    return header_or_empty(bytes).mark;
}

std::string_view tenant_of_log_record(std::string_view bytes) {
    return header_or_empty(bytes).tenant;
}

Result<DecodedLogs> decode_log_record(std::string_view bytes) {
    if (!bytes.empty() && static_cast<uint8_t>(bytes[0]) == FIRST_FORMAT) return decode_first_format(bytes);
    ByteReader reader(bytes);
    const auto [coding, tenant, mark] = TRY(read_header(reader));
    auto lines = std::make_shared<model::LogLines>();
    lines->tenant = tenant;
    if (coding >= DELETION) {
        LogDeletion deletion = TRY(decode_deletion(reader, coding));
        return DecodedLogs{std::move(lines), std::move(deletion)};
    }
    std::string& body = lines->texts.emplace_back();
    if (coding == SNAPPY) {
        if (Status done = decompress(Coding::snappy, {reader.position(), reader.left()}, LIMITS, body); !done)
            return bad(done.error().message);
    } else {
        body.assign(reader.position(), reader.left());
    }
    if (!LineReader(body, *lines).read()) return bad("truncated");
    return DecodedLogs{std::move(lines), std::nullopt};
}

}  // namespace belfry::codec
