#pragma once

#include "catalog/alarm_definition.h"
#include "catalog/catalog.h"
#include "catalog/notification.h"
#include "notify/method.h"
#include "notify/route.h"
#include "notify/routing_secrets.h"

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace belfry::notify {

/// What the catalog says about notifications, each document read once. Any thread.
class CatalogView {
  public:
    CatalogView(const catalog::Catalog& catalog, const NotifyConfig& config) : catalog_(catalog), config_(config) {}

    /// Null when there is none of this tenant, or when it cannot be used.
    [[nodiscard]] MethodPtr method(std::string_view tenant, std::string_view id);
    /// The tenant's usable receivers, without those that its routing configuration defines.
    [[nodiscard]] std::vector<MethodPtr> methods(std::string_view tenant);
    /// By its name, or else by a former name.
    [[nodiscard]] MethodPtr method_by_name(std::string_view tenant, std::string_view name);
    /// Who a route's receiver is: the settings that the routing has for it, else the method of that name; nobody when
    /// it is listed with its name alone. Nothing: there is no such receiver.
    [[nodiscard]] std::optional<std::vector<MethodPtr>> receiver(std::string_view tenant, std::string_view name);
    /// The receivers that a firing alarm's actions and routes select.
    [[nodiscard]] std::vector<MethodPtr> receivers_of(const model::Alarm& alarm, const AlarmNames& names);
    /// Why `method` gives null; "" when it does not.
    [[nodiscard]] std::string method_error(std::string_view tenant, std::string_view id);
    [[nodiscard]] std::shared_ptr<const catalog::AlarmDefinition> definition(std::string_view tenant,
                                                                             std::string_view id);
    /// Never null; empty when the tenant has none.
    [[nodiscard]] RoutingPtr routing(std::string_view tenant);
    /// Why the stored configuration is not in effect; empty if it is.
    [[nodiscard]] std::string routing_error(std::string_view tenant);
    using Silences = catalog::SharedMap<std::shared_ptr<const catalog::Silence>>;
    /// Of the tenant by id, expired ones too. Never null.
    [[nodiscard]] std::shared_ptr<const Silences> silences(std::string_view tenant);
    /// `invalid` when a route names a receiver that nobody is.
    [[nodiscard]] Status check_receivers(std::string_view tenant, const Routing& routing);
    /// Another one whenever a silence was made, changed or removed.
    [[nodiscard]] std::shared_ptr<const catalog::Documents> silence_documents() const {
        return catalog_.snapshot()->documents(catalog::SILENCE);
    }
    /// The ids of those that hold now for the alarm.
    [[nodiscard]] std::vector<std::string> silenced_by(std::string_view tenant,
                                                       const AlarmNames& names,
                                                       int64_t now_ms);

  private:
    template <typename T>
    struct Cache {
        std::shared_ptr<const catalog::Documents> documents;  // what the rest was made of
        struct Entry {
            std::shared_ptr<const catalog::Document> document;
            Result<std::shared_ptr<const T>> value;
        };
        std::unordered_map<std::string, Entry> entries;  // by id
    };
    template <typename T, typename Read>
    std::shared_ptr<const T> find(
        Cache<T>& cache, std::string_view kind, std::string_view tenant, std::string_view id, Read read);

    const catalog::Catalog& catalog_;  // outlives this
    const NotifyConfig& config_;       // outlives this
    std::mutex mutex_;                 // guards all below
    Cache<Method> methods_;
    Cache<catalog::AlarmDefinition> definitions_;
    Cache<Routing> routings_;
    std::shared_ptr<const catalog::Documents> silence_documents_;
    std::map<std::string, std::shared_ptr<const Silences>, std::less<>> silences_;  // by tenant
};

/// Every receiver that a route names must be in the configuration, or satisfy `exists`.
[[nodiscard]] Status check_route_receivers(const Routing& routing,
                                           const std::function<bool(const std::string&)>& exists);

/// A tenant's routing document: {"yaml":"...","names":2,"templates":[{"name":"a.tmpl","text":"..."}],
/// "directory":"/etc/alertmanager"}. Without `names` it was saved before matchers saw an alert's own labels.
[[nodiscard]] RoutingSource routing_source(const catalog::Document& document);
[[nodiscard]] catalog::Document routing_document(std::string_view tenant, const RoutingSource& source);
[[nodiscard]] catalog::Document routing_document(std::string_view tenant, std::string_view yaml);
/// The IDs of the receivers that a definition notifies of this state.
[[nodiscard]] const std::vector<std::string>& actions_of(const catalog::AlarmDefinition& definition,
                                                         model::AlarmState state);

}  // namespace belfry::notify
