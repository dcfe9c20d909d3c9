#include "ingest/loki/decode.h"

#include "base/json.h"
#include "base/number.h"
#include "codec/exposition.h"
#include "codec/lenient_json.h"
#include "codec/protobuf.h"
#include "ingest/logs/record.h"

namespace belfry::ingest::loki {
namespace {

constexpr int64_t SECOND_NS = 1'000'000'000;

Error bad(std::string_view what) {
    return make_error(Code::invalid, "{}", what);
}

/// A bad stream or entry does not stop decoding.
void keep_first(Status status, Status& first_error) {
    if (!status.ok() && first_error.ok()) first_error = std::move(status);
}

Status begin_stream(std::string_view text, LineBuilder& to) {
    std::vector<model::Label> labels;
    std::vector<std::string> unescaped;
    unescaped.reserve(std::count(text.begin(), text.end(), '\\') + 1);  // what is viewed must not move
    if (!text.empty() && text != "{}")
        TRY(codec::decode_exemplar_labels(text, labels, unescaped)
                .context("labels {}", text.size() <= 200 ? text : "of a stream"));
    for (model::Label& label : labels)
        if (std::any_of(unescaped.begin(), unescaped.end(),
                        [&](const std::string& own) { return own.data() == label.value.data(); }))
            label.value = to.keep(std::string(label.value));
    to.begin_inferred_stream(std::move(labels));
    return {};
}

Status take_entry(std::string_view message, LineBuilder& to) {
    codec::ProtoReader entry(message);
    int64_t time_ns = 0;
    std::string_view text;
    std::vector<model::Label> metadata;
    while (entry.next()) {
        if (entry.field() == 1) {
            codec::ProtoReader timestamp(entry.bytes());
            int64_t seconds = 0;
            int64_t nanos = 0;
            while (timestamp.next())
                (timestamp.field() == 1 ? seconds : nanos) = timestamp.int64();
            if (!timestamp.ok()) return bad("malformed timestamp");
            // beyond the year 2262, such as milliseconds sent as seconds: the line gets its time of arrival
            if (__builtin_mul_overflow(seconds, SECOND_NS, &time_ns) ||
                __builtin_add_overflow(time_ns, nanos, &time_ns))
                time_ns = 0;
        } else if (entry.field() == 2) {
            text = entry.bytes();
        } else if (entry.field() == 3) {
            codec::ProtoReader pair(entry.bytes());
            model::Label& label = metadata.emplace_back();
            while (pair.next())
                (pair.field() == 1 ? label.name : label.value) = pair.bytes();
            if (!pair.ok()) return bad("malformed structured metadata");
        }
    }
    if (!entry.ok()) return bad("malformed entry");
    to.add(time_ns, text);
    for (const model::Label& label : metadata)
        to.add_label(label.name, label.value);
    return {};
}

/// A text; of other values their JSON.
std::string text_of(const JsonView& value) {
    std::optional<std::string> text = value.as_string();
    return text ? *std::move(text) : value.dump();
}

/// A number that is a current time only in seconds, milliseconds or microseconds is read in that unit.
int64_t to_ns(int64_t number) {
    constexpr int64_t RECENT_NS_MIN = 1'000'000'000'000'000'000;  // September 2001
    if (number >= RECENT_NS_MIN) return number;
    const int64_t scaled = record_time_ns(std::to_string(number)).value_or(0);
    return scaled >= RECENT_NS_MIN ? scaled : number;
}

/// Nanoseconds, as a number or a string, or a date; 0 is now.
std::optional<int64_t> time_of(const JsonView& value) {
    if (const auto number = value.as_int()) return to_ns(*number);
    const std::string text = text_of(value);
    if (const auto number = parse_int(text)) return to_ns(*number);
    constexpr double NS_MIN = 1e17;  // smaller numbers with a fraction are seconds
    constexpr double NS_MAX = 9e18;
    if (const auto real = parse_double(text); real && *real >= NS_MIN && *real < NS_MAX)
        return static_cast<int64_t>(*real);
    return record_time_ns(text);
}

/// A line whose timestamp cannot be read gets the current time and keeps the value as metadata.
void add_line(std::optional<int64_t> time_ns, const JsonView& time, const JsonView& line, LineBuilder& to) {
    to.add(time_ns.value_or(0), to.keep(text_of(line)));
    if (!time_ns) to.add_label("timestamp", to.keep(text_of(time)));
}

/// `{"labels": "{app=\"shop\"}", "entries": [{"ts": "2026-12-23T10:00:00Z", "line": "..."}]}`, as before Loki 1.0.
Status take_old_stream(const JsonView& stream, LineBuilder& to) {
    TRY(begin_stream(to.keep(stream.string_or("labels", "")), to));
    const JsonView entries = stream.get("entries");
    Status first_error;
    for (size_t i = 0; i < entries.size(); ++i) {
        const JsonView entry = entries.at(i);
        if (entry.get("line").is_null())
            keep_first(bad("an entry must be {\"ts\": \"2026-12-23T10:00:00Z\", \"line\": \"...\"}"), first_error);
        else
            add_line(record_time_ns(text_of(entry.get("ts"))), entry.get("ts"), entry.get("line"), to);
    }
    return first_error;
}

Status take_stream(const JsonView& stream, LineBuilder& to) {
    if (stream.get("labels").is_string() && stream.get("entries").is_array()) return take_old_stream(stream, to);
    const JsonView source = stream.get("stream");
    const JsonView values = stream.get("values");
    if (!source.is_object() || !values.is_array()) return bad("a stream needs a `stream` object and a `values` array");
    std::vector<model::Label> labels;
    for (const std::string& name : source.keys())
        if (const JsonView value = source.get(name); !value.is_null())
            labels.push_back({to.keep(name), to.keep(text_of(value))});
    to.begin_inferred_stream(std::move(labels));
    Status first_error;
    for (size_t i = 0; i < values.size(); ++i) {
        const JsonView value = values.at(i);
        const JsonView line = value.at(1);
        if (line.is_null()) {
            keep_first(bad("a value must be [\"time in nanoseconds\", \"line\"]"), first_error);
            continue;
        }
        const JsonView time = value.at(0);
        add_line(time_of(time), time, line, to);
        const JsonView metadata = value.at(2);
        for (const std::string& name : metadata.keys())
            to.add_label(to.keep(name), to.keep(text_of(metadata.get(name))));
    }
    return first_error;
}

}  // namespace

Status decode_protobuf(std::string_view message, LineBuilder& to) {
    Status first_error;
    codec::ProtoReader request(message);
    while (request.next()) {
        if (request.field() != 1) continue;
        const std::string_view stream = request.bytes();
        std::string_view labels;
        codec::ProtoReader head(stream);
        while (head.next())
            if (head.field() == 1) labels = head.bytes();
        if (Status begun = head.ok() ? begin_stream(labels, to) : Status(bad("malformed stream")); !begun.ok()) {
            keep_first(std::move(begun), first_error);
            continue;
        }
        codec::ProtoReader entries(stream);
        while (entries.next())
            if (entries.field() == 2) keep_first(take_entry(entries.bytes(), to), first_error);
    }
    if (!request.ok()) return bad("the body is not a Loki PushRequest");
    return first_error;
}

Status decode_json(std::string_view message, LineBuilder& to) {
    const JsonView request = TRY(codec::parse_lenient_json(message));
    const JsonView streams = request.get("streams");
    if (!streams.is_array()) return bad("the `streams` array is missing");
    Status first_error;
    for (size_t i = 0; i < streams.size(); ++i)
        keep_first(take_stream(streams.at(i), to), first_error);
    return first_error;
}

}  // namespace belfry::ingest::loki
