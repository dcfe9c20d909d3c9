// Input: messages from a bus.
#include "ingest/machine/systemd.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    using namespace belfry::ingest;
    const std::string_view bytes(reinterpret_cast<const char*>(input), size);
    for (std::string buffer(bytes);;) {
        const size_t before = buffer.size();
        const auto taken = machine::take_dbus_message(buffer);
        const std::optional<machine::DbusMessage> message = taken.ok() ? *taken : std::nullopt;
        if (!message) break;
        if (buffer.size() + message->body.size() >= before) __builtin_trap();
        (void)machine::parse_unit_list(*message);
        (void)message->reader().variant();
    }
    return 0;
}
