#include "store/shelf/read_context.h"

#include "store/shelf/manifest.h"

namespace belfry::store {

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
