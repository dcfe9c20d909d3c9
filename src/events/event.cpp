#include "events/event.h"

#include "base/ascii.h"
#include "base/hash.h"
#include "base/time.h"

#include <algorithm>

namespace belfry::events {
namespace {

constexpr std::string_view EVENT_KIND_NAMES[] = {"deployment", "rollback", "config",    "custom",
                                                 "reboot",     "oom_kill", "restart",   "exception",
                                                 "regression", "warning",  "kubernetes"};

}  // namespace

std::string_view to_string(EventKind kind) {
    return EVENT_KIND_NAMES[static_cast<size_t>(kind)];
}

Result<EventKind> parse_event_kind(std::string_view text) {
    std::string known;
    for (size_t i = 0; i < std::size(EVENT_KIND_NAMES); ++i) {
        if (equals_ignoring_case(text, EVENT_KIND_NAMES[i])) return static_cast<EventKind>(i);
        known.append(i == 0 ? "" : ", ").append(EVENT_KIND_NAMES[i]);
    }
    return make_error(Code::invalid, "unknown event kind \"{}\"; use one of {}", text, known);
}

std::string Event::sentence() const {
    const std::string text = title.substr(0, title.find_last_not_of('.') + 1);
    if (!group.empty()) return text + ".";
    const DateTime at = date_time_at(time_ms, {.machine = true});
    return fmt::format("{} at {:02}:{:02}.", text, at.hour, at.minute);
}

std::string stable_id(std::string_view tenant, const model::EntityRef& entity, std::string_view key) {
    uint64_t hash = hash64(key, hash64(tenant, static_cast<uint64_t>(entity.type)));
    for (const std::string* part : {&entity.name, &entity.name_space, &entity.environment})
        hash = hash64(*part, hash + 1);
    return fmt::format("{:016x}", hash);
}

bool EntityFilter::matches(const model::EntityRef& entity) const {
    const auto fits = [](const std::optional<std::string>& wanted, const std::string& value) {
        return !wanted || value.empty() || *wanted == value;
    };
    if (!name.empty() && (entity.type != type || entity.name != name)) return false;
    if (environment == model::DEMO_ENVIRONMENT && entity.type == model::EntityType::service &&
        entity.environment.empty())
        return false;
    return fits(name_space, entity.name_space) && fits(environment, entity.environment);
}

bool EntityFilter::excludes_versioned(const model::EntityRef& service) const {
    return type == model::EntityType::service && !name.empty() && environment && *environment != service.environment;
}

bool EntityFilter::matches(const Event& event) const {
    if (event.kubernetes && event.kind == EventKind::kubernetes && name.empty())
        return !name_space || *name_space == event.kubernetes->name_space;
    if (event.entities.empty()) return !event.kubernetes;
    if (event.author.empty() && !event.version.empty() && event.entities.front().type == model::EntityType::service &&
        excludes_versioned(event.entities.front()))
        return false;
    if (name.empty()) return matches(event.entities.front());
    return std::any_of(event.entities.begin(), event.entities.end(),
                       [&](const model::EntityRef& one) { return matches(one); });
}

void write_entity_ref(JsonWriter& json, const model::EntityRef& entity) {
    json.begin_object().field("type", model::to_string(entity.type)).field("name", entity.name);
    json.field("namespace", entity.name_space).field("environment", entity.environment).end_object();
}

model::EntityRef read_entity_ref(const JsonView& json) {
    return {model::parse_entity_type(json.string_or("type", "")).value_or(model::EntityType::service),
            json.string_or("name", ""), json.string_or("namespace", ""), json.string_or("environment", "")};
}

void write_event_fields(JsonWriter& json, const Event& event) {
    json.field("id", event.id).field("time_ms", event.time_ms).field("kind", to_string(event.kind));
    json.field("title", event.title).field("description", event.description).field("url", event.url);
    json.field("version", event.version).field("group", event.group).field("author", event.author);
    if (const auto& detail = event.kubernetes) {
        json.key("kubernetes").begin_object().field("severity", detail->is_warning ? "warning" : "normal");
        json.field("reason", detail->reason).field("kind", detail->kind).field("namespace", detail->name_space);
        json.field("name", detail->name).field("count", detail->count).end_object();
    }
    json.key("entities").begin_array();
    for (const model::EntityRef& entity : event.entities)
        write_entity_ref(json, entity);
    json.end_array();
}

Event read_event(const JsonView& json) {
    const Result<EventKind> kind = parse_event_kind(json.string_or("kind", ""));
    Event out{.id = json.string_or("id", ""),
              .time_ms = json.int_or("time_ms", 0),
              .kind = kind.ok() ? *kind : EventKind::custom,
              .title = json.string_or("title", ""),
              .description = json.string_or("description", ""),
              .url = json.string_or("url", ""),
              .version = json.string_or("version", ""),
              .group = json.string_or("group", ""),
              .author = json.string_or("author", "")};
    if (const JsonView detail = json.get("kubernetes"); detail.is_object())
        out.kubernetes = std::make_shared<const KubernetesDetail>(KubernetesDetail{
            detail.string_or("severity", "") == "warning", detail.string_or("reason", ""), detail.string_or("kind", ""),
            detail.string_or("namespace", ""), detail.string_or("name", ""), detail.int_or("count", 1)});
    const JsonView entities = json.get("entities");
    for (size_t i = 0; i < entities.size(); ++i)
        out.entities.push_back(read_entity_ref(entities.at(i)));
    return out;
}

}  // namespace belfry::events
