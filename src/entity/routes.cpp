#include "entity/routes.h"

#include "base/ascii.h"
#include "base/json.h"
#include "base/number.h"
#include "entity/index.h"
#include "entity/query_matchers.h"
#include "entity/selectors.h"
#include "http/route_table.h"

#include <algorithm>
#include <tuple>

namespace belfry::entity {
namespace {

constexpr uint64_t DEFAULT_LIST_LIMIT = 2'000;
constexpr size_t RESOLVE_ITEMS_MAX = 10'000;
constexpr std::string_view RELATION_NAMES[] = {"runs_on", "runs", "calls", "called_by"};

struct EntityApi {
    Index& index;
};

/// Leaves the object open.
JsonWriter& begin_entity(JsonWriter& json, const Entity& entity) {
    const model::EntityRef& ref = entity.ref;
    json.begin_object().field("type", model::to_string(ref.type)).field("name", ref.name);
    json.field("namespace", ref.name_space).field("environment", ref.environment);
    json.field("display_name", ref.display_name()).field("path", ref.page_path());
    if (!entity.kind.empty()) json.field("kind", entity.kind);
    json.key("signals").begin_array();
    if (entity.has(Origin::otlp_metrics) || entity.has(Origin::target) || entity.has(Origin::job) ||
        entity.has(Origin::infrastructure))
        json.string("metrics");
    if (entity.has(Origin::logs)) json.string("logs");
    const auto is_traced_call = [](const Observation* seen) {
        return seen->origin == Origin::call && seen->labels().get("capture_node").empty();
    };
    const auto is_captured = [](const Observation* seen) { return !seen->labels().get("capture_node").empty(); };
    const bool is_dependency = ref.type == model::EntityType::dependency;
    if (entity.has(Origin::spans) || (is_dependency && std::ranges::any_of(entity.observations, is_traced_call)))
        json.string("traces");
    if (entity.has(Origin::capture) ||
        (entity.has(Origin::call) && std::ranges::any_of(entity.observations, is_captured)))
        json.string("capture");
    return json.end_array().field("last_seen_ms", entity.last_seen_ms);
}

template <typename Strings>
void write_string_array(JsonWriter& json, std::string_view key, const Strings& strings) {
    json.key(key).begin_array();
    for (const auto& text : strings)
        json.string(text);
    json.end_array();
}

/// Ends the response object, with the reasons why it may be incomplete.
http::Response finish_with_warnings(JsonWriter& json, const Snapshot& snapshot) {
    std::vector<std::string> warnings;
    if (!snapshot.error.empty())
        warnings.push_back("the entity index may be incomplete: " + snapshot.error);
    else if (snapshot.scanned_ms == 0)
        warnings.emplace_back("the entity index is still being built");
    if (snapshot.graph.observations().is_truncated())
        warnings.emplace_back("some entities are missing, because the index has reached entities.label_sets_max");
    if (!warnings.empty()) write_string_array(json, "warnings", warnings);
    return http::json_response(json.end_object().take());
}

std::string text_parameter(const http::Request& request, std::string_view name) {
    return request.query.get(name).value_or("");
}

Result<uint64_t> count_parameter(const http::Request& request, std::string_view name, uint64_t fallback) {
    const std::string text = text_parameter(request, name);
    if (text.empty()) return fallback;
    if (const std::optional<uint64_t> number = parse_uint(text)) return *number;
    return make_error(Code::invalid, "{} must be a non-negative integer", name);
}

Result<model::EntityType> type_parameter(const http::Request& request) {
    if (const auto type = model::parse_entity_type(text_parameter(request, "type"))) return *type;
    return make_error(Code::invalid, "type must be service, dependency, host, container, pod or workload");
}

Result<http::Response> list_entities(const EntityApi& api, const http::Request& request) {
    std::optional<model::EntityType> type;
    if (!text_parameter(request, "type").empty()) type = TRY(type_parameter(request));
    const std::string environment = text_parameter(request, "environment");
    const std::string search = lower(trim_blanks(text_parameter(request, "search")));
    const uint64_t since_ms = TRY(count_parameter(request, "since_ms", 0));
    const uint64_t limit = TRY(count_parameter(request, "limit", DEFAULT_LIST_LIMIT));
    const auto snapshot = api.index.current(request.identity.tenant);
    const auto matches = [&](std::string_view name) { return lower(name).find(search) != std::string::npos; };
    JsonWriter json;
    json.begin_object().key("entities").begin_array();
    uint64_t total = 0;
    for (const auto& [ref, entity] : snapshot->graph.entities()) {
        if ((type && ref.type != *type) || static_cast<uint64_t>(entity.last_seen_ms) < since_ms) continue;
        const bool is_shared = entity.environments.empty() && environment != model::DEMO_ENVIRONMENT;
        if (!environment.empty() && !is_shared && !entity.environments.contains(environment)) continue;
        if (!search.empty() && !matches(ref.display_name()) && std::ranges::none_of(entity.aliases, matches)) continue;
        if (total++ < limit) begin_entity(json, entity).end_object();
    }
    return finish_with_warnings(json.end_array().field("total", total), *snapshot);
}

void write_selectors(JsonWriter& json, const Snapshot& snapshot, const Entity& entity) {
    const Selectors selectors = selectors_of(snapshot.graph, snapshot.resource_keys, entity);
    write_string_array(json.key("selectors").begin_object(), "metrics", selectors.metrics);
    json.field("service_metrics", selectors.service_metrics);
    json.field("logs", selectors.logs).field("traces", selectors.traces).key("capture").begin_object();
    for (const auto& [name, value] : selectors.capture)
        json.field(name, value);
    json.end_object().key("alarms").begin_object();
    const model::Labels labels = entity.ref.labels();
    for (const model::Label& label : labels.view())
        json.field(label.name, label.value);
    json.end_object().end_object();
}

Result<http::Response> look_up_entity(const EntityApi& api, const http::Request& request) {
    const model::EntityType type = TRY(type_parameter(request));
    Entity unknown;
    unknown.ref = {type, text_parameter(request, "name"), "", ""};
    if (unknown.ref.name.empty()) return make_error(Code::invalid, "name is required");
    if (type == model::EntityType::service || type == model::EntityType::dependency)
        unknown.ref.environment = text_parameter(request, "environment");
    if (type != model::EntityType::host) unknown.ref.name_space = text_parameter(request, "namespace");
    const auto snapshot = api.index.current(request.identity.tenant);
    const Entity* found = snapshot->graph.find(unknown.ref);
    const Entity& entity = found != nullptr ? *found : unknown;

    JsonWriter json;
    write_string_array(begin_entity(json, entity), "aliases", entity.aliases);
    write_selectors(json, *snapshot, entity);
    std::vector<std::pair<Relation, const Entity*>> relations(entity.relations.begin(), entity.relations.end());
    std::sort(relations.begin(), relations.end(), [](const auto& a, const auto& b) {
        return std::tie(a.first, a.second->ref) < std::tie(b.first, b.second->ref);
    });
    json.key("relations").begin_array();
    for (const auto& [relation, other] : relations) {
        json.begin_object().field("relation", RELATION_NAMES[static_cast<size_t>(relation)]).key("entity");
        begin_entity(json, *other).end_object().end_object();
    }
    json.end_array().key("alternatives").begin_array();
    for (const Entity* other : snapshot->graph.named(entity.ref.type, entity.ref.name))
        if (other != found) begin_entity(json, *other).end_object();
    return finish_with_warnings(json.end_array(), *snapshot);
}

Result<http::Response> resolve_entities(const EntityApi& api, const http::Request& request) {
    const JsonView body = TRY(JsonView::parse(request.body));
    const JsonView items = body.get("items");
    if (!items.is_array() || items.size() > RESOLVE_ITEMS_MAX)
        return make_error(Code::invalid, "items must be an array of at most {} objects", RESOLVE_ITEMS_MAX);
    const auto snapshot = api.index.current(request.identity.tenant);
    const auto& known = snapshot->graph.entities();
    JsonWriter json;
    json.begin_object().key("results").begin_array();
    for (size_t i = 0; i < items.size(); ++i) {
        const JsonView sent = items.at(i).get("labels");
        if (!sent.is_object()) return make_error(Code::invalid, "items[{}].labels must be an object", i);
        std::vector<std::pair<std::string, std::string>> labels;
        for (const std::string& name : sent.keys())
            labels.emplace_back(name, sent.string_or(name, ""));
        const std::string query = items.at(i).string_or("query", "");
        const model::EntityIdentity identity = identify_result(labels, query);
        json.begin_array();
        for (const model::EntityRef& ref : snapshot->graph.resolve(identity)) {
            const Entity unknown{.ref = ref};
            begin_entity(json, known.contains(ref) ? known.at(ref) : unknown).end_object();
        }
        json.end_array();
    }
    return finish_with_warnings(json.end_array(), *snapshot);
}

http::Response list_aliases(const EntityApi&, const http::Request&) {
    JsonWriter json;
    json.begin_object().key("aliases").begin_object();
    for (size_t i = 0; i < model::ENTITY_FIELD_COUNT; ++i) {
        const auto field = static_cast<model::EntityField>(i);
        write_string_array(json, model::to_string(field), model::aliases_of(field));
    }
    return http::json_response(json.end_object().end_object().take());
}

http::Response list_environments(const EntityApi& api, const http::Request& request) {
    const auto snapshot = api.index.current(request.identity.tenant);
    std::set<std::string_view> names;
    for (const auto& [ref, entity] : snapshot->graph.entities())
        names.insert(entity.environments.begin(), entity.environments.end());
    JsonWriter json;
    write_string_array(json.begin_object(), "environments", names);
    return finish_with_warnings(json, *snapshot);
}

}  // namespace

void add_entity_routes(http::Router& router, Index& index) {
    using http::Access;
    const http::RouteTable<EntityApi> rows = {
        {"GET", "/api/v1/belfry/entities", Access::read, list_entities},
        {"GET", "/api/v1/belfry/entities/lookup", Access::read, look_up_entity},
        {"POST", "/api/v1/belfry/entities/resolve", Access::read, resolve_entities},
        {"GET",
         "/api/v1/belfry/entities/aliases",
         Access::read,
         list_aliases,
         {.skips_query_queue = true, .placement = http::Placement::this_node}},
        {"GET", "/api/v1/belfry/environments", Access::read, list_environments},
    };
    http::add_routes(router, EntityApi{index}, rows, {.plain_body = true});
}

}  // namespace belfry::entity
