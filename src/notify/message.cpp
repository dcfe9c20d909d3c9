#include "notify/message.h"

#include "base/ascii.h"
#include "base/number.h"
#include "base/plural.h"
#include "model/entity.h"
#include "notify/clip.h"
#include "notify/likely_cause.h"
#include "notify/reading.h"
#include "notify/safe_values.h"
#include "templates/humanize.h"

#include <algorithm>
#include <set>

namespace belfry::notify {
namespace {

constexpr size_t HEADLINE_CHARACTERS_MAX = 200;  // fits the title field of every service
constexpr size_t FACT_CHARACTERS_MAX = 1'500;    // leaves room for the other facts
constexpr size_t MESSAGE_ALARMS_MAX = 50;
constexpr size_t INCIDENT_ALARMS_LISTED_MAX = 10;  // its page has all
constexpr std::string_view CAUSE_FACT = "Likely cause";
constexpr std::string_view PAST_CAUSE_FACT = "Likely cause while firing";

// Without an entity, the first of these that an alarm has leads its location, without the label's name.
constexpr std::string_view SUBJECT_LABELS[] = {"instance", "monitor", "subject", "agent"};
constexpr std::string_view NOISE_LABELS[] = {
    "alarmname",         "alertname",          "severity",          "fstype",
    "prometheus",        "prometheus_replica", "pod_template_hash", "controller_revision_hash",
    "metrics_path",      "agent_id",           "monitor_id",        "otel_scope_name",
    "otel_scope_version"};

bool looks_like_uuid(std::string_view text) {
    return text.size() == 36 && text[8] == '-' &&
           text.find_first_not_of("0123456789abcdefABCDEF-") == std::string_view::npos;
}

/// The alarm's labels and the dimensions that all its metrics share.
model::Dimensions location_labels(const model::Alarm& alarm) {
    model::Dimensions out = alarm.labels;
    if (!alarm.metrics.empty())
        for (const auto& dimension : alarm.metrics.front().dimensions) {
            const auto has_it = [&](const auto& metric) {
                return value_of(metric.dimensions, dimension.first) == dimension.second;
            };
            if (value_of(out, dimension.first).empty() && std::ranges::all_of(alarm.metrics, has_it))
                out.push_back(dimension);
        }
    const bool has_mountpoint = !value_of(out, "mountpoint").empty();
    const std::string check(health_check_of(alarm));
    for (auto& label : out)
        if (check == "configuration" && label.first == "subject") label.first = "file";
    std::erase_if(out, [&](const auto& label) {
        const auto& [name, value] = label;
        if (!check.empty() && (name == "check" || (name == "subject" && check != "receivers"))) return true;
        if (name == "monitor" && value == alarm.name) return true;
        return value.empty() || name.starts_with("__") || std::ranges::count(NOISE_LABELS, name) > 0 ||
               (name == "device" && has_mountpoint) || (name == "job" && (value == "host" || value == "belfry"));
    });
    // An ID is shown only if nothing else identifies the source.
    const auto is_id = [](const auto& label) { return looks_like_uuid(label.second); };
    if (!std::ranges::all_of(out, is_id)) std::erase_if(out, is_id);
    return out;
}

std::string location_of(const model::Alarm& alarm) {
    using Field = model::EntityField;
    const model::Dimensions labels = location_labels(alarm);
    const model::EntityIdentity identity = model::identify_pairs(labels);
    const auto service = identity.host().empty() ? identity.entity(model::EntityType::service) : std::nullopt;
    std::string_view lead = identity.get(service ? Field::service : Field::host);
    for (const std::string_view name : SUBJECT_LABELS)
        if (lead.empty()) lead = value_of(labels, name);
    std::string out = service ? service->display_name() : std::string(lead);
    for (const auto& [name, value] : labels)
        if (value != lead && !(service && (value == service->name_space || value == service->environment)))
            out += fmt::format("{}{}={}", out.empty() ? "" : ", ", name, value);
    return out;
}

std::string first_annotation(const model::Alarm& alarm, std::initializer_list<std::string_view> names) {
    for (const std::string_view name : names) {
        const std::string_view text = trim_blanks(value_of(alarm.annotations, name));
        const bool is_unexpanded =
            alarm.source == model::AlarmSource::threshold && text.find("{{") != std::string_view::npos;
        if (!text.empty() && !is_unexpanded) return std::string(text);
    }
    return "";
}

bool is_test_alarm(const model::Alarm& alarm) {
    return alarm.source == model::AlarmSource::threshold && !value_of(alarm.annotations, TEST_ANNOTATION).empty();
}

std::string alarm_page_url(const model::Alarm& alarm, std::string_view public_url) {
    std::string page = is_test_alarm(alarm) ? "/alarms/notifications" : first_annotation(alarm, {"page"});
    if (!page.starts_with('/')) page = "/alarms/" + alarm.id;
    return markup_free_url(page_url(public_url, page, alarm.tenant));
}

class MessageWriter {
  public:
    explicit MessageWriter(const model::AlarmEvent& event)
        : event_(event),
          alarm_(with_safe_values(event.alarm, ValueSafety::one_line)),
          where_(location_of(alarm_)),
          reading_(reading_of(alarm_)),
          summary_(first_annotation(alarm_, {"summary", "message"})) {}

