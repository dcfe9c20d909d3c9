#pragma once

#include "forward/forwarder.h"

#include <map>
#include <span>
#include <string>
#include <string_view>

namespace belfry::shard {

/// How far a shard's previous owners have forwarded to each remote write destination, in arrival time. It is the metadata of the
/// shard's committed offset: `HASH:TIME,` per destination. Losing it only slows down the resend after a crash.
class ForwardProgress {
  public:
    /// Ignores malformed entries, because an operator's tools can commit offsets too.
    explicit ForwardProgress(std::string_view metadata = {});

    /// The metadata for the next owner. The shard has applied all records before `watermark_ms`, and gave none a time more than
    /// `skew_ms` after the one that a replay will.
    [[nodiscard]] std::string encode(std::span<const forward::DestinationStatus> destinations,
                                     int64_t watermark_ms,
                                     int64_t skew_ms) const;
    /// 0 if unknown.
    [[nodiscard]] int64_t sent_before_ms(std::string_view consumer) const;
    /// Whether that time is in (from, to] for some destination.
    [[nodiscard]] bool ends_between(int64_t from_ms, int64_t to_ms) const;

    /// A replay groups records into other writes, and derives span metrics without their usual delay.
    static constexpr int64_t MARGIN_MS = 3'000;
    /// Kafka's default for offset.metadata.max.bytes, which is enough for 160 destinations.
    static constexpr size_t METADATA_BYTES_MAX = 4'096;

  private:
    std::map<uint64_t, int64_t> sent_before_ms_;  // by the hash of the consumer's name
};

}  // namespace belfry::shard
