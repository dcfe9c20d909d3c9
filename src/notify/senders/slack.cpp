// SLACK: an incoming webhook, or chat.postMessage with a token and a channel.
#include "base/json.h"
#include "notify/clip.h"
#include "notify/sender.h"

namespace belfry::notify {
namespace {

constexpr size_t TEXT_CHARACTERS_MAX = 40'000;     // Slack cuts what is longer
constexpr size_t OWN_TEXT_CHARACTERS_MAX = 4'000;  // what Slack advises
constexpr size_t TITLE_CHARACTERS_MAX = 500;

/// Monasca's JSON, a member a line, as its users know it from their channels.
std::string indented(std::string_view json) {
    std::string out;
    int depth = 0;
    bool text = false;
    const auto line = [&] { out.append("\n").append(static_cast<size_t>(depth) * 2, ' '); };
    for (size_t i = 0; i < json.size(); ++i) {
        const char c = json[i];
        if (text) {
            out += c;
            if (c == '\\' && i + 1 < json.size()) out += json[++i];
            text = c != '"';
            continue;
        }
        const bool empty = (c == '{' || c == '[') && i + 1 < json.size() && (json[i + 1] == '}' || json[i + 1] == ']');
        if (empty) {
            out.append(json.substr(i++, 2));
        } else if (c == '{' || c == '[') {
            out += c;
            ++depth;
            line();
        } else if (c == '}' || c == ']') {
            --depth;
            line();
            out += c;
        } else {
            out += c;
            if (c == ',') line();
            if (c == ':') out += ' ';
            text = c == '"';
        }
    }
    return out;
}

}  // namespace

Outcome tell_slack(const Telling& telling) {
    const Method& method = telling.method;
    std::optional<std::string> text = own_text(telling, "template");
    if (text) {
        text = clip_lines(*text, TEXT_CHARACTERS_MAX);
    } else if (telling.notice.group || uses_message(telling)) {
        text = "*" + escape_angles(clip(title_of(telling), TITLE_CHARACTERS_MAX)) + "*\n";
        text->append(plain_text(telling, {.characters_max = OWN_TEXT_CHARACTERS_MAX - characters_of(*text),
                                          .escape = escape_angles,
                                          .escapes_urls = true}));
    } else {
        text =
            clip_lines(escape_angles(indented(monasca_json(*telling.notice.events.front()))), OWN_TEXT_CHARACTERS_MAX);
    }
    JsonWriter json;
    json.begin_object();
    if (const auto channel = method.option("channel"); !channel.empty()) json.field("channel", channel);
    json.field("text", *text).end_object();
    const std::string_view token = method.option("token");
    const auto answer =
        post(telling, {.url = method.destination.url,
                       .target = method.destination.target,
                       .body = json.text(),
                       .content_type = "application/json; charset=utf-8",
                       .authorization = token.empty() ? std::string() : "Bearer " + std::string(token)});
    Outcome out = judge(telling, answer);
    if (!out.ok || answer->body.empty() || answer->body.front() != '{') return out;
    const auto said = JsonView::parse(answer->body);  // chat.postMessage says 200 to everything
    if (said.ok() && said->get("ok").as_bool() == false) {
        const std::string error = said->string_or("error", "not ok");
        constexpr std::array<std::string_view, 7> MAY_PASS = {
            "ratelimited",     "rate_limited",        "fatal_error",      "internal_error",
            "request_timeout", "service_unavailable", "team_added_to_org"};
        out.ok = false;
        out.detail = "Slack: " + error;
        out.final = std::find(MAY_PASS.begin(), MAY_PASS.end(), error) == MAY_PASS.end();
    }
    return out;
}

}  // namespace belfry::notify
