#include "events/logged_events.h"

#include "base/time_units.h"
#include "model/span_parts.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace belfry::events {
namespace {

Event event_of_log_line(const std::string& tenant, const model::LogLine& line) {
    model::EntityIdentity identity;
    for (const model::Label& label : line.stream)
        if (label.value != model::UNKNOWN_SERVICE) identity.add(label.name, label.value);
    bool is_warning = false;
    for (const model::Label& field : line.metadata) {
        identity.add(field.name, field.value);
        is_warning |= field.name == model::LEVEL_LABEL && field.value != "info";
    }
    const size_t title_end = std::min(line.text.find('\n'), line.text.size());
    return {.id = stable_id(tenant, identity.subject().value_or(model::EntityRef()),
                            fmt::format("logged {} {}", line.time_ns, line.text)),
            .tenant = tenant,
            .time_ms = line.time_ns / 1'000'000,
            .kind = is_warning ? EventKind::warning : EventKind::custom,
            .entities = identity.entities(),
            .title = std::string(line.text.substr(0, title_end)),
            .description = std::string(line.text.substr(std::min(title_end + 1, line.text.size()))),
            .author = std::string(LOGGED_EVENT_LABEL.value)};
}

}  // namespace

Status scan_logged_events(const query::LogSource& logs,
                          query::Context& context,
                          const EventLogQuery& query,
                          const std::function<bool(Event)>& visit) {
    if (query.kubernetes) return {};
    model::LogScan scan{.from_ns = ns_of_ms(query.range.from_ms), .to_ns = ns_of_ms(query.range.to_ms)};
    scan.streams.push_back(TRY(model::Matcher::make(model::Matcher::Op::equal, std::string(LOGGED_EVENT_LABEL.name),
                                                    std::string(LOGGED_EVENT_LABEL.value))));
    return logs.scan(context, scan, model::LogOrder::newest_first, [&](const model::LogLine& line) {
        Event event = event_of_log_line(query.tenant, line);
        return !query.entity.matches(event) || visit(std::move(event));
    });
}

}  // namespace belfry::events
