#pragma once

#include "base/hash.h"
#include "base/result.h"
#include "cluster/forwarding/retry_dedup.h"
#include "queue/queue.h"
#include "raft/leadership.h"

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace belfry::cluster {

/// A record of lines or spans on its way to the node that leads.
struct ForwardedRecord {
    queue::Topic topic = queue::Topic::logs;
    std::optional<uint64_t> written_from;  // set: an earlier attempt may have written it, at this offset or behind
    std::string_view payload;
    friend bool operator==(const ForwardedRecord&, const ForwardedRecord&) = default;
};
/// u8 topic | varint written_from + 1, or 0 | payload
[[nodiscard]] std::string encode_record(const ForwardedRecord& record);
/// Refers to `bytes`. Lines and spans only.
[[nodiscard]] Result<ForwardedRecord> decode_record(std::string_view bytes);

/// Writes lines and spans of a cluster's node, whichever node leads. When a link breaks or a leader is lost, nobody knows
/// whether a record was written. The next attempt tells from where on it may stand in its topic, and the node that leads
/// then looks there first. Records are told by their bytes: an equal one that somebody else wrote meanwhile counts as found.
class RecordForwarder {
  public:
    struct Parts {
        queue::Queue& queue;           // outlives this
        Clock& clock;                  // outlives this
        const Leadership& leadership;  // outlives this
        /// Gives `take` of the node that leads what `encode_record` made.
        std::function<Result<std::string>(const std::string&)> ask_leader;
    };
    explicit RecordForwarder(Parts parts) : parts_(std::move(parts)), dedup_(parts_.queue, parts_.clock) {}

    /// Returns the record's offset when it is durable. After an error that may pass the same record can be written again. An
    /// equal one that the leader before had written counts as it: its sender had no answer.
    [[nodiscard]] Result<uint64_t> write(queue::Append record);
    /// On the node that leads: a record of another one. The answer is its offset, as text.
    [[nodiscard]] Result<std::string> take(std::string_view bytes);
    /// Returns when it is known what became of all records that are being written now.
    void wait_for_writes();

    static constexpr size_t UNSETTLED_MAX =
        10'000;  // whose senders gave up; those that were tried longest ago are forgotten first

  private:
    /// A node says itself which of its records it repeats. Who sends requests does not.
    enum class Sender { node, request };
    [[nodiscard]] Result<uint64_t> write_here(queue::Append record,
                                              Sender sender,
                                              std::optional<uint64_t> written_from);
    [[nodiscard]] Result<std::optional<uint64_t>> find(const queue::Append& record, uint64_t from) const;
    void settle(const Hash128& key, uint64_t from, const Result<uint64_t>& offset);

    struct Unsettled {
        uint64_t from = 0;     // it may stand in its topic from there on
        uint64_t attempt = 0;  // the last one, of all records
    };
    const Parts parts_;
    RetryDedup dedup_;
    std::mutex mutex_;                        // guards all below
    std::map<Hash128, Unsettled> unsettled_;  // by payload
    uint64_t attempts_ = 0;
    std::set<Hash128> writing_;  // by payload: `write_here` runs
    std::condition_variable written_;
};

}  // namespace belfry::cluster
