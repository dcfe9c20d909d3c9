#include "alarm/desk/config_keys.h"

#include "alarm/desk/desk_config.h"

namespace belfry::alarm {

using namespace schema;

Keys<DeskConfig> desk_keys() {
    return {
        switch_key("alarms.ready_made", &DeskConfig::ready_made,
                   "Create the built-in alarms for this host and for Belfry itself. Each is created once; a deleted "
                   "alarm is not recreated."),
        bytes_key("alarms.definition_bytes_max", {KIB, MIB}, &DeskConfig::definition_bytes_max,
                  "Maximum total size of the strings in an alarm definition; larger definitions are rejected."),
        count_key("alarms.actions_max", "receivers", {1, 10'000}, &DeskConfig::actions_max,
                  "Maximum receivers in each action list of an alarm definition; longer lists are rejected."),
    };
}

}  // namespace belfry::alarm
