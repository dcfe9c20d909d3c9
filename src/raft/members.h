#pragma once

#include "base/result.h"
#include "raft/transport.h"

#include <vector>

namespace belfry::cluster {

/// Who takes part in a log. Addresses are no business of raft: it knows nodes by number.
struct RaftMember {
    NodeId node = 0;
    bool votes = true;    // else it follows only: it is catching up
    bool follows = true;  // else it is only named, and gets nothing yet
    friend bool operator==(const RaftMember&, const RaftMember&) = default;
};
using RaftMembers = std::vector<RaftMember>;

inline constexpr size_t RAFT_MEMBERS_MAX = 64;

/// u8 count | count x (u32 node | u8 0 named, 1 follows, 2 votes). The body of a block with `MEMBERS_BLOCK`.
[[nodiscard]] std::string encode_members(const RaftMembers& members);
[[nodiscard]] Result<RaftMembers> decode_members(std::string_view bytes);

}  // namespace belfry::cluster
