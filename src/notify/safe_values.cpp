#include "notify/safe_values.h"

#include "base/ascii.h"

#include <algorithm>

namespace belfry::notify {
namespace {

void replace_each(std::string& text, std::string_view from, std::string_view to) {
    for (size_t at = 0; (at = text.find(from, at)) != text.npos; at += to.size())
        text.replace(at, from.size(), to);
}

void defuse_mentions(std::string& text, ValueSafety safety) {
    constexpr std::string_view ZERO_WIDTH_SPACE = "\u200b";
    if (safety < ValueSafety::chat) return;
    for (const std::string_view mention : {"<!", "<@"})
        replace_each(text, mention,
                     fmt::format("{}{}", safety == ValueSafety::slack ? "&lt;" : "<\u200b", mention.substr(1)));
    for (size_t at = 0; (at = text.find('@', at)) != text.npos;) {
        const size_t begin = ++at;
        while (at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0)
            ++at;
        const std::string word = lower(std::string_view(text).substr(begin, at - begin));
        if (word == "channel" || word == "here" || word == "everyone" || word == "all")
            text.insert(begin, ZERO_WIDTH_SPACE);
    }
}

std::string safe_label(std::string value, ValueSafety safety) {
    for (const std::string_view line_break : {"\r\n", "\n", "\r", "\v", "\f", "\u0085", "\u2028", "\u2029"})
        replace_each(value, line_break, " ");
    if (safety == ValueSafety::slack) {
        replace_each(value, "<", "&lt;");
        replace_each(value, ">", "&gt;");
    }
    defuse_mentions(value, safety);
    return value;
}

}  // namespace

model::Alarm with_safe_values(model::Alarm alarm, ValueSafety safety) {
    if (safety == ValueSafety::exact) return alarm;
    std::vector<std::string*> texts = {&alarm.name, &alarm.description, &alarm.reason};
    for (auto& annotation : alarm.annotations)
        texts.push_back(&annotation.second);
    std::vector<std::pair<std::string, std::string>> changes;
    const auto clean = [&](model::Dimensions& labels) {
        for (auto& [name, value] : labels)
            if (std::string safe = safe_label(value, safety); safe != value)
                changes.emplace_back(std::exchange(value, safe), safe);
    };
    clean(alarm.labels);
    for (model::AlarmMetric& metric : alarm.metrics)
        clean(metric.dimensions);
    // A label that is part of another must not hide that one.
    std::ranges::sort(changes, std::greater(), [](const auto& change) { return change.first.size(); });
    for (std::string* text : texts) {
        for (const auto& [unsafe, safe] : changes)
            replace_each(*text, unsafe, safe);
        defuse_mentions(*text, safety);
    }
    return alarm;
}

Notice with_safe_values(Notice notice, ValueSafety safety) {
    if (safety == ValueSafety::exact) return notice;
    for (EventPtr& event : notice.events) {
        auto copy = std::make_shared<model::AlarmEvent>(*event);
        copy->alarm = with_safe_values(std::move(copy->alarm), safety);
        event = std::move(copy);
    }
    if (notice.group) {
        auto group = std::make_shared<GroupFacts>(*notice.group);
        for (auto& [name, value] : group->labels)
            value = safe_label(std::move(value), safety);
        notice.group = std::move(group);
    }
    return notice;
}

}  // namespace belfry::notify
