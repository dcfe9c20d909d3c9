// ALERTMANAGER: POST /api/v2/alerts of one Alertmanager or of all members of a cluster; it groups, silences and sends by
// its own rules. It resolves what it does not get again (notify/resends.h).
#include "base/json.h"
#include "notify/likely_cause.h"
#include "notify/sender.h"

namespace belfry::notify {
namespace {

constexpr size_t ALERTS_MAX = 256;   // in one request, as Prometheus sends them
constexpr int64_t RESENDS_KEPT = 4;  // an alert is over when so many in a row did not arrive

/// Alertmanager before 0.28 takes letters, digits and '_' alone, and refuses all that comes with another name.
std::string plain_name(std::string_view name) {
    std::string out;
    for (const char c : name) {
        const bool is_good = std::isalnum(static_cast<unsigned char>(c)) || c == '_';
        if (is_good || out.empty() || out.back() != '_' || (static_cast<unsigned char>(c) & 0xc0) != 0x80)
            out += is_good ? c : '_';
    }
    if (out.empty() || std::isdigit(static_cast<unsigned char>(out.front()))) out.insert(0, 1, '_');
    return out;
}

model::Dimensions labels_for_it(const model::Alarm& alarm, bool plain_names) {
    std::map<std::string, std::string> out;
    for (const auto& [name, value] : forwarded_labels(alarm)) {
        if (value.empty()) continue;
        std::string own = plain_names ? plain_name(name) : name;
        while (!out.emplace(own, value).second)
            own += '_';  // a.b and a_b are two labels
    }
    return {out.begin(), out.end()};
}

std::string alerts_json(const Telling& telling, std::span<const EventPtr> events, bool plain_names) {
    const int64_t firing_until_ms = telling.clock.now_ms() + RESENDS_KEPT * telling.config.resend_ms;
    JsonWriter json;
    json.begin_array();
    for (const EventPtr& event : events) {
        const model::Alarm& alarm = event->alarm;
        const bool firing = is_firing(alarm);
        json.begin_object().key("labels").begin_object();
        for (const auto& [name, value] : labels_for_it(alarm, plain_names))
            json.field(name, value);
        json.end_object().key("annotations").begin_object();
        for (const auto& [name, value] : public_annotations(alarm))
            json.field(plain_names ? plain_name(name) : name, value);
        if (value_of(alarm.annotations, "description").empty()) json.field("description", alarm.reason);
        if (value_of(alarm.annotations, "summary").empty()) json.field("summary", alarm.name);
        json.end_object();
        json.field("startsAt", rfc3339(started_ms(alarm)));
        json.field("endsAt", rfc3339(firing ? firing_until_ms : alarm.state_updated_ms));
        json.field("generatorURL", link_of(alarm, telling.external_url)).end_object();
    }
    json.end_array();
    return json.take();
}

Outcome tell_one(const Telling& telling, const Destination& destination) {
    std::string target = destination.target;
    while (target.ends_with('/'))
        target.pop_back();
    if (!target.ends_with("/api/v2/alerts")) target += "/api/v2/alerts";
    ReceiverMemory& memory = *telling.method.memory;
    const std::string takes_plain = "plain names " + destination.url.authority();
    const std::string_view own = telling.method.option("authorization");
    Outcome out{.ok = true};
    std::span<const EventPtr> rest = telling.notice.events;
    while (out.ok && !rest.empty()) {
        const auto part = rest.first(std::min(rest.size(), ALERTS_MAX));
        const auto send = [&](bool plain_names) {
            const std::string body = alerts_json(telling, part, plain_names);
            return judge(telling, post(telling, {.url = destination.url,
                                                 .target = target,
                                                 .body = body,
                                                 .authorization = own.empty() ? destination.authorization : own}));
        };
        const bool plain_names = !memory.recall(takes_plain, telling.clock.monotonic_ms()).empty();
        out = send(plain_names);
        if (!plain_names && out.code == 400 && out.detail.find("invalid") != std::string::npos) {
            out = send(true);
            // asked anew now and then: it may be a newer one by then
            if (out.ok) memory.keep(takes_plain, "yes", telling.clock.monotonic_ms() + 3'600'000);
        }
        rest = rest.subspan(part.size());
    }
    return out;
}

}  // namespace

Outcome tell_alertmanager(const Telling& telling) {
    const auto& destinations = telling.method.destinations;
    if (destinations.size() == 1) return tell_one(telling, destinations.front());
    ReceiverMemory& memory = *telling.method.memory;
    const auto name = [](const Destination& d) { return "rests " + d.url.authority(); };
    const auto rests = [&](const Destination& d) {
        return !memory.recall(name(d), telling.clock.monotonic_ms()).empty();
    };
    const bool all_rest = std::all_of(destinations.begin(), destinations.end(), rests);
    Outcome best{.ok = false, .final = true};
    std::string failures;
    for (const Destination& destination : destinations) {
        // a member that did not answer gets all firing alarms with the next resend, and delays nobody until then
        if (!all_rest && rests(destination)) continue;
        Outcome one = tell_one(telling, destination);
        if (!one.ok) {
            if (one.code == 0)
                memory.keep(name(destination), "yes", telling.clock.monotonic_ms() + telling.config.resend_ms - 1'000);
            failures += fmt::format("{}{}: {}", failures.empty() ? "" : "; ", destination.url.authority(), one.detail);
        }
        if (best.ok) continue;
        const bool is_final = best.final && one.final;
        const int64_t wait_ms = std::max(best.wait_ms, one.wait_ms);
        best = std::move(one);
        if (best.ok) continue;
        best.final = is_final;
        best.wait_ms = wait_ms;
    }
    if (!failures.empty()) best.detail = (best.ok ? "not delivered to: " : "") + failures;
    return best;
}

}  // namespace belfry::notify
