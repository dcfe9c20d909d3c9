// DISCORD: a channel's webhook, which gets one embed.
#include "base/json.h"
#include "notify/clip.h"
#include "notify/sender.h"

namespace belfry::notify {
namespace {

constexpr size_t EMBED_TITLE_CHARACTERS_MAX = 256;
constexpr size_t EMBED_TEXT_CHARACTERS_MAX = 4'096;
constexpr int64_t EMBED_RED = 0xC2290F;
constexpr int64_t EMBED_GREEN = 0x0B7A5F;

std::string escape_discord(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (std::string_view("\\*_~`|[<").find(c) != std::string_view::npos) out += '\\';
        out += c;
    }
    return out;
}

}  // namespace

Outcome tell_discord(const Telling& telling) {
    const Notice& notice = telling.notice;
    const auto title = own_text(telling, "title");
    const auto text = own_text(telling, "template");
    JsonWriter json;
    json.begin_object().key("embeds").begin_array().begin_object();
    json.field("title", clip(title ? *title : escape_discord(title_of(telling)), EMBED_TITLE_CHARACTERS_MAX));
    json.field("description",
               text ? clip_lines(*text, EMBED_TEXT_CHARACTERS_MAX)
                    : plain_text(telling, {.characters_max = EMBED_TEXT_CHARACTERS_MAX, .escape = escape_discord}));
    json.field("color", is_firing(notice) ? EMBED_RED : EMBED_GREEN).end_object().end_array().end_object();
    const Destination& to = telling.method.destination;
    return judge(telling, post(telling, {.url = to.url, .target = to.target, .body = json.text()}));
}

}  // namespace belfry::notify
