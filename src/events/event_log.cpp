#include "events/event_log.h"

#include "base/hash.h"
#include "base/number.h"
#include "base/time_units.h"
#include "model/internal_tenant.h"

#include <algorithm>
#include <set>
#include <utility>

namespace belfry::events {
namespace {

constexpr int64_t LINE_TIME_MS_MAX = INT64_MAX / 2'000'000;

/// Kubernetes events far outnumber changes, so they have their own stream.
const char* event_record_kind(bool is_kubernetes) {
    return is_kubernetes ? "kubernetes_event" : "event";
}

}  // namespace

Result<model::LogScan> internal_scan(const char* kind, const EventLogQuery& query) {
    using model::Matcher;
    model::LogScan out{.from_ns = ns_of_ms(std::clamp<int64_t>(query.range.from_ms, 0, LINE_TIME_MS_MAX)),
                       .to_ns = ns_of_ms(std::clamp<int64_t>(query.range.to_ms, 0, LINE_TIME_MS_MAX))};
    out.streams.push_back(TRY(Matcher::make(Matcher::Op::equal, "belfry_record", kind)));
    if (!query.tenant.empty())
        out.streams.push_back(TRY(Matcher::make(Matcher::Op::equal, "belfry_tenant", query.tenant)));
    return out;
}

void EventLogBatch::add_line(std::string_view kind,
                             std::string_view tenant,
                             const model::EntityRef& subject,
                             int64_t time_ns,
                             std::string text) {
    const char* demo = subject.environment == model::DEMO_ENVIRONMENT ? "true" : "";
    const model::Labels labels =
        model::LabelsBuilder().set("belfry_record", kind).set("belfry_tenant", tenant).set("demo", demo).build();
    streams_[std::string(labels.bytes())].emplace(time_ns, std::move(text));
}

void EventLogBatch::add(const Event& event) {
    JsonWriter json;
    write_event_fields(json.begin_object(), event);
    add_line(event_record_kind(event.kind == EventKind::kubernetes), event.tenant,
             event.entities.empty() ? model::EntityRef() : event.entities.front(), ns_of_ms(event.time_ms),
             json.end_object().take());
}

// The nanoseconds tell equal counts of different checkpoints apart.
void EventLogBatch::add(const std::string& tenant, const ErrorCount& count, const CountCheckpoint& checkpoint) {
    add_line("error_count", tenant, count.service, ns_of_ms(count.time_ms) + checkpoint.time_ms % 1'000'000,
             fmt::format("{}\t{}\t{}\t{}\t{}\t{}\t{}", count.group, count.count, count.trace_id, count.span_id,
                         count.service.environment, count.service.name_space, count.service.name));
}

void EventLogBatch::add(const CountCheckpoint& checkpoint) {
    JsonWriter json;
    json.begin_object().key("positions").begin_object();
    for (const auto& [source, position] : checkpoint.positions)
        json.key(source)
            .begin_object()
            .field("offset", position.offset)
            .field("time_ms", position.time_ms)
            .end_object();
    json.end_object().key("occurrences").begin_array();
    for (const uint64_t key : checkpoint.occurrence_keys)
        json.string(std::to_string(key));
    add_line("checkpoint", model::INTERNAL_TENANT, {}, ns_of_ms(checkpoint.time_ms),
             json.end_array().end_object().take());
}

std::shared_ptr<const model::LogLines> EventLogBatch::lines() const {
    const auto out = std::make_shared<model::LogLines>();
    out->tenant = model::INTERNAL_TENANT;
    for (const auto& [labels, texts] : streams_) {
        out->streams.push_back({out->texts.emplace_back(labels), static_cast<uint32_t>(out->lines.size()),
                                static_cast<uint32_t>(texts.size())});
        for (const auto& [time_ns, text] : texts)
            out->lines.push_back({time_ns, out->texts.emplace_back(text)});
    }
    return out;
}

Status scan_events(const query::LogSource& logs,
                   query::Context& context,
                   const EventLogQuery& query,
                   const std::function<bool(Event)>& visit) {
    std::string name;
    if (!query.entity.name.empty()) append_json_string(name, query.entity.name);
    std::set<std::string> seen;
    const model::LogScan scan = TRY(internal_scan(event_record_kind(query.kubernetes), query));
    return logs.scan(context, scan, model::LogOrder::newest_first, [&](const model::LogLine& line) {
        const bool has_entities = !line.text.ends_with("[]}");
        if (has_entities && line.text.find(name) == std::string_view::npos) return true;  // saves the parsing
        const Result<JsonView> json = JsonView::parse(line.text);
        if (!json.ok()) return true;
        Event event = read_event(*json);
        event.tenant = line.stream.get("belfry_tenant");
        return !query.entity.matches(event) || !seen.insert(event.id).second || visit(std::move(event));
    });
}

Status scan_error_counts(const query::LogSource& logs,
                         query::Context& context,
                         const EventLogQuery& query,
                         const std::function<void(const ErrorCount&)>& visit) {
    model::LogScan scan = TRY(internal_scan("error_count", query));
    if (!query.entity.name.empty()) scan.contained.push_back(query.entity.name);
    int64_t time_ns = 0;
    std::set<uint64_t> seen;  // at that time
    ErrorCount out;
    return logs.scan(context, scan, model::LogOrder::newest_first, [&](const model::LogLine& line) {
        if (std::exchange(time_ns, line.time_ns) != line.time_ns) seen.clear();
        if (!seen.insert(hash64(line.text)).second) return true;
        std::string_view rest = line.text;
        const auto next = [&rest] {
            const std::string_view field = rest.substr(0, rest.find('\t'));
            rest.remove_prefix(std::min(rest.size(), field.size() + 1));
            return field;
        };
        out.time_ms = line.time_ns / 1'000'000;
        out.group = next();
        out.count = parse_uint(next()).value_or(0);
        for (std::string* field : {&out.trace_id, &out.span_id, &out.service.environment, &out.service.name_space})
            *field = next();
        out.service.name = rest;
        if (query.entity.matches(out.service)) visit(out);
        return true;
    });
}

Result<CountCheckpoint> read_count_checkpoint(const query::LogSource& logs, query::Context& context) {
    CountCheckpoint out;
    std::string text = "{}";
    const auto take_first = [&](const model::LogLine& line) {
        out.time_ms = line.time_ns / 1'000'000;
        text = line.text;
        return false;
    };
    const model::LogScan scan = TRY(internal_scan("checkpoint", {.range = model::ALL_TIMES}));
    TRY(logs.scan(context, scan, model::LogOrder::newest_first, take_first));
    const JsonView json = TRY(JsonView::parse(text));
    for (const std::string& source : json.get("positions").keys()) {
        const JsonView position = json.get("positions").get(source);
        out.positions[source] = {static_cast<uint64_t>(position.int_or("offset", 0)), position.int_or("time_ms", 0)};
    }
    const JsonView keys = json.get("occurrences");
    for (size_t i = 0; i < keys.size(); ++i)
        out.occurrence_keys.push_back(parse_uint(keys.at(i).as_string().value_or("")).value_or(0));
    return out;
}

}  // namespace belfry::events
