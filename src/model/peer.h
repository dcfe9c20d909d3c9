#pragma once

#include "model/span.h"

#include <string_view>

namespace belfry::model {

/// Who is at the other end of a call, as the calling span says, in the old or the new names of the semantic conventions.
struct Peer {
    enum class Kind : uint8_t { unknown, service, database };
    Kind kind = Kind::unknown;
    std::string_view name;         // valid as long as the batch
    std::string_view system = {};  // of a database, such as "postgresql"
};

/// Of a client or producer: the peer service, the queue, the address, or else the database.
[[nodiscard]] Peer peer_of_call(const SpanBatch& batch, const Span& span);
/// Of a server or consumer: peer.service, which Zipkin's spans have, is who called it. A consumer names its queue as its
/// producers do.
[[nodiscard]] Peer peer_of_answer(const SpanBatch& batch, const Span& span);

}  // namespace belfry::model
