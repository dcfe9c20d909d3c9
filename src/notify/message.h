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
/// The link of the first alarm in that text.
[[nodiscard]] std::string message_link(const Notice& notice, std::string_view public_url);

}  // namespace belfry::notify