    Message write(std::string_view public_url) {
        if (is_test_alarm(alarm_)) {
            set_headline("TEST", alarm_.name);
            add("Details", alarm_.description);
        } else if (alarm_.state == model::AlarmState::alarm) {
            write_firing();
        } else if (alarm_.state == model::AlarmState::ok) {
            write_resolved();
        } else {
            set_headline("NO DATA", fmt::format("\"{}\" has no data{}", alarm_.name, located("for")));
            add("Since", readable_time(alarm_.state_updated_ms));
        }
        if (alarm_.tenant != "default") add("Tenant", alarm_.tenant);
        out_.link = alarm_page_url(alarm_, public_url);
        return std::move(out_);
    }

  private:
    void write_firing() {
        const std::string value = reading_ && !reading_->value.empty() ? ": " + reading_->value : "";
        set_headline("FIRING", summary_.empty() ? alarm_.name + located("on") + value : summary_);
        add(CAUSE_FACT, unstated_cause(alarm_));
        add("Also affected", also_affected(alarm_));
        const model::Dimensions labels = labels_of(alarm_);
        const std::string_view severity = value_of(labels, "severity");
        add("Alarm", severity.empty() ? alarm_.name : fmt::format("{} ({} severity)", alarm_.name, severity));
        add("Where", where_);
        add_value("Value");
        const uint64_t onset_ms = parse_uint(value_of(alarm_.annotations, "__onset_ms")).value_or(UINT64_MAX);
        add("Since",
            readable_time(static_cast<int64_t>(std::min(onset_ms, static_cast<uint64_t>(started_ms(alarm_))))));
        const std::string what_to_do = first_annotation(alarm_, {"what_to_do"});
        std::string details = first_annotation(alarm_, {"description"});
        if (details.empty()) details = trim_blanks(alarm_.description);
        if (details != summary_ && details != what_to_do) add("Details", details);
        if (!reading_ && summary_.empty() && trim_blanks(alarm_.reason) != details) add("Reason", alarm_.reason);
        add("What to do", what_to_do);
        const std::string runbook = first_annotation(alarm_, {"runbook_url", "runbook"});
        if (runbook.starts_with("http://") || runbook.starts_with("https://"))
            out_.facts.push_back({.name = "Runbook", .text = markup_free_url(runbook), .is_url = true});
        else
            add("Runbook", runbook);
    }

    // The annotations describe the failure in the present tense, so a resolution has none of them.
    void write_resolved() {
        const bool has_fired = event_.old_state == model::AlarmState::alarm || alarm_.started_ms != 0;
        if (alarm_.reason.starts_with("The alarm was removed") || alarm_.reason.starts_with("The alarm was deleted"))
            set_headline("RESOLVED",
                         fmt::format("\"{}\" was removed{}; no recovery was observed", alarm_.name, located("for")));
        else
            set_headline(has_fired ? "RESOLVED" : "OK", fmt::format("\"{}\" is {} firing{}", alarm_.name,
                                                                    has_fired ? "no longer" : "not", located("for")));
        add_value("Value now");
        if (!reading_ && alarm_.reason != summary_) add("Reason", alarm_.reason);
        if (reading_ && alarm_.reason.starts_with("No data")) add("Reason", "Its query no longer returns a value");
        if (alarm_.started_ms != 0) add("Fired at", readable_time(alarm_.started_ms));
        if (const int64_t seconds = (alarm_.state_updated_ms - started_ms(alarm_)) / 1000; seconds > 0)
            add("Fired for", templates::humanize_duration(static_cast<double>(seconds)));
        add(PAST_CAUSE_FACT, unstated_cause(alarm_));
    }

    void add_value(std::string_view name) {
        if (!reading_) return;
        const auto& [value, threshold] = *reading_;
        if (!summary_.empty() && (value == "0" || value == "1")) return;  // a flag such as `up` adds nothing
        add(name, threshold.empty() ? value : fmt::format("{} (threshold: {})", value, threshold));
    }

    void set_headline(std::string_view status, std::string text) {
        std::ranges::replace_if(
            text, [](char c) { return static_cast<unsigned char>(c) < ' '; }, ' ');
        const std::string whole = fmt::format("[{}] {}", status, text);
        out_.headline = whole;
        if (characters_of(whole) <= HEADLINE_CHARACTERS_MAX) return;
        size_t end = first_characters(whole, HEADLINE_CHARACTERS_MAX - 3).size();
        if (const size_t space = whole.rfind(' ', end); space > end / 2) end = space;
        out_.headline = whole.substr(0, end) + "...";
        add("Continued", trim_blanks(std::string_view(whole).substr(end)));
    }

