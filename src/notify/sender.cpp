#include "notify/sender.h"

#include "base/ascii.h"
#include "base/json.h"
#include "base/log.h"
#include "base/number.h"
#include "base/url_secrets.h"
#include "base/utf8.h"
#include "http/origin_tenant.h"
#include "http/redirect.h"
#include "model/labels.h"
#include "notify/clip.h"
#include "notify/likely_cause.h"
#include "notify/method_check.h"
#include "notify/receiver.h"
#include "notify/stats.h"
#include "notify/text.h"

#include <ctime>

namespace belfry::notify {
namespace {

constexpr size_t ANSWER_SHOWN_BYTES = 200;
LogLimiter template_log;

using Tell = Outcome (*)(const Telling&);
constexpr std::array<std::pair<std::string_view, Tell>, 10> SENDERS = {{{"WEBHOOK", tell_webhook},
                                                                        {"EMAIL", tell_email},
                                                                        {"PAGERDUTY", tell_pagerduty},
                                                                        {"SLACK", tell_slack},
                                                                        {"JIRA", tell_jira},
                                                                        {"TEAMS", tell_teams},
                                                                        {"TELEGRAM", tell_telegram},
                                                                        {"DISCORD", tell_discord},
                                                                        {"NTFY", tell_ntfy},
                                                                        {"ALERTMANAGER", tell_alertmanager}}};

std::string shown(std::string_view text) {
    std::string out(text.substr(0, utf8_prefix(text.substr(0, ANSWER_SHOWN_BYTES))));
    std::replace_if(
        out.begin(), out.end(), [](char c) { return static_cast<unsigned char>(c) < 0x20; }, ' ');
    return out;
}

/// Seconds, or a date (RFC 9110, 10.2.3).
int64_t retry_after_ms(const Telling& telling, std::string_view value) {
    if (const auto seconds = parse_double(trim_blanks(value)); seconds && std::isfinite(*seconds))
        return static_cast<int64_t>(std::clamp(*seconds, 0.0, 1e9) * 1000);
    std::tm date{};
    if (::strptime(std::string(value).c_str(), "%a, %d %b %Y %H:%M:%S", &date) == nullptr) return 0;
    return std::max<int64_t>(static_cast<int64_t>(::timegm(&date)) * 1000 - telling.clock.now_ms(), 0);
}

bool may_pass(int status) {
    return status / 100 != 4 || status == 408 || status == 425 || status == 429;
}

std::string replaced(std::string_view text, std::string_view characters, const std::vector<std::string_view>& by) {
    std::string out;
    for (const char c : text) {
        const size_t at = characters.find(c);
        if (at == std::string_view::npos)
            out += c;
        else
            out += by[at];
    }
    return out;
}

void escape_all(model::Dimensions& texts, Escape escape) {
    for (auto& [name, value] : texts)
        value = escape(value);
}

Notice escaped(const Notice& notice, Escape escape) {
    Notice out = notice;
    for (EventPtr& event : out.events) {
        auto copy = std::make_shared<model::AlarmEvent>(*event);
        model::Alarm& alarm = copy->alarm;
        for (std::string* text :
             {&alarm.name, &alarm.description, &alarm.reason, &alarm.link, &alarm.lifecycle_state, &alarm.tenant})
            *text = escape(*text);
        escape_all(alarm.labels, escape);
        escape_all(alarm.annotations, escape);
        for (model::AlarmMetric& metric : alarm.metrics) {
            metric.name = escape(metric.name);
            escape_all(metric.dimensions, escape);
        }
        event = std::move(copy);
    }
    if (notice.group) {
        auto group = std::make_shared<GroupFacts>(*notice.group);
        escape_all(group->labels, escape);
        out.group = std::move(group);
    }
    return out;
}

std::string text_of(const model::Alarm& alarm, std::string_view external_url) {
    std::string out =
        fmt::format("{} {} {}", model::to_string(alarm.state), model::to_string(alarm.severity), alarm.name);
    for (const auto& [name, value] : alarm.labels)
        if (name != "alarmname") out += fmt::format(" {}={}", name, value);
    out += fmt::format("\n{}\nsince {}\n{}\n", alarm.reason, rfc3339(alarm.state_updated_ms),
                       link_of(alarm, external_url));
    for (const auto& [name, value] : public_annotations(alarm))
        out += fmt::format("{}: {}\n", name, value);
    return out;
}

/// Everybody who reads sees what became of a delivery, and some servers repeat in their answer what they were asked: the
/// path of a Slack webhook, a key.
std::string without_secrets(std::string text, const catalog::NotificationMethod& method) {
    constexpr size_t SECRET_BYTES_MIN = 8;  // what is shorter is a word
    const auto hide = [&](std::string_view secret) {
        if (secret.size() < SECRET_BYTES_MIN) return;
        for (size_t at = text.find(secret); at != std::string::npos; at = text.find(secret, at))
            text.replace(at, secret.size(), "***");
    };
    const model::Dimensions shown_options = masked_options(method);
    for (size_t i = 0; i < method.options.size(); i++)
        if (shown_options[i].second != method.options[i].second) hide(method.options[i].second);
    for (const std::string_view url : {value_of(method.options, "url"), value_of(method.options, "token_url")})
        text = hide_quoted_secrets(std::move(text), url);
    hide(value_of(method.options, "authorization"));  // of a file's receiver
    if (method.type == "EMAIL") return text;          // "no such user" needs the user
    const size_t host = method.address.find("://");
    hide(method.address);
    if (host != std::string::npos)
        hide(std::string_view(method.address)
                 .substr(std::min(method.address.find('/', host + 3), method.address.size())));
    return hide_quoted_secrets(std::move(text), method.address);
}

}  // namespace

Outcome tell(const Telling& telling) {
    const auto tell_by = [&](Tell sender) {
        Outcome out = sender(telling);
        out.detail = without_secrets(std::move(out.detail), telling.method.method);
        return out;
    };
    if (telling.method.texts.contains("payload")) return tell_by(tell_payload);
    for (const auto& [type, sender] : SENDERS)
        if (type == telling.method.method.type) return tell_by(sender);
    return {.ok = false, .code = 0, .detail = "unknown type " + telling.method.method.type, .final = true};
}

Result<http::FetchResponse> post(const Telling& telling, const Post& what) {
    http::FetchRequest request{.method = std::string(what.method),
                               .target = std::string(what.target),
                               .headers = {{"Content-Type", std::string(what.content_type)},
                                           {"User-Agent", "Belfry"},
                                           {"Idempotency-Key", telling.notice.key},
                                           {"X-Belfry-Delivery", telling.notice.key}},
                               .body = what.body,
                               .timeout_ms = telling.method.timeout_ms,
                               .connect_timeout_ms = telling.method.timeout_ms,
                               .body_bytes_max = telling.config.answer_bytes_max,
                               .may_grow = {},
                               .receive = {}};
    const size_t public_headers = request.headers.size();
    const std::string& of_address = telling.method.destination.authorization;
    if (!what.authorization.empty())
        request.headers.emplace_back("Authorization", std::string(what.authorization));
    else if (!of_address.empty() && &what.url == &telling.method.destination.url)  // of this server alone
        request.headers.emplace_back("Authorization", of_address);
    for (const auto& header : what.headers)
        request.headers.push_back(header);
    constexpr std::string_view HEADER = "header:";
    for (const auto& [name, value] : telling.method.method.options)
        if (name.starts_with(HEADER)) request.headers.emplace_back(name.substr(HEADER.size()), value);
    telling.line.configure(telling.method.connection);
    // A receiver of the routing configuration does not know its tenant, and neither does the alarm of a test.
    std::string_view tenant = telling.method.method.tenant;
    if ((tenant.empty() || tenant == model::DEFAULT_TENANT) && !telling.notice.events.empty())
        tenant = telling.notice.events.front()->alarm.tenant;
    const auto fetch_from = [&](const http::Url& server) {
        if (!telling.method.method.is_restricted) return telling.line.fetch(server, request);
        return telling.line.fetch(server, http::with_origin_tenant(request, server, tenant));
    };
    auto answer = fetch_from(what.url);
    if (telling.method.option("follow_redirects") != "true") return answer;
    // Other redirects would turn the request into a GET without the notification.
    http::Url url = what.url;
    for (int count = 0; answer.ok() && (answer->status == 307 || answer->status == 308); ++count) {
        if (count == http::REDIRECTS_MAX) return make_error(Code::unavailable, "more than {} redirects", count);
        auto [next, target] = TRY(http::resolve_redirect(url, request.target, answer->header("location")));
        if (url.scheme == "https" && next.scheme != "https") break;
        if (next.authority() != url.authority()) request.headers.resize(public_headers);
        url = std::move(next);
        request.target = std::move(target);
        answer = fetch_from(url);
    }
    return answer;
}

Outcome judge(const Telling& telling, const Result<http::FetchResponse>& answer) {
    if (!answer.ok()) {
        const Error& error = answer.error();
        return {.ok = false, .code = 0, .detail = error.message, .final = error.code == Code::invalid};
    }
    const int status = answer->status;
    Outcome out{.ok = status / 100 == 2, .code = status, .detail = {}};
    if (out.ok) return out;
    out.final = !may_pass(status);
    if (status / 100 == 3)
        out.detail = fmt::format("redirects are not followed (redirected to {})", shown(answer->header("location")));
    else
        out.detail = fmt::format("HTTP {}: {}", status, shown(answer->body));
    if (out.final) return out;
    out.wait_ms = retry_after_ms(telling, answer->header("retry-after"));
    if (out.wait_ms > 0)
        out.detail += fmt::format(" (retry after {})", format_duration_ms(out.wait_ms));
    else if (status == 429)
        out.wait_ms = telling.config.retry_interval_ms;
    return out;
}

std::string escape_angles(std::string_view text) {
    return replaced(text, "&<>", {"&amp;", "&lt;", "&gt;"});
}

std::optional<std::string> own_text(const Telling& telling, std::string_view option, Escape escape) {
    if (!telling.method.texts.contains(option)) return std::nullopt;
    const Notice notice = escaped(telling.notice, escape);
    return own_text({.line = telling.line,
                     .clock = telling.clock,
                     .method = telling.method,
                     .notice = notice,
                     .config = telling.config,
                     .external_url = telling.external_url,
                     .lasting = telling.lasting},
                    option);
}

std::optional<std::string> own_text(const Telling& telling, std::string_view option) {
    const auto found = telling.method.texts.find(option);
    if (found == telling.method.texts.end()) return std::nullopt;
    auto text = expand_text(*found->second, telling.notice,
                            {.receiver = telling.method.method.name,
                             .external_url = telling.external_url,
                             .alerts_max = parse_uint(telling.method.option("max_alerts")).value_or(0),
                             .is_alertmanager_receiver = telling.method.texts.contains("payload"),
                             .safety = telling.method.safety});
    if (text.ok()) return *std::move(text);
    template_failures.add();
    if (uint64_t held = 0; template_log.allow(&held))
        log_warn("notify", "a template failed; sending the default text",
                 {{"method", telling.method.method.name}, {"option", option}, {"error", text.error().message}});
    return std::nullopt;
}

std::string title_of(const Notice& notice) {
    const model::Alarm& alarm = leading_event(notice).alarm;
    if (!notice.group) {
        return fmt::format("[{}] {} {}", model::to_string(alarm.state), model::to_string(alarm.severity), alarm.name);
    }
    const auto firing = std::count_if(notice.events.begin(), notice.events.end(),
                                      [](const EventPtr& e) { return is_firing(e->alarm); });
    std::string labels;
    for (const auto& [name, value] : notice.group->labels)
        labels += fmt::format("{}{}={}", labels.empty() ? "" : " ", name, value);
    return fmt::format("[{}:{}] {}", firing > 0 ? "FIRING" : "RESOLVED",
                       firing > 0 ? firing : static_cast<std::ptrdiff_t>(notice.events.size()),
                       labels.empty() ? alarm.name : labels);
}

bool uses_message(const Telling& telling) {
    const Method& method = telling.method;
    if (method.method.id.starts_with(RECEIVER_ID)) return true;  // wherever it has no template
    if (method.texts.contains("template") || method.texts.contains("html")) return false;
    if (!incident_of(telling.notice).empty()) return true;
    if (!method.method.format.empty()) return method.method.format == "message";
    // Its origin is unknown. Monasca's API can use a receiver only as an action of a definition in Monasca's language.
    return telling.notice.group || telling.notice.events.front()->alarm.source != model::AlarmSource::threshold;
}

std::string title_of(const Telling& telling) {
    return uses_message(telling) ? message_title(telling.notice) : title_of(telling.notice);
}

std::string link_of(const Telling& telling) {
    return uses_message(telling) ? message_link(telling.notice, telling.external_url)
                                 : link_of(telling.notice.events.front()->alarm, telling.external_url);
}

std::string plain_text(const Telling& telling, const TextStyle& style) {
    if (uses_message(telling)) {
        TextStyle own = style;
        own.repeats_title |= !telling.method.texts.empty();  // a template has replaced the title
        return message_text(telling.notice, telling.external_url, own);
    }
    constexpr size_t LISTED_MAX = 50;
    const auto& events = telling.notice.events;
    const auto closing = [&](size_t listed) { return fmt::format("... and {} more", events.size() - listed); };
    const size_t closing_characters = characters_of(closing(0)) + 1;
    std::string out;
    size_t characters = 0;
    for (size_t i = 0; i < events.size(); ++i) {
        std::string text =
            text_of(with_safe_values(events[i]->alarm, ValueSafety::one_line), telling.external_url) + '\n';
        if (style.escape != nullptr) text = style.escape(text);
        const size_t wanted = characters_of(text);
        const size_t kept = i + 1 == events.size() ? 0 : closing_characters;
        if (i == LISTED_MAX || (i > 0 && characters + wanted + kept > style.characters_max)) {
            out += closing(i);
            break;
        }
        if (i == 0 && wanted + kept > style.characters_max) {
            text = clip_lines(text, style.characters_max - std::min(style.characters_max, kept + 1)) + '\n';
        }
        out += text;
        characters += characters_of(text);
    }
    while (out.ends_with('\n'))
        out.pop_back();
    return out;
}

}  // namespace belfry::notify
