#include "notify/catalog_view.h"

#include "base/json.h"
#include "base/log.h"
#include "base/request_budget.h"

namespace belfry::notify {
namespace {

constexpr int64_t OWN_NAMES = 2;

}  // namespace

RoutingSource routing_source(const catalog::Document& document) {
    RoutingSource out;
    const auto json = JsonView::parse(document.json);
    if (!json.ok()) return out;
    out.yaml = json->string_or("yaml", "");
    out.directory = json->string_or("directory", "");
    out.older = json->int_or("names", 1) < OWN_NAMES;
    out.is_restricted = json->get("restricted").as_bool().value_or(false);
    const JsonView templates = json->get("templates");
    for (size_t i = 0; i < templates.size(); ++i)
        out.templates.push_back({templates.at(i).string_or("name", ""), templates.at(i).string_or("text", "")});
    return out;
}

catalog::Document routing_document(std::string_view tenant, const RoutingSource& source) {
    JsonWriter json;
    json.begin_object().field("yaml", source.yaml);
    if (!source.older) json.field("names", OWN_NAMES);
    if (source.is_restricted) json.field("restricted", true);
    if (!source.directory.empty()) json.field("directory", source.directory);
    if (!source.templates.empty()) {
        json.key("templates").begin_array();
        for (const TextFile& file : source.templates)
            json.begin_object().field("name", file.name).field("text", file.text).end_object();
        json.end_array();
    }
    json.end_object();
    return {.kind = std::string(catalog::ROUTING),
            .id = std::string(tenant),
            .tenant = std::string(tenant),
            .name = "",
            .json = json.take()};
}

catalog::Document routing_document(std::string_view tenant, std::string_view yaml) {
    return routing_document(tenant, RoutingSource{.yaml = std::string(yaml), .templates = {}, .directory = {}});
}

const std::vector<std::string>& actions_of(const catalog::AlarmDefinition& definition, model::AlarmState state) {
    switch (state) {
        case model::AlarmState::ok: return definition.ok_actions;
        case model::AlarmState::undetermined: return definition.undetermined_actions;
        case model::AlarmState::alarm: break;
    }
    return definition.alarm_actions;
}

template <typename T, typename Read>
std::shared_ptr<const T> CatalogView::find(
    Cache<T>& cache, std::string_view kind, std::string_view tenant, std::string_view id, Read read) {
    auto documents = catalog_.snapshot()->documents(kind);
    if (documents != cache.documents) {
        if (cache.documents)
            documents->changes_since(*cache.documents, [&](const std::string& changed, const auto* /*was*/,
                                                           const auto* /*is*/) { cache.entries.erase(changed); });
        cache.documents = std::move(documents);
    }
    const auto found = cache.documents->find(id);
    if (found == cache.documents->end() || found->second->tenant != tenant) return nullptr;
    auto entry = cache.entries.find(std::string(id));
    if (entry == cache.entries.end()) {
        const RequestMeterPause cached;
        auto value = read(*found->second);
        if (!value.ok())
            log_warn("notify", "skipped an invalid definition",
                     {{"kind", kind}, {"id", id}, {"error", value.error().message}});
        entry = cache.entries.emplace(std::string(id), typename Cache<T>::Entry{found->second, std::move(value)}).first;
    }
    return entry->second.value.ok() ? *entry->second.value : nullptr;
}

MethodPtr CatalogView::method(std::string_view tenant, std::string_view id) {
    if (id.starts_with(RECEIVER_ID)) {
        const RoutingPtr now = routing(tenant);
        for (const auto& [name, receiver] : now->receivers)
            for (const MethodPtr& method : receiver.methods)
                if (method->method.id == id) return method;
        return nullptr;
    }
    const std::lock_guard lock(mutex_);
    return find(methods_, catalog::NOTIFICATION_METHOD, tenant, id,
                [this](const catalog::Document& document) -> Result<MethodPtr> {
                    return prepare_method(TRY(catalog::read_notification_method(document)), config_);
                });
}

std::string CatalogView::routing_error(std::string_view tenant) {
    (void)routing(tenant);
    const std::lock_guard lock(mutex_);
    const auto entry = routings_.entries.find(std::string(tenant));
    return entry == routings_.entries.end() || entry->second.value.ok() ? "" : entry->second.value.error().message;
}

std::string CatalogView::method_error(std::string_view tenant, std::string_view id) {
    if (method(tenant, id)) return "";
    const std::lock_guard lock(mutex_);
    const auto entry = methods_.entries.find(std::string(id));
    if (entry != methods_.entries.end() && !entry->second.value.ok()) return entry->second.value.error().message;
    return "the receiver no longer exists";
}

MethodPtr CatalogView::method_by_name(std::string_view tenant, std::string_view name) {
    for (const auto documents = catalog_.snapshot()->documents(catalog::NOTIFICATION_METHOD);
         const auto& [id, document] : *documents)
        if (document->tenant == tenant && document->name == name) return method(tenant, id);
    MethodPtr renamed;
    for (const MethodPtr& one : methods(tenant))
        if (std::ranges::count(one->method.former_names, name) > 0 &&
            (!renamed || renamed->method.updated_ms < one->method.updated_ms))
            renamed = one;
    return renamed;
}

std::vector<MethodPtr> CatalogView::methods(std::string_view tenant) {
    std::vector<MethodPtr> out;
    for (const auto documents = catalog_.snapshot()->documents(catalog::NOTIFICATION_METHOD);
         const auto& [id, document] : *documents)
        if (MethodPtr one = document->tenant == tenant ? method(tenant, id) : nullptr) out.push_back(std::move(one));
    return out;
}

std::optional<std::vector<MethodPtr>> CatalogView::receiver(std::string_view tenant, std::string_view name) {
    const RoutingPtr now = routing(tenant);
    const auto listed = now->receivers.find(name);
    if (listed != now->receivers.end() && !listed->second.methods.empty()) return listed->second.methods;
    if (MethodPtr method = method_by_name(tenant, name)) return std::vector{std::move(method)};
    return listed != now->receivers.end() ? std::optional(std::vector<MethodPtr>()) : std::nullopt;
}

std::vector<MethodPtr> CatalogView::receivers_of(const model::Alarm& alarm, const AlarmNames& names) {
    std::vector<MethodPtr> out;
    if (const auto own = definition(alarm.tenant, alarm.definition_id))
        for (const std::string& id : own->alarm_actions)
            if (MethodPtr one = method(alarm.tenant, id)) out.push_back(std::move(one));
    for (const RoutingPtr now = routing(alarm.tenant); const Route* route : now->find(names))
        if (const auto routed = receiver(alarm.tenant, route->receiver))
            out.insert(out.end(), routed->begin(), routed->end());
    return out;
}

Status CatalogView::check_receivers(std::string_view tenant, const Routing& routing) {
    return check_route_receivers(routing,
                                 [&](const std::string& name) { return method_by_name(tenant, name) != nullptr; });
}

Status check_route_receivers(const Routing& routing, const std::function<bool(const std::string&)>& exists) {
    for (const auto& [name, line] : routing.used)
        if (!routing.receivers.contains(name) && !exists(name))
            return make_error(Code::invalid,
                              "line {}: there is no receiver named {}, in this configuration or in Belfry; to discard "
                              "notifications, list a receiver with only a name",
                              line, name);
    return {};
}

std::shared_ptr<const catalog::AlarmDefinition> CatalogView::definition(std::string_view tenant, std::string_view id) {
    const std::lock_guard lock(mutex_);
    return find(
        definitions_, catalog::ALARM_DEFINITION, tenant, id,
        [](const catalog::Document& document) -> Result<std::shared_ptr<const catalog::AlarmDefinition>> {
            return std::make_shared<const catalog::AlarmDefinition>(TRY(catalog::read_alarm_definition(document)));
        });
}

RoutingPtr CatalogView::routing(std::string_view tenant) {
    static const auto EMPTY = std::make_shared<const Routing>();
    const std::lock_guard lock(mutex_);
    auto found = find(routings_, catalog::ROUTING, tenant, tenant, [this](const catalog::Document& document) {
        return parse_routing(routing_source(document), config_);
    });
    return found ? found : EMPTY;
}

std::shared_ptr<const CatalogView::Silences> CatalogView::silences(std::string_view tenant) {
    static const auto EMPTY = std::make_shared<const Silences>();
    const std::lock_guard lock(mutex_);
    if (auto documents = catalog_.snapshot()->documents(catalog::SILENCE); documents != silence_documents_) {
        const RequestMeterPause cached;
        static const catalog::Documents NONE;
        const catalog::Documents& before = silence_documents_ ? *silence_documents_ : NONE;
        std::map<std::string_view, std::shared_ptr<Silences>> changed;
        const auto of = [&](std::string_view owner) -> Silences& {
            std::shared_ptr<Silences>& list = changed[owner];
            if (!list) {
                const auto known = silences_.find(owner);
                list = known == silences_.end() ? std::make_shared<Silences>()
                                                : std::make_shared<Silences>(*known->second);
            }
            return *list;
        };
        documents->changes_since(before, [&](const std::string& id, const auto* was, const auto* is) {
            if (was != nullptr) of((*was)->tenant).erase(id);
            if (is == nullptr) return;
            if (auto silence = catalog::read_silence(**is); silence.ok())
                of((*is)->tenant)[id] = std::make_shared<const catalog::Silence>(*std::move(silence));
        });
        for (auto& [owner, list] : changed)
            silences_.insert_or_assign(std::string(owner), std::move(list));
        silence_documents_ = std::move(documents);
    }
    const auto found = silences_.find(tenant);
    return found == silences_.end() ? EMPTY : found->second;
}

std::vector<std::string> CatalogView::silenced_by(std::string_view tenant, const AlarmNames& names, int64_t now_ms) {
    std::vector<std::string> out;
    for (const auto held = silences(tenant); const auto& [id, silence] : *held)
        if (silence->starts_ms <= now_ms && now_ms < silence->ends_ms &&
            names.match(silence->matchers, silence->older_names))
            out.push_back(id);
    return out;
}

}  // namespace belfry::notify
