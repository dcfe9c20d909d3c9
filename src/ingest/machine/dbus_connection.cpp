#include "ingest/machine/dbus_connection.h"

#include "base/unix_socket.h"

#include <sys/socket.h>

namespace belfry::ingest::machine {
namespace {

constexpr size_t DBUS_PENDING_CALLS_MAX = 100;  // the system bus allows 128
constexpr int64_t DBUS_BATCH_WAIT_MS = 30;      // one wake-up for a batch of replies, instead of one each
constexpr size_t DBUS_READ_BYTES = 32 << 10;

}  // namespace

DbusConnection::~DbusConnection() {
    if (fd_ >= 0) ::close(fd_);
}

Status DbusConnection::wait(short events) const {
    pollfd waits[] = {{fd_, events, 0}, {cancel_.fd(), POLLIN, 0}};
    const int64_t left_ms = deadline_ms_ - clock_.monotonic_ms();
    if (left_ms > 0 && ::poll(waits, 2, static_cast<int>(left_ms)) != 0 && waits[1].revents == 0) return {};
    return make_error(Code::timeout, "no reply over D-Bus in {} s", TIMEOUT_MS / 1000);
}

Status DbusConnection::send(std::string_view bytes) const {
    while (!bytes.empty()) {
        TRY(wait(POLLOUT));
        const ssize_t count = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
        if (count < 0 && errno != EAGAIN) return errno_error("write to D-Bus", errno);
        if (count > 0) bytes.remove_prefix(static_cast<size_t>(count));
    }
    return {};
}

Status DbusConnection::receive() {
    TRY(wait(POLLIN));
    char bytes[DBUS_READ_BYTES];
    const ssize_t count = ::read(fd_, bytes, sizeof bytes);
    if (count == 0) return make_error(Code::unavailable, "D-Bus closed the connection");
    if (count < 0 && errno != EAGAIN) return errno_error("read from D-Bus", errno);
    if (count > 0) input_.append(bytes, static_cast<size_t>(count));
    return {};
}

Status DbusConnection::open(const std::string& socket_path) {
    fd_ = TRY(connect_unix_socket(socket_path));
    std::string user;  // the decimal user ID, in hexadecimal ASCII
    for (const char digit : std::to_string(::geteuid()))
        user += {'3', digit};
    TRY(send(fmt::format("{}AUTH EXTERNAL {}\r\n", '\0', user)));
    while (!input_.ends_with("\r\n") && input_.size() < DBUS_READ_BYTES)
        TRY(receive());
    if (!std::exchange(input_, {}).starts_with("OK "))
        return make_error(Code::unavailable, "{}: D-Bus authentication failed for user {}", socket_path, ::geteuid());
    TRY(send("BEGIN\r\n"));
    TRY(call({"org.freedesktop.DBus", "/org/freedesktop/DBus", "org.freedesktop.DBus", "Hello"}));
    return {};
}

Result<std::vector<DbusMessage>> DbusConnection::call_all(const std::vector<DbusCall>& calls) {
    std::vector<DbusMessage> replies(calls.size());
    for (size_t next = 0; next < calls.size();) {
        std::map<uint64_t, size_t> pending;  // indexes by serial
        std::string output;
        for (; next < calls.size() && pending.size() < DBUS_PENDING_CALLS_MAX; ++next) {
            output += encode_dbus_call(calls[next], ++serial_);
            pending[serial_] = next;
        }
        TRY(send(output));
        if (pending.size() > 1) (void)cancel_.wait(DBUS_BATCH_WAIT_MS);
        while (!pending.empty()) {
            std::optional<DbusMessage> message = TRY(take_dbus_message(input_));
            if (!message)
                TRY(receive());
            else if (const auto entry = pending.extract(message->reply_serial))
                replies[entry.mapped()] = *std::move(message);
        }
    }
    return replies;
}

Result<DbusMessage> DbusConnection::call(const DbusCall& request) {
    std::vector<DbusMessage> replies = TRY(call_all({request}));
    DbusMessage& reply = replies.front();
    if (reply.error_name.empty()) return std::move(reply);
    // The error's text names the connection, so it would differ in each run.
    return make_error(Code::unavailable, "{} of {} failed: {}", request.member, request.destination, reply.error_name);
}

}  // namespace belfry::ingest::machine
