#include "alarm/desk/config_keys.h"

#include "alarm/desk/desk_config.h"
#include "http/redirect.h"

namespace belfry::alarm {

using namespace schema;

Keys<DeskConfig> desk_keys() {
    Key<DeskConfig> heartbeat = text_key(
        "alarms.heartbeat_url", "URL", Shown::no, &DeskConfig::heartbeat_url,
        "URL that Belfry requests while it can send notifications, so that an outside service notices when it cannot.");
    heartbeat.set = [set = heartbeat.set](DeskConfig& config, const RawValue& raw) -> Status {
        TRY(set(config, raw));
        const auto url = http::resolve_redirect({}, "/", config.heartbeat_url);
        if (config.heartbeat_url.empty() || (url.ok() && !url->server.host.empty())) return {};
        return make_error(Code::invalid, "expected an http:// or https:// URL without a user name");
    };
    return {
        switch_key("alarms.ready_made", &DeskConfig::ready_made,
                   "Create the built-in alarms in each tenant that has data for them. Each is created once; a deleted "
                   "alarm is not recreated."),
        bytes_key("alarms.definition_bytes_max", {KIB, MIB}, &DeskConfig::definition_bytes_max,
                  "Maximum total size of the strings in an alarm definition; larger definitions are rejected."),
        count_key("alarms.actions_max", "receivers", {1, 10'000}, &DeskConfig::actions_max,
                  "Maximum receivers in each action list of an alarm definition; longer lists are rejected."),
        heartbeat,
        duration_key("alarms.heartbeat_interval", {5 * SECOND, DAY}, &DeskConfig::heartbeat_interval_ms,
                     "Interval between requests to alarms.heartbeat_url."),
    };
}

}  // namespace belfry::alarm
