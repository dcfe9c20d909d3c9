#pragma once

#include "base/result.h"
#include "ingest/logs/line_builder.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace belfry::tests {

/// Decodes `message` as a log receiver does, and checks what the log store relies on. Returns null if the decoder
/// rejects the message.
inline std::shared_ptr<const model::LogLines> decode_and_check_lines(std::string_view message,
                                                                     Status (*decode)(std::string_view,
                                                                                      ingest::LineBuilder&)) {
    // Small limits, so that short inputs reach truncation and every kind of rejection.
    const ingest::LogConfig config{.line_bytes_max = 64, .labels_max = 4, .label_bytes_max = 32};
    const ingest::LineBuilder::Times times{
        .now_ns = 1'795'348'800'000'000'000, .oldest_ns = 1'000'000'000, .newest_ns = 4'000'000'000'000'000'000};
    ingest::LineBuilder builder("default", config, times);
    if (const Status status = decode(builder.keep(std::string(message)), builder); !status.ok()) {
        INVARIANT(!status.error().message.empty(), "a rejection has a reason");
        return nullptr;
    }
    const std::shared_ptr<const model::LogLines> lines = builder.finish();
    const ingest::LineOutcome& outcome = builder.outcome();
    INVARIANT(outcome.accepted == lines->lines.size(), "the outcome counts the accepted lines");
    INVARIANT(outcome.accepted + outcome.refused <= message.size() / 2, "a line takes at least two bytes of input");
    INVARIANT(outcome.first_reason.has_value() == (outcome.refused > 0), "rejected lines have a reason");

    const auto is_owned = [&](std::string_view text) {
        return text.empty() || std::ranges::any_of(lines->texts, [&](const std::string& owner) {
                   return std::less_equal<>()(owner.data(), text.data()) &&
                          std::less_equal<>()(text.data() + text.size(), owner.data() + owner.size());
               });
    };
    size_t next_line = 0;
    for (const model::LogLines::Stream& stream : lines->streams) {
        INVARIANT(stream.line_begin == next_line, "the lines of consecutive streams are adjacent");
        next_line += stream.line_count;
        INVARIANT(is_owned(stream.labels), "stream labels outlive the request");
    }
    INVARIANT(next_line == lines->lines.size(), "every line belongs to one stream");
    for (const model::LogLines::Line& line : lines->lines) {
        INVARIANT(is_owned(line.text), "a line outlives the request");
        INVARIANT(line.text.size() <= config.line_bytes_max, "long lines are truncated");
        INVARIANT(line.time_ns >= times.oldest_ns && line.time_ns <= times.newest_ns, "timestamps are in range");
        INVARIANT(line.metadata_begin + line.metadata_count <= lines->metadata.size(), "metadata is in range");
        for (const model::Label& label : lines->metadata_of(line)) {
            // Names and values may be constants. Copying them lets AddressSanitizer detect a dangling view.
            const std::string name(label.name);
            const std::string value(label.value);
            INVARIANT(name == label.name && !value.empty(), "metadata values are not empty");
        }
    }
    return lines;
}

/// Protobuf merges concatenated messages, so a repeated request must yield each line twice, in the same streams.
inline void check_repeated_request(std::string_view message,
                                   const model::LogLines& once,
                                   Status (*decode)(std::string_view, ingest::LineBuilder&)) {
    const auto twice = decode_and_check_lines(std::string(message).append(message), decode);
    INVARIANT(twice != nullptr && twice->streams.size() == once.streams.size(), "equal labels are one stream");
    for (size_t i = 0; i < once.streams.size(); ++i) {
        const auto expected = once.lines_of(once.streams[i]);
        const auto found = twice->lines_of(twice->streams[i]);
        INVARIANT(found.size() == 2 * expected.size(), "each line appears twice");
        for (size_t n = 0; n < found.size(); ++n) {
            const model::LogLines::Line& line = expected[n % expected.size()];
            INVARIANT(found[n].time_ns == line.time_ns && found[n].text == line.text &&
                          found[n].metadata_count == line.metadata_count,
                      "a line does not depend on earlier streams");
        }
    }
}

}  // namespace belfry::tests
