#pragma once

#include "base/event_flag.h"
#include "ingest/machine/dbus_message.h"
#include "ingest/machine/readings.h"

#include <set>

namespace belfry::ingest::machine {

struct SystemdUnit {
    std::string_view name;
    std::string_view state;
    std::string_view path;
};
/// The reply to ListUnits. The result points into it.
[[nodiscard]] Result<std::vector<SystemdUnit>> parse_unit_list(const DbusMessage& reply);

/// Reports the services that have run since Belfry started, and failed units of any type. One thread at a time.
class SystemdReader {
  public:
    SystemdReader(std::string socket_path, std::vector<std::string> excluded_patterns)
        : socket_path_(std::move(socket_path)), excluded_(std::move(excluded_patterns)) {}

    [[nodiscard]] Status read(const EventFlag& cancel, Readings& out);

  private:
    [[nodiscard]] bool is_reported(const SystemdUnit& unit) const;

    const std::string socket_path_;
    const std::vector<std::string> excluded_;
    std::set<std::string, std::less<>> reported_;  // in the last run
};

}  // namespace belfry::ingest::machine
