#pragma once

#include "base/hash.h"
#include "base/result.h"

#include <deque>
#include <set>
#include <string>

namespace belfry::shard {

/// Recognizes log records that a client's retry has put into Kafka again. Its decisions depend only on the records, so a replay
/// repeats them. Stores and span metrics deduplicate samples and spans themselves.
class RecentPieces {
  public:
    /// The hash of a record's mark, with 32 of its bits replaced by a hash of the tenant.
    [[nodiscard]] static Hash128 key_of(std::string_view tenant, std::string_view mark);
    [[nodiscard]] bool contains(const Hash128& key) const { return keys_.contains(key); }
    void add(const Hash128& key);
    /// After a deletion, lines that the tenant sends again are new.
    void clear(std::string_view tenant);

    [[nodiscard]] std::string encode() const;
    [[nodiscard]] static Result<RecentPieces> decode(std::string_view bytes);

    static constexpr size_t KEYS_MAX = 20'000;  // 1.6 MB of memory

  private:
    std::set<Hash128> keys_;
    std::deque<Hash128> oldest_first_;
};

}  // namespace belfry::shard
