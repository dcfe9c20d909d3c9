#pragma once

#include "notify/notice.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::notify {

/// Marks the alarm that the test button sends.
inline constexpr std::string_view TEST_ANNOTATION = "__test";

/// What a person is told about one alarm, whatever its engine, the receiver's type, and the action or route that selected it.
struct Message {
    struct Fact {
        std::string_view name;  // "Where", "Value", "Since", ...
        std::string text;
        bool is_url = false;  // it has no character that is markup
    };
    std::string headline;  // "[FIRING] / on web-1 has 2% free space"
    std::vector<Fact> facts;
    std::string link;
};
[[nodiscard]] Message message_of(const model::AlarmEvent& event, std::string_view public_url);
/// The headline of a firing alarm, without its status.
[[nodiscard]] std::string summary_of(const model::Alarm& alarm);
/// "2026-11-22 21:20:33 UTC"
[[nodiscard]] std::string readable_time(int64_t ms);
/// Percent-encodes whatever would end a link or start markup.
[[nodiscard]] std::string markup_free_url(std::string_view url);

using Escape = std::string (*)(std::string_view);
/// How a receiver takes Belfry's own text.
struct TextStyle {
    size_t characters_max = SIZE_MAX;
    Escape escape = nullptr;
    bool escapes_urls = false;  // in Markdown, a backslash would become part of the URL
    bool repeats_title = false;
};

/// The headline of a single alarm, or "[FIRING:3] Disk nearly full".
[[nodiscard]] std::string message_title(const Notice& notice);
/// The text below the title, firing alarms first. Alarms that do not fit are counted at the end.
[[nodiscard]] std::string message_text(const Notice& notice, std::string_view public_url, const TextStyle& style = {});
/// "Likely cause: ..." of the first alarm that has one, or nothing. `escape` may be null.
[[nodiscard]] std::string message_cause(const Notice& notice, Escape escape);
/// The link of the incident, or else of the first alarm in the text.
[[nodiscard]] std::string message_link(const Notice& notice, std::string_view public_url);

}  // namespace belfry::notify
