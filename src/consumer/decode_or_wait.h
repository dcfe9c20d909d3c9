#pragma once

#include "consumer/stage.h"

namespace belfry::consumer {

/// A decoder for nodes of a cluster. Others may have applied a record that this version cannot read, and who passed over it
/// would differ from them in silence: the stage waits there until the node is upgraded.
template <Decoder decode>
[[nodiscard]] Result<std::shared_ptr<const void>> decode_or_wait(std::string_view payload) {
    Result<std::shared_ptr<const void>> out = decode(payload);
    if (out.ok()) return out;
    return make_error(Code::unavailable, "unreadable by this version of Belfry: {}", out.error().message);
}

/// For a stage on this node, which is `alone` or one of a cluster's.
template <Decoder decode>
[[nodiscard]] Decoder decoder_for(bool alone) {
    return alone ? decode : decode_or_wait<decode>;
}

}  // namespace belfry::consumer
