// Cron schedules and monitor settings: runs are ordered, and a monitor that was accepted can be stored and read again.
#include "uptime/cron.h"
#include "uptime/monitor.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t count) {
    const std::string_view text(reinterpret_cast<const char*>(bytes), count);
    static const auto zone = TimeZone::find("Europe/Berlin");
    if (const auto schedule = uptime::CronSchedule::parse(text, zone.ok() ? *zone : nullptr); schedule.ok()) {
        // Shortly before each clock change of 2024.
        for (const int64_t from_ms : {1'711'846'000'000, 1'729'990'000'000}) {
            const int64_t next_ms = schedule->next_after(from_ms);
            if (next_ms == uptime::CronSchedule::NEVER_MS) continue;
            INVARIANT(next_ms > from_ms && schedule->next_after((from_ms + next_ms) / 2) == next_ms,
                      "the next run does not depend on where the search starts");
        }
    }
    if (const auto monitor = uptime::Monitor::from_request(text); monitor.ok()) {
        JsonWriter json;
        monitor->write_assignment(json);
        const auto again = uptime::Monitor::from_assignment(JsonView::parse(json.text()).value());
        INVARIANT(again.ok() && again->request == monitor->request, "an agent reads what the server has accepted");
    }
    return 0;
}
