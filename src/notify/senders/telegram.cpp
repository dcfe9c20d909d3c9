// TELEGRAM: sendMessage of a bot, as plain text or with the markup that option parse_mode names.
#include "base/json.h"
#include "notify/clip.h"
#include "notify/sender.h"

namespace belfry::notify {
namespace {

constexpr size_t TEXT_CHARACTERS_MAX = 4'096;

std::string escape_markdown(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (std::string_view("_*[]()~`>#+-=|{}.!\\").find(c) != std::string_view::npos) out += '\\';
        out += c;
    }
    return out;
}

struct Text {
    std::string text;
    std::string_view parse_mode;
};

/// Markup that does not fit would be cut in the middle and refused: then it goes without.
Text text_of(const Telling& telling) {
    const std::string_view mode = telling.method.option("parse_mode");
    const Escape escape = mode == "HTML" ? escape_angles : mode == "MarkdownV2" ? escape_markdown : nullptr;
    const auto own = escape != nullptr ? own_text(telling, "template", escape) : own_text(telling, "template");
    if (own && characters_of(*own) <= TEXT_CHARACTERS_MAX) return {.text = *own, .parse_mode = mode};
    if (own) return {.text = clip_lines(*own_text(telling, "template"), TEXT_CHARACTERS_MAX), .parse_mode = {}};
    std::string text = clip(title_of(telling), TEXT_CHARACTERS_MAX / 4) + "\n";
    text += plain_text(telling, {.characters_max = TEXT_CHARACTERS_MAX - characters_of(text)});
    return {.text = std::move(text), .parse_mode = {}};
}

class Bot {
  public:
    explicit Bot(const Telling& telling) : telling_(telling) {
        target_ = telling.method.destination.target;
        while (target_.ends_with('/'))
            target_.pop_back();
        target_ += "/bot";
        for (const char c : telling.method.option("token"))  // its ':' stands there as it is
            if (std::isalnum(static_cast<unsigned char>(c)) || c == ':' || c == '_' || c == '-') target_ += c;
        target_ += "/sendMessage";
    }

    Outcome send(std::string_view chat, const Text& text) {
        JsonWriter json;
        json.begin_object().field("chat_id", chat).field("text", text.text);
        if (!text.parse_mode.empty()) json.field("parse_mode", text.parse_mode);
        json.field("disable_web_page_preview", true).end_object();
        const auto answer =
            post(telling_, {.url = telling_.method.destination.url, .target = target_, .body = json.text()});
        Outcome out = judge(telling_, answer);
        const auto said = answer.ok() ? JsonView::parse(answer->body) : Result<JsonView>(JsonView());
        if (!said.ok() || said->get("ok").as_bool() != false) return out;
        const int64_t code = said->int_or("error_code", out.code);
        if (out.ok) out.final = code != 429 && code / 100 != 5;
        out.ok = false;
        out.detail = "Telegram: " + said->string_or("description", "not ok");
        const JsonView parameters = said->get("parameters");
        if (const int64_t seconds = parameters.int_or("retry_after", 0); seconds > 0) {
            out.final = false;
            out.wait_ms = std::min<int64_t>(seconds, 1'000'000'000) * 1000;
        }
        if (const int64_t chat_id = parameters.int_or("migrate_to_chat_id", 0); chat_id != 0)
            new_chat_ = std::to_string(chat_id);
        return out;
    }
    [[nodiscard]] const std::string& new_chat() const { return new_chat_; }

  private:
    const Telling& telling_;
    std::string target_;
    std::string new_chat_;
};

}  // namespace

Outcome tell_telegram(const Telling& telling) {
    Text text = text_of(telling);
    Bot bot(telling);
    const std::string& address = telling.method.method.address;
    const std::string moved = fmt::format("{}|chat {} is now", telling.method.method.id, address);
    std::string chat = telling.lasting.recall(moved);
    if (chat.empty()) chat = address;
    Outcome out = bot.send(chat, text);
    if (!out.ok && !text.parse_mode.empty() && out.detail.find("can't parse entities") != std::string::npos) {
        // the template's markup is wrong: better its source than no alarm
        text.parse_mode = {};
        out = bot.send(chat, text);
    }
    if (!out.ok && !bot.new_chat().empty()) {
        chat = bot.new_chat();
        out = bot.send(chat, text);
        if (out.ok) telling.lasting.keep(moved, chat);
    }
    if (out.ok && chat != address)
        out.detail = fmt::format("the group has become a supergroup; the address of this receiver is now {}", chat);
    return out;
}

}  // namespace belfry::notify
