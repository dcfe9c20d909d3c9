#pragma once

#include "base/result.h"
#include "raft/transport.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::cluster {

// What a link between two nodes carries, inside TLS; little-endian:
//
//   u32  bytes of the content     at most PIECE_BYTES_MAX
//   u8   kind                     PieceKind
//   u8   flags                    1: the last piece of its message
//   u16  0
//   u32  id                       of a message its Channel, of a call and its answer the number of the call
//   ...  content
//
// A message longer than a piece comes in several; pieces of different kinds or ids may stand between them. The first
// piece of each side is its greeting, a JSON object (see Greeting).

enum class PieceKind : uint8_t {
    greeting = 1,
    refusal = 2,  // why the link is closed, as text
    message = 3,
    call = 4,
    answer = 5,
    ping = 6,  // a timestamp of 8 bytes and optional padding; answered by a pong that starts with the timestamp
    pong = 7,  // an empty one is a keepalive
};

struct PieceHeader {
    uint32_t bytes = 0;
    PieceKind kind = PieceKind::ping;
    bool last = true;
    uint32_t id = 0;
};

inline constexpr size_t PIECE_HEADER_BYTES = 12;
inline constexpr size_t PIECE_BYTES_MAX = 128 * 1024;  // 1 ms of a gigabit line: what a heartbeat may have to wait for

void put_piece(std::string& out, const PieceHeader& header, std::string_view content);
/// `corrupt` for what no version sends. `bytes` has PIECE_HEADER_BYTES.
[[nodiscard]] Result<PieceHeader> read_piece_header(std::string_view bytes);

/// Versions of what is written to the log and sent over links: a node reads and writes all in its range.
struct Formats {
    uint32_t oldest = 1;
    uint32_t newest = 1;
    friend bool operator==(const Formats&, const Formats&) = default;
};

/// What two nodes tell each other first.
struct Greeting {
    std::string cluster;  // its id; "" of a node that wants to join one
    NodeId node = 0;      // 0 of a node that wants to join
    std::string name;     // for people
    std::string address;  // where others reach it, "host:port"
    std::string version;  // of the program
    int64_t clock_ms = 0;
    std::string shared_keys;  // a hash of the configuration that has to be the same everywhere
    Formats formats;
    std::string kafka;          // where clients of Kafka's protocol reach it, "host:port"; "": nowhere
    uint32_t transactions = 1;  // the newest version of Kafka's transactions that it knows
    // Optional fields. Releases that do not know them ignore them.
    NodeId to = 0;                // the node that the connecting side expects; 0: any
    std::vector<NodeId> removed;  // former members of the cluster
    // Only from a node without a cluster.
    std::string instance;   // random for each process, so that a node recognizes itself in `cluster.join`
    std::string join_list;  // a hash of `cluster.join`
    bool has_data = false;  // its data directory is not empty
    NodeId replaces = 0;    // its former ID, if it lost its vote

    std::string shards;          // a hash of the topic, bucket and count in sharded mode; otherwise empty
    bool reads_batches = false;  // of definitions (catalog/definition.h)
    friend bool operator==(const Greeting&, const Greeting&) = default;
};

[[nodiscard]] std::string encode_greeting(const Greeting& greeting);
[[nodiscard]] Result<Greeting> decode_greeting(std::string_view text);

/// An answer to a call: what was asked for, or the error.
[[nodiscard]] std::string encode_answer(const Result<std::string>& answer);
[[nodiscard]] Result<std::string> decode_answer(std::string_view bytes);

}  // namespace belfry::cluster
