// Any text as a routing and as matchers: read without a crash; what is read can be asked.
#include "notify/alarm_labels.h"
#include "notify/matchers.h"
#include "notify/reading.h"
#include "notify/route.h"
#include "notify/routing_secrets.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t count) {
    const std::string_view text(reinterpret_cast<const char*>(bytes), count);
    model::Alarm alarm;
    alarm.name = "x";
    alarm.labels = {{"a", "b"}, {"severity", "critical"}};
    const notify::AlarmNames names(alarm);
    if (const auto matchers = notify::parse_matchers(text); matchers.ok()) {
        INVARIANT(!matchers->empty(), "at least one");
        (void)names.match(*matchers);
        std::string printed;
        for (const model::Matcher& m : *matchers)
            printed += (printed.empty() ? "" : ",") + m.to_string();
        (void)notify::parse_matchers(printed);
    }
    if (const auto routing = notify::parse_routing(text); routing.ok()) {
        for (const notify::Route* route : (*routing)->find(names)) {
            INVARIANT((*routing)->by_id(route->id) != nullptr, "a route is found by its id");
            (void)(*routing)->muted_by(*route, 1'767'225'600'000);
        }
    }
    const std::string yaml(text);
    (void)notify::restore_secrets(notify::shown_yaml(yaml), yaml);
    alarm.reason = yaml;
    alarm.value = 1;
    (void)notify::reading_of(alarm);
    return 0;
}
