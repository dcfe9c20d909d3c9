#include "notify/notice.h"

#include "base/hash.h"
#include "notify/likely_cause.h"

#include <ctime>

namespace belfry::notify {
namespace {

void keep_common(model::Dimensions& common, const model::Dimensions& other) {
    std::erase_if(common, [&](const auto& pair) { return !std::binary_search(other.begin(), other.end(), pair); });
}

}  // namespace

model::Dimensions common_labels(const Notice& notice) {
    model::Dimensions out = labels_of(notice.events.front()->alarm);
    for (size_t i = 1; i < notice.events.size() && !out.empty(); ++i)
        keep_common(out, labels_of(notice.events[i]->alarm));
    return out;
}

model::Dimensions shown_annotations(const model::Alarm& alarm) {
    model::Dimensions out = public_annotations(alarm);
    // Of Belfry's own definitions the reason says what an alert's description would.
    const bool own = alarm.source == model::AlarmSource::threshold || alarm.source == model::AlarmSource::query;
    if (own && value_of(out, "description").empty() && !alarm.reason.empty()) {
        std::erase_if(out, [](const auto& pair) { return pair.first == "description"; });
        // The reason of a built-in alarm is a query that its reader has never seen.
        const std::string_view summary = value_of(alarm.annotations, "summary");
        const bool is_built_in = !value_of(alarm.annotations, "__onset_ms").empty() && !summary.empty();
        out.emplace_back("description", is_built_in ? summary : std::string_view(alarm.reason));
    }
    std::sort(out.begin(), out.end());
    return out;
}

model::Dimensions common_annotations(const Notice& notice) {
    model::Dimensions out = shown_annotations(notice.events.front()->alarm);
    for (size_t i = 1; i < notice.events.size() && !out.empty(); ++i)
        keep_common(out, shown_annotations(notice.events[i]->alarm));
    return out;
}

bool is_firing(const Notice& notice) {
    return std::any_of(notice.events.begin(), notice.events.end(),
                       [](const EventPtr& event) { return is_firing(event->alarm); });
}

const model::AlarmEvent& leading_event(const Notice& notice) {
    for (const EventPtr& event : notice.events)
        if (is_firing(event->alarm)) return *event;
    return *notice.events.front();
}

std::string rfc3339(int64_t ms) {
    const auto seconds = static_cast<std::time_t>(ms >= 0 ? ms / 1000 : (ms - 999) / 1000);
    const int64_t rest = ms - static_cast<int64_t>(seconds) * 1000;
    std::tm t{};
    ::gmtime_r(&seconds, &t);
    return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", t.tm_year + 1900, t.tm_mon + 1, t.tm_mday,
                       t.tm_hour, t.tm_min, t.tm_sec, rest);
}

int64_t started_ms(const model::Alarm& alarm) {
    return alarm.started_ms != 0 ? alarm.started_ms : alarm.state_updated_ms;
}

EventPtr with_newest_texts(const EventPtr& event, const RefreshTexts& refresh) {
    if (!refresh || !model::rings(event->alarm)) return event;
    auto out = std::make_shared<model::AlarmEvent>(*event);
    refresh(out->alarm);
    return out;
}

std::string fingerprint(const model::Dimensions& texts) {
    std::string bytes;
    for (const auto& [name, value] : texts)
        bytes.append(name).append(1, '\0').append(value).append(1, '\0');
    return fmt::format("{:016x}", hash64(bytes));
}

std::string_view health_check_of(const model::Alarm& alarm) {
    const auto is_named = [&](std::string_view prefix) { return alarm.name.starts_with(prefix); };
    const bool is_built_in =
        alarm.source == model::AlarmSource::query && (is_named("Belfry") || is_named("Cluster ") || is_named("Shard "));
    return is_built_in ? value_of(alarm.labels, "check") : std::string_view();
}

std::string page_url(std::string_view public_url, std::string_view path, std::string_view tenant) {
    std::string out = fmt::format("{}{}", public_url, path);
    if (tenant == "default" || out.find("?tenant=") != std::string::npos || out.find("&tenant=") != std::string::npos)
        return out;
    const size_t fragment = std::min(out.find('#'), out.size());
    return out.insert(fragment, fmt::format("{}tenant={}", out.find('?') < fragment ? '&' : '?', tenant));
}

std::string link_of(const model::Alarm& alarm, std::string_view external_url) {
    if (alarm.source == model::AlarmSource::outside && !alarm.link.empty()) return alarm.link;
    return page_url(external_url, "/alarms/" + alarm.id, alarm.tenant);
}

}  // namespace belfry::notify
