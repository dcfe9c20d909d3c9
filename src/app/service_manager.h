// The program that runs this process: systemd.
#pragma once

#include <string>

namespace belfry::app {

/// Removes systemd's NOTIFY_SOCKET from the environment, so that child processes do not use it, and returns it.
/// Call it before any thread starts.
[[nodiscard]] std::string take_notify_socket();

/// Ends `systemctl start` for a unit with Type=notify. Does nothing if `socket` is empty.
void notify_ready(const std::string& socket);

/// Makes `systemctl status` show why the process is about to exit. Does nothing if `socket` is empty.
void notify_failure(const std::string& socket, std::string reason);

}  // namespace belfry::app
