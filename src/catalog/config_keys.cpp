#include "catalog/config_keys.h"

#include "catalog/alarm_store_config.h"
#include "catalog/catalog_config.h"

namespace belfry::catalog {

using namespace schema;

Keys<CatalogConfig> catalog_keys() {
    return {
        count_key("catalog.keys_max", "keys", {1, 100'000}, &CatalogConfig::keys_max,
                  "Maximum number of API keys across all tenants."),
        count_key(
            "catalog.sessions_max", "sessions", {1, 100'000}, &CatalogConfig::sessions_max,
            "Maximum number of browser sessions; at the limit, the session that has been idle longest is evicted."),
        duration_key("catalog.session", {MINUTE, 10 * YEAR}, &CatalogConfig::session_ms,
                     "Idle timeout of a browser session."),
        duration_key("catalog.login_token", {10 * SECOND, DAY}, &CatalogConfig::login_token_ms,
                     "Lifetime of a single-use login link."),
        count_key("catalog.dashboards_max", "dashboards", {1, 100'000}, &CatalogConfig::dashboards_max,
                  "Maximum number of dashboards across all tenants."),
        count_key("catalog.documents_max", "documents", {1, 10'000'000}, &CatalogConfig::documents_max,
                  "Maximum number of definitions of each kind (alarm definitions, receivers, silences, ...) across all "
                  "tenants."),
        bytes_key("catalog.dashboard_bytes_max", {KIB, 8 * MIB}, &CatalogConfig::dashboard_bytes_max,
                  "Maximum size of a dashboard's JSON."),
        count_key("catalog.dashboard_panels_max", "panels", {1, 10'000}, &CatalogConfig::dashboard_panels_max,
                  "Maximum number of panels per dashboard."),
        count_key("catalog.dashboard_versions_max", "versions", {1, 1000}, &CatalogConfig::dashboard_versions_max,
                  "Number of versions kept per dashboard, including the current version."),
        duration_key(
            "catalog.apply_wait", {100, 10 * MINUTE}, &CatalogConfig::apply_wait_ms,
            "How long a request waits for its change to be applied before the response reports it as pending."),
    };
}

Keys<AlarmStoreConfig> alarm_store_keys() {
    return {
        count_key("alarms.max", "alarms", {1, 100'000'000}, &AlarmStoreConfig::alarms_max,
                  "Maximum number of alarms across all tenants; further alarms are counted but not created."),
        duration_key("alarms.history", {HOUR, 100 * YEAR}, &AlarmStoreConfig::history_ms,
                     "Retention period of the alarm history."),
        count_key("alarms.history_max", "entries", {100, 1'000'000'000}, &AlarmStoreConfig::history_entries_max,
                  "Maximum number of history entries across all alarms; the oldest are deleted."),
    };
}

}  // namespace belfry::catalog
