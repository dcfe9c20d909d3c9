#include "notify/text.h"

#include "notify/alarm_labels.h"
#include "notify/likely_cause.h"
#include "notify/message.h"
#include "notify/sender.h"
#include "notify/text_functions.h"
#include "notify/text_library.h"
#include "s3/digest.h"
#include "templates/format.h"

namespace belfry::notify {
namespace {

using templates::List;
using templates::Map;
using templates::Time;
using templates::Value;

// A group of a thousand alarms in a table of HTML.
constexpr templates::Limits LIMITS = {
    .source_bytes_max = 1 << 20, .output_bytes_max = 4 << 20, .steps_max = 2'000'000, .depth_max = 100};
constexpr int ROUTE_LABELS_DEPTH_MAX = 10;

using Fields = std::map<std::string, Value, std::less<>>;

Value record(Fields fields, Fields beside) {
    return Value(Map{.missing = Map::Missing::error,
                     .entries = std::move(fields),
                     .beside = std::make_shared<const Fields>(std::move(beside))});
}

Value labels_value(const model::Alarm& alarm) {
    Map out = *templates::text_map(labels_of(alarm)).map();
    Fields names;
    for (const auto& [name, value] : names_of(alarm))
        names.emplace(name, Value(value));
    out.beside = std::make_shared<const Fields>(std::move(names));
    return Value(std::move(out));
}

Value metrics_of(const model::Alarm& alarm) {
    List out;
    for (const model::AlarmMetric& metric : alarm.metrics) {
        Map one{.missing = Map::Missing::error, .entries = {}};
        one.entries.emplace("Name", Value(metric.name));
        one.entries.emplace("Dimensions", templates::text_map(metric.dimensions));
        out.emplace_back(std::move(one));
    }
    return Value(std::move(out));
}

Time time_of(int64_t ms) {
    return {ms * 1'000'000, nullptr};
}

/// What Alertmanager's data has of an alert.
Fields alert_fields(const model::Alarm& alarm, const TextContext& context) {
    const bool firing = is_firing(alarm);
    Fields out;
    out.emplace("Status", Value(firing ? "firing" : "resolved"));
    out.emplace("Labels", labels_value(alarm));
    out.emplace("Annotations", templates::text_map(shown_annotations(alarm)));
    out.emplace("StartsAt", Value(time_of(started_ms(alarm))));
    out.emplace("EndsAt", Value(firing ? Time{Time::ZERO, nullptr} : time_of(alarm.state_updated_ms)));
    out.emplace("GeneratorURL", Value(link_of(alarm, context.external_url)));
    out.emplace("Fingerprint", Value(fingerprint_of(alarm)));
    return out;
}

/// What Belfry knows beside it.
Fields alarm_fields(const model::AlarmEvent& event, const TextContext& context) {
    const model::Alarm& alarm = event.alarm;
    Fields out;
    out.emplace("State", Value(model::to_string(alarm.state)));
    out.emplace("OldState", Value(model::to_string(event.old_state)));
    out.emplace("Name", Value(alarm.name));
    out.emplace("Description", Value(alarm.description));
    out.emplace("Severity", Value(model::to_string(alarm.severity)));
    out.emplace("Reason", Value(alarm.reason));
    out.emplace("Value", alarm.value ? Value(*alarm.value) : Value());
    out.emplace("AlarmID", Value(alarm.id));
    out.emplace("DefinitionID", Value(alarm.definition_id));
    out.emplace("Tenant", Value(alarm.tenant));
    out.emplace("Timestamp", Value(event.at_ms / 1000));
    out.emplace("Time", Value(time_of(event.at_ms)));
    out.emplace("LifecycleState", Value(alarm.lifecycle_state));
    out.emplace("Link", Value(alarm.link));
    out.emplace("URL", Value(link_of(alarm, context.external_url)));
    out.emplace("Host", Value(host_of(alarm)));
    out.emplace("Metrics", metrics_of(alarm));
    return out;
}

std::string_view reason_of(const Notice& notice, bool firing) {
    if (notice.repeat) return "repeat interval elapsed";
    return firing ? "new alerts in group" : "all alerts resolved";
}

Value data_of(const Notice& whole, const TextContext& context) {
    Notice notice = whole;
    if (context.alerts_max > 0 && notice.events.size() > context.alerts_max) notice.events.resize(context.alerts_max);
    List alerts, firing, resolved;
    for (const EventPtr& event : notice.events) {
        Value alert = record(alert_fields(event->alarm, context), alarm_fields(*event, context));
        (is_firing(event->alarm) ? firing : resolved).push_back(alert);
        alerts.push_back(std::move(alert));
    }
    const bool rings = is_firing(whole);
    const model::AlarmEvent& first = leading_event(notice);
    Fields beside = alarm_fields(first, context);
    beside.merge(alert_fields(first.alarm, context));
    beside.emplace("Firing", Value(std::move(firing)));
    beside.emplace("Resolved", Value(std::move(resolved)));
    const bool is_shared = context.is_alertmanager_receiver && notice.group && !notice.group->alertmanager_key.empty();
    const std::string& key = is_shared      ? notice.group->alertmanager_key
                             : notice.group ? notice.group->key
                                            : first.alarm.id;
    beside.emplace("GroupKey", Value(key));
    beside.emplace("GroupHash", Value(is_shared ? s3::sha256_hex(key) : fingerprint({{"group", key}})));
    beside.emplace("TruncatedAlerts", Value(static_cast<int64_t>(whole.events.size() - notice.events.size())));
    beside.emplace("Repeat", Value(notice.repeat));
    Fields out;
    out.emplace("Receiver", Value(context.receiver));
    out.emplace("Status", Value(rings ? "firing" : "resolved"));
    out.emplace("Alerts", Value(std::move(alerts)));
    out.emplace("GroupLabels", templates::text_map(notice.group ? notice.group->labels : model::Dimensions()));
    out.emplace("CommonLabels", templates::text_map(common_labels(notice)));
    out.emplace("CommonAnnotations", templates::text_map(common_annotations(notice)));
    out.emplace("RouteLabels", templates::text_map(notice.group ? notice.group->route_labels : model::Dimensions()));
    out.emplace("NotificationReason", Value(reason_of(notice, rings)));
    out.emplace("ExternalURL", Value(context.external_url));
    return record(std::move(out), std::move(beside));
}

std::string escape_common_markdown(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (std::string_view("\\*_~`|[<@").find(c) != std::string_view::npos) out += '\\';
        if (c == '\n') out += "  ";  // a hard line break
        out += c;
    }
    return out;
}

std::string message_part(const Notice& notice, std::string_view public_url, const MessagePart& wanted) {
    const Escape escape = wanted.markup == "html"       ? escape_angles
                          : wanted.markup == "markdown" ? escape_common_markdown
                                                        : nullptr;
    if (wanted.part == "cause") return message_cause(notice, escape);
    // Alerts from rule files and other systems look as they do in Alertmanager, which has no incidents.
    const auto is_foreign = [](const EventPtr& event) {
        return event->alarm.source == model::AlarmSource::rule || event->alarm.source == model::AlarmSource::outside;
    };
    if (incident_of(notice).empty() && std::ranges::any_of(notice.events, is_foreign)) return "";
    if (wanted.part == "link") return message_link(notice, public_url);
    if (wanted.part == "title") return escape != nullptr ? escape(message_title(notice)) : message_title(notice);
    return message_text(notice, public_url,
                        {.characters_max = wanted.characters_max,
                         .escape = escape,
                         .escapes_urls = wanted.markup == "html",
                         .repeats_title = wanted.part == "all"});
}

/// Runs a text; a label of the route is a text, too, which may ask for others.
class Expansion {
  public:
    Expansion(const Notice& notice, const TextContext& context)
        : notice_(notice),
          public_url_(context.external_url),
          safety_(context.safety),
          data_(data_of(with_safe_values(notice, context.safety), context)) {}

