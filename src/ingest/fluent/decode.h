#pragma once

#include "base/result.h"
#include "codec/compress.h"
#include "ingest/logs/line_builder.h"
#include "net/framed_stream.h"

#include <string>
#include <string_view>

namespace belfry::ingest::fluent {

// The forward protocol, version 1 (github.com/fluent/fluentd/wiki/Forward-Protocol-Specification-v1), in MessagePack:
//
//   [tag, time, record, option?]                 Message
//   [tag, [[time, record], ...], option?]        Forward
//   [tag, bytes of [time, record]..., option?]   PackedForward; with {"compressed": "gzip"} in the option gzipped
//
// A time is a number of seconds, or an extension of type 0: seconds and nanoseconds of 4 bytes each. Fluent Bit also writes
// [[time, metadata], record]. {"chunk": id} in the option asks for the answer {"ack": id}.

/// Adds the events of messages that stand one behind the other, and the answers that they ask for. `invalid` when one is
/// none; those before it are taken.
[[nodiscard]] Status decode(std::string_view messages,
                            const codec::DecompressLimits& limits,
                            LineBuilder& to,
                            std::string& answers);

/// Docker splits a line into events of 16 KiB with the fields partial_id, partial_ordinal and partial_last. `decode` joins those
/// that it gets in one call, until the line has this size.
inline constexpr size_t JOINED_BYTES_MAX = 128 * 1024;
struct Partial {
    std::string_view id;  // "": the message is no such event, or its sender waits for an acknowledgment
    bool is_last = false;
};
[[nodiscard]] Partial partial_of(std::string_view message);

/// The size of the first message, or of everything if that message is truncated.
[[nodiscard]] size_t first_message_bytes(std::string_view messages);

/// Finds where messages end, over as many reads as they take.
class Cutter final : public net::MessageCutter {
  public:
    [[nodiscard]] size_t whole_bytes(std::string_view bytes) override;
    void taken(size_t bytes) override;

  private:
    size_t at_ = 0;        // what was looked at
    size_t whole_ = 0;     // of it, whole messages
    uint64_t values_ = 1;  // that the message at hand still has
};

}  // namespace belfry::ingest::fluent
