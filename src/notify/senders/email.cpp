// EMAIL: Monasca's subject and body in its three forms (one host; host and target; several hosts), of a group a list.
#include "base/ascii.h"
#include "base/hash.h"
#include "base/json.h"
#include "http/url.h"
#include "notify/likely_cause.h"
#include "notify/sender.h"

namespace belfry::notify {
namespace {

std::set<std::string> values_of(const model::Alarm& alarm, std::string_view name) {
    std::set<std::string> out;
    for (const model::AlarmMetric& metric : alarm.metrics)
        if (const auto value = value_of(metric.dimensions, name); !value.empty()) out.emplace(value);
    if (const auto value = value_of(alarm.labels, name); !value.empty()) out.emplace(value);
    return out;
}

std::string joined(const std::set<std::string>& values) {
    std::string out;
    for (const std::string& value : values)
        out += (out.empty() ? "" : ", ") + value;
    return out;
}

std::string utc(int64_t ms) {
    std::string out = rfc3339(ms);  // 2026-11-22T21:20:33.125Z
    return out.substr(0, 10) + " " + out.substr(11, 8) + " UTC";
}

/// All dimensions of all metrics, a name once with every value it has.
std::string dimensions_of(const model::Alarm& alarm) {
    std::map<std::string, std::set<std::string>> all;
    for (const model::AlarmMetric& metric : alarm.metrics)
        for (const auto& [name, value] : metric.dimensions)
            all[name].insert(value);
    for (const auto& [name, value] : alarm.labels)
        all[name].insert(value);
    std::string out;
    for (const auto& [name, values] : all)
        out += fmt::format("{}: {}\n", name, joined(values));
    return out;
}

std::string subject_of(const model::Alarm& alarm) {
    std::string out =
        fmt::format("{} {} \"{}\"", model::to_string(alarm.state), model::to_string(alarm.severity), alarm.name);
    const auto hosts = values_of(alarm, "hostname");
    if (hosts.size() != 1) return out;
    out += " for Host: " + *hosts.begin();
    if (const auto targets = values_of(alarm, "target_host"); targets.size() == 1)
        out += " Target: " + *targets.begin();
    return out;
}

std::string body_of(const model::AlarmEvent& event, std::string_view external_url) {
    const model::Alarm& alarm = event.alarm;
    const auto hosts = values_of(alarm, "hostname");
    const auto targets = values_of(alarm, "target_host");
    std::string where;
    if (hosts.size() == 1 && targets.size() == 1)
        where = fmt::format(" on host \"{}\" for target \"{}\"", *hosts.begin(), *targets.begin());
    else if (hosts.size() == 1)
        where = fmt::format(" on host \"{}\"", *hosts.begin());
    else if (hosts.size() > 1)
        where = fmt::format(" on hosts {}", joined(hosts));
    std::string reason = alarm.reason;
    if (!reason.empty()) reason = lower(reason.substr(0, 1)) + reason.substr(1);
    std::string out = fmt::format("On{}, {}.\n\n", where.empty() ? " this system" : where.substr(3), reason);
    if (!likely_cause(alarm).empty()) out += fmt::format("Likely cause: {}\n\n", likely_cause(alarm));
    out += fmt::format("Alarm \"{}\" transitioned to the {} state at {}\n", alarm.name, model::to_string(alarm.state),
                       utc(event.at_ms));
    out += fmt::format("alarm_id: {}\n", alarm.id);
    if (!alarm.description.empty()) out += fmt::format("description: {}\n", alarm.description);
    out += fmt::format("severity: {}\nlifecycle state: {}\nlink: {}\nalarm page: {}\n\nWith dimensions:\n{}",
                       model::to_string(alarm.severity), alarm.lifecycle_state.empty() ? "none" : alarm.lifecycle_state,
                       alarm.link.empty() ? "none" : alarm.link, link_of(alarm, external_url), dimensions_of(alarm));
    return out;
}

constexpr const char* HAS_IT = "has it";
constexpr std::string_view TOKEN = "token";

/// An access token from the method's endpoint (RFC 6749, 4.4 and 6), asked for a minute before the last one ends.
Outcome fetch_token(const Telling& telling, std::string* token) {
    const OAuth& oauth = telling.method.oauth;
    ReceiverMemory& memory = *telling.method.memory;
    const int64_t now_ms = telling.clock.monotonic_ms();
    *token = oauth.token_url.empty() ? oauth.token : memory.recall(TOKEN, now_ms);
    if (oauth.token_url.empty() || !token->empty()) return {.ok = true};
    // some endpoints give a new one with each access token, and the old one ends after some weeks
    const std::string newest = fmt::format("{}|refresh token after {:016x}", telling.method.method.id,
                                           hash64(oauth.token_url + ' ' + oauth.refresh_token));
    std::string refresh = telling.lasting.recall(newest);
    if (refresh.empty()) refresh = oauth.refresh_token;
    std::string body = refresh.empty() ? "grant_type=client_credentials" : "grant_type=refresh_token";
    const auto field = [&](std::string_view name, std::string_view value) {
        if (!value.empty()) body += fmt::format("&{}={}", name, http::percent_encode(value));
    };
    field("refresh_token", refresh);
    field("client_id", oauth.client_id);
    field("client_secret", oauth.client_secret);
    field("scope", oauth.scope);
    const Destination& destination = telling.method.destination;
    const auto answer = post(telling, {.url = destination.url,
                                       .target = destination.target,
                                       .body = body,
                                       .content_type = "application/x-www-form-urlencoded",
                                       .headers = {{"Accept", "application/json"}}});
    Outcome out = judge(telling, answer);
    if (out.ok) {
        const auto said = JsonView::parse(answer->body);
        if (said.ok()) *token = said->string_or("access_token", "");
        if (token->empty()) {
            out = {.ok = false, .code = out.code, .detail = "the response has no access_token"};
        } else {
            const int64_t seconds = std::clamp<int64_t>(said->int_or("expires_in", 300), 0, 86'400);
            memory.keep(TOKEN, *token, now_ms + std::max<int64_t>(seconds - 60, 0) * 1000);
            if (const std::string next = said->string_or("refresh_token", ""); !next.empty())
                telling.lasting.keep(newest, next);
        }
    }
    out.wait_ms = 0;                                             // that is of another host
    if (out.final && !telling.lasting.recall(newest).empty()) {  // the next attempt takes the one that is configured
        telling.lasting.keep(newest, "");
        out.final = false;
    }
    if (!out.ok) out.detail = "no access token for the mail server: " + out.detail;
    return out;
}

std::string taken_name(const Notice& notice, std::string_view to) {
    return fmt::format("mail {} {}", notice.key, to);
}

/// Those who were refused for now get it by the next attempt, which leaves out who has it.
Outcome judge_mail(const Telling& telling, const Mail& mail, const std::vector<Refusal>& refusals) {
    std::string refused;
    size_t later = 0;
    for (const Refusal& one : refusals) {
        later += one.code / 100 == 4;
        refused += fmt::format("{}{}: {} {}", refused.empty() ? "" : "; ", one.to, one.code, one.answer);
    }
    if (refusals.empty()) return {.ok = true, .code = 250, .detail = {}};
    const bool nobody = refusals.size() == mail.to.size();
    std::string detail =
        fmt::format("the mail server rejected {} of {} recipients: {}", refusals.size(), mail.to.size(), refused);
    if (later == 0) return {.ok = !nobody, .code = nobody ? 0 : 250, .detail = std::move(detail), .final = nobody};
    const int64_t until_ms = telling.clock.monotonic_ms() + telling.config.ttl_ms;
    for (const std::string& to : mail.to) {
        const auto found = std::find_if(refusals.begin(), refusals.end(), [&](const Refusal& r) { return r.to == to; });
        if (found != refusals.end() && found->code / 100 == 4) continue;
        telling.method.memory->keep(taken_name(telling.notice, to),
                                    found == refusals.end() ? HAS_IT : fmt::format("{} {}", found->code, found->answer),
                                    until_ms);
    }
    return {.ok = false, .code = 0, .detail = std::move(detail)};
}

}  // namespace

Outcome tell_email(const Telling& telling) {
    const Notice& notice = telling.notice;
    const std::string_view from = telling.method.option("from");
    auto subject = own_text(telling, "subject");
    auto text = own_text(telling, "template");
    const bool is_monasca = !notice.group && !uses_message(telling);
    if (!subject) subject = !is_monasca ? title_of(telling) : subject_of(notice.events.front()->alarm);
    if (!text)
        text = !is_monasca ? plain_text(telling, {.repeats_title = true})
                           : body_of(*notice.events.front(), telling.external_url);
    Mail mail{.from = from.empty() ? telling.config.smtp_from : std::string(from),
              .to = split_addresses(telling.method.texts.contains("to") ? own_text(telling, "to").value_or("")
                                                                        : telling.method.method.address),
              .subject = *std::move(subject),
              .text = *std::move(text),
              .html = own_text(telling, "html").value_or(""),
              .id = notice.key,
              .at_ms = notice.at_ms};
    if (mail.to.empty()) return {.ok = false, .detail = "the template of `to` gives no address", .final = true};
    const int64_t now_ms = telling.clock.monotonic_ms();
    std::string refused_before;
    std::erase_if(mail.to, [&](const std::string& to) {
        const std::string known = telling.method.memory->recall(taken_name(notice, to), now_ms);
        if (!known.empty() && known != HAS_IT)
            refused_before += fmt::format("{}{}: {}", refused_before.empty() ? "" : "; ", to, known);
        return !known.empty();
    });
    if (mail.to.empty()) return {.ok = true, .code = 250, .detail = std::move(refused_before)};
    MailServer server = telling.method.mail_server;
    if (Outcome had = fetch_token(telling, &server.token); !had.ok) return had;
    const auto refusals = telling.line.mail(server, mail);
    if (refusals.ok()) {
        Outcome out = judge_mail(telling, mail, *refusals);
        if (!refused_before.empty())
            out.detail += fmt::format("{}previously rejected: {}", out.detail.empty() ? "" : "; ", refused_before);
        return out;
    }
    const bool may_be_old = !server.token.empty() && !telling.method.oauth.token_url.empty();
    if (may_be_old) telling.method.memory->forget(TOKEN);  // the next attempt has a new one
    return {.ok = false,
            .code = 0,
            .detail = refusals.error().message,
            .final = refusals.error().code == Code::invalid && !may_be_old};
}

}  // namespace belfry::notify
