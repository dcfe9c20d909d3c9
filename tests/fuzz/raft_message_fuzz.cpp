#include "raft/log.h"
#include "raft/message.h"

// The first byte chooses: a message between nodes, or where a copied log begins.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* raw, size_t size) {
    using namespace belfry::cluster;
    if (size == 0) return 0;
    const std::string bytes(reinterpret_cast<const char*>(raw) + 1, size - 1);
    if (raw[0] % 2 == 1) {
        const auto start = LogStart::decode(bytes);
        if (start.ok() && LogStart::decode(start->encode()).value() != *start) __builtin_trap();
        return 0;
    }
    const auto message = decode_message(bytes);
    if (!message.ok()) return 0;
    std::string again = encode_head(*message, message->batch.entries.size());
    for (size_t i = 0; i < message->batch.entries.size(); ++i)
        append_entry(message->batch.entries[i], message->batch.offsets[i], again);
    const auto second = decode_message(again);
    if (!second.ok() || second->batch.entries.size() != message->batch.entries.size()) __builtin_trap();
    return 0;
}
