// Receivers that an Alertmanager's file describes: the body is whole already (receiver_kinds.cpp).
#include "base/json.h"
#include "notify/sender.h"

namespace belfry::notify {

Outcome tell_payload(const Telling& telling) {
    const Method& method = telling.method;
    const auto body = own_text(telling, "payload");
    if (!body)
        return {.ok = false, .code = 0, .detail = "the receiver's template failed; see the server log", .final = true};
    const std::string target = own_text(telling, "target").value_or(method.destination.target);
    const std::string_view content_type = method.option("content_type");
    const auto answer = post(telling, {.url = method.destination.url,
                                       .target = target,
                                       .body = *body,
                                       .content_type = content_type.empty() ? "application/json" : content_type,
                                       .authorization = method.option("authorization")});
    Outcome out = judge(telling, answer);
    if (!out.ok || !answer->body.starts_with('{')) return out;
    // Slack, Telegram and Rocket.Chat say 200 to what they refuse.
    const auto said = JsonView::parse(answer->body);
    if (!said.ok() || (said->get("ok").as_bool() != false && said->get("success").as_bool() != false)) return out;
    out.ok = false;
    out.detail = said->string_or("error", said->string_or("description", "the receiver returned an error"));
    return out;
}

}  // namespace belfry::notify
