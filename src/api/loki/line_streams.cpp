#include "api/loki/line_streams.h"

#include "base/json.h"

namespace belfry::loki {
namespace {

using From = logql::Entry::From;

constexpr size_t STREAM_JSON_BYTES = 24;  // {"stream":,"values":[]},
constexpr size_t TRAILER_BYTES = 512;     // what callers append, which must not double the string

}  // namespace

bool wants_categories(const http::Request& request) {
    return request.header("x-loki-response-encoding-flags").find("categorize-labels") != std::string_view::npos;
}

template <typename Wanted>
void LineStreams::append_labels(std::string& out, const Wanted& wanted) const {
    char before = '{';
    for (const logql::Entry::Label& label : labels_) {
        if (!wanted(label)) continue;
        out += std::exchange(before, ',');
        append_json_string(out, label.name);
        append_json_string(out += ':', label.value);
    }
    if (before == '{') out += '{';
    out += '}';
}

void LineStreams::append_categories(std::string& out) const {
    out += ",{";
    char before = '\0';
    for (const auto& [name, from] :
         {std::pair{"structuredMetadata", From::metadata}, std::pair{"parsed", From::parsed}}) {
        const auto is_of = [from = from](const logql::Entry::Label& label) { return label.from == from; };
        if (std::none_of(labels_.begin(), labels_.end(), is_of)) continue;
        if (before != '\0') out += before;
        before = ',';
        append_json_string(out, name);
        append_labels(out += ':', is_of);
    }
    out += '}';
}

void LineStreams::write(const logql::Entry& entry, LineJson& out) {
    entry.labels(labels_);
    out.labels.clear();
    append_labels(out.labels, [this](const auto& label) { return !categorized_ || label.from == From::stream; });
    out.value = fmt::format("[\"{}\",", entry.time_ns());
    append_json_string(out.value, entry.text());
    if (categorized_) append_categories(out.value);
    out.value += ']';
}

size_t LineStreams::add(const logql::Entry& entry) {
    const size_t before = bytes_;
    write(entry, line_);
    add(line_);
    return bytes_ - before;
}

void LineStreams::add(const LineJson& line) {
    auto place = numbers_.find(line.labels);
    if (place == numbers_.end()) {
        place = numbers_.emplace(line.labels, streams_.size()).first;
        streams_.push_back({line.labels, {}});
        bytes_ += line.labels.size() + STREAM_JSON_BYTES;
    }
    std::string& values = streams_[place->second].values;
    if (!values.empty()) values += ',';
    values += line.value;
    ++lines_;
    bytes_ += line.value.size() + 1;
}

void LineStreams::append(std::string& out) const {
    out.reserve(out.size() + bytes_ + TRAILER_BYTES);
    out += '[';
    for (const Stream& stream : streams_) {
        if (&stream != &streams_.front()) out += ',';
        (out += "{\"stream\":") += stream.labels;
        ((out += ",\"values\":[") += stream.values) += "]}";
    }
    out += ']';
}

}  // namespace belfry::loki
