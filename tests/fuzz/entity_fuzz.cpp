// Input: the environment of a process, and also one query per line, whose first byte selects an origin.
#include "capture/probe/procfs.h"
#include "capture/process/declared_service.h"
#include "entity/query_matchers.h"
#include "entity/selectors.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    const std::string_view text(reinterpret_cast<const char*>(input), size);
    const std::vector<std::string_view> lines = capture::split_nonempty(text, '\n');
    if (capture::declared_service(text, lines).name.size() > size) __builtin_trap();
    entity::Observations all(20, 0);
    for (const std::string_view line : lines) {
        model::EntityIdentity identity;
        entity::add_query_matchers(line, identity);
        std::vector<model::Label> labels(model::ENTITY_FIELD_COUNT);
        for (size_t i = 0; i < labels.size(); ++i)
            labels[i] = identity.source(static_cast<model::EntityField>(i));
        all.add({static_cast<entity::Origin>(line[0] & 7), false, model::Labels::from(labels).bytes()}, 0);
    }
    const entity::Graph graph(all);
    for (const auto& [ref, one] : graph.entities())
        if (graph.find(ref) != &one || entity::selectors_of(graph, {}, one).logs.empty()) __builtin_trap();
    return 0;
}
