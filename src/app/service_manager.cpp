#include "app/service_manager.h"

#include "base/file.h"
#include "base/log.h"
#include "base/utf8.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace belfry::app {
namespace {

constexpr size_t STATUS_BYTES_MAX = 2'000;  // systemd drops a message that exceeds PIPE_BUF

void send_state(const std::string& socket, std::string_view state) {
    if (socket.empty()) return;
    sockaddr_un address{.sun_family = AF_UNIX};
    const size_t size = socket.copy(address.sun_path, sizeof address.sun_path);
    if (socket.front() == '@') address.sun_path[0] = '\0';  // an abstract socket
    const int fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || ::sendto(fd, state.data(), state.size(), 0, reinterpret_cast<const sockaddr*>(&address),
                           static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + size)) < 0)
        log_warn("app", "cannot notify systemd", {{"error", errno_error(socket, errno).message}});
    if (fd >= 0) ::close(fd);
}

}  // namespace

std::string take_notify_socket() {
    const char* const value = std::getenv("NOTIFY_SOCKET");
    std::string out = value == nullptr ? "" : value;
    ::unsetenv("NOTIFY_SOCKET");
    return out;
}

void notify_ready(const std::string& socket) {
    send_state(socket, "READY=1");
}

void notify_failure(const std::string& socket, std::string reason) {
    std::ranges::replace(reason, '\n', ' ');  // a line break would begin another assignment
    reason.resize(utf8_prefix(std::string_view(reason).substr(0, STATUS_BYTES_MAX)));
    send_state(socket, "STATUS=" + reason);
}

}  // namespace belfry::app
