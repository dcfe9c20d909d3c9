#include "ingest/machine/systemd.h"

#include "base/number.h"
#include "ingest/machine/dbus_connection.h"

#include <fnmatch.h>

namespace belfry::ingest::machine {
namespace {

constexpr std::string_view SYSTEMD_BUS_NAME = "org.freedesktop.systemd1";
constexpr std::string_view UNIT_STATES[] = {"active", "failed", "activating", "deactivating", "inactive"};

/// A value is empty if its unit has disappeared, or systemd is too old for the property.
Result<std::vector<std::string>> service_property(DbusConnection& bus,
                                                  const std::vector<SystemdUnit>& services,
                                                  std::string_view property) {
    std::vector<DbusCall> calls;
    calls.reserve(services.size());
    for (const SystemdUnit& service : services)
        calls.push_back({SYSTEMD_BUS_NAME,
                         service.path,
                         "org.freedesktop.DBus.Properties",
                         "Get",
                         {"org.freedesktop.systemd1.Service", property}});
    std::vector<std::string> values;
    for (const DbusMessage& reply : TRY(bus.call_all(calls)))
        values.push_back(reply.signature == "v" ? reply.reader().variant() : "");
    return values;
}

Status add_service_details(DbusConnection& bus, std::vector<SystemdUnit> units, Readings& out) {
    std::erase_if(units, [](const SystemdUnit& unit) { return !unit.name.ends_with(".service"); });
    const std::vector<std::string> restarts = TRY(service_property(bus, units, "NRestarts"));
    for (size_t i = 0; i < units.size(); ++i)
        out.add("node_systemd_service_restart_total", "Automatic restarts of the service.", parse_double(restarts[i]),
                {{"name", units[i].name}});
    std::erase_if(units, [](const SystemdUnit& unit) { return unit.state != "failed"; });
    const std::vector<std::string> results = TRY(service_property(bus, units, "Result"));
    const std::vector<std::string> statuses = TRY(service_property(bus, units, "ExecMainStatus"));
    for (size_t i = 0; i < units.size(); ++i)
        out.add("belfry_systemd_service_exit_status", "Exit code or signal of a failed service.",
                parse_double(statuses[i]), {{"name", units[i].name}, {"result", results[i]}});
    return {};
}

}  // namespace

Result<std::vector<SystemdUnit>> parse_unit_list(const DbusMessage& reply) {
    DbusReader reader = reply.reader();
    reader.integer();  // the array fills the body
    reader.align(8);
    std::vector<SystemdUnit> units;
    while (reader.has_more()) {
        reader.align(8);
        // Name, description, load state, active state, substate, followed unit and path; then the job's ID, type and path.
        std::array<std::string_view, 7> fields;
        for (std::string_view& field : fields)
            field = reader.string();
        reader.integer();
        reader.string();
        reader.string();
        units.push_back(
            {.name = fields[0], .state = fields[3] == "reloading" ? "active" : fields[3], .path = fields[6]});
    }
    if (!reader.ok() || reply.signature != "a(ssssssouso)")
        return make_error(Code::corrupt, "invalid reply to ListUnits");
    return units;
}

bool SystemdReader::is_reported(const SystemdUnit& unit) const {
    const std::string name(unit.name);
    const auto matches = [&](const std::string& pattern) {
        return ::fnmatch(pattern.c_str(), name.c_str(), FNM_NOESCAPE) == 0;
    };
    if (std::ranges::any_of(excluded_, matches)) return false;
    return unit.state == "failed" || reported_.contains(name) ||
           (name.ends_with(".service") && unit.state != "inactive");
}

Status SystemdReader::read(const EventFlag& cancel, Readings& out) {
    DbusConnection bus(system_clock(), cancel);
    TRY(bus.open(socket_path_));
    const DbusMessage reply =
        TRY(bus.call({SYSTEMD_BUS_NAME, "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager", "ListUnits"}));
    std::vector<SystemdUnit> units = TRY(parse_unit_list(reply));
    for (const std::string_view state : UNIT_STATES)
        out.add("node_systemd_units", "Units by state.",
                static_cast<double>(std::ranges::count(units, state, &SystemdUnit::state)), {{"state", state}});
    std::erase_if(units, [this](const SystemdUnit& unit) { return !is_reported(unit); });
    reported_.clear();
    for (const SystemdUnit& unit : units) {
        reported_.emplace(unit.name);
        // Rules compare "active" and "failed" with 0. Zeros for the other states would only cost bandwidth.
        for (const std::string_view state : {UNIT_STATES[0], UNIT_STATES[1], unit.state})
            out.add("node_systemd_unit_state", "1 for the current state of the unit.", state == unit.state,
                    {{"name", unit.name}, {"state", state}});
    }
    return add_service_details(bus, std::move(units), out);
}

}  // namespace belfry::ingest::machine
