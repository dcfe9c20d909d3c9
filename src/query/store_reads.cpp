#include "query/store_reads.h"

#include "base/control_group.h"
#include "query/workers.h"
#include "store/shelf/manifest.h"

namespace belfry::query {
namespace {

std::string describe(const store::Damage& damage) {
    if (damage.effect != store::Damage::Effect::lost) return fmt::format("skipped a corrupt block in {}", damage.file);
    if (damage.file == store::Loss::OUTDATED) return "the server was started with an outdated store directory";
    return fmt::format("data in this time range was lost to corruption of {}", damage.file);
}

// All stores of the process share these threads, as they share the cores. They start with the first parallel scan.
void run_scan_parts(const Budget& budget, size_t parts, const std::function<void(size_t)>& part) {
    constexpr int NICENESS = 5;              // a quarter of a contended core, so that a busy host can still be searched
    constexpr int64_t INTERACTIVE_MS = 250;  // until then, the query's own thread works too, at normal priority
    constexpr int64_t STARVATION_MS = 500;
    static Workers workers(usable_cores(), NICENESS);
    workers.delegate(parts, part, budget.elapsed_ms() < INTERACTIVE_MS ? 0 : STARVATION_MS);
}

}  // namespace

store::ReadContext read_context(Context& context) {
    store::ReadContext out;
    out.charge_memory = [&context](uint64_t bytes) { return context.charge_memory(bytes); };
    out.release_memory = [&context](uint64_t bytes) { context.release_memory(bytes); };
    out.memory_bytes_max = context.limits().usable_memory_bytes();
    // Alarms must not queue behind searches. Aggregations of shards already run side by side, and block while they wait for memory.
    if (!context.limits().is_background && !context.limits().admit_memory) {
        out.run_parts = std::bind_front(run_scan_parts, std::cref(context));
        out.threads = usable_cores();
    }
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
