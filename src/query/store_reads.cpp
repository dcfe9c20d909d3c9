#include "query/store_reads.h"

namespace belfry::query {

store::ReadContext context_of(std::shared_ptr<Warnings> warnings) {
    store::ReadContext out;
    if (!warnings) return out;
    out.on_damage = [warnings = std::move(warnings)](const store::Damage& damage) -> Status {
        const bool is_lost = damage.effect == store::Damage::Effect::lost;
        const bool is_told = warnings->add(fmt::format(
            "the result may be incomplete: {} {}",
            is_lost ? "data in this time range was lost to corruption of" : "skipped a corrupt block in", damage.file));
        if (is_told || is_lost) return {};
        return make_error(Code::damaged, "{} has a corrupt block: {}", damage.file, damage.block);
    };
    return out;
}

store::ReadContext context_of(Budget& budget) {
    store::ReadContext out = context_of(budget.warnings());
    out.charge_memory = [&budget](uint64_t bytes) { return budget.charge_memory(bytes); };
    out.release_memory = [&budget](uint64_t bytes) { budget.release_memory(bytes); };
    const BudgetLimits& limits = budget.limits();
    if (limits.memory_bytes_max != 0) out.memory_bytes_max = limits.memory_bytes_max;
    if (limits.all_memory) out.memory_bytes_max = std::min(out.memory_bytes_max, limits.all_memory->bytes_max());
    return out;
}

store::ReadContext context_of_request() {
    return context_of(WarningScope::current());
}

}  // namespace belfry::query
