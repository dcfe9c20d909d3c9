#pragma once

#include "base/clock.h"
#include "notify/lasting_memory.h"
#include "notify/line.h"
#include "notify/message.h"
#include "notify/method.h"
#include "notify/notice.h"
#include "notify/notify_config.h"

#include <string>
#include <string_view>

namespace belfry::notify {

/// What became of one attempt.
struct Outcome {
    bool ok = false;
    int code = 0;         // HTTP's status; 0 without
    std::string detail;   // for people
    bool final = false;   // the same would be answered to another attempt
    int64_t wait_ms = 0;  // the receiver's host wants to be left alone for so long
};

/// What a sender works with.
struct Telling {
    Line& line;
    const Clock& clock;
    const Method& method;
    const Notice& notice;
    const NotifyConfig& config;
    std::string_view external_url;
    LastingMemory& lasting;
};

/// Tells it, by the method's type.
[[nodiscard]] Outcome tell(const Telling& telling);

// One file each.
[[nodiscard]] Outcome tell_webhook(const Telling& telling);
[[nodiscard]] Outcome tell_email(const Telling& telling);
[[nodiscard]] Outcome tell_pagerduty(const Telling& telling);
[[nodiscard]] Outcome tell_slack(const Telling& telling);
[[nodiscard]] Outcome tell_jira(const Telling& telling);
[[nodiscard]] Outcome tell_teams(const Telling& telling);
[[nodiscard]] Outcome tell_telegram(const Telling& telling);
[[nodiscard]] Outcome tell_discord(const Telling& telling);
[[nodiscard]] Outcome tell_ntfy(const Telling& telling);
[[nodiscard]] Outcome tell_alertmanager(const Telling& telling);
[[nodiscard]] Outcome tell_payload(const Telling& telling);

// What senders share.

struct Post {
    const http::Url& url;
    std::string_view target;
    std::string_view body;
    std::string_view content_type = "application/json";
    std::string_view authorization = {};  // "" for none
    std::vector<std::pair<std::string, std::string>> headers = {};
    std::string_view method = "POST";
};
/// With Idempotency-Key and X-Belfry-Delivery; bounded in time and bytes.
[[nodiscard]] Result<http::FetchResponse> post(const Telling& telling, const Post& what);
/// 2xx is success; of a redirect the detail names the Location, of other failures the beginning of the answer. Final is
/// 4xx but 408, 425 and 429. Retry-After counts, and 429 without one means the first pause.
[[nodiscard]] Outcome judge(const Telling& telling, const Result<http::FetchResponse>& answer);
/// The text of the option's template; nothing when there is none, or when it fails (counted and logged).
[[nodiscard]] std::optional<std::string> own_text(const Telling& telling, std::string_view option);
/// The same, with every text of the alarms put through `escape` before the template sees it.
[[nodiscard]] std::optional<std::string> own_text(const Telling& telling, std::string_view option, Escape escape);
/// & < > as HTML, Slack and Telegram want them.
[[nodiscard]] std::string escape_angles(std::string_view text);
/// Monasca's JSON of an alarm's transition.
[[nodiscard]] std::string monasca_json(const model::AlarmEvent& event);
/// Alertmanager's webhook, version 4, of a group.
[[nodiscard]] std::string group_json(const Telling& telling);
/// `[ALARM] HIGH cpu high (web-1)`, of a group `[FIRING:3] ...`.
[[nodiscard]] std::string title_of(const Notice& notice);
/// Whether the receiver gets the message of notify/message.h instead of the Monasca-compatible format.
[[nodiscard]] bool uses_message(const Telling& telling);
/// The default title and link, in the receiver's format.
[[nodiscard]] std::string title_of(const Telling& telling);
[[nodiscard]] std::string link_of(const Telling& telling);
/// Some lines an alarm: what, why, since when, where to look. Alarms that there is no room for are counted at the end.
[[nodiscard]] std::string plain_text(const Telling& telling, const TextStyle& style = {});

}  // namespace belfry::notify