    void add(std::string_view name, std::string_view text) {
        if (!text.empty()) out_.facts.push_back({.name = name, .text = clip(text, FACT_CHARACTERS_MAX)});
    }

    [[nodiscard]] std::string located(std::string_view preposition) const {
        return where_.empty() ? "" : fmt::format(" {} {}", preposition, where_);
    }

    const model::AlarmEvent& event_;  // outlives this
    const model::Alarm alarm_;
    const std::string where_;
    const std::optional<Reading> reading_;
    const std::string summary_;
    Message out_;
};

std::vector<EventPtr> firing_first(const Notice& notice) {
    std::vector<EventPtr> out = notice.events;
    std::stable_partition(out.begin(), out.end(), [](const EventPtr& event) { return is_firing(event->alarm); });
    return out;
}

/// Only the new and the resolved alarms; nothing if that is all or none of them.
std::optional<Notice> changes_of(const Notice& notice) {
    if (notice.announced.empty()) return std::nullopt;
    Notice out;
    for (const EventPtr& event : notice.events)
        if (!is_firing(event->alarm) || !notice.announced.contains(event->alarm.id)) out.events.push_back(event);
    if (out.events.empty() || out.events.size() == notice.events.size()) return std::nullopt;
    return out;
}

/// Clips the facts, so that the link remains.
std::string render_message(const Message& message, const TextStyle& style) {
    const auto escape = [&](const std::string& text, bool is_url = false) {
        return style.escape != nullptr && (!is_url || style.escapes_urls) ? style.escape(text) : text;
    };
    std::string out = style.repeats_title ? escape(message.headline + '\n') : "";
    for (const Message::Fact& fact : message.facts)
        out += fmt::format("{}: {}{}", fact.name, escape(fact.text, fact.is_url), escape("\n"));
    const std::string link = escape(message.link, true);
    const size_t room = style.characters_max - std::min(style.characters_max / 2, characters_of(link) + 1);
    if (characters_of(out) > room) out = clip_lines(out, room) + '\n';
    return clip(out + link, style.characters_max);
}

std::string without_status(const std::string& headline) {
    return headline.substr(headline.find("] ") + 2);
}

/// Firing alarms first, and among those the one at the cause, then the oldest.
std::vector<EventPtr> in_incident_order(const Notice& notice) {
    std::vector<EventPtr> out = notice.events;
    std::ranges::stable_sort(out, {}, [](const EventPtr& event) {
        return std::tuple(!is_firing(event->alarm), !is_own_cause(event->alarm), started_ms(event->alarm));
    });
    return out;
}

/// The message of the leading alarm, with a line for each other one.
Message incident_message(const Notice& notice, std::string_view public_url) {
    std::vector<EventPtr> others = in_incident_order(notice);
    const EventPtr lead = others.front();
    others.erase(others.begin());
    Message out = message_of(*lead, public_url);
    out.link = message_link(notice, public_url);
    if (others.empty()) return out;
    if (!out.headline.ends_with("...")) out.headline += fmt::format(" (+{})", plural(others.size(), "related alarm"));
    const auto explained = std::ranges::find_if(others, [](const auto& e) { return !likely_cause(e->alarm).empty(); });
    if (likely_cause(lead->alarm).empty() && explained != others.end())
        out.facts.insert(std::ranges::find_if(out.facts, [](const auto& fact) { return fact.name != "Continued"; }),
                         {.name = is_firing(notice) ? CAUSE_FACT : PAST_CAUSE_FACT,
                          .text = clip(likely_cause((*explained)->alarm), FACT_CHARACTERS_MAX)});
    const auto is_known = [&](const EventPtr& e) {
        return is_firing(e->alarm) && notice.announced.contains(e->alarm.id);
    };
    std::stable_partition(others.begin(), others.end(), std::not_fn(is_known));
    for (size_t i = 0; i < std::min(others.size(), INCIDENT_ALARMS_LISTED_MAX); ++i) {
        const char* status = is_known(others[i])           ? "Still firing"
                             : is_firing(others[i]->alarm) ? "Also firing"
                                                           : "Resolved";
        out.facts.push_back({.name = status, .text = without_status(message_of(*others[i], "").headline)});
    }
    if (others.size() > INCIDENT_ALARMS_LISTED_MAX)
        out.facts.push_back(
            {.name = "Not listed", .text = plural(others.size() - INCIDENT_ALARMS_LISTED_MAX, "alarm")});
    return out;
}

}  // namespace

std::string markup_free_url(std::string_view url) {
    std::string out;
    const size_t path = url.find('/', url.find("//") + 2);
    for (size_t i = 0; i < url.size(); ++i) {
        const auto byte = static_cast<unsigned char>(url[i]);
        const std::string_view markup = i < path ? "<>|\"`*\\{}()" : "<>|\"`*\\{}()[]";  // an IPv6 host has brackets
        if (byte <= ' ' || markup.find(url[i]) != std::string_view::npos)
            out += fmt::format("%{:02X}", byte);
        else
            out += url[i];
    }
    return out;
}

std::string readable_time(int64_t ms) {
    const std::string text = rfc3339(ms);
    return text.substr(0, 10) + " " + text.substr(11, 8) + " UTC";
}

std::string summary_of(const model::Alarm& alarm) {
    return without_status(message_of({.alarm = alarm}, "").headline);
}

std::string message_cause(const Notice& notice, Escape escape) {
    for (const EventPtr& event : firing_first(notice)) {
        const std::string cause = clip(likely_cause(event->alarm), FACT_CHARACTERS_MAX);
        if (cause.empty()) continue;
        return fmt::format("{}: {}", is_firing(event->alarm) ? CAUSE_FACT : PAST_CAUSE_FACT,
                           escape != nullptr ? escape(cause) : cause);
    }
    return "";
}

Message message_of(const model::AlarmEvent& event, std::string_view public_url) {
    return MessageWriter(event).write(public_url);
}

std::string message_title(const Notice& notice) {
    if (!incident_of(notice).empty()) return incident_message(notice, "").headline;
    if (const auto changes = changes_of(notice)) return message_title(*changes);
    if (notice.events.size() == 1) return message_of(*notice.events.front(), "").headline;
    const bool any_firing = is_firing(notice);
    size_t count = 0;
    std::set<std::string_view> seen;
    std::string names;
    for (const EventPtr& event : notice.events) {
        if (is_firing(event->alarm) != any_firing) continue;
        ++count;
        if (seen.insert(event->alarm.name).second) names += (names.empty() ? "" : ", ") + event->alarm.name;
    }
    const size_t resolved = notice.events.size() - count;
    return clip(!any_firing    ? fmt::format("[RESOLVED:{}] No longer firing: {}", count, names)
                : resolved > 0 ? fmt::format("[FIRING:{}, RESOLVED:{}] {}", count, resolved, names)
                               : fmt::format("[FIRING:{}] {}", count, names),
                HEADLINE_CHARACTERS_MAX);
}

std::string message_text(const Notice& notice, std::string_view public_url, const TextStyle& style) {
    if (!incident_of(notice).empty()) return render_message(incident_message(notice, public_url), style);
    if (const auto changes = changes_of(notice)) {
        std::string rest =
            fmt::format("\n\nStill firing: {}", plural(notice.events.size() - changes->events.size(), "other alarm"));
        if (const std::string cause = message_cause(notice, style.escape);
            !cause.empty() && message_cause(*changes, nullptr).empty())
            rest = clip(rest + ". " + cause, style.characters_max / 2);
        TextStyle shorter = style;
        shorter.characters_max -= std::min(style.characters_max / 2, rest.size());
        return message_text(*changes, public_url, shorter) + rest;
    }
    const std::vector<EventPtr> events = firing_first(notice);
    if (events.size() == 1) return render_message(message_of(*events.front(), public_url), style);
    const auto omitted = [&](size_t listed) { return fmt::format("\n\n... and {} more", events.size() - listed); };
    TextStyle each = style;
    each.repeats_title = true;
    each.characters_max -= std::min(each.characters_max / 2, omitted(0).size());
    std::set<std::string> said;
    std::string out;
    for (size_t i = 0; i < events.size(); ++i) {
        Message message = message_of(*events[i], public_url);
        std::erase_if(message.facts, [&](const Message::Fact& fact) {
            if (fact.name == CAUSE_FACT || fact.name == PAST_CAUSE_FACT) return !said.insert(fact.text).second;
            const bool is_shared = fact.name == "What to do" || fact.name == "Runbook" || fact.name == "Details";
            return is_shared && !said.insert(events[i]->alarm.name + fact.text).second;
        });
        const std::string block = (i == 0 ? "" : "\n\n") + render_message(message, each);
        if (i == MESSAGE_ALARMS_MAX || characters_of(out) + characters_of(block) > each.characters_max)
            return out + omitted(i);
        out += block;
    }
    return out;
}

std::string message_link(const Notice& notice, std::string_view public_url) {
    if (const std::string_view id = incident_of(notice); !id.empty())
        return markup_free_url(
            page_url(public_url, fmt::format("/incidents/{}", id), notice.events.front()->alarm.tenant));
    return alarm_page_url(leading_event(changes_of(notice).value_or(notice)).alarm, public_url);
}

}  // namespace belfry::notify
