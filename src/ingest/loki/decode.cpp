#include "ingest/loki/decode.h"

#include "base/json.h"
#include "base/number.h"
#include "codec/exposition.h"
#include "codec/protobuf.h"
#include "ingest/logs/record.h"

namespace belfry::ingest::loki {
namespace {

constexpr int64_t SECOND_NS = 1'000'000'000;

Error bad(std::string_view what) {
    return make_error(Code::invalid, "{}", what);
}

Status begin_stream(std::string_view text, LineBuilder& to) {
    std::vector<model::Label> labels;
    std::vector<std::string> unescaped;
    unescaped.reserve(std::count(text.begin(), text.end(), '\\') + 1);  // what is viewed must not move
    if (!text.empty() && text != "{}")
        TRY(codec::decode_exemplar_labels(text, labels, unescaped).context("labels {}", text.substr(0, 200)));
    for (model::Label& label : labels)
        if (std::any_of(unescaped.begin(), unescaped.end(),
                        [&](const std::string& own) { return own.data() == label.value.data(); }))
            label.value = to.keep(std::string(label.value));
    to.begin_stream(std::move(labels));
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
            while (timestamp.next())
                time_ns += timestamp.int64() * (timestamp.field() == 1 ? SECOND_NS : 1);
            if (!timestamp.ok()) return bad("malformed timestamp");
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

Result<int64_t> time_of(const JsonView& value) {
    if (const auto number = value.as_int()) return *number;
    const auto text = value.as_string();
    const auto number = text ? parse_int(*text) : std::nullopt;
    if (!number) return bad("the timestamp of a line is not a number of nanoseconds");
    return *number;
}

/// A text; of other values their JSON.
std::string text_of(const JsonView& value) {
    return value.as_string().value_or(value.is_string() ? "" : value.dump());
}

/// `{"labels": "{app=\"shop\"}", "entries": [{"ts": "2026-12-23T10:00:00Z", "line": "..."}]}`, as before Loki 1.0.
Status take_old_stream(const JsonView& stream, LineBuilder& to) {
    TRY(begin_stream(to.keep(stream.string_or("labels", "")), to));
    const JsonView entries = stream.get("entries");
    for (size_t i = 0; i < entries.size(); ++i) {
        const JsonView entry = entries.at(i);
        const std::optional<int64_t> time_ns = record_time_ns(text_of(entry.get("ts")));
        auto line = entry.get("line").as_string();
        if (!line || !time_ns) return bad("an entry must be {\"ts\": \"2026-12-23T10:00:00Z\", \"line\": \"...\"}");
        to.add(*time_ns, to.keep(*std::move(line)));
    }
    return {};
}

Status take_stream(const JsonView& stream, LineBuilder& to) {
    if (stream.get("labels").is_string() && stream.get("entries").is_array()) return take_old_stream(stream, to);
    const JsonView source = stream.get("stream");
    const JsonView values = stream.get("values");
    if (!source.is_object() || !values.is_array()) return bad("a stream needs a `stream` object and a `values` array");
    std::vector<model::Label> labels;
    for (const std::string& name : source.keys()) {
        auto value = source.get(name).as_string();
        if (!value) return bad("a label value is not a string");
        labels.push_back({to.keep(name), to.keep(*std::move(value))});
    }
    to.begin_stream(std::move(labels));
    for (size_t i = 0; i < values.size(); ++i) {
        const JsonView value = values.at(i);
        auto line = value.at(1).as_string();
        if (!line) return bad("a value must be [\"time in nanoseconds\", \"line\"]");
        to.add(TRY(time_of(value.at(0))), to.keep(*std::move(line)));
        const JsonView metadata = value.at(2);
        for (const std::string& name : metadata.keys())
            to.add_label(to.keep(name), to.keep(text_of(metadata.get(name))));
    }
    return {};
}

}  // namespace

Status decode_protobuf(std::string_view message, LineBuilder& to) {
    codec::ProtoReader request(message);
    while (request.next()) {
        if (request.field() != 1) continue;
        const std::string_view stream = request.bytes();
        std::string_view labels;
        codec::ProtoReader head(stream);
        while (head.next())
            if (head.field() == 1) labels = head.bytes();
        if (!head.ok()) return bad("malformed stream");
        TRY(begin_stream(labels, to));
        codec::ProtoReader entries(stream);
        while (entries.next())
            if (entries.field() == 2) TRY(take_entry(entries.bytes(), to));
    }
    if (!request.ok()) return bad("the body is not a Loki PushRequest");
    return {};
}

Status decode_json(std::string_view message, LineBuilder& to) {
    const JsonView request = TRY(JsonView::parse(message));
    const JsonView streams = request.get("streams");
    if (!streams.is_array()) return bad("the `streams` array is missing");
    for (size_t i = 0; i < streams.size(); ++i)
        TRY(take_stream(streams.at(i), to));
    return {};
}

}  // namespace belfry::ingest::loki
