#include "query/store_reads.h"

#include "store/shelf/manifest.h"

namespace belfry::query {
namespace {

std::string describe(const store::Damage& damage) {
    if (damage.effect != store::Damage::Effect::lost) return fmt::format("skipped a corrupt block in {}", damage.file);
    if (damage.file == store::Loss::OUTDATED) return "the server was started with an outdated store directory";
    return fmt::format("data in this time range was lost to corruption of {}", damage.file);
}

}  // namespace

store::ReadContext read_context(Context& context) {
    store::ReadContext out;
    out.charge_memory = [&context](uint64_t bytes) { return context.charge_memory(bytes); };
    out.release_memory = [&context](uint64_t bytes) { context.release_memory(bytes); };
    out.memory_bytes_max = context.limits().usable_memory_bytes();
    if (!context.warnings()) return out;
    out.on_damage = [warnings = context.warnings()](const store::Damage& damage) -> Status {
        const bool is_lost = damage.effect == store::Damage::Effect::lost;
        const bool is_told = warnings->add("the result may be incomplete: " + describe(damage));
        if (is_told || is_lost) return {};
        return make_error(Code::damaged, "{} has a corrupt block: {}", damage.file, damage.block);
    };
    return out;
}

}  // namespace belfry::query