    Result<std::string> run(const templates::Template& text) {
        const auto label = [this, &text](std::string_view name) { return route_label(name, text.library()); };
        const auto message = [this](const MessagePart& part) {
            // Slack's markup escapes the message itself.
            const bool is_escaped = safety_ == ValueSafety::slack && part.markup == "html";
            return message_part(with_safe_values(notice_, is_escaped ? ValueSafety::exact : safety_), public_url_,
                                part);
        };
        return text.run(data_, text_functions({.now_ms = notice_.at_ms, .route_label = label, .message = message}),
                        LIMITS);
    }

  private:
    Result<std::string> route_label(std::string_view name, const std::shared_ptr<const templates::Template>& library) {
        const std::string_view source =
            notice_.group ? value_of(notice_.group->route_labels, name) : std::string_view();
        if (source.find("{{") == std::string_view::npos) return std::string(source);
        if (++depth_ > ROUTE_LABELS_DEPTH_MAX)
            return make_error(Code::invalid, "the route's label {} refers to itself", name);
        auto out = run(TRY(parse_text(source, library).context("the route's label {}", name)));
        --depth_;
        return out;
    }

    const Notice& notice_;
    const std::string_view public_url_;
    const ValueSafety safety_;
    const Value data_;
    int depth_ = 0;
};

EventPtr made_up_alarm(const char* host, model::AlarmState state) {
    auto out = std::make_shared<model::AlarmEvent>();
    out->id = out->alarm.id = std::string("try-") + host;
    out->at_ms = 1'767'225'600'000;
    model::Alarm& alarm = out->alarm;
    alarm.source = model::AlarmSource::outside;
    alarm.name = "Test";
    alarm.labels = {{"alertname", "Test"}, {"instance", host}, {"severity", "warning"}};
    alarm.annotations = {{"description", "This is a sample alarm"}, {"summary", "This is a sample alarm"}};
    alarm.state = state;
    alarm.reason = "Template preview";
    alarm.value = 1;
    alarm.started_ms = alarm.created_ms = out->at_ms - 60'000;
    alarm.state_updated_ms = alarm.updated_ms = out->at_ms;
    return out;
}

}  // namespace

Result<templates::Template> parse_text(std::string_view source, std::shared_ptr<const templates::Template> library) {
    static const templates::Functions KNOWN = text_functions({});
    templates::Template out =
        TRY(templates::Template::parse(source, KNOWN, LIMITS, library ? std::move(library) : text_library()));
    TRY(out.check_calls());
    return out;
}

Result<templates::Template> try_text(std::string_view source, std::shared_ptr<const templates::Template> library) {
    templates::Template out = TRY(parse_text(source, std::move(library)));
    Notice notice;
    notice.key = "try";
    notice.events = {made_up_alarm("host-1", model::AlarmState::alarm),
                     made_up_alarm("host-2", model::AlarmState::alarm), made_up_alarm("host-3", model::AlarmState::ok)};
    notice.group = std::make_shared<const GroupFacts>(
        GroupFacts{.key = "{}:{alertname=\"Test\"}", .labels = {{"alertname", "Test"}}, .route_labels = {}});
    notice.at_ms = notice.events.front()->at_ms;
    TRY(expand_text(out, notice, {.receiver = "test", .external_url = "http://belfry.example.org"}));
    return out;
}

Result<std::string> expand_text(const templates::Template& text, const Notice& notice, const TextContext& context) {
    return Expansion(notice, context).run(text);
}

}  // namespace belfry::notify
