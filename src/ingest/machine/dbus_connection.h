#pragma once

#include "base/clock.h"
#include "base/event_flag.h"
#include "ingest/machine/dbus_message.h"

namespace belfry::ingest::machine {

/// A short-lived connection to a message bus. All of its calls share one deadline. One thread.
class DbusConnection {
  public:
    /// Both outlive this.
    DbusConnection(const Clock& clock, const EventFlag& cancel)
        : clock_(clock), cancel_(cancel), deadline_ms_(clock.monotonic_ms() + TIMEOUT_MS) {}
    ~DbusConnection();
    DbusConnection(const DbusConnection&) = delete;
    DbusConnection& operator=(const DbusConnection&) = delete;

    [[nodiscard]] Status open(const std::string& socket_path);
    /// Pipelines the calls, and returns their replies in order, including error replies.
    [[nodiscard]] Result<std::vector<DbusMessage>> call_all(const std::vector<DbusCall>& calls);
    /// An error reply is an error.
    [[nodiscard]] Result<DbusMessage> call(const DbusCall& request);

    static constexpr int64_t TIMEOUT_MS = 25'000;

  private:
    [[nodiscard]] Status wait(short events) const;
    [[nodiscard]] Status send(std::string_view bytes) const;
    [[nodiscard]] Status receive();

    const Clock& clock_;
    const EventFlag& cancel_;
    const int64_t deadline_ms_;  // monotonic
    int fd_ = -1;
    uint32_t serial_ = 0;
    std::string input_;
};

}  // namespace belfry::ingest::machine
