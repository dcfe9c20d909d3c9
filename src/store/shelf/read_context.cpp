#include "store/shelf/read_context.h"

#include "store/shelf/manifest.h"

namespace belfry::store {

size_t ReadContext::lanes() const {
    constexpr uint64_t LANE_BYTES = 16ULL << 20;  // a decoded block, and the results that wait for the scan
    return run_parts ? std::clamp<uint64_t>(buffer_bytes_max() / LANE_BYTES, 1, threads) : 1;
}

size_t ReadContext::for_each(size_t count, const std::function<bool(size_t item, size_t lane)>& work) const {
    std::atomic<size_t> next{0};
    std::atomic<bool> is_stopped{false};
    const auto run_lane = [&](size_t lane) {
        while (!is_stopped)
            if (const size_t item = next++; item >= count || !work(item, lane)) is_stopped = true;
    };
    if (const size_t used = std::min(lanes(), count); used > 1)
        run_parts(used, run_lane);
    else
        run_lane(0);
    return std::min(next.load(), count);
}

Status ReadContext::try_each(size_t count, const std::function<Status(size_t item, size_t lane)>& work) const {
    std::vector<Status> results(count);
    for_each(count, [&](size_t item, size_t lane) { return (results[item] = work(item, lane)).ok(); });
    for (Status& result : results)
        TRY(std::move(result));
    return {};
}

Status ReadContext::skip(std::string_view file, std::string_view block, const Error& error) const {
    if (!is_corruption(error) || !on_damage) return error;
    return on_damage({Damage::Effect::skipped, file, block, error.message});
}

Status ReadContext::bypass(std::string_view file, std::string_view block, const Error& error) const {
    if (!is_corruption(error)) return error;
    return on_damage ? on_damage({Damage::Effect::bypassed, file, block, error.message}) : Status();
}

Status ReadContext::report_losses(const Manifest& manifest, int64_t min_ms, int64_t max_ms) const {
    for (const Loss& loss : manifest.losses)
        if (on_damage && loss.min_ms <= max_ms && loss.max_ms >= min_ms)
            TRY(on_damage({Damage::Effect::lost, loss.file, {}, {}}));
    return {};
}

const ReadContext& ReadContext::strict() {
    static const ReadContext STRICT;
    return STRICT;
}

HeldMemory::~HeldMemory() {
    if (charged_bytes_ > 0) context_.release_memory(charged_bytes_);
}

Status HeldMemory::grow_to(uint64_t bytes) {
    if (bytes <= charged_bytes_ || !context_.charge_memory) return {};
    TRY(context_.charge_memory(bytes - charged_bytes_));
    charged_bytes_ = bytes;
    return {};
}

}  // namespace belfry::store
