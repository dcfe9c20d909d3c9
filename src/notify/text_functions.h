#pragma once

#include "templates/template.h"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace belfry::notify {

/// The arguments of `belfryMessage`, which renders the message of notify/message.h.
struct MessagePart {
    std::string part;    // title, text, all or link
    std::string markup;  // html, markdown or empty
    size_t characters_max = 0;
};

/// What depends on the notification.
struct TextMoment {
    int64_t now_ms = 0;
    /// The value of a route's label; may be empty.
    std::function<Result<std::string>(std::string_view name)> route_label = {};
    std::function<std::string(const MessagePart&)> message = {};
};

/// The functions that Alertmanager adds to the language, and Belfry's own: `json` (a text with its quotes), `cut` (a
/// text's first characters), `compact` (a value without its empty members), `structured` (what a text of JSON says).
[[nodiscard]] templates::Functions text_functions(const TextMoment& moment);

}  // namespace belfry::notify
