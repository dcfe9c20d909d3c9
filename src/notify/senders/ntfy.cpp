// NTFY: publishes to a topic URL. The message is the body; title, priority and link are query parameters, which unlike
// headers can hold any UTF-8 text.
#include "http/url.h"
#include "notify/clip.h"
#include "notify/sender.h"

namespace belfry::notify {
namespace {

constexpr size_t NTFY_MESSAGE_BYTES_MAX = 4'000;  // from 4,096 bytes, ntfy turns the message into an attachment
constexpr size_t NTFY_TITLE_CHARACTERS_MAX = 200;

/// From 3 (ntfy's default) to 5 (urgent), by the most severe firing alarm.
int ntfy_priority(const Notice& notice) {
    int out = 3;
    for (const EventPtr& event : notice.events) {
        if (!is_firing(event->alarm)) continue;
        if (event->alarm.severity == model::Severity::critical) return 5;
        if (event->alarm.severity == model::Severity::high) out = 4;
    }
    return out;
}

std::string ntfy_message(const Telling& telling) {
    const auto own = own_text(telling, "template");
    for (size_t characters = NTFY_MESSAGE_BYTES_MAX;; characters /= 2) {
        std::string out = own ? clip_lines(*own, characters) : plain_text(telling, {.characters_max = characters});
        if (out.size() <= NTFY_MESSAGE_BYTES_MAX) return out;
    }
}

}  // namespace

Outcome tell_ntfy(const Telling& telling) {
    const Notice& notice = telling.notice;
    const Destination& to = telling.method.destination;
    const std::string title = clip(own_text(telling, "title").value_or(title_of(telling)), NTFY_TITLE_CHARACTERS_MAX);
    const std::string target = fmt::format(
        "{}{}title={}&priority={}&tags={}&click={}", to.target, to.target.find('?') == std::string::npos ? '?' : '&',
        http::percent_encode(title), ntfy_priority(notice), is_firing(notice) ? "rotating_light" : "white_check_mark",
        http::percent_encode(link_of(telling)));
    const std::string_view token = telling.method.option("token");
    return judge(telling,
                 post(telling, {.url = to.url,
                                .target = target,
                                .body = ntfy_message(telling),
                                .content_type = "text/plain; charset=utf-8",
                                .authorization = token.empty() ? std::string() : "Bearer " + std::string(token)}));
}

}  // namespace belfry::notify
