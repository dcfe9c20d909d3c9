// TEAMS: a workflow "when a Teams webhook request is received", which posts an adaptive card.
#include "base/json.h"
#include "notify/clip.h"
#include "notify/likely_cause.h"
#include "notify/sender.h"

namespace belfry::notify {
namespace {

constexpr size_t CARD_BYTES_MAX = 27'000;  // of 28 KB, all elements
constexpr size_t TITLE_CHARACTERS_MAX = 500;
constexpr size_t FACTS_MAX = 50;

/// How much of a card's parts there is room for.
struct Room {
    size_t text_characters = 10'000;
    size_t fact_characters = 1'000;
};

/// Text blocks and facts take a part of Markdown: emphasis, lists and links. (An underscore within a word is none.)
std::string escape_markdown(std::string_view text) {
    const auto is_word = [&](size_t i) { return i < text.size() && std::isalnum(static_cast<unsigned char>(text[i])); };
    std::string out;
    for (size_t i = 0; i < text.size(); ++i) {
        const char c = text[i];
        const bool starts_line = i == 0 || text[i - 1] == '\n';
        const bool is_markup = c == '*' || c == '\\' || c == '`' ||
                               (c == ']' && i + 1 < text.size() && text[i + 1] == '(') ||
                               (c == '_' && !(i > 0 && is_word(i - 1) && is_word(i + 1))) ||
                               (starts_line && (c == '-' || c == '+' || c == '#' || c == '>'));
        if (is_markup) out += '\\';
        out += c;
        if (c == '\n') out += '\n';  // one alone is a blank
    }
    return out;
}

void write_fact(JsonWriter& json, std::string_view title, std::string_view value, size_t characters_max = SIZE_MAX) {
    if (value.empty()) return;
    json.begin_object().field("title", escape_markdown(clip(title, characters_max)));
    json.field("value", escape_markdown(clip(value, characters_max))).end_object();
}

std::string text_of(const Telling& telling, const Room& room) {
    if (const auto own = own_text(telling, "template")) return clip_lines(*own, room.text_characters);
    const Notice& notice = telling.notice;
    if (notice.group || uses_message(telling))
        return plain_text(telling, {.characters_max = room.text_characters, .escape = escape_markdown});
    return escape_markdown(clip_lines(notice.events.front()->alarm.reason, room.text_characters));
}

std::string card(const Telling& telling, const Room& room) {
    const Notice& notice = telling.notice;
    const model::Alarm& alarm = leading_event(notice).alarm;
    const char* color = !is_firing(notice)                               ? "Good"
                        : alarm.state == model::AlarmState::undetermined ? "Warning"
                                                                         : "Attention";
    const auto title = own_text(telling, "title");
    JsonWriter json;
    json.begin_object().field("type", "message").key("attachments").begin_array().begin_object();
    json.field("contentType", "application/vnd.microsoft.card.adaptive").key("contentUrl").null();
    json.key("content").begin_object();
    json.field("$schema", "http://adaptivecards.io/schemas/adaptive-card.json").field("type", "AdaptiveCard");
    json.field("version", "1.4").key("msteams").begin_object().field("width", "Full").end_object();
    json.key("body").begin_array();
    json.begin_object().field("type", "TextBlock").field("size", "Medium").field("weight", "Bolder");
    json.field("wrap", true).field("color", color);
    json.field("text", title ? clip(*title, TITLE_CHARACTERS_MAX)
                             : escape_markdown(clip(title_of(telling), TITLE_CHARACTERS_MAX)));
    json.end_object();
    json.begin_object().field("type", "TextBlock").field("wrap", true).field("text", text_of(telling, room));
    json.end_object();
    if (!notice.group && !uses_message(telling)) {
        json.begin_object().field("type", "FactSet").key("facts").begin_array();
        write_fact(json, "Likely cause", likely_cause(alarm), room.fact_characters);
        write_fact(json, "State", model::to_string(alarm.state));
        write_fact(json, "Severity", model::to_string(alarm.severity));
        write_fact(json, "Since", rfc3339(alarm.state_updated_ms));
        for (size_t i = 0; i < std::min(alarm.labels.size(), FACTS_MAX); ++i)
            write_fact(json, alarm.labels[i].first, alarm.labels[i].second, room.fact_characters);
        if (alarm.labels.size() > FACTS_MAX)
            write_fact(json, "...", fmt::format("and {} more", alarm.labels.size() - FACTS_MAX));
        json.end_array().end_object();
    }
    json.end_array().key("actions").begin_array().begin_object().field("type", "Action.OpenUrl");
    json.field("title", "Open in Belfry").field("url", link_of(telling)).end_object().end_array();
    json.end_object().end_object().end_array().end_object();
    return json.take();
}

/// Old connectors answer 200 with the real answer of Teams in the text.
void look_behind(const Telling& telling, std::string_view body, Outcome& out) {
    constexpr std::string_view SAYS = "endpoint returned HTTP error ";
    const size_t at = body.find(SAYS);
    if (!out.ok || at == std::string_view::npos) return;
    http::FetchResponse behind{.status = 500, .headers = {}, .body = std::string(body)};
    const std::string_view code = body.substr(at + SAYS.size(), 3);
    if (code.size() == 3 && std::all_of(code.begin(), code.end(), [](char c) { return c >= '0' && c <= '9'; }))
        behind.status = (code[0] - '0') * 100 + (code[1] - '0') * 10 + (code[2] - '0');
    out = judge(telling, behind);
}

}  // namespace

Outcome tell_teams(const Telling& telling) {
    Room room;
    std::string body = card(telling, room);
    while (body.size() > CARD_BYTES_MAX && room.text_characters > 100) {
        room = {.text_characters = room.text_characters / 2, .fact_characters = room.fact_characters / 2};
        body = card(telling, room);
    }
    const auto answer = post(
        telling, {.url = telling.method.destination.url, .target = telling.method.destination.target, .body = body});
    Outcome out = judge(telling, answer);
    if (answer.ok()) look_behind(telling, answer->body, out);
    return out;
}

}  // namespace belfry::notify
