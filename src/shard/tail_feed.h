#pragma once

#include "api/loki/tails.h"
#include "shard/reads.h"

#include <map>
#include <mutex>

namespace belfry::shard {

/// Polls the shards for the lines that this node's live tails select. Its position is an offset in each shard's WAL, which a
/// replay from Kafka reproduces, so a tail continues across a takeover. Any thread.
class TailFeed {
  public:
    /// Both outlive this.
    TailFeed(const ShardReader& reader, loki::Tails& tails) : reader_(reader), tails_(tails) {}

    /// The tail gets all lines that are acknowledged from now on.
    [[nodiscard]] Status subscribe(const std::shared_ptr<loki::Tail>& tail);
    void poll();

  private:
    struct Subscription {
        std::vector<std::weak_ptr<loki::Tail>> tails;
        std::vector<uint64_t> offsets;  // by shard
    };
    /// Advances `offsets`. A failing shard does not hold up the others, and its error is returned.
    [[nodiscard]] Status fetch(const std::string& tenant,
                               const std::vector<model::Matchers>& selectors,
                               std::vector<uint64_t>& offsets);
    [[nodiscard]] Status deliver(const std::string& tenant, ShardStream& stream, uint64_t& offset);

    const ShardReader& reader_;
    loki::Tails& tails_;
    std::mutex mutex_;  // guards tenants_; held during a poll, which would otherwise skip a new tail's first lines
    std::map<std::string, Subscription> tenants_;
};

}  // namespace belfry::shard
