#include "forward/split_request.h"

#include "codec/protobuf.h"

#include <span>

namespace belfry::forward {
namespace {

using Halves = std::optional<std::array<std::string, 2>>;

/// One nesting level of a protobuf request, as bit sets of field numbers.
struct Level {
    uint32_t nested = 0;  // repeated messages of the next level; on the last level, the items
    uint32_t extras = 0;  // repeated messages that go to one half but are not items
};
using Levels = std::span<const Level>;

Levels levels_of(Protocol protocol) {
    static constexpr Level SAMPLES[] = {{1U << 1, 1U << 3},              // series; metadata
                                        {1U << 2 | 1U << 4, 1U << 3}};   // samples and histograms; exemplars
    static constexpr Level SPANS[] = {{1U << 1}, {1U << 2}, {1U << 2}};  // resources, scopes, spans
    static constexpr Level LINES[] = {{1U << 1}, {1U << 2}};             // streams, entries
    if (protocol == Protocol::remote_write) return SAMPLES;
    return protocol == Protocol::otlp ? Levels(SPANS) : Levels(LINES);
}

bool has_field(uint32_t fields, uint32_t number) {
    return number < 32 && (fields >> number & 1) != 0;
}

uint64_t count_items(std::string_view message, Levels levels) {
    if (levels.empty()) return 1;
    uint64_t count = 0;
    for (codec::ProtoReader reader(message); reader.next();)
        if (has_field(levels[0].nested, reader.field())) count += count_items(reader.bytes(), levels.subspan(1));
    return count;
}

Halves split_message(std::string_view message, Levels levels) {
    if (levels.empty()) return std::nullopt;
    std::string shared;
    std::vector<std::pair<uint32_t, std::string_view>> parts;
    codec::ProtoReader reader(message);
    for (const char* begin = message.data(); reader.next(); begin = reader.position()) {
        if (has_field(levels[0].nested | levels[0].extras, reader.field()))
            parts.emplace_back(reader.field(), reader.bytes());
        else
            shared.append(begin, reader.position());
    }
    if (!reader.ok() || parts.empty()) return std::nullopt;
    std::array<std::string, 2> out = {shared, shared};
    if (parts.size() > 1) {
        for (size_t i = 0; i < parts.size(); ++i)
            codec::ProtoWriter(out[i < parts.size() / 2 ? 0 : 1]).bytes(parts[i].first, parts[i].second);
        return out;
    }
    const auto [field, content] = parts[0];
    const Halves inner = has_field(levels[0].nested, field) ? split_message(content, levels.subspan(1)) : std::nullopt;
    if (!inner) return std::nullopt;
    for (size_t i = 0; i < out.size(); ++i)
        codec::ProtoWriter(out[i]).bytes(field, (*inner)[i]);
    return out;
}

uint64_t count_lines(std::string_view text) {
    return static_cast<uint64_t>(std::count(text.begin(), text.end(), '\n'));
}

Halves split_lines(std::string_view text) {
    size_t end = 0;
    for (uint64_t left = count_lines(text) / 2; left > 0; --left)
        end = text.find('\n', end) + 1;
    if (end == 0) return std::nullopt;
    return std::array{std::string(text.substr(0, end)), std::string(text.substr(end))};
}

}  // namespace

std::optional<std::array<RequestPart, 2>> split_request(Protocol protocol, std::string_view message) {
    if (protocol == Protocol::blobs) return std::nullopt;
    const bool is_text = protocol == Protocol::span_lines;
    Halves halves = is_text ? split_lines(message) : split_message(message, levels_of(protocol));
    if (!halves) return std::nullopt;
    std::array<RequestPart, 2> out;
    for (size_t i = 0; i < out.size(); ++i) {
        out[i].message = std::move((*halves)[i]);
        out[i].items = is_text ? count_lines(out[i].message) : count_items(out[i].message, levels_of(protocol));
    }
    return out;
}

std::string without_samples(std::string_view message) {
    const Levels levels = levels_of(Protocol::remote_write);
    std::string out;
    for (codec::ProtoReader in(message); in.next();)
        if (!has_field(levels[0].nested, in.field()) || count_items(in.bytes(), levels.subspan(1)) == 0)
            codec::ProtoWriter(out).bytes(in.field(), in.bytes());
    return out;
}

}  // namespace belfry::forward
