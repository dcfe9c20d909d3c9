#include "app/components/alarm_keeper.h"

#include "alarm/desk/ready_made.h"
#include "base/log.h"

namespace belfry::app {

void AlarmKeeperComponent::ready() {
    if (!shared_.config.alarm_desk.ready_made) return;
    const auto wanted = [this](alarm::Watches what) {
        switch (what) {
            case alarm::Watches::host: return shared_.config.host.enabled;
            case alarm::Watches::belfry: return shared_.config.self.enabled;
            case alarm::Watches::anything: return true;
            case alarm::Watches::shards: return shared_.config.self.enabled && shared_.config.shards.is_enabled();
            case alarm::Watches::agents:
            case alarm::Watches::monitors:
            case alarm::Watches::schedules: return false;
        }
        return false;
    };
    const Result<size_t> made =
        alarm::make_ready_made(alarms_.definitions(), catalog_.catalog(), catalog_.changes(), wanted);
    if (!made.ok())
        log_warn("app", "cannot create the built-in alarms; will retry at the next start",
                 {{"error", made.error().message}});
    else if (*made > 0)
        log_debug("app", "created the built-in alarms", {{"definitions", *made}});
}

void AlarmKeeperComponent::every_minute() {
    if (const Result<size_t> removed = alarms_.desk().remove_orphans(); !removed.ok())
        log_warn("app", "cannot remove the alarms of deleted definitions; will retry",
                 {{"error", removed.error().message}});
}

}  // namespace belfry::app
