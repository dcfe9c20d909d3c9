#include "shard/forward_progress.h"

#include "base/hash.h"
#include "base/number.h"

#include <algorithm>

namespace belfry::shard {
namespace {

uint64_t hash_of_consumer(std::string_view consumer) {
    return hash64(consumer) >> 32;
}

}  // namespace

ForwardProgress::ForwardProgress(std::string_view metadata) {
    for (size_t end = metadata.find(','); end != metadata.npos; end = metadata.find(',')) {
        const std::string_view entry = metadata.substr(0, end);
        metadata.remove_prefix(end + 1);
        const size_t colon = entry.find(':');
        if (colon == entry.npos) continue;
        const std::optional<uint64_t> hash = parse_uint(entry.substr(0, colon));
        const std::optional<uint64_t> time_ms = parse_uint(entry.substr(colon + 1));
        if (hash && time_ms) sent_before_ms_[*hash] = static_cast<int64_t>(*time_ms);
    }
}

std::string ForwardProgress::encode(std::span<const forward::DestinationStatus> destinations,
                                    int64_t watermark_ms,
                                    int64_t skew_ms) const {
    std::string out;
    for (const forward::DestinationStatus& destination : destinations) {
        const int64_t own_ms = std::min(destination.progress_ms, watermark_ms) - skew_ms - MARGIN_MS;
        const int64_t time_ms = std::max(own_ms, sent_before_ms(destination.consumer));
        if (!destination.is_remote_write || time_ms <= 0) continue;
        const std::string entry = fmt::format("{}:{},", hash_of_consumer(destination.consumer), time_ms);
        if (out.size() + entry.size() <= METADATA_BYTES_MAX) out += entry;
    }
    return out;
}

int64_t ForwardProgress::sent_before_ms(std::string_view consumer) const {
    const auto found = sent_before_ms_.find(hash_of_consumer(consumer));
    return found == sent_before_ms_.end() ? 0 : found->second;
}

bool ForwardProgress::ends_between(int64_t from_ms, int64_t to_ms) const {
    return std::ranges::any_of(sent_before_ms_,
                               [&](const auto& entry) { return from_ms < entry.second && entry.second <= to_ms; });
}

}  // namespace belfry::shard
